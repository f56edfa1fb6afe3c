//! Both sides of the Terraform plugin protocol. [`serve()`] exposes a `Provider` to Terraform and OpenTofu, and
//! [`launch()`] runs a third-party plugin as a `Provider`.
//!
//! Only [`serve()`], [`serve_debug`] and [`install::write`] are public API, with the types that they need. The rest of
//! this crate is internal, and can change in any release.
//!
//! ```no_run
//! # async fn example(provider: std::sync::Arc<dyn denobridge_core::Provider>) -> Result<(), denobridge_terraform::ServeError> {
//! use denobridge_terraform::{ServeOptions, serve};
//!
//! serve(provider, ServeOptions::new("registry.terraform.io/example/tiny")).await
//! # }
//! ```
//!
//! [`proxy()`] is a gRPC proxy between a host and a provider. It forwards messages unchanged and passes copies to an
//! observer. [`recording`] records and replays provider calls.
//!
//! Protobuf types stay in this crate. `wire6` converts them to and from `Provider` types for the server, `wire6::host`
//! does so for the client, and `wire5` handles the differences in protocol 5.

mod client;
mod codec;
mod cookie;
pub mod install;
pub mod launch;
mod log_env;
pub mod proto;
pub mod proxy;
pub mod recording;
mod serve;
mod streams;
mod tls;
mod wire5;
mod wire6;

pub use client::{ExternalProvider, SchemaStore};
pub use launch::{LaunchError, LaunchOptions, attach, launch};
pub use proxy::{Observer, ProxyError, ProxyOptions, proxy};
pub use serve::{
    FAREWELL_LIMIT, InjectedStatuses, Protocol, ServeError, ServeOptions, WireStatus, refuse_direct_start, serve,
    serve_debug, started_by_host,
};
