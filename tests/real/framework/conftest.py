"""Builds the Rust providers, and runs Terraform with them."""

import json
import subprocess
from pathlib import Path

import pytest

from harness.sandbox import ROOT, tool, write_cli_config
from harness.workspace import Workspace

PARITY = "example.com/test/parity"


@pytest.fixture(scope="session")
def artifacts(request):
    """Cargo's messages about the providers and their dependencies."""
    if any(item.get_closest_marker("default_features") for item in request.session.items):
        # Authors build a provider without the Cargo features of this workspace. That compiles most dependencies again.
        targets = ["--package=denobridge-example-gitea", "--package=denobridge-parity-provider"]
    else:
        # Including a workspace test selects the features of `cargo test`, and so reuses its build.
        targets = ["--workspace", "--test=bounded", "--bin=terraform-provider-gitea", "--bin=terraform-provider-parity"]

    command = ["cargo", "build", "--locked", "--message-format=json-render-diagnostics", *targets]
    messages = map(json.loads, subprocess.check_output(command, cwd=ROOT).splitlines())
    return [message for message in messages if message["reason"] == "compiler-artifact"]


@pytest.fixture(scope="session")
def providers(artifacts):
    """The executables by provider name."""
    paths = [Path(artifact["executable"]) for artifact in artifacts if artifact["executable"]]
    return {path.name.removeprefix("terraform-provider-"): path for path in paths}


@pytest.fixture
def workspace(session):
    with Workspace(session, []) as workspace:
        workspace.env["TF_DISABLE_PLUGIN_TLS"] = "1"
        yield workspace


@pytest.fixture
def terraform(workspace, providers):
    """Runs Terraform with the parity provider."""
    requirements = {"terraform": {"required_providers": {"parity": {"source": PARITY}}}}
    (workspace.directory / "provider.tf.json").write_text(json.dumps(requirements))

    def run(*arguments, provider=providers["parity"]):
        config = write_cli_config(workspace.directory / "terraformrc", overrides={PARITY: provider.parent})
        env = workspace.env | {"TF_CLI_CONFIG_FILE": config}
        return workspace.session.run([tool("bin/terraform"), *arguments], cwd=workspace.directory, env=env)

    return run
