"""The sandbox of every Python suite: a private home directory, a fixed environment and commands with a timeout.

The smoke suite runs on every platform without third-party packages, so this module uses only the standard library.
"""

import json
import os
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

REPOSITORY = Path(__file__).resolve().parents[2]

TIMEOUT_SECONDS = 900

# Stops the tools from contacting update servers, registries and cloud metadata services.
OFFLINE_VARIABLES = {
    "AWS_EC2_METADATA_DISABLED": "true",
    "CHECKPOINT_DISABLE": "1",
    "DENO_NO_UPDATE_CHECK": "1",
    "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION": "1",
    "PULUMI_DISABLE_REGISTRY_RESOLVE": "1",
    "PULUMI_SKIP_UPDATE_CHECK": "1",
}

# The tools and providers are short-lived Go programs that otherwise spend much of their time collecting garbage.
GO_TUNING = {"GOGC": "1000", "GOMEMLIMIT": "1GiB", "GOMAXPROCS": "1"}

Command = Sequence[str | Path]


class CommandError(Exception):
    """A command did not have the expected exit status."""


class Sandbox:
    """The environment of a test's commands. It inherits no variable unless a suite adds it to `env`."""

    timeout_seconds = TIMEOUT_SECONDS

    def __init__(self, home: Path, path: Sequence[str | Path]) -> None:
        home.mkdir(exist_ok=True)

        self.home = home
        self.env = OFFLINE_VARIABLES | {
            "HOME": str(home),
            "NO_COLOR": "1",
            "PATH": os.pathsep.join(map(str, path)),
            "PULUMI_CONFIG_PASSPHRASE": "test",
            # Pulumi prefers the home directory in the user database to HOME.
            "PULUMI_HOME": str(home / ".pulumi"),
        }

    def execute(
        self,
        command: Command,
        *,
        cwd: Path | None = None,
        env: Mapping[str, str] | None = None,
        stdin: str = "",
        succeeds: bool | None = True,
        **options: Any,
    ) -> subprocess.CompletedProcess[str]:
        """Run a command with the additional variables in `env`. Pass `options` to `subprocess.run`.

        If `succeeds` is `None`, any exit status is accepted.
        """
        result = subprocess.run(
            command,
            cwd=cwd or self.home,
            env=self.env | dict(env or {}),
            input=stdin,
            capture_output=True,
            text=True,
            timeout=self.timeout_seconds,
            check=False,
            **options,
        )

        if succeeds is not None and (result.returncode == 0) != succeeds:
            command_line = " ".join(map(str, command))
            raise CommandError(f"`{command_line}` exited with {result.returncode}:\n{result.stdout}{result.stderr}")

        return result


def write_cli_config(
    file: Path, *, mirror: str | Path | None = None, overrides: Mapping[str, str | Path] | None = None
) -> str:
    """Write a Terraform CLI configuration and return its path. It has no `direct` method, so it uses no registry."""
    lines = ["provider_installation {"]

    if overrides is not None:
        lines.append("  dev_overrides {")
        lines += [f"    {_quote(address)} = {_quote(folder)}" for address, folder in overrides.items()]
        lines.append("  }")

    if mirror is not None:
        lines.append(f"  filesystem_mirror {{ path = {_quote(mirror)} }}")

    file.write_text("\n".join([*lines, "}\n"]), encoding="utf-8")
    return str(file)


def write_script(path: Path, commands: str) -> None:
    """Create a shell script. As a provider, it is quick to hash and has the same checksum on every machine."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{commands}\n")
    path.chmod(0o755)


@contextmanager
def key_service() -> Iterator[dict[str, str]]:
    """Run `tests/support/key_service.py`, and yield the variables that make it the secrets provider of new stacks."""
    command = [sys.executable, str(REPOSITORY / "tests/support/key_service.py")]

    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        variables = process.stdout and process.stdout.readline()
        if not variables:
            raise CommandError("the key service did not start")

        yield json.loads(variables)


def _quote(value: str | Path) -> str:
    return json.dumps(str(value), ensure_ascii=False)
