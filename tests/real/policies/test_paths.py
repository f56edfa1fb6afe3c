"""A policy receives the same values for a change on every path, or is told that it cannot."""

import json
import re
from dataclasses import dataclass
from typing import Any

import pytest

from harness.sandbox import provider_binary, write_cli_config
from harness.workspace import Workspace
from policies.changes import ARGUMENTS, UNKNOWN, Secret, generate, pulumi_resources, terraform_config
from policies.conftest import Project, PulumiProject

HOOKS = ["pre-plan", "post-plan"]
REFERENCE = "saved plan"
UNCHECKED = "Pulumi without run"
ACTIONS = {"keep": "no-op", "forced": "replace", "option": "replace"}

Path = tuple[str, ...]


def leaves(value: Any, path: Path = ()) -> dict[Path, Any]:
    """Flattens a value. Null and empty collections have no leaves, because Pulumi does not distinguish them."""
    if not isinstance(value, dict | list):
        return {} if value is None else {path: value}

    children = value.items() if isinstance(value, dict) else enumerate(value)
    return {inner: leaf for key, child in children for inner, leaf in leaves(child, (*path, str(key))).items()}


@dataclass
class State:
    values: dict[Path, Any]
    unknown: list[Path]
    redacted: list[Path]

    @classmethod
    def of(cls, event: dict[str, Any], field: str) -> State:
        def normalize(path: Path) -> Path:
            # `disk` is a set, so its order is arbitrary. Identify its elements by name.
            match path:
                case ("disk", index, *rest):
                    return ("disk", event[field]["disk"][int(index)]["name"], *rest)
                case _:
                    return path

        def paths(reason: str) -> list[Path]:
            return [normalize(tuple(re.findall(r"\w+", path))) for path in event[reason][field]]

        values = {normalize(path): value for path, value in leaves(event[field]).items()}
        return cls(values, paths("unknown"), paths("redacted"))

    def hides(self, path: Path) -> bool:
        return any(path[: len(hidden)] == hidden for hidden in self.unknown + self.redacted)


def configured(arguments: dict[str, Any] | None) -> dict[Path, Any]:
    """Returns the leaves of a resource's arguments."""
    event = {"state": arguments, "unknown": {"state": []}, "redacted": {"state": []}}
    return State.of(event, "state").values


def record(project, result):
    """Returns the last event of each hook, by resource name."""
    assert result.returncode == 0, result.stdout + result.stderr

    events: dict[str, Any] = {}
    for event in project.events():
        events.setdefault(event["resource"]["name"], {})[event["hook"]] = event
    return events


def terraform_paths(workspace, changes):
    project = Project(workspace, "terraform")
    overrides = {f"hashicorp/{name}": provider_binary(name).parent for name in workspace.providers}
    workspace.env["TF_CLI_CONFIG_FILE"] = write_cli_config(project.directory / "terraformrc", overrides=overrides)
    workspace.env["TF_DISABLE_PLUGIN_TLS"] = "1"

    config = project.directory / "main.tf.json"
    config.write_text(json.dumps(terraform_config(changes, "before")))
    project.host("apply", "-auto-approve")

    config.write_text(json.dumps(terraform_config(changes, "after")))
    forced = [
        f"-replace={change.type}.{name}" for name, change in changes.items() if change.kind in ("forced", "option")
    ]
    project.host("plan", "-refresh=false", "-out=tfplan", *forced)
    (project.directory / "plan.json").write_text(project.host("show", "-json", "tfplan"))

    project.record(hooks=HOOKS)
    return {
        REFERENCE: record(project, project.review("tfplan")),
        "JSON plan": record(project, project.review("plan.json")),
        "Terraform with run": record(project, project.run("terraform", "plan", "-refresh=false", *forced)),
    }


