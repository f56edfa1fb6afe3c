"""Changes between two versions of a resource, and what `check --from` must report for each.

The first fifteen kinds come from the changelogs of real providers. Objects are files in `data/`.
"""

import json
from dataclasses import dataclass, field, replace
from typing import Any

LIBRARY = """\
import { existsSync } from "node:fs";

export const path = (kind, name) => `data/${kind}.${encodeURIComponent(name)}`;
export const load = (file) => existsSync(file) ? JSON.parse(Deno.readTextFileSync(file)) : undefined;

export const methods = (kind) => ({
  create({ props }) {
    const object = { ...props, url: `/${props.name}`, token: "t0ken" };
    Deno.writeTextFileSync(path(kind, props.name), JSON.stringify(object), { createNew: true });
    return { id: props.name, state: object };
  },
  read({ id }) {
    const object = load(path(kind, id));
    return object ? { props: object, state: object } : { exists: false };
  },
  update({ id, props }) {
    const object = { ...load(path(kind, id)), ...props };
    Deno.writeTextFileSync(path(kind, id), JSON.stringify(object));
    return { state: object };
  },
  delete({ id }) {
    if (existsSync(path(kind, id))) Deno.removeSync(path(kind, id));
  },
});

/** Returns a `read` that reports further props. */
export const readWith = (base, convert) => (call) => {
  const result = base.read(call);
  return result.props ? { ...result, props: { ...result.props, ...convert(result.props, call) } } : result;
};
"""


@dataclass(frozen=True)
class Version:
    """A resource. Every resource also has the prop `name`. `methods` can use the default ones as `base`."""

    props: str = ""
    example: dict[str, Any] = field(default_factory=dict)
    state: str = "url: z.string()"
    options: str = ""
    methods: str = ""
    # The file's name without its extension, if it is not the change's.
    stem: str | None = None
    # A call on the props schema, such as `.refine(…)`.
    refinement: str = ""
    has_minimal_example: bool = False
    later_examples: tuple[dict[str, Any], ...] = ()

    def script(self, kind: str) -> str:
        values = [self.example, *self.later_examples] + [{}] * self.has_minimal_example
        examples = json.dumps([{"name": "a"} | example for example in values])
        return f"""\
import {{ resource }} from "@denobridge/script-sdk";
import {{ z }} from "zod";
import * as store from "./_store.ts";

const kind = "{kind}";
const base = store.methods(kind);
const replaces = {{ "x-replaces": true }};
const Props = z.object({{ name: z.string().meta(replaces), {self.props} }}){self.refinement}
  .meta({{ examples: {examples} }});

export default resource(Props, z.object({{ {self.state} }}))
  .options({{ {self.options} }})
  .methods({{ ...base, {self.methods} }});
"""


@dataclass(frozen=True)
class Change:
    before: Version
    # `None` removes the resource.
    after: Version | None
    # Each finding as `SEVERITY CODE` or `SEVERITY CODE PATH`.
    findings: tuple[str, ...] = ()
    # A text that one of the findings must have in its message, details or hint.
    advice: str = ""


