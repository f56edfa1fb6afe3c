"""A new user who is not root, and has neither Rust nor Deno."""

import os
import shutil
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "tests/sandbox"))

from isolation import Sandbox, write_cli_config

NOBODY = 65534

# Together with Python and the hosts, these are the only programs on PATH.
PROGRAMS = ["bash", "cat", "dirname", "mkdir", "node", "npm", "readlink", "sed", "setpriv", "sh", "uname", "unshare"]

# Package installation inherits the variables with these prefixes, in either case.
REGISTRY_SETTINGS = (
    "DENO_CERT",
    "HTTP_PROXY",
    "HTTPS_PROXY",
    "NODE_EXTRA_CA_CERTS",
    "NO_PROXY",
    "PIP_CERT",
    "PIP_INDEX_URL",
    "SSL_CERT_",
    "UV_DEFAULT_INDEX",
)


def prepare_programs(folder: Path, runtimes: Path, hosts: list[Path]) -> None:
    """Fills the folder that every user has on PATH."""
    folder.mkdir()

    # Other users cannot run the programs in root's home folder, so those of the system come before PATH.
    preferred = f"{runtimes / 'bin'}{os.pathsep}{os.defpath}"
    for name in [*PROGRAMS, "python3"]:
        program = shutil.which(name, path=preferred) or shutil.which(name)
        if program is None:
            sys.exit(f"{name} was not found on PATH")

        (folder / name).symlink_to(program)

    for file in [*hosts, Path(__file__).with_name("offline.py")]:
        shutil.copy(file, folder)


class User(Sandbox):
    """Runs shell commands in an empty home folder. Root runs them as `nobody`."""

    timeout_seconds = 600

    def __init__(self, home: Path, programs: Path) -> None:
        super().__init__(home, [programs])
        self.programs = programs
        self.uid = NOBODY if os.geteuid() == 0 else None

        if self.uid is not None:
            os.chown(home, self.uid, self.uid)

        # Terraform searches this folder by default. Naming it turns off the fallback to the public registry.
        write_cli_config(home / ".terraformrc", mirror="terraform.d/plugins")

        self.env |= {
            "DENO_TLS_CA_STORE": "system,mozilla",
            "LANG": "C.UTF-8",
            "NPM_CONFIG_AUDIT": "false",
            "NPM_CONFIG_REGISTRY": os.environ.get("NPM_CONFIG_REGISTRY", "https://registry.npmjs.org/"),
            "NPM_CONFIG_UPDATE_NOTIFIER": "false",
            "PIP_DISABLE_PIP_VERSION_CHECK": "1",
            "PULUMI_PLUGIN_DOWNLOAD_URL_OVERRIDES": ".*=disabled://plugins",
            "USER": "tester",
        }

    def run_online(self, script: str) -> None:
        """Runs a script that installs packages."""
        settings = {name: value for name, value in os.environ.items() if name.upper().startswith(REGISTRY_SETTINGS)}
        self._run([], script, settings | self.env)

    def run(self, script: str) -> None:
        """Runs a script without network access."""
        self._run(["python3", str(self.programs / "offline.py")], script, {})

    def _run(self, wrapper: list[str], script: str, env: dict[str, str]) -> None:
        command = [*wrapper, "bash", "-euxc", script]
        groups: list[int] | None = None if self.uid is None else []

        self.execute(command, env=env, user=self.uid, group=self.uid, extra_groups=groups)
