//! Deletes an object, and validates the responses as Terraform does.

use denobridge_core::cty::Value;
use denobridge_core::planning::{self, Action, rules};
use denobridge_core::provider::ApplyResourceChangeRequest;

use super::recovery::outdated_inputs;
use super::{CAPABILITIES, EngineRequest};
use crate::errors::RequestError;
use crate::resource::PriorState;

impl EngineRequest {
    /// Deletes the object, and retries once if a bridged provider failed on outdated state.
    ///
    /// Terraform deletes an object before it updates the object's dependencies. The engine does so afterwards, when the
    /// state may refer to a dependency by a name that it no longer has.
    pub(crate) async fn destroy(&self, prior: PriorState) -> Result<(), RequestError> {
        let result = self.destroy_once(prior.clone()).await;

        if result.is_err()
            && self.is_bridged()
            && self.timeout_message().is_none()
            && let Ok(Some(current)) = self.read_state(&prior).await
            && outdated_inputs(self, &prior, &current).count() > 0
        {
            return self.destroy_once(current).await;
        }

        result
    }

    async fn destroy_once(&self, prior: PriorState) -> Result<(), RequestError> {
        let schema = self.schema()?;
        let ty = self.state_type(schema);
        let null = Value::null(ty.clone());

        // This request has no configuration, so providers read the timeout from the state.
        let prior = match self.custom_timeout().add_to(&schema.block, &prior.value) {
            Some(value) => {
                let private = self.custom_timeout().add_to_private_data(&prior.private);
                PriorState { value, private, ..prior }
            }
            None => prior,
        };

        // Providers opt in to planning deletions. Without a plan, apply receives the stored private data.
        let mut planned_private = prior.private.clone();
        let mut planned_identity = None;
        if self.package.schema.capabilities().plan_destroy {
            let request = self.plan_request(&prior, null.clone(), null.clone());
            let response = self.call_provider(|provider, call| provider.plan_resource_change(call, request)).await?;
            self.check_diagnostics(&response.diagnostics)?;
            self.ensure_no_violations(&rules::deferral(CAPABILITIES.deferral_allowed, response.deferred))?;

            let planned = self.decode(&response.planned_state, &ty)?;
            self.ensure_no_violations(&rules::plan_result(&schema.block, &prior.value, &null, &planned))?;
            planned_private = response.planned_private;
            planned_identity = response.planned_identity;
        }

        // The protocol has no delete RPC. Applying a null planned state deletes the object.
        let request = self.apply_request(&prior, null.clone(), null, planned_private);
        let request = ApplyResourceChangeRequest { planned_identity, ..request };
        let response = self.call_provider(|provider, call| provider.apply_resource_change(call, request)).await?;
        self.check_diagnostics(&response.diagnostics)?;

        let new_state = self.decode(&response.new_state, &ty)?;
        self.ensure_no_violations(&rules::known_after_apply(Action::Delete, &planning::unknowns_as_null(&new_state)))
    }
}
