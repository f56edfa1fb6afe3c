"""Data stored by a release opens whole. scenarios.py shows how the data was created."""

import json
import re
from collections import Counter

import pytest
from scenarios import TRY


def json_lines(text):
    return [json.loads(line) for line in text.splitlines()]


def open_stack(box, scenario):
    box.restore(scenario)
    box.run("pulumi stack init dev")
    box.run("pulumi stack import --file stack.json")
    (box.work / "journal").write_text("")
    box.env["RECORD_TRACE"] = str(box.work / "journal")


def resources(box):
    deployment = box.json("pulumi stack export --show-secrets")["deployment"]
    return {one["urn"].split("::")[-1]: one for one in deployment["resources"] if not one["type"].startswith("pulumi:")}


def assert_contains(actual, stored):
    """Allows new keys, but no lost or changed values."""
    if isinstance(stored, dict):
        for key, value in stored.items():
            assert_contains(actual[key], value)
    else:
        assert actual == stored


def test_terraform_state_and_sidecars(box):
    box.restore("terraform")
    stored = json.loads(box.read("terraform.tfstate"))["resources"]
    # Without a refresh, every value must come from the state.
    box.run("terraform plan -refresh=false -detailed-exitcode -out=plan")
    planned = {one["name"]: one["change"]["after"] for one in box.json("terraform show -json plan")["resource_changes"]}
    assert planned["record"]["props"]["value"] == [1.5, "two", {"three": True}]
    assert planned["record"]["sensitive_state"] == {"token": "token for alice"}
    for resource in stored:
        if resource["name"] != "record":
            assert_contains(planned[resource["name"]], resource["instances"][0]["attributes"])

    # Only private data shows whether a write-only value has changed.
    database = json.loads(box.read("data/databases/people.json"))
    box.edit("main.tf", "first password", "second password")
    assert "0 added, 2 changed, 0 destroyed" in box.run("terraform apply -auto-approve -no-color")
    assert json.loads(box.read("record.json"))["passwordLength"] == len("second password")
    assert json.loads(box.read("data/databases/people.json"))["key"] == database["key"]


@pytest.mark.parametrize("scenario", ["scripts", "bridged"])
def test_pulumi_state_and_sdk_parameters(box, scenario):
    open_stack(box, scenario)
    stored = resources(box)
    assert stored
    box.run("pulumi preview --expect-no-changes")
    box.run("pulumi refresh --yes --skip-preview")
    refreshed = resources(box)
    for name, resource in stored.items():
        outputs = {key: value for key, value in resource["outputs"].items() if not key.startswith("__")}
        assert_contains(refreshed[name], {"id": resource["id"], "outputs": outputs})


def test_script_private_data_under_pulumi(box):
    open_stack(box, "scripts")
    box.up()
    assert "update record.json" not in box.read("journal")
    before = json.loads(box.read("data/databases/people.json"))
    box.edit("Pulumi.yaml", "first password", "second password")
    box.up()
    after = json.loads(box.read("data/databases/people.json"))
    assert after["key"] == before["key"]
    assert after["password"] != before["password"]
    assert json.loads(box.read("record.json"))["passwordLength"] == len("second password")


def test_bridged_private_data(box):
    open_stack(box, "bridged")
    box.edit("Pulumi.yaml", "size: 2", "size: 3")
    box.up()
    assert re.search(r"update life \S+ private=2 ", box.read("journal"))
    assert json.loads(box.read("server-web.json")) == {"size": 3, "revision": 3}


@pytest.mark.parametrize("refresh", [False, True], ids=["up", "refresh-first"])
def test_state_left_by_failures_is_not_replaced(box, refresh):
    open_stack(box, "failed")
    stored = resources(box)
    assert [bool(one.get("initErrors")) for one in stored.values()] == [True] * 4
    if refresh:
        box.run("pulumi refresh --yes --skip-preview")
    # Later releases mark failed bridged creates, and the mark asks for a replacement.
    unmarked = stored if box.release.name == "59e89c7" else ["failedUpdate", "failedScriptCreate"]
    box.run("pulumi up --yes --skip-preview", *(f"--target={stored[name]['urn']}" for name in unmarked))
    assert not re.findall(r"^(?:create|delete) .*", box.read("journal"), re.MULTILINE)
    assert_contains(resources(box), {name: {"id": one["id"]} for name, one in stored.items()})


def test_try_state(box):
    box.restore("try")
    stored = json.loads(box.read("state.json"))
    box.env["RECORD_TRACE"] = str(box.work / "journal")
    box.run(f"{TRY} --props-file props.json --write-only-props", '{"password": "first password"}')
    assert_contains(json.loads(box.read("state.json")), stored)
    box.run(f"{TRY} --destroy")
    assert re.findall(r"^(?:create|update|delete) .*", box.read("journal"), re.MULTILINE) == ["delete record.json"]


@pytest.mark.parametrize(
    ("scenario", "step", "procedure"),
    [
        ("terraform", "create", "ApplyResourceChange"),
        ("scripts", "create", "Create"),
        ("bridged", "create", "Create"),
        ("bridged", "replace", "Delete"),
        ("bridged", "update", "Update"),
        ("bridged", "import", "Read"),
        ("bridged", "refresh", "Read"),
    ],
)
def test_recording_replays(box, scenario, step, procedure):
    box.restore(scenario)
    recorded = Counter(line.get("procedure") for line in json_lines(box.read(f"{step}.jsonl")))
    replayed = Counter(re.findall(r"^ +same +(\w+)", box.run(f"denobridge replay {step}.jsonl"), re.MULTILINE))
    assert replayed[procedure] == recorded[procedure] > 0


def test_report_events_reach_released_integrations(box):
    box.restore("terraform")
    (report,) = box.work.glob("reports/*.jsonl")
    events = [line for line in json_lines(report.read_text()) if line["kind"] == "event"]
    output = box.run("denobridge integrations check integrations.toml --events", str(report))
    assert "tag it with the team" in output
    received = [one for one in json_lines(box.read("heard.jsonl")) if one["method"] not in ("initialize", "shutdown")]
    for message, event in zip(received, events, strict=True):
        assert_contains(message, {"method": event["hook"], "params": event["params"]})
