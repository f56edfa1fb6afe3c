//! Explains impossible conversions with the same messages as Terraform.

use super::{ConversionMode, is_convertible};
use crate::cty::{ObjectType, Type};

/// Explains why `source` cannot be converted to `target`. Only meaningful for types without a conversion.
pub(super) fn mismatch_message(source: &Type, target: &Type) -> String {
    match (source, target) {
        (Type::Object(source), Type::Object(target)) => object_mismatch(source, target),
        // A dynamic element type accepts any single type, so the elements must lack a common type.
        (Type::Tuple(_), Type::List(element)) if **element == Type::Dynamic => {
            "all list elements must have the same type".to_owned()
        }
        (Type::Tuple(_), Type::Set(element)) if **element == Type::Dynamic => {
            "all set elements must have the same type".to_owned()
        }
        (Type::Object(_), Type::Map(element)) if **element == Type::Dynamic => {
            "all map elements must have the same type".to_owned()
        }
        // The parts of a tuple or object have separate types, so name the part that does not convert.
        (Type::Tuple(source), Type::List(element) | Type::Set(element)) => {
            let parts = source.iter().enumerate().map(|(index, ty)| (index.to_string(), ty));
            element_mismatch(parts, element)
        }
        (Type::Object(source), Type::Map(element)) => {
            let parts = source.attributes.iter().map(|(name, ty)| (format!("{name:?}"), ty));
            element_mismatch(parts, element)
        }
        // The collection kinds are compatible, so the element types must be the cause.
        (Type::List(source) | Type::Set(source), Type::List(target)) => {
            format!("incorrect list element type: {}", mismatch_message(source, target))
        }
        (Type::List(source) | Type::Set(source), Type::Set(target)) => {
            format!("incorrect set element type: {}", mismatch_message(source, target))
        }
        (Type::Map(source), Type::Map(target)) => {
            format!("incorrect map element type: {}", mismatch_message(source, target))
        }
        (source, target) if should_show_actual_type(source, target) => {
            format!(
                "{} required, but have {}",
                friendly_name(target, FriendlyNameMode::Type),
                friendly_name(source, FriendlyNameMode::Type)
            )
        }
        (_, target) => format!("{} required", friendly_name(target, FriendlyNameMode::Constraint)),
    }
}

/// Explains why one object type cannot be converted to another. Missing attributes are reported before type mismatches.
fn object_mismatch(source: &ObjectType, target: &ObjectType) -> String {
    let missing: Vec<String> = target
        .attributes
        .keys()
        .filter(|name| !source.attributes.contains_key(*name) && !target.optional.contains(*name))
        .map(|name| format!("{name:?}"))
        .collect();
    match missing.as_slice() {
        [] => {}
        [name] => return format!("attribute {name} is required"),
        [first, second] => return format!("attributes {first} and {second} are required"),
        [names @ .., last] => return format!("attributes {}, and {last} are required", names.join(", ")),
    }

    // Prefer to report an attribute that cannot be converted at all over one that only lacks a safe conversion.
    for mode in [ConversionMode::Unsafe, ConversionMode::Safe] {
        for (name, target_type) in &target.attributes {
            if let Some(source_type) = source.attributes.get(name)
                && !is_convertible(source_type, target_type, mode)
            {
                return format!("attribute {name:?}: {}", mismatch_message(source_type, target_type));
            }
        }
    }

    "incorrect object attributes".to_owned()
}

fn element_mismatch<'t>(mut parts: impl Iterator<Item = (String, &'t Type)>, element: &Type) -> String {
    match parts.find(|(_, part)| !is_convertible(part, element, ConversionMode::Unsafe)) {
        Some((location, part)) => format!("element {location}: {}", mismatch_message(part, element)),
        None => format!("all elements must be {}", friendly_name(element, FriendlyNameMode::Constraint)),
    }
}

/// Returns `true` if the error message should name the `source` type. The type is omitted if a different value of the
/// same type could have been converted.
fn should_show_actual_type(source: &Type, target: &Type) -> bool {
    if source.is_collection() && target.is_collection() {
        return false;
    }

    source.is_primitive() != target.is_primitive()
        || *target == Type::String
        || matches!((source, target), (Type::Number, Type::Bool) | (Type::Bool, Type::Number))
        || matches!((source, target), (Type::Tuple(_), Type::Object(_)))
}

/// Whether a name describes an actual type or a constraint.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FriendlyNameMode {
    Type,
    Constraint,
}

fn friendly_name(ty: &Type, mode: FriendlyNameMode) -> String {
    let element_name = |element: &Type| match element {
        Type::Dynamic if mode == FriendlyNameMode::Constraint => "any single type".to_owned(),
        _ => friendly_name(element, mode),
    };

    match ty {
        Type::String => "string".to_owned(),
        Type::Number => "number".to_owned(),
        Type::Bool => "bool".to_owned(),
        Type::Dynamic if mode == FriendlyNameMode::Constraint => "any type".to_owned(),
        Type::Dynamic => "dynamic".to_owned(),
        Type::List(element) => format!("list of {}", element_name(element)),
        Type::Set(element) => format!("set of {}", element_name(element)),
        Type::Map(element) => format!("map of {}", element_name(element)),
        Type::Object(_) => "object".to_owned(),
        Type::Tuple(_) => "tuple".to_owned(),
    }
}
