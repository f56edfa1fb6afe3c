"""Deploys the AWS stack with denobridge, the Go bridge and Terraform, each to its own moto server.

Prints one line of JSON with the commands that preview the stacks, then keeps the servers running until stdin closes.
"""

import argparse
import base64
import json
import shlex
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from typing import Any

from harness.config import Config
from harness.pulumi import Installation, Pulumi
from harness.sandbox import Command, tool
from harness.session import Session
from harness.terraform import Terraform
from harness.workspace import GO_TUNING, Workspace
from regressions import aws_stack

# Selects the language host. denobridge's schema cache ignores variables with this prefix, so it stays warm.
_USE_SDK = "PULUMI_BENCHMARK_USE_SDK"


def _simplify(config: Config) -> None:
    """Remove the attributes that prevent an empty preview with one of the tools."""
    bucket, function, group, table = (config[name].attributes for name in ("bucket", "function", "bare", "table"))
    del bucket["tags"]  # moto drops the tags of a new bucket.
    del function["timeouts"]  # The Go bridge fails to store the state of this block.
    group["name"] = group.pop("name_prefix")  # The Go bridge generates a name, which conflicts with a prefix.
    del table["global_secondary_index"]  # The Go bridge fails to diff a table with these indexes.
    table["attribute"] = table["attribute"][:1]


def _workspace(session: Session, count: int) -> tuple[Workspace, Config]:
    workspace = session.enter_context(Workspace(session, aws_stack.TYPES))
    config = aws_stack.prepare(workspace)
    _simplify(config)
    return workspace, dict(list(config.items())[:count])


def _remove_tuning(workspace: Workspace) -> None:
    """Remove the settings that speed up the tests, because users do not have them."""
    for name in (*GO_TUNING, "TF_DISABLE_PLUGIN_TLS", "TF_LOG_SDK"):
        workspace.env.pop(name, None)


def _invocation(workspace: Workspace, command: Command) -> dict[str, Any]:
    return {"command": command, "directory": workspace.directory, "env": dict(workspace.env)}


def _deploy_with_terraform(session: Session, count: int) -> dict[str, Any]:
    workspace, config = _workspace(session, count)
    Terraform(workspace).up(config).check()
    _remove_tuning(workspace)
    return _invocation(workspace, [tool("bin/terraform"), "plan", "-refresh=false", "-detailed-exitcode"])


def _install_whole_package(pulumi: Pulumi, bridge: Path) -> None:
    """Remove the harness's `--include`, and move the plugin from PATH to where Pulumi installs plugins."""
    workspace = pulumi.workspace
    declaration = pulumi.packages["aws"].declaration()
    parameter = json.loads(base64.b64decode(declaration["parameterization"]["value"]))
    del parameter["includes"]
    declaration["parameterization"]["value"] = base64.b64encode(json.dumps(parameter).encode()).decode()
    (workspace.directory / "sdks/aws.yaml").write_text(json.dumps(declaration))
    name, version = declaration["name"], declaration["version"].removeprefix("v")
    directory = Path(workspace.env["PULUMI_HOME"], "plugins", f"resource-{name}-v{version}")
    directory.mkdir(parents=True)
    (directory / f"pulumi-resource-{name}").symlink_to(bridge)
    workspace.env["PATH"] = workspace.session.env["PATH"]


def _install_sdk_host(workspace: Workspace, python: Path) -> None:
    """Wrap the YAML host on PATH, so that either host can run the same project and stack."""
    host = workspace.session.mkdir("host") / "pulumi-language-yaml"
    command = shlex.join([str(python), str(Path(__file__).with_name("sdk_host.py"))])
    yaml_host = shlex.quote(str(tool("bin/pulumi-language-yaml")))
    host.write_text(f'#!/bin/sh\n[ "${_USE_SDK}" ] && exec {command} "$@"\nexec {yaml_host} "$@"\n')
    host.chmod(0o755)
    workspace.env["PATH"] = f"{host.parent}:{workspace.env['PATH']}"


def _deploy_with_pulumi(session: Session, count: int, bridge: Path, python: Path) -> dict[str, Any]:
    session.once(Installation, lambda: Installation(session, bridge, passphrase=True))
    workspace, config = _workspace(session, count)
    pulumi = Pulumi(workspace)
    pulumi.packages["aws"] = replace(pulumi.packages["aws"], fill_required=True)
    _install_whole_package(pulumi, bridge)
    _install_sdk_host(workspace, python)
    _remove_tuning(workspace)
    preview: Command = [tool("bin/pulumi"), "preview", "--stack=dev", "--non-interactive", "--expect-no-changes"]
    with_yaml = _invocation(workspace, preview)
    workspace.env[_USE_SDK] = "1"
    pulumi.up(config, preview=False).check()
    return {"yaml": with_yaml, "sdk": _invocation(workspace, preview)}


def _main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("count", type=int, help="the number of resources to deploy")
    parser.add_argument("python", type=Path, help="an interpreter with Pulumi's SDK")
    parser.add_argument("denobridge", type=Path)
    parser.add_argument("go_bridge", type=Path)
    args = parser.parse_args()
    # A deployment mostly waits for the provider's polling intervals, so all three run concurrently.
    with Session() as first, Session() as second, Session() as third, ThreadPoolExecutor() as pool:
        deployments = [
            pool.submit(_deploy_with_pulumi, first, args.count, args.denobridge, args.python),
            pool.submit(_deploy_with_pulumi, second, args.count, args.go_bridge, args.python),
            pool.submit(_deploy_with_terraform, third, args.count),
        ]
        print(json.dumps([deployment.result() for deployment in deployments], default=str), flush=True)
        sys.stdin.read()


if __name__ == "__main__":
    _main()
