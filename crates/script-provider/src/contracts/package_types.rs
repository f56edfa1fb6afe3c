//! The messages of the methods that only typed packages call, and of later extensions.

use schemars::JsonSchema;
use serde_json::Value;

use super::types::{Diagnostic, Members};

/// The result of a migration.
#[derive(JsonSchema)]
pub struct Migrated {
    /// The props and outputs for the current `stateVersion`. May only be omitted with an error diagnostic.
    pub attributes: Option<Members>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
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

/// The result of `hashContents`.
#[derive(JsonSchema)]
pub struct Hashed {
    /// A string that changes with the contents, or null if a path does not exist.
    pub hash: Option<String>,
}

/// A value to redact.
#[derive(JsonSchema)]
pub struct ReportSecretParams {
    /// The secret.
    pub value: String,
}

/// The result of `find`.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "only generates a schema")]
pub(super) struct Match {
    /// The ID of the object with the identity of the props. Omitted if there is none.
    #[schemars(length(min = 1), extend("type" = ["string", "number", "null"]))]
    pub id: Option<String>,
    /// The props that name the object. An entry of the state that has them owns it, whatever its ID.
    pub key: Option<serde_json::Map<String, serde_json::Value>>,
    /// With this format, an entry whose ID agrees with its stored key owns only that ID.
    #[schemars(rename = "keyFormat")]
    pub key_format: Option<crate::client::ownership::key::KeyFormat>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// Output of a command.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "only generates a schema")]
#[schemars(rename_all = "camelCase")]
pub(super) struct CommandOutputParams {
    /// Whole lines.
    pub text: String,
    /// Whether to show the lines to the user, instead of logging them at the debug level.
    pub show: bool,
    /// The ID of the request that started the command.
    pub request_id: u64,
}

/// An HTTP request that has ended. The script must redact the credentials that denobridge does not know.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "only generates a schema")]
#[schemars(rename_all = "camelCase")]
pub(super) struct HttpRequestParams {
    /// The HTTP method.
    pub method: String,
    /// The URL. Unless `httpLog` is `bodies`, denobridge drops the values of its query.
    pub url: String,
    /// Absent if there was no response.
    pub status: Option<u16>,
    /// The duration. Absent if `details` belong to a request that is already logged.
    pub milliseconds: Option<u64>,
    /// The number of the attempt, from 1.
    pub attempt: Option<u32>,
    /// A line for each header and body.
    pub details: Option<Vec<String>>,
    /// The ID of the request from denobridge that has caused this one.
    pub request_id: Option<u64>,
}

/// A command that Deno refused to start.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "only generates a schema")]
#[schemars(rename_all = "camelCase")]
pub(super) struct CommandDeniedParams {
    /// Deno's error message.
    pub message: String,
    /// The ID of the request that started the command, if any.
    pub request_id: Option<u64>,
}

/// A command to stop.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "only generates a schema")]
pub(super) struct StopCommandParams {
    /// The ID of the command's first process, which must be a child of the script.
    pub pid: u32,
    /// The command's value of `DENOBRIDGE_COMMAND_ID`.
    pub marker: String,
}
