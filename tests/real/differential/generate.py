"""Turns a seed into a sequence."""

import itertools
from collections.abc import Callable, Iterator
from functools import cache
from random import Random
from typing import Any

from differential.choices import Key, Name, Path
from differential.probes import PROBES
from differential.program import CREDENTIAL_SETTINGS, Program, ancestors
from differential.scenarios import NEWER_ATTRIBUTES, SCENARIOS, UPDATES, Scenario, weight
from differential.sequence import TAKEN_NAME, Sequence, Step, Suite
from differential.variants import DEPENDENT, chance, vary, with_explicit_orders, with_order
from harness.config import Flags, Unknown, provider_of
from harness.faults import Fault, Interrupt, Reject

# Steps before the final destroy. Recovery from the last one adds another.
_LENGTH = 4
# Sequences that run entirely under both bridges are shorter, which covers more programs in the same time.
_GO_BRIDGE_LENGTHS = (2, 2, 3)

# Generates the steps of one episode, or none if the episode does not apply to the program.
_Episode = Callable[[], Iterator[Step]]


def generate(seed: int, suite: Suite = Suite.EDITS) -> Sequence:
    rng = Random(seed)
    if suite is Suite.UPDATES:
        steps = _Generator(rng, UPDATES, suite, expiring_credentials=False).update_steps()
        return Sequence(seed, UPDATES.name, steps, suite=suite)

    rotation = _rotation(suite)
    scenario = rotation[seed % len(rotation)]

    has_credentials = suite is Suite.EDITS and bool(scenario.providers & CREDENTIAL_SETTINGS.keys())
    # Only the AWS provider uses its credentials as soon as it starts.
    expiring = has_credentials and chance(rng, 100 if scenario.settings else 30)
    scenario = vary(rng, scenario, expiring_credentials=expiring)
    if suite is Suite.GO_BRIDGE:
        scenario = with_explicit_orders(rng, scenario)

    steps = _Generator(rng, scenario, suite, expiring_credentials=expiring).steps()
    has_side_effects = bool(scenario.contained or scenario.resource_list)
    return Sequence(seed, scenario.name, steps, scenario.contained, has_side_effects, suite)


@cache
def _rotation(suite: Suite) -> list[Scenario]:
    """Consecutive seeds cycle through this list, so that each scenario gets its exact share."""
    rotation = [scenario for scenario in SCENARIOS for _ in range(weight(scenario, suite))]
    Random(0).shuffle(rotation)
    return rotation


