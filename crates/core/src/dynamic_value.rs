//! Encoded or decoded values in `Provider` requests and responses.

use std::sync::Arc;

use bytes::Bytes;

use crate::cty::{self, Type, Value};

/// A value whose type the receiver knows from the schema. In-process calls pass it without encoding.
#[derive(Clone, Default, PartialEq)]
pub enum DynamicValue {
    /// Nothing was sent, which means null.
    #[default]
    Absent,
    /// MessagePack, as Terraform sends values.
    MessagePack(Bytes),
    /// JSON, as Terraform may send values.
    Json(Bytes),
    /// A canonical value: text in NFC, sets in order, all attributes present.
    Value(Value),
}

impl DynamicValue {
    /// Decodes a value of type `ty`.
    ///
    /// # Errors
    /// Fails if the input is invalid for `ty` or exceeds [`crate::limits`].
    pub fn decode(&self, ty: &Type) -> Result<Value, cty::msgpack::DecodeError> {
        match self {
            Self::Absent => Ok(null_value(ty)),
            Self::MessagePack(bytes) | Self::Json(bytes) if bytes.is_empty() => Ok(null_value(ty)),
            Self::MessagePack(bytes) => cty::msgpack::decode(bytes, ty),
            Self::Json(bytes) => cty::json::decode(bytes, ty).map_err(Into::into),
            Self::Value(value) => Ok(value.clone()),
        }
    }

    /// Decodes the valid attributes of an object that [`decode`](Self::decode) rejects. This recovers the ID of a
    /// created object from an otherwise invalid response.
    #[must_use]
    pub fn decode_valid_attributes(&self, ty: &Type) -> Vec<(Arc<str>, Value)> {
        let Type::Object(object) = ty else { return Vec::new() };

        match self {
            Self::Absent => Vec::new(),
            Self::MessagePack(bytes) => cty::msgpack::decode_valid_attributes(bytes, object),
            Self::Json(bytes) => {
                let json = cty::json::parse(cty::utf8::decode_lossy(bytes).as_bytes()).unwrap_or_default();
                object
                    .attributes
                    .iter()
                    .filter_map(|(name, ty)| {
                        let field = json.get(&**name)?;
                        let value = cty::json::from_json(field, ty).ok()?;
                        Some((Arc::clone(name), value))
                    })
                    .collect()
            }
            Self::Value(value) => value.as_entries().cloned().into_iter().flatten().collect(),
        }
    }

    /// Encodes the value as MessagePack of type `ty`, as Terraform expects in responses. Marks are dropped.
    ///
    /// # Errors
    /// Fails if the value does not conform to the type.
    pub fn to_msgpack(&self, ty: &Type) -> Result<Bytes, cty::msgpack::EncodeError> {
        match self {
            Self::MessagePack(bytes) if !bytes.is_empty() => Ok(bytes.clone()),
            Self::Value(value) => cty::msgpack::encode(value, ty),
            Self::Absent | Self::MessagePack(_) => cty::msgpack::encode(&Value::null(Type::Dynamic), ty),
            Self::Json(_) => {
                let value = self.decode(ty).map_err(cty::msgpack::EncodeError::from_decode)?;
                cty::msgpack::encode(&value, ty)
            }
        }
    }

    /// Returns `true` if the value is recognizably null without decoding.
    #[must_use]
    pub fn is_null(&self) -> bool {
        const MSGPACK_NIL: u8 = 0xc0;

        match self {
            Self::Absent => true,
            Self::MessagePack(bytes) => bytes.is_empty() || bytes[..] == [MSGPACK_NIL],
            Self::Json(bytes) => bytes.is_empty() || bytes.trim_ascii() == b"null",
            Self::Value(value) => value.is_null(),
        }
    }
}

/// Returns the value of an absent field.
fn null_value(ty: &Type) -> Value {
    Value::null(ty.to_value_type().into_owned())
}

impl From<Value> for DynamicValue {
    fn from(value: Value) -> Self {
        Self::Value(value)
    }
}

impl std::fmt::Debug for DynamicValue {
    /// Formats the value without its content, which may include unmarked secrets. Encoded values show their size.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Absent => f.write_str("Absent"),
            Self::MessagePack(bytes) => write!(f, "MessagePack({} bytes)", bytes.len()),
            Self::Json(bytes) => write!(f, "Json({} bytes)", bytes.len()),
            Self::Value(_) => f.write_str("Value(…)"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_encodings_are_null() {
        for nothing in [
            DynamicValue::Absent,
            DynamicValue::MessagePack(Bytes::new()),
            DynamicValue::Json(Bytes::new()),
            DynamicValue::MessagePack(Bytes::from_static(b"\xc0")),
            DynamicValue::Json(Bytes::from_static(b" null\n")),
            DynamicValue::Value(Value::null(Type::String)),
        ] {
            assert!(nothing.is_null(), "{nothing:?}");
            assert_eq!(nothing.decode(&Type::String).unwrap(), Value::null(Type::String), "{nothing:?}");
            assert_eq!(nothing.to_msgpack(&Type::String).unwrap(), Bytes::from_static(b"\xc0"), "{nothing:?}");
        }
        assert_eq!(DynamicValue::Absent.to_msgpack(&Type::Dynamic).unwrap(), Bytes::from_static(b"\xc0"));
    }

    #[test]
    fn decodes_all_formats_and_encodes_msgpack() {
        let ty = Type::list(Type::Number);
        let value = Value::list(Type::Number, [Value::number(1), Value::number(2)]);
        for given in [
            DynamicValue::MessagePack(Bytes::from_static(b"\x92\x01\x02")),
            DynamicValue::Json(Bytes::from_static(b"[1,\"2\"]")),
            DynamicValue::from(value.clone()),
        ] {
            assert!(!given.is_null());
            assert_eq!(given.decode(&ty).unwrap(), value, "{given:?}");
            assert_eq!(given.to_msgpack(&ty).unwrap(), Bytes::from_static(b"\x92\x01\x02"), "{given:?}");
        }
        let invalid = DynamicValue::Json(Bytes::from_static(b"[true]"));
        assert_eq!(invalid.decode(&ty).unwrap_err().to_string(), "[0]: a number is required");
        assert_eq!(invalid.to_msgpack(&ty).unwrap_err().to_string(), "[0]: a number is required");
    }

    #[test]
    fn debug_output_hides_values() {
        let secret = DynamicValue::Json(Bytes::from_static(b"\"hunter2\""));
        assert_eq!(format!("{secret:?}"), "Json(9 bytes)");
        assert_eq!(format!("{:?}", DynamicValue::from(Value::string("hunter2"))), "Value(…)");
    }
}
