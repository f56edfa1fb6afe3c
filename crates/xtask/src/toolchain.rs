//! Runs Cargo with a Rust toolchain from `.tools/` instead of the one that `rust-toolchain.toml` pins.

use std::path::Path;
use std::process::Command;

use anyhow::Result;

use crate::process;
use crate::project::Project;

/// A command for the Cargo in `bin`, in the repository root.
pub(crate) fn cargo(project: &Project, bin: &Path) -> Result<Command> {
    let mut command = Command::new(bin.join("cargo"));
    command.current_dir(project.root());
    select(&mut command, bin)?;

    Ok(command)
}

/// Makes `command` and its subprocesses use the toolchain in `bin`.
pub(crate) fn select(command: &mut Command, bin: &Path) -> Result<()> {
    process::remove_cargo_env_vars(command);
    process::remove_env_vars(command, &["RUSTUP_", "RUSTFLAGS", "RUSTC_BOOTSTRAP"]);

    command.env("CARGO", bin.join("cargo"));
    command.env("RUSTC", bin.join("rustc"));
    command.env("PATH", process::prepend_path(&[bin])?);

    Ok(())
}
