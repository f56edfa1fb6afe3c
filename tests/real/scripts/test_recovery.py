"""Whatever stops a run, at most one plain and one adopting run end with exactly the configured objects."""

import json
import os
import random
import shutil
import signal
import subprocess
import threading
import time

import pytest

from harness.sandbox import TIMEOUT_SECONDS
from scripts.host import Instance
from scripts.pulumi_host import PulumiHost
from scripts.queue_api import QueueApi

pytestmark = pytest.mark.guard

# The script passes `signal` to the request that creates, although the manual advises against it.
SCRIPT = """\
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";

const Props = z.object({ name: z.string(), zone: z.string().meta({ "x-replaces": true }), size: z.number() })
  .meta({ "x-create-first": CREATE_FIRST });

async function send(method, id = "", body = undefined, signal = undefined) {
  const response = await fetch(`URL/${id}`, { method, body: JSON.stringify(body), signal });
  return await response.json();
}

export default resource(Props).methods({
  async create({ props, signal }) {
    const { id } = await send("POST", "", { ...props, size: 0 }, signal);
    await send("PUT", id, props);
    return { id };
  },
  async find({ props }) {
    const named = Object.entries(await send("GET")).filter(([, queue]) => queue.name === props.name);
    const [id] = named.find(([, queue]) => queue.zone === props.zone) ?? named[0] ?? [];
    if (id) return { id };
  },
  async read({ id }) {
    const props = (await send("GET"))[id];
    return props ? { props } : { exists: false };
  },
  update: async ({ id, props }) => void await send("PUT", id, props),
  delete: async ({ id }) => void await send("DELETE", id),
});
"""

SLOW = pytest.mark.slow
HOSTS = ["terraform", "pulumi", pytest.param("opentofu", marks=SLOW)]
INTERRUPTIONS = [
    pytest.param(host, fault, marks=[] if (host, fault) in [("terraform", "SIGTERM"), ("pulumi", "SIGKILL")] else SLOW)
    for host in ("terraform", "opentofu", "pulumi")
    for fault in ("SIGINT", "SIGTERM", "SIGKILL", "disconnect")
]


@pytest.fixture
def api():
    with QueueApi() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server

        for release in server.held.values():
            release.set()
        server.shutdown()


def install(host, api, *, create_first=False, overwrites=False):
    manifest = {"name": "ci", "version": "1.0.0", "permissions": {"*": ["net"]}}
    (host.package / "denobridge.json").write_text(json.dumps(manifest))

    script = SCRIPT.replace("URL", api.url).replace("CREATE_FIRST", json.dumps(create_first))
    if overwrites:
        script = script.replace('await send("POST", "", { ...props, size: 0 }, signal)', "{ id: props.name }")

    (host.package / "queue.ts").write_text(script)
    host.install()


def queue(name, zone="eu", **options):
    return Instance("Queue", {"name": name, "zone": zone, "size": 5}, **options)


def queue_type(host):
    return "ci:Queue" if isinstance(host, PulumiHost) else "ci_queue"


def adopt(host, program, selection=None):
    host.workspace.env["DENOBRIDGE_ADOPT"] = selection or queue_type(host)
    planned = host.plan(program)
    outcome = host.apply(program) if planned.ok else planned

    del host.workspace.env["DENOBRIDGE_ADOPT"]
    return outcome


def stored_ids(host):
    if isinstance(host, PulumiHost):
        state = json.loads(host.run(host.executable, "stack", "export", "--stack=dev"))
        return sorted(item["id"] for item in state["deployment"]["resources"] if item["type"].startswith("ci:"))

    state = json.loads((host.workspace.directory / "terraform.tfstate").read_text())
    return sorted(entry["attributes"]["id"] for item in state["resources"] for entry in item["instances"])


def assert_converged(host, api, program):
    assert stored_ids(host) == sorted(api.queues)
    assert sorted(api.queues.values(), key=str) == sorted((item.props for item in program.values()), key=str)
    assert host.plan(program).check().planned == {}


def apply_with_fault(host, api, program, fault, late):
    """Stop an apply once all objects exist. The creates in `late` respond afterwards, and the other held ones never."""
    command = [host.executable, "apply", "-auto-approve", "-parallelism=40"]
    if isinstance(host, PulumiHost):
        command = [host.executable, "up", "--yes", "--skip-preview", "--stack=dev", "--parallel=40"]

    host.plan(program).check()
    workspace = host.workspace
    streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}

    # A new session has no terminal, like a CI job.
    with subprocess.Popen(
        command, cwd=workspace.directory, env=workspace.env, start_new_session=True, **streams
    ) as job:
        try:
            while len(api.queues) < len(program):
                assert job.poll() is None, job.stdout.read()
                time.sleep(0.05)

            # A kill must not interrupt the tool's own write of its state.
            time.sleep(2)
            if fault == "SIGINT":
                job.send_signal(signal.SIGINT)
            elif fault != "disconnect":
                os.killpg(job.pid, signal.Signals[fault])

            time.sleep(0.5)
            for name in api.held if fault == "disconnect" else late:
                api.held[name].set()
            output, _ = job.communicate(timeout=TIMEOUT_SECONDS)
        finally:
            job.kill()

    if isinstance(host, PulumiHost):
        host.run(host.executable, "cancel", "--yes", "--stack=dev")
    return output


