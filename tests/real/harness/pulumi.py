"""Drives a Pulumi YAML project whose providers are bridged by denobridge or by the Go bridge."""

import json
import os
import shlex
import shutil
import signal
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from harness import engine_events
from harness.config import NO_FLAGS, Config, Flags, Resource, provider_of
from harness.faults import Fault
from harness.mirror import Mirror
from harness.outcome import Outcome
from harness.package import Package, property_path
from harness.sandbox import denobridge_binary, go_bridge_binary, provider_binary, tool
from harness.servers.key_service import KeyService
from harness.session import Session
from harness.workspace import Workspace

_PROJECT = {"name": "test", "runtime": "yaml"}
_STACK = "dev"
# Hides `denobridge run` from the plugin.
_LAUNCHER_WITHOUT_SETTINGS = '#!/bin/bash\nunset "${{!DENOBRIDGE_@}}"\nexec -a "$0" {} "$@"\n'


class Installation:
    """The plugin, and a project with an initialised stack that every workspace copies."""

    def __init__(self, session: Session, bridge: Path | None = None, *, passphrase: bool = False) -> None:
        self.plugin = session.mkdir("plugin") / "pulumi-resource-terraform-provider"
        self.plugin.symlink_to(bridge or denobridge_binary())
        self.env = {
            "PATH": f"{self.plugin.parent}:{session.env['PATH']}",
            "PULUMI_BACKEND_URL": "file://.",
            "PULUMI_DIY_BACKEND_DISABLE_CHECKPOINT_BACKUPS": "1",
            "PULUMI_ENABLE_STREAMING_JSON_PREVIEW": "1",
        }
        if not passphrase:
            self.env |= session.shared(KeyService).env
        self.template = session.mkdir("template")
        (self.template / "Pulumi.yaml").write_text(json.dumps(_PROJECT))
        session.run([tool("bin/pulumi"), "stack", "init", _STACK], cwd=self.template, env=self.env)


