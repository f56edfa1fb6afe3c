"""Prints the header of an executable for the platform in the first argument."""

import sys

HEADERS = {
    "darwin_amd64": b"\xcf\xfa\xed\xfe\x07\0\0\x01",
    "darwin_arm64": b"\xcf\xfa\xed\xfe\x0c\0\0\x01",
    "linux_amd64": b"\x7fELF" + bytes(14) + b"\x3e\0",
    "linux_arm64": b"\x7fELF" + bytes(14) + b"\xb7\0",
    "windows_amd64": b"MZ" + bytes(58) + b"\x40\0\0\0PE\0\0\x64\x86",
}

sys.stdout.buffer.write(HEADERS[sys.argv[1]])
