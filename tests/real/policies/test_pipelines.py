"""Policies behind CI wrappers, Terragrunt and mise, and with Conftest. The commands come from the guide."""

import json
import re
import shutil

import pytest

from harness.sandbox import ROOT, denobridge_binary, tool

GUIDE = (ROOT / "docs/guides/enforce-a-policy.md").read_text()
DENIAL = "must not be deleted or replaced"

# Like the wrapper of setup-terraform, it publishes every call and exits with 0 instead of 2.
WRAPPER = """#!/bin/sh
output=$("{folder}/terraform-bin" "$@"); code=$?
printf '%s\\n' "$output"
printf '%s\\nexitcode=%s\\n' "$output" $code >> "$GITHUB_OUTPUT"
[ $code = 0 ] || [ $code = 2 ]
"""


def follow(project, heading):
    """Runs the first shell block after a heading of the guide."""
    script = re.search(rf"# {heading}\n.*?```sh\n(.*?)```", GUIDE, re.DOTALL)[1]
    return project.execute("sh", "-ec", script)


def assert_denied(result):
    assert (result.returncode, DENIAL in result.stdout + result.stderr) == (1, True), result


@pytest.fixture
def guided(terraform):
    """The project after the guide's first section."""
    for name, content in re.findall(r"```\w+\n(?://|#) (\S+)\n(.*?)```", GUIDE, re.DOTALL):
        (terraform.directory / name).write_text(content)

    env = terraform.workspace.env
    env["PATH"] = f"{denobridge_binary().parent}:{env['PATH']}:{tool('pipelines/bin')}"
    env["DENOBRIDGE_INTEGRATIONS"] = str(terraform.directory / "integrations.toml")
    assert follow(terraform, "Write the policy").returncode == 0
    return terraform


def install_wrapper(project, folder):
    programs = project.workspace.session.mkdir("wrapper")
    (programs / "terraform-bin").symlink_to(tool("bin/terraform"))
    (programs / "terraform").write_text(WRAPPER.format(folder=folder or programs))
    (programs / "terraform").chmod(0o755)

    outputs = programs / "outputs"
    env = project.workspace.env
    env |= {"PATH": f"{programs}:{env['PATH']}", "TERRAFORM_CLI_PATH": str(programs), "GITHUB_OUTPUT": str(outputs)}
    return outputs


@pytest.mark.guard
def test_guide(guided):
    assert_denied(follow(guided, "Review a plan"))
    assert_denied(follow(guided, "Check while you deploy"))

    outputs = install_wrapper(guided, "$TERRAFORM_CLI_PATH")
    assert_denied(follow(guided, "GitHub Actions"))
    assert outputs.read_text().count("exitcode=") == 1


@pytest.mark.slow
def test_guide_checks_values_and_totals(guided):
    assert follow(guided, "Check values and totals").returncode == 0

    result = follow(guided, "Unknown and redacted values")
    assert (result.returncode, "Undecided: 0 violations, 1 error" in result.stdout) == (1, True), result

    (guided.directory / "token.tf").write_text('resource "terraform_data" "open" { input = "public" }')
    result = guided.execute("denobridge", "run", "--format=github", "--", "terraform", "plan")
    assert "\n::error title=limits,file=token.tf,line=1::" in result.stdout, result


@pytest.mark.slow
def test_guide_reports_pulumi_deployment(open_project):
    project = open_project("pulumi")
    project.write(database="orders")
    project.host(*project.apply)

    project.write(database="replaced")
    project.use_policy("guide")
    env = project.workspace.env
    env |= {"PATH": f"{denobridge_binary().parent}:{env['PATH']}", "DENOBRIDGE_INTEGRATIONS": "policy.json"}
    assert_denied(follow(project, "Pulumi in CI"))

    [result] = json.loads((project.directory / "policy.sarif").read_text())["runs"][0]["results"]
    assert result["locations"][0]["physicalLocation"]["artifactLocation"]["uri"].endswith("Pulumi.yaml")


@pytest.mark.guard
@pytest.mark.warns("overrides DENOBRIDGE_INTEGRATIONS")
def test_terragrunt_applies_all_units_or_none(guided):
    def write_unit(unit, name):
        (guided.directory / unit).mkdir(parents=True, exist_ok=True)
        (guided.directory / unit / "terragrunt.hcl").write_text("")
        (guided.directory / unit / "main.tf").write_text(f'resource "terraform_data" "{name}" {{}}')

    def states():
        return [file.read_text() for file in sorted(guided.directory.glob("*/db/**/terraform.tfstate"))]

    write_unit("dev/db", "cache")
    write_unit("prod/db", "database")
    assert follow(guided, "Terragrunt").returncode == 0
    before = states()
    assert len(before) == 2

    write_unit("dev/db", "other")
    write_unit("prod/db", "other")
    result = follow(guided, "Terragrunt")
    assert_denied(result)
    assert "root module prod/db" in result.stdout
    assert states() == before

    guided.use_policy("guide")
    assert "[policy] prod/db: terraform_data.database" in guided.run("terragrunt", "run", "--all", "plan").stderr


