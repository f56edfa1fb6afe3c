//! Decides whether a dependent is deleted before its parent. See [`crate::replacement::cascade`].

use super::diff::{DiffOutcome, empty_diff};
use crate::deployment::DeleteFirstReason;
use crate::deployment::shared_state::{DependentRisk, Event, KeptDependent};
use crate::errors::RequestError;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::DiffResponse;
use crate::proto::pulumirpc::diff_response::DiffChanges;
use crate::replacement::exposure;
use crate::request::EngineRequest;
use crate::request::recovery::CurrentState;
use crate::resource::ResourceEdit;
use crate::state::ResourceStatus;

impl EngineRequest {
    /// Responds to a probe, in which `properties` depend on a resource that the engine deletes first.
    pub(super) async fn diff_probe(
        &self,
        edit: &ResourceEdit<'_>,
        properties: Vec<String>,
    ) -> Result<DiffResponse, RequestError> {
        let probing = self.deployment.journal.state().probing;
        if let Some(cascade) = probing {
            self.ensure_deletion_previewed(cascade)?;
        }

        let risk = self.cascades().risk();
        if risk != DependentRisk::Unpreviewed && self.follows_go_bridge() {
            let diff = self.diff_edit(edit, None).await?;
            if diff.is_replacement() {
                self.replace_with_parent(edit.outputs, edit.inputs, &diff).await;
            }
            return Ok(diff.response);
        }

        self.warn_if_command_unreadable();

        // Never replace a resource that the command skips, because the engine would recreate it with its old inputs.
        let is_skipped = self.deployment.command.may_skip_dependent(&self.subject.urn);
        if !is_skipped {
            let predicted = self.cascades().predict(edit.old_inputs, &properties);

            if let Some(diff) = self.find_replacement(edit, &predicted, &properties).await? {
                self.replace_with_parent(edit.outputs, &predicted, &diff).await;
                return Ok(diff.response);
            }
        }

        self.ensure_unprotected(edit, &properties).await?;

        // The dependent is kept. Record it, so that a later request can check whether it was lost with its parent.
        if risk != DependentRisk::None {
            self.deployment.preview.mark_shown(&self.subject.urn);

            let keys = self.keys();
            self.deployment.journal.append(Event::DependentKept(KeptDependent {
                name: self.subject.name.clone(),
                token: Some(self.subject.token.clone()),
                key: keys.stored(edit.outputs),
                record: (!self.is_state_only()).then(|| keys.record(edit.outputs, edit.old_inputs)),
                was_recorded: exposure::is_recorded(&self.deployment, keys, edit),
                is_skipped,
                properties,
                ..KeptDependent::default()
            }));
        }
        Ok(empty_diff())
    }

    /// Returns the reason for a preview's Diff to delete first, if the update will do so in its parent's probe. The
    /// engine then probes the same chain of dependents in both phases.
    pub(super) fn deletion_with_parent(
        &self,
        edit: &ResourceEdit<'_>,
        response: &DiffResponse,
    ) -> Option<DeleteFirstReason> {
        let may_delete_first = match self.deployment.saved_plan() {
            Some(plan) => plan.deletes_first(&self.subject.urn),
            None => !self.deployment.is_applying(),
        };
        if !may_delete_first || self.package.served.package.names.creates_first(&self.type_name) {
            return None;
        }

        let probes = self.cascades().probes_before_deletion(&self.keys().stored(edit.outputs));
        let is_probed = |name: &String| probes.iter().any(|probe| probe.properties.contains(name));

        // Neither `replaceOnChanges` nor a script that requests a replacement names the cause.
        let is_forced_by_parent = if response.replaces.iter().all(|name| name == "id") {
            edit.changed_inputs().any(is_probed)
        } else {
            response.replaces.iter().any(is_probed)
        };

        let probe = probes.first().filter(|_| is_forced_by_parent)?;
        Some(DeleteFirstReason::WithParent(probe.key.urn))
    }