class _Generator:
    def __init__(self, rng: Random, scenario: Scenario, suite: Suite, *, expiring_credentials: bool) -> None:
        self._rng = rng
        self._scenario = scenario
        self._suite = suite
        self._program = Program(rng, scenario)
        self._expiring_credentials = expiring_credentials
        self._has_server = bool(scenario.providers - {"local", "random"})
        self._sources = (f"unknown{number}" for number in itertools.count(1))

    def steps(self) -> tuple[Step, ...]:
        may_protect = bool(self._program.templates) and self._suite is not Suite.MAINTENANCE
        protects = may_protect and self._chance(20 if self._scenario.contained else 8)
        steps = list(self._protection() if protects else self._create(may_fail=self._suite is Suite.EDITS))

        episodes = self._episode_weights()
        length = self._rng.choice(_GO_BRIDGE_LENGTHS) if self._suite is Suite.GO_BRIDGE else _LENGTH
        while len(steps) < length and steps[-1].config is not None:
            [episode] = self._rng.choices(list(episodes), list(episodes.values()))
            steps += episode()

        # The engine chooses the steps of a destroy without the bridge.
        if steps[-1].config is not None and self._suite is not Suite.GO_BRIDGE:
            steps.append(self._destroy())
        return tuple(steps)

    def update_steps(self) -> tuple[Step, ...]:
        """Run each episode of the suite `updates` once, in a random order."""
        episodes = [self._ignored_drift, self._new_id, self._new_setting]
        self._rng.shuffle(episodes)

        steps = list(self._create(may_fail=False))
        for episode in episodes:
            steps += episode()
        return (*steps, self._destroy())

    def _ignored_drift(self) -> Iterator[Step]:
        path = ("role", self._rng.choice(["login", "search_path"]))
        yield self._step(self._edit(path, unknown=False), drift=("postgresql_role", "extended"), ignores_drift=True)

    def _new_id(self) -> Iterator[Step]:
        """Under both tools, the dependent only gets the new ID after a refresh."""
        yield self._step(self._edit(("role", "name"), unknown=False), partial=True)
        yield self._step("finish", refresh=True)

    def _new_setting(self) -> Iterator[Step]:
        """A new provider setting must not undo drift."""
        change = self._edit(("providers", "postgresql", "connect_timeout"))
        yield self._step(change, drift=("postgresql_role", "modified"), partial=True)
        yield self._step("finish", refresh=True)

    def _episode_weights(self) -> dict[_Episode, int]:
        edits: dict[_Episode, int] = {self._replacement: 18, self._edits: 7, self._drift: 3, self._add_or_remove: 2}
        upgrades = 8 if self._newer_attributes() else 2

        match self._suite:
            case Suite.EDITS | Suite.UPDATES:
                return edits | {self._failure: 8 * self._has_server, self._conflict: 5}
            case Suite.MAINTENANCE:
                return {self._unnoticed_drift: 9, self._upgrade: upgrades, self._forced_replacement: 6}
            case Suite.GO_BRIDGE:
                # An injected failure would stop each bridge at a different operation.
                return edits | {
                    self._conflict: 2,
                    self._unnoticed_drift: 3,
                    self._upgrade: upgrades,
                    self._forced_replacement: 4,
                }

    def _step(self, *changes: str, **details: Any) -> Step:
        # A refresh runs with the stored credentials, so they must still be valid in a step with drift.
        if self._expiring_credentials and not details.get("drift"):
            self._program.renew_credentials()
            changes += ("new credentials",)
        return Step(changes, self._program.config(), self._program.environment(), **details)

    def _destroy(self) -> Step:
        return Step(("destroy",), None, self._program.environment(), preview=False)

    def _create(self, *, may_fail: bool = True) -> Iterator[Step]:
        config = self._program.config()
        changes = []
        for name, item in config.items():
            options = item.pulumi_options | ({"provider": item.provider} if item.provider else {})
            changes.append(f"create {name}: {item.type} {item.attributes} {options or ''}".rstrip())
        fault = self._fault((0, 1, 2)) if may_fail and self._has_server and self._chance(12) else None
        # The first preview is mostly trivial, unless a provider's settings are unknown in it.
        preview = any(item.is_provider for item in config.values()) or self._chance(20) or bool(fault)
        yield self._step(*changes, fault=fault, flags=self._failure_flags() if fault else Flags(), preview=preview)
        if fault:
            yield self._destroy() if self._chance(25) else self._step("retry")

    def _protection(self) -> Iterator[Step]:
        """Create the stack with a protected resource, then try to replace that resource or one of its parents."""
        program = self._program
        config = program.config()
        name = self._rng.choice(list(self._scenario.contained or program.leaves()))
        program.protected = name
        yield from self._create(may_fail=False)
        before = dict(program.values)
        keys = [path for path in self._keys() if path[0] in ancestors(config, name)] or self._keys()
        yield self._step(self._edit(self._rng.choice(keys)), protected=True)
        program.values, program.protected = before, None
        yield self._step("revert", f"unprotect {name}")

    def _replacement(self) -> Iterator[Step]:
        """Replace or rename a resource, usually with one of Pulumi's flags or options."""
        program = self._program
        keys = self._keys()
        if not keys:
            return
        preferred = (*self._scenario.contained.values(), self._scenario.overwrites, "suffix")
        [path] = self._rng.choices(keys, [3 if path[0] in preferred else 1 for path in keys])
        change = self._edit(path, unknown=False)
        config, edited = program.config(), str(path[0])
        resources = [name for name, item in config.items() if not item.is_provider]
        affected = [name for name in resources if edited in ancestors(config, name)]
        leaves = [name for name in affected if name != edited and name in program.leaves()]
        variants = {
            "plain": 3,
            "alias": 4,
            "plan": 2,
            # After an upgrade, the engine deletes old objects with the previous provider and its stored credentials.
            "upgrade": 0 if self._expiring_credentials else 2,
            "target": 3 * bool(leaves),
            "exclude": 3 * bool(leaves),
        }
        match self._rng.choices(list(variants), list(variants.values())):
            case ["alias"]:
                candidates = [name for name in affected if name in (*self._scenario.contained, edited)] or resources
                renamed = self._rng.choice(affected if affected and self._chance(25) else candidates)
                program.renames[renamed] += 1
                yield self._step(change, f"rename {renamed} with an alias")
            case ["upgrade"]:
                program.upgrades += 1
                yield self._step(change, "upgrade the providers")
            case ["plan"]:
                # A saved plan cannot include the repair of a side effect.
                partial = bool(self._scenario.contained)
                yield self._step(change, flags=Flags(saved_plan=True), partial=partial)
                if partial:
                    yield self._step("finish")
            case ["target"]:
                target = tuple(name for name in resources if name in ancestors(config, edited))
                yield self._step(change, flags=Flags(target=target), partial=True)
                yield self._step("finish")
            case ["exclude"]:
                yield self._step(change, flags=Flags(exclude=(self._rng.choice(leaves),)), partial=True)
                yield self._step("finish")
            case _:
                yield self._step(change)

    def _edits(self) -> Iterator[Step]:
        yield self._step(*(self._edit(path) for path in self._paths(self._rng.randint(1, 4))))

    def _drift(self) -> Iterator[Step]:
        types = [item.type for item in self._program.config().values() if item.type in PROBES]
        if drifts := [(name, kind) for name in types for kind in PROBES[name].drift]:
            changes = [self._edit(path) for path in self._paths(self._rng.randint(0, 1))]
            yield self._step(*changes, drift=self._rng.choice(drifts), refresh=True)

    def _unnoticed_drift(self) -> Iterator[Step]:
        """Edit or replace one resource while another has drifted, and refresh only in the next step."""
        keys = self._keys()
        path = self._rng.choice(keys if keys and self._chance(75) else self._editable())
        drifts = list(self._drifts_beside(str(path[0])))
        if not drifts:
            return

        yield self._step(self._edit(path, unknown=False), drift=self._rng.choice(drifts), partial=True)
        yield self._step("finish", refresh=True)

    def _drifts_beside(self, edited: str) -> Iterator[tuple[str, str]]:
        """The kinds of drift in other resources that cannot make the edit fail."""
        config = self._program.config()
        affected = [name for name in config if edited in ancestors(config, name)]
        # The edit does not reach the dependents if the edited resource keeps its name.
        if edited in config and self._has_fixed_name(edited):
            affected = [edited]
        needed = {config[ancestor].type for name in affected for ancestor in ancestors(config, name)}

        for name, item in config.items():
            if name != edited and item.type in PROBES:
                kinds = PROBES[item.type].drift
                yield from ((item.type, kind) for kind in kinds if kind != "deleted" or item.type not in needed)

    def _has_fixed_name(self, name: str) -> bool:
        attributes = self._program.templates[name].attributes
        return isinstance(attributes.get("name") or attributes.get("path"), str)

    def _upgrade(self) -> Iterator[Step]:
        """Upgrade the providers without editing the program."""
        self._program.upgrades += 1
        yield self._step("upgrade the providers", cleared=self._newer_attributes() if self._chance(80) else {})

    def _newer_attributes(self) -> dict[str, tuple[str, ...]]:
        types = [item.type for item in self._program.config().values()]
        return {name: NEWER_ATTRIBUTES[name] for name in types if name in NEWER_ATTRIBUTES}

    def _forced_replacement(self) -> Iterator[Step]:
        program = self._program
        name = self._rng.choice([name for name, item in program.config().items() if not item.is_provider])

        changes = []
        if name in program.templates and self._chance(50):
            program.templates = with_order(program.templates, name, delete_first=True)
            changes.append(f"set deleteBeforeReplace on {name}")

        # Without the option, the engine creates first, although the old object has the same name.
        item = program.config()[name]
        may_collide = provider_of(item.type) != "random" and not item.pulumi_options.get("deleteBeforeReplace")
        yield self._step(*changes, flags=Flags(replace=(name,)), partial=may_collide)
        if may_collide:
            yield self._step("finish")

    def _add_or_remove(self) -> Iterator[Step]:
        if leaves := self._program.leaves():
            yield self._step(self._toggle(leaves))

    def _failure(self) -> Iterator[Step]:
        program = self._program
        before = dict(program.values), set(program.removed)
        [path] = self._paths(1)
        leaves = [name for name in program.leaves() if name != DEPENDENT]  # That one sends no requests.
        change = self._toggle(leaves) if leaves and self._chance(15) else self._edit(path)
        # Most updates are a single request, so a fault after the first write would not trigger.
        several_writes = isinstance(program.choices[path], Key) or self._type(path) == "postgresql_role"
        after_writes: tuple[int, ...] = (0, 1) if several_writes else (0,)
        if several_writes and self._scenario.contained:
            # Also fail after the parent's replacement. Failing after one write locks Terraform out of a database.
            after_writes = (0, 2, 3)
        yield self._step(change, fault=self._fault(after_writes), flags=self._failure_flags())
        yield self._recover(self._rng.choice(["retry", "retry", "revert", "destroy"]), before)

    def _conflict(self) -> Iterator[Step]:
        program = self._program
        before = dict(program.values), set(program.removed)
        names = [path for path in self._keys() if isinstance(program.choices[path], Name)]
        if paths := [path for path in names if PROBES[self._type(path)].create]:
            path = self._rng.choice(paths)
            yield self._step(
                program.set_value(path, TAKEN_NAME), conflict=self._type(path), flags=self._failure_flags()
            )
            yield self._recover(self._rng.choice(["revert", "revert", "destroy"]), before)

    def _recover(self, recovery: str, before: tuple[dict[Path, Any], set[str]]) -> Step:
        if recovery == "revert":
            self._program.values, self._program.removed = before
        return self._destroy() if recovery == "destroy" else self._step(recovery)

    def _type(self, path: Path) -> str:
        template = self._program.templates.get(str(path[0]))
        return template.type if template else ""

    def _failure_flags(self) -> Flags:
        return Flags(continue_on_error=self._chance(35))

    def _fault(self, options: tuple[int, ...]) -> Fault:
        after_writes = self._rng.choice(options)
        if self._chance(25):
            return Interrupt(after_writes, delay_seconds=self._rng.choice([3, 12]))
        return Reject(after_writes, outage=self._chance(35))

    def _toggle(self, leaves: list[str]) -> str:
        """Restore the removed resource, or remove one of `leaves`."""
        removed = self._program.removed
        name = self._rng.choice(sorted(removed) or leaves)
        removed ^= {name}
        return f"remove {name}" if name in removed else f"add {name}"

    def _editable(self) -> list[Path]:
        return [path for path in self._program.choices if path[0] not in self._program.removed]

    def _keys(self) -> list[Path]:
        return [path for path in self._editable() if isinstance(self._program.choices[path], Key)]

    def _paths(self, count: int) -> list[Path]:
        paths, keys = self._editable(), self._keys()
        return list(dict.fromkeys(self._rng.choices(paths, [2 if path in keys else 1 for path in paths], k=count)))

    def _edit(self, path: Path, *, unknown: bool = True) -> str:
        program = self._program
        current = program.values[path]
        current = current.value if isinstance(current, Unknown) else current
        value = program.choices[path].edit(self._rng, current)
        # With SDKv2, Terraform itself can fail to apply an unknown entry in a new map.
        new_map_entry = current is None and len(path) > 2
        if unknown and path[0] in program.templates and value is not None and self._chance(20) and not new_map_entry:
            unchanged = current is not None and self._chance(25)
            value = Unknown(current if unchanged else value, next(self._sources))
        return program.set_value(path, value)

    def _chance(self, percent: int) -> bool:
        return chance(self._rng, percent)
