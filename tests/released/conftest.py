import isolation
import pytest
from sandbox import ORDER, RELEASES, Sandbox


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    """Marks a test of stored data as slow, except for the oldest and the latest release that have its data."""
    variants = {}
    for item in items:
        parameters = dict(item.callspec.params) if hasattr(item, "callspec") else {}
        if item.path.name == "test_stored_data.py" and (release := parameters.pop("box", None)):
            variants.setdefault((item.originalname, repr(parameters)), {})[ORDER.index(release)] = item

    for by_age in variants.values():
        for age in sorted(by_age)[1:-1]:
            by_age[age].add_marker(pytest.mark.slow)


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
