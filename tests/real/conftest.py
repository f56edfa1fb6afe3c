from contextlib import ExitStack

import pytest

from harness.pulumi import Pulumi
from harness.servers.kubernetes import Kubernetes
from harness.session import Session
from harness.workspace import Workspace

# Prefixes of the tests for lost data and leaked secrets, which `cargo xtask test` runs first.
CRITICAL = (
    "discovery/",
    "migrate/test_behavior.py",
    "migrate/test_provider_settings.py",
    "migrate/test_rehearsal.py",
    "migrate/test_round_trip.py::test_secrets",
    "migrate/test_safety.py",
    "policies/",
    "programs/test_replacement.py",
    "regressions/",
)


def pytest_addoption(parser):
    parser.addoption("--aws-stack", metavar="FILE", help="reuse the stack of `python3 -m regressions.aws_stack FILE`")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    for item in items:
        if item.nodeid.startswith(CRITICAL) and not item.get_closest_marker("slow"):
            item.add_marker(pytest.mark.critical)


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
