"""Migrates to and from a package that has a module for each service."""

import pytest

from migrate.tools import CLEAN_PLAN, CLEAN_PREVIEW, VERSION

# Both types have the class `File`.
FILES = """
resource "local_file" "notes" {
  filename = "notes"
  content  = "one"
}
resource "local_sensitive_file" "notes" {
  filename = "secret-${local_file.notes.id}"
  content  = "two"
}
"""


@pytest.mark.slow
@pytest.mark.parametrize("language", ["yaml", "python", "typescript"])
@pytest.mark.warns("destination folder lacks", "secrets will be written to the Terraform state")
def test_round_trip_with_modules(tools_for, language):
    tools = tools_for("local_file")
    tools.write("tf/main.tf", FILES)
    tools.create("tf")
    package = f"--package=local=registry.terraform.io/hashicorp/local {VERSION} --modules"
    assert CLEAN_PREVIEW in tools.migrate("to-pulumi", "tf", "pu", "--write", f"--language={language}", package)
    state = tools.pulumi("pu", "stack", "export")
    assert '"local:file/file:File"' in state
    assert '"local:sensitive/file:File"' in state

    tools.copy_configuration("tf", "back")
    assert CLEAN_PLAN in tools.migrate("to-terraform", "pu", "back", "--write")
    assert tools.instances("back").keys() == tools.instances("tf").keys()


@pytest.mark.guard
def test_refuses_a_stack_that_is_adopting_modules(tools_for):
    tools = tools_for("random_password")
    tools.write("tf/main.tf", 'resource "random_password" "p" {\nlength = 12\n}\n')
    tools.create("tf")
    tools.migrate("to-pulumi", "tf", "pu", "--write")
    arguments = ["registry.terraform.io/hashicorp/random", VERSION, "--modules"]
    output = tools.migrate("to-pulumi", "tf", "pu", f"--package=random={' '.join(arguments)}")
    assert "disagree on --modules" in output

    tools.run("pulumi", "-C", "pu", "package", "add", "denobridge", "--", *arguments)
    tools.edit("pu/Main.yaml", "random:index/password:Password", "random:password:Password")
    before = tools.stack("pu")
    assert "run `pulumi up` first" in tools.migrate("to-pulumi", "tf", "pu", "--write", succeeds=False)
    assert tools.stack("pu") == before
