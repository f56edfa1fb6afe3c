//! The values that have changed outside Pulumi, and the effect of an edit on each.

use std::collections::BTreeSet;

use denobridge_core::cty::Value;
use denobridge_sdk_gen::{ObjectNames, PropertyPath, PropertyStep, Shape};

use super::matching::{object_entry, object_names};
use super::paths::PathChange;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::resource::ResourceEdit;
use crate::translate::outputs::{self, element_shape};

/// An input whose value on the server differs from the stored one. Elements have no identity, so a list or a set counts
/// as one value.
pub(crate) struct OutsideChange {
    pub(crate) path: PropertyPath,
    is_scalar: bool,
    is_map_entry: bool,
}

/// The effect of an edit on an outside change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// The edit leaves the value, or its preview shows the value's change.
    Expected,
    /// The edit does not touch the value, but a plan from the server's state undoes the change.
    Untouched,
    /// The edit changes another part of the same list or set.
    Conflict,
    /// The edit sets the list or set for the first time, or removes it, which drops the elements from outside.
    Overwritten,
}

impl OutsideChange {
    /// Returns `true` if one of `changes` is at, inside or around this value.
    pub(crate) fn is_in(&self, changes: &[PathChange]) -> bool {
        changes.iter().any(|change| self.overlaps(change))
    }

    /// `shown` are the changes that the edit plans from the stored state, and `fresh` those from the server's.
    pub(crate) fn effect(&self, edit: &ResourceEdit<'_>, shown: &[PathChange], fresh: &[PathChange]) -> Effect {
        let undoing = Vec::from_iter(fresh.iter().filter(|change| self.overlaps(change)));
        if undoing.is_empty() {
            return Effect::Expected;
        }

        let [old_input, input] = [edit.old_inputs, edit.inputs]
            .map(|inputs| value_at(inputs, self.path.steps()).map(PropertyValue::without_secrets));
        if !shown.iter().any(|change| self.is_touched_by(change, old_input != input)) {
            return Effect::Untouched;
        }

        // The update checks an unknown input again.
        if self.is_scalar || input == Some(PropertyValue::Unknown) {
            return Effect::Expected;
        }
        if old_input.is_some() != input.is_some() && !undoing.iter().all(|change| change.is_addition()) {
            return Effect::Overwritten;
        }

        let is_shown = |change: &&PathChange| shown.iter().any(|shown| shown.covers(change));
        if undoing.iter().all(is_shown) { Effect::Expected } else { Effect::Conflict }
    }

    fn overlaps(&self, change: &PathChange) -> bool {
        self.path.steps().iter().zip(change.path.steps()).all(|(own, other)| own == other)
    }

    fn is_touched_by(&self, change: &PathChange, is_edited: bool) -> bool {
        let Some(below) = self.path.steps().strip_prefix(change.path.steps()) else { return self.overlaps(change) };

        // An entry from outside can outlive the program's own entries, but a field cannot outlive its object.
        let can_stay = change.is_addition() || (self.is_map_entry && below.len() == 1);
        below.is_empty() || is_edited || !can_stay
    }
}

/// Returns the inputs that differ between the `stored` state and the `current` one.
pub(crate) fn outside_changes(fields: &ObjectNames, stored: &Value, current: &Value) -> Vec<OutsideChange> {
    let mut changes = Vec::new();

    for field in fields.fields().filter(|field| field.is_input()) {
        let [stored, current] =
            [stored, current].map(|state| outputs::property_in(fields, field, state).map(|it| it.without_secrets()));
        let path = PropertyPath::from_iter([PropertyStep::Name(field.pulumi.clone())]);
        collect(&path, &field.shape, false, [stored.as_ref(), current.as_ref()], &mut changes);
    }
    changes
}

fn collect(
    path: &PropertyPath,
    shape: &Shape,
    is_map_entry: bool,
    sides: [Option<&PropertyValue>; 2],
    changes: &mut Vec<OutsideChange>,
) {
    let sides = sides.map(|side| side.filter(|value| !value.is_null()));
    if sides[0] == sides[1] {
        return;
    }

    let Some(keys) = separate_keys(sides, shape) else {
        let is_collection = |value: &PropertyValue| matches!(value, PropertyValue::Array(_) | PropertyValue::Object(_));
        let is_scalar = !sides.into_iter().flatten().any(is_collection);
        return changes.push(OutsideChange { path: path.clone(), is_scalar, is_map_entry });
    };

    for key in keys {
        let field = object_names(shape).and_then(|names| names.by_pulumi(key));
        if field.is_some_and(|field| !field.is_input()) {
            continue;
        }

        let mut path = path.clone();
        path.push(PropertyStep::Name(key.into()));

        let inner = field.map_or_else(|| element_shape(shape, 0), |field| &field.shape);
        collect(&path, inner, matches!(shape, Shape::Map(_)), sides.map(|side| object_entry(side, key)), changes);
    }
}

/// Returns the keys of two objects whose entries can change separately. An unset map counts as empty.
fn separate_keys<'v>(sides: [Option<&'v PropertyValue>; 2], shape: &Shape) -> Option<BTreeSet<&'v str>> {
    let mut keys = BTreeSet::new();
    for side in sides {
        match side {
            Some(PropertyValue::Object(entries)) => keys.extend(entries.keys().map(String::as_str)),
            None if matches!(shape, Shape::Map(_) | Shape::Dynamic) => {}
            _ => return None,
        }
    }

    // In a path, this key would select every entry.
    (!keys.contains("*")).then_some(keys)
}

/// Returns the value at a path of names, unless it is null. Each part of an unknown value is unknown.
pub(crate) fn value_at<'v>(properties: &'v PropertyMap, steps: &[PropertyStep]) -> Option<&'v PropertyValue> {
    let [PropertyStep::Name(name), rest @ ..] = steps else { return None };

    match properties.get(&**name).map(PropertyValue::plain)? {
        PropertyValue::Null => None,
        PropertyValue::Object(entries) if !rest.is_empty() => value_at(entries, rest),
        value => (rest.is_empty() || *value == PropertyValue::Unknown).then_some(value),
    }
}
