"""Drives a Pulumi YAML project whose providers are bridged by denobridge."""

import json
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from harness import engine_events
from harness.config import Config, provider_of
from harness.faults import Fault
from harness.outcome import Outcome
from harness.package import Package
from harness.sandbox import denobridge_binary, provider_binary, tool
from harness.servers.key_service import KeyService
from harness.session import Session
from harness.workspace import Workspace

_PROJECT = {"name": "test", "runtime": "yaml"}
_STACK = "dev"


class Installation:
    """The plugin, and a project with an initialised stack that every workspace copies."""

    def __init__(self, session: Session, bridge: Path | None = None, *, passphrase: bool = False) -> None:
        self.plugin = session.mkdir("plugin") / "pulumi-resource-terraform-provider"
        self.plugin.symlink_to(bridge or denobridge_binary())
        self.env = {
            "PATH": f"{self.plugin.parent}:{session.env['PATH']}",
            "PULUMI_BACKEND_URL": "file://.",
            "PULUMI_CONFIG_PASSPHRASE": "test",
            "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION": "1",
            "PULUMI_DISABLE_REGISTRY_RESOLVE": "1",
            "PULUMI_DIY_BACKEND_DISABLE_CHECKPOINT_BACKUPS": "1",
            "PULUMI_ENABLE_STREAMING_JSON_PREVIEW": "1",
            "PULUMI_SKIP_UPDATE_CHECK": "1",
        }
        if not passphrase:
            self.env |= session.shared(KeyService).env
        self.template = session.mkdir("template")
        (self.template / "Pulumi.yaml").write_text(json.dumps(_PROJECT))
        session.run([tool("bin/pulumi"), "stack", "init", _STACK], cwd=self.template, env=self.env)


class Pulumi:
    def __init__(self, workspace: Workspace) -> None:
        self.workspace = workspace
        self._installation = workspace.session.shared(Installation)
        workspace.env |= self._installation.env | {"PULUMI_HOME": str(workspace.directory / "home")}
        shutil.copytree(self._installation.template, workspace.directory, dirs_exist_ok=True)
        self.packages = {name: self._package(name) for name in workspace.providers}
        settings: dict[str, Any] = {}
        (workspace.directory / "sdks").mkdir()
        for name, package in self.packages.items():
            self._write_json(f"sdks/{name}.yaml", package.declaration())
            settings |= package.settings(workspace.providers[name])
        with (workspace.directory / f"Pulumi.{_STACK}.yaml").open("a") as stack_file:
            stack_file.write(f"config: {json.dumps(settings)}\n")

    def write(self, **sections: Any) -> None:
        """Write a program in Pulumi's own terms."""
        self._write_json("Pulumi.yaml", _PROJECT | sections)

    def up(self, config: Config, fault: Fault | None = None, *, preview: bool = True, **sections: Any) -> Outcome:
        resources = {name: self.packages[provider_of(item.type)].resource(item) for name, item in config.items()}
        self.write(resources=resources, **sections)
        return self.deploy(fault, preview=preview)

    def deploy(self, fault: Fault | None = None, *, preview: bool = True) -> Outcome:
        """Run the program that was last written."""
        return self._run("up", "--yes", f"--skip-preview={not preview}", fault=fault, previews=preview)

    def preview(self, *flags: str) -> Outcome:
        return self._run("preview", *flags, previews=True)

    def refresh(self) -> Outcome:
        return self._run("refresh", "--yes", "--skip-preview")

    def destroy(self) -> Outcome:
        return self._run("destroy", "--yes", "--skip-preview")

    def outputs(self) -> Any:
        return json.loads(self._query("stack", "output", "--json", "--show-secrets", "--stack", _STACK))

    def export(self, *flags: str) -> str:
        return self._query("stack", "export", "--stack", _STACK, *flags)

    def import_resources(self, wanted: Mapping[str, tuple[str, str]]) -> tuple[Any, str]:
        """Import `{name: (type, ID)}`. Return the generated code, which becomes the program, and the CLI's output."""
        entries = [
            self.packages[provider_of(resource_type)].import_entry(name, resource_type, import_id)
            for name, (resource_type, import_id) in wanted.items()
        ]
        (self.workspace.directory / "import.json").write_text(json.dumps({"resources": entries}))
        flags = ["--yes", "--skip-preview", "--protect=false", "--stack", _STACK]
        output = self._query("import", "--file=import.json", "--out=generated.txt", *flags)
        program = yaml.safe_load((self.workspace.directory / "generated.txt").read_text())
        (self.workspace.directory / "Pulumi.yaml").write_text(json.dumps(_PROJECT | program))
        return program, output

    def _package(self, provider: str) -> Package:
        # The YAML host loads the schema on every command, so the package includes only the types in use.
        types = ",".join(name for name in self.workspace.types if provider_of(name) == provider)
        arguments = (str(self._installation.plugin), "--", str(provider_binary(provider)), "--include", types)
        return self.workspace.session.once(
            arguments, lambda: Package(json.loads(self._query("package", "get-schema", *arguments)))
        )

    def _write_json(self, name: str, content: Any) -> None:
        (self.workspace.directory / name).write_text(self.workspace.expand(json.dumps(content, indent=1)))

    def _query(self, *arguments: str) -> str:
        workspace = self.workspace
        return workspace.session.run([tool("bin/pulumi"), *arguments], cwd=workspace.directory, env=workspace.env)

    def _run(self, *arguments: str, fault: Fault | None = None, previews: bool = False) -> Outcome:
        flags = ["--stack", _STACK, "--json", "--non-interactive", "--parallel=40"]
        ok, events, stderr = self.workspace.run([tool("bin/pulumi"), *arguments, *flags], fault)
        return engine_events.outcome(ok, events, stderr, previews=previews)
