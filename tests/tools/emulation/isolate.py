"""Run a command in new Linux namespaces that have only a loopback network, and that can start foreign executables.

Hosts start plugins and plugins start Deno, so the kernel must select the emulator for each process. Since Linux 6.7,
a user namespace can have its own binfmt_misc table, which needs no root and does not affect the rest of the system.
"""

import argparse
import fcntl
import os
import socket
import struct
import subprocess
import sys
from pathlib import Path

# The PID namespace terminates every remaining process at the end, such as Wine's services.
UNSHARE = ["unshare", "--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child"]

# The offset and bytes that identify an executable: the DOS signature, and the `e_machine` field of an ELF header.
WINDOWS_MAGIC = "0:MZ"
ARM64_MAGIC = r"18:\xb7\x00"

SIOCSIFFLAGS = 0x8914
IFF_UP = 1


def enable_loopback() -> None:
    with socket.socket() as handle:
        fcntl.ioctl(handle, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))


def register_emulator(magic: str, emulator: Path, flags: str) -> None:
    table = Path("/proc/sys/fs/binfmt_misc")

    mount = subprocess.run(["mount", "--types", "binfmt_misc", "none", table], check=False)
    if mount.returncode != 0:
        sys.exit("failed to mount binfmt_misc in a user namespace\nhint: emulation needs Linux 6.7 or newer")

    (table / "register").write_text(f":emulator:M:{magic}::{emulator.resolve()}:{flags}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    emulators = parser.add_mutually_exclusive_group()
    emulators.add_argument("--wine", type=Path, help="start Windows executables with this program")
    emulators.add_argument("--qemu", type=Path, help="start ARM64 executables with this program")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("command", nargs="+")
    arguments = parser.parse_args()

    if not arguments.inside:
        os.execvp("unshare", [*UNSHARE, sys.executable, __file__, "--inside", *sys.argv[1:]])

    enable_loopback()

    if arguments.wine:
        register_emulator(WINDOWS_MAGIC, arguments.wine, flags="")

    if arguments.qemu:
        # `P` preserves the program name, by which denobridge selects its role.
        register_emulator(ARM64_MAGIC, arguments.qemu, flags="P")

    # The first process of a PID namespace must also reap orphans, which would otherwise appear to be running.
    command = subprocess.Popen(arguments.command)
    while True:
        pid, status = os.wait()
        if pid == command.pid:
            return os.waitstatus_to_exitcode(status)


if __name__ == "__main__":
    sys.exit(main())
