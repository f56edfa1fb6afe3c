"""Allowed Pulumi updates of a real server under a hard policy."""

import pytest

from harness.servers.vault import Vault


def up(project, *flags, **resources):
    project.pulumi.write(resources=resources)
    result = project.run("pulumi", *project.apply, *flags)
    assert result.returncode == 0, result.stdout + result.stderr


@pytest.mark.guard
def test_update_restores_what_a_replacement_removes(vault_project, session):
    vault_project.use_policy("test", hook="post-plan")
    path = vault_project.workspace.prefix
    auth = {"type": "vault:AuthBackend", "properties": {"type": "approle", "path": path}}
    role = {"type": "vault:ApproleAuthBackendRole", "properties": {"backend": "${auth.path}", "roleName": "app"}}
    for flags in ([], ["--replace=**::auth"]):
        up(vault_project, *flags, auth=auth | {"options": {"deleteBeforeReplace": True}}, role=role)
        assert session.shared(Vault).call("GET", f"/v1/auth/{path}/role/app")


@pytest.mark.guard
def test_secret_in_a_json_output_hides_no_neighbour(vault_project):
    vault_project.use_policy("test", hook="post-plan")
    path = vault_project.workspace.prefix
    mount = {"type": "vault:Mount", "properties": {"type": "kv-v2", "path": path}}
    metadata = {"data": {"owner": "payments-team", "key": {"fn::secret": "hidden-value"}}}
    for version in ("1", "2"):
        values = {"mount": "${mount.path}", "name": "a", "dataJson": f'{{"v":{version}}}', "customMetadata": metadata}
        policy = {"type": "vault:Policy", "properties": {"name": f"payments-team-{path}", "policy": f"# {version}"}}
        up(vault_project, mount=mount, secret={"type": "vault:KvSecretV2", "properties": values}, other=policy)
    planned = {event["resource"]["name"]: event["planned_state"] for event in vault_project.events()}
    assert planned["other"]["name"] == f"payments-team-{path}"
    assert planned["secret"]["custom_metadata"][0]["data"] == {"owner": "payments-team"}
    assert "hidden-value" not in str(vault_project.events())
