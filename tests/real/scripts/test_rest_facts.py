"""A REST resource concludes only what its script declares, or what a read shows."""

import json
import threading

import pytest

from harness.sandbox import denobridge_binary
from scripts.file_package import install, printed, write
from scripts.host import Instance
from scripts.pulumi_host import PulumiHost
from scripts.user_api import UserApi

USER = """\
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";

// A function that needs its settings must not hide the missing options.
const api = defineApi(({ url }) => ({ baseUrl: url.trim(), lag: 0, API }));

const password = z.string().optional().meta({ "x-unreadable": true, "x-sensitive": true });
const examples = [{ name: "a", note: "first" }, { name: "b", note: "second", password: "p" }];
const props = z.object({ name: z.string(), note: z.string(), password }).meta({ examples });

export default new RestResource(api, { path: "/users/{id}", props, list: false, OPTIONS });
"""
WHOLE = 'update: { method: "PUT", merge: false }'


@pytest.fixture
def api(host):
    with UserApi() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        host.settings["url"] = server.url
        host.workspace.env["SITE_URL"] = server.url
        yield server
        server.shutdown()


def package(options, api="verifyPath: false"):
    config = {"properties": {"url": {"type": "string", "x-env": "SITE_URL"}}}
    script = USER.replace("API", api).replace("OPTIONS", options)
    return {"scripts": {"user": script}, "config": config, "permissions": {"*": ["net=127.0.0.1"]}}


def user(note, import_id=None, name="a"):
    return Instance("User", {"name": name, "note": note}, import_id)


def attempt(host, program):
    return host.apply_with_preview(program) if isinstance(host, PulumiHost) else host.apply(program)


def denobridge(host, *arguments):
    command = [denobridge_binary(), *arguments]
    return host.workspace.session.execute(command, cwd=host.workspace.directory, env=host.workspace.env, succeeds=None)


@pytest.mark.warns("Missing option")
@pytest.mark.slow_variants("opentofu")
def test_refused_project_can_be_fixed_or_destroyed(host, api):
    install(host, **package('update: "PUT"', api=""))
    program = {"a": user("first"), "b": user("first", name="b")}
    assert "Missing option" not in printed(host.apply(program).check())
    assert host.plan(program).check().planned == {}

    program["a"] = user("second")
    assert 'update: { method: "PUT", merge: false }' in printed(attempt(host, program)).replace('\\"', '"')
    assert {stored["note"] for stored in api.users.values()} == {"first"}

    host.destroy().check()
    assert api.users == {}

    install(host, **package(WHOLE), version="1.1.0")
    host.apply(program).check()
    host.apply(program | {"a": user("third")}).check()
    assert {stored["note"] for stored in api.users.values()} == {"first", "third"}


@pytest.mark.guard
@pytest.mark.warns("Missing option")
@pytest.mark.slow_variants("opentofu")
def test_replacement_is_refused_before_its_delete(host, api):
    install(host, **package("update: false"))
    host.apply({"a": user("first")}).check()

    install(host, **package('update: false, unique: ["name"]'), version="1.1.0")
    with pytest.raises(AssertionError, match="Missing option `paging`"):
        host.plan({"a": user("second")}).check()
    assert len(api.users) == 1

    assert host.plan({"a": user("first")}).check().planned == {}
    host.destroy().check()


@pytest.mark.warns("has no stored value")
@pytest.mark.slow_variants("opentofu")
def test_user_declares_that_an_import_has_no_secret(host, api):
    install(host, **package(WHOLE))
    ids = {"bare": api.add({"name": "a", "note": "first"}), "secured": api.add({"name": "a", "note": "first"})}
    api.users[ids["secured"]]["password"] = "kept"
    host.apply({name: user("first", user_id) for name, user_id in ids.items()}).check()

    program = {"bare": user("second"), "secured": user("first")}
    setting = f"{'site:User' if isinstance(host, PulumiHost) else 'site_user'}@{ids['bare']}"
    assert f"DENOBRIDGE_NO_SECRETS={setting}" in printed(attempt(host, program))
    assert api.users[ids["bare"]]["note"] == "first"

    host.workspace.env["DENOBRIDGE_NO_SECRETS"] = setting
    host.apply(program).check()
    assert "would lose" in printed(attempt(host, program | {"secured": user("second")}))

    # The state records the declaration.
    del host.workspace.env["DENOBRIDGE_NO_SECRETS"]
    host.apply(program | {"bare": user("third")}).check()
    assert [(stored["note"], stored["password"]) for stored in api.users.values()] == [
        ("third", None),
        ("first", "kept"),
    ]


@pytest.mark.slow_variants("opentofu")
def test_refusal_names_the_owner(host, api):
    lister = (
        'unique: ["name"], update: { partial: true }, omitUnchanged: true, '
        'list: async ({ api }) => [await api.find("/users/1")].filter(Boolean)'
    )
    install(host, **package(lister))
    host.apply({"first": user("n")}).check()

    output = printed(attempt(host, {"first": user("n"), "second": user("n")}))

    assert "the state has that ID as" in output
    assert "DENOBRIDGE_ADOPT" not in output
    assert len(api.users) == 1


@pytest.mark.warns("Missing option", "provider_installation")
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_tools_name_missing_facts(host, api):
    def missing(*arguments):
        result = denobridge(host, *arguments, "--yes", "--allow-requested", "--json")
        [report] = json.loads(result.stdout)["resources"]
        assert (result.returncode, api.users) == (1 if report["findings"] else 0, {})
        return {finding["message"].split("`")[1] for finding in report["findings"]}

    write(host, **package('update: "PUT"', api=""))
    warnings = denobridge(host, "dev", host.package, "--only=terraform", "--no-library").stderr
    assert "user.ts: Missing option `merge`" in warnings
    assert "user.ts: Missing option `verifyPath`" in warnings
    assert missing("check", host.package) == {"merge", "verifyPath"}
    assert missing("check", host.package, "--from", host.package) == {"merge", "verifyPath"}

    # The earlier version of an upgrade cannot declare anything.
    earlier = host.package.rename(host.package.with_name("earlier"))
    host.package.mkdir()
    (host.package / "deno.json").write_text((earlier / "deno.json").read_text())
    write(host, **package(WHOLE))
    assert "Missing" not in denobridge(host, "dev", host.package, "--only=terraform", "--no-library").stderr
    assert missing("check", host.package, "--from", earlier) == set()
