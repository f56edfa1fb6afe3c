"""Imported documents stay out of the code, but a policy can read those that have no credential."""

import json
import re

import pytest

from discovery.importer import Importer
from harness.servers.vault import Vault


def test_document_is_one_plain_variable(own_session, tools_for):
    vault = own_session.shared(Vault)
    owner = vault.call("POST", "/v1/identity/entity", {"name": "owner"})["data"]["id"]
    texts = {
        "rules": json.dumps({"allow": [owner, f"{owner}/*"], "deny": f"{owner}-copy"}),
        "login": json.dumps({"password": "pw1"}),
        "site": "https://example.test/hook",
    }
    member = vault.call("POST", "/v1/identity/entity", {"metadata": texts})["data"]["id"]

    tools = tools_for("vault_mount")
    tools.write("ids.txt", f"vault_identity_entity.owner {owner}\nvault_identity_entity.member {member}\n")
    importer = Importer(tools, "vault")
    importer.write("--setting=skip_child_token=true", "--ids=ids.txt")
    assert importer.changes() == {}

    code = importer.code()
    blocks = re.findall(r'variable "\w+_(\w+)" \{(.*?)\n\}', code, re.DOTALL)
    assert {name: "sensitive" in body for name, body in blocks} == {"rules": False, "login": True, "site": True}
    assert ("allow" in code, "vault_identity_entity.owner.id" in code) == (False, True)
    assert sorted(json.loads(tools.read("project/secrets.auto.tfvars.json")).values()) == sorted(texts.values())


@pytest.mark.guard
def test_list_with_a_known_secret_stays_sensitive(own_session, tools_for):
    vault = own_session.shared(Vault)
    seed = "hidden-seed-value"
    vault.call("POST", "/v1/sys/mounts/apps", {"type": "kv"})
    vault.call("POST", "/v1/apps/seed", {"seed": seed})
    vault.call("POST", "/v1/sys/mounts/db", {"type": "database"})

    ids = "vault_generic_secret.seed apps/seed\n"
    for name, value in [("plain", "orders"), ("seeded", seed)]:
        role = {"db_name": "main", "creation_statements": [f"SELECT\n'{value}';"]}
        vault.call("POST", f"/v1/db/roles/{name}", role)
        ids += f"vault_database_secret_backend_role.{name} db/roles/{name}\n"

    tools = tools_for("vault_mount")
    tools.write("ids.txt", ids)
    importer = Importer(tools, "vault")
    importer.write("--setting=skip_child_token=true", "--ids=ids.txt")

    blocks = re.findall(r'variable "\w+_(\w+)_creation_statements" \{(.*?)\n\}', importer.code(), re.DOTALL)
    assert {name: "sensitive" in body for name, body in blocks} == {"plain": False, "seeded": True}
