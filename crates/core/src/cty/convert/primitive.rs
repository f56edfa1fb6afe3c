//! Conversions between strings, numbers and bools.

use crate::cty::error::TraversalError;
use crate::cty::{Number, NumberError, Type, Value, ValueKind};

/// Converts a known primitive value to another primitive type.
pub(super) fn convert(value: &Value, target: &Type) -> Result<Value, TraversalError> {
    match (value.kind(), target) {
        (ValueKind::Number(number), Type::String) => Ok(Value::string(number.to_string())),
        (ValueKind::Bool(value), Type::String) => Ok(Value::string(if *value { "true" } else { "false" })),
        (ValueKind::String(text), Type::Number) => {
            let number: Result<Number, NumberError> = text.parse();
            number.map(Value::number).map_err(|error| TraversalError::new(error.to_string()))
        }
        (ValueKind::String(text), Type::Bool) => parse_bool(text).map(Value::bool).map_err(TraversalError::new),
        _ => Ok(value.clone()),
    }
}

/// Parses `true`, `1`, `false` or `0`. The error suggests lowercase for spellings such as `True`.
pub(in crate::cty) fn parse_bool(text: &str) -> Result<bool, String> {
    match text {
        "true" | "1" => return Ok(true),
        "false" | "0" => return Ok(false),
        _ => {}
    }

    let lowercase = text.to_lowercase();
    Err(match lowercase.as_str() {
        "true" | "false" => format!("a bool is required; to convert from string, use lowercase \"{lowercase}\""),
        _ => "a bool is required".to_owned(),
    })
}
