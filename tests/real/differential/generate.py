"""Turns a seed into a sequence."""

import itertools
from collections.abc import Iterator
from random import Random
from typing import Any

from differential import choices
from differential.choices import Key, Name, Path
from differential.probes import PROBES
from differential.scenarios import SCENARIOS, Scenario, dependents
from differential.sequence import TAKEN_NAME, Sequence, Step
from harness.config import UNKNOWN_SOURCE, Config, Resource, Unknown, dependencies, provider_of
from harness.faults import Fault, Interrupt, Reject

# Steps before the final destroy. Recovery from a failure in the last one adds another.
_LENGTH = 4
_DESTROY = Step(("destroy",), None)


def generate(seed: int) -> Sequence:
    rng = Random(seed)
    [scenario] = rng.choices(SCENARIOS, [scenario.weight for scenario in SCENARIOS])
    return Sequence(seed, scenario.name, _Generator(rng, scenario).steps())


class _Generator:
    def __init__(self, rng: Random, scenario: Scenario) -> None:
        self._rng = rng
        self._templates = dict(scenario.resources)
        types = {template.type for template in self._templates.values()}
        self._has_server = any(provider_of(name) not in ("local", "random") for name in types)
        if self._chance(50):
            self._templates["dependent"] = rng.choice([r for r in dependents(scenario.export) if r.type not in types])
        self._choices = {
            path: choice
            for name, template in self._templates.items()
            for path, choice in choices.find(template.attributes, (name,))
        }
        self._values = {path: choice.initial(rng) for path, choice in self._choices.items()}
        self._removed: set[str] = set()
        self._sources = (f"unknown{number}" for number in itertools.count(1))

    def steps(self) -> tuple[Step, ...]:
        steps = list(self._create())
        episodes = {self._edits: 5, self._drift: 2, self._add_or_remove: 1, self._failure: 5 * self._has_server}
        while len(steps) < _LENGTH and steps[-1] is not _DESTROY:
            [episode] = self._rng.choices(list(episodes), list(episodes.values()))
            steps += episode()
        return (*steps,) if steps[-1] is _DESTROY else (*steps, _DESTROY)

    def _create(self) -> Iterator[Step]:
        config = self._config()
        changes = tuple(f"create {name}: {item.type} {item.attributes}" for name, item in config.items())
        fault = self._fault(max_writes=2) if self._has_server and self._chance(20) else None
        yield Step(changes, config, fault=fault)
        if fault:
            yield _DESTROY if self._chance(25) else Step(("retry",), config)

    def _edits(self) -> Iterator[Step]:
        changes = tuple(self._edit(path) for path in self._paths(self._rng.randint(1, 4)))
        yield Step(changes, self._config())

    def _drift(self) -> Iterator[Step]:
        types = [item.type for item in self._config().values() if item.type in PROBES]
        if drifts := [(name, kind) for name in types for kind in PROBES[name].drift]:
            changes = tuple(self._edit(path) for path in self._paths(self._rng.randint(0, 1)))
            yield Step(changes, self._config(), drift=self._rng.choice(drifts))

    def _add_or_remove(self) -> Iterator[Step]:
        yield Step((self._toggle(self._leaves()),), self._config())

    def _failure(self) -> Iterator[Step]:
        before = dict(self._values), set(self._removed)
        [path] = self._paths(1)
        resource_type = self._templates[str(path[0])].type
        recoveries = ["revert", "destroy"]
        if isinstance(self._choices[path], Name) and PROBES[resource_type].create and self._chance(50):
            yield Step((self._set(path, TAKEN_NAME),), self._config(), conflict=resource_type)
        else:
            leaves = [name for name in self._leaves() if name != "dependent"]  # That one sends no requests.
            change = self._toggle(leaves) if leaves and self._chance(15) else self._edit(path)
            # Most updates are a single request, so a fault after the first write would not trigger.
            several_writes = isinstance(self._choices[path], Key) or resource_type == "postgresql_role"
            yield Step((change,), self._config(), fault=self._fault(max_writes=int(several_writes)))
            recoveries += ["retry", "retry"]
        recovery = self._rng.choice(recoveries)
        if recovery == "revert":
            self._values, self._removed = before
        yield _DESTROY if recovery == "destroy" else Step((recovery,), self._config())

    def _fault(self, max_writes: int) -> Fault:
        after_writes = self._rng.randint(0, max_writes)
        if self._chance(25):
            return Interrupt(after_writes, delay_seconds=self._rng.choice([3, 12]))
        return Reject(after_writes, outage=self._chance(35))

    def _leaves(self) -> list[str]:
        referenced = set().union(*map(dependencies, self._templates.values()))
        return [name for name in self._templates if name not in referenced]

    def _toggle(self, leaves: list[str]) -> str:
        """Restore the removed resource, or remove one of `leaves`."""
        name = self._rng.choice(sorted(self._removed) or leaves)
        self._removed ^= {name}
        return f"remove {name}" if name in self._removed else f"add {name}"

    def _paths(self, count: int) -> list[Path]:
        paths = [path for path in self._choices if path[0] not in self._removed]
        weights = [2 if isinstance(self._choices[path], Key) else 1 for path in paths]
        return list(dict.fromkeys(self._rng.choices(paths, weights, k=count)))

    def _edit(self, path: Path) -> str:
        current = self._values[path]
        current = current.value if isinstance(current, Unknown) else current
        value = self._choices[path].edit(self._rng, current)
        # With SDKv2, Terraform itself can fail to apply an unknown entry in a new map.
        new_map_entry = current is None and len(path) > 2
        if value is not None and self._chance(15) and not new_map_entry:
            unchanged = current is not None and self._chance(25)
            value = Unknown(current if unchanged else value, next(self._sources))
        return self._set(path, value)

    def _set(self, path: Path, value: Any) -> str:
        change = f"{'.'.join(map(str, path))}: {self._values[path]!r} -> {value!r}"
        self._values[path] = value
        return change

    def _config(self) -> Config:
        sources = {value.source: UNKNOWN_SOURCE for value in self._values.values() if isinstance(value, Unknown)}
        return sources | {
            name: Resource(template.type, choices.fill(template.attributes, (name,), self._values))
            for name, template in self._templates.items()
            if name not in self._removed
        }

    def _chance(self, percent: int) -> bool:
        return self._rng.randrange(100) < percent
