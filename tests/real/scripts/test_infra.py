"""Checks examples/infra, which needs no server."""

import shutil

import pytest

from harness.sandbox import ROOT


@pytest.mark.parametrize("host", ["terraform"], indirect=True)
@pytest.mark.slow
def test_check_has_no_findings(host):
    shutil.copytree(ROOT / "examples/infra", host.package, dirs_exist_ok=True)

    assert "3 of 3 resources passed" in host.probe()

    host.assert_upgrades_from_itself()
    assert list(host.workspace.directory.glob("data/*/*.json")) == []
