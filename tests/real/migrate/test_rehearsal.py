"""Checks that a migration writes the destination state only after a plan or preview of a copy has passed."""

import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from migrate.tools import CLEAN_PLAN, changed

PETS = """
resource "random_pet" "first" {}
resource "random_pet" "second" {
  prefix = "prod"
}
"""
DIFFERENT = PETS.replace('"prod"', '"other"')
EXISTING = 'resource "random_id" "existing" {\n  byte_length = 4\n}\n'
TO_PULUMI = ("to-pulumi", "tf", "pu", "--write")
TO_TERRAFORM = ("to-terraform", "pu", "out", "--write")


@pytest.fixture
def tools(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", PETS)
    tools.create("tf")
    return tools


def assert_stops(tools, migration):
    """Checks that the migration reports the different prefix of `second`, and does not write."""
    output = tools.migrate(*migration, succeeds=False)
    assert "no state was written" in output
    assert [line for line in output.splitlines() if "second" in line and "prefix" in line], output
    assert "--accept-changes" in output


@pytest.mark.guard
def test_different_program_stops_the_write(tools):
    tools.migrate(*TO_PULUMI, "--target=random_pet.first", "--no-verify")
    with tools.edit_program("pu") as program:
        program["resources"]["second"] = {"type": "random:Pet", "properties": {"prefix": "other"}}
    before = tools.stack("pu")
    assert_stops(tools, TO_PULUMI)
    assert tools.stack("pu") == before
    assert [stack["name"] for stack in json.loads(tools.pulumi("pu", "stack", "ls", "--json"))] == ["dev"]

    assert changed(tools.migrate(*TO_PULUMI, "--accept-changes")) == {"second"}
    assert tools.stack("pu")["second"]["id"] == tools.instances("tf")["random_pet.second"]["attributes"]["id"]


@pytest.mark.guard
def test_different_configuration_stops_the_write(tools):
    tools.migrate(*TO_PULUMI, "--no-verify")
    tools.write("out/main.tf", EXISTING)
    tools.create("out")
    tools.write("out/pets.tf", DIFFERENT)
    before = tools.read("out/terraform.tfstate")
    assert_stops(tools, TO_TERRAFORM)
    assert tools.read("out/terraform.tfstate") == before

    assert changed(tools.migrate(*TO_TERRAFORM, "--accept-changes")) == {"second"}
    assert tools.instances("out")["random_pet.second"] == tools.instances("tf")["random_pet.second"]


@pytest.mark.guard
def test_taint_excuses_only_its_resource(tools):
    tools.terraform("tf", "taint", "random_pet.first")
    assert changed(tools.migrate(*TO_PULUMI)) == {"first"}
    tools.write("out/main.tf", DIFFERENT)
    assert_stops(tools, TO_TERRAFORM)
    tools.write("out/main.tf", PETS)
    assert changed(tools.migrate(*TO_TERRAFORM)) == {"first"}


@pytest.fixture
def backend():
    """A server for Terraform's `http` backend. `writes` lists the states that it received."""
    writes = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200 if writes else 404)
            self.end_headers()
            self.wfile.write(writes[-1] if writes else b"")

        def do_POST(self):
            writes.append(self.rfile.read(int(self.headers["Content-Length"])))
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_):
            pass

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.writes = writes
        threading.Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


@pytest.mark.guard
def test_remote_backend_receives_one_write(tools, backend):
    tools.migrate(*TO_PULUMI, "--no-verify")
    tools.write("out/main.tf", 'terraform {\n  backend "http" {}\n}\n' + EXISTING)
    tools.terraform("out", "init", f"-backend-config=address=http://127.0.0.1:{backend.server_port}/state")
    tools.terraform_outcome("out", "apply", "-auto-approve")
    earlier = len(backend.writes)

    tools.write("out/pets.tf", DIFFERENT)
    assert_stops(tools, TO_TERRAFORM)
    assert len(backend.writes) == earlier
    tools.write("out/pets.tf", PETS)
    assert CLEAN_PLAN in tools.migrate(*TO_TERRAFORM)
    assert len(backend.writes) == earlier + 1
    assert sorted(tools.instances("out")) == ["random_id.existing", "random_pet.first", "random_pet.second"]
    assert not (tools.root / "out/terraform.tfstate").exists()


