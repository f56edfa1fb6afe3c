"""Under `denobridge run`, a change that a hard policy denies never reaches the server, and neither does any other."""

import itertools
import json
import re
from random import Random

import pytest

from harness.sandbox import tool

HOSTS = ("terraform", "tofu", "pulumi")
CHANGES = ("edit", "force", "remove", "rename", "destroy")


def create(project):
    project.use_policy("test", hook="post-plan")
    project.write(database="orders")
    result = project.run(project.program, *project.apply)
    assert result.returncode == 0, result.stdout + result.stderr
    assert list(project.objects()) == ["database.object"]


def prepare(project, change):
    """Writes a program that loses the database and creates another object. Returns the arguments that apply it."""
    contents = {"edit": {"database": "other"}, "remove": {}, "rename": {"store": "orders"}}
    project.write(bystander="new", **contents.get(change, {"database": "orders"}))
    return {"force": [*project.apply, project.replace], "destroy": [*project.destroy]}.get(change, [*project.apply])


@pytest.mark.guard
@pytest.mark.slow_variants("tofu-True")
@pytest.mark.parametrize(("host", "sends_events"), list(itertools.product(HOSTS, (True, False))))
def test_denied_change_applies_nothing(open_project, host, sends_events):
    project, random = open_project(host, sends_events), Random(f"{host} {sends_events}")
    create(project)
    before = project.objects()
    policies = [{"name": "guide"}, {"name": "example"}]
    policies += [{"name": "test", "hook": hook} for hook in ("post-plan", "pre-apply")]
    failures = [
        {"name": "test", "hook": random.choice(["post-plan", "pre-apply"]), "failure": failure}
        for failure in ("crash", "nonsense", "storage")
    ]
    cases = [*itertools.product(CHANGES, policies[:2])]
    cases += [(change, random.choice(policies[2:])) for change in CHANGES]
    cases += [(random.choice(CHANGES), policy) for policy in failures]
    for change, policy in cases:
        project.use_policy(**policy)
        arguments = prepare(project, change) + random.sample(project.flags, random.randint(0, 2))
        result = random.choice([project.run, project.run_script])(host, *arguments)
        context = f"{policy} {result.args}\n{result.stdout}{result.stderr}"
        assert project.objects() == before, context
        assert result.returncode == 1, context
        assert re.search(r"^error: \[policy\] .*database", result.stderr, re.MULTILINE), context


@pytest.mark.slow_variants("tofu")
@pytest.mark.parametrize(("host", "sends_events"), list(itertools.product(HOSTS, (True, False))))
def test_each_change_is_reported_once(open_project, host, sends_events):
    project = open_project(host, sends_events)
    project.use_policy("test", hook="post-plan")
    type_name = "local_file" if sends_events or host != "pulumi" else "local:index/file:File"

    def changes(*arguments):
        result = project.run(host, *arguments)
        assert result.returncode == 0, result.stdout + result.stderr
        assert {event["resource"]["type"] for event in project.events()} == {type_name}
        planned = [event for event in project.events() if event["run"]["phase"] == "plan"]
        return sorted((event["resource"]["name"], event["action"]) for event in planned)

    project.write(a="1", b="1", c="1")
    assert changes(*project.apply) == [("a", "create"), ("b", "create"), ("c", "create")]
    # A forced replacement must not yield the old file.
    project.options = {"b": {"deleteBeforeReplace": True}}
    project.write(a="1", b="1")
    forced = project.replace.replace("database", "b")
    assert changes(*project.apply, forced) == [("a", "no-op"), ("b", "replace"), ("c", "delete")]
    assert changes(*project.destroy) == [("a", "delete"), ("b", "delete")]
    assert {event["prior_state"]["filename"] for event in project.events()} == {"a.object", "b.object"}
    assert project.objects() == {}


@pytest.mark.guard
@pytest.mark.parametrize("host", HOSTS)
@pytest.mark.warns("did not check the command")
def test_command_that_avoids_the_check_is_refused(open_project, host):
    project = open_project(host, False)
    create(project)
    command = [tool(f"bin/{host}"), *project.destroy]
    result = project.run_script(*command)
    assert result.returncode != 0, result.stdout
    assert "database.object" in project.objects()
    result = project.run(host, "watch" if host == "pulumi" else "test")
    assert (result.returncode, "--allow-unchecked" in result.stderr) == (125, True)
    assert project.run_script(*command, flags=["--allow-unchecked"]).returncode == 0
    assert project.objects() == {}


