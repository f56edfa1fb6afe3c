"""Each private value of the source has one encrypted key, whatever kind of file it comes from."""

import json
import re
from pathlib import Path

import pytest

from migrate import test_workspaces
from migrate.test_workspaces import read_config
from migrate.tools import CLEAN_PREVIEW, PROGRAMS

RELEASED = Path(__file__).with_name("released") / "0.6.0"
ROLES = [{"name": "read", "words": 2, "note": "hidden-one"}, {"name": "write", "words": 3, "note": "hidden-two"}]


def create_site(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", (RELEASED / "main.tf").read_text())
    tools.write("tf/terraform.tfvars.json", json.dumps({"site": {"database": "hidden-db", "roles": ROLES}}))
    tools.write("tf/.gitignore", "*.tfstate*\n*.tfvars.json\n")
    tools.commit("tf")
    tools.create("tf")
    return tools


def migrate(tools, *flags):
    return tools.migrate("to-pulumi", "tf", "tf/pu", *flags)


def project_leaks(tools):
    """A pet's ID repeats its prefix, and Pulumi cannot encrypt an ID in the state."""
    return [path for path in tools.leaks(["hidden-", "HIDDEN-"], "tf/pu") if "/.pulumi/" not in path]


@pytest.mark.guard
@pytest.mark.slow_variants("typescript")
@pytest.mark.parametrize("language", PROGRAMS)
def test_each_value_has_one_key(tools_for, language):
    tools = create_site(tools_for)

    output = migrate(tools, "--write", "--language", language)

    assert CLEAN_PREVIEW in output
    assert project_leaks(tools) == []
    assert "terraform.tfvars.json: 6 encrypted keys, and resource names" in output
    assert set(read_config(tools, "dev")) == {
        "site-database",
        *(f"site-roles-{role}-{field}" for role in ("read", "write") for field in ("note", "words")),
        "grant-read-keepers-upper-other",
    }


def test_readable_file_needs_no_encrypted_key(tools_for):
    tools = create_site(tools_for)

    output = migrate(tools, "--readable", "terraform.tfvars.json")

    assert "encrypted" not in output and "(secret;" not in output
    assert "does not exist" in tools.migrate("to-pulumi", "tf", "tf/pu", "--readable", "missing.tfvars", succeeds=False)


def test_program_from_0_6_0_takes_another_workspace(tools_for):
    tools = create_site(tools_for)
    tools.write("tf/pu/Pulumi.yaml", "name: pu\nruntime: yaml\n")
    tools.write("tf/pu/Main.yaml", (RELEASED / "Main.yaml").read_text())

    assert CLEAN_PREVIEW in migrate(tools, "--write")
    assert project_leaks(tools) == []


CHOSEN = """
resource "random_pet" "chosen" {
  keepers = { by_stage = var.labels[var.stage == "dev" ? "team" : "tier"] }
}
"""


@pytest.mark.guard
def test_value_that_a_workspace_chooses_keeps_its_key(tools_for):
    tools = test_workspaces.create_workspaces(tools_for, ignored="*.tfvars.json", code=test_workspaces.CODE + CHOSEN)

    for name in ("dev", "prod"):
        assert CLEAN_PREVIEW in test_workspaces.migrate(tools, name)


PROVIDER = """
variable "namespace" {}
provider "vault" {
  alias            = "team"
  skip_child_token = true
  token_name       = var.namespace
}
resource "vault_policy" "team" {
  provider = vault.team
  name     = "@"
  policy   = "# ${var.namespace}"
}
"""


def test_provider_setting_shares_its_key(tools_for):
    tools = tools_for("vault_policy")
    tools.write("tf/main.tf", PROVIDER)
    tools.write("tf/terraform.tfvars", 'namespace = "hidden-name"')
    tools.create("tf")

    assert CLEAN_PREVIEW in migrate(tools, "--write")
    assert set(read_config(tools, "dev")) == {"namespace-copy"}


@pytest.mark.guard
def test_retry_does_not_join_another_projects_stack(tools_for):
    tools = tools_for("random_pet")
    for name in ("first", "second"):
        tools.write(f"{name}/main.tf", f'resource "random_pet" "{name}" {{}}')
        tools.create(name)
    tools.migrate("to-pulumi", "first", "first/pu", "--write")

    for _ in range(2):
        assert "already has a stack" in tools.migrate("to-pulumi", "second", "second/pu", "--write", succeeds=False)


PUBLIC_CODE = """
resource "random_pet" "first" {
  keepers = { zone = var.zone, host = "${local.host}.example", login = local.db_password }
}
resource "random_pet" "second" {
  provider = random.other
  prefix   = local.host
}
"""
PRIVATE_CODE = """
variable "zone" {
  default     = "hidden-zone"
  description = "hidden-description"
}
locals {
  host        = "hidden-host"
  db_password = "hidden-password"
}
provider "random" { alias = "other" }
resource "random_pet" "third" {
  prefix  = lower("hidden-prefix-${random_pet.first.id}")
  keepers = { hidden-name = "hidden-value" }
}
"""


@pytest.mark.guard
def test_ignored_code_is_encrypted(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", PUBLIC_CODE)
    tools.write("tf/secrets.tf", PRIVATE_CODE)
    tools.write("tf/.gitignore", "*.tfstate*\nsecrets.tf\n")
    tools.commit("tf")
    tools.create("tf")

    declared = migrate(tools, "--readable", "secrets.tf")
    assert re.findall(r"(\S+): .*\(secret;", declared) == ["local-db-password", "third-prefix"]

    output = migrate(tools, "--write")

    assert CLEAN_PREVIEW in output
    assert "secrets.tf: 5 encrypted keys, and resource names" in output
    assert "hidden-" not in output
    assert project_leaks(tools) == []
