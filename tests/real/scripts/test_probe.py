"""Runs `denobridge check` on a first draft, against a server that has one quirk at a time."""

import json

import pytest

from harness.sandbox import denobridge_binary
from harness.workspace import Workspace
from scripts.host import write_package
from scripts.quirky_api import serve

SCHEMA = """
import { ZodResourceProvider } from "./_sdk/mod.ts";
import { defineApi, RestResource } from "./_sdk/rest.ts";
import { z } from "zod";
import fixes from "./thing.fixes.json" with { type: "json" };

const bareApi = defineApi(() => ({ baseUrl: "URL", lag: 0 }));
const api = defineApi(() => ({ baseUrl: "URL", lag: 0, verifyPath: "/health", paging: { style: "none" } }));
const props = z.object({
  name: z.string(),
  color: z.string().optional(),
  note: z.string().optional(),
  site: z.string().optional().meta({ "x-computed": true }),
  due: z.string().optional(),
  tags: z.array(z.string()).optional(),
  wiki: z.boolean().optional(),
  access: z.enum(["read", "write"]).optional(),
}).meta({
  examples: [
    { name: "one" },
    { name: "two", color: "#FF00AA", note: "1h", site: "s", due: "2030-01-01T12:00:00+02:00", tags: ["b", "a"] },
  ],
});
"""
PARTIAL = "update: { partial: true }"
STATE = "state: z.object({ token: z.string() })"
DRAFT = f'new RestResource(api, {{ path: "/things/{{id}}", props, {STATE}, {PARTIAL}, fixes }});'
SINGLETON = f'new RestResource(api, {{ path: "/things/theirs", create: "PUT", {PARTIAL}, overwrite: true, props }});'
HAND_WRITTEN = """
new ZodResourceProvider(props, {
  create: async (props, context) => ({ id: (await api(context).post("/things", props)).id }),
  async read(id, _, context) {
    const props = await api(context).find(`/things/${id}`);
    return props ? { props } : { exists: false };
  },
  async update(id, next, current, _, context) {
    const removed = Object.keys(current).filter((name) => name !== "site").map((name) => [name, null]);
    await api(context).patch(`/things/${id}`, { ...Object.fromEntries(removed), ...next });
  },
  delete: (id, _props, _state, context) => api(context).delete(`/things/${id}`),
}, { fixes });
"""

FIXED = {
    "lowercases": {"keywords": {"color": {"x-equality": "case-insensitive"}}},
    "uppercases_name": {"keywords": {"name": {"x-equality": "case-insensitive"}}},
    "returns_utc": {"keywords": {"due": {"x-equality": "timestamp"}}},
    "sorts": {"keywords": {"tags": {"x-equality": "unordered"}}},
    "rejects_null": {"keywords": {"tags": {"x-equality": "empty-is-absent"}}},
    "ignores_null": {"keywords": {"note": {"x-equality": "empty-is-absent"}}},
    "chooses_value": {"keywords": {"note": {"x-computed": True}}},
    "token_only_once": {"keywords": {"token": {"x-unreadable": True, "x-sensitive": True}}},
    "create_ignores_flag": {"options": {"updateAfterCreate": True}},
    "clears_omitted": {"options": {"update": {"method": "PATCH", "merge": True}}},
    "ignores_rename": {"options": {"createOnly": ["name"]}},
    "returns_existing": {"options": {"unique": ["name"]}},
    "empty_list_fails": {"options": {"emptyListStatus": 404}},
    "rejects_parallel": {"options": {"lock": "writes"}},
}
REPORTED = {
    "strips_hash": "different",
    "expands_list": "different",
    "returns_objects": "not-returned",
    "returns_other_member": "different",
    "returns_seconds": "different",
    "hides_flag": "not-returned",
    "renames_field": "not-returned",
    "wraps": "not-returned",
    "no_item_read": "read-failed",
    "missing_get_fails": "not-deleted",
    "missing_delete_fails": "second-delete-failed",
    "lists_by_post": "list-failed",
    "lists_keys": "list-failed",
    "truncates_list": "not-listed",
    "create_returns_nothing": "create-failed",
    "path_uses_other_field": "not-found",
    "rejects_updates": "update-failed",
    "delete_fails": "delete-failed",
    "ignores_delete": "not-deleted",
}


