import pytest

from harness.config import Resource
from harness.servers.kubernetes import APPS, CORE
from harness.servers.vault import Vault


def import_cleanly(pulumi, import_id, unreadable=None):
    """Import one resource and return its properties. Only the `unreadable` input may appear in the preview."""
    [resource_type] = pulumi.workspace.types
    program, output = pulumi.import_resources({"imported": (resource_type, pulumi.workspace.expand(import_id))})
    preview = pulumi.preview().check()
    if preview.planned:
        assert preview.planned == {"imported": "update"}
        assert list(preview.previewed_steps["imported"]["detailedDiff"]) == [unreadable]
        assert f"`{unreadable}`" in output
    return program["resources"]["imported"]["properties"]


@pytest.mark.slow
def test_postgresql_role_without_inherit(project):
    pulumi = project("postgresql_role")
    pulumi.workspace.sql("create role @ noinherit")

    assert import_cleanly(pulumi, "@")["inherit"] is False


@pytest.mark.slow
@pytest.mark.warns("cannot read back these inputs")
def test_kubernetes_deployment(project, kubernetes):
    pulumi = project("kubernetes_deployment_v1")
    container = {"name": "web", "image": "web:1", "ports": [{"containerPort": 80}]}
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}}
    spec = {"replicas": 0, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    kubernetes.call("POST", f"{APPS}/deployments", {"metadata": {"name": pulumi.workspace.prefix}, "spec": spec})

    properties = import_cleanly(pulumi, "default/@", unreadable="waitForRollout")

    assert properties["spec"]["template"]["spec"]["containers"][0]["image"] == "web:1"


@pytest.mark.slow
@pytest.mark.warns("cannot read back these inputs")
def test_kubernetes_service(project, kubernetes):
    pulumi = project("kubernetes_service_v1")
    spec = {"selector": {"app": "web"}, "ports": [{"port": 80}]}
    kubernetes.call("POST", f"{CORE}/services", {"metadata": {"name": pulumi.workspace.prefix}, "spec": spec})

    assert import_cleanly(pulumi, "default/@", unreadable="waitForLoadBalancer")["spec"]["selector"] == {"app": "web"}


@pytest.mark.slow
def test_import_option_does_not_warn(project, kubernetes):
    pulumi = project("kubernetes_service_v1")
    service = {"metadata": {"name": pulumi.workspace.prefix}, "spec": {"ports": [{"port": 80}]}}
    kubernetes.call("POST", f"{CORE}/services", service)

    attributes = {"metadata": [{"name": "@"}], "spec": [{"port": [{"port": 80}]}], "wait_for_load_balancer": False}
    outcome = pulumi.up({"web": Resource("kubernetes_service_v1", attributes, {"import": "default/@"})}, preview=False)

    assert outcome.check().diagnostics == ""


@pytest.mark.slow
def test_vault_pki_role(project, session):
    pulumi = project("vault_pki_secret_backend_role")
    vault, mount = session.shared(Vault), pulumi.workspace.prefix
    vault.call("POST", f"/v1/sys/mounts/{mount}", {"type": "pki"})
    vault.call("POST", f"/v1/{mount}/roles/web", {"allowed_domains": ["example.test"], "allow_localhost": False})

    assert import_cleanly(pulumi, "@/roles/web")["allowLocalhost"] is False
