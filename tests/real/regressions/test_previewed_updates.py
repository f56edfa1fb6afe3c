"""An update in place does only what its preview showed, and leaves the changes that were made outside Pulumi."""

import json
from unittest import mock

import pytest

from harness.config import Resource, resource
from harness.faults import Gate, Reject
from harness.servers.kubernetes import CORE, Kubernetes
from harness.servers.moto import Moto
from harness.servers.vault import Vault

MEMBERSHIP = "select pg_has_role('@', '@_billing', 'member')"
LIMIT = "select rolconnlimit from pg_roles where rolname = '@'"
KEPT = "differs from the program"


def role(limit, roles=None, **options):
    arguments = {"name": "@", "login": True, "connection_limit": limit} | ({"roles": roles} if roles else {})
    return {"role": Resource("postgresql_role", arguments, options)}


@pytest.fixture
def drifted(project):
    """A role that has become a member of another outside Pulumi."""
    pulumi = project("postgresql_role")
    pulumi.up(role(5), preview=False).check()
    pulumi.workspace.sql("create role @_billing; grant @_billing to @")
    return pulumi


@pytest.mark.guard
@pytest.mark.warns(KEPT)
def test_update_keeps_drift(drifted):
    assert drifted.up(role(5)).check().applied == {}

    for limit, preview in [(10, True), (20, False)]:
        assert f"{KEPT} in `roles`." in drifted.up(role(limit), preview=preview).check().diagnostics
        assert (drifted.workspace.sql(MEMBERSHIP), drifted.workspace.sql(LIMIT)) == ("t", str(limit))
    assert drifted.preview().check().planned == {}

    assert KEPT not in drifted.up(role(30, ignoreChanges=["roles"])).check().diagnostics
    assert (drifted.workspace.sql(MEMBERSHIP), drifted.workspace.sql(LIMIT)) == ("t", "30")


@pytest.mark.guard
def test_update_stops_before_overwriting_a_set(drifted):
    drifted.workspace.sql("create role @_audit; create role @_support")

    for preview in (True, False):
        stopped = drifted.up(role(10, ["@_audit"]), preview=preview)
        assert not stopped.ok
        assert "outside Pulumi, in `roles`" in stopped.diagnostics
        assert "list it in `ignoreChanges`" in stopped.diagnostics
    assert (drifted.workspace.sql(MEMBERSHIP), drifted.workspace.sql(LIMIT)) == ("t", "5")

    drifted.up(role(10, ["@_audit", "@_billing"])).check()
    drifted.workspace.sql("grant @_support to @")

    for roles in (["@_billing"], None):
        assert "outside Pulumi, in `roles`" in drifted.up(role(10, roles), preview=False).diagnostics
    assert drifted.workspace.sql("select pg_has_role('@', '@_support', 'member')") == "t"


@pytest.mark.guard
@pytest.mark.warns(KEPT, "has outdated values")
def test_only_configured_drift_is_repaired(project, session):
    pulumi = project("kubernetes_config_map_v1")
    kubernetes = session.shared(Kubernetes)
    path = pulumi.workspace.expand(f"{CORE}/configmaps/@")

    def up(level, fault=None, preview=False):
        data = {"level": level, "replicas": "3"}
        settings = resource("kubernetes_config_map_v1", metadata=[{"name": "@"}], data=data)
        return pulumi.up({"settings": settings}, fault, preview=preview)

    def stored():
        found = kubernetes.call("GET", path)
        return [found["data"]["level"], found["data"]["replicas"], found["metadata"].get("annotations")]

    up("info").check()
    kubernetes.call("PATCH", path, {"metadata": {"annotations": {"seen": "1"}}, "data": {"replicas": "5"}})

    assert "resets `data.replicas`." in up("debug").check().diagnostics
    assert stored() == ["debug", "5", {"seen": "1"}]

    assert up("debug", preview=True).check().planned == {"settings": "update"}
    assert stored() == ["debug", "3", {"seen": "1"}]

    # The retry of a failure starts from a read.
    assert not up("trace", Reject()).ok
    up("trace").check()
    assert stored() == ["trace", "3", {"seen": "1"}]
    assert pulumi.preview().check().planned == {}


@pytest.mark.parametrize("way_out", ["refresh", "go-bridge"])
def test_drift_is_undone_on_request(drifted, way_out):
    drifted.write_resources(role(10))
    if way_out == "go-bridge":
        drifted.workspace.env["DENOBRIDGE_REPLACEMENT_ORDER"] = way_out

    drifted.deploy(None, f"--refresh={way_out == 'refresh'}", preview=False).check()

    assert (drifted.workspace.sql(MEMBERSHIP), drifted.workspace.sql(LIMIT)) == ("f", "10")


def test_drift_in_the_edited_property_passes(project):
    pulumi = project("postgresql_role")
    pulumi.up(role(5), preview=False).check()
    pulumi.workspace.sql("alter role @ connection limit 7")

    assert pulumi.up(role(10)).check().applied == {"role": "update"}


@pytest.mark.guard
def test_update_of_a_missing_object_keeps_its_state(project):
    pulumi = project("postgresql_role")
    pulumi.up(role(5), preview=False).check()
    pulumi.workspace.sql("drop role @")

    stopped = pulumi.up(role(10))

    assert "no longer exists" in stopped.diagnostics
    assert not stopped.ok and "::role" in pulumi.export()
    assert pulumi.deploy(None, "--refresh").check().applied == {"role": "create"}


