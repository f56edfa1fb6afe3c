"""With the option `id`, a careless script never overwrites, duplicates or revives an object, or loses a write.

`crates/script-provider/src/generic/tests/keys.rs` tests more rules in process, as Terraform calls them.
"""

import json
from dataclasses import replace
from urllib.parse import quote, unquote

import pytest

from harness.workspace import Workspace
from scripts import shared_rows
from scripts.file_package import printed
from scripts.keyed_stack import SLOW_STACKS, STACKS, Item, Stack, table_row

# The server's PUT overwrites. Files named `.FAULT` switch its faults on.
CLIENT = """\
const sleep = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));
const file = (config, ...parts) => encodeURIComponent([config.tenant, ...parts].join("|").toLowerCase());

function get(name) {
  if (exists(".revoked")) return undefined;
  if (exists(name)) {
    const isHidden = exists(".slow") && Date.now() - Deno.statSync(`server/${name}`).mtime < 2000;
    return isHidden ? undefined : load(name);
  }

  const ghost = exists(".lag") && exists(`.${name}`) && load(`.${name}`);
  return ghost && Date.now() < ghost.until ? ghost.object : undefined;
}

function del(name) {
  if (exists(".revoked")) throw new Error("the token is revoked");

  save(`.${name}`, { object: load(name), until: Date.now() + 3000 });
  remove(name);
}
"""

NOTE = """
const Props = z.object({
  NAME: z.string()FORMER,
  kind: z.string(),
  text: z.string(),
  writeOnly: z.object({ password: z.string().optional() }),
});
const put = ({ config, props: { writeOnly, ...props } }) => save(file(config, props.NAME), { ...props, ...writeOnly });

export default resource(Props).options({ omitUnchanged: false, OPTIONS }).methods({
  async create(call) {
    put(call);
    if (exists(".killed")) Deno.exit(1);
    if (exists(".tainted")) await call.reportId();
    if (exists(".failing") || exists(".tainted")) throw new Error("not ready");
  },
  read({ config, key, props }) {
    const note = get(file(config, (key ?? props).NAME));
    if (!note) return { exists: false };

    const name = (key ?? props).NAME;
    return { props: { NAME: exists(".lower") ? name.toLowerCase() : name, kind: note.kind, text: note.text } };
  },
  update: put,
  delete: ({ config, props }) => del(file(config, props.NAME)),
  modifyPlan: ({ props, previousProps }) => ({ requiresReplacement: props?.kind !== previousProps?.kind }),
});
"""

MEMBER = """
async function edit({ config, key }, change) {
  const group = load(file(config, key.group));
  await sleep(100);
  save(file(config, key.group), { ...group, users: change(group.users ?? []) });
}

export default resource(z.object({ group: z.string(), user: z.string() })).options({ id: "{group}/{user}" }).methods({
  create: (call) => edit(call, (users) => [...users, call.key.user]),
  read: ({ config, key }) => ({ exists: (load(file(config, key.group)).users ?? []).includes(key.user) }),
  delete: (call) => edit(call, (users) => users.filter((user) => user !== call.key.user)),
});
"""

# A create ends only after its sibling has started.
SIBLING = """
const Props = z.object({ group: z.string(), user: z.string() });

export default resource(Props).options({ id: "{group}/{user}", lock: "{group}/{user}" }).methods({
  async create({ config, key, waitFor }) {
    const isSaved = (user) => exists(file(config, key.group, user));

    save(file(config, key.group, key.user), {});
    await waitFor("both", () => isSaved("ada") && isSaved("bob"), { timeoutSeconds: 60 });
  },
  read: ({ config, key }) => ({ exists: exists(file(config, key.group, key.user)) }),
  delete: ({ config, key }) => remove(file(config, key.group, key.user)),
});
"""

ROUTE = """
const Props = z.object({ zone: z.string(), port: z.int(), tls: z.boolean(), name: z.string() });
const path = ({ config, key }) => file(config, JSON.stringify(key));

export default resource(Props).options({ id: "zones/{zone}/ports/{port}/{tls}/{name}" }).methods({
  create: (call) => save(path(call), call.key),
  read: (call) => ({ exists: exists(path(call)) }),
  delete: (call) => remove(path(call)),
});
"""


