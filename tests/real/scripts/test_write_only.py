"""A write-only value reaches the server exactly when the plan says so, in every combination, and nothing prints it.

One stack holds a resource for each kind of script, kind of value and setting. Each step is one run of that stack.
"""

import itertools
import json
import os
import re
import threading
from dataclasses import dataclass
from enum import Enum

import pytest

from harness.config import resource
from harness.sandbox import ROOT
from harness.terraform import Terraform
from harness.workspace import Workspace
from scripts.host import Instance, Variable
from scripts.pulumi_host import PulumiHost
from scripts.terraform_host import TerraformHost
from scripts.test_takeover import mirror_providers
from scripts.user_api import CREDENTIALS, UserApi


class Step(Enum):
    CREATE = "Create"
    FAILED_CREATE = "Retry a failed create"
    EDIT = "Edit another prop"
    ROTATE = "Change a value"
    FAILED_UPDATE = "Retry a failed change"
    REMOVE = "Remove a value"
    NEW_VERSION = "Set a new version"
    IMPORT = "Import"
    TAKEOVER = "Take over"


CREATES = (Step.CREATE, Step.FAILED_CREATE)

SETTINGS = {"default": "Default", "version": "Version set", "off": "Detection off", "ignore": "`ignore_changes`"}

SENT = "Sent"
WARNED = "Sent, with a warning"
KEPT = "Not sent"

# The results for a script with `update`, in the order of `SETTINGS`. `Stack.expect` has the rules that extend them.
EXPECTED = {
    Step.CREATE: (SENT, SENT, SENT, SENT),
    Step.FAILED_CREATE: (SENT, SENT, SENT, SENT),
    Step.EDIT: (KEPT, KEPT, KEPT, KEPT),
    Step.ROTATE: (SENT, KEPT, KEPT, KEPT),
    Step.FAILED_UPDATE: (SENT, KEPT, KEPT, KEPT),
    Step.REMOVE: (SENT, KEPT, KEPT, KEPT),
    Step.NEW_VERSION: (SENT, SENT, SENT, SENT),
    Step.IMPORT: (WARNED, WARNED, KEPT, KEPT),
    Step.TAKEOVER: (KEPT, KEPT, KEPT, KEPT),
}

# The rotation after a retry, import or takeover shows that it left a usable record of the values.
SCENARIOS = {
    "create": [Step.CREATE, Step.EDIT, Step.ROTATE, Step.FAILED_UPDATE, Step.REMOVE, Step.NEW_VERSION],
    "failed-create": [Step.FAILED_CREATE, Step.ROTATE],
    "import": [Step.IMPORT, Step.ROTATE],
    "takeover": [Step.TAKEOVER, Step.ROTATE],
}

MANUAL = ROOT / "docs/scripts/schemas.md"
# Starts every configured value.
SECRET = "hunter2"
DEFAULT_PASSWORD = "the-default"
# The credentials that a user has set on the server. They reveal a value that is sent again.
OWN_CREDENTIALS = dict.fromkeys(CREDENTIALS, "set-on-the-server")
# Its ID is the number that it is given.
FORMER_TYPE = "random_integer"
WRITE_ONLY = re.compile("[Ww]rite.?[Oo]nly")
VERSION_HINT = re.compile("write_only_props_version|writeOnlyPropsVersion")

SCHEMAS = {
    "required": "password: z.string()",
    "optional": f'password: z.string().default("{DEFAULT_PASSWORD}")',
    "two": "password: z.string().optional(), token: z.string().optional()",
}

PROPS = """\
import { z } from "zod";

const Props = z.object({ name: z.string(), note: z.string(), writeOnly: z.object({ FIELDS }) });
"""

RESOURCE = """\
import { resource } from "@denobridge/script-sdk";

async function send(method, id, body) {
  const response = await fetch(`URL/users/${id}`, { method, body: JSON.stringify(body) });
  if (response.status === 400) throw new Error(await response.text());
  return await response.json();
}

const credentials = (props) => Object.fromEntries(
  Object.keys(Props.shape.writeOnly.shape).map((name) => [name, props.writeOnly[name] ?? null]),
);

export default resource(Props).options({ omitUnchanged: true }).methods({
  async create({ props, reportId }) {
    const { id } = await send("POST", "", { name: props.name, note: props.note });
    await reportId(id);
    await send("PATCH", id, credentials(props));
    return { id };
  },
  async read({ id }) {
    const { name, note } = await send("GET", id);
    return name ? { props: { name, note } } : { exists: false };
  },
  delete: async ({ id }) => void await send("DELETE", id),
  UPDATE
});
"""

