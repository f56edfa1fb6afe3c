"""Migrates and imports in projects that already have stacks, packages, environments and remote state."""

import json

import pytest

from discovery.importer import Importer
from harness.servers.state_services import PulumiCloud, TerraformService
from harness.servers.vault import TOKEN, Vault
from harness.session import Session
from migrate.tools import CLEAN_PREVIEW, EVERYTHING, changed

PROJECT = "name: app\nruntime: yaml\n"
PET = "resources:\n  db:\n    type: random:Pet\n"
TO_PULUMI = ("to-pulumi", "tf", "pu", "--write")


@pytest.fixture
def tools(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", 'resource "random_pet" "db" {}\n')
    tools.write("ids", "random_integer.port 5,1,9\n")
    tools.create("tf")
    return tools


@pytest.fixture
def cloud():
    with PulumiCloud().serve() as service:
        yield service


@pytest.fixture(scope="module")
def production(session):
    """The URL of a second Vault server. Both servers have a policy of the same name."""
    with Session() as other:
        for owner, text in ((session, "# development"), (other, "# production")):
            owner.shared(Vault).call("PUT", "/v1/sys/policies/acl/namesake", {"policy": text})
        yield f"http://127.0.0.1:{other.shared(Vault).port}"


@pytest.fixture
def vault_tools(tools_for):
    tools = tools_for("vault_policy")
    tools.workspace.env["TERRAFORM_VAULT_SKIP_CHILD_TOKEN"] = "true"
    tools.write("ids", "vault_policy namesake\n")
    return tools


def create_project(tools, program="", cloud=None):
    if cloud:
        tools.workspace.env |= {"PULUMI_BACKEND_URL": cloud.url, "PULUMI_API": cloud.url, "PULUMI_ACCESS_TOKEN": "test"}
    tools.write("pu/Pulumi.yaml", PROJECT + program)
    tools.run("pulumi", "-C", "pu", "stack", "init", "acme/prod" if cloud else "dev")


def project_files(tools, folder):
    paths = (tools.root / folder).rglob("*")
    own = (path for path in paths if {".denobridge-migrate", ".terraform"}.isdisjoint(path.parts))
    return {path: path.is_file() and path.read_bytes() for path in own}


def merge_offered_code(tools):
    tools.write("pu/Main.yaml", tools.read("pu/.denobridge-migrate/program/Main.yaml"))


def move_to_service(tools, service, backend):
    (tools.root / "tf/terraform.tfstate").unlink()
    tools.write("terraformrc", tools.read("terraformrc") + service.cli_configuration())
    tools.write("tf/backend.tf", service.block(backend))
    tools.terraform("tf", "init")
    service.writes.clear()


@pytest.mark.guard
def test_stack_keeps_its_organization(tools, cloud):
    create_project(tools, PET, cloud)
    assert "the project has acme/app/prod" in tools.migrate(*TO_PULUMI, "--stack=prod", succeeds=False)

    assert "Stack: acme/app/prod" in tools.migrate(*TO_PULUMI)
    assert list(cloud.stacks) == ["acme/app/prod"]
    assert "Stack: acme/app/prod" in tools.migrate("to-terraform", "pu", "out")

    tools.run("pulumi", "-C", "pu", "stack", "unselect")
    assert "no stack is selected" in tools.migrate(*TO_PULUMI, succeeds=False)


@pytest.mark.guard
def test_failed_selection_does_not_fall_back(tools):
    create_project(tools, PET)
    tools.stand_in("pulumi", 'case "$*" in *--show-name*) echo timeout >&2; exit 1 ;; esac\nexec "$real" "$@"')
    assert "timeout" in tools.migrate("to-pulumi", "tf", "pu", succeeds=False)


@pytest.mark.guard
def test_import_uses_the_esc_environment(vault_tools, cloud, production):
    create_project(vault_tools, cloud=cloud)
    cloud.environment = {"environmentVariables": {"VAULT_ADDR": production, "VAULT_TOKEN": TOKEN}}
    vault_tools.write("pu/Pulumi.prod.yaml", "environment: [vault/prod]\n")
    importer = Importer(vault_tools, "vault", "yaml", "pu")
    flags = ("--ids=ids", "--stack=acme/prod", "--write")

    importer.run(*flags, succeeds=False)
    merge_offered_code(vault_tools)
    assert "# production" in importer.code()
    assert CLEAN_PREVIEW in importer.run(*flags)

    cloud.environment["files"] = {"VAULT_CACERT": "certificate"}
    assert "pulumi env run" in importer.run(*flags, succeeds=False)

    vault_tools.write("pu/Pulumi.prod.yaml", "environment: {values: {environmentVariables: {A: b}}}\n")
    assert "defines ESC variables inline" in importer.run(*flags, succeeds=False)


@pytest.mark.guard
@pytest.mark.warns("differs from the project's setting")
def test_overridden_setting_is_verified(vault_tools, production):
    create_project(vault_tools)
    vault_tools.pulumi("pu", "config", "set", "vault:address", production)
    importer = Importer(vault_tools, "vault", "yaml", "pu")
    flags = ("--ids=ids", "--write", f"--setting=address={vault_tools.workspace.env['VAULT_ADDR']}")

    assert "applies only to this command" in importer.run(*flags, succeeds=False)
    merge_offered_code(vault_tools)
    assert "would show changes" in importer.run(*flags, succeeds=False)


@pytest.mark.guard
@pytest.mark.warns("belongs to another provider instance")
def test_object_belongs_to_one_instance(vault_tools, production):
    code = "".join(f'provider "vault" {{\nalias = "{name}"\naddress = "{production}"\n}}\n' for name in ("a", "b"))
    code += 'resource "vault_policy" "own" {\nprovider = vault.a\nname = "namesake"\npolicy = "# production"\n}\n'
    vault_tools.write("project/main.tf", code)
    vault_tools.create("project")

    importer = Importer(vault_tools, "vault")
    assert "1 to import" in importer.run("--ids=ids")
    assert "1 already managed" in importer.run("--ids=ids", "--alias=b")


@pytest.mark.guard
@pytest.mark.parametrize("evidence", ["state", "manifest"])
def test_native_package_is_not_replaced(tools, evidence):
    create_project(tools)
    if evidence == "state":
        token = "pulumi:providers:random"
        exported = json.loads(tools.pulumi("pu", "stack", "export"))
        provider = {"urn": f"urn:pulumi:dev::app::{token}::default", "type": token, "custom": True, "id": "1"}
        exported["deployment"]["resources"] = [provider]
        tools.pulumi("pu", "stack", "import", stdin=json.dumps(exported))
    else:
        tools.write("pu/requirements.txt", "pulumi-random>=4\n")
    before = project_files(tools, "pu")

    importer = Importer(tools, "random", "yaml", "pu")
    assert "native Pulumi provider" in importer.run("--ids=ids", "--write", succeeds=False)
    assert "native Pulumi provider" in tools.migrate(*TO_PULUMI, succeeds=False)
    assert project_files(tools, "pu") == before

    renamed = ("--ids=ids", "--write", "--", "--provider-name", "tfrandom")
    importer.run(*renamed, succeeds=False)
    merge_offered_code(tools)
    assert "Wrote the stack" in importer.run(*renamed)


@pytest.mark.guard
def test_failure_restores_both_projects(tools_for):
    tools = tools_for(EVERYTHING)
    code = 'variable "tags" { type = list(string) }\nprovider "everything" {\nendpoint = "a"\ntags = var.tags\n}\n'
    tools.write("tf/main.tf", code + f'resource "{EVERYTHING}" "one" {{ text = "a" }}\n')
    tools.create("tf", '-var=tags=["a"]')
    create_project(tools)

    before = project_files(tools, "pu")
    assert "config set everything:tags" in tools.migrate(*TO_PULUMI, succeeds=False)
    assert project_files(tools, "pu") == before

    tools.pulumi("pu", "config", "set", "everything:tags", '["a"]')
    before = project_files(tools, "pu")
    assert "add the code" in tools.migrate(*TO_PULUMI, succeeds=False)
    assert project_files(tools, "pu") == before

    merge_offered_code(tools)
    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI)

    tools.write("out/main.tf", "locals {}\n")
    before = project_files(tools, "out")
    tools.stand_in("terraform", '[ "$1 $2" = "state push" ] && exit 1\nexec "$real" "$@"')
    assert "state push` failed" in tools.migrate("to-terraform", "pu", "out", "--write", succeeds=False)
    assert project_files(tools, "out") == before


