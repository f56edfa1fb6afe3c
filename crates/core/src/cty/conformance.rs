//! Type conformance checks and their errors.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::error::TraversalError;
use super::{ObjectType, Type, Value, canonical};

impl Type {
    /// Returns `true` if this type matches `target` without conversion. Dynamic parts of `target` match anything.
    #[must_use]
    pub fn conforms_to(&self, target: &Type) -> bool {
        match (self, target) {
            (_, Type::Dynamic) => true,
            (Type::List(source), Type::List(target))
            | (Type::Set(source), Type::Set(target))
            | (Type::Map(source), Type::Map(target)) => source.conforms_to(target),
            (Type::Object(source), Type::Object(target)) => {
                source.attributes.len() == target.attributes.len()
                    && source.attributes.iter().zip(&target.attributes).all(
                        |((source_name, source_type), (target_name, target_type))| {
                            source_name == target_name && source_type.conforms_to(target_type)
                        },
                    )
            }
            (Type::Tuple(source), Type::Tuple(target)) => {
                source.len() == target.len()
                    && source.iter().zip(target.iter()).all(|(source, target)| source.conforms_to(target))
            }
            (source, target) => source == target,
        }
    }

    /// Returns the nesting depth, which is 0 for a primitive.
    #[must_use]
    pub fn depth(&self) -> usize {
        match self {
            Self::String | Self::Number | Self::Bool | Self::Dynamic => 0,
            Self::List(element) | Self::Set(element) | Self::Map(element) => 1 + element.depth(),
            Self::Object(object) => 1 + object.attributes.values().map(Self::depth).max().unwrap_or(0),
            Self::Tuple(elements) => 1 + elements.iter().map(Self::depth).max().unwrap_or(0),
        }
    }
}

/// Returns a type mismatch error. It names the types but never the value.
pub(super) fn type_mismatch(value: &Value, target: &Type) -> TraversalError {
    TraversalError::new(format!("{target} required, but received {}", value.ty()))
}

/// Returns the error for an object whose attribute names do not match its type.
pub(super) fn attribute_mismatch(attributes: &BTreeMap<Arc<str>, Value>, object: &ObjectType) -> TraversalError {
    match attributes.keys().find(|name| !object.attributes.contains_key(*name)) {
        Some(name) => TraversalError::new(format!("unsupported attribute {name:?}")),
        None => {
            TraversalError::new(canonical::missing_attributes_message(object, |name| attributes.contains_key(name)))
        }
    }
}
