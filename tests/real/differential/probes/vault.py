"""Vault policies, groups, mounts, auth backends and their roles."""

from collections.abc import Iterator
from functools import partial
from typing import Any

from differential.probes.probe import Action, Probe, ServerObject, pick
from harness.servers.vault import Vault
from harness.workspace import Workspace

_POLICIES = "sys/policies/acl"
_GROUPS = "identity/group/name"
_ROLES = "@-pki/roles"
_APP_ROLES = "auth/@-apps/role"


def _get(workspace: Workspace, path: str) -> Any:
    response = workspace.session.shared(Vault).call("GET", workspace.expand(f"/v1/{path}"), missing_ok=True)
    return response["data"] if response else {}


def _entries(workspace: Workspace, path: str) -> Iterator[tuple[str, Any]]:
    for name in _get(workspace, f"{path}?list=true").get("keys", []):
        if name.startswith(workspace.prefix):
            yield name, _get(workspace, f"{path}/{name}")


def _groups(workspace: Workspace) -> Iterator[ServerObject]:
    for name, group in _entries(workspace, _GROUPS):
        content = pick(group, "type", "metadata") | {"policies": sorted(group["policies"] or [])}
        yield ServerObject(name, content, group["id"])


def _app_roles(workspace: Workspace) -> Iterator[ServerObject]:
    if any(_mounts("sys/auth", workspace)):
        for name, role in _entries(workspace, _APP_ROLES):
            yield ServerObject(name, role, _get(workspace, f"{_APP_ROLES}/{name}/role-id")["role_id"])


def _mounts(collection: str, workspace: Workspace) -> Iterator[ServerObject]:
    for path, mount in _get(workspace, collection).items():
        if path.startswith(workspace.prefix):
            yield ServerObject(path.rstrip("/"), pick(mount, "type", "local", "description", "config"), mount["uuid"])


def _call(method: str, collection: str, body: Any = None, suffix: str = "") -> Action:
    return lambda workspace, name: workspace.session.shared(Vault).call(
        method, workspace.expand(f"/v1/{collection}/{name}{suffix}"), body
    )


PROBES = {
    "vault_policy": Probe(
        lambda workspace: (ServerObject(*entry) for entry in _entries(workspace, _POLICIES)),
        drift={"modified": _call("PUT", _POLICIES, {"policy": "# drift"}), "deleted": _call("DELETE", _POLICIES)},
    ),
    "vault_identity_group": Probe(
        _groups,
        drift={"modified": _call("POST", _GROUPS, {"policies": ["drift"]}), "deleted": _call("DELETE", _GROUPS)},
        create=_call("POST", _GROUPS, {}),
    ),
    "vault_mount": Probe(
        partial(_mounts, "sys/mounts"),
        drift={"modified": _call("POST", "sys/mounts", {"description": "drift"}, "/tune")},
    ),
    "vault_aws_secret_backend": Probe(partial(_mounts, "sys/mounts")),
    "vault_auth_backend": Probe(partial(_mounts, "sys/auth")),
    "vault_approle_auth_backend_role": Probe(_app_roles, drift={"deleted": _call("DELETE", _APP_ROLES)}),
    "vault_pki_secret_backend_role": Probe(
        lambda workspace: (ServerObject(*entry) for entry in _entries(workspace, _ROLES)),
        drift={"modified": _call("PATCH", _ROLES, {"allow_any_name": True}), "deleted": _call("DELETE", _ROLES)},
    ),
}
