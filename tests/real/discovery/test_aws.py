"""Imports the objects of an AWS account that boto3 has filled."""

import json
import os
import re
import signal
import subprocess
import threading
import time

import pytest

from discovery import aws_account
from discovery.importer import Importer, type_statuses, with_status
from harness.sandbox import TIMEOUT_SECONDS, denobridge_binary
from harness.servers.moto import Moto

SETTINGS = ["--setting=s3_use_path_style=true", "--setting=skip_metadata_api_check=true", "--setting=max_retries=1"]
ALL_TYPES = f"--type={','.join(aws_account.TYPES)}"
PROVIDER = """provider "aws" {
  skip_metadata_api_check = true
  max_retries             = var.retries
}
variable "retries" { default = 1 }
"""
# The argument, the parent type and the identity attribute for each list that needs a parent.
PARENTS = {
    "aws_iam_role_policy": ("role_name", "aws_iam_role", "name"),
    "aws_route": ("route_table_id", "aws_route_table", "id"),
    "aws_route_table_association": ("route_table_id", "aws_route_table", "id"),
    "aws_route53_record": ("zone_id", "aws_route53_zone", "zone_id"),
}


@pytest.fixture(scope="module")
def ids(own_session):
    return aws_account.create_all(own_session.shared(Moto))


@pytest.fixture
def tools(tools_for, ids):
    return tools_for("aws_vpc")


class RequestHook:
    """Calls `decide` with the number of each request to the server, and admits the request unless it returns false."""

    def __init__(self, decide):
        self.decide = decide
        self.count = 0

    def admit(self, _is_write, _client):
        self.count += 1
        return self.decide(self.count) is not False


def start_import(tools, *flags):
    command = [denobridge_binary(), "import", "aws", "--tool=terraform", "--dir=project", *SETTINGS, *flags]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}

    # Under `nohup`, the command would inherit an ignored SIGHUP.
    command = ["env", "--default-signal=HUP", *command]
    return subprocess.Popen(command, cwd=tools.root, env=tools.workspace.env, text=True, **pipes)


def record_provider_pids(tools):
    (launcher,) = tools.mirror.glob("registry.terraform.io/**/terraform-provider-aws")
    launcher.write_text(launcher.read_text().replace("exec ", f'echo $$ >> "{tools.root}/pids"\nexec '))
    return lambda: [int(pid) for pid in tools.read("pids").split()]


@pytest.mark.slow
def test_finds_what_terraform_query_finds(tools):
    blocks = []
    for name in aws_account.TYPES:
        body = ""
        if name in PARENTS:
            argument, parent, attribute = PARENTS[name]
            values = f"toset([for it in list.{parent}.all.data : it.identity.{attribute}])"
            body = f"for_each = {values}\nconfig {{\n{argument} = each.value\n}}\n"
        blocks.append(f'list "{name}" "all" {{\nprovider = aws\n{body}}}\n')
    tools.write("query/all.tfquery.hcl", "".join(blocks))
    tools.write("query/main.tf", PROVIDER.replace("{\n", "{\ns3_use_path_style = true\n", 1))
    tools.terraform("query", "init")
    events = [json.loads(line) for line in tools.terraform("query", "query", "-json").splitlines()]

    def key(type_name, identity):
        return type_name, frozenset((name, value) for name, value in identity.items() if value is not None)

    listed = [event["list_resource_found"] for event in events if event["type"] == "list_resource_found"]
    expected = {key(found["resource_type"], found["identity"]) for found in listed}
    report = Importer(tools, "aws", folder="query").scan(ALL_TYPES)
    assert {key(found["type"], found["identity"]) for found in report["objects"]} == expected
    assert {type_name for type_name, _ in expected} == set(aws_account.TYPES)


@pytest.mark.slow
@pytest.mark.parametrize(
    "target",
    ["terraform", "tofu", "yaml", "python", "typescript"],
)
def test_code_plans_only_reported_updates(tools, ids, target):
    importer = Importer(tools, "aws", target)
    output = importer.write(*SETTINGS, ALL_TYPES)
    assert "34 to import, 0 already managed, 0 excluded, 4 left out" in output
    assert f"{ids['replaced_key']}: the first plan would replace it, because of key_usage" in output
    assert "updates force_overwrite_replica_secret, recovery_window_in_days" in output
    assert importer.changes() == {"database": "update"}
    assert importer.leaks(aws_account.SECRET) == []

    # Only `import` blocks and the search strings of documents have the IDs of imported objects.
    code = re.sub(r"(?ms)^import \{.*?^\}", "", importer.code())
    code = re.sub(r'(replace\(var\.\w+), "[^"]*", (aws_[\w.]+\))', r"\1, \2", code)
    assert [name for name in ("vpc", "subnet", "group", "table", "zone") if ids[name] in code] == []
    assert "arn:aws:s3:::assets" not in code
    # Each policy is a structure, even if the provider read it in another format.
    assert not re.search(r'"Statement\\?":\[', code)
    if not importer.is_pulumi:
        # `app` is a reference only where it names the role.
        assert re.findall(r"(\w+) += (\w+)\.app\.\w+", code) == [("role", "aws_iam_role")] * 2
        assert not re.search(r"(?m)^  (ingress|route|region) +=", code)

    assert "0 to import, 34 already managed" in importer.write(*SETTINGS, ALL_TYPES)


