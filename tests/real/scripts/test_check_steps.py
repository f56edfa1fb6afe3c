"""`denobridge check` reports only the steps that it ran, and leaves no files of its own."""

import json
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from harness.sandbox import denobridge_binary
from harness.workspace import Workspace
from scripts.host import write_package

HEADER = """
import { existsSync } from "node:fs";
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";

const load = (name) => existsSync(`data/${name}`) ? JSON.parse(Deno.readTextFileSync(`data/${name}`)) : undefined;
const save = (name, list) => Deno.writeTextFileSync(`data/${name}`, JSON.stringify(list));
"""

PARENT = """
export default resource(z.object({ name: z.string() }).meta({ examples: %s })).methods({
  create({ props }) {
    if (load(props.name)) throw new Error("exists");
    save(props.name, []);
    return { id: props.name };
  },
  read: ({ id }) => load(id) ? { props: { name: id } } : { exists: false },
  delete: ({ id }) => void (load(id) && Deno.removeSync(`data/${id}`)),
});
"""

MEMBER = """
const examples = [{ group: { $parent: "group.name" }, user: { $parent: "user.name" } }];

async function edit(call, change) {
  %s
  const members = load(call.props.group);
  await new Promise((resolve) => setTimeout(resolve, 200));
  save(call.props.group, change(members));
}

export default resource(z.object({ group: z.string(), user: z.string() }).meta({ examples })).methods({
  async create(call) {
    const { group, user } = call.props;
    if (load(group).includes(user)) throw new Error("exists");
    await edit(call, (members) => [...members, user]);
    return { id: `${group}/${user}` };
  },
  read({ id }) {
    const [group, user] = id.split("/");
    return load(group)?.includes(user) ? { props: { group, user } } : { exists: false };
  },
  delete: (call) => edit(call, (members) => members.filter((user) => user !== call.props.user)),
});
"""

KEYED = """
const Props = z.object({ team: z.string(), user: z.string() }).meta({ examples: [{ team: "web", user: "bob" }] });
const file = ({ team, user }) => `${team}-${user}`;
const toObject = ({ name }) => ({ id: name.replace("-", "/") });

export default resource(Props).options({ id: "{team}/{user}" }).methods({
  create: ({ key }) => save(file(key), []),
  read: ({ key }) => ({ exists: Boolean(load(file(key))) }),
  delete: ({ key }) => load(file(key)) && Deno.removeSync(`data/${file(key)}`),
  list: () => ({ objects: Array.from(Deno.readDirSync("data"), toObject) }),
});
"""

# The placeholders are further props, the examples, the outputs and their values.
STORE = """
const Props = z.object({ name: z.string().meta({ "x-replaces": true }), %s }).meta({ examples: %s });
const State = z.object({ %s });
const toState = (props) => ({ %s });

export default resource(Props, State).methods({
  create({ props }) {
    if (load(props.name)) throw new Error("exists");
    save(props.name, props);
    return { id: props.name, state: toState(props) };
  },
  read: ({ id }) => load(id) ? { props: load(id), state: toState(load(id)) } : { exists: false },
  update({ id, props }) {
    save(id, props);
    return { state: toState(props) };
  },
  delete({ id }) {
    if (load(id)?.temporary === false) throw new Error("not temporary");
    if (load(id)) Deno.removeSync(`data/${id}`);
  },
});
"""

LOCK = "await call.lock(call.props.group);"


@pytest.fixture
def workspace(session: Any) -> Iterator[Workspace]:
    with Workspace(session, []) as workspace:
        package = workspace.directory / "demo"
        write_package(workspace, package)
        (workspace.directory / "data").mkdir()

        manifest = {"name": "demo", "edition": 3, "permissions": {"*": ["read", "write"]}}
        (package / "denobridge.json").write_text(json.dumps(manifest))
        (package / "group.ts").write_text(HEADER + PARENT % '[{ name: "admins" }]')
        yield workspace


def check(workspace: Workspace, *flags: str) -> Any:
    command = [denobridge_binary(), "check", "demo", "--yes", "--json", "--allow-requested", *flags]
    return workspace.session.execute(command, cwd=workspace.directory, env=workspace.env, succeeds=None)


def probe_membership(workspace: Workspace, users: list[str], lock: str) -> Any:
    examples = json.dumps([{"name": user} for user in users])
    (workspace.directory / "demo/user.ts").write_text(HEADER + PARENT % examples)
    (workspace.directory / "demo/member.ts").write_text(HEADER + MEMBER % lock)

    result = check(workspace, "--probe", "--resource=member")
    assert list((workspace.directory / "data").iterdir()) == []
    return result


@pytest.mark.slow
def test_reports_skipped_steps(workspace: Workspace) -> None:
    result = check(workspace, "--probe", "--skip-import")
    [report] = json.loads(result.stdout)["resources"]

    assert (result.returncode, report["status"]) == (0, "passed")
    assert [skipped["step"] for skipped in report["skipped"]] == ["import", "probe: parallel writes"]
    assert "- skipped probe: parallel writes: no example" in result.stderr
    assert "✓ probe: parallel" not in result.stderr


@pytest.mark.guard
def test_second_parent_reveals_lost_write(workspace: Workspace) -> None:
    result = probe_membership(workspace, ["ada", "grace"], lock="")
    [report] = json.loads(result.stdout)["resources"]

    assert result.returncode == 1
    assert [finding["code"] for finding in report["findings"]] == ["parallel-writes"]