@pytest.mark.warns("Adopting the existing object", "pending operations from previous deployment")
@pytest.mark.parametrize(("host", "fault"), INTERRUPTIONS, indirect=["host"])
def test_interrupted_creates_recover(host, api, fault):
    install(host, api)
    program = {f"q{number}": queue(f"name-{number}") for number in range(20)}

    held = random.Random(fault).sample([item.props["name"] for item in program.values()], 15)
    late, lost = held[:7], held[7:]
    api.held = {name: threading.Event() for name in held}
    api.dropped = set(lost)

    output = apply_with_fault(host, api, program, fault, late)
    if fault != "SIGKILL":
        assert len(stored_ids(host)) == len(program) - len(lost), output
        assert "The object may exist" in output

    plain = host.apply(program)
    assert not plain.ok and "DENOBRIDGE_ADOPT=interrupted" in plain.diagnostics

    adopt(host, program, "interrupted").check()
    assert_converged(host, api, program)
    assert (len(api.queues), api.deleted) == (len(program), [])


@pytest.mark.warns('Adopting the existing object "q2"')
@pytest.mark.parametrize("host", HOSTS, indirect=True)
@pytest.mark.parametrize("create_first", [True, False])
def test_adoption_deletes_only_the_replaced_object(host, api, create_first):
    install(host, api, create_first=create_first)
    host.apply({"a": queue("jobs", create_first=create_first)}).check()

    # An uninterrupted replacement adopts nothing.
    adopt(host, {"a": queue("jobs", "us", create_first=create_first)}).check()
    assert api.deleted == ["q0"]

    # The next replacement loses its new object.
    program = {"a": queue("jobs", "ap", create_first=create_first)}
    api.dropped = {"jobs"}
    assert not host.apply(program).ok

    adopt(host, program).check()
    assert_converged(host, api, program)
    assert (list(api.queues), api.deleted) == (["q2"], ["q0", "q1"])


@pytest.mark.parametrize("host", HOSTS, indirect=True)
def test_overwritten_object_survives_its_replacement(host, api):
    install(host, api, create_first=True, overwrites=True)
    host.apply({"a": queue("jobs", create_first=True)}).check()

    program = {"a": queue("jobs", "us", create_first=True)}
    outcome = host.apply(program)
    assert not outcome.ok and "which the state already has" in outcome.diagnostics

    # Without a refresh, the next run plans the replacement again.
    assert "The object already exists" in host.apply(program).diagnostics
    assert (stored_ids(host), list(api.queues), api.deleted) == (["jobs"], ["jobs"], [])


@pytest.mark.parametrize("host", HOSTS, indirect=True)
def test_managed_object_is_never_adopted(host, api):
    install(host, api)
    program = {"a": queue("jobs")}
    host.apply(program).check()

    for conflicting in (program | {"b": queue("jobs")}, {"b": queue("jobs")}):
        outcome = adopt(host, conflicting)
        assert not outcome.ok and "the state has that ID as" in outcome.diagnostics

    assert_converged(host, api, program)
    assert (list(api.queues), api.deleted) == (["q0"], [])


@pytest.mark.parametrize("host", ["terraform", pytest.param("opentofu", marks=SLOW)], indirect=True)
def test_saved_plan_needs_its_own_state(host, api):
    install(host, api, create_first=True)
    directory = host.workspace.directory
    (directory / "backend.tf").write_text('terraform {\nbackend "local" {}\n}\n')

    host.run(host.executable, "init", "-backend-config=path=prod.tfstate")
    host.apply({"a": queue("jobs", create_first=True)}).check()
    host.run(host.executable, "taint", "ci_queue.a")
    host.workspace.env["DENOBRIDGE_ADOPT"] = "ci_queue"

    def apply_after_init(flag):
        host.run(host.executable, "init", "-reconfigure", "-backend-config=path=prod.tfstate")
        host.run(host.executable, "plan", "-out=plan")

        shutil.rmtree(directory / ".terraform")
        host.run(host.executable, "init", flag)

        ok, events, _ = host.workspace.run([host.executable, "apply", "-json", "plan"])
        return ok, json.dumps(events)

    for flag, reason in [
        ("-backend=false", "`-lock=false`"),
        ("-backend-config=path=stage.tfstate", "the backend of the saved plan"),
    ]:
        ok, output = apply_after_init(flag)
        assert not ok and reason in output, output
        assert (list(api.queues), api.deleted) == (["q0"], [])

    ok, output = apply_after_init("-backend-config=path=prod.tfstate")
    assert ok, output
    assert (list(api.queues), api.deleted) == (["q1"], ["q0"])
