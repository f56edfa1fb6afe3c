//! Encodes property values as JSON, in the format of `pulumi stack export --show-secrets`.
//!
//! The format has the signatures of [`wire`], except that a secret holds its value as JSON in the string `plaintext`.

use prost_types::value::Kind;
use prost_types::{ListValue, Value as WireValue};
use serde_json::{Map, Value as Json};

use super::wire::{self, SIGNATURE_KEY, WireError, signature};
use super::{PropertyMap, PropertyValue};
use crate::proto::Struct;

const PLAINTEXT: &str = "plaintext";

/// Reads an object. A secret may also have its value in the field `value`, as in provider configuration.
///
/// # Errors
/// A special object is invalid, or a secret is still encrypted.
pub fn decode(properties: &Map<String, Json>) -> Result<PropertyMap, WireError> {
    let fields = properties.iter().map(|(name, value)| (name.clone(), to_wire(value))).collect();
    wire::decode(Some(Struct { fields }))
}

/// Writes an object, with its secrets in plaintext.
#[must_use]
pub fn encode(properties: &PropertyMap) -> Map<String, Json> {
    wire::encode(properties).fields.into_iter().map(|(name, value)| (name, from_wire(value))).collect()
}

/// Reads one value, like [`decode`].
///
/// # Errors
/// See [`decode`].
pub fn decode_value(value: Json) -> Result<PropertyValue, WireError> {
    let object = Map::from_iter([("value".to_owned(), value)]);
    let properties = decode(&object)?;
    Ok(properties.into_values().next().unwrap_or_default())
}

/// Writes one value, like [`encode`].
#[must_use]
pub fn encode_value(value: &PropertyValue) -> Json {
    from_wire(wire::encode_value(value))
}

/// Returns `true` if an object stands for a secret.
#[must_use]
pub fn is_secret(object: &Map<String, Json>) -> bool {
    object.get(SIGNATURE_KEY).is_some_and(|value| value == signature::SECRET)
}

fn to_wire(json: &Json) -> WireValue {
    let kind = match json {
        Json::Null => Kind::NullValue(0),
        Json::Bool(value) => Kind::BoolValue(*value),
        Json::Number(number) => match number.as_f64() {
            Some(double) => Kind::NumberValue(double),
            None => Kind::StringValue(number.to_string()),
        },
        Json::String(text) => Kind::StringValue(text.clone()),
        Json::Array(items) => Kind::ListValue(ListValue { values: items.iter().map(to_wire).collect() }),
        Json::Object(entries) => {
            let fields = entries.iter().map(|(name, value)| (name.clone(), to_wire(value))).collect();
            let mut object = prost_types::Struct { fields };

            // An exported secret holds JSON text in `plaintext`, whereas the wire format expects it parsed in `value`.
            if let Some(Json::String(plaintext)) = entries.get(PLAINTEXT)
                && is_secret(entries)
                && let Ok(secret) = serde_json::from_str(plaintext)
            {
                object.fields.insert("value".to_owned(), to_wire(&secret));
            }
            Kind::StructValue(object)
        }
    };

    WireValue { kind: Some(kind) }
}

fn from_wire(value: WireValue) -> Json {
    match value.kind {
        None | Some(Kind::NullValue(_)) => Json::Null,
        Some(Kind::BoolValue(value)) => value.into(),
        // Unlike `Json::from`, this writes integers without a fraction.
        Some(Kind::NumberValue(number)) => number.to_string().parse().map_or(Json::Null, Json::Number),
        Some(Kind::StringValue(text)) => text.into(),
        Some(Kind::ListValue(list)) => list.values.into_iter().map(from_wire).collect(),
        Some(Kind::StructValue(object)) => {
            let mut entries: Map<_, _> =
                object.fields.into_iter().map(|(name, value)| (name, from_wire(value))).collect();
            if is_secret(&entries)
                && let Some(value) = entries.get_mut("value").map(Json::take)
            {
                entries.retain(|name, _| name != "value");
                entries.insert(PLAINTEXT.to_owned(), value.to_string().into());
            }
            Json::Object(entries)
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn round_trips_secrets_and_rejects_ciphertext() {
        let secret = |value: Json| json!({SIGNATURE_KEY: signature::SECRET, PLAINTEXT: value.to_string()});
        let exported = json!({"a": secret(json!({"b": [1, 0.5, secret(json!("c"))]})), PLAINTEXT: "true"});
        let decoded = decode(exported.as_object().unwrap()).unwrap();
        assert!(decoded["a"].is_secret() && decoded["a"].plain().contains_secret());
        assert_eq!(Json::Object(encode(&decoded)), exported);

        let encrypted = json!({"a": {SIGNATURE_KEY: signature::SECRET, "ciphertext": "v1:abc"}});
        assert!(decode(encrypted.as_object().unwrap()).is_err());
    }
}
