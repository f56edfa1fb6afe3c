"""Detects blind spots: reads of the values that an event hides.

A subclass of ``dict`` or ``list`` replaces each collection that contains a hidden value.
"""

import copy
import json
import re
import sys
from collections.abc import Callable, Iterable, Iterator
from contextvars import ContextVar
from typing import Any

#: Matches ``["key"]``, ``[0]``, ``[]`` or a name.
_STEP = re.compile(r'\[("(?:[^"\\]|\\.)*")\]|\[(\d*)\]|([^.\[\]]+)')

#: The depth of an attribute's value, below the event and a state.
_ATTRIBUTE_DEPTH = 2

#: The fields of a resource that differ among the planned changes that match an event.
_ADDRESS_FIELDS = ("address", "address_source", "module_path", "name", "previous_address", "previous_name")

#: Stands for the path of those fields.
_ADDRESS = "resource.address"

#: The fields of an event from which a hook learns that a value is unknown.
_UNKNOWN_FIELDS = ("unknown", "unknown_arguments", "unknown_causes")

#: Stands for those fields, and for a hidden value that a copy omits. Neither is a blind spot.
_UNKNOWN = "unknown"

#: The hook that runs in this thread.
_current: ContextVar[Reads] = ContextVar("reads")


def parse_path(path: str) -> list[str | None]:
    """Splits a path into its steps. ``None`` stands for an omitted set element."""
    return [json.loads(key) if key else (index or name or None) for key, index, name in _STEP.findall(path)]


def unwatched(event: dict[str, Any]) -> dict[str, Any]:
    """Returns an event whose reads are not tracked."""
    return event.original if isinstance(event, _Dict) else event


def note_unknown(event: dict[str, Any]) -> None:
    """Records that a hook has learned that a value of ``event`` is unknown."""
    if isinstance(event, _Dict):
        event.report(_UNKNOWN)


class _Node:
    """A value that is hidden, or that contains a hidden value."""

    def __init__(self) -> None:
        #: The full path, if the event lists this value.
        self.path: str | None = None
        #: Whether a copy of an enclosing value reads this one.
        self.is_argument = False
        self.children: dict[str | None, _Node] = {}

    def add(self, at: str, path: str, is_argument: bool) -> None:
        node = self
        for step in parse_path(at):
            node = node.children.setdefault(step, _Node())
        node.path, node.is_argument = path, is_argument

    def descendants(self) -> Iterator[_Node]:
        yield self
        for child in self.children.values():
            yield from child.descendants()


def _listed(event: dict[str, Any], reason: str) -> set[str]:
    """Returns the full paths that an event lists as ``unknown`` or ``redacted``."""
    return {
        state + ("" if relative[:1] in ("", "[") else ".") + relative
        for state, paths in event.get(reason, {}).items()
        for relative in paths
    }


def _caused_by(event: dict[str, Any], cause: str) -> set[str]:
    return {path for path, other in event.get("unknown_causes", {}).items() if other == cause}


def _missing_location(event: dict[str, Any]) -> set[str]:
    """Returns the fields that a review lacks for a file outside a root module."""
    run = event.get("run", {})
    if not run.get("plan_file") or run.get("root_module") is not None:
        return set()
    return {f"run.{field}" for field in ("root_module", "workspace") if not run.get(field)}


def _awaited(event: dict[str, Any]) -> set[str]:
    """Returns the paths without which a hook cannot decide."""
    unknown = _listed(event, "unknown") - _listed(event, "redacted") - _caused_by(event, "unset")
    return unknown | _missing_location(event) | set(event.get("unknown_arguments", []))


def _index(event: dict[str, Any]) -> _Node:
    root = _Node()
    arguments = set(event.get("unknown_arguments", [])) - _caused_by(event, "derived")

    for path in [*_listed(event, "unknown"), *_listed(event, "redacted"), *_missing_location(event)]:
        root.add(path, path, path in arguments)

    if event.get("ambiguous_address"):
        for field in _ADDRESS_FIELDS:
            root.add(f"resource.{field}", _ADDRESS, True)
    return root


