"""Manages a real Gitea with examples/gitea."""

import json
import shutil

import pytest

from harness.sandbox import ROOT, denobridge_binary
from harness.servers.gitea import PASSWORD, USERNAME, Gitea
from scripts.host import Instance, Output


@pytest.fixture
def gitea(session, host):
    server = session.shared(Gitea)
    host.settings |= {"url": f"http://127.0.0.1:{server.port}"}
    host.workspace.env |= {"GITEA_USERNAME": USERNAME, "GITEA_PASSWORD": PASSWORD}
    shutil.copytree(ROOT / "examples/gitea", host.package, dirs_exist_ok=True)
    return lambda method, path, body=None: server.call(method, f"/api/v1{path}", body, missing_ok=True)


@pytest.mark.slow_variants("opentofu", "terraform")
def test_create_import_drift_and_destroy(host, gitea):
    name = host.workspace.prefix
    owner = Output("org", "name")
    inside = {"owner": owner, "repository": Output("app", "name")}
    hook = {"url": "http://127.0.0.1:9/a", "events": ["push", "fork"], "secret": "hidden-hook"}
    program = {
        "org": Instance("Organization", {"name": name, "fullName": "Acme", "description": 'Say "hi"'}),
        "app": Instance("Repository", {"owner": owner, "name": "app", "autoInit": True, "hasWiki": False}),
        "team": Instance("Team", {"organization": owner, "name": "dev", "units": {"repo.code": "write"}}),
        "label": Instance("Label", inside | {"name": "bug/ui", "color": "FF00AA"}),
        "hook": Instance("Webhook", inside | hook),
        "token": Instance("AccessToken", {"user": USERNAME, "name": name, "scopes": ["read:user", "read:issue"]}),
    }
    host.install()
    assert host.apply(program).check().applied == dict.fromkeys(program, "create")
    assert host.plan(program).check().planned == {}
    app = gitea("GET", f"/repos/{name}/app")
    assert (app["empty"], app["has_wiki"], app["private"]) == (False, False, True)

    # Import one object of each type. Setting `autoInit` afterwards must not replace the repository.
    old = f"{name}-old"
    gitea("POST", "/orgs", {"username": old})
    repository = gitea("POST", f"/orgs/{old}/repos", {"name": "lib", "private": True, "auto_init": True})
    team = gitea("POST", f"/orgs/{old}/teams", {"name": "ops", "units_map": {"repo.wiki": "read"}})
    label = gitea("POST", f"/repos/{old}/lib/labels", {"name": "docs", "color": "#00ff00"})
    config = {"url": hook["url"], "content_type": "json"}
    body = {"type": "gitea", "config": config, "events": ["push"], "active": True}
    webhook = gitea("POST", f"/repos/{old}/lib/hooks", body)
    token = gitea("POST", f"/users/{USERNAME}/tokens", {"name": old, "scopes": ["read:user"]})
    owner = Output("oldOrg", "name")
    inside = {"owner": owner, "repository": Output("lib", "name")}
    team_props = {"organization": owner, "name": "ops", "units": {"repo.wiki": "read"}}
    token_props = {"user": USERNAME, "name": old, "scopes": ["read:user"]}
    program |= {
        "oldOrg": Instance("Organization", {"name": old}, old),
        "lib": Instance("Repository", {"owner": owner, "name": "lib"}, f"{old}/lib"),
        "oldTeam": Instance("Team", team_props, f"{old}/{team['id']}"),
        "oldLabel": Instance("Label", inside | {"name": "docs", "color": "00FF00"}, f"{old}/lib/{label['id']}"),
        "oldHook": Instance("Webhook", inside | {"url": hook["url"], "events": ["push"]}, f"{old}/lib/{webhook['id']}"),
        "oldToken": Instance("AccessToken", token_props, f"{USERNAME}/{token['id']}"),
    }
    assert host.apply(program).check().applied == {}
    program["lib"].props["autoInit"] = True
    assert host.apply(program).check().applied == {"lib": "update"}
    assert gitea("GET", f"/repos/{old}/lib")["id"] == repository["id"]

    # Drift. Gitea's PATCH also clears the organization's description.
    gitea("PATCH", f"/orgs/{name}", {"full_name": "Other"})
    gitea("PATCH", f"/repos/{name}/app", {"description": "edited"})
    gitea("PATCH", f"/teams/{team['id']}", {"name": "other"})
    gitea("PATCH", f"/repos/{old}/lib/hooks/{webhook['id']}", {"events": ["wiki"]})
    gitea("DELETE", f"/repos/{old}/lib/labels/{label['id']}")
    gitea("DELETE", f"/users/{USERNAME}/tokens/{token['id']}")
    for instance in program.values():
        instance.import_id = None
    updated = dict.fromkeys(["org", "app", "oldTeam", "oldHook"], "update")
    assert host.apply(program, refresh=True).check().applied == updated | {"oldLabel": "create", "oldToken": "create"}
    assert gitea("GET", f"/orgs/{name}")["description"] == 'Say "hi"'
    assert gitea("GET", f"/repos/{name}/app")["description"] == ""
    assert host.plan(program).check().planned == {}

    # Wrong credentials must not look like deleted objects.
    host.workspace.env["GITEA_PASSWORD"] = "hidden-wrong"
    with pytest.raises(Exception, match="status 401") as failure:
        host.plan(program).check()
    assert "hidden-" not in str(failure.value)
    host.workspace.env["GITEA_PASSWORD"] = PASSWORD

    states = [file for file in host.workspace.directory.rglob("*") if file.suffix in (".tfstate", ".json")]
    assert not [file for file in states if file.is_file() and PASSWORD in file.read_text()]
    host.destroy().check()
    assert [gitea("GET", f"/orgs/{it}") for it in (name, old)] == [None, None]
    assert not {name, old} & {it["name"] for it in gitea("GET", f"/users/{USERNAME}/tokens")}


@pytest.mark.slow
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_check_creates_and_removes_parents(host, gitea):
    config = json.dumps({"url": host.settings["url"]})
    report = host.run(denobridge_binary(), "check", host.package, "--yes", "--allow-requested", "--config", config)
    assert "6 of 6 resources passed" in report
    assert gitea("GET", "/orgs/check") is None
