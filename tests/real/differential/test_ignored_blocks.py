"""With any block in `ignoreChanges`, Kubernetes ends up as under Terraform, and denobridge prints no warning.

A stack has one resource for each path. Each round changes the ignored part on the server and edits the program. A round
with a refresh changes another part too, which both tools must restore.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass
from random import Random

import pytest

from harness.config import Resource
from harness.pulumi import Pulumi
from harness.servers.kubernetes import CORE
from harness.terraform import Terraform
from harness.workspace import Workspace


def config_map(name, revision):
    return {"metadata": [{"name": name, "labels": {"revision": f"r{revision}"}}], "data": {"level": f"r{revision}"}}


def manifest(name, revision):
    metadata = {"name": name, "namespace": "default", "labels": {"revision": f"r{revision}"}}
    content = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"level": f"r{revision}"}}

    return {"manifest": content, "field_manager": [{"force_conflicts": True}]}


def deployment(name, revision):
    container = {
        "name": "app",
        "image": f"app:{revision}",
        "env": [{"name": "LEVEL", "value": f"r{revision}"}],
        "resources": [{"limits": {"cpu": f"{revision + 1}"}}],
    }
    template = {
        "metadata": [{"labels": {"app": "web", "revision": f"r{revision}"}}],
        "spec": [{"container": [container]}],
    }
    spec = {
        "replicas": f"{revision + 1}",
        "selector": [{"match_labels": {"app": "web"}}],
        "strategy": [{"rolling_update": [{"max_surge": f"{revision + 1}"}]}],
        "template": [template],
    }

    return {"metadata": config_map(name, revision)["metadata"], "spec": [spec], "wait_for_rollout": False}


def containers(item):
    return item["spec"]["template"]["spec"]["containers"]


def add_label(item, number):
    item["metadata"]["labels"][f"drift{number}"] = "yes"


def add_annotation(item, number):
    item["metadata"].setdefault("annotations", {})[f"drift{number}"] = "yes"


def set_data(item, number):
    item["data"]["level"] = f"drift{number}"


def scale(item, number):
    item["spec"]["replicas"] = number


def set_surge(item, number):
    item["spec"]["strategy"]["rollingUpdate"]["maxSurge"] = number


def restart(item, number):
    add_annotation(item["spec"]["template"], number)


def add_sidecar(item, number):
    containers(item).append({"name": f"sidecar{number}", "image": "proxy:1", "ports": [{"containerPort": number}]})


def set_image(item, number):
    containers(item)[0]["image"] = f"app:{number}"


def add_variable(item, number):
    containers(item)[0]["env"].append({"name": f"DRIFT{number}", "value": "yes"})


def set_limit(item, number):
    containers(item)[0]["resources"]["limits"]["cpu"] = f"{number}"


def leave(item, number):
    """For a block that cannot change on the server."""


@dataclass(frozen=True)
class Kind:
    collection: str
    attributes: Callable
    # The Terraform paths to ignore, each with a change inside it.
    drifts: dict


POD = "spec[0].template[0].spec[0]"
KINDS = {
    "kubernetes_config_map_v1": Kind(
        f"{CORE}/configmaps",
        config_map,
        {"metadata": add_annotation, "metadata[0].labels": add_label, "data": set_data},
    ),
    "kubernetes_manifest": Kind(
        f"{CORE}/configmaps",
        manifest,
        {
            "manifest": add_label,
            "manifest.metadata": add_annotation,
            "manifest.data": set_data,
            "field_manager": leave,
        },
    ),
    "kubernetes_deployment_v1": Kind(
        "/apis/apps/v1/namespaces/default/deployments",
        deployment,
        {
            "metadata": add_annotation,
            "spec": scale,
            "spec[0].selector": leave,
            "spec[0].strategy": set_surge,
            "spec[0].strategy[0].rolling_update": set_surge,
            "spec[0].template": add_sidecar,
            "spec[0].template[0].metadata": restart,
            "spec[0].template[0].spec": add_sidecar,
            f"{POD}.container": add_sidecar,
            f"{POD}.container[0]": set_image,
            f"{POD}.container[0].env": add_variable,
            f"{POD}.container[0].resources": set_limit,
        },
    ),
}
BLOCKS = [(type_name, path) for type_name, kind in KINDS.items() for path in kind.drifts]

# The provider never reads `manifest`, so an update restores its stored data. Pulumi refuses that without a refresh.
RESTORED = ("kubernetes_manifest", "manifest.data")


def pulumi_path(path):
    flattened = re.sub(r"(?<!container)\[0\]", "", path)
    plural = re.sub(r"\b(container|env)\b", r"\1s", flattened)

    return re.sub(r"_(.)", lambda match: match[1].upper(), plural)


def stack(revision):
    return {
        f"r{index}": Resource(
            type_name,
            KINDS[type_name].attributes(f"@-{index}", revision),
            {"ignoreChanges": [pulumi_path(path)]},
            ignore_changes=(path,),
        )
        for index, (type_name, path) in enumerate(BLOCKS)
    }


def object_url(tool, block):
    return f"{KINDS[block[0]].collection}/{tool.workspace.prefix}-{BLOCKS.index(block)}"


def contents(kubernetes, tool, block):
    item = kubernetes.call("GET", object_url(tool, block))
    metadata = item.pop("metadata")

    return item | {"labels": metadata.get("labels"), "annotations": metadata.get("annotations")}


@pytest.mark.guard
@pytest.mark.slow_variants("1", "2", "3")
@pytest.mark.parametrize("seed", range(4))
def test_ignored_blocks_match_terraform(session, kubernetes, seed):
    random = Random(seed)
    numbers = iter(range(100, 1000))
    rounds = random.sample([True, False], 2)

    with Workspace(session, KINDS) as first, Workspace(session, KINDS) as second:
        terraform = Terraform(first)
        pulumi = Pulumi(second)
        terraform.up(stack(0)).check()
        pulumi.up(stack(0), preview=False).check()

        def change(block, drift):
            number = next(numbers)
            for tool in (terraform, pulumi):
                item = kubernetes.call("GET", object_url(tool, block))
                drift(item, number)
                kubernetes.call("PUT", object_url(tool, block), item)

        for revision, refreshes in enumerate(rounds, start=1):
            for block in BLOCKS:
                drifts = KINDS[block[0]].drifts
                if refreshes or block != RESTORED:
                    change(block, drifts[block[1]])
                if refreshes:
                    change(block, random.choice(list(drifts.values())))

            if refreshes:
                pulumi.refresh().check()
            terraform.up(stack(revision)).check()
            pulumi.up(stack(revision), preview=False).check()

            assert contents(kubernetes, terraform, RESTORED)["data"] == {"level": "r0"}
            for block in BLOCKS:
                assert contents(kubernetes, pulumi, block) == contents(kubernetes, terraform, block), block

        assert pulumi.preview().check().planned == {}


@pytest.mark.guard
@pytest.mark.parametrize("keeps_change", [True, False])
def test_restoring_ignored_data_is_refused(session, kubernetes, keeps_change):
    name = f"r{BLOCKS.index(RESTORED)}"

    with Workspace(session, KINDS) as workspace:
        pulumi = Pulumi(workspace)
        pulumi.up({name: stack(0)[name]}, preview=False).check()

        url = object_url(pulumi, RESTORED)
        item = kubernetes.call("GET", url)
        set_data(item, 7)
        changed = kubernetes.call("PUT", url, item)

        edited = {name: stack(1)[name]}
        refusal = pulumi.up(edited, preview=False)
        assert not refusal.ok
        assert "could undo a change that was made outside Pulumi, in `object.data.level`" in refusal.diagnostics
        assert "even if it is in `ignoreChanges`" in refusal.diagnostics
        assert kubernetes.call("GET", url) == changed

        if keeps_change:
            attributes = edited[name].attributes
            attributes["manifest"]["data"] = changed["data"]
            edited[name] = Resource(RESTORED[0], attributes)
        else:
            pulumi.refresh().check()
        pulumi.up(edited, preview=False).check()

        result = contents(kubernetes, pulumi, RESTORED)
        assert result["labels"] == {"revision": "r1"}
        assert result["data"] == {"level": "drift7" if keeps_change else "r0"}
