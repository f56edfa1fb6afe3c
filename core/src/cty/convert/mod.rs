//! Converts values between types, following go-cty.
//!
//! The types alone decide whether a conversion exists. The value is then traversed with both types, because the result
//! depends on its declared type.

use thiserror::Error;

use super::{Path, Type, Value};

mod apply;
mod mismatch;
mod null_unknown;
mod primitive;

pub(super) use primitive::parse_bool;

/// A conversion error.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{}{message}", super::msgpack::path_prefix(path))]
pub struct ConvertError {
    /// The attribute path.
    pub path: Path,
    /// The message, in Terraform's wording ("a number is required").
    pub message: String,
}

/// The permitted conversions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ConversionMode {
    /// Conversions that succeed for every value.
    Safe,
    /// Also conversions that can fail or lose information.
    Unsafe,
}

/// Converts a value to `ty`, allowing unsafe conversions. A dynamic target preserves the value's type. The elements of
/// a dynamic collection are unified to their most general type.
///
/// # Errors
/// Fails if no conversion exists or the conversion fails for this value.
pub fn convert(value: &Value, ty: &Type) -> Result<Value, ConvertError> {
    let given = value.ty();
    if given == *ty.to_value_type() {
        return Ok(value.clone());
    }
    if !is_convertible(&given, ty, ConversionMode::Unsafe) {
        return Err(ConvertError { path: Path::root(), message: mismatch::mismatch_message(&given, ty) });
    }
    apply::apply_conversion(value, &given, ty, ConversionMode::Unsafe).map_err(|failure| {
        let (path, message) = failure.into_parts();
        ConvertError { path, message }
    })
}

/// Whether values of `given` convert to `target`; a type converts to itself.
pub(super) fn is_convertible(given: &Type, target: &Type, mode: ConversionMode) -> bool {
    if given == target {
        return true;
    }
    let is_unsafe = mode == ConversionMode::Unsafe;
    match (given, target) {
        (_, Type::Dynamic) => true,
        // The concrete type is only available from the value.
        (Type::Dynamic, _) => is_unsafe,
        (Type::Number | Type::Bool, Type::String) => true,
        (Type::String, Type::Number | Type::Bool) => is_unsafe,
        (Type::Object(given), Type::Object(target)) => {
            target.attributes.iter().all(|(name, wanted_type)| match given.attributes.get(name) {
                Some(given_type) => is_convertible(given_type, wanted_type, mode),
                None => target.optional.contains(name),
            })
        }
        (Type::Tuple(given), Type::Tuple(target)) => {
            given.len() == target.len()
                && given.iter().zip(target.iter()).all(|(given, target)| is_convertible(given, target, mode))
        }
        (Type::List(given), Type::List(target))
        | (Type::Set(given), Type::List(target) | Type::Set(target))
        | (Type::Map(given), Type::Map(target)) => is_convertible(given, target, mode),
        // A set loses the order of a list.
        (Type::List(given), Type::Set(target)) => is_unsafe && is_convertible(given, target, mode),
        (Type::Tuple(given), Type::List(target) | Type::Set(target)) => {
            given.is_empty() || target_element_type(given.iter(), target, mode, true).is_some()
        }
        (Type::Object(given), Type::Map(target)) => {
            given.attributes.is_empty() || target_element_type(given.attributes.values(), target, mode, false).is_some()
        }
        // A map may lack attributes. Optional attributes are checked only if the map has them.
        (Type::Map(given), Type::Object(target)) => {
            is_unsafe
                && target
                    .attributes
                    .iter()
                    .all(|(name, ty)| is_convertible(given, ty, mode) || target.optional.contains(name))
        }
        _ => false,
    }
}

/// The element type that the parts of a structure convert to: the wanted one, or if that is dynamic the most general of
/// the parts. `None` if there is no such type. With `settled` a dynamic result counts only if all parts are dynamic.
fn target_element_type<'t>(
    parts: impl Iterator<Item = &'t Type> + Clone,
    target: &Type,
    mode: ConversionMode,
    settled: bool,
) -> Option<Type> {
    let element = match target {
        Type::Dynamic => super::unify::unify_iter(parts.clone(), mode)?,
        target => target.clone(),
    };
    if settled && element == Type::Dynamic && parts.clone().any(|part| *part != Type::Dynamic) {
        return None;
    }
    parts.clone().all(|part| is_convertible(part, &element, mode)).then_some(element)
}
