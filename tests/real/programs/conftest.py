from contextlib import ExitStack
from pathlib import Path

import pytest

from harness.programs import Python, TypeScript
from harness.workspace import Workspace

HERE = Path(__file__).parent


@pytest.fixture(params=[Python, TypeScript], ids=["python", "typescript"])
def program(request, session):
    """Creates a project from a file in `sources`, with the given Terraform resource types and script package."""

    def create(name, *types, scripts=None, options=()):
        project = request.param(workspaces.enter_context(Workspace(session, types)))
        if scripts:
            project.add_package("denobridge", str(HERE / scripts), *options)
        project.write((HERE / "sources" / name).with_suffix(project.suffix).read_text())
        return project

    with ExitStack() as workspaces:
        yield create
