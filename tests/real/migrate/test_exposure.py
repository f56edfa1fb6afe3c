"""A value is as public after a migration as it was before, and an argument's frozen parts share a key."""

import json
import re

import pytest

from migrate.tools import CLEAN_PREVIEW, EVERYTHING, PROGRAMS, has_secret, reveal


def encrypted_pets(output: str) -> set[str]:
    return set(re.findall(r'of random_pet\.\w+\["(.*?)"\].*\(secret;', output))


@pytest.mark.guard
def test_only_committed_text_is_readable(tools_for):
    tools = tools_for("random_pet")
    public = {"plain", "link"}
    private = {"edited", "staged", "ignored", "filtered", "hidden-link", "nested/file", "db_password", "../outside"}
    names = json.dumps(sorted(public | private))
    pet = f'resource "random_pet" "a" {{\n for_each = toset({names})\n prefix = upper(file(each.key))\n}}\n'
    tools.write("tf/main.tf", pet)

    (tools.root / "tf/link").symlink_to("plain")
    (tools.root / "tf/hidden-link").symlink_to("ignored")
    for name in public | private:
        tools.write(f"tf/{name}", "first")
    tools.write("tf/.gitignore", "ignored\n")
    tools.write("tf/.gitattributes", "filtered filter=cipher\n")

    tools.commit("tf/nested")
    tools.git("tf", "init", "-q")
    tools.git("tf", "add", "--no-warn-embedded-repo", "nested")
    for direction in ("clean", "smudge"):
        tools.git("tf", "config", f"filter.cipher.{direction}", "tr a-z n-za-m")
    tools.commit("tf")

    tools.write("tf/edited", "second")
    tools.write("tf/staged", "second")
    tools.git("tf", "add", "staged")
    tools.create("tf")

    assert encrypted_pets(tools.migrate("to-pulumi", "tf", "tf/new/project")) == private
    assert encrypted_pets(tools.migrate("to-pulumi", "tf", "tf/nested")) == (public | private) - {"nested/file"}

    output = tools.migrate("to-pulumi", "tf", "elsewhere")
    assert encrypted_pets(output) == public | private
    assert output.count("counts as committed") == 1

    # The state still has the text of the edit.
    tools.write("tf/edited", "first")
    tools.edit("tf/main.tf", "upper(file(each.key))", "trimspace(upper(file(each.key)))")
    assert "edited" in encrypted_pets(tools.migrate("to-pulumi", "tf", "tf"))


SENSITIVE_PATH = """
variable "path" { sensitive = true }
resource "random_pet" "a" {
  keepers = {
    read     = file("${var.path}/text")
    computed = upper(file("${var.path}/text"))
    rendered = templatefile("${var.path}/text", {})
    listed   = join(",", fileset(var.path, "*"))
  }
}
"""


