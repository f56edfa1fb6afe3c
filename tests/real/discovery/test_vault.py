"""Imports from a file of IDs, because the Vault provider cannot list."""

import pytest

from discovery.importer import Importer
from harness.servers.vault import Vault

SECRET = "hidden-database-password"
SETTINGS = ["--setting=skip_child_token=true"]
IDS = """
# The line of the mount has a name.
vault_mount.store apps
vault_generic_secret apps/database
vault_policy read apps
vault_auth_backend approle
vault_approle_auth_backend_role auth/approle/role/deploy
vault_mount missing
"""


@pytest.fixture(scope="module")
def vault(own_session):
    server = own_session.shared(Vault)
    server.call("POST", "/v1/sys/mounts/apps", {"type": "kv", "description": "Settings"})
    server.call("POST", "/v1/apps/database", {"password": SECRET})
    server.call(
        "PUT", "/v1/sys/policies/acl/read%20apps", {"policy": 'path "apps/*" {\n  capabilities = ["read"]\n}\n'}
    )
    server.call("POST", "/v1/sys/auth/approle", {"type": "approle"})
    server.call("POST", "/v1/auth/approle/role/deploy", {"token_policies": ["read apps"], "token_ttl": 60})
    return server


@pytest.fixture
def tools(tools_for, vault):
    tools = tools_for("vault_mount")
    tools.write("ids.txt", IDS)
    return tools


@pytest.mark.parametrize("target", ["terraform", "tofu", "yaml"])
def test_code_plans_no_change(tools, target):
    importer = Importer(tools, "vault", target)
    output = importer.write(*SETTINGS, "--ids=ids.txt")
    assert "5 to import, 0 already managed, 0 excluded, 1 left out." in output
    assert "vault_mount missing: " in output
    assert importer.changes() == {}
    assert importer.leaks(SECRET) == []
    assert "0 to import, 5 already managed" in importer.write(*SETTINGS, "--ids=ids.txt")


@pytest.mark.slow
def test_existing_program_must_declare_new_resources(tools):
    importer = Importer(tools, "vault", "yaml")
    importer.write(*SETTINGS, "--ids=ids.txt", "--name=store")
    before = importer.code()
    output = importer.run("--write", "--ids=ids.txt", "--name=read_apps", succeeds=False)
    assert "no state was written" in output
    assert (importer.code(), "read_apps" in tools.stack("project")) == (before, False)

    added = tools.read("project/.denobridge-migrate/program/Main.yaml").partition("resources:\n")[2]
    tools.write("project/Main.yaml", before + added)
    importer.write("--ids=ids.txt", "--name=read_apps")
    assert importer.changes() == {}


@pytest.mark.parametrize(
    ("flags", "expected"),
    [
        ([], "no type could be searched"),
        (["--type=vault_mont"], "did you mean vault_mount?"),
        (["--ids=bad.txt"], "line 2 has the unknown resource type vault_polcy"),
        (["--ids=ids.txt", "--setting=adress=hidden"], "the provider has no setting `adress`"),
        (["--ids=ids.txt", "--list-arg=vault_mount.path=a"], "is not a list argument"),
        (["--ids=ids.txt", "--state=bad.txt"], "it is not a state"),
        (["--ids=ids.txt", "--stack=dev"], "--stack needs --tool pulumi"),
    ],
)
def test_invalid_input_writes_nothing(tools, flags, expected):
    tools.write("bad.txt", "vault_mount apps\nvault_polcy a\n")
    assert expected in Importer(tools, "vault").run("--write", *SETTINGS, *flags, succeeds=False)
    assert not (tools.root / "project").exists()


def test_second_import_respects_managed_objects(tools, vault):
    importer = Importer(tools, "vault")
    importer.write(*SETTINGS, "--ids=ids.txt")
    tools.terraform_outcome("project", "apply", "-auto-approve")
    vault.call("POST", "/v1/sys/mounts/notes", {"type": "kv", "description": f"was {SECRET}"})
    tools.write("more.txt", "vault_mount notes\nvault_policy READ apps\n")
    output = importer.run("--write", "--ids=more.txt")
    assert "1 to import" in output
    assert "READ apps: vault_policy.read_apps has this ID in another spelling" in output
    assert importer.leaks(SECRET) == []


@pytest.mark.parametrize("target", ["terraform", "yaml"])
@pytest.mark.warns("no value for a secret")
def test_imports_versioned_secret(tools, vault, target):
    vault.call("POST", f"/v1/sys/mounts/{target}", {"type": "kv-v2"})
    importer = Importer(tools, "vault", target)
    vault.call("POST", f"/v1/{target}/data/database", {"data": {"password": SECRET}})
    tools.write("ids.txt", f"vault_kv_secret_v2 {target}/data/database\n")

    assert "no value for a secret in `data_json`" in importer.write(*SETTINGS, "--ids=ids.txt")
    assert importer.leaks(SECRET) == []
    assert importer.changes() == {}


@pytest.mark.slow
@pytest.mark.parametrize("target", ["terraform", "yaml"])
def test_refers_to_managed_objects(tools, vault, target):
    entity = vault.call("POST", "/v1/identity/entity", {"name": target})["data"]["id"]
    group = vault.call("POST", "/v1/identity/group", {"name": target, "metadata": {"owner": entity}})["data"]["id"]
    tools.write("ids.txt", f"vault_identity_entity.owner {entity}\nvault_identity_group.team {group}\n")
    importer = Importer(tools, "vault", target)
    report = importer.scan(*SETTINGS, "--ids=ids.txt", "--name=owner", "--write")
    assert [found["status"] for found in report["objects"]] == ["import", "excluded"]

    importer.run("--ids=ids.txt", "--write", succeeds=not importer.is_pulumi)
    if importer.is_pulumi:
        added = tools.read("project/.denobridge-migrate/program/Main.yaml").partition("resources:\n")[2]
        tools.write("project/Main.yaml", importer.code() + added)
        importer.write("--ids=ids.txt")
    else:
        added = tools.read("project/imported_2.tf")

    assert entity not in added
    assert importer.changes() == {}


@pytest.mark.parametrize("target", ["terraform", "yaml"])
@pytest.mark.warns("has a placeholder")
def test_placeholder_never_reaches_the_server(tools, vault, target, monkeypatch):
    mount = f"atlas-{target}"
    vault.call("POST", f"/v1/sys/mounts/{mount}", {"type": "mongodbatlas"})
    vault.call("POST", f"/v1/{mount}/config", {"public_key": "before", "private_key": SECRET})
    tools.write("ids.txt", f"vault_mongodbatlas_secret_backend.atlas {mount}/config\n")
    importer = Importer(tools, "vault", target)
    assert "cannot read `private_key`" in importer.write(*SETTINGS, "--ids=ids.txt")
    assert importer.changes() == {}

    requests = []
    send = vault.send
    monkeypatch.setattr(vault, "send", lambda request: requests.append(request) or send(request))

    # The update may fail, because it has no key.
    edited = importer.code().replace("before", "after")
    if importer.is_pulumi:
        tools.write("project/Main.yaml", edited)
        tools.workspace.run(["pulumi", "--non-interactive", "-C", "project", "-s", "dev", "up", "--yes"])
    else:
        tools.write("project/imported.tf", edited)
        tools.workspace.run(["terraform", "-chdir=project", "apply", "-auto-approve"])

    sent = b"".join(request.body for request in requests)
    assert b"after" in sent
    assert b"Replace" not in sent
