"""`run` wraps a provider to check the values that its plan lacks."""

import json

import pytest

from harness.config import PROVIDER_SETTINGS
from harness.sandbox import provider_binary, tool, write_cli_config
from harness.servers.moto import Moto
from harness.workspace import Workspace
from policies.conftest import TerraformProject

POLICY = """
import { fail, integration } from "@denobridge/script-sdk/integration";

export default integration({
  name: "content",
  hooks: { postPlan: ({ run, resource, planned_state }) => CONDITION ? fail("too public") : undefined },
});
"""

TOTAL_POLICY = """
import { fail, integration } from "@denobridge/script-sdk/integration";

let total = 0;
export default integration({
  name: "content",
  hooks: {
    postPlan: ({ planned_state }) => void (total += Number(planned_state?.content === "public")),
    planStageComplete: () => total > 0 ? fail("too public") : undefined,
  },
});
"""

RUNNING_TOTAL_POLICY = """
import { fail, integration } from "@denobridge/script-sdk/integration";

let total = 0;
export default integration({
  name: "content",
  filter: { types: ["local_file"] },
  hooks: {
    postPlan({ planned_state }) {
      const size = Number(planned_state.content);
      if ((total += size) > 100) return fail("over the budget");
    },
  },
});
"""

# The sizes are known and alike, known beside an unknown name, and unknown.
SIZES = """
resource "terraform_data" "late" { input = { name = "b", size = "%d" } }
resource "local_file" "a" {
  count    = 2
  filename = "a.object"
  content  = "20"
}
resource "local_file" "b" {
  filename = "${terraform_data.late.output.name}.object"
  content  = "30"
}
resource "local_file" "c" {
  filename = "c.object"
  content  = terraform_data.late.output.size
}
"""

REPLACEMENT_POLICY = """
import { fail, integration } from "@denobridge/script-sdk/integration";

export default integration({
  name: "content",
  filter: { types: ["local_file"], actions: ["replace"] },
  hooks: {
    postPlan: ({ prior_state: old, planned_state: next }) =>
      next.content.length !== old.content.length ? fail(`was ${old.content}`) : undefined,
  },
});
"""

REPLACED = """
resource "local_file" "%s" {
  filename = "${terraform_data.late.output[%d]}${terraform_data.late.output[0]}.object"
  content  = terraform_data.late.output[1]
  lifecycle { create_before_destroy = true }
}
"""

LATE = """
resource "terraform_data" "late" { input = { mode = "%s", other = "%s", a = "a.object", b = "b.object" } }
resource "local_file" "a" {
  filename = terraform_data.late.output.a
  content  = terraform_data.late.output.mode
}
resource "local_file" "b" {
  filename = terraform_data.late.output.b
  content  = terraform_data.late.output.other
}
"""

NOTE = "note: denobridge wraps"

pytestmark = pytest.mark.warns("development overrides")


def prepare(project, a="private", b="private", condition='planned_state?.content === "public"'):
    (project.directory / "content.ts").write_text(POLICY.replace("CONDITION", condition))
    project.configure({"script": "content.ts"})

    (project.directory / "terraform.tfstate").unlink(missing_ok=True)
    for name in project.objects():
        (project.directory / name).unlink()
    (project.directory / "main.tf").write_text(LATE % (a, b))


def install(project):
    """Replaces the project's development override with a locked provider."""
    mirror = project.workspace.session.mkdir("mirror")
    for host in ["registry.terraform.io", "registry.opentofu.org"]:
        package = mirror / host / "hashicorp/local/1.0.0/linux_amd64"
        package.mkdir(parents=True)
        launcher = package / "terraform-provider-local"
        launcher.write_text(f'#!/bin/sh\nexec "{provider_binary("local")}"\n')
        launcher.chmod(0o755)

    config = project.directory / "terraformrc"
    config.write_text(f'provider_installation {{\nfilesystem_mirror {{ path = "{mirror}" }}\n}}')
    project.host("init")


@pytest.mark.guard
@pytest.mark.parametrize("program", ["terraform", "tofu"])
def test_unknown_value_is_checked_in_one_run(open_project, program):
    project = open_project(program, False)
    prepare(project)
    install(project)
    files = [project.directory / name for name in [".terraform.lock.hcl", "terraformrc"]]
    before = [file.read_text() for file in files]

    result = project.run(program, *project.apply)
    assert (result.returncode, len(project.objects()), result.stderr.count(NOTE)) == (0, 2, 1), result
    assert [file.read_text() for file in files] == before

    result = project.run(program, *project.apply)
    assert (result.returncode, NOTE in result.stderr) == (0, False), result

    prepare(project, a="public")
    result = project.run(program, *project.apply)
    assert (result.returncode, "too public" in result.stderr, "a.object" in project.objects()) == (1, True, False), (
        result
    )