@pytest.mark.guard
def test_rehearsal_keeps_objects_with_secrets(tools):
    create_project(tools, "config:\n  database:\n    type: object\n" + PET)
    tools.pulumi("pu", "config", "set", "--path", "--secret", "database.password", "hidden-password")
    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI)


@pytest.mark.slow
def test_relative_cli_configuration(tools):
    tools.workspace.env["TF_CLI_CONFIG_FILE"] = "terraformrc"
    # Without the mirror, the tools must not reach a registry.
    tools.write("project/terraformrc", 'provider_installation {\nfilesystem_mirror {\npath = "empty"\n}\n}\n')
    assert "1 to import" in Importer(tools, "random").write("--ids=ids")


@pytest.mark.slow
@pytest.mark.parametrize("executable", ["terraform", "tofu"])
@pytest.mark.parametrize("backend", ["http", "cloud"])
@pytest.mark.warns("setting was not evaluated")
def test_reading_takes_no_lock(tools_for, executable, backend):
    tools = tools_for(EVERYTHING, executable=executable)
    code = f'provider "everything" {{ endpoint = lower("A") }}\nresource "{EVERYTHING}" "one" {{ text = "a" }}\n'
    tools.write("tf/main.tf", code)
    tools.create("tf")

    with TerraformService(json.loads(tools.read("tf/terraform.tfstate")), {}).serve() as service:
        move_to_service(tools, service, backend)
        assert "was not evaluated" not in tools.migrate("to-pulumi", "tf", "pu")

        tools.write("tf/main.tf", code.replace('"A"', "var.site") + 'variable "site" { default = "a" }\n')
        needs_lock = (executable, backend) == ("tofu", "cloud")
        assert ("without locking it" in tools.migrate("to-pulumi", "tf", "pu")) == needs_lock
        assert service.writes == []