    /// Returns the replacement that the `predicted` inputs force, or that the preview showed.
    async fn find_replacement(
        &self,
        edit: &ResourceEdit<'_>,
        predicted: &PropertyMap,
        properties: &[String],
    ) -> Result<Option<DiffOutcome>, RequestError> {
        // A preview must repeat the requests that saved the plan, or the engine compares the inputs differently.
        let saved_plan = self.deployment.saved_plan().filter(|_| self.deployment.is_applying());
        let is_previewed = match saved_plan {
            Some(plan) => plan.deletes_first(&self.subject.urn),
            None => self.deployment.preview.replaces_with_parent(self.keys().stored(edit.outputs).urn),
        };
        if is_previewed {
            match self.previewed_replacement(edit, properties).await {
                // The engine has started this provider with the stored settings, whose credentials may have expired.
                Err(RequestError::Provider(_)) if !self.deployment.provider_progress().checked => {}
                result => return result.map(Some),
            }
        }

        // A dependent that the preview did not list waits for its own Diff, which can still create first.
        let is_unlisted = self.is_unpreviewed() && self.may_create_first();
        let may_change = predicted != edit.old_inputs || self.stored_status(edit.outputs)? == ResourceStatus::Tainted;
        if is_unlisted || !may_change || self.cascades().risk() == DependentRisk::Unpreviewed {
            return Ok(None);
        }

        match self.diff_edit(&ResourceEdit { inputs: predicted, ..*edit }, None).await {
            Ok(diff) if diff.is_replacement() && self.is_unpreviewed() => {
                Err(self.unpreviewed_deletion_error(&self.subject.name))
            }
            Ok(diff) => Ok(diff.is_replacement().then_some(diff)),
            // A probe uses the stored inputs and settings, which the program may have corrected since.
            Err(RequestError::Provider(_)) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Reads the object and plans the probe's inputs, so that policies see the replacement before the deletion.
    async fn previewed_replacement(
        &self,
        edit: &ResourceEdit<'_>,
        properties: &[String],
    ) -> Result<DiffOutcome, RequestError> {
        let stored = self.state_before(edit).await?;
        let force_refresh = true;
        let (prior, is_gone) = match self.current_state(&stored, edit, force_refresh).await? {
            CurrentState::Stored(prior) | CurrentState::Refreshed(prior) | CurrentState::Verified(prior) => {
                (prior, false)
            }
            CurrentState::Gone => (stored, true),
        };

        let mut diff = self.diff_against_state(prior, edit).await?;
        diff.is_gone = is_gone;

        // The cause was `replaceOnChanges`, or a property that uses another parent.
        if !diff.is_replacement() {
            let changes = DiffChanges::DiffSome.into();
            diff.response = DiffResponse { changes, replaces: properties.to_vec(), ..DiffResponse::default() };
        }

        Ok(diff)
    }

    /// Records that the engine deletes the resource before its parent, and forecasts its outputs from `inputs`.
    async fn replace_with_parent(&self, outputs: &PropertyMap, inputs: &PropertyMap, diff: &DiffOutcome) {
        // If the new object cannot be planned, record the replacement without a forecast.
        let replaced = self.speculative().replaced_outputs(outputs, inputs.clone()).await.ok();

        let key = self.keys().stored(outputs);
        self.cascades().replace_dependent(key, self.deletes_remote_object(), diff.is_gone, replaced);
    }
}

/// Returns the unknown inputs if this Diff is a probe. A probe differs from the old inputs only in top-level unknown
/// values that Check did not receive.
pub(super) fn probed_properties(edit: &ResourceEdit<'_>, unknown_in_check: &[String]) -> Option<Vec<String>> {
    let is_unknown = |value: &PropertyValue| matches!(value, PropertyValue::Unknown);
    let properties: Vec<_> =
        edit.inputs.iter().filter(|(_, value)| is_unknown(value)).map(|(name, _)| name.clone()).collect();

    let is_probe = properties.iter().any(|name| !unknown_in_check.contains(name))
        && edit.inputs.keys().eq(edit.old_inputs.keys())
        && edit.inputs.values().zip(edit.old_inputs.values()).all(|(new, old)| is_unknown(new) || new == old);
    is_probe.then_some(properties)
}
