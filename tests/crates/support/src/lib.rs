//! Helpers shared by the tests of all crates.

use std::path::{Path, PathBuf};

/// The root of the repository.
#[must_use]
pub fn project() -> &'static Path {
    let manifest = Path::new(env!("CARGO_MANIFEST_DIR"));
    manifest.ancestors().nth(3).unwrap_or(manifest)
}

/// The Deno executable that tests run.
#[must_use]
pub fn deno() -> PathBuf {
    std::env::var_os("DENOBRIDGE_TEST_DENO").map_or_else(|| project().join(".tools/bin/deno"), PathBuf::from)
}
