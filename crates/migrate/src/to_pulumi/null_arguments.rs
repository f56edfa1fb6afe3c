//! Finds the arguments that are null in the configuration, where only Terraform can evaluate them.
//!
//! The state has a value for an optional, computed attribute whether or not its argument is set. A program that set it
//! would take control of it: for example, it would fix a generated name, or delete rules that other resources add.
//! A plan that creates the resource again shows the difference, because an unset attribute is unknown in it.

use std::collections::{BTreeSet, HashMap, HashSet};

use denobridge_pulumi::property_value::json;
use denobridge_sdk_gen::{Field, FieldSource};
use serde_json::json;

use super::inputs::is_unset;
use super::plan::Resource;
use super::source::SourceWorkspace;
use crate::Result;
use crate::address::Address;
use crate::console::Console;
use crate::rehearsal::PlannedChange;
use crate::report::MigrationReport;
use crate::terraform::origins::{Selector, ValueOrigins};
use crate::terraform::scratch::ScratchBackend;
use crate::terraform::state::{Instance, serialize_without};

/// An argument that has a stored value, but may be null.
struct NullCandidate {
    field: Field,
    origins: ValueOrigins,
    /// Whether the expression has a null branch, and no other branch that evidently gives the stored value.
    is_likely_null: bool,
}

/// Records the null arguments in [`Resource::unset`]. An argument that cannot be shown to be null keeps its value.
pub(super) async fn mark_unset(
    decoded: &mut [(Resource, &Instance)],
    source: &SourceWorkspace<'_>,
    report: &mut MigrationReport,
    console: &mut Console,
) {
    let mut resources_to_check = Vec::new();
    for (resource, instance) in decoded {
        let candidates = null_candidates(resource, source);
        if !candidates.is_empty() {
            resources_to_check.push((candidates, resource, *instance));
        }
    }

    let addresses: HashSet<_> = resources_to_check.iter().map(|(_, resource, _)| resource.address.clone()).collect();
    let blocks: BTreeSet<_> = addresses.iter().map(Address::block_address).collect();

    // Plan the resources as if they were new. If the plan fails, the arguments keep their stored values.
    let mut created = Vec::new();
    if source.options.verify && !addresses.is_empty() {
        let program = source.workspace.flavor.program();
        console.print_step(&format!("Running `{program} plan` to find the arguments that are null"));
        created = plan_creation(source, &addresses, &blocks).await.unwrap_or_default();
    }
    let created: HashMap<_, _> = created.iter().map(|change| (change.id.as_str(), change)).collect();

    for (candidates, resource, instance) in resources_to_check {
        let planned = created.get(resource.address.to_string().as_str());
        let has_new_parent = instance.dependencies.iter().any(|block| blocks.contains(block));

        for NullCandidate { field, origins, is_likely_null } in candidates {
            // An unset attribute is unknown in the plan, so keep any attribute whose planned value is known.
            let is_known = planned.is_some_and(|change| change.unknown.iter().all(|name| **name != *field.terraform));
            if is_known {
                continue;
            }

            // A value is also unknown if it comes from another new resource.
            let may_come_from_parent = has_new_parent && origins.reads_state;
            let subject = format!("{}.{}", resource.address.block_address(), field.terraform);
            if planned.is_some() && !may_come_from_parent {
                resource.unset.push(field.pulumi.to_string());
                if origins.variables.iter().any(|name| !source.variables.loaded.contains(name)) {
                    let warning = "these arguments are omitted, because they are null with the variables' defaults";
                    report.warn_for_resource(subject, warning.into());
                }
            } else if is_likely_null {
                let warning = "these arguments may be null, but the program has their stored values";
                report.warn_for_resource(subject, warning.into());
            }
        }
    }
}

fn null_candidates(resource: &Resource, source: &SourceWorkspace<'_>) -> Vec<NullCandidate> {
    if source.configuration.resource_body(&resource.address).is_none() {
        return Vec::new();
    }

    let settable = resource.converter.settable(&resource.terraform.value);
    let mut candidates = Vec::new();
    for field in resource.converter.names().fields().filter(|field| field.optional && field.computed) {
        let Some(value) = settable.get(&*field.pulumi) else { continue };

        // Skip arguments for which the evaluation has already determined whether they are null.
        let term = resource.arguments.attribute(&field.terraform);
        let is_decided = if term.is_null() { !term.inputs().is_uncertain } else { term.text().is_some() };
        if is_decided {
            continue;
        }

        let origins = source.tracer().trace_resource(&resource.address, &[Selector::Name(field.terraform.to_string())]);
        let is_block = matches!(field.source, FieldSource::Block(_));
        let has_null = origins.constants.iter().any(|value| value.is_null() || (is_block && *value == json!([])));
        let may_be_null = has_null || (origins.is_open && !origins.variables.is_empty());
        if !may_be_null || is_unset(field, value, &origins) {
            continue;
        }

        // A constant that equals the stored value suggests that the argument was set. An empty list does not count,
        // since an unset collection is often stored as one.
        let stored = json::encode_value(value.plain());
        let is_constant = stored != json!([]) && origins.constants.contains(&stored);
        let is_likely_null = has_null && !is_constant && origins.references.is_empty();
        candidates.push(NullCandidate { field: field.clone(), origins, is_likely_null });
    }

    candidates
}

/// Plans the `blocks` against a copy of the state that lacks the `instances`.
pub(super) async fn plan_creation(
    source: &SourceWorkspace<'_>,
    instances: &HashSet<Address>,
    blocks: &BTreeSet<String>,
) -> Result<Vec<PlannedChange>> {
    let state = serialize_without(source.state, instances)?;
    let scratch = ScratchBackend::new(&source.workspace, &state, source.configuration.has_encryption()).await?;

    let mut flags: Vec<_> = blocks.iter().map(|block| format!("-target={block}")).collect();
    flags.push("-refresh=false".to_owned());
    scratch.plan(&flags).await
}
