"""After any change and any fault, the printed hints lead to a state that equals the server."""

import itertools
import json
import re
import threading
from dataclasses import dataclass, replace

import pytest

from scripts.pulumi_host import PulumiHost
from scripts.tenant_api import STATE_PATH, TenantApi

pytestmark = pytest.mark.guard

SCRIPT = """\
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";

const text = z.string().meta({ "x-replaces": true });
const Props = z.object({ name: text, ids: text, zone: text }).meta({ "x-create-first": true });

async function send(config, method, path = "", body = undefined) {
  const response = await fetch(`URL/${config.tenant}${path}`, { method, body: JSON.stringify(body) });
  const result = await response.json();
  if (!response.ok) throw new Error(result);
  return result;
}

export default resource(Props, z.object({ serial: z.number().optional() })).methods({
  find: async ({ config, props }) => (await send(config, "GET")).find((item) => item.props.name === props.name),
  async create({ config, props, reportId }) {
    const { id, serial, isReady } = await send(config, "POST", "", props);
    await reportId(id);
    if (!isReady) throw new Error("try again");
    return { id, state: { serial } };
  },
  async read({ config, id }) {
    const item = (await send(config, "GET")).find((item) => item.id === id);
    return item ? { props: item.props, state: { serial: item.serial } } : { exists: false };
  },
  update: ({ state }) => ({ state }),
  delete: async ({ config, id }) => void await send(config, "DELETE", `/${id}`),
});
"""

CHANGES = ["new", "deletefirst", "createfirst", "tainted", "moved", "renamed", "tenant"]
ID_KINDS = ["named", "generated"]
FAULTS = ["none", "lost", "unready", "neighbour"]
COMBINATIONS = ["_".join(parts) for parts in itertools.product(CHANGES, ID_KINDS, FAULTS)]

TENANTS = ["a", "b"]
MAX_RUNS = 8


@dataclass
class Queue:
    name: str
    ids: str
    zone: str = "eu"
    tenant: str = "a"
    creates_first: bool = False
    former_label: str | None = None
    import_id: str | None = None
    # The label of the resource whose ID is this one's zone.
    parent: str | None = None


class Terraform:
    """Applies saved plans, with a remote backend."""

    adopted_type = "ci_queue"

    def __init__(self, host, api):
        self.host = host
        backend = {"terraform": {"backend": {"http": {"address": api.url + STATE_PATH}}}}
        (host.workspace.directory / "backend.tf.json").write_text(json.dumps(backend))

    def deploy(self, program):
        """Returns the error of each label, and the serials of the objects that the plan deletes."""
        (self.host.workspace.directory / "main.tf").write_text(self._configuration(program))
        ok, events, _ = self.host.workspace.run([self.host.executable, "plan", "-out=plan", "-json"])
        if not ok:
            return self._errors(events), set()

        changes = json.loads(self.host.run(self.host.executable, "show", "-json", "plan"))["resource_changes"]
        deleted = {item["change"]["before"]["serial"] for item in changes if "delete" in item["change"]["actions"]}

        _, events, _ = self.host.workspace.run([self.host.executable, "apply", "-json", "plan"])
        return self._errors(events), deleted

    def taint(self, labels):
        for label in labels:
            self.host.run(self.host.executable, "taint", f"ci_queue.{label}")

    def stored_paths(self):
        resources = json.loads(self.host.run(self.host.executable, "state", "pull"))["resources"]
        return [f"/{item['provider'][-1]}/{one['attributes']['id']}" for item in resources for one in item["instances"]]

    def _errors(self, events):
        errors = [event["diagnostic"] for event in events if event["@level"] == "error" and "diagnostic" in event]
        return {error["address"].split(".")[1]: f"{error['summary']} {error['detail']}" for error in errors}

    def _configuration(self, program):
        blocks = [
            f'provider "ci" {{\nalias = "{tenant}"\ntenant = "{tenant}"\npermissions = {{ all = true }}\n}}'
            for tenant in TENANTS
        ]

        for label, queue in program.items():
            zone = f"ci_queue.{queue.parent}.id" if queue.parent else json.dumps(queue.zone)
            blocks.append(
                f'resource "ci_queue" "{label}" {{\nprovider = ci.{queue.tenant}\n'
                f'name = "{queue.name}"\nids = "{queue.ids}"\nzone = {zone}\n'
                f"lifecycle {{ create_before_destroy = {json.dumps(queue.creates_first)} }}\n}}"
            )
            if queue.former_label:
                blocks.append(f"moved {{\nfrom = ci_queue.{queue.former_label}\nto = ci_queue.{label}\n}}")
            if queue.import_id:
                blocks.append(f'import {{\nto = ci_queue.{label}\nid = "{queue.import_id}"\n}}')

        return "\n".join(blocks) + "\n"


