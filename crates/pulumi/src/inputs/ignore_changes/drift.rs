//! Copies the server's values of ignored properties into a stored state.

use std::collections::HashSet;
use std::ptr;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_sdk_gen::{ObjectNames, PropertyPath, Shape};

use super::{
    EntrySchema, PathSteps, entry_schema, pair_set_elements, paths_under_index, paths_under_key, reset_ignored,
    selects_all,
};
use crate::property_value::{PropertyMap, PropertyValue};
use crate::translate::{TranslateError, align, inputs, outputs};

/// Returns the `stored` state with the values that `current` has at the `ignored` paths.
///
/// Any other drift is left out, because a plan would undo it. An index into a set refers to the array in `program`.
pub(crate) fn with_ignored_drift(
    stored: &Value,
    current: &Value,
    program: &PropertyMap,
    ignored: &[PropertyPath],
    names: &ObjectNames,
) -> Result<Value, TranslateError> {
    let paths: Vec<_> = ignored.iter().map(PropertyPath::steps).collect();
    let mut before = outputs::root(stored, names);
    order_entries(&mut before, program, &paths, &EntrySchema::Fields(names));

    let actual = outputs::root(current, names);
    let mut merged = before.clone();
    reset_ignored(&mut merged, &actual, ignored, names);

    let mut state = stored.clone();
    for field in names.fields() {
        let plain = |properties: &PropertyMap| properties.get(&*field.pulumi).map(PropertyValue::without_secrets);
        if plain(&merged) == plain(&before) {
            continue;
        }

        // Prefer the provider's own value, because a conversion loses details such as exact numbers.
        let name = &field.terraform;
        let (Some(old), Some(new)) = (stored.attribute(name), current.attribute(name)) else { continue };
        let value = if plain(&merged) == plain(&actual) {
            new.clone()
        } else {
            let converted = to_state(&merged, names)?;
            align::with_prior(converted.attribute(name).unwrap_or(old), old)
        };
        state = state.with_attribute(Arc::clone(name), value);
    }

    Ok(state)
}

fn to_state(properties: &PropertyMap, names: &ObjectNames) -> Result<Value, TranslateError> {
    let (value, errors) = inputs::root(properties, names, inputs::Origin::State);
    errors.into_iter().next().map_or(Ok(value), Err)
}

fn order_entries(stored: &mut PropertyMap, program: &PropertyMap, paths: &[PathSteps<'_>], schema: &EntrySchema<'_>) {
    for (name, value) in stored {
        if let Some(input) = program.get(name)
            && let Some(shape) = schema.shape(name)
        {
            order_sets(value, input, &paths_under_key(paths, name), shape);
        }
    }
}

/// Moves the elements of each stored set along `paths` to the positions that they have in `input`.
fn order_sets(stored: &mut PropertyValue, input: &PropertyValue, paths: &[PathSteps<'_>], shape: &Shape) {
    if paths.is_empty() || selects_all(paths) {
        return;
    }

    match (stored, input.plain(), shape) {
        (PropertyValue::Secret(inner), ..) => order_sets(inner, input, paths, shape),
        // A flattened list or set is represented by its single element.
        (stored @ PropertyValue::Object(_), _, Shape::List(element) | Shape::Set(element)) => {
            order_sets(stored, input, paths, element);
        }
        (PropertyValue::Object(entries), PropertyValue::Object(inputs), shape) => {
            order_entries(entries, inputs, paths, &entry_schema(shape));
        }
        (PropertyValue::Array(items), PropertyValue::Array(inputs), shape) => {
            if let Shape::Set(element) = shape {
                *items = in_input_order(items, inputs, paths, element);
            }
            for (index, (item, input)) in items.iter_mut().zip(inputs).enumerate() {
                order_sets(item, input, &paths_under_index(paths, index), outputs::element_shape(shape, index));
            }
        }
        _ => {}
    }
}

/// Returns the stored elements, each at the position of its input. Those without an input fill the gaps.
fn in_input_order(
    stored: &[PropertyValue],
    inputs: &[PropertyValue],
    paths: &[PathSteps<'_>],
    element: &Shape,
) -> Vec<PropertyValue> {
    let partners = pair_set_elements(inputs, stored, paths, element);
    let paired: HashSet<_> = partners.iter().flatten().map(|partner| ptr::from_ref(*partner)).collect();
    let mut unpaired = stored.iter().filter(|item| !paired.contains(&ptr::from_ref(*item)));

    let mut ordered: Vec<_> = partners.into_iter().filter_map(|partner| partner.or_else(|| unpaired.next())).collect();
    ordered.extend(unpaired);
    ordered.into_iter().cloned().collect()
}
