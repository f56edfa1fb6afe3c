//! Reads resources whose state may be outdated, because a dependency was deleted or the provider's settings changed.
//!
//! [`UnverifiedResources`](crate::deployment::unverified::UnverifiedResources) stores the causes until an update has checked the resource.

use std::collections::BTreeSet;

use denobridge_core::planning::Action;

use super::prior_state::PriorState;
use super::recovery::CurrentState;
use super::{EngineRequest, ResourceEdit};
use crate::deployment::RefreshStatus;
use crate::deployment::digest::Digest;
use crate::deployment::forecast::interpolated_text;
use crate::deployment::unverified::StaleReason;
use crate::errors::RequestError;
use crate::property_value::{PropertyMap, PropertyValue};

/// The characters that delimit a name inside a path, an ARN or a composite ID.
const SEPARATORS: [char; 7] = ['/', '\\', ':', ',', '|', '=', ' '];

/// Longer strings are documents, which do not locate an object.
const MAX_LOCATION_LENGTH: usize = 2048;

impl EngineRequest {
    /// Identifies an object by its type and ID. An object without an ID is identified by its public outputs.
    pub(super) fn object_key(&self, outputs: &PropertyMap) -> Digest {
        let key = match self.non_secret_output(outputs, "id") {
            Some(id) => Digest::from_parts([id]),
            None => Digest::from_properties(
                outputs.iter().filter(|(name, value)| !name.starts_with("__") && !value.contains_secret()),
            ),
        };
        Digest::from_parts([self.type_name.as_bytes(), key.as_ref()])
    }

    fn non_secret_output(&self, outputs: &PropertyMap, attribute: &str) -> Option<String> {
        interpolated_text(outputs.get(&*self.fields().by_terraform(attribute)?.pulumi)?)
    }

    /// The last segment of an ID or name.
    pub(super) fn short_name(&self, outputs: &PropertyMap, attribute: &str) -> Option<String> {
        self.non_secret_output(outputs, attribute)?.rsplit(SEPARATORS).find(|part| !part.is_empty()).map(str::to_owned)
    }

    /// Arranges for the object with these outputs to be read before its state is trusted again.
    pub(super) fn mark_unverified(&self, outputs: &PropertyMap) {
        self.record_stale_cause(StaleReason::Object(self.object_key(outputs)));
    }

    fn record_stale_cause(&self, cause: StaleReason) {
        if let Err(error) = self.deployment.unverified.add(&self.subject.urn, cause) {
            self.warn_once(&format!(
                "failed to record that the next update must check {:?} and the resources that use it: {error}\n\
                 hint: make PULUMI_HOME writable, or run `pulumi up --refresh` after this update",
                self.subject.name
            ));
        }
    }

    /// Marks the resources that mention a deleted object's ID or name. The engine does not probe indirect dependents, or
    /// those that only use `dependsOn`.
    pub(super) fn mark_deleted(&self, outputs: &PropertyMap) {
        let names = ["id", "name"].into_iter().filter_map(|attribute| self.short_name(outputs, attribute));
        for name in names.collect::<BTreeSet<_>>() {
            self.record_stale_cause(StaleReason::Deleted(name));
        }
    }

    /// Passes the doubt on to the dependents of an object that a refresh found missing after a deletion.
    pub(super) fn propagate_deletion(&self, edit: &ResourceEdit<'_>) {
        if !self.stale_causes(edit).is_empty() {
            self.mark_deleted(edit.outputs);
        }
    }

    /// Describes an object that a read did not find.
    pub(super) fn not_found_message(&self, edit: &ResourceEdit<'_>) -> &'static str {
        if self.stale_causes(edit).iter().any(|cause| matches!(cause, StaleReason::Provider(_))) {
            "was not found after a change to its provider (an object that exists elsewhere is not deleted)"
        } else {
            "no longer exists"
        }
    }

    /// Records that the object matches its state.
    pub(super) fn mark_verified(&self, edit: &ResourceEdit<'_>) {
        for cause in self.stale_causes(edit) {
            self.deployment.unverified.mark_verified(&self.subject.urn, &cause);
        }
    }

    /// The recorded reasons to doubt the resource's state.
    fn stale_causes(&self, edit: &ResourceEdit<'_>) -> Vec<StaleReason> {
        let (unverified, urn) = (&self.deployment.unverified, &self.subject.urn);
        if self.is_state_only() || unverified.is_empty(urn) {
            return Vec::new();
        }
        let provider = self.deployment.provider_progress().name.clone();
        let own = [StaleReason::Object(self.object_key(edit.outputs)), StaleReason::Provider(provider)];
        let properties = edit.outputs.iter().chain(edit.old_inputs).filter(|(name, _)| !name.starts_with("__"));
        let mentioned: BTreeSet<_> = properties.flat_map(|(_, value)| name_segments(value)).collect();
        let mentioned = mentioned.into_iter().map(StaleReason::Deleted);
        own.into_iter().chain(mentioned).filter(|cause| unverified.is_unverified(urn, cause)).collect()
    }

    /// Reads the object if there is a reason to doubt the `stored` state.
    pub(super) async fn refresh_if_stale(
        &self,
        stored: &PriorState,
        edit: &ResourceEdit<'_>,
    ) -> Result<CurrentState, RequestError> {
        // The engine only refreshes resources that were written with the option, and only with the stored settings.
        let progress = self.progress();
        if self.package.options.refresh_before_update && progress.checked && progress.refresh != RefreshStatus::Done {
            return Ok(self.read_state(stored).await?.map_or(CurrentState::Gone, CurrentState::Verified));
        }
        let causes = self.stale_causes(edit);
        if causes.is_empty() {
            return Ok(CurrentState::Stored(stored.clone()));
        }
        let is_guess = causes.iter().all(|cause| matches!(cause, StaleReason::Deleted(_)));
        match self.read_state(stored).await {
            Ok(None) => Ok(CurrentState::Gone),
            // The resource may only share a name with the deleted object, which must not lead to a replacement.
            Ok(Some(found)) if is_guess && self.would_replace(&found, edit).await => {
                Ok(CurrentState::Verified(stored.clone()))
            }
            Ok(Some(found)) => Ok(CurrentState::Verified(found)),
            // A read can fail while the dependency is missing. That must not block the update that creates it.
            Err(RequestError::Provider(error)) => {
                if !is_guess && progress.checked {
                    self.warn_once(&format!(
                        "could not check whether {:?} still matches its state, so the next update checks again: {error}",
                        self.subject.name
                    ));
                    self.flush_log().await;
                }
                Ok(CurrentState::Stored(stored.clone()))
            }
            Err(failure) => Err(failure),
        }
    }

    async fn would_replace(&self, found: &PriorState, edit: &ResourceEdit<'_>) -> bool {
        let plan = self.speculative_plan(found, edit.old_inputs.clone(), edit.ignored).await;
        plan.is_ok_and(|plan| plan.action == Action::Replace)
    }
}

/// The parts of a value's strings that could be the name of another object.
fn name_segments(value: &PropertyValue) -> Vec<String> {
    let string = interpolated_text(value).filter(|string| string.len() <= MAX_LOCATION_LENGTH).unwrap_or_default();
    let own = string.split(SEPARATORS).flat_map(|segment| segment.split('.').chain([segment]));
    own.filter(|part| !part.is_empty()).map(str::to_owned).chain(value.children().flat_map(name_segments)).collect()
}
