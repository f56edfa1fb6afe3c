"""Moves real resources to Pulumi and back, with Terraform's state and plan as the oracle."""

import json
import re
import shutil
from pathlib import Path

import pytest

from harness import hcl
from harness.config import resource
from harness.sandbox import ROOT, denobridge_binary
from migrate.tools import VERSION, changed
from regressions import aws_stack
from scripts.host import write_package


def return_to_terraform(tools, original, *flags):
    """Moves the stack into a copy of the original configuration, and into generated code."""
    tools.copy_configuration("tf", "copy")
    output = tools.migrate("to-terraform", "pu", "copy", "--write", *flags)
    assert tools.instances("copy") == original
    assert not list((tools.root / "copy").glob("migrated*"))
    return output, tools.migrate("to-terraform", "pu", "generated", "--write")


def assert_dependents_first(deleted, instances):
    names = {address: address.rpartition(".")[2] for address in instances}
    assert sorted(deleted) == sorted(names.values())
    pairs = [(names[a], names[b]) for a, instance in instances.items() for b in instance.get("dependencies", [])]
    assert pairs
    assert [(a, b) for a, b in pairs if deleted.index(a) > deleted.index(b)] == []


def full_cycle(tools, name, edits, *flags, variables=None):
    """Checks both moves, then an update and a destroy under each tool. `edits` change the resource `name`."""
    tools.create("tf")
    tools.terraform_outcome("tf", "apply", "-auto-approve", "-refresh-only")
    # An emulator can cause a permanent diff.
    noise = set(tools.terraform_outcome("tf", "plan").planned)
    assert noise <= {"bucket"}
    original = tools.instances("tf")
    assert changed(tools.migrate("to-pulumi", "tf", "pu", "--write", *flags)) <= noise
    # The program has the stored values, so only the original configuration brings the noise back.
    accepted = ["--accept-changes"] if noise else []
    assert set().union(*map(changed, return_to_terraform(tools, original, *accepted))) <= noise
    assert tools.instances("generated") == original

    def assert_only_updated(outcome):
        assert {key: action for key, action in outcome.applied.items() if key not in noise} == {name: "update"}

    tools.edit("pu/Main.yaml", *edits[:2])
    assert_only_updated(tools.pulumi_outcome("pu", "up"))
    assert changed(tools.migrate("to-terraform", "pu", "updated", "--write")) <= noise
    tools.workspace.env |= {f"TF_VAR_{key}": value for key, value in (variables or {}).items()}
    tools.edit("updated/migrated.tf", *edits[1:])
    assert_only_updated(tools.terraform_outcome("updated", "apply", "-auto-approve"))
    assert_dependents_first(tools.terraform_outcome("updated", "destroy", "-auto-approve").deleted, original)

    # Pulumi destroys a second generation of the resources. As in Pulumi Cloud, the empty stack has no secrets provider.
    (tools.root / "tf/terraform.tfstate").unlink()
    tools.create("tf")
    tools.pulumi("pu", "stack", "import", stdin=json.dumps({"version": 3, "deployment": {}}))
    tools.edit("pu/Main.yaml", edits[1], edits[0])
    tools.migrate("to-pulumi", "tf", "pu", "--write", *flags)
    assert_dependents_first(tools.pulumi_outcome("pu", "destroy").deleted, original)


