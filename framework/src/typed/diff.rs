//! Compares two states.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::same_value;

/// One attribute or block that differs.
#[derive(Clone, Debug, PartialEq)]
pub struct FieldChange {
    /// The attribute or block name.
    pub name: Arc<str>,
    /// The old value, or `None` for a create.
    pub old: Option<Value>,
    /// The new value, or `None` for a delete.
    pub new: Option<Value>,
}

/// Returns the top-level attributes and blocks that differ, sorted by name. If one object is null, all of them differ.
#[must_use]
pub fn changes(old: &Value, new: &Value) -> Vec<FieldChange> {
    let names =
        [old, new].into_iter().flat_map(|object| object.as_entries().into_iter().flatten().map(|(name, _)| name));
    let mut names: Vec<&Arc<str>> = names.collect();
    names.sort();
    names.dedup();
    names
        .into_iter()
        .filter_map(|name| {
            let (old, new) = (old.attribute(name), new.attribute(name));
            if let (Some(old), Some(new)) = (old, new)
                && same_value(old, new)
            {
                return None;
            }
            Some(FieldChange { name: Arc::clone(name), old: old.cloned(), new: new.cloned() })
        })
        .collect()
}
