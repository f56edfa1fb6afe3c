//! Traverses the parts of a value.

use denobridge_core::cty::{PathStep, Value, ValueKind};
use denobridge_core::planning::{keyed_elements, with_elements};

/// Returns `true` for a known, empty collection, which is how omitted blocks are represented.
pub(crate) fn is_empty_collection(value: &Value) -> bool {
    matches!(value.kind(), ValueKind::List(..) | ValueKind::Set(..) | ValueKind::Map(..))
        && value.children().next().is_none()
}

/// Replaces each element or attribute of a value.
pub(crate) fn map_children(value: &Value, mut change: impl FnMut(&PathStep, &Value) -> Value) -> Value {
    let children = keyed_elements(value).iter().map(|(step, child)| change(step, child)).collect();
    with_elements(value, children)
}
