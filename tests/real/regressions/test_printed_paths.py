"""A shell and Terraform must read the paths in printed commands and HCL unchanged."""

import json
import re
from pathlib import Path

import pytest

from harness.sandbox import denobridge_binary, tool

FOLDERS = ["cost$center `true` it's", 'a"b\\c ${d} %{e} $${f} !*', "Cafe\u0301 NAME SCRIPT\t\u200b"]
WRAP = ["wrap", "./terraform-provider-null", "--as", "registry.invalid/acme/null", "--version", "1.0.0"]


@pytest.fixture(params=FOLDERS, ids=["shell", "hcl", "unicode"])
def folder(session, request):
    path = session.mkdir("paths") / request.param
    path.mkdir()
    (path / "terraform-provider-null").write_text("#!/bin/sh\n")
    (path / "terraform-provider-null").chmod(0o755)
    return path


def denobridge(session, folder, *arguments):
    command = [denobridge_binary(), *arguments]
    result = session.execute(command, cwd=folder, succeeds=None)
    return result.stdout + result.stderr


def find(pattern, output):
    found = re.search(pattern, output, re.MULTILINE)
    assert found, output
    return found[1]


def words(session, arguments):
    return session.run(["sh", "-c", f"printf '%s\\0' {arguments}"]).split("\0")[:-1]


def initialize(session, host, installation, provider):
    project = session.mkdir("project")
    (project / "cli.tfrc").write_text(f"provider_installation {{\n{installation}\n}}\n")
    (project / "main.tf").write_text(f'terraform {{\nrequired_providers {{\nit = {{ source = "{provider}" }}\n}}\n}}')
    session.run([tool(f"bin/{host}"), "init"], cwd=project, env={"TF_CLI_CONFIG_FILE": str(project / "cli.tfrc")})


@pytest.mark.slow
@pytest.mark.parametrize("host", ["terraform", "tofu"])
def test_wrap(session, folder, host):
    output = denobridge(session, folder, *WRAP, "--dir", "mirror")
    assert words(session, find(r"providers lock (.*)", output))[0] == f"-fs-mirror={folder}/mirror"
    initialize(session, host, find(r"(filesystem_mirror \{\n.*\n.*\n.*)", output), WRAP[3])


@pytest.mark.warns("does not search this folder")
def test_install_advice(session, folder):
    output = denobridge(session, folder, "install", "terraform", "--dir", "mirror")
    method = find(r"(filesystem_mirror \{\n.*\n.*\n.*)", output)
    initialize(session, "terraform", method, "denobridge.invalid/local/denobridge")


def test_uninstall_command(session, folder):
    output = denobridge(session, folder.parent, "install", "pulumi", f"--dir=-{folder.name}")
    paths = words(session, find(r"rm -r (.*)", output))
    assert {Path(path).parent.name for path in paths} == {f"-{folder.name}"}
    assert not any(path.startswith("-") for path in paths)


def test_chmod_hint(session, folder):
    provider = folder / "terraform-provider-null"
    provider.chmod(0o644)
    output = denobridge(session, folder, WRAP[0], str(provider), *WRAP[2:])
    assert words(session, find(r"`chmod \+x (.*)`", output)) == [str(provider)]


def test_new_script_usage(session, folder):
    output = denobridge(session, folder, "new", "resource", "thing", "--dir", str(folder))
    literal = find(r"path  = (.*)", output)
    project = session.mkdir("project")
    (project / "main.tf").write_text(f'output "path" {{\nvalue = {literal}\n}}\n')
    session.run([tool("bin/terraform"), "apply", "-auto-approve"], cwd=project)
    path = session.run([tool("bin/terraform"), "output", "-raw", "path"], cwd=project)
    # Terraform normalizes every string to NFC.
    assert path == f"{folder}/thing.ts".replace("e\u0301", "\u00e9")
    # Pulumi YAML reads `$$` as `$`.
    assert json.loads(find(r"path: (.*)", output)).replace("$$", "$") == f"{folder}/thing.ts"
