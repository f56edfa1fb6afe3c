"""The Python and Node.js language hosts of `tests/tools/languages`, which install and run projects offline."""

import shutil
import subprocess

from harness.sandbox import Sandbox, SetupError, tool


class LanguageHosts:
    """Provides `bin`, a folder for PATH with both hosts and Node.js."""

    def __init__(self, sandbox: Sandbox) -> None:
        self.bin = sandbox.mkdir("language-hosts")
        for language in ("nodejs", "python"):
            (self.bin / f"pulumi-language-{language}").symlink_to(tool("peers/pulumi-language-hosts"))
        if not shutil.which("node"):
            raise SetupError("node is not on PATH\nhint: install Node.js 20 or later")
        # A version manager's shim does not work with the sandbox's home folder.
        self.node = subprocess.check_output(["node", "--print", "process.execPath"], text=True).strip()
        (self.bin / "node").symlink_to(self.node)
