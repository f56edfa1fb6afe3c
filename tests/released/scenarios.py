"""Scenarios that a release runs once. The files that they leave become fixtures."""

import filecmp
import json
import os
import shutil
import signal
import subprocess
import sys
import time
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from create_records import cache_folder, store_records
from isolation import write_script
from label_api import FAILURE_MARKER, label_api
from sandbox import BINARY, HERE, REPOSITORY, Sandbox, tool

PACKAGES = {
    "infra": "../examples/infra",
    "classic": "../bin/terraform-provider-classic",
    "everything": "localhost/acme/everything 1.0.0",
}
PLUGIN = "../bin/pulumi-resource-denobridge"
GO_BRIDGE_PLUGIN = "../bin/pulumi-resource-terraform-provider"
GO_PROVIDER = "registry.terraform.io/brad-jones/denobridge"
GIT_URL = "https://git.invalid/packages.git"
GENERATE = "denobridge new package forge --openapi openapi.json"
AUTHOR_EDIT = "// The author added this line.\n"
DEFAULT_PRIORITY = 3
# Holds the user's `.terraform.d` in a fixture.
LAUNCHER_DIR = "home.terraform.d"
IMPORT = "denobridge import localhost/acme/everything 1.0.0 --ids ids.txt"
MIGRATE = "denobridge migrate {} --names names.json --tool terraform --write"
MIGRATE_WORKSPACE = (
    "denobridge migrate to-pulumi --from source --to app --stack {0} --var-file source/{0}.tfvars "
    "--tool terraform --write"
)
TRY = "denobridge try ../tests/scripts/record.ts --allow read,write --allow env=RECORD_TRACE --state state.json"


