//! Parses an import ID: JSON that identifies an object and the script that manages it.
//!
//! `{"id": …, "path": …, "props"?: {…}, "config_file"?: …, "transport"?: …, "permissions"?: {"all"?, "allow"?, "deny"?}}`.
//! As in Go's decoder, field names are case-insensitive and unknown fields are ignored, here with a warning.

use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};
use serde_json::{Map, Value as Json};

use crate::client::response::JsonKind;
use crate::client::values;
use denobridge_deno::object_id;

const EXAMPLE_ID: &str = r#"{"id": "the-object", "path": "./script.ts", "permissions": {"allow": ["read"]}}"#;

#[derive(Debug)]
pub(super) struct ImportId {
    /// The attributes that the ID sets. All others are null.
    pub attributes: Vec<(&'static str, Value)>,
    /// Warnings about unknown fields.
    pub warnings: Diagnostics,
}

pub(super) fn parse(text: &str) -> Result<ImportId, Diagnostic> {
    parse_json(text).map_err(|reason| {
        let hint = format!("use a JSON object such as\n  {EXAMPLE_ID}");
        Diagnostic::error("Invalid Import ID Format", Hinted::new(reason).or_hint(hint).spaced())
    })
}

fn parse_json(text: &str) -> Result<ImportId, String> {
    let json = serde_json::from_str(text).map_err(|error| format!("The import ID is not valid JSON: {error}."))?;
    let fields = object_fields("The import ID", json)?;

    let id = match fields.get("id").and_then(object_id::parse) {
        Some(id) => id,
        None => required_field(&fields, "id", "the ID of the object")?,
    };
    let path = required_field(&fields, "path", "the script that manages the object")?;

    let mut attributes = vec![("id", Value::string(id)), ("path", Value::string(path))];
    for name in ["config_file", "transport"] {
        if let Some(text) = string_field(&fields, name)? {
            attributes.push((name, Value::string(text)));
        }
    }

    match fields.get("props") {
        None | Some(Json::Null) => {}
        Some(props @ Json::Object(_)) => {
            let props = values::from_json(props).map_err(|error| format!("Invalid \"props\": {error}."))?;
            attributes.push(("props", props));
        }
        Some(other) => return Err(type_error("props", "an object", other)),
    }

    if let Some(permissions) = fields.get("permissions")
        && !permissions.is_null()
    {
        attributes.push(("permissions", parse_permissions(permissions.clone())?));
    }

    let warnings = fields.keys().filter_map(|name| unknown_field_warning(name)).collect();
    Ok(ImportId { attributes, warnings })
}

/// Returns a warning if `name` is not a field of the import ID.
///
/// Without this warning, a typo such as "permission" would only surface later as a permission error.
fn unknown_field_warning(name: &str) -> Option<Diagnostic> {
    const KNOWN_FIELDS: [&str; 6] = ["id", "path", "props", "config_file", "transport", "permissions"];
    if KNOWN_FIELDS.contains(&name) {
        return None;
    }

    let valid_fields = KNOWN_FIELDS.join("\", \"");
    let detail = format!("Ignoring unknown field \"{name}\" in the import ID. Valid fields are \"{valid_fields}\".");
    Some(Diagnostic::warning("Unknown field in import ID", detail))
}

/// Returns the fields of an object, with lowercase names.
fn object_fields(subject: &str, json: Json) -> Result<Map<String, Json>, String> {
    match json {
        Json::Object(fields) => {
            Ok(fields.into_iter().map(|(name, value)| (name.to_ascii_lowercase(), value)).collect())
        }
        other => Err(format!("{subject} must be an object, not {}.", JsonKind::from_json(&other))),
    }
}

fn required_field(fields: &Map<String, Json>, name: &str, meaning: &str) -> Result<String, String> {
    string_field(fields, name)?
        .filter(|text| !text.is_empty())
        .ok_or_else(|| format!("Missing required field \"{name}\" ({meaning})."))
}

fn string_field(fields: &Map<String, Json>, name: &str) -> Result<Option<String>, String> {
    match fields.get(name) {
        None | Some(Json::Null) => Ok(None),
        Some(Json::String(text)) => Ok(Some(text.clone())),
        Some(other) => Err(type_error(name, "a string", other)),
    }
}

/// Parses the `permissions` field. Omitted lists stay null, so a configuration that also omits them plans no change.
fn parse_permissions(json: Json) -> Result<Value, String> {
    let fields = object_fields("\"permissions\"", json)?;
    let all = match fields.get("all") {
        None | Some(Json::Null) => Value::null(Type::Bool),
        Some(Json::Bool(all)) => Value::bool(*all),
        Some(other) => return Err(type_error("permissions.all", "a boolean", other)),
    };
    let allow = parse_permission_list(&fields, "allow")?;
    let deny = parse_permission_list(&fields, "deny")?;

    Ok(Value::object([("all", all), ("allow", allow), ("deny", deny)]))
}

fn parse_permission_list(fields: &Map<String, Json>, name: &str) -> Result<Value, String> {
    let items = match fields.get(name) {
        None | Some(Json::Null) => return Ok(Value::null(Type::list(Type::String))),
        Some(Json::Array(items)) => items,
        Some(other) => return Err(type_error(&format!("permissions.{name}"), "an array of strings", other)),
    };

    let mut entries = Vec::new();
    for item in items {
        let Json::String(entry) = item else {
            return Err(type_error(&format!("permissions.{name}[]"), "a string", item));
        };
        entries.push(Value::string(entry));
    }
    Ok(Value::list(Type::String, entries))
}

fn type_error(name: &str, expected: &str, actual: &Json) -> String {
    format!("\"{name}\" must be {expected}, not {}.", JsonKind::from_json(actual))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_error(text: &str) -> String {
        parse(text).unwrap_err().detail.lines().next().unwrap().to_owned()
    }

    #[test]
    fn parses_only_specified_fields() {
        let strings = |items: &[&str]| Value::list(Type::String, items.iter().map(Value::string).collect::<Vec<_>>());
        let text = r#"{"ID":"x","Path":"./a.ts","props":{"a":1},"config_file":"/dev/null","transport":"http","more":1,
                       "permissions":{"ALL":true,"allow":["read"]}}"#;
        let permissions = Value::object([
            ("all", Value::bool(true)),
            ("allow", strings(&["read"])),
            ("deny", Value::null(Type::list(Type::String))),
        ]);
        let given = parse(text).unwrap();
        assert_eq!(
            given.attributes,
            [
                ("id", Value::string("x")),
                ("path", Value::string("./a.ts")),
                ("config_file", Value::string("/dev/null")),
                ("transport", Value::string("http")),
                ("props", Value::object([("a", Value::number(1))])),
                ("permissions", permissions),
            ]
        );
        let [warning] = given.warnings.iter().collect::<Vec<_>>()[..] else { panic!("{:?}", given.warnings) };
        assert!(warning.detail.starts_with("Ignoring unknown field \"more\""), "{}", warning.detail);
        let least = parse(r#"{"id":"x","path":"a.ts"}"#).unwrap();
        assert_eq!((least.attributes.len(), least.warnings.is_empty()), (2, true));
    }

    #[test]
    fn reports_missing_and_invalid_fields() {
        assert_eq!(parse_error("record.json"), "The import ID is not valid JSON: expected value at line 1 column 1.");
        assert_eq!(parse_error("[]"), "The import ID must be an object, not an array.");
        assert_eq!(parse_error(r#"{"path":"a.ts"}"#), "Missing required field \"id\" (the ID of the object).");
        assert_eq!(
            parse_error(r#"{"id":"x","path":""}"#),
            "Missing required field \"path\" (the script that manages the object)."
        );
        assert_eq!(parse_error(r#"{"id":true,"path":"a"}"#), "\"id\" must be a string, not a boolean.");
        assert_eq!(parse_json(r#"{"id":7,"path":"a"}"#).unwrap().attributes[0], ("id", Value::string("7")));
        assert_eq!(parse_error(r#"{"id":"x","path":"a","props":[]}"#), "\"props\" must be an object, not an array.");
        let permissions = r#"{"id":"x","path":"a","permissions":{"allow":"read"}}"#;
        assert_eq!(parse_error(permissions), "\"permissions.allow\" must be an array of strings, not a string.");
    }
}
