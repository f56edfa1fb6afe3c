"""Runs `denobridge check --from` on pairs of versions."""

import json
import signal
import subprocess
import time
from dataclasses import replace

import pytest

from harness.sandbox import denobridge_binary
from harness.workspace import Workspace
from scripts.host import write_package
from scripts.quirky_api import serve
from scripts.version_changes import CHANGES, LIBRARY, LINK_CHILD, NOTE, PLAIN, Version

FLAGS = ["--yes", "--json", "--allow-requested"]

SINGLETON = """
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";
import { z } from "zod";

export default new RestResource(defineApi(() => ({ baseUrl: "%s", lag: 0, verifyPath: false })), {
  path: "/things/theirs",
  create: "PUT",
  overwrite: true,
  update: { partial: true },
  props: z.object({ name: z.string(), %s }).meta({ examples: [{ name: "check" }] }),
});
"""

THING = """
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";
import { z } from "zod";

export default new RestResource(defineApi(() => ({ baseUrl: "%s", lag: 0, verifyPath: false })), {
  path: "/things/{id}",
  update: { partial: true },
  props: z.object({ name: z.string() }).meta({ examples: [{ name: "check" }] }),
});
"""

WITHOUT_ZOD = """
import "local";
import { resource } from "@denobridge/script-sdk";

const input = () => ({ type: "object", properties: { name: { type: "string" } } });
const standard = { version: 1, vendor: "test", validate: (value) => ({ value }), jsonSchema: { input, output: input } };

export default resource({ "~standard": standard }).methods({ create() {} });
"""


class Project:
    def __init__(self, workspace):
        self.workspace = workspace
        self.directory = workspace.directory
        (self.directory / "data").mkdir()

    def write(self, folder, versions, **manifest):
        package = self.directory / folder
        if not package.exists():
            write_package(self.workspace, package)

        defaults = {"edition": 3, "process": "shared", "permissions": {"*": ["read", "write"]}}
        (package / "denobridge.json").write_text(json.dumps(defaults | manifest))
        (package / "_store.ts").write_text(LIBRARY)
        for kind, version in versions.items():
            (package / f"{version.stem or kind}.ts").write_text(version.script(kind))

    def run(self, *command, succeeds=True):
        workspace = self.workspace
        return workspace.session.execute(command, cwd=self.directory, env=workspace.env, succeeds=succeeds)

    def check(self, *flags, package="new", earlier="old"):
        result = self.run(denobridge_binary(), "check", package, "--from", earlier, *FLAGS, *flags, succeeds=None)

        report = json.loads(result.stdout)
        assert result.returncode == (not report["passed"])
        return report

    def git(self, *arguments):
        return self.run("git", "-c", "user.name=Test", "-c", "user.email=test@example.org", *arguments).stdout

    def objects(self):
        return [file.name for file in (self.directory / "data").iterdir()]


@pytest.fixture
def project(session):
    with Workspace(session, []) as workspace:
        yield Project(workspace)


def summarize(resource):
    findings = resource["findings"]
    return tuple(f"{finding['severity']} {finding['code']} {finding['path'] or ''}".strip() for finding in findings)


def statuses(report):
    return {resource["file"]: resource["status"] for resource in report["resources"]}


@pytest.mark.warns(
    "updated in place",
    "is null until a refresh",
    "[Dd]eprecated",
    "rejects the configured",
    "changes the value",
    "becomes sensitive",
    "no example omits",
    "update failed",
    "no longer sensitive",
    "now replaces",
    "now leaves",
)
@pytest.mark.slow
def test_reports_each_change(project):
    string = {"type": "string"}
    earlier_config = {"properties": {"key": string, "legacy": string}, "required": ["legacy"]}
    config = {"properties": {"key": string | {"x-sensitive": True}, "region": string}}
    project.write("old", {kind: change.before for kind, change in CHANGES.items()}, config=earlier_config)
    project.write("new", {kind: change.after for kind, change in CHANGES.items() if change.after}, config=config)

    report = project.check("--config", json.dumps({"key": "s3cret-key", "legacy": "yes", "region": "eu"}))

    resources = {resource["file"].removesuffix(".ts"): resource for resource in report["resources"]}
    assert {kind: summarize(resource) for kind, resource in resources.items()} == {
        kind: change.findings for kind, change in CHANGES.items()
    }
    for kind, change in CHANGES.items():
        texts = [f"{it['message']} {it['details']} {it['hint']}" for it in resources[kind]["findings"]]
        assert change.advice in " ".join(texts), kind
        assert resources[kind]["leftovers"] == [], kind

    assert report["findings"] == []
    assert project.objects() == []


