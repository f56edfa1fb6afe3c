"""Edits the packages that are generated from Gitea's and Vault's documents, as an author would, and uses them."""

import json
import re
import shutil

import pytest

from harness.sandbox import denobridge_binary
from harness.servers.gitea import PASSWORD, USERNAME, Gitea
from harness.servers.vault import TOKEN, Vault
from scripts.host import Instance, Output

ORG = {"org": {"$parent": "org.username"}}
REPO = {"owner": {"$parent": "repo.org"}, "repo": {"$parent": "repo.name"}}
HOOK = {"type": "gitea", "config": {"url": "http://127.0.0.1:9/a", "content_type": "json"}, "events": ["push"]}
OTHER_HOOK = HOOK | {"events": ["fork"], "branchFilter": "main"}

# The document does not say that Gitea requires these fields.
EXAMPLES = {
    "org_hook": [ORG | HOOK, ORG | OTHER_HOOK],
    "repo_hook": [REPO | HOOK, REPO | OTHER_HOOK],
    "repo_milestone": [REPO | {"title": "check1"}, REPO | {"title": "check2", "description": "two"}],
    "team": [
        ORG | {"name": "check1", "unitsMap": {"repo.code": "read"}},
        ORG | {"name": "check2", "description": "two", "unitsMap": {"repo.code": "write"}},
    ],
    "user_application_oauth2": [
        {"name": f"check{number}", "redirectUris": [f"https://example.invalid/{number}"]} for number in (1, 2)
    ],
}

# Nor does it say how Gitea spells a value, or which ones it cannot remove.
COLOR = ("#00aabb", "00AABB")
END_OF_DAY = ("T12:00:00Z", "T23:59:59Z")
EDITS = {
    "org": [(r"email: z.*meta\(\{", r'\g<0> "x-computed": true,')],
    "org_label": [COLOR],
    "repo": [],
    "repo_issue": [
        END_OF_DAY,
        (r"examples: \[2147483646\],", ""),
        (r"dueDate: z.*meta\(\{", r'\g<0> "x-computed": true,'),
    ],
    "repo_label": [COLOR],
    "repo_milestone": [END_OF_DAY, (r"(title: z\.string\(\))\.optional\(\)", r"\1")],
    "team": [(r"examples: \[\{ check.*", ""), (r"  permission: z.*", "")],
}


# Vault's document lacks the wrapper of each response, and it returns durations in seconds.
SECONDS = (r'default\("24h"\)', 'default("86400")')
OMIT_UNCHANGED = ("  fixes,", "  omitUnchanged: true,\n  fixes,")
VAULT_EDITS = {
    "_api": [("baseUrl: url,", 'baseUrl: url, unwrap: "data",')],
    "auth_token_role": [OMIT_UNCHANGED],
    "identity_oidc_client": [SECONDS, OMIT_UNCHANGED],
    "identity_oidc_key": [SECONDS],
}
VAULT_VALUES = {
    "identity_oidc_client": ({}, {"assignments": ["allow_all"], "idTokenTtl": "3600"}),
    "identity_oidc_key": ({}, {"allowedClientIds": ["*"], "rotationPeriod": "43200"}),
    "identity_oidc_provider": (
        {},
        {"allowedClientIds": ["a"], "scopesSupported": [{"$parent": "identity_oidc_scope.name"}]},
    ),
    "identity_oidc_scope": ({"template": "{}"}, {"description": "two", "template": "{}"}),
    "sys_policy_acl": ({"policy": "# one"}, {"policy": "# two"}),
    "sys_quota_rate_limit": ({"path": "secret/", "rate": 1000}, {"path": "secret/", "rate": 2000, "interval": "2"}),
}

# In CI, `test_values.py` guards the updates of generated packages. These tests repeat that with large APIs.
pytestmark = [
    pytest.mark.slow,
    pytest.mark.parametrize("host", ["terraform"], indirect=True),
    pytest.mark.warns(
        "not exercised", "a create with(out the| another)", "an update of other props", "partly verified"
    ),
]


def install_checked_package(host, name, document, examples, edits):
    resources = [script for script in examples | edits if script != "_api"]
    shutil.rmtree(host.package)
    host.run(denobridge_binary(), "new", "package", name, "--openapi", document, "--include", ",".join(resources))
    (host.workspace.directory / name).rename(host.package)

    replacements = [(script, *edit) for script in edits for edit in edits[script]]
    for script, values in examples.items():
        replacements.append((script, r"(?s)const examples = \[.*?\n\];", f"const examples = {json.dumps(values)};"))

    for script, pattern, replacement in replacements:
        file = host.package / f"{script}.ts"
        text, count = re.subn(pattern, replacement, file.read_text())
        assert count > 0, (script, pattern)
        file.write_text(text)

    for resource in resources:
        host.probe("--fix", f"--resource={resource}")
    host.install()


