//! A framework for writing Terraform providers in Rust. The same provider can be served to Pulumi.
//!
//! Import the [`prelude`], derive a [`model::Model`], implement a trait such as [`typed::Resource`], and register it
//! with a [`ProviderBuilder`]. The [`typed`] module has a short example, and `examples/minimal` is a complete plugin.
//! The `denobridge-plugin` crate serves and packages a provider.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`typed`], [`model`] | Component traits whose values are Rust structs |
//! | [`validators`] | Common field validators |
//! | [`erased`] | Object-safe component traits for run-time schemas, such as those of scripts |
//! | [`provider`] | Builds the [`denobridge_core::Provider`] that decodes, validates and dispatches requests |
//! | [`schema`], [`plan`] | Schema builders, schema validation and plan modification |
//! | [`hub`], [`discovery`], [`composite`] | Run-time registration, automatic registration and custom component kinds |
//! | [`host`] | An in-process host for tests |
//! | [`documentation`] | Generates Terraform Registry documentation |
//!
//! Errors, panics and invalid results in a component never terminate the process. They become diagnostics that name the
//! component and the operation.
//!
//! Items under `denobridge_core` need a dependency on `denobridge-core`, with the same Git URL as this crate. Pages such as
//! `docs/guides/write-a-rust-provider.md`, the introduction, are in the denobridge repository.
//!
#![doc = include_str!("reference.md")]
#![warn(missing_docs)]

// Generated code refers to `::denobridge_framework`, which must also resolve inside this crate and its tests.
#[allow(unused_extern_crates)]
extern crate self as denobridge_framework;

mod blocking;
pub mod composite;
pub mod context;
pub mod discovery;
pub mod documentation;
mod edition;
pub mod erased;
mod explained;
pub mod host;
pub mod hub;
#[doc(hidden)]
pub mod instances;
pub mod model;
mod panic_guard;
mod panics;
pub mod plan;
pub mod prelude;
mod private;
pub mod provider;
pub mod schema;
mod server;
mod stored_state;
pub mod typed;
mod validate;
pub mod validators;

pub use blocking::blocking;
pub use composite::Composite;
pub use context::Context;
pub use denobridge_core::call::LogLevel;
use denobridge_core::mask;
pub use edition::Edition;
pub use erased::{ErasedResource, Outcome};
pub use explained::explained;
pub use hub::Hub;
#[doc(inline)]
pub use instances::{Instance, Lifecycle, Phase, Record};
pub use plan::{PlanEdit, PlanKind, PlanModifier};
pub use private::{PrivateData, PrivateDataError};
pub use provider::{BuildError, ConfigureContext, ProviderBuilder, ProviderData};
