"""After an import, no update silently changes an unreadable prop that the user has not configured."""

import threading
from dataclasses import dataclass

import pytest

from scripts.file_package import install, printed
from scripts.host import Instance
from scripts.pulumi_host import PulumiHost
from scripts.user_api import UserApi

OWN = "set-on-the-server"

UNREADABLE = '{ "x-unreadable": true }'
SECRET = '{ "x-unreadable": true, "x-sensitive": true }'
FIELDS = {
    "optional": f"password: z.string().optional().meta({SECRET})",
    "nullable": f"password: z.string().nullable().meta({SECRET})",
    "plain": f'password: z.string().default("default").meta({UNREADABLE})',
    "secret": f'password: z.string().default("default").meta({SECRET})',
    "generated": f"password: z.string().default(() => `new-${{crypto.randomUUID()}}`).meta({SECRET})",
    "hidden": "writeOnly: z.object({ password: z.string().optional() })",
    "preset": 'writeOnly: z.object({ password: z.string().default("default") })',
}

PROPS = "const Props = z.object({ name: z.string(), note: z.string(), FIELD });\n"

REST = """\
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";

const api = defineApi(() => ({ baseUrl: "URL", lag: 0, verifyPath: false }));
export default new RestResource(api, { path: "/users/{id}", props: Props, omitUnchanged: true, update: UPDATE });
"""

HAND_WRITTEN = """\
const send = (method, id, body) => fetch(`URL/users/${id}`, { method, body: JSON.stringify(body) });

export default resource(Props).methods({
  create: async ({ props }) => ({ id: (await (await send("POST", "", props)).json()).id }),
  async read({ id }) {
    const { name, note } = await (await send("GET", id)).json();
    return { props: { name, note } };
  },
  update: async ({ id, props }) => void await send("PATCH", id, props),
});
"""

SCRIPTS = {
    "patch": REST.replace("UPDATE", "{ partial: true }"),
    "put": REST.replace("UPDATE", '{ method: "PUT", merge: false }'),
    "merge": REST.replace("UPDATE", "{ merge: true }"),
    "custom": REST.replace("UPDATE", "({ api, path, props }) => api.patch(path, { note: props.note })"),
    "hand": HAND_WRITTEN,
}


@dataclass(frozen=True)
class Expectation:
    # The server's password after an update. A generated one is cut to its prefix.
    password: str | None
    warns: bool = True
    fails: bool = False


KEPT = Expectation(OWN, warns=False)
REFUSED = Expectation(OWN, fails=True)

EXPECTED = {f"patch_{field}": KEPT for field in FIELDS} | {
    "put_optional": REFUSED,
    "put_plain": Expectation("default"),
    "put_secret": REFUSED,
    "put_generated": REFUSED,
    "put_hidden": REFUSED,
    "put_preset": REFUSED,
    "merge_optional": REFUSED,
    "custom_optional": Expectation(OWN),
    "custom_secret": REFUSED,
    "hand_optional": KEPT,
    "hand_secret": Expectation("default"),
    "hand_generated": Expectation("new-"),
}


@pytest.fixture
def api(host):
    with UserApi() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()

        scripts = {}
        for name in EXPECTED:
            script, field = name.split("_")
            scripts[name] = PROPS.replace("FIELD", FIELDS[field]) + SCRIPTS[script].replace("URL", server.url)
        install(host, scripts, process="shared", permissions={"*": ["net=127.0.0.1"]})

        yield server
        server.shutdown()


def program(note, ids=None, **props):
    kinds = {name: name.title().replace("_", "") for name in EXPECTED}
    ids = ids or {}

    return {name: Instance(kinds[name], {"name": name, "note": note, **props}, ids.get(name)) for name in EXPECTED}


def apply(host, instances):
    if isinstance(host, PulumiHost):
        return host.apply_with_preview(instances, "--continue-on-error")
    return host.apply(instances)


def named_in_warnings(outcome):
    names = set()
    for event in outcome.events:
        diagnostic = event.get("diagnostic") or event.get("diagnosticEvent") or {}
        address = diagnostic.get("address") or diagnostic.get("urn", "")

        if diagnostic.get("severity") == "warning" and "password" in str(diagnostic):
            names.add(address.replace("::", ".").rpartition(".")[2])
    return names


@pytest.mark.guard
@pytest.mark.warns("has no stored value", "will send the write-only values")
@pytest.mark.slow_variants("opentofu")
def test_update_keeps_the_password(host, api):
    ids = {name: api.add({"name": name, "note": "first", "password": OWN}) for name in EXPECTED}
    host.apply(program("first", ids)).check()

    for note in ("second", "third"):
        # The hand-written script has stored its generated default by the second update.
        expected = {name for name, result in EXPECTED.items() if result.warns}
        expected -= {"hand_generated"} if note == "third" else set()
        assert named_in_warnings(host.plan(program(note)).check()) == expected

        apply(host, program(note))

        for name, result in EXPECTED.items():
            user = api.users[ids[name]]
            password = user.get("password")
            actual = "new-" if password and password.startswith("new-") else password
            assert (actual, user["note"]) == (result.password, "first" if result.fails else note), name

    outcome = apply(host, program("fourth", password="configured")).check()
    assert "has no stored value" not in printed(outcome)
    assert {user["password"] for user in api.users.values() if "custom" not in user["name"]} == {"configured"}


NESTED = {
    "mapped": ("url: z.string(), PASSWORD", 'fields: { url: "config.url", password: "config.password" }'),
    "nested": ("config: z.object({ url: z.string(), PASSWORD })", "fields: {}"),
}


@pytest.mark.guard
@pytest.mark.warns("has no stored value")
@pytest.mark.slow_variants("opentofu")
def test_patch_omits_an_unchanged_parent(host, api):
    scripts = {}
    for name, (fields, option) in NESTED.items():
        props = PROPS.replace("FIELD", fields.replace("PASSWORD", FIELDS["secret"]))
        scripts[name] = props + REST.replace("URL", api.url).replace("UPDATE", f"{{ partial: true }}, {option}")
    install(host, scripts, version="1.1.0", permissions={"*": ["net=127.0.0.1"]})

    config = {"url": "old", "password": OWN}
    ids = {name: api.add({"name": name, "note": "first", "config": config}) for name in NESTED}

    def instances(note, url, ids):
        props = {"mapped": {"url": url}, "nested": {"config": {"url": url}}}
        return {
            name: Instance(name.title(), {"name": name, "note": note} | props[name], ids.get(name)) for name in NESTED
        }

    host.apply(instances("first", "old", ids)).check()
    assert "has no stored value" not in printed(host.apply(instances("second", "old", {})).check())
    assert [(user["note"], user["config"]) for user in api.users.values()] == [("second", config)] * 2

    assert named_in_warnings(host.plan(instances("second", "new", {})).check()) == NESTED.keys()


@pytest.mark.slow_variants("opentofu", "pulumi")
def test_created_object_is_quiet(host, api):
    host.apply(program("first")).check()
    passwords = [user.get("password") for user in api.users.values()]

    host.apply(program("second")).check()

    assert [user.get("password") for user in api.users.values()] == passwords
    assert {user["note"] for user in api.users.values()} == {"second"}
