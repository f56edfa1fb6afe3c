"""Runs a release of a script package under Terraform or OpenTofu."""

import json
import platform
import re
import shlex
from typing import Any

from harness import terraform
from harness.outcome import Outcome
from harness.sandbox import denobridge_binary, tool, write_cli_config
from harness.workspace import Workspace
from scripts.host import Host, Instance, Output, Program, TypedNull, Variable

_ARCHITECTURE = "amd64" if platform.machine() == "x86_64" else "arm64"


class TerraformHost(Host):
    def __init__(self, workspace: Workspace, executable: str) -> None:
        super().__init__(workspace)
        self.executable = tool(f"bin/{executable}")
        self._schemas: dict[str, Any] = {}
        self._program: Program = {}
        self._variables: list[Variable] = []
        cli_config = write_cli_config(workspace.directory / "terraformrc", mirror="mirror")
        workspace.env |= {"TF_CLI_CONFIG_FILE": cli_config, "TF_DISABLE_PLUGIN_TLS": "1"}

    def install(self) -> None:
        address = f"example.test/test/{self.name}"
        # Releasing a launcher avoids compressing a debug build and hashing it on every command.
        self._write("launcher", f'#!/bin/bash\nexec -a "$0" {shlex.quote(str(denobridge_binary()))} "$@"\n')
        binary = f"--binary={platform.system().lower()}_{_ARCHITECTURE}=launcher"
        out = f"--out={self.workspace.session.mkdir('dist')}"
        self.run(denobridge_binary(), "build", self.package, f"--address={address}", "--mirror=mirror", binary, out)
        requirements = {"required_providers": {self.name: {"source": address}}}
        self._write("provider.tf.json", json.dumps({"terraform": requirements, "provider": {self.name: self.settings}}))
        self.run(self.executable, "init", "-upgrade")
        schemas = json.loads(self.run(self.executable, "providers", "schema", "-json"))
        self._schemas = schemas["provider_schemas"][address]["resource_schemas"]

    def plan(self, program: Program) -> Outcome:
        self._configure(program)
        return self._operate("plan")

    def apply(self, program: Program, *, refresh: bool = False) -> Outcome:
        self._configure(program)
        return self._operate("apply", "-auto-approve", f"-refresh={refresh}")

    def destroy(self) -> Outcome:
        return self._operate("destroy", "-auto-approve")

    def _operate(self, *arguments: str) -> Outcome:
        return terraform.outcome(*self.workspace.run([self.executable, *arguments, "-json"]))

    def _write(self, name: str, text: str) -> None:
        (self.workspace.directory / name).write_text(text)

    def _type(self, name: str) -> str:
        return f"{self.name}_{_snake_case(self._program[name].type)}"

    def _configure(self, program: Program) -> None:
        self._program = program
        self._variables = []
        lines = []
        for name, instance in program.items():
            kind = self._type(name)
            body = self._body(instance.props, self._schemas[kind]["block"])
            if lifecycle := _lifecycle(instance):
                body += ["lifecycle {", *lifecycle, "}"]
            if instance.create_timeout:
                body += ["timeouts {", f'create = "{instance.create_timeout}"', "}"]

            lines += [f'resource "{kind}" "{name}" {{', *body, "}"]
            if instance.import_id:
                lines += ["import {", f"to = {kind}.{name}", f'id = "{instance.import_id}"', "}"]
            if instance.former_type:
                lines += ["moved {", f"from = {instance.former_type}.{name}", f"to = {kind}.{name}", "}"]

        for index, variable in enumerate(self._variables):
            arguments = [f"default = {json.dumps(variable.value)}", f"ephemeral = {json.dumps(variable.ephemeral)}"]
            lines += [f'variable "v{index}" {{', *arguments, "}"]

        self._write("main.tf", "\n".join(lines) + "\n")

    def _body(self, props: dict[str, Any], block: Any) -> list[str]:
        renamed = {_snake_case(name): value for name, value in props.items()}
        return [
            f"{name} = {self._expression(value, block['attributes'][name].get('nested_type'))}"
            for name, value in renamed.items()
        ]

    def _expression(self, value: Any, nested: Any) -> str:
        """Only nested attributes have snake_case names. Map keys and dynamic values keep the script's."""
        element = nested and nested | {"nesting_mode": "single"}
        match value:
            case TypedNull(like):
                return f"(true ? null : {self._expression(like, nested)})"
            case Variable():
                self._variables.append(value)
                return f"var.v{len(self._variables) - 1}"
            case Output(resource, attribute):
                return f"{self._type(resource)}.{resource}.{_snake_case(attribute)}"
            case dict() if nested and nested["nesting_mode"] == "single":
                return "{" + ", ".join(self._body(value, nested)) + "}"
            case dict():
                entries = (f'"{key}" = {self._expression(item, element)}' for key, item in value.items())
                return _collection("tomap", "{" + ", ".join(entries) + "}", len(value))
            case list():
                items = (self._expression(item, element) for item in value)
                return _collection("tolist", "[" + ", ".join(items) + "]", len(value))
            case _:
                return json.dumps(value)


def _lifecycle(instance: Instance) -> list[str]:
    arguments = ["create_before_destroy = true"] if instance.create_first else []
    if instance.ignore_changes:
        arguments.append(f"ignore_changes = [{', '.join(map(_snake_case, instance.ignore_changes))}]")

    return arguments


def _collection(conversion: str, literal: str, length: int) -> str:
    """Variables hold lists and maps, unlike literals. With one element, the conversion cannot change a value."""
    return f"{conversion}({literal})" if length == 1 else literal


def _snake_case(name: str) -> str:
    return re.sub(r"(?<=.)([A-Z])", r"_\1", name).lower()
