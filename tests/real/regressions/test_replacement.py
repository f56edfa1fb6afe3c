import pytest

from harness.config import Resource, resource
from harness.servers.kubernetes import CORE


def test_file_survives_replacement(project):
    pulumi = project("local_file")
    for content in ("old", "new"):
        pulumi.up({"file": resource("local_file", filename="file.txt", content=content)}).check()

        assert (pulumi.workspace.directory / "file.txt").read_text() == content


def test_file_survives_replacement_that_keeps_its_id(project):
    pulumi = project("local_file")
    for mode in ("0600", "0400"):
        pulumi.up({"file": resource("local_file", filename="file.txt", content="same", file_permission=mode)}).check()

        assert (pulumi.workspace.directory / "file.txt").stat().st_mode & 0o777 == int(mode, 8)


def test_moved_file_is_deleted_although_its_id_stays(project):
    pulumi = project("local_file")
    for name in ("old.txt", "new.txt"):
        pulumi.up({"file": resource("local_file", filename=name, content="same")}).check()

    assert [path.name for path in pulumi.workspace.directory.glob("*.txt")] == ["new.txt"]


@pytest.mark.parametrize("change", ["none", "alias", "upgrade"])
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


def test_memberships_survive_a_shifted_list(project):
    pulumi = project("postgresql_grant_role")
    sql = pulumi.workspace.sql
    sql("create role @; create role @a; create role @b; create role @c")
    for groups in (["@a", "@b", "@c"], ["@b", "@c"], ["@c"]):
        members = [resource("postgresql_grant_role", role="@", grant_role=group) for group in groups]
        pulumi.up({f"member{index}": member for index, member in enumerate(members)}, preview=False).check()

        held = sql("select roleid::regrole::text from pg_auth_members where member = '@'::regrole order by 1")
        assert held.split() == groups


@pytest.mark.parametrize("second_type", ["local_file", "local_sensitive_file"])
def test_file_survives_a_rename_without_an_alias(project, second_type):
    pulumi = project("local_file", second_type)
    content = "new" if second_type == "local_file" else "old"
    pulumi.up({"old": resource("local_file", filename="file.txt", content="old")}, preview=False).check()
    pulumi.up({"new": resource(second_type, filename="file.txt", content=content)}, preview=False).check()

    assert (pulumi.workspace.directory / "file.txt").read_text() == content


def test_unchanged_grant_survives_the_removal_of_an_overlapping_one(project):
    pulumi = project("postgresql_grant")
    sql = pulumi.workspace.sql
    sql("create role @; create schema @ create table one() create table two()")
    grant = {"database": "postgres", "schema": "@", "role": "@", "object_type": "table", "privileges": ["SELECT"]}
    keep = {"keep": resource("postgresql_grant", **grant, objects=["one"])}
    drop = Resource("postgresql_grant", grant | {"objects": ["one", "two"]}, {"dependsOn": ["${keep}"]})
    pulumi.up(keep | {"drop": drop}, preview=False).check()
    pulumi.up(keep, preview=False).check()

    assert sql("select table_name from information_schema.table_privileges where grantee = '@'") == "one"


def test_kept_grant_loses_the_privileges_of_the_removed_one(project):
    pulumi = project("postgresql_grant")
    sql = pulumi.workspace.sql
    sql("create role @; create schema @ create table one()")
    grant = {"database": "postgres", "schema": "@", "role": "@", "object_type": "table", "objects": ["one"]}
    for name, privilege in (("writer", "DELETE"), ("reader", "SELECT")):
        pulumi.up({name: resource("postgresql_grant", **grant, privileges=[privilege])}, preview=False).check()

    assert sql("select privilege_type from information_schema.table_privileges where grantee = '@'") == "SELECT"


def test_retained_object_in_the_way_explains_the_recovery(project):
    pulumi = project("postgresql_database")
    for encoding in ("UTF8", "LATIN1"):
        database = Resource("postgresql_database", {"name": "@", "encoding": encoding}, {"retainOnDelete": True})
        outcome = pulumi.up({"database": database}, preview=False)

    assert not outcome.ok
    assert "remove `pendingReplacement`" in outcome.diagnostics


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


def test_dependent_in_another_provider_is_kept_if_its_value_is_unchanged(project):
    outcome = replace_parent_of_dependent(project, "name")

    assert outcome.planned == outcome.applied == {"parent": "replace"}


def test_dependent_in_another_provider_is_replaced_if_its_value_changes(project):
    outcome = replace_parent_of_dependent(project, "encoding")

    assert outcome.planned == outcome.applied == {"parent": "replace", "dependent": "replace"}


def test_replacement_can_keep_a_nested_name(project, kubernetes):
    pulumi = project("kubernetes_secret_v1")
    for kind in ("Opaque", "example.test/token"):
        pulumi.up({"secret": resource("kubernetes_secret_v1", metadata=[{"name": "@"}], type=kind)}).check()

        assert kubernetes.call("GET", pulumi.workspace.expand(f"{CORE}/secrets/@"))["type"] == kind
