"""The servers and generated files that all workspaces of a test run share."""

import threading
from collections.abc import Callable, Hashable
from typing import Any, TypeVar, cast

from harness.sandbox import Sandbox

T = TypeVar("T")


class Session(Sandbox):
    def __init__(self) -> None:
        super().__init__()
        self._values: dict[Hashable, Any] = {}
        self._locks: dict[Hashable, threading.Lock] = {}

    def once(self, key: Hashable, create: Callable[[], T]) -> T:
        """Return the value for `key`. The first caller creates it while the others wait."""
        with self._locks.setdefault(key, threading.Lock()):
            if key not in self._values:
                self._values[key] = create()
            return cast(T, self._values[key])

    def shared(self, kind: Callable[[Session], T]) -> T:
        """Return the session's instance of `kind`, such as a server, starting it on first use."""
        return self.once(kind, lambda: kind(self))
