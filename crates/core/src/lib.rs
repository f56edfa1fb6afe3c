//! The types that all denobridge crates share: Terraform values ([`cty`]), schemas, diagnostics and the [`Provider`]
//! trait. The protocol servers and `denobridge try` call that trait. Scripts, bridged providers and Rust providers
//! implement it. [`planning`] has Terraform's planning logic. Modules that this documentation hides are internal.
//!
//! This crate does no IO, uses no prost or tonic types, and must not panic on any input. Every decoder checks
//! [`limits`] before it recurses or allocates.

#![warn(missing_docs)]

pub mod call;
#[doc(hidden)]
pub mod configured_paths;
pub mod cty;
#[doc(hidden)]
pub mod deadline;
pub mod diagnostics;
pub mod dynamic_value;
#[doc(hidden)]
pub mod excerpt;
#[doc(hidden)]
pub mod guarantees;
#[doc(hidden)]
pub mod hcl;
#[doc(hidden)]
pub mod hinted;
pub mod limits;
#[doc(hidden)]
pub mod mask;
#[doc(hidden)]
pub mod matching;
pub mod planning;
pub mod provider;
#[doc(hidden)]
pub mod recording;
pub mod schema;
#[doc(hidden)]
pub mod state_decoder;
#[doc(hidden)]
pub mod suggest;
#[doc(hidden)]
pub mod syntax_hints;
pub mod url;
#[doc(hidden)]
pub mod well_known;

pub use call::{Call, CallError};
pub use diagnostics::{Diagnostic, Diagnostics, Severity};
pub use dynamic_value::DynamicValue;
pub use provider::Provider;
