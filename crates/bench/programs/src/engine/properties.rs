//! Builds Pulumi property maps from JSON.

use prost_types::value::Kind;
use prost_types::{ListValue, Struct};
use serde_json::{Value, json};

/// Converts a JSON object. Returns `None` for other values.
pub(crate) fn to_property_map(object: &Value) -> Option<Struct> {
    let fields = object.as_object()?.iter().map(|(name, value)| (name.clone(), to_property_value(value))).collect();
    Some(Struct { fields })
}

/// Wraps a value in Pulumi's signature for secrets.
pub(crate) fn wrap_secret(value: &str) -> Value {
    json!({ "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", "value": value })
}

fn to_property_value(value: &Value) -> prost_types::Value {
    let kind = match value {
        Value::Null => Some(Kind::NullValue(0)),
        Value::Bool(value) => Some(Kind::BoolValue(*value)),
        Value::Number(number) => number.as_f64().map(Kind::NumberValue),
        Value::String(string) => Some(Kind::StringValue(string.clone())),
        Value::Array(items) => {
            Some(Kind::ListValue(ListValue { values: items.iter().map(to_property_value).collect() }))
        }
        Value::Object(_) => to_property_map(value).map(Kind::StructValue),
    };
    prost_types::Value { kind }
}
