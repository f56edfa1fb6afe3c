"""After any edit of the scripts, the server's objects equal the state's, or the run stops before it changes one.

Each seed is one resource type. `REFACTORING_SEEDS=100-139` or `REFACTORING_SEEDS=7` selects other seeds.
"""

import json
import os
import re
from dataclasses import dataclass, field
from itertools import cycle, pairwise
from random import Random

import pytest

from harness.printed_warnings import take_unexpected
from harness.sandbox import tool
from scripts.conftest import HOSTS
from scripts.host import Instance
from scripts.pulumi_host import PulumiHost

SEEDS_PER_PACKAGE = 7
STOPPED = "A changed prop may orphan the object"
RENAMES = "DENOBRIDGE_RENAMED_PROPS"

# The stack keeps its old SDK until an update finishes, and Terraform cannot display a state that it failed to upgrade.
pytestmark = pytest.mark.warns("since its SDK was generated", "^Failed to decode resource from state")

SCRIPT = """\
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";
const path = (id, props) => `STORE/${props?.LOCATOR}.${id}`;
const exists = (file) => Deno.stat(file).then(() => true, () => false);
const read = async ({ id, props }) => await exists(path(id, props)) ? { props } : { exists: false };
export default resource(z.object({ PROPS })OUTPUTS).options(OPTIONS).methods({
  async create({ props }) {
    const id = crypto.randomUUID();
    await Deno.writeTextFile(path(id, props), "");
    return { id };
  },
  update() {},
  delete: ({ id, props }) => Deno.remove(path(id, props)).catch(() => {}),
  METHODS
});
"""


@dataclass
class Script:
    """A resource that needs one prop, the locator, to find its object."""

    file: str
    type: str
    presence: str = ""
    is_nested: bool = False
    reads: bool = True
    locator: str = "team"
    output: str = ""
    depth: int = 0
    version: int = 0
    extras: list[str] = field(default_factory=lambda: ["note"])
    keywords: dict = field(default_factory=lambda: {"x-replaces": True})
    former_types: list[str] = field(default_factory=list)

    def add(self):
        self.extras.append("".join(self.extras) + "more")

    def remove(self):
        self.extras = self.extras[1:]

    def rename(self):
        self.locator += "Name"

    def declare(self):
        self.keywords.setdefault("x-renamed-from", []).append(self.locator.removesuffix("Name"))

    def declare_rename(self):
        self.rename()
        self.declare()

    def retype(self):
        self.depth += 1

    def raise_version(self):
        self.version += 1

    def migrate(self):
        self.retype()
        self.raise_version()

    def rename_file(self):
        self.file += "x"

    def rename_type(self):
        self.rename_file()
        self.former_types.append(self.type)
        self.type += "x"

    def _wrap(self, expression):
        return "[" * self.depth + expression + "]" * self.depth

    def source(self, store):
        presence = self.presence.replace("VALUE", self._wrap('"main"'))
        locator = f"{self.locator}: z.string(){'.array()' * self.depth}{presence}.meta({json.dumps(self.keywords)})"
        props = [f"owner: z.object({{ {locator} }})" if self.is_nested else locator, "unset: z.string().optional()"]
        path = f"owner.{self.locator}" if self.is_nested else self.locator
        converted = self._wrap(f"String(a.{path})")
        migration = f"migrateState: ({{ attributes: a }}) => (a.{path} = {converted}, {{ attributes: a }}),"

        parts = {
            "STORE": str(store),
            "LOCATOR": path,
            "OUTPUTS": self.output and f", z.object({{ {self.output}: z.string().optional() }})",
            "PROPS": ", ".join(props + [f"{name}: z.string()" for name in self.extras]),
            "OPTIONS": json.dumps({"name": self.type, "renamedFrom": self.former_types, "stateVersion": self.version}),
            "METHODS": (migration if self.version else "") + ("read," if self.reads else ""),
        }
        return re.sub("|".join(parts), lambda match: parts[match[0]], SCRIPT)

    def instance(self):
        locator = {self.locator: json.loads(self._wrap('"web"'))}
        return Instance(
            self.type, ({"owner": locator} if self.is_nested else locator) | dict.fromkeys(self.extras, "a")
        )


