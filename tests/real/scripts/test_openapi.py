"""Checks generated packages on real servers."""

import json
import re

import pytest

from harness.sandbox import ROOT, TOOLS_BIN, denobridge_binary, write_cli_config
from harness.servers.gitea import PASSWORD, USERNAME, Gitea
from harness.servers.vault import TOKEN, Vault
from harness.workspace import Workspace
from scripts.host import deno_environment

GUIDE = (ROOT / "docs/guides/generate-from-openapi.md").read_text()


def blocks(language):
    return re.findall(rf"^```(?:{language})\n(.*?)^```", GUIDE, re.MULTILINE | re.DOTALL)


@pytest.mark.slow
@pytest.mark.warns("is partly verified", "not exercised", "resources are unverified", "Missing option `merge`")
def test_guide(session):
    gitea = session.shared(Gitea)
    with Workspace(session, []) as workspace:
        root = workspace.directory
        write_cli_config(root / "terraform.rc", mirror="terraform.d/plugins")
        env = workspace.env | session.shared(deno_environment)
        env |= {
            "GITEA": f"http://127.0.0.1:{gitea.port}",
            "FORGE_USERNAME": USERNAME,
            "FORGE_PASSWORD": PASSWORD,
            "PATH": f"{denobridge_binary().parent}:{TOOLS_BIN}:{env['PATH']}",
            "PULUMI_HOME": str(root / "pulumi-home"),
            "TF_CLI_CONFIG_FILE": str(root / "terraform.rc"),
        }

        def run(script):
            return session.run(["bash", "-ec", f"exec 2>&1\n{script}"], cwd=root, env=env)

        for text in blocks("hcl|yaml"):
            file = root / text.split()[1]
            file.parent.mkdir()
            file.write_text(text)

        generate, *steps = blocks("sh")
        run(generate)
        assert "reportId" in (root / "forge/AGENTS.md").read_text()
        (root / "forge/AGENTS.md").write_text("mine")

        assert "unverified: org.ts, org_label.ts" in run("denobridge dev forge")
        run("cd forge; $DENOBRIDGE_DENO check *.ts; $DENOBRIDGE_DENO fmt --check *.ts")

        output = run("".join(steps))
        assert blocks("text")[0] in re.sub(r"  │ .*\n", "", output)
        assert "unverified" not in output
        assert "Missing option" not in output
        assert "Removed attribute is not reset" not in output
        assert "provider_installation" not in output
        assert gitea.call("GET", "/api/v1/orgs/web/labels")[0]["color"] == "ee0701"
        assert gitea.call("GET", "/api/v1/orgs/mobile")["visibility"] == "public"

        imported = "".join(file.read_text() for file in (root / "imported").glob("*.tf"))
        assert '"Managed by Terraform"' in imported
        assert '"ee0701"' in imported
        # An update of the organization makes its `name` output unknown, which would replace the label.
        assert re.search(r"org += forge_org\.web\.id\n", imported), imported

        assert "updated" not in run(generate)
        assert (root / "forge/AGENTS.md").read_text() == "mine"
        fixes = json.loads((root / "forge/org.fixes.json").read_text())
        assert fixes["verified"]
        assert fixes["options"]["update"] == {"method": "PATCH", "merge": True}
        assert fixes["keywords"]["visibility"]["x-reset"] == "public"
        assert "color" in json.loads((root / "forge/org_label.fixes.json").read_text())["untested"]

        upgrade = run("FORGE_URL=$GITEA/api/v1 denobridge check forge --from forge --allow-requested --yes")
        assert upgrade.endswith("2 of 2 resources passed\n")

        for name in ("web", "mobile"):
            gitea.call("DELETE", f"/api/v1/orgs/{name}")


@pytest.mark.slow
@pytest.mark.warns("not exercised")
def test_vault_package_learns_its_facts(session):
    vault = session.shared(Vault)
    with Workspace(session, []) as workspace:
        root = workspace.directory
        env = workspace.env | session.shared(deno_environment)
        env |= {"SAFE_URL": f"http://127.0.0.1:{vault.port}/v1", "SAFE_TOKEN": TOKEN}

        def run(command):
            return session.run([denobridge_binary(), *command.split()], cwd=root, env=env)

        def edit(file, old, new):
            (root / file).write_text((root / file).read_text().replace(old, new))

        (root / "vault.json").write_text(json.dumps(vault.call("GET", "/v1/sys/internal/specs/openapi")))
        run("new package safe --openapi vault.json --include identity_oidc_scope")

        # The document omits the wrapper of each response, and has no example of a template.
        edit("safe/_api.ts", "baseUrl: url,", 'baseUrl: url, unwrap: "data",')
        edit("safe/identity_oidc_scope.ts", 'description: "checkscope2"', 'description: "a", template: "{}"')
        run("check safe --probe --fix --allow-requested --yes")

        options = json.loads((root / "safe/identity_oidc_scope.fixes.json").read_text())["options"]
        assert options == {"emptyListStatus": 404, "update": {"method": "POST", "partial": True}}
