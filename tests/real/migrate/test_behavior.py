"""Checks that valid configurations migrate, and that their resources then behave as they did under Terraform."""

import json
import re

import pytest
import yaml

from migrate.tools import CLEAN_PREVIEW, declaration

TO_PULUMI = ("to-pulumi", "tf", "pu", "--write")

DATABASE = """
resource "postgresql_database" "shop" {
  name       = "@_shop"
  encoding   = "UTF8"
  lc_collate = "C"
  lc_ctype   = "C"
}
resource "postgresql_schema" "orders" {
  name     = "orders"
  database = postgresql_database.shop.id
}
resource "postgresql_schema" "stock" {
  name     = "stock"
  database = postgresql_database.shop.name
}
"""


@pytest.mark.guard
@pytest.mark.warns("may be lost")
def test_first_replacement_recreates_dependents(tools_for):
    tools = tools_for("postgresql_database")
    tools.write("tf/main.tf", tools.workspace.expand(DATABASE))
    tools.create("tf")
    tools.migrate(*TO_PULUMI)
    stack = tools.stack("pu")
    for name in ("orders", "stock"):
        assert stack[name].get("propertyDependencies", {}).get("database") == [stack["shop"]["urn"]]
    tools.edit("pu/Main.yaml", "UTF8", "LATIN1")
    assert tools.pulumi_outcome("pu", "up").applied == dict.fromkeys(("shop", "orders", "stock"), "replace")
    assert (
        tools.workspace.sql("select count(*) from pg_namespace where nspname in ('orders', 'stock')", "@_shop") == "2"
    )


CREATE_FIRST = """
resource "random_id" "image" {
  byte_length = 8
  keepers     = { version = "image-one" }
}
resource "random_id" "template" {
  byte_length = 8
  keepers     = { image = random_id.image.hex }
}
resource "random_pet" "fleet" {
  keepers = { template = random_id.template.hex }
  lifecycle { create_before_destroy = true }
}
resource "random_pet" "unrelated" {
  keepers = { version = "image-one" }
}
"""


