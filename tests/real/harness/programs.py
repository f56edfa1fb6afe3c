"""Drives Pulumi programs in Python and TypeScript that import a generated SDK.

Python programs run under Pulumi's language host. No registry offers the Node.js host, so TypeScript programs run inline
through the Automation API (see `inline_host.ts`).
"""

import json
import shutil
import sys
import tomllib
from abc import ABC, abstractmethod
from pathlib import Path
from typing import Any, ClassVar

from harness import engine_events
from harness.config import provider_of
from harness.language_hosts import LanguageHosts
from harness.outcome import Outcome
from harness.pulumi import Installation
from harness.sandbox import ROOT, Command, SetupError, denobridge_binary, provider_binary, tool
from harness.session import Session
from harness.workspace import Workspace

_STACK = "dev"


class Toolchain:
    """The language hosts, the SDK generators and the plugin name `denobridge`."""

    def __init__(self, session: Session) -> None:
        self.bin = session.mkdir("hosts")
        (self.bin / "pulumi-resource-denobridge").symlink_to(denobridge_binary())
        (self.bin / "pulumi-language-python").symlink_to(tool("python-host/bin/pulumi-language-python"))
        # The Python host is too old to generate the SDK of a parameterized package.
        self.generators = session.shared(LanguageHosts).bin
        # Node.js finds these packages from every SDK and workspace.
        (session.directory / "node_modules").symlink_to(tool("languages/node_modules"))
        self.node = session.shared(LanguageHosts).node


class Program(ABC):
    """A project with an initialised stack, and an SDK for the workspace's resource types."""

    runtime: ClassVar[str]
    suffix: ClassVar[str]

    def __init__(self, workspace: Workspace, plugin: str = "terraform-provider") -> None:
        self.workspace = workspace
        self.directory = workspace.directory
        self._session = workspace.session
        self._toolchain = self._session.shared(Toolchain)
        installation = self._session.shared(Installation)
        workspace.env |= installation.env | {
            "PATH": f"{self._toolchain.bin}:{installation.env['PATH']}",
            "PULUMI_HOME": str(self.directory / "home"),
        }
        shutil.copytree(installation.template, self.directory, dirs_exist_ok=True)
        self._project = json.loads((self.directory / "Pulumi.yaml").read_text()) | {"runtime": self.runtime}
        (self.directory / "Pulumi.yaml").write_text(json.dumps(self._project))
        self._secrets_provider = (self.directory / f"Pulumi.{_STACK}.yaml").read_text()
        self._config: dict[str, Any] = {}
        self._launcher: Command = []
        self.sdks: list[Path] = []
        for provider in workspace.providers:
            types = ",".join(name for name in workspace.types if provider_of(name) == provider)
            self.add_package(plugin, str(provider_binary(provider)), "--include", types)

    def add_package(self, plugin: str, *arguments: str) -> None:
        """Install the SDK that `pulumi package add PLUGIN ARGUMENTS` generates. The session generates each SDK once."""
        sdk = self._session.once((self.runtime, plugin, arguments), lambda: self._generate(plugin, arguments))
        self.sdks.append(sdk)
        self._install(sdk)

    def configure(self, values: dict[str, Any]) -> None:
        """Add to the stack's configuration. A key without a namespace belongs to the program."""
        self._config |= {key if ":" in key else f"{self._project['name']}:{key}": values[key] for key in values}
        text = f"{self._secrets_provider}config: {json.dumps(self._config)}\n"
        (self.directory / f"Pulumi.{_STACK}.yaml").write_text(text)

    def enforce_policy(self) -> None:
        """Run every operation under `denobridge run`, with a hard policy that receives and allows every event."""
        command = [sys.executable, str(ROOT / "tests/real/policies/recorder.py")]
        integration = {"name": "allow", "command": command, "pulumi_names": True, "timeout": "120s"}

        file = self._session.mkdir("policy") / "integrations.json"
        file.write_text(json.dumps({"integration": [integration]}))
        self._launcher = [denobridge_binary(), "run", "--integrations", file, "--"]

    @abstractmethod
    def write(self, source: str) -> None:
        """Replace the program."""

    def preview(self) -> Outcome:
        return self._run("preview")

    def up(self) -> Outcome:
        return self._run("up")

    def refresh(self) -> Outcome:
        return self._run("refresh")

    def destroy(self) -> Outcome:
        return self._run("destroy")

    def outputs(self) -> Any:
        return json.loads(self._query("stack", "output", "--json", "--show-secrets", "--stack", _STACK))

    def export(self, *flags: str) -> str:
        return self._query("stack", "export", "--stack", _STACK, *flags)

    @abstractmethod
    def _build(self, sdk: Path) -> None:
        """Make a generated SDK importable."""

    @abstractmethod
    def _install(self, sdk: Path) -> None:
        """Add a built SDK to this project."""

    def _command(self, operation: str) -> Command:
        """The command that runs an operation and prints the engine's events."""
        flags = [] if operation == "preview" else ["--yes", "--skip-preview"]
        return [tool("bin/pulumi"), operation, *flags, "--stack", _STACK, "--json", "--non-interactive"]

    def _generate(self, plugin: str, arguments: tuple[str, ...]) -> Path:
        folder, path = self._session.mkdir("sdk"), self.workspace.env["PATH"]
        executable = shutil.which(f"pulumi-resource-{plugin}", path=path)
        if executable is None:
            raise SetupError(f"unknown plugin name {plugin}")
        command = ["package", "gen-sdk", executable, f"--language={self.runtime}", "--local", f"--out={folder}"]
        self._query(*command, "--", *arguments, PATH=f"{self._toolchain.generators}:{path}")
        self._build(folder / self.runtime)
        return folder / self.runtime

    def _query(self, *arguments: str, **env: str) -> str:
        return self._session.run([tool("bin/pulumi"), *arguments], cwd=self.directory, env=self.workspace.env | env)

    def _run(self, operation: str) -> Outcome:
        command = [*self._launcher, *self._command(operation)]
        return engine_events.outcome(*self.workspace.run(command), previews=operation == "preview")


