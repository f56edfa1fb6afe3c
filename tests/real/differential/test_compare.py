"""The comparison must report faults, and the rules must not hide them."""

import pytest

from differential import detailed_diff
from differential.compare import Kind, StepResult, differences
from differential.execute import Record
from differential.probes.probe import ServerObject
from differential.rules import explain
from differential.sequence import Step
from harness.config import resource
from harness.engine_events import UNKNOWN
from harness.outcome import Outcome

STEP = Step((), {"db": resource("test_db", owner="${role.name}"), "role": resource("test_role")})


def record(planned=None, *operations, ok=True, size=1, identity=1, inputs=None):
    steps = {"db": {"old": {}, "new": {"inputs": inputs}}}
    outcome = Outcome(ok, "", {"db": planned} if planned else {}, [("db", op) for op in operations], steps)
    return Record(outcome, {("db", "name"): ServerObject("name", {"size": size}, identity)})


def replaced(**more):
    return record("replace", "delete", "create", identity=2, **more)


def unexplained(*steps):
    result = StepResult(STEP, record(), record())
    for terraform, pulumi in steps:
        result = StepResult(STEP, terraform, pulumi, result)
    return {difference.kind for difference in differences(result) if not explain(difference, result)}


@pytest.mark.parametrize(
    ("terraform", "pulumi", "expected"),
    [
        (replaced(), replaced(), set()),
        (record(), record(ok=False), {Kind.STATUS}),
        (record(), record(size=2), {Kind.CONTENTS}),
        (record(), record(identity=2), {Kind.DESTROYED}),
        (replaced(), record(), {Kind.KEPT}),
        (record(), record("update", "update"), {Kind.UPDATED}),
        (replaced(), record("update", "delete", "create", identity=2), {Kind.PREVIEW}),
    ],
)
def test_differences_are_reported(terraform, pulumi, expected):
    assert unexplained((terraform, pulumi)) == expected


def test_dependent_must_be_deleted_before_its_parent():
    def deleting(*names):
        return Record(Outcome(True, "", dict.fromkeys(names, "delete"), [(name, "delete") for name in names]), {})

    assert unexplained((deleting("db", "role"), deleting("role", "db"))) == {Kind.ORDER}


def test_unknown_input_explains_only_a_preview_that_terraform_shares():
    skipped = record("replace", inputs={"owner": UNKNOWN})

    assert unexplained((replaced(), skipped)) == set()
    assert unexplained((record(), skipped)) == {Kind.PREVIEW}
    assert unexplained((replaced(size=2), skipped)) == {Kind.CONTENTS}


@pytest.mark.parametrize(("planned", "expected"), [("replace", set()), ("update", {Kind.DESTROYED})])
def test_failure_explains_only_a_deletion_that_terraform_planned(planned, expected):
    failure = record(planned, ok=False), record("replace", "delete", ok=False)

    assert unexplained(failure, (record(), record("create", "create", identity=2))) == expected


def test_detailed_diff_must_show_exactly_the_changed_properties():
    def state(value):
        return {side: {"tags": {"a.b": value, "kept": "x"}} for side in ("inputs", "outputs")}

    def errors(path):
        step = {"old": state("1"), "new": state("2"), "detailedDiff": {path: {}}}
        return list(detailed_diff.errors(step, step))

    assert errors('tags["a.b"]') == []
    assert errors("tags.kept") == [
        "tags.a.b changed, but the preview does not show it",
        "the preview shows tags.kept, which did not change",
    ]