def program(org, text):
    """Sets many props. Only one of each object depends on `text`."""
    owner = Output("org", "id")
    inside = {"owner": owner, "repo": Output("repo", "name")}
    hook = HOOK | {"active": True, "authorizationHeader": "Bearer hidden", "branchFilter": text, "events": ["fork"]}
    label = {"name": "bug", "color": "ee0701", "isArchived": True, "description": text}
    due = "2099-01-02T23:59:59Z"
    return {
        "org": Instance("Org", {"username": org, "fullName": "A", "website": "https://a.invalid", "location": text}),
        "orgHook": Instance("OrgHook", {"org": owner} | hook),
        "orgLabel": Instance("OrgLabel", {"org": owner} | label),
        "team": Instance(
            "Team", {"org": owner, "name": "dev", "unitsMap": {"repo.code": "write"}, "description": text}
        ),
        "repo": Instance("Repo", {"org": owner, "name": "app", "private": True, "hasWiki": False, "description": text}),
        "repoHook": Instance("RepoHook", inside | hook),
        "repoLabel": Instance("RepoLabel", inside | label),
        "issue": Instance("RepoIssue", inside | {"title": text, "body": "B", "dueDate": due}),
        "milestone": Instance("RepoMilestone", inside | {"title": text, "description": "D", "dueOn": due}),
        "app": Instance(
            "UserApplicationOauth2", {"name": text, "redirectUris": ["https://a.invalid"], "confidentialClient": True}
        ),
    }


def test_gitea_package_erases_no_field(session, host):
    gitea = session.shared(Gitea)
    url = f"http://127.0.0.1:{gitea.port}"
    host.workspace.env |= {"FORGE_URL": f"{url}/api/v1", "FORGE_USERNAME": USERNAME, "FORGE_PASSWORD": PASSWORD}
    install_checked_package(host, "forge", f"{url}/swagger.v1.json", EXAMPLES, EDITS)

    org = host.workspace.prefix
    repo = f"/repos/{org}/app"
    paths = [f"/orgs/{org}{path}" for path in ("", "/hooks", "/labels", "/teams")]
    paths += [repo + path for path in ("", "/hooks", "/labels", "/issues", "/milestones")]

    def read_server():
        text = json.dumps([gitea.call("GET", f"/api/v1{path}") for path in [*paths, "/user/applications/oauth2"]])

        # `units` has the keys of `units_map` in random order.
        return re.sub(r'"updated_at": "[^"]*"|"units": \[.*?\]', "", text)

    host.apply(program(org, "firsttext")).check()
    before = read_server()

    edited = program(org, "secondtext")
    assert host.apply(edited).check().applied == dict.fromkeys(edited, "update")
    assert read_server() == before.replace("firsttext", "secondtext")
    host.destroy().check()


def test_vault_package_erases_no_field(session, host):
    vault = session.shared(Vault)
    host.workspace.env |= {"SAFE_URL": f"http://127.0.0.1:{vault.port}/v1", "SAFE_TOKEN": TOKEN}
    document = host.workspace.directory / "vault.json"
    document.write_text(json.dumps(vault.call("GET", "/v1/sys/internal/specs/openapi")))

    examples = {
        script: [{"name": "check1"} | first, {"name": "check2"} | second]
        for script, (first, second) in VAULT_VALUES.items()
    }
    install_checked_package(host, "safe", document, examples, VAULT_EDITS)

    name = host.workspace.prefix
    paths = ["auth/token/roles", *(f"identity/oidc/{kind}" for kind in ("client", "key", "provider", "scope"))]
    paths += ["sys/policies/acl", "sys/quotas/rate-limit"]

    def read_server():
        return json.dumps([vault.call("GET", f"/v1/{path}/{name}")["data"] for path in paths])

    def vault_program(number):
        named = {script: {"name": name} | second for script, (_, second) in VAULT_VALUES.items()}
        provider = {"name": name, "scopesSupported": [Output("scope", "name")]}
        role = {"roleName": name, "orphan": True, "tokenPeriod": "60", "tokenNumUses": number}
        return {
            "role": Instance("AuthTokenRole", role),
            "client": Instance("IdentityOidcClient", named["identity_oidc_client"] | {"idTokenTtl": str(number)}),
            "key": Instance("IdentityOidcKey", named["identity_oidc_key"] | {"rotationPeriod": str(number)}),
            "scope": Instance("IdentityOidcScope", named["identity_oidc_scope"] | {"description": str(number)}),
            "provider": Instance("IdentityOidcProvider", provider | {"allowedClientIds": [str(number)]}),
            "policy": Instance("SysPolicyAcl", {"name": name, "policy": f"# {number}"}),
            "quota": Instance("SysQuotaRateLimit", named["sys_quota_rate_limit"] | {"rate": number}),
        }

    host.apply(vault_program(71717)).check()
    before = read_server()

    edited = vault_program(72727)
    assert host.apply(edited).check().applied == dict.fromkeys(edited, "update")
    assert read_server() == before.replace("71717", "72727")
    host.destroy().check()
