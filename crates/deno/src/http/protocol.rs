//! Translates between JSON-RPC calls and the HTTP contract.

use crate::message::{METHOD_NOT_FOUND, RpcError};
use denobridge_core::mask::Secrets;
use serde_json::{Map, Value, json};

/// The HTTP request for a call.
#[derive(Debug, PartialEq)]
pub(super) struct Request {
    /// The request path, relative to the script's URL and without a leading slash.
    pub(super) path: String,
    pub(super) body: Value,
    kind: ResponseKind,
}

/// Determines how the response is interpreted.
#[derive(Debug, Clone, PartialEq)]
enum ResponseKind {
    /// The body is the result.
    Plain,
    /// The body is the result of a data source.
    DataSource,
    /// The body is ignored.
    Done {
        optional: bool,
    },
    /// Status 204 leaves the state unchanged.
    Update {
        state: Value,
        sensitive: Value,
    },
    ModifyPlan,
    MigrateState,
    /// The body is the result, with its `private` field renamed to JSON-RPC's `privateData`.
    Lease {
        optional: bool,
    },
    /// The body is a stream of progress events, one per line.
    Invoke,
}

/// Request fields that were added after the original HTTP contract. They are omitted from the body when null.
const EXTENSION_FIELDS: [&str; 6] =
    ["writeOnlyProps", "nextWriteOnlyProps", "sensitiveState", "currentSensitiveState", "unknownPaths", "config"];

impl Request {
    /// Translates a JSON-RPC call to an HTTP request. The params listed in `omitted` are sent as null.
    pub(super) fn new(method: &str, params: &Value, omitted: &[&str]) -> Self {
        let mut fields = params.as_object().cloned().unwrap_or_default();
        for name in omitted {
            if let Some(field) = fields.get_mut(*name) {
                *field = Value::Null;
            }
        }

        // Omit null extension fields, except in `configure`, where scripts expect every field to be present.
        if method != "configure" {
            fields.retain(|name, value| !(value.is_null() && EXTENSION_FIELDS.contains(&name.as_str())));
        }

        let private_data = fields.get("privateData").cloned().unwrap_or_default();
        let (path, body, kind) = match method {
            // Resources have an ID, and data sources do not.
            "read" if fields.contains_key("id") => {
                fields.retain(|name, _| matches!(name.as_str(), "id" | "props"));
                ("read", Value::Object(fields), ResponseKind::Plain)
            }
            "read" => ("read", Value::Object(fields), ResponseKind::DataSource),
            "update" => {
                // Keep the current state, which becomes the result if the script responds with status 204.
                let state = params.get("currentState").cloned().unwrap_or_default();
                let sensitive = params.get("currentSensitiveState").cloned().unwrap_or_default();
                ("update", Value::Object(fields), ResponseKind::Update { state, sensitive })
            }
            "delete" => ("delete", Value::Object(fields), ResponseKind::Done { optional: false }),
            "modifyPlan" => ("modify-plan", Value::Object(modify_plan_body(fields)), ResponseKind::ModifyPlan),
            "migrateState" => ("migrate-state", Value::Object(fields), ResponseKind::MigrateState),
            "open" => ("open", Value::Object(fields), ResponseKind::Lease { optional: false }),
            // These two routes are optional, and receive the private data as their whole body.
            "renew" => ("renew", private_data, ResponseKind::Lease { optional: true }),
            "close" => ("close", private_data, ResponseKind::Done { optional: true }),
            "invoke" => ("invoke", Value::Object(fields), ResponseKind::Invoke),
            other => return Self { path: kebab_case(other), body: Value::Object(fields), kind: ResponseKind::Plain },
        };
        Self { path: path.to_owned(), body, kind }
    }

    /// Returns `true` if the response is a stream of progress lines.
    pub(super) fn is_streamed(&self) -> bool {
        self.kind == ResponseKind::Invoke
    }

    fn is_optional(&self) -> bool {
        matches!(
            self.kind,
            ResponseKind::ModifyPlan
                | ResponseKind::MigrateState
                | ResponseKind::Lease { optional: true }
                | ResponseKind::Done { optional: true }
        )
    }

