//! Reports the results of an update that the preview could not show.
//!
//! An update can change an output that its plan showed as unchanged. Terraform leaves the dependents for its next plan,
//! but Pulumi passes the new value to them at once, which can replace one.

use denobridge_core::hinted::Hinted;
use denobridge_hosts::pulumi_state::urn_name;

use super::EngineRequest;
use super::prior_state::PriorState;
use crate::deployment::shared_state::CascadeId;
use crate::errors::RequestError;
use crate::lifecycle::read::GO_BRIDGE_MISSING_ID;

impl EngineRequest {
    /// Warns if an update gave the `stored` object another ID, because the response to Update cannot carry one.
    pub(crate) async fn warn_if_id_changed(&self, stored: &PriorState, new_id: &str) {
        let Some(old_id) = self.id_attribute(&stored.value) else { return };

        // The engine already has the new ID if the update reverts an earlier change, and never had the old one if it
        // stores a placeholder.
        if new_id == old_id || new_id == self.stored_id || self.stored_id == GO_BRIDGE_MISSING_ID {
            return;
        }

        let message = format!(
            "the update changed the ID of {:?}, but Pulumi keeps the old ID until a refresh. Dependents that use the \
             ID still have the old one. A dependent that this update replaces or removes may survive, because its \
             deletion refers to the old ID.",
            self.subject.name
        );
        let hint = "run `pulumi up --refresh`, and check the server for surviving dependents";
        self.warn_once(&Hinted::new(message).or_hint(hint));
        self.flush_log().await;
    }

    /// Returns `true` if the preview of this update showed the resource as unchanged or updated in place.
    pub(crate) fn was_kept_by_preview(&self) -> bool {
        !self.follows_go_bridge() && self.deployment.preview.was_kept(&self.subject.urn)
    }

    /// Returns the name of the resource that started a replacement, if the preview kept it.
    fn unpreviewed_parent(&self, cascade: CascadeId) -> Option<String> {
        let state = self.deployment.journal.state();
        let parent = &state.cascade(cascade).parent;

        parent.urn.as_deref().filter(|_| parent.is_unpreviewed).map(|urn| urn_name(urn).to_owned())
    }

    /// Stops a replacement that deletes first, unless the preview allowed for it.
    pub(crate) fn ensure_deletion_previewed(&self, cascade: CascadeId) -> Result<(), RequestError> {
        match self.unpreviewed_parent(cascade) {
            Some(name) => Err(self.unpreviewed_deletion_error(&name)),
            None => Ok(()),
        }
    }

    pub(crate) fn unpreviewed_deletion_error(&self, name: &str) -> RequestError {
        let message = format!(
            "the preview showed no replacement of {name:?}, but the update would now delete it and create it again. \
             {name:?} was not deleted."
        );
        let hint = "run `pulumi up` again. Its preview will show the replacement";

        self.hinted_error(Hinted::new(message).or_hint(hint))
    }

    /// Warns about a replacement that creates first, unless the preview allowed for it.
    pub(crate) fn warn_if_replacement_unpreviewed(&self, cascade: CascadeId) {
        let Some(name) = self.unpreviewed_parent(cascade) else { return };

        let message = format!("the preview showed no replacement of {name:?}, but the update replaces it.");
        let hint = "a dependency may have returned an output that it did not plan. To preview such a change, use that \
            resource's inputs instead of its outputs";
        self.warn_once(&Hinted::new(message).or_hint(hint));
    }
}
