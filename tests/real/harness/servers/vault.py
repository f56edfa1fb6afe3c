"""Vault in development mode."""

from collections.abc import Iterator
from contextlib import contextmanager

from harness.sandbox import Sandbox, free_port, tool
from harness.servers.http_api import HttpApi
from harness.servers.relay import Admit, LogWrite

TOKEN = "test-root"


class Vault(HttpApi):
    def __init__(self, sandbox: Sandbox) -> None:
        super().__init__(free_port(), {"X-Vault-Token": TOKEN})
        flags = ["-dev-no-store-token", f"-dev-root-token-id={TOKEN}", f"-dev-listen-address=127.0.0.1:{self.port}"]
        sandbox.serve(
            [tool("conda/bin/vault"), "server", "-dev", *flags], lambda: self.call("GET", "/v1/secret/config")
        )

    @contextmanager
    def relay(self, admit: Admit, log_write: LogWrite | None = None) -> Iterator[dict[str, str]]:
        with self.relay_url(admit, log_write) as url:
            yield {"VAULT_ADDR": url, "VAULT_TOKEN": TOKEN}
