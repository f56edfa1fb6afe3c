"""Checks that providers keep their settings and their source addresses."""

import json
import re

import pytest

from migrate.tools import CLEAN_PREVIEW, EVERYTHING, has_secret, reveal

TO_PULUMI = ("to-pulumi", "tf", "pu", "--write")

SETTINGS = """
variable "from_default" { default = "default" }
variable "from_tfvars" { default = "overridden" }
variable "from_auto" { default = "overridden" }
variable "from_file" { default = "overridden" }
variable "token" { sensitive = true }
locals {
  endpoint = "${var.from_default}-${var.from_file}"
}
provider "everything" {
  endpoint = local.endpoint
  token    = var.token
  tags     = ["literal", var.from_tfvars, var.from_auto]
}
provider "everything" {
  alias    = "other"
  endpoint = var.from_file
}
resource "everything_everything" "first" {}
resource "everything_everything" "second" {
  provider = everything.other
}
"""


def provider_inputs(stack, name):
    """The settings of a resource's provider."""
    urn = stack[name]["provider"].rpartition("::")[0]
    (provider,) = (resource for resource in stack.values() if resource["urn"] == urn)
    return provider["inputs"]


def decoded(value):
    """Some languages pass a provider's lists and objects as JSON."""
    return json.loads(value) if isinstance(value, str) else value


@pytest.mark.guard
def test_settings_reach_every_new_stack(tools_for):
    tools = tools_for(EVERYTHING)
    tools.write("tf/main.tf", SETTINGS)
    tools.write("tf/terraform.tfvars", 'from_tfvars = "tfvars"\nfrom_auto = "overridden"\ntoken = "hidden-token"\n')
    tools.write("tf/team.auto.tfvars", 'from_auto = "auto"\nfrom_file = "overridden"\n')
    tools.commit(".", "tf")
    tools.terraform("tf", "init")
    for name in ("dev", "prod"):
        tools.write(f"{name}.tfvars", f'from_file = "{name}"\n')
        file = tools.root / f"{name}.tfvars"
        tools.terraform("tf", "workspace", "new", name)
        tools.terraform_outcome("tf", "apply", "-auto-approve", f"-var-file={file}")
        assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI, "--stack", name, "--var-file", str(file))
        migrated = tools.stack("pu", name)
        assert tools.pulumi_outcome("pu", "up", "--stack", name).applied == {}
        for stack in (migrated, tools.stack("pu", name)):
            settings = provider_inputs(stack, "first")
            assert has_secret(settings["endpoint"])
            assert reveal(settings["endpoint"]) == f"default-{name}"
            assert decoded(settings["tags"]) == ["literal", "tfvars", "auto"]
            assert has_secret(settings["token"])
            assert reveal(settings["token"]) == "hidden-token"
            assert reveal(provider_inputs(stack, "second")["endpoint"]) == name
    assert tools.leaks(["hidden-"], "pu") == []


UNSET = """
variable "tags" { type = list(string) }
variable "field" {}
variable "url" {}
provider "everything" {
  tags = var.tags
  nested {
    field1 = var.field
  }
}
provider "tls" {
  alias = "b"
  proxy {
    url = var.url
  }
}
resource "everything_everything" "first" {}
resource "tls_private_key" "key" {
  provider  = tls.b
  algorithm = "ED25519"
}
"""


