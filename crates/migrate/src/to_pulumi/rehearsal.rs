//! Previews the program against a scratch copy of the future state, and compares the result with Terraform's plan.

use std::collections::HashMap;

use denobridge_hosts::pulumi_state::Deployment;

use super::entries::NewEntries;
use super::plan::{MigrationPlan, Resource};
use crate::address::Address;
use crate::console::Console;
use crate::pulumi::scratch::ScratchBackend;
use crate::pulumi::{PreviewStep, Stack, StackConfig};
use crate::rehearsal::{PlannedChange, ensure_unchanged, values_may_match};
use crate::terraform::Workspace;
use crate::{Error, Result};

const STACK_REFERENCE: &str = "::pulumi:pulumi:StackReference::";

/// The changes that a preview is allowed to show.
#[derive(Clone, Copy)]
pub(super) enum Baseline<'a> {
    /// The changes that the source workspace also plans.
    Plan(&'a Workspace<'a>),
    /// Updates of the attributes that an import has reported for each resource.
    Updates(&'a HashMap<&'a Address, Vec<String>>),
}

pub(super) struct Rehearsal<'a> {
    pub plan: &'a MigrationPlan,
    pub stack: &'a Stack<'a>,
    pub project: &'a str,
    pub placed: &'a NewEntries,
}

impl Rehearsal<'_> {
    /// Returns `true` if a provider setting uses a variable. The user's commands may set that variable differently, so
    /// only a refresh can confirm the setting.
    fn needs_refresh(&self) -> bool {
        self.plan.new_resources().any(|resource| self.plan.providers[resource.provider].settings.uses_variables)
    }

    /// Previews the program against a scratch copy of the future state. `earlier` has the steps of a preview of the
    /// real stack, which name the other stacks that the program reads.
    pub(super) async fn preview(
        &self,
        mut deployment: Deployment,
        settings: &StackConfig,
        earlier: &[PreviewStep],
    ) -> Result<Vec<PreviewStep>> {
        let scratch = ScratchBackend::new()?;
        for step in earlier {
            if step.urn.contains(STACK_REFERENCE)
                && let Some(state) = &step.new_state
                && let Some(name) = state.inputs.get("name").and_then(|name| name.as_str())
            {
                scratch.add_referenced_stack(self.stack, self.project, name).await?;
            }
        }

        self.placed.add_to(&mut deployment)?;
        scratch.add_stack(self.project, self.stack.short_name(), &deployment)?;
        scratch.preview(self.stack, settings, self.needs_refresh()).await
    }

    /// Returns the changes in a preview, ignoring updates of new providers, whose state is taken from the program.
    pub(super) fn changes(&self, steps: &[PreviewStep]) -> Vec<PlannedChange> {
        let providers: Vec<_> = self.placed.entries.iter().filter(|entry| entry.provided_package().is_some()).collect();

        // An update without a diff only rewrites the state, as when the program makes an input secret.
        let only_rewrites_state = |change: &PlannedChange| {
            change.action == "update" && change.properties.is_empty() && self.placed.urns.contains(&change.id)
        };

        steps
            .iter()
            .filter_map(PlannedChange::from_step)
            .filter(|change| !only_rewrites_state(change))
            .filter(|change| change.action != "update" || providers.iter().all(|entry| entry.urn != change.id))
            .collect()
    }

    /// Fails if a moving resource has a change that the baseline lacks.
    pub(super) async fn ensure_changes_expected(
        &self,
        changes: &[PlannedChange],
        baseline: Baseline<'_>,
        console: &mut Console,
    ) -> Result<()> {
        let moving: HashMap<_, _> =
            self.placed.urns.iter().zip(&self.plan.resources).filter(|(_, resource)| !resource.is_moved).collect();

        // Only check the resources that are moving. A tainted resource is expected to be replaced.
        let mut resource_changes = Vec::new();
        for change in changes {
            let Some(&resource) = moving.get(&change.id) else { continue };
            let replaces_tainted = resource.terraform.tainted && change.action == "replace";
            if !replaces_tainted {
                resource_changes.push((change, resource));
            }
        }
        if resource_changes.is_empty() {
            return Ok(());
        }

        let workspace = match baseline {
            Baseline::Plan(workspace) => workspace,
            Baseline::Updates(reported) => return ensure_updates_reported(&resource_changes, reported, console),
        };
        console.print_step(&format!("Running `{} plan` to compare the changes", workspace.flavor.program()));
        let source = workspace.plan(&[format!("-refresh={}", self.needs_refresh())], |command| command).await;
        let planned: HashMap<_, _> = source.iter().flatten().map(|change| (change.id.as_str(), change)).collect();

        // A change is only expected if Terraform plans it too. If the plan failed, every change is unexpected.
        let mut unexpected = Vec::new();
        for (change, resource) in resource_changes {
            let source_change = planned.get(resource.address.to_string().as_str());
            if !source_change.is_some_and(|planned| is_expected(change, planned, resource)) {
                unexpected.push(change);
            }
        }
        ensure_unchanged("pulumi preview", &unexpected, &source, console)
    }
}

/// Returns `true` if Terraform's `planned` change to `resource` accounts for the previewed `change`.
fn is_expected(change: &PlannedChange, planned: &PlannedChange, resource: &Resource) -> bool {
    // Never accept a creation: with the wrong variables, both tools would miss the object.
    if change.action == "create" {
        return false;
    }

    let names = resource.converter.names();
    if !change.is_covered_by(planned, |name| Some(names.by_pulumi(name)?.terraform.to_string())) {
        return false;
    }

    change.properties.iter().all(|name| {
        let Some(field) = names.by_pulumi(name) else { return true };
        let input = &change.after[name];

        // A preview has no value for an attribute that the provider derives, such as `tags_all`.
        (input.is_null() && field.computed) || values_may_match(input, planned, &field.terraform)
    })
}

fn ensure_updates_reported(
    changes: &[(&PlannedChange, &Resource)],
    reported: &HashMap<&Address, Vec<String>>,
    console: &Console,
) -> Result<()> {
    let mut unexpected = Vec::new();
    for (change, resource) in changes {
        let attributes = reported.get(&resource.address).map(Vec::as_slice).unwrap_or_default();
        let all_listed = change.properties.iter().all(|name| {
            let field = resource.converter.names().by_pulumi(name);
            field.is_some_and(|field| attributes.contains(&field.terraform.to_string()))
        });

        // Only accept an in-place update of attributes that the import has already reported.
        let is_reported = change.action == "update" && !attributes.is_empty() && all_listed;
        if !is_reported {
            unexpected.push(format!("\n  {}", change.format_line(console)));
        }
    }

    if unexpected.is_empty() {
        return Ok(());
    }

    let message = format!("no state was written, because `pulumi preview` would show changes:{}", unexpected.concat());
    let hint = "correct the program and run this command again, or pass --accept-changes to write the state anyway. \
                Until then, do not run `pulumi up`, which would create the resources a second time";
    Err(Error::new(message).hint(hint))
}
