"""Fail unless a string is absent from files, directories and the archives in them. Usage: nowhere.py TEXT PATH..."""

import gzip
import io
import json
import os
import sys
import tarfile
import zipfile
from collections.abc import Iterator
from pathlib import Path

# Magic numbers of xz, Zstandard and bzip2. Searching their compressed bytes would always pass.
UNSUPPORTED_FORMATS = (b"\xfd7zXZ", b"\x28\xb5\x2f\xfd", b"BZh")


def read(path: Path) -> Iterator[tuple[str, bytes]]:
    """Yield the name and content of every file at or below a path, following symbolic links."""
    if path.is_dir():
        for child in sorted(path.iterdir()):
            yield from read(child)
    else:
        yield from unpack(str(path), path.read_bytes())


def unpack(name: str, data: bytes) -> Iterator[tuple[str, bytes]]:
    """Yield a file and, recursively, its archive members. Saved plans have no extension, so the content decides."""
    yield name, data
    if data.startswith(b"PK\x03\x04"):
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            for entry in archive.infolist():
                yield from unpack(f"{name}:{entry.filename}", archive.read(entry))
    elif data.startswith(b"\x1f\x8b"):
        yield from unpack(name, gzip.decompress(data))
    elif data.startswith(b"ustar", 257):
        with tarfile.open(fileobj=io.BytesIO(data)) as tar:
            for member in tar:
                if member.isfile() and (file := tar.extractfile(member)):
                    yield from unpack(f"{name}:{member.name}", file.read())
    elif data.startswith(UNSUPPORTED_FORMATS):
        raise ValueError(f"{name} has an unsupported compression format")


def spellings(text: str) -> set[bytes]:
    """Return the text as it is, and as Rust, Python and Go escape it in JSON."""
    escaped = json.dumps(text, ensure_ascii=False)[1:-1]
    html_safe = escaped.translate({code: f"\\u{code:04x}" for code in b"<>&"})
    return {os.fsencode(spelling) for spelling in (text, escaped, json.dumps(text)[1:-1], html_safe)}


def problems(text: str, paths: list[str]) -> Iterator[str]:
    """Yield every match, and every reason why the search is inconclusive."""
    if not text or not all(paths):
        yield "an argument is empty"
        return
    needles = spellings(text)
    searched_bytes = 0
    for path in paths:
        try:
            for name, data in read(Path(path)):
                searched_bytes += len(data)
                if any(needle in data for needle in needles):
                    yield f"found in {name}"
        except (OSError, EOFError, ValueError, zipfile.BadZipFile, tarfile.TarError) as error:
            yield f"cannot search {path}: {error}"
    if not searched_bytes:
        yield "there is no content to search"


if __name__ == "__main__":
    sys.exit("\n".join(problems(sys.argv[1], sys.argv[2:])) or 0)
