"""Checks that references in a generated program follow the expressions of the configuration."""

import json
import re
from base64 import b64decode

import pytest
import yaml

from migrate.tools import CLEAN_PREVIEW, EVERYTHING, declaration, frozen, reveal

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


@pytest.mark.slow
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


@pytest.mark.slow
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


COMPUTED = """
variable "api_key" {
  default   = "hidden-key"
  sensitive = true
}
resource "random_password" "password" {
  length           = 16
  min_special      = 8
  override_special = "<>&\\"\\\\"
}
resource "random_integer" "port" {
  min = 1000
  max = 900000
}
resource "random_pet" "user" { prefix = "app" }
resource "random_pet" "database" { prefix = "app" }
resource "everything_everything" "client" {
  secret = var.api_key
  labels = {
    document = jsonencode({ key = var.api_key, password = random_password.password.result, port = 5432 })
    url      = "postgres://${random_pet.user.prefix}:${random_password.password.result}@db/${random_pet.database.prefix}"
  }
  texts = [random_integer.port.result, "http://host:${random_integer.port.result}/v1"]
  text  = md5(random_pet.user.id)
}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("language", "file"), [("yaml", "Main.yaml"), ("python", "__main__.py"), ("typescript", "index.ts")]
)
def test_computed_strings_follow_their_sources(tools_for, language, file):
    tools = tools_for("random_pet", "everything_everything")
    tools.write("tf/main.tf", COMPUTED)
    tools.create("tf")
    output = tools.migrate("to-pulumi", "tf", "pu", "--write", "--language", language)
    assert frozen(output) == ["everything_everything.client.text (random_pet.user)"]
    assert re.findall(r"^  ([\w-]+): .*secret; copied", output, re.MULTILINE) == ["api-key", "client-text"]
    assert tools.leaks(["hidden-"], "pu") == []

    # The second pet is the database, although both have the same prefix.
    code = tools.read(f"pu/{file}")
    tools.write(f"pu/{file}", re.sub(r"(database\b.*?)app", r"\1shop", code, count=1, flags=re.DOTALL))
    tools.recreate("pu")
    stack = {name: reveal(resource.get("outputs")) for name, resource in tools.stack("pu").items()}
    password, port, client = stack["password"]["result"], stack["port"]["result"], stack["client"]
    assert json.loads(client["labels"]["document"]) == {"key": "hidden-key", "password": password, "port": 5432}
    assert client["labels"]["url"] == f"postgres://app:{password}@db/shop"
    assert client["texts"] == [str(port), f"http://host:{port}/v1"]


GRANT = """
resource "postgresql_database" "shop" { name = "@_shop" }
resource "postgresql_role" "reader" { name = "@_reader" }
resource "postgresql_grant" "none" {
  database    = postgresql_database.shop.name
  role        = postgresql_role.reader.name
  object_type = "database"
  privileges  = []
}
"""


@pytest.mark.slow
def test_return_prefers_known_attributes(tools_for):
    tools = tools_for("postgresql_grant")
    tools.write("tf/main.tf", tools.workspace.expand(GRANT))
    tools.create("tf")
    tools.migrate("to-pulumi", "tf", "pu", "--write")
    tools.migrate("to-terraform", "pu", "out", "--write")
    assert re.search(r"privileges += \[\]", tools.read("out/migrated.tf"))
    assert tools.terraform_outcome("out", "plan", "-replace=postgresql_role.reader").planned == {"reader": "replace"}


INDIRECT = """
variable "hook" {
  sensitive = true
  default   = "hidden-hook"
}
data "cloudinit_config" "plain" {
  gzip          = false
  base64_encode = false
  part { content = "hook=${var.hook}" }
}
resource "random_pet" "source" {}
resource "random_pet" "client" {
  keepers = { encoded = base64encode(data.cloudinit_config.plain.rendered) }
  prefix  = "${random_pet.source.id} ${sha1(random_pet.source.id)}"
}
resource "random_id" "client" {
  byte_length = 1
  prefix      = data.cloudinit_config.plain.rendered
}
"""


@pytest.mark.guard
def test_indirect_values_are_secret_or_reported(tools_for):
    tools = tools_for("random_pet", "cloudinit_config")
    tools.write("tf/main.tf", INDIRECT)
    tools.create("tf")
    output = tools.migrate("to-pulumi", "tf", "pu", "--write")
    assert frozen(output) == ["random_pet.client.prefix (random_pet.source)"]
    encoded = tools.instances("tf")["random_pet.client"]["attributes"]["keepers"]["encoded"]
    assert tools.leaks(["hidden-", encoded], "pu") == []


COMPONENTS = """
import pulumi
import pulumi_random as random

