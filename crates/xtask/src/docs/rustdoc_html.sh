#!/usr/bin/env bash
# A RUSTDOC wrapper that makes `cargo test --doc` write HTML instead. It documents each crate that has a folder in
# RUSTDOC_HTML_DIR, and skips the others.
set -euo pipefail

arguments=()
for argument in "$@"; do
  if [ "$argument" != --test ]; then
    arguments+=("$argument")
  fi
done

if [ -d "$RUSTDOC_HTML_DIR/${CARGO_PKG_NAME//-/_}" ]; then
  exec rustdoc "${arguments[@]}" --crate-version "$CARGO_PKG_VERSION" --out-dir "$RUSTDOC_HTML_DIR"
fi