@pytest.mark.slow
def test_remote_workspace_is_planned_locally(tools):
    tools.write("tf/main.tf", 'variable "prefix" {}\nresource "random_pet" "db" { prefix = var.prefix }\n')
    create_project(tools, PET + "    properties: {prefix: remote}\n")

    with TerraformService(json.loads(tools.read("tf/terraform.tfstate")), {"prefix": "remote"}).serve() as service:
        move_to_service(tools, service, "cloud")
        assert changed(tools.migrate(*TO_PULUMI)) == {"db"}
        assert service.writes == []


WEB_ACL = """
resource "aws_wafv2_web_acl" "site" {
  name  = "site"
  scope = "REGIONAL"
  default_action {
    allow {}
  }
  visibility_config {
    cloudwatch_metrics_enabled = false
    metric_name                = "site"
    sampled_requests_enabled   = false
  }
}
"""


@pytest.mark.slow
def test_recursive_types_are_shared(tools_for):
    tools = tools_for("aws_vpc")
    tools.write("tf/main.tf", WEB_ACL)
    tools.create("tf")

    assert CLEAN_PREVIEW in tools.migrate(*TO_PULUMI, "--language=python")
    assert sum(file.stat().st_size for file in (tools.root / "pu/sdks").rglob("*.py")) < 4_000_000


ENCRYPTED = """
terraform {
  encryption {
    key_provider "pbkdf2" "key" {
      passphrase = "a-passphrase-for-this-test"
      iterations = 200000
    }
    method "aes_gcm" "main" { keys = key_provider.pbkdf2.key }
    state { method = method.aes_gcm.main }
  }
}
resource "random_pet" "site" { prefix = terraform.workspace }
provider "everything" { endpoint = random_pet.site.id }
resource "everything_everything" "one" { text = "a" }
"""


@pytest.mark.slow
@pytest.mark.warns("only its current value is copied")
def test_console_reads_encrypted_workspace(tools_for):
    tools = tools_for(EVERYTHING, "random_pet", executable="tofu")
    tools.write("tf/main.tf", ENCRYPTED)
    tools.terraform("tf", "init")
    tools.terraform("tf", "workspace", "new", "prod")
    tools.create("tf")

    assert "Workspace: prod" in tools.migrate(*TO_PULUMI, "--no-verify")
    assert tools.pulumi("pu", "config", "get", "everything:endpoint").startswith("prod-")


@pytest.mark.slow
def test_new_stack_keeps_the_selection(tools):
    tools.migrate(*TO_PULUMI, "--no-verify")
    tools.migrate(*TO_PULUMI, "--no-verify", "--stack=prod")

    assert tools.run("pulumi", "-C", "pu", "stack", "--show-name").stdout.strip() == "dev"


@pytest.mark.guard
def test_refuses_a_program_that_main_yaml_hides(tools):
    tools.write("pu/Pulumi.yaml", PROJECT + PET.replace("db", "other"))
    tools.write("pu/Main.yaml", PET)

    assert "ignores the resources in Pulumi.yaml" in tools.migrate(*TO_PULUMI, succeeds=False)
