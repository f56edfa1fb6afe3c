"""The programs, and the trouble that each one can meet.

No edit touches a list or set that the trouble changes. Terraform would undo that change, so denobridge must stop.
"""

import json
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any

from differential.choices import Items, Maybe, OneOf
from differential.probes import PROBES
from differential.probes.probe import Action, ServerObject
from differential.trouble import things
from harness.config import Config, Resource, resource
from harness.servers.kubernetes import APPS, CORE, Kubernetes
from harness.servers.moto import Moto
from harness.workspace import Workspace


@dataclass(frozen=True)
class Trouble:
    """A change of a value that the program does not configure."""

    description: str
    # The resource whose object changes.
    target: str
    # The value's path in the object, as `flatten` spells it.
    path: str
    # Either a direct change on the server, or a further resource that writes to the object.
    cause: Action | Resource


@dataclass(frozen=True)
class Scenario:
    name: str
    resources: Config
    troubles: tuple[Trouble, ...]
    # The scripts that implement the resources. Bridged providers have none.
    scripts: dict[str, str] = field(default_factory=dict)
    # Lists the objects of a resource whose type has no suitable probe.
    readers: dict[str, Callable[[Workspace], Iterable[ServerObject]]] = field(default_factory=dict)

    def read(self, workspace: Workspace, name: str) -> list[ServerObject]:
        reader = self.readers.get(name) or PROBES[self.resources[name].type].read
        return list(reader(workspace))


def _patch(collection: str, body: Any) -> Action:
    return lambda workspace, name: workspace.session.shared(Kubernetes).call("PATCH", f"{collection}/{name}", body)


def _tag_role(workspace: Workspace, name: str) -> None:
    workspace.session.shared(Moto).aws("iam", "tag_role", RoleName=name, Tags=[{"Key": "scanned", "Value": "yes"}])


def _tagged_groups(workspace: Workspace) -> Iterable[ServerObject]:
    for group in PROBES["aws_security_group"].read(workspace):
        filters = [{"Name": "resource-id", "Values": [group.identity]}]
        tags = workspace.session.shared(Moto).aws("ec2", "describe_tags", Filters=filters)["Tags"]

        content = group.content | {"Tags": {tag["Key"]: tag["Value"] for tag in tags}}
        yield ServerObject(group.name, content, group.identity)


POSTGRESQL = Scenario(
    "postgresql",
    {
        "role": resource(
            "postgresql_role",
            name="@-role",
            login=Maybe(True),
            connection_limit=Maybe(3, 5),
            search_path=Items("a", "b"),
        )
    },
    (
        Trouble(
            "a controller grants a role",
            "role",
            "roles.pg_read_all_stats",
            PROBES["postgresql_role"].drift["extended"],
        ),
        Trouble(
            "another resource grants a role",
            "role",
            "roles.pg_monitor",
            resource("postgresql_grant_role", role="${role.name}", grant_role="pg_monitor"),
        ),
    ),
)

_SEEN = {"metadata": {"annotations": {"seen": "yes"}}}
# The server respells the limit as `500m` or `1500m`, and fills in many other values.
_CONTAINER = {"name": "app", "image": OneOf("app:1", "app:2"), "resources": [{"limits": {"cpu": OneOf("0.5", "1.5")}}]}

KUBERNETES = Scenario(
    "kubernetes",
    {
        "settings": resource(
            "kubernetes_config_map_v1",
            metadata=[{"name": "@-settings", "annotations": {"team": Maybe("core", "edge")}}],
            data={"level": OneOf("info", "debug")},
        ),
        "app": resource(
            "kubernetes_deployment_v1",
            metadata=[{"name": "@-app"}],
            spec=[
                {
                    "selector": [{"match_labels": {"app": "web"}}],
                    "template": [{"metadata": [{"labels": {"app": "web"}}], "spec": [{"container": [_CONTAINER]}]}],
                }
            ],
            wait_for_rollout=False,
        ),
    },
    (
        Trouble("a controller adds an annotation", "settings", "annotations.seen", _patch(f"{CORE}/configmaps", _SEEN)),
        Trouble("a controller adds an annotation", "app", "annotations.seen", _patch(f"{APPS}/deployments", _SEEN)),
        Trouble(
            "another resource adds a label",
            "settings",
            "labels.owner",
            resource(
                "kubernetes_labels",
                api_version="v1",
                kind="ConfigMap",
                metadata=[{"name": "${settings.metadata.0.name}"}],
                labels={"owner": "ops"},
            ),
        ),
    ),
)

_TRUST = {"Effect": "Allow", "Action": ["sts:AssumeRole"], "Principal": {"Service": "lambda.amazonaws.com"}}
_INGRESS = [{"from_port": port, "to_port": port, "protocol": "tcp", "cidr_blocks": ["10.0.0.0/8"]} for port in (22, 80)]

AWS = Scenario(
    "aws",
    {
        "role": resource(
            "aws_iam_role",
            name="@-role",
            # A read returns the policy without the indentation.
            assume_role_policy=json.dumps({"Version": "2012-10-17", "Statement": [_TRUST]}, indent=2),
            max_session_duration=Maybe(7200),
            tags={"team": Maybe("core", "edge")},
        ),
        "firewall": resource(
            "aws_security_group",
            name="@-firewall",
            ingress=Items(*_INGRESS, required=True),
            tags={"team": OneOf("core", "edge")},
        ),
    },
    (
        Trouble("a controller adds a tag", "role", "Tags.scanned", _tag_role),
        Trouble(
            "another resource adds a tag",
            "firewall",
            "Tags.owner",
            resource("aws_ec2_tag", resource_id="${firewall.id}", key="owner", value="ops"),
        ),
    ),
    readers={"firewall": _tagged_groups},
)

# The server drops the `#`. The colors differ in more than that, because an edit of only the spelling looks like an
# ignored change, which must fail.
_THING = resource(
    "Thing",
    name="first",
    size=OneOf(1, 2, 3),
    color=OneOf("#ff0000", "#00ff00", "0000ff"),
    labels={"app": "web", "team": Maybe("core", "edge")},
)
_THING_TROUBLES = (
    Trouble("a controller adds a label", "thing", "labels.seen", things.change(labels={"seen": "yes"})),
    Trouble(
        "another resource sets the owner", "thing", "owner", resource("Ownership", thing="${thing.id}", owner="ops")
    ),
    Trouble("the server fills in the zone once", "thing", "zone", things.change(zone="west")),
    Trouble("the server fills in the note whenever it is unset", "thing", "note", things.fill_in_note),
)

RESOURCE = Scenario("resource", {"thing": _THING}, _THING_TROUBLES, things.RESOURCE_SCRIPTS, {"thing": things.read})
REST = Scenario("rest", {"thing": _THING}, _THING_TROUBLES, things.REST_SCRIPTS, {"thing": things.read})
