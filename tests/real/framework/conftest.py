"""Rust providers, built as their authors build them: without the Cargo features of the rest of the workspace."""

import json
import subprocess
from pathlib import Path

import pytest

from harness.sandbox import ROOT, tool, write_cli_config
from harness.workspace import Workspace

PARITY = "example.com/test/parity"


@pytest.fixture(scope="session")
def artifacts():
    """Cargo's messages about the providers and their dependencies."""
    packages = ["--package=denobridge-example-gitea", "--package=denobridge-parity-provider"]
    command = ["cargo", "build", "--locked", "--message-format=json-render-diagnostics", *packages]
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
