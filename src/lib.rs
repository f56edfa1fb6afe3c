//! The `denobridge` executable: its command line, and the wiring between protocol servers and providers.
//!
//! [`role`] decides whether the process is a Terraform plugin, a Pulumi plugin or the [`cli`]. [`plugins`] starts the
//! protocol server, and [`layers`] adds integrations and recording to every provider. [`packages`] resolves Pulumi
//! parameters to a [`bridged`] provider or a [`script_package`], and [`wrapped`] proxies a third-party provider.

pub mod bridged;
mod cache;
pub mod cli;
mod generic_package;
mod identity;
#[cfg(test)]
mod import_tests;
pub mod integrations;
pub mod layers;
mod lifecycle_flags;
pub mod packages;
pub mod plugins;
mod recorder;
pub mod recording;
pub mod role;
pub mod script_package;
mod sidecar;
pub mod wrapped;

pub use denobridge_deno as deno;
pub use denobridge_process::children;
pub use denobridge_scripts::{contracts, generic};

// Released names.
#[doc(hidden)]
pub use self::{generic as scripted, script_package as typed};
