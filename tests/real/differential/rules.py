"""The differences that the Pulumi engine forces on any provider.

After a successful update, the servers may differ only by an object that Terraform lost.
Each rule is listed in docs/contributing/differential-testing.md.
"""

import re

from differential.compare import Difference, Kind, StepResult
from differential.execute import Record
from harness.config import REFERENCE
from harness.engine_events import UNKNOWN
from harness.outcome import Outcome
from harness.package import property_path

_IMPACT = {None: 0, "update": 1, "replace": 2}


def _unknown_inflated_preview(name: str, outcome: Outcome) -> bool:
    """Whether the resource had an unknown input in the preview, and the update did less than previewed."""
    if name not in outcome.previewed_steps or UNKNOWN not in repr(outcome.previewed_steps[name]["new"]["inputs"]):
        return False
    applied = outcome.applied.get(name)
    return applied in _IMPACT and _IMPACT[applied] < _IMPACT.get(outcome.planned[name], 0)


def unknown_input_resolved(difference: Difference, result: StepResult) -> bool:
    """Terraform carries out a plan based on unknown values. Pulumi plans again once they are known, and may do less."""
    name = difference.resource
    if difference.kind not in (Kind.PREVIEW, Kind.KEPT) or not _unknown_inflated_preview(name, result.pulumi.outcome):
        return False
    planned = result.pulumi.outcome.planned[name]
    return any(attempt.terraform.outcome.planned.get(name) == planned for attempt in result.attempts)


def partly_unknown_output(difference: Difference, result: StepResult) -> bool:
    """The engine hides a whole output from YAML programs if a part is unknown, although the provider knew the rest."""
    outcome = result.pulumi.outcome
    if difference.kind is not Kind.PREVIEW or not _unknown_inflated_preview(difference.resource, outcome):
        return False
    for parent, path in REFERENCE.findall(repr((result.step.config or {})[difference.resource])):
        output, _, field = property_path(path).partition(".")
        value = outcome.previewed_outputs.get(parent, {}).get(output)
        if isinstance(value, dict) and UNKNOWN in repr(value) and value.get(field, UNKNOWN) != UNKNOWN:
            return True
    return False


def dependent_edited_too(difference: Difference, result: StepResult) -> bool:
    """The engine deletes a parent before it has seen the edit that replaces the dependent."""
    name = difference.resource
    step = result.pulumi.outcome.completed_steps.get(name)
    if difference.kind is not Kind.ORDER or step is None or result.previous is None:
        return False
    old, new = ((side.step.config or {})[name].attributes for side in (result.previous, result))
    edited = tuple(property_path(key) for key in old | new if old.get(key) != new.get(key))
    return any(cause.startswith(edited) for cause in step.get("keys") or ())


def progress_before_failure(difference: Difference, result: StepResult) -> bool:
    """The engines order operations differently, so a failure leaves them with different parts of one plan done."""

    def progress(record: Record) -> object:
        objects = {key: item.content for key, item in record.objects.items() if key[0] == difference.resource}
        return set(record.outcome.completed), objects

    failure = result.failure
    if failure is None or progress(failure.terraform) == progress(failure.pulumi):
        return False
    planned = failure.terraform.outcome.planned.get(difference.resource)
    if difference.kind in (Kind.DESTROYED, Kind.KEPT):
        return planned in ("create", "replace", "delete")
    return difference.kind is Kind.UPDATED and planned is not None


def update_after_failure(difference: Difference, result: StepResult) -> bool:
    """The engine always updates a resource whose last update failed, even if nothing is left to change."""
    if difference.kind is not Kind.UPDATED or result.failure is None:
        return False
    failed_update = result.failure.terraform.outcome.planned.get(difference.resource) == "update"
    return failed_update and bool(result.pulumi.outcome.previewed_steps[difference.resource]["old"].get("initErrors"))


def ambiguous_dependency(difference: Difference, result: StepResult) -> bool:
    """The engine does not say which output a dependent uses, so the dependent is kept at first, with a warning."""
    warning = f'"{difference.resource}" will not be deleted before its dependency'
    return difference.kind is Kind.ORDER and warning in result.pulumi.outcome.diagnostics


def pending_deletion_runs_last(difference: Difference, result: StepResult) -> bool:
    """The engine deletes the old object of an unfinished rename last, so a revert finds the old name still taken."""
    if difference.kind is not Kind.STATUS or result.failure is None or result.step.changes != ("revert",):
        return False
    failed, diagnostics = result.failure.pulumi.outcome, result.pulumi.outcome.diagnostics
    pending = (name for name, action in failed.planned.items() if action == "replace" and name not in failed.deleted)
    return any(re.search(rf'create of "{name}" failed: .*already exists', diagnostics) for name in pending)


def terraform_lost_object(difference: Difference, result: StepResult) -> bool:
    """Terraform stored the new ID of a rename that was rolled back, then found nothing and left the object behind."""
    if difference.kind is not Kind.CONTENTS or not difference.detail.endswith("exists only under Terraform"):
        return False
    name = difference.resource
    if result.failure and result.failure.terraform.outcome.planned.get(name) == "update":
        action_if_missing = "create" if result.step.config else None
        if result.terraform.outcome.planned.get(name) == action_if_missing:
            return True
    return result.previous is not None and terraform_lost_object(difference, result.previous)


RULES = (
    unknown_input_resolved,
    partly_unknown_output,
    dependent_edited_too,
    progress_before_failure,
    update_after_failure,
    ambiguous_dependency,
    pending_deletion_runs_last,
    terraform_lost_object,
)


def explain(difference: Difference, result: StepResult) -> str | None:
    return next((rule.__name__ for rule in RULES if rule(difference, result)), None)
