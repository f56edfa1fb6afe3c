//! Helpers shared by the tests of all crates: tool lookup and file setup. This crate depends on no production crate.

mod executable;
mod files;
mod needs;
mod tools;

use std::path::Path;

pub use executable::write_executable;
pub use files::{copy_dir, link_executable};
pub use needs::{Need, Needs, REPORT_NEEDS_ENV_VAR};
pub use tools::{OVERRIDE_ENV_VARS, TOOLS_DIR_ENV_VAR, deno, find_tool, tools_dir};

/// The root of the repository.
#[must_use]
pub fn project_root() -> &'static Path {
    let manifest = Path::new(env!("CARGO_MANIFEST_DIR"));
    manifest.ancestors().nth(3).unwrap_or(manifest)
}