@pytest.fixture
def api():
    with serve() as api:
        yield api


@pytest.fixture
def check(session, api):
    """Returns the report of the resource, with the content of its fixes file as `stored`."""
    with Workspace(session, []) as workspace:
        package = workspace.directory / "demo"
        write_package(workspace, package)
        fixes = package / "thing.fixes.json"
        fixes.write_text("{}")
        (package / "denobridge.json").write_text(json.dumps({"name": "demo", "permissions": {"*": ["net"]}}))

        def run(*flags, script=DRAFT, parent=None):
            if parent:
                (package / "box.ts").write_text(SCHEMA.replace("URL", api.url) + parent)
            (package / "thing.ts").write_text(SCHEMA.replace("URL", api.url) + script)
            command = [denobridge_binary(), "check", package, "--yes", "--json", "--allow=net=127.0.0.1", *flags]
            result = workspace.session.execute(command, env=workspace.env, succeeds=None)

            [report] = json.loads(result.stdout)["resources"]
            is_blocked = "already-exists" in codes(report, "warning")
            assert result.returncode == (report["status"] == "failed" or is_blocked)
            return report | {"stored": json.loads(fixes.read_text())}

        yield run


def codes(report, severity="error"):
    return [finding["code"] for finding in report["findings"] if finding["severity"] == severity]


@pytest.mark.slow_variants("quirks0-hand_written", "quirks1")
@pytest.mark.parametrize("script", [DRAFT, HAND_WRITTEN], ids=["rest", "hand_written"])
@pytest.mark.parametrize("quirks", [set(), {"allows_duplicates", "rotates_token", "update_returns_nothing"}])
def test_correct_resource_has_no_findings(api, check, script, quirks):
    api.quirks = quirks
    report = check("--probe", script=script)
    assert (report["findings"], report["stored"], api.things) == ([], {}, {})


@pytest.mark.parametrize(
    "quirk", [pytest.param(quirk, marks=() if quirk == "sorts" else pytest.mark.slow) for quirk in FIXED]
)
def test_stores_proved_fix(api, check, quirk):
    api.quirks = {quirk}
    script = DRAFT.replace(f"{PARTIAL}, ", "") if quirk == "clears_omitted" else DRAFT

    assert check("--probe", "--fix", script=script)["stored"] == FIXED[quirk] | {"verified": True}
    assert api.things == {}


@pytest.mark.slow
def test_masked_value_passes(api, check):
    api.quirks = {"masks"}
    [finding] = check("--probe", "--fix")["findings"]
    assert finding["fix"] == {"safe": False, "options": {"omitUnchanged": True}}

    report = check("--probe", "--fix", script=DRAFT.replace("fixes", "omitUnchanged: true, fixes"))
    assert (report["findings"], report["stored"]) == ([], {"verified": True})


@pytest.mark.slow
@pytest.mark.warns("not exercised")
def test_replacing_prop_stays_computed(api, check):
    api.quirks = {"chooses_value"}
    script = resource("note: z.string().optional()", 'replaceOnChange: ["note"]')

    for _ in range(2):
        report = check("--probe", "--fix", script=script)
        assert report["stored"]["keywords"]["note"] == {"x-computed": True}


@pytest.mark.slow
def test_stored_fixes_apply_after_reload(api, check):
    api.quirks = {"uppercases_name", "ignores_rename", "rejects_null", "ignores_null", "token_only_once"}
    assert check("--probe", "--fix")["status"] == "passed"
    assert check("--probe")["findings"] == []


@pytest.mark.slow
@pytest.mark.parametrize("quirk", REPORTED)
@pytest.mark.warns(
    "Server-chosen values are missing",
    "The object still exists",
    "The new object cannot be read",
    "Zod Validation Issue",
    "does not match the schema",
    "The response has the value of",
    "not exercised",
)
def test_reports_quirk_without_safe_fix(api, check, quirk):
    api.quirks = {quirk}
    report = check("--probe", "--fix")

    assert REPORTED[quirk] in codes(report)
    assert report["stored"] == {"verified": False}
    assert "x-replaces" not in json.dumps(report)
    assert bool(report["leftovers"]) == bool(api.things)


