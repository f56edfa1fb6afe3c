//! Traverses the parts of a value.

use std::sync::Arc;

use denobridge_core::cty::{PathStep, Value, ValueKind};
use denobridge_core::planning::with_elements;

/// The elements or attributes of a value, each with the step that leads to it.
pub(crate) fn parts(value: &Value) -> Vec<(PathStep, &Value)> {
    match value.kind() {
        ValueKind::List(_, items) | ValueKind::Tuple(items) => (0..).map(PathStep::Index).zip(items.iter()).collect(),
        ValueKind::Set(_, items) => {
            items.iter().map(|item| (PathStep::Element(Box::new(item.clone())), item)).collect()
        }
        ValueKind::Map(_, entries) => {
            entries.iter().map(|(key, item)| (PathStep::Key(Arc::clone(key)), item)).collect()
        }
        ValueKind::Object(entries) => {
            entries.iter().map(|(name, item)| (PathStep::Attribute(Arc::clone(name)), item)).collect()
        }
        _ => Vec::new(),
    }
}

/// Whether a value is a known collection without elements, as omitted blocks are.
pub(crate) fn is_empty_collection(value: &Value) -> bool {
    matches!(value.kind(), ValueKind::List(..) | ValueKind::Set(..) | ValueKind::Map(..))
        && value.children().next().is_none()
}

/// Replaces each element or attribute of a value.
pub(crate) fn map_parts(value: &Value, mut change: impl FnMut(&PathStep, &Value) -> Value) -> Value {
    with_elements(value, parts(value).iter().map(|(step, part)| change(step, part)).collect())
}
