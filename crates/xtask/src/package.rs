//! `cargo xtask package`: packages the public crates and builds each one from its package alone.

use anyhow::Result;
use clap::Args;

use crate::project::Project;
use crate::{dependencies, process};

/// Command-line options.
#[derive(Args)]
pub(crate) struct Options {
    /// Arguments for `cargo package`, such as `--no-verify` or `--allow-dirty`.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    cargo_package: Vec<String>,
}

/// Runs `cargo package --workspace`. Unlike `cargo publish`, that command does not skip private crates by itself.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    let mut package = project.cargo();
    package.args(["package", "--workspace", "--locked"]).args(&options.cargo_package);
    for name in dependencies::private_crates(project)? {
        package.args(["--exclude", &name]);
    }
    process::run(&mut package)
}
