//! The messages of the methods that only typed packages call.

use schemars::JsonSchema;
use serde_json::Value;

use super::types::{Diagnostic, Members};

/// An object that was stored with an older `stateVersion`.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct MigrateStateParams {
    /// The stored props and outputs, as one object.
    pub attributes: Members,
    /// The `stateVersion` that they were stored with.
    pub from_version: u32,
}

/// The result of a migration.
#[derive(JsonSchema)]
pub struct Migrated {
    /// The props and outputs for the current `stateVersion`. May only be omitted with an error diagnostic.
    pub attributes: Option<Members>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// A batch of function calls.
#[derive(JsonSchema)]
pub struct EvaluateParams {
    /// The calls to evaluate.
    pub calls: Vec<SchemaFunctionCall>,
}

/// A call to a default or equality function.
#[derive(JsonSchema)]
pub struct SchemaFunctionCall {
    /// The function's name in the schema.
    pub function: String,
    /// The function's arguments.
    pub arguments: Vec<Value>,
}

/// The results of a batch of function calls.
#[derive(JsonSchema)]
pub struct Evaluated {
    /// One result for each call, in order.
    pub results: Vec<Value>,
}

/// A value to validate.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
#[doc(hidden)]
pub struct ValidateParams {
    /// The props, the search criteria or a function's argument. Unknown values are null.
    pub props: Value,
    /// The write-only props of a resource.
    pub write_only_props: Option<Members>,
    /// The stored props. An invalid value that has not changed is not an issue.
    pub current_props: Option<Members>,
    /// The paths of the unknown values, as in an issue. An index is a number.
    pub unknown_paths: Option<Vec<Vec<Value>>>,
    /// Whether `props` holds the search criteria of `list`.
    pub list: Option<bool>,
    /// The name of the function whose argument `props` holds.
    pub function: Option<String>,
    /// The position of that argument, from 0.
    pub position: Option<u32>,
}

/// The files or folders to hash.
#[derive(JsonSchema)]
#[doc(hidden)]
pub struct HashContentsParams {
    /// The value of the prop: a path or a list of paths.
    pub path: Value,
    /// The patterns that the keyword excludes.
    pub exclude: Vec<String>,
}

/// The result of `hashContents`.
#[derive(JsonSchema)]
#[doc(hidden)]
pub struct Hashed {
    /// A string that changes with the contents, or null if a path does not exist.
    pub hash: Option<String>,
}

/// A value to redact.
#[derive(JsonSchema)]
#[doc(hidden)]
pub struct ReportSecretParams {
    /// The secret.
    pub value: String,
}
