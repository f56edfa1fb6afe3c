from harness.config import Resource, resource
from harness.servers.kubernetes import CORE


def test_file_survives_replacement(project):
    pulumi = project("local_file")
    for content in ("old", "new"):
        pulumi.up({"file": resource("local_file", filename="file.txt", content=content)}).check()

        assert (pulumi.workspace.directory / "file.txt").read_text() == content


def test_file_survives_replacement_that_creates_first(project):
    pulumi = project("local_file")
    for content in ("old", "new"):
        file = Resource("local_file", {"filename": "file.txt", "content": content}, {"deleteBeforeReplace": False})
        pulumi.up({"file": file}).check()

        assert (pulumi.workspace.directory / "file.txt").read_text() == content


def test_grant_survives_replacement(project):
    pulumi = project("postgresql_grant")
    sql = pulumi.workspace.sql
    sql("create role @; create schema @ create table one() create table two()")
    grant = {"database": "postgres", "schema": "@", "role": "@", "object_type": "table", "privileges": ["SELECT"]}
    for tables in (["one"], ["one", "two"]):
        pulumi.up({"grant": resource("postgresql_grant", **grant, objects=tables)}).check()

        granted = sql("select table_name from information_schema.table_privileges where grantee = '@' order by 1")
        assert granted.split() == tables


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


def test_dependent_in_another_provider_is_deleted_first_if_its_value_changes(project):
    outcome = replace_parent_of_dependent(project, "encoding")

    assert outcome.planned == outcome.applied == {"parent": "replace", "dependent": "replace"}
    assert outcome.deleted == ["dependent", "parent"]


def test_replacement_can_keep_a_nested_name(project, kubernetes):
    pulumi = project("kubernetes_secret_v1")
    for kind in ("Opaque", "example.test/token"):
        pulumi.up({"secret": resource("kubernetes_secret_v1", metadata=[{"name": "@"}], type=kind)}).check()

        assert kubernetes.call("GET", pulumi.workspace.expand(f"{CORE}/secrets/@"))["type"] == kind
