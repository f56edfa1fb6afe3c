"""`denobridge integrations check` sends the events that a run would send."""

import json

import pytest

from harness.sandbox import denobridge_binary


def check(project, *flags):
    result = project.execute(denobridge_binary(), "integrations", "check", "--integrations=policy.json", *flags)
    assert result.returncode == 0, result
    return project.events()


def fields_by_hook(events):
    return {event["hook"]: (set(event), set(event["run"]), bool(event["run"]["provider"])) for event in events}


@pytest.mark.slow
@pytest.mark.parametrize("include", [[], ["plan", "provider-settings"]], ids=["default", "included"])
@pytest.mark.warns("without the literals")
def test_samples_have_the_fields_of_a_run(open_project, include):
    project = open_project("terraform")
    project.record({"include": include, "variables": []})
    project.write(a="1")

    assert project.run("terraform", *project.apply).returncode == 0
    real = fields_by_hook(project.events())
    samples = fields_by_hook(check(project))

    assert {hook: samples[hook] for hook in real} == real


@pytest.mark.guard
def test_events_follow_visibility_settings(terraform):
    terraform.record({"values": "full"}, hooks=["post-plan"])
    [full] = check(terraform)
    assert ("password" in full["planned_state"], full["redacted"]["planned_state"]) == (True, [])

    entry = {"kind": "event", "time": 1, "hook": full["hook"], "params": full}
    (terraform.directory / "run.jsonl").write_text(json.dumps(entry))

    for options, state, redacted in [
        ({"values": "none"}, {}, ["id", "name", "password", "size", "tags"]),
        (
            {"attributes": ["size", "tags.owner"]},
            {"size": "small", "tags": {}},
            ["id", "name", "password", "tags.team"],
        ),
    ]:
        terraform.record(options, hooks=["post-plan"])
        for [event] in [check(terraform), check(terraform, "--events=run.jsonl")]:
            assert (event["planned_state"], sorted(event["redacted"]["planned_state"])) == (state, redacted)


@pytest.mark.warns("without the literals")
def test_warns_about_withheld_literals(terraform):
    for values, count in [("redacted", 1), ("full", 0)]:
        terraform.record({"include": ["plan"], "variables": [], "values": values})
        result = terraform.execute(denobridge_binary(), "integrations", "check", "policy.json")
        assert (result.returncode, result.stdout.count("without the literals")) == (0, count), result
