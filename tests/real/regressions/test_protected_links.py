"""`protect` stops a deletion that reaches a resource through `dependsOn` or its provider's settings."""

from dataclasses import replace

import pytest

from harness.config import Resource, resource
from harness.servers.vault import Vault

pytestmark = [pytest.mark.guard, pytest.mark.warns("may be lost")]


def store(is_local, *, protect=True):
    secret = {"path": "@/signing", "data_json": '{"key":"first"}'}
    return {
        "store": resource("vault_mount", path="@", type="kv", local=is_local),
        "signing": Resource("vault_generic_secret", secret, {"dependsOn": ["${store}"], "protect": protect}),
    }


@pytest.fixture
def pulumi(project):
    return project("vault_mount", "vault_generic_secret")


def test_depends_on_stops_the_deletion(pulumi, session):
    pulumi.up(store(False), preview=False).check()

    for preview in (True, False):
        stopped = pulumi.up(store(True), preview=preview)
        assert (stopped.ok, stopped.deleted) == (False, [])
        assert '"signing" has `protect`' in stopped.diagnostics
    assert session.shared(Vault).call("GET", pulumi.workspace.expand("/v1/@/signing"))

    # Another resource can have the same name.
    pulumi.workspace.env["DENOBRIDGE_ALLOW_DELETE"] = "store"
    assert not pulumi.preview().ok

    urn = stopped.diagnostics.split("DENOBRIDGE_ALLOW_DELETE='")[1].split("'")[0]
    pulumi.workspace.env["DENOBRIDGE_ALLOW_DELETE"] = f"other, {urn}"
    assert pulumi.deploy().check().deleted == ["store"]


def test_preview_stops_for_a_renamed_parent(pulumi):
    pulumi.up(store(False), preview=False).check()
    changed = store(True)
    pulumi.write_resources(changed | {"store": replace(changed["store"], renames=1)})

    assert '"signing" has `protect`' in pulumi.preview().diagnostics


@pytest.mark.parametrize(("order", "protect"), [("create-first", False), ("terraform", True)])
def test_depends_on_needs_protect_in_any_order(pulumi, order, protect):
    pulumi.workspace.env["DENOBRIDGE_REPLACEMENT_ORDER"] = order
    pulumi.up(store(False, protect=protect), preview=False).check()

    outcome = pulumi.up(store(True, protect=protect))

    assert (outcome.ok, outcome.deleted) == ((False, []) if protect else (True, ["store"]))
    assert ('"signing" has `protect`' in outcome.diagnostics) == protect


def test_provider_setting_stops_the_deletion(project):
    pulumi = project("postgresql_database", "postgresql_schema")

    def up(encoding, **arguments):
        config = {
            "shop": resource("postgresql_database", name="@", encoding=encoding),
            "login": resource("postgresql", database="${shop.name}"),
            "orders": Resource("postgresql_schema", {"name": "orders"}, {"protect": True}, provider="login"),
        }
        return pulumi.up(config, **arguments)

    up("LATIN1", preview=False).check()

    for preview in (True, False):
        stopped = up("UTF8", preview=preview)
        assert (stopped.ok, stopped.deleted) == (False, [])
        assert "a setting of its provider" in stopped.diagnostics
