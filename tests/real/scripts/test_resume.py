"""The retry of a killed run finishes its creates or stops once, and takes no object that may be someone else's."""

import json
import os
import shutil
import signal
import subprocess
import time
from contextlib import contextmanager, suppress

import pytest

from harness.sandbox import TIMEOUT_SECONDS
from harness.workspace import Workspace
from scripts import shared_rows
from scripts.file_package import install, printed
from scripts.host import Instance
from scripts.keyed_stack import SLOW_STACKS, STACKS, Item, Stack, table_row
from scripts.test_http import serve

# Pulumi reports the creates that it was running when it was killed.
pytestmark = pytest.mark.warns("pending operations from previous deployment")

# A create waits at a step while the file `.STEP-NAME` exists.
CLIENT = """\
const Props = z.object({ name: z.string(), kind: z.string(), text: z.string() });

async function step(step, { name }) {
  if (exists(`.${step}-reject`)) throw new Error("rejected");
  if (exists(`.${step}-exit`)) Deno.exit(1);
  const isHeld = () => exists(`.${step}-${name?.slice(0, 3)}`);
  if (isHeld()) save(`.waiting-${crypto.randomUUID()}`, {});
  while (isHeld()) await new Promise((resolve) => setTimeout(resolve, 50));
}

const methods = (newId) => ({
  async create({ props, reportId }) {
    const id = newId(props);
    await step("request", props);
    save(id, { props });
    await step("response", props);
    await reportId(id);
    await step("reported", props);
    save(id, { props, ready: true });
    return { id };
  },
  async read({ id }) {
    await step("read", {});
    return exists(id) ? { props: load(id).props } : { exists: false };
  },
  async update({ id, props, unfinished }) {
    await step("update", props);
    save(id, { props, ready: unfinished || load(id).ready });
  },
  delete: ({ id }) => remove(id),
  modifyPlan: ({ props, previousProps }) => ({ requiresReplacement: props?.kind !== previousProps?.kind }),
});
"""

# The ID is always the same, and the name selects the file.
CONSTANT = """
export default resource(Props).methods({
  ...methods(),
  create: ({ props }) => (save(props.name, { props }), { id: "static" }),
  read: ({ props }) => (exists(props.name) ? { props: load(props.name).props } : { exists: false }),
  delete: ({ props }) => remove(props.name),
});
"""

RESPELLING = """
const read = ({ id }) => (exists(id) ? { props: { ...load(id).props, text: "MINE" } } : { exists: false });
export default resource(Props).methods({ ...methods(({ name }) => name), read });
"""

GENERATED = """
const name = z.string().meta({ "x-autonamed": true });
const salt = z.string().default(() => crypto.randomUUID());
export default resource(Props.extend({ name, salt })).methods(methods(() => crypto.randomUUID()));
"""

TOKEN = """
const State = z.object({ secret: z.string().meta({ "x-unreadable": true }) });
const base = methods(() => crypto.randomUUID());
const create = async (call) => ({ ...await base.create(call), state: { secret: "once" } });
export default resource(Props, State).methods({ ...base, create });
"""

SCRIPTS = {
    "token": TOKEN,
    "generated": GENERATED,
    "anonymous": "export default resource(Props).methods(methods(() => crypto.randomUUID()));",
    "named": 'export default resource(Props).options({ id: "{name}" }).methods(methods(({ name }) => name));',
    "careless": "export default resource(Props).methods(methods(({ name }) => name));",
    "constant": CONSTANT,
    "respelling": RESPELLING,
}

STOP = "The object may already exist"
MISSING = "the server does not return it"
REFUSAL = "The object already exists"
SPARED = "was not deleted"
ADOPTION = "Adopting the existing object"


