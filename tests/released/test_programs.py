"""Programs written against a release keep working."""

import gzip
import json
import shutil

import pytest
from facts import breaking_changes
from interfaces import INTERFACES
from sandbox import ORDER, REPOSITORY
from typescript_types import gained_members

COMPATIBLE_CHANGES = {
    # The new bound accepts every type that the released one did.
    "E: 'static + Error + Send + Sync> From<E>": "E: Into<Box<dyn Error + Send + Sync>>> From<E>",
    # Programs could not name this type.
    "ScriptParameter::denobridge: Kept": "ScriptParameter::denobridge: StoredMetadata",
}

# The other interfaces are read from the scripts of the release under test.
SAME_FOR_EVERY_RELEASE = {"rust", "typescript", "protocols", "flags", "variables"}


@pytest.fixture(scope="module")
def current_facts():
    """Lists an interface of the working tree."""
    cache = {}

    def facts(box, name):
        key = name if name in SAME_FOR_EVERY_RELEASE else (name, box.release)
        if key not in cache:
            cache[key] = set(INTERFACES[name](box))

        return cache[key]

    return facts


@pytest.mark.parametrize("name", INTERFACES)
def test_interface_has_no_breaking_changes(box, current_facts, name):
    released = set(gzip.decompress((box.release / f"{name}.txt.gz").read_bytes()).decode().splitlines())
    assert released
    for old, new in COMPATIBLE_CHANGES.items():
        released = {fact.replace(old, new) for fact in released}
    changes = breaking_changes(released, current_facts(box, name))
    assert not changes, "\n".join(changes)


# A release requires no more than its predecessor did, so the latest ones cover the earlier ones.
@pytest.mark.parametrize("box", ORDER[-2:], indirect=True)
def test_typescript_types_gain_no_required_member(box):
    assert gained_members(box, box.root / "script-sdk", REPOSITORY / "script-sdk") == set()


def test_typescript_programs_work_with_the_current_library(box):
    library = box.root / "script-sdk"
    released = library.rename(box.root / "released-sdk")
    shutil.copytree(REPOSITORY / "script-sdk", library, ignore=shutil.ignore_patterns("tests"))
    shutil.copytree(released / "tests", library / "tests")

    files = list(library.glob("tests/**/*.ts"))
    public = [str(file) for file in files if '"../src/' not in file.read_text()]

    # Private modules may move, so the tests' helpers take them from their own release.
    for file in files:
        file.write_text(file.read_text().replace("../src/", "../../released-sdk/src/"))

    # The library's tests assert on messages, which may change, so they are only type-checked.
    box.run("deno check", *public, cwd="script-sdk")

    box.run("deno check", cwd="examples")
    output = box.run("deno test --no-check --allow-net=127.0.0.1 --allow-read --allow-write", cwd="examples")
    assert " 0 failed" in output


NOTE_SCRIPT = """\
import { rm, writeFile } from "node:fs/promises";
import { resource } from "@denobridge/script-sdk";
import { z } from "npm:zod@4";

export default resource(z.object({ path: z.string() })).methods({
  create: ({ props }) => writeFile(props.path, `${Deno.pid} ${import.meta.resolve("@denobridge/script-sdk")}`),
  delete: ({ props }) => rm(props.path),
});
"""

NOTES_CONFIG = """\
terraform {
  required_providers {
    site = { source = "denobridge.invalid/local/site" }
  }
}

provider "site" {
  permissions = { allow = ["read", "write"] }
}

resource "site_note" "one" { path = "one.txt" }
resource "site_memo" "two" { path = "two.txt" }
"""


@pytest.mark.parametrize("box", ORDER[-1:], indirect=True)
def test_committed_library_runs_in_a_shared_process(box):
    package = box.work / "site"
    shutil.copytree(box.library, package / "denobridge-sdk", ignore=shutil.ignore_patterns("tests", "deno.*"))
    manifest = {"edition": 3, "process": "shared", "permissions": {"*": ["read", "write"]}}
    (package / "denobridge.json").write_text(json.dumps(manifest))
    (package / "deno.json").write_text(json.dumps({"imports": {"@denobridge/script-sdk": "./denobridge-sdk/mod.ts"}}))
    for name in ("note.ts", "memo.ts"):
        (package / name).write_text(NOTE_SCRIPT)
    (box.work / "main.tf").write_text(NOTES_CONFIG)

    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("denobridge dev ./site --only terraform")
    box.run("terraform init")
    box.run("terraform apply -auto-approve")

    assert box.read("one.txt") == box.read("two.txt")
    assert box.read("one.txt").endswith("/site/denobridge-sdk/mod.ts")

    box.run("terraform plan -detailed-exitcode")
    box.run("terraform destroy -auto-approve")
    assert not (box.work / "one.txt").exists()
