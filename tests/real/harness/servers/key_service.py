"""Runs `tests/support/key_service.py`, the secrets provider of the tests' Pulumi stacks."""

import json
import subprocess
import sys

from harness.sandbox import ROOT, Sandbox, SetupError


class KeyService:
    def __init__(self, sandbox: Sandbox) -> None:
        command = [sys.executable, str(ROOT / "tests/support/key_service.py")]
        process = sandbox.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        if not (line := process.stdout and process.stdout.readline()):
            raise SetupError("the key service did not start")
        self.env: dict[str, str] = json.loads(line)
