//! Typed components. Each converts its attributes to the input of the matching generic component ([`crate::generic`]),
//! delegates to it, and converts the result back.
//!
//! ```text
//! attributes ─► layout ─► props, state, … ─► generic component ─► script
//!            ◄─        ◄─ state, paths    ◄─
//! ```

mod action;
mod data_source;
mod diagnostics;
mod ephemeral;
mod fields;
mod function;
mod layout;
mod list;
mod name;
mod resource;
mod result_names;
mod results;
mod script;

pub(super) use action::TypedAction;
pub(super) use data_source::TypedDataSource;
pub use diagnostics::KEPT_VALUE_SUMMARY;
pub(super) use ephemeral::TypedEphemeral;
pub(super) use function::TypedFunction;
pub(super) use layout::{AttributeLayout, ComponentSchemas};
pub(super) use list::TypedList;
pub(super) use name::{ComponentName, kind_name};
pub(super) use resource::TypedResource;
pub(super) use script::{PackageData, Script};

use std::sync::Arc;

use super::ProviderError;
use super::schema::{Property, SchemaLocation};
use super::validation::ObjectValidator;

/// A component of a package.
pub(super) struct Component {
    pub script: Arc<Script>,
    pub layout: AttributeLayout,
    /// Validates the props.
    pub props: Option<ObjectValidator>,
    /// Validates the write-only props.
    pub write_only: Option<ObjectValidator>,
}

/// Builds the validator for an optional schema.
pub(super) fn build_validator(
    schema: Option<&serde_json::Value>,
    properties: &[Property],
    location: &SchemaLocation<'_>,
) -> Result<Option<ObjectValidator>, ProviderError> {
    schema.map(|schema| ObjectValidator::new(schema, properties, location)).transpose()
}
