"""Projects of local files under `denobridge run`. The files stand for the objects on a server."""

import json
import re
import shlex
import sys
from pathlib import Path

import pytest

from harness.pulumi import GoBridge, OtherPlugin, Pulumi
from harness.sandbox import ROOT, denobridge_binary, provider_binary, write_cli_config
from harness.workspace import Workspace


class Project:
    def __init__(self, workspace, program):
        self.workspace, self.program, self.directory = workspace, program, workspace.directory
        # Pulumi resource options, by resource name.
        self.options = {}
        self.temporary = workspace.session.mkdir("tmp")
        workspace.env["TMPDIR"] = str(self.temporary)

    def use_policy(self, name, mode="hard", **settings):
        """Selects `test`, or the policy of the `guide` or the `example`."""
        if name == "guide":
            guide = (ROOT / "docs/guides/enforce-a-policy.md").read_text()
            (self.directory / "protect.ts").write_text(re.search(r"```ts\n(.*?)```", guide, re.DOTALL)[1])
            program = {"script": "protect.ts"}
        elif name == "example":
            program = {"script": str(ROOT / "examples/integrations/policy/policy.ts")}
            settings = {"rules": [{"name": "keep", "prevent_destroy": True, "message": "protected"}]}
        else:
            program = {"command": [sys.executable, str(Path(__file__).with_name("policy.py"))]}
            settings["temporary"] = str(self.temporary)
        self.configure(program | {"fail_mode": mode}, **settings)

    def record(self, options=None, **settings):
        """Selects `recorder.py`. `options` are further keys of its configuration."""
        program = {"command": [sys.executable, str(Path(__file__).with_name("recorder.py"))]}
        self.configure(program | (options or {}), **settings)

    def configure(self, options, **settings):
        integration = {"name": "policy", "timeout": "120s", "pulumi_names": True, "settings": settings} | options
        (self.directory / "policy.json").write_text(json.dumps({"integration": [integration]}))

    def run(self, *command, flags=(), **options):
        return self.execute(denobridge_binary(), "run", "--integrations=policy.json", *flags, "--", *command, **options)

    def review(self, *arguments, **options):
        command = [denobridge_binary(), "integrations", "review", "--integrations=policy.json"]
        return self.execute(*command, *arguments, **options)

    def host(self, *arguments, **env):
        """Runs the tool without a policy, and returns its output."""
        return self.workspace.session.run([self.program, *arguments], cwd=self.directory, env=self.workspace.env | env)

    def execute(self, *command, **options):
        result = self.execute_without_run(*command, **options)
        assert not list(self.temporary.glob("denobridge-runs-*/*")), "the run directory was not removed"
        return result

    def execute_without_run(self, *command, stdin="", env=None):
        """Without `denobridge run`, no process knows when the run directory can be removed."""
        (self.directory / "events.jsonl").write_text("")
        variables = self.workspace.env | (env or {})
        return self.workspace.session.execute(command, cwd=self.directory, env=variables, stdin=stdin, succeeds=None)

    def run_script(self, *command, **options):
        return self.run("sh", "-c", f"{shlex.join(map(str, command))}; exit $?", **options)

    def events(self):
        return [json.loads(line) for line in (self.directory / "events.jsonl").read_text().splitlines()]

    def objects(self):
        """A file that is deleted or written again loses its inode or its modification time."""
        return {file.name: (file.stat().st_ino, file.stat().st_mtime_ns) for file in self.directory.glob("*.object")}


class TerraformProject(Project):
    apply = ("apply", "-auto-approve")
    destroy = ("destroy", "-auto-approve")
    replace = "-replace=local_file.database"
    flags = ("-json", "-parallelism=1", "-refresh=false", "-no-color", "-lock-timeout=5s", "-input=false")

    def __init__(self, workspace, program, sends_events):
        super().__init__(workspace, program)
        folder = provider_binary("local").parent
        if sends_events:
            mirror = workspace.session.mkdir("wrapped")
            wrap = [
                "wrap",
                provider_binary("local"),
                "--as=hashicorp/local",
                "--version=1.0.0",
                "--dev",
                "--dir",
                mirror,
            ]
            workspace.session.run([denobridge_binary(), *wrap])

            # A copy of a debug build for each test would fill the disk.
            wrapper = next(mirror.rglob("terraform-provider-local*"))
            wrapper.unlink()
            wrapper.symlink_to(denobridge_binary())
            folder = wrapper.parent
        config = write_cli_config(self.directory / "terraformrc", overrides={"hashicorp/local": folder})
        workspace.env |= {"TF_CLI_CONFIG_FILE": config, "TF_DISABLE_PLUGIN_TLS": "1"}

    def write(self, **contents):
        files = {name: {"filename": f"{name}.object", "content": content} for name, content in contents.items()}
        (self.directory / "main.tf.json").write_text(json.dumps({"resource": {"local_file": files}}))

    def plan(self, source, unit="."):
        """Plans a root module. Returns the relative path of its JSON plan, which is next to `tfplan`."""
        (self.directory / unit).mkdir(parents=True, exist_ok=True)
        (self.directory / unit / "main.tf").write_text(source)

        self.host(f"-chdir={unit}", "plan", "-out=tfplan")
        (self.directory / unit / "plan.json").write_text(self.host(f"-chdir={unit}", "show", "-json", "tfplan"))
        return f"{unit}/plan.json"


class PulumiProject(Project):
    apply = ("up", "--yes")
    destroy = ("destroy", "--yes")
    replace = "--replace=urn:pulumi:dev::test::local:index/file:File::database"
    flags = ("--json", "--skip-preview", "--refresh", "--parallel=1", "--continue-on-error", "--diff")

    def __init__(self, workspace, program, sends_events, other_plugin=OtherPlugin):
        super().__init__(workspace, program)
        self.pulumi = (Pulumi if sends_events else other_plugin)(workspace)
        workspace.env["PULUMI_STACK"] = "dev"

    def write(self, **contents):
        def file(name, content):
            properties = {"filename": f"{name}.object", "content": content}
            return {"type": "local:File", "properties": properties, "options": self.options.get(name, {})}

        self.pulumi.write(resources={name: file(name, content) for name, content in contents.items()})

    def preview(self, *flags):
        output = self.host("preview", "--json", *flags, PULUMI_ENABLE_STREAMING_JSON_PREVIEW="")
        (self.directory / "preview.json").write_text(output)
        return "preview.json"


@pytest.fixture
def terraform(open_project):
    return open_project("terraform", False)


@pytest.fixture
def open_project(request, session):
    # CI does not build the Go bridge.
    other_plugin = GoBridge if request.node.get_closest_marker("slow") else OtherPlugin

    def open_with(program, sends_events=True):
        if program == "pulumi":
            return PulumiProject(workspace, program, sends_events, other_plugin)

        return TerraformProject(workspace, program, sends_events)

    with Workspace(session, ["local_file"]) as workspace:
        yield open_with


@pytest.fixture
def vault_project(session):
    types = ["auth_backend", "approle_auth_backend_role", "mount", "kv_secret_v2", "policy"]
    with Workspace(session, [f"vault_{name}" for name in types]) as workspace:
        yield PulumiProject(workspace, "pulumi", True)


@pytest.fixture
def database_project(session):
    types = ["postgresql_database", "postgresql_schema", "postgresql_role"]
    with Workspace(session, types) as workspace:
        yield PulumiProject(workspace, "pulumi", True)
