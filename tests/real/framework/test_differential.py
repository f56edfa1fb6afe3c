"""Compares the plans of the Rust framework and terraform-plugin-framework over seeded edit sequences.

Both providers plan each edit from the same state, and the Rust provider then applies it. The intended differences are
those in crates/framework/src/model/reference.md.
"""

import copy
import json
from collections import Counter
from random import Random

import pytest

from harness.sandbox import tool

SEQUENCES, STEPS = 6, 12
OPTIONS = ("plain", "secret", "zone", "tier", "class", "address", "region")
KINDS = [
    "root",
    *(f"{nesting}_attribute" for nesting in ("single", "list", "set", "map", "replaced_list", "kept_single")),
    *(f"{nesting}_block" for nesting in ("single", "list", "set", "deep", "replaced_list", "replaced_set")),
]


class Sequence:
    def __init__(self, kind, seed):
        self.kind, self.address, self.random = kind, f"parity_{kind}.s{seed}", Random(f"{kind} {seed}")
        self.options = OPTIONS[:1] if kind.startswith(("replaced", "kept")) else OPTIONS
        self.capacity = 1 if "single" in kind or kind == "root" else 3
        self.note, self.items, self.before = "a", [], []
        self.add()

    def add(self):
        item = {"key": self.random.choice([key for key in "abcd" if all(it["key"] != key for it in self.items)])}
        item |= {name: self.random.choice("ab") for name in self.options if self.random.random() < 0.3}
        self.items.insert(self.random.randint(0, len(self.items)), item)

    def edit(self):
        self.before = copy.deepcopy(self.items)
        match self.random.choice(["set", "set", "set", "unset", "unset", "add", "remove", "note", "nothing"]):
            case "set" if self.items:
                self.random.choice(self.items)[self.random.choice(self.options)] = self.random.choice("ab")
            case "unset" if self.items:
                item = self.random.choice(self.items)
                item.pop(self.random.choice([name for name in item if name != "key"] or ["plain"]), None)
            # Go requires the attributes of an omitted single block.
            case "remove" if self.items and self.kind not in ("root", "single_block"):
                self.items.remove(self.random.choice(self.items))
            case "add" | "set" if len(self.items) < self.capacity:
                self.add()
            case "note":
                self.note += "a"

    def arguments(self):
        if self.kind == "root":
            return self.items[0]
        shapes = {
            "single": self.items[0] if self.items else None,
            "map": {item["key"]: item for item in self.items},
            "deep": [{"item": self.items[:2]}, {"item": self.items[2:]}],
        }
        item = next((value for shape, value in shapes.items() if shape in self.kind), self.items)
        return {"note": self.note} | ({} if item is None else {"item": item})


def plans(terraform, **options):
    terraform("plan", "-refresh=false", "-out=plan", **options)
    changes = json.loads(terraform("show", "-json", "plan", **options))["resource_changes"]
    fields = ("actions", "after", "after_unknown", "after_sensitive")
    return {change["address"]: {field: change["change"][field] for field in fields} for change in changes}


def replacing_values(items):
    return Counter((item.get("zone"), item.get("class", "a")) for item in items)


def explain(sequence, ours, theirs):
    """Returns the reason for a difference, after checking our own plan."""
    replaces = ours["actions"] == ["delete", "create"]
    if sequence.kind in ("set_attribute", "set_block"):
        # Go pairs the elements of sets by position, so the expected plan follows from the edit alone.
        defaults = {"tier": "a", "class": "a", "zone": None, "plain": None, "secret": None}
        planned = {item["key"]: item for item in ours["after"]["item"]}
        assert len(planned) == len(sequence.items)
        assert all((defaults | item).items() <= planned[item["key"]].items() for item in sequence.items)
        regions = [{it["key"]: it.get("region") for it in items} for items in (sequence.before, sequence.items)]
        if ours["actions"] != ["create"] and (regions[0] == regions[1] or not any(regions[1].values())):
            assert replaces == (replacing_values(sequence.before) != replacing_values(sequence.items))
        return "sets"
    if replaces and len(sequence.items) < len(sequence.before) and theirs["actions"] == ["update"]:
        return "removal"
    return None


@pytest.mark.slow
def test_plans_match_the_go_framework(terraform, workspace):
    sequences = [Sequence(kind, seed) for kind in KINDS for seed in range(SEQUENCES)]
    outcomes, unexplained = Counter(), []
    for step in range(STEPS):
        resources = {f"parity_{kind}": {} for kind in KINDS}
        for sequence in sequences:
            kind, name = sequence.address.split(".")
            resources[kind][name] = sequence.arguments()
        (workspace.directory / "main.tf.json").write_text(json.dumps({"resource": resources}))
        go, rust = plans(terraform, provider=tool("peers/terraform-provider-parity")), plans(terraform)
        for sequence in sequences:
            ours, theirs = rust[sequence.address], go[sequence.address]
            reason = "same" if ours == theirs else explain(sequence, ours, theirs)
            outcomes[reason, "-".join(ours["actions"])] += 1
            if not reason:
                unexplained.append(
                    f"{sequence.address}, step {step}: {sequence.before} -> {sequence.items}\n{ours}\n{theirs}"
                )
            sequence.edit()
        terraform("apply", "plan")
        if step % 4 == 3:
            assert "No changes" in terraform("plan")
    assert not unexplained, "\n\n".join(unexplained[:5])
    print(outcomes)
    assert all(outcomes["same", action] > 50 for action in ("no-op", "update", "delete-create")), outcomes
