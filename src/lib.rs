//! The command line of the `denobridge` executable. This crate is internal: its API can change in any release.
//!
//! `cargo install` does not optimize this crate. Code that a plugin runs belongs in `denobridge-serve`.

pub mod cli;

use denobridge_serve::{integrations, packages, plugins, recording, wrapped};
