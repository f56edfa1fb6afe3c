import signal
from contextlib import ExitStack

import pytest

from harness import printed_warnings
from harness.pulumi import Pulumi
from harness.servers.kubernetes import Kubernetes
from harness.session import Session
from harness.workspace import Workspace

# The tests marked `languages` compile many SDKs.
LANGUAGES_TIMEOUT_SECONDS = 3600


def pytest_configure():
    # A shell starts background jobs with SIGINT ignored. Their children inherit that, but not a handler.
    signal.signal(signal.SIGINT, signal.default_int_handler)


def pytest_addoption(parser):
    parser.addoption("--aws-stack", metavar="FILE", help="reuse the stack of `python3 -m regressions.aws_stack FILE`")
    parser.addoption("--first-seed", type=int, default=0, help="the seed of the first generated package in `sdks`")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    for item in items:
        if item.get_closest_marker("languages"):
            item.add_marker(pytest.mark.timeout(LANGUAGES_TIMEOUT_SECONDS))


@pytest.fixture(autouse=True)
def reject_unexpected_warnings(request):
    """Covers the commands of the test and of the fixtures that were set up for it."""
    yield

    expected = [pattern for marker in request.node.iter_markers("warns") for pattern in marker.args]
    unexpected = printed_warnings.take_unexpected(expected)

    if unexpected:
        hint = "hint: fix a false warning, or expect a true one with `@pytest.mark.warns(PATTERN)`"
        pytest.fail("\n".join(["unexpected warnings:", *unexpected, hint]), pytrace=False)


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
