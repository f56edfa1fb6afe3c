//! Encodes values as MessagePack.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::refinement;
use super::writer::Writer;
use crate::cty::conformance::{attribute_mismatch, type_mismatch};
use crate::cty::error::{TraversalError, depth_limit_error};
use crate::cty::{Number, ObjectType, PathStep, Type, Value, ValueKind, type_json};
use crate::limits::MAX_DEPTH;

pub(super) fn encode(value: &Value, ty: &Type) -> Result<Vec<u8>, TraversalError> {
    let mut out = Writer::default();
    write_value(value, ty, MAX_DEPTH, &mut out)?;

    // MessagePack stores lengths in 32 bits. If the total size fits in 32 bits, no length was truncated.
    if u32::try_from(out.bytes.as_slice().len()).is_err() {
        return Err(TraversalError::new("the encoded value exceeds the 4 GiB limit"));
    }

    Ok(out.bytes.into_vec())
}

/// Writes one value that nests at most `depth` levels.
fn write_value(value: &Value, ty: &Type, depth: usize, out: &mut Writer) -> Result<(), TraversalError> {
    // The schema gives the decoder no concrete type, so the value must carry its own.
    if *ty == Type::Dynamic {
        return write_dynamic(value, depth, out);
    }

    match (value.kind(), ty) {
        // The encoding of null does not depend on its type.
        (ValueKind::Null(_), _) => out.write_nil(),
        (ValueKind::Unknown(unknown, bounds), ty) => {
            // An untyped unknown can stand for a value of any type.
            if *unknown != Type::Dynamic && !unknown.conforms_to(ty) {
                return Err(type_mismatch(value, ty));
            }
            refinement::encode(bounds.as_deref(), out);
        }
        (ValueKind::Bool(value), Type::Bool) => out.write_bool(*value),
        (ValueKind::Number(value), Type::Number) => write_number(value, out),
        (ValueKind::String(text), Type::String) => out.write_str(text),
        (ValueKind::List(_, items), Type::List(element)) | (ValueKind::Set(_, items), Type::Set(element)) => {
            let depth = depth.checked_sub(1).ok_or_else(depth_limit_error)?;
            out.write_array_len(items.len());
            for (index, item) in items.iter().enumerate() {
                write_value(item, element, depth, out).map_err(|failure| failure.at_index(index))?;
            }
        }
        (ValueKind::Map(_, entries), Type::Map(element)) => {
            let depth = depth.checked_sub(1).ok_or_else(depth_limit_error)?;
            out.write_map_len(entries.len());
            for (key, item) in entries.iter() {
                out.write_str(key);
                write_value(item, element, depth, out)
                    .map_err(|failure| failure.with_parent(PathStep::Key(Arc::clone(key))))?;
            }
        }
        (ValueKind::Object(attributes), Type::Object(object)) => {
            let depth = depth.checked_sub(1).ok_or_else(depth_limit_error)?;
            write_attributes(attributes, object, depth, out)?;
        }
        (ValueKind::Tuple(items), Type::Tuple(types)) if items.len() == types.len() => {
            let depth = depth.checked_sub(1).ok_or_else(depth_limit_error)?;
            out.write_array_len(items.len());
            for (index, (item, ty)) in items.iter().zip(types.iter()).enumerate() {
                write_value(item, ty, depth, out).map_err(|failure| failure.at_index(index))?;
            }
        }
        _ => return Err(type_mismatch(value, ty)),
    }

    Ok(())
}

/// Writes a 64-bit integer or a double if that is exact, and a decimal string otherwise.
pub(super) fn write_number(number: &Number, out: &mut Writer) {
    if let Some(integer) = number.to_i64() {
        return out.write_int(integer);
    }

    match number.to_wire_f64() {
        Some(double) => out.write_f64(double),
        None => out.write_str(&number.to_string()),
    }
}

fn write_attributes(
    attributes: &BTreeMap<Arc<str>, Value>,
    object: &ObjectType,
    depth: usize,
    out: &mut Writer,
) -> Result<(), TraversalError> {
    out.write_map_len(object.attributes.len());

    // Both maps are sorted by name, so their entries can be compared pairwise.
    let mut entries = attributes.iter();
    for (name, ty) in &object.attributes {
        let value = match entries.next() {
            Some((key, value)) if key == name => value,
            _ => return Err(attribute_mismatch(attributes, object)),
        };

        out.write_str(name);
        write_value(value, ty, depth, out).map_err(|error| error.with_parent(PathStep::Attribute(Arc::clone(name))))?;
    }

    if entries.next().is_some() {
        return Err(attribute_mismatch(attributes, object));
    }
    Ok(())
}

/// Writes a value with its type, unless it is an untyped null or unknown.
fn write_dynamic(value: &Value, depth: usize, out: &mut Writer) -> Result<(), TraversalError> {
    let ty = value.ty();
    if ty == Type::Dynamic {
        if value.is_null() {
            out.write_nil();
        } else {
            refinement::encode(None, out);
        }
        return Ok(());
    }

    let depth = depth.checked_sub(1).ok_or_else(depth_limit_error)?;
    if ty.depth() > depth {
        return Err(depth_limit_error());
    }

    // A dynamic value is encoded as a `[type, value]` pair.
    out.write_array_len(2);
    out.write_bytes(&type_json::encode(&ty));
    write_value(value, &ty, depth, out)
}
