"""Turns a seed into a sequence of edits with trouble between them."""

from dataclasses import dataclass, replace
from enum import StrEnum
from random import Random

from differential import choices
from differential.trouble.scenarios import AWS, KUBERNETES, POSTGRESQL, RESOURCE, REST, Scenario, Trouble
from harness.config import Config, Resource
from harness.faults import Interrupt


class Tool(StrEnum):
    TERRAFORM = "Terraform"
    PULUMI = "Pulumi"


# Consecutive seeds cycle through this list. Terraform runs a bridged provider without denobridge.
ROTATION = (
    (AWS, Tool.PULUMI),
    (POSTGRESQL, Tool.PULUMI),
    (RESOURCE, Tool.PULUMI),
    (REST, Tool.TERRAFORM),
    (KUBERNETES, Tool.PULUMI),
    (REST, Tool.PULUMI),
    (RESOURCE, Tool.TERRAFORM),
    (KUBERNETES, Tool.PULUMI),
    (REST, Tool.TERRAFORM),
    (REST, Tool.PULUMI),
)


@dataclass(frozen=True)
class Step:
    changes: tuple[str, ...]
    config: Config
    # A direct change happens just before the step. A further resource is new in the step's configuration.
    troubles: tuple[Trouble, ...] = ()
    interrupt: Interrupt | None = None

    def describe(self) -> str:
        troubles = [f"{trouble.target}: {trouble.description}" for trouble in self.troubles]
        interrupt = [f"Ctrl-C during a write of {self.interrupt.delay_seconds}s"] if self.interrupt else []
        return "; ".join([*troubles, *self.changes, *interrupt])


@dataclass(frozen=True)
class Sequence:
    seed: int
    scenario: Scenario
    tool: Tool
    steps: tuple[Step, ...]

    @property
    def title(self) -> str:
        return f"seed {self.seed} ({self.scenario.name} under {self.tool})"

    def describe(self) -> str:
        steps = (f"  {number}. {step.describe()}" for number, step in enumerate(self.steps, 1))
        return "\n".join([self.title, *steps])


def generate(seed: int) -> Sequence:
    rng = Random(seed)
    scenario, tool = ROTATION[seed % len(ROTATION)]
    steps = _edits(rng, scenario)

    # A create has the most to lose, so it gets half of the interrupts.
    index = rng.choice([0, rng.randrange(1, len(steps))])

    # The write returns before or after the two seconds that a cancelled create gets without a terminal.
    interrupt = Interrupt(delay_seconds=rng.choice([1, 3]))
    steps[index : index + 1] = [replace(steps[index], interrupt=interrupt), Step(("retry",), steps[index].config)]

    return Sequence(seed, scenario, tool, (*steps, Step(("no edit",), steps[-1].config)))


def _edits(rng: Random, scenario: Scenario) -> list[Step]:
    """Create the resources. Then edit an object after each trouble that it meets."""
    editable = dict(choices.find({name: item.attributes for name, item in scenario.resources.items()}, ()))
    values = {path: choice.initial(rng) for path, choice in editable.items()}
    writers: Config = {}

    def config() -> Config:
        return writers | {
            name: replace(item, attributes=choices.fill(item.attributes, (name,), values))
            for name, item in scenario.resources.items()
        }

    steps = [Step(tuple(f"create {name}: {item.attributes}" for name, item in config().items()), config())]

    for trouble in rng.sample(scenario.troubles, rng.randint(2, min(3, len(scenario.troubles)))):
        # Another resource must have written before the edit, so the previous step creates it.
        is_direct = not isinstance(trouble.cause, Resource)
        if isinstance(trouble.cause, Resource):
            writers[f"writer{len(writers)}"] = trouble.cause
            steps[-1] = replace(steps[-1], config=config(), troubles=(*steps[-1].troubles, trouble))

        path = rng.choice([path for path in editable if path[0] == trouble.target])
        previous, values[path] = values[path], editable[path].edit(rng, values[path])
        change = f"{'.'.join(map(str, path))}: {previous!r} -> {values[path]!r}"
        steps.append(Step((change,), config(), (trouble,) if is_direct else ()))

    return steps
