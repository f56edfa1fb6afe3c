"""Keys follow the Terraform code, so that one program serves every workspace."""

import json
from pathlib import Path

import pytest

from migrate.tools import CLEAN_PREVIEW, PROGRAMS

RELEASED = Path(__file__).with_name("released")
CODE = (RELEASED / "main.tf").read_text()

VALUES = {
    "dev": {"stage": "dev", "site": {"zone": "north", "words": 2}, "labels": {"team": "web"}, "suffix": ""},
    "prod": {
        "stage": "hidden-stage",
        "site": {"zone": "hidden-zone", "words": 3},
        "labels": {"team": "hidden-team", "tier": "gold"},
        "suffix": "hidden-suffix",
    },
}


def create_workspaces(tools_for, ignored, code=CODE):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", code)
    tools.write("tf/.gitignore", f"*.tfstate*\n{ignored}\n")
    for name, values in VALUES.items():
        tools.write(f"tf/{name}.tfvars.json", json.dumps(values))
    tools.commit("tf")

    for name in VALUES:
        tools.terraform("tf", "workspace", "new", name)
        tools.create("tf", f"-var-file={name}.tfvars.json")
    return tools


def migrate(tools, name, *flags, **options):
    tools.terraform("tf", "workspace", "select", name)
    arguments = ["--write", f"--stack={name}", f"--var-file=tf/{name}.tfvars.json", *flags]
    return tools.migrate("to-pulumi", "tf", "tf/pu", *arguments, **options)


def read_config(tools, name):
    config = json.loads(tools.pulumi("tf/pu", "config", "--json", "--stack", name))
    return {key.removeprefix("pu:"): setting for key, setting in config.items()}


@pytest.mark.guard
def test_workspaces_share_their_keys(tools_for):
    tools = create_workspaces(tools_for, ignored="prod.*")

    output = migrate(tools, "dev")
    assert CLEAN_PREVIEW in output
    assert "counts as committed" not in output
    assert CLEAN_PREVIEW in migrate(tools, "prod")

    dev, prod = read_config(tools, "dev"), read_config(tools, "prod")
    assert sorted(dev) == sorted(prod) == ["a-keepers", "b-keepers", "site", "stage-copy"]
    assert dev["site"]["objectValue"] == VALUES["dev"]["site"]
    assert [key for key in dev if dev[key]["secret"] or not prod[key]["secret"]] == []
    assert [place for place in tools.leaks(["HIDDEN-", "hidden-team"], "tf/pu") if "/backend/" not in place] == []


@pytest.mark.guard
@pytest.mark.parametrize("language", ["python", "typescript"])
def test_stops_before_a_secret_is_read_as_plaintext(tools_for, language):
    tools = create_workspaces(tools_for, ignored="prod.*")
    assert CLEAN_PREVIEW in migrate(tools, "dev", f"--language={language}")

    output = migrate(tools, "prod", succeeds=False)
    assert "reads these keys as plaintext" in output
    assert "site (var.site)" in output
    assert read_config(tools, "prod") == {}

    secret = {"python": "config.require_secret", "typescript": "config.requireSecret"}[language]
    tools.edit(f"tf/pu/{PROGRAMS[language]}", "config.require", secret)
    if language == "python":
        assert CLEAN_PREVIEW in migrate(tools, "prod")


@pytest.mark.parametrize("ignored", ["", "*.tfvars.json"])
def test_released_program_takes_another_workspace(tools_for, ignored):
    tools = create_workspaces(tools_for, ignored)
    tools.write("tf/pu/Pulumi.yaml", "name: pu\nruntime: yaml\n")
    tools.write("tf/pu/Main.yaml", (RELEASED / "Main.yaml").read_text())

    assert CLEAN_PREVIEW in migrate(tools, "prod")

    config = read_config(tools, "prod")
    assert {"site-zone", "site-words"} <= config.keys()
    assert {setting["secret"] for setting in config.values()} == {bool(ignored)}


MERGED = """
resource "random_pet" "merged" {
  keepers = merge(var.labels, { stage = var.stage, fixed = "text" })
}
"""


@pytest.mark.guard
@pytest.mark.parametrize("order", [("dev", "prod"), pytest.param(("prod", "dev"), marks=pytest.mark.slow)])
def test_merged_map_is_one_key_in_every_workspace(tools_for, order):
    tools = create_workspaces(tools_for, ignored="prod.*", code=CODE + MERGED)

    for name in order:
        assert CLEAN_PREVIEW in migrate(tools, name)

    assert not read_config(tools, "dev")["merged-keepers"]["secret"]
    assert read_config(tools, "prod")["merged-keepers"]["secret"]
    assert tools.leaks(["hidden-team"], "tf/pu") == []
