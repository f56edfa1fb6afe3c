//! Runs an integration as a child process.
//!
//! [`Client`] manages startup, restarts and shutdown, and `subscription` selects the hooks. `session` runs each process
//! on a [`denobridge_process::rpc`] session, parsing stdout with `incoming` and logging through `child_log`.
//!
//! A misbehaving integration cannot block a call beyond its timeout or use more of denobridge's memory than [`Limits`]
//! allows.

mod child_log;
mod client;
mod failure;
mod incoming;
mod launcher;
mod limits;
mod sanitize;
mod session;
mod subscription;

pub use client::Client;
pub(crate) use denobridge_process::rpc::{Framing, Segment};
pub use denobridge_process::rpc::{LaunchedProcess, ProcessGroup};
pub use failure::{Exit, Failure};
pub use launcher::Launcher;
pub use limits::Limits;
pub use sanitize::lines;
pub(crate) use sanitize::{all_redacted_lines, redacted_line, redacted_lines};
