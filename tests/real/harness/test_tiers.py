"""Collection fails if CI would skip a guard."""

import os
import subprocess
import sys

import pytest

from harness.sandbox import ROOT

HOSTS = '@pytest.mark.parametrize("host", ["terraform", "opentofu", "pulumi"])'
ROWS = """@pytest.mark.parametrize("row", [
    pytest.param(1, id="first", marks=pytest.mark.guard("first")),
    pytest.param(2, id="second", marks=pytest.mark.guard("second")),
])"""
GUARD = "@pytest.mark.guard"


def run(folder, decorators, parameters="host", selection="", body="pass"):
    (folder / "test_a.py").write_text("\n".join(["import pytest", *decorators, f"def test_a({parameters}): {body}\n"]))
    command = [sys.executable, "-m", "pytest", "-p", "tiers", "-v", "-m", "not slow"]
    env = os.environ | {"PYTHONPATH": str(ROOT / "tests/sandbox"), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}

    return subprocess.run([*command, f"test_a.py{selection}"], cwd=folder, env=env, capture_output=True, text=True)


def test_guard_may_have_slow_variants(tmp_path):
    result = run(tmp_path, [GUARD, HOSTS, '@pytest.mark.slow_variants("opentofu")'])

    assert result.returncode == 0
    assert "test_a[pulumi]" in result.stdout and "opentofu" not in result.stdout


def test_one_variant_of_a_guard_can_be_selected(tmp_path):
    result = run(tmp_path, [GUARD, HOSTS, '@pytest.mark.slow_variants("opentofu")'], selection="::test_a[opentofu]")

    assert result.returncode == pytest.ExitCode.NO_TESTS_COLLECTED


@pytest.mark.parametrize(
    ("decorators", "parameters", "error"),
    [
        ([GUARD, "@pytest.mark.slow"], "", "`test_a`\n"),
        ([GUARD, "@pytest.mark.skip"], "", "`test_a`\n"),
        ([GUARD, HOSTS, '@pytest.mark.slow_variants("pulumi")'], "host", "`test_a` under Pulumi\n"),
        ([HOSTS, ROWS, '@pytest.mark.slow_variants("second-pulumi")'], "host, row", "`test_a second` under Pulumi\n"),
    ],
    ids=["slow", "skipped", "slow tool", "slow row"],
)
def test_guard_outside_ci_fails_the_collection(tmp_path, decorators, parameters, error):
    result = run(tmp_path, decorators, parameters)

    assert result.returncode == pytest.ExitCode.INTERRUPTED
    assert f"CI does not run the guard {error}" in result.stdout


def test_guard_that_skips_itself_fails(tmp_path):
    result = run(tmp_path, [GUARD], "", body="pytest.skip()")

    assert result.returncode == pytest.ExitCode.TESTS_FAILED
    assert "a guard must not skip itself" in result.stdout
