//! Semantic equality of attribute values.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use denobridge_core::cty::{PathStep, Value, ValueKind};
use denobridge_core::planning::{keyed_elements, same_value, unknowns_as_null, with_elements};

use super::traversal::map_children;
use crate::model::{FieldKind, FieldRules};

/// Returns `true` if both values are known, non-null and equal according to the field's custom equality function.
pub(super) fn is_semantically_equal(rules: &FieldRules, left: &Value, right: &Value) -> bool {
    let is_comparable = |value: &Value| !value.is_null() && value.is_wholly_known();
    rules.equality.is_some_and(|equal| is_comparable(left) && is_comparable(right) && equal(left, right))
}

/// Returns `true` if `desired` does not change `existing`. A null computed attribute in `desired` matches any value.
pub(super) fn is_unchanged(rules: &FieldRules, existing: &Value, desired: &Value) -> bool {
    if desired.is_null() {
        return rules.schema.is_computed || existing.is_null();
    }
    if same_value(existing, desired) || is_semantically_equal(rules, existing, desired) {
        return true;
    }

    match (existing.kind(), desired.kind()) {
        // Set elements have no keys, so each desired element needs its own matching existing element.
        (ValueKind::Set(_, existing), ValueKind::Set(_, desired)) => {
            existing.len() == desired.len()
                && pair_elements(rules.element_rules(), existing, desired).iter().all(Option::is_some)
        }
        // Compare other containers by index or key, applying each child's own rules.
        (ValueKind::List(..), ValueKind::List(..))
        | (ValueKind::Tuple(_), ValueKind::Tuple(_))
        | (ValueKind::Map(..), ValueKind::Map(..))
        | (ValueKind::Object(_), ValueKind::Object(_)) => {
            existing.children().count() == desired.children().count()
                && keyed_elements(desired).iter().all(|(step, desired)| {
                    existing.step(step).is_some_and(|existing| is_unchanged(rules.child(step), existing, desired))
                })
        }
        _ => false,
    }
}

/// Returns, for each desired set element, the index of an existing element that it [leaves unchanged](is_unchanged).
pub(super) fn pair_elements(rules: &FieldRules, existing: &[Value], desired: &[Value]) -> Vec<Option<usize>> {
    // Group the existing elements by fingerprint, to avoid comparing every pair.
    let mut unpaired: HashMap<u64, Vec<usize>> = HashMap::new();
    for (index, element) in existing.iter().enumerate() {
        unpaired.entry(fingerprint(rules, element)).or_default().push(index);
    }

    // Match the most specific elements first. An element that omits a computed attribute could otherwise claim the
    // only match of an element that sets it.
    let mut order: Vec<usize> = (0..desired.len()).collect();
    order.sort_by_cached_key(|index| Reverse(count_non_null(&desired[*index])));

    let mut partners = vec![None; desired.len()];
    for index in order {
        let element = &desired[index];
        let Some(candidates) = unpaired.get_mut(&fingerprint(rules, element)) else { continue };
        let position = candidates.iter().position(|candidate| is_unchanged(rules, &existing[*candidate], element));
        partners[index] = position.map(|position| candidates.remove(position));
    }

    partners
}

/// Hashes a set element such that any two elements that `is_unchanged` matches have the same hash.
fn fingerprint(rules: &FieldRules, value: &Value) -> u64 {
    let mut hasher = DefaultHasher::new();
    match value.kind() {
        // These values can match without being identical, so they must not affect the hash.
        _ if rules.schema.is_computed || rules.equality.is_some() => {}
        ValueKind::Null(_) | ValueKind::Unknown(..) | ValueKind::Set(..) => {}
        leaf @ (ValueKind::Bool(_) | ValueKind::Number(_) | ValueKind::String(_)) => leaf.hash(&mut hasher),
        _ => {
            for (step, child) in keyed_elements(value) {
                fingerprint(rules.child(&step), child).hash(&mut hasher);
            }
        }
    }
    hasher.finish()
}

fn count_non_null(value: &Value) -> usize {
    usize::from(!value.is_null()) + value.children().map(count_non_null).sum::<usize>()
}

/// Replaces values in a handler's result with their semantically equal counterparts from `request`. Terraform would
/// otherwise reject the result or report drift. Also restores the timeouts, which remote APIs do not store.
pub(crate) fn normalize_to_request(rules: &FieldRules, result: &Value, request: &Value) -> Value {
    // Skip the traversal if no field at or below this one has semantic equality or timeouts.
    if !rules.contains.equality {
        return result.clone();
    }
    if rules.kind == FieldKind::Timeouts || is_semantically_equal(rules, request, result) {
        return request.clone().with_marks(result.marks());
    }

    // Set elements have no keys, so pair them by content. Unknown values become null, which matches any computed value.
    if let (ValueKind::Set(_, returned), ValueKind::Set(_, requested)) = (result.kind(), request.kind()) {
        let without_unknowns: Vec<Value> = requested.iter().map(unknowns_as_null).collect();
        let partners = pair_elements(rules.element_rules(), returned, &without_unknowns);

        let mut elements = returned.to_vec();
        for (partner, requested) in partners.into_iter().zip(requested.iter()) {
            if let Some(index) = partner {
                elements[index] = normalize_to_request(rules.element_rules(), &returned[index], requested);
            }
        }
        return with_elements(result, elements);
    }

    map_children(result, |step, child| match request.step(step) {
        Some(requested) => normalize_to_request(rules.child(step), child, requested),
        None => child.clone(),
    })
}

/// Replaces values inside set elements with semantically equal values from the prior elements.
///
/// This keeps the plan stable if an element turns out to match a prior element once its unknown values are resolved.
pub(super) fn normalize_set_elements(rules: &FieldRules, planned: &Value, prior: &Value) -> Value {
    if !rules.contains.equality || !rules.schema.is_nested {
        return planned.clone();
    }

    match planned.kind() {
        ValueKind::Set(..) => normalize_to_prior(rules, planned, &[prior]),
        _ => map_children(planned, |step, part| match prior.step(step) {
            Some(prior) => normalize_set_elements(rules.child(step), part, prior),
            None => part.clone(),
        }),
    }
}

fn normalize_to_prior(rules: &FieldRules, desired: &Value, candidates: &[&Value]) -> Value {
    if !rules.contains.equality || candidates.iter().any(|prior| same_value(prior, desired)) {
        return desired.clone();
    }
    if let Some(prior) = candidates.iter().find(|prior| is_semantically_equal(rules, prior, desired)) {
        return (*prior).clone().with_marks(desired.marks_deep());
    }

    let normalized = map_children(desired, |step, child| {
        let candidates: Vec<&Value> = match step {
            // A set element has no key, so it may correspond to any prior element.
            PathStep::Element(_) => candidates.iter().flat_map(|prior| prior.children()).collect(),
            _ => candidates.iter().filter_map(|prior| prior.step(step)).collect(),
        };
        normalize_to_prior(rules.child(step), child, &candidates)
    });

    // Normalization must not merge distinct set elements that are semantically equal.
    if normalized.children().count() == desired.children().count() { normalized } else { desired.clone() }
}
