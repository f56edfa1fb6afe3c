"""Dependents of a replaced resource are never deleted on a guess, and never forgotten if the server removes them."""

import pytest

from harness.config import Flags, Resource, resource
from harness.faults import Reject
from harness.servers.kubernetes import CORE
from harness.servers.vault import Vault

AUTH_TYPES = ("vault_auth_backend", "vault_approle_auth_backend_role")


def auth_stack(local, backend="${auth.path}", options=None, **role):
    attributes = {"backend": backend, "role_name": "ci"}
    return {
        "auth": resource("vault_auth_backend", path="@", type="approle", local=local),
        "role": Resource("vault_approle_auth_backend_role", attributes, options or {}, **role),
    }


def role_exists(pulumi):
    path = pulumi.workspace.expand("/v1/auth/@/role/ci")
    return pulumi.workspace.session.shared(Vault).call("GET", path, missing_ok=True) is not None


@pytest.mark.parametrize("change", ["none", "alias", "upgrade", "instance"])
def test_lost_dependent_is_recreated_in_the_same_update(project, change):
    pulumi = project(*AUTH_TYPES)
    for step in (0, 1):
        if change == "upgrade":
            pulumi.use_version(f"1.{step}.0")
            pulumi.configure()
        provider = "other" if change == "instance" else None
        stack = auth_stack(bool(step), renames=step if change == "alias" else 0, provider=provider)
        outcome = pulumi.up(stack | ({provider: resource("vault")} if provider else {})).check()

    assert any('"role" may be lost' in message for message in outcome.previewed_messages)
    assert role_exists(pulumi)


def test_lost_dependent_without_a_reference_is_recreated(project):
    pulumi = project(*AUTH_TYPES)
    for local in (False, True):
        pulumi.up(auth_stack(local, backend="@", options={"dependsOn": ["${auth}"]}), preview=False).check()

    assert role_exists(pulumi)


def test_lost_secrets_are_found_by_their_paths(project):
    pulumi = project("vault_mount", "vault_generic_secret")
    secret = {"data_json": '{"a":"1"}'}
    stack = {
        "constant": Resource("vault_generic_secret", secret | {"path": "@/constant"}, {"dependsOn": ["${mount}"]}),
        "child": resource("vault_generic_secret", **secret, path="${mount.path}/child"),
        "grandchild": resource("vault_generic_secret", **secret, path="${child.path}/grandchild"),
    }
    for local in (False, True):
        stack["mount"] = resource("vault_mount", path="@", type="kv", local=local)
        pulumi.up(stack, preview=False, flags=Flags(target=("mount",) if local else ())).check()
    pulumi.deploy(None, "--refresh", "--target=**::child", preview=False).check()
    pulumi.up(stack, preview=False).check()

    found = pulumi.workspace.session.shared(Vault).call("GET", pulumi.workspace.expand("/v1/@?list=true"))
    assert found["data"]["keys"] == ["child", "child/", "constant"]


@pytest.mark.parametrize(
    "interruption",
    [{"flags": Flags(target=("auth",))}, {"flags": Flags(saved_plan=True)}, {"fault": Reject(after_writes=1)}],
    ids=["target", "plan", "failure"],
)
def test_next_update_finds_a_lost_dependent(project, interruption):
    pulumi = project(*AUTH_TYPES)
    pulumi.up(auth_stack(False), preview=False).check()

    outcome = pulumi.up(auth_stack(True), **interruption)

    assert outcome.ok == ("fault" not in interruption)
    assert '"role" may be lost' in outcome.diagnostics
    assert not role_exists(pulumi)

    pulumi.up(auth_stack(True)).check()

    assert role_exists(pulumi)
    assert pulumi.preview().check().planned == {}


def test_saved_plan_recreates_a_dependent_that_was_lost_earlier(project):
    pulumi = project(*AUTH_TYPES)
    pulumi.up(auth_stack(False), preview=False).check()
    pulumi.up(auth_stack(True), preview=False, flags=Flags(target=("auth",))).check()
    pulumi.up(auth_stack(True), flags=Flags(saved_plan=True)).check()

    assert role_exists(pulumi)


def test_constant_that_resembles_an_output_is_not_deleted(project, kubernetes):
    pulumi = project("vault_policy", "kubernetes_config_map_v1")
    metadata = {"name": "@", "annotations": {"policy": "${policy.name}"}}
    uids = []
    for name in ("@", "@-api"):
        policy = Resource("vault_policy", {"name": name, "policy": "# empty"}, {"deleteBeforeReplace": True})
        pulumi.up({"policy": policy, "map": resource("kubernetes_config_map_v1", metadata=[metadata])}).check()
        uids.append(kubernetes.call("GET", pulumi.workspace.expand(f"{CORE}/configmaps/@"))["metadata"]["uid"])

    assert uids[0] == uids[1]


def database_stack(encoding):
    return {
        "database": resource("postgresql_database", name="@", encoding=encoding),
        "file": resource("local_file", filename="${database.encoding}", content="data"),
    }


def test_dependent_is_deleted_first_if_its_whole_input_changes(project):
    pulumi = project("postgresql_database", "local_file")
    pulumi.up(database_stack("UTF8"), preview=False).check()

    assert pulumi.up(database_stack("LATIN1")).check().deleted == ["file", "database"]


@pytest.mark.parametrize("flags", [Flags(exclude=("file",)), Flags(target=("database",))], ids=["exclude", "target"])
def test_skipped_dependent_is_never_deleted(project, flags):
    pulumi = project("postgresql_database", "local_file")
    pulumi.up(database_stack("UTF8"), preview=False).check()

    assert pulumi.up(database_stack("LATIN1"), flags=flags).check().deleted == ["database"]
