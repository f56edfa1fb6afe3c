import json
import subprocess
import sys

import pytest

from harness.printed_warnings import parse
from harness.sandbox import ROOT

OUTPUTS = {
    "command line": "done\nwarning: odd\nhint: fix it\n",
    "terraform": "\x1b[33m│\x1b[0m \x1b[1mWarning: \x1b[0modd\n",
    "terraform json": json.dumps({"diagnostic": {"severity": "warning", "summary": "odd", "detail": "why"}}),
    "pulumi": "Diagnostics:\n  a:b:C (c):\n    warning: odd\n",
    "pulumi json": json.dumps({"diagnosticEvent": {"severity": "warning", "prefix": "warning: ", "message": "odd\n"}}),
    "plugin stderr": json.dumps({"diagnosticEvent": {"severity": "info#err", "message": "warning: odd\n"}}),
    "list": "Warnings:\n  odd\n    hint: fix it\n\nNext:\n  apply\n",
    "report": "{ is not JSON\n" + json.dumps({"warnings": ["odd"]}, indent=2),
    "github": "::warning title=policy::odd\n",
}

TESTS = """
import pytest

def test_unexpected(session):
    session.run(["echo", "warning: odd"])

def test_foreign(session):
    session.run(["echo", "Warning: Provider development overrides are in effect"])

@pytest.mark.warns("^odd")
def test_expected(session):
    session.run(["echo", "warning: odd"])
"""


@pytest.mark.parametrize("name", OUTPUTS)
def test_finds_warning(name):
    (warning,) = parse(OUTPUTS[name])

    assert warning.startswith("odd")


def test_ignores_other_output():
    output = "0 warnings\n" + json.dumps({"outputs": {"text": "a warning: only a value"}, "warnings": []})

    assert list(parse(output)) == []


def test_only_unexpected_warning_fails_a_test(tmp_path):
    file = tmp_path / "test_example.py"
    file.write_text(TESTS)

    command = [sys.executable, "-m", "pytest", "-c", "pytest.ini", "-p", "conftest", file]
    result = subprocess.run(command, cwd=ROOT / "tests/real", capture_output=True, text=True, check=False)

    assert "::test_unexpected" in result.stdout
    assert "3 passed, 1 error" in result.stdout