@pytest.mark.slow
def test_missing_settings_are_requested_first(tools_for):
    tools = tools_for(EVERYTHING, "tls_private_key")
    tools.write("tf/main.tf", UNSET)
    tools.create("tf", '-var=tags=["a"]', "-var=field=b", "-var=url=http://127.0.0.1:1")
    tools.stand_in("pulumi", f'echo "$*" >> "{tools.root}/commands"\nexec "$real" "$@"')
    output = tools.migrate(*TO_PULUMI, succeeds=False)
    assert "no state was written" in output
    assert "preview" not in tools.read("commands").split()
    assert tools.stack("pu") == {}

    examples = dict(re.findall(r"^ +pulumi .*config set (\S+) (.*)$", output, re.MULTILINE))
    assert "[" in examples.pop("everything:tags")
    assert '{"field1"' in examples.pop("everything:nested").replace(" ", "")
    assert examples == {"tls-b-proxies": """'[{"url":"VALUE"}]'"""}

    values = {"everything:tags": '["c"]', "everything:nested": '{"field1": "d"}'}
    values["tls-b-proxies"] = '[{"url": "http://127.0.0.1:2"}]'
    for setting in values.items():
        tools.pulumi("pu", "config", "set", *setting)
    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI)
    stack = tools.stack("pu")
    assert decoded(provider_inputs(stack, "first")["tags"]) == ["c"]
    assert "127.0.0.1:2" in json.dumps(provider_inputs(stack, "key"))


HOSTS = """
terraform {
  required_providers {
    random = { source = "registry.terraform.io/hashicorp/random" }
    tls    = { source = "hashicorp/tls" }
  }
}
resource "random_pet" "name" {}
resource "tls_private_key" "key" {
  algorithm = "ED25519"
}
"""


@pytest.mark.slow
@pytest.mark.warns("secrets will be written to the Terraform state")
def test_opentofu_keeps_explicit_registry_host(tools_for):
    tools = tools_for("random_pet", "tls_private_key", executable="tofu")
    tools.write("tf/main.tf", HOSTS)
    tools.create("tf")
    tools.migrate(*TO_PULUMI, "--no-verify")
    tools.migrate("to-terraform", "pu", "out", "--write")
    assert {address: instance["provider"] for address, instance in tools.instances("out").items()} == {
        "random_pet.name": 'provider["registry.terraform.io/hashicorp/random"]',
        "tls_private_key.key": 'provider["registry.opentofu.org/hashicorp/tls"]',
    }


ROLE = """
variable "connections" { default = 1 }
provider "postgresql" {
  max_connections = var.connections
}
resource "postgresql_role" "app" {
  name = "@_app"
}
"""


@pytest.mark.guard
@pytest.mark.warns("may override these variables", "select your files with --var-file")
def test_settings_from_variables_must_find_the_objects(tools_for):
    tools = tools_for("postgresql_role")
    tools.write("tf/main.tf", tools.workspace.expand(ROLE))
    tools.create("tf")
    tools.write("tf/prod.tfvars", "connections = 2\n")
    output = tools.migrate(*TO_PULUMI, succeeds=False)
    assert "prod.tfvars sets" in output
    assert "config set postgresql:maxConnections NUMBER" in output

    # The state has an object that this server lacks, as if the variables selected another server.
    state = tools.read("tf/terraform.tfstate")
    tools.terraform_outcome("tf", "destroy", "-auto-approve")
    tools.write("tf/terraform.tfstate", state)
    assert "create postgresql:index/role:Role app" in tools.migrate(
        *TO_PULUMI, "--var-file=tf/prod.tfvars", succeeds=False
    )
    assert tools.stack("pu") == {}


@pytest.mark.guard
def test_shared_default_provider_is_not_reconfigured(tools_for):
    tools = tools_for(EVERYTHING)
    resource = 'resource "everything_everything" "{0}" {{ text = "{0}" }}\n'
    for folder, code in {
        "tf": resource.format("first"),
        "more": 'provider "everything" { endpoint = "b" }\n' + resource.format("second"),
    }.items():
        tools.write(f"{folder}/main.tf", code)
        tools.create(folder)
    tools.migrate(*TO_PULUMI, "--no-verify")
    output = tools.migrate("to-pulumi", "more", "pu", "--write", "--no-verify", succeeds=False)
    assert "config set everything:endpoint b" in output
    assert "second" not in tools.stack("pu")

    tools.migrate("to-pulumi", "more", "own", "--write", "--no-verify")
    tools.migrate("to-terraform", "own", "tf", "--write")
    providers = {
        address: instance["provider"].endswith(".migrated") for address, instance in tools.instances("tf").items()
    }
    assert providers == {f"{EVERYTHING}.first": False, f"{EVERYTHING}.second": True}