@pytest.mark.guard
@pytest.mark.warns("overrides DENOBRIDGE_INTEGRATIONS")
def test_mise(guided):
    pinned = guided.workspace.session.mkdir("pinned")
    (pinned / "bin").mkdir()
    (pinned / "bin/terraform").symlink_to(tool("bin/terraform"))
    (guided.directory / "mise.toml").write_text(f'[tools]\nterraform = "path:{pinned}"\n')
    guided.workspace.env |= {"MISE_TRUSTED_CONFIG_PATHS": str(guided.directory), "MISE_OFFLINE": "1"}
    assert_denied(follow(guided, "Version managers"))

    guided.use_policy("guide")
    assert_denied(guided.run("mise", "exec", "--", "terraform", "plan", "-destroy"))


@pytest.mark.slow
@pytest.mark.warns("receives sensitive values in plaintext")
def test_conftest_example(guided):
    guided.workspace.env["DENOBRIDGE_INTEGRATIONS"] = str(ROOT / "examples/integrations/conftest/integrations.toml")
    assert guided.execute("denobridge", "run", "--", "terraform", "plan").returncode == 0
    assert_denied(follow(guided, "Check while you deploy"))

    # More violations and a larger document than other events may have.
    guided.plan('resource "terraform_data" "database" {\ncount = 25\ninput = format("%100000s", "")\n}')
    guided.host("apply", "tfplan")
    guided.plan("")
    assert guided.execute("denobridge", "integrations", "review", "plan.json").stdout.count(DENIAL) == 25


@pytest.mark.guard
@pytest.mark.warns("receives sensitive values in plaintext")
@pytest.mark.parametrize(
    ("old", "new", "error"),
    [
        ("", "", None),
        ('"--all-namespaces"', '"--namespace=other"', "no rule ran"),
        ("args =", 'format = "pulumi", args =', 'the rules are for "pulumi"'),
    ],
)
def test_conftest_example_needs_matching_rules(terraform, old, new, error):
    example = shutil.copytree(ROOT / "examples/integrations/conftest", terraform.workspace.directory / "conftest")
    settings = example / "integrations.toml"
    settings.write_text(settings.read_text().replace(old, new))
    terraform.workspace.env["PATH"] = f"{tool('pipelines/bin/conftest').parent}:{terraform.workspace.env['PATH']}"
    terraform.plan('resource "terraform_data" "database" {}')

    result = terraform.execute(denobridge_binary(), "integrations", "review", "--integrations", settings, "plan.json")

    assert result.returncode == (1 if error else 0), result
    assert not error or error in result.stdout + result.stderr


@pytest.mark.guard
@pytest.mark.parametrize("folder", ["$TERRAFORM_CLI_PATH", None], ids=["known", "unknown"])
def test_wrapper_publishes_only_the_users_command(terraform, folder):
    terraform.record(hooks=["post-plan"])
    terraform.plan('resource "terraform_data" "a" { triggers_replace = sensitive("hidden-value") }')
    outputs = install_wrapper(terraform, folder)

    def published(run, *arguments, **options):
        outputs.write_text("")
        code = run("terraform", *arguments, **options).returncode
        return code, outputs.read_text()

    plan = ("plan", "-out=tfplan", "-detailed-exitcode")
    assert published(terraform.run, *plan) == published(terraform.execute, *plan)
    assert published(terraform.run_script, *plan) == published(terraform.execute, *plan)

    code, output = published(terraform.run, *terraform.apply)
    assert (code, output.count("exitcode="), "1 to add" in output) == (0, 1, folder is not None)
    assert published(terraform.run, "destroy", stdin="no\n")[0] == 1
    assert terraform.host("state", "list") == "terraform_data.a\n"


@pytest.mark.guard
def test_detected_bypass_fails_the_run(open_project):
    project = open_project("terraform")
    project.record(hooks=["post-plan"])
    project.write(a="1")
    pinned = tool("bin/terraform")

    for script, code in [
        (f"terraform version; {pinned} plan -out=tfplan", 1),
        (f"TF_CLI_ARGS_plan= {pinned} plan", 125),
        (f"terraform version; TF_CLI_ARGS_apply= {pinned} apply -auto-approve || true", 125),
    ]:
        assert project.run("sh", "-c", script).returncode == code, script


@pytest.mark.slow
@pytest.mark.parametrize("host", ["terraform", "tofu"])
def test_apply_keeps_variables_and_workspace_notice(open_project, host):
    project = open_project(host, False)
    project.record(hooks=["post-plan"])
    (project.directory / "terraform.tfvars").write_text('size = "file"')
    project.plan('variable "size" {}\noutput "size" { value = var.size }')
    project.host("workspace", "new", "staging")

    result = project.run(host, "apply", "-var=size=flag", stdin="yes\n")
    assert 'in workspace "staging"?' in result.stdout
    assert project.host("output", "-raw", "size") == "flag", result.stderr
