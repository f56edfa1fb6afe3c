"""Judges one sequence."""

from collections import Counter
from dataclasses import dataclass, field
from textwrap import indent

from differential import go_bridge, same_steps, writes
from differential.cache import oracle_records
from differential.compare import Difference, Kind, StepResult, differences
from differential.execute import Record, execute
from differential.rules import explain
from differential.sequence import Sequence, Suite
from harness.pulumi import GoBridgeOrder, Pulumi
from harness.session import Session
from harness.terraform import Terraform


@dataclass
class Verdict:
    sequence: Sequence
    # For each compared step, the records by the name of the tool.
    records: list[dict[str, Record]] = field(default_factory=list)
    explained: Counter[str] = field(default_factory=Counter)
    unexplained: list[str] = field(default_factory=list)
    # Terraform's error, if it failed without an injected cause. The steps from there on have no reference.
    cut_short: str | None = None
    # The episodes that the Go bridge ran, and those among them in which it was a reference.
    go_bridge_episodes: int = 0
    go_bridge_references: int = 0

    def add_error(self, index: int, difference: Difference) -> None:
        location = f"step {index + 1}, {difference.resource}"
        self.unexplained.append(f"{location}: {difference.kind.value}: {difference.detail}")

    def report(self) -> str:
        lines = [self.sequence.describe()]
        for number, records in enumerate(self.records, 1):
            for tool, record in records.items():
                lines += _describe(f"step {number}, {tool}", record)
        lines += [f"  error: {difference}" for difference in self.unexplained]

        arguments = f"--suite {self.sequence.suite} {self.sequence.seed}"
        lines.append(f"  hint: rerun with `cargo xtask differential {arguments}`")
        return "\n".join(lines)


def _describe(label: str, record: Record) -> list[str]:
    outcome = record.outcome
    operations = [f"{operation} {name}" for name, operation in outcome.completed]
    operations += [f"repair {name} in a second apply" for name in sorted(record.repaired)]
    summary = f"  {label}: {', '.join(operations) or 'nothing'}{'' if outcome.ok else ' (failed)'}"
    return [summary, indent(outcome.diagnostics.strip(), "    | ")] if outcome.diagnostics else [summary]


def fill_caches(session: Session, sequence: Sequence, *, use_cache: bool = True) -> Verdict:
    """Run the oracles for the episodes that `judge` is likely to need."""
    verdict = Verdict(sequence)
    if sequence.suite is Suite.GO_BRIDGE:
        go_bridge.run_sequence(session, sequence, reuse=use_cache)
        return verdict

    expected = _expected(session, verdict, use_cache=use_cache)
    for episode in sequence.episodes():
        if episode.stop <= len(expected) and go_bridge.is_needed(sequence, episode, expected):
            go_bridge.run(session, sequence, episode, reuse=use_cache)
    return verdict


def judge(session: Session, sequence: Sequence, *, use_cache: bool = True) -> Verdict:
    compare = _compare_steps if sequence.suite is Suite.GO_BRIDGE else _compare_results
    verdict = compare(session, sequence, use_cache=use_cache)

    actual = [records["denobridge"] for records in verdict.records]
    for index in range(len(actual)):
        for name, detail in writes.unannounced(sequence, actual[: index + 1]):
            verdict.add_error(index, Difference(Kind.WRITE, name, detail))
    return verdict


def _compare_steps(session: Session, sequence: Sequence, *, use_cache: bool) -> Verdict:
    """Compare the order `go-bridge` with the Go bridge, up to the first step that differs."""
    verdict = Verdict(sequence)
    expected = go_bridge.run_sequence(session, sequence, reuse=use_cache)
    actual = execute(session, sequence, GoBridgeOrder)

    pairs: list[same_steps.Pair] = []
    for index, (step, reference, record) in enumerate(zip(sequence.steps, expected, actual, strict=False)):
        verdict.records.append({"Go bridge": reference, "denobridge": record})
        pair = same_steps.Pair(step, reference, record, tuple(pairs))
        pairs.append(pair)

        found = list(same_steps.differences(pair))
        for difference in found:
            if rule := same_steps.explain(difference, pair):
                verdict.explained[rule] = 1
            else:
                verdict.add_error(index, difference)

        if found:
            break
    return verdict


def _compare_results(session: Session, sequence: Sequence, *, use_cache: bool) -> Verdict:
    """Compare the default order with both oracles."""
    verdict = Verdict(sequence)
    expected = _expected(session, verdict, use_cache=use_cache)
    actual = [record for _, record in zip(expected, execute(session, sequence, Pulumi), strict=False)]
    go_records: dict[int, Record] = {}
    go_differences: list[tuple[int, Difference]] = []
    for episode in sequence.episodes():
        if episode.stop > len(expected) or not go_bridge.is_needed(sequence, episode, actual):
            continue
        records = go_bridge.run(session, sequence, episode, reuse=use_cache)
        go_records.update(zip(episode, records[1:], strict=False))
        verdict.go_bridge_episodes += 1
        if go_bridge.is_reference(records, expected[episode.start : episode.stop]):
            verdict.go_bridge_references += 1
            found = go_bridge.differences(records, actual[episode.start - 1 : episode.stop])
            go_differences += [(episode[offset], difference) for offset, difference in found]
    result = None
    for index, (step, terraform, pulumi) in enumerate(zip(sequence.steps, expected, actual, strict=False)):
        result = StepResult(step, terraform, pulumi, result, go_records.get(index), sequence.contained)
        _add(verdict, result, [*differences(result), *(found for at, found in go_differences if at == index)])
    return verdict


def _expected(session: Session, verdict: Verdict, *, use_cache: bool) -> list[Record]:
    """Terraform's records, up to its first unexpected failure."""
    expected = oracle_records(session, verdict.sequence, Terraform, reuse=use_cache)
    for index, (step, record) in enumerate(zip(verdict.sequence.steps, expected, strict=False)):
        if record.failed_unexpectedly(step):
            verdict.cut_short = record.outcome.diagnostics
            if index == 0:
                verdict.unexplained.append(f"Terraform cannot create the scenario: {verdict.cut_short}")
            return expected[:index]
    return expected


def _add(verdict: Verdict, result: StepResult, found: list[Difference]) -> None:
    index = len(verdict.records)
    records = {"Terraform": result.terraform, "Go bridge": result.go_bridge, "denobridge": result.pulumi}
    verdict.records.append({tool: record for tool, record in records.items() if record})

    explained = set()
    for difference in found:
        if rule := explain(difference, result):
            explained.add(rule)
        else:
            verdict.add_error(index, difference)
    verdict.explained.update(explained)
