//! `cargo xtask msrv`: type-checks the published crates with the minimum supported Rust version.

use anyhow::{Context, Result};

use crate::project::Project;
use crate::tools::{self, Tool};
use crate::{dependencies, process, toolchain};

/// The workspace's `rust-version`.
const VERSION: &str = env!("CARGO_PKG_RUST_VERSION");

/// Installs that version and checks the libraries and executables. Tests may use the pinned toolchain's features.
pub(crate) fn run(project: &Project) -> Result<()> {
    let tools = tools::install(project, &[Tool::OldestRust])?;

    let mut check = toolchain::cargo(project, tools.get(Tool::OldestRust)?)?;
    check.args(["check", "--locked", "--keep-going", "--workspace", "--target-dir", "target/msrv"]);
    check.env("CARGO_INCREMENTAL", "0");
    for name in dependencies::private_crates(project)? {
        check.args(["--exclude", &name]);
    }

    process::run(&mut check).with_context(|| {
        format!(
            "the published crates do not compile with Rust {VERSION}\n\
             hint: avoid the newer feature, or raise `rust-version` in Cargo.toml and in the documentation"
        )
    })?;

    println!("the published crates type-check with Rust {VERSION}");
    Ok(())
}
