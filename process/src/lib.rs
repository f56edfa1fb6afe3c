//! Process and file utilities that the other denobridge crates share.
//!
//! - [`children`] starts child processes that cannot outlive denobridge.
//! - [`rpc`] runs a JSON-RPC session over a child's standard streams, for both scripts and integrations.
//! - [`signals`] receives interrupts, and [`inspect`] looks up other processes.
//! - [`files`] writes files atomically.
//! - [`user_file`] reads the files that users write.
//!
//! Only the items that `denobridge` and `denobridge-integrations` re-export are a stable API.

pub mod children;
pub mod files;
pub mod inspect;
#[doc(hidden)]
pub mod open_files;
#[doc(hidden)]
pub mod program;
pub mod rpc;
#[doc(hidden)]
pub mod shell;
pub mod signals;
pub mod user_file;
