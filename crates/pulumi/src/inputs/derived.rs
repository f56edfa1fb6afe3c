//! Derives inputs from a state after a refresh or an import.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::same_value;
use denobridge_core::schema::Nesting;
use denobridge_sdk_gen::{Field, FieldSource, ObjectNames, Shape};

use crate::property_value::{PropertyMap, PropertyValue};
use crate::translate::{align, inputs, outputs};

/// Returns the inputs after a refresh, replacing each input that has drifted with the object's actual value.
pub(crate) fn refreshed_inputs(old: &PropertyMap, prior: &Value, actual: &Value, names: &ObjectNames) -> PropertyMap {
    let (config, errors) = inputs::root(old, names, inputs::Origin::State);

    let refresh = |name: &str, input: &PropertyValue| {
        let Some(field) = names.by_pulumi(name).filter(|field| !field.write_only) else { return Some(input.clone()) };
        let (Some(before), Some(after)) = (prior.attribute(&field.terraform), actual.attribute(&field.terraform))
        else {
            return Some(input.clone());
        };

        // An input of an earlier schema cannot show where the actual value has its secrets.
        if input.contains_secret() && errors.iter().any(|error| error.path().first_property() == Some(name)) {
            return Some(input.clone());
        }

        // Keep the input if the object still matches it, or if the refresh did not change the attribute.
        let configured = config.attribute(&field.terraform);
        if configured.is_some_and(|value| same_value(value, after)) || same_value(before, after) {
            return Some(input.clone());
        }

        // Inputs can have nested secrets, whereas state only marks whole properties.
        let marked = match configured {
            Some(configured) => align::with_marks_of(&after.clone().without_marks_deep(), configured),
            None => after.clone(),
        };
        let state = actual.clone().with_attribute(Arc::clone(&field.terraform), marked);
        let changed = outputs::property_in(names, field, &state)?;
        Some(merge_input(input, changed, &field.shape))
    };

    old.iter().filter_map(|(name, input)| Some((name.clone(), refresh(name, input)?))).collect()
}

/// Returns the actual value, limited to the parts that the program sets and with the same secret marks.
fn merge_input(input: &PropertyValue, actual: PropertyValue, shape: &Shape) -> PropertyValue {
    // The result is secret if either side is.
    if input.is_secret() {
        let actual = if let PropertyValue::Secret(inner) = actual { *inner } else { actual };
        return merge_input(input.plain(), actual, shape).into_secret();
    }

    match (input, actual, shape) {
        (input, PropertyValue::Secret(actual), shape) => merge_input(input, *actual, shape).into_secret(),
        (PropertyValue::Object(configured), PropertyValue::Object(actual), Shape::Object(names)) => {
            // Drop the fields that the program does not set.
            let merged = actual.into_iter().filter_map(|(name, value)| {
                let field = names.by_pulumi(&name)?;
                let input = inputs::find_property(configured, names, field)?;
                Some((name, merge_input(input, value, &field.shape)))
            });
            PropertyValue::Object(merged.collect())
        }
        // A flattened list or set is represented by its single element.
        (PropertyValue::Object(_), actual @ PropertyValue::Object(_), Shape::List(element) | Shape::Set(element)) => {
            merge_input(input, actual, element)
        }
        (PropertyValue::Array(configured), PropertyValue::Array(actual), Shape::List(element)) => {
            // List elements pair by index. An extra element has no input, so keep all that a program could set.
            let merged = actual.into_iter().enumerate().map(|(index, item)| match configured.get(index) {
                Some(input) => merge_input(input, item, element),
                None => configurable_parts(item, element),
            });
            PropertyValue::Array(merged.collect())
        }
        // Other values, including sets and maps, are not paired with the input.
        (_, actual, shape) => configurable_parts(actual, shape),
    }
}

/// Returns the configurable attributes that have a value.
pub(crate) fn derived_inputs(value: &Value, names: &ObjectNames) -> PropertyMap {
    names.fields().filter_map(|field| Some((field.pulumi.to_string(), derived_input(names, field, value)?))).collect()
}

fn derived_input(names: &ObjectNames, field: &Field, object: &Value) -> Option<PropertyValue> {
    if !field.is_input() {
        return None;
    }

    let property = outputs::property_in(names, field, object)?;
    let property = configurable_parts(property, &field.shape);

    // A group block exists even when all its attributes are unset.
    let is_empty = matches!(&property, PropertyValue::Object(entries) if entries.is_empty());
    if is_empty && field.source == FieldSource::Block(Nesting::Group) {
        return None;
    }

    Some(property)
}

/// Removes the attributes that a program cannot set, at every depth.
pub(super) fn configurable_entries(entries: PropertyMap, names: &ObjectNames) -> PropertyMap {
    entries
        .into_iter()
        .filter_map(|(name, value)| {
            let field = names.by_pulumi(&name).filter(|field| field.is_input())?;
            let value = configurable_parts(value, &field.shape);
            Some((name, value))
        })
        .collect()
}

fn configurable_parts(value: PropertyValue, shape: &Shape) -> PropertyValue {
    match (value, shape) {
        (PropertyValue::Secret(inner), shape) => configurable_parts(*inner, shape).into_secret(),
        (PropertyValue::Object(entries), Shape::Object(names)) => {
            PropertyValue::Object(configurable_entries(entries, names))
        }
        (PropertyValue::Object(entries), Shape::Map(element)) => PropertyValue::Object(
            entries.into_iter().map(|(key, value)| (key, configurable_parts(value, element))).collect(),
        ),
        (PropertyValue::Array(items), Shape::List(element) | Shape::Set(element)) => {
            PropertyValue::Array(items.into_iter().map(|item| configurable_parts(item, element)).collect())
        }
        // A flattened list or set is represented by its single element.
        (value @ PropertyValue::Object(_), Shape::List(element) | Shape::Set(element)) => {
            configurable_parts(value, element)
        }
        (value, _) => value,
    }
}
