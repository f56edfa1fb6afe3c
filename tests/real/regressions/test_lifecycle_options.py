"""The package options for replacements and refreshes, and the effect of provider settings."""

import base64
import json
import re
import subprocess
from dataclasses import replace

import pytest

from harness.config import Resource, resource
from harness.package import Package
from harness.sandbox import denobridge_binary, provider_binary, tool
from harness.servers.moto import Moto
from harness.servers.vault import Vault

POLICY = {"policy": resource("vault_policy", name="@", policy="# wanted")}


def add_package(pulumi, provider, *flags, plugin="terraform-provider"):
    workspace = pulumi.workspace
    link = workspace.directory / f"pulumi-resource-{plugin}"
    if not link.exists():
        link.symlink_to(denobridge_binary())
        workspace.env["PATH"] = f"{workspace.directory}:{workspace.env['PATH']}"
    types = ",".join(name for name in workspace.types if name.startswith(provider))
    command = [tool("bin/pulumi"), "package", "get-schema", link, "--", provider_binary(provider), "--include", types]
    schema = workspace.session.run([*command, *flags], cwd=workspace.directory, env=workspace.env)
    pulumi.packages[provider] = Package(json.loads(schema))
    pulumi.configure()


def remove_stored_order(pulumi, provider):
    """Turn the SDK into one from a release that stored no order."""
    package = pulumi.packages[provider]
    stored = package.schema["parameterization"]
    parameter = json.loads(base64.b64decode(stored["parameter"]))
    del parameter["replacementOrder"]
    stored = stored | {"parameter": base64.b64encode(json.dumps(parameter).encode()).decode()}
    pulumi.packages[provider] = replace(package, schema=package.schema | {"parameterization": stored})
    pulumi.configure()


@pytest.mark.guard
@pytest.mark.parametrize(
    ("plugin", "sdk", "deletes_first"),
    [
        ("terraform-provider", "default", False),
        ("terraform-provider", "terraform", True),
        ("denobridge", "default", False),
        ("denobridge", "released", True),
    ],
)
def test_package_order_does_not_override_a_dependent(project, plugin, sdk, deletes_first):
    pulumi = project("random_id", "local_file")
    add_package(pulumi, "random", *(["--replacement-order=terraform"] if sdk == "terraform" else []), plugin=plugin)
    if sdk == "released":
        remove_stored_order(pulumi, "random")
    file = Resource("local_file", {"filename": "${suffix.hex}", "content": "x"}, {"deleteBeforeReplace": False})
    for release in ("1", "2"):
        suffix = resource("random_id", byte_length=4, keepers={"release": release})
        outcome = pulumi.up({"suffix": suffix, "file": file}, preview=False).check()

    assert outcome.applied == {"suffix": "replace", "file": "replace"}
    assert (outcome.deleted_first("suffix"), outcome.deleted_first("file")) == (deletes_first, False)
    assert outcome.diagnostics == ""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("plugin", "stored", "variable", "deletes_first"),
    [
        ("terraform-provider", None, "go-bridge", False),
        ("denobridge", None, "go-bridge", False),
        ("terraform-provider", "go-bridge", "terraform", False),
        ("terraform-provider", "create-first", "go-bridge", True),
    ],
)
def test_variable_selects_the_order_unless_one_is_stored(project, plugin, stored, variable, deletes_first):
    pulumi = project("vault_mount")
    add_package(pulumi, "vault", f"--replacement-order={stored or 'terraform'}", plugin=plugin)
    if not stored:
        remove_stored_order(pulumi, "vault")
    pulumi.up({"mount": resource("vault_mount", path="@", type="kv")}, preview=False).check()
    recording = pulumi.workspace.directory / "run.jsonl"
    pulumi.workspace.env |= {"DENOBRIDGE_REPLACEMENT_ORDER": variable, "DENOBRIDGE_RECORD": str(recording)}

    outcome = pulumi.up({"mount": resource("vault_mount", path="@", type="kv", local=True)}, preview=False)

    assert outcome.deleted_first("mount") == deletes_first
    assert ("path is already in use" in outcome.diagnostics) != deletes_first

    replay = subprocess.run([denobridge_binary(), "replay", recording], capture_output=True, text=True, check=False)
    assert re.findall(r"(\w+) +Diff ", replay.stdout) == ["same"]


