"""A description of infrastructure that can be rendered for Terraform and for Pulumi.

Attributes have their Terraform names. A list of dictionaries is a list of blocks, and `${name.attribute}` in a
string refers to another resource. A resource whose type is the name of a provider is an instance of that provider.
"""

import re
from dataclasses import dataclass, field
from typing import Any

REFERENCE = re.compile(r"\$\{(\w+)\.([\w.]+)\}")

# Replaced by the workspace's name prefix, so that concurrent runs can share a server.
PREFIX = "@"

PROVIDER_SETTINGS: dict[str, dict[str, Any]] = {
    "aws": {
        "s3_use_path_style": True,
        "skip_credentials_validation": True,
        "skip_metadata_api_check": "true",
        "skip_requesting_account_id": True,
        "max_retries": 2,
    },
    "vault": {"skip_child_token": True},
}


@dataclass(frozen=True)
class Resource:
    type: str
    attributes: dict[str, Any]
    pulumi_options: dict[str, Any] = field(default_factory=dict, repr=False)
    # The name of the provider instance to use instead of the default provider.
    provider: str | None = None
    # How often the Pulumi resource was renamed with an alias. Terraform keeps the original name.
    renames: int = 0
    # Terraform's spelling of the paths in `ignoreChanges`, if it differs.
    ignore_changes: tuple[str, ...] = field(default=(), repr=False)

    @property
    def is_provider(self) -> bool:
        return self.type == provider_of(self.type)

    @property
    def protected(self) -> bool:
        return bool(self.pulumi_options.get("protect"))


@dataclass(frozen=True)
class Unknown:
    """A value that is unknown until the resource named `source`, an `UNKNOWN_SOURCE`, is created."""

    value: Any
    source: str


Config = dict[str, Resource]


@dataclass(frozen=True)
class Flags:
    """The flags of one update. Terraform always follows a plan and continues on errors."""

    target: tuple[str, ...] = ()
    exclude: tuple[str, ...] = ()
    saved_plan: bool = False
    continue_on_error: bool = False
    replace: tuple[str, ...] = ()

    def selects(self, name: str) -> bool:
        return name not in self.exclude and (name in self.target or not self.target)


NO_FLAGS = Flags()

UNKNOWN_SOURCE = Resource("random_integer", {"min": 0, "max": 0})


def resource(resource_type: str, /, **attributes: Any) -> Resource:
    return Resource(resource_type, attributes)


def provider_of(resource_type: str) -> str:
    return resource_type.partition("_")[0]


def dependencies(dependent: Resource) -> set[str]:
    referenced = {name for name, _ in REFERENCE.findall(repr(dependent.attributes))}
    return referenced | {dependent.provider} if dependent.provider else referenced
