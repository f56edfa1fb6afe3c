"""Imports Kubernetes objects by ID."""

import pytest

from discovery.importer import Importer, with_status
from harness.servers.kubernetes import Kubernetes
from harness.workspace import Workspace
from migrate.tools import Tools


@pytest.mark.slow
def test_binary_values_and_versioned_types(session):
    with Workspace(session, ["kubernetes_secret_v1"]) as workspace:
        tools, server, name = Tools(workspace), session.shared(Kubernetes), workspace.prefix
        for kind, data in (("secrets", {"keystore": "//4AQklO"}), ("configmaps", {"a.yaml": "api_token: hidden-1\n"})):
            server.call("POST", f"/api/v1/namespaces/default/{kind}", {"metadata": {"name": name}, "data": data})
        types = ("kubernetes_secret_v1", "kubernetes_config_map_v1", "kubernetes_config_map")
        tools.write("ids.txt", "".join(f"{type_name} default/{name}\n" for type_name in types))
        importer = Importer(tools, "kubernetes", "tofu")
        output = importer.write("--ids=ids.txt")
        assert "1 to import, 0 already managed, 0 excluded, 2 left out" in output
        assert "`data` is not valid UTF-8" in output
        assert importer.leaks("hidden-1") == []
        assert len(with_status(importer.scan("--ids=ids.txt"), "managed")) == 2
