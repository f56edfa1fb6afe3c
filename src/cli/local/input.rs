//! JSON from the command line.

use std::path::Path;

use denobridge_core::cty::{self, Value};
use denobridge_core::syntax_hints::json_message;
use denobridge_process::user_file;
pub(crate) use denobridge_script_provider::package::attribute_names::object_fields;
use serde_json::Value as Json;

/// Parses JSON. `origin` names the flag or file in errors.
pub(crate) fn parse_json(origin: &str, text: &str) -> Result<Json, String> {
    serde_json::from_str(text).map_err(|error| format!("{origin}: invalid JSON: {}", json_message(text, &error)))
}

/// Parses a JSON object.
pub(crate) fn parse_object(origin: &str, text: &str) -> Result<Json, String> {
    match parse_json(origin, text)? {
        json @ Json::Object(_) => Ok(json),
        _ => Err(format!("{origin}: a JSON object is required, such as {{\"name\": \"value\"}}")),
    }
}

/// Reads `--props` or `--props-file`.
pub(crate) fn read_props(text: Option<&str>, file: Option<&Path>) -> Result<Option<Json>, String> {
    let Some(path) = file else { return text.map(|text| parse_object("--props", text)).transpose() };

    let text = user_file::read_json(path)
        .map_err(|error| format!("failed to read --props-file {}: {error}", path.display()))?;
    parse_object(&path.display().to_string(), &text).map(Some)
}

/// Converts JSON to a value of its implied type. The host converts that to the schema's type.
pub(crate) fn to_value(json: &Json) -> Result<Value, String> {
    let ty = cty::json::implied_type(json);
    cty::json::from_json(json, &ty).map_err(|error| format!("invalid arguments: {error}"))
}
