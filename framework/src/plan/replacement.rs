//! Finds the changes that force replacement.

use std::collections::HashSet;

use denobridge_core::cty::{Path, PathStep, Type, Value, ValueKind};
use denobridge_core::planning::keyed_elements;

use super::equality::{is_unchanged, pair_elements};
use super::traversal::is_empty_collection;
use crate::model::{FieldRules, ReplacePolicy};

/// Returns the paths that force replacement. Computed attributes of `planned` must not be marked unknown yet, because
/// an unrelated update would then replace the object.
pub(super) fn find_replace_paths(rules: &FieldRules, prior: &Value, planned: &Value) -> Vec<Path> {
    let mut found = Vec::new();
    collect_replace_paths(rules, Some(prior), Some(planned), &mut Path::root(), &mut found);
    found
}

/// A value is `None` if the object or element that would hold it does not exist.
fn collect_replace_paths(
    rules: &FieldRules,
    prior: Option<&Value>,
    planned: Option<&Value>,
    path: &mut Path,
    found: &mut Vec<Path>,
) {
    if !rules.contains.replacement {
        return;
    }
    let null = Value::null(Type::Dynamic);
    let (before, after) = (prior.unwrap_or(&null), planned.unwrap_or(&null));
    let is_absent = |value: &Value| value.is_null() || is_empty_collection(value);
    let is_same = match (prior, planned) {
        (_, None) => is_absent(before),
        (None, _) => is_absent(after),
        _ => is_unchanged(rules, before, after),
    };
    if is_same {
        return;
    }
    let is_set = |value: &Value| matches!(value.kind(), ValueKind::Set(..));
    let replaces = match rules.replacement {
        Some(ReplacePolicy::Always) => true,
        Some(ReplacePolicy::If(condition)) if !after.is_wholly_known() || condition(before, after) => true,
        // Terraform rejects a plan that becomes a replacement during the apply.
        _ if !after.is_known() => true,
        // A path cannot name a set element.
        _ if is_set(before) || is_set(after) => set_requires_replace(rules.element_rules(), before, after),
        _ => {
            let mut seen = HashSet::new();
            let steps = keyed_elements(after).into_iter().chain(keyed_elements(before)).map(|(step, _)| step);
            for step in steps.filter(|step| seen.insert(step.clone())) {
                let (rules, prior, planned) = (rules.child(&step), before.step(&step), after.step(&step));
                path.push(step);
                collect_replace_paths(rules, prior, planned, path, found);
                path.pop();
            }
            false
        }
    };
    if replaces {
        found.push(path.clone());
    }
}

/// Whether a value that forces replacement changes in a set.
///
/// Elements have no identity, so a changed element is an edit of the most similar one. It is updated in place only if
/// no equally similar element would force replacement: `update` cannot move an immutable value between elements.
fn set_requires_replace(rules: &FieldRules, prior: &Value, planned: &Value) -> bool {
    let (prior, planned) = (prior.as_elements().unwrap_or_default(), planned.as_elements().unwrap_or_default());
    let partners = pair_elements(rules, prior, planned);
    let paired: HashSet<usize> = partners.iter().flatten().copied().collect();
    let removed: Vec<&Value> = (0..prior.len()).filter(|index| !paired.contains(index)).map(|at| &prior[at]).collect();
    let added: Vec<&Value> = planned.iter().zip(&partners).filter(|(_, it)| it.is_none()).map(|(it, _)| it).collect();

    // Every element of the shorter side has a partner.
    let grows = removed.len() <= added.len();
    let (mut pending, mut candidates) = if grows { (removed, added) } else { (added, removed) };
    let edit = |own, other| if grows { (own, other) } else { (other, own) };
    let replaces = |(prior, planned)| {
        let mut found = Vec::new();
        collect_replace_paths(rules, prior, planned, &mut Path::root(), &mut found);
        !found.is_empty()
    };
    while !pending.is_empty() {
        let count = pending.len();
        pending.retain(|element| {
            let edits: Vec<_> = candidates.iter().map(|other| edit(Some(*element), Some(*other))).collect();
            let distances: Vec<_> =
                edits.iter().map(|(prior, planned)| count_changed_attributes(rules, *prior, *planned)).collect();
            let least = distances.iter().min();
            let closest: Vec<_> = (0..edits.len()).filter(|index| Some(&distances[*index]) == least).collect();
            let partner = closest.first().filter(|_| !closest.iter().any(|index| replaces(edits[*index])));
            partner.map(|index| candidates.swap_remove(*index)).is_none()
        });
        if pending.len() == count {
            return true;
        }
    }
    candidates.into_iter().any(|other| replaces(edit(None, Some(other))))
}

/// The number of attributes in which two elements differ.
fn count_changed_attributes(rules: &FieldRules, prior: Option<&Value>, planned: Option<&Value>) -> usize {
    let is_kept = |step: &PathStep, desired: &Value| {
        prior.and_then(|prior| prior.step(step)).is_some_and(|prior| is_unchanged(rules.child(step), prior, desired))
    };
    planned.into_iter().flat_map(keyed_elements).filter(|(step, desired)| !is_kept(step, desired)).count()
}