class Python(Program):
    runtime = "python"
    suffix = ".py"

    def write(self, source: str) -> None:
        (self.directory / "__main__.py").write_text(source)
        self.workspace.env |= {
            "PULUMI_PYTHON_CMD": str(tool("languages/venv/bin/python")),
            "PIP_DISABLE_PIP_VERSION_CHECK": "1",
        }

    def _build(self, sdk: Path) -> None:
        # An SDK reads its version from the metadata that pip would install.
        project = tomllib.loads((sdk / "pyproject.toml").read_text())["project"]
        name, version = project["name"], project["version"]
        metadata = sdk / f"{name}-{version}.dist-info"
        metadata.mkdir()
        (metadata / "METADATA").write_text(f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n")

    def _install(self, sdk: Path) -> None:
        env = self.workspace.env
        env["PYTHONPATH"] = ":".join(filter(None, (str(sdk), env.get("PYTHONPATH"))))


class TypeScript(Program):
    """A program's default export is a function that declares the resources and returns the stack's outputs."""

    runtime = "nodejs"
    suffix = ".ts"

    def write(self, source: str) -> None:
        (self.directory / "program.ts").write_text(source)
        shutil.copy(Path(__file__).with_name("inline_host.ts"), self.directory)
        self._compile(self.directory, "--strict", "--skipLibCheck", "--module", "node16", "inline_host.ts")

    def _build(self, sdk: Path) -> None:
        # `cargo xtask languages` type-checks SDKs.
        self._compile(sdk, "--project", ".", "--noCheck")
        # The SDK's install script copies this file.
        shutil.copy(sdk / "package.json", sdk / "bin")

    def _install(self, sdk: Path) -> None:
        link = self.directory / "node_modules" / json.loads((sdk / "package.json").read_text())["name"]
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(sdk)

    def _command(self, operation: str) -> Command:
        return [self._toolchain.node, "inline_host.js", operation, self._project["name"], _STACK]

    def _compile(self, folder: Path, *arguments: str) -> None:
        compiler = tool("languages/node_modules/typescript/bin/tsc")
        self._session.run([self._toolchain.node, compiler, *arguments], cwd=folder)
