"""A run stops if a write would not do what its plan shows. Similar, correct use passes quietly."""

import json

import pytest

from harness import terraform
from harness.sandbox import denobridge_binary
from scripts.file_package import install, load, printed, save, write
from scripts.host import Instance, Output
from scripts.pulumi_host import PulumiHost
from scripts.test_http import serve

pytestmark = pytest.mark.slow_variants("opentofu")
terraform_only = pytest.mark.parametrize("host", ["terraform", "opentofu"], indirect=True)


def refused(outcome, text):
    assert not outcome.ok
    assert text in " ".join(printed(outcome).split())


def stored(host):
    return sorted(file.name for file in (host.workspace.directory / "server").iterdir())


LOGIN = """\
const text = (keywords) => z.string().meta(keywords);
const Props = z.object({
  formatted: text({ format: "password" }),
  keyed: z.record(z.string(), text({ "x-secret": true })),
  listed: z.array(z.object({ key: text({ "x-ms-secret": true }) })),
  sensitive: z.object({ key: z.string() }),
  nested: z.object({ writeOnly: z.object({ key: z.string() }), sensitive: z.boolean(), name: z.string() }),
  shown: text({ format: "password", "x-sensitive": false }),
});

export default resource(Props).methods({ create: ({ props, config }) => void save("login", { props, config }) });
"""


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_every_mark_hides_its_value(host):
    host.settings["token"] = "hidden-setting"
    install(host, {"login": LOGIN}, config={"properties": {"token": {"type": "string", "format": "password"}}})
    props = {
        "formatted": "hidden-format",
        "keyed": {"a": "hidden-entry"},
        "listed": [{"key": "hidden-element"}],
        "sensitive": {"key": "hidden-group"},
        "nested": {"writeOnly": {"key": "hidden-nested"}, "sensitive": True, "name": "visible-sibling"},
        "shown": "visible-override",
    }

    host.apply({"a": Instance("Login", props)}).check()
    shown = host.run(host.executable, "show", "-no-color")

    assert "hidden-" not in shown
    assert "visible-sibling" in shown
    assert "visible-override" in shown
    assert load(host, "login") == {"props": props, "config": {"token": "hidden-setting"}}


SPELLING = """\
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";

const props = z.object({ name: z.string().meta({ "KEYWORD": true }) });
const api = defineApi(() => ({ baseUrl: "http://127.0.0.1:9", verifyPath: false }));

export default new RestResource(api, { path: "/things/{id}", props, update: false, list: false, OPTION: true });
"""


@pytest.mark.parametrize("host", ["terraform"], indirect=True)
@pytest.mark.parametrize(
    ("keyword", "option", "suggestion"),
    [("x-replace", "overwrite", "x-replaces"), ("x-sortable", "overwirte", "overwrite")],
)
def test_misspelling_fails_the_commands_of_an_author(host, keyword, option, suggestion):
    write(host, {"thing": SPELLING.replace("KEYWORD", keyword).replace("OPTION", option)})

    for command in (["dev"], ["build", "--out=dist"], ["check", "--yes"]):
        arguments = [denobridge_binary(), *command, host.package]
        workspace = host.workspace
        result = workspace.session.execute(arguments, cwd=workspace.directory, env=workspace.env, succeeds=False)
        assert f"did you mean `{suggestion}`?" in result.stdout + result.stderr

    install(host, {"thing": SPELLING.replace("KEYWORD", "x-sortable").replace("OPTION", "overwrite")})


GRANT = """\
export default resource(z.object({ user: z.number() })).options({ exactIntegers: false }).methods({
  create: ({ props }) => void save(props.user, {}),
});
"""


@pytest.mark.guard
@terraform_only
def test_rounded_integer_fails_the_plan(host):
    exact = GRANT.replace("false", "true").replace("z.number()", "z.any()")
    install(host, {"grant": GRANT, "exact": exact})

    refused(host.plan({"a": Instance("Grant", {"user": 2**60 + 1})}), "would receive a rounded integer")

    host.apply({"a": Instance("Grant", {"user": 2**53}), "b": Instance("Exact", {"user": 2**60 + 1})}).check()
    assert stored(host) == [str(2**60 + 1), str(2**53)]


