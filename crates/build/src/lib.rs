//! The logic of `denobridge build`.
//!
//! This crate is internal: its API can change in any release.
//!
//! Packages scripts as a standalone provider, in the layout that each registry expects:
//!
//! | folder | for | files |
//! |---|---|---|
//! | `terraform` | the Terraform and OpenTofu registries | a zip for each platform, the manifest, `SHA256SUMS` and its signature |
//! | `docs` | the same registries | a page for each component |
//! | `pulumi` | Pulumi's plugin downloads, with `--pulumi` | a tar.gz for each platform, the package's schema, and checksums |
//!
//! Schemas are collected at build time, so the provider runs no scripts at startup. The release is assembled in a
//! temporary folder, and its scripts must load from there before any archive is written.

mod build;
mod entries;
mod error;
mod executables;
mod licenses;
mod mirror;
mod package;
mod prebuilt;
mod standalone;

use denobridge_core::hinted::Hinted;

pub use self::{
    build::{BuildOptions, BuildOutput, build},
    error::BuildError,
    executables::ExecutableOptions,
    mirror::{SourceAddress, ensure_no_conflicts, installable_version},
    package::{PackageOptions, load_package, load_schema},
};

/// Receives each warning as it occurs, so that the user sees it even if a later step fails.
type WarningHandler = fn(Hinted);