PLAIN = Version()
TEAM = Version("team: z.string().meta(replaces)", {"team": "web"})
PORT = Version("port: z.string().meta(replaces)", {"port": "80"})
TAGS = Version("tags: z.array(z.string())", {"tags": ["b", "a"]})
SORTED_TAGS = "read: store.readWith(base, ({ tags }) => ({ tags: tags.toSorted() })),"
NOTE = Version("note: z.string().optional()", {"note": "hello"})
SERVER_ZONE = 'read: store.readWith(base, () => ({ zone: "eu" })),'
PREFIXED_ID = "create: (call) => ({ ...base.create(call), id: `v2:${call.props.name}` }),"
DEPRECATED_TEAM = 'team: z.string().optional().meta({ ...replaces, deprecated: true, "x-computed": true })'
TEAM_AS_GROUP = "read: store.readWith(base, ({ team }) => ({ group: team })),"
SERVER_OUTPUT = "server: z.object({ hostName: z.string().optional() })"
WITH_SERVER = 'read: undefined, create: (call) => ({ ...base.create(call), state: { server: { hostName: "h" } } }),'
LINK_CHILD = Version("link: z.string().meta(replaces)", {"link": {"$parent": "link.url"}})
TWO_FLAGS = "view: z.boolean(), table: z.boolean()"
ALWAYS_REPLACED = Version(options="alwaysPlan: true", methods="modifyPlan: () => ({ requiresReplacement: true }),")
EDITED_NOTE = Version(NOTE.props, NOTE.example, later_examples=({"note": "edited"},))
TWO_NAMES = Version(NOTE.props, NOTE.example, later_examples=({"name": "b", "note": "edited"},))
ONE_WAY = Version(
    "size: z.int()",
    {"size": 1},
    later_examples=({"size": 2},),
    methods='update(call) { if (call.props.size === 1) throw new Error("cannot shrink"); return base.update(call); },',
)
WITH_TOKEN = "url: z.string(), token: z.string()"
DELETE_BY_TOKEN = "delete(call) { if (call.state.token) base.delete(call); },"
UNREAD = 'z.string().optional().meta({ "x-unreadable": true })'
SECRET_URL = Version(state='url: z.string().meta({ "x-sensitive": true })')
VPC = Version(f"vpcID: {UNREAD}", {"vpcID": "v"})
DEFAULT_ZONE = Version('zone: z.string().default("eu")', {"zone": "ap"})


def with_stats(region: str) -> Version:
    """Return a resource whose output has a constant field, and one that differs in every read."""
    stats = f'{{ region: "{region}", nonce: crypto.randomUUID() }}'
    return Version(
        state="stats: z.object({ region: z.string(), nonce: z.string() })",
        methods=f"create: (call) => ({{ ...base.create(call), state: {{ stats: {stats} }} }}),"
        f"read: (call) => ({{ ...base.read(call), ...base.read(call).props && {{ state: {{ stats: {stats} }} }} }}),",
    )


