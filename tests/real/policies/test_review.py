"""`denobridge integrations review` gives the verdict of a deployment, or none."""

import json
import shutil
from xml.etree import ElementTree

import pytest

from harness.sandbox import ROOT

DATABASE = 'resource "terraform_data" "database" { triggers_replace = "v1" }\n'
ALL_STEPS = ("--show-sames", "--show-replacement-steps")


@pytest.mark.guard
@pytest.mark.slow_variants("tofu")
@pytest.mark.parametrize("host", ["terraform", "tofu"])
def test_every_method_gives_the_same_verdict(open_project, host):
    project = open_project(host, False)
    project.plan(DATABASE)

    for hook in ("pre-plan", "post-plan", "plan-stage-complete", "apply-stage-start", "pre-apply"):
        project.record(hooks=[hook], deny=".")
        results = [
            project.review("plan.json", env={"PATH": ""}),
            project.review("tfplan"),
            project.run(host, "plan"),
            project.run(host, *project.apply),
        ]
        for result in results:
            assert (result.returncode, "not allowed" in result.stdout + result.stderr) == (1, True), result
    assert not (project.directory / "terraform.tfstate").exists()


@pytest.mark.parametrize(("mode", "code", "level"), [("hard", 1, "denied"), ("soft", 0, "warning")])
def test_reports_every_violation_once(terraform, mode, code, level):
    files = [terraform.plan('resource "terraform_data" "a" { count = 15 }', unit) for unit in ("dev/db", "prod/db")]
    terraform.record({"fail_mode": mode}, hooks=["pre-plan", "pre-apply"], deny=".")

    result = terraform.review("--format=json", *files)
    findings = [(finding["level"], finding["root_module"]) for finding in json.loads(result.stdout)["findings"]]
    assert result.returncode == code
    assert findings == [(level, "dev/db")] * 15 + [(level, "prod/db")] * 15
    assert len(terraform.events()) == 60


@pytest.mark.guard
def test_budgets_add_up(terraform):
    files = [terraform.plan(DATABASE, unit) for unit in ("dev/db", "prod/db")]
    prices = {"currency": "USD", "types": {"terraform_data": {"each": 60}}}
    terraform.configure({"script": str(ROOT / "examples/integrations/cost/cost.ts")}, budget=100, prices=prices)

    assert terraform.review(files[0], f"./{files[0]}").returncode == 0
    result = terraform.review(*files)
    assert (result.returncode, "+120.00 USD" in result.stdout) == (1, True)

    result = terraform.run("sh", "-ec", "for unit in */db; do terraform -chdir=$unit plan; done")
    assert "[policy] prod/db: plan-stage-complete: +120.00 USD" in result.stderr


@pytest.mark.guard
def test_events_have_moves_imports_and_removals(terraform):
    terraform.plan(DATABASE + 'resource "terraform_data" "old" {}')
    terraform.host("apply", "tfplan")
    terraform.plan("""
        resource "terraform_data" "orders" { triggers_replace = "v2" }
        resource "terraform_data" "found" {}
        moved {
          from = terraform_data.database
          to   = terraform_data.orders
        }
        import {
          to = terraform_data.found
          id = "1"
        }
        removed {
          from = terraform_data.old
          lifecycle { destroy = false }
        }
    """)

    terraform.record(hooks=["post-plan", "plan-stage-complete"])
    terraform.review("plan.json")
    found, orders, totals = terraform.events()
    assert found["import"] is True
    assert orders["resource"]["previous_address"] == "terraform_data.database"
    assert totals["removals"] == [{"address": "terraform_data.old", "root_module": "."}]

    terraform.record({"include": ["removals"]}, hooks=["post-plan"], deny="removed_from_state")
    assert "terraform_data.old: not allowed" in terraform.review("plan.json").stdout
    terraform.use_policy("guide")
    assert terraform.review("plan.json").returncode == 1


@pytest.mark.guard
@pytest.mark.warns("has no events for these hooks")
@pytest.mark.warns("without the literals")
def test_provider_settings_are_opt_in(terraform):
    config = terraform.directory / "terraformrc"
    config.write_text(config.read_text().replace("hashicorp/local", "hashicorp/tls"))
    terraform.plan("""
        variable "user" { default = "ci" }
        provider "tls" {
          alias = "proxied"
          proxy {
            url      = "http://127.0.0.1:1"
            username = "${var.user}-2"
            password = "made-up-password"
          }
        }
        resource "tls_private_key" "key" {
          provider  = tls.proxied
          algorithm = "ED25519"
        }
    """)

    terraform.record({"include": ["plan"], "variables": []})
    assert terraform.review("plan.json").returncode == 0
    assert "127.0.0.1" not in str(terraform.events())

    terraform.record({"include": ["provider-settings"]}, hooks=["post-plan"])
    for file in ("plan.json", "tfplan"):
        terraform.review(file)
        [event] = terraform.events()
        assert event["provider_config"] == {"proxy": [{"url": "http://127.0.0.1:1"}]}
        assert event["unknown"]["provider_config"] == ["proxy[0].username"]
        assert event["redacted"]["provider_config"] == ["proxy[0].password"]