ACCOUNT = """\
const Props = z.object({ writeOnly: z.object({ password: z.string().optional(), token: z.string() }) });
const put = ({ props }) => void save("account", props.writeOnly);

export default resource(Props).options({ omitUnchanged: false }).methods({
  create: put,
  update: (call) => call.writeOnlyChanged ? put(call) : undefined,
});
"""


@pytest.mark.guard
@terraform_only
def test_ignored_write_only_value_is_not_sent(host):
    install(host, {"account": ACCOUNT})
    props = {"password": "first", "token": "one"}
    host.apply({"a": Instance("Account", props)}).check()
    save(host, "account", "rotated")

    refused(host.apply({"a": Instance("Account", props, ignore_changes=("password",))}), "plan lacked a write-only")
    assert load(host, "account") == "rotated"

    host.apply({"a": Instance("Account", props | {"token": "two"})}).check()
    assert load(host, "account") == {"password": "first", "token": "two"}


SITE = """\
const Props = z.object({
  region: z.string().meta({ "x-replaces": true }),
  file: z.string().meta({ "x-contents": true }),
});

export default resource(Props).methods({
  create: () => void save("site", {}),
  update() {},
  delete: () => remove("site"),
});
"""

BUILDER = 'export default resource(z.object({})).methods({ create: () => void save("index", {}) });'


@pytest.mark.guard
def test_replacement_needs_its_contents(host):
    install(host, {"site": SITE, "builder": BUILDER})
    save(host, "index", {})
    host.apply({"site": Instance("Site", {"region": "eu", "file": "server/index"})}).check()
    (host.workspace.directory / "server/index").unlink()

    refused(host.apply({"site": Instance("Site", {"region": "us", "file": "server/index"})}), "-target")
    assert stored(host) == ["site"]

    if not isinstance(host, PulumiHost):
        host.plan({"site": Instance("Site", {"region": "eu", "file": "server/index"})}).check()
        command = [host.executable, "plan", "-json", "-replace=site_site.site"]
        refused(terraform.outcome(*host.workspace.run(command)), "-target")

    site = Instance("Site", {"region": Output("builder", "id"), "file": "server/index"})
    assert host.apply({"builder": Instance("Builder", {}), "site": site}).check().applied["site"] == "replace"


RELEASE = """\
const head = () => ({ commit: load("head") });

export default resource(z.object({}), z.object({ commit: z.string() })).options({ alwaysPlan: true }).methods({
  create: () => ({ state: head() }),
  update: () => ({ state: head() }),
  modifyPlan: ({ props }) => props ? { plannedState: head() } : undefined,
});
"""


@pytest.mark.guard
def test_failed_check_for_outside_changes_fails_the_plan(host):
    install(host, {"release": RELEASE})
    program = {"a": Instance("Release", {})}
    save(host, "head", "one")
    host.apply(program).check()
    assert host.plan(program).check().planned == {}

    (host.workspace.directory / "server/head").unlink()
    refused(host.plan(program), "cannot tell whether the resource needs a change")

    refresh = ["refresh", "--yes", "--stack=dev"] if isinstance(host, PulumiHost) else ["plan", "-refresh-only"]
    host.run(host.executable, *refresh)
    assert host.apply({}).check().applied == {"a": "delete"}


AREA = """\
const Props = z.object({ region: z.string().default(process.env.AREA_REGION ?? "eu") });

export default resource(Props).methods({ create: ({ props }) => void save(props.region, {}) });
"""


@pytest.mark.guard
def test_default_that_is_not_constant_fails_the_plan(host):
    install(host, {"area": AREA}, permissions={"*": ["write", "env"]})
    host.workspace.env["AREA_REGION"] = "us"

    refused(host.plan({"a": Instance("Area", {})}), "Default is not constant")

    host.apply({"a": Instance("Area", {"region": "us"})}).check()
    assert stored(host) == ["us"]


QUEUE = """\
function findAccount() {
  try {
    new Deno.Command("true").outputSync();
  } catch {}
}

export default resource(z.object({ url: z.string(), helper: z.boolean() })).methods({
  async create({ props }) {
    if (props.helper) findAccount();
    await fetch(props.url, { method: "POST", body: "{}" }).then((response) => response.text(), () => {});
    return { id: "queue" };
  },
  delete() {},
});
"""