PROXY = """
variable "password" {
  default   = "hidden-proxy"
  sensitive = true
}
resource "random_pet" "user" { prefix = terraform.workspace }
provider "tls" {
  alias = "b"
  proxy {
    url      = "http://127.0.0.1:1"
    username = random_pet.user.id
    password = var.password
  }
}
resource "tls_private_key" "key" {
  provider  = tls.b
  algorithm = "ED25519"
}
"""


@pytest.mark.guard
@pytest.mark.warns("only its current value is copied")
def test_settings_come_from_the_selected_workspace(tools_for):
    tools = tools_for("random_pet", "tls_private_key", executable="tofu")
    tools.write("tf/main.tf", PROXY)
    tools.create("tf")
    tools.terraform("tf", "workspace", "new", "prod")
    tools.create("tf")
    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI)
    assert '"prod-' in tools.pulumi("pu", "config", "get", "tls-b-proxies")
    tools.pulumi("pu", "preview", "--expect-no-changes")


@pytest.mark.slow
@pytest.mark.warns("setting was not evaluated")
def test_console_crash_affects_one_setting(tools_for):
    tools = tools_for(EVERYTHING)
    settings = 'provider "everything" {\n  endpoint = lower("FINE")\n  tags = [lower("CRASH")]\n}\n'
    tools.write("tf/main.tf", settings + 'resource "everything_everything" "first" {}\n')
    tools.create("tf")
    crash = 'input=$(cat); case $input in *CRASH*) seq 100 140 >&2; exit 11 ;; esac; echo "$input" | "$real" "$@"'
    tools.stand_in("terraform", f'[ "$1" = console ] || exec "$real" "$@"\n{crash}')
    output = tools.migrate(*TO_PULUMI, succeeds=False)
    assert re.findall(r"config set (\S+)", output) == ["everything:tags"]
    assert not re.search(r"^ +140$", output, re.MULTILINE)


REPEATED = """
variable "sites" {
  default = { eu = { endpoint = "eu.example" }, "us east" = { endpoint = "us.example" } }
}
provider "everything" {
  alias    = "site"
  for_each = var.sites
  endpoint = each.value.endpoint
  tags     = [each.key]
}
provider "everything" {
  alias    = "named"
  for_each = toset(["a"])
  endpoint = "${each.value}.example"
}
resource "everything_everything" "site" {
  for_each = { for key, site in var.sites : key => site }
  provider = everything.site[each.key]
}
module "child" {
  source    = "./child"
  providers = { everything = everything.named["a"] }
}
"""


@pytest.mark.slow
def test_provider_for_each_moves_both_ways(tools_for):
    tools = tools_for(EVERYTHING, executable="tofu")
    tools.write("tf/main.tf", REPEATED)
    tools.write("tf/child/main.tf", 'resource "everything_everything" "inner" {}\n')
    tools.create("tf")
    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI)
    stack = tools.stack("pu")
    endpoints = {'site["eu"]': "eu.example", 'site["us east"]': "us.example", "module.child.inner": "a.example"}
    assert {name: provider_inputs(stack, name)["endpoint"] for name in endpoints} == endpoints
    assert decoded(provider_inputs(stack, 'site["us east"]')["tags"]) == ["us east"]

    tools.copy_configuration("tf", "original")
    for folder in ("original", "generated"):
        assert "`tofu plan` shows no changes." in tools.migrate("to-terraform", "pu", folder, "--write")
    assert tools.instances("original") == tools.instances("tf")
    assert not (tools.root / "original/migrated.tf").exists()
    assert re.search(r'endpoint += "us.example"', tools.read("generated/migrated.tf"))