@pytest.mark.guard
@pytest.mark.warns("has no events for these hooks", "receives sensitive values in plaintext")
@pytest.mark.warns("without the literals")
def test_plan_document_is_redacted_by_default(terraform):
    source = """
        variable "word" {
          default   = "marmalade-sandwich"
          sensitive = true
        }
        resource "local_sensitive_file" "a" {
          filename = "visible-name"
          content  = "zq!"
        }
        resource "terraform_data" "b" { input = "marmalade-sandwich-queue" }
        output "result" {
          value     = upper(var.word)
          sensitive = true
        }
    """
    terraform.plan(source)
    terraform.host("apply", "tfplan")
    terraform.plan(source.replace("zq!", "zq?"))

    def document(**options):
        terraform.record({"include": ["plan"], "variables": []} | options, hooks=["plan-stage-complete"])
        assert terraform.review("plan.json").returncode == 0
        return terraform.events()[0]["plan"]

    redacted = document()
    assert redacted["resource_changes"][0]["change"]["after"]["filename"] == "visible-name"
    assert not [secret for secret in ("marmalade", "zq!", "zq?") if secret in str(redacted).lower()]
    for limit in ({"values": "none"}, {"attributes": ["input"]}, {"scope": {"providers": ["terraform"]}}):
        assert "visible-name" not in str(document(**limit)), limit
    assert document(values="full") == json.loads((terraform.directory / "plan.json").read_text())


@pytest.mark.guard
@pytest.mark.warns("has no events for these hooks")
def test_bad_input_is_undecided(terraform):
    plan = (terraform.directory / terraform.plan(DATABASE)).read_text()
    terraform.record()
    bad = terraform.directory / "bad.json"

    for text, reason in [
        ("", "empty or truncated"),
        (plan[:-20], "empty or truncated"),
        (plan + plan, "not one JSON document"),
        ('{"format_version": "1.0", "values": {}}', "not a plan"),
        (plan.replace('"planned_values"', '"other"'), "incomplete: it lacks `planned_values`"),
        (plan.replace('"provider_name"', '"other"'), "missing field `provider_name`"),
        ('{"configuration":' + "[" * 100_000, "recursion limit"),
        (plan.replace('"errored":false', '"errored":true'), "planning failed"),
        (plan.replace('["create"]', '["merge"]'), "not supported"),
        (plan.replace('["create"]', '"hidden-value"'), "wrong type at line 1"),
    ]:
        bad.write_text(text)
        result = terraform.review("plan.json", "bad.json")
        assert (result.returncode, reason in result.stdout) == (2, True), result.stdout
        assert "hidden-value" not in result.stdout

    with bad.open("wb") as file:
        file.truncate(257 << 20)
    assert "larger than the limit" in terraform.review("bad.json").stdout


@pytest.mark.guard
def test_broken_policy_is_undecided(terraform):
    terraform.plan(DATABASE)

    terraform.use_policy("test", hook="pre-plan", failure="crash")
    assert terraform.review("plan.json").returncode == 2
    terraform.record(hooks=["misspelled"])
    assert terraform.review("plan.json").returncode == 2


@pytest.mark.slow
def test_junit_keeps_text(terraform):
    message = """]]></failure> & "quoted" <b>"""
    terraform.plan(DATABASE)
    terraform.record(hooks=["post-plan"], deny=".", message=message)

    suites = ElementTree.fromstring(terraform.review("--format=junit", "plan.json").stdout)
    assert [failure.text for failure in suites.iter("failure")] == [message]