class Pulumi:
    def __init__(self, workspace: Workspace) -> None:
        self.workspace = workspace
        self._installation = self._install(workspace.session)
        workspace.env |= self._installation.env | {"PULUMI_HOME": str(workspace.directory / "home")}
        shutil.copytree(self._installation.template, workspace.directory, dirs_exist_ok=True)
        self.packages = {name: self._package(name) for name in workspace.providers}
        (workspace.directory / "sdks").mkdir()
        self.configure()

    def use_version(self, version: str) -> None:
        """Take every provider from a mirror, under the given version. `configure` applies the change."""
        mirror = self.workspace.session.shared(Mirror)
        self.workspace.env["TF_CLI_CONFIG_FILE"] = str(mirror.cli_config)
        for name, package in self.packages.items():
            self.packages[name] = package.released_as(mirror.publish(name, version), version)

    def use_options(self, *options: str) -> None:
        """Add every package again with these package options."""
        self.packages = {name: self._package(name, *options) for name in self.packages}
        self.configure()

    def configure(self) -> None:
        """Write the SDKs and the workspace's provider settings."""
        settings: dict[str, Any] = {}
        for name, package in self.packages.items():
            self._write_json(f"sdks/{name}.yaml", package.declaration())
            settings |= package.settings(self.workspace.providers[name])
        stack_file = f"Pulumi.{_STACK}.yaml"
        initial = (self._installation.template / stack_file).read_text()
        (self.workspace.directory / stack_file).write_text(f"{initial}config: {json.dumps(settings)}\n")

    def write(self, **sections: Any) -> None:
        """Write a program in Pulumi's own terms."""
        self._write_json("Pulumi.yaml", _PROJECT | sections)

    def write_resources(self, config: Config, **sections: Any) -> None:
        self.write(resources={name: self._resource(name, item) for name, item in config.items()}, **sections)

    def up(
        self,
        config: Config,
        fault: Fault | None = None,
        *,
        preview: bool = True,
        flags: Flags = NO_FLAGS,
        **sections: Any,
    ) -> Outcome:
        self.write_resources(config, **sections)
        if flags.saved_plan:
            return self._deploy_saved_plan(fault)
        arguments = ["--continue-on-error"] if flags.continue_on_error else []
        for flag, names in (("--target", flags.target), ("--exclude", flags.exclude), ("--replace", flags.replace)):
            arguments += [f"{flag}={self._urns(name, config[name])[-1]}" for name in names]
        return self.deploy(fault, *arguments, preview=preview)

    def deploy(self, fault: Fault | None = None, *arguments: str, preview: bool = True) -> Outcome:
        """Run the program that was last written."""
        return self._run("up", "--yes", f"--skip-preview={not preview}", *arguments, fault=fault, previews=preview)

    def preview(self, *flags: str) -> Outcome:
        return self._run("preview", *flags, previews=True)

    def refresh(self) -> Outcome:
        return self._run("refresh", "--yes", "--skip-preview")

    def destroy(self) -> Outcome:
        return self._run("destroy", "--yes", "--skip-preview")

    def run(self, command: str, *flags: str) -> Outcome:
        """Run `up`, `preview` or `destroy` with these flags."""
        return self._run(command, *flags, previews="--skip-preview" not in flags)

    def outputs(self) -> Any:
        return json.loads(self._query("stack", "output", "--json", "--show-secrets", "--stack", _STACK))

    def export(self, *flags: str) -> str:
        return self._query("stack", "export", "--stack", _STACK, *flags)

    def clear_attributes(self, resource_type: str, attributes: Iterable[str]) -> None:
        """Edit the state as if a provider version without these attributes had written it."""
        token = self.packages[provider_of(resource_type)].token(resource_type)
        cleared = dict.fromkeys(map(property_path, attributes))

        state = json.loads(self.export())
        for resource in state["deployment"]["resources"]:
            if resource["type"] == token:
                resource["outputs"] |= cleared

        (self.workspace.directory / "older.json").write_text(json.dumps(state))
        self._query("stack", "import", "--file=older.json", "--stack", _STACK)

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

    def _install(self, session: Session) -> Installation:
        return session.shared(Installation)

    def _resource(self, name: str, item: Resource) -> dict[str, Any]:
        if item.is_provider:
            item = replace(item, attributes=self.workspace.providers[item.type] | item.attributes)
        declaration = self.packages[provider_of(item.type)].resource(item)
        *aliases, urn = self._urns(name, item)
        if aliases:
            declaration["name"] = urn.rpartition("::")[2]
            declaration["options"]["aliases"] = aliases
        return declaration

    def _urns(self, name: str, item: Resource) -> list[str]:
        """The resource's URNs, from the original to the current one."""
        token = self.packages[provider_of(item.type)].token(item.type)
        original = f"urn:pulumi:{_STACK}::{_PROJECT['name']}::{token}::{name}"
        return [original, *(f"{original}{engine_events.RENAMED}{number + 1}" for number in range(item.renames))]

    def _deploy_saved_plan(self, fault: Fault | None) -> Outcome:
        ok, previewed, stderr = self._events("preview", "--save-plan=plan.json")
        applied: list[Any] = []
        if ok:
            ok, applied, stderr = self._events("up", "--yes", "--skip-preview", "--plan=plan.json", fault=fault)
        return engine_events.outcome(ok, previewed + applied, stderr, previews=True)

    def _package(self, provider: str, *options: str) -> Package:
        # The YAML host loads the schema on every command, so the package includes only the types in use.
        types = ",".join(name for name in self.workspace.types if provider_of(name) == provider)
        arguments = (str(self._installation.plugin), "--", str(provider_binary(provider)), "--include", types, *options)
        return self.workspace.session.once(
            arguments, lambda: Package(json.loads(self._query("package", "get-schema", *arguments)))
        )

    def _write_json(self, name: str, content: Any) -> None:
        (self.workspace.directory / name).write_text(self.workspace.expand(json.dumps(content, indent=1)))

    def _query(self, *arguments: str) -> str:
        workspace = self.workspace
        return workspace.session.run([tool("bin/pulumi"), *arguments], cwd=workspace.directory, env=workspace.env)

    def _run(self, *arguments: str, fault: Fault | None = None, previews: bool = False) -> Outcome:
        return engine_events.outcome(*self._events(*arguments, fault=fault), previews=previews)

    def _events(self, *arguments: str, fault: Fault | None = None) -> tuple[bool, list[Any], str]:
        flags = ["--stack", _STACK, "--json", "--non-interactive", "--parallel=40"]
        return self.workspace.run([tool("bin/pulumi"), *arguments, *flags], fault)


class GoBridgeOrder(Pulumi):
    """The same project with denobridge in the replacement order `go-bridge`."""

    def __init__(self, workspace: Workspace) -> None:
        super().__init__(workspace)
        # Set only now, because all workspaces share the packages that the base class generates.
        workspace.env["DENOBRIDGE_REPLACEMENT_ORDER"] = "go-bridge"


class OtherPlugin(Pulumi):
    """The same project with a plugin that knows nothing about policies. Unlike the Go bridge, it needs no build."""

    def _install(self, session: Session) -> Installation:
        def install() -> Installation:
            launcher = session.mkdir("other-plugin") / "launcher"
            launcher.write_text(_LAUNCHER_WITHOUT_SETTINGS.format(shlex.quote(str(denobridge_binary()))))
            launcher.chmod(0o755)

            return Installation(session, launcher)

        return session.once(OtherPlugin, install)


class GoBridge(Pulumi):
    """The same project with Pulumi's Go bridge as the plugin."""

    def __init__(self, workspace: Workspace) -> None:
        workspace.callback(_kill_processes_in, workspace.directory)
        super().__init__(workspace)

    def use_version(self, version: str) -> None:
        super().use_version(version)
        self.workspace.env["PULUMI_DYNAMIC_TF_PLUGIN_CACHE_DIR"] = str(self.workspace.session.shared(Mirror).directory)

    def _install(self, session: Session) -> Installation:
        return session.once(GoBridge, lambda: Installation(session, go_bridge_binary()))

    def _package(self, provider: str, *options: str) -> Package:
        return replace(super()._package(provider, *options), fill_required=True)


def _kill_processes_in(directory: Path) -> None:
    """The Go bridge leaves its providers running when it exits. They have the project as their working directory."""
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):  # The process may have exited or belong to another user.
            if (process / "cwd").readlink() == directory.resolve():
                os.kill(int(process.name), signal.SIGKILL)
