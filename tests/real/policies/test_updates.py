"""An allowed Pulumi update behaves as it does without a policy, but stays within the checked preview."""

import hashlib
import json

import pytest

from differential.chains import Chain, configure
from harness.config import Resource, resource
from harness.programs import Python
from harness.workspace import Workspace
from policies.conftest import PulumiProject

both_plugins = pytest.mark.parametrize("is_bridged", [True, False], ids=["denobridge", "other"])

UNSTABLE_PROGRAM = """
import time

import pulumi
import pulumi_local as local

first = local.File("first", filename="first.object", content="kept")
stamp = local.File("stamp", filename="stamp.object", content=str(time.time()),
                   opts=pulumi.ResourceOptions(delete_before_replace=True))
pulumi.export("component", pulumi.ComponentResource("test:index:Network", "main"))
pulumi.export("resource", stamp)
pulumi.export("time", time.time())
"""

# The dependency on `first` is unknown in a preview, and an update plan always constrains dependencies.
LATE_DEPENDENCY = 'local.File("late", filename="late.object", content=stamp.id.apply(lambda _: first.id))\n'

# A preview shows neither the dependency of `copy` on `first` nor the replacement of `late`.
CHAIN_WITH_APPLY = """
import pulumi
import pulumi_local as local

def file(name, content):
    options = pulumi.ResourceOptions(delete_before_replace=True)
    return local.File(name, filename=f"{name}.object", content=content, opts=options)

first = file("first", "kept")
parent = file("parent", "CONTENT")
child = file("child", parent.id)
file("copy", child.id.apply(lambda _: first.id))
parent.id.apply(lambda parent_id: file("late", parent_id))
"""


def update_with_late_edit(project, previewed, deployed, *, hooks=("post-plan",), flags=(), **settings):
    project.write(**deployed)
    (project.directory / "Pulumi.yaml").rename(project.directory / "next.txt")
    project.write(**previewed)

    project.record(hooks=hooks, rename=["next.txt", "Pulumi.yaml"], **settings)
    return project.run("pulumi", *project.apply, "--skip-preview", flags=flags)


@pytest.mark.guard
@both_plugins
def test_denies_a_value_that_was_unknown(open_project, is_bridged):
    project = open_project("pulumi", is_bridged)
    project.write(source="text", copy="${source.id}")
    project.record(hooks=["post-plan"], deny=f'"content": "{hashlib.sha1(b"text").hexdigest()}"')

    result = project.run("pulumi", *project.apply)
    assert "not allowed" in result.stdout + result.stderr
    assert (result.returncode != 0, list(project.objects())) == (True, ["source.object"])


@pytest.mark.guard
@both_plugins
def test_blocks_unpreviewed_deletions(open_project, is_bridged):
    project = open_project("pulumi", is_bridged)
    previewed = {"database": "orders", "other": "kept"}
    project.write(**previewed)
    project.host(*project.apply)
    before = project.objects()

    for deployed in ({"other": "kept"}, previewed | {"database": "replaced"}):
        result = update_with_late_edit(project, previewed, deployed)
        assert (result.returncode != 0, project.objects()) == (True, before), result
        assert ("--no-update-plan" in result.stderr) != is_bridged


@pytest.mark.guard
@both_plugins
def test_checks_unpreviewed_creations(open_project, is_bridged):
    project = open_project("pulumi", is_bridged)

    def is_created(**options):
        late = {"a": "1", "late": {"fn::secret": "hidden-value"}}
        result = update_with_late_edit(project, {"a": "1"}, late, flags=["--no-update-plan"], **options)
        assert "hidden-value" not in str(project.events())
        assert (result.returncode == 0) == ("late.object" in project.objects()), result
        return result.returncode == 0

    assert not is_created(hooks=["plan-stage-complete"])
    assert not is_created(deny="late.object")
    assert is_created()


