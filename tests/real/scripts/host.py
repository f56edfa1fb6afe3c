"""The operations that the tests need from a host. Programs use the scripts' own (camelCase) names."""

import json
import shutil
import subprocess
from abc import ABC, abstractmethod
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness.outcome import Outcome
from harness.sandbox import ROOT, TOOLS_BIN, Sandbox, denobridge_binary
from harness.workspace import Workspace

_ZOD = json.loads((ROOT / "examples/deno.json").read_text())["imports"]["zod"]
_DENO = str(TOOLS_BIN / "deno")


@dataclass(frozen=True)
class TypedNull:
    """A null with the type of `like`, as an unset Terraform variable has."""

    like: Any


@dataclass(frozen=True)
class Output:
    resource: str
    attribute: str


@dataclass(frozen=True)
class Variable:
    """A string that is not written in the resource. Pulumi has no ephemeral values, and gets a secret instead."""

    value: str
    ephemeral: bool = False


@dataclass
class Instance:
    type: str
    props: dict[str, Any]
    import_id: str | None = None
    # Terraform only. Under Pulumi, the script's schema sets the order.
    create_first: bool = False
    ignore_changes: tuple[str, ...] = ()
    # The Terraform type of a third-party resource of the same name, whose object this one takes over.
    former_type: str | None = None
    create_timeout: str | None = None


Program = dict[str, Instance]


def deno_environment(sandbox: Sandbox) -> dict[str, str]:
    """The sandbox has no network access, so its Deno cache gets a copy of Zod from the user's."""
    cache = sandbox.mkdir("deno")
    copy_npm_packages(_ZOD, cache)
    return {"DENOBRIDGE_DENO": _DENO, "DENO_DIR": str(cache), "DENO_NO_UPDATE_CHECK": "1", "NO_PROXY": "127.0.0.1"}


def copy_npm_packages(module: str | Path, cache: Path) -> None:
    """Copy the npm packages that `module` needs from the user's Deno cache to `cache`, downloading them if needed."""
    options = ["--config", str(ROOT / "examples/deno.json"), str(module)]
    subprocess.run([_DENO, "cache", *options], check=True)
    graph = json.loads(subprocess.check_output([_DENO, "info", "--json", *options]))
    source = Path(json.loads(subprocess.check_output([_DENO, "info", "--json"]))["npmCache"])

    # Deno also reads the metadata of optional peer dependencies, which it does not install.
    names = set()
    for package in graph["npmPackages"].values():
        manifest = next(source.glob(f"*/{package['name']}/{package['version']}/package.json"), None)
        peers = json.loads(manifest.read_text()).get("peerDependencies", {}) if manifest else {}
        names |= {package["name"], *peers}

    for name in names:
        target = cache / "npm/registry.npmjs.org" / name
        if target.exists():
            continue
        for folder in source.glob(f"*/{name}"):
            shutil.copytree(folder, target, dirs_exist_ok=True)


def write_package(workspace: Workspace, folder: Path) -> None:
    """Create an empty package whose imports work offline."""
    workspace.env |= workspace.session.shared(deno_environment)
    imports = {"zod": _ZOD, "@denobridge/script-sdk": "./_sdk/mod.ts", "@denobridge/script-sdk/rest": "./_sdk/rest.ts"}
    shutil.copytree(ROOT / "libraries/typescript", folder / "_sdk", ignore=shutil.ignore_patterns("tests", "deno.*"))
    (folder / "deno.json").write_text(json.dumps({"imports": imports, "lock": False}))


class Host(ABC):
    executable: Path

    def __init__(self, workspace: Workspace) -> None:
        self.workspace = workspace
        self.settings: dict[str, Any] = {"permissions": {"all": True}}
        self.package = workspace.directory / "package"
        write_package(workspace, self.package)

    @property
    def name(self) -> str:
        return str(json.loads((self.package / "denobridge.json").read_text())["name"])

    def run(self, *command: str | Path) -> str:
        return self.workspace.session.run(command, cwd=self.workspace.directory, env=self.workspace.env)

    @abstractmethod
    def install(self) -> None:
        """Make the project use the current contents of `package`."""

    @abstractmethod
    def plan(self, program: Program) -> Outcome:
        """Plan with a refresh."""

    @abstractmethod
    def apply(self, program: Program, *, refresh: bool = False) -> Outcome: ...

    @abstractmethod
    def destroy(self) -> Outcome:
        """Refresh, then delete every object."""

    def probe(self, *flags: str) -> str:
        """Require `check --probe` to pass, and return its report."""
        return self.run(denobridge_binary(), "check", self.package, "--probe", *flags, "--yes", "--allow-requested")

    def assert_upgrades_from_itself(self, *flags: str) -> None:
        """Require `check --from` to pass quietly for an unchanged package."""
        folder = self.package
        command: list[str | Path] = [denobridge_binary(), "check", folder, "--from", folder, "--json", *flags]
        report = json.loads(self.run(*command, "--yes", "--allow-requested"))

        assert report["resources"]
        assert [finding for resource in report["resources"] for finding in resource["findings"]] == []
        assert not any(report["changes"].values())
