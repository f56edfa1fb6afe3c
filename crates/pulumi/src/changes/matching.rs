//! Matches the elements of lists and sets across the prior state, the plan and the inputs.
//!
//! Equality is not enough: providers fill in defaults, normalise values, and mix up null and empty.

use std::collections::{BTreeMap, BTreeSet};

use denobridge_sdk_gen::{ObjectNames, Shape};

use super::differ::ValueVersions;
use super::pairing::Pairing;
use super::subsequence;
use crate::property_value::PropertyValue;
use crate::translate::outputs::element_shape;

/// Elements by the index at which a preview displays them.
type IndexedElements<T> = BTreeMap<usize, T>;

/// A prior element that a set loses.
#[derive(Clone, Copy)]
pub(super) struct RemovedElement<'v> {
    pub(super) value: &'v PropertyValue,
    /// The old input that produced the element.
    pub(super) input: Option<&'v PropertyValue>,
}

pub(super) fn array_items(value: Option<&PropertyValue>) -> &[PropertyValue] {
    match value.map(PropertyValue::plain) {
        Some(PropertyValue::Array(items)) => items,
        _ => &[],
    }
}

pub(super) fn object_entry<'v>(value: Option<&'v PropertyValue>, key: &str) -> Option<&'v PropertyValue> {
    match value.map(PropertyValue::plain) {
        Some(PropertyValue::Object(entries)) => entries.get(key),
        _ => None,
    }
}

/// Returns the fields of an object of this shape, which may be a flattened list or set. Maps and dynamic values have
/// none.
pub(crate) fn object_names(shape: &Shape) -> Option<&ObjectNames> {
    match shape {
        Shape::Object(names) => Some(names),
        Shape::List(element) | Shape::Set(element) => object_names(element),
        _ => None,
    }
}

/// Returns `true` if SDKv2 uses this value for an unset attribute. An empty block is not zero: its presence can matter.
pub(crate) fn is_zero(value: &PropertyValue, shape: &Shape) -> bool {
    match value.plain() {
        PropertyValue::Null => true,
        _ if *shape == Shape::Dynamic => false,
        PropertyValue::Bool(value) => !value,
        PropertyValue::Number(number) => *number == 0.0,
        PropertyValue::String(string) => string.is_empty(),
        PropertyValue::Array(items) => items.is_empty(),
        PropertyValue::Object(entries) => entries.is_empty() && object_names(shape).is_none(),
        _ => false,
    }
}

/// Returns `true` if a state contains everything that an input sets.
pub(crate) fn state_matches_input(state: Option<&PropertyValue>, input: Option<&PropertyValue>, shape: &Shape) -> bool {
    use PropertyValue::{Array, Asset, Null, Object};

    #[cfg(test)]
    super::tests::count_comparison();

    match (state.map(PropertyValue::plain), input.map(PropertyValue::plain)) {
        // An unset input requires nothing, and an asset cannot be compared with its stored form.
        (_, None | Some(Null | Asset(_))) => true,
        // The state may omit a zero value.
        (None, Some(input)) => is_zero(input, shape),
        (Some(Object(state)), Some(Object(input))) => match object_names(shape) {
            // Compare a block field by field. Write-only values never reach the state.
            Some(names) => names
                .fields()
                .filter(|field| !field.write_only)
                .all(|field| state_matches_input(state.get(&*field.pulumi), input.get(&*field.pulumi), &field.shape)),
            // Unlike a block, a map must not have keys that the input lacks.
            None => {
                let element = element_shape(shape, 0);
                state.keys().all(|key| input.contains_key(key))
                    && input.iter().all(|(key, value)| state_matches_input(state.get(key), Some(value), element))
            }
        },
        (Some(Array(state)), Some(Array(input))) if state.len() == input.len() => match shape {
            Shape::Set(element) => Pairing::with_inputs(state, input, element).unpaired.is_empty(),
            _ => (0..input.len()).all(|at| state_matches_input(state.get(at), input.get(at), element_shape(shape, at))),
        },
        (Some(state), Some(input)) => {
            // Scalars are converted to the schema's type, so `1` also matches `"1"`.
            state == input || scalar_to_string(state).is_some_and(|state| Some(state) == scalar_to_string(input))
        }
    }
}

