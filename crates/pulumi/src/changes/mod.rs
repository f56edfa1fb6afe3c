//! Turns a plan into the detailed diff that a preview displays.
//!
//! A detailed diff holds only paths. The engine takes old values from the stored outputs and new values from the inputs
//! (`TranslateDetailedDiff`), and never sees the plan. Each path must therefore be valid for the outputs and the
//! inputs.

pub(crate) mod detailed_diff;
mod differ;
mod features;
mod matching;
mod outside;
mod pairing;
mod paths;
mod planned_defaults;
mod subsequence;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod write_only;

use std::cell::LazyCell;
use std::sync::Arc;

use denobridge_core::matching::PathSet;
use denobridge_core::planning::{Action, same_value};
use denobridge_sdk_gen::{Field, FieldSource, ObjectNames, PropertyPath, PropertyStep};

use self::detailed_diff::{ChangeKind, DetailedDiff};
use self::differ::{DiffCause, DiffEntry, Differ, ValueVersions};
pub(crate) use self::features::element_position;
pub(crate) use self::matching::{is_zero, object_names, state_matches_input};
pub(crate) use self::outside::{Effect, OutsideChange, outside_changes, value_at};
pub(crate) use self::paths::changed_paths;
pub(crate) use self::planned_defaults::planned_defaults;
use crate::conventions::Conventions;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::resource::{ResourceEdit, ResourcePlan};
use crate::translate::outputs;

pub(crate) fn detailed_diff(
    fields: &ObjectNames,
    conventions: Conventions,
    plan: &ResourcePlan,
    edit: &ResourceEdit<'_>,
) -> DetailedDiff {
    let keeps_write_only = write_only::keeps_values(fields, conventions, plan);
    let compared = fields.fields().filter(|field| !(field.write_only && keeps_write_only));
    let mut entries: Vec<_> = compared.flat_map(|field| diff_property(fields, field, plan, edit)).collect();
    let is_ignored = |path: &PropertyPath| edit.ignored.iter().any(|ignored| ignored.contains(path));
    let causes: Vec<_> =
        plan.requires_replace.iter().map(|path| fields.to_pulumi(path)).filter(|path| !is_ignored(path)).collect();

    // Side effects are only listed when nothing else explains the change.
    let max_cause = if conventions.shows_planned_defaults() { DiffCause::Provider } else { DiffCause::Program };
    if entries.iter().any(|entry| entry.cause <= max_cause) {
        entries.retain(|entry| entry.cause <= max_cause);
    }

    // Attribute each cause of the replacement to the entries that the diff already lists.
    let mut replacing: Vec<&[PropertyStep]> = Vec::new();
    let mut unexplained = Vec::new();
    let listed_paths = LazyCell::new(|| entries.iter().map(|entry| entry.path.steps()).collect::<PathSet<'_, _>>());
    for cause in &causes {
        // An insertion shifts list elements, so the provider may blame an index that is not displayed.
        let list = cause.steps().split(|step| matches!(step, PropertyStep::Index(_))).next().unwrap_or_default();
        if listed_paths.overlaps(cause.steps()) {
            replacing.push(cause.steps());
        } else if listed_paths.overlaps(list) {
            replacing.push(list);
        } else {
            unexplained.push(cause);
        }
    }

    let mut detailed = DetailedDiff::default();
    let replaced: PathSet<'_, _> = replacing.iter().copied().collect();
    for DiffEntry { path, change, input_diff, .. } in &entries {
        detailed.add(path.clone(), *change, replaced.overlaps(path.steps()), *input_diff);
    }

    // If no entry accounts for the replacement, list the provider's paths so that the diff still reports it.
    if replacing.is_empty() {
        let replace = true;
        let input_diff = true;
        for path in unexplained {
            detailed.add(path.clone(), ChangeKind::Update, replace, input_diff);
        }
    }

    detailed
}

/// Returns the differences in one top-level property.
fn diff_property(fields: &ObjectNames, field: &Field, plan: &ResourcePlan, edit: &ResourceEdit<'_>) -> Vec<DiffEntry> {
    let path: PropertyPath = [PropertyStep::Name(Arc::clone(&field.pulumi))].into_iter().collect();
    if edit.ignored.iter().any(|ignored| ignored.contains(&path)) {
        return Vec::new();
    }

    let property = |map: &PropertyMap| map.get(&*field.pulumi).map(PropertyValue::without_secrets);
    let stored = property(edit.outputs);
    let old_input = property(edit.old_inputs);
    let input = property(edit.inputs);

    let whole = |change, cause| vec![DiffEntry { path: path.clone(), change, cause, input_diff: true }];
    if field.write_only {
        // A write-only value only reaches the provider along with another change.
        if plan.action == Action::NoOp || old_input == input {
            return Vec::new();
        }
        return whole(ChangeKind::between(old_input.is_some(), input.is_some()), DiffCause::Program);
    }

    let output = |state| outputs::property_in(fields, field, state).map(|value| value.without_secrets());
    let before = output(&plan.prior.value);
    let after = output(&plan.planned);

    // The plan keeps a computed value that the program no longer sets, but a new object does not inherit it.
    if plan.action == Action::Replace && before == after && field.computed && old_input.is_some() && input.is_none() {
        return whole(ChangeKind::Delete, DiffCause::Program);
    }

    let mut differ = Differ::new(path.clone(), edit.ignored);
    let sides = ValueVersions {
        before: before.as_ref(),
        after: after.as_ref(),
        stored: stored.as_ref(),
        old_input: old_input.as_ref(),
        input: input.as_ref(),
    };
    differ.diff_field(field, sides);
    let entries = differ.into_entries();

    // SDKv2 can plan an unknown block as unchanged.
    let is_unknown_block = matches!(field.source, FieldSource::Block(_))
        && plan.config.attribute(&field.terraform).is_some_and(|block| !block.is_wholly_known());
    if is_unknown_block && !entries.iter().any(|entry| entry.cause == DiffCause::Program) {
        return whole(ChangeKind::between(old_input.is_some(), true), DiffCause::Program);
    }

    // Converting to property values drops types and any precision beyond an `f64`, which can hide a change. Compare
    // the Terraform values too.
    let exact = plan.prior.value.attribute(&field.terraform).zip(plan.planned.attribute(&field.terraform));
    if before == after && before.is_some() && exact.is_some_and(|(before, after)| !same_value(before, after)) {
        let cause = if old_input == input { DiffCause::SideEffect } else { DiffCause::Program };
        return whole(ChangeKind::Update, cause);
    }

    entries
}
