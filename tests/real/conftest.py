from contextlib import ExitStack

import pytest

from harness.pulumi import Pulumi
from harness.servers.kubernetes import Kubernetes
from harness.session import Session
from harness.workspace import Workspace


def pytest_addoption(parser):
    parser.addoption("--aws-stack", metavar="FILE", help="reuse the stack of `python3 -m regressions.aws_stack FILE`")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    """Marks the tests in slow.txt, unless the command line selects tests by path or keyword."""
    if config.option.keyword or config.option.file_or_dir:
        return
    for prefix in (config.rootpath / "slow.txt").read_text().splitlines():
        if prefix and not prefix.startswith("#"):
            for item in items:
                if item.nodeid.startswith(prefix):
                    item.add_marker(pytest.mark.slow)


@pytest.fixture(scope="session")
def session():
    with Session() as session:
        yield session


@pytest.fixture
def project(session):
    """Creates a Pulumi project for the given Terraform resource types."""
    with ExitStack() as workspaces:
        yield lambda *types: Pulumi(workspaces.enter_context(Workspace(session, types)))


@pytest.fixture
def kubernetes(session):
    return session.shared(Kubernetes)
