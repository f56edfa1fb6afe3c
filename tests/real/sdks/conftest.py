import pytest

from sdks import awkward

# `awkward.SCHEMAS_PER_PACKAGE` times as many schemas.
PACKAGE_COUNT = 20


def pytest_addoption(parser):
    parser.addoption("--first-seed", type=int, default=0, help="the seed of the first generated package")


@pytest.fixture(scope="session")
def awkward_packages(request, session):
    first = request.config.getoption("--first-seed", 0)
    folder = session.mkdir("awkward")
    return [awkward.write_package(seed, folder) for seed in range(first, first + PACKAGE_COUNT)]
