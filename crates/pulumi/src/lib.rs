//! The Pulumi protocol server: serves a [`Provider`](denobridge_core::Provider) to the Pulumi engine.
//!
//! Only [`plugin()`] and [`Plugin`] are public API. The rest of this crate is internal, and can change in any release.
//!
//! ```no_run
//! # async fn example(provider: std::sync::Arc<dyn denobridge_core::Provider>) -> Result<(), denobridge_pulumi::ServeError> {
//! denobridge_pulumi::plugin("tiny", "1.0.0").serve(provider).await
//! # }
//! ```
//!
//! [`Plugin::serve`] runs a plugin with one provider. [`serve_packages`] runs a plugin whose [`PackageSource`] supplies
//! several. The server calls the `Provider` trait as Terraform core would, so providers behave the same under both
//! tools.
//!
//! Modules only depend on the layers below them:
//!
//! - `service` handles gRPC, and [`conversion`] converts stored resources without an engine.
//! - `lifecycle` has one function for each RPC.
//! - `replacement` has the rules for replacements, their dependents and `protect`.
//! - `comparison` plans an edit for Diff, and `import_inputs` finds the inputs of an imported object.
//! - `request` has the context of a request and the provider calls, and `deployment` holds the state between requests.
//! - `resource`, `changes`, `inputs`, `naming` and `secrets` work on one resource's values. `engine` sends logs.
//! - `property_value` defines Pulumi values and their encoding; `translate` converts them to and from Terraform values.
//!   `state` defines how resources are stored in Pulumi state.

pub mod analyzer;
mod assets;
mod changes;
mod comparison;
mod conventions;
pub mod conversion;
mod deployment;
pub mod engine;
mod errors;
mod import_inputs;
mod inputs;
mod instances;
mod invocation;
mod last_config;
mod lease;
mod lifecycle;
mod name_translator;
mod naming;
mod options;
pub mod package;
mod player;
mod plugin;
pub mod property_value;
pub mod proto;
mod recording;
mod redactor;
mod replacement;
mod request;
mod resource;
mod sdk_context;
mod secrets;
pub mod server;
mod service;
pub mod state;
pub mod translate;

pub use conventions::Conventions;
pub use denobridge_sdk_gen::{ComponentKind, PackageOptions, SdkNames};
pub use invocation::{Invocation, plugin_name, started_as_plugin};
pub use lifecycle::RESOURCE_TYPES;
pub use options::{LifecycleOptions, ReplacementOrder};
pub use options::{PLAIN_RESULTS_ENV_VAR, REPLACEMENT_ORDER_ENV_VAR};
pub use package::{FormerType, PackageError, PackageSource, Parameter, ServedPackage};
pub use player::Player;
pub use plugin::{Plugin, StaticPackage, plugin};
pub use sdk_context::SdkContext;
pub use server::{Options, PulumiServer, ServeError, StopReason, serve_packages};
pub use translate::similar;
