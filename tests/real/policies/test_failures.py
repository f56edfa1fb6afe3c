"""A run that cannot check its plan, or that is interrupted first, applies nothing."""

import json
import os
import signal
import subprocess

import pytest

from harness.sandbox import TIMEOUT_SECONDS, denobridge_binary

pytestmark = pytest.mark.guard


def test_remote_update_is_refused(open_project):
    project = open_project("pulumi", False)
    project.use_policy("test", hook="post-plan")
    for command, env in ((["up", "--remote"], {}), (["destroy"], {"PULUMI_OPTION_REMOTE": "true"})):
        result = project.run("pulumi", *command, env=env)
        assert (result.returncode, "it runs remotely" in result.stderr) == (125, True), result.stderr


@pytest.mark.parametrize("backend", ["remote", "cloud"])
def test_remote_backend_without_a_plan_is_refused(open_project, backend):
    project = open_project("terraform", False)
    project.use_policy("test", hook="post-plan")
    project.write(a="1")
    # The configuration has no such backend, so the plan fails without contacting a server.
    (project.directory / ".terraform").mkdir()
    record = {"version": 3, "backend": {"type": backend, "config": {}}}
    (project.directory / ".terraform/terraform.tfstate").write_text(json.dumps(record))
    result = project.run("terraform", *project.apply)
    assert (result.returncode, "--allow-unchecked" in result.stderr) == (125, True), result.stderr
    assert project.objects() == {}


@pytest.mark.parametrize("host", ["terraform", "tofu"])
def test_interrupted_plan_is_not_applied(open_project, host):
    project = open_project(host, False)
    project.use_policy("test", hook="post-plan")
    project.write(a="1")
    os.mkfifo(project.directory / "input")
    (project.directory / "data.tf").write_text('data "local_file" "input" { filename = "input" }\n')
    command = [denobridge_binary(), "run", "--integrations=policy.json", "--", host, *project.apply]
    options = {"cwd": project.directory, "env": project.workspace.env, "start_new_session": True, "text": True}
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options) as process:
        # The pipe opens when the plan reads the data source.
        with (project.directory / "input").open("w"):
            process.send_signal(signal.SIGINT)
            assert any("Interrupt received" in line for line in process.stdout)
        process.communicate(timeout=TIMEOUT_SECONDS)
    assert (process.returncode, project.objects()) == (1, {})
    assert not list(project.temporary.rglob("tfplan"))


def test_secret_above_the_limit_blocks_the_plan(open_project):
    project = open_project("terraform", False)
    project.use_policy("test", hook="post-plan")
    project.write(a="1")
    (project.directory / "variables.tf").write_text('variable "bundle" { sensitive = true }\n')
    (project.directory / "terraform.tfvars.json").write_text(json.dumps({"bundle": "x" * (17 << 20)}))
    result = project.run("terraform", *project.apply)
    assert (result.returncode, project.objects()) == (1, {}), result.stderr
    assert "too many secrets to redact" in result.stderr


def test_apply_stage_policy_counts_as_enforced(terraform):
    terraform.record(hooks=["apply-stage-start"])
    (terraform.directory / "main.tf").write_text('resource "terraform_data" "a" {}')

    result = terraform.run("terraform", "apply", "-auto-approve")

    assert (result.returncode, result.stderr) == (0, "")
    assert terraform.events()


def test_action_is_checked_before_the_apply(open_project):
    project = open_project("terraform", False)
    project.use_policy("test", hook="pre-invoke-action")
    action = 'action "local_command" "{}" {{\nconfig {{\ncommand = "touch"\narguments = ["ran.object"]\n}}\n}}\n'
    for name, code, objects in (("database", 1, []), ("other", 0, ["ran.object"])):
        (project.directory / "main.tf").write_text(action.format(name))
        result = project.run("terraform", *project.apply, f"-invoke=action.local_command.{name}")
        assert (result.returncode, list(project.objects())) == (code, objects), result.stdout + result.stderr
        assert [event["resource"]["address"] for event in project.events()] == [f"action.local_command.{name}"]