class KillableWorkspace(Workspace):
    # The number of waiting creates at which the next command is killed.
    kills_at = 0
    # Ends that command, given its process.
    ending = None
    # The session of that command, if its providers may still run.
    paused_session = None

    def run(self, command, fault=None):
        if not self.kills_at:
            return super().run(command, fault)

        count, self.kills_at = self.kills_at, 0
        streams = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.DEVNULL)
        with subprocess.Popen(command, cwd=self.directory, env=self.env, start_new_session=True, **streams) as process:
            try:
                wait_until(lambda: len(list(self.directory.glob("server/.waiting-*"))) >= count or process.poll())
                assert process.poll() is None
                self.ending(process)
            except BaseException:
                kill_group(process)
                raise

        # Pulumi's plugins have their own process groups. A provider ends by itself, but a language host takes minutes.
        send([pid for pid, name in members(process.pid).items() if "pulumi-language" in name], signal.SIGKILL)

        if self.paused_session != process.pid:
            wait_until(lambda: not members(process.pid))
        shutil.rmtree(self.directory / ".pulumi/locks", ignore_errors=True)
        return False, [], "error: killed"


def kill_group(process):
    os.killpg(process.pid, signal.SIGKILL)


def send(pids, number):
    for pid in pids:
        with suppress(ProcessLookupError):
            os.kill(pid, number)


def wait_until(condition):
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def members(session):
    """The name of each live process in a session, by its ID."""
    names = {}
    for line in subprocess.check_output(["ps", "-A", "-o", "pid=,stat=,comm="], text=True).splitlines():
        pid, status, name = line.split(maxsplit=2)
        with suppress(OSError):
            if os.getsid(int(pid)) == session and not status.startswith("Z"):
                names[int(pid)] = name
    return names


def item(script, name="one", kind="draft", text="mine", **options):
    return Item(script, {"name": name, "kind": kind, "text": text}, **options)


def path(stack, name):
    return stack.workspace.directory / name


def objects(stack):
    return {file.name: json.loads(file.read_text()) for file in path(stack, "server").glob("[!.]*")}


@contextmanager
def fault(stack, name):
    path(stack, f"server/.{name}").touch()
    yield
    for file in path(stack, "server").glob(".*"):
        file.unlink()


def kill(stack, step, count=1, ending=kill_group, **options):
    stack.workspace.kills_at = count
    stack.workspace.ending = ending
    with fault(stack, step):
        stack.apply(**options)


def interrupt(stack, step, times):
    """Press Ctrl-C while a create waits, and then let the create return."""

    def ending(process):
        for _ in range(times):
            os.killpg(process.pid, signal.SIGINT)
            time.sleep(0.4)
        path(stack, f"server/.{step}").unlink()

    kill(stack, step, ending=ending)


@contextmanager
def variables(stack, **values):
    original = stack.workspace.env
    stack.workspace.env = original | values
    try:
        yield
    finally:
        stack.workspace.env = original


def adopt_interrupted(stack):
    return stack.apply(adopts="interrupted")


def refused(outcome, *texts):
    assert not outcome.ok
    for text in texts:
        assert text in " ".join(printed(outcome).split())


def converged(stack):
    """The server has one finished object for each resource, and no other."""
    assert stack.ids().keys() == stack.items.keys()
    assert sorted(stack.ids().values()) == sorted(objects(stack))
    assert all(fields.get("ready") for fields in objects(stack).values())


def reported_objects_are_adopted(stack):
    stack.items = {"first": item("anonymous"), "equal": item("anonymous"), "named": item("named")}
    kill(stack, "reported-one", count=3)
    left = objects(stack).keys()

    plan = printed(stack.save_plan().check())
    assert all(f'{ADOPTION} "{name}"' in plan for name in left)

    stack.apply_saved_plan().check()
    assert objects(stack).keys() == left
    converged(stack)


def props_may_be_unknown_in_the_plan(stack):
    stack.items = {"parent": item("named", "parent"), "child": item("anonymous", text="${parent}")}
    kill(stack, "reported-one")
    stack.forget()
    path(stack, "server/parent").unlink()

    refused(stack.apply(), STOP, MISSING)
    stack.apply().check()
    converged(stack)


def replacement_that_deletes_first_is_adopted(stack):
    stack.items = {"thing": item("anonymous"), "note": item("named")}
    stack.apply().check()

    # Pulumi starts such a replacement only while no other step runs, so two of them cannot wait together.
    for names in [["thing"], ["note"]] if stack.is_pulumi else [["thing", "note"]]:
        for name in names:
            stack.items[name].props["kind"] = "final"
        kill(stack, "reported-one", count=len(names))

        stack.apply().check()
        converged(stack)


