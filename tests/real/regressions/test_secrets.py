import base64

import pytest

from harness.config import resource

pytestmark = pytest.mark.guard

SECRET = "correct-horse-battery"


def test_secret_in_a_manifest_stays_secret_in_its_object(project):
    pulumi = project("kubernetes_manifest")
    manifest = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "@", "namespace": "default"},
        "data": {"password": {"fn::secret": SECRET}},
    }

    pulumi.up({"settings": resource("kubernetes_manifest", manifest=manifest)}, preview=False).check()
    assert SECRET not in pulumi.export()

    pulumi.refresh().check()
    assert SECRET not in pulumi.export()
    assert SECRET in pulumi.export("--show-secrets")
    assert not pulumi.preview().check().planned


def test_imported_secret_does_not_become_the_id(project):
    pulumi = project("random_bytes")
    encoded = base64.b64encode(SECRET.encode()).decode()

    pulumi.import_resources({"key": ("random_bytes", encoded)})

    assert '"id": "key"' in pulumi.export()
    assert encoded in pulumi.export("--show-secrets")


def test_input_that_becomes_secret_is_encrypted(project):
    pulumi = project("kubernetes_manifest", "kubernetes_config_map_v1")

    def stack(password):
        data = {"password": password, "user": "app"}
        metadata = {"name": "@", "namespace": "default"}
        manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}

        return {
            "copied": resource("kubernetes_manifest", manifest=manifest),
            "nested": resource("kubernetes_config_map_v1", metadata=[{"name": "@-nested"}], data=data),
        }

    pulumi.up(stack(SECRET), preview=False).check()
    assert SECRET in pulumi.export()

    pulumi.up(stack({"fn::secret": SECRET}), preview=False).check()

    assert SECRET not in pulumi.export()
    assert not pulumi.preview().check().planned
