"""The fixed seeds with ordinary trouble, and the checks that judge them."""

import pytest

from differential.probes.probe import ServerObject
from differential.trouble.compare import compare, differences, harms
from differential.trouble.execute import Record
from differential.trouble.generate import ROTATION, generate
from harness.outcome import Outcome

CI_SEEDS = [
    1,  # An edit of a PostgreSQL role keeps the memberships that others granted.
    13,  # Ctrl-C taints no REST object, and a respelled color causes no wait.
    22,  # An edit of a `resource()` keeps a label, an owner and a value that the server filled in.
]
SLOW_SEEDS = [2, 3, 4, 5, 6, 7, 9, 10, 15, 16, 17, 28, 38]
SEEDS = [*CI_SEEDS, *SLOW_SEEDS]


def case(seed):
    sequence = generate(seed)
    name = f"{sequence.scenario.name}-{sequence.tool.lower()}-{seed}"

    marks = [] if seed in CI_SEEDS else [pytest.mark.slow]
    return pytest.param(sequence, id=name, marks=marks)


@pytest.mark.guard
@pytest.mark.parametrize("sequence", [case(seed) for seed in SEEDS])
@pytest.mark.warns("differs from the program in", "The server respelled a value", "The new object cannot be read")
@pytest.mark.warns("The server ignored a change.*`note`")
def test_finishes_where_the_peer_does(session, sequence):
    comparison = compare(session, sequence)

    if comparison.errors or comparison.cut_short:
        pytest.fail(comparison.report(), pytrace=False)


def test_seeds_cover_every_trouble():
    def troubles(scenario, tool, selected):
        return {(scenario.name, tool, trouble.target, trouble.path) for trouble in selected}

    missing = set().union(*(troubles(scenario, tool, scenario.troubles) for scenario, tool in ROTATION))
    for sequence in map(generate, SEEDS):
        for step in sequence.steps:
            missing -= troubles(sequence.scenario, sequence.tool, step.troubles)

    assert missing == set()


def record(*identities, ok=True, polls=0, **content):
    objects = [ServerObject("first", content, identity) for identity in identities]
    return Record(Outcome(ok, "", {}, []), {"thing": objects}, polls=polls)


@pytest.mark.parametrize(
    ("retry", "expected"),
    [
        (record(1), []),
        (record(1, ok=False), ["stopped"]),
        (record(1, polls=9), ["waited for a timeout, and read one object 9 times after a write"]),
        (record(2), ["the server no longer has the original object of thing"]),
        (record(1, 2), ["the server has 2 objects for thing"]),
    ],
)
def test_reports_each_harm(retry, expected):
    assert list(harms(generate(22), [record(1), retry])) == expected


def test_reports_lost_edits_and_outside_changes():
    def compare_retry(seed, **content):
        return list(differences(generate(seed), [record(1), record(1, **content)], record(1, size=2)))

    # In both seeds, another resource sets the owner in the first step.
    under_terraform, under_pulumi = 13, 22

    assert compare_retry(under_pulumi, size=2, owner="ops") == []
    assert compare_retry(under_pulumi, size=1, owner="ops") == ["thing.size is 1, but the peer leaves 2"]
    assert compare_retry(under_pulumi, size=2) == ["undid the outside change in thing.owner"]
    assert compare_retry(under_terraform, size=2) == []