/// Returns the indexes of the removed and added elements of a list. The index of a changed element is in both sets.
pub(super) fn list_edits(
    before: &[PropertyValue],
    after: &[PropertyValue],
    inputs: &[PropertyValue],
    shape: &Shape,
) -> (BTreeSet<usize>, BTreeSet<usize>) {
    let stays = |old: usize, new: usize| match (before.get(old), after.get(new)) {
        (Some(before), Some(after)) => is_unchanged(before, after, inputs.get(new), element_shape(shape, new)),
        _ => false,
    };
    let keys = |list: &[PropertyValue]| -> Vec<_> {
        list.iter().enumerate().map(|(index, item)| element_key(item, element_shape(shape, index))).collect()
    };

    // Align the lists, so that an insertion does not mark every later element as changed.
    let mut removed: BTreeSet<_> = (0..before.len()).collect();
    let mut added: BTreeSet<_> = (0..after.len()).collect();
    for (old, new) in subsequence::common_subsequence(&keys(before), &keys(after)) {
        if stays(old, new) {
            removed.remove(&old);
            added.remove(&new);
        }
    }

    // Compare by index instead if at most one element changes, or if that gives a shorter diff than the alignment.
    let length = before.len().max(after.len());
    let positional: BTreeSet<_> = (0..length).filter(|&index| before.get(index) != after.get(index)).collect();
    let changed_in_place = positional.iter().filter(|&&index| !stays(index, index)).count();
    if changed_in_place > 1 && removed.union(&added).count() <= changed_in_place {
        (removed, added)
    } else {
        (positional.clone(), positional)
    }
}

/// Returns the removed and added elements of a set, or `None` if a preview has no index at which to show an element.
pub(super) fn set_edits<'v>(
    sides: ValueVersions<'v>,
    element: &Shape,
) -> Option<(IndexedElements<RemovedElement<'v>>, IndexedElements<&'v PropertyValue>)> {
    let before = array_items(sides.before);
    let after = array_items(sides.after);
    let stored = array_items(sides.stored);
    let inputs = array_items(sides.input);

    // Pair each planned element with its input and its prior element, and each prior element with its stored output.
    let sources = Pairing::with_similar_inputs(after, inputs, element);
    let planned_inputs: Vec<_> = sources.partners.iter().map(|source| source.map(|index| &inputs[index])).collect();
    let mut survivors = Pairing::with_prior(after, &planned_inputs, before, element);
    let outputs = Pairing::with_inputs(before, stored, element);

    // Pairing tolerates unset and recomputed fields, which are changes after all if the program edited them.
    let prior_inputs = element_inputs(before, array_items(sides.old_input), element);
    for (new, partner) in survivors.partners.iter_mut().enumerate() {
        let has_edit = |old: &mut usize| {
            let Some(inputs) = prior_inputs[*old].zip(planned_inputs[new]) else { return false };
            has_edited_field((&before[*old], &after[new]), inputs, element)
        };
        survivors.unpaired.extend(partner.take_if(has_edit));
    }

    // A preview shows a removed element at its index in the outputs, and an added one at its index in the inputs.
    let mut removed = IndexedElements::new();
    for &old in &survivors.unpaired {
        removed.insert(outputs.partners[old]?, RemovedElement { value: &before[old], input: prior_inputs[old] });
    }

    let mut added = IndexedElements::new();
    for (new, value) in after.iter().enumerate() {
        if survivors.partners[new].is_some() {
            continue;
        }

        // SDKv2 can plan a blank element in place of a removed one.
        let source = sources.partners[new];
        if source.is_none() && is_blank_block(value, element) {
            continue;
        }

        added.insert(source?, value);
    }

    Some((removed, added))
}

/// Returns the input that produced each element of a set.
fn element_inputs<'v>(
    elements: &[PropertyValue],
    inputs: &'v [PropertyValue],
    shape: &Shape,
) -> Vec<Option<&'v PropertyValue>> {
    if inputs.is_empty() {
        return vec![None; elements.len()];
    }

    let pairing = Pairing::with_similar_inputs(elements, inputs, shape);
    pairing.partners.into_iter().map(|source| source.map(|index| &inputs[index])).collect()
}

