"""Manages a real Gitea with examples/gitea."""

import base64
import json
import shutil

import pytest

from harness.sandbox import ROOT, denobridge_binary
from harness.servers.gitea import PASSWORD, USERNAME, Gitea
from harness.servers.http_api import HttpApi
from scripts.host import Instance, Output

# Gitea requires `login_name` in every update.
USER = """\
import { RestResource } from "@denobridge/script-sdk/rest";
import { z } from "zod";
import { api } from "./_api.ts";

export default new RestResource(api, {
  path: "/admin/users/{username}",
  read: "/users/{username}",
  create: { body: ({ body }) => ({ ...body, email: `${body.username}@example.org`, must_change_password: false }) },
  update: { partial: true, body: ({ body, props }) => ({ ...body, login_name: props.username }) },
  omitUnchanged: true,
  props: z.object({
    username: z.string(),
    fullName: z.string(),
    password: z.string().meta({ "x-sensitive": true, "x-unreadable": true }),
  }),
});
"""

HOOK = """\
import { RestResource } from "@denobridge/script-sdk/rest";
import { z } from "zod";
import { api } from "./_api.ts";
import fixes from "./hook.fixes.json" with { type: "json" };

const hook = { org: { $parent: "organization.name" }, url: "http://127.0.0.1:9/a", authorizationHeader: "Bearer one" };

export default new RestResource(api, {
  path: "/orgs/{org}/hooks/{id}",
  create: { body: ({ body }) => ({ ...body, type: "gitea", config: { ...body.config, content_type: "json" } }) },
  fields: { url: "config.url" },
  omitUnchanged: true,
  fixes,
  props: z.object({
    org: z.string(),
    url: z.string(),
    branchFilter: z.string().default(""),
    authorizationHeader: z.string().meta({ "x-sensitive": true, "x-unreadable": true }),
  }).meta({
    examples: [hook, { ...hook, url: "http://127.0.0.1:9/b", branchFilter: "main", authorizationHeader: "Bearer two" }],
  }),
});
"""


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

    # An edit keeps the fields that the scripts do not declare.
    hook_path = f"/repos/{old}/lib/hooks/{webhook['id']}"
    gitea("PATCH", f"/orgs/{old}", {"website": "https://example.org"})
    gitea("PATCH", hook_path, {"branch_filter": "main", "events": ["push"]})
    program["oldOrg"].props["description"] = "edited"
    program["oldHook"].props["active"] = False
    for instance in program.values():
        instance.import_id = None
    host.apply(program).check()
    assert gitea("GET", f"/orgs/{old}")["website"] == "https://example.org"
    assert gitea("GET", hook_path)["branch_filter"] == "main"

    # Drift. Gitea's PATCH also clears the organization's description.
    gitea("PATCH", f"/orgs/{name}", {"full_name": "Other"})
    gitea("PATCH", f"/repos/{name}/app", {"description": "edited"})
    gitea("PATCH", f"/teams/{team['id']}", {"name": "other"})
    gitea("PATCH", f"/repos/{old}/lib/hooks/{webhook['id']}", {"events": ["wiki"]})
    gitea("DELETE", f"/repos/{old}/lib/labels/{label['id']}")
    gitea("DELETE", f"/users/{USERNAME}/tokens/{token['id']}")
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
@pytest.mark.warns("these props were not exercised: `autoInit`")
def test_check_creates_and_removes_parents(host, gitea):
    config = json.dumps({"url": host.settings["url"]})
    assert "6 of 6 resources passed" in host.probe("--config", config)

    host.assert_upgrades_from_itself("--config", config)
    assert gitea("GET", "/orgs/check") is None


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform", "pulumi"], indirect=True)
def test_update_keeps_a_changed_password(session, host, gitea):
    name = host.workspace.prefix
    (host.package / "user.ts").write_text(USER)
    host.install()

    props = {"username": name, "fullName": "Ann", "password": "hidden-first"}
    host.apply({"ann": Instance("User", props)}).check()
    gitea("PATCH", f"/admin/users/{name}", {"login_name": name, "password": "hidden-second"})
    host.apply({"ann": Instance("User", props | {"fullName": "Anna"})}).check()

    credentials = base64.b64encode(f"{name}:hidden-second".encode()).decode()
    as_user = HttpApi(session.shared(Gitea).port, {"Authorization": f"Basic {credentials}"})
    assert as_user.call("GET", "/api/v1/user")["full_name"] == "Anna"


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_check_protects_the_secret_of_a_hook(host, gitea):
    fixes = host.package / "hook.fixes.json"
    fixes.write_text("{}")
    (host.package / "hook.ts").write_text(HOOK)

    # Gitea erases the authorization header that an update omits. A merge sends it every time.
    config = json.dumps({"url": host.settings["url"]})
    flags = ["--probe", "--fix", "--yes", "--allow-requested", "--config", config]
    host.run(denobridge_binary(), "check", host.package, "--resource=hook", *flags)

    assert json.loads(fixes.read_text())["options"] == {"update": {"method": "PATCH", "merge": True}}