@pytest.mark.guard
@pytest.mark.warns("renamed the rejected plan")
def test_plan_leaves_the_decision_only_on_request(terraform):
    prepare(terraform, a="public")
    plan = ("terraform", "plan", "-out=tfplan", "-detailed-exitcode")

    result = terraform.run(*plan)
    assert (result.returncode, "--decide-at-apply" in result.stderr) == (1, True), result
    assert not (terraform.directory / "tfplan").exists()

    result = terraform.run(*plan, flags=["--decide-at-apply", "--format=json", "--output=verdict.json"])
    assert result.returncode == 2, result
    assert json.loads((terraform.directory / "verdict.json").read_text())["verdict"] == "undecided"

    result = terraform.run("terraform", "apply", "tfplan")
    assert (result.returncode, "a.object" in terraform.objects()) == (1, False), result


@pytest.mark.guard
def test_script_keeps_the_checks_of_its_plan(terraform):
    prepare(terraform, a="public")

    script = "terraform plan -out=tfplan && terraform apply tfplan"
    result = terraform.run("sh", "-c", script, flags=["--decide-at-apply"])
    assert (result.returncode, "too public" in result.stderr, "a.object" in terraform.objects()) == (1, True, False), (
        result
    )


@pytest.mark.guard
def test_change_is_undecided_if_a_shim_bypasses_the_wrapper(terraform):
    prepare(terraform)
    shim = terraform.directory / "terraform"
    override = f'[ "$1" = apply ] && export TF_CLI_CONFIG_FILE="{terraform.directory}/terraformrc"'
    shim.write_text(f'#!/bin/sh\n{override}\nexec "{tool("bin/terraform")}" "$@"\n')
    shim.chmod(0o755)

    result = terraform.run(shim, *terraform.apply)
    assert (result.returncode, terraform.objects()) == (1, {}), result
    assert "a shim replaces TF_CLI_CONFIG_FILE" in result.stderr


@pytest.mark.guard
def test_computed_value_is_not_postponed(terraform):
    prepare(terraform, condition='resource.type === "local_file" && planned_state?.content_md5 === ""')

    result = terraform.run("terraform", *terraform.apply)
    assert (result.returncode, (terraform.directory / "terraform.tfstate").exists()) == (1, False), result


@pytest.mark.guard
def test_provisioner_inherits_no_wrapper(terraform):
    prepare(terraform)
    provisioner = 'provisioner "local-exec" { command = "cp $TF_CLI_CONFIG_FILE inherited" }'
    (terraform.directory / "other.tf").write_text(f'resource "terraform_data" "other" {{\n{provisioner}\n}}')

    assert terraform.run("terraform", *terraform.apply).returncode == 0
    inherited = (terraform.directory / "inherited").read_text()
    assert ("dev_overrides" in inherited, "wrappers" in inherited) == (True, False)


@pytest.mark.guard
def test_rule_about_a_name_sees_every_candidate(terraform):
    condition = 'resource.name === "a" && run.root_module === "." && planned_state?.content === "public"'

    prepare(terraform, condition=condition)
    result = terraform.run("terraform", *terraform.apply)
    assert (result.returncode, len(terraform.objects())) == (0, 2), result

    prepare(terraform, a="public", condition=condition)
    result = terraform.run("terraform", *terraform.apply)
    assert (result.returncode, "a.object" in terraform.objects()) == (1, False), result
    assert "cannot decide without `resource.address`" in result.stderr


@pytest.mark.guard
@pytest.mark.parametrize(
    "rule",
    ['{ ...planned_state }.content.includes("public")', 'planned_state.content !== "private"'],
    ids=["throws", "denies"],
)
def test_hook_waits_for_the_value(terraform, rule):
    condition = f'resource.type === "local_file" && ({rule})'

    prepare(terraform, condition=condition)
    result = terraform.run("terraform", *terraform.apply)
    assert (result.returncode, len(terraform.objects())) == (0, 2), result

    prepare(terraform, a="public", condition=condition)
    result = terraform.run("terraform", *terraform.apply)
    assert (result.returncode, "too public" in result.stderr, "a.object" in terraform.objects()) == (1, True, False), (
        result
    )


@pytest.mark.guard
@pytest.mark.slow_variants("tofu")
@pytest.mark.parametrize("program", ["terraform", "tofu"])
@pytest.mark.parametrize(("size", "is_allowed"), [(30, True), (31, False)])
def test_running_total_counts_each_change_once(open_project, program, size, is_allowed):
    project = open_project(program, False)
    (project.directory / "content.ts").write_text(RUNNING_TOTAL_POLICY)
    project.configure({"script": "content.ts"})
    (project.directory / "main.tf").write_text(SIZES % size)

    result = project.run(program, *project.apply)
    outcome = (result.returncode == 0, "over the budget" not in result.stderr, "c.object" in project.objects())
    assert outcome == (is_allowed,) * 3, result


@pytest.mark.guard
def test_inspected_value_is_checked_again(open_project):
    project = open_project("terraform")
    prepare(project, a="public", condition='inspect(event, "planned_state.content").value === "public"')

    policy = project.directory / "content.ts"
    policy.write_text(
        policy.read_text().replace("{ fail,", "{ fail, inspect,").replace("{ run, resource, planned_state }", "event")
    )
    result = project.run("terraform", *project.apply)
    assert (result.returncode, "too public" in result.stderr, "a.object" in project.objects()) == (1, True, False), (
        result
    )


