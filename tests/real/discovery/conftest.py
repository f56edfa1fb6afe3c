from contextlib import ExitStack

import pytest

from harness.session import Session
from harness.workspace import Workspace
from migrate.tools import Tools


@pytest.fixture(scope="module")
def own_session():
    """A scan finds every object on a server, so these tests cannot share one with others."""
    with Session() as session:
        yield session


@pytest.fixture
def tools_for(own_session):
    with ExitStack() as workspaces:
        yield lambda *types: Tools(workspaces.enter_context(Workspace(own_session, types)))
