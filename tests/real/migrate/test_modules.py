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


@pytest.mark.parametrize("language", ["yaml", "python", "typescript"])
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