@pytest.mark.guard
def test_rehearsal_uses_the_selected_workspace(tools):
    tools.migrate(*TO_PULUMI, "--no-verify")
    tools.write("out/main.tf", PETS.replace('"prod"', "terraform.workspace"))
    tools.terraform("out", "init")
    tools.terraform("out", "workspace", "new", "staging")
    assert_stops(tools, TO_TERRAFORM)
    assert tools.instances("out") == {}

    tools.terraform("out", "workspace", "new", "prod")
    assert CLEAN_PLAN in tools.migrate(*TO_TERRAFORM)
    assert tools.instances("out") == tools.instances("tf")
    assert tools.terraform("out", "workspace", "list").split() == ["default", "*", "prod", "staging"]
    assert not (tools.root / "out/terraform.tfstate").exists()


ENCRYPTED = """
terraform {
  required_providers {
    random = { source = "registry.terraform.io/hashicorp/random" }
  }
  encryption {
    key_provider "pbkdf2" "key" {
      passphrase = "only-for-this-test"
      iterations = 200000
    }
    method "aes_gcm" "main" { keys = key_provider.pbkdf2.key }
    state {
      method   = method.aes_gcm.main
      enforced = true
    }
  }
}
variable "token" { sensitive = true }
resource "random_pet" "existing" { keepers = { token = var.token } }
"""


@pytest.mark.guard
def test_encrypted_state_stays_encrypted(tools):
    tools.migrate(*TO_PULUMI, "--no-verify")
    tools.executable = "tofu"
    tools.workspace.env["TF_VAR_token"] = "hidden-unrelated"
    tools.write("out/main.tf", ENCRYPTED)
    tools.create("out")
    before = tools.instances("out")

    def plaintext_files():
        files = [file for folder in ("out", "tmp") for file in (tools.root / folder).rglob("*") if file.is_file()]
        return [file for file in files if b"hidden-" in file.read_bytes()]

    tools.write("out/pets.tf", PETS)
    assert changed(tools.migrate(*TO_TERRAFORM)) == set()
    assert plaintext_files() == []
    assert tools.instances("out") == before | tools.instances("tf")

    # The backup restores the earlier state, on which a failed rehearsal also leaves no plaintext.
    (backup,) = (tools.root / "out/.denobridge-migrate").glob("backup-*")
    tools.write("out/terraform.tfstate", backup.read_text())
    tools.write("out/pets.tf", DIFFERENT)
    assert_stops(tools, TO_TERRAFORM)
    assert plaintext_files() == []
    assert tools.instances("out") == before


CHECKED = """
variable "v{0}" {{
  default = 1
  validation {{
    condition     = var.v{0} > 0
    error_message = "Must be positive."
  }}
}}
check "c{0}" {{
  assert {{
    condition     = var.v{0} > 0
    error_message = "Must be positive."
  }}
}}
"""


@pytest.mark.slow
def test_check_results_are_not_changes(tools):
    tools.migrate(*TO_PULUMI, "--no-verify")
    # Terraform prints the results of checks in a random order.
    tools.write("out/main.tf", EXISTING + "".join(map(CHECKED.format, range(20))))
    tools.create("out")
    assert CLEAN_PLAN in tools.migrate(*TO_TERRAFORM)
    assert len(tools.instances("out")) == 3


@pytest.mark.slow
def test_rehearsal_reads_referenced_stacks(tools):
    tools.write("other/Pulumi.yaml", "name: other\nruntime: yaml\noutputs:\n  prefix: {fn::secret: prod}\n")
    tools.run("pulumi", "-C", "other", "stack", "init", "dev")
    tools.pulumi_outcome("other", "up")
    tools.migrate(*TO_PULUMI, "--target=random_pet.first", "--no-verify")
    with tools.edit_program("pu") as program:
        reference = {"type": "pulumi:pulumi:StackReference", "properties": {"name": "organization/other/dev"}}
        second = {"type": "random:Pet", "properties": {"prefix": '${other.outputs["prefix"]}'}}
        program["resources"] |= {"other": reference, "second": second}
    assert changed(tools.migrate(*TO_PULUMI)) == set()


