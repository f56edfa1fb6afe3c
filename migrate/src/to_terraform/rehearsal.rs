//! Compares the plan for the future state with Pulumi's preview.

use std::collections::HashMap;

use super::plan::{MigrationPlan, Resource};
use crate::Result;
use crate::console::Console;
use crate::pulumi::{PreviewStep, Stack};
use crate::rehearsal::{PlannedChange, ensure_unchanged, values_may_match};

/// Fails if a moving resource has a change that Pulumi's preview does not show.
pub(super) async fn ensure_changes_expected(
    command: &str,
    changes: &[PlannedChange],
    plan: &MigrationPlan<'_>,
    stack: &Stack<'_>,
    console: &mut Console,
) -> Result<()> {
    let moving = plan.resources.iter().filter(|resource| !resource.is_moved);
    let moving: HashMap<_, _> = moving.map(|resource| (resource.address.to_string(), resource)).collect();
    let mut own: Vec<(&PlannedChange, &Resource<'_>)> =
        changes.iter().filter_map(|it| Some((it, *moving.get(&it.id)?))).collect();
    own.retain(|(change, resource)| match change.action.as_str() {
        "replace" => !resource.object.tainted,
        // Without a changed value, an update only records which values are sensitive.
        "update" => !change.properties.is_empty(),
        _ => true,
    });
    if own.is_empty() {
        return Ok(());
    }
    // Terraform refreshes before it plans, so its changes include drift.
    console.print_step("Running `pulumi preview --refresh` to compare the changes");
    let source =
        stack.preview(true).await.map(|steps| steps.iter().filter_map(PreviewStep::to_change).collect::<Vec<_>>());
    let previewed: HashMap<_, _> = source.iter().flatten().map(|change| (&change.id, change)).collect();
    let is_expected = |(change, resource): &(&PlannedChange, &Resource<'_>)| {
        let names = resource.converter.names();
        // A preview names the inputs that change, but not the values that the provider then computes again.
        let is_set = |name: &String| {
            names.by_terraform(name).is_none_or(|field| {
                !field.computed || resource.config.attribute(name).is_some_and(|value| !value.is_null())
            })
        };
        let change = PlannedChange {
            properties: change.properties.iter().filter(|it| is_set(it)).cloned().collect(),
            ..(*change).clone()
        };
        let translate = |name: &str| Some(names.by_terraform(name)?.pulumi.to_string());
        let agrees = |previewed: &PlannedChange, name: &String| {
            translate(name).is_none_or(|input| values_may_match(&previewed.after[input], &change, name))
        };
        let is_shown = |it: &&PlannedChange| {
            change.is_covered_by(it, translate) && change.properties.iter().all(|name| agrees(it, name))
        };
        previewed.get(&resource.entry.urn).is_some_and(is_shown)
    };
    let unexpected: Vec<_> = own.iter().filter(|it| !is_expected(it)).map(|(change, _)| *change).collect();
    ensure_unchanged(command, &unexpected, &source, console)
}