class Waiting(Exception):
    """Ends a hook that has read an unknown value. The host waits for the value, or reports the check as undecided."""


class Reads:
    """The hidden values that one call of a hook reads, including those of events that earlier calls have stored."""

    def __init__(self, event: dict[str, Any]) -> None:
        self.paths: list[str] = []
        self.used_address = False
        self.used_unknown = False
        #: Whether a read has raised ``Waiting``, which the hook may have caught.
        self.is_waiting = False
        self._awaited = _awaited(event) if event.get("can_wait") else set()

        resource = event.get("resource") or {}
        self._owner = resource.get("address") or resource.get("type")
        #: The event to pass to the hook.
        self.event: dict[str, Any] = _watch(event, _index(event), 0, self._report)

    def __enter__(self) -> Reads:
        self._token = _current.set(self)
        return self

    def __exit__(self, *_: object) -> None:
        _current.reset(self._token)
        self._awaited.clear()

    def _report(self, path: str, is_copy: bool = False) -> None:
        # A thread that the policy has started belongs to the event's own hook.
        hook = _current.get(self)

        self.used_unknown |= path != _ADDRESS
        if path == _UNKNOWN:
            return

        if path == _ADDRESS:
            self.used_address = True
        elif hook is self or self._owner is None or path.startswith("run."):
            hook.paths.append(path)
        else:
            hook.paths.append(f"{self._owner}: {path}")

        # The hook would mistake the value for a missing one, and could deny it or add it to a total.
        if hook is self and path in self._awaited and not is_copy:
            self.is_waiting = True
            raise Waiting(path)


def _watch(value: Any, node: _Node, depth: int, report: Callable[..., None]) -> Any:
    if not isinstance(value, (dict, list)):
        return value

    watched: Any = _Dict(value) if isinstance(value, dict) else _List(value)
    watched.original, watched.node, watched.depth, watched.report = value, node, depth, report
    watched.hidden = {}

    present = value if isinstance(value, dict) else {str(index): item for index, item in enumerate(value)}
    for step, child in node.children.items():
        if step is not None and isinstance(present.get(step), (dict, list)):
            watched[step if isinstance(value, dict) else int(step)] = _watch(present[step], child, depth + 1, report)
        elif step is not None and child.path is not None:
            watched.hidden[step] = child.path
    return watched


