//! `cargo xtask release`: the steps of `.github/workflows/release.yml`. See `crates/xtask/README.md`.
//!
//! The steps read the workflow's environment variables, and share two folders in the current directory.

mod artifacts;
mod github;
mod notes;
mod npm;
mod pypi;
pub(crate) mod rehearsal;
mod uploads;

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use clap::Subcommand;

use crate::dist::{self, VERSION};
use crate::project::Project;

/// The folder of the executables, with a subfolder for each platform.
const BINARIES_DIR: &str = "binaries";

/// The folder of the archives and packages.
const DIST_DIR: &str = "dist";

/// The steps of the workflow, in order.
#[derive(Subcommand)]
pub(crate) enum Step {
    /// Check that the tag and the changelog match the version.
    Check,
    /// Build this platform's executable into binaries/, and package it into dist/ for the smoke suite.
    Build {
        /// Use this executable instead of building one.
        #[arg(long, value_name = "PATH")]
        binary: Option<PathBuf>,
    },
    /// Package the executables of all platforms into dist/, and sign the checksums with GPG_PRIVATE_KEY.
    Package,
    /// Create or complete the draft release on GitHub.
    Draft,
    /// Upload the wheels that the package index does not have yet.
    Pypi,
    /// Publish the packages that the npm registry does not have yet.
    Npm,
}

/// Runs one step.
pub(crate) fn run(project: &Project, step: &Step) -> Result<()> {
    match step {
        Step::Check => check(project),
        Step::Build { binary } => artifacts::build(project, binary.as_deref()),
        Step::Package => artifacts::package(project),
        Step::Draft => github::draft(project),
        Step::Pypi => pypi::publish(),
        Step::Npm => npm::publish(),
    }
}

/// Reports the errors that would otherwise stop the workflow after the tests and builds.
fn check(project: &Project) -> Result<()> {
    let pushed = workflow_variable("GITHUB_REF_NAME")?;
    ensure!(
        pushed == tag(),
        "the tag {pushed} does not match the version {VERSION}\nhint: tag a commit that has this version in Cargo.toml"
    );

    dist::wheel::python_version(VERSION)?;
    notes::read(project).map(drop)
}

fn tag() -> String {
    format!("v{VERSION}")
}

fn is_prerelease() -> bool {
    VERSION.contains('-')
}

/// Reads a required environment variable. GitHub passes a missing secret as an empty string.
fn workflow_variable(name: &str) -> Result<String> {
    let value = std::env::var(name).ok().filter(|value| !value.is_empty());

    value.with_context(|| format!("{name} is not set\nhint: see crates/xtask/README.md for the workflow's setup"))
}