@pytest.mark.guard
def test_replacement_and_default_are_only_proposed(api, check):
    api.quirks = {"ignores_rename", "rejects_null"}
    report = check("--probe", "--fix", script=HAND_WRITTEN)

    [replacement, default] = [finding for finding in report["findings"] if finding["severity"] == "error"]
    assert replacement["fix"] == {"safe": False, "keywords": {"name": {"x-replaces": True}}}
    assert "deletes the object" in replacement["hint"]
    assert default["fix"] == {"safe": False, "keywords": {"tags": {"default": []}}}
    assert report["stored"] == {"verified": False}


@pytest.mark.slow
@pytest.mark.warns("list failed", "not exercised", "update failed to")
def test_default_check_only_warns_about_list_and_removal(api, check):
    api.quirks = {"rejects_null", "lists_by_post"}
    report = check()
    assert report["status"] == "passed"
    assert codes(report, "warning") == ["update-failed", "list-failed", "not-exercised"]


@pytest.mark.guard
@pytest.mark.parametrize(
    ("name", "quirk", "flags", "code"),
    [
        ("two", "", ["--probe"], "already-exists"),
        ("two", "lists_ids", ["--probe"], "already-exists"),
        ("one", "", [], "already-exists"),
        ("one", "lists_by_post", ["--probe"], "list-failed"),
        ("one", "truncates_list", ["--probe"], "takes-over"),
        ("one", "truncates_list", [], "takes-over"),
    ],
)
@pytest.mark.warns("of the existing object")
def test_existing_object_is_untouched(api, check, name, quirk, flags, code):
    api.quirks = {"returns_existing", quirk}
    api.things["theirs"] = {"id": "theirs", "name": name, "token": "t"}

    assert [finding["code"] for finding in check(*flags)["findings"]] == [code]
    assert set(api.writes) == ({("POST", "/things")} if code == "takes-over" else set())


@pytest.mark.guard
@pytest.mark.warns("not exercised")
def test_any_required_string_may_be_the_key(api, check):
    api.quirks = {"returns_existing"}
    api.key = "note"
    script = DRAFT.replace("props,", "props: props.required({ note: true }),")
    flags = ["--probe", "--fix", '--props={"name": "a", "note": "x"}', '--then={"name": "b", "note": "y"}']
    assert check(*flags, script=script)["stored"]["options"] == {"unique": ["note"]}

    api.things["theirs"] = {"id": "theirs", "name": "other", "note": "y", "token": "t"}
    api.writes.clear()
    assert (codes(check(*flags, script=script)), api.writes) == (["already-exists"], [])


@pytest.mark.guard
@pytest.mark.warns("not exercised", "update failed to")
def test_blanking_a_hidden_prop_is_only_proposed(api, check):
    api.quirks = {"rejects_null"}
    hidden = 'props: props.extend({ tags: props.shape.tags.meta({ "x-unreadable": true }) }).meta(props.meta()),'
    report = check("--fix", script=DRAFT.replace("props,", hidden))
    assert (report["findings"][0]["fix"]["safe"], report["stored"]) == (False, {})


@pytest.mark.slow
@pytest.mark.warns("not exercised")
def test_fixes_normalized_create_only_prop(api, check):
    api.quirks = {"uppercases_name"}
    assert (
        check("--fix", script=DRAFT.replace("props,", 'props, createOnly: ["name"],'))["stored"]
        == FIXED["uppercases_name"]
    )


@pytest.mark.slow
@pytest.mark.warns("not exercised")
def test_probes_computed_prop_with_one_value(api, check):
    api.quirks = {"ignores_site"}
    examples = '--props={"name": "a", "site": "s"}'
    [finding] = [finding for finding in check("--probe", examples)["findings"] if finding["severity"] == "error"]
    assert finding["fix"]["options"] == {"createOnly": ["site"]}


@pytest.mark.guard
@pytest.mark.warns("only one such object")
def test_singleton_is_probed_only_when_named(api, check):
    original = {"id": "theirs", "name": "mine", "site": "home", "wiki": True}
    api.things["theirs"] = dict(original)
    assert (check("--probe", script=SINGLETON)["status"], api.writes) == ("skipped", [])

    replacing = SINGLETON.replace(PARTIAL, 'update: "PUT"')
    assert (codes(check("--probe", "--resource=thing", script=replacing)), api.writes) == (["setup"], [])

    [finding] = check("--probe", "--resource=thing", script=SINGLETON)["findings"]
    assert finding["fix"] == {"safe": True, "keywords": {"wiki": {"x-computed": True}}}
    assert set(api.writes) == {("PATCH", "/things/theirs")}
    assert {name: value for name, value in api.things["theirs"].items() if value is not None} == original


