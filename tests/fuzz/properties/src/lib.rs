//! Properties that must hold for any input: decoders never panic, and decoded values round-trip.
//!
//! Each function takes one input and panics if a property is violated. The fuzz targets and the property tests share
//! these functions.
#![allow(clippy::unwrap_used, clippy::panic)] // A property that does not hold is a panic.

mod state;

use denobridge_core::cty::{
    Number, Type, Value, json as json_codec, msgpack as msgpack_codec, type_json as type_codec,
};
use denobridge_core::{DynamicValue, limits};

pub use state::raw_state;

/// The types to try if the input specifies none.
fn default_types() -> [Type; 4] {
    let object = Type::object([("name", Type::String), ("size", Type::Number), ("on", Type::Bool)]);
    [
        Type::Dynamic,
        Type::list(Type::map(Type::set(Type::Number))),
        Type::map(object.clone()),
        Type::tuple([object, Type::Dynamic, Type::String]),
    ]
}

/// Splits the input into candidate types and a value. The value may be preceded by a JSON type and a zero byte.
fn split_input(data: &[u8]) -> Vec<(Type, &[u8])> {
    let named = data.iter().position(|byte| *byte == 0).and_then(|end| {
        let ty = type_codec::decode(&data[..end]).ok()?;
        Some((ty, &data[end + 1..]))
    });
    match named {
        Some(named) => vec![named],
        None => default_types().into_iter().map(|ty| (ty, data)).collect(),
    }
}

/// Checks that a decoded MessagePack value matches its type and round-trips.
pub fn msgpack(data: &[u8]) {
    for (ty, bytes) in split_input(data) {
        let Ok(value) = msgpack_codec::decode(bytes, &ty) else { continue };
        let again = msgpack_codec::encode(&value, &ty).unwrap();
        assert_round_trip(&again, &value, &ty);
        assert_eq!(msgpack_codec::encode(&value, &ty).unwrap(), again, "as {ty}: the encoding is not canonical");
        if value.is_wholly_known() {
            assert_json_round_trip(&value, &ty);
        }
    }
}

/// Checks that a decoded JSON value is fully known and round-trips.
pub fn json(data: &[u8]) {
    for (ty, bytes) in split_input(data) {
        let Ok(value) = json_codec::decode(bytes, &ty) else { continue };
        assert!(value.is_wholly_known(), "JSON has no unknown values");
        assert_json_round_trip(&value, &ty);
        let wire = DynamicValue::from(value.clone()).to_msgpack(&ty).unwrap();
        assert_round_trip(&wire, &value, &ty);
    }
}

/// Checks a round trip. As in Terraform, a number that is exactly a double becomes that double's shortest decimal.
fn assert_round_trip(written: &[u8], value: &Value, ty: &Type) {
    let read = msgpack_codec::decode(written, ty).unwrap();
    assert!(read == *value || has_lossy_number(value), "as {ty}: {value:?} became {read:?}");
    let again = msgpack_codec::encode(&read, ty).unwrap();
    assert_eq!(msgpack_codec::decode(&again, ty).unwrap(), read, "as {ty}");
}

fn has_lossy_number(value: &Value) -> bool {
    let is_shorter =
        |number: &Number| number.to_wire_f64().and_then(Number::from_f64).is_some_and(|short| short != *number);
    value.as_number().is_some_and(is_shorter) || value.children().any(has_lossy_number)
}

fn assert_json_round_trip(value: &Value, ty: &Type) {
    // A number that needs many digits in full may be out of bounds when it is read again.
    let Ok(json) = json_codec::to_json(value, ty) else { return };
    assert_eq!(&json_codec::from_json(&json, ty).unwrap(), value, "as {ty}");
}

/// Checks that a decoded type round-trips.
pub fn type_json(data: &[u8]) {
    let Ok(ty) = type_codec::decode(data) else { return };
    assert_eq!(type_codec::decode(&type_codec::encode(&ty)).unwrap(), ty);
    assert!(data.len() <= limits::MAX_MESSAGE_BYTES);
}

/// Checks that handshake lines and reattach configurations either parse or fail with a short error.
pub fn handshake(data: &[u8]) {
    const MAX_ERROR_LEN: usize = 2_000;
    let Ok(text) = std::str::from_utf8(data) else { return };
    if let Err(refused) = denobridge_terraform::launch::check_handshake(text) {
        assert!(refused.chars().count() <= MAX_ERROR_LEN, "{} characters", refused.chars().count());
    }
    let _ = denobridge_terraform::launch::parse_reattach(text);
}
