#!/usr/bin/env bash
# A RUSTDOC wrapper that makes `cargo test --doc` document each crate instead of testing it. If RUSTDOC_CRATES lists
# names, it skips the other crates.
set -euo pipefail

arguments=()
for argument in "$@"; do
  if [ "$argument" != --test ]; then
    arguments+=("$argument")
  fi
done

crate=${CARGO_PKG_NAME//-/_}
if [[ " ${RUSTDOC_CRATES:-$crate} " == *" $crate "* ]]; then
  mkdir -p "$RUSTDOC_OUT_DIR"
  exec rustdoc "${arguments[@]}" --crate-version "$CARGO_PKG_VERSION" --out-dir "$RUSTDOC_OUT_DIR"
fi
