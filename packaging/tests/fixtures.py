"""Small releases for the offline tests."""

import atexit
import functools
import io
import json
import os
import shutil
import struct
import subprocess
import tarfile
import tempfile
import tomllib
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
VERSION: str = tomllib.loads((ROOT / "Cargo.toml").read_text())["workspace"]["package"]["version"]
REPOSITORY_URL = "https://github.invalid/example/denobridge"

# `dist` runs the native executable for its completions, but only reads the headers of the others.
EXECUTABLES = {
    "darwin_amd64": struct.pack("<4I64x", 0xFEEDFACF, 0x01000007, 3, 2),
    "darwin_arm64": struct.pack("<4I64x", 0xFEEDFACF, 0x0100000C, 0, 2),
    "linux_amd64": Path("/bin/echo").read_bytes(),
    "linux_arm64": struct.pack("<16sHH64x", b"\x7fELF\x02\x01\x01", 2, 183),
    "windows_amd64": struct.pack("<60sI4sH64x", b"MZ", 64, b"PE", 0x8664),
}


def temporary_folder() -> Path:
    """Returns a folder with an awkward name, which is removed at exit."""
    folder = tempfile.mkdtemp(prefix="packaging é ")
    atexit.register(shutil.rmtree, folder)

    return Path(folder).resolve()


def write_executable(path: Path, content: bytes) -> None:
    path.write_bytes(content)
    path.chmod(0o755)


def run_dist(out: Path, executables: dict[str, bytes], *options: str) -> subprocess.CompletedProcess[str]:
    folder = temporary_folder()
    command = [os.environ["DENOBRIDGE_TEST_XTASK"], "dist", "--out", str(out), *options]

    for platform, content in executables.items():
        write_executable(folder / platform, content)
        command += ["--binary", f"{platform}={folder / platform}"]

    return subprocess.run(command, capture_output=True, text=True, env=os.environ | {"CARGO_NET_OFFLINE": "true"})


def build_release() -> Path:
    out = temporary_folder()
    result = run_dist(out, EXECUTABLES, "--npm-umbrella", "--repository", REPOSITORY_URL)
    assert result.returncode == 0, result.stderr

    return out


shared_release = functools.cache(build_release)


def tarball(files: dict[str, bytes]) -> bytes:
    """Returns a gzipped archive of executable files."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz") as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            member.mode = 0o755
            archive.addfile(member, io.BytesIO(content))

    return buffer.getvalue()


def npm_manifest(package: bytes) -> dict[str, Any]:
    with tarfile.open(fileobj=io.BytesIO(package)) as archive:
        file = archive.extractfile("package/package.json")
        assert file is not None

        return dict(json.load(file))
