"""After a migration, an argument follows its variables, files and data sources, or is listed as frozen."""

import json
import re

import pytest

from migrate.tools import CLEAN_PREVIEW, EVERYTHING, declaration, frozen, reveal

FOLLOWED = """
variable "stage_name" { default = "test" }
variable "pet_name" { default = "pet" }
variable "port_number" { type = number }
variable "team_labels" { type = map(string) }
variable "site_settings" { type = object({ zone = string, tier = optional(string, "basic") }) }

data "archive_file" "code" {
  type        = "zip"
  source_file = "${path.module}/handler.py"
  output_path = "${var.stage_name}.zip"
}
resource "everything_everything" "app" {
  text   = "${var.stage_name}:${var.port_number}"
  labels = merge(var.team_labels, {})
  texts = [
    data.archive_file.code.output_base64sha256,
    try(filemd5(data.archive_file.code.output_path), null),
    file("handler.py"),
    "# ${filebase64("handler.py")}",
    filebase64sha256("handler.py"),
    format("%s/%s", var.site_settings.zone, var.site_settings.tier),
    jsonencode({ port = var.port_number, labels = var.team_labels, hash = md5("constant") }),
    jsonencode({ "1" = null, stage = var.stage_name }),
    <<-TEXT
      stage:

        ${var.stage_name} $${literal} \\n
    TEXT
  ]
}
resource "random_pet" "fixed" {
  count  = var.pet_name == "none" ? 0 : 1
  prefix = title(var.pet_name)
}
"""

BEFORE = {"port_number": 80, "team_labels": {"team": "007"}, "site_settings": {"zone": "north"}}
AFTER = {
    "stage_name": "live",
    "port_number": 4430000,
    "team_labels": {"owner": "b", "team": "007"},
    "site_settings": {"zone": "south", "tier": "gold"},
}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("language", "file"), [("yaml", "Main.yaml"), ("python", "__main__.py"), ("typescript", "index.ts")]
)
def test_next_edit_has_the_same_result(tools_for, language, file):
    tools = tools_for("random_pet", "archive_file", EVERYTHING)
    tools.write("tf/main.tf", FOLLOWED)
    tools.write("tf/handler.py", "first\n")
    tools.write("tf/terraform.tfvars.json", json.dumps(BEFORE))
    tools.commit("tf")
    tools.create("tf")

    output = tools.migrate("to-pulumi", "tf", "tf", "--write", "--language", language)
    assert CLEAN_PREVIEW in output
    assert frozen(output) == [
        "everything_everything.app.texts",
        "random_pet.fixed.count (var.pet_name)",
        "random_pet.fixed.prefix (var.pet_name)",
    ]
    comments = re.findall("Frozen: (.*)", tools.read(f"tf/{file}"))
    assert comments == [
        'texts[6].hash used md5("constant") (main.tf:23)',
        'count used var.pet_name == "none" ? 0 : 1 (main.tf:33)',
        "prefix used title(var.pet_name) (main.tf:34)",
    ]

    tools.write("tf/handler.py", "sécond\r\n")
    tools.write("tf/terraform.tfvars.json", json.dumps(AFTER))
    edits = ["stage-name=live", "port-number=4430000", "team-labels.owner=b"]
    edits += ["site-settings.zone=south", "site-settings.tier=gold"]
    tools.pulumi("tf", "config", "set-all", "--path", *(f"--plaintext={edit}" for edit in edits))
    tools.pulumi_outcome("tf", "up")
    tools.create("tf")

    expected = tools.instances("tf")["everything_everything.app"]["attributes"]
    outputs = tools.stack("tf")["app"]["outputs"]
    for name in ("text", "texts", "labels"):
        assert outputs[name] == expected[name]


SECRETS = """
variable "db_pass" {}
variable "first_word" { sensitive = true }
variable "second_word" { sensitive = true }
variable "only_secret" {}
variable "mapped_word" {}
variable "passed_word" {}
resource "everything_everything" "app" {
  secret = var.only_secret
  text   = var.passed_word
  texts  = ["postgres://app:${var.db_pass}@db", upper(var.db_pass), nonsensitive(var.first_word), var.second_word]
  labels = { STRIPE_KEY = var.mapped_word }
}
resource "everything_everything" "constant" {
  secret = "postgres"
  text   = "postgres"
}
resource "everything_everything" "computed" { secret = title("hidden-literal") }
"""