def scripts(options='id: "{NAME}"', name="name", former=""):
    note = NOTE.replace("OPTIONS", options).replace("FORMER", former).replace("NAME", name)
    sources = {"note": note, "member": MEMBER, "sibling": SIBLING, "route": ROUTE}

    return {script: CLIENT + source for script, source in sources.items()}


def note(name="plan", kind="draft", text="mine", **options):
    return Item("note", {"name": name, "kind": kind, "text": text}, **options)


class Server:
    def __init__(self, stack):
        self.folder = stack.workspace.directory / "server"

    def objects(self, containing=""):
        files = [file for file in self.folder.iterdir() if not file.name.startswith(".") and containing in file.name]
        return {unquote(file.name): json.loads(file.read_text()) for file in files}

    def texts(self, containing=""):
        return {name: item["text"] for name, item in self.objects(containing).items()}

    def put(self, name, **fields):
        (self.folder / quote(name)).write_text(json.dumps(fields))

    def delete(self, name):
        (self.folder / quote(name)).unlink()

    def set_fault(self, name):
        (self.folder / f".{name}").touch()

    def clear_fault(self, name):
        (self.folder / f".{name}").unlink()


def refused(outcome, text):
    assert not outcome.ok
    assert text in " ".join(outcome.diagnostics.split())


def unchanged(stack):
    assert stack.plan().check().planned.keys() & stack.items.keys() == set()


def existing_object_is_refused(stack, server):
    stack.items = {"same": note("same"), "other": note("other"), "late": note("late")}
    server.put("a|same", kind="draft", text="theirs")
    server.put("a|other", kind="final", text="theirs")

    stack.save_plan().check()
    server.put("a|late", kind="draft", text="theirs")

    refused(stack.apply_saved_plan(), "already exists")
    assert set(server.texts().values()) == {"theirs"}
    assert stack.ids() == {}


def second_resource_with_one_key_is_refused(stack, server):
    stack.items = {"first": note(text="first"), "second": note(text="second")}
    server.set_fault("slow")

    refused(stack.apply(), "already exists")
    assert list(server.texts().values()) == list(stack.ids())


def lost_create_is_adopted(stack, server, fault):
    stack.items = {"memo": note(write_only={"password": "first"})}
    server.set_fault(fault)
    assert not stack.apply().ok
    assert stack.ids() == {}
    server.clear_fault(fault)

    refused(stack.apply(), "DENOBRIDGE_ADOPT=")

    stack.items["memo"].write_only["password"] = "second"
    stack.apply(adopts=True).check()
    assert server.objects()["a|plan"]["password"] == "second"
    unchanged(stack)


def killed_create_is_adopted(stack, server):
    lost_create_is_adopted(stack, server, "killed")


def failed_create_is_adopted(stack, server):
    lost_create_is_adopted(stack, server, "failing")


def adoption_allows_a_missing_parent(stack, server):
    stack.items = {"group": note("ops"), "ada": Item("member", {"group": "${group}", "user": "ada"})}
    stack.items["bob"] = Item("member", {"group": "ops", "user": "bob"})
    assert "may be adopted" in printed(stack.apply(adopts=True))

    stack.apply(adopts=True).check()
    assert sorted(server.objects()["a|ops"]["users"]) == ["ada", "bob"]


def replacement_deletes_first(stack, server):
    stack.items = {"memo": note()}
    server.set_fault("tainted")
    assert not stack.apply().ok
    server.clear_fault("tainted")
    server.set_fault("lag")

    stack.apply().check()
    assert stack.apply(replace="memo").check().applied == {"memo": "replace"}

    stack.items = {"memo": note(kind="final")}
    assert stack.apply().check().applied == {"memo": "replace"}
    assert server.objects()["a|plan"]["kind"] == "final"


def replacement_that_creates_first_is_refused(stack, server):
    stack.items = {"memo": note(creates_first=True)}
    stack.apply().check()

    refused(stack.apply(replace="memo"), "deleteBeforeReplace" if stack.is_pulumi else "delete first")
    assert server.texts() == {"a|plan": "mine"}
    assert stack.ids() == {"memo": "plan"}


