"""The steps that both tools run."""

from dataclasses import dataclass

from harness.config import Config
from harness.faults import Fault

# The name of an object that no stack manages.
TAKEN_NAME = "@-taken"


@dataclass(frozen=True)
class Step:
    changes: tuple[str, ...]
    # `None` destroys the stack.
    config: Config | None
    # A resource type and one of its probe's kinds of drift, applied before the step.
    drift: tuple[str, str] | None = None
    fault: Fault | None = None
    # A resource type of which an object called `TAKEN_NAME` is created before the step.
    conflict: str | None = None

    @property
    def may_fail(self) -> bool:
        return bool(self.fault or self.conflict)

    def describe(self) -> list[str]:
        drift = [f"drift: {' '.join(self.drift)}"] if self.drift else []
        fault = [f"fault: {self.fault}"] if self.fault else []
        return [*drift, *self.changes, *fault]


@dataclass(frozen=True)
class Sequence:
    seed: int
    scenario: str
    steps: tuple[Step, ...]

    @property
    def names_by_type(self) -> dict[str, str]:
        return {resource.type: name for step in self.steps for name, resource in (step.config or {}).items()}

    def describe(self) -> str:
        steps = (f"  {number}. " + "\n     ".join(step.describe()) for number, step in enumerate(self.steps, 1))
        return "\n".join([f"seed {self.seed} ({self.scenario})", *steps])
