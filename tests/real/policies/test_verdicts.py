"""A denial means that a policy saw a violation, and an approval that it saw every change."""

import json
import re
import sys

import pytest

from harness.config import PROVIDER_SETTINGS
from harness.sandbox import ROOT, provider_binary, tool, write_cli_config

POLICY = """
import process from "node:process";
import { fail, inspect, integration } from "@denobridge/script-sdk/integration";

export default integration({
  name: "policy",
  filter: { types: [%s] },
  hooks: { postPlan(event) { const state = event.planned_state; if (state) { %s } }, %s },
});
"""

PYTHON_POLICY = """
import sys
sys.path.insert(0, %r)
from denobridge_integration import Integration, fail

integration = Integration("policy", filter={"types": ["local_file"]})
integration.hook("post_plan_resource")(lambda event, _: None if event["planned_state"][%r] else fail("violation"))
integration.serve()
"""

LATE_MODE = """
resource "terraform_data" "mode" {
  input            = "0600"
  triggers_replace = %d
}
resource "local_file" "a" {
  filename        = "a.object"
  content         = "%d"
  file_permission = terraform_data.mode.output
}
"""

COMPONENTS = {
    "runtime": "yaml",
    "name": "site",
    "components": {
        "Chart": {"inputs": {"release": {"type": "string"}}, "outputs": {"release": "${release}"}},
        "Bare": {"outputs": {"release": "old"}},
    },
}

pytestmark = pytest.mark.warns("development overrides")


def use_rule(project, type_name, body, hooks="", **options):
    (project.directory / "policy.ts").write_text(POLICY % (json.dumps(type_name), body, hooks))
    project.configure({"script": "policy.ts"} | options)


def judge(project, *command):
    """Returns the verdict and the messages of a run."""
    result = project.run(*command, flags=["--format=json", "--output=verdict.json"])
    return json.loads((project.directory / "verdict.json").read_text())["verdict"], result.stderr


@pytest.mark.warns("failed the check after reading")
def test_unknown_value_is_no_violation_and_no_crash(terraform):
    allow_list = 'if (state.file_permission !== "0600") return fail("violation");'
    use_rule(terraform, "local_file", allow_list)
    (terraform.directory / "main.tf").write_text(LATE_MODE % (1, 1))
    assert judge(terraform, "terraform", *terraform.apply)[0] == "allowed"

    (terraform.directory / "main.tf").write_text(LATE_MODE % (2, 2))
    terraform.host("plan", "-out=tfplan")
    for body, way_out in [
        (allow_list, "create_before_destroy"),
        ("state.file_permission.trim();", "create_before_destroy"),
        ('if (!state.content_md5) return fail("violation");', "check an argument instead"),
        ("state.content_md5.trim();", "check an argument instead"),
    ]:
        use_rule(terraform, "local_file", body)
        verdict, output = judge(terraform, "terraform", "apply", "tfplan")
        assert (verdict, way_out in output, re.search("violation|TypeError", output)) == ("undecided", True, None)

    for attribute in ["file_permission", "content_md5"]:
        (terraform.directory / "policy.py").write_text(PYTHON_POLICY % (str(ROOT / "libraries/python"), attribute))
        terraform.configure({"command": [sys.executable, "policy.py"]})
        result = terraform.review("tfplan")
        assert (result.returncode, f"cannot decide without `{attribute}`" in result.stdout) == (2, True), result

    # With `warn`, the hook reads `undefined`.
    use_rule(terraform, "local_file", allow_list, blind_spots="warn")
    assert terraform.review("tfplan").returncode == 1


@pytest.mark.guard
@pytest.mark.warns("where it is not set")
def test_crash_after_an_unset_argument_stays_a_crash(terraform):
    write_conflict(terraform, "")
    use_rule(terraform, "classic_conflict", "state.name.trim();")

    verdict, output = judge(terraform, "terraform", *terraform.apply)
    assert (verdict, "TypeError" in output or "reading 'trim'" in output) == ("undecided", True), output


@pytest.mark.guard
def test_computed_value_stops_before_any_change(open_project):
    project = open_project("terraform")
    project.write(first="text", second="${local_file.first.filename}")
    use_rule(project, "local_file", 'if (state.filename === "second.object") return fail(`${state.id}`);')

    assert (judge(project, "terraform", *project.apply)[0], project.objects()) == ("undecided", {})