@pytest.mark.guard
def test_dependencies_inherit_create_before_destroy(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", CREATE_FIRST)
    tools.create("tf")
    tools.migrate(*TO_PULUMI)
    tools.edit("tf/main.tf", "image-one", "image-two")
    tools.edit("pu/Main.yaml", "image-one", "image-two")
    for outcome in (tools.terraform_outcome("tf", "apply", "-auto-approve"), tools.pulumi_outcome("pu", "up")):
        assert outcome.applied == dict.fromkeys(("image", "template", "fleet", "unrelated"), "replace")
        assert [name for name in outcome.applied if outcome.deleted_first(name)] == ["unrelated"]


OVERRIDDEN = """
resource "random_pet" "db" {
  lifecycle { prevent_destroy = true }
}
resource "random_pet" "cache" {
  lifecycle {
    prevent_destroy = true
    ignore_changes  = [prefix]
  }
}
resource "random_pet" "queue" {
  prefix = random_pet.db.id
  length = 3
}
"""


@pytest.mark.guard
def test_override_files_merge_by_argument(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", OVERRIDDEN)
    tools.write("tf/db_override.tf", 'resource "random_pet" "db" {\n  lifecycle { ignore_changes = [prefix] }\n}\n')
    overrides = {
        "cache": {"lifecycle": {"prevent_destroy": False}},
        "queue": {"prefix": "${random_pet.cache.id}", "lifecycle": {"prevent_destroy": True}},
    }
    tools.write("tf/override.tf.json", json.dumps({"resource": {"random_pet": overrides}}))
    tools.create("tf")
    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI)
    migrated = tools.stack("pu")
    assert tools.pulumi_outcome("pu", "up").applied == {}
    for stack in (migrated, tools.stack("pu")):
        assert {name for name, resource in stack.items() if resource.get("protect")} == {"db", "queue"}
        assert [stack[name].get("ignoreChanges") for name in ("db", "cache")] == [["prefix"], ["prefix"]]
        assert stack["queue"]["dependencies"] == [stack["cache"]["urn"]]


UNUSUAL_SYNTAX = """
locals {
  sizes = {
    for name in ["a", "b"] : name =>
    name == "a"
    ? 2
    : 3
  }
  groups = {
    for name, size in local.sizes :
    size
    + 1 => name...
    if size > 0
    && name != "c"
  }
  text = <<-EOT
    %{~ for name in keys(local.sizes) ~}
    ${name /* } */}$${name}
    %{~ endfor ~}
  EOT
}
resource "random_pet" "one" {
  length = local.sizes.a
}
resource random_pet two {
  keepers = { text : local.text, (local.groups["3"].0) = 1e3, "k${1}" = "${"}"}", }
  lifecycle { prevent_destroy = true }
}
"""


@pytest.mark.slow
def test_unusual_valid_syntax_migrates(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", UNUSUAL_SYNTAX)
    tools.write("tf/windows.tf", '\ufeffresource "random_pet" "three" {\r\n  prefix = random_pet.one.id\r\n}')
    # Terraform ignores hidden files, such as those that editors leave.
    tools.write("tf/.draft.tf", "resource {{{")
    tools.create("tf")
    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI)
    stack = tools.stack("pu")
    assert stack["two"]["protect"]
    assert stack["three"]["dependencies"] == [stack["one"]["urn"]]


OPTIONAL = """
resource "random_pet" "optional" { count = 0 }
resource "random_pet" "optional_each" { for_each = {} }
module "optional" {
  source = "./optional"
  count  = 0
}
resource "random_pet" "staying" {}
resource "random_id" "server" {
  byte_length = 4
  prefix      = try(random_pet.optional[0].id, "none")
  depends_on  = [random_pet.optional_each, module.optional, random_pet.staying]
}
"""


@pytest.mark.slow
@pytest.mark.warns("not part of this migration")
def test_ignores_blocks_without_instances(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", OPTIONAL)
    tools.write("tf/optional/main.tf", 'resource "random_pet" "inner" {}\n')
    tools.create("tf")
    assert "Warnings:" not in tools.migrate("to-pulumi", "tf", "pu")
    output = tools.migrate("to-pulumi", "tf", "pu", "--target=random_id.server")
    assert "random_pet.staying" in output.partition("Warnings:")[2]
    assert "optional" not in output


JSON_SECRETS = """
resource "local_sensitive_file" "document" {
  filename = abspath("document")
  content  = jsonencode({ user = "app", password = "hidden-json" })
}
resource "local_sensitive_file" "digits" {
  filename = abspath("digits")
  content  = "1234.50"
}
"""


@pytest.mark.guard
def test_json_secrets_stay_strings(tools_for):
    tools = tools_for("local_sensitive_file")
    tools.write("tf/main.tf", JSON_SECRETS)
    tools.create("tf")
    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI)
    contents = {"tf/document": '{"password":"hidden-json","user":"app"}', "tf/digits": "1234.50"}
    for path in contents:
        (tools.root / path).unlink()
    tools.recreate("pu")
    assert {path: tools.read(path) for path in contents} == contents
    assert tools.leaks(["hidden-", "1234.50"], "pu") == []


# The state holds "" for the unused CIDR block of each rule and route, which the provider rejects as an input.
NETWORK = """
provider "aws" {
  skip_metadata_api_check     = true
  skip_credentials_validation = true
  skip_requesting_account_id  = true
}
resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
resource "aws_default_network_acl" "acl" {
  default_network_acl_id = aws_vpc.main.default_network_acl_id
  ingress {
    rule_no    = 10
    action     = "allow"
    protocol   = "tcp"
    from_port  = 443
    to_port    = 443
    cidr_block = "10.0.0.0/8"
  }
  ingress {
    rule_no         = 20
    action          = "allow"
    protocol        = "tcp"
    from_port       = 443
    to_port         = 443
    ipv6_cidr_block = "2001:db8::/32"
  }
}
resource "aws_internet_gateway" "gateway" { vpc_id = aws_vpc.main.id }
resource "aws_route_table" "table" {
  vpc_id = aws_vpc.main.id
  route {
    cidr_block = "0.0.0.0/0"
    gateway_id = aws_internet_gateway.gateway.id
  }
  route {
    ipv6_cidr_block = "::/0"
    gateway_id      = aws_internet_gateway.gateway.id
  }
}
"""


@pytest.mark.guard
def test_aws_network_keeps_its_rules(tools_for):
    types = ["aws_default_network_acl", "aws_internet_gateway", "aws_route_table", "aws_vpc"]
    tools = tools_for(*types)
    tools.write("tf/main.tf", NETWORK)
    tools.create("tf")
    # Adding the whole provider takes many minutes.
    guard = 'case "$*" in *--include*) ;; "package add"*) echo "no --include" >&2; exit 1 ;; esac'
    tools.stand_in("pulumi", f'{guard}\nexec "$real" "$@"')
    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI)

    parameters = yaml.safe_load(tools.read("pu/Pulumi.yaml"))["packages"]["aws"]["parameters"]
    assert sorted(re.findall(r"\baws_\w+", " ".join(parameters))) == types
    program = yaml.safe_load(tools.read("pu/Main.yaml"))
    for name, blocks in {"acl": ("10.0.0.0/8", "2001:db8::/32"), "table": ("0.0.0.0/0", "::/0")}.items():
        assert [block for block in blocks if block not in json.dumps(declaration(program, name))] == []