def resource(fields, options="", api="api", examples='{ name: "one" }, { name: "two" }'):
    """Returns a script whose props are a name and `fields`."""
    props = f"z.object({{ name: z.string(), {fields} }}).meta({{ examples: [{examples}] }})"
    if "update:" not in options:
        options = f"{PARTIAL}, {options}"
    return f'new RestResource({api}, {{ path: "/things/{{id}}", props: {props}, fixes, {options} }});'


@pytest.mark.guard
@pytest.mark.warns("not exercised")
def test_stores_only_proved_constants_as_resets(api, check):
    api.defaults = lambda thing: {
        "admin": False,
        "slug": thing["name"].upper(),
        "port": 443 if thing.get("secure") else 80,
        "position": len(api.things) + 1,
        "owner": "ann",
        "pin": "abc",
        "quota": 5,
        "digest": False,
    }
    fields = """
      admin: z.boolean().optional(),
      secure: z.boolean().optional(),
      slug: z.string().optional(),
      port: z.number().optional(),
      position: z.number().optional(),
      owner: z.string().optional(),
      pin: z.string().optional().meta({ "x-sensitive": true }),
      quota: z.number().optional(),
      digest: z.boolean().optional().meta({ "x-variant-field": true }),
    """
    untested = ["slug", "port", "position", "owner", "pin", "quota"]
    computed = {path: {"x-computed": True} for path in [*untested, "digest"]}

    stored = check("--probe", "--fix", script=resource(fields))["stored"]
    assert stored["keywords"] == computed | {"admin": {"x-reset": False}}
    assert (stored["verified"], stored["untested"], api.things) == (False, untested, {})


@pytest.mark.guard
@pytest.mark.warns("not exercised")
def test_create_never_sends_a_learned_value(api, check):
    creates = []

    def encrypt_large_volumes(thing):
        creates.append(thing)
        return {"encrypted": thing["size"] >= 100}

    api.defaults = encrypt_large_volumes
    script = resource("size: z.number(), encrypted: z.boolean().optional()", examples='{ name: "a", size: 1 }')
    stored = check("--probe", "--fix", script=script)["stored"]
    assert stored["keywords"] == {"encrypted": {"x-reset": False}}

    creates.clear()
    check('--props={"name": "large", "size": 500}', "--skip-import", script=script)
    assert creates == [{"name": "large", "size": 500}]


@pytest.mark.slow
@pytest.mark.warns("not exercised")
def test_partly_filled_object_is_reset(api, check):
    api.defaults = lambda _: {"access": {"owner": "ann"}}
    api.rewrite_update = lambda thing, body: body | {"access": thing["access"] | body.get("access", {})}
    fields = "access: z.object({ public: z.boolean().optional(), owner: z.string().optional() }).optional()"

    stored = check("--probe", "--fix", script=resource(fields))["stored"]
    assert stored["keywords"] == {"access": {"x-reset": {}}, "access.owner": {"x-computed": True}}
    assert stored["untested"] == ["access.owner"]


@pytest.mark.slow
def test_ignored_reset_is_not_stored(api, check):
    api.defaults = lambda _: {"admin": False}
    api.rewrite_update = lambda thing, body: body | {"admin": thing["admin"] or body.get("admin", False)}
    script = resource("admin: z.boolean().optional()", examples='{ name: "one" }, { name: "two", admin: true }')

    report = check("--probe", "--fix", script=script)
    assert (codes(report), report["stored"]) == (["not-updated"], {"verified": False})
    assert any(finding["message"].startswith("ignored reset at `admin`") for finding in report["findings"])