def test_locked_membership_passes(workspace: Workspace) -> None:
    result = probe_membership(workspace, ["ada", "grace"], lock=LOCK)
    [report] = json.loads(result.stdout)["resources"]

    assert (result.returncode, report["findings"], report.get("skipped")) == (0, [], None)
    assert "✓ probe: parallel writes" in result.stderr


def check_script(workspace: Workspace, script: str, *flags: str) -> tuple[int, list[Any]]:
    """Returns the exit code and the findings."""
    (workspace.directory / "demo/thing.ts").write_text(HEADER + script)

    result = check(workspace, "--resource=thing", *flags)
    [report] = json.loads(result.stdout)["resources"]
    assert report["leftovers"] == []
    return result.returncode, report["findings"]


@pytest.mark.parametrize("flags", [[], ["--probe"], ["--from=demo"]], ids=["plain", "probe", "upgrade"])
@pytest.mark.slow
def test_id_template_identifies_example(workspace: Workspace, flags: list[str]) -> None:
    (workspace.directory / "data/web-ada").write_text("[]")
    assert check_script(workspace, KEYED, *flags) == (0, [])

    (workspace.directory / "data/web-bob").write_text("[]")
    code, [finding] = check_script(workspace, KEYED, *flags)
    assert (code, finding["code"]) == (1, "already-exists")


@pytest.mark.warns("existing object")
@pytest.mark.slow
def test_fails_only_if_nothing_was_tested(workspace: Workspace) -> None:
    kept = (PARENT % '[{ name: "kept" }]').replace("delete: ", "// delete: ")
    (workspace.directory / "demo/kept.ts").write_text(HEADER + kept)
    (workspace.directory / "data/kept").write_text("[]")
    assert check(workspace).returncode == 0

    result = check(workspace, "--resource=kept")
    assert result.returncode == 1
    assert "nothing was tested" in json.loads(result.stdout)["error"]


@pytest.mark.guard
@pytest.mark.warns("destroy failed until `temporary` returned", "not exercised")
@pytest.mark.parametrize(("keywords", "expected"), [("", "delete-failed"), ("examples: [true]", "not-exercised")])
def test_probe_leaves_no_protected_object(workspace: Workspace, keywords: str, expected: str) -> None:
    script = STORE % (f"temporary: z.boolean().meta({{ {keywords} }})", '[{ name: "a", temporary: true }]', "", "")
    code, findings = check_script(workspace, script, "--probe")

    assert (code, [finding["code"] for finding in findings]) == (0, [expected])
    assert list((workspace.directory / "data").iterdir()) == []


@pytest.mark.guard
@pytest.mark.warns("reveals the secret of `token`")
def test_marks_outputs_that_repeat_a_secret(workspace: Workspace) -> None:
    script = STORE % (
        'token: z.string().meta({ "x-sensitive": true })',
        '[{ name: "a", token: "first-secret" }, { name: "a", token: "second-secret" }]',
        'url: z.string(), extra: z.unknown(), label: z.string(), shown: z.string().meta({ "x-sensitive": false })',
        "url: `https://${props.token}@host`, extra: { copy: props.token }, label: props.name, shown: props.token",
    )
    code, findings = check_script(workspace, script, "--fix")

    stored = json.loads((workspace.directory / "demo/thing.fixes.json").read_text())
    assert (code, stored["keywords"]) == (0, {"extra": {"x-sensitive": True}, "url": {"x-sensitive": True}})
    assert "first-secret" not in json.dumps(findings)


@pytest.mark.guard
def test_preserves_lock_file(workspace: Workspace) -> None:
    config_file = workspace.directory / "demo/deno.json"
    lock_file = workspace.directory / "demo/deno.lock"
    config = json.loads(config_file.read_text())
    config_file.write_text(json.dumps(config | {"lock": True}))

    assert check(workspace).returncode == 0
    assert not lock_file.exists()

    # Deno would add the dependencies to this file.
    outdated = '{"version": "5"}'
    lock_file.write_text(outdated)
    assert check(workspace).returncode == 0
    assert lock_file.read_text() == outdated

    config_file.write_text(json.dumps(config | {"lock": {"frozen": True}}))
    assert "lockfile is out of date" in json.loads(check(workspace).stdout)["error"]


@pytest.mark.slow
def test_interrupt_removes_revision(workspace: Workspace, tmp_path: Path) -> None:
    # The committed version never finishes loading.
    hanging = workspace.directory / "demo/hanging.ts"
    hanging.write_text(HEADER + "await new Promise(() => setInterval(() => {}, 1000));" + PARENT % "[]")

    git = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.org", "-C", "demo"]
    for arguments in [["init"], ["add", "."], ["commit", "--message=first"]]:
        workspace.session.execute([*git, *arguments], cwd=workspace.directory, env=workspace.env)
    hanging.unlink()

    command = [denobridge_binary(), "check", "demo", "--from=HEAD", "--json"]
    env = workspace.session.env | workspace.env | {"TMPDIR": str(tmp_path)}
    with subprocess.Popen(command, cwd=workspace.directory, env=env, stdout=subprocess.PIPE) as process:
        while not any(tmp_path.glob("denobridge-revision-*/files/hanging.ts")) and process.poll() is None:
            time.sleep(0.05)

        process.send_signal(signal.SIGINT)
        output, _ = process.communicate()

    assert list(tmp_path.glob("denobridge-revision-*")) == []
    assert "interrupted" in json.loads(output)["error"]
