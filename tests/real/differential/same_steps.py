"""Compares the steps that denobridge takes in the order `go-bridge` with those of the Go bridge."""

from collections.abc import Iterator
from dataclasses import dataclass

from differential.compare import Difference, Kind, rejected_same_object
from differential.execute import Record
from differential.sequence import Step
from harness.config import Config, dependencies
from harness.outcome import Operation, Outcome


@dataclass(frozen=True)
class Pair:
    """The records of one step under both bridges."""

    step: Step
    go_bridge: Record
    denobridge: Record
    # The earlier steps of the sequence.
    earlier: tuple[Pair, ...] = ()


def differences(pair: Pair) -> Iterator[Difference]:
    config = pair.step.config or {}
    expected = pair.go_bridge.outcome
    actual = pair.denobridge.outcome

    yield from _compare(Kind.PREVIEWED_STEPS, config, expected.previewed, actual.previewed)
    yield from _compare(Kind.STEPS, config, _attempted(expected), _attempted(actual))
    if expected.ok != actual.ok:
        yield Difference(Kind.STATUS, "stack", f"only {'denobridge' if expected.ok else 'the Go bridge'} failed")


def _attempted(outcome: Outcome) -> list[Operation]:
    return outcome.completed + [(name, f"failed {operation}") for name, operation in outcome.failed]


def _compare(kind: Kind, config: Config, expected: list[Operation], actual: list[Operation]) -> Iterator[Difference]:
    """Unrelated resources run concurrently, so order counts only within a resource and against each of its parents."""
    for name in sorted({name for name, _ in expected + actual}):
        parents = sorted(dependencies(config[name])) if name in config else []
        for other in (name, *parents):
            reference = _describe(expected, name, other)
            operations = _describe(actual, name, other)
            if reference != operations:
                yield Difference(kind, name, f"Go bridge: {reference}; denobridge: {operations}")
                break


def _describe(operations: list[Operation], *names: str) -> str:
    return ", ".join(f"{operation} {name}" for name, operation in operations if name in names) or "nothing"


def same_object_kept(difference: Difference, pair: Pair) -> bool:
    """A forced replacement yields the old object. The Go bridge then deletes that object, and denobridge fails."""
    outcome = pair.denobridge.outcome
    if difference.kind is Kind.PREVIEWED_STEPS or not rejected_same_object(pair.step, outcome):
        return False

    [name] = pair.step.flags.replace
    completed = [*outcome.completed, (name, "delete")]
    if any(_compare(Kind.STEPS, pair.step.config or {}, pair.go_bridge.outcome.completed, completed)):
        return False

    return bool(pair.denobridge.objects.keys() - pair.go_bridge.objects.keys())


def _operations(outcome: Outcome, name: str) -> set[str]:
    return {operation for other, operation in outcome.previewed + _attempted(outcome) if other == name}


def replacement_already_restored(difference: Difference, pair: Pair) -> bool:
    """A refresh makes the Go bridge repair a replacement that denobridge kept or restored during the deletion."""
    name = difference.resource
    if not pair.step.refresh or _operations(pair.denobridge.outcome, name):
        return False

    for earlier in pair.earlier:
        outcome = earlier.denobridge.outcome
        was_restored = f'the object of "{name}", so denobridge' in outcome.diagnostics
        was_kept = bool(earlier.denobridge.objects.keys() - earlier.go_bridge.objects.keys())
        if outcome.applied.get(name) == "replace" and (was_restored or was_kept):
            return True
    return False


def update_after_failure(difference: Difference, pair: Pair) -> bool:
    """Only denobridge marks a failed update in the state, and another update removes the mark."""
    name = difference.resource
    return (
        any((name, "update") in earlier.denobridge.outcome.failed for earlier in pair.earlier[-1:])
        and _operations(pair.denobridge.outcome, name) == {"update"}
        and not _operations(pair.go_bridge.outcome, name)
    )


RULES = (same_object_kept, replacement_already_restored, update_after_failure)


def explain(difference: Difference, pair: Pair) -> str | None:
    return next((rule.__name__ for rule in RULES if rule(difference, pair)), None)
