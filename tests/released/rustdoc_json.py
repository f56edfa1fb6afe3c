#!/usr/bin/env python3
"""A RUSTDOC wrapper that makes `cargo test --doc` write rustdoc JSON instead.

Unlike `cargo doc`, this reuses the test build. RUSTC_BOOTSTRAP enables JSON on a
stable toolchain; setting it for Cargo itself would rebuild dependencies.
"""

import os
import sys

arguments = [argument for argument in sys.argv[1:] if argument != "--test"]
arguments += ["-Zunstable-options", "--output-format=json", "--cap-lints=allow"]
arguments += ["--out-dir", os.environ["RUSTDOC_JSON_DIR"]]
os.execvpe("rustdoc", ["rustdoc", *arguments], os.environ | {"RUSTC_BOOTSTRAP": "1"})