    /// Converts a successful response. `body` is null if it was empty.
    pub(super) fn convert_result(&self, status: u16, body: Value) -> Value {
        match &self.kind {
            ResponseKind::Plain | ResponseKind::MigrateState => body,
            ResponseKind::DataSource => json!({ "result": body }),
            ResponseKind::Done { .. } | ResponseKind::Invoke => json!({ "done": true }),
            ResponseKind::Update { state, sensitive } if status == NO_CONTENT => {
                json!({ "state": state, "sensitiveState": sensitive })
            }
            ResponseKind::Update { .. } => body,
            ResponseKind::ModifyPlan => convert_prop_names(body),
            ResponseKind::Lease { .. } => rename_private_field(body),
        }
    }

    pub(super) fn convert_error(&self, status: u16, body: &str, secrets: &Secrets) -> RpcError {
        // A script may omit an optional route, which is equivalent to an unimplemented JSON-RPC method.
        if status == NOT_FOUND && self.is_optional() {
            let message = format!("route /{} not found", self.path);
            return RpcError { code: METHOD_NOT_FOUND, message, data: None, object: None };
        }

        // Take the message from the `error` field of a JSON body, falling back to the whole body.
        let json: Option<Value> = serde_json::from_str(body).ok();
        let error = json.as_ref().map(|json| json.get("error").unwrap_or(json));
        let mut message = match error {
            Some(Value::String(text)) => text.clone(),
            Some(Value::Null) => String::new(),
            Some(other) => other.to_string(),
            // Redact before truncating, because a secret that is cut in half would no longer match.
            None => secrets.mask(body).trim().chars().take(MAX_ERROR_BODY_CHARS).collect(),
        };
        if message.is_empty() {
            message = format!("/{} returned status {status}", self.path);
        }

        // A script responds with status 422 to refuse an in-place update.
        if status == UNPROCESSABLE && matches!(self.kind, ResponseKind::Update { .. }) {
            message.push_str(
                "\nThe resource cannot be updated in place. To plan a replacement, return `requiresReplacement: \
                 true` from \"/modify-plan\".",
            );
        }
        RpcError { code: status.into(), message, data: None, object: None }
    }
}

const NO_CONTENT: u16 = 204;
const NOT_FOUND: u16 = 404;
const UNPROCESSABLE: u16 = 422;
/// The maximum number of characters shown from a non-JSON error body.
const MAX_ERROR_BODY_CHARS: usize = 2000;

/// Builds the body of a `/modify-plan` request. A null ID (on create) becomes `""`, and other null fields are omitted.
fn modify_plan_body(mut fields: Map<String, Value>) -> Map<String, Value> {
    if let Some(id) = fields.get_mut("id")
        && id.is_null()
    {
        *id = Value::from("");
    }

    // `currentState` always accompanies `currentProps`, even if the state is null.
    let has_current_props = fields.get("currentProps").is_some_and(|props| !props.is_null());
    fields.retain(|name, value| !value.is_null() || (name == "currentState" && has_current_props));
    fields
}

/// Converts the `propName` of each diagnostic to the equivalent JSON-RPC `propPath`.
fn convert_prop_names(mut body: Value) -> Value {
    let Some(Value::Array(diagnostics)) = body.get_mut("diagnostics") else { return body };

    for diagnostic in diagnostics.iter_mut().filter_map(Value::as_object_mut) {
        if let Some(name @ Value::String(_)) = diagnostic.swap_remove("propName") {
            diagnostic.entry("propPath").or_insert_with(|| json!(["props", name]));
        }
    }
    body
}

fn rename_private_field(mut body: Value) -> Value {
    if let Some(fields) = body.as_object_mut()
        && let Some(private) = fields.swap_remove("private")
    {
        fields.entry("privateData").or_insert(private);
    }
    body
}

/// Converts a method name to kebab case, e.g., `modifyPlan` to `modify-plan`.
fn kebab_case(method: &str) -> String {
    let mut path = String::with_capacity(method.len() + 2);
    for character in method.chars() {
        if character.is_ascii_uppercase() {
            path.push('-');
        }
        path.push(character.to_ascii_lowercase());
    }
    path
}
