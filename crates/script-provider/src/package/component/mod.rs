//! Typed components. Each converts its attributes to the script's own names, runs an operation of [`crate::lifecycle`],
//! and converts the result back.
//!
//! ```text
//! attributes ─► layout ─► props, state, … ─► lifecycle ─► client ─► script
//!            ◄─        ◄─ state, paths    ◄─
//! ```

mod action;
mod contents_layout;
mod data_source;
mod diagnostics;
mod ephemeral;
mod fields;
mod function;
mod layout;
mod list;
mod name;
mod placeholders;
mod resource;
mod result_names;
mod results;
mod script;
mod stale_defaults;
mod validate;

pub(super) use action::TypedAction;
pub(super) use data_source::TypedDataSource;
pub use diagnostics::KEPT_VALUE_SUMMARY;
pub(super) use ephemeral::TypedEphemeral;
pub(super) use function::{TypedFunction, sensitive_function_warnings, to_plain_shape};
pub(super) use layout::{AttributeLayout, ComponentSchemas};
pub(super) use list::TypedList;
pub(super) use name::{ComponentName, kind_name};
pub(super) use resource::TypedResource;
pub(super) use resource::{ACCEPT_VARIABLE, account_settings, server_settings};
pub(super) use script::{DeclaredScript, PackageData};

use std::sync::Arc;

use super::ProviderError;
use super::schema::{Property, SchemaLocation};
use super::validation::ObjectValidator;
use crate::client::UnconfiguredRunner;

/// A component of a package.
pub(super) struct Component {
    pub script: Arc<DeclaredScript>,
    pub layout: AttributeLayout,
    /// The `schema` response of the running script, once it has been requested.
    pub running_schema: tokio::sync::OnceCell<Option<serde_json::Value>>,
    /// Validates the props.
    pub props: Option<ObjectValidator>,
    /// Validates the write-only props.
    pub write_only: Option<ObjectValidator>,
    /// Set if the script has a schema library. Runs the script while the provider is not configured.
    pub library: Option<Arc<UnconfiguredRunner>>,
}

/// Builds the validator for an optional schema.
pub(super) fn build_validator(
    schema: Option<&serde_json::Value>,
    properties: &[Property],
    location: &SchemaLocation<'_>,
    checks_enums: bool,
) -> Result<Option<ObjectValidator>, ProviderError> {
    let Some(schema) = schema else { return Ok(None) };

    let validator = ObjectValidator::new(schema, properties, location)?;
    Ok(Some(validator.with_enum_checks(checks_enums)))
}