def write_conflict(project, arguments):
    provider = tool("bin/terraform-provider-classic")
    write_cli_config(project.directory / "terraformrc", overrides={"hashicorp/classic": provider.parent})

    state = project.directory / "terraform.tfstate"
    state.unlink(missing_ok=True)
    (project.directory / "main.tf").write_text(f"""
        provider "classic" {{ folder = "." }}
        variable "has_prefix" {{ default = true }}
        resource "terraform_data" "late" {{ input = "acme-" }}
        resource "classic_conflict" "a" {{\n{arguments}\n}}
    """)
    return state


@pytest.mark.guard
@pytest.mark.parametrize(
    "arguments",
    [
        'name_prefix = "acme-"',
        'name = var.has_prefix ? null : "a"\nname_prefix = var.has_prefix ? terraform_data.late.output : null',
    ],
    ids=["literal", "module"],
)
def test_generated_name_is_refused_before_any_change(terraform, arguments):
    state = write_conflict(terraform, arguments)

    use_rule(terraform, "classic_conflict", 'if (!state.name.startsWith("acme-")) return fail("violation");')
    verdict, output = judge(terraform, "terraform", *terraform.apply)
    assert (verdict, "generates the value from `name_prefix`" in output, state.exists()) == ("undecided", True, False)

    # A copy of the state does not need the name.
    use_rule(terraform, "classic_conflict", "JSON.stringify(state);")
    assert judge(terraform, "terraform", *terraform.apply)[0] == "allowed"


@pytest.mark.guard
def test_every_client_learns_of_a_generated_name(terraform):
    write_conflict(terraform, 'name_prefix = "acme-"')
    terraform.host("plan", "-out=tfplan")
    terraform.record(hooks=["post-plan"])
    terraform.review("tfplan")

    [event] = [event for event in terraform.events() if event["resource"]["type"] == "classic_conflict"]
    assert (event["can_wait"], event["unknown_arguments"]) == (True, ["planned_state.name"])


def test_naming_rule_of_the_manual_accepts_a_prefix(terraform):
    guide = (ROOT / "docs/guides/enforce-a-policy.md").read_text()
    rule = re.search(r"### Check names.*?```ts\n(.*?)```", guide, re.DOTALL)[1]

    write_conflict(terraform, 'name_prefix = "other-"')
    use_rule(terraform, "classic_conflict", rule, blind_spots="warn")
    assert judge(terraform, "terraform", "plan")[0] == "denied"

    use_rule(terraform, "classic_conflict", rule)
    for arguments, verdict in [
        ('name_prefix = "other-"', "denied"),
        ('name = "other"', "denied"),
        ("", "denied"),
        ("name = terraform_data.late.output", "allowed"),
        ("name_prefix = terraform_data.late.output", "allowed"),
    ]:
        write_conflict(terraform, arguments)
        assert judge(terraform, "terraform", *terraform.apply)[0] == verdict, arguments
    assert judge(terraform, "terraform", "plan")[0] == "allowed"


@pytest.mark.guard
def test_tags_wait_only_if_the_apply_can_know_them(terraform):
    write_cli_config(terraform.directory / "terraformrc", overrides={"hashicorp/aws": provider_binary("aws").parent})
    settings = PROVIDER_SETTINGS["aws"] | {"region": "us-east-1", "access_key": "test", "secret_key": "test"}
    notes = {"empty": "", "late": "${terraform_data.late.id}"}
    roles = {
        name: {"name": name, "assume_role_policy": "{}", "tags": {"owner": "a", "note": note}}
        for name, note in notes.items()
    }
    program = {"provider": {"aws": settings}, "resource": {"aws_iam_role": roles, "terraform_data": {"late": {}}}}
    (terraform.directory / "main.tf.json").write_text(json.dumps(program))

    use_rule(terraform, "aws_iam_role", 'if (!state.tags_all.owner) return fail("violation");')
    result = terraform.run("terraform", "plan", flags=["--decide-at-apply"])
    assert re.findall(r"error: .*", result.stderr) == [
        "error: [policy] cannot decide without `tags_all` of aws_iam_role.empty: the value is unknown"
    ]
    assert "`tags?.KEY ?? tags_all?.KEY`" in result.stderr


