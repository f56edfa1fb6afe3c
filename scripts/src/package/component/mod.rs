//! Typed components. Each converts its attributes to the input of the matching generic component ([`crate::generic`]),
//! delegates to it, and converts the result back.
//!
//! ```text
//! attributes ─► layout ─► props, state, … ─► generic component ─► script
//!            ◄─        ◄─ state, paths    ◄─
//! ```

mod action;
mod data_source;
mod ephemeral;
mod fields;
mod function;
mod layout;
mod list;
mod messages;
mod name;
mod resource;
mod results;
mod script;

pub(super) use action::TypedAction;
pub(super) use data_source::TypedDataSource;
pub(super) use ephemeral::TypedEphemeral;
pub(super) use function::{FunctionScripts, TypedFunction};
pub(super) use layout::{ComponentSchemas, Layout};
pub(super) use list::TypedList;
pub(super) use name::{ComponentName, kind_name};
pub(super) use resource::TypedResource;
pub(super) use script::{PackageData, Script};

use std::sync::Arc;

use super::TypedError;
use super::schema::{Property, SchemaLocation};
use super::validation::Checker;

/// A component of a package.
pub(super) struct Component {
    pub script: Arc<Script>,
    pub layout: Layout,
    /// Validates the props.
    pub props: Option<Checker>,
    /// Validates the write-only props.
    pub write_only: Option<Checker>,
}

/// Builds the validator for an optional schema.
pub(super) fn build_checker(
    schema: Option<&serde_json::Value>,
    properties: &[Property],
    place: &SchemaLocation<'_>,
) -> Result<Option<Checker>, TypedError> {
    schema.map(|schema| Checker::new(schema, properties, place)).transpose()
}
