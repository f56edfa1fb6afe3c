"""Scenarios that a release runs once. The files that they leave become fixtures."""

import json
import shutil
import zipfile

from sandbox import Sandbox

PACKAGES = {
    "infra": "../examples/infra",
    "classic": "../bin/terraform-provider-classic",
    "everything": "localhost/acme/everything 1.0.0",
}
PLUGIN = "../bin/pulumi-resource-denobridge"
TRY = "denobridge try ../tests/scripts/record.ts --allow read,write --allow env=RECORD_TRACE --state state.json"


def terraform(box: Sandbox) -> None:
    """Terraform state, both kinds of sidecar file, a recording and a report."""
    box.run("denobridge wrap ../bin/terraform-provider-classic --as acme/classic --version 1.0.0 --dir ../wrapped")
    box.run("denobridge build ./infra --address acme/infra --out ../dist", cwd="examples")
    with zipfile.ZipFile(next(box.root.glob("dist/terraform/*.zip"))) as archive:
        files = [name for name in archive.namelist() if not name.startswith("terraform-provider-")]
        archive.extractall(box.work / "plugins", files)
    shutil.copy(next(box.root.glob("wrapped/**/classic.denobridge.json")), box.work / "plugins")
    box.link_plugins()
    # Recordings of wrapped providers cannot be replayed, so the first apply excludes that provider.
    _record(box, "create")
    box.run("terraform apply -auto-approve -target=denobridge_resource.record -target=infra_database.people")
    del box.env["DENOBRIDGE_RECORD"]
    box.run("denobridge run --integrations integrations.toml -- terraform apply -auto-approve")
    (box.work / "heard.jsonl").unlink()


def scripts(box: Sandbox) -> None:
    """Pulumi state in denobridge's own format."""
    _init(box, "infra")
    _record(box, "create")
    box.up()
    _export(box)


def bridged(box: Sandbox) -> None:
    """Pulumi state in the Go bridge's format, and a recording of each lifecycle step."""
    _init(box, "classic", "everything")
    _record(box, "create")
    box.up()
    _record(box, "replace")
    box.edit("Pulumi.yaml", "-old", "")
    box.up()
    _record(box, "update")
    box.edit("Pulumi.yaml", "size: 1", "size: 2")
    box.up()
    _record(box, "import")
    (box.work / "server-existing.json").write_text('{"size": 5, "revision": 7}')
    with (box.work / "Pulumi.yaml").open("a") as program:
        program.write(
            "  imported:\n"
            "    type: classic:Server\n"
            "    properties: { name: existing, size: 5 }\n"
            "    options: { import: server/existing }\n"
        )
    box.up()
    _record(box, "refresh")
    box.run("pulumi refresh --yes --skip-preview")
    _export(box)


def failed(box: Sandbox) -> None:
    """Pulumi state after three failed creates and a failed update."""
    _init(box, "classic", "everything")
    program = box.work / "Pulumi.yaml"
    complete = program.read_text()
    program.write_text(complete.partition("# The second deployment")[0])
    box.up()
    program.write_text(complete.replace("size: 1", "size: 2"))
    # The provider cannot write to a directory, so SDKv2 returns the planned values with an error.
    server = box.work / "server-resized.json"
    backup = server.rename(box.root / server.name)
    server.mkdir()
    box.up(fails=True)
    server.rmdir()
    backup.rename(server)
    _export(box)


def try_state(box: Sandbox) -> None:
    """The state file of `denobridge try`."""
    box.run(f"{TRY} --props-file props.json --write-only-props", '{"password": "first password"}')


SCENARIOS = {"terraform": terraform, "scripts": scripts, "bridged": bridged, "failed": failed, "try": try_state}


def _init(box: Sandbox, *packages: str) -> None:
    box.run("pulumi stack init dev")
    for name in packages:
        box.run(f"pulumi package gen-sdk {PLUGIN} --language yaml --out sdks/{name} -- {PACKAGES[name]}")


def _record(box: Sandbox, step: str) -> None:
    box.env["DENOBRIDGE_RECORD"] = f"{box.work}/{step}.jsonl"


def _export(box: Sandbox) -> None:
    stack = box.json("pulumi stack export")
    for resource in stack["deployment"]["resources"]:
        # The engine stores paths from the machine that built the YAML host.
        resource.pop("sourcePosition", None)
        resource.pop("stackTrace", None)
    (box.work / "stack.json").write_text(json.dumps(stack, indent=2))
