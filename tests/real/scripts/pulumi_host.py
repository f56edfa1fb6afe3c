"""Runs a script package in a Pulumi YAML project."""

import json
from typing import Any

from harness.config import provider_of
from harness.outcome import Outcome
from harness.package import Package
from harness.pulumi import Pulumi
from harness.sandbox import denobridge_binary, tool
from harness.workspace import Workspace
from scripts.host import Host, Instance, Output, Program, TypedNull, Variable


class PulumiHost(Host):
    def __init__(self, workspace: Workspace) -> None:
        super().__init__(workspace)
        self.executable = tool("bin/pulumi")
        self._pulumi = Pulumi(workspace)
        self._plugin = workspace.session.mkdir("plugin") / "pulumi-resource-denobridge"
        self._plugin.symlink_to(denobridge_binary())
        workspace.env["PATH"] = f"{self._plugin.parent}:{workspace.env['PATH']}"

    @property
    def pulumi(self) -> Pulumi:
        """The project, for programs that also use bridged providers."""
        return self._pulumi

    def install(self) -> None:
        schema = json.loads(self.run(self.executable, "package", "get-schema", self._plugin, "--", "./package"))
        (self.workspace.directory / f"sdks/{self.name}.yaml").write_text(json.dumps(Package(schema).declaration()))

    def plan(self, program: Program) -> Outcome:
        self._configure(program)
        return self._pulumi.preview("--refresh")

    def apply(self, program: Program, *, refresh: bool = False) -> Outcome:
        self._configure(program)
        if refresh:
            self._pulumi.refresh().check()
        return self._pulumi.deploy(preview=False)

    def apply_with_preview(self, program: Program, *arguments: str) -> Outcome:
        self._configure(program)
        return self._pulumi.deploy(None, *arguments)

    def destroy(self) -> Outcome:
        self._pulumi.refresh().check()
        return self._pulumi.destroy()

    def _configure(self, program: Program) -> None:
        resources = {
            name: {
                "type": f"{self.name}:{instance.type}",
                "properties": _expression(instance.props),
                "options": self._options(name, instance),
            }
            for name, instance in program.items()
        }
        config = {f"{self.name}:{name}": {"value": value} for name, value in self.settings.items()}
        self._pulumi.write(config=config, resources=resources)

    def _options(self, name: str, instance: Instance) -> dict[str, Any]:
        options: dict[str, Any] = {}
        if instance.import_id:
            options["import"] = instance.import_id
        if instance.ignore_changes:
            options["ignoreChanges"] = instance.ignore_changes
        if instance.create_timeout:
            options["customTimeouts"] = {"create": instance.create_timeout}
        if instance.former_type:
            token = self._pulumi.packages[provider_of(instance.former_type)].token(instance.former_type)
            options["aliases"] = [f"urn:pulumi:dev::test::{token}::{name}"]

        return options


def _expression(value: Any) -> Any:
    match value:
        case Variable(text, ephemeral):
            return {"fn::secret": text} if ephemeral else text
        case Output(resource, attribute):
            return f"${{{resource}.{attribute}}}"
        case dict():
            # Pulumi's SDKs omit null properties.
            return {key: _expression(item) for key, item in value.items() if not isinstance(item, TypedNull)}
        case list():
            return [_expression(item) for item in value]
        case _:
            return value
