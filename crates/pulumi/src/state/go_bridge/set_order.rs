//! Preserves the order of sets in outputs.
//!
//! Terraform sets become ordered arrays in Pulumi. The Go bridge uses the provider's order, and denobridge uses
//! Terraform's. A refresh that finds the same elements keeps the stored order to avoid a spurious diff.

use std::collections::{BTreeMap, VecDeque};

use denobridge_sdk_gen::{ObjectNames, Shape};

use super::DELTA;
use super::delta::Delta;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::state::raw;

/// Reorders each set in `outputs` to match `stored`, if both have the same elements.
pub(in crate::state) fn preserve_set_order(outputs: &mut PropertyMap, stored: &PropertyMap, names: &ObjectNames) {
    let mut delta = outputs.get(DELTA).and_then(|delta| Delta::from_property(delta).ok());
    if reorder_object(outputs, stored, delta.as_mut(), names)
        && let Some(delta) = delta
    {
        outputs.insert(DELTA.to_owned(), delta.to_property());
    }
}

/// Returns whether any nested set was reordered.
fn reorder_object(
    entries: &mut PropertyMap,
    stored: &PropertyMap,
    delta: Option<&mut Delta>,
    names: &ObjectNames,
) -> bool {
    let mut parts = match delta {
        Some(Delta::Object(object)) => Some(&mut object.parts),
        _ => None,
    };

    let mut moved = false;
    for field in names.fields() {
        let Some(property) = entries.get_mut(&*field.pulumi) else { continue };
        let Some(stored) = stored.get(&*field.pulumi) else { continue };

        let delta = parts.as_mut().and_then(|parts| parts.get_mut(&*field.pulumi));
        moved |= reorder_value(property, stored, delta, &field.shape);
    }

    moved
}

fn reorder_value(
    property: &mut PropertyValue,
    stored: &PropertyValue,
    delta: Option<&mut Delta>,
    shape: &Shape,
) -> bool {
    // Only sets are reordered. The other arms search for nested sets, passing on the matching part of the delta. The
    // result is `true` if any element moved.
    match (property, stored.plain(), shape) {
        (PropertyValue::Secret(inner), stored, shape) => reorder_value(inner, stored, delta, shape),
        (PropertyValue::Array(items), PropertyValue::Array(stored), Shape::Set(_)) => reorder_set(items, stored, delta),
        (PropertyValue::Array(items), PropertyValue::Array(stored), Shape::List(element)) => {
            let mut parts = match delta {
                Some(Delta::Array(parts)) => Some(parts),
                _ => None,
            };

            let mut moved = false;
            for (index, (item, stored)) in items.iter_mut().zip(stored).enumerate() {
                let delta = parts.as_mut().and_then(|parts| parts.get_mut(&index));
                moved |= reorder_value(item, stored, delta, element);
            }
            moved
        }
        (PropertyValue::Object(entries), PropertyValue::Object(stored), Shape::Map(element)) => {
            let mut parts = match delta {
                Some(Delta::Map(parts)) => Some(parts),
                _ => None,
            };

            let mut moved = false;
            for (key, item) in entries {
                let Some(stored) = stored.get(key) else { continue };
                let delta = parts.as_mut().and_then(|parts| parts.get_mut(key));
                moved |= reorder_value(item, stored, delta, element);
            }
            moved
        }
        (PropertyValue::Object(entries), PropertyValue::Object(stored), Shape::Object(names)) => {
            reorder_object(entries, stored, delta, names)
        }
        // A flattened list or set is represented by its single element.
        (property @ PropertyValue::Object(_), stored, Shape::List(element) | Shape::Set(element)) => match delta {
            Some(Delta::Plural(inner)) => reorder_value(property, stored, Some(inner), element),
            _ => false,
        },
        _ => false,
    }
}

fn reorder_set(items: &mut Vec<PropertyValue>, stored: &[PropertyValue], delta: Option<&mut Delta>) -> bool {
    let Some(order) = find_permutation(items, stored) else { return false };

    *items = order.iter().filter_map(|from| items.get(*from).cloned()).collect();

    // The deltas of the elements are keyed by index, so they have to move with their elements.
    if let Some(Delta::Array(parts)) = delta {
        *parts = order.iter().enumerate().filter_map(|(to, from)| Some((to, parts.remove(from)?))).collect();
    }

    true
}

/// Returns the index in `items` of each stored element, or `None` if the elements differ or are already in order.
fn find_permutation(items: &[PropertyValue], stored: &[PropertyValue]) -> Option<Vec<usize>> {
    let key = |item: &PropertyValue| raw::to_untyped_json(item).to_string();

    let mut indexes: BTreeMap<String, VecDeque<usize>> = BTreeMap::new();
    for (index, item) in items.iter().enumerate() {
        indexes.entry(key(item)).or_default().push_back(index);
    }

    let mut order = Vec::with_capacity(stored.len());
    for item in stored {
        order.push(indexes.get_mut(&key(item))?.pop_front()?);
    }

    if order.len() != items.len() || order.is_sorted() {
        return None;
    }
    Some(order)
}
