import json
import subprocess
import sys

import pytest
from sandbox import RELEASES, REPOSITORY, Sandbox


@pytest.fixture(scope="session")
def key_service():
    """The variables that select the secrets provider of new stacks. Stored stacks are read with a passphrase."""
    command = [sys.executable, REPOSITORY / "tests/support/key_service.py"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        yield json.loads(process.stdout.readline())


@pytest.fixture(params=sorted(path.name for path in RELEASES.iterdir()))
def box(request, tmp_path, key_service):
    """Runs the test once for each release."""
    sandbox = Sandbox(tmp_path, RELEASES / request.param)
    sandbox.env |= key_service
    return sandbox
