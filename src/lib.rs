//! The `denobridge` executable: its command line, and the wiring between protocol servers and providers.
//!
//! [`role`] decides whether the process is a Terraform plugin, a Pulumi plugin or the [`cli`]. [`plugins`] starts the
//! protocol server, and [`layers`] adds integrations and recording to every provider.

pub mod bridged;
pub mod cli;
mod generic_package;
mod identity;
pub mod integrations;
pub mod layers;
pub mod packages;
pub mod plugins;
mod recorder;
pub mod recording;
pub mod role;
mod sidecar;
pub mod typed;
pub mod wrapped;

pub use denobridge_deno as deno;
pub use denobridge_process::children;
pub use denobridge_scripts::{contracts, scripted};
