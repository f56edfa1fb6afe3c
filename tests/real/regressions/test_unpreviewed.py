"""An update deletes nothing first that its preview showed as unchanged or updated in place."""

import pytest

from harness.config import Flags, Resource, resource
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


@pytest.mark.parametrize(
    "dependents",
    [
        pytest.param({"orders": resource("postgresql_database", name="@", encoding=ENCODING)}, id="conflict"),
        pytest.param({"orders": key(deleteBeforeReplace=True)}, id="option"),
        pytest.param({"orders": key(deleteBeforeReplace=True), "child": key("${orders.hex}")}, id="child"),
    ],
)
def test_unpreviewed_deletion_waits_for_next_update(pulumi, dependents):
    pulumi.up(stack("LATIN1", **dependents), preview=False).check()

    stopped = pulumi.up(stack("UTF8", **dependents))

    assert not stopped.ok
    assert 'the preview showed no replacement of "orders"' in stopped.diagnostics
    assert stopped.deleted == []

    repeated = pulumi.deploy().check()

    assert repeated.planned["orders"] == "replace"
    assert repeated.deleted_first("orders")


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