QUIET_EDITS = [Script.add, Script.remove, Script.declare_rename, Script.migrate, Script.rename_file, Script.rename_type]
# Each edit that loses the locator, with its repair.
RISKY_EDITS = [(Script.rename, Script.declare), (Script.retype, Script.raise_version)]


class Project:
    def __init__(self, host, scripts):
        self.host = host
        self.scripts = scripts
        self.store = host.workspace.session.mkdir("store")
        self.releases = 0

    def release(self):
        """Install the current scripts, and return the program for them."""
        self.releases += 1
        manifest = {"name": "team", "version": f"1.{self.releases}.0", "permissions": {"*": ["read", "write"]}}
        (self.host.package / "denobridge.json").write_text(json.dumps(manifest))
        for file in self.host.package.glob("*.ts"):
            file.unlink()

        moves = []
        for name, script in self.scripts.items():
            (self.host.package / f"{script.file}.ts").write_text(script.source(self.store))
            addresses = [f"team_{kind.lower()}.{name}" for kind in [*script.former_types, script.type]]
            moves += [f"moved {{\nfrom = {old}\nto = {new}\n}}\n" for old, new in pairwise(addresses)]
        (self.host.workspace.directory / "moved.tf").write_text("".join(moves))

        self.host.install()
        return {name: script.instance() for name, script in self.scripts.items()}

    def objects(self):
        return {file.name.removeprefix("web.") for file in self.store.iterdir()}

    def state(self):
        if isinstance(self.host, PulumiHost):
            return self.host.run(tool("bin/pulumi"), "stack", "export", "--stack=dev")
        return (self.host.workspace.directory / "terraform.tfstate").read_text()

    def assert_tracks(self, objects):
        """The server has exactly these objects, one for each resource, and the state has them all."""
        state = self.state()
        assert self.objects() == objects
        assert len(objects) == len(self.scripts)
        assert [name for name in objects if name not in state] == []


def batches():
    bounds = [int(bound) for bound in os.environ.get("REFACTORING_SEEDS", "0-6").split("-")]
    seeds = range(bounds[0], bounds[-1] + 1)
    return [seeds[start : start + SEEDS_PER_PACKAGE] for start in range(0, len(seeds), SEEDS_PER_PACKAGE)]


def generate(seed):
    random = Random(seed)
    presence = random.choice(["", ".optional()", ".default(VALUE)"])
    return Script(f"seed{seed}", f"Seed{seed}", presence, is_nested=random.random() < 0.5, reads=random.random() < 0.6)


@pytest.mark.guard
@pytest.mark.parametrize("seeds", batches(), ids=lambda seeds: f"{seeds[0]}-{seeds[-1]}")
@pytest.mark.parametrize(
    ("host", "rounds"),
    [("terraform", 1), ("pulumi", 1), *(pytest.param(name, 3, marks=pytest.mark.slow) for name in HOSTS)],
    indirect=["host"],
)
def test_edits_keep_objects(host, seeds, rounds):
    random = Random(seeds[0])
    scripts = [generate(seed) for seed in seeds]
    project = Project(host, {script.file: script for script in scripts})
    host.apply(project.release()).check()
    objects = project.objects()

    for _ in range(rounds):
        # A run stops at its first error, so only one script gets an edit that loses its locator.
        random.shuffle(scripts)
        victim, *others = scripts
        edit, repair = random.choice(RISKY_EDITS)
        edit(victim)

        outcome = host.apply(project.release())
        assert not outcome.ok and STOPPED in outcome.diagnostics, victim
        project.assert_tracks(objects)

        repair(victim)
        for script, quiet_edit in zip(others, cycle(QUIET_EDITS), strict=False):
            quiet_edit(script)

        host.apply(project.release(), refresh=random.random() < 0.5).check()
        project.assert_tracks(objects)

    host.destroy().check()
    assert project.objects() == set()


