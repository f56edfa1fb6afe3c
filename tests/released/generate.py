"""Adds the working tree and its binary as a release: `cargo xtask released --add TAG`."""

import hashlib
import io
import os
import re
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path
from tempfile import TemporaryDirectory

import manual
from sandbox import HERE, LIBRARY, ORDER, RELEASES, REPOSITORY, ROOT, Sandbox
from scenarios import SCENARIOS

SOURCES = [
    "examples",
    "libraries/typescript",
    "tests/scripts/record.ts",
    "tests/scripts/rpc.ts",
    "tests/support/parrot.py",
]

# denobridge reads these checksums to distinguish an older copy of the script library from an edited one.
RELEASED_MODULES = REPOSITORY / "crates/deno/src/imports/released_modules.txt"
MODULE_PATH = re.compile(r"libraries/typescript/(src/.*|[^/]*)\.ts")
CHECKSUM_LENGTH = 12


def portable(content: bytes, box: Sandbox) -> bytes:
    """Replaces the sandbox path and rejects other paths of this machine."""
    content = content.replace(bytes(box.root), ROOT)
    for path in (REPOSITORY, Path.home(), box.binary.parent):
        if bytes(path) + b"/" in content:
            raise ValueError(f"a fixture contains the machine-specific path {path}")
    return content


def library_placeholders(box: Sandbox) -> dict[bytes, bytes]:
    """Maps the content of each module of the release's script library to its placeholder."""
    return {file.read_bytes(): LIBRARY + bytes(file.relative_to(box.library)) for file in box.library.rglob("*.ts")}


def archive_work(box: Sandbox, destination: Path) -> None:
    placeholders = library_placeholders(box)

    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz") as archive:
        for file in sorted(box.work.rglob("*")):
            if file.is_file() and not file.is_symlink():
                content = file.read_bytes()
                content = placeholders.get(content) or portable(content, box)
                entry = tarfile.TarInfo(str(file.relative_to(box.work)))
                entry.size = len(content)
                entry.mode = 0o755 if os.access(file, os.X_OK) else 0o644
                archive.addfile(entry, io.BytesIO(content))
    destination.write_bytes(buffer.getvalue())


def store_files(destination: Path, revision: str, paths: list[str]) -> None:
    command = ["git", "archive", "--format=tar.gz", revision, *paths]
    destination.write_bytes(subprocess.check_output(command, cwd=REPOSITORY))


def store_manual(release: Path, revision: str) -> None:
    """Replaces the manual of the previous release, because only the last one is tested."""
    for earlier in RELEASES.glob("*/manual.tar.gz"):
        earlier.unlink()
    store_files(release / "manual.tar.gz", revision, manual.FILES)


def add_module_checksums(release: Path) -> None:
    checksums = set(RELEASED_MODULES.read_text().split())

    with tarfile.open(release / "sources.tar.gz") as archive:
        for name in filter(MODULE_PATH.fullmatch, archive.getnames()):
            if module := archive.extractfile(name):
                content = module.read().replace(b"\r", b"")
                checksums.add(hashlib.sha256(content).hexdigest()[:CHECKSUM_LENGTH])

    RELEASED_MODULES.write_text("".join(f"{checksum}\n" for checksum in sorted(checksums)))


def store_scenario(release: Path, name: str) -> None:
    with TemporaryDirectory() as root:
        box = Sandbox(Path(root), release)
        shutil.copytree(HERE / "projects" / name, box.work, dirs_exist_ok=True)
        SCENARIOS[name](box)
        archive_work(box, release / f"{name}.tar.gz")


def main(revision: str) -> None:
    """Writes the missing fixtures of a release. Existing fixtures never change."""
    release = RELEASES / revision
    release.mkdir(parents=True, exist_ok=True)
    if not (release / "sources.tar.gz").exists():
        store_files(release / "sources.tar.gz", revision, SOURCES)
    add_module_checksums(release)

    if revision not in ORDER[:-1] and not (release / "manual.tar.gz").exists():
        store_manual(release, revision)

    for name in SCENARIOS:
        if not (release / f"{name}.tar.gz").exists():
            store_scenario(release, name)


if __name__ == "__main__":
    main(sys.argv[1])