@pytest.mark.warns("is now required")
@pytest.mark.slow
def test_warns_about_newly_required_setting(project):
    properties = {"key": {"type": "string"}, "region": {"type": "string"}}
    project.write("old", {"note": PLAIN}, config={"properties": properties, "required": ["key"]})
    project.write("new", {"note": PLAIN}, config={"properties": properties, "required": ["key", "region"]})

    report = project.check("--config", json.dumps({"key": "k", "region": "eu"}))

    assert report["passed"]
    assert summarize(report) == ("warning required-setting region",)


@pytest.mark.warns("updated in place")
@pytest.mark.slow
def test_pairs_equally_close_examples(project):
    def version(prop):
        first, second = [{prop: value} for value in "ab"]
        read = "read: store.readWith(base, ({ host, origin }) => ({ origin: origin ?? host })),"
        return Version(f"{prop}: z.string().meta(replaces)", first, "", methods=read, later_examples=(second,))

    project.write("old", {"note": replace(version("host"), methods="")})
    project.write("new", {"note": version("origin")})

    [resource] = project.check()["resources"]
    assert resource["status"] == "passed", resource["findings"]


@pytest.mark.warns("existing object")
@pytest.mark.slow
def test_fails_if_every_resource_is_skipped(project):
    kept = Version(NOTE.props, NOTE.example, methods="delete: undefined,", has_minimal_example=True)
    project.write("new", {"note": kept})

    first = project.check(earlier="new")
    second = project.check(earlier="new")

    assert first["passed"]
    assert "example 2" in [skipped["step"] for skipped in first["resources"][0]["skipped"]]
    assert statuses(second) == {"note.ts": "skipped"}
    assert "every resource was skipped" in second["error"]


@pytest.mark.warns("no example omits", "now replaces")
@pytest.mark.slow
def test_only_object_gets_fullest_example(project):
    kept = Version(NOTE.props, methods="delete: undefined,", later_examples=(NOTE.example,))
    project.write("old", {"note": kept})
    project.write("new", {"note": replace(kept, props='note: z.string().default("other").meta(replaces)')})

    [resource] = project.check()["resources"]

    assert "example 1" in [skipped["step"] for skipped in resource["skipped"]]
    assert "hello" in (project.directory / "data/note.a").read_text()


@pytest.mark.guard
@pytest.mark.warns("existing object")
def test_fails_if_kept_parent_blocks_child(project):
    project.write("new", {"link": Version(methods="delete: undefined,"), "link_child": LINK_CHILD})

    report = project.check(earlier="new")

    assert statuses(report) == {"link.ts": "passed", "link_child.ts": "failed"}
    assert "--resource" in report["resources"][1]["findings"][0]["hint"]

    (project.directory / "data/link.a").unlink()
    assert project.check("--resource=link_child", earlier="new")["passed"]


@pytest.mark.guard
def test_existing_name_fails_rest_resource(project):
    with serve() as api:
        project.write("new", {}, permissions={"*": ["net"]})
        (project.directory / "new/thing.ts").write_text(THING % api.url)
        assert project.check(earlier="new")["passed"]

        api.things["theirs"] = {"id": "theirs", "name": "check"}
        [resource] = project.check(earlier="new")["resources"]

        assert summarize(resource) == ("error already-exists",)
        assert "remove that object" in resource["findings"][0]["hint"]
        assert list(api.things) == ["theirs"]


def test_new_server_filled_prop_replaces_nothing(project):
    with serve() as api:
        for folder in ["old", "new"]:
            project.write(folder, {}, permissions={"*": ["net"]})

        api.defaults = lambda _: {"zone": "eu"}
        script = THING % api.url
        (project.directory / "old/thing.ts").write_text(script)
        zone = 'name: z.string(), zone: z.string().optional().meta({ "x-replaces": true })'
        (project.directory / "new/thing.ts").write_text(script.replace("name: z.string()", zone))

        [resource] = project.check()["resources"]

        assert summarize(resource) == ()


@pytest.mark.slow
def test_revision_without_node_modules_suggests_folder(project):
    project.write("repository", {"note": PLAIN})
    package = project.directory / "repository"
    library = package / "node_modules/local"
    library.mkdir(parents=True)
    (library / "package.json").write_text('{"name": "local", "version": "1.0.0"}')
    (library / "index.js").write_text("")
    (package / "package.json").write_text('{"dependencies": {"local": "1.0.0"}}')
    deno_config = json.loads((package / "deno.json").read_text())
    (package / "deno.json").write_text(json.dumps(deno_config | {"nodeModulesDir": "manual"}))
    (package / ".gitignore").write_text("node_modules")
    (package / "note.ts").write_text(WITHOUT_ZOD)

    project.git("init", "--quiet", "repository")
    project.git("-C", "repository", "add", ".")
    project.git("-C", "repository", "commit", "--quiet", "--message=first")

    assert "pass that folder to --from" in project.check(package="repository", earlier="HEAD")["error"]