@pytest.mark.guard
@pytest.mark.slow_variants("opentofu", "terraform-False", "pulumi-False")
@pytest.mark.parametrize("reads", [True, False])
def test_variable_replaces_edit_of_script(host, reads):
    script = Script("member", "Member", ".optional()", reads=reads)
    project = Project(host, {"a": script})
    host.apply(project.release()).check()
    objects = project.objects()

    script.rename()
    program = project.release()
    with pytest.raises(AssertionError, match=f"{RENAMES}=team_member.team=team_name"):
        host.apply(program, refresh=True).check()

    host.workspace.env[RENAMES] = "team_member.team=team_name"
    host.apply(program, refresh=True).check()
    del host.workspace.env[RENAMES]
    assert host.plan(program).check().planned == {}
    project.assert_tracks(objects)

    # The stored value of a deleted object can be discarded.
    next(project.store.iterdir()).unlink()
    script.rename()
    host.workspace.env[RENAMES] = "team_member.team_name="
    host.apply(project.release(), refresh=True).check()
    project.assert_tracks(project.objects())


@pytest.mark.guard
@pytest.mark.slow_variants("opentofu")
def test_rename_stops_if_an_output_keeps_the_name(host):
    script = Script("member", "Member", reads=False)
    project = Project(host, {"a": script})
    host.apply(project.release()).check()
    objects = project.objects()

    script.remove()
    script.output = "note"
    host.plan(project.release()).check()

    script.extras = ["note"]
    script.output = script.locator
    script.rename()
    assert STOPPED in host.apply(project.release()).diagnostics
    project.assert_tracks(objects)


@pytest.mark.guard
@pytest.mark.slow_variants("opentofu")
def test_renames_type_and_prop_with_migration(host):
    script = Script("member", "Member")
    project = Project(host, {"a": script})
    host.apply(project.release()).check()
    objects = project.objects()

    script.rename_type()
    script.declare_rename()
    script.migrate()
    host.apply(project.release(), refresh=True).check()
    project.assert_tracks(objects)


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_rename_stops_with_outdated_record(host):
    script = Script("member", "Member")
    project = Project(host, {"a": script})
    host.apply(project.release()).check()

    # Without a refresh, the record keeps the first name.
    script.declare_rename()
    assert host.apply(project.release()).check().applied == {}
    script.rename()
    program = project.release()
    assert STOPPED in host.plan(program).diagnostics

    # Earlier releases stored no record.
    state = json.loads(project.state())
    del state["resources"][0]["instances"][0]["private"]
    (host.workspace.directory / "terraform.tfstate").write_text(json.dumps(state))
    assert STOPPED in host.plan(program).diagnostics


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_missing_object_warns_only_after_a_change(host):
    script = Script("member", "Member")
    project = Project(host, {"a": script})
    host.apply(project.release()).check()
    next(project.store.iterdir()).unlink()

    for extras, warns in [(["note"], False), (["note", "region"], True), ([], True)]:
        script.extras = extras
        host.plan(project.release()).check()
        assert ("may still exist" in "".join(take_unexpected([]))) == warns


@pytest.mark.guard
@pytest.mark.parametrize("host", ["pulumi"], indirect=True)
def test_rename_keeps_secret_and_generated_name(host):
    # The generic resource has a `path` too.
    script = Script("member", "Member", locator="path", extras=[])
    script.keywords["x-autonamed"] = True
    project = Project(host, {"a": script})

    def deploy():
        project.release()
        secret = Instance("Member", {script.locator: {"fn::secret": "canary"}})
        host.apply({"secret": secret, "generated": Instance("Member", {})}, refresh=project.releases > 1).check()

    deploy()
    objects = project.objects()
    script.declare_rename()
    deploy()

    assert project.objects() == objects
    assert "canary" not in project.state()
