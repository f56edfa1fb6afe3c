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
        slow = variant.get_closest_marker("slow_variants")
        if slow and _id(variant).startswith(slow.args):
            variant.add_marker(pytest.mark.slow)

        if guard := variant.get_closest_marker("guard"):
            guards.setdefault(" ".join([variant.originalname, *guard.args]), []).append(variant)

    for name, guarding in guards.items():
        _ensure_in_ci(name, guarding)

    return collected


def _ensure_in_ci(name: str, variants: list[pytest.Function]) -> None:
    in_ci = [variant for variant in variants if not any(mark.name in _NOT_IN_CI for mark in variant.iter_markers())]
    missing = sorted(_tools(variants) - _tools(in_ci))
    if in_ci and not missing:
        return

    tools = f" under {' and '.join(missing)}" if missing else ""
    hint = "hint: a guard needs one variant for each tool that is neither slow nor skipped"
    raise pytest.Collector.CollectError(f"CI does not run the guard `{name}`{tools}\n{hint}")


def _tools(variants: Iterable[pytest.Function]) -> set[str]:
    words = {word for variant in variants for word in re.findall("[a-z]+", _id(variant).lower())}
    return {tool for tool, names in _TOOLS.items() if names & words}


def _id(variant: pytest.Function) -> str:
    return variant.callspec.id if hasattr(variant, "callspec") else ""
