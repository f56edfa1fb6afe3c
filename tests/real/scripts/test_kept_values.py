"""A run that succeeds has lost no value and no object."""

import re
import threading

import pytest

from scripts.file_package import install, load, printed
from scripts.host import Instance
from scripts.issuer_api import PLACEHOLDERS, IssuerApi, get_holders
from scripts.pulumi_host import PulumiHost

pytestmark = [pytest.mark.guard, pytest.mark.slow_variants("opentofu")]

USER = """\
const Props = z.object({ name: z.string(), writeOnly: z.object({ password: z.string() }) });

export default resource(Props).options({ OPTION }).methods({
  create: ({ props }) => (save("user", props), { id: "user" }),
  update: ({ props }) => save("user", { ...load("user"), ...props }),
  delete: () => remove("user"),
});
"""


def user(name, password):
    return {"user": Instance("User", {"name": name, "password": password, "writeOnlyPropsVersion": 1})}


@pytest.mark.warns("Missing option")
def test_update_needs_omit_unchanged(host):
    install(host, {"user": USER.replace("OPTION", "")})
    host.apply(user("a", "first")).check()

    outcome = host.apply(user("b", "generated"))
    assert not outcome.ok
    assert "Nothing was updated" in printed(outcome)
    host.destroy().check()

    install(host, {"user": USER.replace("OPTION", "omitUnchanged: true")}, version="1.1.0")
    host.apply(user("a", "first")).check()
    host.apply(user("b", "generated")).check()
    assert load(host, "user") == {"name": "b", "writeOnly": {"password": "first"}}


# The server adds a suffix to the name, and no read shows an object whose create has failed.
TOKEN = """\
const name = z.string().meta({ "x-sensitive": true });

export default resource(z.object({ name, isHidden: z.boolean() }), z.object({ name })).methods({
  async create({ props, reportId }) {
    const id = props.isHidden ? crypto.randomUUID() : "shown";
    save(id, {});
    await reportId(id);

    if (props.isHidden) throw new Error("The token is not listed");
    return { state: { name: `${props.name}-canary` } };
  },
  read: ({ props, state }) => props.isHidden ? { exists: false } : { state },
  update: ({ state }) => ({ state }),
  delete({ id, props, state }) {
    if (props.isHidden || state.name.endsWith("-canary")) remove(id);
  },
});
"""


@pytest.mark.warns("is tainted", "An output differs from its prop", "The unfinished object was not found")
def test_destroy_reaches_renamed_and_unseen_objects(host):
    install(host, {"token": TOKEN})
    server = host.workspace.directory / "server"
    program = {name: Instance("Token", {"name": name, "isHidden": name == "hidden"}) for name in ("shown", "hidden")}

    host.apply({"shown": program["shown"]}).check()
    for _ in range(2):
        assert not host.apply(program, refresh=True).ok
        assert len(list(server.iterdir())) == 2

    if isinstance(host, PulumiHost):
        assert "canary" not in host.pulumi.export()

    host.destroy().check()
    assert list(server.iterdir()) == []


ISSUED = """\
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";

const api = defineApi(({ url }) => ({ baseUrl: url, lag: 0, verifyPath: false }));

const token = z.string().optional().meta({ "x-sensitive": true, "x-computed": true });
const login = z.object({ name: z.string(), token });
const plain = z.object({ title: z.string(), hides: z.string(), note: z.string() });
const props = plain.extend({ login, members: z.array(login) });

export default new RestResource(api, { path: "/things/{id}", list: false, OPTIONS });
"""
MERGE = 'update: { method: "PATCH", merge: true }'
ISSUING = {
    "merged": f"props, {MERGE}",
    "whole": 'props, update: { method: "PATCH", merge: false }',
    "partial": "props, update: { partial: true }, omitUnchanged: true",
    "late": f'props, {MERGE}, updateOnly: ["note"]',
    "chosen": f'props: props.extend({{ login: login.optional().meta({{ "x-computed": true }}) }}), {MERGE}',
    "output": f"props: plain, state: z.object({{ login }}), {MERGE}",
}


@pytest.fixture
def issuer(host):
    with IssuerApi() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        host.settings["url"] = server.url
        yield server
        server.shutdown()


def issuing_program(note, members):
    def props(kind, hides):
        plain = {"title": f"{kind}-{hides}", "hides": hides, "note": note}
        if kind == "output":
            return plain
        login = {} if kind == "chosen" else {"login": {"name": "main"}}
        return plain | login | {"members": [{"name": name} for name in members]}

    # A request only has an output if the read does, and a mask there is refused.
    rows = [(kind, hides) for kind in ISSUING for hides in PLACEHOLDERS if kind != "output" or hides == "empty"]
    return {kind + hides.title(): Instance(kind.title(), props(kind, hides)) for kind, hides in rows}


def install_issuing(host):
    scripts = {kind: ISSUED.replace("OPTIONS", options) for kind, options in ISSUING.items()}
    config = {"properties": {"url": {"type": "string"}}}
    install(host, scripts, config=config, permissions={"*": ["net=127.0.0.1"]}, process="shared")


def test_update_repeats_nested_issued_secrets(host, issuer):
    install_issuing(host)

    def find_wrong_tokens():
        holders = [(title, it) for title, fields in issuer.objects.items() for it in get_holders(fields)]
        return [(title, it) for title, it in holders if it.get("token") != f"canary-{it['name']}"]

    for note, members in [("first", "abc"), ("second", "abc"), ("second", "cb")]:
        outcome = host.apply(issuing_program(note, members), refresh=True).check()
        assert "canary" not in printed(outcome)
        assert find_wrong_tokens() == []

    # A partial update need not undo a rotation.
    issuer.objects["partial-omit"]["login"]["token"] = "rotated"
    host.apply(issuing_program("third", "cb")).check()
    assert find_wrong_tokens() == [("partial-omit", {"name": "main", "token": "rotated"})]

    # A new element inherits no token, and the mask of a removed one stops nothing.
    host.apply(issuing_program("third", "bz")).check()
    for fields in issuer.objects.values():
        assert fields.get("members") in (None, [{"name": "b", "token": "canary-b"}, {"name": "z"}])


def test_update_keeps_the_issued_secret_of_an_import(host, issuer):
    install_issuing(host)
    rows = {"merged-nothing": "Merged", "partial-omit": "Partial", "merged-omit": "Merged"}

    def props(title, note):
        return {"title": title, "hides": title.split("-")[1], "note": note, "login": {"name": "a"}, "members": []}

    def program(notes, imports=False):
        pairs = zip(rows.items(), notes, strict=True)
        return {
            title.replace("-", ""): Instance(kind, props(title, note), title if imports else None)
            for (title, kind), note in pairs
        }

    issuer.objects |= {title: props(title, "a") | {"login": {"name": "a", "token": "issued"}} for title in rows}
    host.apply(program("aaa", imports=True)).check()
    host.apply(program("bba")).check()

    outcome = host.apply(program("bbb"))
    assert not outcome.ok
    assert "`login.token` has no stored value" in printed(outcome)
    assert [it["login"].get("token") for it in issuer.objects.values()] == ["issued"] * 3

    [(name, value)] = re.findall(r"(DENOBRIDGE_NO_SECRETS)=['\"]?([^\s'\"`]+)", printed(outcome))[:1]
    host.workspace.env[name] = value
    host.apply(program("bbb")).check()
