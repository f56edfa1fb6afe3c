"""Equal IDs in two accounts, under Terraform."""

import json

import pytest

from harness import terraform
from harness.workspace import Workspace
from scripts.file_package import install, load, save
from scripts.host import Instance
from scripts.terraform_host import TerraformHost

PARAMETER = """\
export default resource(z.object({ name: z.string(), text: z.string() })).methods({
  find: ({ props }) => ({ id: props.name }),
  create({ config, props }) {
    save(`${config.tenant}-${props.name}`, props.text);
    return { id: props.name };
  },
  read: ({ config, id }) => ({ props: { name: id, text: load(`${config.tenant}-${id}`) } }),
  delete: ({ config, id }) => save(`${config.tenant}-${id}`, "default"),
});
"""

CONFIG = {"properties": {"tenant": {"type": "string", "x-replaces": True, "x-env": "TENANT"}}}


@pytest.fixture
def host(session):
    with Workspace(session, []) as workspace:
        host = TerraformHost(workspace, "terraform")
        workspace.env["TENANT"] = "a"
        install(host, {"parameter": PARAMETER}, config=CONFIG, permissions={"*": ["read", "write", "env=TENANT"]})

        save(host, "a-limit", "default")
        save(host, "b-limit", "theirs")
        host.apply({"first": Instance("Parameter", {"name": "limit", "text": "ours"})}).check()

        yield host


def run(host, *arguments):
    return terraform.outcome(*host.workspace.run([host.executable, arguments[0], "-json", *arguments[1:]]))


@pytest.mark.guard
@pytest.mark.parametrize("tenant", ["a", "b"])
def test_saved_replacement_deletes_only_in_its_account(host, tenant):
    run(host, "plan", "-replace=site_parameter.first", "-out=saved").check()

    host.workspace.env["TENANT"] = tenant
    outcome = run(host, "apply", "saved")

    assert outcome.ok == (tenant == "a"), outcome.diagnostics
    assert ("DENOBRIDGE_ACCEPT_SETTINGS" in outcome.diagnostics) == (tenant == "b")
    assert [load(host, "a-limit"), load(host, "b-limit")] == ["ours", "theirs"]


def test_same_id_on_another_server_suggests_an_import(host):
    provider = {"alias": "other", "tenant": "b", "permissions": {"all": True}}
    second = {"provider": "site.other", "name": "limit", "text": "ours"}
    configuration = {"provider": {"site": provider}, "resource": {"site_parameter": {"second": second}}}
    (host.workspace.directory / "second.tf.json").write_text(json.dumps(configuration))

    assert "terraform import ADDRESS limit" in run(host, "apply", "-auto-approve").diagnostics

    host.run(host.executable, "import", "site_parameter.second", "limit")
    assert run(host, "plan").check().planned == {}
