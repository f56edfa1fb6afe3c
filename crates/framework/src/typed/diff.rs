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
    let old_entries = old.as_entries().into_iter().flatten();
    let new_entries = new.as_entries().into_iter().flatten();
    let mut names: Vec<&Arc<str>> = old_entries.chain(new_entries).map(|(name, _)| name).collect();
    names.sort();
    names.dedup();

    let mut changes = Vec::new();
    for name in names {
        let old = old.attribute(name);
        let new = new.attribute(name);
        if let (Some(old), Some(new)) = (old, new)
            && same_value(old, new)
        {
            continue;
        }
        changes.push(FieldChange { name: Arc::clone(name), old: old.cloned(), new: new.cloned() });
    }

    changes
}