def replacement_that_creates_first_is_adopted(stack):
    stack.items = {"thing": item("anonymous", creates_first=True)}
    stack.apply().check()
    old = stack.ids()
    kill(stack, "reported-one", replace="thing")

    stack.apply(replace="thing").check()
    assert stack.ids() != old
    converged(stack)


def named_object_without_a_response_needs_the_flag(stack):
    stack.items = {"note": item("named")}
    kill(stack, "response-one")

    refused(stack.apply(), REFUSAL, "DENOBRIDGE_ADOPT=interrupted")
    adopt_interrupted(stack).check()
    converged(stack)


def anonymous_object_without_a_response_stops_once(stack):
    stack.items = {"thing": item("anonymous")}
    kill(stack, "response-one")

    refused(stack.apply(), STOP)
    assert len(objects(stack)) == 1

    stack.apply().check()
    assert len(objects(stack)) == 2


def crashed_script_stops_once(stack):
    stack.items = {"thing": item("anonymous")}
    with fault(stack, "request-exit"):
        assert not stack.apply().ok

    refused(stack.apply(), STOP)
    stack.apply().check()
    converged(stack)


def unsaved_state_needs_the_flag(stack):
    stack.items = {"thing": item("anonymous"), "note": item("named")}
    stack.items["last"] = item("named", "end", text="${thing}${note}")
    kill(stack, "request-end")
    stack.forget()
    left = objects(stack).keys()

    assert not stack.apply().ok
    assert (stack.ids(), objects(stack).keys()) == ({}, left)

    adopt_interrupted(stack).check()
    converged(stack)


def moved_object_is_not_taken(stack):
    stack.items = {"thing": item("anonymous"), "last": item("named", "end", text="${thing}")}
    kill(stack, "request-end")
    stack.forget()
    (moved,) = objects(stack)

    refused(stack.apply(), STOP, moved)
    stack.apply().check()
    stack.destroy().check()
    assert objects(stack).keys() == {moved}


def generated_values_stop_once(stack):
    stack.items = {"one": item("generated")}
    if stack.is_pulumi and not stack.is_generic:
        del stack.items["one"].props["name"]
    kill(stack, "response-one")

    refused(stack.apply(), STOP)
    assert len(objects(stack)) == 1


def failed_adoption_keeps_the_record(stack):
    stack.items = {"thing": item("anonymous")}
    kill(stack, "reported-one")
    with fault(stack, "update-reject"):
        refused(stack.apply(), "rejected")
        refused(stack.apply(), STOP)

    with fault(stack, "read-reject"):
        refused(adopt_interrupted(stack), "rejected")

    adopt_interrupted(stack).check()
    converged(stack)


def rejected_create_is_repeated(stack):
    stack.items = {"thing": item("anonymous")}
    with fault(stack, "request-reject"):
        refused(stack.apply(), "rejected")

    stack.apply().check()
    converged(stack)


def object_deleted_by_hand_stops_once(stack):
    stack.items = {"thing": item("anonymous")}
    kill(stack, "reported-one")
    path(stack, f"server/{next(iter(objects(stack)))}").unlink()

    refused(stack.apply(), STOP, MISSING)
    stack.apply().check()
    converged(stack)
    assert not any(file.suffix != ".lock" for file in path(stack, "cache/creates").iterdir())


def object_that_appears_late_is_adopted(stack):
    stack.items = {"thing": item("anonymous")}
    kill(stack, "reported-one")
    (late,) = objects(stack)
    hidden = path(stack, f"server/{late}").rename(path(stack, "hidden"))

    refused(stack.apply(), STOP, MISSING, late)
    refused(adopt_interrupted(stack), STOP, MISSING)
    hidden.rename(path(stack, f"server/{late}"))

    stack.apply().check()
    assert stack.ids() == {"thing": late}


