"""Runs a sequence under one tool and records the servers' contents after each step."""

import json
from collections.abc import Iterator
from dataclasses import dataclass

from differential.probes import PROBES
from differential.probes.probe import ServerObject
from differential.sequence import TAKEN_NAME, Sequence, Step
from harness.config import PREFIX
from harness.outcome import Outcome
from harness.pulumi import Pulumi
from harness.session import Session
from harness.terraform import Terraform
from harness.workspace import Workspace

# Objects by resource name and object name.
Snapshot = dict[tuple[str, str], ServerObject]


@dataclass(frozen=True)
class Record:
    outcome: Outcome
    objects: Snapshot
    fault_triggered: bool = False


def execute(session: Session, sequence: Sequence, driver: type[Terraform | Pulumi]) -> Iterator[Record]:
    """Yield one record per step. A step that fails without an injected cause is the last."""
    with Workspace(session, sequence.names_by_type) as workspace:
        tool = driver(workspace)
        for resource_type in workspace.types:
            if resource_type in PROBES and (prepare := PROBES[resource_type].prepare):
                prepare(workspace)
        for step in sequence.steps:
            _change_servers(workspace, step)
            outcome = _run(tool, step)
            yield Record(outcome, _snapshot(workspace, sequence), workspace.gate.triggered)
            if not (outcome.ok or step.conflict or workspace.gate.triggered):
                return


def _change_servers(workspace: Workspace, step: Step) -> None:
    taken = workspace.expand(TAKEN_NAME)
    if step.conflict:
        probe = PROBES[step.conflict]
        if probe.create and all(item.name != taken for item in probe.read(workspace)):
            probe.create(workspace, taken)
    if step.drift:
        resource_type, kind = step.drift
        probe = PROBES[resource_type]
        for name in {item.name for item in probe.read(workspace)} - {taken}:
            probe.drift[kind](workspace, name)


def _run(tool: Terraform | Pulumi, step: Step) -> Outcome:
    if step.drift and isinstance(tool, Pulumi) and not (refresh := tool.refresh()).ok:
        return refresh
    return tool.destroy() if step.config is None else tool.up(step.config, step.fault)


def _snapshot(workspace: Workspace, sequence: Sequence) -> Snapshot:
    snapshot = {}
    for resource_type, resource in sequence.names_by_type.items():
        for item in PROBES[resource_type].read(workspace) if resource_type in PROBES else ():
            name, content = json.loads(json.dumps([item.name, item.content]).replace(workspace.prefix, PREFIX))
            snapshot[resource, name] = ServerObject(name, content, item.identity)
    return snapshot
