//! Applies `protect` to a kept dependent. The engine only checks the dependents that a probe replaces.

use denobridge_core::hinted::Hinted;
use denobridge_core::planning::Action;
use denobridge_hosts::pulumi_state::urn_name;

use crate::errors::RequestError;
use crate::request::{EngineRequest, ResourceEdit};

impl EngineRequest {
    /// Fails if deleting the parent can also delete a protected resource. `edit` has the probe's inputs.
    pub(super) async fn ensure_unprotected(&self, edit: &ResourceEdit<'_>) -> Result<(), RequestError> {
        let command = &self.deployment.command;
        if !command.is_update || command.ignores_protect {
            return Ok(());
        }

        let Some(parent) = self.cascades().parent_to_delete() else { return Ok(()) };
        if !self.may_force_replacement(edit).await? {
            return Ok(());
        }

        let urn = &self.subject.urn;
        let protection = match self.deployment.protection(urn).await {
            Ok(protection) => protection,
            Err(reason) => {
                let message =
                    format!("continuing without checking `protect` on the dependents of a replacement: {reason}");
                self.engine_log().warn_once("", message);
                return Ok(());
            }
        };

        let Some(protected) = protection.nearest_protected(urn) else { return Ok(()) };
        if parent.urn.as_ref().is_some_and(|parent| protection.skips_deletion(parent)) {
            return Ok(());
        }

        let name = &self.subject.name;
        let parent = parent.urn.map_or_else(|| "its dependency".to_owned(), |urn| format!("{:?}", urn_name(&urn)));
        let cause = format!("{parent} would be deleted before its replacement is created");

        if protected == urn {
            let message = format!("{name:?} has `protect`, and the server may remove it because {cause}.");
            let hint = "to accept the loss, pass `--ignore-protect`, or remove `protect` in a separate update";
            return Err(self.hinted_error(Hinted::new(message).or_hint(hint)));
        }

        // The engine probes the dependents of this resource only if a preview replaces it.
        let protected = urn_name(protected);
        let message =
            format!("{protected:?} has `protect` and uses {name:?}, which the server may remove because {cause}.");
        if self.deployment.lacks_preview() {
            let hint = "to review and accept that risk, run `pulumi up` with its preview";
            return Err(self.hinted_error(Hinted::new(message).or_hint(hint)));
        }

        self.warn_once(&message);
        Ok(())
    }

    /// Returns `false` if the provider can change the probed properties in place.
    async fn may_force_replacement(&self, edit: &ResourceEdit<'_>) -> Result<bool, RequestError> {
        let plan = async {
            let stored = self.state_before(edit).await?;
            self.speculative_plan(&stored, edit.inputs.clone(), edit.ignored).await
        };

        match plan.await {
            Ok(plan) => Ok(plan.action == Action::Replace),
            Err(RequestError::Provider(_)) => Ok(true),
            Err(failure) => Err(failure),
        }
    }
}
