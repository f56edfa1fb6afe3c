"""Runs a sequence with denobridge or with its peer, and records the server's objects after each step."""

import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from differential.probes.probe import ServerObject
from differential.trouble import things
from differential.trouble.generate import Sequence, Tool
from harness import terraform
from harness.config import PREFIX, REFERENCE, Config, Resource, resource
from harness.faults import Fault
from harness.outcome import Outcome
from harness.pulumi import Pulumi
from harness.session import Session
from harness.terraform import Terraform
from harness.workspace import Workspace
from scripts import file_package
from scripts.host import Instance, Output, Program
from scripts.pulumi_host import PulumiHost
from scripts.terraform_host import TerraformHost

# Applies a configuration as a user does: with a refresh under Terraform, and with a preview under Pulumi.
_Apply = Callable[[Config, Fault | None], Outcome]


@dataclass(frozen=True)
class Record:
    outcome: Outcome
    # The objects of each of the scenario's resources. Their contents are flat.
    objects: dict[str, list[ServerObject]]
    interrupted: bool = False
    # The most reads of one object that followed a write. Only the mock API counts them.
    polls: int = 0


class _TerraformScripts(TerraformHost):
    def up(self, config: Config, fault: Fault | None) -> Outcome:
        self._configure(_program(config))
        return terraform.outcome(*self.workspace.run([self.executable, "apply", "-auto-approve", "-json"], fault))


class _PulumiScripts(PulumiHost):
    def up(self, config: Config, fault: Fault | None) -> Outcome:
        self._configure(_program(config))
        return self.pulumi.deploy(fault)


def execute(session: Session, sequence: Sequence, *, is_peer: bool) -> Iterator[Record]:
    scenario = sequence.scenario
    types = {item.type for step in sequence.steps for item in step.config.values()}
    if scenario.scripts:
        types = {"restapi_object"} if is_peer else set()

    with Workspace(session, types) as workspace:
        apply = _install_peer(workspace, sequence) if is_peer else _install_denobridge(workspace, sequence)

        for step in sequence.steps:
            for trouble in step.troubles:
                if not isinstance(trouble.cause, Resource):
                    for item in scenario.read(workspace, trouble.target):
                        trouble.cause(workspace, item.name)

            outcome = apply(step.config, step.interrupt)
            polls = things.server(workspace).take_polls() if scenario.scripts else 0

            objects = {
                name: [_normalize(workspace, item) for item in scenario.read(workspace, name)]
                for name in scenario.resources
            }
            yield Record(outcome, objects, workspace.gate.triggered, polls)


def flatten(value: Any, path: str = "") -> dict[str, Any]:
    """Return the values by their dotted paths. A string in a list is its own key, so that it has a fixed path."""
    match value:
        case dict():
            children = value
        case list():
            children = {item if isinstance(item, str) else index: item for index, item in enumerate(value)}
        case _:
            return {} if value is None else {path: value}

    flat: dict[str, Any] = {}
    for key, child in children.items():
        flat |= flatten(child, f"{path}.{key}" if path else key)
    return flat


def _normalize(workspace: Workspace, item: ServerObject) -> ServerObject:
    name, content = json.loads(json.dumps([item.name, item.content]).replace(workspace.prefix, PREFIX))
    return ServerObject(name, flatten(content), item.identity)


def _install_denobridge(workspace: Workspace, sequence: Sequence) -> _Apply:
    if not sequence.scenario.scripts:
        return Pulumi(workspace).up

    host = _PulumiScripts(workspace) if sequence.tool is Tool.PULUMI else _TerraformScripts(workspace, "terraform")
    host.settings["url"] = things.server(workspace).url

    settings = {"properties": {"url": {"type": "string"}}}
    file_package.install(host, sequence.scenario.scripts, config=settings, permissions={"*": ["net=127.0.0.1"]})
    return host.up


def _install_peer(workspace: Workspace, sequence: Sequence) -> _Apply:
    peer = Terraform(workspace)
    if not sequence.scenario.scripts:
        return peer.up

    url = things.server(workspace).url
    workspace.providers["restapi"] = {"uri": url, "update_method": "PATCH", "write_returns_object": True}
    return lambda config, fault: peer.up({name: _restapi_object(item) for name, item in config.items()}, fault)


def _restapi_object(item: Resource) -> Resource:
    data = dict(item.attributes)
    options: dict[str, Any] = {}

    # A resource that writes to another's object is created by a PATCH of that object.
    if thing := data.pop("thing", None):
        options = {"create_method": "PATCH", "create_path": f"/things/{thing}", "ignore_all_server_changes": True}

    return resource("restapi_object", path="/things", data=json.dumps(data), **options)


def _program(config: Config) -> Program:
    def prop(value: Any) -> Any:
        reference = REFERENCE.fullmatch(value) if isinstance(value, str) else None
        return Output(reference[1], reference[2]) if reference else value

    return {
        name: Instance(item.type, {key: prop(value) for key, value in item.attributes.items()})
        for name, item in config.items()
    }
