//! Request and response types of the JSON-RPC contract. They only generate schemas: at run time, user values are
//! converted field by field.
//!
//! The OpenRPC documents take the params of script methods from the types that denobridge sends. Only the OpenAPI
//! document uses [`ConfigureParams`] and [`PropsParams`].

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::Value;
use std::borrow::Cow;

pub use crate::client::protocol::PlanType;

/// A free-form object.
pub struct Members;

impl JsonSchema for Members {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Members".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "object" })
    }
}

/// A field that is always present but may be `null`.
pub struct OrNull<T>(pub T);

impl<T: JsonSchema> JsonSchema for OrNull<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        format!("{}OrNull", T::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        <Option<T>>::json_schema(generator)
    }
}

/// An error or warning to show to the user.
#[derive(JsonSchema)]
pub struct Diagnostic {
    /// The severity. An error fails the operation.
    pub severity: Severity,
    /// A one-line summary.
    pub summary: String,
    /// An explanation of the problem and how to fix it.
    pub detail: Option<String>,
    /// The path of the affected value: an attribute such as `props`, followed by field names and array indexes.
    #[schemars(rename = "propPath")]
    pub prop_path: Option<Vec<Step>>,
    /// Identifies a diagnostic that denobridge explains further: `already-exists`, `command-denied` or
    /// `unrecorded-value`.
    pub code: Option<String>,
}

/// The severity of a diagnostic.
#[derive(JsonSchema)]
#[schemars(rename_all = "lowercase")]
pub enum Severity {
    /// The operation failed.
    Error,
    /// The operation continues.
    Warning,
}

/// A path segment: a field name or an array index.
#[derive(JsonSchema)]
#[schemars(untagged)]
pub enum Step {
    /// A field name, or an index as a string.
    Name(String),
    /// A zero-based index.
    Position(u64),
}

/// An empty object.
#[derive(JsonSchema)]
pub struct Nothing {}

/// Any value. denobridge ignores it.
#[derive(JsonSchema)]
#[schemars(transparent)]
pub struct Ignored(pub Value);

/// The host's capabilities.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct HealthParams {
    /// Whether stderr lines may start with a log level: `<3>` (error), `<4>` (warning), `<6>` (info) or `<7>` (debug).
    pub log_levels: Option<bool>,
    /// Whether the process has a separate channel for the protocol.
    pub channel: Option<bool>,
    /// If set, the script should send `httpRequest` for each HTTP request: `requests`, or `bodies` to include `details`.
    pub http_log: Option<String>,
}

/// The response to `health`.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Health {
    /// Must be `true`.
    #[schemars(extend("const" = true))]
    pub ok: bool,
    /// Whether the script handles concurrent requests.
    pub concurrent: Option<bool>,
    /// Whether to run one call at a time across all processes. Overrides `concurrent`.
    pub exclusive: Option<bool>,
    /// Whether to call `configure`.
    pub configure: Option<bool>,
    /// Whether to send cancellation notifications.
    pub cancel: Option<bool>,
    /// The methods that a resource omits. denobridge does not call them.
    #[schemars(extend("items" = { "enum": ["read", "update", "delete"] }))]
    pub missing_methods: Option<Vec<String>>,
    /// Whether to call `modifyPlan` even if the configuration is unchanged.
    pub always_plan: Option<bool>,
    /// Whether to send `uneditable`, and `writeOnlyChanged` in `modifyPlan`.
    pub checks_facts: Option<bool>,
    /// Whether to call `find` before each create, or with `"adopt"` only to adopt an object.
    #[schemars(extend("enum" = [true, false, "adopt", null]))]
    pub find: Option<Value>,
}

/// The provider configuration for scripts.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct ConfigureParams {
    /// The provider's free-form `config`.
    pub config: Value,
    /// The provider's free-form `sensitive_config`.
    pub sensitive_config: Value,
}

/// A notification that a request was cancelled.
#[derive(JsonSchema)]
pub struct CancelParams {
    /// The ID of the cancelled request.
    pub id: u64,
}

/// The ID of an object that `create` is still working on.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct ReportIdParams {
    /// The object's ID. A number is stored as a string.
    #[schemars(length(min = 1), extend("type" = ["string", "number"]))]
    pub id: String,
    /// The ID of the `create` request. Required if the script serves concurrent calls.
    pub request_id: Option<u64>,
}

