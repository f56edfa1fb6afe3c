//! Typed packages: turns the descriptions of scripts into one provider, with an attribute for every prop.
//!
//! ```text
//! Description of each script ─► component ─► provider ─► either tool
//! ```
//!
//! A typed component converts its attributes for the matching generic component ([`crate::generic`]), which implements
//! the lifecycle, and converts the result back.

pub mod attribute_names;
mod bundled_deno;
mod component;
mod component_factory;
pub mod config_type;
mod definition;
mod description;
mod edition;
mod env_fallback;
mod error;
pub mod facts;
pub mod former_names;
mod guarantees;
mod hints;
pub mod location;
pub mod manifest;
mod names;
pub mod net_placeholders;
pub mod pages;
mod permissions;
mod process_mode;
mod provider;
mod provider_config;
mod respelled;
mod rules;
mod schema;
pub mod sdk;
#[cfg(test)]
mod tests;
pub mod unavailable;
mod validation;

pub use crate::lifecycle::write_only_plan::MISSING_RECORD_SUMMARIES;
pub use component::KEPT_VALUE_SUMMARY;
pub use definition::{PackageScript, ScriptPackage};
pub use description::{Deprecation, Description, FunctionDescription, Kind, ParameterDescription};
pub use edition::{Edition, deserialize_stored_package};
pub use error::{ProviderError, SchemaErrorKind};
pub use location::{ScriptsRequest, is_url};
pub use process_mode::ProcessMode;
pub use provider::{component_names, names_of_scripts, provider, type_prefix};
pub use rules::{check_declarations, is_equal_by_rule, keyword_warnings, resolve_ref, schema_warnings};
pub use schema::has_secret_mark;

/// Returns the deprecation message, which may be empty, or `None` if the item is not deprecated.
fn deprecation_message(deprecation: Option<&Deprecation>) -> Option<String> {
    match deprecation? {
        Deprecation::Flag(false) => None,
        Deprecation::Flag(true) => Some(String::new()),
        Deprecation::Sentence(text) => Some(text.clone()),
    }
}