class _Watched:
    """The parts that a watched ``dict`` and ``list`` share."""

    original: Any
    node: _Node
    depth: int
    report: Callable[..., None]
    #: The paths of the hidden children, by key or index.
    hidden: dict[str, str]

    def report_unnamed(self) -> None:
        """Reports the elements that the event omits without naming them."""
        omitted = self.node.children.get(None)
        path = self.node.path or (omitted.path if omitted else None)
        if path is not None:
            self.report(path)

    def report_all(self, nodes: Iterable[_Node]) -> None:
        for node in nodes:
            if node.path is not None:
                self.report(node.path)

    def report_copy(self, nodes: Iterable[_Node]) -> None:
        for node in nodes:
            self.report(node.path if node.is_argument else _UNKNOWN, is_copy=True)

    def report_arguments(self) -> None:
        """Reports the unknown arguments at any depth, which a copy silently lacks."""
        self.report_copy(self.node.descendants())

    def is_copied(self) -> bool:
        """Whether the iteration that the caller starts is a serialization, or covers a whole state or event."""
        return self.depth < _ATTRIBUTE_DEPTH or sys._getframe(3).f_globals.get("__name__") == "json.encoder"

    def checked(self, child: Any) -> Any:
        # The JSON encoder and `if` skip an empty dictionary without calling any of its methods.
        if isinstance(child, _Dict) and not child.original:
            child.report_arguments()
        return child

    def __eq__(self, other: object) -> bool:
        # No hidden value makes a collection equal to a scalar, or one with contents equal to an empty one.
        if isinstance(other, type(self.original)) and (other or not self.original):
            self.report_all(self.node.descendants())
        return bool(self.original == other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __repr__(self) -> str:
        self.report_arguments()
        return repr(self.original)

    def __reduce_ex__(self, protocol: object) -> tuple[Any, ...]:
        """Makes ``copy`` and ``pickle`` return ordinary collections."""
        self.report_arguments()
        return type(self.original), (copy.deepcopy(self.original),)


class _Dict(_Watched, dict[str, Any]):
    def read(self, key: Any, is_presence_test: bool = False) -> None:
        if self.depth == 0 and key in _UNKNOWN_FIELDS:
            self.report(_UNKNOWN)

        is_present = dict.__contains__(self, key)
        if key in self.hidden and not (is_present and is_presence_test):
            self.report(self.hidden[key])
        elif not is_present:
            self.report_unnamed()

    def iterate(self, reads_values: bool) -> None:
        if self.is_copied():
            self.report_copy(self.node.children.values())
            return

        for key in self.hidden:
            self.read(key, is_presence_test=not reads_values)
        self.report_unnamed()

    def __getitem__(self, key: str) -> Any:
        self.read(key)
        return self.checked(super().__getitem__(key))

    def __setitem__(self, key: str, value: Any) -> None:
        # The hook knows a value that it has assigned.
        self.hidden.pop(key, None)
        super().__setitem__(key, value)

    def __contains__(self, key: object) -> bool:
        self.read(key, is_presence_test=True)
        return super().__contains__(key)

    def __iter__(self) -> Iterator[str]:
        self.iterate(reads_values=False)
        return super().__iter__()

    def get(self, key: str, default: Any = None) -> Any:
        self.read(key)
        return self.checked(super().get(key, default))

    def pop(self, key: str, *default: Any) -> Any:
        self.read(key)
        return self.checked(super().pop(key, *default))

    def setdefault(self, key: str, default: Any = None) -> Any:
        self.read(key)
        return self.checked(super().setdefault(key, default))

    def keys(self) -> Any:
        self.iterate(reads_values=False)
        return super().keys()

    def values(self) -> Any:
        self.iterate(reads_values=True)
        return {key: self.checked(child) for key, child in super().items()}.values()

    def items(self) -> Any:
        self.iterate(reads_values=True)
        return {key: self.checked(child) for key, child in super().items()}.items()

    def __len__(self) -> int:
        self.iterate(reads_values=False)
        return super().__len__()

    def __bool__(self) -> bool:
        # Otherwise, `(tags or {}).get("team")` would bypass this object.
        return True

    def copy(self) -> dict[str, Any]:
        return dict(self.items())


class _List(_Watched, list[Any]):
    def iterate(self) -> None:
        if self.is_copied():
            self.report_arguments()
            return

        for path in self.hidden.values():
            self.report(path)
        self.report_unnamed()

    def __getitem__(self, index: Any) -> Any:
        for position in range(len(self))[index] if isinstance(index, slice) else [range(len(self))[index]]:
            if str(position) in self.hidden:
                self.report(self.hidden[str(position)])
        return self.checked(super().__getitem__(index))

    def __len__(self) -> int:
        self.report_unnamed()
        return super().__len__()

    def __iter__(self) -> Iterator[Any]:
        self.iterate()
        return map(self.checked, super().__iter__())

    def __contains__(self, item: object) -> bool:
        self.iterate()
        return super().__contains__(item)

    def __add__(self, other: list[Any]) -> list[Any]:
        return [*self, *other]

    def __radd__(self, other: list[Any]) -> list[Any]:
        return [*other, *self]

    def __reversed__(self) -> Iterator[Any]:
        return iter([*self][::-1])

    def count(self, item: Any) -> int:
        return [*self].count(item)

    def index(self, item: Any, *bounds: Any) -> int:
        return [*self].index(item, *bounds)

    def copy(self) -> list[Any]:
        return [*self]
