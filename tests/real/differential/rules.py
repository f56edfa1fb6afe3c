"""The accepted differences from Terraform. No rule accepts a difference from the Go bridge."""

from collections.abc import Iterator

from differential.compare import Difference, Kind, StepResult, rejected_same_object
from differential.execute import Record
from differential.program import ancestors
from harness.config import REFERENCE, dependencies, provider_of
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


def _value_unchanged(difference: Difference, result: StepResult) -> bool:
    """Whether the differing value on the server is the one that Pulumi had before the step."""
    if difference.location is None or result.previous is None:
        return False
    name, part = difference.location
    before, after = (side.pulumi.objects.get((difference.resource, name)) for side in (result.previous, result))
    return before is not None and after is not None and before.content.get(part) == after.content.get(part)


def _was_ever_set(name: str, attribute: str, result: StepResult | None) -> bool:
    if result is None:
        return False
    resource = (result.step.config or {}).get(name)
    return (resource is not None and attribute in resource.attributes) or _was_ever_set(
        name, attribute, result.previous
    )


def unset_value_survives(difference: Difference, result: StepResult) -> bool:
    """An unset attribute keeps its computed value, unless an unknown input makes Terraform replace the resource."""
    name, config = difference.resource, result.step.config or {}
    if not (difference.location and result.previous and name in config and _value_unchanged(difference, result)):
        return False
    attribute = difference.location[1]
    if attribute in config[name].attributes or not _was_ever_set(name, attribute, result.previous):
        return False
    replaced = result.terraform.outcome.applied.get(name) == "replace"
    if replaced and unknown_input_resolved(Difference(Kind.KEPT, name, ""), result):
        return True
    return unset_value_survives(difference, result.previous)


def overwritten_file_keeps_mode(difference: Difference, result: StepResult) -> bool:
    """With `deleteBeforeReplace: false`, the provider overwrites the old file. It neither sets nor reads its mode."""
    resource = (result.step.config or {}).get(difference.resource)
    if resource is None or resource.type != "local_file" or not difference.location:
        return False
    creates_first = resource.pulumi_options.get("deleteBeforeReplace") is False
    return creates_first and difference.location[1] == "mode" and _value_unchanged(difference, result)


def _parents_with_hidden_outputs(name: str, result: StepResult) -> Iterator[str]:
    """Yield each parent of which the resource uses a known part of a partly unknown output."""
    outcome = result.pulumi.outcome
    for parent, path in REFERENCE.findall(repr((result.step.config or {})[name])):
        output, _, field = property_path(path).partition(".")
        value = outcome.previewed_outputs.get(parent, {}).get(output)
        if isinstance(value, dict) and UNKNOWN in repr(value) and value.get(field, UNKNOWN) != UNKNOWN:
            yield parent


def partly_unknown_output(difference: Difference, result: StepResult) -> bool:
    """The engine hides a whole output from YAML programs if a part is unknown, although the provider knew the rest."""
    name = difference.resource
    outcome = result.pulumi.outcome

    # If the parent deletes first, the update runs the replacement that the preview showed.
    if difference.kind is Kind.DESTROYED and outcome.planned.get(name) == "replace":
        return any(map(outcome.deleted_first, _parents_with_hidden_outputs(name, result)))

    if difference.kind is not Kind.PREVIEW or not _unknown_inflated_preview(name, outcome):
        return False
    return any(_parents_with_hidden_outputs(name, result))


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
    if failure is None or failure.step.flags.replace or progress(failure.terraform) == progress(failure.pulumi):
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


def dependent_kept_without_proof(difference: Difference, result: StepResult) -> bool:
    """The engine does not say which output a dependent uses, so a delete-first parent can go before the dependent."""
    name, config = difference.resource, result.step.config or {}
    if difference.kind is not Kind.ORDER or name not in config:
        return False
    parent = difference.detail.rpartition(" ")[2]
    has_no_object = "random" in (provider_of(config[item].type) for item in (name, parent) if item in config)
    return result.pulumi.outcome.deleted_first(parent) and (has_no_object or result.warned_of_loss(name))


def lost_dependent_recreated(difference: Difference, result: StepResult) -> bool:
    """The server removed a dependent with its parent. Pulumi reports the repair as a replacement."""
    name = difference.resource
    parent = result.contained.get(name)
    if difference.kind is Kind.PREVIEW:
        outcome = result.pulumi.outcome
        recreated = outcome.applied.get(name) == "replace" or (name, "create") in outcome.failed
        return parent in outcome.deleted and recreated and result.warned_of_loss(name)
    lost_under_terraform = any(parent in attempt.terraform.outcome.deleted for attempt in result.attempts)
    return difference == Difference(Kind.DESTROYED, name, "reported by the tool") and lost_under_terraform


def missing_dependent_recreated(difference: Difference, result: StepResult) -> bool:
    """Drift had already removed a dependent that the preview named. Pulumi reports the repair as a replacement."""
    name = difference.resource
    attempt = result.attempts[0]
    if not attempt.step.unnoticed_drift or not attempt.warned_of_loss(name):
        return False
    if attempt.pulumi.outcome.applied.get(name) != "replace":
        return False

    # The check of the writes reports the replacement if the object still existed.
    if result is attempt:
        return difference.kind is Kind.PREVIEW
    was_missing = result.terraform.outcome.applied.get(name) == "create"
    return was_missing and difference == Difference(Kind.DESTROYED, name, "reported by the tool")


