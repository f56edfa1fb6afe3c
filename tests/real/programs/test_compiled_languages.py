"""Runs Go and Java programs that use a bridged provider and a script package."""

from pathlib import Path

import pytest

from harness.compiled_programs import Go, Java
from harness.sandbox import provider_binary
from harness.workspace import Workspace

HERE = Path(__file__).parent
TOKEN = "made-up-token"
OUTPUTS = {"token": TOKEN, "exists": True, "capacity": 10 * 2**30, "firstDisk": "sda", "hasLabel": False}


@pytest.fixture
def workspace(session):
    with Workspace(session, []) as workspace:
        yield workspace


def create(language, workspace, source, has_policy):
    program = language(workspace)
    if has_policy:
        program.enforce_policy()

    program.add_package("terraform-provider", str(provider_binary("local")))
    program.add_package("denobridge", str(HERE / "volumes"))
    program.write((HERE / "sources" / source).read_text())

    (program.directory / "token.txt").write_text(TOKEN)
    return program


@pytest.mark.slow
@pytest.mark.warns("specific to this machine")
def test_go_program_needs_plain_results_for_a_sensitive_lookup(workspace, has_policy):
    program = create(Go, workspace, "volume.go.txt", has_policy)
    assert "unexpected secret" in program.up().diagnostics

    workspace.env["DENOBRIDGE_PLAIN_RESULTS"] = "true"
    assert program.up().check().applied == {"data": "create"}
    assert program.outputs() == OUTPUTS
    assert program.preview().check().planned == {}


@pytest.mark.languages
@pytest.mark.warns("specific to this machine")
def test_java_program_receives_exact_values(workspace, has_policy):
    program = create(Java, workspace, "volume.java", has_policy)

    assert program.up().check().applied == {"data": "create"}
    assert program.outputs() == OUTPUTS
    assert TOKEN not in program.export()
    assert program.preview().check().planned == {}