def rename_changes_nothing(stack, server):
    stack.items = {"old": note()}
    stack.apply().check()

    stack.items = {"new": note(former_name="old")}
    assert stack.apply().check().applied == {}

    # Only a package can declare a renamed prop.
    if not stack.is_generic:
        stack.install(scripts(name="title", former='.meta({ "x-renamed-from": "name" })'))
        stack.items["new"].props["title"] = stack.items["new"].props.pop("name")
        assert "replace" not in stack.apply().check().applied.values()

    assert server.texts() == {"a|plan": "mine"}


def awkward_key_survives_an_import(stack, server):
    keys = [
        ("prod", 443, True, "web"),
        ("a/b", 0, False, "c/d/"),
        ("a%2Fb", -1, False, "100% é"),
        (" 名 ", 1, True, ""),
    ]
    props = [dict(zip(["zone", "port", "tls", "name"], key, strict=True)) for key in keys]
    stack.items = {f"route{index}": Item("route", fields) for index, fields in enumerate(props)}
    stack.apply().check()

    ids = stack.ids()
    objects = server.objects()
    assert ids["route0"] == "zones/prod/ports/443/true/web"

    items = {name: replace(item, import_id=ids[name]) for name, item in stack.items.items()}
    stack.reset()
    for name, fields in objects.items():
        (server.folder / quote(name, safe="")).write_text(json.dumps(fields))

    stack.items = items
    assert "replace" not in stack.apply().check().applied.values()
    unchanged(stack)

    stack.destroy().check()
    assert server.objects() == {}


def object_with_an_older_id_keeps_its_owner(stack, server):
    stack.install(scripts(options=""))
    stack.items = {"old": note()}
    stack.apply().check()
    stack.install(scripts())

    stack.items = {"new": note()}
    refused(stack.apply(adopts=True), "the state has that ID as")
    assert server.texts() == {"a|plan": "mine"}

    # An entry with another key owns nothing else, and an entry's own replacement is no adoption.
    server.put("a|lost", kind="draft", text="theirs")
    stack.items = {"old": note(), "found": note("lost")}
    stack.apply(adopts=True, replace="old").check()
    assert server.texts() == {"a|plan": "mine", "a|lost": "mine"}


def respelled_key_is_not_adopted(stack, server):
    stack.items = {"memo": note("Plan", creates_first=True)}
    stack.apply().check()

    stack.items = {"memo": note("plan", creates_first=True)}
    refused(stack.apply(adopts=True), "already exists")
    assert server.texts() == {"a|plan": "mine"}


def added_or_removed_option_changes_nothing(stack, server):
    stack.install(scripts(options=""))
    stack.items = {"memo": note()}
    stack.apply().check()
    ids = stack.ids()

    stack.install(scripts())
    unchanged(stack)

    stack.items = {"memo": note(text="edited")}
    stack.apply().check()
    assert (stack.ids(), server.texts()) == (ids, {"a|plan": "edited"})

    stack.install(scripts(options=""))
    unchanged(stack)


def update_of_a_deleted_object_is_refused(stack, server):
    stack.items = {"memo": note()}
    stack.apply().check()
    server.delete("a|plan")

    stack.items = {"memo": note(text="edited")}
    refused(stack.apply(refresh=False), "no longer exists")
    assert server.objects() == {}


def failed_delete_keeps_the_object(stack, server):
    stack.items = {"memo": note()}
    stack.apply().check()
    server.set_fault("revoked")

    refused(stack.destroy(), "the token is revoked")
    assert (stack.ids(), server.texts()) == ({"memo": "plan"}, {"a|plan": "mine"})


def waiting_create_does_not_block_a_delete(stack, server):
    stack.items = {"old": note("ops"), "ada": Item("member", {"group": "${old}", "user": "ada"})}
    stack.apply().check()

    # Terraform deletes the member first, so the create finds the old object. Pulumi deletes after all creates.
    stack.items = {"new": note("ops", text="new")}
    assert stack.apply().ok != stack.is_pulumi
    assert server.texts() == {"a|ops": "mine" if stack.is_pulumi else "new"}


