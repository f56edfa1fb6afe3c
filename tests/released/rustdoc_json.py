#!/usr/bin/env python3
"""A RUSTDOC wrapper that makes `cargo test --doc` write rustdoc JSON instead.

Unlike `cargo doc`, this reuses the test build. RUSTC_BOOTSTRAP enables JSON on a
stable toolchain; setting it for Cargo itself would rebuild dependencies.

If RUSTDOC_JSON_CACHE names a directory, a crate's JSON is reused until Cargo rebuilds the crate.
If RUSTDOC_JSON_CRATES lists crates, separated by commas, all others are skipped.
If RUSTDOC_JSON_VISIBLE_ONLY is set, `#[doc(hidden)]` items are left out.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path


def option_values(arguments: list[str], option: str) -> list[str]:
    return [arguments[index + 1] for index, argument in enumerate(arguments) if argument == option]


def document(arguments: list[str], directory: Path) -> None:
    command = ["rustdoc", *arguments, "--out-dir", str(directory)]
    subprocess.run(command, env=os.environ | {"RUSTC_BOOTSTRAP": "1"}, check=True)


def document_cached(arguments: list[str], directory: Path, cache: Path) -> None:
    (crate,) = option_values(arguments, "--crate-name")
    # Doctests link to the crate's own library, which Cargo rebuilds when a source file or dependency changes.
    libraries = dict(value.partition("=")[::2] for value in option_values(arguments, "--extern"))
    key = repr((arguments, Path(libraries[crate]).stat().st_mtime_ns))
    key_file = cache / f"{crate}.key"
    if not key_file.exists() or key_file.read_text() != key:
        key_file.unlink(missing_ok=True)
        document(arguments, cache)
        key_file.write_text(key)
    shutil.copy(cache / f"{crate}.json", directory)


def main() -> None:
    arguments = [argument for argument in sys.argv[1:] if argument != "--test"]
    arguments += ["-Zunstable-options", "--output-format=json", "--cap-lints=allow"]
    # Released names stay available after they leave the documentation.
    if not os.environ.get("RUSTDOC_JSON_VISIBLE_ONLY"):
        arguments.append("--document-hidden-items")
    selected = os.environ.get("RUSTDOC_JSON_CRATES")
    if selected and option_values(arguments, "--crate-name")[0] not in selected.split(","):
        return
    directory = Path(os.environ["RUSTDOC_JSON_DIR"])
    if cache := os.environ.get("RUSTDOC_JSON_CACHE"):
        document_cached(arguments, directory, Path(cache))
    else:
        document(arguments, directory)


if __name__ == "__main__":
    main()
