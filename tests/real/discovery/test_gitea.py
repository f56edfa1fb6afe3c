"""Imports the objects of a real Gitea with examples/gitea."""

import shutil

import pytest

from discovery.importer import Importer, type_statuses
from harness.sandbox import ROOT
from harness.servers.gitea import PASSWORD, USERNAME, Gitea
from scripts.host import write_package

HOOK_SECRET = "hidden-hook-secret"


@pytest.fixture(scope="module")
def gitea(own_session):
    server = own_session.shared(Gitea)
    for owner in ("acme", "globex"):
        server.call("POST", "/api/v1/orgs", {"username": owner, "description": 'Say "hi"\nto ${all}'})
        server.call("POST", f"/api/v1/orgs/{owner}/repos", {"name": "app", "private": owner == "acme"})
        server.call("POST", f"/api/v1/repos/{owner}/app/labels", {"name": f"{owner} bug", "color": "#00ff00"})
    server.call("POST", "/api/v1/orgs/acme/teams", {"name": "ops", "units_map": {"repo.wiki": "read"}})
    config = {"url": "http://127.0.0.1:9/a", "content_type": "json", "secret": HOOK_SECRET}
    server.call("POST", "/api/v1/repos/acme/app/hooks", {"type": "gitea", "config": config, "events": ["push"]})
    server.call("POST", f"/api/v1/users/{USERNAME}/tokens", {"name": "ci", "scopes": ["read:user"]})
    return server


@pytest.mark.slow
@pytest.mark.parametrize("target", ["terraform", "tofu", "yaml"])
def test_code_plans_no_change(tools_for, gitea, target):
    tools = tools_for()
    write_package(tools.workspace, tools.root / "gitea")
    shutil.copytree(ROOT / "examples/gitea", tools.root / "gitea", dirs_exist_ok=True)
    tools.edit("terraformrc", str(tools.mirror), str(tools.root / "project/terraform.d/plugins"))
    (tools.root / "project/terraform.d/plugins").mkdir(parents=True)
    url = tools.workspace.enter_context(gitea.relay_url(lambda is_write, *_: not is_write))
    settings = {"url": url, "username": USERNAME, "password": PASSWORD, "permissions": '{"all": true}'}
    flags = [f"--setting={name}={value}" for name, value in settings.items()]
    importer = Importer(tools, "./gitea", target)
    assert type_statuses(importer.scan(*flags))["gitea_access_token"] == "not-searched"

    flags.append(f"--list-arg=gitea_access_token.user={USERNAME}")
    output = importer.write_with_secret("gitea_webhook_acme_app_1_secret", HOOK_SECRET, *flags)
    # The package does not accept the permissions of the built-in `Owners` teams.
    assert "Searched 6 of 6 selected types. 9 to import, 0 already managed, 0 excluded, 2 left out." in output
    # The first update writes the secret of the webhook.
    assert list(importer.changes().values()) == ["update"]
    assert importer.leaks(PASSWORD, HOOK_SECRET) == []
    # Each label refers to the repository of its own organization.
    assert importer.code().count("gitea_repository.app_" if target != "yaml" else "repository: ${app") >= 3
    assert "0 to import, 9 already managed" in importer.write(*flags)
