"""Generates changes to resources of the test providers, and renders them for Terraform and Pulumi."""

import itertools
from dataclasses import dataclass
from random import Random
from typing import Any

from harness.config import Resource
from harness.package import Package

# A new resource, whose address is unknown in every plan.
SOURCE = "source"
UNKNOWN = f"${{{SOURCE}.address}}"


@dataclass(frozen=True)
class Secret:
    """A value that the configuration marks as sensitive."""

    value: str


# The values of each optional argument. `classic` uses Terraform's legacy plugin SDK, and `everything` its framework.
ARGUMENTS: dict[str, dict[str, list[Any]]] = {
    "classic_server": {
        "size": [2, 3],
        "on": [True],
        "password": ["first-password", "second-password"],
        "ports": [[80], [443, 80]],
        "tags": [{"team": "web"}, {"team": "db", "pin": Secret("marked-value")}, {"team": "web", "peer": UNKNOWN}],
        "root_disk": [[{"size_gb": 10}], [{"size_gb": 20, "encrypted": False}]],
        "disk": [[{"name": "a"}], [{"name": "a", "size_gb": 30}, {"name": "b", "size_gb": 40}]],
    },
    "everything_life": {"size": [2, 3], "note": ["first", "second", Secret("marked-note"), UNKNOWN]},
}

# `forced` is a replacement by a flag, and `option` one by Pulumi's `replaceOnChanges`.
KINDS = ("create", "keep", "update", "replace", "forced", "option", "delete")


@dataclass(frozen=True)
class Change:
    type: str
    kind: str
    before: dict[str, Any] | None
    after: dict[str, Any] | None


def generate(seed: int) -> dict[str, Change]:
    """Returns three changes of each kind and type, by resource name."""
    random = Random(seed)
    changes = {SOURCE: Change("classic_server", "create", None, {"name": SOURCE})}

    for resource_type, kind, number in itertools.product(ARGUMENTS, KINDS, range(3)):
        name = f"{resource_type}_{kind}_{number}"
        before = _arguments(random, resource_type, allows_unknown=False) | {"name": name}
        after = _arguments(random, resource_type, allows_unknown=True) | {"name": name}

        if kind == "keep":
            after = before
        elif kind == "replace":
            after["name"] = f"{name}_new"
        elif kind in ("update", "option"):
            after["size"] = 4

        changes[name] = Change(
            resource_type, kind, None if kind == "create" else before, None if kind == "delete" else after
        )

    return changes


def _arguments(random: Random, resource_type: str, *, allows_unknown: bool) -> dict[str, Any]:
    arguments = {}
    for name, values in ARGUMENTS[resource_type].items():
        if random.random() < 0.6:
            arguments[name] = random.choice([value for value in values if allows_unknown or UNKNOWN not in str(value)])
    return arguments


def terraform_config(changes: dict[str, Change], side: str) -> dict[str, Any]:
    """Returns the JSON configuration `before` or `after` the changes."""

    def render(value: Any) -> Any:
        if isinstance(value, Secret):
            return f'${{sensitive("{value.value}")}}'
        return f"${{classic_server.{SOURCE}.address}}" if value == UNKNOWN else value

    resources: dict[str, Any] = {resource_type: {} for resource_type in ARGUMENTS}
    for name, change in changes.items():
        if arguments := getattr(change, side):
            resources[change.type][name] = _map_values(arguments, render)
    return {"resource": resources}


def pulumi_resources(changes: dict[str, Change], side: str, packages: dict[str, Package]) -> dict[str, Any]:
    """Returns the resources of a YAML program `before` or `after` the changes."""

    def render(value: Any) -> Any:
        return {"fn::secret": value.value} if isinstance(value, Secret) else value

    resources = {}
    for name, change in changes.items():
        if arguments := getattr(change, side):
            options = {"replaceOnChanges": ["size"]} if change.kind == "option" else {}
            resource = Resource(change.type, _map_values(arguments, render), options)
            resources[name] = packages[change.type.partition("_")[0]].resource(resource)
    return resources


def _map_values(value: Any, render: Any) -> Any:
    if isinstance(value, dict):
        return {key: _map_values(item, render) for key, item in value.items()}
    return render(value)
