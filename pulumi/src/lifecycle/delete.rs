//! Delete: plans the destruction if the provider supports that, then applies it.

use denobridge_core::cty::Value;
use denobridge_core::planning::{self, Action, rules};
use denobridge_core::provider::ApplyResourceChangeRequest;

use super::prior_state::PriorState;
use super::recovery::CurrentState;
use super::{EngineRequest, ResourceEdit};
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::state::ResourceStatus;

/// The hint for a failed deletion at the start of a replacement.
const DELETE_BLOCKED_HINT: &str = "if another resource prevents the deletion and may be deleted too, add this resource to its \
    `replaceWith` option, and run `pulumi up` once before the change that replaces this one";

impl EngineRequest {
    /// Deletes an object. `in_deployment` is false for a client other than the engine, which may delete what it has just
    /// created. The engine never does, so its Delete after a Create is always for the replaced object.
    pub(crate) async fn delete(
        &self,
        outputs: &PropertyMap,
        old_inputs: &PropertyMap,
        in_deployment: bool,
    ) -> Result<(), RequestError> {
        if self.is_action() {
            // An action cannot be undone.
            return Ok(());
        }
        self.register_resource_secrets(outputs, old_inputs);
        self.require_configured()?;
        self.clear_own_forecast();
        let edit = ResourceEdit::unchanged(outputs, old_inputs);
        if !in_deployment {
            let Some(prior) = self.state_to_delete(&edit).await? else { return Ok(()) };
            return self.destroy(prior).await;
        }
        let watches = self.watch_related(&edit).await?;
        let replacement = watches.iter().find_map(|watch| watch.report.replacement);
        let is_registered = self.with_progress(|progress| {
            progress.deleted = true;
            progress.checked
        });
        let is_first = match replacement {
            Some(replacement) => !replacement.created,
            None => is_registered && !self.deployment.objects.contains(&self.subject.urn),
        };
        // Otherwise, the update has already moved every dependent to the new object.
        let has_dependents = !self.is_state_only() && (is_first || self.deployment.command.is_partial());
        let mark_dependents = || has_dependents.then(|| self.mark_deleted(outputs));
        let is_gone = replacement.is_some_and(|replacement| replacement.gone);
        let prior = if is_gone { None } else { self.state_to_delete(&edit).await? };
        // The first mark survives a crash. The second covers resources that were checked during the deletion.
        mark_dependents();
        let Some(prior) = prior else { return Ok(()) };
        if has_dependents && self.deployment.command.is_partial() && (is_first || replacement.is_some()) {
            self.warn_once(&format!(
                "this command skips some resources. If they use the old object of {:?}, they may be lost with it.\n\
                 hint: run `pulumi up` on this machine to update them",
                self.subject.name
            ));
        }
        let result = self.destroy_and_restore(prior, watches).await;
        mark_dependents();
        result.map_err(|failure| if is_first { failure.with_hint(DELETE_BLOCKED_HINT) } else { failure })
    }

    /// The object's current state, or `None` if a read finds that it no longer exists.
    async fn state_to_delete(&self, edit: &ResourceEdit<'_>) -> Result<Option<PriorState>, RequestError> {
        let stored = self.prior_state(edit.outputs, edit.old_inputs).await?;
        match self.current_state(&stored, edit, false).await {
            Ok(CurrentState::Stored(prior) | CurrentState::Refreshed(prior) | CurrentState::Verified(prior)) => {
                Ok(Some(prior))
            }
            Ok(CurrentState::Gone) => Ok(None),
            // A half-created object may be unreadable. That must not make it impossible to delete.
            Err(RequestError::Provider(_)) if self.stored_status(edit.outputs)? == ResourceStatus::Tainted => {
                Ok(Some(stored))
            }
            Err(failure) => Err(failure),
        }
    }

    /// Deletes the object, and retries once if a bridged provider failed on outdated state.
    ///
    /// Terraform deletes an object before it updates the object's dependencies. The engine does so afterwards, when the
    /// state may refer to a dependency by a name that it no longer has.
    pub(super) async fn destroy(&self, prior: PriorState) -> Result<(), RequestError> {
        let result = self.destroy_once(prior.clone()).await;
        if result.is_err()
            && self.is_bridged()
            && self.timeout_message().is_none()
            && let Ok(Some(found)) = self.read_state(&prior).await
            && self.outdated_inputs(&prior, &found).count() > 0
        {
            return self.destroy_once(found).await;
        }
        result
    }

    async fn destroy_once(&self, prior: PriorState) -> Result<(), RequestError> {
        let schema = self.schema()?;
        let ty = self.state_type(schema);
        // This request has no configuration, so providers read the timeout from the state.
        let prior = match self.with_timeout(&schema.block, &prior.value) {
            Some(value) => PriorState { value, private: self.private_data_with_timeout(&prior.private), ..prior },
            None => prior,
        };
        let nothing = Value::null(ty.clone());
        let mut planned_private = prior.private.clone();
        let mut planned_identity = None;
        if self.package.schema.capabilities().plan_destroy {
            let request = self.plan_request(&prior, nothing.clone(), nothing.clone());
            let response = self.call_provider(|provider, call| provider.plan_resource_change(call, request)).await?;
            self.check_diagnostics(&response.diagnostics)?;
            self.ensure_no_violations(&rules::deferral(false, response.deferred))?;
            let planned = self.decode(&response.planned_state, &ty)?;
            self.ensure_no_violations(&rules::plan_result(&schema.block, &prior.value, &nothing, &planned))?;
            planned_private = response.planned_private;
            planned_identity = response.planned_identity;
        }
        let request = self.apply_request(&prior, nothing.clone(), nothing, planned_private);
        let request = ApplyResourceChangeRequest { planned_identity, ..request };
        let response = self.call_provider(|provider, call| provider.apply_resource_change(call, request)).await?;
        self.check_diagnostics(&response.diagnostics)?;
        let left = self.decode(&response.new_state, &ty)?;
        self.ensure_no_violations(&rules::known_after_apply(Action::Delete, &planning::unknowns_as_null(&left)))
    }
}
