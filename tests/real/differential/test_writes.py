"""The check of the servers' logs must report every write that the preview does not announce."""

import pytest

from differential import writes
from differential.execute import Record
from differential.probes.probe import ServerObject
from differential.sequence import Sequence, Step
from harness.config import resource
from harness.outcome import Outcome

CONFIG = {
    "database": resource("postgresql_database", name="@-database"),
    "schema": resource("postgresql_schema", database="${database.name}"),
    "other": resource("postgresql_schema", database="postgres"),
    "role": resource("postgresql_role", name="@-role"),
    "file": resource("local_file", filename="files/@-a"),
}
SEQUENCE = Sequence(0, "test", (Step((), CONFIG), Step((), CONFIG)), {"schema": "database"})
OBJECTS = {(name, "@-a"): ServerObject("@-a", {}, 1) for name in CONFIG}


def replacement(message=""):
    completed = [("database", "delete"), ("database", "create")]
    return Outcome(True, "", {"database": "replace"}, completed, previewed_messages=[message])


def unannounced(record):
    return [name for name, _ in writes.unannounced(SEQUENCE, [Record(replacement(), OBJECTS), record])]


@pytest.mark.parametrize(
    ("write", "message", "expected"),
    [
        ('postgres: DROP DATABASE "@-database"', "", []),
        ('@-database: CREATE SCHEMA "@-schema"', "", ["schema"]),
        ('@-database: CREATE SCHEMA "@-schema"', '"schema" and "role" may be lost', []),
        ('postgres: CREATE SCHEMA "@-schema"', '"schema" may be lost', ["other"]),
        ('postgres: ALTER ROLE "@-role" LOGIN', '"role" may be lost', ["role"]),
        ("postgres: DROP TABLE one", "", ["unknown resource"]),
    ],
)
def test_write_needs_a_step_or_a_lost_dependent(write, message, expected):
    assert unannounced(Record(replacement(message), OBJECTS, writes=(write,))) == expected


def test_rewritten_file_is_a_write():
    rewritten = OBJECTS | {("file", "@-a"): ServerObject("@-a", {}, 2)}

    assert unannounced(Record(replacement(), rewritten)) == ["file"]
    assert unannounced(Record(replacement(), rewritten, drifted=rewritten)) == []


def test_warning_names_dependents_but_not_the_parent():
    message = '"a", "b" and the resources of provider "p" may be lost, with their data, when "parent" is deleted.'

    assert writes.may_be_lost(replacement(message)) == {"a", "b", "p"}