first = random.Pet("first")
outer = pulumi.ComponentResource("test:index:Group", "outer", opts=pulumi.ResourceOptions(depends_on=[first]))
inner = pulumi.ComponentResource("test:index:Group", "inner", opts=pulumi.ResourceOptions(parent=outer))
random.Pet("child", opts=pulumi.ResourceOptions(parent=inner))
random.Pet("derived", prefix=first.id.apply(str.upper))
"""


@pytest.mark.slow
@pytest.mark.warns("code has their current values")
def test_return_keeps_component_dependencies(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", 'resource "random_pet" "first" {}\n')
    tools.create("tf")
    tools.migrate("to-pulumi", "tf", "pu", "--write", "--language=python", "--no-verify")
    tools.write("pu/__main__.py", COMPONENTS)
    tools.pulumi_outcome("pu", "up")
    output = tools.migrate("to-terraform", "pu", "out", "--write")
    assert "the code has their current values: random_pet.derived.prefix\n" in output
    assert tools.instances("out")["random_pet.child"]["dependencies"] == ["random_pet.first"]


@pytest.mark.slow
@pytest.mark.warns("generation for go is untested")
def test_other_languages_use_the_converter(tools_for):
    tools = tools_for("random_pet", "everything_everything")
    tools.write("tf/main.tf", COMPUTED)
    tools.create("tf")
    # The tests cannot run Go, so this stand-in converts the same input to YAML.
    tools.stand_in(
        "pulumi", 'for word; do shift; [ "$word" = go ] && word=yaml; set -- "$@" "$word"; done\nexec "$real" "$@"'
    )
    output = tools.migrate("to-pulumi", "tf", "pu", "--write", "--language=go")
    assert "code generation for go is untested" in output
    assert CLEAN_PREVIEW in output
    assert tools.stack("pu")["client"]["propertyDependencies"].keys() == {"labels", "texts"}


ENCODED = """
resource "random_pet" "host" {}
resource "random_password" "password" { length = 16 }
resource "terraform_data" "relay" { input = random_pet.host.id }
resource "everything_everything" "client" {
  text   = base64encode("#!/bin/sh\\nécho ${random_pet.host.id}\\n")
  texts  = [base64encode(random_pet.host.id), base64encode("constant"), terraform_data.relay.output]
  secret = base64encode("user:${random_password.password.result}")
}
"""


@pytest.mark.slow
@pytest.mark.parametrize("language", ["yaml", "python", "typescript"])
@pytest.mark.warns("not part of this migration")
def test_encoded_strings_follow_their_sources(tools_for, language):
    tools = tools_for("random_pet", EVERYTHING)
    tools.write("tf/main.tf", ENCODED)
    tools.create("tf")
    output = tools.migrate("to-pulumi", "tf", "pu", "--write", "--partial", "--language", language)
    assert frozen(output) == []
    tools.recreate("pu")
    stack = {name: reveal(resource.get("outputs")) for name, resource in tools.stack("pu").items()}
    host, client = tools.stack("pu")["host"]["id"], stack["client"]
    assert b64decode(client["text"]).decode() == f"#!/bin/sh\nécho {host}\n"
    assert [b64decode(text).decode() for text in client["texts"][:2]] == [host, "constant"]
    assert client["texts"][2] == host
    assert b64decode(client["secret"]).decode() == f"user:{stack['password']['result']}"
