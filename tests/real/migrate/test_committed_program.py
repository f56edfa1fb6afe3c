"""A generated program has no secret that the Terraform code lacked, and an edit works everywhere or stops."""

import json
import re

import pytest

from migrate.tools import CLEAN_PLAN, CLEAN_PREVIEW, EVERYTHING, PROGRAMS, has_secret, reveal

OTHER = """
output "word" { value = "hidden-state" }
output "tokens" { value = { hidden-token = "a" } }
"""

ORIGINS = """
variable "motto" {}
variable "users" { type = list(string) }
variable "site" {}
variable "region" {}
variable "overridden" { default = "" }
variable "overridden_map" {
  type    = map(string)
  default = {}
}
variable "roles" { type = map(string) }
variable "volumes" { default = [{ path = "/etc/tls", secret = "certificate" }] }
variable "network" { default = "10.0.0.0/16" }

data "terraform_remote_state" "other" {
  backend = "local"
  config  = { path = "../other/terraform.tfstate" }
}
resource "random_pet" "source" {
  prefix  = var.motto
  keepers = { (chomp(file("word"))) = "indexed" }
}
resource "everything_everything" "outside" {
  text   = var.region
  labels = { for user in var.users : user => "member" }
  texts = [
    "admin:${chomp(file("word"))}",
    templatefile("template", { pet = random_pet.source.id }),
    data.terraform_remote_state.other.outputs.word,
    urlencode(var.motto),
    join(",", [for token, role in var.roles : "${token}=${role}"]),
    trimspace(random_pet.source.id),
    random_pet.source.keepers[chomp(file("word"))],
  ]
  anything = [jsondecode(file("tokens.json")), merge(data.terraform_remote_state.other.outputs.tokens, { a = "b" })]
}
resource "random_pet" "overridden" {
  prefix  = trimspace(var.overridden)
  keepers = merge({ a = "b" }, var.overridden_map)
}
resource "everything_everything" "inside" {
  text   = cidrsubnet(var.network, 8, 1)
  texts  = flatten([for volume in var.volumes : [volume.path, volume.secret]])
  labels = var.site
  anything = jsonencode(var.site)
}
"""


@pytest.mark.guard
@pytest.mark.warns(
    "does not call data",
    "frozen parts keep the old values",
    "keep stored values",
    "secrets will be written to the Terraform state",
)
def test_origin_decides_what_is_encrypted(tools_for):
    tools = tools_for("random_pet", EVERYTHING)
    tools.write("other/main.tf", OTHER)
    tools.create("other")

    site = {"zone": "northern-zone", "api_token": "hidden-field"}
    variables = {"motto": "assigned-motto", "users": ["assigned-user"], "site": site}
    tools.write("tf/main.tf", ORIGINS)
    tools.write("tf/terraform.tfvars.json", json.dumps(variables))
    tools.commit(".", "tf")

    tools.write("tf/word", "hidden-file\n")
    tools.write("tf/template", 'hidden-template ${pet} ${upper("hidden-expression")}')
    tools.write("tf/tokens.json", '{"hidden-key": "a"}')
    tools.workspace.env["TF_VAR_region"] = "hidden-environment"
    tools.workspace.env["TF_VAR_roles"] = '{ hidden-role = "admin" }'
    tools.create("tf", "-var=overridden=hidden-flag", '-var=overridden_map={ hidden-entry = "c" }')

    output = tools.migrate("to-pulumi", "tf", "pu", "--write", "--accept-changes")
    assert CLEAN_PREVIEW in output
    assert "pulumi config set --plaintext KEY" in output

    program = tools.read("pu/Main.yaml")
    assert [
        text for text in ("admin:", "assigned-motto", "10.0.1.0/24", "/etc/tls", "certificate") if text not in program
    ] == []
    assert [place for place in tools.leaks(["hidden-", "HIDDEN-"], "pu") if "/backend/" not in place] == []

    stack = tools.stack("pu")
    assert all(has_secret(stack["outside"]["inputs"][name]) for name in ("text", "texts", "anything"))
    assert stack["outside"]["inputs"]["labels"] == {"assigned-user": "member"}
    assert not has_secret(stack["inside"]["inputs"]["texts"])
    assert "0 to move, 4 already moved" in tools.migrate("to-pulumi", "tf", "pu", "--write", "--no-verify")

    # The encryption is not a mark of Terraform's, so the way back adds none.
    tools.copy_configuration("tf", "back")
    tools.workspace.env["TF_VAR_overridden"] = "hidden-flag"
    tools.write("back/overridden.auto.tfvars", 'overridden_map = { hidden-entry = "c" }')
    assert CLEAN_PLAN in tools.migrate("to-terraform", "pu", "back", "--write")


KEYS = """
variable "db_password" { sensitive = true }
variable "site_name" {
  description = "The name of the site.\\nIt must be unique."
  default     = "shop"
  validation {
    condition     = var.site_name != ""
    error_message = "Empty."
  }
}
variable "team_labels" { default = { team = "web" } }
variable "host_names" { default = ["a.test"] }
variable "extra_labels" { default = { tier = "gold" } }
variable "pet_prefix" { default = "pet" }

resource "random_pet" "source" { prefix = var.pet_prefix }
resource "everything_everything" "server" {
  secret = var.db_password
  text   = var.site_name
  texts  = var.host_names
  labels = var.team_labels
}
resource "everything_everything" "client" {
  secret = "postgres://app:${urlencode(var.db_password)}@db"
  text   = upper(random_pet.source.id)
  labels = merge({ Name = var.site_name, fixed = "a" }, var.extra_labels)
}

output "site-url" {
  description = "The address of the site."
  value       = "https://${var.site_name}/${random_pet.source.id}"
}
output "summary" { value = { title = title(var.extra_labels.tier), hosts = var.host_names, absent = null } }
output "password" {
  value     = { current = var.db_password }
  sensitive = true
}
"""


