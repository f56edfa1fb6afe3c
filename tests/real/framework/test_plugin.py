"""The behaviour of a provider's executable."""

import json
import os
import shlex
import subprocess
from decimal import Decimal
from pathlib import Path

import pytest

from harness.pulumi import Pulumi
from harness.sandbox import ROOT, SetupError, tool

GUIDE_CRATES = ("denobridge_framework", "denobridge_plugin")
DIGITS = ["123456789012345678901234567890", "0.1000000000000000000000000000001", "0.1", "0.30000000000000004"]


@pytest.mark.slow
def test_guide_compiles_with_its_dependencies(artifacts, tmp_path):
    guide = (ROOT / "docs/guides/write-a-rust-provider.md").read_text()
    (tmp_path / "main.rs").write_text(guide.split("```rust\n")[1].split("```")[0])
    files = [(artifact["target"]["name"], Path(file)) for artifact in artifacts for file in artifact["filenames"]]
    command = ["rustc", "--edition=2024", "--emit=metadata", "--deny=warnings", f"--out-dir={tmp_path}"]

    # Cargo builds each crate in its own folder.
    command += {f"-Ldependency={file.parent}" for _, file in files}
    command += [f"--extern={name}={file}" for name, file in files if name in GUIDE_CRATES and file.suffix == ".rmeta"]

    env = os.environ | {"CARGO_PKG_VERSION": "1.0.0"}
    result = subprocess.run([*command, tmp_path / "main.rs"], env=env, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr


@pytest.mark.slow
@pytest.mark.default_features
def test_serde_json_has_its_default_behavior(terraform, workspace):
    text = json.dumps('{"weight":33.30,"kind":"Split"}')
    (workspace.directory / "main.tf").write_text(f'output "text" {{ value = provider::parity::reprint({text}) }}\n')
    terraform("apply", "-auto-approve")
    assert terraform("output", "-raw", "text") == '33.3 {"kind":"Split","weight":33.3}'


@pytest.mark.guard
def test_numbers_stay_exact_under_terraform(terraform, workspace):
    def write(document):
        numbers = f"[{', '.join(DIGITS)}]"
        body = f'numbers = {numbers}\nanything = {{ a = {numbers} }}\ndocument = "{document}"'
        (workspace.directory / "main.tf").write_text(f'resource "parity_exact" "a" {{\n{body}\n}}\n')

    write(f"[{DIGITS[0]}]")
    terraform("apply", "-auto-approve")
    write(f"[ {DIGITS[0]} ]")
    assert "No changes" in terraform("apply", "-auto-approve")
    state = json.loads((workspace.directory / "terraform.tfstate").read_text(), parse_float=Decimal)
    attributes = state["resources"][0]["instances"][0]["attributes"]
    assert attributes["numbers"] == attributes["anything"]["value"]["a"] == list(map(Decimal, DIGITS))
    write(f"[{int(DIGITS[0]) + 1}]")
    assert "1 to change" in terraform("plan")


@pytest.fixture
def pulumi(workspace, providers):
    pulumi = Pulumi(workspace)
    plugin = workspace.session.mkdir("plugin") / "pulumi-resource-parity"
    plugin.symlink_to(providers["parity"])
    workspace.env["PATH"] = f"{plugin.parent}:{workspace.env['PATH']}"
    return pulumi


@pytest.mark.warns("is tainted")
def test_pulumi_replaces_a_failed_create_without_an_update(pulumi, workspace):
    blocker = workspace.directory / "blocker"
    resource, resources = {"type": "parity:Fixed", "properties": {"file": str(blocker)}}, {}
    for name, expected in (("replaced", "replace"), ("kept", "update")):
        blocker.touch()
        resources[name] = resource
        pulumi.write(resources=resources)
        assert "Blocked" in pulumi.deploy(preview=False).diagnostics
        blocker.unlink()
        workspace.env["DENOBRIDGE_UNTAINT"] = "kept"
        assert pulumi.deploy().check().applied == {name: expected}
        del workspace.env["DENOBRIDGE_UNTAINT"]
    assert pulumi.preview().check().planned == {}


@pytest.mark.guard
@pytest.mark.parametrize("timeout", ["1s", "60s"])
def test_pulumi_finishes_a_failed_create(pulumi, workspace, timeout):
    file = workspace.directory / "finished"

    def deploy(limit):
        properties = {"file": str(file), "timeouts": {"create": limit}}
        resources = {"slow": {"type": "parity:Slow", "properties": properties}}
        pulumi.write(resources=resources, outputs={"status": "${slow.status}"})
        return pulumi.deploy()

    assert "Not ready" in deploy("1s").diagnostics
    assert deploy(timeout).check().applied == {"slow": "update"}
    assert pulumi.outputs() == {"status": "ready"}
    file.unlink()
    deploy("2m").check()
    assert not file.exists()


@pytest.mark.slow
def test_equal_value_can_be_partly_unknown(terraform, workspace):
    for release, prefix in enumerate((r"{\"key\":", r"{ \"key\": ")):
        (workspace.directory / "main.tf").write_text(f"""
            resource "terraform_data" "source" {{
              input            = 1
              triggers_replace = {release}
            }}
            resource "parity_exact" "document" {{
              document = "{prefix}${{terraform_data.source.output}}}}"
            }}
            output "document" {{ value = jsondecode(parity_exact.document.document).key }}
        """)
        terraform("apply", "-auto-approve")
        assert terraform("output", "-raw", "document") == "1"
    assert "No changes" in terraform("plan")


@pytest.mark.slow
def test_respelled_set_can_be_partly_unknown(terraform, workspace):
    def apply(first, second):
        (workspace.directory / "main.tf").write_text(f"""
            resource "terraform_data" "source" {{
              input            = "[]"
              triggers_replace = {json.dumps(second)}
            }}
            resource "parity_exact" "set" {{
              entries = [{{ name = "a", document = {first} }}, {{ name = "b", document = "{second}" }}]
            }}
        """)
        terraform("apply", "-auto-approve")

    apply('"1"', "{}")
    apply("terraform_data.source.output", "{ }")
    apply("terraform_data.source.output", "{  }")
    assert "No changes" in terraform("plan")


@pytest.mark.guard
def test_pulumi_reverts_a_failed_update(pulumi, workspace):
    file = workspace.directory / "file"
    for text in ("first", "fail", "first"):
        pulumi.write(resources={"file": {"type": "parity:File", "properties": {"path": str(file), "text": text}}})
        assert pulumi.deploy().ok == (text != "fail")
        assert file.read_text() == text


@pytest.mark.guard
@pytest.mark.warns("receives a rounded value")
def test_numbers_stay_exact_under_pulumi(pulumi):
    # A program cannot write more digits than a double has, so those come from the default.
    doubles = list(map(float, DIGITS[2:]))
    resource = {"type": "parity:Exact", "properties": {"anything": doubles}}
    pulumi.write(resources={"a": resource}, outputs={"numbers": "${a.numbers}", "anything": "${a.anything}"})
    pulumi.deploy(preview=False).check()
    pulumi.refresh().check()
    assert pulumi.preview().check().planned == {}
    assert pulumi.outputs() == {"numbers": list(map(float, DIGITS[:2])), "anything": doubles}
    assert all(digits in pulumi.export() for digits in DIGITS[:2])
    assert r"{\"form\":1,\"schemaVersion\":0,\"numbers\":" in pulumi.export()


@pytest.mark.slow
def test_panic_is_one_error_with_its_location(terraform, workspace):
    (workspace.directory / "main.tf").write_text('resource "parity_exact" "a" { mode = "panic" }\n')
    with pytest.raises(SetupError, match=r"Location: \S+main.rs:\d+") as failure:
        terraform("plan", "-no-color")
    assert "crashed" not in str(failure.value)


@pytest.mark.slow
@pytest.mark.parametrize("host", ["terraform", "tofu"])
def test_host_attaches_in_debug_mode(terraform, workspace, providers, host):
    (workspace.directory / "main.tf").write_text('resource "parity_root" "a" { key = "a" }\n')
    with subprocess.Popen(
        [providers["parity"], "-debug"], stdout=subprocess.PIPE, env=workspace.env, text=True
    ) as server:
        try:
            line = next(line for line in server.stdout if "TF_REATTACH_PROVIDERS=" in line)
            env = workspace.env | dict([shlex.split(line)[0].split("=", 1)])
            assert "1 to add" in workspace.session.run([tool(f"bin/{host}"), "plan"], cwd=workspace.directory, env=env)
        finally:
            server.terminate()
