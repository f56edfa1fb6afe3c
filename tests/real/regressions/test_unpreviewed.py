"""An update only replaces the objects that its preview has replaced."""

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


@pytest.mark.guard
@pytest.mark.warns("its replacement waits")
@pytest.mark.parametrize("order", ["create-first", "terraform"])
def test_unpreviewed_replacement_waits_for_next_update(pulumi, order):
    pulumi.workspace.env["DENOBRIDGE_REPLACEMENT_ORDER"] = order
    dependents = {
        "orders": resource("postgresql_database", name="@", encoding=ENCODING),
        "explicit": key(deleteBeforeReplace=True),
    }
    pulumi.up(stack("LATIN1", **dependents), preview=False).check()

    deferred = pulumi.up(stack("UTF8", **dependents)).check()

    assert deferred.applied == {"settings": "update"}
    assert 'the preview showed "orders" as unchanged' in deferred.diagnostics

    repeated = pulumi.deploy().check()

    assert repeated.planned == repeated.applied == {"orders": "replace", "explicit": "replace"}
    assert repeated.deleted_first("orders") and repeated.deleted_first("explicit")
    assert "did not change" not in repeated.diagnostics


@pytest.mark.guard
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


@pytest.mark.guard
def test_previewed_update_does_not_become_a_deletion(pulumi):
    def orders(limit):
        return resource("postgresql_database", name="@", encoding=ENCODING, connection_limit=limit)

    pulumi.up(stack("LATIN1", orders=orders(5)), preview=False).check()

    stopped = pulumi.up(stack("UTF8", orders=orders(6)))

    assert stopped.planned["orders"] == "update"
    assert 'the preview showed no replacement of "orders"' in stopped.diagnostics
    assert stopped.applied == {"settings": "update"}


@pytest.mark.guard
@pytest.mark.warns('showed "unseen" as unchanged')
def test_only_unpreviewed_replacement_waits(pulumi):
    def keys(encoding):
        return stack(encoding, unseen=key(), edited=key(encoding), forced=key(deleteBeforeReplace=True))

    pulumi.up(keys("LATIN1"), preview=False).check()

    outcome = pulumi.up(keys("UTF8"), flags=Flags(replace=("forced",))).check()

    assert sorted(outcome.deleted) == ["edited", "forced"]
    assert outcome.diagnostics.count("its replacement waits") == 1


@pytest.mark.slow
@pytest.mark.parametrize(("order", "preview"), [("create-first", False), ("go-bridge", True)])
def test_replacement_proceeds_without_a_record(pulumi, order, preview):
    pulumi.workspace.env["DENOBRIDGE_REPLACEMENT_ORDER"] = order
    orders = key(deleteBeforeReplace=True)
    pulumi.up(stack("LATIN1", orders=orders), preview=False).check()
    pulumi.preview().check()

    outcome = pulumi.up(stack("UTF8", orders=orders), preview=preview).check()

    assert outcome.deleted_first("orders")


@pytest.mark.guard
@pytest.mark.warns("failed to read Pulumi's command line", "may be lost")
def test_unreadable_command_replaces_no_dependent(pulumi, session):
    wrapper = session.mkdir("wrapper") / "pulumi-resource-terraform-provider"
    wrapper.write_text(f'#!/bin/bash\n(exec -a "$0" {denobridge_binary()} "$@")\nexit\n')
    wrapper.chmod(0o755)
    pulumi.workspace.env["PATH"] = f"{wrapper.parent}:{pulumi.workspace.env['PATH']}"

    def up(encoding):
        orders = resource("postgresql_database", name="@", encoding=encoding)
        return pulumi.up({"orders": orders, "child": key("${orders.encoding}")}, preview=False)

    assert "command line" not in up("LATIN1").check().diagnostics

    stopped = up("UTF8")
    assert (stopped.ok, stopped.deleted) == (False, [])
    urn = stopped.diagnostics.split("DENOBRIDGE_ALLOW_DELETE='")[1].split("'")[0]
    assert urn.endswith("::orders")

    pulumi.workspace.env["DENOBRIDGE_ALLOW_DELETE"] = urn
    outcome = up("UTF8").check()
    assert outcome.diagnostics.count("failed to read Pulumi's command line") == 1
    assert outcome.deleted_first("orders") and not outcome.deleted_first("child")