def terraform(box: Sandbox) -> None:
    """Terraform state, both kinds of sidecar file, a recording and a report."""
    box.run("denobridge wrap ../bin/terraform-provider-classic --as acme/classic --version 1.0.0 --dir ../wrapped")
    box.run("denobridge build ./infra --address acme/infra --out ../dist", cwd="examples")
    _unpack_release(box)
    shutil.copy(next(box.root.glob("wrapped/**/classic.denobridge.json")), box.work / "plugins")
    box.link_plugins()
    # Recordings of wrapped providers cannot be replayed, so the first apply excludes that provider.
    _record(box, "create")
    # Only the second apply runs the policy.
    box.env["DENOBRIDGE_INTEGRATIONS"] = ""
    box.run("terraform apply -auto-approve -target=denobridge_resource.record -target=infra_database.people")
    del box.env["DENOBRIDGE_RECORD"], box.env["DENOBRIDGE_INTEGRATIONS"]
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
    box.append(
        "Pulumi.yaml",
        "  imported:\n"
        "    type: classic:Server\n"
        "    properties: { name: existing, size: 5 }\n"
        "    options: { import: server/existing }\n",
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


def go_bridge_name(box: Sandbox) -> None:
    """Pulumi state and SDKs for the plugin name `terraform-provider`, with the checksums of two platforms."""
    box.replace_go_bridge()
    write_script(box.mirrored.with_name("darwin_arm64") / "terraform-provider-everything_v1.0.0", "exit 1")
    _init(box, "classic", "everything", plugin=GO_BRIDGE_PLUGIN)
    box.up()
    _export(box)


def standalone(box: Sandbox) -> None:
    """A release from `build --standalone`, with launchers in place of Deno and denobridge."""
    write_script(box.root / "launcher", "exit 1")
    write_script(box.root / "deno", ': > "$0.started"\nexec deno "$@"')
    package = (box.work / "demo").rename(box.root / "demo")
    (package / "thing.ts.txt").rename(package / "thing.ts")
    with _registries(box):
        box.run(
            "denobridge build ./demo --standalone --address acme/demo --version 1.0.0",
            f"--binary={box.platform}=launcher",
            f"--deno-binary={box.platform}=deno",
            cwd=".",
        )
    _unpack_release(box)
    (box.work / "plugins/demo.denobridge/runtime/deno").chmod(0o755)
    box.link_plugins()
    box.run("terraform apply -auto-approve")
    (box.work / "plugins/demo.denobridge/runtime/deno.started").unlink()


def migration(box: Sandbox) -> None:
    """A name map, and the backups from the second stage of a migration in each direction."""
    for folder in ("source", "back"):
        box.run(f"terraform -chdir={folder} init")
    box.run("terraform -chdir=source apply -auto-approve")
    box.run("denobridge install pulumi")
    box.run("pulumi stack init dev")
    box.run(f"pulumi package add denobridge -- {PACKAGES['everything']}")
    box.run(MIGRATE.format("to-pulumi --from source --to . --target everything_life.a"))
    box.edit(
        "Pulumi.yaml", "resources:\n", "resources:\n  second: { type: everything:Life, properties: { name: b } }\n"
    )
    for backup in box.work.glob(".denobridge-migrate/backup-*"):
        backup.unlink()
    box.run(MIGRATE.format("to-pulumi --from source --to . --target everything_life.b"))
    for name in ("first", "second"):
        box.run(MIGRATE.format(f"to-terraform --to back --target {name}"))
    _export(box)
    for folder in ("source", "back"):
        shutil.rmtree(box.work / folder / ".terraform")


def switch(box: Sandbox) -> None:
    """The backups that `switch --undo` reads, for Terraform and Pulumi. Launchers stand in for the Go executables."""
    original = box.work / "original"
    write_script(original, "exec terraform-provider-classic")
    packages = box.root / "go" / GO_PROVIDER
    packages.mkdir(parents=True)
    with zipfile.ZipFile(packages / f"terraform-provider-denobridge_0.4.1_{box.platform}.zip", "w") as archive:
        archive.write(original, "terraform-provider-denobridge_v0.4.1")
    box.use_only_mirror(box.root / "go")
    box.run("terraform init")
    shutil.copy(box.work / ".terraform.lock.hcl", box.work / "original.lock")
    box.use_only_mirror(box.work / "terraform.d/plugins")
    box.run("denobridge switch terraform")

    box.env["PULUMI_HOME"] = str(box.work / "pulumi-home")
    plugin = box.work / "pulumi-home/plugins/resource-terraform-provider-v0.8.0"
    plugin.mkdir(parents=True)
    shutil.copy(original, plugin / "pulumi-resource-terraform-provider")
    box.run("denobridge switch pulumi --as-version 0.9.0")
    _replace_executables(box)


def options(box: Sandbox) -> None:
    """An SDK with modules, a replacement order and refreshes, and a recording of a delete-first replacement."""
    _init(box)
    generate = f"pulumi package gen-sdk {PLUGIN} --language yaml --out sdks/everything -- {PACKAGES['everything']}"
    flags = ["--modules", "--include=everything_life", "--replacement-order=terraform"]
    box.run(generate, *flags)
    box.up()

    # In Terraform's order, a name that changes only in case makes the replacement delete first.
    _record(box, "replace")
    box.edit("Pulumi.yaml", "name: LIFE", "name: Life")
    box.up()
    del box.env["DENOBRIDGE_RECORD"]

    box.run(generate, *flags, "--refresh-before-update")
    box.edit("Pulumi.yaml", "size: 1", "size: 2")
    box.up()
    _export(box)


def import_files(box: Sandbox) -> None:
    """An ID file, and the code, secrets file, report and state that `import` writes for Terraform and Pulumi."""
    command = f"{IMPORT} --setting folder=.. --setting token=provider-token"
    (box.work / "terraform").mkdir()
    (box.work / "report.json").write_text(box.run(f"{command} --tool terraform --dir terraform --json"))
    box.run(f"{command} --tool terraform --dir terraform --write --secrets-file terraform/secrets.auto.tfvars.json")

    box.run("denobridge install pulumi")
    box.run(f"{command} --tool pulumi --dir pulumi --write")
    _export(box, "work/pulumi")


def openapi(box: Sandbox) -> None:
    """A generated package with its settings, base copies, fixes and an author's edit, and a stack that uses it."""
    box.run(GENERATE)
    box.edit("forge/tag.ts", "export default", f"{AUTHOR_EDIT}export default")
    _check_and_deploy(box)


def sdks(box: Sandbox) -> None:
    """SDKs with embedded scripts, scripts from Git, an edition and a language, and a stack that uses them.

    Up to 0.9.0, `cloned` had edition 1, and the others had edition 2.
    """
    template = (box.work / "field.ts.txt").rename(box.root / "field.ts.txt").read_text()
    for folder, edition in (("embedded", {}), ("repository/cloned", {}), ("work/farm", {"edition": 3})):
        package = box.root / folder
        package.mkdir(parents=True)
        (package / "field.ts").write_text(template.replace("PACKAGE", package.name))
        manifest = {"version": "1.0.0", **edition, "permissions": {"*": ["write=journal"]}}
        (package / "denobridge.json").write_text(json.dumps(manifest))

    _init(box)
    _generate_sdk(box, "embedded", "../embedded --embed-scripts")

    publish_repository(box, "repository")
    _generate_sdk(box, "cloned", f"git::{GIT_URL}//cloned")

    # denobridge reads the language from Pulumi's arguments, so the YAML host can stand in for Java.
    (box.root / "bin/pulumi-language-java").symlink_to(tool("pulumi-language-yaml"))
    _generate_sdk(box, "farm", "./farm", language="java")

    box.up()
    _export(box)


def reset(box: Sandbox) -> None:
    """A generated package of edition 3 with an `x-reset` fix, and a stack that sets that prop."""
    document = json.loads((HERE / "projects/openapi/openapi.json").read_text())
    properties = document["components"]["schemas"]["LabelInput"]["properties"]
    del properties["legacy"]
    properties["priority"] = {"type": "integer"}

    (box.work / "openapi.json").write_text(json.dumps(document))
    box.run(GENERATE)
    _check_and_deploy(box, priority=DEFAULT_PRIORITY)


def takeover(box: Sandbox) -> None:
    """Terraform state before and after a script adopts a `terraform_data`, with the digests of its imported modules."""
    (box.work / "job.ts.txt").rename(box.work / "job.ts")
    configuration = box.read("main.tf")

    (box.work / "main.tf").write_text('resource "terraform_data" "job" { triggers_replace = "nightly" }')
    box.run("terraform apply -auto-approve")
    shutil.copy(box.work / "terraform.tfstate", box.work / "original.tfstate")

    (box.work / "main.tf").write_text(configuration)
    box.run("terraform apply -auto-approve -refresh-only")
    shutil.copy(box.work / "terraform.tfstate", box.work / "pending.tfstate")

    box.run("terraform apply -auto-approve")


def dev(box: Sandbox) -> None:
    """A project that `dev` set up for both tools: the mirror, the lock file, the SDK and the copy of the library."""
    (box.work / "site/page.ts.txt").rename(box.work / "site/page.ts")
    box.use_only_mirror(box.work / "terraform.d/plugins")
    box.run("denobridge dev ./site")

    box.run("terraform init")
    box.run("terraform apply -auto-approve")
    shutil.rmtree(box.work / ".terraform")

    _init(box)
    box.up()
    _export(box)
    _replace_executables(box)


def launcher(box: Sandbox) -> None:
    """The launcher, marker and lock file of `dev`, and state with a content hash, timeouts and a renamed prop."""
    (box.work / "site/upload.ts.txt").rename(box.work / "site/upload.ts")
    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("denobridge dev ./site")
    box.run("terraform init")
    _init(box)

    box.run("terraform apply -auto-approve")
    box.up()

    box.edit("site/upload.ts", "folder", "bucket")
    box.edit("site/upload.ts", '"x-replaces": true', '"x-replaces": true, "x-renamed-from": "folder"')
    for program in ("main.tf", "Pulumi.yaml"):
        box.edit(program, "folder", "bucket")

    box.run("denobridge dev ./site")
    box.run("terraform apply -auto-approve")
    box.up()

    _export(box)
    shutil.rmtree(box.work / ".terraform")
    (box.home / ".terraform.d").rename(box.work / LAUNCHER_DIR)
    _replace_executables(box)


def origins(box: Sandbox) -> None:
    """A generated package with `replaceOnChange`, and a stack with a created and an imported object."""
    document = json.loads((HERE / "projects/openapi/openapi.json").read_text())
    schemas = document["components"]["schemas"]
    del schemas["LabelInput"]["properties"]["legacy"]

    # No update accepts the name.
    edit = document["paths"]["/labels/{id}"]["patch"]["requestBody"]["content"]["application/json"]
    edit["schema"] = {"type": "object", "properties": {"color": schemas["LabelInput"]["properties"]["color"]}}

    (box.work / "openapi.json").write_text(json.dumps(document))
    (box.work / "label-existing.json").write_text('{"id": "existing", "name": "docs", "color": "00aabb"}')
    box.run(GENERATE)
    _check_and_deploy(box)


def workspace(box: Sandbox) -> None:
    """A shared package with adopted objects and `omitUnchanged`, the zipped launcher and an explicit provider."""
    for script in box.work.glob("site/*.ts.txt"):
        script.rename(script.with_suffix(""))
    for tool_name in ("terraform", "pulumi"):
        (box.work / f"{tool_name}.queue").touch()

    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("denobridge dev ./site")
    box.run("terraform init")
    _init(box)

    box.env["DENOBRIDGE_ADOPT"] = "site_queue,site:Queue"
    with label_api(box):
        box.run("terraform apply -auto-approve")
        box.up()

    _export(box)
    (box.home / ".terraform.d").rename(box.work / LAUNCHER_DIR)
    _replace_executables(box)


def variable_keys(box: Sandbox) -> None:
    """A project with a key for each variable, after the first stage of the first of two workspaces was migrated."""
    _migrate_first_stage(box)


def readable(box: Sandbox) -> None:
    """Like `variable_keys`, but `--readable` has kept the values of the variable file in plaintext."""
    _migrate_first_stage(box, "--readable=source/dev.tfvars")


def session(box: Sandbox) -> None:
    """A package with a `connection`, a setting with `x-replaces`, and a configured write-only version."""
    (box.work / "site/user.ts.txt").rename(box.work / "site/user.ts")
    _deploy_with_both_tools(box)


def rust_provider(box: Sandbox) -> None:
    """The states of a Rust provider, with a recorded create that failed and an identity that the server changed."""
    box.use_rust_provider()
    _init(box)

    blockers = [box.work / f"{name}.blocked" for name in ("bob", "dave")]
    for blocker in blockers:
        blocker.touch()
    box.run("terraform apply -auto-approve", fails=True)
    box.up(fails=True)
    for blocker in blockers:
        blocker.unlink()

    for name in ("alice", "carol"):
        (box.work / f"{name}.account").write_text(name.upper())
    box.run("terraform apply -auto-approve -refresh-only")
    box.run("pulumi refresh --yes --skip-preview")

    _export(box)


def accounts(box: Sandbox) -> None:
    """Objects with a recorded provider setting: one created, one imported with a write-only value, one taken over from
    another provider, and one whose create failed in a script without `update`."""
    (box.work / "site/key.ts.txt").rename(box.work / "site/key.ts")
    mirror = box.home / ".terraform.d/plugins"
    shutil.copytree(box.root / "mirror", mirror)
    box.use_only_mirror(mirror)
    box.run("denobridge dev ./site")

    configuration = box.read("main.tf")
    (box.work / "main.tf").write_text(configuration.partition("# The second deployment")[0])
    box.append("main.tf", 'resource "everything_life" "old" { name = "moved" }')
    box.run("terraform init")
    box.run("terraform apply -auto-approve")

    resources = json.loads(box.read("terraform.tfstate"))["resources"]
    (old,) = [resource["instances"][0]["attributes"] for resource in resources if resource["name"] == "old"]
    for name in (old["id"], "imported", "pulumi-imported"):
        (box.work / "north" / name).parent.mkdir(exist_ok=True)
        (box.work / "north" / name).write_text("existing secret")

    (box.work / "main.tf").write_text(configuration)
    box.run("terraform apply -auto-approve")

    _init(box)
    blocker = box.work / "pulumi-failed.blocked"
    blocker.touch()
    box.up(fails=True)
    blocker.unlink()

    _export(box)
    (box.work / "journal").unlink()
    shutil.rmtree(box.work / ".terraform")
    (box.home / ".terraform.d").rename(box.work / LAUNCHER_DIR)
    _replace_executables(box)


def respelled(box: Sandbox) -> None:
    """Packages without an edition whose dynamic values have respelled fields: embedded, from Git and in a folder.

    Only 0.9.0 has this data. Later releases refuse such packages, so `SCENARIOS` omits it.
    """
    script = (box.work / "queue.ts.txt").rename(box.root / "queue.ts.txt")
    for folder in ("embedded", "repository/cloned", "site"):
        package = box.work / folder
        package.mkdir(parents=True)
        shutil.copy(script, package / "queue.ts")
        (package / "denobridge.json").write_text('{"version": "1.0.0", "permissions": {"*": ["write=journal"]}}')

    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("denobridge dev ./site --only terraform --no-library")
    box.run("terraform init")
    box.run("terraform apply -auto-approve")

    _init(box)
    publish_repository(box, "work/repository")
    box.run("denobridge install pulumi")
    box.run("pulumi package add denobridge -- ./embedded --embed-scripts")
    box.run(f"pulumi package add denobridge -- git::{GIT_URL}//cloned")
    box.up()

    _export(box)
    shutil.rmtree(box.work / "repository/.git")
    shutil.rmtree(box.work / ".terraform")
    (box.home / ".terraform.d").rename(box.work / LAUNCHER_DIR)
    _replace_executables(box)


def members(box: Sandbox) -> None:
    """Objects with an ID from the option `id`, and with `created_props`."""
    (box.work / "site/member.ts.txt").rename(box.work / "site/member.ts")
    _deploy_with_both_tools(box)


def killed(box: Sandbox) -> None:
    """The records of three creates for each tool, from a run that was killed before it had saved any state."""
    (box.work / "site/ticket.ts.txt").rename(box.work / "site/ticket.ts")
    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("denobridge dev ./site")
    box.run("terraform init")
    _init(box)

    (box.work / "blocked").touch()
    for name, command in (("terraform", "apply -auto-approve"), ("pulumi", "up --yes --skip-preview")):
        _kill_during_creates(box, f"{name} {command}")
        (box.work / "journal").rename(box.work / f"{name}.journal")
    store_records(box)
    (box.work / "blocked").unlink()

    # Drop the states, as if no backend had received the finished create.
    for file in [*box.work.glob("*terraform.tfstate*"), box.work / "Pulumi.dev.yaml"]:
        file.unlink()

    (box.home / ".terraform.d").rename(box.work / LAUNCHER_DIR)
    _replace_executables(box)


def embedded_rest(box: Sandbox) -> None:
    """An SDK that embeds a REST package, and a stack with `created_unreadable`, `server_settings` and the attempted
    values of two failed updates. The program has been reverted."""
    package = (box.work / "site").rename(box.root / "site")
    (package / "label.ts.txt").rename(package / "label.ts")
    _init(box, "classic")
    _generate_sdk(box, "site", "../site --embed-scripts")
    program = box.read("Pulumi.yaml")

    with label_api(box):
        box.up()

        # The provider can neither write nor read a directory.
        server = box.work / "server-resized.json"
        backup = server.rename(box.root / server.name)
        server.mkdir()
        (box.work / FAILURE_MARKER).touch()

        box.edit("Pulumi.yaml", "first password", "second password")
        box.edit("Pulumi.yaml", "size: 1", "size: { fn::secret: 2 }")
        box.up(fails=True)

    # Both servers have applied the updates in spite of the errors.
    (box.work / FAILURE_MARKER).unlink()
    server.rmdir()
    backup.rename(server)
    box.edit(server.name, '"size": 1', '"size": 2')

    (box.work / "Pulumi.yaml").write_text(program)
    _export(box)


SCENARIOS = {
    "terraform": terraform,
    "scripts": scripts,
    "bridged": bridged,
    "failed": failed,
    "try": try_state,
    "go_bridge_name": go_bridge_name,
    "standalone": standalone,
    "migration": migration,
    "switch": switch,
    "options": options,
    "import": import_files,
    "openapi": openapi,
    "sdks": sdks,
    "reset": reset,
    "takeover": takeover,
    "dev": dev,
    "launcher": launcher,
    "origins": origins,
    "workspace": workspace,
    "variable_keys": variable_keys,
    "readable": readable,
    "session": session,
    "rust_provider": rust_provider,
    "accounts": accounts,
    "members": members,
    "killed": killed,
    "embedded_rest": embedded_rest,
}


def publish_repository(box: Sandbox, folder: str) -> None:
    """Commits a folder and serves it as `GIT_URL`, which keeps the sandbox path out of an SDK's parameter."""
    box.run("git config --global", f"url.file://{box.root}/{folder}.insteadOf", GIT_URL)
    for command in ("init", "add .", "-c user.name=Test -c user.email=test@example.com commit --message Add"):
        box.run(f"git {command}", cwd=folder)


def _deploy_with_both_tools(box: Sandbox) -> None:
    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("denobridge dev ./site")
    box.run("terraform init")
    _init(box)

    box.run("terraform apply -auto-approve")
    box.up()

    _export(box)
    (box.home / ".terraform.d").rename(box.work / LAUNCHER_DIR)
    _replace_executables(box)


def _kill_during_creates(box: Sandbox, command: str) -> None:
    """Kills a tool once each create of `projects/killed` has got as far as it can."""
    journal = box.work / "journal"
    journal.touch()

    def is_ready() -> bool:
        records = [file.read_text() for file in set(cache_folder(box).glob("*")) - earlier]
        has_ids = all(any(f'"{progress}-' in record for record in records) for progress in ("reported", "returned"))
        return has_ids and len(journal.read_text().splitlines()) == 3

    earlier = set(cache_folder(box).glob("*"))
    deadline = time.monotonic() + box.timeout_seconds

    with subprocess.Popen(
        command.split(), cwd=box.work, env=box.env, stdout=subprocess.DEVNULL, start_new_session=True
    ) as process:
        try:
            while not is_ready():
                if process.poll() is not None or time.monotonic() > deadline:
                    raise RuntimeError(f"`{command}` did not record its creates")
                time.sleep(0.1)
        finally:
            process.kill()
            _kill_session(process.pid)


def _kill_session(leader: int) -> None:
    """Kills the processes that a tool has started. Pulumi gives each plugin its own process group."""
    for pid in map(int, subprocess.check_output(["ps", "-A", "-o", "pid="]).split()):
        with suppress(ProcessLookupError):
            if os.getsid(pid) == leader:
                os.kill(pid, signal.SIGKILL)


def _init(box: Sandbox, *packages: str, plugin: str = PLUGIN) -> None:
    box.run("pulumi stack init dev")
    for name in packages:
        _generate_sdk(box, name, PACKAGES[name], plugin=plugin)


def _generate_sdk(box: Sandbox, name: str, arguments: str, *, plugin: str = PLUGIN, language: str = "yaml") -> None:
    box.run(f"pulumi package gen-sdk {plugin} --language {language} --out sdks/{name} -- {arguments}")


def _check_and_deploy(box: Sandbox, **server_defaults: int) -> None:
    box.edit("forge/_api.ts", "baseUrl: url,", "baseUrl: url,\n  verifyPath: false,")

    with label_api(box, **server_defaults):
        box.run("denobridge check forge --probe --fix --allow-requested --yes")
        _init(box)
        _generate_sdk(box, "forge", "./forge")
        box.up()
    _export(box)


def _migrate_first_stage(box: Sandbox, *flags: str) -> None:
    box.run("terraform -chdir=source init")
    for name in ("prod", "dev"):
        box.run(f"terraform -chdir=source workspace new {name}")
        box.run(f"terraform -chdir=source apply -auto-approve -var-file={name}.tfvars")

    box.run("denobridge install pulumi")
    targets = ["--target=everything_life.web", "--target=everything_life.worker"]
    box.run(MIGRATE_WORKSPACE.format("dev"), *targets, *flags)

    _export(box, "work/app")
    shutil.rmtree(box.work / "source/.terraform")


def _replace_executables(box: Sandbox) -> None:
    """Replaces each copy of denobridge with a placeholder."""
    for file in filter(Path.is_file, box.work.rglob("*")):
        if filecmp.cmp(file, box.binary):
            file.unlink()
            file.write_bytes(BINARY)


def _unpack_release(box: Sandbox) -> None:
    """Unpacks the release in `dist`, without its executable."""
    with zipfile.ZipFile(next(box.root.glob("dist/terraform/*.zip"))) as archive:
        files = [name for name in archive.namelist() if not name.startswith("terraform-provider-")]
        archive.extractall(box.work / "plugins", files)


@contextmanager
def _registries(box: Sandbox) -> Iterator[None]:
    """Serves small npm and JSR packages on loopback."""
    support, url_file = REPOSITORY / "tests/support", box.root / "site-url"
    with subprocess.Popen([sys.executable, "-P", support / "site.py", url_file], cwd=box.root) as server:
        try:
            while server.poll() is None and not url_file.exists():
                time.sleep(0.1)
            url = url_file.read_text()
            subprocess.run([sys.executable, "-P", support / "dependencies.py", url, "2.0.0"], cwd=box.root, check=True)
            box.env |= {
                "NPM_CONFIG_REGISTRY": f"{url}/npm/",
                "JSR_URL": f"{url}/",
                "DENO_DIR": f"{box.root}/deno-cache",
            }
            yield
        finally:
            server.kill()


def _record(box: Sandbox, step: str) -> None:
    box.env["DENOBRIDGE_RECORD"] = f"{box.work}/{step}.jsonl"


def _export(box: Sandbox, project: str = "work") -> None:
    stack = box.json("pulumi stack export", cwd=project)
    for resource in stack["deployment"]["resources"]:
        # The engine stores paths from the machine that built the YAML host.
        resource.pop("sourcePosition", None)
        resource.pop("stackTrace", None)
    (box.work / "stack.json").write_text(json.dumps(stack, indent=2))
