//! Explains impossible conversions with the same messages as Terraform.

use super::{ConversionMode, is_convertible};
use crate::cty::{ObjectType, Type};

/// The reason. Only meaningful for types without a conversion.
pub(super) fn mismatch_message(given: &Type, target: &Type) -> String {
    match (given, target) {
        (Type::Object(given), Type::Object(target)) => object_mismatch(given, target),
        (Type::Tuple(_), Type::List(element)) if **element == Type::Dynamic => {
            "all list elements must have the same type".to_owned()
        }
        (Type::Tuple(_), Type::Set(element)) if **element == Type::Dynamic => {
            "all set elements must have the same type".to_owned()
        }
        (Type::Object(_), Type::Map(element)) if **element == Type::Dynamic => {
            "all map elements must have the same type".to_owned()
        }
        (Type::Tuple(given), Type::List(element) | Type::Set(element)) => {
            let parts = given.iter().enumerate().map(|(index, ty)| (index.to_string(), ty));
            element_mismatch(parts, element)
        }
        (Type::Object(given), Type::Map(element)) => {
            let parts = given.attributes.iter().map(|(name, ty)| (format!("{name:?}"), ty));
            element_mismatch(parts, element)
        }
        (Type::List(given) | Type::Set(given), Type::List(target)) => {
            format!("incorrect list element type: {}", mismatch_message(given, target))
        }
        (Type::List(given) | Type::Set(given), Type::Set(target)) => {
            format!("incorrect set element type: {}", mismatch_message(given, target))
        }
        (Type::Map(given), Type::Map(target)) => {
            format!("incorrect map element type: {}", mismatch_message(given, target))
        }
        (given, target) if should_show_actual_type(given, target) => {
            format!(
                "{} required, but have {}",
                friendly_name(target, FriendlyNameMode::Type),
                friendly_name(given, FriendlyNameMode::Type)
            )
        }
        (_, target) => format!("{} required", friendly_name(target, FriendlyNameMode::Constraint)),
    }
}

/// Reports missing attributes first, then the first attribute that has no conversion at all.
fn object_mismatch(given: &ObjectType, wanted: &ObjectType) -> String {
    let missing: Vec<String> = wanted
        .attributes
        .keys()
        .filter(|name| !given.attributes.contains_key(*name) && !wanted.optional.contains(*name))
        .map(|name| format!("{name:?}"))
        .collect();
    match missing.as_slice() {
        [] => {}
        [name] => return format!("attribute {name} is required"),
        [first, second] => return format!("attributes {first} and {second} are required"),
        [names @ .., last] => return format!("attributes {}, and {last} are required", names.join(", ")),
    }
    let first_without = |mode: ConversionMode| {
        wanted.attributes.iter().find_map(|(name, target)| {
            let given = given.attributes.get(name)?;
            (!is_convertible(given, target, mode))
                .then(|| format!("attribute {name:?}: {}", mismatch_message(given, target)))
        })
    };
    first_without(ConversionMode::Unsafe)
        .or_else(|| first_without(ConversionMode::Safe))
        .unwrap_or_else(|| "incorrect object attributes".to_owned())
}

fn element_mismatch<'t>(mut parts: impl Iterator<Item = (String, &'t Type)>, element: &Type) -> String {
    match parts.find(|(_, part)| !is_convertible(part, element, ConversionMode::Unsafe)) {
        Some((location, part)) => format!("element {location}: {}", mismatch_message(part, element)),
        None => format!("all elements must be {}", friendly_name(element, FriendlyNameMode::Constraint)),
    }
}

/// Whether to name the actual type. It is omitted if another value of that type could convert.
fn should_show_actual_type(given: &Type, target: &Type) -> bool {
    if given.is_collection() && target.is_collection() {
        return false;
    }
    given.is_primitive() != target.is_primitive()
        || *target == Type::String
        || matches!((given, target), (Type::Number, Type::Bool) | (Type::Bool, Type::Number))
        || matches!((given, target), (Type::Tuple(_), Type::Object(_)))
}

/// Whether a name describes an actual type or a constraint.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FriendlyNameMode {
    Type,
    Constraint,
}

fn friendly_name(ty: &Type, used: FriendlyNameMode) -> String {
    let element_name = |element: &Type| match (element, used) {
        (Type::Dynamic, FriendlyNameMode::Constraint) => "any single type".to_owned(),
        (element, used) => friendly_name(element, used),
    };
    match ty {
        Type::String => "string".to_owned(),
        Type::Number => "number".to_owned(),
        Type::Bool => "bool".to_owned(),
        Type::Dynamic if used == FriendlyNameMode::Constraint => "any type".to_owned(),
        Type::Dynamic => "dynamic".to_owned(),
        Type::List(element) => format!("list of {}", element_name(element)),
        Type::Set(element) => format!("set of {}", element_name(element)),
        Type::Map(element) => format!("map of {}", element_name(element)),
        Type::Object(_) => "object".to_owned(),
        Type::Tuple(_) => "tuple".to_owned(),
    }
}
