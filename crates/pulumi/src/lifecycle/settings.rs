//! The keys and the encoding of a provider's settings.

use crate::property_value::{PropertyValue, json};

/// The provider input that lists the tokens of a script package's resources. The engine never displays it.
pub const RESOURCE_TYPES: &str = "__types";

/// Configuration keys that belong to the engine.
pub(super) const ENGINE_KEYS: [&str; 4] = ["version", "pluginDownloadURL", "pluginChecksums", "parameterization"];

/// Returns `true` if a configuration key is the engine's bookkeeping.
pub(super) fn is_engine_key(name: &str) -> bool {
    ENGINE_KEYS.contains(&name) || name.starts_with("__")
}

/// Returns the value that a setting encodes if it is a JSON string, or else the setting itself.
pub(super) fn decoded_setting(value: &PropertyValue) -> PropertyValue {
    match value {
        PropertyValue::String(text) => parse_json_setting(text).unwrap_or_else(|_| value.clone()),
        other => other.clone(),
    }
}

pub(super) fn parse_json_setting(text: &str) -> Result<PropertyValue, &'static str> {
    let value = denobridge_core::cty::json::parse(text.as_bytes()).map_err(|_| "expected valid JSON")?;
    json::decode_value(value).map_err(|_| "the JSON contains an invalid Pulumi property value")
}
