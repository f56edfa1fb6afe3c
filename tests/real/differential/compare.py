"""Finds the differences between the two tools, and between a preview and its update."""

from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum

from differential import detailed_diff
from differential.execute import Record, Snapshot
from differential.sequence import Step
from harness.config import dependencies
from harness.faults import Interrupt


class Kind(Enum):
    STATUS = "exit status"
    CONTENTS = "server contents"
    DESTROYED = "destroyed only by Pulumi"
    KEPT = "destroyed only by Terraform"
    UPDATED = "updated only by Pulumi"
    ORDER = "deletion order"
    PREVIEW = "previewed action"
    DETAILED_DIFF = "previewed properties"


@dataclass(frozen=True)
class Difference:
    kind: Kind
    resource: str
    detail: str


@dataclass(frozen=True)
class StepResult:
    step: Step
    terraform: Record
    pulumi: Record
    previous: "StepResult | None" = None

    @property
    def ok(self) -> bool:
        return self.terraform.outcome.ok and self.pulumi.outcome.ok

    @property
    def failure(self) -> "StepResult | None":
        """The failed step from which this one recovers."""
        return self.previous if self.previous and not self.previous.ok else None

    @property
    def attempts(self) -> "list[StepResult]":
        return [self.failure, self] if self.failure else [self]


def differences(result: StepResult) -> Iterator[Difference]:
    """The tools stop at different points of a failed step, so its effects are compared after the recovery."""
    yield from _status(result)
    yield from _preview(result)
    if result.ok:
        yield from _contents(result.terraform.objects, result.pulumi.objects)
        yield from _identities(result)
        yield from _actions(result)
        yield from _order(result)


def _status(result: StepResult) -> Iterator[Difference]:
    terraform, pulumi = result.terraform, result.pulumi
    if not pulumi.outcome.ok:
        if not pulumi.fault_triggered and (terraform.outcome.ok or not result.step.conflict):
            yield Difference(Kind.STATUS, "stack", "Pulumi failed without an injected cause")
    elif not terraform.outcome.ok:
        rejected = pulumi.fault_triggered and not isinstance(result.step.fault, Interrupt)
        if rejected or result.step.conflict:
            yield Difference(Kind.STATUS, "stack", "Pulumi succeeded where Terraform reported the failure")


def _preview(result: StepResult) -> Iterator[Difference]:
    outcome = result.pulumi.outcome
    if result.step.config is None:
        return
    for name in sorted(outcome.planned | outcome.applied):
        planned, applied = outcome.planned.get(name), outcome.applied.get(name)
        unfinished = not outcome.ok and (applied is None or planned == "replace")
        if planned != applied and not unfinished:
            yield Difference(Kind.PREVIEW, name, f"previewed {planned}, applied {applied}")
    for name in sorted(outcome.previewed_steps.keys() & outcome.completed_steps.keys()):
        for error in detailed_diff.errors(outcome.previewed_steps[name], outcome.completed_steps[name]):
            yield Difference(Kind.DETAILED_DIFF, name, error)


def _contents(terraform: Snapshot, pulumi: Snapshot) -> Iterator[Difference]:
    for key in sorted(terraform | pulumi):
        resource, name = key
        if key not in terraform or key not in pulumi:
            tool = "Pulumi" if key in pulumi else "Terraform"
            yield Difference(Kind.CONTENTS, resource, f"{name} exists only under {tool}")
            continue
        for field in sorted(terraform[key].content | pulumi[key].content):
            expected, actual = terraform[key].content.get(field), pulumi[key].content.get(field)
            if expected != actual:
                yield Difference(Kind.CONTENTS, resource, f"{name}.{field}: Terraform {expected!r}, Pulumi {actual!r}")


def _identities(result: StepResult) -> Iterator[Difference]:
    def lost(before: Record, after: Record) -> set[tuple[str, str]]:
        surviving = {None, *(item.identity for item in after.objects.values())}
        return {key for key, item in before.objects.items() if item.identity not in surviving}

    if start := result.attempts[0].previous:
        terraform, pulumi = lost(start.terraform, result.terraform), lost(start.pulumi, result.pulumi)
        for key in sorted(terraform ^ pulumi):
            yield Difference(Kind.DESTROYED if key in pulumi else Kind.KEPT, key[0], f"server object {key[1]}")


def _actions(result: StepResult) -> Iterator[Difference]:
    """Covers the resources that have no identity on a server, such as random values."""
    if result.step.config is None:
        return
    terraform = {name for attempt in result.attempts for name in attempt.terraform.outcome.deleted}
    pulumi = {name for attempt in result.attempts for name in attempt.pulumi.outcome.deleted}
    for name in sorted(terraform ^ pulumi):
        yield Difference(Kind.DESTROYED if name in pulumi else Kind.KEPT, name, "reported by the tool")
    for name, action in result.pulumi.outcome.applied.items():
        if action == "update" and name not in result.terraform.outcome.planned:
            yield Difference(Kind.UPDATED, name, "Terraform planned no change")


def _order(result: StepResult) -> Iterator[Difference]:
    def deletes_in_order(record: Record, *names: str) -> bool:
        return tuple(name for name in record.outcome.deleted if name in names) == names

    if result.previous and not result.failure:
        for name, resource in (result.previous.step.config or {}).items():
            for parent in sorted(dependencies(resource)):
                if deletes_in_order(result.terraform, name, parent) and deletes_in_order(result.pulumi, parent, name):
                    yield Difference(Kind.ORDER, name, f"deleted after its dependency {parent}")
