"""Dependents of a replaced resource are never deleted on a guess, and only written if the preview names them."""

import re

import pytest

from harness.config import Flags, Resource, resource
from harness.faults import Reject
from harness.sandbox import ROOT, tool
from harness.servers.kubernetes import CORE
from harness.servers.vault import Vault

pytestmark = pytest.mark.guard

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
@pytest.mark.warns("may be lost")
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


def vault(pulumi, method, path, *body):
    workspace = pulumi.workspace
    return workspace.session.shared(Vault).call(method, workspace.expand(f"/v1/{path}"), *body)


def test_lost_dependent_without_a_reference_needs_a_refresh(project):
    pulumi = project(*AUTH_TYPES)
    for local in (False, True):
        outcome = pulumi.up(auth_stack(local, backend="@", options={"dependsOn": ["${auth}"]}), preview=False).check()
    assert outcome.applied == {"auth": "replace"}

    pulumi.deploy(None, "--refresh", preview=False).check()
    assert role_exists(pulumi)


@pytest.mark.warns("may be lost", "no longer exists", "a preview might replace it")
def test_indirect_dependent_waits_for_the_next_preview(project):
    pulumi = project("vault_mount", "vault_generic_secret")
    stack = {
        "child": resource("vault_generic_secret", data_json='{"a":"1"}', path="${mount.path}/child"),
        "grandchild": resource("vault_generic_secret", data_json='{"a":"1"}', path="${child.path}/grandchild"),
    }
    for local in (False, True):
        stack["mount"] = resource("vault_mount", path="@", type="kv", local=local)
        outcome = pulumi.up(stack, preview=False).check()
    assert outcome.applied == {"mount": "replace", "child": "replace"}
    assert '"grandchild" no longer exists' in outcome.diagnostics

    outcome = pulumi.up(stack).check()
    assert outcome.planned == outcome.applied == {"grandchild": "replace"}
    assert vault(pulumi, "GET", "@?list=true")["data"]["keys"] == ["child", "child/"]


@pytest.mark.warns("may be lost")
def test_new_output_of_a_lost_dependent_waits_for_the_next_preview(project):
    pulumi = project(*AUTH_TYPES, "vault_policy")
    policy = {"policy": resource("vault_policy", name="@", policy="# ${role.role_id}")}
    pulumi.up(auth_stack(False) | policy, preview=False).check()

    outcome = pulumi.up(auth_stack(True) | policy)
    assert "policy" not in outcome.planned | outcome.applied
    assert not outcome.ok
    assert "run `pulumi up` again" in outcome.diagnostics

    outcome = pulumi.up(auth_stack(True) | policy).check()
    assert outcome.planned == outcome.applied == {"policy": "update"}


@pytest.mark.warns("may be lost")
def test_drift_is_left_alone(project):
    pulumi = project("vault_mount", "vault_policy")
    stack = {
        "named": resource("vault_policy", name="@-named", policy="# ${mount.path}"),
        "similar": Resource("vault_policy", {"name": "@-similar", "policy": "# @"}, {"dependsOn": ["${mount}"]}),
    }
    pulumi.up(stack | {"mount": resource("vault_mount", path="@", type="kv")}, preview=False).check()
    for name in stack:
        vault(pulumi, "PUT", f"sys/policies/acl/@-{name}", {"policy": "# locked"})

    pulumi.up(stack | {"mount": resource("vault_mount", path="@", type="kv", local=True)}).check()

    assert [vault(pulumi, "GET", f"sys/policies/acl/@-{name}")["data"]["policy"] for name in stack] == ["# locked"] * 2
    assert pulumi.preview().check().planned == {}


@pytest.mark.warns("may be lost", "differs from its state")
def test_next_preview_shows_the_repair_of_a_changed_dependent(project):
    pulumi = project("postgresql_role")

    def members():
        return pulumi.workspace.sql("select count(*) from pg_auth_members where roleid = to_regrole('\"@-team\"')")

    def up(limit):
        options = {"replaceOnChanges": ["connectionLimit"]}
        team = Resource("postgresql_role", {"name": "@-team", "connection_limit": limit}, options)
        return pulumi.up({"team": team, "user": resource("postgresql_role", name="@-user", roles=["${team.name}"])})

    up(1).check()
    damaged = up(2).check()
    assert (damaged.applied, members()) == ({"team": "replace"}, "0")
    assert '"user" differs from its state in `roles`' in damaged.diagnostics

    repaired = up(2).check()
    assert (repaired.planned, repaired.applied, members()) == ({"user": "update"}, {"user": "update"}, "1")
    assert pulumi.preview().check().planned == {}


@pytest.mark.warns("may be lost")
def test_preview_leaves_no_record(project):
    pulumi = project(*AUTH_TYPES)
    pulumi.up(auth_stack(False), preview=False).check()
    program = pulumi.workspace.directory / "Pulumi.yaml"
    program.write_text(program.read_text().replace('"local": false', '"local": true'))
    assert pulumi.preview().check().planned == {"auth": "replace"}
    vault(pulumi, "DELETE", "auth/@/role/ci")

    assert pulumi.up(auth_stack(False), preview=False).check().applied == {}


@pytest.mark.parametrize(
    "interruption",
    [{"flags": Flags(target=("auth",))}, {"flags": Flags(saved_plan=True)}, {"fault": Reject(after_writes=1)}],
    ids=["target", "plan", "failure"],
)
@pytest.mark.warns("may be lost", "no longer exists")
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


@pytest.mark.warns("may be lost")
def test_saved_plan_recreates_a_dependent_that_was_lost_earlier(project):
    pulumi = project(*AUTH_TYPES)
    pulumi.up(auth_stack(False), preview=False).check()
    pulumi.up(auth_stack(True), preview=False, flags=Flags(target=("auth",))).check()
    pulumi.up(auth_stack(True), flags=Flags(saved_plan=True)).check()

    assert role_exists(pulumi)


@pytest.mark.warns("may be lost")
def test_saved_plan_recreates_a_dependent_that_its_preview_found_missing(project):
    pulumi = project(*AUTH_TYPES)
    pulumi.up(auth_stack(False), preview=False).check()
    pulumi.workspace.session.shared(Vault).call("DELETE", pulumi.workspace.expand("/v1/auth/@/role/ci"))
    assert not role_exists(pulumi)

    pulumi.up(auth_stack(True), flags=Flags(saved_plan=True)).check()

    assert role_exists(pulumi)


@pytest.mark.warns("may be lost", "no longer exists")
def test_pipeline_of_the_guide_restores_a_lost_dependent(project, session):
    pulumi = project(*AUTH_TYPES)
    pulumi.up(auth_stack(False), preview=False).check()
    pulumi.write_resources(auth_stack(True))

    guide = (ROOT / "docs/guides/ci-and-teams.md").read_text()
    jobs = re.findall(r"^pulumi (.*plan=plan\.json.*)$", guide, re.MULTILINE)

    # Each job runs on a new machine.
    for job in jobs * 2:
        env = pulumi.workspace.env | {"PULUMI_HOME": str(session.mkdir("home"))}
        session.run([tool("bin/pulumi"), *job.split()], cwd=pulumi.workspace.directory, env=env)

    assert len(jobs) == 2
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
@pytest.mark.warns("may be lost")
def test_skipped_dependent_is_never_deleted(project, flags):
    pulumi = project("postgresql_database", "local_file")
    pulumi.up(database_stack("UTF8"), preview=False).check()

    assert pulumi.up(database_stack("LATIN1"), flags=flags).check().deleted == ["database"]
