//! Tracks which fields the probes have exercised.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use crate::field::Field;
use crate::{Props, Target};

/// The paths of the fields for which the server accepted a write, and a refresh then found no difference.
#[derive(Clone, Default)]
pub(crate) struct Coverage {
    /// A create or an update had a value for the field.
    set: BTreeSet<String>,
    /// An update added, changed or removed the value.
    changed: BTreeSet<String>,
    /// An update removed the value.
    removed: BTreeSet<String>,
    /// The value was a list of several elements.
    ordered: BTreeSet<String>,
    /// A change of the field replaced the object, so no update can be tested.
    pub replaced: BTreeSet<String>,
}

impl Coverage {
    /// Records a successful write of `props`. `previous` holds the earlier props, if an update changed the field's prop.
    pub(crate) fn record(&mut self, field: &Field, previous: Option<&Props>, props: &Props) {
        let values = field.values(props);
        if !values.is_empty() {
            self.set.insert(field.path.clone());
        }

        if values.iter().filter_map(|value| value.as_array()).any(|items| items.len() > 1) {
            self.ordered.insert(field.path.clone());
        }

        let Some(previous) = previous else { return };
        if field.values(previous) != values {
            self.changed.insert(field.path.clone());
        }
        if field.is_removed(previous, props) {
            self.removed.insert(field.path.clone());
        }
    }

    /// Whether an update has added, changed or removed the value of the field at `path`.
    pub(crate) fn is_changed(&self, path: &str) -> bool {
        self.changed.contains(path)
    }

    /// Whether an update has removed the value of the field at `path`.
    pub(crate) fn is_removed(&self, path: &str) -> bool {
        self.removed.contains(path)
    }

    /// Whether the field is a list whose order matters, but that no write gave two elements for the server to reorder.
    pub(crate) fn lacks_order(&self, target: &Target, field: &Field) -> bool {
        let path = &field.path;
        let is_single = target.keyword(path, "maxItems").into_iter().filter_map(Json::as_u64).any(|limit| limit < 2);
        let is_ordered =
            target.has_keyword(path, "type", "array") && !target.has_keyword(path, "x-equality", "unordered");
        let is_read = !field.is_write_only && !target.inherits(field, "x-unreadable");

        is_ordered && is_read && !is_single && self.set.contains(path) && !self.ordered.contains(path)
    }

    pub(crate) fn extend(&mut self, other: &Self) {
        self.set.extend(other.set.iter().cloned());
        self.changed.extend(other.changed.iter().cloned());
        self.removed.extend(other.removed.iter().cloned());
        self.ordered.extend(other.ordered.iter().cloned());
        self.replaced.extend(other.replaced.iter().cloned());
    }

    /// Returns the fields that were not exercised, without those that are nested in another such field.
    ///
    /// Only the probes remove each field and vary nested ones, so a check without them expects neither.
    pub(crate) fn untested<'t>(&self, target: &'t Target, is_probing: bool) -> Vec<&'t Field> {
        let mut untested: Vec<&Field> = Vec::new();
        for field in target.fields.iter().filter(|field| is_probing || !field.is_nested()) {
            let is_implied = untested.iter().any(|outer| field.is_within(&outer.path));
            if !is_implied && !self.is_exercised(target, field, is_probing) {
                untested.push(field);
            }
        }
        untested
    }

    fn is_exercised(&self, target: &Target, field: &Field, needs_removal: bool) -> bool {
        let path = &field.path;
        if !self.set.contains(path) || target.is_never_read(field) {
            return false;
        }

        let is_replaced = self.replaced.iter().any(|replaced| field.is_within(replaced));
        if is_replaced || !target.can_change(field) {
            return true;
        }

        let is_removable = !field.is_required && !target.is_chosen_by_server(field);
        if needs_removal && is_removable { self.is_removed(path) } else { self.changed.contains(path) }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn order_needs_two_elements() {
        let list = json!({ "type": "array" });
        let unordered = json!({ "type": "array", "x-equality": "unordered" });
        let target = Target::with_props(&json!({ "one": list, "two": list, "unordered": unordered, "unset": list }));
        let props = json!({ "one": ["a"], "two": ["b", "a"], "unordered": ["a"] });

        let mut coverage = Coverage::default();
        for field in &target.fields {
            coverage.record(field, None, props.as_object().unwrap());
        }

        let lacking = target.fields.iter().filter(|field| coverage.lacks_order(&target, field));
        assert_eq!(Vec::from_iter(lacking.map(|field| field.path.as_str())), ["one"]);
    }
}
