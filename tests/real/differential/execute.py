"""Runs a sequence under one tool and records the servers' contents after each step."""

import json
from collections.abc import Iterator
from dataclasses import dataclass, replace

from differential.probes import PROBES
from differential.probes.probe import ServerObject
from differential.sequence import TAKEN_NAME, Sequence, Step
from harness.config import PREFIX, PROVIDER_SETTINGS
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
    # Terraform only: the resources that a deletion damaged, and that a second apply repaired.
    repaired: frozenset[str] = frozenset()
    # The writes that reached the servers during the step.
    writes: tuple[str, ...] = ()
    # The objects after the step's drift, before the tool ran. `None` if the step has no drift.
    drifted: Snapshot | None = None

    def failed_unexpectedly(self, step: Step) -> bool:
        return not (self.outcome.ok or self.fault_triggered or step.may_be_refused)


def execute(session: Session, sequence: Sequence, driver: type[Terraform | Pulumi]) -> Iterator[Record]:
    """Yield one record per step. A step that fails unexpectedly is the last, unless the next one is to finish it."""
    with Workspace(session, sequence.names_by_type) as workspace:
        tool = driver(workspace)
        for resource_type in workspace.types:
            if resource_type in PROBES and (prepare := PROBES[resource_type].prepare):
                prepare(workspace)

        for step in sequence.steps:
            _change_servers(workspace, step)
            drifted = _snapshot(workspace, sequence) if step.drift else None
            for resource_type, attributes in step.cleared.items():
                tool.clear_attributes(resource_type, attributes)
            _configure(tool, step)

            workspace.writes.clear()
            outcome = _run(tool, step)
            record = Record(outcome, {}, workspace.gate.triggered, writes=tuple(workspace.writes), drifted=drifted)
            if isinstance(tool, Terraform) and sequence.has_side_effects:
                record = _repair(tool, step, record)

            record = replace(record, objects=_snapshot(workspace, sequence))
            yield record
            if record.failed_unexpectedly(step) and not step.partial:
                return


def _change_servers(workspace: Workspace, step: Step) -> None:
    workspace.expired_credentials = step.environment.expired_credentials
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


def _configure(tool: Terraform | Pulumi, step: Step) -> None:
    providers = tool.workspace.providers
    for name in providers:
        providers[name] = PROVIDER_SETTINGS.get(name, {}) | step.environment.settings.get(name, {})
    if isinstance(tool, Pulumi):
        tool.use_version(f"1.{step.environment.upgrades}.0")
        tool.configure()


def _run(tool: Terraform | Pulumi, step: Step) -> Outcome:
    if step.config is None:
        return tool.destroy()
    if isinstance(tool, Terraform):
        return tool.up(step.config, step.fault, flags=step.flags, refresh=not step.unnoticed_drift)
    if step.refresh and not (refresh := tool.refresh()).ok:
        return refresh
    return tool.up(step.config, step.fault, preview=step.preview, flags=step.flags)


def _repair(terraform: Terraform, step: Step, record: Record) -> Record:
    """Terraform notices only in its next apply that a deletion removed another resource's object."""
    outcome = record.outcome
    interrupted = record.fault_triggered and not outcome.ok
    if step.config is None or step.partial or interrupted or not outcome.deleted:
        return record
    second = terraform.up(step.config)
    merged = replace(outcome, ok=second.ok, diagnostics=outcome.diagnostics + second.diagnostics)
    return replace(record, outcome=merged, repaired=frozenset(second.applied))


def _snapshot(workspace: Workspace, sequence: Sequence) -> Snapshot:
    snapshot = {}
    for resource_type in sequence.names_by_type:
        for item in PROBES[resource_type].read(workspace) if resource_type in PROBES else ():
            name, content = json.loads(json.dumps([item.name, item.content]).replace(workspace.prefix, PREFIX))
            snapshot[sequence.owner(resource_type, name), name] = ServerObject(name, content, item.identity)
    return snapshot
