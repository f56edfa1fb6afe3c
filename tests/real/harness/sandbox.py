"""Tool locations, and a sandbox that runs servers and keeps all traffic on loopback."""

import functools
import os
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import isolation
from isolation import TIMEOUT_SECONDS as TIMEOUT_SECONDS
from isolation import Command as Command
from isolation import CommandError
from isolation import write_cli_config as write_cli_config
from isolation import write_script as write_script

from harness import printed_warnings

ROOT = isolation.REPOSITORY
TOOLS = ROOT / ".tools"
# `cargo xtask newest` selects other versions of Deno and the hosts.
TOOLS_BIN = Path(os.environ.get("DENOBRIDGE_TEST_TOOLS_BIN", TOOLS / "bin"))
# The providers that are built from Go modules.
_TEST_PROVIDERS = ("classic", "everything", "time")


class SetupError(Exception):
    """The harness failed, so the run proves nothing about denobridge."""


def tool(relative: str) -> Path:
    """Return a path below `.tools`. Under `cargo xtask test --real`, the first use installs its tool."""
    if xtask := os.environ.get("DENOBRIDGE_TEST_INSTALLER"):
        _install(xtask, relative)

    folder, _, name = relative.partition("/")
    path = TOOLS_BIN / name if folder == "bin" else TOOLS / relative
    if not path.exists():
        raise SetupError(f"{path} does not exist\nhint: run `cargo xtask tools`")
    return path


@functools.cache
def _install(xtask: str, relative: str) -> None:
    subprocess.run([xtask, "tools", "--path", relative], check=True)


def provider_binary(name: str) -> Path:
    folder = "bin" if name in _TEST_PROVIDERS else "providers"
    return tool(f"{folder}/terraform-provider-{name}")


def denobridge_binary() -> Path:
    path = Path(os.environ.get("DENOBRIDGE", ROOT / "target/debug/denobridge")).resolve()
    if not path.is_file():
        raise SetupError(f"{path} does not exist\nhint: run `cargo build` or set DENOBRIDGE")
    return path


def go_bridge_binary() -> Path:
    return tool("peers/pulumi-resource-terraform-provider")


def free_port() -> int:
    """Reserves a port for a server that sets SO_REUSEADDR and starts within a minute."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        address = listener.getsockname()

        # Closing the server's end first leaves the port in TIME_WAIT, so the kernel assigns it to no other process.
        with socket.create_connection(address):
            connection, _ = listener.accept()
            connection.close()

    return int(address[1])


class Sandbox(isolation.Sandbox, ExitStack):
    """Stops its servers and removes its directory on exit."""

    def __init__(self) -> None:
        ExitStack.__init__(self)
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="denobridge-real-")))
        isolation.Sandbox.__init__(self, self.directory, [TOOLS_BIN, os.defpath])

        # A bound socket that does not listen refuses connections. As the proxy, it keeps all traffic on loopback.
        closed = self.enter_context(socket.socket())
        closed.bind(("127.0.0.1", 0))
        nowhere = f"127.0.0.1:{closed.getsockname()[1]}"

        self.env |= {
            "TF_CLI_CONFIG_FILE": write_cli_config(self.directory / "terraformrc", mirror=self.mkdir("mirror")),
            "HTTP_PROXY": f"http://{nowhere}",
            "HTTPS_PROXY": f"http://{nowhere}",
            "NO_PROXY": "localhost",
            "DOCKER_HOST": f"tcp://{nowhere}",
        }

    def mkdir(self, name: str) -> Path:
        return Path(tempfile.mkdtemp(prefix=f"{name}-", dir=self.directory))

    def execute(self, command: Command, **options: Any) -> subprocess.CompletedProcess[str]:
        result = super().execute(command, **options)
        printed_warnings.collect(result.stdout, result.stderr)

        return result

    def run(
        self, command: Command, *, cwd: Path | None = None, env: dict[str, str] | None = None, user: str | None = None
    ) -> str:
        """Run a setup command that must succeed, and return its output."""
        try:
            return self.execute(command, cwd=cwd, env=env, user=user).stdout
        except CommandError as error:
            raise SetupError(error) from None

    def serve(
        self,
        command: Command,
        ready: Callable[[], object],
        *,
        cwd: Path | None = None,
        env: dict[str, str] | None = None,
        user: str | None = None,
        stop: signal.Signals = signal.SIGKILL,
    ) -> subprocess.Popen[bytes]:
        """Start a server and wait until `ready` stops raising."""
        log = self.directory / f"{Path(command[0]).name}.log"
        with log.open("w") as output:
            server = subprocess.Popen(
                command,
                cwd=cwd or self.directory,
                env=self.env | (env or {}),
                user=user,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )
        self.callback(server.wait)
        self.callback(server.send_signal, stop)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while server.poll() is None and time.monotonic() < deadline:
            with suppress(OSError, SetupError):
                ready()
                return server
            time.sleep(0.3)
        raise SetupError(f"{command[0]} did not start:\n{log.read_text()[-2000:]}")