@pytest.mark.guard
def test_provider_refuses_an_unchecked_command(open_project):
    project = open_project("terraform")
    create(project)
    project.write(database="orders", other="new")
    result = project.run_script("env", "TF_CLI_ARGS_apply=", tool("bin/terraform"), *project.apply, "-no-color")
    assert "did not check the plan" in result.stderr
    assert list(project.objects()) == ["database.object"]


@pytest.mark.slow_variants("tofu")
@pytest.mark.parametrize("host", HOSTS[:2])
def test_private_plan_behaves_like_one_command(open_project, host):
    project = open_project(host, False)
    project.use_policy("test", hook="post-plan")
    project.write(a="${var.content}")
    (project.directory / "variables.tf").write_text('variable "content" {}\nvariable "key" { ephemeral = true }\n')
    env = {"TF_CLI_ARGS": "-no-color", "TF_CLI_ARGS_plan": "-destroy"}
    variables = ["-var", "content=x y", "-var=key=k"]
    for answer in ("no\n", ""):
        result = project.run(host, "apply", *variables, stdin=answer, env=env)
        assert (result.returncode, project.objects()) == (1, {})
    result = project.run(host, "apply", *variables, stdin="yes\n", env=env)
    assert (project.directory / "a.object").read_text() == "x y", result.stderr
    assert "tfplan" not in result.stdout
    assert project.run(host, "apply", *variables).returncode == 0, "a plan without changes needs no approval"

    result = project.run(host, "destroy", "-auto-approve", "-json", *variables)
    events = [json.loads(line) for line in result.stdout.splitlines()]
    assert [sum(event["type"] == kind for event in events) for kind in ("version", "planned_change")] == [1, 1]
    summaries = [event["changes"]["operation"] for event in events if event["type"] == "change_summary"]
    assert summaries == ["plan", "destroy"]


@pytest.mark.slow
@pytest.mark.parametrize("host", HOSTS[:2])
def test_apply_receives_ephemeral_variables(open_project, host):
    project = open_project(host, False)
    project.use_policy("test", hook="post-plan")
    (project.directory / "main.tf").write_text("""
        variable "key" {
          ephemeral = true
          default   = "default"
        }
        resource "terraform_data" "a" {
          triggers_replace = timestamp()
          provisioner "local-exec" { command = "printf ${var.key} > key.txt" }
        }
    """)
    for flag, stdin, expected in (("-var=key=flag", "", "flag"), ("-var-file=/dev/stdin", 'key = "pipe"', "pipe")):
        result = project.run(host, *project.apply, flag, stdin=stdin)
        assert result.returncode == 0, result.stdout + result.stderr
        assert (project.directory / "key.txt").read_text() == expected


@pytest.mark.slow
def test_soft_policy_leaves_the_command_unchanged(open_project):
    project = open_project("terraform", False)
    create(project)
    project.use_policy("test", mode="soft", hook="post-plan")
    assert project.run_script("terraform", *project.destroy).returncode == 0
    assert (project.objects(), project.events()) == ({}, [])


@pytest.mark.slow
@pytest.mark.parametrize("sends_events", [True, False])
def test_update_may_skip_a_previewed_replacement(open_project, sends_events):
    project = open_project("pulumi", sends_events)
    project.use_policy("test", hook="post-plan")
    project.options = {"a": {"deleteBeforeReplace": True}}
    # The ID depends only on the content, but it is unknown in the preview of a replacement.
    project.write(a="same", b="${a.id}")
    assert project.run("pulumi", *project.apply).returncode == 0
    before = project.objects()
    result = project.run("pulumi", *project.apply, project.replace.replace("database", "a"))
    assert result.returncode == 0, result.stdout + result.stderr
    assert project.objects()["a.object"] != before["a.object"]


@pytest.mark.guard
def test_policy_covers_adopted_modules(open_project):
    project = open_project("pulumi")
    create(project)
    before = project.objects()
    project.pulumi.use_options("--modules")

    def run(*arguments, **contents):
        inputs = {name: {"filename": f"{name}.object", "content": text} for name, text in contents.items()}
        project.pulumi.write(
            resources={name: {"type": "local:file:File", "properties": inputs[name]} for name in inputs}
        )
        return project.run("pulumi", *arguments)

    # The state has the old token in the first round, and the new one in the second.
    for _ in range(2):
        project.use_policy("guide")
        for result in (run(*project.apply, database="other"), run(*project.apply), run(*project.destroy)):
            assert re.search(r"^error: \[policy\] .*database", result.stderr, re.MULTILINE), result.stderr
        result = run(*project.apply, database="orders")
        assert result.returncode == 0, result.stdout + result.stderr
        assert project.objects() == before