@pytest.mark.slow
@pytest.mark.parametrize(("is_bridged", "type_name"), [(True, "local_file"), (False, "local:index/file:File")])
def test_preview_has_the_names_of_a_deployment(open_project, is_bridged, type_name):
    project = open_project("pulumi", is_bridged)
    project.write(database={"fn::secret": "hidden-value"}, other="kept")
    project.host(*project.apply)
    project.write(other="kept")
    project.record(
        {"include": ["plan"], "variables": []}, hooks=["post-plan", "plan-stage-complete"], deny='"action": "delete"'
    )

    assert project.run("pulumi", "preview").returncode == 1
    deployed = project.events()
    assert project.review(project.preview(*ALL_STEPS)).returncode == 1

    for _, deletion, totals in (deployed, project.events()):
        assert deletion["resource"]["type"] == type_name
        assert "content" in deletion["redacted"]["prior_state"]
        assert [step["op"] for step in totals["plan"]["steps"]] == ["same", "same", "delete"]


@pytest.mark.guard
@pytest.mark.warns("has no events for these hooks", "omits the defaults")
def test_incomplete_preview_is_undecided(open_project):
    project = open_project("pulumi")
    project.options = {"parent": {"deleteBeforeReplace": True}}
    project.write(parent="1", database="${parent.id}", other="kept")
    project.host(*project.apply)
    project.record(deny='"name": "database".*"action": "delete"')

    def assert_undecided(file, reason):
        result = project.review(file)
        assert (result.returncode, reason in result.stdout) == (2, True), result.stdout

    assert_undecided(project.preview(), "--show-sames")

    project.write(parent="2", other="kept")
    assert_undecided(project.preview("--show-sames"), "omits the dependents")
    assert project.review(project.preview(*ALL_STEPS)).returncode == 1

    shutil.rmtree(project.directory / "sdks")
    assert_undecided("preview.json", "Terraform names of the package local are unknown")


@pytest.mark.guard
@pytest.mark.warns("has no events for these hooks")
@pytest.mark.warns("without the literals")
def test_copies_of_sensitive_outputs(terraform):
    terraform.plan("""
        variable "word" { default = "marmalade-sandwich" }
        resource "terraform_data" "a" { input = [var.word, "visible-name"] }
        output "word" {
          value     = var.word
          sensitive = true
        }
        output "whole" {
          value     = terraform_data.a.input
          sensitive = true
        }
    """)
    terraform.record({"include": ["plan"], "variables": []})

    assert terraform.review("plan.json").returncode == 0
    events = terraform.events()
    [plan] = [event["plan"] for event in events if "plan" in event]
    assert "marmalade" not in str(events)
    assert plan["resource_changes"][0]["change"]["after"]["input"] == ["(sensitive)", "visible-name"]


@pytest.mark.slow
@pytest.mark.warns("omits the defaults")
def test_replacement_has_unknown_results(open_project):
    project = open_project("pulumi")
    project.write(database="1")
    project.host(*project.apply)
    project.write(database="2")
    project.record(hooks=["post-plan"])

    assert project.run("pulumi", "preview").returncode == 0
    assert "omits the defaults" in project.review(project.preview(*ALL_STEPS)).stdout
    assert {"id" in event["unknown"]["planned_state"] for event in project.events()} == {True}


@pytest.mark.slow
@pytest.mark.parametrize("host", ["terraform", "tofu"])
@pytest.mark.warns("does not name its workspace")
def test_saved_plan_names_its_workspace(open_project, host):
    project = open_project(host, False)
    project.host("workspace", "new", "prod")
    project.plan(DATABASE)
    project.host("workspace", "select", "default")
    project.record(hooks=["post-plan"], deny='"workspace": "prod"')

    assert project.review("tfplan").returncode == 1
    assert project.review("--workspace=dev", "tfplan").returncode == 2
    assert "the selected one is assumed" in project.review("plan.json").stdout
    assert project.review("--workspace=prod", "plan.json").returncode == 1


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform", "pulumi"])
def test_every_event_has_provider_settings(open_project, host):
    project = open_project(host)
    if host == "pulumi":
        project.write(database="1")
    else:
        project.plan('provider "local" {}\nresource "local_file" "a" {\ncount = 2\nfilename = "a"\ncontent = "a"\n}')
    project.record({"include": ["provider-settings"]}, hooks=["post-plan", "pre-apply"])

    assert project.run(host, *project.apply).returncode == 0
    assert {str(event.get("provider_config")) for event in project.events()} == {"{}"}


@pytest.mark.guard
def test_preview_of_invalid_program_is_undecided(open_project):
    project = open_project("pulumi")
    project.write(database="${missing.id}")
    project.record()
    project.workspace.env["PULUMI_ENABLE_STREAMING_JSON_PREVIEW"] = "false"
    (project.directory / "failed.json").write_text(project.execute("pulumi", "preview", "--json", *ALL_STEPS).stdout)

    result = project.review("failed.json")
    assert (result.returncode, "because it failed" in result.stdout) == (2, True), result.stdout
