//! Runs denobridge as a plugin, by connecting the protocol servers to providers.
//!
//! This crate is internal: its API can change in any release.
//!
//! [`role`] decides whether the process is a Terraform plugin, a Pulumi plugin or the command line. [`plugins`] starts the
//! protocol server, and `layers` adds integrations and recording to every provider. [`packages`] resolves Pulumi
//! parameters to a [`bridged`] provider or a [`script_package`], and [`wrapped`] proxies a third-party provider.

pub mod bridged;
pub mod cache;
pub mod entry;
mod generic_package;
pub mod git;
mod host_state;
pub mod identity;
#[cfg(test)]
mod import_tests;
pub mod integrations;
mod layers;
mod lifecycle_flags;
pub mod packages;
pub mod plugins;
mod recorder;
pub mod recording;
pub mod role;
pub mod script_package;
pub mod sidecar;
pub mod wrapped;
mod wrapper_files;
