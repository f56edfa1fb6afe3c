//! Typed access to the fields of a script's response. Absent and null fields are equivalent.

use std::fmt;

use denobridge_core::cty::{Type, Value};
use serde::Deserialize;
use serde_json::{Map, Value as Json};
use thiserror::Error;

use super::values::{self, ValueError};
use denobridge_deno::object_id;

/// A response that violates the contract. The message never includes a value.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub(crate) enum InvalidResponse {
    #[error("expected an object, found {0}")]
    NotAnObject(JsonKind),
    /// A field has the wrong type.
    #[error("`{field}` must be {expected}, not {actual}")]
    FieldType {
        /// The field's path, in JavaScript syntax.
        field: String,
        expected: &'static str,
        actual: JsonKind,
    },
    #[error("`{field}` cannot be stored: {error}")]
    Value { field: &'static str, error: ValueError },
}

/// The type of a JSON value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JsonKind {
    Null,
    Boolean,
    Number,
    String,
    Array,
    Object,
}

impl JsonKind {
    pub(crate) fn from_json(json: &Json) -> Self {
        match json {
            Json::Null => Self::Null,
            Json::Bool(_) => Self::Boolean,
            Json::Number(_) => Self::Number,
            Json::String(_) => Self::String,
            Json::Array(_) => Self::Array,
            Json::Object(_) => Self::Object,
        }
    }
}

impl fmt::Display for JsonKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Null => "null",
            Self::Boolean => "a boolean",
            Self::Number => "a number",
            Self::String => "a string",
            Self::Array => "an array",
            Self::Object => "an object",
        })
    }
}

#[derive(Debug, Default)]
pub(crate) struct Response(Map<String, Json>);

/// Fields that the contract defines. Any other field may be a misplaced part of the state or result.
const CONTRACT_FIELDS: [&str; 13] = [
    "id",
    "props",
    "state",
    "sensitiveState",
    "result",
    "sensitiveResult",
    "renewAt",
    "privateData",
    "respelledValues",
    "exists",
    "done",
    "diagnostics",
    "jsonrpc",
];

