"""Commands in which a policy would check something other than what the user means."""

import pytest

from harness.sandbox import provider_binary, tool

SIZED = 'variable "size" { default = "small" }\nresource "terraform_data" "a" { input = var.size }'


@pytest.mark.guard
def test_shim_must_pass_variables_to_plan_and_apply(terraform):
    terraform.record(hooks=["post-plan"])
    (terraform.directory / "main.tf").write_text(SIZED)
    (terraform.directory / "prod.tfvars").write_text('size = "large"')
    state = terraform.directory / "terraform.tfstate"

    def apply(*subcommands):
        variables = " ".join(f"TF_CLI_ARGS_{name}=-var-file=prod.tfvars" for name in subcommands)
        shim = terraform.directory / "terraform"
        shim.write_text(f'#!/bin/sh\n{variables} exec "{tool("bin/terraform")}" "$@"\n')
        shim.chmod(0o755)
        return terraform.run(shim, *terraform.apply)

    refused = apply("apply")
    assert (refused.returncode, state.exists()) == (1, False), refused
    assert "`-var-file=prod.tfvars` to `apply`, but not to `plan`" in refused.stderr

    assert apply("plan", "apply").returncode == 0
    assert "large" in state.read_text()


@pytest.mark.slow
@pytest.mark.warns("could not compare the arguments")
def test_shim_without_log_warns_once(terraform):
    terraform.record(hooks=["post-plan"])
    (terraform.directory / "main.tf").write_text(SIZED)

    shim = terraform.workspace.session.mkdir("shims") / "terraform"
    shim.write_text(f'#!/bin/sh\nTF_LOG_PATH=/dev/null exec "{tool("bin/terraform")}" "$@"\n')
    shim.chmod(0o755)

    script = "terraform apply -auto-approve && terraform destroy -auto-approve"
    result = terraform.run("sh", "-c", script, env={"PATH": f"{shim.parent}:/usr/bin:/bin"})
    assert (result.returncode, result.stderr.count("the tool did not log them")) == (0, 1), result


@pytest.mark.slow
@pytest.mark.warns("could not compare the arguments")
def test_shim_may_pass_a_temporary_variable_file(terraform):
    terraform.record(hooks=["post-plan"])
    (terraform.directory / "main.tf").write_text(SIZED)

    shim = terraform.directory / "terraform"
    shim.write_text(
        "#!/bin/sh\n"
        """echo 'size = "large"' > "$$.tfvars"\n"""
        'export TF_CLI_ARGS_plan="-var-file=$$.tfvars" TF_CLI_ARGS_apply="-var-file=$$.tfvars"\n'
        f'exec "{tool("bin/terraform")}" "$@"\n'
    )
    shim.chmod(0o755)

    applied = terraform.run(shim, *terraform.apply)
    assert applied.returncode == 0, applied
    assert "the values of `-var-file` change in every call" in applied.stderr
    assert "large" in (terraform.directory / "terraform.tfstate").read_text()


@pytest.mark.slow
def test_cached_schemas_give_the_same_events(terraform):
    mirror = terraform.workspace.session.mkdir("mirror")
    package = mirror / "registry.terraform.io/hashicorp/local/1.0.0/linux_amd64"
    package.mkdir(parents=True)
    (package / "terraform-provider-local").symlink_to(provider_binary("local"))

    config = mirror / "terraformrc"
    config.write_text(f'provider_installation {{\nfilesystem_mirror {{ path = "{mirror}" }}\n}}')
    cache = terraform.workspace.session.mkdir("cache")
    terraform.workspace.env |= {"TF_CLI_CONFIG_FILE": str(config), "DENOBRIDGE_CACHE": str(cache)}

    terraform.record(hooks=["post-plan"])
    terraform.write(a="1")
    terraform.host("init")
    terraform.host("plan", "-out=tfplan")

    def review():
        assert terraform.review("tfplan").returncode == 0
        [entry] = cache.glob("schemas/*")
        return entry.stat().st_ino, [event for event in terraform.events() if "planned_state" in str(event)]

    cold_entry, [cold] = review()
    warm_entry, [warm] = review()
    assert warm_entry == cold_entry, "the schemas were requested again"
    assert [warm[key] for key in ("planned_state", "redacted")] == [cold[key] for key in ("planned_state", "redacted")]


@pytest.mark.guard
@pytest.mark.warns("no plan has a provider", "omits the defaults")
def test_pulumi_names_are_undecided(open_project):
    project = open_project("pulumi", False)
    project.write(a="1", b="2")
    error = "[policy] may not recognize the resources of the Pulumi package `local`"

    project.record({"pulumi_names": False}, hooks=["post-plan"])
    result = project.run("pulumi", "up", "--yes")
    assert (result.returncode, result.stderr.count(error), project.objects()) == (1, 1, {}), result

    preview = project.preview()
    assert project.review(preview).returncode == 2

    for options in [{"pulumi_names": True}, {"pulumi_names": False, "scope": {"providers": ["aws"]}}]:
        project.record(options, hooks=["post-plan"])
        assert "may not recognize" not in project.review(preview).stdout
