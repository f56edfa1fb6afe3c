//! Process and file utilities that the other denobridge crates share.
//!
//! This crate is internal: its API can change in any release.
//!
//! - [`children`] starts child processes that cannot outlive denobridge.
//! - [`rpc`] runs a JSON-RPC session over a child's standard streams, for both scripts and integrations.
//! - [`signals`] receives interrupts, and [`inspect`] looks up other processes.
//! - [`files`] writes files atomically.
//! - [`user_file`] reads the files that users write.

pub mod children;
pub mod files;
pub mod inspect;
pub mod open_files;
pub mod program;
pub mod rpc;
pub mod shell;
pub mod signals;
pub mod user_file;
