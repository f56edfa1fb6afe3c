"""Build the pinned OpenTofu for Windows, without its remote state backends, which take most of the compile time.

`cargo xtask platforms` runs this script.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

MODULE = "github.com/opentofu/opentofu"
PINS = Path(__file__).resolve().parent.parent / "opentofu"

# Matches the lines that import or register a backend.
REMOTE_BACKEND = re.compile(r"^.*\bbackend(Azure|Consul|Cos|GCS|Kubernetes|OSS|Pg|S3)\b.*\n", re.MULTILINE)

GO_ENV = {"CGO_ENABLED": "0", "GOARCH": "amd64", "GOGC": "400", "GOOS": "windows", "GOWORK": "off"}
FAST_BUILD_FLAGS = ["-gcflags=all=-N -l -dwarf=false", "-gcflags=std=", "-ldflags=-s -w"]


def go(arguments: list[str], cwd: Path) -> bytes:
    return subprocess.check_output(["go", *arguments], cwd=cwd, env=os.environ | GO_ENV)


def copy_source(work: Path) -> None:
    """Copy the module out of Go's read-only cache. Go verifies it against the committed checksum."""
    module = json.loads(go(["mod", "download", "-json", MODULE], PINS))
    shutil.copytree(module["Dir"], work / "source", copy_function=shutil.copyfile)

    for name in ["go.mod", "go.sum"]:
        shutil.copyfile(PINS / name, work / name)

    go(["mod", "edit", f"-replace={MODULE}=./source"], work)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("output", type=Path, help="the executable to write")
    output = parser.parse_args().output.resolve()

    with tempfile.TemporaryDirectory() as directory:
        work = Path(directory)
        copy_source(work)

        backends = work / "source/internal/backend/init/init.go"
        backends.write_text(REMOTE_BACKEND.sub("", backends.read_text()))

        go(["build", "-mod=readonly", "-trimpath", *FAST_BUILD_FLAGS, "-o", str(output), f"{MODULE}/cmd/tofu"], work)


if __name__ == "__main__":
    main()
