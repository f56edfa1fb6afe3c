import pytest
from sandbox import RELEASES, Sandbox


@pytest.fixture(params=sorted(path.name for path in RELEASES.iterdir()))
def box(request, tmp_path):
    """Runs the test once for each release."""
    return Sandbox(tmp_path, RELEASES / request.param)