MODULE = """
variable "destroys" { default = false }
variable "is_shared" { default = false }
variable "tags" { default = {} }
resource "aws_iam_role" "this" {
  name                  = "@_role"
  assume_role_policy    = jsonencode({ Version = "2012-10-17", Statement = [] })
  force_detach_policies = var.destroys
  max_session_duration  = 60 * 60
  path                  = "/"
  description           = "${var.is_shared}"
  tags                  = var.tags
}
"""


@pytest.mark.slow
def test_provider_defaults_are_omitted(tools_for):
    tools = tools_for("aws_iam_role")
    tools.write("tf/main.tf", NETWORK.partition("resource")[0] + tools.workspace.expand(MODULE))
    tools.create("tf")
    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI)
    properties = declaration(yaml.safe_load(tools.read("pu/Main.yaml")), "this")["properties"]

    # A variable stays connected even if its current value is the provider's default.
    assert properties.pop("forceDetachPolicies") == "${destroysValue}"
    assert properties.pop("tags") == "${tagsValue}"
    assert sorted(properties) == ["assumeRolePolicy", "description", "name", "path"]


@pytest.mark.guard
def test_retained_objects_stay_retained(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", 'resource "random_pet" "kept" {}\n')
    tools.create("tf")
    # This stand-in accepts `destroy = false`, which the pinned versions of both tools lack.
    pull = "cat terraform.tfstate 2>/dev/null; exit 0"
    cases = f'"state pull") {pull} ;; "state push") cat > terraform.tfstate ;; fmt*) cat ;; workspace*) echo default ;;'
    tools.stand_in("terraform", f'case "$1 $2" in {cases} esac')
    tools.edit("tf/main.tf", "{}", "{\n  lifecycle { destroy = false }\n}")
    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI)
    assert tools.stack("pu")["kept"]["retainOnDelete"]
    assert declaration(yaml.safe_load(tools.read("pu/Main.yaml")), "kept")["options"]["retainOnDelete"]

    tools.migrate("to-terraform", "pu", "out", "--write", "--no-verify")
    assert re.findall(r"\w*destroy = \w+", tools.read("out/migrated.tf")) == ["destroy = false"]


