//! Finds the changes that force replacement.

use std::collections::HashSet;

use denobridge_core::cty::{Path, Type, Value, ValueKind};
use denobridge_core::planning::keyed_elements;

use super::equality::{is_unchanged, pair_elements};
use super::traversal::is_empty_collection;
use crate::model::{FieldRules, ReplacePolicy};

/// The changes that can force replacement.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    AllValues,
    /// Ignores a value that the object did not have, such as one in a new block.
    StoredValues,
}

/// Returns the paths that force replacement. Computed attributes of `planned` must not be marked unknown yet, because
/// an unrelated update would then replace the object.
pub(super) fn find_replace_paths(rules: &FieldRules, prior: &Value, planned: &Value) -> Vec<Path> {
    let mut paths = Vec::new();
    collect_replace_paths(rules, Scope::AllValues, Some(prior), Some(planned), &mut Path::root(), &mut paths);
    paths
}

/// Appends the paths at or below `path` that force replacement. `prior` or `planned` is `None` if its parent object or
/// element does not exist.
pub(super) fn collect_replace_paths(
    rules: &FieldRules,
    scope: Scope,
    prior: Option<&Value>,
    planned: Option<&Value>,
    path: &mut Path,
    paths: &mut Vec<Path>,
) {
    if !rules.contains.replacement {
        return;
    }

    let null = Value::null(Type::Dynamic);
    let before = prior.unwrap_or(&null);
    let after = planned.unwrap_or(&null);

    // Adding or removing the parent does not change a value that is null or empty.
    let is_absent = |value: &Value| value.is_null() || is_empty_collection(value);
    let is_same = match (prior, planned) {
        (_, None) => is_absent(before),
        (None, _) => is_absent(after),
        _ => is_unchanged(rules, before, after),
    };
    if is_same || (scope == Scope::StoredValues && before.is_null()) {
        return;
    }

    let replaces = match rules.replacement {
        Some(ReplacePolicy::Always) => true,
        Some(ReplacePolicy::If(condition)) => !after.is_wholly_known() || condition(before, after),
        None => false,
    };

    // An unknown value may hide a nested change that forces replacement. Assume that it does, because Terraform
    // rejects a plan that only becomes a replacement during apply.
    if replaces || !after.is_known() {
        paths.push(path.clone());
        return;
    }

    // A replacement path cannot point into a set, so report the set as a whole.
    let is_set = |value: &Value| matches!(value.kind(), ValueKind::Set(..));
    if is_set(before) || is_set(after) {
        if set_requires_replace(rules.element_rules(), scope, before, after) {
            paths.push(path.clone());
        }
        return;
    }

    // Visit each child that exists before or after the change, once.
    let mut seen = HashSet::new();
    for (step, _) in keyed_elements(after).into_iter().chain(keyed_elements(before)) {
        if !seen.insert(step.clone()) {
            continue;
        }

        let rules = rules.child(&step);
        let prior = before.step(&step);
        let planned = after.step(&step);

        path.push(step);
        collect_replace_paths(rules, scope, prior, planned, path, paths);
        path.pop();
    }
}

/// Returns `true` if the changes to a set's elements force replacement.
///
/// Set elements have no identity, so each changed element is treated as an edit of the most similar prior element. If
/// several are equally similar and any of those edits would force replacement, the resource is replaced, because
/// `update` cannot move an immutable value between elements.
fn set_requires_replace(rules: &FieldRules, scope: Scope, prior: &Value, planned: &Value) -> bool {
    let prior = prior.as_elements().unwrap_or_default();
    let planned = planned.as_elements().unwrap_or_default();

    // Ignore the elements that did not change.
    let partners = pair_elements(rules, prior, planned);
    let paired: HashSet<usize> = partners.iter().flatten().copied().collect();
    let removed: Vec<&Value> =
        (0..prior.len()).filter(|index| !paired.contains(index)).map(|index| &prior[index]).collect();
    let added: Vec<&Value> =
        planned.iter().zip(&partners).filter(|(_, partner)| partner.is_none()).map(|(element, _)| element).collect();

    // Match each element of the shorter list with a candidate from the longer one. `as_edit` orders such a match as
    // `(prior, planned)`.
    let set_grows = removed.len() <= added.len();
    let (mut pending, mut candidates) = if set_grows { (removed, added) } else { (added, removed) };
    let as_edit = |element, candidate| if set_grows { (element, candidate) } else { (candidate, element) };
    let forces_replacement = |(prior, planned)| {
        let mut paths = Vec::new();
        collect_replace_paths(rules, scope, prior, planned, &mut Path::root(), &mut paths);
        !paths.is_empty()
    };

    // Each match removes a candidate, which can resolve a tie for another element, so repeat until all are matched.
    while !pending.is_empty() {
        let pending_before = pending.len();
        pending.retain(|element| {
            let edits: Vec<_> = candidates.iter().map(|candidate| as_edit(Some(*element), Some(*candidate))).collect();
            let distances: Vec<_> =
                edits.iter().map(|(prior, planned)| count_changed_attributes(rules, *prior, *planned)).collect();
            let shortest = distances.iter().min();
            let closest: Vec<_> = (0..edits.len()).filter(|index| Some(&distances[*index]) == shortest).collect();

            // The element stays pending if any of its closest edits would force replacement.
            let Some(&partner) = closest.first() else { return true };
            if closest.iter().any(|index| forces_replacement(edits[*index])) {
                return true;
            }

            candidates.swap_remove(partner);
            false
        });

        // If a pass matches nothing, the remaining elements cannot be updated in place.
        if pending.len() == pending_before {
            return true;
        }
    }

    // The leftover candidates are additions or removals.
    candidates.into_iter().any(|candidate| forces_replacement(as_edit(None, Some(candidate))))
}

/// The number of attributes in which two elements differ.
fn count_changed_attributes(rules: &FieldRules, prior: Option<&Value>, planned: Option<&Value>) -> usize {
    let Some(planned) = planned else { return 0 };

    keyed_elements(planned)
        .into_iter()
        .filter(|(step, desired)| {
            let existing = prior.and_then(|prior| prior.step(step));
            existing.is_none_or(|existing| !is_unchanged(rules.child(step), existing, desired))
        })
        .count()
}