@pytest.mark.slow
def test_inline_rules_have_one_owner(tools, ids):
    importer = Importer(tools, "aws")
    rules = ["--type=aws_vpc_security_group_ingress_rule"]
    importer.write(*SETTINGS, "--type=aws_security_group", "--name=web")
    assert "ingress = [" in importer.code()
    (rule,) = importer.scan(*rules)["objects"]
    assert (rule["status"], rule["reason"]) == ("left-out", "`ingress` of aws_security_group.web manages it")

    # A state file does not tell whether the code sets the attribute.
    tools.terraform_outcome("project", "apply", "-auto-approve")
    other = Importer(tools, "aws", folder="other")
    report = other.scan(*SETTINGS, *rules, "--type=aws_security_group", "--state=project/terraform.tfstate")
    assert [found["identity"]["id"] for found in with_status(report, "managed")] == [ids["group"]]
    assert "may manage it" in with_status(report, "left-out")[0]["reason"]

    # In the other order, the group omits the rule that is already managed.
    other.write(*SETTINGS, *rules)
    other.write("--type=aws_security_group", "--name=web")
    assert "ingress" not in tools.read("other/imported_2.tf")


@pytest.mark.guard
@pytest.mark.warns("differs from the project's setting")
def test_existing_project_keeps_its_files_and_names(tools, ids):
    own = 'resource "aws_iam_user" "app" {\nname = "other"\n}\nresource "aws_vpc" "all" {\nfor_each = local.ids\n}\n'
    own += f'locals {{\nids = {{ a = "{ids["vpc"]}" }}\n}}\n'
    own += "import {\nfor_each = local.ids\nto = aws_vpc.all[each.key]\nid = each.value\n}\n"
    tools.write("project/imported.tf", PROVIDER + own)
    tools.terraform("project", "init")
    importer = Importer(tools, "aws")
    assert "--setting region differs" in importer.run("--setting=region=eu-west-1", "--type=aws_iam_user")
    assert "1 to import, 1 already managed" in importer.write("--type=aws_vpc,aws_iam_user")
    assert importer.code() == PROVIDER + own
    added = tools.read("project/imported_2.tf")
    assert re.findall(r'(?m)^(\w+) "', added) == ["resource"]
    assert re.search(r'"aws_iam_user" "app_[0-9a-f]{8}"', added)
    # The project may also run with a version that cannot parse an identity.
    assert "identity" not in added


@pytest.mark.slow
def test_filters_and_unsearched_types(tools):
    importer = Importer(tools, "aws")
    types = "aws_route,aws_route_table,aws_route53_record,aws_security_group,aws_s3_objec*,aws_iam_group"
    report = importer.scan(*SETTINGS, f"--type={types}", "--exclude-defaults", "--exclude-name=pub*")
    assert [found["name"] for found in with_status(report, "import")] == ["route_0_0_0_0_0", "www_example_test", "web"]
    statuses = type_statuses(report)
    assert (statuses["aws_s3_object"], statuses["aws_iam_group"]) == ("not-searched", "unlistable")

    arguments = ['--list-arg=aws_security_group.filter={"name": "group-name", "values": ["web"]}', "--limit=2"]
    report = importer.scan(*SETTINGS, "--type=aws_s3_object,aws_security_group,aws_route_table", *arguments)
    assert {"index_html", "web"} <= {found["name"].removeprefix("assets_") for found in report["objects"]}
    assert type_statuses(report) == {
        "aws_route_table": "failed",
        "aws_s3_object": "searched",
        "aws_security_group": "searched",
    }


