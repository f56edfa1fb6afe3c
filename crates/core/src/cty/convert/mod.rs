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
    let source = value.ty();
    if source == *ty.to_value_type() {
        return Ok(value.clone());
    }

    if !is_convertible(&source, ty, ConversionMode::Unsafe) {
        return Err(ConvertError { path: Path::root(), message: mismatch::mismatch_message(&source, ty) });
    }

    apply::apply_conversion(value, &source, ty, ConversionMode::Unsafe).map_err(|failure| {
        let (path, message) = failure.into_parts();
        ConvertError { path, message }
    })
}

/// Returns `true` if values of `source` convert to `target`; a type converts to itself.
pub(super) fn is_convertible(source: &Type, target: &Type, mode: ConversionMode) -> bool {
    if source == target {
        return true;
    }

    let is_unsafe = mode == ConversionMode::Unsafe;
    match (source, target) {
        (_, Type::Dynamic) => true,
        // The concrete type is only available from the value.
        (Type::Dynamic, _) => is_unsafe,
        (Type::Number | Type::Bool, Type::String) => true,
        // Parsing a string can fail.
        (Type::String, Type::Number | Type::Bool) => is_unsafe,
        // Extra source attributes are dropped, and only optional target attributes may be missing.
        (Type::Object(source), Type::Object(target)) => {
            target.attributes.iter().all(|(name, target_type)| match source.attributes.get(name) {
                Some(source_type) => is_convertible(source_type, target_type, mode),
                None => target.optional.contains(name),
            })
        }
        (Type::Tuple(source), Type::Tuple(target)) => {
            source.len() == target.len()
                && source.iter().zip(target.iter()).all(|(source, target)| is_convertible(source, target, mode))
        }
        (Type::List(source), Type::List(target))
        | (Type::Set(source), Type::List(target) | Type::Set(target))
        | (Type::Map(source), Type::Map(target)) => is_convertible(source, target, mode),
        // A set loses the order of a list.
        (Type::List(source), Type::Set(target)) => is_unsafe && is_convertible(source, target, mode),
        // All parts of a tuple or object must convert to a single element type.
        (Type::Tuple(source), Type::List(target) | Type::Set(target)) => {
            source.is_empty() || target_element_type(source.iter(), target, mode, true).is_some()
        }
        (Type::Object(source), Type::Map(target)) => {
            source.attributes.is_empty()
                || target_element_type(source.attributes.values(), target, mode, false).is_some()
        }
        // A map may lack attributes. Optional attributes are checked only if the map has them.
        (Type::Map(source), Type::Object(target)) => {
            is_unsafe
                && target
                    .attributes
                    .iter()
                    .all(|(name, ty)| is_convertible(source, ty, mode) || target.optional.contains(name))
        }
        _ => false,
    }
}

/// Returns the element type that all `parts` of a tuple or object convert to, if any.
///
/// This is `target`, or the most general type of the parts if `target` is dynamic. With `require_concrete`, a dynamic
/// result is accepted only if all parts are dynamic.
fn target_element_type<'t>(
    parts: impl Iterator<Item = &'t Type> + Clone,
    target: &Type,
    mode: ConversionMode,
    require_concrete: bool,
) -> Option<Type> {
    let element = match target {
        Type::Dynamic => super::unify::unify_iter(parts.clone(), mode)?,
        target => target.clone(),
    };

    if require_concrete && element == Type::Dynamic && parts.clone().any(|part| *part != Type::Dynamic) {
        return None;
    }

    let all_convertible = parts.clone().all(|part| is_convertible(part, &element, mode));
    all_convertible.then_some(element)
}
