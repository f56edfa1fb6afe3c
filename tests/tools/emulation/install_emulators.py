"""Unpack Wine and qemu from Debian 13 into a directory, without root and without changing the system's packages.

`cargo xtask platforms` runs this script. It creates `bin/wine`, `bin/qemu-aarch64` and the ARM C library.
"""

import argparse
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

KEYRING = Path("/usr/share/keyrings/debian-archive-keyring.gpg")
SOURCE = f"deb [arch=amd64 signed-by={KEYRING}] http://deb.debian.org/debian trixie main\n"

# Debian deletes a revision when it publishes a fix, so only the upstream versions are pinned.
PACKAGES = [
    "libc6=2.41-*",
    "libc6-arm64-cross=2.41-*",
    "libgcc-s1-arm64-cross=14.2.*",
    "libunwind8=1.8.*",
    "libwine=10.0~*",
    "libz-mingw-w64=1.3.*",
    "qemu-user=1:10.0.*",
    "wine=10.0~*",
    "wine64=10.0~*",
]


def unpack_packages(prefix: Path, work: Path) -> None:
    (work / "lists/partial").mkdir(parents=True)
    (work / "sources.list").write_text(SOURCE)

    settings = {
        "Dir::Cache": work,
        "Dir::Etc::SourceList": work / "sources.list",
        "Dir::Etc::SourceParts": "-",
        "Dir::State::Lists": work / "lists",
        "Dir::State::Status": "/dev/null",
    }
    apt = ["apt-get", *(f"--option={name}={value}" for name, value in settings.items())]
    subprocess.run([*apt, "update", "--error-on=any"], check=True)
    subprocess.run([*apt, "download", *PACKAGES], cwd=work, check=True)

    for package in work.glob("*.deb"):
        subprocess.run(["dpkg-deb", "--extract", package, prefix], check=True)


def relocate_wine(prefix: Path, patchelf: Path) -> None:
    """Make Wine run from `prefix` with Debian 13's C library, which may be newer than the system's."""
    libraries = prefix / "usr/lib/x86_64-linux-gnu"
    programs = prefix / "usr/lib/wine"

    # The package's `wineserver` is a script with absolute paths.
    (programs / "wineserver64").replace(programs / "wineserver")

    for program in [programs / "wine64", programs / "wineserver"]:
        subprocess.run([patchelf, "--set-interpreter", libraries / "ld-linux-x86-64.so.2", program], check=True)
        subprocess.run([patchelf, "--force-rpath", "--set-rpath", libraries, program], check=True)

    # Outside /usr, Wine looks for its data one level deeper. Cargo would warn about a link to the folder itself.
    data = prefix / "usr/share/wine"
    (data / "wine").mkdir()
    for name in ["fonts", "nls", "wine.inf"]:
        (data / "wine" / name).symlink_to(f"../{name}")


def register_zlib(prefix: Path) -> None:
    """Copy zlib into Wine and mark it as built in, as the installation script of Debian's `libwine` does."""
    library = bytearray((prefix / "usr/x86_64-w64-mingw32/lib/zlib1.dll").read_bytes())
    library[64:96] = b"Wine builtin DLL".ljust(32, b"\0")
    (prefix / "usr/lib/x86_64-linux-gnu/wine/x86_64-windows/zlib1.dll").write_bytes(library)


def collect_programs(prefix: Path) -> None:
    (prefix / "bin").mkdir()
    (prefix / "bin/wine").symlink_to("../usr/lib/wine/wine64")
    (prefix / "usr/bin/qemu-aarch64").replace(prefix / "bin/qemu-aarch64")

    # The emulators for other processors take hundreds of megabytes.
    shutil.rmtree(prefix / "usr/bin")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("prefix", type=Path, help="directory to install into")
    parser.add_argument("patchelf", type=Path, help="the patchelf executable")
    arguments = parser.parse_args()

    if not shutil.which("apt-get") or not KEYRING.exists():
        sys.exit("apt-get or Debian's keys are missing\nhint: install the packages apt and debian-archive-keyring")

    prefix = arguments.prefix.resolve()
    with tempfile.TemporaryDirectory() as work:
        unpack_packages(prefix, Path(work))

    relocate_wine(prefix, arguments.patchelf)
    register_zlib(prefix)
    collect_programs(prefix)


if __name__ == "__main__":
    main()
