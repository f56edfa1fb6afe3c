"""Kubernetes objects in the default namespace."""

from collections.abc import Iterator
from typing import Any

from differential.probes.probe import Action, Probe, ServerObject, pick
from harness.servers.kubernetes import APPS, CORE, RBAC, Kubernetes
from harness.workspace import Workspace


def _probe(collection: str, **required: Any) -> Probe:
    def read(workspace: Workspace) -> Iterator[ServerObject]:
        for item in workspace.session.shared(Kubernetes).call("GET", collection)["items"]:
            metadata = item.pop("metadata")
            if metadata["name"].startswith(workspace.prefix):
                yield ServerObject(metadata["name"], item | pick(metadata, "labels", "annotations"), metadata["uid"])

    def create(workspace: Workspace, name: str) -> None:
        workspace.session.shared(Kubernetes).call("POST", collection, {"metadata": {"name": name}, **required})

    def call(method: str, body: Any = None) -> Action:
        return lambda workspace, name: workspace.session.shared(Kubernetes).call(method, f"{collection}/{name}", body)

    relabel = call("PATCH", {"metadata": {"labels": {"team": "drift"}}})
    return Probe(read, drift={"modified": relabel, "deleted": call("DELETE")}, create=create)


PROBES = {
    "kubernetes_config_map_v1": _probe(f"{CORE}/configmaps"),
    "kubernetes_deployment_v1": _probe(f"{APPS}/deployments"),
    "kubernetes_secret_v1": _probe(f"{CORE}/secrets"),
    "kubernetes_role_v1": _probe(f"{RBAC}/roles"),
    "kubernetes_role_binding_v1": _probe(f"{RBAC}/rolebindings", roleRef={"kind": "Role", "name": "other"}),
}
