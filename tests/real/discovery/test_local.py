"""Imports with providers that need no server."""

import sqlite3
from contextlib import closing

import pytest

from discovery.importer import Importer
from harness.sandbox import ROOT, denobridge_binary, free_port
from scripts.host import write_package


@pytest.mark.guard
def test_secret_ids_are_not_printed(tools_for):
    tools = tools_for("random_password")
    tools.write("ids.txt", "random_password Hidden1Value\nrandom_password Hidden2Value\n")
    importer = Importer(tools, "random")
    for flags in ([], ["--json"]):
        assert importer.run("--ids=ids.txt", *flags, succeeds=False).count("its import ID contains a secret") == 2
    assert "Hidden" not in tools.transcript


def test_ids_file_with_any_line_ends(tools_for):
    tools = tools_for("random_id")
    importer = Importer(tools, "random")

    tools.write("ids.txt", "# Sites\rrandom_id p-9hUg\r\nrandom_id q-9hUg\rrandom_id r-9hUg\n")
    assert "3 to import" in importer.run("--ids=ids.txt")

    tools.write("ids.txt", "# Sites\n")
    assert "ids.txt lists no objects" in importer.run("--ids=ids.txt", succeeds=False)


@pytest.mark.guard
def test_url_credentials_are_not_printed(tools_for):
    tools = tools_for()
    source = f"git::https://user:Hidden1Value@localhost:{free_port()}/scripts.git"

    result = tools.run_read_only("import", source, "--tool=terraform", "--dir=project", succeeds=False)

    assert "Loading the provider git::https://" in result.stderr
    assert "Hidden" not in tools.transcript


@pytest.mark.slow
def test_rust_provider_runs_in_the_project(tools_for):
    tools = tools_for()
    tools.offer("example.com/demo/sqlite", ROOT / "target/debug/terraform-provider-sqlite")
    with closing(sqlite3.connect(tools.root / "app.db")) as database:
        database.executescript(
            "CREATE TABLE users (id INTEGER PRIMARY KEY, name TEXT); INSERT INTO users VALUES (1, 'a')"
        )
    importer = Importer(tools, "example.com/demo/sqlite")
    assert "pass --setting file=VALUE" in importer.run(succeeds=False)
    assert "1 to import" in importer.write("--setting=file=../app.db", "--type=sqlite_row", "--list-arg=*.table=users")
    assert importer.changes() == {}


def test_refuses_import_block_with_unknown_target(tools_for):
    tools = tools_for("random_id")
    block = 'import {\nto = random_id.old[trim("a]", "]")]\nid = "p-9hUg"\n}\n'
    tools.write("project/main.tf", 'resource "random_id" "old" {\nfor_each = { a = 1 }\nbyte_length = 4\n}\n' + block)
    tools.terraform("project", "init")
    tools.write("ids.txt", "random_id p-9hUg\n")
    output = Importer(tools, "random").run("--ids=ids.txt", succeeds=False)
    assert "failed to parse `to = random_id.old[" in output


def test_flag_errors_state_the_expected_format(tools_for):
    importer = Importer(tools_for("random_id"), "random")
    for flag, expected in [
        ("--setting=Hidden", "--setting must have the format SETTING=VALUE"),
        ("--list-arg=Hidden", "TYPE.ARGUMENT=VALUE"),
        ("--parent=Hidden", "TYPE.ARGUMENT=TYPE.ATTRIBUTE"),
    ]:
        output = importer.run(flag, succeeds=False)
        assert expected in output
        assert "Hidden" not in output


def test_zero_parallelism_is_a_usage_error(tools_for):
    tools = tools_for("random_id")
    result = tools.run(denobridge_binary(), *Importer(tools, "random").command, "--parallel=0", succeeds=False)
    assert result.returncode == 2
    assert "invalid value '0' for '--parallel" in result.stderr
    assert "0 is not in 1.." in result.stderr


@pytest.mark.slow
@pytest.mark.parametrize(("target", "step"), [("yaml", "package add"), ("yaml", "stack init"), ("terraform", "init")])
def test_failed_import_finishes_when_repeated(tools_for, target, step):
    tools = tools_for("random_id")
    tools.write("ids.txt", "random_id.site p-9hUg\n")
    importer = Importer(tools, "registry.terraform.io/hashicorp/random", target)
    program = "pulumi" if importer.is_pulumi else target

    tools.stand_in(program, f'case "$*" in "{step}"*) exit 1;; esac\nexec "$real" "$@"')
    assert "failed" in importer.run("--ids=ids.txt", "--write", succeeds=False)

    tools.stand_in(program, 'exec "$real" "$@"')
    assert "1 to import" in importer.run("--ids=ids.txt", "--write")
    assert importer.changes() == {}


NAMED_SCRIPT = """
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";

const names = ["Zoe\\u0308", "Chlo\\u00eb"];

export default resource(z.object({ name: z.string() })).options({ id: "{name}" }).methods({
  create() {},
  read: ({ key }) => names.includes(key.name) ? { props: key } : { exists: false },
  delete() {},
  list: () => ({ objects: names.map((name) => ({ key: { name } })) }),
});
"""


def test_decomposed_name_reports_normalization(tools_for):
    tools = tools_for()
    write_package(tools.workspace, tools.root / "people")
    tools.write("people/person.ts", NAMED_SCRIPT)
    tools.write("people/denobridge.json", '{ "edition": 3 }')
    tools.write("ids.txt", "people_person Zoe\u0308\npeople_person Chlo\u00eb\npeople_person 名前\n")

    importer = Importer(tools, "./people")
    listed = importer.run()
    specified = importer.run("--ids=ids.txt")

    for output in (listed, specified):
        assert "1 to import" in output
        assert output.count("Unicode NFC") == 1, output
    assert specified.count("the provider finds no such object") == 2
