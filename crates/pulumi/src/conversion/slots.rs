//! Lists the arguments of an object's inputs at every depth, including the unset ones.

use std::sync::Arc;

use denobridge_core::cty::{Path, PathStep};
use denobridge_core::mask::names_a_secret;
use denobridge_sdk_gen::{Field, ObjectNames, PropertyPath, PropertyStep, Shape};

use crate::property_value::{PropertyMap, PropertyValue};

/// One argument of a resource or of a nested block that exists.
pub(super) struct Slot<'n> {
    pub field: &'n Field,
    pub location: Location,
    pub value: Option<PropertyValue>,
}

#[derive(Clone)]
pub(super) struct Location {
    pub property: PropertyPath,
    /// The narrowest path that `ignore_changes` accepts. It ends at a set, whose elements have no index.
    pub ignorable: Path,
    is_in_set: bool,
}

impl Location {
    fn child(&self, property: Option<PropertyStep>, terraform: PathStep) -> Self {
        let mut child = self.clone();
        if let Some(step) = property {
            child.property.push(step);
        }
        if !self.is_in_set {
            child.ignorable.push(terraform);
        }
        child
    }
}

impl Slot<'_> {
    pub(super) fn text(&self) -> Option<&str> {
        match self.value.as_ref()?.plain() {
            PropertyValue::String(text) => Some(text),
            _ => None,
        }
    }

    /// Returns `true` for null or an empty string, which providers store for a value that they cannot read.
    pub(super) fn is_blank(&self) -> bool {
        self.value.is_none() || self.text() == Some("")
    }

    pub(super) fn is_secret(&self) -> bool {
        self.field.sensitive || names_a_secret(&self.field.terraform)
    }

    /// Sets the argument in `inputs`, or removes it if `value` is null. Does nothing if the enclosing block is missing.
    pub(super) fn set(&self, inputs: &mut PropertyMap, value: PropertyValue) {
        set_entry(inputs, self.location.property.steps(), value);
    }
}

/// Lists the arguments of `inputs` at every depth.
///
/// Skips write-only arguments, because `ignore_changes` does not stop their values from reaching the provider.
pub(super) fn list_slots<'n>(inputs: &PropertyMap, names: &'n ObjectNames) -> Vec<Slot<'n>> {
    let root = Location { property: PropertyPath::root(), ignorable: Path::root(), is_in_set: false };
    let mut slots = Vec::new();
    visit_object(inputs, names, &root, &mut slots);
    slots
}

fn visit_object<'n>(object: &PropertyMap, names: &'n ObjectNames, parent: &Location, slots: &mut Vec<Slot<'n>>) {
    for field in names.fields().filter(|field| field.is_input() && !field.write_only) {
        let property = PropertyStep::Name(Arc::clone(&field.pulumi));
        let location = parent.child(Some(property), PathStep::Attribute(Arc::clone(&field.terraform)));
        let value = object.get(&*field.pulumi).filter(|value| !value.plain().is_null());

        if let Some(value) = value {
            visit_value(value, &field.shape, location.clone(), slots);
        }
        slots.push(Slot { field, location, value: value.cloned() });
    }
}

fn visit_value<'n>(value: &PropertyValue, shape: &'n Shape, mut location: Location, slots: &mut Vec<Slot<'n>>) {
    location.is_in_set |= matches!(shape, Shape::Set(_));

    match (value.plain(), shape) {
        (PropertyValue::Object(entries), Shape::Object(names)) => visit_object(entries, names, &location, slots),
        (PropertyValue::Object(entries), Shape::Map(element)) => {
            for (key, entry) in entries {
                let property = PropertyStep::Name(key.as_str().into());
                visit_value(entry, element, location.child(Some(property), PathStep::Key(key.as_str().into())), slots);
            }
        }
        // Pulumi represents a collection with at most one element as that element.
        (PropertyValue::Object(_), Shape::List(element) | Shape::Set(element)) => {
            visit_value(value, element, location.child(None, PathStep::Index(0)), slots);
        }
        (PropertyValue::Array(items), Shape::List(element) | Shape::Set(element)) => {
            for ((position, item), index) in items.iter().enumerate().zip(0..) {
                let property = PropertyStep::Index(position);
                visit_value(item, element, location.child(Some(property), PathStep::Index(index)), slots);
            }
        }
        _ => {}
    }
}

fn set_entry(entries: &mut PropertyMap, steps: &[PropertyStep], value: PropertyValue) {
    let [PropertyStep::Name(name), rest @ ..] = steps else { return };

    if rest.is_empty() && value.is_null() {
        entries.remove(&**name);
    } else if rest.is_empty() {
        entries.insert(name.to_string(), value);
    } else if let Some(entry) = entries.get_mut(&**name) {
        set_nested(entry, rest, value);
    }
}

fn set_nested(parent: &mut PropertyValue, steps: &[PropertyStep], value: PropertyValue) {
    match (parent, steps) {
        (PropertyValue::Secret(inner), _) => set_nested(inner, steps, value),
        (PropertyValue::Object(entries), _) => set_entry(entries, steps, value),
        (PropertyValue::Array(items), [PropertyStep::Index(index), rest @ ..]) => {
            if let Some(item) = items.get_mut(*index) {
                set_nested(item, rest, value);
            }
        }
        _ => {}
    }
}
