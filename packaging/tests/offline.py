"""Usage: offline.py COMMAND... Runs the command as the same user, in a network namespace that has only loopback."""

import fcntl
import os
import socket
import struct
import sys

SIOCSIFFLAGS = 0x8914
IFF_UP = 1


def main(arguments: list[str]) -> None:
    if arguments[0] != "--inside":
        unshare = ["unshare", "--map-current-user", "--keep-caps", "--net"]
        os.execvp("unshare", [*unshare, sys.executable, __file__, "--inside", *arguments])

    with socket.socket() as control:
        fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))

    os.execvp("setpriv", ["setpriv", "--inh-caps=-all", "--ambient-caps=-all", *arguments[1:]])


if __name__ == "__main__":
    main(sys.argv[1:])
