"""Finds the differences between Terraform and Pulumi, and between a preview and its update."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import Enum

from differential import detailed_diff, writes
from differential.execute import Record, Snapshot
from differential.sequence import Step
from harness.config import dependencies, provider_of
from harness.faults import Interrupt
from harness.outcome import Outcome


class Kind(Enum):
    STATUS = "exit status"
    CONTENTS = "server contents"
    DESTROYED = "destroyed only by Pulumi"
    KEPT = "destroyed only by Terraform"
    UPDATED = "updated only by Pulumi"
    ORDER = "deletion order"
    PREVIEW = "previewed action"
    DETAILED_DIFF = "previewed properties"
    UNANNOUNCED = "lost without a warning in the preview"
    WRITE = "write that the preview does not show"
    UNSELECTED = "changed despite --target or --exclude"
    OPTION = "deleted first despite deleteBeforeReplace: false"
    GO_BRIDGE_STATUS = "failed unlike the Go bridge"
    DELETED_MORE = "deleted unlike the Go bridge"
    DELETED_EARLIER = "deleted earlier than by the Go bridge"
    PREVIEWED_STEPS = "previewed other steps than the Go bridge"
    STEPS = "took other steps than the Go bridge"


@dataclass(frozen=True)
class Difference:
    kind: Kind
    resource: str
    detail: str
    # For a difference in one value on the server: the object's name and the field.
    location: tuple[str, str] | None = None


@dataclass(frozen=True)
class StepResult:
    step: Step
    terraform: Record
    pulumi: Record
    previous: StepResult | None = None
    # `None` if the Go bridge did not run this step.
    go_bridge: Record | None = None
    # The dependents that the server removes together with their parent, each with the name of that parent.
    contained: dict[str, str] = field(default_factory=dict)

    @property
    def ok(self) -> bool:
        return self.terraform.outcome.ok and self.pulumi.outcome.ok

    @property
    def failure(self) -> StepResult | None:
        """The failed step from which this one recovers."""
        return self.previous if self.previous and not self.previous.ok else None

    @property
    def finished(self) -> bool:
        return self.ok and not self.step.partial

    @property
    def attempts(self) -> list[StepResult]:
        """This step, after the failed or partial step that it finishes."""
        return [self.previous, self] if self.previous and not self.previous.finished else [self]

    def warned_of_loss(self, name: str) -> bool:
        """Whether the preview warned that the server may remove the resource."""
        return name in writes.may_be_lost(self.pulumi.outcome)


def rejected_same_object(step: Step, outcome: Outcome) -> bool:
    """Whether denobridge failed only the deletion of a forced replacement, and suggested deleting first."""
    deletions = [(name, "delete") for name in step.flags.replace]
    return bool(deletions) and outcome.failed == deletions and "deleteBeforeReplace" in outcome.diagnostics


def differences(result: StepResult) -> Iterator[Difference]:
    """The tools stop at different points of a failed or partial step, so its effects are compared after the next."""
    yield from _status(result)
    yield from _preview(result)
    yield from _unannounced(result)
    yield from _unselected(result)
    yield from _overridden_order(result)
    # Neither tool refreshes in a step with unnoticed drift, so neither has a reason to undo that drift.
    if result.finished or (result.ok and result.step.unnoticed_drift):
        yield from _updates(result)
    if result.finished:
        yield from content_differences(result.terraform.objects, result.pulumi.objects)
        yield from _identities(result)
        yield from _actions(result)
        yield from _order(result)


def _status(result: StepResult) -> Iterator[Difference]:
    terraform, pulumi = result.terraform, result.pulumi
    if not pulumi.outcome.ok:
        if not pulumi.fault_triggered and (terraform.outcome.ok or not result.step.may_be_refused):
            yield Difference(Kind.STATUS, "stack", "Pulumi failed without an injected cause")
    elif not terraform.outcome.ok:
        rejected = pulumi.fault_triggered and not isinstance(result.step.fault, Interrupt)
        if rejected or result.step.may_be_refused:
            yield Difference(Kind.STATUS, "stack", "Pulumi succeeded where Terraform reported the failure")


def _preview(result: StepResult) -> Iterator[Difference]:
    outcome = result.pulumi.outcome
    if result.step.config is None or not result.step.preview:
        return
    # After Ctrl-C during a deletion, the engine can skip the remaining deletions and still report success.
    stopped = not outcome.ok or (result.pulumi.fault_triggered and isinstance(result.step.fault, Interrupt))
    for name in sorted(outcome.planned | outcome.applied):
        planned, applied = outcome.planned.get(name), outcome.applied.get(name)
        unfinished = stopped and (applied is None or planned == "replace")
        if planned != applied and not unfinished:
            yield Difference(Kind.PREVIEW, name, f"previewed {planned}, applied {applied}")
    for name in sorted(outcome.previewed_steps.keys() & outcome.completed_steps.keys()):
        for error in detailed_diff.errors(outcome.previewed_steps[name], outcome.completed_steps[name]):
            yield Difference(Kind.DETAILED_DIFF, name, error)


def _unannounced(result: StepResult) -> Iterator[Difference]:
    outcome = result.pulumi.outcome
    existed = {name for name, _ in result.previous.pulumi.objects} if result.previous else set()
    for name, parent in result.contained.items():
        kept = name in existed and name in (result.step.config or {}) and name not in outcome.planned
        if kept and outcome.deleted_first(parent) and not result.warned_of_loss(name):
            yield Difference(Kind.UNANNOUNCED, name, f"the server removed it with {parent}")


def _unselected(result: StepResult) -> Iterator[Difference]:
    for name, action in result.pulumi.outcome.applied.items():
        if name in (result.step.config or {}) and not result.step.flags.selects(name):
            yield Difference(Kind.UNSELECTED, name, action)


def _overridden_order(result: StepResult) -> Iterator[Difference]:
    """A `random` parent never needs to be deleted first, so it must not force that order on a dependent."""
    config, outcome = result.step.config or {}, result.pulumi.outcome
    orders = {name: item.pulumi_options.get("deleteBeforeReplace") for name, item in config.items()}
    for name in config:
        if orders[name] is False and outcome.deleted_first(name) and outcome.applied[name] == "replace":
            parents = [parent for parent in sorted(dependencies(config[name])) if outcome.deleted_first(parent)]
            if all(provider_of(config[parent].type) == "random" and not orders[parent] for parent in parents):
                yield Difference(Kind.OPTION, name, f"together with {parents}")


def content_differences(terraform: Snapshot, pulumi: Snapshot) -> Iterator[Difference]:
    for key in sorted(terraform | pulumi):
        resource, name = key
        if key not in terraform or key not in pulumi:
            tool = "Pulumi" if key in pulumi else "Terraform"
            yield Difference(Kind.CONTENTS, resource, f"{name} exists only under {tool}")
            continue
        for part in sorted(terraform[key].content | pulumi[key].content):
            expected, actual = terraform[key].content.get(part), pulumi[key].content.get(part)
            if expected != actual:
                detail = f"{name}.{part}: Terraform {expected!r}, Pulumi {actual!r}"
                yield Difference(Kind.CONTENTS, resource, detail, (name, part))


def destroyed(before: Record, after: Record) -> set[tuple[str, str]]:
    """The objects whose server-assigned identity exists neither under their name nor under a new one."""
    renamed = {item.identity for key, item in after.objects.items() if key not in before.objects}
    kept = {(key, item.identity) for key, item in after.objects.items()}
    identities = {(key, item.identity) for key, item in before.objects.items() if item.identity is not None}
    return {key for key, identity in identities - kept if identity not in renamed}


def _identities(result: StepResult) -> Iterator[Difference]:
    if start := result.attempts[0].previous:
        terraform, pulumi = destroyed(start.terraform, result.terraform), destroyed(start.pulumi, result.pulumi)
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


def _updates(result: StepResult) -> Iterator[Difference]:
    for name, action in result.pulumi.outcome.applied.items():
        if action == "update" and name not in result.terraform.outcome.planned:
            yield Difference(Kind.UPDATED, name, "Terraform planned no change")


def _order(result: StepResult) -> Iterator[Difference]:
    def deletes_in_order(record: Record, *names: str) -> bool:
        return tuple(name for name in record.outcome.deleted if name in names) == names

    if result.previous and result.previous.finished:
        for name, resource in (result.previous.step.config or {}).items():
            for parent in sorted(dependencies(resource)):
                if deletes_in_order(result.terraform, name, parent) and deletes_in_order(result.pulumi, parent, name):
                    yield Difference(Kind.ORDER, name, f"deleted after its dependency {parent}")
