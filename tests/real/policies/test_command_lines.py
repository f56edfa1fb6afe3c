"""`run` checks a command that it understands, and refuses any other."""

import json

import pytest

from harness.sandbox import tool
from policies.test_second_check import install, prepare

# Gives OpenTofu the behavior of version 1.13, which takes minutes to build.
NEW_TOFU = """#!/bin/bash
set -o pipefail
case $1 in -chdir | --chdir) set -- "-chdir=$2" "${{@:3}}" ;; esac
# The plan holds the schemas, so `show` starts no wrapper.
[[ " $* " != *" show "* ]] || export TF_CLI_CONFIG_FILE={config}
{{ {variables} "{tofu}" "$@" 2>&1 >&3 | sed '/CLI command args/d' >&2; }} 3>&1
"""

# Logs its arguments, and ignores the flags that only newer versions have.
NEW_TERRAFORM = """#!/bin/bash
echo "$*" >> commands.txt
for word; do [[ $word =~ ^-(policies|lint|future) ]] || words+=("$word"); done
exec "{terraform}" "${{words[@]}}"
"""


def write_program(project, name, text):
    program = project.workspace.session.mkdir("bin") / name
    program.write_text(text)
    program.chmod(0o755)
    return program


def new_tofu(project, variables=""):
    config = project.directory / "terraformrc"
    return write_program(project, "tofu", NEW_TOFU.format(tofu=tool("bin/tofu"), config=config, variables=variables))


def write_data(directory, value):
    directory.mkdir(exist_ok=True)
    (directory / "main.tf").write_text(f'resource "terraform_data" "a" {{ input = "{value}" }}')
    return directory / "terraform.tfstate"


@pytest.mark.guard
def test_directory_may_be_a_separate_argument(terraform):
    terraform.record(hooks=["post-plan"], deny="public")
    tofu = new_tofu(terraform)

    for flag, value, code in [("-chdir", "public", 1), ("--chdir", "private", 0)]:
        state = write_data(terraform.directory / "infra", value)
        result = terraform.run(tofu, flag, "infra", *terraform.apply)
        assert (result.returncode, state.exists()) == (code, code == 0), result


@pytest.mark.guard
def test_shim_is_noticed_without_the_former_log_line(terraform):
    terraform.record(hooks=["post-plan"])
    state = write_data(terraform.directory, "private")

    result = terraform.run(new_tofu(terraform, "TF_CLI_ARGS_apply=-exclude=terraform_data.a"), *terraform.apply)
    assert (result.returncode, state.exists()) == (1, False), result
    assert "`-exclude=terraform_data.a` to `apply`, but not to `plan`" in result.stderr


@pytest.mark.warns("development overrides")
def test_wrapping_needs_no_provider_in_show(open_project):
    project = open_project("tofu", False)
    prepare(project)
    install(project)

    result = project.run(new_tofu(project), *project.apply)
    assert (result.returncode, len(project.objects())) == (0, 2), result


@pytest.mark.guard
@pytest.mark.warns("development overrides")
def test_bypassed_wrapper_fails_the_run(terraform):
    prepare(terraform)
    override = f'[[ " $* " = *" -help "* ]] || export TF_CLI_CONFIG_FILE="{terraform.directory}/terraformrc"'
    shim = write_program(terraform, "terraform", f'#!/bin/bash\n{override}\nexec "{tool("bin/terraform")}" "$@"\n')

    result = terraform.run(shim, *terraform.apply, flags=["--format=json", "--output=verdict.json"])
    assert (result.returncode, "applied without the wrapper" in result.stderr) == (1, True), result
    assert json.loads((terraform.directory / "verdict.json").read_text())["verdict"] == "undecided"


@pytest.mark.guard
@pytest.mark.warns("development overrides")
def test_reattached_provider_is_not_wrapped(terraform):
    prepare(terraform)
    terraform.host("plan", "-out=tfplan")

    # `show` would connect to the provider.
    shim = f'#!/bin/sh\nunset TF_REATTACH_PROVIDERS\nexec "{tool("bin/terraform")}" "$@"\n'
    variables = {"TF_REATTACH_PROVIDERS": '{"hashicorp/local": {}}'}
    result = terraform.run(write_program(terraform, "terraform", shim), "apply", "tfplan", env=variables)
    assert (result.returncode, terraform.objects()) == (1, {}), result
    assert "TF_REATTACH_PROVIDERS replaces the provider" in result.stderr


@pytest.mark.guard
@pytest.mark.parametrize(
    ("command", "way_out"),
    [
        ("terraform deploy", "correct the command"),
        ("terraform -profile output apply", "put the command before its flags"),
        ("terraform apply -auto-approve -help=false", "remove the flag"),
        ("terraform apply -future", "use a saved plan"),
        ("terraform destroy -future dir", "use a saved plan"),
        ("pulumi deploy", "correct the command"),
        ("pulumi --profile=a whoami", "put the command before its flags"),
        ("pulumi up --yes --future", "set PULUMI_OPTION_FUTURE"),
    ],
)
def test_refuses_unknown_syntax(terraform, command, way_out):
    name, *arguments = command.split()
    program = write_program(terraform, name, "#!/bin/sh\ntouch started\n")
    started = terraform.directory / "started"

    terraform.record(hooks=["post-plan"])
    result = terraform.run(program, *arguments)
    assert (result.returncode, way_out in result.stderr, started.exists()) == (125, True, False), result


@pytest.mark.guard
def test_new_flags_reach_their_half_of_the_apply(terraform):
    terraform.record(hooks=["post-plan"], deny="public")
    program = write_program(terraform, "terraform", NEW_TERRAFORM.format(terraform=tool("bin/terraform")))
    state = write_data(terraform.directory, "private")

    result = terraform.run(program, *terraform.apply, "-policies", "rules", "-lint", "all")
    assert (result.returncode, state.exists()) == (0, True), result
    plan, *_, apply = (terraform.directory / "commands.txt").read_text().splitlines()
    assert plan.startswith("plan -policies=rules -lint=all -out")
    assert apply.startswith("apply -auto-approve -policies=rules /")

    # A saved plan is the way out for an unknown flag, and is still checked.
    write_data(terraform.directory, "public")
    terraform.host("plan", "-out=tfplan")
    result = terraform.run(program, "apply", "-future", "tfplan")
    assert (result.returncode, "not allowed" in result.stderr) == (1, True), result