@pytest.mark.guard
@pytest.mark.parametrize(
    ("executable", "passphrase"), [("terraform", True), ("tofu", False)], ids=["terraform", "tofu"]
)
@pytest.mark.warns(
    "Terraform will display it",
    "code has their current values",
    "has more digits",
    "secrets will be written to the Terraform state",
)
def test_secrets_modules_and_lifecycle(tools_for, executable, passphrase):
    tools = tools_for("random_pet", "tls_private_key", executable=executable)
    if passphrase:
        del tools.workspace.env["PULUMI_OPTION_SECRETS_PROVIDER"]
    shutil.copytree(Path(__file__).with_name("secrets"), tools.root / "tf")
    tools.create("tf")
    tools.terraform("tf", "taint", "random_id.first[1]")
    original, stored = tools.instances("tf"), (tools.root / "tf/terraform.tfstate").read_bytes()

    output = tools.migrate("to-pulumi", "tf", "pu")
    assert "12 to move, 0 already moved, 0 cannot move." in output
    assert "`min` of random_integer.big has more digits" in output
    assert not (tools.root / "pu").exists()

    output = tools.migrate("to-pulumi", "tf", "pu", "--write")
    assert "before you apply:\n  replace random:index/id:Id first[1]\n\n" in output
    assert "state rm 'module.keys[1].tls_private_key.key'" in output
    assert (tools.root / "tf/terraform.tfstate").read_bytes() == stored
    stack = tools.stack("pu")
    assert stack["big"]["protect"]
    assert stack["name"]["ignoreChanges"] == ['keepers["dotted.key"]', "prefix"]
    assert stack["default_7_8_9"]["inputs"]["version"] == VERSION
    assert stack["module.keys[1].cert"]["provider"].startswith(stack["tls.proxied"]["urn"])
    assert stack["module.keys[1].cert"]["dependencies"] == [
        stack[name]["urn"] for name in ("name", "module.keys[1].key")
    ]

    same, generated = return_to_terraform(tools, original)
    assert "before you apply:\n  replace random_id.first[1]\n\n" in same
    assert "before you apply:\n  replace random_id.first_1\n\n" in generated
    assert "holds them in plaintext" in generated
    code = (tools.root / "generated/migrated.tf").read_text()
    assert all(part in code for part in ("9007199254740993", "prevent_destroy = true", f'version = "{VERSION}"'))
    assert "random_pet_name_keepers_text" not in code
    secrets = [
        "hidden-",
        original['random_password.each["a"]']["attributes"]["result"],
        original["module.keys[0].tls_private_key.key"]["attributes"]["private_key_pem"].splitlines()[1],
    ]
    assert tools.leaks(secrets, "pu", "generated") == []


@pytest.mark.slow
@pytest.mark.warns("secrets will be written to the Terraform state")
def test_postgresql(tools_for):
    config = {
        "owner": resource("postgresql_role", name="@_owner", login=True, password="hidden-role", connection_limit=17),
        "db": resource("postgresql_database", name="@_db", owner="${owner.name}"),
        "schema": resource("postgresql_schema", name="app", database="${db.name}", owner="${owner.name}"),
        "grant": resource(
            "postgresql_grant",
            database="${db.name}",
            schema="${schema.name}",
            role="${owner.name}",
            object_type="schema",
            privileges=["USAGE", "CREATE"],
        ),
    }
    tools = tools_for(*(item.type for item in config.values()))
    tools.write("tf/main.tf", tools.workspace.expand(hcl.render(config, {})))
    variables = {"postgresql_role_owner_password": "hidden-role"}
    full_cycle(tools, "owner", (" 17\n", " 18\n", " 19\n"), variables=variables)
    assert tools.leaks(["hidden-"], "pu", "generated") == []


@pytest.mark.slow
@pytest.mark.warns("secrets will be written to the Terraform state")
def test_random_and_tls_update_and_destroy(tools_for):
    config = {
        "password": resource("random_password", length=20),
        "name": resource("random_pet", keepers={"password": "${password.result}"}),
        "key": resource("tls_private_key", algorithm="ED25519"),
        "cert": resource(
            "tls_self_signed_cert",
            private_key_pem="${key.private_key_pem}",
            dns_names=["${name.id}"],
            allowed_uses=["server_auth"],
            validity_period_hours=1000,
            early_renewal_hours=17,
        ),
    }
    tools = tools_for(*(item.type for item in config.values()))
    tools.write("tf/main.tf", hcl.render(config, {}))
    full_cycle(tools, "cert", (" 17\n", " 18\n", " 19\n"))


@pytest.mark.slow
@pytest.mark.warns("destination folder lacks", "secrets will be written to the Terraform state")
def test_aws(tools_for):
    tools = tools_for(*aws_stack.TYPES)
    config = aws_stack.prepare(tools.workspace)
    tools.write("tf/main.tf", hcl.render(config, tools.workspace.providers).replace("code.zip", "../code.zip"))
    variables = {
        "aws_secretsmanager_secret_version_password_secret_string_wo": "hidden-first",
        "aws_ssm_parameter_setting_value": "hidden-plain",
        "aws_ssm_parameter_token_value_wo": "hidden-token",
    }
    # The YAML host loads the schema on every command, so the package includes only the types in use.
    package = f"--package=aws=hashicorp/aws {VERSION} --include {','.join(sorted(aws_stack.TYPES))}"
    full_cycle(tools, "role", ("runs the app", "runs the job", "runs it all"), package, variables=variables)
    assert tools.leaks(["hidden-"], "pu", "generated") == []


