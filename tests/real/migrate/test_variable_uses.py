"""The uses and the name of a variable decide its key, and the summary names the blocks that were never applied."""

import json
import re

import pytest

from migrate.tools import CLEAN_PREVIEW

SENSITIVE_USES = """
variable "region" {}
variable "salt" {}
variable "site" {}
variable "login" {}
variable "license" {}
variable "word" {
  default   = "marked-word"
  sensitive = true
}
resource "random_pet" "plain" {
  keepers = {
    region   = "eu-${var.region}"
    zone     = var.site.zone
    checksum = sha256(var.license)
  }
}
resource "random_pet" "marked" {
  keepers = {
    joined  = "${var.word}:${var.region}:${var.salt}:${var.site.pepper}"
    encoded = jsonencode([var.word, var.login, var.license])
  }
}
output "has_login" { value = var.login != "" }
"""

SHARED_NAMES = """
variable "database" { default = "orders" }
variable "queue" { default = "jobs" }
resource "random_pet" "database" { prefix = var.database }
resource "random_pet" "queue" {}
resource "random_pet" "worker" { prefix = var.queue }
"""

UNAPPLIED = """
resource "random_pet" "pending" {}
resource "random_pet" "counted" { count = 2 }
resource "random_pet" "keyed" { for_each = toset(["a"]) }
resource "random_pet" "disabled" { count = 0 }
resource "random_pet" "undecided" { count = length(random_pet.pending.id) }
"""


@pytest.mark.guard
def test_readable_conceals_sensitive_uses(tools_for):
    tools = tools_for("random_pet")
    values = {"region": "north", "salt": "hidden-salt", "site": {"zone": "a", "pepper": "hidden-pepper"}}
    values |= {"login": "hidden-login", "license": "hidden-license"}
    tools.write("tf/main.tf", SENSITIVE_USES)
    tools.write("tf/terraform.tfvars.json", json.dumps(values))
    tools.write("tf/.gitignore", "*.tfstate*\n*.tfvars.json\n")
    tools.commit("tf")
    tools.create("tf")

    for flags in ([], ["--target", "random_pet.plain"]):
        output = tools.migrate("to-pulumi", "tf", "tf/pu", "--readable", "terraform.tfvars.json", *flags)

        encrypted = set(re.findall(r"var\.(\w+) \(secret;", output))
        assert encrypted == ({"site", "license"} if flags else {"salt", "site", "word", "login", "license"})
        assert "region: var.region (copied" in output

    # An unmarked use in another stage does not prove that Terraform prints the value.
    flags = ["--readable", "terraform.tfvars.json", "--target", "random_pet.marked"]
    assert re.search(r"region: .*\(secret;", tools.migrate("to-pulumi", "tf", "tf/pu", *flags))


def test_variable_shares_resource_name(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", SHARED_NAMES)
    tools.create("tf")

    first = ["--target", "random_pet.database", "--target", "random_pet.queue"]
    assert CLEAN_PREVIEW in tools.migrate("to-pulumi", "tf", "pu", "--write", *first)
    assert "name: database" in tools.read("pu/Main.yaml")

    # An earlier release gave the resource the variable's name, so the key must yield.
    tools.edit("pu/Main.yaml", "queuePet:", "queue:")
    assert "queue-value: var.queue" in tools.migrate("to-pulumi", "tf", "pu")


@pytest.mark.guard
def test_unapplied_blocks_are_listed(tools_for):
    tools = tools_for("random_pet")
    applied = 'resource "random_pet" "first" {}\n'
    tools.write("tf/main.tf", applied)
    tools.create("tf")
    tools.write("tf/main.tf", applied + UNAPPLIED)

    _, dropped = tools.migrate("to-pulumi", "tf", "pu").split("Not carried over:")

    assert set(re.findall(r"random_pet\.(\w+)", dropped)) == {"pending", "counted", "keyed"}
    assert "Not carried over" not in tools.migrate("to-pulumi", "tf", "pu", "--target", "random_pet.first")
