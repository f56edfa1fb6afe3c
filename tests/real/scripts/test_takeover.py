"""Scripts take over the objects of the real PostgreSQL and random providers."""

import json
from pathlib import Path

import pytest

from harness.config import resource
from harness.printed_warnings import take_unexpected
from harness.sandbox import ROOT, provider_binary, tool
from harness.terraform import Terraform, outcome
from harness.workspace import Workspace
from scripts.host import copy_npm_packages
from scripts.pulumi_host import PulumiHost
from scripts.terraform_host import TerraformHost

DEPLOYED = {
    "password": resource("random_password", length=20, special=False),
    "role": resource("postgresql_role", name="@-app", login=True, password="${password.result}"),
}

# Has the ID format and the attribute names of `postgresql_role`.
ROLE_SCRIPT = """\
import { connection, resource } from "@denobridge/script-sdk";
import pg from "npm:pg@^8.16";
import { z } from "zod";

const Props = z.object({
  name: z.string().meta({ "x-replaces": true }),
  login: z.boolean().default(false),
}).meta({ examples: [{ name: "check" }, { name: "check", login: true }] });

const database = connection({
  open: ({ config }) => new pg.Pool({ password: config.sensitive.password }).on("error", console.debug),
  close: (pool) => pool.end(),
});

const role = (name: string, login: boolean) => `ROLE ${pg.escapeIdentifier(name)} ${login ? "LOGIN" : "NOLOGIN"}`;

export default resource(Props).methods({
  async create(call) {
    const pool = await database(call);
    await pool.query(`CREATE ${role(call.props.name, call.props.login)}`);
    return { id: call.props.name };
  },
  async read(call) {
    const pool = await database(call);
    const { rows } = await pool.query("SELECT rolcanlogin FROM pg_roles WHERE rolname = $1", [call.id]);
    return rows.length ? { props: { name: call.id, login: rows[0].rolcanlogin } } : { exists: false };
  },
  async update(call) {
    const pool = await database(call);
    await pool.query(`ALTER ${role(call.id, call.props.login)}`);
  },
  async delete(call) {
    const pool = await database(call);
    await pool.query(`DROP ROLE IF EXISTS ${pg.escapeIdentifier(call.id)}`);
  },
});
"""

# `result` is not sensitive, so only the former provider's mark can keep it secret.
PASSWORD_SCRIPT = """\
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";

const State = z.object({ result: z.string(), bcryptHash: z.string().meta({ "x-sensitive": true }) });

export default resource(z.object({ length: z.int() }), State).methods({
  create: () => ({ state: { result: "created again", bcryptHash: "" } }),
});
"""

CONFIGURATION = """\
resource "PACKAGE_password" "password" { length = 20 }

resource "PACKAGE_role" "role" {
  name  = "@-app"
  login = true
}
"""


@pytest.fixture
def workspace(session):
    with Workspace(session, [item.type for item in DEPLOYED.values()]) as workspace:
        yield workspace
        workspace.sql('drop role if exists "@-app"')


def install(host, name):
    """Install a package with a role script and a password script."""
    manifest = {
        "name": name,
        "edition": 3,
        "process": "shared",
        "config": {"properties": {"password": {"type": "string", "x-sensitive": True, "x-env": "PGPASSWORD"}}},
        "permissions": {"role.ts": ["net=127.0.0.1", "env=PG*,USER,NODE_PG_FORCE_NATIVE"]},
    }

    (host.package / "role.ts").write_text(ROLE_SCRIPT)
    (host.package / "password.ts").write_text(PASSWORD_SCRIPT)
    (host.package / "denobridge.json").write_text(json.dumps(manifest))

    copy_npm_packages(ROOT / "examples/glue/migrations.ts", Path(host.workspace.env["DENO_DIR"]))
    host.install()


def mirror_providers(workspace):
    """`terraform init` also installs the providers that only the state names."""
    platform = json.loads(workspace.session.run([tool("bin/terraform"), "version", "-json"]))["platform"]

    for name in workspace.providers:
        folder = workspace.directory / f"mirror/registry.terraform.io/hashicorp/{name}/1.0.0/{platform}"
        folder.mkdir(parents=True)
        (folder / provider_binary(name).name).symlink_to(provider_binary(name))


@pytest.mark.guard
@pytest.mark.parametrize("role_handover", ["moved", "replace-provider"])
def test_terraform_hands_objects_to_scripts(workspace, role_handover):
    terraform = Terraform(workspace)
    terraform.up(DEPLOYED).check()
    before = terraform.state()
    workspace.writes.clear()

    main = workspace.directory / "main.tf"
    main.unlink()
    mirror_providers(workspace)
    host = TerraformHost(workspace, "terraform")
    package = "infra" if role_handover == "moved" else "postgresql"
    install(host, package)

    moves = {"password": "random_password"}
    if role_handover == "moved":
        moves["role"] = "postgresql_role"
    else:
        addresses = ["hashicorp/postgresql", "example.test/test/postgresql"]
        host.run(host.executable, "state", "replace-provider", "-auto-approve", *addresses)

    blocks = [f"moved {{\nfrom = {old}.{name}\nto = {package}_{name}.{name}\n}}\n" for name, old in moves.items()]
    main.write_text(workspace.expand(CONFIGURATION.replace("PACKAGE", package)) + "".join(blocks))

    applied = outcome(*workspace.run([host.executable, "apply", "-auto-approve", "-json"])).check()
    assert applied.applied == dict.fromkeys(moves, "update")
    assert workspace.writes == []

    [warning] = take_unexpected([])
    assert "keeps the stored `result`," in warning
    assert "bcrypt_hash" not in warning

    after = terraform.state()
    assert after["role"]["id"] == before["role"]["id"]
    for name in ("id", "result", "bcrypt_hash"):
        assert after["password"][name] == before["password"][name]

    host.run(host.executable, "plan", "-detailed-exitcode")


@pytest.mark.guard
@pytest.mark.warns("drops the stored outputs")
def test_pulumi_hands_objects_to_scripts(workspace):
    host = PulumiHost(workspace)
    pulumi = host.pulumi
    pulumi.up(DEPLOYED, preview=False, outputs={"password": "${password.result}"}).check()
    before = pulumi.outputs()
    workspace.writes.clear()

    install(host, "infra")
    properties = {"password": {"length": 20}, "role": {"name": "@-app", "login": True}}
    resources = {}
    for name, old in DEPLOYED.items():
        token = pulumi.packages[old.type.partition("_")[0]].token(old.type)
        options = {"aliases": [f"urn:pulumi:dev::test::{token}::{name}"]}
        resources[name] = {"type": f"infra:{name.title()}", "properties": properties[name], "options": options}

    config = {"infra:permissions": {"value": {"all": True}}}
    pulumi.write(config=config, resources=resources, outputs={"password": "${password.result}"})

    assert pulumi.deploy().check().applied == dict.fromkeys(DEPLOYED, "update")
    assert workspace.writes == []
    assert pulumi.outputs() == before
    assert before["password"] not in pulumi.export()
    assert pulumi.preview("--refresh").check().planned == {}
