import pytest

from sdks import awkward

# `awkward.SCHEMAS_PER_PACKAGE` times as many schemas.
PACKAGE_COUNT = 20


@pytest.fixture(scope="session")
def awkward_packages(request, session):
    first = request.config.getoption("--first-seed")
    folder = session.mkdir("awkward")
    return [awkward.write_package(seed, folder) for seed in range(first, first + PACKAGE_COUNT)]
