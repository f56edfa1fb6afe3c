//! Calls a script, for generic and typed components alike.

pub(crate) mod call;
pub(crate) mod configuration;
pub(crate) mod diagnostics;
pub(crate) mod interrupt;
pub(crate) mod package_methods;
pub(crate) mod permission;
pub(crate) mod response;
pub(crate) mod revision;
pub(crate) mod runtime;
pub(crate) mod sensitive_fields;
pub(crate) mod settings;
#[doc(hidden)]
pub mod traffic;
pub(crate) mod validate;
pub(crate) mod values;

pub(crate) use call::attribute;
pub(crate) use diagnostics::{ZOD_ISSUE_SUMMARY, display_location, truncate_path};
pub(crate) use package_methods::{evaluate, hash_contents, migrate_state};
pub(crate) use runtime::{ScriptRunner, SharedScript};
pub(crate) use settings::{Settings, version_conflict_warning};