@pytest.mark.guard
@pytest.mark.warns("has outdated values")
@pytest.mark.parametrize("refreshes", [False, True])
def test_revert_restores_an_unreadable_secret(project, session, refreshes):
    pulumi = project("vault_kv_secret_v2")
    path = pulumi.workspace.expand("/v1/secret/data/@")

    def stored():
        return session.shared(Vault).call("GET", path)["data"]["data"]["password"]

    def up(password, note):
        content = {"data_json": json.dumps({"password": password}), "custom_metadata": [{"data": {"note": note}}]}
        return pulumi.up({"login": resource("vault_kv_secret_v2", mount="secret", name="@", **content)}, preview=False)

    up("first", "short").check()
    # Vault stores the data, and then rejects the long note.
    assert not up("second", "x" * 600).ok
    assert stored() == "second"
    if refreshes:
        pulumi.refresh().check()

    assert up("first", "short").check().applied == {"login": "update"}
    assert stored() == "first"
    assert pulumi.preview().check().planned == {}


@pytest.mark.guard
def test_misspelled_ignored_path_fails(project):
    pulumi = project("postgresql_role")
    pulumi.up(role(5), preview=False).check()

    stopped = pulumi.up(role(10, ignoreChanges=["connection_limit"]))

    assert not stopped.ok
    assert "write `connectionLimit`" in stopped.diagnostics
    assert pulumi.up(role(10, ignoreChanges=["connectionLimit"])).check().applied == {}


@pytest.mark.warns("above 2\\^53")
def test_large_number_warns_once(project):
    pulumi = project("random_integer")
    numbers = {
        name: resource("random_integer", min=value, max=value) for name, value in [("exact", 2**52), ("large", 2**54)]
    }

    assert pulumi.up(numbers, preview=False).check().diagnostics.count("`min` has a whole number above") == 1
    assert "above" not in pulumi.preview().check().diagnostics


@pytest.mark.guard
def test_retry_keeps_its_removals(project, session):
    vault = session.shared(Vault)
    pulumi = project("vault_identity_group_policies")
    group = vault.call("POST", "/v1/identity/group", {"name": pulumi.workspace.expand("@")})["data"]["id"]

    def grant(*policies):
        arguments = {"group_id": group, "exclusive": False, "policies": list(policies)}
        return {"grant": resource("vault_identity_group_policies", **arguments)}

    pulumi.up(grant("reader", "admin"), preview=False).check()
    assert not pulumi.up(grant("reader"), Reject(), preview=False).ok

    pulumi.up(grant("reader"), preview=False).check()

    assert vault.call("GET", f"/v1/identity/group/id/{group}")["data"]["policies"] == ["reader"]


@pytest.mark.slow
@pytest.mark.warns("removed from `defaultTags`", "has outdated values", KEPT)
def test_former_default_tags_are_not_drift(project, session):
    pulumi = project("aws_cloudwatch_log_group")
    workspace = pulumi.workspace
    settings = workspace.providers["aws"]

    def up(days, **tags):
        workspace.providers["aws"] = settings | {"default_tags": [{"tags": tags}]}
        pulumi.configure()
        logs = resource("aws_cloudwatch_log_group", name="@", retention_in_days=days, tags={"use": "audit"})
        return pulumi.up({"logs": logs}, preview=False)

    up(1, team="platform", budget="42").check()
    assert up(3, team="core").check().applied == {"logs": "update"}

    session.shared(Moto).aws("logs", "tag_log_group", logGroupName=workspace.prefix, tags={"owner": "ops"})
    assert f"{KEPT} in `tags.owner`." in up(5, team="core").check().diagnostics
    assert up(5, team="core").check().applied == {}

    tags = session.shared(Moto).aws("logs", "list_tags_log_group", logGroupName=workspace.prefix)["tags"]
    assert tags == {"team": "core", "use": "audit", "owner": "ops"}


@pytest.mark.guard
@pytest.mark.warns("removed from `defaultTags`", "has outdated values")
def test_update_keeps_a_default_tag_that_is_now_ignored(project, session):
    pulumi = project("aws_cloudwatch_log_group")
    workspace = pulumi.workspace
    settings = workspace.providers["aws"]

    def up(days, tags, ignored, *flags):
        workspace.providers["aws"] = settings | {"default_tags": [{"tags": tags}], "ignore_tags": [{"keys": ignored}]}
        pulumi.configure()
        pulumi.write_resources({"logs": resource("aws_cloudwatch_log_group", name="@", retention_in_days=days)})
        pulumi.deploy(None, *flags, preview=False).check()
        return session.shared(Moto).aws("logs", "list_tags_log_group", logGroupName=workspace.prefix)["tags"]

    up(1, {"team": "core", "budget": "42", "owner": "ops", "old": "x"}, ["other"])
    assert up(1, {"team": "core", "owner": "ops", "old": "x"}, ["budget"]).keys() == {"team", "budget", "owner", "old"}
    assert up(3, {"team": "core"}, ["budget", "owner"], "--refresh").keys() == {"team", "budget", "owner"}

    session.shared(Moto).aws("logs", "tag_log_group", logGroupName=workspace.prefix, tags={"cost": "7"})
    assert up(3, {"team": "core"}, ["budget", "owner", "cost"], "--refresh")["cost"] == "7"
    assert up(3, {"team": "data"}, ["budget", "cost"], "--refresh")["team"] == "data"


@pytest.mark.slow
def test_only_the_preview_of_an_update_reads(project, monkeypatch):
    pulumi = project("vault_policy")
    policies = [f'path "{path}" {{ capabilities = ["read"] }}' for path in "ab"]
    pulumi.up({"reader": resource("vault_policy", name="@", policy=policies[0])}, preview=False).check()

    admit = mock.Mock(return_value=True)
    monkeypatch.setattr(Gate, "admit", admit)

    for policy, reads in zip(policies, [False, True], strict=True):
        pulumi.write_resources({"reader": resource("vault_policy", name="@", policy=policy)})
        pulumi.run("preview")
        assert admit.called == reads
