"""A temporary directory in which Terraform and Pulumi use the binary under test."""

import functools
import json
import os
import shlex
import shutil
import subprocess
import tarfile
from pathlib import Path
from typing import Any

import isolation
from isolation import write_cli_config, write_script

HERE = Path(__file__).resolve().parent
REPOSITORY = isolation.REPOSITORY
RELEASES = HERE / "releases"

# The releases, from the oldest to the latest.
ORDER = [
    "59e89c7",
    "7206604",
    "ad9b42e",
    "52c0a16",
    "94eb9e9",
    "d556064",
    "1dc2cd5",
    "8620df1",
    "feb2e41",
    "0ef0997",
    "0e18c94",
]

# Fixtures contain this placeholder instead of the sandbox path.
ROOT = b"@ROOT@"
# A file with this content stands for a copy of the denobridge executable.
BINARY = b"@BINARY@"
# This prefix and a path stand for a copy of that file of the script library, which the release's sources hold.
LIBRARY = b"@LIBRARY@"

# Deno needs these settings to download the dependencies of the examples.
REGISTRY_VARIABLES = ("DENO_CERT", "DENO_TLS_", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "NPM_CONFIG_", "SSL_CERT_")


def tool(name: str) -> str:
    path = shutil.which(name)
    if path is None:
        raise FileNotFoundError(f"{name} is not on PATH; run `cargo xtask released`")
    return path


@functools.cache
def deno_cache() -> str:
    return str(json.loads(subprocess.check_output([tool("deno"), "info", "--json"]))["denoDir"])


@functools.cache
def terraform_platform() -> str:
    env = os.environ | isolation.OFFLINE_VARIABLES
    return str(json.loads(subprocess.check_output([tool("terraform"), "version", "-json"], env=env))["platform"])


class Sandbox(isolation.Sandbox):
    """Holds a release's sources at the top level. Commands run in `work/`."""

    timeout_seconds = 300

    def __init__(self, root: Path, release: Path) -> None:
        self.root = root.resolve()
        self.release = release
        self.work = self.root / "work"
        self.binary = Path(os.environ["DENOBRIDGE_TEST_BINARY"])
        super().__init__(self.root / "home", [self.root / "bin", os.environ["PATH"]])

        for name in ("work", "bin", "backend"):
            (self.root / name).mkdir()
        for prefix in ("", "terraform-provider-", "pulumi-resource-"):
            (self.root / f"bin/{prefix}denobridge").symlink_to(self.binary)
        self._extract("sources", self.root)
        # The releases up to 0.9.0 have their library in `script-sdk`.
        self.library = next(filter(Path.exists, [self.root / "script-sdk", self.root / "libraries/typescript"]))

        overrides = {f"acme/{name}": self.work / "plugins" for name in ("infra", "classic", "demo")}
        overrides["brad-jones/denobridge"] = self.root / "bin"
        cli_config = write_cli_config(self.root / "cli.tfrc", mirror=self.root / "mirror", overrides=overrides)

        self.env |= isolation.GO_TUNING | {
            "TF_DISABLE_PLUGIN_TLS": "1",
            "DENOBRIDGE_CACHE": f"{self.root}/cache",
            "TF_CLI_CONFIG_FILE": cli_config,
            "PULUMI_HOME": f"{self.root}/pulumi-home",
            "PULUMI_BACKEND_URL": f"file://{self.root}/backend",
            "PULUMI_CONFIG_PASSPHRASE": "fixture",
            "PULUMI_DYNAMIC_TF_PLUGIN_CACHE_DIR": f"{self.root}/provider-cache",
        }
        self._share_deno_cache()
        self._install_providers()

    def _share_deno_cache(self) -> None:
        """Lets Deno download the examples' dependencies once, from the user's npm registry."""
        self.env["DENO_DIR"] = deno_cache()
        self.env |= {name: value for name, value in os.environ.items() if name.upper().startswith(REGISTRY_VARIABLES)}

        npmrc = Path.home() / ".npmrc"
        if npmrc.exists():
            (self.home / ".npmrc").symlink_to(npmrc)

    def _install_providers(self) -> None:
        classic = "terraform-provider-classic"
        (self.root / "bin" / classic).symlink_to(tool(classic))
        self.platform = terraform_platform()
        self.mirrored = self.root / "mirror/localhost/acme/everything/1.0.0" / self.platform
        write_script(self.mirrored / "terraform-provider-everything_v1.0.0", "exec terraform-provider-everything")

    def replace_go_bridge(self) -> None:
        """Puts the binary under test on PATH as the plugin `terraform-provider`."""
        (self.root / "bin/pulumi-resource-terraform-provider").symlink_to(self.binary)

    def use_rust_provider(self) -> None:
        """Lets both tools find the test provider that is written with the framework."""
        provider = Path(os.environ["DENOBRIDGE_TEST_RUST_PROVIDER"])
        for prefix in ("terraform-provider-", "pulumi-resource-"):
            (self.root / f"bin/{prefix}parity").symlink_to(provider)

        write_cli_config(self.root / "cli.tfrc", overrides={"example.com/test/parity": self.root / "bin"})

    def use_only_mirror(self, mirror: Path) -> None:
        """Replaces the CLI configuration with one that has no `dev_overrides`."""
        write_cli_config(self.root / "cli.tfrc", mirror=mirror)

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
            elif content.startswith(LIBRARY):
                shutil.copyfile(self.library / content.removeprefix(LIBRARY).decode(), file)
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
        result = self.execute([*shlex.split(command), *arguments], cwd=self.root / cwd, succeeds=not fails)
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
