import subprocess

import pytest

from harness import workspace


def test_timeout_reports_the_last_output(session, monkeypatch):
    monkeypatch.setattr(workspace, "TIMEOUT_SECONDS", 3)
    command = ["sh", "-c", "seq --format='event %g' 100; echo problem >&2; exec sleep 60"]

    with workspace.Workspace(session, []) as project, pytest.raises(subprocess.TimeoutExpired) as timeout:
        project.run(command)

    stdout, stderr = timeout.value.__notes__
    assert stdout.endswith("event 99\nevent 100")
    assert "event 1\n" not in stdout
    assert stderr.endswith("problem")
