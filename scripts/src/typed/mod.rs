//! Typed packages: a folder of scripts that say what they are becomes one provider, with attributes for every prop.
//!
//! ```text
//! folder ─► collect ─► Description of each script ─► component ─► provider ─► either tool
//! ```
//!
//! A typed component has no life cycle of its own. It puts what it is given into the form that the generic component of its
//! kind takes ([`crate::scripted`]), and what that answers into attributes.

mod advice;
mod collect;
mod component;
pub mod config_type;
mod configuration;
mod description;
mod error;
pub mod folder;
pub mod location;
mod names;
mod package;
mod permissions;
mod provider;
pub mod remote;
mod rules;
mod schema;
pub mod sdk;
#[cfg(test)]
mod tests;
pub mod unavailable;
mod validation;

pub use collect::{CollectError, Collected, Collector, CollectorOptions, LIMIT_VARIABLE, Outcome};
pub use description::{Deprecation, Description, FunctionDescription, Kind, ParameterDescription};
pub use error::{SchemaFault, TypedError};
pub use location::{WantedScripts, is_url};
pub use package::{PackageScript, ScriptPackage};
pub use provider::{component_names, provider, type_prefix};
pub use rules::{equal_under, schema_warnings};

/// What is said of something deprecated; `None` for what is not, and an empty text where nothing more is said.
fn deprecation(given: Option<&Deprecation>) -> Option<String> {
    match given? {
        Deprecation::Flag(false) => None,
        Deprecation::Flag(true) => Some(String::new()),
        Deprecation::Sentence(text) => Some(text.clone()),
    }
}
