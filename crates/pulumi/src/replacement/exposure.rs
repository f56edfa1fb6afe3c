//! Finds the resources that may have been deleted along with a replaced dependency, and determines whether the preview
//! warned about them.

use super::keys::ResourceKeys;
use super::tracking::records::DependentRecords;
use super::tracking::shared_state::{Cascade, DependentRisk};
use super::tracking::{Replacements, stack_records};
use crate::deployment::Deployment;
use crate::deployment::digest::ResourceKey;
use crate::resource::ResourceEdit;

/// The reason to check whether a resource's object still exists.
pub(crate) struct Exposure {
    /// Whether any loss happened before this deployment, in which case the preview saw the same result.
    pub(super) is_earlier: bool,
    /// Whether this deployment deletes a dependency, so that its preview could not see every effect on the object.
    pub(crate) has_new_risk: bool,
    /// The resource only depends on the replaced one through its provider instance.
    pub(super) is_through_provider: bool,
    /// The URN of a dependency that this update recreated. Only set if the preview may not have listed this resource.
    pub(super) unpreviewed_parent: Option<String>,
    /// The record to remove if the object exists. `None` while a dependency has yet to be deleted.
    record: Option<(DependentRecords, ResourceKey)>,
}

impl Exposure {
    /// Returns `None` unless a probe in this deployment or a record of an earlier one names the resource.
    pub(super) fn find(
        deployment: &Deployment,
        replacements: &Replacements,
        keys: ResourceKeys<'_>,
        edit: &ResourceEdit<'_>,
    ) -> Option<Self> {
        let record = find_record(deployment, keys, edit);
        let state = replacements.journal.state();
        if record.is_none() && !state.has_kept_dependents() {
            return None;
        }

        let probes = state.probes_of(&keys.stored(edit.outputs));
        let mut cascades: Vec<&Cascade> = probes.iter().map(|(cascade, _)| *cascade).collect();
        if let Some(cascade) = state.probe_of_provider(keys.provider) {
            cascades.push(cascade);
        }
        if record.is_none() && cascades.is_empty() {
            return None;
        }

        // Prefer the first probe's result, because this deployment may have written the record since.
        let was_recorded = probes.first().map_or(record.is_some(), |(_, dependent)| dependent.was_recorded);
        let is_earlier = was_recorded || cascades.iter().all(|cascade| cascade.parent.risk == DependentRisk::Past);

        // If any input other than the probed ones changes, the preview has already shown a step for this resource.
        let is_probed = |name: &String| probes.iter().any(|(_, dependent)| dependent.properties.contains(name));
        let is_unpreviewed = !was_recorded
            && cascades.iter().all(|cascade| cascade.has_started && cascade.parent.risk == DependentRisk::Unpreviewed)
            && edit.changed_inputs().all(is_probed);
        let unpreviewed_parent = if is_unpreviewed { cascades.first()?.parent.urn.clone() } else { None };

        // Keep the record on disk until every parent has been replaced, because the object can still be lost.
        let is_settled = cascades.iter().all(|cascade| cascade.has_finished);
        Some(Self {
            is_earlier,
            has_new_risk: cascades.iter().any(|cascade| cascade.parent.risk != DependentRisk::Past),
            is_through_provider: probes.is_empty() && !was_recorded,
            unpreviewed_parent,
            record: if is_settled { record } else { None },
        })
    }

    /// Removes the on-disk record once the object is known to exist, so that later updates skip the check.
    pub(super) fn resolve(&self) {
        if let Some((records, key)) = &self.record {
            records.remove(key);
        }
    }
}

/// Returns `true` if a resource has an on-disk record.
pub(super) fn is_recorded(deployment: &Deployment, keys: ResourceKeys<'_>, edit: &ResourceEdit<'_>) -> bool {
    find_record(deployment, keys, edit).is_some()
}

/// Removes the record of a resource that has been created or deleted.
pub(super) fn remove_record(deployment: &Deployment, keys: ResourceKeys<'_>, edit: &ResourceEdit<'_>) {
    if let Some((records, key)) = find_record(deployment, keys, edit) {
        records.remove(&key);
    }
}

fn find_record(
    deployment: &Deployment,
    keys: ResourceKeys<'_>,
    edit: &ResourceEdit<'_>,
) -> Option<(DependentRecords, ResourceKey)> {
    let records = stack_records(deployment, keys.urn)?;
    if records.is_empty() {
        return None;
    }

    let key = keys.record(edit.outputs, edit.old_inputs);
    records.contains(&key).then_some((records, key))
}
