import isolation
import pytest
from sandbox import RELEASES, Sandbox


@pytest.fixture(scope="session")
def key_service():
    with isolation.key_service() as variables:
        yield variables


@pytest.fixture(params=sorted(path.name for path in RELEASES.iterdir()))
def box(request, tmp_path, key_service):
    """Runs the test once for each release."""
    sandbox = Sandbox(tmp_path, RELEASES / request.param)
    sandbox.env |= key_service
    return sandbox