class Pulumi:
    adopted_type = "ci:Queue"

    def __init__(self, host):
        self.host = host
        # The tenant of each provider.
        self.tenants = {tenant: tenant for tenant in TENANTS}

    def deploy(self, program):
        """Returns the error of each label, and the serials of the objects that the preview deletes."""
        project = {"name": "test", "runtime": "yaml", "resources": self._resources(program)}
        (self.host.workspace.directory / "Pulumi.yaml").write_text(json.dumps(project))

        # A refresh gives the objects of failed creates their serials.
        self._run("refresh", "--yes", "--skip-preview")
        ok, events = self._run("preview")
        if not ok:
            return self._errors(events), set()

        steps = [event["resourcePreEvent"]["metadata"] for event in events if "resourcePreEvent" in event]
        deletions = [step for step in steps if step["op"].startswith("delete") and step["type"] == "ci:index:Queue"]
        deleted = {step["old"]["outputs"]["serial"] for step in deletions}

        _, events = self._run("up", "--yes", "--skip-preview", "--continue-on-error")
        return self._errors(events), deleted

    def taint(self, labels):
        urns = [self._urn(label) for label in labels]
        self.host.run(self.host.executable, "state", "taint", "--yes", "--stack=dev", *urns)

    def stored_paths(self):
        state = json.loads(self.host.run(self.host.executable, "stack", "export", "--stack=dev"))
        queues = [item for item in state["deployment"]["resources"] if item["type"] == "ci:index:Queue"]
        return [f"/{item['provider'].split('::')[-2]}/{item['id']}" for item in queues]

    def _run(self, *arguments):
        ok, events, _ = self.host.workspace.run([self.host.executable, *arguments, "--stack=dev", "--json"])
        return ok, events

    def _errors(self, events):
        errors = {}
        for diagnostic in (event["diagnosticEvent"] for event in events if "diagnosticEvent" in event):
            if diagnostic["severity"] == "error":
                label = diagnostic.get("urn", "").rpartition("::")[2]
                errors[label] = errors.get(label, "") + diagnostic["message"]
        return errors

    def _urn(self, label):
        return f"urn:pulumi:dev::test::ci:index:Queue::{label}"

    def _resources(self, program):
        resources = {
            name: {"type": "pulumi:providers:ci", "properties": {"tenant": tenant, "permissions": {"all": True}}}
            for name, tenant in self.tenants.items()
        }

        for label, queue in program.items():
            options = {"provider": f"${{{queue.tenant}}}", "deleteBeforeReplace": not queue.creates_first}
            if queue.former_label:
                options["aliases"] = [self._urn(queue.former_label)]
            if queue.import_id:
                options["import"] = queue.import_id

            zone = f"${{{queue.parent}.id}}" if queue.parent else queue.zone
            properties = {"name": queue.name, "ids": queue.ids, "zone": zone}
            resources[label] = {"type": "ci:Queue", "properties": properties, "options": options}

        return resources


@pytest.fixture
def api():
    with TenantApi() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def install(host, api, tenant_setting):
    config = {"properties": {"tenant": tenant_setting}}
    manifest = {"name": "ci", "version": "1.0.0", "edition": 3, "config": config, "permissions": {"*": ["net"]}}

    (host.package / "denobridge.json").write_text(json.dumps(manifest))
    (host.package / "queue.ts").write_text(SCRIPT.replace("URL", api.url))
    host.install()


def apply_change(combination, before, after):
    """Adds a combination's resources to the programs before and after its change. Returns the changed one's label."""
    change, ids, _ = combination.split("_")
    queue = Queue(combination, ids)
    label = f"{combination}_next" if change in ("moved", "renamed", "tenant") else combination

    if change != "new":
        before[combination] = queue
    if change == "tenant":
        after[combination] = queue

    # Two objects cannot have one name as their ID.
    new_name = f"{combination}_2" if ids == "named" else combination
    after[label] = {
        "deletefirst": replace(queue, zone="us"),
        "createfirst": replace(queue, name=new_name, zone="us", creates_first=True),
        "tainted": replace(queue, creates_first=True),
        "moved": replace(queue, former_label=combination),
        "tenant": replace(queue, tenant="b"),
    }.get(change, replace(queue))
    return label