# The rows below share one stack, so each has its own keys.


def unknown_key_and_two_providers_work(stack):
    stack.items |= {"first": note("twin"), "second": note("twin", tenant="b"), "copy": note("${first}-copy")}
    yield Stack.apply
    assert Server(stack).objects("twin").keys() == {"a|twin", "b|twin", "a|twin-copy"}

    plan = yield Stack.plan
    assert plan.planned.keys() & {"first", "second", "copy"} == set()


def spelling_of_the_server_changes_nothing(stack):
    Server(stack).set_fault("lower")
    stack.items["spelled"] = note("Plan")
    yield Stack.apply

    plan = yield Stack.plan
    assert "spelled" not in plan.planned
    assert stack.ids()["spelled"] == "Plan"


def edited_key_replaces(stack):
    stack.items["edited"] = note("edit-old")
    yield Stack.apply
    yield Stack.plan

    stack.items["edited"] = note("edit-new")
    outcome = yield Stack.apply
    assert outcome.applied == {"edited": "replace"}
    assert Server(stack).texts("edit") == {"a|edit-new": "mine"}


def parallel_members_lose_no_write(stack):
    server = Server(stack)
    server.put("a|ops", users=["owner"])
    users = ["cy", "di", "ed", "flo"]
    stack.items |= {user: Item("member", {"group": "ops", "user": user}) for user in users}

    yield Stack.apply
    assert sorted(server.objects()["a|ops"]["users"]) == [*users, "owner"]

    yield Stack.plan
    yield Stack.apply
    yield Stack.destroy
    assert server.objects()["a|ops"]["users"] == ["owner"]


def own_lock_runs_siblings_in_parallel(stack):
    stack.items |= {user: Item("sibling", {"group": "team", "user": user}) for user in ("ada", "bob")}

    yield Stack.apply
    assert Server(stack).objects("team").keys() == {"a|team|ada", "a|team|bob"}


SHARED_ROWS = (
    unknown_key_and_two_providers_work,
    spelling_of_the_server_changes_nothing,
    edited_key_replaces,
    parallel_members_lose_no_write,
    own_lock_runs_siblings_in_parallel,
)

# Each row, and the warnings that it expects.
TABLE = {
    existing_object_is_refused: [],
    second_resource_with_one_key_is_refused: [],
    killed_create_is_adopted: ["Adopting the existing object"],
    failed_create_is_adopted: ["Adopting the existing object"],
    adoption_allows_a_missing_parent: ["may be adopted"],
    replacement_deletes_first: [],
    replacement_that_creates_first_is_refused: [],
    rename_changes_nothing: [],
    awkward_key_survives_an_import: [],
    object_with_an_older_id_keeps_its_owner: ["Adopting the existing object"],
    respelled_key_is_not_adopted: [],
    added_or_removed_option_changes_nothing: [],
    waiting_create_does_not_block_a_delete: [],
}

ROWS = [table_row(row, warnings) for row, warnings in TABLE.items()]

# These rules also run in process, which leaves out the code that only Pulumi uses.
PULUMI_ROWS = (update_of_a_deleted_object_is_refused, failed_delete_keeps_the_object)


@pytest.fixture(scope="module", params=STACKS)
def stack(request, session):
    tool, provider = request.param.split("-")
    with Workspace(session, []) as workspace:
        workspace.env["DENOBRIDGE_CACHE"] = str(workspace.directory / "cache")
        yield Stack(workspace, tool, is_generic=provider == "generic")


@pytest.mark.parametrize("row", ROWS)
@pytest.mark.slow_variants(*SLOW_STACKS)
def test_table(stack, row):
    stack.reset()
    stack.install(scripts())

    row(stack, Server(stack))


@pytest.mark.parametrize("row", [table_row(row) for row in PULUMI_ROWS])
@pytest.mark.parametrize("stack", ["pulumi-package", "pulumi-generic"], indirect=True)
def test_pulumi(stack, row):
    test_table(stack, row)


@pytest.mark.parametrize("row", [table_row(row) for row in SHARED_ROWS])
def test_shared(stack, row):
    stack.install(scripts())

    shared_rows.run(row, SHARED_ROWS, stack)
