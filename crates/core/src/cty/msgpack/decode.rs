//! Decodes values from MessagePack.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::reader::{RawNumber, Reader};
use super::refinement;
use crate::cty::error::{TraversalError, depth_limit_error};
use crate::cty::value::normalize;
use crate::cty::{Number, NumberError, ObjectType, PathStep, Type, Value, ValueKind, canonical, type_json, utf8};
use crate::limits::MAX_DEPTH;

pub(super) fn decode(bytes: &[u8], ty: &Type) -> Result<Value, TraversalError> {
    let ty = ty.to_value_type();
    let mut reader = Reader::new(bytes);
    let value = read_value(&mut reader, &ty, MAX_DEPTH)?;

    if !reader.is_at_end() {
        return Err(TraversalError::new("unexpected trailing data after the value"));
    }
    Ok(value)
}

/// Decodes the attributes of an object one by one. Skips invalid ones, and stops where the data is malformed.
pub(crate) fn decode_valid_attributes(bytes: &[u8], object: &ObjectType) -> Vec<(Arc<str>, Value)> {
    let mut reader = Reader::new(bytes);
    let length = reader.read_map_len("an object is required").unwrap_or(0);

    let mut valid = Vec::new();
    for _ in 0..length {
        let Ok(name) = reader.read_bytes("an attribute name is required") else { break };

        // Decode from a copy of the reader, because a failed read stops in the middle of the value.
        if let Some((name, ty)) = object.attributes.get_key_value(&*utf8::decode_lossy(name))
            && let Ok(value) = read_value(&mut reader.clone(), &ty.to_value_type(), MAX_DEPTH - 1)
        {
            valid.push((Arc::clone(name), value));
        }

        if reader.skip().is_err() {
            break;
        }
    }

    valid
}

/// Reads one value that nests at most `depth` levels.
fn read_value(reader: &mut Reader<'_>, ty: &Type, depth: usize) -> Result<Value, TraversalError> {
    // Unknown values are encoded as MessagePack extensions.
    if let Some(extension) = reader.read_extension()? {
        return refinement::decode(&extension, ty);
    }
    if reader.eat_nil() {
        return Ok(Value::null(ty.clone()));
    }

    match ty {
        Type::Bool => return reader.read_bool().map(Value::bool),
        Type::Number => return read_number(reader).map(Value::number),
        Type::String => return reader.read_bytes("a string is required").map(utf8::decode_lossy).map(Value::string),
        _ => {}
    }

    // The remaining types contain other values, so they count toward the depth limit.
    let depth = depth.checked_sub(1).ok_or_else(depth_limit_error)?;
    match ty {
        Type::List(element) => {
            let items = read_elements(reader, element, "a list is required", depth)?;
            Ok(canonical::build_list(element, items))
        }
        Type::Set(element) => {
            let items = read_elements(reader, element, "a set is required", depth)?;
            Ok(canonical::build_set(element, items))
        }
        Type::Map(element) => read_map(reader, element, depth),
        Type::Object(object) => read_attributes(reader, object, depth),
        Type::Tuple(types) => read_tuple(reader, types, depth),
        // Only `Dynamic` reaches this arm, because the primitives returned above.
        Type::Dynamic | Type::Bool | Type::Number | Type::String => read_dynamic(reader, depth),
    }
}

/// Reads a number. Accepts every numeric encoding, because encoders differ.
pub(super) fn read_number(reader: &mut Reader<'_>) -> Result<Number, TraversalError> {
    match reader.read_number()? {
        RawNumber::Signed(value) => Ok(Number::from(value)),
        RawNumber::Unsigned(value) => Ok(Number::from(value)),
        RawNumber::Double(value) => Number::from_f64(value)
            .ok_or_else(|| TraversalError::new("a finite number is required, not infinity or NaN")),
        RawNumber::Text(text) => text.parse().map_err(|error: NumberError| TraversalError::new(error.to_string())),
    }
}

fn read_elements(
    reader: &mut Reader<'_>,
    element: &Type,
    required: &'static str,
    depth: usize,
) -> Result<Vec<Value>, TraversalError> {
    let length = reader.read_array_len(required)?;

    let mut items = Vec::with_capacity(length);
    for index in 0..length {
        items.push(read_value(reader, element, depth).map_err(|failure| failure.at_index(index))?);
    }
    Ok(items)
}

fn read_tuple(reader: &mut Reader<'_>, types: &[Type], depth: usize) -> Result<Value, TraversalError> {
    let length = reader.read_array_len("a tuple is required")?;
    if length != types.len() {
        return Err(TraversalError::new(format!("a tuple of length {} is required", types.len())));
    }

    let mut items = Vec::with_capacity(length);
    for (index, ty) in types.iter().enumerate() {
        items.push(read_value(reader, ty, depth).map_err(|failure| failure.at_index(index))?);
    }
    Ok(Value::tuple(items))
}

fn read_map(reader: &mut Reader<'_>, element: &Type, depth: usize) -> Result<Value, TraversalError> {
    let length = reader.read_map_len("a map is required")?;

    let mut entries = Vec::with_capacity(length);
    for _ in 0..length {
        let key_bytes = reader.read_bytes("the keys of a map must be strings")?;
        let key = normalize(&utf8::decode_lossy(key_bytes));
        match read_value(reader, element, depth) {
            Ok(value) => entries.push((key, value)),
            Err(failure) => return Err(failure.with_parent(PathStep::Key(key))),
        }
    }

    Ok(canonical::build_map(element, entries))
}

fn read_attributes(reader: &mut Reader<'_>, object: &ObjectType, depth: usize) -> Result<Value, TraversalError> {
    let length = reader.read_map_len("an object is required")?;

    let mut attributes = Vec::with_capacity(length);
    for _ in 0..length {
        let key = &*utf8::decode_lossy(reader.read_bytes("the attribute names of an object must be strings")?);
        // Attribute names are in Unicode NFC. Normalizing allocates, so try the key as written first.
        let exact = object.attributes.get_key_value(key);
        let Some((name, ty)) = exact.or_else(|| object.attributes.get_key_value(&*normalize(key))) else {
            return Err(TraversalError::new(format!("unsupported attribute {key:?}")));
        };

        match read_value(reader, ty, depth) {
            Ok(value) => attributes.push((Arc::clone(name), value)),
            Err(error) => return Err(error.with_parent(PathStep::Attribute(Arc::clone(name)))),
        }
    }

    // Every attribute must be present. Count after collecting, so that a repeated key cannot hide a missing one.
    let attributes: BTreeMap<Arc<str>, Value> = attributes.into_iter().collect();
    if attributes.len() < object.attributes.len() {
        let message = canonical::missing_attributes_message(object, |name| attributes.contains_key(name));
        return Err(TraversalError::new(message));
    }

    Ok(ValueKind::Object(Arc::new(attributes)).into())
}

/// Reads a dynamic value: an array of its JSON-encoded type and the value.
fn read_dynamic(reader: &mut Reader<'_>, depth: usize) -> Result<Value, TraversalError> {
    const INVALID_DYNAMIC_MESSAGE: &str = "invalid dynamic value: expected a [type, value] pair";

    if reader.read_array_len(INVALID_DYNAMIC_MESSAGE)? != 2 {
        return Err(TraversalError::new(INVALID_DYNAMIC_MESSAGE));
    }

    let type_bytes = reader.read_bytes(INVALID_DYNAMIC_MESSAGE)?;
    let ty = type_json::decode_with_depth(type_bytes, depth).map_err(|error| TraversalError::new(error.to_string()))?;
    read_value(reader, &ty.to_value_type(), depth)
}