NOTE = """
import { ZodResourceProvider } from "@denobridge/script-sdk";
import { z } from "zod";

const Props = z.object({
  path: z.string().meta({ "x-replaces": true }),
  text: z.string(),
  labels: z.record(z.string(), z.string()).optional(),
  retries: z.number().default(3),
  token: z.string().optional().meta({ "x-sensitive": true }),
});
const state = (text: string) => ({ digest: `digest of ${text}` });

export default new ZodResourceProvider(Props, z.object({ digest: z.string() }), {
  async create(props) {
    await Deno.writeTextFile(props.path, JSON.stringify(props), { createNew: true });
    return { id: props.path, state: state(props.text) };
  },
  async read(path) {
    const props = JSON.parse(await Deno.readTextFile(path));
    return { props, state: state(props.text) };
  },
  async update(path, props) {
    await Deno.writeTextFile(path, JSON.stringify(props));
    return state(props.text);
  },
  delete: (path) => Deno.remove(path),
});
"""

SCRIPTS = """
terraform {
  required_providers {
    infra      = { source = "denobridge.invalid/local/infra" }
    denobridge = { source = "denobridge.invalid/local/denobridge" }
  }
}
provider "infra" {
  permissions = { allow = ["read", "write"] }
}
resource "infra_note" "first" {
  path  = "../first.txt"
  text  = "first draft"
  token = "hidden-token"
}
resource "infra_note" "second" {
  path   = "../second.txt"
  text   = infra_note.first.digest
  labels = { tier = "gold" }
}
resource "denobridge_resource" "file" {
  path        = "../file.ts"
  props       = { path = "../file.txt", content = infra_note.second.id }
  write_only_props = { password = "hidden-password" }
  permissions = { allow = ["read", "write"] }
}
"""


@pytest.mark.slow
@pytest.mark.warns("destination folder lacks", "secrets will be written to the Terraform state")
def test_typed_package_and_generic_script(tools_for):
    tools = tools_for()
    write_package(tools.workspace, tools.root / "infra")
    tools.write("infra/note.ts", NOTE)
    tools.write("infra/denobridge.json", json.dumps({"permissions": {"*": ["read", "write"]}}))
    shutil.copy(ROOT / "examples/file/file.ts", tools.root)
    tools.run(denobridge_binary(), "dev", "infra", "--mirror", tools.mirror)
    tools.offer("denobridge.invalid/local/denobridge", denobridge_binary())
    tools.write("tf/main.tf", SCRIPTS)
    variables = {
        "infra_note_first_token": "hidden-token",
        "denobridge_resource_file_write_only_props": '{"password": "hidden-password"}',
    }
    full_cycle(tools, "second", ("gold", "iron", "wood"), variables=variables)
    assert tools.leaks(["hidden-"], "pu") == []
    assert "../infra" in (tools.root / "pu/Pulumi.yaml").read_text()


VERSIONS = """
terraform {
  required_providers {
    denobridge = { source = "denobridge.invalid/local/denobridge" }
  }
}
"""

VERSIONED_FILE = """
resource "denobridge_resource" "{name}" {{
  path        = "../file.ts"
  props       = {{ path = "../{name}.txt", content = "text" }}
  permissions = {{ allow = ["read", "write"] }}
  {argument}
}}
"""


@pytest.mark.guard
@pytest.mark.warns("destination folder lacks", "there is no block")
def test_only_configured_version_is_migrated(tools_for):
    tools = tools_for()
    shutil.copy(ROOT / "examples/file/file.ts", tools.root)
    tools.offer("denobridge.invalid/local/denobridge", denobridge_binary())
    tools.write("tf/main.tf", VERSIONS)
    arguments = {
        "pinned": "write_only_props_version = 7",
        "counted": "",
        "blockless": "",
        "ignored": "lifecycle { ignore_changes = all }",
    }
    for name, argument in arguments.items():
        tools.write(f"tf/{name}.tf", VERSIONED_FILE.format(name=name, argument=argument))
    tools.create("tf")
    (tools.root / "tf/blockless.tf").unlink()

    tools.migrate("to-pulumi", "tf", "pu", "--write", "--accept-changes")
    assert re.findall(r"writeOnlyPropsVersion: (\d+)", tools.read("pu/Main.yaml")) == ["7"]

    tools.migrate("to-terraform", "pu", "generated", "--write")
    code = "".join(path.read_text() for path in (tools.root / "generated").glob("*.tf"))
    assert re.findall(r"write_only_props_version += (\d+)", code) == ["7"]
