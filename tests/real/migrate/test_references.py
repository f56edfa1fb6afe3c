"""Checks that references in a generated program follow the expressions of the configuration."""

import yaml

from migrate.tools import CLEAN_PREVIEW, EVERYTHING, declaration

MAIN = """
resource "random_pet" "one" {}
resource "random_pet" "many" {
  count = 2
}
resource "random_pet" "keyed" {
  for_each = toset(["a", "b"])
}
resource "everything_everything" "parent" {
  text          = "app"
  labels        = { twin = "app" }
  nested_single = { name = "inner" }
}

locals {
  id    = random_pet.one.id
  chain = { id = local.id }
}
module "child" {
  source = "./child"
  input  = random_pet.one.id
}

resource "everything_everything" "local" {
  text = local.chain.id
}
resource "everything_everything" "output" {
  text = module.child.id
}
resource "everything_everything" "each" {
  for_each = random_pet.keyed
  text     = each.value.id
}
resource "everything_everything" "counted" {
  count = 2
  text  = random_pet.many[count.index].id
}
resource "everything_everything" "splat" {
  texts = random_pet.many[*].id
}
resource "everything_everything" "dynamic" {
  dynamic "listener" {
    for_each = random_pet.keyed
    content {
      port  = 443
      paths = [listener.value.id]
    }
  }
}
resource "everything_everything" "nested" {
  nested_single = { name = everything_everything.parent.nested_single.computed }
}
resource "everything_everything" "template" {
  text = "https://${random_pet.one.id}/${everything_everything.parent.text}"
}
resource "everything_everything" "short" {
  text = everything_everything.parent.text
}
resource "everything_everything" "twin" {
  text = everything_everything.parent.labels.twin
}

# The strings equal the parent's name and ID, and only one argument refers to the parent.
resource "everything_everything" "literal" {
  text   = "app"
  texts  = ["everything"]
  labels = { id = everything_everything.parent.id }
}
"""

CHILD = """
variable "input" {}
variable "length" {
  default = null
}
resource "random_pet" "inner" {
  keepers = { input = var.input }
  length  = var.length
}
output "id" {
  value = random_pet.inner.id
}
"""

DEPENDENCIES = {
    "module.child.inner": {"keepers": {"one"}},
    "local": {"text": {"one"}},
    "output": {"text": {"module.child.inner"}},
    'each["a"]': {"text": {'keyed["a"]'}},
    "counted[1]": {"text": {"many[1]"}},
    "splat": {"texts": {"many[0]", "many[1]"}},
    "dynamic": {"listeners": {'keyed["a"]', 'keyed["b"]'}},
    "nested": {"nestedSingle": {"parent"}},
    "template": {"text": {"one", "parent"}},
    "short": {"text": {"parent"}},
    "twin": {"text": {"parent"}},
    "literal": {"labels": {"parent"}},
}


def property_dependencies(stack):
    def of(resource):
        found = resource.get("propertyDependencies", {})
        return {key: {urn.rpartition("::")[2] for urn in urns} for key, urns in found.items() if urns}

    return {name: of(stack[name]) for name in DEPENDENCIES}


def test_references_follow_expressions(tools_for):
    tools = tools_for("random_pet", EVERYTHING)
    tools.write("tf/main.tf", MAIN)
    tools.write("tf/child/main.tf", CHILD)
    tools.create("tf")
    assert CLEAN_PREVIEW in tools.migrate("to-pulumi", "tf", "pu", "--write")
    assert property_dependencies(tools.stack("pu")) == DEPENDENCIES

    with tools.edit_program("pu") as program:
        assert list(declaration(program, "module.child.inner")["properties"]) == ["keepers"]
        edited = {"text": "web", "labels": {"twin": "api"}, "nestedSingle": {"name": "outer"}}
        declaration(program, "parent")["properties"] = edited
    tools.recreate("pu")
    stack = tools.stack("pu")
    assert property_dependencies(stack) == DEPENDENCIES
    ids = {name: resource.get("id") for name, resource in stack.items()}
    inputs = {name: resource.get("inputs", {}) for name, resource in stack.items()}
    texts = {
        "local": ids["one"],
        "output": ids["module.child.inner"],
        'each["a"]': ids['keyed["a"]'],
        'each["b"]': ids['keyed["b"]'],
        "counted[0]": ids["many[0]"],
        "counted[1]": ids["many[1]"],
        "template": f"https://{ids['one']}/web",
        "short": "web",
        "twin": "api",
        "literal": "app",
    }
    assert {name: inputs[name]["text"] for name in texts} == texts
    assert inputs["module.child.inner"]["keepers"] == {"input": ids["one"]}
    assert inputs["splat"]["texts"] == [ids["many[0]"], ids["many[1]"]]
    assert [block["paths"][0] for block in inputs["dynamic"]["listeners"]] == [ids['keyed["a"]'], ids['keyed["b"]']]
    assert inputs["nested"]["nestedSingle"]["name"] == "outer"


STAGES = """
resource "random_pet" "network" {}
resource "random_pet" "zone" {
  for_each = toset(["a", "b"])
}
resource "random_pet" "policy" {}
resource "random_id" "server" {
  byte_length = 4
  keepers     = { network = random_pet.network.id, zone = "in-${random_pet.zone["b"].id}" }
  depends_on  = [random_pet.policy]
}
"""


def test_later_stage_refers_to_earlier(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", STAGES)
    tools.create("tf")
    migration = ("to-pulumi", "tf", "pu", "--write")
    tools.migrate(*migration, *(f"--target=random_pet.{name}" for name in ("network", "zone", "policy")))
    output = tools.migrate(*migration, "--target=random_id.server", succeeds=False)
    assert "not part of this migration" not in output
    offered = yaml.safe_load(tools.read("pu/.denobridge-migrate/program/Main.yaml"))["resources"]
    assert len(offered) == 1
    with tools.edit_program("pu") as program:
        program["resources"] |= offered
    assert CLEAN_PREVIEW in tools.migrate(*migration, "--target=random_id.server")

    tools.recreate("pu")
    stack = tools.stack("pu")
    zone = stack['zone["b"]']["id"]
    assert stack["server"]["inputs"]["keepers"] == {"network": stack["network"]["id"], "zone": f"in-{zone}"}
    assert stack["policy"]["urn"] in stack["server"]["dependencies"]
