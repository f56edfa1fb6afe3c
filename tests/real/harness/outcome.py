"""The result of one Terraform or Pulumi operation, in terms common to both."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

# A resource name with "create", "update" or "delete".
Operation = tuple[str, str]


def actions(operations: Iterable[Operation]) -> dict[str, str]:
    """Reduce operations to one action per resource. A create and a delete, in either order, are a "replace"."""
    grouped: dict[str, set[str]] = {}
    for name, operation in operations:
        grouped.setdefault(name, set()).add(operation)
    return {name: "replace" if {"create", "delete"} <= seen else min(seen) for name, seen in grouped.items()}


@dataclass(frozen=True)
class Outcome:
    ok: bool
    diagnostics: str
    planned: dict[str, str]
    completed: list[Operation]
    # Pulumi only: the engine's metadata for each updated or replaced resource, and all previewed outputs.
    previewed_steps: dict[str, Any] = field(default_factory=dict, repr=False)
    previewed_outputs: dict[str, Any] = field(default_factory=dict, repr=False)
    # The JSON lines that the tool printed.
    events: list[Any] = field(default_factory=list, repr=False, compare=False)
    completed_steps: dict[str, Any] = field(default_factory=dict, repr=False)
    # Pulumi only: the warnings and notes that the preview printed.
    previewed_messages: list[str] = field(default_factory=list, repr=False)
    # Pulumi only: the operations that started and failed.
    failed: list[Operation] = field(default_factory=list, repr=False)
    # Pulumi only: the operations of the preview, in order.
    previewed: list[Operation] = field(default_factory=list, repr=False)

    @property
    def applied(self) -> dict[str, str]:
        return actions(self.completed)

    @property
    def deleted(self) -> list[str]:
        """The deleted and replaced resources, in order of deletion."""
        return [name for name, operation in self.completed if operation == "delete"]

    def deleted_first(self, name: str) -> bool:
        """Whether the resource was deleted before a new object was created for it."""
        operations = (operation for other, operation in self.completed if other == name and operation != "update")
        return next(operations, None) == "delete"

    def check(self) -> Outcome:
        if not self.ok:
            raise AssertionError(self.diagnostics)
        return self
