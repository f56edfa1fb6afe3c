"""`denobridge run --format` reports the verdict of the whole run, and no output controls a CI runner."""

import hashlib
import json

import pytest

pytestmark = pytest.mark.guard


def review_run(project, *command, flags=()):
    result = project.run(*command, flags=["--format=json", "--output=review.json", *flags])
    return result, json.loads((project.directory / "review.json").read_text())


@pytest.mark.warns("cannot check the plan")
def test_only_checked_success_is_allowed(terraform):
    terraform.record(hooks=["post-plan"])
    (terraform.directory / "main.tf").write_text('resource "terraform_data" "a" {}')

    for script, code, verdict in [
        ("terraform workspace select missing; terraform plan -detailed-exitcode", 2, "allowed"),
        ("terraform version", 0, "undecided"),
        ("terraform plan; terraform test; true", 0, "undecided"),
        ("terraform plan; terraform plan -var=missing=1; true", 0, "undecided"),
    ]:
        result, review = review_run(terraform, "sh", "-c", script)
        assert (result.returncode, review["verdict"]) == (code, verdict), (script, review)

    assert review_run(terraform, "terraform", "test", flags=["--allow-unchecked"])[1]["verdict"] == "undecided"
    assert review_run(terraform, "./missing")[1]["verdict"] == "undecided"

    terraform.record({"fail_mode": "soft"}, hooks=["post-plan"])
    assert review_run(terraform, "sh", "-c", "terraform plan -out=tfplan; terraform plan")[1]["verdict"] == "undecided"


def test_invalid_output_applies_nothing(terraform):
    terraform.record(hooks=["post-plan"])
    terraform.write(a="1")

    for flags in [["--format=json"], ["--format=json", "--output=missing/review.json"]]:
        assert terraform.run("terraform", *terraform.apply, flags=flags).returncode == 125
    assert not terraform.objects()


@pytest.mark.parametrize("is_bridged", [True, False], ids=["denobridge", "other"])
def test_reports_denial_during_update(open_project, is_bridged):
    project = open_project("pulumi", is_bridged)
    project.write(source="text", copy="${source.id}")

    message = "##[error]a ##vso[task.complete]b"
    project.record(hooks=["post-plan"], deny=f'"content": "{hashlib.sha1(b"text").hexdigest()}"', message=message)
    result, review = review_run(project, "pulumi", *project.apply)

    [denial] = [finding for finding in review["findings"] if finding["level"] == "denied"]
    assert (review["verdict"], denial["messages"], denial["urn"].endswith("::copy")) == ("denied", [message], True)

    output = result.stdout + result.stderr
    assert ("##[" in output, "##vso[" in output, "task.complete" in output) == (False, False, True), output
