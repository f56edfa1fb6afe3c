"""Packages the Gitea example, installs the release and manages a real server with it."""

import hashlib
import json
import sys
from types import SimpleNamespace

import pytest

from harness import terraform
from harness.pulumi import Pulumi
from harness.sandbox import ROOT, tool, write_cli_config
from harness.servers.gitea import USERNAME, Gitea

ADDRESS = "example.com/demo/gitea"


@pytest.fixture(scope="module")
def release(session, providers):
    folder = session.mkdir("release")
    # Stripping halves the time to compress and to install a debug build.
    program = folder / "terraform-provider-gitea"
    session.run(["strip", "-o", program, providers["gitea"]])
    sign = f"""--sign={sys.executable} -c 'import sys; open(sys.argv[1] + ".sig", "w").write("signature")'"""
    session.run(
        [program, "package", f"--root={ROOT / 'crates/framework/examples/gitea'}", "--mirror=mirror", sign], cwd=folder
    )
    return folder


def test_release_is_complete(release):
    for sums in (*release.glob("dist/terraform/*_SHA256SUMS"), release / "dist/pulumi/SHA256SUMS"):
        entries = [line.split() for line in sums.read_text().splitlines()]
        assert len(entries) == 2
        assert all(hashlib.sha256((sums.parent / name).read_bytes()).hexdigest() == digest for digest, name in entries)
    assert (release / "dist/terraform/terraform-provider-gitea_1.0.0_SHA256SUMS.sig").read_text() == "signature"
    assert "`GITEA_TOKEN`" in (release / "dist/docs/index.md").read_text()
    schema = json.loads((release / "dist/pulumi/schema.json").read_text())
    assert schema["language"]["nodejs"]["packageName"] == "@example/gitea"
    assert schema["resources"]["gitea:index:Label"]["properties"]["number"]["type"] == "number"


def terraform_host(workspace, release, name):
    def run(*arguments):
        return terraform.outcome(*workspace.run([tool(f"bin/{name}"), *arguments, "-json"])).check()

    def apply(program, imports):
        # A reference has the form `${NAME.ATTRIBUTE}`, and each resource is named after its type.
        text = json.dumps({f"gitea_{kind}": {kind: properties} for kind, properties in program.items()})
        for kind in program:
            text = text.replace(f"${{{kind}.", f"${{gitea_{kind}.{kind}.")
        blocks = {"terraform": {"required_providers": {"gitea": {"source": ADDRESS}}}, "resource": json.loads(text)}
        blocks["import"] = [{"to": f"gitea_{kind}.{kind}", "id": identifier} for kind, identifier in imports.items()]
        (workspace.directory / "main.tf.json").write_text(json.dumps(blocks))
        if not (workspace.directory / ".terraform").exists():
            workspace.session.run([tool(f"bin/{name}"), "init"], cwd=workspace.directory, env=workspace.env)
        return run("apply", "-auto-approve").applied

    config = workspace.directory / "terraformrc"
    workspace.env["TF_CLI_CONFIG_FILE"] = write_cli_config(config, mirror=release / "mirror")
    return SimpleNamespace(apply=apply, destroy=lambda: run("destroy", "-auto-approve"))


def pulumi_host(workspace, release):
    def apply(program, imports):
        resources = {
            kind: {
                "type": f"gitea:{kind.title()}",
                "properties": {name.replace("has_wiki", "hasWiki"): value for name, value in properties.items()},
                "options": {"import": imports[kind]} if kind in imports else {},
            }
            for kind, properties in program.items()
        }
        pulumi.write(resources=resources)
        pulumi.refresh().check()
        return pulumi.deploy(preview=False).check().applied

    pulumi = Pulumi(workspace)
    (archive,) = release.glob("dist/pulumi/*.tar.gz")
    install = [tool("bin/pulumi"), "plugin", "install", "resource", "gitea", "1.0.0", "--file", archive]
    workspace.session.run(install, cwd=workspace.directory, env=workspace.env)
    return SimpleNamespace(apply=apply, destroy=lambda: pulumi.destroy().check())


@pytest.mark.slow_variants("terraform", "pulumi")
@pytest.mark.parametrize("tool_name", ["terraform", "tofu", "pulumi"])
def test_lifecycle(session, workspace, release, tool_name):
    server, name = session.shared(Gitea), workspace.prefix

    def gitea(method, path, body=None):
        return server.call(method, f"/api/v1{path}", body, missing_ok=True)

    token = gitea("POST", f"/users/{USERNAME}/tokens", {"name": name, "scopes": ["all"]})["sha1"]
    workspace.env |= {"GITEA_URL": f"http://127.0.0.1:{server.port}", "GITEA_TOKEN": token, "NO_PROXY": "127.0.0.1"}
    host = pulumi_host(workspace, release) if tool_name == "pulumi" else terraform_host(workspace, release, tool_name)
    program = {
        "organization": {"name": name, "description": 'Say "hi"'},
        "repository": {"owner": "${organization.name}", "name": "app", "has_wiki": False, "timeouts": {"create": "5m"}},
    }
    assert host.apply(program, {}) == dict.fromkeys(program, "create")
    assert [gitea("GET", f"/repos/{name}/app")[field] for field in ("private", "has_wiki")] == [True, False]

    number = gitea("POST", f"/repos/{name}/app/labels", {"name": "bug", "color": "#ff00aa"})["id"]
    label = {"owner": "${organization.name}", "repository": "${repository.name}", "name": "bug", "color": "FF00AA"}
    program["label"] = label
    assert host.apply(program, {"label": f"{name}/app/{number}"}) == {}

    gitea("PATCH", f"/orgs/{name}", {"visibility": "private"})
    label["color"] = "00FF00"
    assert host.apply(program, {}) == {"organization": "update", "label": "update"}
    assert gitea("GET", f"/orgs/{name}")["visibility"] == "public"
    assert host.apply(program, {}) == {}

    program["repository"]["name"] = "renamed"
    assert host.apply(program, {}) == {"repository": "replace", "label": "replace"}
    assert [it["color"] for it in gitea("GET", f"/repos/{name}/renamed/labels")] == ["00ff00"]
    states = [file for file in workspace.directory.rglob("*") if file.suffix in (".tfstate", ".json")]
    assert not [file for file in states if token in file.read_text()]
    host.destroy()
    assert gitea("GET", f"/orgs/{name}") is None
