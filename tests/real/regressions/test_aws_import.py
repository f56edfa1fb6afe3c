"""Imports a stack that Terraform created. The generated code must be valid and preview no changes."""

import json
from pathlib import Path

import pytest

from harness.pulumi import Pulumi
from harness.session import Session
from harness.workspace import Workspace
from regressions import aws_stack

pytestmark = pytest.mark.slow

# Inputs that the provider cannot read back. The import must name them, and only they may appear in the preview.
UNREADABLE = {
    "function": {"filename"},
    "secret": {"forceOverwriteReplicaSecret", "recoveryWindowInDays"},
    "subscription": {"confirmationTimeoutInMinutes", "endpointAutoConfirms"},
}
# The unreadable inputs without which the code is invalid.
ADDED_BY_USER = {"function": {"filename": "code.zip"}}

# The first test to run receives the warnings of the shared import.
import_warnings = pytest.mark.warns(
    "Invalid combination of arguments", "cannot read back these inputs", "imported inputs failed to validate"
)


@pytest.fixture(scope="module")
def imported(pytestconfig):
    with Session() as session:
        kept = pytestconfig.getoption("--aws-stack")
        ids = aws_stack.attach(session, Path(kept)) if kept else aws_stack.deploy(session)
        pulumi = Pulumi(session.enter_context(Workspace(session, aws_stack.TYPES)))
        wanted = {name: (entry["type"], ids[name]) for name, entry in aws_stack.STACK.items()}
        yield pulumi, *pulumi.import_resources(wanted)


@pytest.fixture(scope="module")
def problems(imported):
    """The validation errors or previewed changes of each resource."""
    pulumi, program, _ = imported
    resources = {
        name: entry | {"properties": entry.get("properties", {}) | ADDED_BY_USER.get(name, {})}
        for name, entry in program["resources"].items()
    }
    found = {}
    # The engine stops at an invalid resource, so remove those until the preview succeeds.
    while True:
        pulumi.write(**program | {"resources": {name: entry for name, entry in resources.items() if name not in found}})
        preview = pulumi.preview()
        invalid = [name for name in resources.keys() - found.keys() if f"error: {name}: " in preview.diagnostics]
        if not invalid:
            break
        found |= dict.fromkeys(invalid, preview.diagnostics)
    for name, action in preview.check().planned.items():
        changed = set(preview.previewed_steps.get(name, {}).get("detailedDiff") or ())
        if action != "update" or name not in UNREADABLE or not changed <= UNREADABLE[name]:
            found.setdefault(name, f"{action} {sorted(changed)}")
    return found


@pytest.mark.parametrize("name", aws_stack.STACK)
@import_warnings
def test_generated_code_previews_clean(imported, problems, name):
    _, program, _ = imported
    generated = program["resources"][name]
    if name in problems:
        pytest.fail(f"{problems[name]}\ngenerated: {json.dumps(generated)}", pytrace=False)


@pytest.mark.parametrize("name", UNREADABLE)
@import_warnings
def test_unreadable_inputs_are_named_and_not_invented(imported, name):
    _, program, output = imported
    warnings = "\n".join(line for line in output.splitlines() if "warning:" in line and f'"{name}"' in line)
    for key in UNREADABLE[name]:
        assert key not in program["resources"][name]["properties"]
        assert key in warnings
