from http.server import BaseHTTPRequestHandler

import pytest

from harness.config import UNKNOWN_SOURCE, Unknown, resource
from harness.servers.kubernetes import CORE
from harness.servers.relay import listen


@pytest.mark.slow
def test_manifest_accepts_an_unknown_value(project, kubernetes):
    pulumi = project("kubernetes_manifest", "random_integer")
    manifest = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "@", "namespace": "default"},
        "data": {"host": Unknown("db", "source"), "mode": "fast"},
    }

    pulumi.up({"source": UNKNOWN_SOURCE, "settings": resource("kubernetes_manifest", manifest=manifest)}).check()

    created = kubernetes.call("GET", pulumi.workspace.expand(f"{CORE}/configmaps/@"))
    assert created["data"] == {"host": "db", "mode": "fast"}


@pytest.mark.slow
@pytest.mark.warns("invalid UTF-8")
def test_data_source_reads_a_file_that_is_not_utf8(project):
    pulumi = project("local_file")
    (pulumi.workspace.directory / "data.bin").write_bytes(b"\xff\xfe\x00")
    call = {"function": "local:getFile", "arguments": {"filename": "data.bin"}, "return": "contentBase64"}

    pulumi.up({}, outputs={"content": {"fn::invoke": call}}).check()

    assert pulumi.outputs() == {"content": "//4A"}


@pytest.mark.guard
@pytest.mark.warns("invalid UTF-8")
def test_object_is_recorded_if_the_response_is_not_utf8(project):
    methods = []

    class Latin1Api(BaseHTTPRequestHandler):
        def respond(self):
            methods.append(self.command)
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.send_response_only(200)
            self.end_headers()
            self.wfile.write(b'{"id": "1", "place": "caf\xe9"}')

        do_GET = do_POST = do_DELETE = respond

    pulumi = project("restapi_object")
    thing = resource("restapi_object", path="/things", data='{"id": "1"}', ignore_all_server_changes=True)
    with listen(Latin1Api) as port:
        pulumi.workspace.env["REST_API_URI"] = f"http://127.0.0.1:{port}"
        pulumi.up({"thing": thing}).check()
        pulumi.destroy().check()

    assert [method for method in methods if method != "GET"] == ["POST", "DELETE"]


@pytest.mark.slow
def test_preview_shows_an_unknown_entry_in_a_new_map(project):
    pulumi = project("kubernetes_config_map_v1", "random_integer")
    pulumi.up({"settings": resource("kubernetes_config_map_v1", metadata=[{"name": "@"}])}).check()
    labelled = resource(
        "kubernetes_config_map_v1", metadata=[{"name": "@", "labels": {"team": Unknown("a", "source")}}]
    )

    outcome = pulumi.up({"source": UNKNOWN_SOURCE, "settings": labelled}).check()

    assert outcome.planned == outcome.applied == {"source": "create", "settings": "update"}