@pytest.mark.guard
@pytest.mark.warns("is tainted")
@pytest.mark.parametrize("is_optional", [False, True])
def test_denied_command_stops_its_create(host, is_optional):
    host.workspace.env["NO_PROXY"] = "127.0.0.1"
    host.settings["permissions"] = {"allow": ["net"], "deny": ["run=true"] if is_optional else []}
    install(host, {"queue": QUEUE}, permissions={"*": ["net"]})

    with serve() as server:
        program = {
            name: Instance("Queue", {"url": f"{server.url}/{name}", "helper": name == "denied"})
            for name in ("denied", "other")
        }
        outcome = host.apply(program)

    posted = sorted(path for _, path, *_ in server.requests)
    if is_optional:
        outcome.check()
        assert posted == ["/denied", "/other"]
    else:
        refused(outcome, "A command was denied")
        assert "/denied" not in posted
        assert host.destroy().check().applied["denied"] == "delete"


HOOK = """\
const secret = z.string().optional().meta({ "x-unreadable": true, "x-replaces": true });

export default resource(z.object({ name: z.string(), secret, ADDED })).methods({
  create: ({ props }) => (save(props.name, props), { id: props.name }),
  read: ({ id }) => ({ props: { name: load(id).name } }),
  update() {},
  delete: ({ id }) => remove(id),
});
"""


@pytest.mark.guard
@pytest.mark.warns("may change an unreadable prop", "since its SDK was generated")
def test_first_unreadable_value_replaces_only_a_created_object(host):
    install(host, {"hook": HOOK.replace("ADDED", "")})
    save(host, "imported", {"name": "imported"})

    def program(**props):
        return {name: Instance("Hook", {"name": name, **props}) for name in ("created", "imported")}

    host.apply(program() | {"imported": Instance("Hook", {"name": "imported"}, import_id="imported")}).check()
    assert host.plan(program(secret="key")).check().planned == {"created": "replace", "imported": "update"}

    # The objects are older than these props.
    added = "pin: secret, boot: z.object({ size: z.number().default(1) }).prefault({}).meta(secret.meta())"
    install(host, {"hook": HOOK.replace("ADDED", added)}, version="1.1.0")
    assert "replace" not in host.plan(program(pin="1234")).check().planned.values()


DEEP = """\
const value = Array.from({ length: 125 }).reduce((child) => ({ child }), 1);

export default resource(z.object({}), z.object({ value: z.any() })).methods({ create: () => ({ state: { value } }) });
"""


@terraform_only
def test_deepest_output_can_be_read_again(host):
    install(host, {"deep": DEEP})
    program = {"a": Instance("Deep", {})}
    host.apply(program).check()

    assert host.plan(program).check().planned == {}
    host.destroy().check()


LINK = """\
const State = z.object({ OUTPUT: z.string().meta(KEYWORDS) });
const write = ({ props }) => ({ state: { OUTPUT: `https://${props.name}` } });

export default resource(z.object({ name: z.string() }), State).methods({ create: write, update: write });
"""


@pytest.mark.guard
@terraform_only
@pytest.mark.warns("[Dd]eprecated", "^Failed to decode resource from state")
def test_renamed_output_keeps_its_former_name(host):
    def program(name):
        return {"link": Instance("Link", {"name": name}), "user": Instance("Link", {"name": Output("link", "url")})}

    def attributes():
        state = json.loads((host.workspace.directory / "terraform.tfstate").read_text())
        return {resource["name"]: resource["instances"][0]["attributes"] for resource in state["resources"]}

    install(host, {"link": LINK.replace("OUTPUT", "url").replace("KEYWORDS", "{}")})
    host.apply(program("one")).check()

    renamed = LINK.replace("OUTPUT", "webUrl").replace("KEYWORDS", '{ "x-renamed-from": "url" }')
    install(host, {"link": renamed}, version="1.1.0")
    assert host.apply(program("one")).check().applied == {}
    assert host.plan(program("one")).check().planned == {}

    host.apply(program("two")).check()
    assert (
        attributes()["link"]["url"] == attributes()["link"]["web_url"] == attributes()["user"]["name"] == "https://two"
    )