@pytest.mark.guard
def test_total_cannot_wait(terraform):
    prepare(terraform, a="public")
    (terraform.directory / "content.ts").write_text(TOTAL_POLICY)

    result = terraform.run("terraform", *terraform.apply)
    assert (result.returncode, terraform.objects()) == (1, {}), result
    assert "a policy with `plan-stage-complete` cannot wait" in result.stderr


@pytest.mark.guard
@pytest.mark.parametrize("names", ["a", "ab"], ids=["unique", "ambiguous"])
def test_second_check_of_a_replacement_has_the_old_object(terraform, names):
    (terraform.directory / "content.ts").write_text(REPLACEMENT_POLICY)
    terraform.configure({"script": "content.ts"})

    def apply(generation, content):
        program = f'resource "terraform_data" "late" {{ input = ["{generation}", "{content}", "a", "b"] }}'
        program += "".join(REPLACED % (name, index + 2) for index, name in enumerate(names))
        (terraform.directory / "main.tf").write_text(program)
        return terraform.run("terraform", *terraform.apply)

    for generation in [1, 2]:
        result = apply(generation, "private")
        assert result.returncode == 0, result
    before = terraform.objects()

    result = apply(3, "public")
    assert (result.returncode, "was private" in result.stderr, terraform.objects()) == (1, True, before), result


@pytest.mark.guard
def test_preview_leaves_the_decision_only_on_request(open_project):
    project = open_project("pulumi")
    (project.directory / "content.ts").write_text(POLICY.replace("CONDITION", 'planned_state?.content === "public"'))
    project.configure({"script": "content.ts"})
    project.write(source="text", copy="${source.id}")

    result = project.run("pulumi", "preview")
    assert (result.returncode, "--decide-at-apply" in result.stderr) == (1, True), result
    assert project.run("pulumi", "preview", flags=["--decide-at-apply"]).returncode == 0


# This repeats `test_unknown_value_is_checked_in_one_run` with the AWS provider.
@pytest.mark.slow
@pytest.mark.parametrize("program", ["terraform", "tofu"])
def test_bucket_policy_names_its_bucket(session, program):
    with Workspace(session, ["aws_s3_bucket"]) as workspace:
        project = TerraformProject(workspace, program, sends_events=False)
        write_cli_config(project.directory / "terraformrc", overrides={"hashicorp/aws": provider_binary("aws").parent})

        condition = """resource.type === "aws_s3_bucket_policy" && planned_state?.policy.includes('"Principal":"*"')"""
        (project.directory / "content.ts").write_text(POLICY.replace("CONDITION", condition))
        project.configure({"script": "content.ts"})

        def write(name, principal):
            statement = {"Effect": "Allow", "Principal": principal, "Action": "s3:GetObject", "Resource": "ARN/*"}
            policy = json.dumps({"Statement": [statement]}, separators=(",", ":"))
            bucket = f"aws_s3_bucket.{name}"

            arguments = {"bucket": f"${{{bucket}.id}}", "policy": policy.replace("ARN", f"${{{bucket}.arn}}")}
            resources = {
                "aws_s3_bucket": {name: {"bucket": f"{workspace.prefix}-{name}"}},
                "aws_s3_bucket_policy": {name: arguments},
            }
            (project.directory / f"{name}.tf.json").write_text(json.dumps({"resource": resources}))

        def read_policy(name):
            return session.shared(Moto).aws("s3", "get_bucket_policy", Bucket=f"{workspace.prefix}-{name}")["Policy"]

        (project.directory / "main.tf.json").write_text(json.dumps({"provider": {"aws": PROVIDER_SETTINGS["aws"]}}))
        write("private", {"AWS": "arn:aws:iam::123456789012:root"})
        result = project.run(program, *project.apply)
        assert result.returncode == 0, result
        assert f"{workspace.prefix}-private/*" in read_policy("private")

        # Another job has made this plan, without denobridge.
        write("public", "*")
        project.host("plan", "-out=tfplan")
        result = project.run(program, "apply", "tfplan")
        assert (result.returncode, "too public" in result.stderr) == (1, True), result
        with pytest.raises(Exception, match="NoSuchBucketPolicy"):
            read_policy("public")


@pytest.mark.slow
def test_replacement_that_deletes_first_names_a_way_out(terraform):
    prepare(terraform)
    assert terraform.run("terraform", *terraform.apply).returncode == 0

    program = LATE % ("new", "private")
    (terraform.directory / "main.tf").write_text(program)
    result = terraform.run("terraform", *terraform.apply)
    assert (result.returncode, "`create_before_destroy`" in result.stderr) == (1, True), result

    lifecycle = "  lifecycle { create_before_destroy = true }\n  filename ="
    (terraform.directory / "main.tf").write_text(program.replace("  filename =", lifecycle))
    assert terraform.run("terraform", *terraform.apply).returncode == 0