@pytest.mark.slow
@pytest.mark.parametrize("values", ["z.string()", "z.unknown()"])
def test_added_map_keys_store_no_mark(api, check, values):
    api.defaults = lambda thing: {"data": {"self": thing["name"]}}
    api.rewrite_update = lambda thing, body: body | {"data": (body.get("data") or {}) | {"self": thing["name"]}}
    fields = f'data: z.record(z.string(), {values}).optional().meta({{ examples: [{{ a: "b" }}] }})'

    report = check("--probe", "--fix", script=resource(fields))
    assert report["stored"] == {"verified": False}
    assert "the server adds keys" in report["findings"][0]["hint"]


@pytest.mark.slow
@pytest.mark.warns("not exercised")
def test_obsolete_mark_is_removed(api, check):
    api.defaults = lambda thing: {"note": thing["name"], "slug": thing["name"]}
    script = resource("note: z.string().optional(), slug: z.string().optional()")
    assert list(check("--probe", "--fix", script=script)["stored"]["keywords"]) == ["note", "slug"]

    api.defaults = lambda thing: {"slug": thing["name"]}
    report = check("--probe", "--fix", script=script)
    assert (report["stored"]["keywords"], codes(report, "fixed")) == ({"slug": {"x-computed": True}}, [])


@pytest.mark.slow
def test_many_resets_converge_in_one_run(api, check):
    api.defaults = lambda _: {f"size{index}": 100 + index for index in range(8)}
    script = resource("".join(f"size{index}: z.number().optional().meta({{ examples: [7] }})," for index in range(8)))

    stored = check("--probe", "--fix", script=script)["stored"]
    assert stored == {"verified": True, "keywords": {f"size{index}": {"x-reset": 100 + index} for index in range(8)}}
    assert check("--probe", script=script)["findings"] == []


@pytest.mark.slow
def test_ignored_removal_is_no_default(api, check):
    api.quirks = {"ignores_null"}
    report = check("--probe", "--fix", script=resource("note: z.number().optional().meta({ examples: [0] })"))
    assert (codes(report), report["stored"]) == (["not-removed"], {"verified": False})


@pytest.mark.slow
@pytest.mark.warns("another value of `color` failed", "not exercised")
def test_rejected_and_withheld_values_are_untested(api, check):
    api.quirks = {"rejects_color"}
    fields = """
      color: z.string().optional().meta({ examples: ["red"] }),
      isDefault: z.boolean().optional(),
      rule: z.object({ on: z.boolean(), host: z.string().optional() }).optional(),
    """
    report = check("--probe", "--fix", script=resource(fields))
    assert report["status"] == "passed"
    assert report["stored"] == {"verified": False, "untested": ["color", "isDefault", "rule.host"]}


@pytest.mark.slow
@pytest.mark.warns("another value of `color` failed")
def test_bad_example_spares_other_props(api, check):
    api.rejects = lambda body: body.get("color") == "bad"
    api.defaults = lambda _: {"admin": False}
    fields = "color: z.string().optional(), admin: z.boolean().optional(), wiki: z.boolean().optional()"
    script = resource(fields, examples='{ name: "one" }, { name: "two", color: "bad", admin: true }')

    report = check("--probe", "--fix", script=script)
    assert (codes(report), codes(report, "warning")) == (["update-failed"], ["value-rejected"])
    assert report["stored"] == {"verified": False, "keywords": {"admin": {"x-reset": False}}}


@pytest.mark.slow
@pytest.mark.warns("another value of `rule` failed", "not exercised")
def test_rejected_object_warns_once(api, check):
    api.rejects = lambda body: body.get("rule") is not None
    rule = "z.object({ host: z.string(), on: z.boolean().optional(), log: z.boolean().optional() })"
    script = resource(f'rule: {rule}.optional().meta({{ examples: [{{ host: "a", on: true }}] }})')

    assert codes(check("--probe", script=script), "warning") == ["value-rejected", "not-exercised"]


@pytest.mark.slow
@pytest.mark.parametrize("quirk", ["rejects_updates", "fails_after_storing_color"])
def test_stopped_probe_stores_its_marks(api, check, quirk):
    api.quirks = {quirk}
    api.defaults = lambda _: {"admin": False}
    script = resource('admin: z.boolean().optional(), color: z.string().optional().meta({ examples: ["red"] })')

    stored = check("--probe", "--fix", script=script)["stored"]
    assert stored == {"verified": False, "keywords": {"admin": {"x-computed": True}}}

    api.quirks.clear()
    api.things.clear()
    stored = check("--probe", "--fix", script=script)["stored"]
    assert stored == {"verified": True, "keywords": {"admin": {"x-reset": False}}}


