"""Manages a real Vault with examples/vault."""

import json
import shutil

import pytest

from harness.sandbox import ROOT
from harness.servers.vault import TOKEN, Vault
from scripts.host import Instance, Output
from scripts.pulumi_host import PulumiHost

EXAMPLE = ROOT / "examples/vault"
FIRST_RELEASE = ROOT / "tests/fixtures/packages/vault"


@pytest.fixture
def vault(session, host):
    server = session.shared(Vault)
    host.workspace.env |= {"VAULT_ADDR": f"http://127.0.0.1:{server.port}", "VAULT_TOKEN": TOKEN}
    shutil.copytree(EXAMPLE, host.package, dirs_exist_ok=True)
    return server


def install(host, release):
    for script in host.package.glob("*.ts"):
        script.unlink()

    shutil.copytree(release, host.package, dirs_exist_ok=True)
    host.install()


@pytest.mark.slow_variants("terraform", "pulumi")
def test_upgrade_import_drift_and_destroy(host, vault):
    def read(path):
        response = vault.call("GET", f"/v1/{path}", missing_ok=True)
        return response and response["data"]

    def roles():
        return set((read("auth/token/roles?list=true") or {}).get("keys", []))

    app, legacy = (f"{host.workspace.prefix}-{name}" for name in ("app", "legacy"))
    other_roles = roles()
    host.settings |= {"address": f"http://127.0.0.1:{vault.port}", "token": TOKEN}
    install(host, FIRST_RELEASE)
    host.apply({"app": Instance("Mount", {"name": app, "leaseHours": 2})}).check()
    accessor = read(f"sys/mounts/{app}")["accessor"]

    # Upgrade. Without a refresh, only `migrateState` can supply the renamed attributes.
    install(host, EXAMPLE)
    program = {"app": Instance("Mount", {"path": app, "lease": {"defaultSeconds": 7200}})}
    # Pulumi stores new outputs only in an update.
    assert host.apply(program).check().applied == ({"app": "update"} if isinstance(host, PulumiHost) else {})

    # Create and import objects whose values Vault normalises.
    vault.call("POST", f"/v1/sys/mounts/{legacy}", {"type": "kv"})
    vault.call("POST", f"/v1/{legacy}/team/db", {"user": "app", "port": 5432})
    vault.call("POST", f"/v1/auth/token/roles/{legacy}", {"allowed_policies": ["audit", "web"]})
    data = '{ "user": "app", "port": 5432 }'
    program |= {
        "secret": Instance("Secret", {"mount": Output("app", "path"), "name": "db", "dataJson": data}),
        "role": Instance("TokenRole", {"policies": ["Web", "audit"], "boundCidrs": ["192.0.2.1/32"]}),
        "oldMount": Instance("Mount", {"path": legacy}, legacy),
        "oldSecret": Instance(
            "Secret", {"mount": Output("oldMount", "path"), "name": "team/db", "dataJson": data}, f"{legacy}/team/db"
        ),
        "oldRole": Instance("TokenRole", {"policies": ["Web", "audit"], "boundCidrs": []}, legacy),
        "dependent": Instance("TokenRole", {"name": Output("oldMount", "accessor")}),
    }
    assert host.apply(program).check().applied == dict.fromkeys(["secret", "role", "dependent"], "create")
    assert host.plan(program).check().planned == {}
    (role,) = (f"auth/token/roles/{name}" for name in roles() - other_roles if name.startswith("role-"))
    created = read(role)
    assert (created["allowed_policies"], created["token_bound_cidrs"]) == (["audit", "web"], ["192.0.2.1"])

    # Drift, including a value that the schema rejects. The accessor is stable, so `dependent` does not change.
    vault.call("POST", f"/v1/sys/mounts/{app}/tune", {"default_lease_ttl": 60})
    vault.call("POST", f"/v1/sys/mounts/{legacy}/tune", {"description": "edited"})
    vault.call("POST", f"/v1/{role}", {"allowed_policies": ["admin"], "token_num_uses": 5000})
    vault.call("DELETE", f"/v1/{app}/db")
    corrected = host.apply(program, refresh=True).check()
    assert corrected.applied == {"app": "update", "oldMount": "update", "role": "update", "secret": "create"}
    mount = read(f"sys/mounts/{app}")
    assert (mount["accessor"], mount["config"]["default_lease_ttl"]) == (accessor, 7200)
    assert read(f"sys/mounts/{legacy}")["description"] == ""
    assert read(role) == created
    assert read(f"{app}/db") == json.loads(data)
    assert host.plan(program).check().planned == {}

    host.destroy().check()
    assert not {f"{app}/", f"{legacy}/"} & read("sys/mounts").keys()
    assert roles() == other_roles


@pytest.mark.slow
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_check_has_no_findings(host, vault):
    assert "3 of 3 resources passed" in host.probe()

    host.assert_upgrades_from_itself()


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
@pytest.mark.parametrize("resource_type", ["Secret", "TokenRole"])
def test_parallel_creates_do_not_overwrite(host, vault, resource_type):
    props = {"name": host.workspace.prefix}
    if resource_type == "Secret":
        props |= {"mount": "cubbyhole", "dataJson": '{"user": "app"}'}
    host.install()

    outcome = host.apply({name: Instance(resource_type, props) for name in ("first", "second")})

    assert (outcome.ok, list(outcome.applied.values())) == (False, ["create"])
    assert "already exists" in outcome.diagnostics
    host.destroy().check()
