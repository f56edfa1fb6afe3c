"""The steps that every tool runs."""

from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any

from harness.config import NO_FLAGS, Config, Flags
from harness.faults import Fault

# The name of an object that no stack manages.
TAKEN_NAME = "@-taken"


class Suite(StrEnum):
    """A family of sequences. Each suite has its own seeds."""

    # Edits of the program, with flags and injected failures.
    EDITS = "edits"
    # Drift without a refresh, upgrades without an edit, and `--replace`.
    MAINTENANCE = "maintenance"
    # Steps of both kinds in the replacement order `go-bridge`.
    GO_BRIDGE = "go-bridge"
    # Updates in place, with ignored drift, a new ID or new provider settings.
    UPDATES = "updates"


@dataclass(frozen=True)
class Environment:
    """Everything outside the program that can change between steps."""

    # The settings of the default providers.
    settings: dict[str, dict[str, Any]] = field(default_factory=dict)
    expired_credentials: tuple[str, ...] = ()
    # How often the providers have been upgraded.
    upgrades: int = 0


@dataclass(frozen=True)
class Step:
    changes: tuple[str, ...]
    # `None` destroys the stack.
    config: Config | None
    environment: Environment = field(default_factory=Environment)
    flags: Flags = NO_FLAGS
    # A resource type and one of its probe's kinds of drift, applied before the step.
    drift: tuple[str, str] | None = None
    fault: Fault | None = None
    # A resource type of which an object called `TAKEN_NAME` is created before the step.
    conflict: str | None = None
    # Whether the step may replace a protected resource.
    protected: bool = False
    # Whether the step may leave work for the next one, although it succeeds.
    partial: bool = False
    preview: bool = True
    # Whether Pulumi refreshes the stack first. Terraform always does, except in a step with `unnoticed_drift`.
    refresh: bool = False
    # Whether `ignoreChanges` covers the drift, so that it must survive without a refresh.
    ignores_drift: bool = False
    # The attributes to clear in the state before the step, by resource type.
    cleared: dict[str, tuple[str, ...]] = field(default_factory=dict)

    @property
    def unnoticed_drift(self) -> bool:
        return bool(self.drift) and not (self.refresh or self.ignores_drift)

    @property
    def may_be_refused(self) -> bool:
        """Whether the step can fail for a reason that is the same under every tool."""
        return bool(self.conflict or self.protected)

    @property
    def may_fail(self) -> bool:
        return bool(self.fault or self.may_be_refused)

    def describe(self) -> list[str]:
        drift = [f"drift: {' '.join(self.drift)}"] if self.drift else []
        flags = [f"flag: {name} {value}" for name, value in vars(self.flags).items() if value]
        fault = [f"fault: {self.fault}"] if self.fault else []
        cleared = [f"state of {name} lacks {', '.join(attributes)}" for name, attributes in self.cleared.items()]
        refresh = ["refresh"] if self.refresh else []
        return [*drift, *cleared, *refresh, *self.changes, *flags, *fault]


@dataclass(frozen=True)
class Sequence:
    seed: int
    scenario: str
    steps: tuple[Step, ...]
    # The dependents that the server removes together with their parent, each with the name of that parent.
    contained: dict[str, str] = field(default_factory=dict)
    # Whether a deletion can remove the object of another resource. Terraform then needs a second apply.
    has_side_effects: bool = False
    suite: Suite = Suite.EDITS

    @property
    def names_by_type(self) -> dict[str, list[str]]:
        types = {name: item.type for step in self.steps for name, item in (step.config or {}).items()}
        return {kind: [name for name in types if types[name] == kind] for kind in types.values() if "_" in kind}

    def owner(self, resource_type: str, object_name: str) -> str:
        """The first resource of the type, unless the first word of a later one's name occurs in the object's name."""
        first, *others = self.names_by_type[resource_type]
        return next((name for name in others if name.partition("_")[0] in object_name), first)

    def episodes(self) -> list[range]:
        """The indices of the steps, grouped so that a step that may not finish stays with its recovery step."""
        ends = [index + 1 for index, step in enumerate(self.steps) if not (step.may_fail or step.partial)]
        return [range(start, end) for start, end in zip([0, *ends], ends, strict=False)]

    def describe(self) -> str:
        steps = (f"  {number}. " + "\n     ".join(step.describe()) for number, step in enumerate(self.steps, 1))
        return "\n".join([f"seed {self.seed} ({self.scenario})", *steps])