CHANGES = {
    "unchanged": Change(NOTE, NOTE),
    # A new optional prop with a default
    "default": Change(
        PLAIN,
        Version('zone: z.string().default("eu")', methods=SERVER_ZONE),
        ("warning updated zone",),
        "without a refresh, the object would be updated",
    ),
    "default_replaces": Change(
        PLAIN,
        Version('zone: z.string().default("us").meta(replaces)', methods=SERVER_ZONE),
        ("error replaced zone", "warning updated zone"),
        'changes from "eu" to "us"',
    ),
    "default_migrated": Change(
        PLAIN,
        Version(
            'zone: z.string().default("eu").meta(replaces)',
            options="stateVersion: 1",
            methods=SERVER_ZONE + 'migrateState: ({ attributes }) => ({ attributes: { zone: "eu", ...attributes } }),',
        ),
    ),
    "default_changed": Change(
        Version('zone: z.string().default("eu").meta(replaces)'),
        Version('zone: z.string().default("us").meta(replaces)'),
        ("error replaced zone",),
        "earlier value of its default",
    ),
    "default_ignored": Change(
        PLAIN,
        Version('zone: z.string().default("us")', methods=SERVER_ZONE),
        ("warning updated zone", "error different zone"),
    ),
    # A new required output
    "output": Change(
        PLAIN, Version(state="url: z.string(), token: z.string()"), ("warning null-output token",), "until a refresh"
    ),
    "output_migrated": Change(
        PLAIN,
        Version(
            state="url: z.string(), token: z.string()",
            options="stateVersion: 1",
            methods='migrateState: ({ attributes }) => ({ attributes: { ...attributes, token: "t0ken" } }),',
        ),
    ),
    "output_not_read": Change(
        PLAIN,
        Version(
            state="url: z.string().nullable()",
            methods="read: (call) => ({ ...base.read(call), ...base.read(call).props && { state: { url: null } } }),",
        ),
        ("error lost-output url",),
    ),
    "output_not_migrated": Change(
        PLAIN,
        Version(
            state="url: z.string().nullable()",
            options="stateVersion: 1",
            methods="migrateState: ({ attributes }) => ({ attributes: { ...attributes, url: null } }),",
        ),
        ("error lost-output url",),
        "the upgrade loses `url`",
    ),
    "output_renamed": Change(
        PLAIN,
        Version(
            state='link: z.string().meta({ "x-renamed-from": "url" })',
            methods='read: (call) => ({ ...base.read(call), ...base.read(call).props && { state: { link: "/a" } } }),',
        ),
    ),
    "output_field": Change(
        Version(state=SERVER_OUTPUT, methods=WITH_SERVER),
        Version(
            state=SERVER_OUTPUT,
            options="stateVersion: 1",
            methods=WITH_SERVER + "migrateState: ({ attributes }) => ({ attributes: { ...attributes, server: {} } }),",
        ),
        ("error lost-output server",),
        "a field of `server`",
    ),
    # A parent's output changes
    "link": Change(
        PLAIN,
        Version(
            methods='read: (call) => ({ ...base.read(call), ...base.read(call).props && { state: { url: "/b" } } }),'
        ),
        ("warning changed-output url",),
    ),
    "link_child": Change(LINK_CHILD, LINK_CHILD, ("error replaced link",), 'to "/b"'),
    "renamed_parent_child": Change(
        Version(LINK_CHILD.props, {"link": {"$parent": "type_renamed.url"}}),
        Version(LINK_CHILD.props, {"link": {"$parent": "channel.url"}}),
    ),
    # A prop no longer replaces
    "updatable": Change(TEAM, Version("team: z.string()", {"team": "other"})),
    # A new flag that only the client uses
    "client_flag": Change(PLAIN, Version('force: z.boolean().optional().meta({ "x-unreadable": true })')),
    # A string becomes an integer
    "integer": Change(
        PORT,
        Version(
            "port: z.int().meta(replaces)",
            {"port": 443},
            methods="read: store.readWith(base, ({ port }) => ({ port: Number(port) })),",
        ),
    ),
    "integer_misread": Change(
        PORT,
        Version(
            "port: z.int().meta(replaces)", {"port": 80}, methods="read: store.readWith(base, () => ({ port: 0 })),"
        ),
        ("error replaced port",),
        "after a refresh, the object would be replaced",
    ),
    "object": Change(
        PORT,
        Version(
            "port: z.object({ number: z.string() }).meta(replaces)",
            {"port": {"number": "80"}},
            options="stateVersion: 1",
            methods="read: store.readWith(base, ({ port }) => ({ port: { number: port } })),"
            "migrateState: ({ attributes }) => ({ attributes: { ...attributes, port: { number: attributes.port } } }),",
        ),
        ("warning value-rejected port",),
    ),
    # A list becomes a set
    "set": Change(TAGS, Version('tags: z.array(z.string()).meta({ "x-equality": "unordered" })', methods=SORTED_TAGS)),
    "set_undeclared": Change(
        TAGS, Version(TAGS.props, methods=SORTED_TAGS), ("warning updated tags", "error normalized tags"), "x-equality"
    ),
    # A prop is deprecated beside its successor
    "successor": Change(
        TEAM,
        Version(
            DEPRECATED_TEAM + ', group: z.string().optional().meta({ ...replaces, "x-computed": true })',
            methods=TEAM_AS_GROUP,
        ),
        ("warning script-warning team",),
        "deprecated",
    ),
    "successor_not_computed": Change(
        TEAM,
        Version(
            "team: z.string().optional().meta({ ...replaces, deprecated: true }),"
            "group: z.string().optional().meta(replaces)",
            {"group": "web"},
            methods=TEAM_AS_GROUP,
        ),
        ("warning script-warning team", "error replaced team"),
        "x-computed",
    ),
    # A prop is removed
    "prop_removed": Change(NOTE, PLAIN),
    # Every prop now replaces
    "no_update": Change(NOTE, replace(NOTE, methods="update: undefined,"), ("warning changed-lifecycle note",)),
    "newly_replaces": Change(Version("team: z.string()", TEAM.example), TEAM, ("warning changed-lifecycle team",)),
    # A new provider setting, which the test passes to both versions
    "setting": Change(
        PLAIN, Version(methods='read: (call) => call.config.region === "eu" ? base.read(call) : { exists: false },')
    ),
    # A prop, an output and a setting become sensitive
    "sensitive": Change(
        NOTE,
        Version(
            'note: z.string().optional().meta({ "x-sensitive": true })',
            NOTE.example,
            state='url: z.string().meta({ "x-sensitive": true })',
            methods="read: (call) => call.config.sensitive.key ? base.read(call) : { exists: false },",
        ),
        ("warning sensitive-output note", "warning sensitive-output url"),
    ),
    "sensitive_misread": Change(
        PLAIN,
        Version(methods='read(call) { if (!call.config.key) throw new Error("no key"); return base.read(call); },'),
        ("error read-failed",),
        "no key",
    ),
    # A resource is deprecated and split
    "type_renamed": Change(
        NOTE, Version(NOTE.props, NOTE.example, options='renamedFrom: "TypeRenamed"', stem="channel")
    ),
    "type_deprecated": Change(
        PLAIN, Version(options='deprecated: "Use the channel."'), ("warning script-warning",), "Use the channel."
    ),
    "type_removed": Change(PLAIN, None, ("error removed",), "renamedFrom"),
    # The format of IDs changes
    "id_format": Change(
        PLAIN,
        Version(methods=PREFIXED_ID + "read: ({ id }) => base.read({ id: id.slice(3) }),"),
        ("error created-again",),
        "IDs of earlier versions",
    ),
    "id_format_in_delete": Change(
        PLAIN,
        Version(methods=PREFIXED_ID + "read: undefined, delete: ({ id }) => base.delete({ id: id.slice(3) }),"),
        ("error not-deleted",),
        "IDs",
    ),
    "id_both_formats": Change(
        PLAIN,
        Version(
            methods=PREFIXED_ID + 'read: ({ id }) => base.read({ id: id.split(":").at(-1) }),'
            'delete: ({ id }) => base.delete({ id: id.split(":").at(-1) }),'
        ),
    ),
    # A prop is renamed
    "renamed": Change(
        TEAM,
        Version(
            'group: z.string().meta({ ...replaces, "x-renamed-from": "team" })', {"group": "ops"}, methods=TEAM_AS_GROUP
        ),
    ),
    "renamed_undeclared": Change(
        TEAM,
        Version("group: z.string().meta(replaces)", {"group": "web"}, methods="read: undefined,"),
        ("error upgrade-failed",),
        "x-renamed-from",
    ),
    # An optional prop becomes required
    "required": Change(NOTE, Version("note: z.string()", {"note": "other"})),
    "required_unset": Change(
        Version(NOTE.props), Version("note: z.string()", {"note": "hello"}), ("warning updated note",)
    ),
    "required_replaces": Change(
        Version("zone: z.string().optional()"),
        Version("zone: z.string().meta(replaces)", {"zone": "us"}, methods=SERVER_ZONE),
        ("warning changed-lifecycle zone", "error replaced zone", "warning updated zone"),
    ),
    "required_question": Change(
        PLAIN, Version("zone: z.string()", {"zone": {"$ask": "a zone"}}), ("error setup zone",), "a zone"
    ),
    "required_parent": Change(
        PLAIN, Version("owner: z.string()", {"owner": {"$parent": "unchanged.url"}}), ("warning updated owner",), '"/a"'
    ),
    # Changes that the largest example or the JSON Schema does not show
    "default_removed": Change(
        Version('zone: z.string().default("eu")', {"zone": "us"}, has_minimal_example=True),
        Version(
            "zone: z.string().optional()",
            methods="update: (call) => (base.delete(call), { state: base.create(call).state }),",
        ),
        ("warning updated zone",),
        "restore its default",
    ),
    "refined": Change(
        TEAM,
        Version('team: z.string().refine((team) => team !== "web").meta(replaces)', {"team": "www"}),
        ("warning value-rejected team", "error replaced team"),
    ),
    "exclusive": Change(
        Version(TWO_FLAGS, {"view": True, "table": True}),
        Version(TWO_FLAGS, {"view": True, "table": False}, refinement=".refine((it) => !(it.view && it.table))"),
        ("warning value-rejected table", "warning updated table"),
    ),
    "moved_into_object": Change(
        NOTE,
        Version(
            "details: z.object({ noteText: z.string() }).optional()",
            options="stateVersion: 1",
            methods="read: store.readWith(base, ({ note }) => ({ details: { noteText: note } })),"
            "migrateState: ({ attributes: { note, ...rest } }) =>"
            "({ attributes: { ...rest, details: { noteText: note } } }),",
        ),
    ),
    "middle_example": Change(
        Version("tier: z.string()", {"tier": "free"}, later_examples=({"tier": "old"}, {"tier": "pro"})),
        Version('tier: z.string().refine((tier) => tier !== "old")', {"tier": "free"}),
        ("warning value-rejected tier", "warning updated tier"),
    ),
    "default_never_omitted": Change(
        DEFAULT_ZONE, Version('zone: z.string().default("us")', {"zone": "ap"}), ("warning not-exercised zone",)
    ),
    "default_kept": Change(DEFAULT_ZONE, DEFAULT_ZONE),
    # Writes from a state that no refresh has completed
    "edited": Change(EDITED_NOTE, EDITED_NOTE),
    "edit_rejects_id": Change(
        EDITED_NOTE,
        replace(EDITED_NOTE, methods='update() { throw new Error("unknown ID"); },'),
        ("error update-failed",),
        "unknown ID",
    ),
    "edit_of_other_name": Change(
        TWO_NAMES,
        replace(TWO_NAMES, methods='update() { throw new Error("unknown ID"); },'),
        ("warning update-failed",),
        "unknown ID",
    ),
    "edit_cannot_be_undone": Change(ONE_WAY, ONE_WAY, ("warning update-failed",), "cannot shrink"),
    "delete_fails_after_refresh": Change(
        PLAIN,
        Version(state=WITH_TOKEN, methods="delete(call) { if (!call.state.token) base.delete(call); },"),
        ("warning null-output token", "error not-deleted"),
    ),
    "delete_needs_refresh": Change(
        PLAIN,
        Version(state=WITH_TOKEN, methods=DELETE_BY_TOKEN),
        ("warning null-output token", "error not-deleted"),
    ),
    "delete_needs_update": Change(
        PLAIN,
        Version('zone: z.string().default("eu")', state=WITH_TOKEN, methods=DELETE_BY_TOKEN),
        ("warning updated zone", "error not-deleted"),
    ),
    # Values and names that other resources use
    "volatile_output": Change(with_stats("eu"), with_stats("eu")),
    "changed_field": Change(with_stats("eu"), with_stats("EU"), ("warning changed-output stats",)),
    "still_sensitive": Change(SECRET_URL, SECRET_URL),
    "revealed": Change(SECRET_URL, PLAIN, ("warning sensitive-output url",), "no longer sensitive"),
    "respelled": Change(VPC, Version(f"vpcId: {UNREAD}"), ("error undeclared-rename vpcId",), "x-renamed-from"),
    "respelled_declared": Change(VPC, Version(f'vpcId: {UNREAD}.meta({{ "x-renamed-from": "vpcID" }})')),
    # Rules that every check has
    "always_replaced": Change(ALWAYS_REPLACED, ALWAYS_REPLACED),
    "newly_replaced": Change(PLAIN, ALWAYS_REPLACED, ("error replaced",), "modifyPlan"),
    "delete_fails": Change(
        PLAIN, Version(methods='delete() { throw new Error("forbidden"); },'), ("error delete-failed",), "forbidden"
    ),
    "delete_removed": Change(PLAIN, Version(methods="delete: undefined,"), ("warning changed-lifecycle",), "leaves"),
}
