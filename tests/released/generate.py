"""Adds the working tree and its binary as a release: `cargo xtask released --add TAG`."""

import gzip
import io
import os
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path
from tempfile import TemporaryDirectory

from interfaces import INTERFACES
from sandbox import HERE, LIBRARY, RELEASES, REPOSITORY, ROOT, Sandbox
from scenarios import SCENARIOS

SOURCES = ["examples", "script-sdk", "tests/scripts/record.ts", "tests/scripts/rpc.ts", "tests/support/parrot.py"]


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


def store_sources(release: Path, revision: str) -> None:
    command = ["git", "archive", "--format=tar.gz", revision, *SOURCES]
    (release / "sources.tar.gz").write_bytes(subprocess.check_output(command, cwd=REPOSITORY))


def store_interface(release: Path, name: str) -> None:
    # Hidden items are shared between crates, and are not part of the release.
    os.environ["RUSTDOC_JSON_VISIBLE_ONLY"] = "1"
    with TemporaryDirectory() as root:
        box = Sandbox(Path(root), release)
        text = "".join(f"{fact}\n" for fact in sorted(set(INTERFACES[name](box))))
        (release / f"{name}.txt.gz").write_bytes(gzip.compress(portable(text.encode(), box), mtime=0))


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
        store_sources(release, revision)
    for name in SCENARIOS:
        if not (release / f"{name}.tar.gz").exists():
            store_scenario(release, name)
    for name in INTERFACES:
        if not (release / f"{name}.txt.gz").exists():
            store_interface(release, name)


if __name__ == "__main__":
    main(sys.argv[1])
