"""Ordinary events stop no run: a respelled value, a changing collection, a moved server and a busy lock."""

import fcntl
import hashlib
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from scripts.file_package import install, load, printed
from scripts.host import Instance
from scripts.quirky_api import serve
from scripts.test_resume import wait_until

pytestmark = pytest.mark.parametrize("host", ["terraform", "pulumi"], indirect=True)

THING = """\
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";

const paging = { style: "page", items: "items" };
const api = defineApi(({ url }) => ({ baseUrl: url, lag: 0, verifyPath: false, paging }));

export default new RestResource(api, {
  path: "/things/{id}",
  props: z.object({ name: z.string(), color: z.string() }),
  state: z.object({ born: z.string().meta({ "x-stable": true }) }),
  update: { partial: true },
  OPTIONS
});
"""

LOCKED = """\
export default resource(z.object({ name: z.string() })).methods({
  async create({ props: { name }, lock, waitFor }) {
    save(`.waiting-${name}`, {});
    await lock(name);
    if (name === "slow") await waitFor("nothing", () => false);
    save(name, {});
    return { id: name };
  },
});
"""

EXCLUSIVE = """\
export default resource(z.object({ name: z.string() })).options({ concurrent: false }).methods({
  async create({ props }) {
    await new Promise((resolve) => setTimeout(resolve, 1000));
    return { id: props.name };
  },
});
"""

RESPELLED = "The server respelled a value"
KEPT = "differs from the program"
TIMEOUT_SECONDS = 4


@pytest.fixture
def api(host):
    with serve() as server:
        server.defaults = lambda _: {"born": "2027-01-05T08:00:00Z"}
        host.settings["url"] = server.url
        yield server


def install_thing(host, options=""):
    config = {"properties": {"url": {"type": "string"}}}
    install(host, {"thing": THING.replace("OPTIONS", options)}, config=config, permissions={"*": ["net={url}"]})


def thing(name="bug", color="ff0000"):
    return {"main": Instance("Thing", {"name": name, "color": color})}


@pytest.mark.guard
@pytest.mark.warns(RESPELLED, KEPT)
def test_respelled_value_fails_only_if_an_edit_is_ignored(host, api):
    api.quirks.add("strips_hash")
    install_thing(host)
    assert RESPELLED in printed(host.apply(thing(color="#ff0000")).check())

    host.apply(thing("defect", "#ff0000")).check()
    host.apply(thing("defect", "#ff0000")).check()
    assert "x-equality" in printed(host.apply(thing("defect", "#ff0000"), refresh=True).check())

    api.rewrite_update = lambda _, body: {}
    refusal = printed(host.apply(thing("defect", "#00ff00")))
    assert "The server ignored a change" in refusal
    assert "x-equality" in refusal


@pytest.mark.guard
@pytest.mark.warns(RESPELLED, "Adopting the existing object")
def test_interrupted_create_with_a_respelled_value_is_adopted(host, api):
    api.quirks |= {"strips_hash", "fails_after_storing_color"}
    install_thing(host, 'unique: ["name"], list: ({ api }) => api.get("/things"),')
    assert not host.apply(thing(color="#ff0000")).ok

    host.workspace.env["DENOBRIDGE_ADOPT"] = "interrupted"
    host.apply(thing(color="#ff0000")).check()
    host.apply(thing(color="#ff0000"), refresh=True).check()
    assert len(api.things) == 1


@pytest.mark.guard
@pytest.mark.warns("The new object cannot be read")
def test_create_survives_a_failed_read(host, api):
    api.quirks.add("no_item_read")
    install_thing(host)

    assert "cannot be read" in printed(host.apply(thing()).check())

    api.quirks.clear()
    assert host.apply(thing(), refresh=True).check().applied == {}
    assert api.writes == [("POST", "/things")]


def test_unique_create_waits_for_deletes(host, api):
    names = [{"id": f"other-{number}", "name": f"other-{number}"} for number in range(12)]
    answer = api.answer

    # Another client deletes an object during each of the first four listings.
    def answer_in_pages(method, path, body):
        if "page=" not in path:
            return answer(method, path, body)

        page = int(path.rpartition("=")[2])
        if page == 2 and len(names) > 8:
            del names[0]
        return 200, {"total": len(names), "items": names[page * 4 - 4 : page * 4]}

    api.answer = answer_in_pages
    install_thing(host, 'unique: ["name"],')

    host.apply(thing()).check()
    assert len(api.things) == 1


@pytest.mark.guard
def test_moved_server_only_needs_the_same_object(host, api):
    install_thing(host)
    host.apply(thing()).check()
    [stored] = api.things.values()

    host.settings["url"] = api.url.replace("127.0.0.1", "localhost")
    host.workspace.env["NO_PROXY"] = "127.0.0.1,localhost"
    host.install()
    stored |= {"color": "00ff00", "born": "2027-01-06T09:00:00Z"}
    assert "DENOBRIDGE_ACCEPT_SETTINGS" in printed(host.apply(thing(color="0000ff")))
    assert stored["color"] == "00ff00"

    stored["born"] = "2027-01-05T08:00:00Z"
    host.apply(thing(color="0000ff")).check()
    assert stored["color"] == "0000ff"


def test_wait_for_another_project_is_no_timeout(host):
    workspace = host.workspace
    workspace.env["XDG_CACHE_HOME"] = str(workspace.directory / "default")
    workspace.env["DENOBRIDGE_CACHE"] = str(workspace.directory / "own")
    install(host, {"job": LOCKED})
    program = {
        name: Instance("Job", {"name": name}, create_timeout=f"{TIMEOUT_SECONDS}s") for name in ("quick", "slow")
    }

    # A project without its own cache holds the lock.
    locks = Path(workspace.env["XDG_CACHE_HOME"], "denobridge/locks")
    locks.mkdir(parents=True, exist_ok=True)
    lock = (locks / f"denobridge-lock-{hashlib.sha256(b'key quick').hexdigest()}").open("w")
    fcntl.flock(lock, fcntl.LOCK_EX)

    with ThreadPoolExecutor() as pool:
        with lock:
            run = pool.submit(host.apply, program)
            wait_until(lambda: run.done() or (workspace.directory / "server/.waiting-quick").exists())
            time.sleep(TIMEOUT_SECONDS + 0.5)
            assert not (workspace.directory / "server/quick").exists()
        outcome = run.result()

    assert load(host, "quick") == {}
    assert not outcome.ok
    assert not (workspace.directory / "server/slow").exists()


def test_wait_for_an_exclusive_script_is_no_timeout(host):
    install(host, {"job": EXCLUSIVE})
    names = [f"job{number}" for number in range(TIMEOUT_SECONDS + 2)]

    program = {name: Instance("Job", {"name": name}, create_timeout=f"{TIMEOUT_SECONDS}s") for name in names}
    assert host.apply(program).check().applied == dict.fromkeys(names, "create")
