"""The fixed seeds."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from differential.generate import generate
from differential.sequence import Suite
from differential.verdict import judge
from harness.config import UNKNOWN_SOURCE, provider_of

# The slowest, AWS, comes first. A seed without a comment only adds coverage of `FEATURES`.
SEEDS = {
    Suite.EDITS: [
        88,  # A provider does not start with expired credentials.
        3,  # A dependent that the server removed is recreated, even if the update also renames it with an alias.
        24,  # A constant name that equals a parent's output causes no deletion.
        *(25, 29),  # A lost dependent is still repaired after `--plan`, `--target` or `--exclude`.
        32,  # A protected dependent prevents its parent's deletion.
        35,  # A shifted list keeps its memberships.
        41,
        46,  # Deleting the old grant of a renamed resource leaves the new grant in place.
        76,
        110,  # A `random` parent does not override `deleteBeforeReplace: false`.
        139,  # An excluded resource is not deleted.
        917,
    ],
    Suite.MAINTENANCE: [
        11,  # `--replace` does not report success while it keeps the old object.
        14,  # Replacing a parent leaves the drift of a kept dependent alone.
        17,  # An upgrade with an unchanged program keeps a Vault mount.
        157,  # An update writes to no role that its preview omits.
    ],
    Suite.GO_BRIDGE: [
        1,  # A protected dependent prevents its parent's deletion.
        3,  # A replacement creates first without `deleteBeforeReplace`.
        *(24, 26),  # A dependent that the Go bridge deletes first is deleted first.
        215,
    ],
    Suite.UPDATES: [1],
}
# This sequence needs no Go bridge. The tests in `regressions` cover the bugs that the other seeds detect.
CI_CASE = "maintenance-17"
CASES = {
    str(seed) if suite is Suite.EDITS else f"{suite}-{seed}": generate(seed, suite)
    for suite, seeds in SEEDS.items()
    for seed in seeds
}

FEATURES = {
    *("aws", "kubernetes", "local", "postgresql", "random", "vault"),
    *("target", "exclude", "saved_plan", "continue_on_error"),
    *("Reject", "Interrupt", "retry", "revert", "drift", "conflict", "unknown input"),
    *("alias", "protect", "upgrade", "provider instance", "expired credentials", "changed settings"),
    *("random parent", "equal names", "shifted list", "contained dependent", "delete first", "create first"),
    *("unnoticed drift", "upgrade without an edit", "older state", "replace"),
    *("ignored drift", "new ID", "changed settings with drift"),
}


def features(sequence):
    for before, step in zip(sequence.steps[:1] + sequence.steps, sequence.steps, strict=False):
        config, environment = step.config or {}, step.environment
        resources = config.values()
        orders = {item.pulumi_options.get("deleteBeforeReplace") for item in resources}
        old_elements = [item.attributes for name, item in before.config.items() if name.startswith("element")]
        present = {
            "drift": step.drift and step.refresh,
            "unnoticed drift": step.unnoticed_drift,
            "upgrade without an edit": environment.upgrades > before.environment.upgrades and config == before.config,
            "ignored drift": step.ignores_drift,
            "new ID": sequence.suite is Suite.UPDATES and step.changes[0].startswith("role.name"),
            "changed settings with drift": step.unnoticed_drift and environment.settings != before.environment.settings,
            "older state": step.cleared,
            "conflict": step.conflict,
            "unknown input": UNKNOWN_SOURCE in resources,
            "alias": any(item.renames for item in resources),
            "protect": step.protected,
            "upgrade": environment.upgrades,
            "provider instance": any(item.provider for item in resources),
            "expired credentials": environment.expired_credentials,
            "changed settings": any(change.startswith("providers.") for change in step.changes),
            "random parent": any(change.startswith("suffix.") for change in step.changes),
            "equal names": sequence.scenario == "kubernetes-names",
            "shifted list": any(item.attributes in old_elements[i + 1 :] for i, item in enumerate(resources)),
            "contained dependent": sequence.contained,
            "delete first": True in orders,
            "create first": False in orders,
        }
        yield from (name for name, value in (present | vars(step.flags)).items() if value)
        yield from (type(step.fault).__name__, *step.changes, *(provider_of(item.type) for item in resources))


@pytest.fixture(scope="module")
def verdicts(request, session):
    selected = [item.callspec.params["case"] for item in request.session.items if "verdicts" in item.fixturenames]
    with ThreadPoolExecutor(3) as pool:
        yield {case: pool.submit(judge, session, CASES[case]) for case in selected}


def test_seeds_cover_every_feature():
    covered = {feature for sequence in CASES.values() for feature in features(sequence)}

    assert FEATURES - covered == set()


@pytest.mark.guard
@pytest.mark.parametrize(
    "case", [pytest.param(case, marks=() if case == CI_CASE else pytest.mark.slow) for case in CASES]
)
# The sequences run concurrently, so they share their expected warnings. They include failures, drift and replacements.
@pytest.mark.warns("has outdated values", "is tainted", "a value that was removed from", "differs from its state")
@pytest.mark.warns("the ID of .* has changed", "may be lost", "may require a replacement", "no longer exists")
@pytest.mark.warns("a preview might replace it")
@pytest.mark.warns("deleting an old object also", "while another resource was deleted")
def test_denobridge_matches_oracles(verdicts, case):
    verdict = verdicts[case].result()

    if verdict.unexplained:
        pytest.fail(verdict.report(), pytrace=False)
    assert verdict.cut_short is None