@pytest.mark.slow
def test_each_variable_has_its_own_key(tools_for):
    tools = tools_for(EVERYTHING)
    secrets = {name: f"hidden-{name}" for name in ("db_pass", "only_secret", "mapped_word")}
    secrets |= {"first_word": "hidden-twin", "second_word": "hidden-twin"}
    tools.write("tf/main.tf", SECRETS)
    tools.write("tf/terraform.tfvars.json", json.dumps(secrets))
    tools.commit(".", "tf")
    tools.create("tf", "-var=passed_word=flag")

    output = tools.migrate("to-pulumi", "tf", "pu", "--write")
    assert CLEAN_PREVIEW in output
    assert "Constants that stay in the code" in output

    config = json.loads(tools.pulumi("pu", "config", "--json", "--show-secrets"))
    assert config["pu:passed-word"] == {"value": "flag", "secret": True}
    for name, value in secrets.items():
        expected = None if name == "db_pass" else {"value": value, "secret": True}
        assert config.get(f"pu:{name.replace('_', '-')}") == expected

    assert tools.leaks(["hidden-", "HIDDEN-", "Hidden-"], "pu") == []
    with tools.edit_program("pu") as program:
        assert declaration(program, "constant")["properties"]["text"] == "postgres"


NORMALIZED = """
variable "connection_limit" { default = 5 }
variable "document_word" { default = "b" }
resource "random_password" "app" { length = 12 }
resource "postgresql_role" "app" {
  name                = "@_app"
  connection_limit    = var.connection_limit
  password_wo         = random_password.app.result
  password_wo_version = "1"
}
resource "vault_mount" "store" {
  path = "@_store"
  type = "kv"
}
resource "vault_generic_secret" "document" {
  path      = "${vault_mount.store.path}/a"
  data_json = "{ \\"a\\": \\"${var.document_word}\\" }"
}
"""


@pytest.mark.slow
@pytest.mark.warns("keep stored values")
def test_configuration_decides_only_if_it_is_certain(tools_for):
    tools = tools_for("random_pet", "postgresql_role", "vault_mount")
    tools.write("tf/main.tf", tools.workspace.expand(NORMALIZED))
    tools.create("tf", "-var=connection_limit=7")

    output = tools.migrate("to-pulumi", "tf", "pu", "--write")
    assert CLEAN_PREVIEW in output
    assert frozen(output) == ["postgresql_role.app.connection_limit (var.connection_limit)"]

    stack = tools.stack("pu")
    assert reveal(stack["document"]["inputs"]["dataJson"]) == '{ "a": "b" }'
    assert reveal(stack["app"]["inputs"]["connectionLimit"]) == 7
    assert "passwordWo" in stack["app"]["propertyDependencies"]


@pytest.mark.slow
def test_pending_change_may_affect_a_derived_attribute(tools_for):
    tools = tools_for("aws_sns_topic")
    topic = 'resource "aws_sns_topic" "news" {\n name = "@_news"\n tags = { stage = "test" }\n}\n'
    tools.write("tf/main.tf", tools.workspace.expand(topic))
    tools.create("tf")
    tools.edit("tf/main.tf", '"test"', '"live"')

    assert "news (tags, tagsAll)" in tools.migrate("to-pulumi", "tf", "pu", "--write")


@pytest.mark.slow
def test_part_and_whole_share_a_key(tools_for):
    tools = tools_for("random_pet")
    variable = 'variable "tags" { default = { team = "a" } }\n'
    pet = 'resource "random_pet" "a" {\n keepers = var.tags\n prefix = lookup(var.tags, "team", "none")\n}\n'
    tools.write("tf/main.tf", variable + pet)
    tools.create("tf")

    output = tools.migrate("to-pulumi", "tf", "pu", "--write")
    assert CLEAN_PREVIEW in output
    assert re.findall(r"(\S+): var\.", output) == ["tags"]

    tools.pulumi("pu", "config", "rm", "tags")
    tools.pulumi("pu", "preview", "--expect-no-changes")
