//! Type conformance checks and their errors.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::error::TraversalError;
use super::{ObjectType, Type, Value, canonical};

impl Type {
    /// Whether this type matches `wanted` without conversion. Dynamic parts of `wanted` match anything.
    #[must_use]
    pub fn conforms_to(&self, wanted: &Type) -> bool {
        match (self, wanted) {
            (_, Type::Dynamic) => true,
            (Type::List(given), Type::List(wanted))
            | (Type::Set(given), Type::Set(wanted))
            | (Type::Map(given), Type::Map(wanted)) => given.conforms_to(wanted),
            (Type::Object(given), Type::Object(wanted)) => {
                given.attributes.len() == wanted.attributes.len()
                    && given
                        .attributes
                        .iter()
                        .zip(&wanted.attributes)
                        .all(|((given, ty), (wanted, wanted_type))| given == wanted && ty.conforms_to(wanted_type))
            }
            (Type::Tuple(given), Type::Tuple(wanted)) => {
                given.len() == wanted.len()
                    && given.iter().zip(wanted.iter()).all(|(given, wanted)| given.conforms_to(wanted))
            }
            (given, wanted) => given == wanted,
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
pub(super) fn type_mismatch(value: &Value, wanted: &Type) -> TraversalError {
    TraversalError::new(format!("{wanted} required, but received {}", value.ty()))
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
