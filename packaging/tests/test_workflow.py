"""The release workflow runs the same commands as its rehearsal."""

import re
import unittest

from fixtures import ROOT
from rehearsal import STEPS

WORKFLOW = (ROOT / ".github/workflows/release.yml").read_text()

# The commands that prepare a runner or run the tests. They do not affect the released files.
PREPARATION = ("cargo xtask cross", "cargo xtask test ", "git config ", "pipx install ", "rustup ")


def workflow_commands() -> list[str]:
    """Returns the lines of every `run` step, including those that are indented below the key."""
    scripts = re.findall(r"^ {6}[- ] run: \|?(.*(?:\n(?: {10}.*)?$)*)", WORKFLOW, re.MULTILINE)
    assert len(scripts) == WORKFLOW.count(" run: "), "a step has unexpected indentation"

    return [line.strip() for script in scripts for line in script.splitlines() if line.strip()]


class WorkflowTest(unittest.TestCase):
    def test_rehearsal_runs_every_command(self) -> None:
        commands = [command for command in workflow_commands() if not command.startswith(PREPARATION)]

        self.assertEqual(commands, [f"cargo xtask release {step}" for step in STEPS])

    def test_rehearsal_uses_same_uv(self) -> None:
        [requirement] = re.findall(r"pipx install (uv\S*)", WORKFLOW)

        self.assertIn(f'"{requirement}"', (ROOT / "crates/xtask/src/release/rehearsal.rs").read_text())