/// Returns `true` if a field differs both between two versions of an element and between their inputs.
fn has_edited_field(
    values: (&PropertyValue, &PropertyValue),
    inputs: (&PropertyValue, &PropertyValue),
    shape: &Shape,
) -> bool {
    let Some(names) = object_names(shape) else { return false };

    names.fields().any(|field| {
        [values, inputs].into_iter().all(|versions| {
            let [old, new] = <[_; 2]>::from(versions)
                .map(|object| object_entry(Some(object), &field.pulumi).filter(|value| !value.is_null()));

            // The order of a nested set is not an edit.
            match (old, new) {
                (Some(old), Some(new)) => {
                    !state_matches_input(Some(old), Some(new), &field.shape)
                        || !state_matches_input(Some(new), Some(old), &field.shape)
                }
                _ => old != new,
            }
        })
    })
}

pub(super) fn is_blank_block(value: &PropertyValue, shape: &Shape) -> bool {
    let empty_block = PropertyValue::Object(BTreeMap::new());
    matches!(shape, Shape::Object(_)) && is_unchanged(&empty_block, value, None, shape)
}

/// Returns `true` if a planned value equals the prior one, apart from unset attributes that are computed again or stay
/// blank.
pub(super) fn is_unchanged(
    before: &PropertyValue,
    after: &PropertyValue,
    input: Option<&PropertyValue>,
    shape: &Shape,
) -> bool {
    use PropertyValue::{Array, Object, Unknown};

    #[cfg(test)]
    super::tests::count_comparison();

    match (before, after, object_names(shape)) {
        (Object(before), Object(after), Some(names)) => {
            let fields_match = names.fields().filter(|field| field.is_input()).all(|field| {
                let input = object_entry(input, &field.pulumi).filter(|input| !input.is_null());
                match (before.get(&*field.pulumi), after.get(&*field.pulumi)) {
                    // An unknown field is a change if the program sets it. Otherwise, it is only computed again.
                    (_, Some(Unknown)) => input.is_none(),
                    (Some(before), Some(after)) => is_unchanged(before, after, input, &field.shape),
                    // An absent field is equivalent to a zero value.
                    (before, after) => before.or(after).is_none_or(|value| is_zero(value, &field.shape)),
                }
            });
            fields_match && !matches!(input, Some(Unknown))
        }
        (Array(old), Array(new), Some(_)) if old.len() == new.len() => {
            let element = element_shape(shape, 0);
            if matches!(shape, Shape::Set(_)) {
                // Sets are unordered, so pair the elements and require that none is added or removed.
                let sides = ValueVersions {
                    before: Some(before),
                    after: Some(after),
                    stored: Some(before),
                    old_input: None,
                    input,
                };
                let edits = set_edits(sides, element);
                return edits.is_some_and(|(removed, added)| removed.is_empty() && added.is_empty());
            }

            let inputs = array_items(input);
            (0..new.len()).all(|index| is_unchanged(&old[index], &new[index], inputs.get(index), element))
        }
        _ => before == after,
    }
}

/// Returns a comparison key for an element. The key ignores computed attributes, blank attributes and the order of
/// sets.
pub(super) fn element_key(value: &PropertyValue, shape: &Shape) -> String {
    let mut parts: Vec<String> = match value.plain() {
        PropertyValue::Object(entries) => entries
            .iter()
            .filter_map(|(name, value)| {
                let shape = match object_names(shape).and_then(|names| names.by_pulumi(name)) {
                    Some(field) if field.computed || is_zero(value, &field.shape) => return None,
                    Some(field) => &field.shape,
                    None => element_shape(shape, 0),
                };
                Some(format!("{name}={}", element_key(value, shape)))
            })
            .collect(),
        PropertyValue::Array(items) => items.iter().map(|item| element_key(item, element_shape(shape, 0))).collect(),
        leaf => return scalar_to_string(leaf).unwrap_or_default(),
    };

    parts.sort();
    format!("({})", parts.join(","))
}

/// Converts a primitive to a string. Programs may pass numbers and booleans as strings.
pub(super) fn scalar_to_string(value: &PropertyValue) -> Option<String> {
    match value {
        PropertyValue::String(string) => Some(string.clone()),
        PropertyValue::Number(number) => Some(number.to_string()),
        PropertyValue::Bool(value) => Some(value.to_string()),
        _ => None,
    }
}
