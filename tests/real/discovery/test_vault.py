"""Imports from a file of IDs, because the Vault provider cannot list."""

import json
import re

import pytest

from discovery.importer import Importer
from harness.servers.vault import Vault

SECRET = "hidden-database-password"
LOGIN = "vault_kubernetes_auth_backend_config"
TOKEN = "hidden.reviewer.token"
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


def create_login(vault, name, token):
    vault.call("POST", f"/v1/sys/auth/{name}", {"type": "kubernetes"})
    settings = {"kubernetes_host": "https://cluster.invalid", "disable_local_ca_jwt": True, "issuer": "first-issuer"}
    vault.call("POST", f"/v1/auth/{name}/config", settings | {"token_reviewer_jwt": token})
    return f"auth/{name}/config"


def has_token(vault, path):
    settings = vault.call("GET", f"/v1/{path}")["data"]
    assert settings["issuer"] == "second-issuer"
    return settings["token_reviewer_jwt_set"]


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
    output = importer.run("--write", "--ids=ids.txt", "--name=read_apps", "--readable-text", succeeds=False)
    assert "no state was written" in output
    assert (importer.code(), "read_apps" in tools.stack("project")) == (before, False)

    added = tools.read("project/.denobridge-migrate/program/Main.yaml").partition("resources:\n")[2]
    tools.write("project/Main.yaml", before + added)
    importer.write("--ids=ids.txt", "--name=read_apps", "--readable-text")
    assert importer.changes() == {}


@pytest.mark.guard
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


@pytest.mark.guard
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


@pytest.mark.guard
@pytest.mark.parametrize("target", ["terraform", "yaml"])
def test_free_form_text_stays_out_of_the_code(tools, vault, target):
    owner = vault.call("POST", "/v1/identity/entity", {"name": f"owner-{target}"})["data"]["id"]
    metadata = {"salt": "hidden-salt", "owner": owner, "link": f"hidden-note {owner}/*", "active": "true"}
    group = vault.call("POST", "/v1/identity/group", {"name": f"team-{target}", "metadata": metadata})["data"]["id"]
    tools.write("ids.txt", f"vault_identity_entity.owner {owner}\nvault_identity_group.team {group}\n")
    importer = Importer(tools, "vault", target)

    importer.write(*SETTINGS, "--ids=ids.txt")

    code = importer.code()
    assert importer.leaks("hidden-salt", "hidden-note") == []
    assert f"team-{target}" in code
    assert code.count("owner.id") == 2
    assert importer.changes() == {}


@pytest.mark.guard
def test_unreadable_secret_is_a_required_variable(tools, vault):
    vault.call("POST", "/v1/sys/mounts/atlas", {"type": "mongodbatlas"})
    vault.call("POST", "/v1/atlas/config", {"public_key": "public", "private_key": SECRET})
    logins = {name: create_login(vault, name, token) for name, token in [("kept", TOKEN), ("none", "")]}
    ids = [f"{LOGIN}.{name} {path}" for name, path in logins.items()]
    tools.write("ids.txt", "\n".join([*ids, "vault_mongodbatlas_secret_backend.atlas atlas/config"]))
    importer = Importer(tools, "vault")

    output = importer.write(*SETTINGS, "--ids=ids.txt")

    assert "needs token_reviewer_jwt" in output
    assert "ignore_changes" not in importer.code()
    tools.run("terraform", "-chdir=project", "apply", "-auto-approve", "-input=false", succeeds=False)

    values = {
        f"{LOGIN}_kept_token_reviewer_jwt": TOKEN,
        f"{LOGIN}_none_token_reviewer_jwt": None,
        "vault_mongodbatlas_secret_backend_atlas_private_key": SECRET,
    }
    tools.write("project/own.auto.tfvars.json", json.dumps(values))
    tools.write("project/imported.tf", importer.code().replace("first-issuer", "second-issuer"))
    tools.terraform_outcome("project", "apply", "-auto-approve")

    assert [has_token(vault, path) for path in logins.values()] == [True, False]


@pytest.mark.guard
def test_stack_waits_for_unreadable_secrets(tools, vault):
    logins = {name: create_login(vault, f"stack-{name}", token) for name, token in [("kept", TOKEN), ("none", "")]}
    tools.write("ids.txt", "".join(f"{LOGIN}.{name} {path}\n" for name, path in logins.items()))
    importer = Importer(tools, "vault", "yaml")

    output = importer.run("--write", *SETTINGS, "--ids=ids.txt", succeeds=False)

    kept, none = re.findall(r"config set --secret (\S+)", output)
    tools.pulumi("project", "config", "set", "--secret", kept, stdin=TOKEN)
    with tools.edit_program("project") as program:
        del program["resources"]["none"]["properties"]["tokenReviewerJwt"]
        program["config"] = {key: entry for key, entry in program["config"].items() if entry["name"] != none}
    importer.write(*SETTINGS, "--ids=ids.txt")

    tools.write("project/Main.yaml", importer.code().replace("first-issuer", "second-issuer"))
    tools.pulumi_outcome("project", "up")

    assert [has_token(vault, path) for path in logins.values()] == [True, False]
    assert importer.leaks(TOKEN) == []