def record_outlives_an_outage(stack):
    stack.items = {"thing": item("anonymous")}
    kill(stack, "reported-one")

    with fault(stack, "read-reject"):
        refused(stack.apply(), STOP, "reading it failed", "rejected")
        path(stack, "server/.request-reject").touch()
        assert STOP not in printed(stack.apply())

    stack.apply().check()
    converged(stack)


def first_interrupt_keeps_the_object(stack):
    stack.items = {"thing": item("anonymous")}
    interrupt(stack, "response-one", times=1)
    created = objects(stack).keys()

    stack.apply(refresh=False).check()
    assert objects(stack).keys() == created

    stack.destroy().check()
    stack.apply().check()
    converged(stack)


def second_interrupt_duplicates_nothing(stack):
    stack.items = {"thing": item("anonymous")}
    interrupt(stack, "response-one", times=2)
    created = objects(stack).keys()

    # The timing decides whether the tool has stored the object.
    retry = stack.apply()
    assert retry.ok or STOP in printed(retry)
    assert objects(stack).keys() == created


def provider_of_a_killed_tool_stops_the_retry(stack):
    def pause_all_but_the_tool(process):
        stack.workspace.paused_session = process.pid
        send(members(process.pid), signal.SIGSTOP)
        process.kill()

    stack.items = {"thing": item("anonymous")}
    kill(stack, "reported-one", ending=pause_all_but_the_tool)
    try:
        # The system continues a paused plugin of Pulumi, whose process group has lost its parent.
        if not stack.is_pulumi:
            refused(stack.apply(), STOP, "is still running")
    finally:
        send(members(stack.workspace.paused_session), signal.SIGCONT)

    stack.apply().check()
    converged(stack)


def object_edited_by_hand_is_not_adopted(stack):
    stack.items = {"thing": item("anonymous")}
    kill(stack, "reported-one")
    (edited,) = objects(stack)
    path(stack, f"server/{edited}").write_text(json.dumps({"props": item("anonymous", text="theirs").props}))

    refused(stack.apply(), STOP, edited)
    assert objects(stack)[edited]["props"]["text"] == "theirs"


def equal_object_of_someone_else_is_refused(stack):
    stack.items = {"note": item("named")}
    kill(stack, "request-one")
    path(stack, "server/one").write_text(json.dumps({"props": stack.items["note"].props}))
    refused(stack.apply(), REFUSAL)

    # The flag does not cover an object without a record.
    stack.items = {"note": item("named", "two")}
    path(stack, "server/two").write_text(json.dumps({"props": stack.items["note"].props}))
    refused(adopt_interrupted(stack), REFUSAL)
    assert stack.ids() == {}


def other_workspace_takes_nothing(stack):
    stack.items = {"thing": item("anonymous")}
    kill(stack, "reported-one")
    (left,) = objects(stack)

    if stack.is_pulumi:
        shutil.copytree(path(stack, "empty-backend"), path(stack, "other/.pulumi"))
    with variables(stack, TF_WORKSPACE="other", PULUMI_BACKEND_URL="file://./other"):
        stack.apply().check()
        assert len(objects(stack)) == 2
        stack.destroy().check()

    stack.apply().check()
    assert stack.ids() == {"thing": left}


def complete_run_leaves_no_record(stack):
    stack.items = {"thing": item("anonymous")}
    stack.apply().check()
    stack.forget()

    stack.apply().check()
    assert len(objects(stack)) == 2


def unwritable_record_fails_nothing(stack):
    path(stack, "cache/creates").touch()
    stack.items = {"thing": item("anonymous"), "note": item("named")}

    assert printed(stack.apply().check()).count("Failed to record a create") == 1
    converged(stack)
    path(stack, "cache/creates").unlink()


def record_holds_no_value(stack):
    stack.items = {"thing": item("anonymous", text="confidential")}
    kill(stack, "reported-one")

    folder = path(stack, "cache/creates")
    assert folder.stat().st_mode & 0o077 == 0
    texts = [file.name + file.read_text() for file in folder.iterdir()]
    assert any(next(iter(objects(stack))) in text for text in texts)
    assert not any("confidential" in text for text in texts)


