//! Helpers shared by the tests of all crates: tool lookup and file setup. This crate depends on no production crate.

mod executable;
mod files;

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

pub use executable::write_executable;
pub use files::{copy_dir, link_executable};

/// The root of the repository.
#[must_use]
pub fn project_root() -> &'static Path {
    let manifest = Path::new(env!("CARGO_MANIFEST_DIR"));
    manifest.ancestors().nth(3).unwrap_or(manifest)
}

/// Finds a tool: in the environment `variable`, then in `DENOBRIDGE_TEST_TOOLS_BIN`, then in `.tools/bin`. Never
/// searches PATH, because tests depend on the pinned versions.
///
/// # Errors
/// The tool is not installed.
pub fn find_tool(name: &str, variable: &str) -> Result<PathBuf> {
    if let Some(path) = env::var_os(variable) {
        return Ok(PathBuf::from(path));
    }
    let dirs = env::var_os("DENOBRIDGE_TEST_TOOLS_BIN").map(PathBuf::from).into_iter();
    dirs.chain([project_root().join(".tools/bin")])
        .map(|dir| dir.join(name))
        .find_map(|candidate| which::which(candidate).ok())
        .with_context(|| format!("`{name}` is not installed\nhint: run `cargo xtask tools`, or set {variable}"))
}

/// The Deno executable that tests run.
///
/// # Panics
/// Deno is not installed.
#[must_use]
#[expect(clippy::panic, reason = "a missing tool fails the test")]
pub fn deno() -> PathBuf {
    find_tool("deno", "DENOBRIDGE_TEST_DENO").unwrap_or_else(|error| panic!("{error}"))
}
