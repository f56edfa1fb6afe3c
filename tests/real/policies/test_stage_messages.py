"""The message of a passing stage hook is printed once."""

import json

import pytest

HOOKS = ["plan-stage-start", "post-plan", "plan-stage-complete", "apply-stage-start", "apply-stage-complete"]


@pytest.mark.slow
@pytest.mark.parametrize(("program", "mode"), [("terraform", "hard"), ("terraform", "soft"), ("pulumi", "hard")])
def test_run_prints_each_stage_once(open_project, program, mode):
    project = open_project(program)
    project.record({"fail_mode": mode}, hooks=HOOKS, note="12 credits")
    project.write(a="1")

    result = project.run(program, *project.apply)

    notes = [line for line in result.stderr.splitlines() if line.startswith("note:")]
    assert notes == [f"note: [policy] {hook}: 12 credits" for hook in HOOKS if "stage" in hook], result
    assert (result.returncode, "-stage-" in result.stdout) == (0, False), result


@pytest.mark.guard
def test_message_is_redacted_in_each_output(terraform):
    terraform.record(hooks=["plan-stage-complete"], note="12 credits for canary-secret")
    plan = terraform.plan(
        'variable "key" {\ndefault = "canary-secret"\nsensitive = true\n}\n'
        'resource "terraform_data" "a" { input = var.key }'
    )

    streamed = terraform.run("terraform", "plan", "-json")
    assert all(json.loads(line) for line in streamed.stdout.splitlines())

    for result in [streamed, terraform.run("terraform", "plan", flags=["--format=text"]), terraform.review(plan)]:
        output = result.stdout + result.stderr
        assert (result.returncode, output.count("12 credits for (sensitive)")) == (0, 1), output
        assert "did not check" not in output


@pytest.mark.slow
def test_soft_run_explains_missing_verdict(open_project):
    project = open_project("terraform")
    project.record({"fail_mode": "soft"}, hooks=["plan-stage-complete"], note="12 credits")
    project.write(a="1")

    output = project.run("terraform", "plan", flags=["--format=text"]).stdout

    assert "12 credits" in output
    assert "only participating providers send events" in output