impl Response {
    /// Parses a response. Null counts as an empty object.
    pub(crate) fn parse(json: Json) -> Result<Self, InvalidResponse> {
        match json {
            Json::Object(fields) => Ok(Self(fields)),
            Json::Null => Ok(Self(Map::new())),
            other => Err(InvalidResponse::NotAnObject(JsonKind::from_json(&other))),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns a field of any type, or `None` if it is absent or null.
    pub(crate) fn get(&self, field: &str) -> Option<&Json> {
        self.0.get(field).filter(|json| !json.is_null())
    }

    pub(crate) fn get_str(&self, field: &str) -> Result<Option<&str>, InvalidResponse> {
        let Some(json) = self.get(field) else { return Ok(None) };
        let text = json.as_str().ok_or_else(|| type_mismatch(field, "a string", json))?;
        Ok(Some(text))
    }

    /// Returns the object's ID. An empty string counts as absent.
    pub(crate) fn id(&self) -> Result<Option<String>, InvalidResponse> {
        let Some(json) = self.get("id") else { return Ok(None) };
        if json.as_str() == Some("") {
            return Ok(None);
        }

        let id = object_id::parse(json).ok_or_else(|| type_mismatch("id", "a string or a number", json))?;
        Ok(Some(id))
    }

    /// Returns a boolean field, or an error if the field has another type.
    pub(crate) fn get_bool(&self, field: &str) -> Result<Option<bool>, InvalidResponse> {
        let Some(json) = self.get(field) else { return Ok(None) };
        let value = json.as_bool().ok_or_else(|| type_mismatch(field, "a boolean", json))?;
        Ok(Some(value))
    }

    /// Returns the valid diagnostics, and an error for each malformed one.
    pub(crate) fn diagnostics(&self) -> (Vec<ScriptDiagnostic>, Vec<InvalidResponse>) {
        let Some(json) = self.get("diagnostics") else { return (Vec::new(), Vec::new()) };
        let Some(items) = json.as_array() else {
            return (Vec::new(), vec![type_mismatch("diagnostics", "an array", json)]);
        };

        let mut diagnostics = Vec::new();
        let mut errors = Vec::new();
        for (index, item) in items.iter().enumerate() {
            match ScriptDiagnostic::parse(index, item) {
                Ok(diagnostic) => diagnostics.push(diagnostic),
                Err(error) => errors.push(error),
            }
        }
        (diagnostics, errors)
    }

    pub(crate) fn has_diagnostic(&self, code: DiagnosticCode) -> bool {
        self.diagnostics().0.iter().any(|diagnostic| diagnostic.code == Some(code))
    }

    /// Moves misplaced outputs into `plain_field` and `sensitive_field`, where the contract expects them.
    ///
    /// This works around the Go provider's TypeScript library. When a result has diagnostics, that library does not
    /// split off `sensitive`, and omits the wrapping field for updates and data sources.
    pub(crate) fn normalize_legacy_fields(&mut self, plain_field: &str, sensitive_field: &str) {
        if self.get("diagnostics").is_none() {
            return;
        }

        // If the wrapping field is missing, every field that the contract does not define is an output.
        if !self.0.contains_key(plain_field) {
            let unwrapped: Vec<String> =
                self.0.keys().filter(|name| !CONTRACT_FIELDS.contains(&name.as_str())).cloned().collect();
            if !unwrapped.is_empty() {
                let fields = unwrapped.into_iter().filter_map(|name| self.0.remove_entry(&name)).collect();
                self.0.insert(plain_field.to_owned(), Json::Object(fields));
            }
        }

        // Move the nested `sensitive` object to its own top-level field.
        if self.get(sensitive_field).is_none()
            && let Some(Json::Object(fields)) = self.0.get_mut(plain_field)
            && let Some(sensitive) = fields.remove("sensitive")
        {
            self.0.insert(sensitive_field.to_owned(), sensitive);
        }
    }

    /// Converts a field to a value, keeping the types of `prior` where possible.
    pub(crate) fn get_value(&self, field: &'static str, prior: &Value) -> Result<Value, InvalidResponse> {
        let Some(json) = self.get(field) else { return Ok(Value::null(Type::Dynamic)) };
        let value = if prior.is_known() { values::reconcile(prior, json) } else { values::from_json(json) };
        value.map_err(|error| InvalidResponse::Value { field, error })
    }
}

pub(crate) fn type_mismatch(field: impl Into<String>, expected: &'static str, actual: &Json) -> InvalidResponse {
    InvalidResponse::FieldType { field: field.into(), expected, actual: JsonKind::from_json(actual) }
}

/// A diagnostic as a script reported it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ScriptDiagnostic {
    /// The reported severity. This may be any string, although the contract only defines `error` and `warning`.
    pub severity: String,
    pub summary: String,
    pub detail: String,
    /// The path of the affected value, as field names and indexes. Empty if the diagnostic concerns the whole object.
    pub prop_path: Vec<Json>,
    pub code: Option<DiagnosticCode>,
}

/// A diagnostic that the provider explains further, because only it knows the state and the resource's type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum DiagnosticCode {
    /// `create` has found its object, and has written nothing.
    AlreadyExists,
    /// The script has not run, because its process was denied a command.
    CommandDenied,
    /// An update may lose an unreadable value of an imported object.
    UnrecordedValue,
}

