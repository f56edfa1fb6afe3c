"""The comparison must report faults, and the rules must not hide them."""

from dataclasses import replace

import pytest

from differential import detailed_diff, go_bridge, same_steps
from differential.compare import Kind, StepResult, differences
from differential.execute import Record
from differential.probes.probe import ServerObject
from differential.rules import explain
from differential.sequence import Step
from harness.config import Flags, Resource, resource
from harness.engine_events import UNKNOWN
from harness.outcome import Outcome, actions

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


def applying(*operations, ok=True, **details):
    return Record(Outcome(ok, details.pop("diagnostics", ""), actions(operations), list(operations), **details), {})


DELETE_FIRST = (("role", "delete"), ("role", "create"))
CREATE_FIRST = DELETE_FIRST[::-1]


@pytest.mark.parametrize(
    ("reference", "actual", "expected"),
    [
        ([CREATE_FIRST], [CREATE_FIRST], set()),
        ([DELETE_FIRST], [CREATE_FIRST], set()),
        ([CREATE_FIRST], [DELETE_FIRST], {Kind.DELETED_EARLIER}),
        ([(), CREATE_FIRST], [CREATE_FIRST, ()], {Kind.DELETED_EARLIER}),
        ([()], [CREATE_FIRST], {Kind.DELETED_MORE}),
    ],
)
def test_deletions_are_compared_with_the_go_bridge(reference, actual, expected):
    found = go_bridge.differences(*([applying(*step) for step in [(), *steps]] for steps in (reference, actual)))

    assert {difference.kind for _, difference in found} == expected


def test_hidden_deletion_and_failure_are_compared_with_the_go_bridge():
    found = go_bridge.differences([record(), record()], [record(), record(ok=False, identity=2)])

    assert {difference.kind for _, difference in found} == {Kind.DELETED_MORE, Kind.GO_BRIDGE_STATUS}


@pytest.mark.parametrize(
    ("records", "terraform", "expected"),
    [
        ([record()], [record()], True),
        ([record(size=2)], [record()], False),
        ([record(ok=False)], [record()], False),
        ([record(ok=False), record()], [record(), record()], False),
        ([record(ok=False), record()], [record(ok=False), record()], True),
    ],
)
def test_go_bridge_is_a_reference_only_if_correct(records, terraform, expected):
    assert go_bridge.is_reference([record(), *records], terraform) == expected


def unexplained_in(step, terraform, pulumi, **details):
    result = StepResult(step, terraform, pulumi, StepResult(STEP, record(), record()), **details)
    return {difference.kind for difference in differences(result) if not explain(difference, result)}


@pytest.mark.parametrize(
    ("go_bridge_fails", "hint", "expected"),
    [(True, True, set()), (True, False, {Kind.STATUS}), (False, True, {Kind.STATUS})],
)
def test_create_first_conflict_needs_a_hint_and_the_same_failure(go_bridge_fails, hint, expected):
    diagnostics = 'hint: set `deleteBeforeReplace: true` on "role"' if hint else ""
    failure = applying(ok=False, failed=[("role", "create")], diagnostics=diagnostics)
    reference = failure if go_bridge_fails else applying(*CREATE_FIRST)

    assert unexplained_in(STEP, applying(*DELETE_FIRST), failure, go_bridge=reference) == expected


@pytest.mark.parametrize(
    ("message", "expected"), [('"db" may be lost', set()), ('"role" may be lost', {Kind.UNANNOUNCED})]
)
def test_preview_must_announce_a_lost_dependent(message, expected):
    pulumi = applying(*DELETE_FIRST, previewed_messages=[message])

    assert unexplained_in(STEP, applying(*DELETE_FIRST), pulumi, contained={"db": "role"}) == expected


def test_excluded_resource_must_not_change():
    step = replace(STEP, flags=Flags(exclude=("role",)), partial=True)

    assert unexplained_in(step, applying(), applying(*CREATE_FIRST)) == {Kind.UNSELECTED}


@pytest.mark.parametrize(("parent_type", "expected"), [("random_id", {Kind.OPTION}), ("test_role", set())])
def test_random_parent_must_not_override_the_order(parent_type, expected):
    dependent = Resource("test_db", {"owner": "${role.name}"}, {"deleteBeforeReplace": False})
    both = applying(("db", "delete"), *DELETE_FIRST, ("db", "create"))

    assert unexplained_in(Step((), {"db": dependent, "role": resource(parent_type)}), both, both) == expected


@pytest.mark.parametrize(
    ("delete_first", "old_mode", "expected"),
    [(False, 2, set()), (False, 3, {Kind.CONTENTS}), (None, 2, {Kind.CONTENTS})],
)
def test_only_an_overwritten_file_may_keep_its_mode(delete_first, old_mode, expected):
    def file(mode):
        return replace(applying(), objects={("file", "a"): ServerObject("a", {"mode": mode})})

    step = Step((), {"file": Resource("local_file", {}, {"deleteBeforeReplace": delete_first})})
    result = StepResult(step, file(1), file(2), StepResult(step, file(old_mode), file(old_mode)))

    assert {difference.kind for difference in differences(result) if not explain(difference, result)} == expected


def unexplained_steps(step, reference, actual):
    pair = same_steps.Pair(step, reference, actual)
    return {difference.kind for difference in same_steps.differences(pair) if not same_steps.explain(difference, pair)}


@pytest.mark.parametrize(
    ("reference", "actual", "expected"),
    [
        (applying(*CREATE_FIRST), applying(*DELETE_FIRST), {Kind.STEPS}),
        (applying(("db", "delete"), *DELETE_FIRST), applying(*DELETE_FIRST, ("db", "delete")), {Kind.STEPS}),
        (applying(("other", "delete"), *DELETE_FIRST), applying(*DELETE_FIRST, ("other", "delete")), set()),
        (applying(), applying(previewed=[("db", "update")]), {Kind.PREVIEWED_STEPS}),
        (applying(), applying(ok=False), {Kind.STATUS}),
    ],
)
def test_steps_must_equal_the_go_bridges(reference, actual, expected):
    assert unexplained_steps(STEP, reference, actual) == expected


@pytest.mark.parametrize(("hint", "accepted"), [("set `deleteBeforeReplace`", True), ("", False)])
def test_forced_replacement_may_fail_only_with_a_hint(hint, accepted):
    step = replace(STEP, flags=Flags(replace=("db",)), partial=True)
    failure = applying(("db", "create"), ok=False, failed=[("db", "delete")], diagnostics=hint)
    kept = replace(failure, objects=record().objects)
    lost = applying(("db", "create"), ("db", "delete"))

    assert unexplained_in(step, replaced(), kept) == (set() if accepted else {Kind.STATUS})
    assert unexplained_steps(step, lost, kept) == (set() if accepted else {Kind.STATUS, Kind.STEPS})
