"""Judges a sequence by the server's objects, up to the first step in which the peer stops or does harm."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from textwrap import indent

from differential.trouble.execute import Record, execute
from differential.trouble.generate import Sequence, Tool
from harness.session import Session

# A REST resource reads five times in the three seconds that a removed value has to disappear, and nine times in the
# default `lag`.
MAX_READS_AFTER_WRITE = 5


@dataclass
class Comparison:
    sequence: Sequence
    peer: list[Record] = field(default_factory=list)
    actual: list[Record] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)
    # The peer's own stop or harm. The steps from there on have no reference.
    cut_short: list[str] = field(default_factory=list)

    def report(self) -> str:
        lines = [self.sequence.describe()]
        for number, records in enumerate(zip(self.peer, self.actual, strict=False), 1):
            for tool, record in zip(("peer", "denobridge"), records, strict=True):
                lines += _describe(f"step {number}, {tool}", record)

        lines += [f"  cut short by the peer: {reason}" for reason in self.cut_short]
        lines += [f"  error: {error}" for error in self.errors]
        lines.append(f"  hint: rerun with `cargo xtask differential --trouble {self.sequence.seed}`")
        return "\n".join(lines)


def _describe(label: str, record: Record) -> list[str]:
    outcome = record.outcome
    operations = ", ".join(f"{operation} {name}" for name, operation in outcome.completed)

    summary = f"  {label}: {operations or 'nothing'}{'' if outcome.ok else ' (failed)'}"
    return [summary, indent(outcome.diagnostics.strip(), "    | ")] if outcome.diagnostics else [summary]


def compare(session: Session, sequence: Sequence) -> Comparison:
    comparison = Comparison(sequence)
    peer, actual = comparison.peer, comparison.actual

    for record in execute(session, sequence, is_peer=True):
        if found := list(harms(sequence, [*peer, record])):
            comparison.cut_short = [f"step {len(peer) + 1}: {harm}\n{record.outcome.diagnostics}" for harm in found]
            break
        peer.append(record)

    if not peer:
        comparison.errors.append("the peer cannot create the scenario")

    for reference, record in zip(peer, execute(session, sequence, is_peer=False), strict=False):
        actual.append(record)
        if found := [*harms(sequence, actual), *differences(sequence, actual, reference)]:
            comparison.errors = [f"step {len(actual)}: {error}" for error in found]
            break

    return comparison


def harms(sequence: Sequence, records: list[Record]) -> Iterator[str]:
    """Check the last of `records`, which start at the first step. No step removes a resource or needs a replacement."""
    step, record = sequence.steps[len(records) - 1], records[-1]

    if not (record.outcome.ok or record.interrupted):
        yield "stopped"
    elif step.interrupt and not record.interrupted:
        yield "wrote nothing, so Ctrl-C was not pressed"

    if record.polls > MAX_READS_AFTER_WRITE:
        yield f"waited for a timeout, and read one object {record.polls} times after a write"

    for name in record.outcome.deleted:
        yield f"deleted {name}"

    for name, objects in record.objects.items():
        earlier = {item.identity for previous in records[:-1] for item in previous.objects[name]}
        if earlier - {item.identity for item in objects}:
            yield f"the server no longer has the original object of {name}"
        if len(objects) > 1:
            yield f"the server has {len(objects)} objects for {name}"


def differences(sequence: Sequence, records: list[Record], peer: Record) -> Iterator[str]:
    """Compare the last of `records` with the peer's. The tools stop at different points of an interrupted step."""
    steps, record = sequence.steps[: len(records)], records[-1]
    if steps[-1].interrupt or not record.outcome.ok:
        return

    for name, objects in record.objects.items():
        actual, expected = (items[0].content if items else {} for items in (objects, peer.objects[name]))
        outside = {trouble.path for step in steps for trouble in step.troubles if trouble.target == name}

        for path in sorted((actual.keys() | expected.keys()) - outside):
            if actual.get(path) != expected.get(path):
                yield f"{name}.{path} is {actual.get(path)!r}, but the peer leaves {expected.get(path)!r}"

        # Terraform refreshes, so its plan shows an outside change and may undo it, with any provider.
        if sequence.tool is Tool.PULUMI:
            for path in sorted(outside - actual.keys()):
                yield f"undid the outside change in {name}.{path}"