impl ScriptDiagnostic {
    fn parse(index: usize, json: &Json) -> Result<Self, InvalidResponse> {
        let Json::Object(fields) = json else {
            return Err(type_mismatch(format!("diagnostics[{index}]"), "an object", json));
        };

        let field_path = |name: &str| format!("diagnostics[{index}].{name}");
        let read_string = |name: &str| match fields.get(name) {
            None | Some(Json::Null) => Ok(String::new()),
            Some(Json::String(text)) => Ok(text.clone()),
            Some(other) => Err(type_mismatch(field_path(name), "a string", other)),
        };

        let prop_path = match fields.get("propPath") {
            None | Some(Json::Null) => Vec::new(),
            Some(Json::Array(steps)) => steps.clone(),
            Some(other) => return Err(type_mismatch(field_path("propPath"), "an array of strings", other)),
        };
        if let Some(invalid) = prop_path.iter().find(|step| !step.is_string() && !step.is_u64()) {
            return Err(type_mismatch(field_path("propPath[]"), "a string", invalid));
        }

        let mut summary = read_string("summary")?;
        let mut detail = read_string("detail")?;
        if summary.is_empty() {
            // Users see the summary first, so it must not be empty.
            summary = std::mem::take(&mut detail);
        }
        if summary.is_empty() {
            summary = "The script reported a diagnostic without a message".to_owned();
        }

        // Scripts may have codes of their own.
        let code = fields.get("code").and_then(|code| DiagnosticCode::deserialize(code).ok());
        Ok(Self { severity: read_string("severity")?, summary, detail, prop_path, code })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn parse_response(json: Json) -> Response {
        Response::parse(json).unwrap()
    }

    #[test]
    fn type_errors_name_the_field() {
        let message = |error: InvalidResponse| error.to_string();
        assert_eq!(message(Response::parse(json!([1])).unwrap_err()), "expected an object, found an array");
        let response = parse_response(json!({"id": 5, "exists": "no", "diagnostics": [{"summary": []}]}));
        assert_eq!(message(response.get_str("id").unwrap_err()), "`id` must be a string, not a number");
        assert_eq!(message(response.get_bool("exists").unwrap_err()), "`exists` must be a boolean, not a string");
        let error = response.diagnostics().1.remove(0);
        assert_eq!(message(error), "`diagnostics[0].summary` must be a string, not an array");
        let error = parse_response(json!({"diagnostics": {}})).diagnostics().1.remove(0);
        assert_eq!(message(error), "`diagnostics` must be an array, not an object");
        let error = parse_response(json!({"diagnostics": ["x"]})).diagnostics().1.remove(0);
        assert_eq!(message(error), "`diagnostics[0]` must be an object, not a string");
    }

    #[test]
    fn null_is_empty_response() {
        assert!(parse_response(Json::Null).is_empty());
        assert_eq!(parse_response(json!({"id": null})).get_str("id"), Ok(None));
    }

    #[test]
    fn splits_legacy_state_with_diagnostics() {
        let warning = json!([{"severity": "warning", "summary": "s"}]);
        let mut create =
            parse_response(json!({"id": "x", "state": {"a": 1, "sensitive": {"t": 2}}, "diagnostics": warning}));
        create.normalize_legacy_fields("state", "sensitiveState");
        assert_eq!(create.get("state"), Some(&json!({"a": 1})));
        assert_eq!(create.get("sensitiveState"), Some(&json!({"t": 2})));
        let mut update = parse_response(json!({"a": 1, "sensitive": {"t": 2}, "diagnostics": warning}));
        update.normalize_legacy_fields("state", "sensitiveState");
        assert_eq!(update.get("state"), Some(&json!({"a": 1})));
        assert_eq!(update.get("sensitiveState"), Some(&json!({"t": 2})));
    }

    #[test]
    fn wraps_legacy_result_with_diagnostics() {
        let warning = json!([{"severity": "warning", "summary": "s"}]);
        let mut bare = parse_response(json!({"a": 1, "sensitive": {"t": 2}, "diagnostics": warning}));
        bare.normalize_legacy_fields("result", "sensitiveResult");
        assert_eq!(bare.get("result"), Some(&json!({"a": 1})));
        assert_eq!(bare.get("sensitiveResult"), Some(&json!({"t": 2})));
        let mut open =
            parse_response(json!({"result": {"a": 1, "sensitive": 2}, "renewAt": 3, "diagnostics": warning}));
        open.normalize_legacy_fields("result", "sensitiveResult");
        assert_eq!(open.get("result"), Some(&json!({"a": 1})));
        assert_eq!(open.get("sensitiveResult"), Some(&json!(2)));
    }

    #[test]
    fn normalize_preserves_valid_responses() {
        let given = json!({"state": {"sensitive": 1}, "sensitiveState": {"t": 2}, "diagnostics": []});
        let mut response = parse_response(given.clone());
        response.normalize_legacy_fields("state", "sensitiveState");
        assert_eq!(Json::Object(response.0), given);
        let given = json!({"state": {"sensitive": 1}});
        let mut response = parse_response(given.clone());
        response.normalize_legacy_fields("state", "sensitiveState");
        assert_eq!(Json::Object(response.0), given);
    }
}
