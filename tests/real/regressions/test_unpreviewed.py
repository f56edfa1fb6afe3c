"""denobridge chooses to delete first only if the preview showed that replacement."""

import pytest

from harness.config import Flags, Resource, resource
from harness.sandbox import denobridge_binary
from harness.servers.vault import Vault

# The provider plans `data` as unchanged, and changes it during the update.
ENCODING = "${settings.data.encoding}"


@pytest.fixture
def pulumi(project, session):
    pulumi = project("vault_generic_secret", "postgresql_database", "random_id")
    session.shared(Vault).call("POST", f"/v1/sys/mounts/{pulumi.workspace.prefix}", {"type": "kv"})

    return pulumi


def stack(encoding, **dependents):
    settings = resource("vault_generic_secret", path="@/orders", data_json=f'{{"encoding":"{encoding}"}}')

    return {"settings": settings, **dependents}


def key(keeper=ENCODING, **options):
    return Resource("random_id", {"byte_length": 4, "keepers": {"source": keeper}}, options)


@pytest.mark.warns("but the update replaces it")
@pytest.mark.parametrize("order", ["create-first", "terraform"])
def test_unpreviewed_deletion_waits_for_next_update(pulumi, order):
    pulumi.workspace.env["DENOBRIDGE_REPLACEMENT_ORDER"] = order
    orders = resource("postgresql_database", name="@", encoding=ENCODING)
    pulumi.up(stack("LATIN1", orders=orders), preview=False).check()

    stopped = pulumi.up(stack("UTF8", orders=orders))

    assert not stopped.ok
    assert 'the preview showed no replacement of "orders"' in stopped.diagnostics
    assert ("already exists" in stopped.diagnostics) == (order == "create-first")
    assert stopped.deleted == []

    repeated = pulumi.deploy().check()

    assert repeated.planned["orders"] == "replace"
    assert repeated.deleted_first("orders")


@pytest.mark.warns("but the update replaces it")
def test_explicit_order_applies_without_a_preview(pulumi):
    dependents = {"orders": key(deleteBeforeReplace=True), "child": key("${orders.hex}")}
    pulumi.up(stack("LATIN1", **dependents), preview=False).check()

    outcome = pulumi.up(stack("UTF8", **dependents)).check()

    assert outcome.deleted == ["orders", "child"]
    assert outcome.deleted_first("orders") and not outcome.deleted_first("child")


@pytest.mark.warns("but the update replaces it")
def test_unknown_settings_hide_no_deletion(project):
    pulumi = project("random_password", "postgresql_role", "postgresql_database")

    def up(version, encoding):
        admin = resource("postgresql_role", name="@", login=True, superuser=True, password="${password.result}")
        config = {
            "password": resource("random_password", length=16, special=False, keepers={"version": version}),
            "admin": admin,
            "login": resource("postgresql", username="${admin.name}", password="${admin.password}"),
            "shop": Resource("postgresql_database", {"name": "@", "encoding": encoding}, provider="login"),
        }
        return pulumi.up(config)

    up("1", "UTF8").check()
    stopped = up("2", "LATIN1")

    assert (stopped.planned["shop"], stopped.ok) == ("update", False)
    assert "shop" not in stopped.deleted


@pytest.mark.warns("but the update replaces it")
def test_previewed_update_does_not_become_a_deletion(pulumi):
    def orders(limit):
        return resource("postgresql_database", name="@", encoding=ENCODING, connection_limit=limit)

    pulumi.up(stack("LATIN1", orders=orders(5)), preview=False).check()

    stopped = pulumi.up(stack("UTF8", orders=orders(6)))

    assert stopped.planned["orders"] == "update"
    assert 'the preview showed no replacement of "orders"' in stopped.diagnostics
    assert stopped.deleted == []


@pytest.mark.warns('showed no replacement of "unseen", but the update replaces it')
def test_only_unpreviewed_replacement_warns(pulumi):
    def keys(encoding):
        return stack(encoding, unseen=key(), edited=key(encoding), forced=key(deleteBeforeReplace=True))

    pulumi.up(keys("LATIN1"), preview=False).check()

    outcome = pulumi.up(keys("UTF8"), flags=Flags(replace=("forced",))).check()

    assert sorted(outcome.deleted) == ["edited", "forced", "unseen"]
    assert outcome.diagnostics.count("showed no replacement") == 1


@pytest.mark.slow
@pytest.mark.parametrize(("order", "preview"), [("create-first", False), ("go-bridge", True)])
def test_replacement_proceeds_without_a_record(pulumi, order, preview):
    pulumi.workspace.env["DENOBRIDGE_REPLACEMENT_ORDER"] = order
    orders = key(deleteBeforeReplace=True)
    pulumi.up(stack("LATIN1", orders=orders), preview=False).check()
    pulumi.preview().check()

    outcome = pulumi.up(stack("UTF8", orders=orders), preview=preview).check()

    assert outcome.deleted_first("orders")


@pytest.mark.warns("failed to read Pulumi's command line", "may be lost")
def test_unreadable_command_replaces_no_dependent(pulumi, session):
    wrapper = session.mkdir("wrapper") / "pulumi-resource-terraform-provider"
    wrapper.write_text(f'#!/bin/bash\n(exec -a "$0" {denobridge_binary()} "$@")\nexit\n')
    wrapper.chmod(0o755)
    pulumi.workspace.env["PATH"] = f"{wrapper.parent}:{pulumi.workspace.env['PATH']}"

    def up(encoding):
        orders = resource("postgresql_database", name="@", encoding=encoding)
        return pulumi.up({"orders": orders, "child": key("${orders.encoding}")}, preview=False).check()

    assert "command line" not in up("LATIN1").diagnostics

    outcome = up("UTF8")
    assert outcome.diagnostics.count("failed to read Pulumi's command line") == 1
    assert outcome.deleted_first("orders") and not outcome.deleted_first("child")
