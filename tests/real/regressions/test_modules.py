"""Packages that are added with `--modules`."""

import json
from dataclasses import replace

import pytest

from harness.config import provider_of, resource
from harness.pulumi import Installation, Pulumi
from harness.sandbox import provider_binary, tool
from harness.workspace import Workspace


@pytest.fixture
def pulumi(session):
    with Workspace(session, ["local_file", "local_sensitive_file", "random_id", "random_integer"]) as workspace:
        yield Pulumi(workspace)


CONFIG = {
    "suffix": resource("random_id", byte_length=4),
    "file": resource("local_file", filename="file-${suffix.hex}", content="one"),
    "secret": resource("local_sensitive_file", filename="secret-file", content="hunter2"),
}


def files(pulumi):
    return {file.name: file.stat().st_mtime_ns for file in pulumi.workspace.directory.glob("*file*")}


def types(pulumi):
    return {item["type"] for item in json.loads(pulumi.export())["deployment"]["resources"]}


@pytest.mark.guard
def test_existing_stack_adopts_modules(pulumi):
    pulumi.up(CONFIG).check()
    before = files(pulumi)
    pulumi.use_options("--modules")
    assert not pulumi.up(CONFIG).check().completed
    assert files(pulumi) == before
    assert {"local:file/file:File", "local:sensitive/file:File", "random:id/id:Id"} < types(pulumi)
    assert "hunter2" not in pulumi.export()
    pulumi.destroy().check()
    assert not files(pulumi)


@pytest.mark.guard
def test_adoption_deletes_a_removed_resource(pulumi):
    pulumi.up(CONFIG).check()
    pulumi.use_options("--modules")
    kept = {name: CONFIG[name] for name in ("suffix", "file")}
    assert pulumi.up(kept).check().completed == [("secret", "delete")]
    assert "secret-file" not in files(pulumi)


@pytest.mark.slow
def test_adoption_with_refresh(pulumi):
    pulumi.up(CONFIG).check()
    before = files(pulumi)
    pulumi.use_options("--modules")
    pulumi.write(resources={name: pulumi.packages[provider_of(it.type)].resource(it) for name, it in CONFIG.items()})
    assert not pulumi.deploy(None, "--refresh").check().completed
    assert files(pulumi) == before


@pytest.mark.guard
def test_stack_drops_modules_with_aliases(pulumi):
    pulumi.use_options("--modules")
    pulumi.up(CONFIG).check()
    before = files(pulumi)
    del before["secret-file"]
    pulumi.use_options()
    former = {"suffix": "random:id/id:Id", "file": "local:file/file:File"}
    kept = {name: replace(CONFIG[name], pulumi_options={"aliases": [{"type": former[name]}]}) for name in former}
    assert pulumi.up(kept).check().completed == [("secret", "delete")]
    assert files(pulumi) == before


@pytest.mark.slow
def test_import_uses_the_module(pulumi):
    pulumi.use_options("--modules")
    pulumi.write()
    program, _ = pulumi.import_resources({"number": ("random_integer", "3,1,5")})
    assert program["resources"]["number"]["type"] == "random:integer:Integer"
    assert not pulumi.deploy().check().completed


@pytest.mark.slow
@pytest.mark.parametrize(("options", "is_suggested"), [((), True), (("--modules",), False)])
def test_large_package_suggests_modules(pulumi, options, is_suggested):
    workspace = pulumi.workspace
    plugin = workspace.session.shared(Installation).plugin
    include = "--include=aws_c*,aws_d*,aws_e*"
    command = [tool("bin/pulumi"), "package", "get-schema", plugin, "--", provider_binary("aws"), include, *options]
    ok, _, stderr = workspace.run(command)
    assert ok, stderr
    assert ("hint: add it with --modules" in stderr) == is_suggested