/// A request to exclude other calls.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct LockParams {
    /// Calls with the same key run one at a time, in any script. Letter case is ignored.
    pub key: String,
    /// Further keys. The call receives all keys at once, and holds none while it waits.
    pub other_keys: Option<Vec<String>>,
    /// The ID of the request that holds the lock until it ends.
    pub request_id: u64,
}

/// The subject of a script's request.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct CallParams {
    /// The ID of the request from denobridge that is running.
    pub request_id: u64,
}

/// The result of creating an object.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Created {
    /// The object's ID. A number is stored as a string. May be omitted after `reportId` or with an error diagnostic.
    #[schemars(length(min = 1), extend("type" = ["string", "number", "null"]))]
    pub id: Option<String>,
    /// The object's outputs.
    pub state: Option<Value>,
    /// The object's sensitive outputs.
    pub sensitive_state: Option<Value>,
    /// The values that the server chose for omitted props. Only the resources of a package store them.
    pub props: Option<Value>,
    /// Digests of the values that the server has respelled. The host stores them for the next `update`.
    pub respelled_values: Option<Value>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// The result of reading an object.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Found {
    /// The ID to store after an import, if a second read confirms it. In a refresh, a different ID only warns.
    #[schemars(extend("type" = ["string", "number", "null"]))]
    pub id: Option<String>,
    /// `false` if the object no longer exists. Its props and state are then ignored.
    pub exists: Option<bool>,
    /// The complete current props.
    pub props: Option<Value>,
    /// The current state.
    pub state: Option<Value>,
    /// The object's sensitive outputs.
    pub sensitive_state: Option<Value>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// The result of updating an object.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Updated {
    /// The complete new state.
    pub state: Option<Value>,
    /// The new sensitive state.
    pub sensitive_state: Option<Value>,
    /// The values that the server chose for omitted props. Only the resources of a package store them.
    pub props: Option<Value>,
    /// Digests of the values that the server has respelled. The host stores them for the next `update`.
    pub respelled_values: Option<Value>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// The result of an operation that returns no data.
#[derive(JsonSchema)]
pub struct Done {
    /// Whether the operation completed. Optional; `false` is an error.
    pub done: Option<bool>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// Modifications to the plan. `noChanges`, then `requiresReplacement`, take precedence. Diagnostics always apply.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct PlanChanges {
    /// Whether to leave the plan unmodified.
    pub no_changes: Option<bool>,
    /// Whether the change requires replacing the object.
    pub requires_replacement: Option<bool>,
    /// The current props, to suppress a change, or the configured props with defaults added.
    pub modified_props: Option<Value>,
    /// The state after the change. May be partial in typed resources and in updates.
    pub planned_state: Option<Value>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
    /// With `alwaysPlan`: whether to update the object although no prop changed.
    pub requires_update: Option<bool>,
}

/// One page of list results.
#[derive(JsonSchema)]
pub struct Page {
    /// The objects on this page.
    pub objects: Vec<Listed>,
    /// The cursor for the next page. Omitted on the last page.
    pub cursor: Option<Value>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// An object returned by `list`.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Listed {
    /// The object's ID.
    #[schemars(length(min = 1), extend("type" = ["string", "number"]))]
    pub id: String,
    /// A human-readable name.
    pub display_name: Option<String>,
    /// The object's props.
    pub props: Option<Value>,
    /// The object's outputs.
    pub state: Option<Value>,
    /// The object's sensitive outputs.
    pub sensitive_state: Option<Value>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// A request to read a data source, open an ephemeral resource or invoke an action.
#[derive(JsonSchema)]
pub struct PropsParams {
    /// The configured props.
    pub props: Value,
}

/// The result of a data source or function.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Data {
    /// The non-sensitive result.
    pub result: Option<Value>,
    /// The sensitive result.
    pub sensitive_result: Option<Value>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// The result of opening an ephemeral resource.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Opened {
    /// The non-sensitive result.
    pub result: Option<Value>,
    /// The sensitive result.
    pub sensitive_result: Option<Value>,
    /// The renewal time, as a Unix timestamp in seconds.
    pub renew_at: Option<f64>,
    /// Private data to pass to `renew` and `close`.
    pub private_data: Option<Value>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// The result of renewing an ephemeral resource.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Renewed {
    /// The next renewal time, as a Unix timestamp in seconds.
    pub renew_at: Option<f64>,
    /// New private data for later `renew` and `close` calls.
    pub private_data: Option<Value>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// A progress notification.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct ProgressParams {
    /// A human-readable message.
    pub message: String,
    /// The ID of the request. Required when several requests are in progress.
    pub request_id: Option<u64>,
}
