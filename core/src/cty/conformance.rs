//! Type conformance checks and their errors.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::error::TraversalError;
use super::{ObjectType, Type, Value, canonical};

impl Type {
    /// Whether this type matches `wanted` without conversion. Dynamic parts of `wanted` match anything.
    #[must_use]
    pub fn conforms_to(&self, target: &Type) -> bool {
        match (self, target) {
            (_, Type::Dynamic) => true,
            (Type::List(given), Type::List(target))
            | (Type::Set(given), Type::Set(target))
            | (Type::Map(given), Type::Map(target)) => given.conforms_to(target),
            (Type::Object(given), Type::Object(target)) => {
                given.attributes.len() == target.attributes.len()
                    && given
                        .attributes
                        .iter()
                        .zip(&target.attributes)
                        .all(|((given, ty), (wanted, wanted_type))| given == wanted && ty.conforms_to(wanted_type))
            }
            (Type::Tuple(given), Type::Tuple(target)) => {
                given.len() == target.len()
                    && given.iter().zip(target.iter()).all(|(given, target)| given.conforms_to(target))
            }
            (given, target) => given == target,
        }
    }

    /// The nesting depth, which is 0 for a primitive.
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

/// A type mismatch error. It names the types but never the value.
pub(super) fn type_mismatch(value: &Value, target: &Type) -> TraversalError {
    TraversalError::new(format!("{target} required, but received {}", value.ty()))
}

/// The error for an object whose attribute names do not match its type.
pub(super) fn attribute_mismatch(attributes: &BTreeMap<Arc<str>, Value>, object: &ObjectType) -> TraversalError {
    match attributes.keys().find(|name| !object.attributes.contains_key(*name)) {
        Some(name) => TraversalError::new(format!("unsupported attribute {name:?}")),
        None => {
            TraversalError::new(canonical::missing_attributes_message(object, |name| attributes.contains_key(name)))
        }
    }
}
