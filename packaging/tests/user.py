"""A new user who is not root, and has neither Rust nor Deno."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

NOBODY = 65534

# Together with Python and the hosts, these are the only programs on PATH.
PROGRAMS = ["bash", "dirname", "mkdir", "node", "npm", "readlink", "sed", "setpriv", "sh", "uname", "unshare"]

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


def prepare_programs(folder: Path, hosts: list[Path]) -> None:
    """Fills the folder that every user has on PATH."""
    folder.mkdir()

    # Other users cannot run the programs in root's home folder, so root prefers those of the system.
    preferred = os.defpath if os.geteuid() == 0 else str(Path(sys.executable).parent)
    for name in [*PROGRAMS, "python3"]:
        program = shutil.which(name, path=preferred) or shutil.which(name)
        if program is None:
            sys.exit(f"{name} was not found on PATH")

        (folder / name).symlink_to(program)

    for file in [*hosts, Path(__file__).with_name("offline.py")]:
        shutil.copy(file, folder)


class User:
    """Runs shell commands in an empty home folder. Root runs them as `nobody`."""

    def __init__(self, home: Path, programs: Path) -> None:
        self.home = home
        self.programs = programs
        self.uid = NOBODY if os.geteuid() == 0 else None

        home.mkdir()
        if self.uid is not None:
            os.chown(home, self.uid, self.uid)

        # Terraform searches this folder by default. Naming it turns off the fallback to the public registry.
        mirror = 'filesystem_mirror { path = "terraform.d/plugins" }'
        (home / ".terraformrc").write_text(f"provider_installation {{\n  {mirror}\n}}\n")

        self.env = {
            "AWS_EC2_METADATA_DISABLED": "true",
            "CHECKPOINT_DISABLE": "1",
            "DENO_NO_UPDATE_CHECK": "1",
            "DENO_TLS_CA_STORE": "system,mozilla",
            "HOME": str(home),
            "LANG": "C.UTF-8",
            "NO_COLOR": "1",
            "NPM_CONFIG_AUDIT": "false",
            "NPM_CONFIG_REGISTRY": os.environ.get("NPM_CONFIG_REGISTRY", "https://registry.npmjs.org/"),
            "NPM_CONFIG_UPDATE_NOTIFIER": "false",
            "PATH": str(programs),
            "PIP_DISABLE_PIP_VERSION_CHECK": "1",
            "PULUMI_CONFIG_PASSPHRASE": "example",
            "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION": "1",
            "PULUMI_DISABLE_REGISTRY_RESOLVE": "1",
            "PULUMI_HOME": str(home / ".pulumi"),
            "PULUMI_PLUGIN_DOWNLOAD_URL_OVERRIDES": ".*=disabled://plugins",
            "PULUMI_SKIP_UPDATE_CHECK": "1",
            "USER": "tester",
        }

    def run_online(self, script: str) -> None:
        """Runs a script that installs packages."""
        settings = {name: value for name, value in os.environ.items() if name.upper().startswith(REGISTRY_SETTINGS)}
        self._run([], script, settings | self.env)

    def run(self, script: str) -> None:
        """Runs a script without network access."""
        self._run(["python3", str(self.programs / "offline.py")], script, self.env)

    def _run(self, wrapper: list[str], script: str, env: dict[str, str]) -> None:
        result = subprocess.run(
            [*wrapper, "bash", "-euxc", script],
            cwd=self.home,
            env=env,
            user=self.uid,
            group=self.uid,
            extra_groups=None if self.uid is None else [],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=600,
        )

        assert result.returncode == 0, f"the script exited with status {result.returncode}:\n{result.stdout}"
