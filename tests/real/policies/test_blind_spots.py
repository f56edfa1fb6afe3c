"""A hard policy allows only the values that it has seen."""

import pytest

from harness.sandbox import tool, write_cli_config

POLICY = """
import { integration } from "@denobridge/script-sdk/integration";

export default integration({
  name: "content",
  hooks: { postPlan: ({ planned_state }) => void planned_state?.content },
});
"""


def open_with_unknown_content(open_project, program, sends_events):
    project = open_project(program, sends_events)
    reference = "${source.id}" if program == "pulumi" else "${local_file.source.id}"
    project.write(source="text", copy=reference)

    (project.directory / "content.ts").write_text(POLICY)
    project.configure({"script": "content.ts", "blind_spots": "undecided"})
    return project


@pytest.mark.guard
def test_review_cannot_wait(open_project):
    project = open_with_unknown_content(open_project, "terraform", sends_events=False)

    project.host("plan", "-out=tfplan")
    result = project.review("tfplan")
    assert result.returncode == 2
    assert "local_file.copy: cannot decide without `content`: the value is unknown" in result.stdout + result.stderr


@pytest.mark.guard
@pytest.mark.warns("received the plan without")
def test_plan_has_only_listed_variables(terraform):
    plan = terraform.plan('variable "stage" { default = "prod" }')
    hook = "planStageComplete: ({ plan }) => void plan.variables.stage.value"
    policy = POLICY.replace("postPlan: ({ planned_state }) => void planned_state?.content", hook)
    (terraform.directory / "content.ts").write_text(policy)

    for options, code, message in [
        ({}, 2, "must set `variables`"),
        ({"variables": []}, 2, "cannot decide without `plan.variables.stage.value`"),
        ({"variables": ["stage"]}, 0, "Allowed"),
    ]:
        terraform.configure({"script": "content.ts", "include": ["plan"]} | options)
        result = terraform.review(plan)
        assert (result.returncode, message in result.stdout + result.stderr) == (code, True), result


@pytest.mark.guard
@pytest.mark.parametrize("file", ["tfplan", "plan.json"])
def test_copy_reads_only_arguments(terraform, file):
    (terraform.directory / "content.ts").write_text(
        POLICY.replace("planned_state?.content", "JSON.stringify(planned_state)")
    )
    terraform.configure({"script": "content.ts"})

    for value, code in [('"private"', 0), ('uuid() == "" ? "a" : "b"', 2), ("{ acl = uuid() }", 2)]:
        terraform.plan(f'resource "terraform_data" "a" {{ input = {value} }}')
        result = terraform.review(file)
        assert result.returncode == code, result


def use_reader(project, attribute, blind_spots="undecided-unless-unset"):
    policy = POLICY.replace("?.content }", "?.content, preApply: (event) => void event.planned_state?.content }")
    (project.directory / "content.ts").write_text(policy.replace("?.content", f"?.{attribute}"))
    project.configure({"script": "content.ts", "blind_spots": blind_spots})


def test_tells_unset_from_configured(terraform):
    provider = tool("bin/terraform-provider-time")
    write_cli_config(terraform.directory / "terraformrc", overrides={"hashicorp/time": provider.parent})
    terraform.plan('resource "time_static" "a" {}\nresource "time_static" "b" { rfc3339 = time_static.a.rfc3339 }')

    rule = '(event) => ({ status: "fail", message: inspect(event, "planned_state.rfc3339").cause })'
    policy = POLICY.replace("({ planned_state }) => void planned_state?.content", rule)
    (terraform.directory / "content.ts").write_text(policy.replace("{ integration }", "{ inspect, integration }"))
    terraform.configure({"script": "content.ts", "blind_spots": "undecided-unless-unset"})

    output = terraform.review("tfplan").stdout
    assert "time_static.a: unset" in output
    assert "time_static.b: configured" in output


@pytest.mark.slow
@pytest.mark.warns("where it is not set")
def test_allows_an_unset_argument_in_a_plan(terraform):
    provider = tool("bin/terraform-provider-time")
    write_cli_config(terraform.directory / "terraformrc", overrides={"hashicorp/time": provider.parent})
    (terraform.directory / "clock").mkdir()
    (terraform.directory / "clock/main.tf").write_text(
        'variable "start" { default = null }\nresource "time_static" "a" { rfc3339 = var.start }'
    )

    call = 'module "clock" {\nsource = "./clock"\ncount = 2\n}'
    (terraform.directory / "main.tf").write_text(call)
    terraform.host("get")
    terraform.plan(call)

    use_reader(terraform, "rfc3339")
    for file in ["tfplan", "plan.json"]:
        result = terraform.review(file)
        assert (result.returncode, result.stdout.count("`rfc3339` of time_static")) == (0, 1), result

    use_reader(terraform, "rfc3339", "undecided")
    assert terraform.review("tfplan").returncode == 2

    use_reader(terraform, "rfc3339")
    terraform.plan(call.replace("count = 2", "start = timestamp()"))
    assert terraform.review("tfplan").returncode == 2


@pytest.mark.slow
@pytest.mark.warns("where it is not set")
def test_allows_an_unset_argument_in_a_request(vault_project):
    vault_project.pulumi.write(resources={"apps": {"type": "vault:Mount", "properties": {"path": "a", "type": "kv"}}})

    use_reader(vault_project, "max_lease_ttl_seconds")
    result = vault_project.run("pulumi", "up", "--yes")
    assert (result.returncode, "where it is not set" in result.stdout + result.stderr) == (0, True), result


@pytest.mark.slow
@pytest.mark.parametrize(("program", "sends_events"), [("terraform", True), ("pulumi", True), ("pulumi", False)])
def test_allows_a_value_that_is_checked_later(open_project, program, sends_events):
    project = open_with_unknown_content(open_project, program, sends_events)

    result = project.run(program, *project.apply)
    assert (result.returncode, len(project.objects())) == (0, 2), result
    assert "`content`" not in result.stdout + result.stderr


@pytest.mark.guard
@pytest.mark.parametrize(("program", "sends_events"), [("terraform", True), ("pulumi", True), ("pulumi", False)])
def test_blocks_a_value_that_stays_unknown(open_project, program, sends_events):
    project = open_with_unknown_content(open_project, program, sends_events)
    read_id = '(planned_state?.filename === "copy.object" && planned_state.id)'
    (project.directory / "content.ts").write_text(POLICY.replace("planned_state?.content", read_id))

    result = project.run(program, *project.apply)
    assert "cannot decide without `id`" in result.stdout + result.stderr, result
    assert result.returncode != 0
    assert "copy.object" not in project.objects()


@pytest.mark.parametrize("program", ["terraform", "pulumi"])
def test_short_secret_spares_other_inputs(open_project, program):
    project = open_project(program)
    secret = {"fn::secret": "postgres"} if program == "pulumi" else '${sensitive("postgres")}'
    after_login = "${login.filename}" if program == "pulumi" else "${local_file.login.filename}"
    project.write(login=secret, database=f"aurora-postgresql after {after_login}")
    project.record()

    result = project.run(program, *project.apply)
    assert result.returncode == 0, result

    contents = {}
    for event in project.events():
        state = event.get("planned_state") or {}
        contents.setdefault(state.get("filename"), set()).add(state.get("content"))
    assert contents["database.object"] == {"aurora-postgresql after login.object"}
    assert contents["login.object"] == {None}
