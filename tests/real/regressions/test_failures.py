import pytest

from harness.config import Resource, resource
from harness.faults import Interrupt, Reject
from harness.servers.kubernetes import CORE

pytestmark = pytest.mark.guard

DATABASES = "select datname from pg_database where datname like '@%'"
CLAIM = "kubernetes_persistent_volume_claim_v1"
# The cluster has no controllers, so the provider creates this claim and then waits in vain for a volume.
UNBOUND_CLAIM = {
    "metadata": [{"name": "@", "namespace": "default"}],
    "spec": [{"access_modes": ["ReadWriteOnce"], "resources": [{"requests": {"storage": "1Gi"}}]}],
}


def database(**attributes):
    return {"database": resource("postgresql_database", **attributes)}


@pytest.mark.parametrize("fault", [None, Reject(outage=True)], ids=["name-conflict", "outage"])
def test_destroy_after_failed_rename_drops_only_the_managed_database(project, fault):
    pulumi = project("postgresql_database")
    pulumi.workspace.sql("create database @_theirs")
    pulumi.up(database(name="@_mine")).check()
    assert not pulumi.up(database(name="@_theirs"), fault).ok

    pulumi.destroy().check()

    assert pulumi.workspace.sql(DATABASES) == "@_theirs"


@pytest.mark.parametrize("fault", [Reject(), Reject(after_writes=1, outage=True)], ids=["rejected", "outage-midway"])
@pytest.mark.warns("has outdated values")
def test_retry_finishes_a_failed_update(project, fault):
    pulumi = project("postgresql_database")
    pulumi.up(database(name="@")).check()
    changed = database(name="@", connection_limit=5, allow_connections=False)
    assert not pulumi.up(changed, fault).ok

    pulumi.up(changed).check()

    assert pulumi.workspace.sql("select datconnlimit, datallowconn from pg_database where datname = '@'") == "5|f"


def test_interrupted_create_is_recorded(project):
    pulumi = project("postgresql_database")
    assert not pulumi.up(database(name="@"), Interrupt(delay_seconds=12)).ok
    assert pulumi.workspace.sql(DATABASES) == "@"

    pulumi.destroy().check()

    assert pulumi.workspace.sql(DATABASES) == ""


@pytest.mark.warns("is tainted")
def test_failed_create_is_replaced(project, kubernetes):
    pulumi = project(CLAIM)
    path = pulumi.workspace.expand(f"{CORE}/persistentvolumeclaims/@")
    assert not pulumi.up({"claim": resource(CLAIM, **UNBOUND_CLAIM, timeouts=[{"create": "3s"}])}).ok
    first = kubernetes.call("GET", path)["metadata"]["uid"]

    retry = pulumi.up({"claim": resource(CLAIM, **UNBOUND_CLAIM, wait_until_bound=False)}).check()

    assert retry.planned == retry.applied == {"claim": "replace"}
    assert kubernetes.call("GET", path)["metadata"]["uid"] != first


@pytest.mark.warns("has outdated values", "is tainted")
def test_untainted_resource_is_kept(project):
    pulumi = project(CLAIM)
    config = {"claim": resource(CLAIM, **UNBOUND_CLAIM, timeouts=[{"create": "3s"}])}
    assert not pulumi.up(config).ok
    assert pulumi.preview().planned == {"claim": "replace"}

    pulumi.workspace.env["DENOBRIDGE_UNTAINT"] = "other, claim"
    assert pulumi.up(config).check().applied == {"claim": "update"}
    del pulumi.workspace.env["DENOBRIDGE_UNTAINT"]

    assert pulumi.preview().check().planned == {}


@pytest.mark.warns("still waiting for the provider")
def test_create_that_exceeds_its_custom_timeout_is_recorded(project, kubernetes):
    pulumi = project(CLAIM)
    path = pulumi.workspace.expand(f"{CORE}/persistentvolumeclaims/@")
    assert not pulumi.up({"claim": Resource(CLAIM, UNBOUND_CLAIM, {"customTimeouts": {"create": "3s"}})}).ok
    assert kubernetes.call("GET", path, missing_ok=True)

    pulumi.destroy().check()

    assert kubernetes.call("GET", path, missing_ok=True) is None
