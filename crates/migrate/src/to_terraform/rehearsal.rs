//! Compares the plan for the future state with Pulumi's preview.

use std::collections::HashMap;

use super::plan::{MigrationPlan, Resource};
use crate::Result;
use crate::console::Console;
use crate::pulumi::Stack;
use crate::rehearsal::{PlannedChange, ensure_unchanged, values_may_match};

/// Fails if a moving resource has a change that Pulumi's preview does not show.
pub(super) async fn ensure_changes_expected(
    command: &str,
    changes: &[PlannedChange],
    plan: &MigrationPlan<'_>,
    stack: &Stack<'_>,
    console: &mut Console,
) -> Result<()> {
    let moving: HashMap<_, _> = plan
        .resources
        .iter()
        .filter(|resource| !resource.is_moved)
        .map(|resource| (resource.address.to_string(), resource))
        .collect();

    let mut relevant: Vec<(&PlannedChange, &Resource<'_>)> =
        changes.iter().filter_map(|change| Some((change, *moving.get(&change.id)?))).collect();
    relevant.retain(|(change, resource)| match change.action.as_str() {
        // A tainted resource is expected to be replaced.
        "replace" => !resource.object.tainted,
        // Without a changed value, an update only records which values are sensitive.
        "update" => !change.properties.is_empty(),
        _ => true,
    });
    if relevant.is_empty() {
        return Ok(());
    }

    // Terraform refreshes before it plans, so its changes include drift.
    console.print_step("Running `pulumi preview --refresh` to compare the changes");
    let steps = stack.preview(true).await;
    let source = steps.map(|steps| steps.iter().filter_map(PlannedChange::from_step).collect::<Vec<_>>());
    let by_urn: HashMap<_, _> = source.iter().flatten().map(|change| (&change.id, change)).collect();

    let mut unexpected = Vec::new();
    for (change, resource) in relevant {
        let Some(previewed) = by_urn.get(&resource.entry.urn) else {
            unexpected.push(change);
            continue;
        };

        // Pulumi's preview lists only the changed inputs, so ignore the attributes that only the provider computes.
        let names = resource.converter.names();
        let mut input_change = change.clone();
        input_change.properties.retain(|name| {
            let is_computed = names.by_terraform(name).is_some_and(|field| field.computed);
            !is_computed || resource.config.attribute(name).is_some_and(|value| !value.is_null())
        });

        // The preview must cover the same change, with values that do not contradict the plan.
        let translate = |name: &str| Some(names.by_terraform(name)?.pulumi.to_string());
        let values_match = input_change.properties.iter().all(|name| {
            translate(name).is_none_or(|input| values_may_match(&previewed.after[input], &input_change, name))
        });
        if !input_change.is_covered_by(previewed, translate) || !values_match {
            unexpected.push(change);
        }
    }

    ensure_unchanged(command, &unexpected, &source, console)
}
