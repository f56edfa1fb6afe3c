"""A temporary directory in which Terraform and Pulumi use the binary under test."""

import json
import os
import shlex
import shutil
import subprocess
import tarfile
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parent.parent
RELEASES = HERE / "releases"

# Fixtures contain this placeholder instead of the sandbox path.
ROOT = b"@ROOT@"
# A file with this content stands for a copy of the denobridge executable.
BINARY = b"@BINARY@"

CLI_CONFIGURATION = """provider_installation {{
  dev_overrides {{
    "brad-jones/denobridge" = "{root}/bin"
    "acme/infra"            = "{root}/work/plugins"
    "acme/classic"          = "{root}/work/plugins"
    "acme/demo"             = "{root}/work/plugins"
  }}
  filesystem_mirror {{ path = "{root}/mirror" }}
}}
"""


def tool(name: str) -> str:
    path = shutil.which(name)
    if path is None:
        raise FileNotFoundError(f"{name} is not on PATH; run `cargo xtask released`")
    return path


def write_script(path: Path, commands: str) -> None:
    """Creates a launcher. Unlike an executable, it is small and has the same checksum on every machine."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{commands}\n")
    path.chmod(0o755)


class Sandbox:
    """Holds a release's sources at the top level. Commands run in `work/`."""

    def __init__(self, root: Path, release: Path) -> None:
        self.root = root.resolve()
        self.release = release
        self.work = self.root / "work"
        self.binary = Path(os.environ["DENOBRIDGE_TEST_BINARY"])
        for name in ("work", "bin", "backend", "home"):
            (self.root / name).mkdir()
        # Deno downloads the examples' dependencies once, from the user's npm registry.
        deno_cache = json.loads(subprocess.check_output([tool("deno"), "info", "--json"]))["denoDir"]
        if (npmrc := Path.home() / ".npmrc").exists():
            (self.root / "home/.npmrc").symlink_to(npmrc)
        self._extract("sources", self.root)
        for prefix in ("", "terraform-provider-", "pulumi-resource-"):
            (self.root / f"bin/{prefix}denobridge").symlink_to(self.binary)
        (self.root / "cli.tfrc").write_text(CLI_CONFIGURATION.format(root=self.root))
        self.env = {
            name: value for name, value in os.environ.items() if not name.startswith(("TF_", "PULUMI_", "DENOBRIDGE_"))
        } | {
            "PATH": f"{self.root}/bin:{os.environ['PATH']}",
            "HOME": f"{self.root}/home",
            "NO_COLOR": "1",
            "GOGC": "400",
            "AWS_EC2_METADATA_DISABLED": "true",
            "CHECKPOINT_DISABLE": "1",
            "DENO_DIR": deno_cache,
            "DENO_NO_UPDATE_CHECK": "1",
            "DENOBRIDGE_CACHE": f"{self.root}/cache",
            "TF_CLI_CONFIG_FILE": f"{self.root}/cli.tfrc",
            "PULUMI_HOME": f"{self.root}/pulumi-home",
            "PULUMI_BACKEND_URL": f"file://{self.root}/backend",
            "PULUMI_CONFIG_PASSPHRASE": "fixture",
            "PULUMI_SKIP_UPDATE_CHECK": "1",
            "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION": "1",
            "PULUMI_DISABLE_REGISTRY_RESOLVE": "1",
            "PULUMI_DYNAMIC_TF_PLUGIN_CACHE_DIR": f"{self.root}/provider-cache",
        }
        self._install_providers()

    def _install_providers(self) -> None:
        classic = "terraform-provider-classic"
        (self.root / "bin" / classic).symlink_to(tool(classic))
        self.platform: str = self.json("terraform version -json")["platform"]
        self.mirrored = self.root / "mirror/localhost/acme/everything/1.0.0" / self.platform
        write_script(self.mirrored / "terraform-provider-everything_v1.0.0", "exec terraform-provider-everything")

    def replace_go_bridge(self) -> None:
        """Puts the binary under test on PATH as the plugin `terraform-provider`."""
        (self.root / "bin/pulumi-resource-terraform-provider").symlink_to(self.binary)

    def use_only_mirror(self, mirror: Path) -> None:
        """Replaces the CLI configuration with one that has no `dev_overrides`."""
        configuration = f'provider_installation {{\n  filesystem_mirror {{ path = "{mirror}" }}\n}}\n'
        (self.root / "cli.tfrc").write_text(configuration)

    def _extract(self, name: str, destination: Path) -> None:
        with tarfile.open(self.release / f"{name}.tar.gz") as archive:
            archive.extractall(destination, filter="data")

    def restore(self, scenario: str) -> None:
        """Restores the working directory that the release left in a scenario."""
        self._extract(scenario, self.work)
        for file in filter(Path.is_file, self.work.rglob("*")):
            content = file.read_bytes()
            if content == BINARY:
                file.unlink()
                file.symlink_to(self.binary)
            else:
                file.write_bytes(content.replace(ROOT, bytes(self.root)))
        self.link_plugins()

    def link_plugins(self) -> None:
        """Puts the binary under test next to each sidecar file."""
        for sidecar in self.work.glob("plugins/*.denobridge.json"):
            name = sidecar.name.removesuffix(".denobridge.json")
            sidecar.with_name(f"terraform-provider-{name}").symlink_to(self.binary)

    def run(self, command: str, *arguments: str, cwd: str = "work", fails: bool = False) -> str:
        """Returns the output of a command, which must succeed unless `fails` is set."""
        result = subprocess.run(
            [*shlex.split(command), *arguments],
            cwd=self.root / cwd,
            env=self.env,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=300,
            check=False,
        )
        if bool(result.returncode) != fails:
            raise RuntimeError(f"`{command}` exited with {result.returncode}\n{result.stdout}{result.stderr}")
        return result.stdout + result.stderr if fails else result.stdout

    def json(self, command: str, cwd: str = "work") -> Any:
        return json.loads(self.run(command, cwd=cwd))

    def up(self, *, fails: bool = False) -> None:
        self.run("pulumi up --yes --skip-preview --continue-on-error", fails=fails)

    def read(self, name: str) -> str:
        return (self.work / name).read_text()

    def append(self, name: str, text: str) -> None:
        (self.work / name).write_text(self.read(name) + text)

    def edit(self, name: str, old: str, new: str) -> None:
        text = self.read(name)
        if old not in text:
            raise ValueError(f"{name} does not contain {old!r}")
        (self.work / name).write_text(text.replace(old, new))