@pytest.mark.slow
def test_lists_changes_without_failing(project):
    project.write("old", {"note": NOTE}, permissions={"*": ["read", "write", "net"]})
    permissions = {"*": ["read", "write", "net=127.0.0.1"], "label.ts": ["env=TOKEN"]}
    project.write("new", {"note": PLAIN, "label": PLAIN}, permissions=permissions)

    report = project.check()

    assert statuses(report) == {"note.ts": "passed"}
    assert report["changes"] == {
        "breaking": ["resource Note no longer accepts `note`"],
        "added": ["resource Label was added"],
        "permissions": ["env=TOKEN"],
    }


@pytest.mark.parametrize("name", ["topic", "channel"])
@pytest.mark.slow
def test_selects_resource_by_either_name(project, name):
    project.write("old", {"topic": PLAIN, "removed": PLAIN})
    project.write("new", {"topic": Version(options='renamedFrom: "Topic"', stem="channel")})

    assert statuses(project.check("--resource", name)) == {"topic.ts": "passed"}


@pytest.mark.guard
def test_reads_git_revision_without_changes(project):
    project.write("repository/infra", {"note": NOTE})
    project.git("init", "--quiet", "repository")
    project.git("-C", "repository", "add", ".")
    project.git("-C", "repository", "commit", "--quiet", "--message=first")
    project.git("-C", "repository", "tag", "v1")

    project.write("repository/infra", {"note": PLAIN, "label": PLAIN})
    project.git("-C", "repository", "add", "infra/label.ts")
    status = project.git("-C", "repository", "status", "--porcelain", "--ignored")

    report = project.check(package="repository/infra", earlier="v1")

    assert statuses(report) == {"note.ts": "passed"}
    assert report["changes"]["added"] == ["resource Label was added"]
    assert project.git("-C", "repository", "status", "--porcelain", "--ignored") == status


@pytest.mark.slow
def test_rejects_invalid_input(project):
    project.write("old", {"note": PLAIN}, name="other")
    project.write("new", {"note": PLAIN})

    assert "named other, not new" in project.check()["error"]
    assert "neither a folder nor a Git revision" in project.check(earlier="v9")["error"]
    assert "config" in project.check("--config", '{"typo": 1}', earlier="new")["error"]


@pytest.mark.guard
def test_keeps_existing_object(project):
    project.write("old", {"note": NOTE})
    project.write("new", {"note": NOTE})
    (project.directory / "data/note.a").write_text('{"name": "a", "url": "/a"}')

    [resource] = project.check()["resources"]

    assert summarize(resource) == ("error already-exists",)
    assert project.objects() == ["note.a"]


@pytest.mark.guard
def test_keeps_object_that_only_the_new_version_finds(project):
    project.write("old", {"note": NOTE})
    project.write("new", {"note": Version(NOTE.props, methods='...store.methods("moved"),')})
    (project.directory / "data/moved.a").write_text('{"name": "a", "url": "/a"}')

    [resource] = project.check()["resources"]

    assert summarize(resource) == ("error already-exists",)
    assert project.objects() == ["moved.a"]


@pytest.mark.guard
@pytest.mark.warns("updated in place")
def test_existing_singleton_keeps_its_new_props(project):
    with serve() as api:
        api.things["theirs"] = {"id": "theirs", "name": "theirs", "wiki": True}
        for folder, props in [("old", ""), ("new", "wiki: z.boolean().default(false)")]:
            project.write(folder, {}, permissions={"*": ["net"]})
            (project.directory / folder / "settings.ts").write_text(SINGLETON % (api.url, props))

        [resource] = project.check("--resource=settings")["resources"]

        assert summarize(resource) == ("warning updated wiki",)
        assert api.things["theirs"] == {"id": "theirs", "name": "theirs", "wiki": True}


@pytest.mark.slow
def test_earlier_version_inherits_examples(project):
    project.write("old", {"note": PLAIN})
    project.write("new", {"note": NOTE})
    script = project.directory / "old/note.ts"
    script.write_text(script.read_text().replace("examples:", "title: 'Note', unused:"))

    assert statuses(project.check()) == {"note.ts": "passed"}


@pytest.mark.guard
def test_deletes_object_after_interrupt(project):
    hanging_read = """
        async read({ props, signal }) {
          if (!props) return { exists: false };
          Deno.writeTextFileSync("reading", "");
          await new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
        },
    """
    project.write("old", {"note": PLAIN})
    project.write("new", {"note": Version(methods=hanging_read)})

    command = [denobridge_binary(), "check", "new", "--from=old", *FLAGS]
    env = project.workspace.session.env | project.workspace.env
    with subprocess.Popen(command, cwd=project.directory, env=env, stdout=subprocess.PIPE) as process:
        while not (project.directory / "reading").exists() and process.poll() is None:
            time.sleep(0.05)
        assert project.objects() == ["note.a"]

        process.send_signal(signal.SIGINT)
        report = json.load(process.stdout)

    assert statuses(report) == {"note.ts": "failed"}
    assert project.objects() == []