UPDATE = """\
async update({ id, props, writeOnlyChanged }) {
    await send("PATCH", id, { note: props.note, ...(writeOnlyChanged ? credentials(props) : {}) });
  },"""

REST = """\
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";

const api = defineApi(() => ({ baseUrl: "URL", lag: 0, concurrentWrites: true, verifyPath: false }));

const update = { partial: true };
export default new RestResource(api, { path: "/users/{id}", props: Props, update, omitUnchanged: true, OPTION });
"""

SCRIPTS = {
    "mutable": RESOURCE.replace("UPDATE", UPDATE),
    "immutable": RESOURCE.replace("UPDATE", ""),
    "rest": REST.replace("OPTION", "updateAfterCreate: true"),
}


@dataclass(frozen=True)
class Case:
    script: str
    value: str
    setting: str

    @property
    def name(self):
        return f"{self.script}_{self.value}_{self.setting}"

    @property
    def schema(self):
        return "optional" if self.value == "ephemeral" else self.value

    @property
    def fields(self):
        """The write-only props. A rotation or removal affects only the last one."""
        return CREDENTIALS if self.value == "two" else CREDENTIALS[:1]


CASES = [Case(*parts) for parts in itertools.product(SCRIPTS, [*SCHEMAS, "ephemeral"], SETTINGS)]


@dataclass(frozen=True)
class Expectation:
    sent: bool
    replaced: bool = False
    warned: bool = False


