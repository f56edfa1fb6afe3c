"""The package index and the npm registry of the release rehearsal. Its private network has no other servers."""

import json
import socket
import subprocess
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

PYPI_PORT = 8080
NPM_PORT = 4873
STARTUP_SECONDS = 120

# The variables that direct every client to these servers. Neither server checks credentials.
CLIENT_SETTINGS = {
    "NPM_CONFIG_AUDIT": "false",
    "NPM_CONFIG_REGISTRY": f"http://127.0.0.1:{NPM_PORT}/",
    "NPM_CONFIG_UPDATE_NOTIFIER": "false",
    "PIP_DISABLE_PIP_VERSION_CHECK": "1",
    "PIP_INDEX_URL": f"http://127.0.0.1:{PYPI_PORT}/simple/",
    "UV_DEFAULT_INDEX": f"http://127.0.0.1:{PYPI_PORT}/simple/",
    "UV_PUBLISH_CHECK_URL": f"http://127.0.0.1:{PYPI_PORT}/simple/",
    "UV_PUBLISH_TOKEN": "rehearsal",
    "UV_PUBLISH_URL": f"http://127.0.0.1:{PYPI_PORT}/",
    "UV_PYTHON_DOWNLOADS": "never",
}

# npm refuses to publish without a token.
NPMRC = f"//127.0.0.1:{NPM_PORT}/:_authToken=rehearsal\n"


@contextmanager
def package_index(tools: Path, storage: Path, env: Mapping[str, str]) -> Iterator[None]:
    """Runs pypiserver, which stores the wheels in `storage`."""
    storage.mkdir()

    command = [str(tools / "python/bin/pypi-server"), "run", "--interface=127.0.0.1", f"--port={PYPI_PORT}"]
    command += ["--authenticate=.", "--passwords=.", "--disable-fallback", "--hash-algo=sha256", str(storage)]

    with _server(command, PYPI_PORT, storage.with_suffix(".log"), env):
        yield


@contextmanager
def npm_registry(tools: Path, storage: Path, env: Mapping[str, str]) -> Iterator[None]:
    """Runs Verdaccio without an upstream registry. It stores the tarballs below `storage`."""
    settings = {
        "storage": str(storage),
        "max_body_size": "500mb",
        "packages": {"**": {"access": "$all", "publish": "$all"}},
        "web": {"enable": False},
    }

    config = storage.with_suffix(".yaml")
    config.write_text(json.dumps(settings))

    command = [str(tools / "node_modules/.bin/verdaccio"), "--config", str(config), "--listen", f"127.0.0.1:{NPM_PORT}"]
    with _server(command, NPM_PORT, storage.with_suffix(".log"), env):
        yield


def backdate_npm_packages(storage: Path) -> None:
    """Makes the stored packages old, because Deno ignores versions that were published in the last day."""
    for file in storage.rglob("package.json"):
        metadata = json.loads(file.read_text())
        metadata["time"] = dict.fromkeys(metadata["time"], "2020-01-01T00:00:00.000Z")

        file.write_text(json.dumps(metadata))


@contextmanager
def _server(command: list[str], port: int, log: Path, env: Mapping[str, str]) -> Iterator[None]:
    deadline = time.monotonic() + STARTUP_SECONDS

    with log.open("w") as output, subprocess.Popen(command, env=env, stdout=output, stderr=output) as server:
        try:
            while not _is_listening(port):
                if server.poll() is not None or time.monotonic() > deadline:
                    raise RuntimeError(f"{command[0]} did not start:\n{log.read_text()}")

                time.sleep(0.1)

            yield
        finally:
            server.kill()


def _is_listening(port: int) -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0
