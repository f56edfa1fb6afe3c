#!/usr/bin/env python3
"""A RUSTDOC wrapper that makes `cargo test --doc` write rustdoc JSON instead.

Unlike `cargo doc`, this reuses the test build. RUSTC_BOOTSTRAP enables JSON on a
stable toolchain; setting it for Cargo itself would rebuild dependencies.

If RUSTDOC_JSON_CACHE names a directory, a crate's JSON is reused until Cargo rebuilds the crate.
If RUSTDOC_JSON_LINT is also set, the wrapper only fills that cache, and fails if rustdoc warns.
If RUSTDOC_JSON_CRATES lists crates, separated by commas, all others are skipped.
If RUSTDOC_JSON_VISIBLE_ONLY is set, `#[doc(hidden)]` items are left out.
"""

import fcntl
import os
import shutil
import subprocess
import sys
from pathlib import Path


def option_values(arguments: list[str], option: str) -> list[str]:
    return [arguments[index + 1] for index, argument in enumerate(arguments) if argument == option]


def document(arguments: list[str], directory: Path) -> str:
    """Writes a crate's JSON and returns rustdoc's warnings."""
    command = ["rustdoc", *arguments, "--out-dir", str(directory)]
    result = subprocess.run(command, env=os.environ | {"RUSTC_BOOTSTRAP": "1"}, stderr=subprocess.PIPE, text=True)
    if result.returncode:
        sys.exit(result.stderr)

    return result.stderr


def update_cache(arguments: list[str], crate: str, cache: Path) -> None:
    # Doctests link to the crate's own library, which Cargo rebuilds when a source file or dependency changes.
    libraries = dict(value.partition("=")[::2] for value in option_values(arguments, "--extern"))
    key = repr((arguments, Path(libraries[crate]).stat().st_mtime_ns))

    # The lint and the compatibility check can run at the same time.
    cache.mkdir(parents=True, exist_ok=True)
    with (cache / f"{crate}.key").open("a+") as key_file:
        fcntl.flock(key_file, fcntl.LOCK_EX)
        key_file.seek(0)
        if key_file.read() == key:
            return

        key_file.truncate(0)
        (cache / f"{crate}.warnings").write_text(document(arguments, cache))
        key_file.write(key)


def main() -> None:
    arguments = [argument for argument in sys.argv[1:] if argument != "--test"]
    arguments += ["-Zunstable-options", "--output-format=json"]
    # Released names stay available after they leave the documentation.
    if not os.environ.get("RUSTDOC_JSON_VISIBLE_ONLY"):
        arguments.append("--document-hidden-items")

    (crate,) = option_values(arguments, "--crate-name") or [""]
    selected = os.environ.get("RUSTDOC_JSON_CRATES")
    if selected and crate not in selected.split(","):
        return

    if "RUSTDOC_JSON_CACHE" not in os.environ:
        document(arguments, Path(os.environ["RUSTDOC_JSON_DIR"]))
        return

    cache = Path(os.environ["RUSTDOC_JSON_CACHE"])
    update_cache(arguments, crate, cache)

    if os.environ.get("RUSTDOC_JSON_LINT"):
        sys.exit((cache / f"{crate}.warnings").read_text() or 0)

    shutil.copy(cache / f"{crate}.json", os.environ["RUSTDOC_JSON_DIR"])


if __name__ == "__main__":
    main()
