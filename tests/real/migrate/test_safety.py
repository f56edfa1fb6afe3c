"""Checks that a migration refuses what it cannot do safely, and that it can be repeated."""

import json
import stat

import pytest

from harness.sandbox import denobridge_binary
from migrate.tools import VERSION

PETS = """
resource "random_pet" "a" {}
resource "random_pet" "b" {
  prefix = random_pet.a.id
}
"""
PASSWORD = 'resource "random_password" "c" {\n  length = 20\n}\n'


@pytest.fixture
def tools(tools_for):
    return tools_for("random_pet")


def edit_state(tools, change):
    file = tools.root / "tf/terraform.tfstate"
    state = json.loads(file.read_text())
    change({resource["name"]: resource["instances"] for resource in state["resources"]})
    file.write_text(json.dumps(state))


def edit_stack(tools, change):
    exported = json.loads(tools.pulumi("pu", "stack", "export"))
    change(exported["deployment"])
    # `pulumi stack import` would discard pending operations.
    (file,) = (tools.root / "backend/.pulumi/stacks").rglob("dev.json")
    checkpoint = json.loads(file.read_text())
    checkpoint["checkpoint"]["latest"] = exported["deployment"]
    file.write_text(json.dumps(checkpoint))


@pytest.mark.guard
def test_unmovable_instances_block_the_write(tools):
    others = 'resource "terraform_data" "builtin" {}\nresource "random_pet" "newer" {}\n'
    tools.write("tf/main.tf", PETS + PASSWORD + others)
    tools.create("tf")

    def damage(instances):
        instances["b"].append(instances["b"][0] | {"deposed": "0123abcd"})
        instances["newer"][0]["schema_version"] = 99

    edit_state(tools, damage)
    output = tools.migrate("to-pulumi", "tf", "pu", "--write", succeeds=False)
    assert "random_pet.b: it has a deposed object" in output
    assert "terraform_data.builtin: it is built into Terraform" in output
    assert "newer provider version" in output
    assert "2 to move, 0 already moved, 3 cannot move." in output
    assert "matches no managed resource" in tools.migrate("to-pulumi", "tf", "pu", "--target=a.b", succeeds=False)

    state = tools.root / "tf/terraform.tfstate"
    text = state.read_text()
    for damaged in (text[: len(text) // 2], text.replace('"version": 4', '"version": 5', 1)):
        state.write_text(damaged)
        assert "state pull` failed" in tools.migrate("to-pulumi", "tf", "pu", "--write", "--partial", succeeds=False)
    assert not (tools.root / "pu").exists()


@pytest.mark.guard
def test_interrupted_and_partial_moves(tools):
    tools.write("tf/main.tf", PETS + PASSWORD + 'resource "terraform_data" "builtin" {}\n')
    tools.create("tf")
    # This stand-in for Pulumi fails the command that the file `fail` names.
    tools.stand_in("pulumi", f'[ "$1 $2" = "$(cat {tools.root}/fail)" ] && exit 1\nexec "$real" "$@"')
    first = ("to-pulumi", "tf", "pu", "--write", "--target=random_pet.a")
    for step in ("package add", "stack init", "stack import"):
        tools.write("fail", step)
        assert f"`pulumi {step}` failed" in tools.migrate(*first, succeeds=False)
    tools.write("fail", "nothing")
    assert "state rm random_pet.a\n" in tools.migrate(*first)
    before = tools.stack("pu")
    assert "0 to move, 1 already moved" in tools.migrate(*first, "--no-verify")

    # The program does not declare the other resources yet.
    rest = ("to-pulumi", "tf", "pu", "--write", "--partial")
    assert "`pulumi up` would delete" in tools.migrate(*rest, succeeds=False)
    assert tools.stack("pu") == before
    offered = (tools.root / "pu/.denobridge-migrate/program/Main.yaml").read_text()
    tools.write("pu/Main.yaml", (tools.root / "pu/Main.yaml").read_text() + offered.removeprefix("resources:\n"))
    assert "`pulumi preview` shows no changes." in tools.migrate(*rest)
    after = tools.stack("pu")
    assert after["a"] == before["a"]
    assert after["b"]["dependencies"] == [after["a"]["urn"]]
    backups = list((tools.root / "pu/.denobridge-migrate").glob("backup-*"))
    assert {stat.S_IMODE(backup.stat().st_mode) for backup in backups} == {0o600}
    assert any(before["a"]["id"] in backup.read_text() for backup in backups)

    # Another object at the same address is never overwritten, in either direction.
    tools.terraform_outcome("tf", "apply", "-auto-approve", "-replace=random_password.c")
    replaced = tools.instances("tf")
    assert "::c, with a different state" in tools.migrate("to-pulumi", "tf", "pu", "--write", succeeds=False)
    output = tools.migrate("to-terraform", "pu", "tf", "--write", succeeds=False)
    assert "already has random_password.c, with different attributes" in output
    assert (tools.stack("pu"), tools.instances("tf")) == (after, replaced)


PROGRAM = """
name: app
runtime: yaml
resources:
  named:
    type: pulumi:providers:random
  first:
    type: random:Pet
  second:
    type: random:Pet
    properties: {prefix: "${first.id}"}
    options: {parent: "${first}", provider: "${named}", retainOnDelete: true}
"""


@pytest.mark.slow
@pytest.mark.warns("becomes `prevent_destroy`", "does not set `prevent_destroy`")
def test_name_map_targets_an_existing_program(tools):
    tools.write("tf/main.tf", PETS)
    tools.create("tf")
    original = tools.instances("tf")
    tools.write("pu/Pulumi.yaml", PROGRAM)
    # Stacks that use the Go bridge have this plugin name.
    plugin = tools.root / "home/plugins/resource-terraform-provider-v1.0.0/pulumi-resource-terraform-provider"
    plugin.parent.mkdir()
    plugin.symlink_to(denobridge_binary())
    tools.run("pulumi", "-C", "pu", "package", "add", "terraform-provider", "--", "hashicorp/random", VERSION)
    tools.write("names.json", json.dumps({"random_pet.a": "first", "random_pet.b": "second"}))
    assert "`pulumi preview` shows no changes." in tools.migrate(
        "to-pulumi", "tf", "pu", "--write", "--names=names.json"
    )
    stack = tools.stack("pu")
    assert stack["second"]["parent"] == stack["first"]["urn"]
    assert stack["second"]["provider"].startswith(stack["named"]["urn"])
    assert tools.pulumi_outcome("pu", "up").applied == {}
    assert "already manages this object" in tools.migrate("to-pulumi", "tf", "pu", "--write", succeeds=False)

    tools.copy_configuration("tf", "copy")
    output = tools.migrate("to-terraform", "pu", "copy", "--write", "--names=names.json")
    assert "`retainOnDelete` of random:index/pet:Pet second" in output
    assert "the configuration does not set `prevent_destroy` on random_pet.b" in output
    assert "`terraform plan` shows no changes." in output
    assert tools.instances("copy")["random_pet.a"] == original["random_pet.a"]
    for command in (line for line in output.splitlines() if "state delete" in line):
        tools.run("sh", "-c", command)
    assert "first" not in tools.stack("pu")


@pytest.mark.guard
@pytest.mark.warns("only one of them moves")
def test_unmovable_pulumi_resources_are_listed(tools):
    tools.write("tf/main.tf", PETS + PASSWORD + 'resource "random_pet" "d" {}\n')
    tools.create("tf")
    tools.migrate("to-pulumi", "tf", "pu", "--write", "--no-verify")

    def damage(deployment):
        by_name = {resource["urn"].rpartition("::")[2]: resource for resource in deployment["resources"]}
        by_name["d"]["external"] = True
        deployment["pending_operations"] = [{"type": "updating", "resource": by_name["c"]}]
        provider = {"urn": "urn:pulumi:dev::pu::pulumi:providers:command::default", "id": "1", "custom": True}
        native = {"urn": "urn:pulumi:dev::pu::command:local:Command::run", "id": "2", "custom": True}
        deployment["resources"] += [
            provider | {"type": "pulumi:providers:command"},
            native | {"type": "command:local:Command", "provider": f"{provider['urn']}::1"},
        ]

    edit_stack(tools, damage)
    output = tools.migrate("to-terraform", "pu", "out", "--write", succeeds=False)
    assert "Password c: it has a pending operation (updating)" in output
    assert "Command run: command is a native Pulumi provider" in output
    assert "Pet d: Pulumi only reads this resource" in output
    assert not (tools.root / "out").exists()
    assert "has pending operations" in tools.migrate("to-pulumi", "tf", "pu", "--write", succeeds=False)

    tools.migrate("to-terraform", "pu", "out", "--write", "--target=a")
    assert "`terraform plan` shows no changes." in tools.migrate("to-terraform", "pu", "out", "--write", "--partial")
    assert list(tools.instances("out")) == ["random_pet.a", "random_pet.b"]
    (backup,) = (tools.root / "out/.denobridge-migrate").glob("backup-*")
    assert stat.S_IMODE(backup.stat().st_mode) == 0o600


@pytest.mark.guard
def test_a_change_to_the_destination_stops_the_write(tools):
    tools.write("tf/main.tf", PETS)
    tools.create("tf")
    tools.migrate("to-pulumi", "tf", "pu", "--write", "--no-verify")
    tools.write("out/main.tf", PASSWORD)
    # Someone applies while the migration runs `terraform init`.
    apply = '"$real" apply -auto-approve -target=random_password.c'
    tools.stand_in("terraform", f'"$real" "$@" && if [ "$1" = init ]; then {apply}; fi')
    assert "changed during the migration" in tools.migrate("to-terraform", "pu", "out", "--write", succeeds=False)
    assert list(tools.instances("out")) == ["random_password.c"]


@pytest.mark.guard
def test_release_commands_name_the_workspace(tools):
    tools.write("tf/main.tf", PETS)
    tools.create("tf")
    tools.terraform("tf", "workspace", "new", "prod")
    tools.create("tf")
    output = tools.migrate("to-pulumi", "tf", "pu", "--write", "--no-verify")
    tools.terraform("tf", "workspace", "select", "default")
    tools.run("sh", "-ec", "\n".join(line for line in output.splitlines() if "state rm" in line))
    assert len(tools.instances("tf")) == 2
    tools.terraform("tf", "workspace", "select", "prod")
    assert tools.instances("tf") == {}
