"""A change fails if a hard policy cannot be asked about it."""

import itertools
import json

import pytest

pytestmark = pytest.mark.guard

POLICY = """
import { fail, integration } from "@denobridge/script-sdk/integration";

export default integration({
  name: "keep",
  filter: { types: ["local_file"] },
  hooks: { postPlan: ({ action }) => ["delete", "replace"].includes(action) ? fail("must stay") : undefined },
});
"""


def write_policy(project, policy=POLICY, extra=""):
    (project.directory / "keep.ts").write_text(policy)
    file = project.directory / "integrations.toml"
    file.write_text(f'[[integration]]\nname = "keep"\nscript = "keep.ts"\ntimeout = "2m"\n{extra}')
    return {"DENOBRIDGE_INTEGRATIONS": str(file)}


@pytest.mark.warns("development overrides")
@pytest.mark.parametrize("program", ["terraform", "pulumi"])
def test_discovered_file_needs_consent(open_project, program):
    project = open_project(program)
    project.workspace.env.pop("DENOBRIDGE_INTEGRATIONS", None)
    selected = write_policy(project)
    project.write(a="1")

    result = project.execute_without_run(program, *project.apply)
    assert (result.returncode != 0, project.objects()) == (True, {}), result
    assert "A policy has not checked this change" in result.stdout + result.stderr

    for index, (extra, env) in enumerate(
        [
            ("", selected),
            ("", {"DENOBRIDGE_INTEGRATIONS": ""}),
            ('fail_mode = "soft"', {}),
            ('scope.providers = ["aws"]', {}),
            ("other_tool = true", {}),
        ]
    ):
        write_policy(project, extra=extra)
        project.write(**{f"file{number}": "1" for number in range(index + 1)})
        result = project.execute_without_run(program, *project.apply, env=env)
        assert (result.returncode, len(project.objects())) == (0, index + 1), result


def test_plain_pulumi_reports_deletions_and_replacements(open_project):
    project = open_project("pulumi")
    selected = write_policy(project)
    project.write(database="1")
    assert project.execute_without_run("pulumi", *project.apply, env=selected).returncode == 0
    before = project.objects()

    for arguments in [project.destroy, (*project.apply, project.replace), (*project.apply, project.replace, "-f")]:
        result = project.execute_without_run("pulumi", *arguments, env=selected)
        assert ("must stay" in result.stdout + result.stderr, project.objects()) == (True, before), result

    write_policy(project, POLICY.replace('"delete", "replace"', '"update"'))
    result = project.execute_without_run("pulumi", *project.destroy, env=selected)
    assert (result.returncode, project.objects()) == (0, {}), result


@pytest.mark.parametrize("flags", [(), ("--skip-preview",)])
def test_forced_replacement_is_denied_before_its_deletion(open_project, flags):
    project = open_project("pulumi")
    selected = write_policy(project, POLICY.replace('"delete", ', ""))
    project.options["database"] = {"deleteBeforeReplace": True}
    project.write(database="1")
    assert project.execute_without_run("pulumi", *project.apply, env=selected).returncode == 0
    before = project.objects()

    result = project.execute_without_run("pulumi", *project.apply, project.replace, *flags, env=selected)
    assert ("must stay" in result.stdout + result.stderr, project.objects()) == (True, before), result

    write_policy(project, POLICY.replace(', "replace"', ""))
    result = project.execute_without_run("pulumi", *project.apply, project.replace, *flags, env=selected)
    assert result.returncode == 0, result


def test_misspelling_stops_the_run(terraform):
    terraform.write(a="1")

    terraform.record(hooks=["post-plann", "plan-stage-complete"])
    result = terraform.run("terraform", *terraform.apply)
    assert (result.returncode, "unknown hooks (`post-plann`)" in result.stderr) == (1, True), result

    terraform.configure({"script": "keep.ts"})
    write_policy(terraform, POLICY.replace("local_file", "local_files"))
    result = terraform.run("terraform", *terraform.apply)
    assert (result.returncode, "`local_files` matches nothing" in result.stderr) == (1, True), result
    assert terraform.objects() == {}

    write_policy(terraform, POLICY.replace('"local_file"', '"local_file", "local:index/file:File", "aws_instance"'))
    assert terraform.run("terraform", *terraform.apply).returncode == 0

    terraform.configure({"script": "keep.ts", "scope": {"providers": ["hashicrop/local"]}})
    result = terraform.run("terraform", *terraform.destroy)
    assert (result.returncode, "must stay" in result.stderr) == (1, True), result


@pytest.mark.slow_variants("tofu")
@pytest.mark.parametrize("program", ["terraform", "tofu"])
def test_destroy_sees_pending_renames(open_project, program):
    project = open_project(program, False)
    project.use_policy("guide")
    project.write(database="data", cache="data")
    project.host(*project.apply)

    def rename(*names):
        moves = [{"from": f"local_file.{old}", "to": f"local_file.{new}"} for old, new in itertools.pairwise(names)]
        (project.directory / f"{names[0]}.tf.json").write_text(json.dumps({"moved": moves}))

    rename("database", "orders", "sales")
    rename("cache", "scratch")
    project.write(sales="data", scratch="data")

    result = project.run(program, *project.destroy)
    assert (result.returncode, "must not be deleted" in result.stderr, len(project.objects())) == (1, True, 2), result

    project.host("plan", "-destroy", "-out=tfplan")
    (project.directory / "plan.json").write_text(project.host("show", "-json", "tfplan"))
    assert project.review("plan.json").returncode == 1

    project.host("state", "mv", "local_file.database", "local_file.sales")
    (project.directory / "database.tf.json").unlink()
    result = project.run(program, *project.destroy)
    assert (result.returncode, project.objects()) == (0, {}), result