def replacement_that_overwrites_keeps_the_object(stack):
    stack.items = {"blob": item("careless", creates_first=True)}
    stack.apply().check()

    stack.items = {"blob": item("careless", kind="final", creates_first=True)}

    # Pulumi stores the new entry, and keeps the object when it deletes the old one.
    assert stack.apply().ok == stack.is_pulumi
    assert objects(stack).keys() == {"one"}
    if stack.is_pulumi:
        converged(stack)

    stack.items = {"blob": item("careless", kind="other")}
    stack.apply().check()
    converged(stack)


def save_plan_elsewhere(stack):
    with variables(stack, DENOBRIDGE_CACHE=str(path(stack, "planner"))):
        return stack.save_plan()


def delete_fails_if_no_read_shows_its_object(stack):
    stack.items = {"blob": item("careless", creates_first=True)}
    stack.apply().check()
    stack.items = {"blob": item("careless", kind="final", creates_first=True)}
    save_plan_elsewhere(stack).check()

    # Pulumi keeps the old object of a replacement that has the same ID, and needs no read.
    with fault(stack, "read-reject"):
        outcome = stack.apply_saved_plan()
    assert stack.is_pulumi or "may belong to another resource" in printed(outcome)
    assert objects(stack).keys() == {"one"}


def tainted_replacement_that_overwrites_keeps_the_object(stack):
    stack.items = {"blob": item("careless", creates_first=True)}
    with fault(stack, "reported-reject"):
        refused(stack.apply(), "rejected")

    # Pulumi finishes the object instead of replacing it.
    assert stack.apply().ok == stack.is_pulumi
    assert objects(stack).keys() == {"one"}


def twin_that_overwrites_is_not_stored(stack):
    stack.items = {"first": item("careless"), "twin": item("careless", text="${first}")}

    refused(stack.apply(), "has overwritten")
    assert stack.ids() == {"first": "one"}


# The rows below share a stack with the others of their group, so each has its own names.


def replace_with_a_plan_from_elsewhere(stack, script):
    stack.items[script] = item(script, script, creates_first=True)
    yield Stack.apply

    stack.items[script] = item(script, script, kind="final", creates_first=True)
    yield save_plan_elsewhere

    return (yield Stack.apply_saved_plan)


def plan_from_another_machine_keeps_a_respelled_object(stack):
    yield from replace_with_a_plan_from_elsewhere(stack, "respelling")

    assert objects(stack).keys() == stack.items.keys()


def plan_from_another_machine_keeps_the_object(stack):
    outcome = yield from replace_with_a_plan_from_elsewhere(stack, "careless")

    assert stack.is_pulumi or any(SPARED in line and "careless" in line for line in printed(outcome).splitlines())
    assert objects(stack)["careless"]["props"]["kind"] == "final"
    converged(stack)


def planned_replacement_of_a_deleted_object_is_created(stack):
    stack.items["note"] = item("named", "note")
    yield Stack.apply

    stack.items["note"] = item("named", "note", kind="final")
    yield Stack.plan
    path(stack, "server/note").unlink()

    yield Stack.apply
    assert stack.ids()["note"] == "note"
    assert objects(stack)["note"] == {"props": stack.items["note"].props, "ready": True}


def constant_id_keeps_working(stack):
    stack.items |= {"first": item("constant"), "second": item("constant", "two", text="${first}")}
    yield Stack.apply
    yield Stack.plan

    # Pulumi keeps the old object of a replacement that creates first and has the same ID.
    stack.items["second"] = item("constant", "three", kind="final", creates_first=not stack.is_pulumi)
    yield Stack.apply
    assert objects(stack).keys() - {"note"} == {"one", "three"}


# Each group, and the warnings that it expects.
GROUPS = {
    (plan_from_another_machine_keeps_the_object, plan_from_another_machine_keeps_a_respelled_object): (SPARED,),
    (planned_replacement_of_a_deleted_object_is_created, constant_id_keeps_working): (),
}