@pytest.mark.guard
def test_sensitive_path_stays_hidden(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", SENSITIVE_PATH)
    tools.write("tf/hidden-name/text", "hidden-text")
    tools.commit("tf")

    tools.write("tf/terraform.tfvars", 'path = "hidden-name"\n')
    tools.create("tf")
    output = tools.migrate("to-pulumi", "tf", "tf/pu", "--write")

    assert CLEAN_PREVIEW in output
    assert tools.leaks(["hidden-name", "hidden-text", "HIDDEN-TEXT"], "tf/pu") == []
    assert "hidden-name" not in output


DATA_DRIVEN = """
variable "users" { type = list(object({ name = string, password = string, grants = list(string) })) }
variable "site_name" {}
variable "rule_folder" { default = "rules" }
locals {
  settings = yamldecode(file("settings.yaml"))
  rules    = { for name in fileset("rules", "*.txt") : trimsuffix(name, ".txt") => file("${var.rule_folder}/${name}") }
  words    = jsondecode(file("words.json"))
}
resource "random_pet" "source" { prefix = var.users[0].name }
resource "everything_everything" "rule" {
  for_each = local.rules
  text     = each.value
}
resource "everything_everything" "settings" {
  text   = templatefile("template", { pet = random_pet.source.id })
  labels = local.settings
}
resource "everything_everything" "user" {
  for_each = { for user in var.users : user.name => user }
  texts    = each.value.grants
  text     = "${title(random_pet.source.prefix)} at ${var.site_name} may ${join(", ", each.value.grants)}"
  labels   = { login = urlencode(each.value.password), title = "\\n${title(each.value.name)}" }
}
resource "everything_everything" "private" {
  texts = local.words
  text  = "${local.words[0]} at ${random_pet.source.id} with ${local.words[1]}"
}
resource "everything_everything" "single" {
  texts  = [upper(var.users[0].name)]
  labels = { chomped = chomp(file("padded")), trimmed = trimspace(file("padded")) }
}
resource "everything_everything" "joined" { texts = concat(["USAGE"], var.users[0].grants) }
output "listed" { value = [for user in everything_everything.user : user.text] }
output "copied" { value = upper(random_pet.source.id) }
output "followed" { value = try(random_pet.source.id, null) }
"""


@pytest.mark.slow
@pytest.mark.warns("outputs become secret")
@pytest.mark.parametrize("language", PROGRAMS)
def test_data_stays_readable(tools_for, language):
    tools = tools_for("random_pet", EVERYTHING)
    tools.write("tf/main.tf", DATA_DRIVEN)
    tools.write("tf/rules/read.txt", "allow readers")
    tools.write("tf/settings.yaml", 'greeting: hello team\nmode: "0640"\nactive: yes\napi_token: hidden-token\n')
    tools.write("tf/padded", " spaced out \r\n")
    tools.write("tf/template", "welcome ${pet}")
    users = [{"name": "alice", "password": "hidden/word", "grants": ["SELECT", "007", "true"]}]
    tools.write("tf/terraform.tfvars.json", json.dumps({"users": users, "site_name": "shop"}))
    tools.commit("tf")

    tools.write("tf/words.json", '["hidden-first", "0123"]')
    tools.create("tf")

    assert CLEAN_PREVIEW in tools.migrate("to-pulumi", "tf", "tf/pu", "--write", "--language", language)
    assert tools.leaks(["hidden-token", "hidden-first", "hidden%2F"], "tf/pu") == []

    config = json.loads(tools.pulumi("tf/pu", "config", "--json"))
    assert config["pu:site-name"] == {"value": "shop", "secret": False}

    program = tools.read(f"tf/pu/{PROGRAMS[language]}")
    assert [text for text in ("hello team", "0640", "welcome ", "SELECT", "ALICE") if text not in program] == []
    assert program.count("This output is frozen") == 1
    assert "Frozen: value used [for" not in program
    assert ("spaced out" in program) == (language == "yaml")

    summary = tools.read("tf/pu/migration-summary.txt")
    assert "the file path in everything_everything.rule.text (var.rule_folder)" in summary
    first_section = summary.split("\n\n")[1]
    assert first_section.splitlines()[1:] == ["  output.copied (random_pet.source)"]

    tools.write("tf/rules/read.txt", "allow nobody")
    assert list(tools.pulumi_outcome("tf/pu", "up").applied.values()) == ["update"]
    assert reveal(tools.stack("tf/pu")['rule["read"]']["outputs"]["text"]) == "allow nobody"


SOURCES = """
variable "api_port" { default = 6443 }
variable "marked_word" {
  default   = "hidden-default"
  sensitive = true
}
data "vault_policy_document" "read" {
  rule {
    path         = templatefile("branch", { on = true })
    capabilities = ["read"]
  }
}
resource "everything_everything" "public" {
  text  = data.vault_policy_document.read.hcl
  texts = [templatefile("settings", { word = "x" }), file("branch"), filebase64sha256(".env")]
}
resource "everything_everything" "private" {
  text   = file(".env")
  labels = { joined = "env ${file(".env")}" }
}
output "port" {
  value     = { text = "port ${var.api_port}" }
  sensitive = true
}
output "mixed" {
  value     = [templatefile("settings", { word = var.api_port }), strrev(strrev(var.marked_word))]
  sensitive = true
}
"""


@pytest.mark.guard
def test_secrecy_follows_sources(tools_for):
    tools = tools_for(EVERYTHING, "vault_mount")
    tools.write("tf/main.tf", SOURCES)
    tools.write("tf/branch", "%{ if on }shared/data%{ endif }")
    tools.write("tf/settings", "lock_passwd: True\nname: ${word}\n")
    tools.commit("tf")
    tools.write("tf/.env", "A=hidden-file")
    tools.create("tf")

    assert CLEAN_PREVIEW in tools.migrate("to-pulumi", "tf", "tf/pu", "--write")
    assert tools.leaks(["hidden-file", "hidden-default", "port 6443"], "tf/pu") == []

    config = json.loads(tools.pulumi("tf/pu", "config", "--json", "--show-secrets"))
    assert [setting["value"] for setting in config.values() if setting["secret"]] == ["hidden-default"]

    inputs = tools.stack("tf/pu")["public"]["inputs"]
    assert all(isinstance(text, str) for text in inputs["texts"])
    assert len(inputs["texts"]) == 3


@pytest.mark.slow
def test_project_named_like_provider(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", 'variable "words" {}\nresource "random_pet" "a" { length = var.words }\n')
    tools.write("tf/terraform.tfvars", "words = 3\n")
    tools.commit("tf")
    tools.create("tf")

    output = tools.migrate("to-pulumi", "tf", "tf/random", "--write")
    assert CLEAN_PREVIEW in output
    assert "committed" not in output
    assert "name: random-infra" in tools.read("tf/random/Pulumi.yaml")

    tools.write("pu/Pulumi.yaml", "name: random\nruntime: yaml\n")
    assert "named like the provider" in tools.migrate("to-pulumi", "tf", "pu", "--write", succeeds=False)

    # Without keys, nothing collides.
    tools.edit("tf/main.tf", "var.words", "3")
    tools.write("pu/Main.yaml", "resources:\n  a: {type: 'random:index/pet:Pet', properties: {length: 3}}\n")
    assert CLEAN_PREVIEW in tools.migrate("to-pulumi", "tf", "pu", "--write")


MOUNT = """
variable "mount_path" { default = "@_store" }
variable "mount_ttl" { default = 86399 }
resource "vault_mount" "store" {
  path                      = var.mount_path
  type                      = "kv"
  default_lease_ttl_seconds = var.mount_ttl
}
data "vault_policy_document" "read" {
  rule {
    path         = "${vault_mount.store.path}/*"
    capabilities = ["read"]
  }
}
resource "random_pet" "reader" {
  prefix = md5("${vault_mount.store.id}${vault_mount.store.accessor}${data.vault_policy_document.read.hcl}")
}
"""


@pytest.mark.slow
def test_unrelated_setting_has_no_guard(tools_for):
    tools = tools_for("random_pet", "vault_mount")
    tools.write("tf/main.tf", tools.workspace.expand(MOUNT))
    tools.create("tf")

    output = tools.migrate("to-pulumi", "tf", "pu", "--language=python")

    assert re.findall(r"(\S+)-frozen: ", output) == ["mount-path"]


VARIABLE_FILES = """
variable "database" {}
variable "hook" {}
variable "accounts" {}
variable "api_token" {}
data "local_file" "role" { filename = "${path.module}/role.yaml" }
resource "everything_everything" "store" {
  secret = jsonencode({ database = var.database, token = var.api_token })
  labels = { connection_string = "postgres://db/${var.database}" }
}
resource "everything_everything" "app" {
  text   = var.database
  texts  = [var.hook, upper(yamldecode(data.local_file.role.content).country)]
  labels = merge(var.accounts, { fixed = "a" })
}
resource "everything_everything" "site" {
  text  = <<-EOT
    server {
      listen 80;
    }
  EOT
  texts = [pathexpand("~/site")]
}
"""


@pytest.mark.guard
@pytest.mark.warns("secrets will be written to the Terraform state")
def test_variable_files_are_data_files(tools_for):
    tools = tools_for(EVERYTHING, "local_file")
    tools.write("tf/main.tf", VARIABLE_FILES.replace("\n", "\r\n"))
    tools.write("tf/role.yaml", "country: australia\n")
    tools.write("tf/shared.auto.tfvars", 'database = "orders-db"\napi_token = "hidden-token"\n')
    tools.commit("tf")
    tools.write("tf/terraform.tfvars", 'hook = "hidden-hook"\naccounts = { hidden-name = "hidden-mail" }\n')
    tools.create("tf")

    output = tools.migrate("to-pulumi", "tf", "tf/pu", "--write")
    assert CLEAN_PREVIEW in output
    assert "everything_everything.site.texts (the home folder)" in output
    assert tools.leaks(["hidden-"], "tf/pu") == []

    config = json.loads(tools.pulumi("tf/pu", "config", "--json"))
    assert config["pu:database"] == {"value": "orders-db", "secret": False}
    assert "AUSTRALIA" in tools.read("tf/pu/Main.yaml")
    assert not has_secret(tools.stack("tf/pu")["app"]["outputs"]["text"])

    tools.migrate("to-terraform", "tf/pu", "back", "--write", "--no-verify")
    assert re.search(r'text += "orders-db"', "".join(file.read_text() for file in (tools.root / "back").glob("*.tf")))