@pytest.mark.slow
def test_count_of_objects_is_no_reference(api, check):
    api.defaults = lambda _: {"maximumThings": 500, "nextThing": 500}
    number = "z.number().optional().meta({ examples: [600] })"
    script = resource(f"maximumThings: {number}, nextThing: {number}")

    keywords = check("--probe", "--fix", script=script)["stored"]["keywords"]
    assert keywords == {"maximumThings": {"x-reset": 500}, "nextThing": {"x-computed": True}}


@pytest.mark.slow
def test_proposal_for_trimmed_text_works(api, check):
    api.quirks = {"trims", "ignores_null"}
    examples = r'{ name: "one" }, { name: "two", note: "text\n" }'
    report = check("--probe", "--fix", script=resource("note: z.string().optional()", examples=examples))

    [finding] = [finding for finding in report["findings"] if finding["code"] == "normalized"]
    assert finding["fix"] == {"safe": False}

    keyword = finding["hint"].split("`")[1]
    script = resource(f"note: z.string().optional().meta({{ {keyword} }})", examples=examples)
    report = check("--probe", "--fix", script=script)
    assert report["stored"]["verified"], report["findings"]


@pytest.mark.slow
def test_rest_replacement_is_only_proposed(api, check):
    api.quirks = {"ignores_rename"}
    fields = "wiki: z.boolean().optional()"

    report = check("--probe", "--fix", script=resource(fields))
    assert report["stored"] == {"verified": True, "options": {"createOnly": ["name"]}}
    assert "`replaceOnChange`" in report["findings"][0]["hint"]

    assert check("--probe", script=resource(fields, 'replaceOnChange: ["name"]'))["findings"] == []


@pytest.mark.slow
def test_updated_prop_is_not_create_only(api, check):
    api.rejects = lambda body: any(thing["name"] == body.get("name") for thing in api.things.values())
    script = resource("note: z.string()", examples='{ name: "one", note: "a" }, { name: "two", note: "b" }')

    report = check("--probe", "--fix", script=script)
    assert (codes(report), report["stored"]) == (["update-failed"], {"verified": False})


@pytest.mark.slow
@pytest.mark.parametrize("accepts_empty", [True, False])
def test_partial_put_gets_an_empty_reset(api, check, accepts_empty):
    api.rewrite_update = lambda _, body: {name: value for name, value in body.items() if value or accepts_empty}
    script = resource(
        'note: z.string().optional().meta({ examples: ["a"] })', 'update: { method: "PUT", merge: false }'
    )

    fixed = {"verified": True, "keywords": {"note": {"x-reset": ""}}}
    stored = check("--probe", "--fix", script=script)["stored"]
    assert stored == (fixed if accepts_empty else {"verified": False})


@pytest.mark.guard
def test_unanswered_example_stops_before_any_write(api, check):
    script = resource("hosts: z.array(z.number())", examples='{ name: "a", hosts: [{ $ask: "a spare host" }] }')
    [finding] = check("--probe", script=script)["findings"]

    assert (finding["code"], api.writes) == ("setup", [])
    assert finding["message"] == "thing.ts needs an example value for `hosts`: a spare host"


@pytest.mark.slow
@pytest.mark.parametrize(("quirk", "options"), [("", {"verifyPath": "/things"}), ("lists_by_post", None)])
def test_stores_only_a_working_verify_path(api, check, quirk, options):
    api.quirks = {quirk}
    script = resource("", "list: false" if quirk else "", api="bareApi")
    report = check("--probe", "--fix", script=script)

    assert report["stored"].get("options") == options
    assert codes(report) == ([] if options else ["missing-option"])


@pytest.mark.slow
def test_fixes_normalized_prop_without_update(api, check):
    api.quirks = {"uppercases_name", "sorts"}
    fields = 'tags: z.array(z.string()).optional().meta({ examples: [["b", "a"]] })'
    report = check("--probe", "--fix", script=resource(fields, "update: false, replaceOnChange: true"))

    keywords = FIXED["uppercases_name"]["keywords"] | FIXED["sorts"]["keywords"]
    assert (report["stored"], codes(report, "warning")) == ({"verified": True, "keywords": keywords}, [])


