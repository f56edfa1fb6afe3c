from contextlib import ExitStack

import pytest

from harness.workspace import Workspace
from migrate.tools import Tools


@pytest.fixture
def tools_for(session):
    """Creates a workspace for the given resource types."""
    with ExitStack() as workspaces:
        yield lambda *types, **options: Tools(workspaces.enter_context(Workspace(session, types)), **options)
