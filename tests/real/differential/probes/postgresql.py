"""Objects in the PostgreSQL catalog."""

from collections.abc import Iterator
from functools import partial

from differential.probes.probe import Action, Probe, ServerObject
from harness.servers.postgresql import PostgreSQL
from harness.workspace import Workspace

_ROLES = """
    select oid, rolname as name, rolcanlogin, rolinherit, rolcreatedb, rolconnlimit,
        array(select unnest(rolconfig) order by 1) as settings,
        array(select roleid::regrole::text from pg_auth_members where member = pg_roles.oid order by 1) as roles
    from pg_roles where rolname like '@%'"""
_DATABASES = """
    select oid, datname as name, datdba::regrole, encoding, datconnlimit from pg_database where datname like '@%'"""
_SCHEMAS = """
    select oid, current_database() || '.' || nspname as name, nspowner::regrole
    from pg_namespace where nspname like '@%'"""
_MEMBERSHIPS = """select roleid::regrole::text as name from pg_auth_members where member = '"member-@"'::regrole"""
_GRANTS = """
    select relname as name, array_agg(item::text order by item::text) as privileges
    from pg_class, unnest(relacl) item where item::text like '"@%' group by relname"""
_TABLES = 'create schema "tables-@" create table one() create table two() create table three()'


def _read(query: str, workspace: Workspace, database: str = "postgres") -> Iterator[ServerObject]:
    for row in workspace.session.shared(PostgreSQL).rows(workspace.expand(query), database):
        yield ServerObject(row.pop("name"), row, row.pop("oid", None))


def _schemas(workspace: Workspace) -> Iterator[ServerObject]:
    for database in ("postgres", *(item.name for item in _read(_DATABASES, workspace))):
        yield from _read(_SCHEMAS, workspace, database)


def _schema_sql(statement: str) -> Action:
    return lambda workspace, name: workspace.sql(statement.format('"@-schema"'), name.partition(".")[0])


def _sql(statement: str) -> Action:
    return lambda workspace, name: workspace.sql(statement.format(f'"{name}"'))


PROBES = {
    "postgresql_role": Probe(
        partial(_read, _ROLES),
        drift={
            "modified": _sql("alter role {} connection limit 99"),
            "extended": _sql("grant pg_read_all_stats to {}"),
        },
        create=_sql("create role {}"),
    ),
    "postgresql_database": Probe(
        partial(_read, _DATABASES),
        drift={"modified": _sql("alter database {} connection limit 99"), "deleted": _sql("drop database {}")},
        create=_sql("create database {}"),
    ),
    "postgresql_schema": Probe(
        _schemas,
        drift={
            "modified": _schema_sql("alter schema {} owner to pg_monitor"),
            "deleted": _schema_sql("drop schema {}"),
        },
    ),
    "postgresql_grant_role": Probe(
        partial(_read, _MEMBERSHIPS),
        drift={"revoked": _sql('revoke {} from "member-@"')},
        prepare=lambda workspace: workspace.sql('create role "member-@"'),
    ),
    "postgresql_grant": Probe(
        partial(_read, _GRANTS),
        drift={"revoked": _sql('revoke all on "tables-@".{} from "@-reader"')},
        prepare=lambda workspace: workspace.sql(_TABLES),
    ),
}
