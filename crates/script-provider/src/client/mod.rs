//! Calls a script, for generic and typed components alike.
//!
//! [`Script::call`] takes a request from [`protocol`] and a [`Scope`]. It returns a [`ScriptCall`], which sends the
//! request through the provider's [`ScriptRunner`] and converts errors to diagnostics.

mod call;
pub(crate) mod change_detection;
pub(crate) mod configuration;
mod denied_commands;
pub(crate) mod diagnostics;
pub(crate) mod interrupt;
pub(crate) mod leases;
pub(crate) mod ownership;
mod package_methods;
pub(crate) mod permission;
pub(crate) mod protocol;
pub(crate) mod resource_type;
pub(crate) mod response;
pub(crate) mod revision;
pub(crate) mod runtime;
mod scope;
mod script;
pub(crate) mod sensitive_fields;
pub(crate) mod settings;
pub mod traffic;
mod unconfigured;
pub(crate) mod validate;
pub(crate) mod values;

use std::sync::LazyLock;

use denobridge_core::cty::{Type, Value};

pub(crate) use call::ScriptCall;
pub(crate) use change_detection::DETECT_WRITE_ONLY_CHANGES;
pub(crate) use diagnostics::{ScriptMethod, ZOD_ISSUE_SUMMARY, display_location, truncate_path};
pub(crate) use resource_type::ResourceType;
pub(crate) use runtime::{ScriptRunner, SharedScript};
pub(crate) use scope::Scope;
pub(crate) use script::Script;
pub(crate) use settings::{Settings, version_conflict_warning};
pub(crate) use unconfigured::UnconfiguredRunner;

/// The attributes of a generic component that control how its script runs.
pub(crate) const SCRIPT_ATTRIBUTES: [&str; 4] = ["path", "config_file", "permissions", "transport"];

/// Returns an attribute of an object, or null if it is missing.
pub(crate) fn attribute<'v>(object: &'v Value, name: &str) -> &'v Value {
    static NULL: LazyLock<Value> = LazyLock::new(|| Value::null(Type::Dynamic));
    object.attribute(name).unwrap_or(&NULL)
}