@pytest.mark.slow
def test_invalid_order_variable_is_rejected(project):
    pulumi = project("vault_policy")
    pulumi.workspace.env["DENOBRIDGE_REPLACEMENT_ORDER"] = "go"

    outcome = pulumi.up(POLICY, preview=False)

    assert not outcome.ok
    assert "invalid DENOBRIDGE_REPLACEMENT_ORDER" in outcome.diagnostics


def rotate_token(pulumi, token):
    """Give the provider a new token, and make the server reject the previous one."""
    workspace = pulumi.workspace
    token = workspace.expand(token)
    workspace.session.shared(Vault).call("POST", "/v1/auth/token/create", {"id": token})
    workspace.expired_credentials = tuple(filter(None, [workspace.providers["vault"].get("token")]))
    workspace.providers["vault"] = workspace.providers["vault"] | {"token": token}
    pulumi.configure()


@pytest.mark.slow
@pytest.mark.warns("may be lost")
def test_expired_stored_credentials_do_not_fail_a_probe(project):
    pulumi = project("postgresql_database", "vault_policy")
    policy = resource("vault_policy", name="@", policy="# ${database.encoding}")
    for encoding in ("UTF8", "LATIN1"):
        rotate_token(pulumi, f"@-{encoding}")
        database = resource("postgresql_database", name="@", encoding=encoding)
        outcome = pulumi.up({"database": database, "policy": policy}).check()

    assert outcome.applied == {"database": "replace", "policy": "update"}


def drift_policy(pulumi):
    path = pulumi.workspace.expand("/v1/sys/policies/acl/@")
    vault = pulumi.workspace.session.shared(Vault)
    vault.call("PUT", path, {"policy": "# drift"})
    return lambda: vault.call("GET", path)["data"]["policy"]


@pytest.mark.slow
@pytest.mark.warns("has outdated values")
def test_refresh_option_corrects_drift_in_existing_resources(project):
    pulumi = project("vault_policy")
    pulumi.up(POLICY, preview=False).check()
    policy = drift_policy(pulumi)
    assert pulumi.up(POLICY, preview=False).check().applied == {}

    add_package(pulumi, "vault", "--refresh-before-update")
    for _ in range(2):
        drift_policy(pulumi)
        pulumi.up(POLICY, preview=False).check()

        assert policy() == "# wanted"
    assert json.loads(pulumi.export())["deployment"]["resources"][-1]["refreshBeforeUpdate"]


@pytest.mark.slow
@pytest.mark.warns("has outdated values")
def test_refresh_option_survives_expired_stored_credentials(project):
    pulumi = project("vault_policy")
    add_package(pulumi, "vault", "--refresh-before-update")
    rotate_token(pulumi, "@-monday")
    pulumi.up(POLICY, preview=False).check()
    policy = drift_policy(pulumi)

    rotate_token(pulumi, "@-tuesday")
    assert not pulumi.refresh().ok
    pulumi.up(POLICY).check()

    assert policy() == "# wanted"


@pytest.mark.guard
@pytest.mark.parametrize("setting", ["password", "connect_timeout"])
def test_changed_client_setting_leaves_drift_alone(project, setting):
    pulumi = project("postgresql_role")
    stack = {"role": resource("postgresql_role", name="@")}
    for value in ("100", "200"):
        pulumi.workspace.providers["postgresql"] = {setting: value}
        pulumi.configure()
        outcome = pulumi.up(stack, preview=False).check()
        pulumi.workspace.sql("alter role @ connection limit 7")

    assert outcome.applied == {}
    assert outcome.diagnostics == ""


@pytest.mark.slow
@pytest.mark.warns("removed from `defaultTags`")
def test_removed_default_tags_suggest_one_refresh(project, session):
    pulumi = project("aws_iam_user")
    workspace = pulumi.workspace
    settings = workspace.providers["aws"]
    stack = {"user": resource("aws_iam_user", name="@"), "other": resource("aws_iam_user", name="@-other")}

    for team, suggestions in (("payments", 0), ("billing", 0), (None, 1)):
        tags = {"default_tags": [{"tags": {"team": team}}]} if team else {}
        workspace.providers["aws"] = settings | tags
        pulumi.configure()

        outcome = pulumi.up(stack, preview=False).check()
        assert outcome.diagnostics.count("pulumi up --refresh") == suggestions

    pulumi.refresh().check()
    assert pulumi.up(stack, preview=False).check().diagnostics == ""
    assert session.shared(Moto).aws("iam", "list_user_tags", UserName=workspace.prefix)["Tags"] == []
