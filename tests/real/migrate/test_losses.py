"""A migration stops at behavior that it cannot carry over."""

import pytest

LOSSES = """
resource "random_pet" "plain" {}
resource "random_pet" "build" {
  provisioner "local-exec" { command = "true" }
}
resource "random_pet" "rotated" {
  lifecycle { replace_triggered_by = [random_pet.plain] }
}
"""


@pytest.mark.guard
def test_lost_behavior_needs_consent(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", LOSSES)
    tools.create("tf")

    output = tools.migrate("to-pulumi", "tf", "pu", "--write", "--accept-changes", succeeds=False)

    assert "`replace_triggered_by`: random_pet.rotated" in output
    assert "which Pulumi does not run: random_pet.build" in output
    assert not (tools.root / "pu/Pulumi.yaml").exists()

    tools.migrate("to-pulumi", "tf", "part", "--write", "--target=random_pet.plain")
    assert "Rehearsing" in tools.migrate("to-pulumi", "tf", "pu", "--write", "--accept-losses")

    with tools.edit_program("pu") as program:
        program["resources"]["plain"]["options"] = {"replaceOnChanges": ["length"]}
    tools.pulumi_outcome("pu", "up")
    assert "`replaceOnChanges`: random:index/pet:Pet plain" in tools.migrate(
        "to-terraform", "pu", "back", "--write", succeeds=False
    )
    tools.migrate("to-terraform", "pu", "back", "--write", "--accept-losses")


@pytest.mark.slow
def test_time_package_refreshes(tools_for):
    tools = tools_for("time_rotating")
    tools.write("tf/main.tf", 'resource "time_rotating" "clock" { rotation_days = 30 }\n')
    tools.create("tf")

    tools.migrate("to-pulumi", "tf", "pu", "--write")

    assert "--refresh-before-update" in tools.read("pu/Pulumi.yaml")