class Stack:
    """Edits and applies the program of all cases, and compares each run with the expected results."""

    def __init__(self, host, api):
        self.host = host
        self.api = api
        self.is_pulumi = isinstance(host, PulumiHost)
        self.cases = list(CASES)
        self.values = {case: {field: f"{SECRET}-{field}" for field in case.fields} for case in CASES}
        self.versions = {case: 1 for case in CASES if case.setting == "version"}
        self.note = "first"
        self.numbers = itertools.count()
        self.first_step = None
        # Pulumi replaces an ignored value with the one from the object's create.
        self.created_values = {}

    def expect(self, case, step):
        is_immutable = case.script == "immutable"
        is_removed = not self.values[case]
        edits_note = step in (Step.EDIT, Step.FAILED_UPDATE)

        if step == Step.EDIT and case.value == "ephemeral":
            step = Step.ROTATE
        if step == Step.REMOVE and case.value == "required":
            return Expectation(sent=False)

        result = EXPECTED[step][list(SETTINGS).index(case.setting)]

        if step == Step.CREATE:
            return Expectation(sent=result == SENT)
        if step == Step.TAKEOVER:
            return Expectation(sent=result == SENT, warned=case.setting == "ignore" and not self.is_pulumi)
        if step == Step.FAILED_CREATE:
            return Expectation(sent=result == SENT, replaced=is_immutable or not self.is_pulumi)
        if step == Step.IMPORT:
            return Expectation(sent=result == WARNED and not is_immutable, warned=result == WARNED)

        # Terraform plans an ignored value as null, which differs from the recorded value.
        if case.setting == "ignore" and self.first_step != Step.IMPORT and not self.is_pulumi:
            if is_immutable:
                has_other_cause = edits_note or step == Step.NEW_VERSION
                return Expectation(sent=True, replaced=True, warned=not has_other_cause)

            return Expectation(sent=result == SENT or is_removed, warned=not is_removed)

        replaced = is_immutable and (result == SENT or edits_note)
        return Expectation(sent=result == SENT or replaced, replaced=replaced, warned=replaced and is_removed)

    def run_step(self, step):
        """Return the differences from the expected results."""
        self.first_step = self.first_step or step
        self.edit(step)
        self.check_refusal(step)

        if step in (Step.FAILED_CREATE, Step.FAILED_UPDATE):
            self.api.failing = True
            assert "injected failure" in self.apply(step).diagnostics
            self.api.failing = False

        for user in self.api.users.values():
            user |= OWN_CREDENTIALS

        old_ids = self.ids()
        old_versions = self.stored_versions()
        outcome = self.apply(step).check()
        new_ids = self.ids()
        new_versions = self.stored_versions()
        differences = []

        for case in self.cases:
            name = case.name
            expected = self.expect(case, step)
            user = self.api.users[new_ids[name]]
            credentials = self.configured(case) if expected.sent else OWN_CREDENTIALS

            # Nothing records which write-only props were set, so a PATCH cannot clear one that has no default.
            if case.script == "rest" and case.value == "two" and "token" not in self.values[case]:
                credentials = credentials | {"token": OWN_CREDENTIALS["token"]}

            warnings = write_only_warnings(outcome, name)

            checks = {
                "note": (user["note"], self.note),
                "planned replacement": (outcome.planned.get(name) == "replace", expected.replaced),
                "replacement": (old_ids.get(name, new_ids[name]) != new_ids[name], expected.replaced),
                **{field: (user[field], credentials[field]) for field in case.fields},
            }
            checks["warning"] = (bool(warnings), expected.warned)
            if expected.warned and step != Step.IMPORT:
                checks["hint"] = (any(map(VERSION_HINT.search, warnings)), True)

            # An update announces a value with a new version. Both tools store the version that they planned.
            is_update = step not in (*CREATES, Step.TAKEOVER) and not expected.replaced
            if is_update and not expected.warned:
                checks["new version"] = (new_versions[name] != old_versions.get(name), expected.sent)

            if is_update and self.is_pulumi and not expected.sent and not expected.warned:
                shown = outcome.previewed_steps.get(name, {}).get("detailedDiff") or {}
                checks["shown as changed"] = ([field for field in case.fields if field in shown], [])

            differences += [
                f"{step.name} {name}: {subject} is {actual!r}, expected {wanted!r}"
                for subject, (actual, wanted) in checks.items()
                if actual != wanted
            ]

        return differences

    def edit(self, step):
        if step in (Step.EDIT, Step.FAILED_UPDATE):
            self.note = step.name

        for case in self.cases:
            field = case.fields[-1]
            if step in (Step.ROTATE, Step.FAILED_UPDATE, Step.NEW_VERSION):
                self.values[case][field] = self.new_value()
            if step == Step.REMOVE and case.value != "required":
                del self.values[case][field]
            if step == Step.NEW_VERSION:
                self.versions[case] = 100

    def check_refusal(self, step):
        """Terraform plans an ignored required value as null, which fails once a value is recorded."""
        if self.is_pulumi or self.first_step in (step, Step.IMPORT):
            return

        refused = [case for case in self.cases if (case.value, case.setting) == ("required", "ignore")]
        if not refused:
            return

        before = json.dumps(self.api.users)
        outcome = self.apply(step)

        assert not outcome.ok
        assert VERSION_HINT.search(outcome.diagnostics), outcome.diagnostics
        assert json.dumps(self.api.users) == before

        self.cases = [case for case in self.cases if case not in refused]

    def apply(self, step):
        for case in self.cases:
            if case.value == "ephemeral" and self.values[case]:
                self.values[case]["password"] = self.new_value()

        ids = self.ids()
        program = {case.name: self.instance(case, step, ids) for case in self.cases}

        if self.is_pulumi:
            outcome = self.host.apply_with_preview(program, "--continue-on-error")
        else:
            outcome = self.host.apply(program, refresh=True)

        for case in self.cases:
            if outcome.planned.get(case.name) in ("create", "replace"):
                self.created_values[case] = dict(self.values[case])

        for text in (json.dumps(outcome.events), outcome.diagnostics, self.state()):
            position = text.find(SECRET)
            assert position < 0, f"{step.name} reveals a value: {text[max(position - 500, 0) : position + 100]}"

        return outcome

    def instance(self, case, step, ids):
        props = {"name": case.name, "note": self.note}
        props |= {field: Variable(value, case.value == "ephemeral") for field, value in self.values[case].items()}

        if case in self.versions:
            props["writeOnlyPropsVersion"] = self.versions[case]
        if case.setting == "off":
            props["detectWriteOnlyChanges"] = False

        return Instance(
            case.script.title() + case.schema.title(),
            props,
            import_id=ids[case.name] if step == Step.IMPORT else None,
            ignore_changes=case.fields if case.setting == "ignore" else (),
            former_type=FORMER_TYPE if step == Step.TAKEOVER else None,
        )

    def new_value(self):
        return f"{SECRET}-{next(self.numbers):04}"

    def configured(self, case):
        """The credentials that the server has after it receives the values of `case`."""
        values = self.created_values if self.is_pulumi and case.setting == "ignore" else self.values
        return {"password": DEFAULT_PASSWORD if case.schema == "optional" else None, "token": None} | values[case]

    def ids(self):
        ids = {user["name"]: user_id for user_id, user in self.api.users.items()}
        assert self.api.failing or len(ids) == len(self.api.users), "a user exists twice"
        return ids

    def state(self):
        name = ".pulumi/stacks/test/dev.json" if self.is_pulumi else "terraform.tfstate"
        file = self.host.workspace.directory / name
        return file.read_text() if self.is_pulumi or file.exists() else '{"resources": []}'

    def stored_versions(self):
        state = json.loads(self.state())

        if self.is_pulumi:
            items = state["checkpoint"].get("latest", {}).get("resources", [])
            return {
                item["urn"].rpartition("::")[2]: item.get("outputs", {}).get("writeOnlyPropsVersion") for item in items
            }

        items = state["resources"]
        return {item["name"]: item["instances"][0]["attributes"].get("write_only_props_version") for item in items}