@pytest.mark.guard
@pytest.mark.warns("without the literals")
def test_scope_covers_a_provider_with_the_same_types(terraform):
    folder = terraform.workspace.session.mkdir("beta")
    (folder / "terraform-provider-local-beta").symlink_to(provider_binary("local"))
    write_cli_config(terraform.directory / "terraformrc", overrides={"hashicorp/local-beta": folder})

    def apply(content):
        (terraform.directory / "terraform.tfstate").unlink(missing_ok=True)
        (terraform.directory / "main.tf").write_text(f"""
            resource "terraform_data" "late" {{ input = "{content}" }}
            resource "local_file" "a" {{
              provider = local-beta
              filename = "{content}.object"
              content  = terraform_data.late.output
            }}
        """)
        return judge(terraform, "terraform", *terraform.apply)[0]

    scope = {"providers": ["local"]}
    use_rule(terraform, "local_file", 'if (state.content === "public") return fail("violation");', scope=scope)
    assert (apply("public"), apply("private"), list(terraform.objects())) == ("denied", "allowed", ["private.object"])

    terraform.record(
        {"scope": scope, "include": ["plan"], "variables": [], "values": "none"}, hooks=["plan-stage-complete"]
    )
    terraform.host("plan", "-destroy", "-out=tfplan")
    terraform.review("tfplan")
    [totals] = [event for event in terraform.events() if event["hook"] == "plan_stage_complete"]
    assert totals["counts"]["delete"] == 1
    assert [change["address"] for change in totals["plan"]["resource_changes"]] == ["local_file.a"]


def test_stray_output_is_logged(terraform):
    printed = json.dumps('[INFO] ready\n{"id": 2, "result": "ok"}\nno line break')
    rule = f'process.stdout.write({printed}); if (state.input === "public") return fail("violation");'
    use_rule(terraform, "terraform_data", rule)

    for value, verdict in [("public", "denied"), ("private", "allowed")]:
        (terraform.directory / "main.tf").write_text(f'resource "terraform_data" "a" {{ input = "{value}" }}')
        assert judge(terraform, "terraform", *terraform.apply)[0] == verdict


@pytest.fixture
def site(open_project):
    project = open_project("pulumi")
    (project.directory / "site").mkdir()
    (project.directory / "site/PulumiPlugin.yaml").write_text(json.dumps(COMPONENTS))
    return project


def write_component(project, type_name, **properties):
    source = {"type": "local:File", "properties": {"filename": "old", "content": "text"}}
    component = {"type": f"site:index:{type_name}", "properties": properties}
    plugins = {"providers": [{"name": "site", "path": "site"}]}
    project.pulumi.write(resources={"source": source, "web": component}, plugins=plugins)


@pytest.mark.guard
def test_policy_checks_the_component_that_it_names(site):
    rule = 'if (state.release.length !== 3) return fail("violation");'
    use_rule(site, "site:index:Chart", rule, scope={"providers": ["local"]})

    # The ID is unknown in the preview.
    for release, verdict in [("older", "denied"), ("${source.id}", "denied"), ("new", "allowed")]:
        write_component(site, "Chart", release=release)
        assert judge(site, "pulumi", *site.apply)[0] == verdict, release


@pytest.mark.warns("omits the defaults", "no plan has a provider")
def test_other_policies_see_no_component(site):
    write_component(site, "Bare")
    preview = site.preview("--show-sames")

    use_rule(site, "site:index:Bare", 'if (state.release === "old") return fail("violation");')
    result = site.review(preview)
    assert (result.returncode, "Pulumi has no inputs for this component" in result.stdout) == (2, True), result

    site.record(hooks=["pre-plan", "post-plan", "plan-stage-complete", "pre-apply"])
    assert site.review(preview).returncode == 0
    assert "site:index" not in json.dumps(site.events())
    assert [event["counts"]["create"] for event in site.events() if event["hook"] == "plan_stage_complete"] == [1]

    site.record({"scope": {"providers": ["site"]}}, hooks=["post-plan"])
    assert "no plan has a provider in the integration's scope" in site.review(preview).stdout
