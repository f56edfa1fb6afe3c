"""The fixed seeds. Those in slow.txt need `cargo xtask test --all`."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from differential.generate import generate
from differential.verdict import judge
from harness.config import UNKNOWN_SOURCE, provider_of
from harness.faults import Interrupt, Reject

# The slowest, AWS, comes first.
SEEDS = [15, 1, 23, 26, 41, 48, 74]


@pytest.fixture(scope="module")
def verdicts(request, session):
    selected = [item.callspec.params["seed"] for item in request.session.items if "verdicts" in item.fixturenames]
    with ThreadPoolExecutor(3) as pool:
        yield {seed: pool.submit(judge, session, generate(seed)) for seed in selected}


def test_seeds_cover_every_provider_and_kind_of_step():
    steps = [step for seed in SEEDS for step in generate(seed).steps]
    resources = [resource for step in steps for resource in (step.config or {}).values()]

    assert {provider_of(r.type) for r in resources} == {"aws", "kubernetes", "local", "postgresql", "random", "vault"}
    assert UNKNOWN_SOURCE in resources
    assert {type(step.fault) for step in steps} >= {Reject, Interrupt}
    assert {step.changes for step in steps} >= {("retry",), ("revert",)}
    assert any(step.drift for step in steps)
    assert any(step.conflict for step in steps)


@pytest.mark.parametrize("seed", SEEDS)
def test_pulumi_matches_terraform(verdicts, seed):
    verdict = verdicts[seed].result()

    if verdict.unexplained:
        pytest.fail(verdict.report(), pytrace=False)
    assert verdict.cut_short is None
