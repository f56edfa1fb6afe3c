//! Encodes and decodes values. Marks are not transmitted.

use denobridge_core::cty::Type;
use denobridge_core::{Diagnostic, Diagnostics, DynamicValue};

use crate::proto::tfplugin6 as pb;

/// Wraps a value without decoding it. Prefers MessagePack if the host sends both encodings.
pub(super) fn from_wire(value: Option<pb::DynamicValue>) -> DynamicValue {
    match value {
        Some(value) if !value.msgpack.is_empty() => DynamicValue::MessagePack(value.msgpack),
        Some(value) if !value.json.is_empty() => DynamicValue::Json(value.json),
        _ => DynamicValue::Absent,
    }
}

/// Encodes `value` as MessagePack of type `ty`. If the value does not match the type, returns `None` and adds an error
/// diagnostic that refers to the value as `label`.
pub(super) fn to_wire(
    value: &DynamicValue,
    ty: &Type,
    label: &str,
    diagnostics: &mut Diagnostics,
) -> Option<pb::DynamicValue> {
    match value.to_msgpack(ty) {
        Ok(msgpack) => Some(pb::DynamicValue { msgpack, json: Default::default() }),
        Err(error) => {
            let detail = format!(
                "The provider's {label} does not match its schema: {error}. This is a bug in the provider; please \
                 report it to its developers."
            );
            diagnostics.push(Diagnostic::error("Provider returned an invalid value", detail).at(error.path));
            None
        }
    }
}

/// Wraps a resource identity, if present, without decoding it.
pub(super) fn identity_from_wire(identity: Option<pb::ResourceIdentityData>) -> Option<DynamicValue> {
    Some(from_wire(identity?.identity_data))
}

/// Encodes an identity as `ty`. Returns `None` if the resource has no identity schema.
pub(super) fn identity_to_wire(
    identity: Option<&DynamicValue>,
    ty: Option<&Type>,
    diagnostics: &mut Diagnostics,
) -> Option<pb::ResourceIdentityData> {
    let identity_data = to_wire(identity?, ty?, "resource identity", diagnostics)?;
    Some(pb::ResourceIdentityData { identity_data: Some(identity_data) })
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use denobridge_core::cty::Value;

    use super::*;

    #[test]
    fn decodes_msgpack_json_and_empty_values() {
        let msgpack = Bytes::from_static(b"\xa1a");
        let json = Bytes::from_static(b"\"a\"");
        let wire = |msgpack: &Bytes, json: &Bytes| {
            from_wire(Some(pb::DynamicValue { msgpack: msgpack.clone(), json: json.clone() }))
        };
        assert_eq!(wire(&msgpack, &json), DynamicValue::MessagePack(msgpack.clone()));
        assert_eq!(wire(&Bytes::new(), &json), DynamicValue::Json(json.clone()));
        assert_eq!(wire(&Bytes::new(), &Bytes::new()), DynamicValue::Absent);
        assert_eq!(from_wire(None), DynamicValue::Absent);
    }

    #[test]
    fn rejects_mismatched_value_type() {
        let mut diagnostics = Diagnostics::new();
        let sent = to_wire(&Value::string("s3cret").into(), &Type::Bool, "planned state", &mut diagnostics);
        assert_eq!(sent, None);
        let error = diagnostics.errors().next().unwrap();
        assert!(error.detail.starts_with("The provider's planned state does not match its schema: "), "{error:?}");
        assert!(!error.detail.contains("s3cret"), "{error:?}");
    }
}