@pytest.mark.guard
def test_failed_type_is_not_empty(tools):
    # The first request is for the account's ID, and the second is the first list.
    tools.workspace.gate = RequestHook(lambda count: count != 2)
    types = "--type=aws_iam_role,aws_iam_role_policy,aws_iam_role_policy_attachment,aws_vpc"
    with start_import(tools, types, "--parallel=1", "--json", "--setting=skip_credentials_validation=true") as process:
        report = json.loads(process.communicate(timeout=TIMEOUT_SECONDS)[0])
    assert type_statuses(report) == {
        "aws_iam_role": "failed",
        "aws_iam_role_policy": "failed",
        "aws_iam_role_policy_attachment": "searched",
        "aws_vpc": "searched",
    }
    assert [found["type"] for found in report["objects"]] == ["aws_iam_role_policy_attachment", "aws_vpc"]
    assert report["objects"][-1]["name"] == "main"
    assert any("aws_iam_role_* may miss objects" in warning for warning in report["warnings"])


@pytest.mark.slow
def test_explicit_parent_and_timeout(tools):
    importer = Importer(tools, "aws")
    flags = ["--type=aws_iam_role*", "--exclude-type=aws_iam_role,*_attachment"]
    report = importer.scan(*SETTINGS, *flags, "--parent=aws_iam_role_policy.role_name=aws_iam_user.name")
    assert [(found["type"], found["name"]) for found in report["objects"]] == [("aws_iam_role_policy", "inline")]

    # The first list gets no response until the scan has ended.
    ended = threading.Event()
    tools.workspace.gate = RequestHook(lambda count: ended.wait(TIMEOUT_SECONDS) if count == 2 else None)
    flags = [
        "--type=aws_iam_user,aws_vpc",
        "--parallel=1",
        "--timeout=10",
        "--setting=skip_credentials_validation=true",
    ]
    with start_import(tools, *flags) as process:
        output, _ = process.communicate(timeout=TIMEOUT_SECONDS)
    ended.set()
    assert "aws_iam_user: timed out after 10 seconds" in output
    assert "Searched 1 of 2 selected types. 1 to import" in output


@pytest.mark.slow
@pytest.mark.parametrize("limit", [1, 2])
def test_parallel_limits_requests(tools, limit):
    running, counts = set(), []

    def delay(number):
        running.add(number)
        counts.append(len(running))
        time.sleep(0.5)
        running.remove(number)

    tools.workspace.gate = RequestHook(delay)
    with start_import(tools, "--type=aws_iam_role,aws_iam_user,aws_vpc", f"--parallel={limit}") as process:
        assert "3 to import" in process.communicate(timeout=TIMEOUT_SECONDS)[0]
    assert max(counts) == limit


@pytest.mark.slow
def test_by_id_writes_no_identity(tools, ids):
    importer = Importer(tools, "aws")
    assert "1 to import" in importer.write(*SETTINGS, "--type=aws_vpc", "--by-id")
    assert f'id = "{ids["vpc"]}"' in importer.code()
    assert "identity" not in importer.code()
    assert importer.changes() == {}


@pytest.mark.slow
def test_scan_survives_a_provider_crash(tools):
    pids = record_provider_pids(tools)
    tools.workspace.gate = RequestHook(lambda count: os.kill(pids()[-1], signal.SIGKILL) if count == 4 else None)
    with start_import(tools, "--type=aws_iam_role,aws_iam_user,aws_vpc") as process:
        output, progress = process.communicate(timeout=TIMEOUT_SECONDS)
    assert "Restarting the provider" in progress
    assert "Searched 3 of 3 selected types. 3 to import" in output


@pytest.mark.guard
@pytest.mark.slow_variants("SIGHUP")
@pytest.mark.parametrize("name", ["SIGINT", "SIGHUP"])
def test_interrupt_writes_nothing(tools, name):
    pids = record_provider_pids(tools)
    tools.workspace.gate = RequestHook(lambda count: process.send_signal(signal.Signals[name]) if count == 10 else None)
    with start_import(tools, ALL_TYPES, "--write") as process:
        _, errors = process.communicate(timeout=TIMEOUT_SECONDS)
    assert (process.returncode, "the import was interrupted" in errors) == (1, True)
    assert not (tools.root / "project").exists()
    with pytest.raises(ProcessLookupError):
        os.kill(pids()[-1], 0)


@pytest.mark.slow
def test_pulumi_do_lists_importable_ids(tools, ids):
    package = "--package=denobridge aws --include=aws_route"
    command = ["pulumi", "do", package, "aws:index/route:Route", "list", f"--route-table-id={ids['table']}"]
    output = tools.run(*command).stdout
    identities = [json.loads(result["id"]) for result in json.loads(output)]
    assert {it["destination_cidr_block"] for it in identities} == {"0.0.0.0/0", "10.0.0.0/16"}