@pytest.mark.guard
def test_singleton_without_delete_keeps_its_values(api, check):
    original = {"id": "theirs", "name": "mine", "wiki": True}
    api.things["theirs"] = dict(original)
    script = resource("wiki: z.boolean().optional()", 'create: "PATCH", delete: false').replace("{id}", "theirs")

    stored = check("--probe", "--fix", "--resource=thing", script=script)["stored"]
    assert stored == {"verified": True, "keywords": {"wiki": {"x-computed": True}}}
    assert api.things == {"theirs": original}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("field", "value"),
    [
        pytest.param("wiki: z.boolean().default(true)", "", id="default"),
        pytest.param("wiki: z.boolean().optional()", "wiki: false", id="optional"),
        pytest.param(
            "retry: z.object({ jitter: z.boolean().optional() }).optional()",
            "retry: { jitter: false }",
            id="nested",
        ),
    ],
)
def test_learns_that_responses_omit_empty_values(api, check, field, value):
    api.quirks = {"omits_empty"}
    script = resource(field, examples=f'{{ name: "one" }}, {{ name: "two", {value} }}')

    stored = check("--probe", "--fix", script=script)["stored"]
    assert stored == {"verified": True, "options": {"omitsEmpty": True}}


@pytest.mark.slow
@pytest.mark.warns("Props reset to their defaults")
def test_hidden_prop_does_not_prove_omits_empty(api, check):
    api.quirks = {"hides_flag"}
    script = resource("wiki: z.boolean().default(true)")

    assert check("--probe", "--fix", script=script)["stored"] == {"verified": False}


@pytest.mark.slow
def test_resource_without_read_is_never_verified(check):
    stored = check("--probe", "--fix", script=resource("", 'read: false, list: "/things"'))["stored"]
    assert stored == {"verified": False, "untested": ["name"]}


@pytest.mark.slow
@pytest.mark.warns("not exercised")
def test_changes_references_and_stores_no_parent_value(api, check):
    api.defaults = lambda thing: {"zone": "north"} if "holder" in thing else {}
    parent = resource("area: z.string()", examples='{ name: "b1", area: "north" }, { name: "b2", area: "north" }')
    fields = """
      holder: z.string(),
      spare: z.string().optional().meta({ examples: [{ $parent: "box.id" }] }),
      zone: z.string().optional(),
    """
    examples = '{ name: "one", holder: { $parent: "box.id" } }, { name: "two", holder: { $parent: "box.id" } }'
    script = resource(fields, examples=examples)

    stored = check("--probe", "--fix", "--resource=thing", script=script, parent=parent)["stored"]
    assert stored == {"verified": False, "untested": ["zone"], "keywords": {"zone": {"x-computed": True}}}
    assert api.things == {}


@pytest.mark.slow
@pytest.mark.warns("not exercised")
def test_reports_child_that_changes_its_parent(api, check):
    def sign_parent(thing):
        if "holder" in thing:
            api.things[thing["holder"]]["signed"] = True
        return {}

    api.defaults = sign_parent
    parent = resource("signed: z.boolean().default(false)", examples='{ name: "b1" }')
    examples = '{ name: "one", holder: { $parent: "box.id" } }, { name: "two", holder: { $parent: "box.id" } }'
    script = resource("holder: z.string()", examples=examples)

    report = check("--probe", "--resource=thing", script=script, parent=parent)
    assert (codes(report), api.things) == (["changes-parent"], {})


@pytest.mark.slow
def test_stores_no_reset_without_update(api, check):
    api.defaults = lambda _: {"wiki": True}
    script = resource("wiki: z.boolean().optional()", "update: false, replaceOnChange: true")

    stored = check("--probe", "--fix", script=script)["stored"]
    assert stored == {"verified": True, "keywords": {"wiki": {"x-computed": True}}}


@pytest.mark.guard
def test_derived_value_spares_existing_object(api, check):
    api.quirks = {"returns_existing"}
    api.key = "access"
    api.things["theirs"] = {"id": "theirs", "access": "write", "token": "t"}
    props = 'props.pick({ access: true }).required().meta({ examples: [{ access: "read" }] })'

    report = check("--probe", script=DRAFT.replace("props,", f"props: {props},"))
    assert codes(report) == ["already-exists"]
    assert api.things == {"theirs": {"id": "theirs", "access": "write", "token": "t"}}