def pulumi_paths(workspace, changes):
    project = PulumiProject(workspace, "pulumi", True)
    packages = project.pulumi.packages
    project.pulumi.write(resources=pulumi_resources(changes, "before", packages))
    project.host("up", "--yes", "--skip-preview")

    resources = pulumi_resources(changes, "after", packages)
    project.pulumi.write(resources=resources)
    forced = [
        f"--replace=urn:pulumi:dev::test::{resources[name]['type']}::{name}"
        for name, change in changes.items()
        if change.kind == "forced"
    ]
    preview = project.preview("--show-sames", "--show-replacement-steps", *forced)

    project.record(hooks=HOOKS)

    # Without `denobridge run`, the run directory outlives the command.
    policy = {"DENOBRIDGE_INTEGRATIONS": str(project.directory / "policy.json"), "TMPDIR": str(project.directory)}
    return {
        "Pulumi JSON": record(project, project.review(preview)),
        "Pulumi with run": record(project, project.run("pulumi", "preview", *forced)),
        UNCHECKED: record(project, project.execute("pulumi", "preview", *forced, env=policy)),
    }


def compare_plans(change, expected, received):
    """Yields each problem of a `planned_state`."""
    arguments = configured(change.after)

    # The reference can hide an argument that another path shows: the legacy SDK plans a partly unknown map as unknown.
    for path in expected.values.keys() | received.values.keys():
        if path in expected.redacted and path not in arguments:
            continue

        value = received.values.get(path)
        correct = arguments.get(path) if expected.hides(path) else expected.values.get(path)
        if not received.hides(path) and value != correct:
            yield f"{path} is {value!r} instead of {correct!r}"

    for path in expected.unknown:
        is_configured = any(argument[: len(path)] == path for argument in arguments)
        if not is_configured and not received.hides(path):
            yield f"{path} is not listed as unknown"

    # Hiding everything is no solution.
    for path, value in arguments.items():
        is_hidden = isinstance(value, Secret) or value == UNKNOWN or path == ("password",)
        if is_hidden and not received.hides(path):
            yield f"{path} is not listed as unknown or redacted"
        if not is_hidden and not expected.hides(path) and path not in received.values:
            yield f"{path} is withheld"


def compare_proposals(change, planned, proposed, *, keeps_computed):
    """Yields each problem of a `proposed_state`."""
    arguments = configured(change.after)
    for path, value in arguments.items():
        if not proposed.hides(path) and proposed.values.get(path) != value:
            yield f"{path} is proposed as {proposed.values.get(path)!r}"

    for path, old in configured(change.before).items():
        is_removed = path not in arguments and planned.values.get(path) != old
        may_be_kept = keeps_computed and planned.hides(path)
        if is_removed and not may_be_kept and proposed.values.get(path) == old:
            yield f"{path} is proposed with its old value"


def compare(change, path_name, events, reference):
    """Yields each problem of a change's events."""
    post_plan = events["post_plan_resource"]
    action = ACTIONS.get(change.kind, change.kind)

    if post_plan["action"] != action:
        yield f"the action is {post_plan['action']}"

    expected = State.of(reference["post_plan_resource"], "planned_state")
    yield from compare_plans(change, expected, State.of(post_plan, "planned_state"))

    # These paths have Terraform's own proposal, in which an unset computed attribute has its prior value.
    keeps_computed = path_name in (REFERENCE, "Terraform with run", UNCHECKED)
    proposed = State.of(events["pre_plan_resource"], "proposed_state")
    yield from compare_proposals(change, expected, proposed, keeps_computed=keeps_computed)


@pytest.mark.guard
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, 5))])
@pytest.mark.warns("omits the defaults")
def test_every_path_describes_the_same_change(session, seed):
    changes = generate(seed)
    with Workspace(session, ARGUMENTS) as terraform, Workspace(session, ARGUMENTS) as pulumi:
        paths = terraform_paths(terraform, changes) | pulumi_paths(pulumi, changes)

    problems = []
    for path_name, events in paths.items():
        for name, change in changes.items():
            # Pulumi does not ask a provider to preview a deletion.
            if path_name == UNCHECKED and change.kind == "delete":
                continue

            found = compare(change, path_name, events[name], paths[REFERENCE][name])
            problems += [f"{path_name}: {name}: {problem}" for problem in found]

    assert not problems, "\n".join(problems)