def write_only_warnings(outcome, name):
    """The warnings about the write-only values of the resource `name`."""
    warnings = []

    for event in outcome.events:
        diagnostic = event.get("diagnostic") or event.get("diagnosticEvent") or {}
        address = diagnostic.get("address") or diagnostic.get("urn", "")
        text = " ".join(diagnostic.get(field, "") for field in ("summary", "detail", "message"))

        if diagnostic.get("severity") == "warning" and address.endswith((f".{name}", f"::{name}")):
            warnings.append(text)

    return [text for text in warnings if WRITE_ONLY.search(text)]


@pytest.fixture
def api():
    with UserApi() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def install(host, api, scripts):
    manifest = {"name": "ci", "version": "1.0.0", "edition": 3, "permissions": {"*": ["net=127.0.0.1"]}}
    # Nine processes would take most of each command's time.
    (host.package / "denobridge.json").write_text(json.dumps(manifest | {"process": "shared"}))

    for (kind, script), (schema, fields) in itertools.product(scripts.items(), SCHEMAS.items()):
        source = PROPS.replace("FIELDS", fields) + script.replace("URL", api.url)
        (host.package / f"{kind}_{schema}.ts").write_text(source)

    host.install()


def create_host(workspace, tool, former):
    """Return a host whose state has the third-party resources `former`."""
    if tool == "pulumi":
        host = PulumiHost(workspace)
        # Writing the whole state after every operation is slow in a stack of this size.
        workspace.env["PULUMI_SKIP_CHECKPOINTS"] = "true"

        if former:
            host.pulumi.up(former, preview=False).check()
        return host

    if former:
        Terraform(workspace).up(former).check()
        (workspace.directory / "main.tf").unlink()
        mirror_providers(workspace)

    return TerraformHost(workspace, tool)


# `Stack.run_step` checks the warnings of each resource.
@pytest.mark.guard
@pytest.mark.warns(WRITE_ONLY.pattern, "is tainted because", "drops the stored outputs")
@pytest.mark.parametrize("scenario", SCENARIOS)
@pytest.mark.parametrize("tool", ["terraform", "pulumi"])
def test_server_has_the_announced_values(session, api, tool, scenario):
    former = {}
    if scenario in ("import", "takeover"):
        for case in CASES:
            user_id = int(api.add({"name": case.name, "note": "first"}))
            if scenario == "takeover":
                former[case.name] = resource(FORMER_TYPE, min=user_id, max=user_id)

    with Workspace(session, [FORMER_TYPE] if former else []) as workspace:
        host = create_host(workspace, tool, former)
        install(host, api, SCRIPTS)
        stack = Stack(host, api)

        differences = [difference for step in SCENARIOS[scenario] for difference in stack.run_step(step)]

    assert not differences, "\n".join(differences)


def test_manual_has_the_expected_results():
    rows = [["Step", *SETTINGS.values()], *([step.value, *results] for step, results in EXPECTED.items())]
    lines = [f"| {' | '.join(row)} |\n" for row in rows]
    lines.insert(1, "|---" * len(rows[0]) + "|\n")

    manual = MANUAL.read_text()
    table = re.search(r"test_write_only\.py.*-->\n\n((?:\|.*\n)+)", manual)
    updated = manual[: table.start(1)] + "".join(lines) + manual[table.end(1) :]

    if os.environ.get("UPDATE_DOCS"):
        MANUAL.write_text(updated)

    assert MANUAL.read_text() == updated, "the table is outdated; run `cargo xtask generate test_write_only`"
