"""One project directory, with its own name prefix and its own relays to the shared servers."""

import itertools
import json
import signal
import socket
import subprocess
from collections.abc import Iterable
from contextlib import ExitStack
from typing import Any

from isolation import GO_TUNING as GO_TUNING

from harness import printed_warnings
from harness.config import PREFIX, PROVIDER_SETTINGS, provider_of
from harness.faults import Fault, Gate
from harness.sandbox import TIMEOUT_SECONDS, Command
from harness.servers.kubernetes import Kubernetes
from harness.servers.moto import Moto
from harness.servers.postgresql import PostgreSQL
from harness.servers.vault import Vault
from harness.session import Session

_SERVERS: dict[str, Any] = {"aws": Moto, "kubernetes": Kubernetes, "postgresql": PostgreSQL, "vault": Vault}
_numbers = itertools.count()
# The output that a timeout reports. The start of an event names its operation and resource.
_REPORTED_LINES = 10
_REPORTED_LINE_LENGTH = 300


class Workspace(ExitStack):
    def __init__(self, session: Session, types: Iterable[str]) -> None:
        super().__init__()
        self.session = session
        self.types = sorted(set(types))
        self.providers = {name: PROVIDER_SETTINGS.get(name, {}) for name in map(provider_of, self.types)}
        self.prefix = f"w{next(_numbers):05}"
        self.directory = session.mkdir(self.prefix)
        self.env = session.env | GO_TUNING
        self.gate = Gate()
        # The HTTP relays reject requests that carry one of these credentials.
        self.expired_credentials: tuple[str, ...] = ()
        # The writes that the relays forwarded, with `PREFIX` in place of this workspace's prefix.
        self.writes: list[str] = []
        for name in self.providers.keys() & _SERVERS.keys():
            self.env |= self.enter_context(session.shared(_SERVERS[name]).relay(self._admit, self._log_write))

    def expand(self, text: str) -> str:
        return text.replace(PREFIX, self.prefix)

    def sql(self, statement: str, database: str = "postgres") -> str:
        output = self.session.shared(PostgreSQL).sql(self.expand(statement), self.expand(database))
        return output.replace(self.prefix, PREFIX)

    def run(self, command: Command, fault: Fault | None = None) -> tuple[bool, list[Any], str]:
        """Run a command that prints JSON lines. Return whether it succeeded, those lines, and its stderr."""
        with subprocess.Popen(
            command,
            cwd=self.directory,
            env=self.env,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            encoding="utf-8",
            errors="replace",
        ) as process:
            self.gate = Gate(fault, lambda: process.send_signal(signal.SIGINT))
            try:
                stdout, stderr = process.communicate(timeout=TIMEOUT_SECONDS)
            except subprocess.TimeoutExpired as timeout:
                timeout.add_note(f"Last lines of stdout:\n{_last_lines(timeout.stdout)}")
                timeout.add_note(f"Last lines of stderr:\n{_last_lines(timeout.stderr)}")
                raise
            finally:
                process.kill()

        printed_warnings.collect(stdout, stderr)
        events = [json.loads(line) for line in stdout.split("\n") if line.startswith('{"')]
        return process.returncode == 0, events, stderr

    def _log_write(self, description: str) -> None:
        self.writes.append(description.replace(self.prefix, PREFIX))

    def _admit(self, is_write: bool, client: socket.socket, credentials: str) -> bool:
        expired = any(credential in credentials for credential in self.expired_credentials)
        return not expired and self.gate.admit(is_write, client)


def _last_lines(output: bytes | None) -> str:
    lines = (output or b"").decode(errors="replace").splitlines()
    return "\n".join(line[:_REPORTED_LINE_LENGTH] for line in lines[-_REPORTED_LINES:])
