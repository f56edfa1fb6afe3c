//! Traverses the parts of a value.

use denobridge_core::cty::{PathStep, Value, ValueKind};
use denobridge_core::planning::{keyed_elements, with_elements};

/// Whether a value is a known collection without elements, as omitted blocks are.
pub(crate) fn is_empty_collection(value: &Value) -> bool {
    matches!(value.kind(), ValueKind::List(..) | ValueKind::Set(..) | ValueKind::Map(..))
        && value.children().next().is_none()
}

/// Replaces each element or attribute of a value.
pub(crate) fn map_children(value: &Value, mut change: impl FnMut(&PathStep, &Value) -> Value) -> Value {
    with_elements(value, keyed_elements(value).iter().map(|(step, part)| change(step, part)).collect())
}