@pytest.mark.slow_variants("python", "typescript")
@pytest.mark.parametrize("language", PROGRAMS)
def test_keys_and_outputs(tools_for, language):
    tools = tools_for("random_pet", EVERYTHING)
    tools.write("tf/main.tf", KEYS)
    tools.write("tf/terraform.tfvars", 'db_password = "hidden/first"')
    tools.create("tf")

    output = tools.migrate("to-pulumi", "tf", "pu", "--write", "--language", language)
    assert CLEAN_PREVIEW in output
    assert "`validation` of variables: var.site_name" in tools.read("pu/migration-summary.txt")
    assert tools.leaks(["hidden/", "hidden%2F"], "pu") == []

    program = tools.read(f"pu/{PROGRAMS[language]}")
    assert "The name of the site.\n" in program
    assert "The address of the site.\n" in program
    computed = {
        "secret used urlencode(var.db_password) (main.tf:24)",
        "text used upper(random_pet.source.id) (main.tf:25)",
        "value.title used title(var.extra_labels.tier) (main.tf:33)",
    }
    other_uses = set(re.findall("Frozen: (.*)", program)) ^ computed
    frozen_variables = {re.search(r"var\.(\w+)", comment)[1] for comment in other_uses}
    assert frozen_variables == ({"db_password", "extra_labels", "pet_prefix"} if language == "yaml" else set())

    # Other stacks can read the outputs at once, and the defaults apply without their keys.
    outputs = tools.stack("pu")["pu-dev"]["outputs"]
    assert [name for name, value in outputs.items() if has_secret(value)] == ["password"]
    assert reveal(outputs) == {
        "site-url": f"https://shop/{tools.stack('pu')['source']['id']}",
        "summary": {"title": "Gold", "hosts": ["a.test"]},
        "password": {"current": "hidden/first"},
    }
    tools.pulumi("pu", "config", "rm-all", "site-name", "team-labels", "host-names")
    tools.pulumi("pu", "up", "--yes", "--skip-preview", "--expect-no-changes")
    assert tools.stack("pu")["pu-dev"]["outputs"] == outputs

    config = json.loads(tools.pulumi("pu", "config", "--json"))
    if language == "yaml":
        assert not {"pu:db-password", "pu:pet-prefix"} & config.keys()
        assert config["pu:db-password-copy"]["secret"]
        return

    copies = {key: setting["secret"] for key, setting in config.items() if key.endswith("-frozen")}
    assert copies == {
        "pu:db-password-frozen": True,
        "pu:pet-prefix-frozen": False,
        "pu:extra-labels-frozen": False,
    }

    tools.pulumi("pu", "config", "set", "--secret", "db-password", "hidden-second")
    stopped = tools.run("pulumi", "-C", "pu", "-s", "dev", "up", "--yes", "--skip-preview", succeeds=False).stdout
    assert "everything_everything.client.secret" in stopped
    assert reveal(tools.stack("pu")["server"]["inputs"]["secret"]) == "hidden/first"

    tools.run("sh", "-c", "cd pu && " + re.findall(r"pulumi config get [\w -]+\|[\w -]+", stopped)[0])
    assert tools.pulumi_outcome("pu", "up").applied == {"server": "update"}


OBSERVED = """
variable "file_text" { default = "a" }
variable "other_text" { default = "b" }
resource "local_file" "written" {
  filename = abspath("written")
  content  = var.file_text
}
data "local_file" "read" { filename = local_file.written.filename }
resource "random_pet" "labeled" { keepers = { used = "c", unused = var.other_text } }
resource "random_pet" "reader" {
  prefix = "${upper(data.local_file.read.content)}-${upper(random_pet.labeled.keepers.used)}"
}
"""


@pytest.mark.slow
def test_guards_follow_data_sources_and_attributes(tools_for):
    tools = tools_for("random_pet", "local_file")
    tools.write("tf/main.tf", OBSERVED)
    tools.create("tf")

    output = tools.migrate("to-pulumi", "tf", "pu", "--language=python")

    assert re.findall(r"(\S+)-frozen: ", output) == ["file-text"]


@pytest.mark.slow
@pytest.mark.warns("frozen parts keep the old values")
def test_warns_about_a_pending_change_to_a_frozen_value(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", 'resource "random_pet" "a" { prefix = title("old") }')
    tools.create("tf")
    tools.edit("tf/main.tf", "old", "new")

    output = tools.migrate("to-pulumi", "tf", "pu", "--write")

    assert re.search(r"Terraform plans to change these arguments.*: random_pet\.a\.prefix\n", output)


@pytest.mark.slow
def test_output_waits_for_its_stage(tools_for):
    tools = tools_for("random_pet")
    pets = "".join(f'resource "random_pet" "{name}" {{}}\n' for name in "ab")
    outputs = "".join(f'output "{name}" {{ value = random_pet.{name}.id }}\n' for name in "ab")
    tools.write("tf/main.tf", pets + outputs)
    tools.create("tf")

    output = tools.migrate("to-pulumi", "tf", "pu", "--write", "--target=random_pet.a")
    assert "outputs that read resources which stay in Terraform: b" in output
    assert list(tools.stack("pu")["pu-dev"]["outputs"]) == ["a"]

    tools.migrate("to-pulumi", "tf", "pu", "--write", "--target=random_pet.b", succeeds=False)
    assert tools.read("pu/.denobridge-migrate/program/Main.yaml").endswith("outputs:\n  b: ${b.id}\n")
