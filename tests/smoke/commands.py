"""Starts, interrupts and checks commands in the same way on every operating system."""

import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

# Emulation on a busy machine is slow.
TIMEOUT_SECONDS = 600


class Failure(Exception):
    """An expectation of the suite does not hold."""


def expect(condition: bool, message: str) -> None:
    if not condition:
        raise Failure(message)


class Command:
    """A running command in its own process group."""

    def __init__(self, arguments: list[str], cwd: Path, env: dict[str, str], logs: Path) -> None:
        self.command_line = subprocess.list2cmdline(arguments)

        if sys.platform == "win32":
            flags = subprocess.CREATE_NEW_PROCESS_GROUP
        else:
            flags = 0

        # A pipe would stay open as long as any descendant runs, such as Wine's server.
        with tempfile.NamedTemporaryFile(dir=logs, prefix=f"{cwd.name} ", suffix=".log", delete=False) as log:
            self.log = Path(log.name)
            self.process = subprocess.Popen(
                arguments,
                cwd=cwd,
                env=env,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                creationflags=flags,
                start_new_session=True,
            )

    def output(self) -> str:
        return self.log.read_text(encoding="utf-8", errors="replace")

    def finish(self, *, codes: tuple[int, ...] = (0,), prints: str = "") -> None:
        """Wait for the command, and check its exit code and output."""
        try:
            code = self.process.wait(TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            raise self.failure(f"did not exit within {TIMEOUT_SECONDS} s") from None
        finally:
            self.kill()

        if code not in codes:
            raise self.failure(f"exited with code {code}; expected {' or '.join(map(str, codes))}")

        if prints not in self.output():
            raise self.failure(f"did not print {prints!r}")

    def wait_for_file(self, file: Path) -> None:
        deadline = time.monotonic() + TIMEOUT_SECONDS

        while not file.exists():
            if self.process.poll() is not None or time.monotonic() > deadline:
                self.kill()
                raise self.failure(f"did not create {file}")

            time.sleep(0.05)

    def interrupt(self) -> None:
        """Signal the whole group, as a terminal does. Windows can send only Ctrl-Break to a single group."""
        if sys.platform == "win32":
            self.process.send_signal(signal.CTRL_BREAK_EVENT)
        else:
            os.killpg(self.process.pid, signal.SIGINT)

    def kill(self) -> None:
        if self.process.poll() is not None:
            return

        if sys.platform == "win32":
            subprocess.run(["taskkill", "/F", "/T", "/PID", str(self.process.pid)], capture_output=True, check=False)
        else:
            os.killpg(self.process.pid, signal.SIGKILL)

        self.process.wait()

    def failure(self, problem: str) -> Failure:
        return Failure(f"`{self.command_line}` {problem}\n{self.output()}")