@pytest.mark.slow
@pytest.mark.warns("not exercised")
@pytest.mark.parametrize("is_secret", [False, True])
def test_unread_prop_is_untested(api, check, is_secret):
    keywords = json.dumps({"x-unreadable": True, "x-sensitive": is_secret, "examples": ["some text"]})
    script = resource(f"note: z.string().optional().meta({keywords})", "omitUnchanged: true")
    report = check("--probe", "--fix", script=script)

    assert ("note" in report["stored"].get("untested", [])) != is_secret


@pytest.mark.guard
@pytest.mark.parametrize("resets", [False, True])
def test_omitting_props_stops_if_the_server_resets_them(api, check, resets):
    if resets:
        api.rewrite_update = lambda _, body: {"note": None} | body
    report = check("--probe", "--fix", script=DRAFT.replace("fixes", "omitUnchanged: true, fixes"))

    assert report["stored"].get("options") == ({"omitUnchanged": False} if resets else None)


@pytest.mark.guard
@pytest.mark.warns("not exercised", "ignored removal at `note`")
@pytest.mark.parametrize("erases", [False, True])
def test_learns_what_an_update_does_with_omitted_fields(api, check, erases):
    if erases:
        api.rewrite_update = lambda _, body: {"note": None} | body
    secret = 'z.string().optional().meta({ "x-unreadable": true, "x-sensitive": true })'
    fields = f'note: z.string().optional().meta({{ examples: ["n"] }}), secret: {secret}'
    script = resource(fields, 'update: "PATCH"')

    assert codes(check(script=script))[-1] == "missing-option"

    report = check("--probe", "--fix", script=script)
    assert report["stored"]["options"] == {"update": {"method": "PATCH", "merge" if erases else "partial": True}}

    # No read shows whether the server keeps an omitted secret.
    assert codes(check(script=script)) == ([] if erases else ["missing-option"])


@pytest.mark.slow
@pytest.mark.warns("not exercised")
def test_probe_continues_after_meeting_its_own_object(api, check):
    api.defaults = lambda _: {"note": "constant"}
    examples = '{ name: "one" }, { name: "one", note: "n" }'
    report = check(
        "--probe", "--fix", script=resource("note: z.string().optional()", 'unique: ["name"]', examples=examples)
    )

    assert "already-exists" not in codes(report)
    assert "note" in report["stored"]["keywords"]


@pytest.mark.guard
def test_public_path_does_not_verify_credentials(api, check):
    with_token = f'defineApi(() => ({{ baseUrl: "{api.url}", lag: 0, auth: {{ token: "unchecked" }} }}))'
    report = check("--probe", "--fix", script=resource("", api=with_token))

    assert (codes(report), report["stored"]) == (["missing-option"], {"verified": False})


@pytest.mark.guard
def test_untestable_patch_merges(api, check):
    report = check("--probe", "--fix", script=resource("", 'update: "PATCH"'))

    assert report["stored"] == {"verified": True, "options": {"update": {"method": "PATCH", "merge": True}}}


@pytest.mark.guard
def test_untestable_fact_is_not_stored(api, check):
    script = resource("", 'update: "PUT", unique: ["name"], verifyPath: false', api="bareApi")
    report = check("--probe", "--fix", script=script)

    assert (codes(report), report["stored"]) == (["missing-option"] * 2, {"verified": False})


@pytest.mark.guard
@pytest.mark.parametrize("is_deleted", [False, True])
def test_failed_delete_leaves_only_an_existing_object(api, check, is_deleted):
    def delete(key):
        if is_deleted:
            api.things.pop(key)
        return 422, {"message": "expired"}

    api._delete = delete
    report = check(script=resource(""))
    assert (codes(report), bool(report["leftovers"])) == (["delete-failed"], not is_deleted)


@pytest.mark.guard
def test_output_that_is_returned_once_stays_hidden(api, check):
    api.quirks = {"token_only_once"}
    report = check("--probe", "--fix")

    assert report["stored"]["keywords"]["token"] == {"x-unreadable": True, "x-sensitive": True}
    assert "first" not in json.dumps(report["findings"])