def follow_hint(error, queue, program, api, stored_paths):
    """Does what an error asks for. Returns whether the next run must adopt objects."""
    if owner := re.search(r'object "(\S+)" matches .* has that ID as \S*[.:](\w+)\.', error):
        if owner[2] in program:
            assert queue.tenant != program[owner[2]].tenant, error
            queue.import_id = owner[1]
        elif f"/{queue.tenant}/{owner[1]}" in stored_paths:
            queue.former_label = owner[2]
    elif "check the server" in error:
        # `find` returns the old object, so only the user can see the lost one.
        assert queue.creates_first, error
        for path, item in list(api.objects.items()):
            if item["props"]["name"] == queue.name and path not in stored_paths:
                del api.objects[path]
    elif "the name is taken" in error:
        queue.creates_first = False
    else:
        assert "DENOBRIDGE_ADOPT=" in error or "try again" in error, error

    return "DENOBRIDGE_ADOPT=" in error


@pytest.mark.warns("Adopting the existing object", "An existing object may be adopted", "partial|failed")
@pytest.mark.parametrize(
    "host", ["terraform", "pulumi", pytest.param("opentofu", marks=pytest.mark.slow)], indirect=True
)
def test_hints_recover_every_combination(host, api):
    tool = Pulumi(host) if isinstance(host, PulumiHost) else Terraform(host, api)
    install(host, api, {"type": "string"})

    before = {}
    program = {}
    faults = {}
    for combination in COMBINATIONS:
        label = apply_change(combination, before, program)
        fault = combination.split("_")[2]

        if fault == "neighbour":
            program[f"{label}_user"] = Queue(f"{label}_user", "named", parent=label)
            faults[f"{label}_user"] = "rejected"
        elif fault != "none":
            faults[program[label].name] = fault

    assert tool.deploy(before) == ({}, set())
    tool.taint([label for label in before if label.startswith("tainted")])
    api.faults = faults

    for _ in range(MAX_RUNS):
        api.deleted_serials.clear()
        errors, planned_deletions = tool.deploy(program)
        assert set(api.deleted_serials) <= planned_deletions
        if not errors:
            break

        stored_paths = tool.stored_paths()
        failed = errors.keys() & program.keys()
        adopts = [follow_hint(errors[label], program[label], program, api, stored_paths) for label in failed]

        if any(adopts):
            host.workspace.env["DENOBRIDGE_ADOPT"] = tool.adopted_type

    assert not errors
    assert sorted(tool.stored_paths()) == sorted(api.objects)

    existing = [(path.split("/")[1], item["props"]["name"]) for path, item in api.objects.items()]
    assert sorted(existing) == sorted((queue.tenant, queue.name) for queue in program.values())


@pytest.mark.parametrize("host", ["pulumi"], indirect=True)
def test_replacing_setting_moves_the_object(host, api):
    tool = Pulumi(host)
    install(host, api, {"type": "string", "x-replaces": True})
    assert tool.deploy({"jobs": Queue("jobs", "named", creates_first=True)}) == ({}, set())

    assert tool.deploy({"jobs": Queue("jobs", "named", tenant="b", creates_first=True)}) == ({}, {1})

    assert list(api.objects) == tool.stored_paths() == ["/b/jobs"]


@pytest.mark.parametrize("host", ["pulumi"], indirect=True)
def test_next_update_finishes_a_failed_move(host, api):
    tool = Pulumi(host)
    program = {"jobs": Queue("jobs", "named", creates_first=True)}
    install(host, api, {"type": "string", "x-replaces": True})
    assert tool.deploy(program) == ({}, set())

    # The provider `a` itself changes, so the failed update has already replaced it.
    tool.tenants["a"] = "c"
    api.faults["jobs"] = "rejected"
    assert "try again" in tool.deploy(program)[0]["jobs"]

    assert tool.deploy(program) == ({}, {1})
    assert list(api.objects) == ["/c/jobs"]
