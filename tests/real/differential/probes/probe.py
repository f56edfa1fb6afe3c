"""The interface for inspecting and modifying server objects without a provider."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any

from harness.workspace import Workspace

# Acts on the object with the given name.
Action = Callable[[Workspace, str], object]


@dataclass(frozen=True)
class ServerObject:
    name: str
    # Excludes values that differ between runs, such as timestamps.
    content: dict[str, Any]
    # Survives updates and changes when the object is recreated. `None` if the server has no such value.
    identity: object = None


@dataclass(frozen=True)
class Probe:
    # Lists the objects whose names have the workspace's prefix.
    read: Callable[[Workspace], Iterable[ServerObject]]
    drift: dict[str, Action] = field(default_factory=dict)
    # Creates an unmanaged object, for name conflicts.
    create: Action | None = None
    # Creates the prerequisites of the resource type.
    prepare: Callable[[Workspace], object] | None = None


def pick(content: dict[str, Any], *keys: str) -> dict[str, Any]:
    return {key: content.get(key) for key in keys}