@pytest.mark.guard
def test_global_python_is_never_changed(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", 'resource "random_pet" "a" {}\n')
    tools.create("tf")
    tools.write("pu/Pulumi.yaml", "name: app\nruntime: python\n")
    assert "has no virtual environment" in tools.migrate(*TO_PULUMI, succeeds=False)
    assert not (tools.root / "pu/sdks").exists()


CONDITIONAL = """
variable "env" { default = "dev" }
variable "groups" {}
resource "aws_vpc" "main" { cidr_block = "10.0.0.0/16" }
resource "aws_security_group" "group" {
  for_each = var.groups
  name     = try(each.value.name, null)
  ingress  = var.env == "prod" ? [] : null
  vpc_id   = aws_vpc.main.id
  lifecycle {
    prevent_destroy = true
    ignore_changes  = [egress, name_prefix]
  }
}
resource "aws_vpc_security_group_ingress_rule" "rule" {
  security_group_id = aws_security_group.group["generated"].id
  ip_protocol       = "-1"
  cidr_ipv4         = "10.0.0.0/8"
}
"""


@pytest.mark.slow
@pytest.mark.warns("null with the variables' defaults", "secrets will be written to the Terraform state")
def test_null_arguments_stay_unset(tools_for):
    tools = tools_for("aws_security_group")
    tools.write("tf/main.tf", NETWORK.partition("resource")[0] + CONDITIONAL)
    tools.write(
        "tf/terraform.tfvars", tools.workspace.expand('groups = { generated = {}, named = { name = "@_web" } }\n')
    )
    tools.create("tf")
    tools.terraform_outcome("tf", "apply", "-auto-approve", "-refresh-only")
    assert "null with the variables' defaults: aws_security_group.group.ingress\n" in tools.migrate(*TO_PULUMI)
    program = yaml.safe_load(tools.read("pu/Main.yaml"))
    inputs = {key: sorted(declaration(program, f'group["{key}"]')["properties"]) for key in ("generated", "named")}
    assert inputs == {"generated": ["vpcId"], "named": ["name", "vpcId"]}

    # The stored values of the ignored attributes would conflict with the name.
    tools.migrate("to-terraform", "pu", "out", "--write")
    assert not re.search(r"(name_prefix|egress) +=", tools.read("out/migrated.tf"))


@pytest.mark.slow
def test_included_types_grow_with_the_project(tools_for):
    tools = tools_for("vault_policy", "vault_mount")
    policy = 'resource "vault_policy" "app" {\n  name = "@_app"\n  policy = "# no rights"\n}\n'
    mount = 'resource "vault_mount" "store" {\n  path = "@_store"\n  type = "kv"\n}\n'
    for folder, code in {"tf": policy, "more": mount}.items():
        tools.write(
            f"{folder}/main.tf", 'provider "vault" { skip_child_token = true }\n' + tools.workspace.expand(code)
        )
        tools.create(folder)
    tools.migrate(*TO_PULUMI)
    assert "`pulumi up` would delete" in tools.migrate("to-pulumi", "more", "pu", "--write", succeeds=False)
    offered = tools.read("pu/.denobridge-migrate/program/Main.yaml").removeprefix("resources:\n")
    tools.write("pu/Main.yaml", tools.read("pu/Main.yaml") + offered)
    tools.migrate("to-pulumi", "more", "pu", "--write")
    assert tools.pulumi_outcome("pu", "up").applied == {}


@pytest.mark.slow
def test_updates_a_state_without_identity(tools_for):
    tools = tools_for("kubernetes_config_map_v1", executable="tofu")
    code = """
        resource "kubernetes_config_map_v1" "settings" {
          metadata { name = "@" }
          data = { mode = "before" }
        }
    """
    tools.write("tf/main.tf", tools.workspace.expand(code))
    tools.create("tf")
    assert "identity" not in tools.instances("tf")["kubernetes_config_map_v1.settings"]
    tools.migrate("to-pulumi", "tf", "pu", "--write", "--no-verify")
    tools.edit("pu/Main.yaml", "before", "after")
    assert tools.pulumi_outcome("pu", "up").applied == {"settings": "update"}
