import pytest

from harness.config import Flags, Resource, resource
from harness.servers.kubernetes import CORE
from harness.servers.vault import Vault


@pytest.mark.guard
def test_file_survives_replacement(project):
    pulumi = project("local_file")
    for content in ("old", "new"):
        pulumi.up({"file": resource("local_file", filename="file.txt", content=content)}).check()

        assert (pulumi.workspace.directory / "file.txt").read_text() == content


@pytest.mark.guard
@pytest.mark.warns("deleting an old object also")
def test_file_survives_replacement_that_keeps_its_id(project):
    pulumi = project("local_file")
    for mode in ("0600", "0400"):
        pulumi.up({"file": resource("local_file", filename="file.txt", content="same", file_permission=mode)}).check()

        assert (pulumi.workspace.directory / "file.txt").stat().st_mode & 0o777 == int(mode, 8)


@pytest.mark.guard
def test_moved_file_is_deleted_although_its_id_stays(project):
    pulumi = project("local_file")
    for name in ("old.txt", "new.txt"):
        pulumi.up({"file": resource("local_file", filename=name, content="same")}).check()

    assert [path.name for path in pulumi.workspace.directory.glob("*.txt")] == ["new.txt"]


@pytest.mark.guard
@pytest.mark.parametrize("change", ["none", "alias", "upgrade"])
@pytest.mark.warns("deleting an old object also")
def test_grant_survives_replacement(project, change):
    pulumi = project("postgresql_grant")
    sql = pulumi.workspace.sql
    sql("create role @; create schema @ create table one() create table two()")
    grant = {"database": "postgres", "schema": "@", "role": "@", "object_type": "table", "privileges": ["SELECT"]}
    for step, tables in enumerate((["one"], ["one", "two"])):
        if change == "upgrade":
            pulumi.use_version(f"1.{step}.0")
            pulumi.configure()
        renames = step if change == "alias" else 0
        pulumi.up({"grant": Resource("postgresql_grant", grant | {"objects": tables}, renames=renames)}).check()

        granted = sql("select table_name from information_schema.table_privileges where grantee = '@' order by 1")
        assert granted.split() == tables


@pytest.mark.guard
def test_memberships_survive_a_shifted_list(project):
    pulumi = project("postgresql_grant_role")
    sql = pulumi.workspace.sql
    sql("create role @; create role @a; create role @b; create role @c")
    for groups in (["@a", "@b", "@c"], ["@b", "@c"], ["@c"]):
        members = [resource("postgresql_grant_role", role="@", grant_role=group) for group in groups]
        pulumi.up({f"member{index}": member for index, member in enumerate(members)}, preview=False).check()

        held = sql("select roleid::regrole::text from pg_auth_members where member = '@'::regrole order by 1")
        assert held.split() == groups


@pytest.mark.guard
@pytest.mark.parametrize("content", ["old", "new"])
def test_file_survives_a_rename_without_an_alias(project, content):
    pulumi = project("local_file")
    pulumi.up({"old": resource("local_file", filename="file.txt", content="old")}, preview=False).check()
    pulumi.up({"new": resource("local_file", filename="file.txt", content=content)}, preview=False).check()

    assert (pulumi.workspace.directory / "file.txt").read_text() == content


@pytest.mark.guard
@pytest.mark.warns("while another resource was deleted")
def test_removal_of_an_overlapping_grant_only_warns(project):
    pulumi = project("postgresql_grant")
    sql = pulumi.workspace.sql
    sql("create role @; create schema @ create table one() create table two()")
    grant = {"database": "postgres", "schema": "@", "role": "@", "object_type": "table", "privileges": ["SELECT"]}
    keep = {"keep": resource("postgresql_grant", **grant, objects=["one"])}
    drop = Resource("postgresql_grant", grant | {"objects": ["one", "two"]}, {"dependsOn": ["${keep}"]})
    pulumi.up(keep | {"drop": drop}, preview=False).check()
    outcome = pulumi.up(keep, preview=False).check()

    assert 'the object of "keep" was modified' in outcome.diagnostics
    assert sql("select table_name from information_schema.table_privileges where grantee = '@'") == ""


@pytest.mark.guard
def test_kept_grant_loses_the_privileges_of_the_removed_one(project):
    pulumi = project("postgresql_grant")
    sql = pulumi.workspace.sql
    sql("create role @; create schema @ create table one()")
    grant = {"database": "postgres", "schema": "@", "role": "@", "object_type": "table", "objects": ["one"]}
    for name, privilege in (("writer", "DELETE"), ("reader", "SELECT")):
        pulumi.up({name: resource("postgresql_grant", **grant, privileges=[privilege])}, preview=False).check()

    assert sql("select privilege_type from information_schema.table_privileges where grantee = '@'") == "SELECT"


@pytest.mark.guard
def test_retained_object_in_the_way_explains_the_recovery(project):
    pulumi = project("postgresql_database")
    for encoding in ("UTF8", "LATIN1"):
        database = Resource("postgresql_database", {"name": "@", "encoding": encoding}, {"retainOnDelete": True})
        outcome = pulumi.up({"database": database}, preview=False)

    assert not outcome.ok
    assert "remove `pendingReplacement`" in outcome.diagnostics


