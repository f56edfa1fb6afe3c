"""Judges one sequence."""

from collections import Counter
from dataclasses import dataclass, field
from textwrap import indent

from differential.cache import terraform_records
from differential.compare import StepResult, differences
from differential.execute import execute
from differential.rules import explain
from differential.sequence import Sequence
from harness.pulumi import Pulumi
from harness.session import Session


@dataclass
class Verdict:
    sequence: Sequence
    results: list[StepResult] = field(default_factory=list)
    explained: Counter[str] = field(default_factory=Counter)
    unexplained: list[str] = field(default_factory=list)
    # Terraform's error, if it failed without an injected cause. The steps from there on have no reference.
    cut_short: str | None = None

    def report(self) -> str:
        lines = [self.sequence.describe()]
        for number, result in enumerate(self.results, 1):
            for tool, outcome in (("Terraform", result.terraform.outcome), ("Pulumi", result.pulumi.outcome)):
                completed = ", ".join(f"{operation} {name}" for name, operation in outcome.completed) or "nothing"
                lines.append(f"  step {number}, {tool}: {completed}{'' if outcome.ok else ' (failed)'}")
                if outcome.diagnostics:
                    lines.append(indent(outcome.diagnostics.strip(), "    | "))
        lines += [f"  error: {difference}" for difference in self.unexplained]
        lines.append(f"  hint: rerun with `cargo xtask differential {self.sequence.seed}`")
        return "\n".join(lines)


def judge(session: Session, sequence: Sequence, *, use_cache: bool = True) -> Verdict:
    """Compare the tools step by step, up to the first step with an unexplained difference."""
    verdict = Verdict(sequence)
    expected = terraform_records(session, sequence, reuse=use_cache)
    if not expected[-1].outcome.ok:
        verdict.cut_short = expected.pop().outcome.diagnostics
        if not expected:
            verdict.unexplained.append(f"Terraform cannot create the scenario: {verdict.cut_short}")
    result = None
    for step, terraform, pulumi in zip(sequence.steps, expected, execute(session, sequence, Pulumi), strict=False):
        result = StepResult(step, terraform, pulumi, previous=result)
        verdict.results.append(result)
        explained = set()
        for difference in differences(result):
            if rule := explain(difference, result):
                explained.add(rule)
            else:
                location = f"step {len(verdict.results)}, {difference.resource}"
                verdict.unexplained.append(f"{location}: {difference.kind.value}: {difference.detail}")
        verdict.explained.update(explained)
        if verdict.unexplained:
            break
    return verdict
