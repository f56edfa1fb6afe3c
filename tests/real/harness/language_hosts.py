"""The language hosts: those of `tests/tools/languages`, which run projects offline, and Pulumi's own."""

import shutil
import subprocess

from harness.sandbox import TOOLS, Sandbox, SetupError, tool


class LanguageHosts:
    """Provides `bin`, a folder for PATH with the hosts and Node.js."""

    def __init__(self, sandbox: Sandbox) -> None:
        # The hosts install packages from this folder.
        tool("languages")

        self.bin = sandbox.mkdir("language-hosts")
        for language in ("go", "nodejs", "python"):
            (self.bin / f"pulumi-language-{language}").symlink_to(tool("peers/pulumi-language-hosts"))
        for language in ("dotnet", "java"):
            # Only `cargo xtask languages` installs these hosts.
            (self.bin / f"pulumi-language-{language}").symlink_to(TOOLS / f"peers/pulumi-language-{language}")

        if not shutil.which("node"):
            raise SetupError("node is not on PATH\nhint: install Node.js 26 or later")
        # A version manager's shim does not work with the sandbox's home folder.
        self.node = subprocess.check_output(["node", "--print", "process.execPath"], text=True).strip()
        (self.bin / "node").symlink_to(self.node)