@pytest.mark.warns('the ID of "role" has changed; run `pulumi up --refresh`')
def test_database_is_replaced_while_its_owner_is_renamed(project):
    pulumi = project("postgresql_database", "postgresql_role")
    for owner, encoding in (("@-a", "UTF8"), ("@-b", "LATIN1")):
        database = resource("postgresql_database", name="@", owner="${role.name}", encoding=encoding)
        outcome = pulumi.up({"role": resource("postgresql_role", name=owner), "database": database}).check()

    assert outcome.applied == {"role": "update", "database": "replace"}


def replace_parent_of_dependent(project, used_attribute):
    pulumi = project("postgresql_database", "random_pet")
    dependent = resource("random_pet", keepers={"parent": f"${{parent.{used_attribute}}}"})
    for encoding in ("UTF8", "LATIN1"):
        parent = resource("postgresql_database", name="@", encoding=encoding)
        outcome = pulumi.up({"parent": parent, "dependent": dependent}).check()
    return outcome


@pytest.mark.guard
def test_dependent_in_another_provider_is_kept_if_its_value_is_unchanged(project):
    outcome = replace_parent_of_dependent(project, "name")

    assert outcome.planned == outcome.applied == {"parent": "replace"}


@pytest.mark.guard
def test_dependent_in_another_provider_is_replaced_if_its_value_changes(project):
    outcome = replace_parent_of_dependent(project, "encoding")

    assert outcome.planned == outcome.applied == {"parent": "replace", "dependent": "replace"}


def test_replacement_can_keep_a_nested_name(project, kubernetes):
    pulumi = project("kubernetes_secret_v1")
    for kind in ("Opaque", "example.test/token"):
        pulumi.up({"secret": resource("kubernetes_secret_v1", metadata=[{"name": "@"}], type=kind)}).check()

        assert kubernetes.call("GET", pulumi.workspace.expand(f"{CORE}/secrets/@"))["type"] == kind


@pytest.mark.guard
def test_revoked_membership_stays_revoked(project):
    pulumi = project("postgresql_role", "postgresql_grant_role")
    sql = pulumi.workspace.sql
    sql("create role @admins")
    member = {"member": resource("postgresql_grant_role", role="${role.name}", grant_role="@admins")}
    for limit, members in ((1, member), (2, {})):
        role = Resource("postgresql_role", {"name": "@", "connection_limit": limit}, {"ignoreChanges": ["roles"]})
        pulumi.up({"role": role} | members, preview=False).check()
        pulumi.refresh().check()

    assert sql("select count(*) from pg_auth_members where member = '@'::regrole") == "0"


@pytest.mark.guard
def test_forced_replacement_of_the_same_key_fails(project, session):
    pulumi = project("vault_transit_secret_backend_key")
    vault = session.shared(Vault)
    mount = pulumi.workspace.prefix
    vault.call("POST", f"/v1/sys/mounts/{mount}", {"type": "transit"})

    def up(*replace, **options):
        attributes = {"backend": "@", "name": "key", "deletion_allowed": True}
        key = Resource("vault_transit_secret_backend_key", attributes, options)
        return pulumi.up({"key": key}, preview=False, flags=Flags(replace=replace))

    def signature():
        return vault.call("POST", f"/v1/{mount}/hmac/key", {"input": "aGk="})["data"]["hmac"]

    up().check()
    original = signature()

    outcome = up("key")
    assert not outcome.ok
    assert "`deleteBeforeReplace: true`" in outcome.diagnostics
    assert signature() == original

    up("key", deleteBeforeReplace=True).check()
    assert signature() != original


@pytest.mark.guard
@pytest.mark.parametrize("description", ["old", "new"])
def test_attribute_that_an_upgrade_adds_replaces_nothing(project, description):
    pulumi = project("vault_aws_secret_backend")
    pulumi.up({"cloud": resource("vault_aws_secret_backend", path="@", description="old")}, preview=False).check()
    pulumi.clear_attributes("vault_aws_secret_backend", ["external_entropy_access", "local", "max_retries"])

    outcome = pulumi.up({"cloud": resource("vault_aws_secret_backend", path="@", description=description)}).check()

    assert outcome.planned == outcome.applied == ({} if description == "old" else {"cloud": "update"})


def test_unreachable_server_does_not_block_a_deletion(project, session):
    pulumi = project("vault_policy")
    workspace = pulumi.workspace
    vault = session.shared(Vault)
    token = workspace.expand("@-token")
    vault.call("POST", "/v1/auth/token/create", {"id": token})
    policy = {"name": "@", "policy": "# empty"}
    other = {"other": resource("vault", token=token), "twin": Resource("vault_policy", policy, provider="other")}
    pulumi.up(other | {"policy": Resource("vault_policy", policy)}, preview=False).check()

    workspace.expired_credentials = (token,)

    assert pulumi.up(other, preview=False).check().applied == {"policy": "delete"}