def protected_dependent_stops_update(difference: Difference, result: StepResult) -> bool:
    """Terraform deletes the parent of a protected resource that it plans to keep. denobridge refuses to."""
    attempt = result.attempts[0]
    outcome = attempt.pulumi.outcome
    if not attempt.step.protected or outcome.deleted or "has `protect`, and the server" not in outcome.diagnostics:
        return False
    return difference.kind in (Kind.STATUS, Kind.KEPT) and attempt.terraform.outcome.ok


def create_first_conflict(difference: Difference, result: StepResult) -> bool:
    """The new object conflicts with the old one, under the Go bridge too. The error suggests deleting first."""
    outcome, go_bridge = result.pulumi.outcome, result.go_bridge
    if difference.kind is not Kind.STATUS or go_bridge is None or go_bridge.fault_triggered or not outcome.failed:
        return False

    def conflicts(name: str, operation: str) -> bool:
        if operation != "create" or name in outcome.deleted or (name, operation) not in go_bridge.outcome.failed:
            return False
        # denobridge cannot see the option, so it gives no hint if its own default is to delete first.
        requested = (result.step.config or {})[name].pulumi_options.get("deleteBeforeReplace") is False
        return requested or f'`deleteBeforeReplace: true` on "{name}"' in outcome.diagnostics

    return all(conflicts(*failure) for failure in outcome.failed)


def forced_replacement_collides(difference: Difference, result: StepResult) -> bool:
    """`--replace` creates first. If that yields the old object or conflicts with it, the update fails and keeps it."""
    attempt = result.attempts[0]
    if not attempt.step.flags.replace or not attempt.step.partial:
        return False

    [name] = attempt.step.flags.replace
    outcome = attempt.pulumi.outcome
    go_bridge_failures = attempt.go_bridge.outcome.failed if attempt.go_bridge else []
    conflicts = outcome.failed == go_bridge_failures == [(name, "create")]
    if not conflicts and not rejected_same_object(attempt.step, outcome):
        return False

    if result is attempt:
        return difference.kind is Kind.STATUS
    return difference.kind is Kind.KEPT and name in ancestors(result.step.config or {}, difference.resource)


def unknown_provider_setting(difference: Difference, result: StepResult) -> bool:
    """If a provider has an unknown setting, the engine previews an update with unknown outputs without calling it."""
    name, outcome, config = difference.resource, result.pulumi.outcome, result.step.config or {}

    def not_previewed(resource: str) -> bool:
        warning = f"warning: {resource}: The provider for this resource has inputs that are not known during preview"
        return warning in outcome.diagnostics

    if difference.kind is not Kind.PREVIEW or name not in config:
        return False
    inherited = _unknown_inflated_preview(name, outcome) and any(map(not_previewed, dependencies(config[name])))
    return not_previewed(name) or inherited


def update_after_partial_rename(difference: Difference, result: StepResult) -> bool:
    """The server applied a parent's new name to a skipped dependent. Only Terraform's refresh sees that."""
    name, previous = difference.resource, result.previous
    if difference.kind is not Kind.UPDATED or previous is None or previous.step.flags.selects(name):
        return False
    parents = dependencies((result.step.config or {})[name])
    before, after = ({k: v for k, v in side.pulumi.objects.items() if k[0] == name} for side in (previous, result))
    return before == after and any(previous.pulumi.outcome.applied.get(parent) == "update" for parent in parents)


def _had_default_tags(result: StepResult | None) -> bool:
    return result is not None and (_has_default_tags(result) or _had_default_tags(result.previous))


def _has_default_tags(result: StepResult) -> bool:
    return "default_tags" in result.step.environment.settings.get("aws", {})


def default_tags_removed(difference: Difference, result: StepResult) -> bool:
    """The AWS provider removes former default tags only after a refresh, which reads them as the resource's own."""
    if _has_default_tags(result) or not _had_default_tags(result.previous):
        return False
    if difference.location:
        return "tags" in difference.location[1].lower() and "payments" in difference.detail.partition(", Pulumi ")[2]
    if difference.kind is Kind.DETAILED_DIFF:
        return difference.detail.startswith("the preview shows tags")
    return difference.kind is Kind.UPDATED and result.step.refresh


RULES = (
    unknown_input_resolved,
    unset_value_survives,
    overwritten_file_keeps_mode,
    partly_unknown_output,
    dependent_edited_too,
    progress_before_failure,
    update_after_failure,
    dependent_kept_without_proof,
    lost_dependent_recreated,
    missing_dependent_recreated,
    protected_dependent_stops_update,
    create_first_conflict,
    forced_replacement_collides,
    unknown_provider_setting,
    update_after_partial_rename,
    default_tags_removed,
)


def explain(difference: Difference, result: StepResult) -> str | None:
    return next((rule.__name__ for rule in RULES if rule(difference, result)), None)
