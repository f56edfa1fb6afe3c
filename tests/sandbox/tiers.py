"""A pytest plugin that keeps every guard in CI. `tests/README.md` describes the markers."""

import re
from collections.abc import Generator, Iterable
from typing import Any

import pytest

# The tool of a variant, by the words of its ID. OpenTofu speaks Terraform's protocol, so it can stand in for Terraform.
_TOOLS = {
    "Terraform": {"terraform", "tofu", "opentofu"},
    "Pulumi": {"pulumi", "yaml", "python", "typescript"},
}

# The markers of the tests that CI does not run, or whose failure it accepts.
_NOT_IN_CI = {"slow", "languages", "skip", "skipif", "xfail"}


def pytest_configure(config: pytest.Config) -> None:
    for marker in (
        "guard(row): guards against lost data, a leak or a skipped policy; each row of a table passes its name",
        "slow: does not run in CI",
        "slow_variants(*prefixes): marks the variants whose IDs start with one of these strings as slow",
    ):
        config.addinivalue_line("markers", marker)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_pycollect_makeitem() -> Generator[None, Any, Any]:
    """Sees all variants of a test function, whichever of them the command line selects."""
    collected = yield
    variants = [item for item in collected if isinstance(item, pytest.Function)] if isinstance(collected, list) else []

    guards: dict[str, list[pytest.Function]] = {}
    for variant in variants:
        if any(_id(variant).startswith(marker.args) for marker in variant.iter_markers("slow_variants")):
            variant.add_marker(pytest.mark.slow)

        if guard := variant.get_closest_marker("guard"):
            guards.setdefault(" ".join([variant.originalname, *guard.args]), []).append(variant)

    for name, guarding in guards.items():
        _ensure_in_ci(name, guarding)

    return collected


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Fails a guard that skips itself, which the collection cannot see."""
    report = yield

    if report.skipped and item.get_closest_marker("guard") and _is_in_ci(item):
        report.outcome = "failed"
        report.longrepr = "a guard must not skip itself"

    return report


def _is_in_ci(item: pytest.Item) -> bool:
    return not any(marker.name in _NOT_IN_CI for marker in item.iter_markers())


def _ensure_in_ci(name: str, variants: list[pytest.Function]) -> None:
    in_ci = [variant for variant in variants if _is_in_ci(variant)]
    missing = sorted(_tools(variants) - _tools(in_ci))
    if in_ci and not missing:
        return

    tools = f" under {' and '.join(missing)}" if missing else ""
    hint = f"hint: for each tool, a guard needs a variant without the markers {', '.join(sorted(_NOT_IN_CI))}"
    raise pytest.Collector.CollectError(f"CI does not run the guard `{name}`{tools}\n{hint}")


def _tools(variants: Iterable[pytest.Function]) -> set[str]:
    words = {word for variant in variants for word in re.findall("[a-z]+", _id(variant).lower())}
    return {tool for tool, names in _TOOLS.items() if names & words}


def _id(variant: pytest.Function) -> str:
    return variant.callspec.id if hasattr(variant, "callspec") else ""
