//! Finds or installs Deno, runs scripts in pooled processes, and calls them over JSON-RPC or HTTP.
//!
//! This crate is internal: its API can change in any release.
//!
//! Start at [`Pool::call`], which takes a [`ScriptSpec`] and returns the JSON result or a user-facing [`ScriptError`].
//!
//! - [`pool`] reuses processes and decides when to start more.
//! - [`program`] selects the Deno executable, using [`find`], [`version`] and [`install`].
//! - [`command`] and [`permission`] build the command line.
//! - [`process`] runs one script on a [`denobridge_process::rpc`] session, with the lenient framing in `frames`.
//!
//! Scripts can use these extensions to the published contract:
//! - Return `"concurrent": true` from `health` to receive concurrent calls.
//! - Return `"cancel": true` from `health` to receive `$/cancelRequest` with the `id` of a cancelled call.
//! - Return `"configure": true` from `health` to receive `configure` before any other call.
//! - Return `"exclusive": true` from `health` to receive one call at a time across all processes.
//! - Return `missingMethods` or `"alwaysPlan": true` from `health` to change the lifecycle of a resource.
//! - Send the request `lock` during a call to exclude other calls with the same key.
//! - Send `reportId` during `create`, so the object is stored even if the call fails.
//! - Add `requestId` to `invokeProgress` and `reportId` to identify the call. Concurrent calls require it.

pub mod call_record;
pub mod certificates;
pub mod command;
pub mod dependencies;
pub mod dev_tools;
pub mod environment;
pub mod error;
pub mod find;
mod frames;
pub mod http;
pub mod imports;
pub mod install;
pub mod library;
pub mod lifecycle;
pub mod limits;
mod lock;
pub mod log;
pub mod message;
mod node_options;
pub mod object_id;
pub mod packaged;
pub mod permission;
pub mod pool;
pub mod process;
pub mod program;
mod provider_config;
pub mod release;
pub mod sandbox;
mod script_log;
mod stamp;
pub mod stderr;
pub mod version;

#[cfg(test)]
mod tests;

pub use command::Permissions;
pub use environment::InheritedEnv;
pub use error::{ScriptError, ScriptErrorKind};
pub use find::{DenoSource, FindError};
pub use http::{RemoteServer, Transport, UnknownTransport};
pub use limits::Limits;
pub use log::{LogLevel, LogSink};
pub use pool::{Pool, PoolOptions, ScriptSpec};
pub use process::{CallOptions, ProgressSink};
pub use program::{Deno, DenoSearch};
pub use provider_config::Configuration;
pub use version::VersionRequest;
