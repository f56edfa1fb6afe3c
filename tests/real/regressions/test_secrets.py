import base64

from harness.config import resource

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