@pytest.mark.slow
@both_plugins
def test_program_may_differ_from_its_preview(open_project, is_bridged):
    project = open_project("pulumi", is_bridged)
    project.record()
    plugins = project.workspace.env["PATH"].split(":")[0]
    program = Python(project.workspace)
    project.workspace.env["PATH"] = f"{plugins}:{project.workspace.env['PATH']}"

    def up(*flags):
        return project.run("pulumi", *project.apply, "--skip-preview", flags=flags)

    program.write(UNSTABLE_PROGRAM)
    times = set()
    for _ in range(2):
        result = up()
        assert result.returncode == 0, result.stdout + result.stderr
        times.add(program.outputs()["time"])
    assert len(times) == 2

    program.write(UNSTABLE_PROGRAM + LATE_DEPENDENCY)
    result = up()
    if not is_bridged:
        assert "pass `--no-update-plan`" in result.stderr
        result = up("--no-update-plan")
    assert result.returncode == 0, result.stdout + result.stderr


@pytest.mark.guard
def test_keeps_the_users_policy_packs(open_project):
    project = open_project("pulumi")
    project.record()
    project.write(a="1")

    # This pack reuses denobridge's server, and logs each start.
    pack = project.directory / "pack"
    pack.write_text('#!/bin/sh\necho >> starts\necho "$DENOBRIDGE_RUN_ANALYZER"\nexec cat\n')
    pack.chmod(0o755)
    (project.directory / "pack.json").write_text("{}")

    by_flag = project.run("pulumi", "up", "-yf", f"--policy-pack={pack}", "--policy-pack-config=pack.json")
    by_variable = project.run("pulumi", "up", "-yf", env={"PULUMI_OPTION_POLICY_PACK": str(pack)})
    assert (by_flag.returncode, by_variable.returncode) == (0, 0), (by_flag, by_variable)
    assert (project.directory / "starts").read_text() == "\n" * 4


@pytest.mark.guard
@pytest.mark.warns("may be lost")
def test_skipped_preview_follows_the_checked_preview(database_project):
    project = database_project
    project.record()

    def config(is_changed):
        chain = Chain(0, "database", child_uses_id=True, grandchild_uses_id=False, protected=None, preview=False)
        resources = configure(chain, is_changed=is_changed)

        # A role survives its schema, which only a preview can tell.
        role = Resource("postgresql_role", {"name": "@-app", "search_path": ["${child.name}"]}, {"protect": True})
        return {
            "parent": resources["parent"],
            "child": resources["child"],
            "kept": resource("postgresql_schema", name="kept", database="${parent.name}"),
            "role": role,
        }

    project.pulumi.up(config(False), preview=False).check()
    project.pulumi.write_resources(config(True))

    result = project.run("pulumi", *project.apply, "--skip-preview", "--json")
    assert result.returncode == 0, result

    events = [json.loads(line) for line in result.stdout.splitlines() if line.startswith("{")]
    steps = [event["resourcePreEvent"]["metadata"] for event in events if "resourcePreEvent" in event]
    deleted = [step["urn"].rpartition("::")[2] for step in steps if step["op"] == "delete-replaced"]
    assert deleted == ["child", "parent", "kept"]
    assert "a preview might replace it" not in result.stdout


@pytest.mark.warns("exists only in the state")
def test_skipped_preview_shows_warnings_about_protect(session):
    with Workspace(session, ["postgresql_database", "local_file", "random_pet"]) as workspace:
        project = PulumiProject(workspace, "pulumi", True)
        project.record()

        def config(is_changed):
            chain = Chain(0, "database", child_uses_id=False, grandchild_uses_id=False, protected=None, preview=False)
            return {
                "parent": configure(chain, is_changed=is_changed)["parent"],
                "suffix": resource("random_pet", keepers={"database": "${parent.name}"}),
                "archive": Resource("local_file", {"filename": "${suffix.id}", "content": "kept"}, {"protect": True}),
            }

        project.pulumi.up(config(False), preview=False).check()
        project.pulumi.write_resources(config(True))
        result = project.run("pulumi", *project.apply, "--skip-preview")

    assert result.returncode == 0, result
    assert 'warning: "archive" has `protect`' in result.stderr


@pytest.mark.warns("may be lost")
def test_skipped_preview_allows_resources_in_apply(open_project):
    project = open_project("pulumi")
    project.record(hooks=["post-plan"])
    program = Python(project.workspace)

    for content in ("old", "new"):
        program.write(CHAIN_WITH_APPLY.replace("CONTENT", content))

        result = project.run("pulumi", *project.apply, "--skip-preview")
        assert result.returncode == 0, result.stdout + result.stderr

    assert (project.directory / "late.object").read_text() == hashlib.sha1(b"new").hexdigest()