# Each row, and the warnings that it expects.
TABLE = {
    reported_objects_are_adopted: [ADOPTION],
    props_may_be_unknown_in_the_plan: [ADOPTION],
    replacement_that_deletes_first_is_adopted: [ADOPTION],
    replacement_that_creates_first_is_adopted: [ADOPTION],
    named_object_without_a_response_needs_the_flag: [ADOPTION],
    anonymous_object_without_a_response_stops_once: [],
    crashed_script_stops_once: [],
    unsaved_state_needs_the_flag: [ADOPTION],
    moved_object_is_not_taken: [],
    generated_values_stop_once: [],
    failed_adoption_keeps_the_record: [ADOPTION],
    rejected_create_is_repeated: [],
    object_deleted_by_hand_stops_once: [],
    object_that_appears_late_is_adopted: [ADOPTION],
    record_outlives_an_outage: [ADOPTION],
    first_interrupt_keeps_the_object: [],
    second_interrupt_duplicates_nothing: [ADOPTION],
    provider_of_a_killed_tool_stops_the_retry: [ADOPTION],
    object_edited_by_hand_is_not_adopted: [],
    equal_object_of_someone_else_is_refused: [],
    other_workspace_takes_nothing: [ADOPTION],
    complete_run_leaves_no_record: [],
    unwritable_record_fails_nothing: ["Failed to record a create"],
    record_holds_no_value: [],
    replacement_that_overwrites_keeps_the_object: [],
    delete_fails_if_no_read_shows_its_object: [],
    tainted_replacement_that_overwrites_keeps_the_object: [],
    twin_that_overwrites_is_not_stored: [],
}

ROWS = [table_row(row, warnings) for row, warnings in TABLE.items()]


@pytest.fixture(scope="module", params=STACKS)
def stack(request, session):
    tool, provider = request.param.split("-")
    with KillableWorkspace(session, []) as workspace:
        workspace.env["DENOBRIDGE_CACHE"] = str(workspace.directory / "cache")

        stack = Stack(workspace, tool, is_generic=provider == "generic")
        stack.install({name: CLIENT + source for name, source in SCRIPTS.items()})
        yield stack


@pytest.mark.parametrize("row", ROWS)
@pytest.mark.slow_variants(*SLOW_STACKS)
def test_table(stack, row):
    stack.reset()

    row(stack)


@pytest.mark.parametrize("row", [table_row(row) for group in GROUPS for row in group])
def test_shared(stack, row):
    group = next(group for group in GROUPS if row in group)

    shared_rows.run(row, group, stack, GROUPS[group])


REST = """
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";

export default new RestResource(defineApi(() => ({ baseUrl: "URL", verifyPath: false })), {
  path: "/PATH/{id}",
  props: z.object({ name: z.string() }),
  update: false,
  list: false,
});
"""


@pytest.mark.guard
@pytest.mark.warns(ADOPTION)
@pytest.mark.parametrize("stack", ["terraform-package", "pulumi-package"], indirect=True)
def test_object_without_its_secret_is_not_adopted(stack):
    stack.reset()
    stack.items = {"token": item("token")}
    kill(stack, "reported-one")

    refused(stack.apply(), STOP, "delete it")
    refused(adopt_interrupted(stack), "a required output cannot be recovered")

    path(stack, f"server/{next(iter(objects(stack)))}").unlink()
    stack.apply().check()
    converged(stack)


@pytest.mark.guard
def test_lost_response_of_a_rest_create_stops_once(host):
    with serve() as server:
        source = REST.replace("URL", server.url)
        scripts = {"lost": source.replace("PATH", "breaks"), "thing": source.replace("PATH", "things")}
        host.workspace.env["NO_PROXY"] = "127.0.0.1"
        install(host, scripts, permissions={"*": ["net"]})

        program = {"thing": Instance("Thing", {"name": "one"})}
        host.apply(program).check()

        program["lost"] = Instance("Lost", {"name": "one"})
        sent = []
        for _ in range(3):
            assert not host.apply(program).ok
            sent.append(sum(request[:2] == ("POST", "/breaks") for request in server.requests))

    assert sent == [1, 1, 2]
