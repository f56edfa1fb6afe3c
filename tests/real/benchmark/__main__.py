"""Prepares Pulumi projects that have no package yet, for one provider and for each bridge and language.

For AWS, each bridge first deploys the stack to its own moto server, and the projects get its state and its program.
Prints one line of JSON with the projects, then keeps the servers running until stdin closes.
"""

import argparse
import json
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from harness.config import Config
from harness.language_hosts import LanguageHosts
from harness.package import Package
from harness.pulumi import Installation, Pulumi
from harness.sandbox import provider_binary, tool
from harness.session import Session
from harness.workspace import GO_TUNING, Workspace
from regressions import aws_stack

_PROGRAMS = Path(__file__).with_name("programs")
_RUNTIMES = {"python": {"name": "python", "options": {"virtualenv": "venv"}}, "typescript": "nodejs", "yaml": "yaml"}


def _simplify(config: Config) -> None:
    """Remove the attributes that prevent an empty preview with one of the bridges."""
    bucket, function, group, table = (config[name].attributes for name in ("bucket", "function", "bare", "table"))
    del bucket["tags"]  # moto drops the tags of a new bucket.
    del function["timeouts"]  # The Go bridge fails to store the state of this block.
    group["name"] = group.pop("name_prefix")  # The Go bridge generates a name, which conflicts with a prefix.
    del table["global_secondary_index"]  # The Go bridge fails to diff a table with these indexes.
    table["attribute"] = table["attribute"][:1]


def _resources(pulumi: Pulumi, config: Config) -> dict[str, Any]:
    declared = {name: pulumi.packages["aws"].resource(resource) for name, resource in config.items()}
    return dict(json.loads(pulumi.workspace.expand(json.dumps(declared))))


def _deploy(workspace: Workspace, count: int, *, is_go: bool) -> dict[str, dict[str, Any]]:
    """Deploy the stack, and return its resources for each kind of package."""
    config = aws_stack.prepare(workspace)
    _simplify(config)
    config = dict(list(config.items())[:count])
    pulumi = Pulumi(workspace)
    pulumi.packages["aws"] = replace(pulumi.packages["aws"], fill_required=is_go)
    pulumi.up(config, preview=False).check()
    programs = {"flat": _resources(pulumi, config)}
    if not is_go:
        pulumi.use_options("--modules")
        programs["modules"] = _resources(pulumi, config)
    return programs


def _project(session: Session, stack: Path, language: str, resources: dict[str, Any]) -> Path:
    folder = session.mkdir(language)
    shutil.copytree(stack, folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("home", "sdks"))
    project: dict[str, Any] = {"name": "test", "runtime": _RUNTIMES[language]}
    (folder / "resources.json").write_text(json.dumps(resources))
    if language == "python":
        shutil.copy(_PROGRAMS / "program.py", folder / "__main__.py")
        (folder / "requirements.txt").write_text("pulumi\n")
    elif language == "typescript":
        shutil.copy(_PROGRAMS / "program.ts", folder / "index.ts")
        dependencies = dict.fromkeys(("@pulumi/pulumi", "@types/node", "typescript"), "*")
        (folder / "package.json").write_text(json.dumps({"name": "test", "dependencies": dependencies}))
        options = {
            "strict": True,
            "skipLibCheck": True,
            "target": "es2020",
            "module": "commonjs",
            "moduleResolution": "node",
        }
        (folder / "tsconfig.json").write_text(json.dumps({"compilerOptions": options, "files": ["index.ts"]}))
    else:
        project["resources"] = resources
    (folder / "Pulumi.yaml").write_text(yaml.safe_dump(project, sort_keys=False))
    return folder


def _home(session: Session, installation: Installation) -> Path:
    """A Pulumi home directory that has the plugin."""
    provider = provider_binary("local")
    command: list[str | Path] = [tool("bin/pulumi"), "package", "get-schema", installation.plugin, "--", provider]
    version = Package(json.loads(session.run(command, env=installation.env))).declaration()["version"]
    home = session.mkdir("home")
    directory = home / f"plugins/resource-terraform-provider-v{version.removeprefix('v')}"
    directory.mkdir(parents=True)
    (directory / installation.plugin.name).symlink_to(installation.plugin.resolve())
    return home


def _prepare(session: Session, bridge: Path, count: int, *, is_go: bool) -> dict[str, Any]:
    installation = session.once(Installation, lambda: Installation(session, bridge, passphrase=True))
    env, stack = session.env | installation.env, installation.template
    programs: dict[str, dict[str, Any]] = {"flat": {}, "modules": {}}
    if count:
        workspace = session.enter_context(Workspace(session, aws_stack.TYPES))
        programs, stack = _deploy(workspace, count, is_go=is_go), workspace.directory
        # Users do not have the settings that speed up the tests.
        env = {name: value for name, value in workspace.env.items() if name not in GO_TUNING}
    # The engine caches schemas only for plugins in its own directory, so the plugin must not be on PATH.
    env["PATH"] = f"{session.shared(LanguageHosts).bin}:{session.env['PATH']}"
    projects = {
        kind: {language: _project(session, stack, language, resources) for language in _RUNTIMES}
        for kind, resources in programs.items()
    }
    env["PULUMI_HOME"] = str(_home(session, installation))
    types = ",".join(sorted(aws_stack.TYPES))
    return {"pulumi": tool("bin/pulumi"), "env": env, "projects": projects, "types": types}


def _main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("count", type=int, help="the number of AWS resources to deploy, or 0 for an empty stack")
    parser.add_argument("denobridge", type=Path)
    parser.add_argument("go_bridge", type=Path)
    args = parser.parse_args()
    # A deployment mostly waits for the provider's polling intervals, so both run concurrently.
    with Session() as first, Session() as second, ThreadPoolExecutor() as pool:
        bridges = [
            pool.submit(_prepare, first, args.denobridge, args.count, is_go=False),
            pool.submit(_prepare, second, args.go_bridge, args.count, is_go=True),
        ]
        print(json.dumps([bridge.result() for bridge in bridges], default=str), flush=True)
        sys.stdin.read()


if __name__ == "__main__":
    _main()
