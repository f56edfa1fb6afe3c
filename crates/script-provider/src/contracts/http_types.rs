//! Request and response types of the HTTP contract. Like [`super::types`], they only generate schemas.

use schemars::JsonSchema;
use serde_json::Value;

use super::types::{Members, OrNull, PlanType, Severity};

/// The script's capabilities.
#[derive(JsonSchema)]
pub struct Health {
    /// Whether the script handles concurrent requests.
    pub concurrent: Option<bool>,
    /// Whether to send `/configure` before any other request.
    pub configure: Option<bool>,
}

/// A request to create an object.
#[derive(JsonSchema)]
pub struct Create {
    /// The desired props, or `null` if none are configured.
    pub props: Value,
}

/// The result of creating an object.
#[derive(JsonSchema)]
pub struct Created {
    /// The ID that identifies the object in later requests.
    #[schemars(length(min = 1), extend("type" = ["string", "number"]))]
    pub id: String,
    /// The object's outputs.
    pub state: Option<OrNull<Members>>,
}

/// A request to read an object or a data source.
#[derive(JsonSchema)]
pub struct Read {
    /// The object's ID. Omitted for a data source.
    pub id: Option<String>,
    /// The stored props, or `null` after an import without props.
    pub props: Value,
}

/// A request to update an object.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Update {
    /// The object's ID.
    pub id: String,
    /// The desired props.
    pub next_props: Value,
    /// The stored props.
    pub current_props: Value,
    /// The stored state, or `null` if there is none.
    pub current_state: Value,
}

/// The result of updating an object.
#[derive(JsonSchema)]
pub struct Updated {
    /// The complete new state.
    pub state: Option<OrNull<Members>>,
}

/// A request to delete an object, with its stored values.
#[derive(JsonSchema)]
pub struct Delete {
    /// The object's ID.
    pub id: String,
    /// The object's props.
    pub props: Value,
    /// The stored state, or `null` if there is none.
    pub state: Value,
}

/// A request to review a planned change. It must have no side effects.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct ModifyPlan {
    /// The object's ID. Empty for a create.
    pub id: String,
    /// The planned operation.
    pub plan_type: PlanType,
    /// The desired props. Omitted for a delete.
    pub next_props: Option<Value>,
    /// The stored props. Omitted for a create.
    pub current_props: Option<Value>,
    /// The stored state. Omitted for a create.
    pub current_state: Option<Value>,
}

/// Modifications to the plan.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct PlanChanges {
    /// The current props, to suppress a change, or the configured props with defaults added.
    pub modified_props: Option<Value>,
    /// Whether the change requires replacing the object.
    pub requires_replacement: Option<bool>,
    /// Errors and warnings.
    pub diagnostics: Option<Vec<Diagnostic>>,
}

/// An error or warning to show to the user.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Diagnostic {
    /// The severity. An error fails the operation.
    pub severity: Severity,
    /// A one-line summary.
    pub summary: String,
    /// An explanation of the problem and how to fix it.
    pub detail: String,
    /// The name of the affected prop.
    pub prop_name: Option<String>,
}

/// The result of opening an ephemeral resource.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Opened {
    /// The values to return to the user.
    pub result: Value,
    /// The renewal time, as a Unix timestamp in seconds.
    pub renew_at: Option<f64>,
    /// Private data, sent as the request body of `/renew` and `/close`.
    pub private: Option<Value>,
}

/// The result of renewing an ephemeral resource.
#[derive(JsonSchema)]
#[schemars(rename_all = "camelCase")]
pub struct Renewed {
    /// The next renewal time, as a Unix timestamp in seconds.
    pub renew_at: Option<f64>,
    /// New private data for later `/renew` and `/close` requests.
    pub private: Option<Value>,
}

/// A progress event of an action. Each event is one line.
#[derive(JsonSchema)]
pub struct Progress {
    /// A human-readable message.
    pub message: String,
}

/// An error response.
#[derive(JsonSchema)]
pub struct Failure {
    /// A human-readable message.
    pub error: String,
}
