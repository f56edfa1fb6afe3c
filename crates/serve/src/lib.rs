//! Runs denobridge as a plugin, by connecting the protocol servers to providers.
//!
//! This crate is internal: its API can change in any release.
//!
//! [`role`] decides whether the process is a Terraform plugin, a Pulumi plugin or the command line. [`plugins`] starts the
//! protocol server, and `layers` adds integrations and recording to every provider. [`packages`] resolves Pulumi
//! parameters to a bridged provider or a script package, and [`wrapped`] proxies a third-party provider.

pub mod entry;
mod host_state;
#[cfg(test)]
mod import_tests;
pub mod integrations;
mod layers;
pub mod packages;
pub mod plugins;
mod recorder;
pub mod recording;
pub mod role;
pub mod wrapped;
mod wrapper_files;
