"""For generated schemas and servers: plans settle, exactly the marked attributes replace, and destroy succeeds.

Each seed is one resource type with several instances. `SCHEMA_SEEDS=100-199` or `SCHEMA_SEEDS=7` selects other seeds.
"""

import json
import os
import re
import shutil
from pathlib import Path
from random import Random

import pytest

from scripts import changes, generate
from scripts.changes import Change
from scripts.host import Instance, Output

# 45 removes a configured field of a stable object. 74 has a typed null next to an unknown in a dynamic attribute.
DEFAULT_SEEDS = [45, 46, 47, 74]
SEEDS_PER_PACKAGE = 10
SERVER = Path(__file__).with_name("server.ts")
GENERATED = re.compile(r"generated-[0-9a-f-]+")
EDITS = {"Unmarked": "update", "Marked": "replace", "Equivalent": None}

SCRIPT = """\
import {{ ZodResourceProvider }} from "@denobridge/script-sdk";
import {{ z }} from "zod";
import * as s from "./_server.ts";
const Props = {schema.zod}.extend({{ label: z.string(), note: z.string(), {write_only} }});
const State = z.object({{ serial: z.string().meta({{ "x-stable": true }}), revision: z.int() }});
export default new ZodResourceProvider(Props, State, s.methods("{store}", {schema.server}));
"""


def batches():
    bounds = [int(bound) for bound in os.environ.get("SCHEMA_SEEDS", "").split("-") if bound]
    seeds = range(bounds[0], bounds[-1] + 1) if bounds else DEFAULT_SEEDS
    return [seeds[start : start + SEEDS_PER_PACKAGE] for start in range(0, len(seeds), SEEDS_PER_PACKAGE)]


class Scenario:
    """One package and one program for several seeds, so that each command tests all of them."""

    def __init__(self, host, seeds):
        self.host = host
        self.store = host.workspace.session.mkdir("store")
        self.program, self.schemas, self.edits = {}, {}, {}
        manifest = {"name": "generated", "version": "1.0.0", "edition": 3, "permissions": {"*": ["read", "write"]}}
        (host.package / "denobridge.json").write_text(json.dumps(manifest))
        shutil.copy(SERVER, host.package / "_server.ts")
        for seed in seeds:
            self._add(seed)
        host.install()

    def _add(self, seed):
        random = Random(seed)
        schema = generate.props(random)
        secrets = {"password": "write-only"} if seed % 2 else {}
        write_only = "writeOnly: z.object({ password: z.string().min(8) })" if secrets else ""
        script = SCRIPT.format(schema=schema, write_only=write_only, store=self.store)
        (self.host.package / f"seed{seed}.ts").write_text(script)
        for role in ["Unrelated", "Dependent", *EDITS]:
            name = f"seed{seed}{role}"
            note = Output(f"seed{seed}Unrelated", "serial") if role == "Dependent" else "first"
            props = schema.sample(random) | secrets | {"label": name, "note": note}
            self.program[name], self.schemas[name] = Instance(f"Seed{seed}", props), schema
            if role == "Unrelated":
                self.edits[name] = Change(("note",), "second", "update")
            elif role == "Dependent":
                # These values are unknown in the first plan, and stable in the later ones.
                changes.substitute(schema, props, generate.STRING, note)
            else:
                candidates = [edit for edit in changes.edits(schema, props, random) if edit.action == EDITS[role]]
                if candidates:
                    self.edits[name] = random.choice(candidates)

    def objects(self):
        stored = [json.loads(file.read_text()) for file in self.store.iterdir()]
        by_name = {item["props"]["label"]: item for item in stored}
        assert len(by_name) == len(stored), "a replaced object was not deleted"
        return by_name

    def drift(self):
        drifts = {}
        for name, stored in self.objects().items():
            candidates = list(changes.drifts(self.schemas[name], self.program[name].props))
            # Replacing `Unrelated` would also change its dependent, and the server never received the element order
            # that `Equivalent` is configured with.
            if candidates and not name.endswith(("Unrelated", "Equivalent")):
                drifts[name] = Random(name).choice(candidates)
                drifts[name].apply(stored["props"])
                (self.store / f"{stored['id']}.json").write_text(json.dumps(stored))
        return drifts

    def expect(self, actions, causes):
        failures = [
            f"{name}: unexpected action {actions.get(name)} after {causes.get(name)}\n"
            f"  schema: {self.schemas[name].zod}\n  props: {instance.props}\n  server: {self.objects().get(name)}"
            for name, instance in self.program.items()
            if (not causes[name].allows(actions.get(name)) if name in causes else name in actions)
        ]
        assert not failures, "\n".join(failures)

    def expect_empty_plan(self):
        self.expect(self.host.plan(self.program).check().planned, {})


@pytest.mark.slow
@pytest.mark.parametrize("seeds", batches(), ids=lambda seeds: f"{seeds[0]}-{seeds[-1]}")
@pytest.mark.warns(r"^\[script\] +at ", "does not match the schema", "x-equality function failed")
def test_generated_resources(host, seeds):
    scenario = Scenario(host, seeds)
    program = scenario.program

    host.apply(program).check()
    created = scenario.objects()
    for name, instance in program.items():
        assert created[name].get("password") == instance.props.get("password")
    tokens = GENERATED.findall(json.dumps(created))
    assert len(tokens) == len(set(tokens)), "the result of a function default was reused"
    scenario.expect_empty_plan()

    for name, edit in scenario.edits.items():
        edit.apply(program[name].props)
    scenario.expect(host.apply(program).check().applied, scenario.edits)
    edited = scenario.objects()
    for name, edit in scenario.edits.items():
        reached_server = edited[name]["props"] != created[name]["props"]
        assert reached_server == bool(edit.action) or edit.may_update, (name, edit)
        if name.endswith("Unrelated"):
            assert GENERATED.findall(json.dumps(edited[name])) == GENERATED.findall(json.dumps(created[name])), name
    scenario.expect_empty_plan()

    drifts = scenario.drift()
    scenario.expect(host.apply(program, refresh=True).check().applied, drifts)
    scenario.expect_empty_plan()

    # Destroy must also cope with drifted objects and with objects whose creation failed halfway.
    scenario.drift()
    for seed in seeds:
        name, model = f"seed{seed}Partial", program[f"seed{seed}Unrelated"]
        program[name] = Instance(model.type, model.props | {"label": name, "note": "fail"})
    failed = host.apply(program)
    assert not failed.ok and "Not ready" in failed.diagnostics, failed.diagnostics
    assert any(name.endswith("Partial") for name in scenario.objects())
    host.destroy().check()
    assert scenario.objects() == {}


def test_default_seeds_cover_every_feature():
    schemas = [generate.props(Random(seed)) for seed in DEFAULT_SEEDS]
    source = "".join(schema.zod + schema.server for schema in schemas)
    features = [scalar.zod for scalar in generate.SCALARS]
    features += [f"s.{name}" for name in re.findall(r"export const (\w+)", SERVER.read_text())]
    features += ["x-replaces", "x-computed", "x-stable", "x-sensitive", "nullable", "randomUUID", ".default({"]
    assert [feature for feature in features if feature not in source] == []
