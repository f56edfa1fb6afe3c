//! Policy hooks for providers. An integration is a child process that can observe, warn about or deny a provider's
//! operations under Terraform and Pulumi. It uses JSON-RPC over stdio ([`protocol`]) and is declared in a file
//! ([`configuration`]).
//!
//! This crate is internal: its API can change in any release.
//!
//! A request enters through [`HookLayer`], a layer over the `Provider` trait. [`Hooks`] turns it into pre and post events,
//! [`redaction`] removes secrets, and the [`Engine`] calls the integrations and merges their responses. [`process`] manages
//! each child. Callers supply a [`process::Launcher`], so this crate depends on neither Deno nor gRPC.
//!
//! [`run_state`] holds the state that a command's provider processes share, and `report` writes the JSONL and HTML reports.
//! For `denobridge run`, `enforcement` starts the host's commands and [`supervisor`] serves their providers. `review`
//! checks plan files without a host.

mod backend;
pub mod ci_commands;
pub mod configuration;
pub mod enforcement;
mod engine;
mod hook;
mod hooks;
mod layer;
pub mod process;
pub mod protocol;
pub mod pulumi_preview;
mod recording;
pub mod redaction;
mod report;
pub mod review;
pub mod run_state;
mod saved_plan;
mod startup_probe;
mod state_file;
pub mod supervisor;
mod unit;

pub use backend::{identify_project, read_stored_attributes, read_stored_objects};
pub use engine::CheckEvents;
pub use engine::{Engine, EngineOptions, Outcome, RemoteEngineOptions};
pub(crate) use hook::HookTiming;
pub use hook::{Hook, HookSubject};
pub use hooks::{Hooks, HooksOptions};
pub use layer::HookLayer;
pub use recording::RunSecrets;
pub use saved_plan::{OpenSchemaEntry, SchemaEntry, SchemaQuery, SchemaSections, WrapRequest};
