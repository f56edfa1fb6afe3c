"""The steps of the smoke suite, in the order in which they run."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from commands import expect
from workspace import Project, Workspace, copy_fixture

ADDRESS = "denobridge.invalid/local/demo"

# The note that `main.tf` and `Pulumi.yaml` declare.
NOTE = {"my café": "Grüße"}

POLICY_FILES = ("integrations.toml", "policy.ts")
RUN_WITH_POLICY = ("denobridge", "run", "--integrations", "integrations.toml", "--")
DENIAL = "Notes must not be deleted."


@dataclass(frozen=True)
class Step:
    name: str
    run: Callable[[Workspace], None]
    needs: tuple[str, ...] = ()
    windows_only: bool = False
    # Why Wine cannot run the step.
    wine_limit: str | None = None


def find_one(folder: Path, pattern: str) -> Path:
    matches = list(folder.glob(pattern))
    expect(len(matches) == 1, f"expected one match for {pattern} in {folder}, but found {matches}")

    return matches[0]


def tofu_lifecycle(project: Project) -> None:
    project.run("tofu", "apply", "-auto-approve")
    project.expect_notes(NOTE)

    project.run("tofu", "destroy", "-auto-approve")
    project.expect_notes({})


def add_package(project: Project, source: str) -> None:
    project.run("pulumi", "package", "add", "denobridge", "--", source)


def pulumi_lifecycle(project: Project) -> None:
    project.run("pulumi", "stack", "init", "dev")

    project.run("pulumi", "up", "--yes")
    project.expect_notes(NOTE)

    project.run("pulumi", "destroy", "--yes", "--skip-preview")
    project.expect_notes({})


def protected_project(workspace: Workspace, name: str) -> Project:
    """Create a note under a hard policy that denies its deletion."""
    project = Project(workspace, name, "main.tf", *POLICY_FILES)
    project.run("tofu", "init")
    project.run(*RUN_WITH_POLICY, "tofu", "apply", "-auto-approve")

    return project


def new_package(workspace: Workspace) -> None:
    Project(workspace, "new").run("denobridge", "new", "--dir", workspace.root, "package", "demo")

    # Remove the dependency on Zod, so that no step needs the npm registry.
    for name in ["_api.ts", "note.ts", "note_test.ts"]:
        (workspace.package / name).unlink()

    config_file = workspace.package / "deno.json"
    config = json.loads(config_file.read_bytes())
    del config["imports"]["zod"]
    config_file.write_text(json.dumps(config), encoding="utf-8")

    copy_fixture("note.ts", workspace.package)


def check_package(workspace: Workspace) -> None:
    project = Project(workspace, "check")
    project.run("denobridge", "check", workspace.package, "--allow-requested", "--yes", prints="demo_note")
    project.expect_notes({})


def dev_with_init(workspace: Workspace) -> None:
    project = Project(workspace, "dev-init", "main.tf")
    project.run("denobridge", "dev", "../demo", "--mirror", "terraform.d/plugins")

    mirror = project.dir / "terraform.d/plugins"
    workspace.expose_to_host(mirror)
    project.use_mirror(mirror)

    project.run("tofu", "init")
    tofu_lifecycle(project)


def dev_with_override(workspace: Workspace) -> None:
    project = Project(workspace, "dev-override", "main.tf")
    project.run("denobridge", "dev", workspace.package, "--mirror", "terraform.d/plugins")

    project.use_override(ADDRESS, find_one(project.dir, f"terraform.d/plugins/{ADDRESS}/*/*_*"))
    tofu_lifecycle(project)


def build_release(workspace: Workspace) -> None:
    project = Project(workspace, "build")
    project.run("denobridge", "build", workspace.package, "--pulumi", "--mirror", workspace.mirror)
    workspace.expose_to_host(workspace.mirror)

    find_one(project.dir, "dist/terraform/*.zip")
    find_one(project.dir, "dist/pulumi/*.tar.gz")


def apply_release(workspace: Workspace) -> None:
    project = Project(workspace, "tofu", "main.tf")
    project.run("tofu", "init")
    tofu_lifecycle(project)


def install_pulumi_plugin(workspace: Workspace) -> None:
    Project(workspace, "install").run("denobridge", "install", "pulumi")

    plugins = list(workspace.home.glob(".pulumi/plugins/*/pulumi-resource-denobridge*"))
    expect(bool(plugins), "the plugin is not in Pulumi's folder")

    # The Linux Pulumi looks for a name without `.exe`.
    if workspace.is_wine:
        for plugin in plugins:
            plugin.with_suffix("").symlink_to(plugin)


def pulumi_script(workspace: Workspace) -> None:
    project = Project(workspace, "pulumi-script", "Pulumi.yaml")
    add_package(project, "../demo")
    pulumi_lifecycle(project)


def dev_with_pulumi(workspace: Workspace) -> None:
    project = Project(workspace, "dev-pulumi", "Pulumi.yaml")
    project.run("denobridge", "dev", "../demo")
    pulumi_lifecycle(project)


def pulumi_bridge(workspace: Workspace) -> None:
    project = Project(workspace, "pulumi-bridge", "Pulumi.yaml")

    # The bridge gives lists plural names.
    program = project.dir / "Pulumi.yaml"
    program.write_bytes(program.read_bytes().replace(b"allow:", b"allows:"))

    add_package(project, ADDRESS)
    pulumi_lifecycle(project)


def hard_policy(workspace: Workspace) -> None:
    project = protected_project(workspace, "policy")

    project.run(*RUN_WITH_POLICY, "tofu", "destroy", "-auto-approve", code=1, prints=DENIAL)
    project.expect_notes(NOTE)


def batch_file_by_bare_name(workspace: Workspace) -> None:
    project = Project(workspace, "batch-file", *POLICY_FILES)
    (workspace.bin / "greet.cmd").write_bytes(b"@echo Hello, %~1\r\n@exit /b 7\r\n")

    project.run(*RUN_WITH_POLICY, "greet", "two words", code=7, prints="Hello, two words")


def tool_name_in_other_case(workspace: Workspace) -> None:
    project = protected_project(workspace, "tool-case")
    project.run(*RUN_WITH_POLICY, "Tofu", "destroy", "-auto-approve", code=1, prints=DENIAL)

    # A script reaches OpenTofu through a shim, which selects its role by its own name.
    script = project.dir / "destroy.cmd"
    script.write_bytes(b"@Tofu destroy -auto-approve\r\n@exit /b %errorlevel%\r\n")
    project.run(*RUN_WITH_POLICY, script, code=1, prints=DENIAL)

    project.expect_notes(NOTE)


def import_existing_note(workspace: Workspace) -> None:
    project = Project(workspace, "import")
    (project.dir / "notes").mkdir()
    for name, text in NOTE.items():
        (project.dir / "notes" / name).write_text(text, encoding="utf-8")

    permissions = 'permissions={"allow": ["read", "write"]}'
    project.run("denobridge", "import", ADDRESS, "--tool", "opentofu", "--setting", permissions, "--write")

    project.run("tofu", "init")
    project.run("tofu", "apply", "-auto-approve", prints="1 imported, 0 added, 0 changed, 0 destroyed")


def interrupt_apply(workspace: Workspace) -> None:
    project = Project(workspace, "interrupt", "main.tf")
    project.run("tofu", "init")

    apply = project.start("tofu", "apply", "-auto-approve", "-var", "name=slow")
    apply.wait_for_file(project.dir / "waiting")
    apply.interrupt()

    # The exit code depends on whether OpenTofu had any work left to cancel.
    apply.finish(codes=(0, 1), prints="Interrupt received")
    project.expect_notes({"slow": "Grüße"})

    # This deletes the note only if the interrupted apply recorded it.
    project.run("tofu", "destroy", "-auto-approve", "-var", "name=slow")
    project.expect_notes({})


STEPS = [
    Step("new", new_package),
    Step("check", check_package, needs=("new",)),
    Step(
        "dev-init",
        dev_with_init,
        needs=("new",),
        wine_limit="`tofu init` links to an unpacked provider, and Wine reports success without creating the link",
    ),
    Step("dev-override", dev_with_override, needs=("new",)),
    Step("build", build_release, needs=("new",)),
    Step("tofu", apply_release, needs=("build",)),
    Step("install", install_pulumi_plugin),
    Step("pulumi-script", pulumi_script, needs=("new", "install")),
    Step(
        "dev-pulumi",
        dev_with_pulumi,
        needs=("new",),
        wine_limit="the Windows denobridge cannot find the Linux Pulumi",
    ),
    Step("pulumi-bridge", pulumi_bridge, needs=("build", "install")),
    Step("policy", hard_policy, needs=("build",)),
    Step("batch-file", batch_file_by_bare_name, windows_only=True),
    Step("tool-case", tool_name_in_other_case, needs=("build",), windows_only=True),
    Step("import", import_existing_note, needs=("build",)),
    Step("interrupt", interrupt_apply, needs=("build",)),
]