@pytest.mark.guard
def test_unexportable_key_stops_the_write(tools):
    # Pulumi's Node.js runtime drops this key when it serializes an object.
    tools.write("tf/main.tf", 'resource "random_pet" "first" {\n  keepers = { __proto__ = "a", b = "c" }\n}\n')
    tools.create("tf")
    assert "first (keepers" in tools.migrate(*TO_PULUMI, "--language=typescript", succeeds=False)
    assert tools.stack("pu") == {}


@pytest.mark.guard
def test_another_value_in_the_source_is_no_excuse(tools):
    tools.migrate(*TO_PULUMI, "--target=random_pet.first", "--no-verify")
    with tools.edit_program("pu") as program:
        program["resources"]["second"] = {"type": "random:Pet", "properties": {"prefix": "other"}}
    tools.write("tf/main.tf", PETS.replace('"prod"', '"third"'))
    assert_stops(tools, TO_PULUMI)
    tools.write("tf/main.tf", DIFFERENT)
    assert changed(tools.migrate(*TO_PULUMI)) == {"second"}


@pytest.mark.slow
@pytest.mark.warns("secrets will be written to the Terraform state")
def test_repeated_runs_name_the_secrets(tools):
    tools.write("tf/main.tf", 'resource "random_pet" "first" {\n  keepers = { a = sensitive("hidden-first") }\n}\n')
    tools.create("tf")
    tools.stand_in("pulumi", '[ "$1 $2" = "stack import" ] && exit 1\nexec "$real" "$@"')
    tools.migrate(*TO_PULUMI, "--no-verify", succeeds=False)
    (tools.root / "bin/pulumi").unlink()
    tools.edit("tf/main.tf", "hidden-first", "hidden-second")
    tools.create("tf")
    (command,) = (line for line in tools.migrate(*TO_PULUMI, succeeds=False).splitlines() if "config rm" in line)
    tools.run("sh", "-c", command)
    tools.migrate(*TO_PULUMI)
    for _ in range(2):
        assert "random_pet_first_keepers" in tools.migrate(*TO_TERRAFORM).partition("Every plan needs")[2]


@pytest.mark.slow
def test_partial_warns_about_declared_resource(tools):
    tools.migrate(*TO_PULUMI, "--no-verify")
    tools.write("out/main.tf", DIFFERENT)

    output = tools.migrate(*TO_TERRAFORM, "--partial")
    assert "it failed the rehearsal: `terraform plan` would replace random_pet.second (prefix)" in output
    assert "or they will be created again:\n  random_pet.second\n" in output
    assert list(tools.instances("out")) == ["random_pet.first"]


@pytest.mark.slow
@pytest.mark.warns("not part of this migration")
def test_partial_leaves_failing_resource_behind(tools):
    broken = 'resource "random_id" "broken" { byte_length = abs(4) }\n'
    tools.write("tf/main.tf", PETS + broken + 'resource "random_pet" "user" { prefix = random_id.broken.hex }\n')
    tools.create("tf")
    tools.edit("tf/terraform.tfstate", '"byte_length": 4', '"byte_length": null')
    assert "pass --partial" in tools.migrate(*TO_PULUMI, succeeds=False)

    output = tools.migrate(*TO_PULUMI, "--partial")
    assert "random_id.broken: it failed the rehearsal" in output
    assert "random_pet.user.prefix (random_id.broken)" in output
    assert "state rm random_id.broken" not in output
    assert "or Terraform will destroy them:\n  random_id.broken" in output
    assert changed(output) == set()
    assert tools.stack("pu").keys() & {"first", "broken", "user"} == {"first", "user"}
