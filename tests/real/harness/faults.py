"""Decides which requests from a provider reach its server."""

import select
import socket
import threading
from collections.abc import Callable
from dataclasses import dataclass


@dataclass(frozen=True)
class Reject:
    """Reject all writes but the first `after_writes`. In an `outage`, reads also fail from then on."""

    after_writes: int = 0
    outage: bool = False


@dataclass(frozen=True)
class Interrupt:
    """Press Ctrl-C during the write that follows the first `after_writes`, and delay that write."""

    after_writes: int = 0
    delay_seconds: int = 3


Fault = Reject | Interrupt


class Gate:
    """Applies one fault to the requests of one command."""

    def __init__(self, fault: Fault | None = None, interrupt: Callable[[], None] = lambda: None) -> None:
        self._fault = fault
        self._interrupt = interrupt
        self._writes = 0
        self._lock = threading.Lock()

    @property
    def triggered(self) -> bool:
        return self._fault is not None and self._writes > self._fault.after_writes

    def admit(self, is_write: bool, client: socket.socket) -> bool:
        with self._lock:
            already_triggered = self.triggered
            self._writes += is_write
            if not self.triggered:
                return True
        if isinstance(self._fault, Reject):
            return not (is_write or self._fault.outage)
        if isinstance(self._fault, Interrupt) and is_write:
            if not already_triggered:
                self._interrupt()
            # Drop the write if the provider cancels it by disconnecting. No tool could record its result.
            disconnected, _, _ = select.select([client], [], [], 2 if already_triggered else self._fault.delay_seconds)
            return not disconnected
        return True
