//! Formats types for documentation.

use denobridge_core::cty::{ObjectType, Type};

/// Formats a type for an attribute list, such as `Map of String`. An object's attributes are documented separately.
pub(super) fn attribute_type_name(ty: &Type) -> String {
    match ty {
        Type::String => "String".to_owned(),
        Type::Number => "Number".to_owned(),
        Type::Bool => "Boolean".to_owned(),
        Type::Dynamic => "Dynamic".to_owned(),
        Type::List(element) => format!("List of {}", attribute_type_name(element)),
        Type::Set(element) => format!("Set of {}", attribute_type_name(element)),
        Type::Map(element) => format!("Map of {}", attribute_type_name(element)),
        Type::Object(_) => "Object".to_owned(),
        Type::Tuple(elements) => {
            let elements: Vec<String> = elements.iter().map(attribute_type_name).collect();
            format!("Tuple of {}", elements.join(", "))
        }
    }
}

/// Formats a type for a function signature, such as `map of string`.
pub(super) fn signature_type_name(ty: &Type) -> String {
    match ty {
        Type::List(element) => format!("list of {}", signature_type_name(element)),
        Type::Set(element) => format!("set of {}", signature_type_name(element)),
        Type::Map(element) => format!("map of {}", signature_type_name(element)),
        Type::Object(_) => "object".to_owned(),
        Type::Tuple(_) => "tuple".to_owned(),
        Type::String | Type::Number | Type::Bool | Type::Dynamic => ty.to_string(),
    }
}

/// Returns the object type inside `ty`, looking through collections.
pub(super) fn nested_object_type(ty: &Type) -> Option<&ObjectType> {
    match ty {
        Type::Object(object) => Some(object),
        Type::List(element) | Type::Set(element) | Type::Map(element) => nested_object_type(element),
        _ => None,
    }
}
