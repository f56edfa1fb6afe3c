//! Applies a plan, validates the result as Terraform does, and decides what to store after a failure.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::{self, Action, rules};
use denobridge_core::provider::{ApplyResourceChangeRequest, ApplyResourceChangeResponse};
use denobridge_core::schema::{Block, Schema};

use super::invalid_utf8::warn_about_invalid_utf8;
use super::recovery::{recovers_from_failure, state_after_failed_update};
use super::resend::find_unconfirmed_inputs;
use super::{EngineRequest, timeouts};
use crate::errors::{PartialState, RequestError};
use crate::property_value::PropertyMap;
use crate::resource::{AppliedResource, PriorState, ResourcePlan};
use crate::state::{AttemptedChanges, ResourceStatus, attempted_secrets, unconfirmed_inputs};

impl EngineRequest {
    /// Applies a plan. If the object exists after a failure, the error carries the state to store.
    pub(crate) async fn apply(
        &self,
        plan: ResourcePlan,
        inputs: &PropertyMap,
    ) -> Result<AppliedResource, RequestError> {
        let needs_recovery = recovers_from_failure(self, plan.action);

        let request = ApplyResourceChangeRequest {
            planned_identity: plan.identity.clone().map(Into::into),
            ..self.apply_request(&plan.prior, plan.planned.clone(), plan.config.clone(), plan.private.clone())
        };
        let response = match self.call_provider(|provider, call| provider.apply_resource_change(call, request)).await {
            Ok(response) => response,
            // A provider that crashed may have made part of the change.
            Err(failure) if needs_recovery => {
                let plan = ResourcePlan { prior: plan.stored_prior(), ..plan };
                let outcome = state_after_failed_update(self, &plan, None).await;
                let Some((applied, status)) = self.encode_failure(&plan, outcome).await? else { return Err(failure) };
                return Err(self.partial_state_error(applied, &status, inputs, vec![failure.to_string()]));
            }
            Err(failure) => return Err(failure),
        };

        let provider_failed = response.diagnostics.has_errors();
        let mut reasons = self.format_errors(&response.diagnostics);
        let returned = self.decode_new_state(self.schema()?, &plan, &response, &mut reasons);
        self.log_warnings(&response.diagnostics);

        let returned = returned.map(|state| if provider_failed { plan.with_stored_values(state) } else { state });
        let plan = ResourcePlan { prior: plan.stored_prior(), ..plan };

        // Choose the state to store and its status. With `None`, the engine keeps the state that it already has.
        let outcome = match returned {
            Some(state) if reasons.is_empty() => Some((state, ResourceStatus::Ready)),
            returned if needs_recovery && (provider_failed || returned.is_none()) => {
                state_after_failed_update(self, &plan, returned).await
            }
            None => None,
            Some(state) if state.is_same_state(&plan.prior) => None,
            // A native provider finishes a repairable object in the next update.
            Some(state) if !self.is_bridged() && state.is_repairable() => Some((state, ResourceStatus::Ready)),
            Some(state) if provider_failed => Some((state, ResourceStatus::Tainted)),
            // The provider reported success, but its result failed validation.
            Some(state) => Some((state, ResourceStatus::Unconfirmed(AttemptedChanges::new()))),
        };
        let encoded = match outcome {
            Some((state, status)) if !provider_failed => {
                Some((self.encode_result(&plan, &state, status != ResourceStatus::Ready)?, status))
            }
            outcome => self.encode_failure(&plan, outcome).await?,
        };
        let Some((applied, status)) = encoded else { return Err(self.provider_error(&reasons)) };

        reasons.extend(applied.output_errors.iter().cloned());
        if reasons.is_empty() {
            return Ok(applied);
        }

        let reasons = reasons.iter().map(|reason| self.format_reason(reason)).collect();
        Err(self.partial_state_error(applied, &status, inputs, reasons))
    }

    /// Encodes the `outcome` of a failed operation, with a record of the values that the next update must send again.
    /// Returns `None` if the engine can keep the state that it has.
    async fn encode_failure(
        &self,
        plan: &ResourcePlan,
        outcome: Option<(PriorState, ResourceStatus)>,
    ) -> Result<Option<(AppliedResource, ResourceStatus)>, RequestError> {
        let is_unchanged = outcome.is_none();
        let (state, status) = outcome.unwrap_or_else(|| (plan.prior.clone(), ResourceStatus::Ready));

        let unconfirmed = find_unconfirmed_inputs(self, plan, &state).await;
        if is_unchanged && unconfirmed.is_empty() {
            return Ok(None);
        }

        let has_failed = true;
        let mut applied = self.encode_result(plan, &state, has_failed)?;
        unconfirmed_inputs::write(&mut applied.outputs, &unconfirmed)?;
        Ok(Some((applied, status)))
    }

    /// Builds an error that makes the engine store `applied` with the given status.
    pub(crate) fn partial_state_error(
        &self,
        applied: AppliedResource,
        status: &ResourceStatus,
        inputs: &PropertyMap,
        reasons: Vec<String>,
    ) -> RequestError {
        let AppliedResource { id, outputs: mut properties, .. } = applied;
        if let Err(error) = status.write_to(&mut properties) {
            return error.into();
        }

        if matches!(status, ResourceStatus::Unconfirmed(_))
            && let Err(error) = attempted_secrets::write(&mut properties, inputs)
        {
            return error.into();
        }

        RequestError::Incomplete(Box::new(PartialState {
            id,
            properties,
            inputs: inputs.clone(),
            reasons,
            refresh_before_update: self.package.options.refresh_before_update,
        }))
    }

    /// Returns the state in a response, or `None` if it has no object. Adds each violation to `reasons`.
    fn decode_new_state(
        &self,
        schema: &Schema,
        plan: &ResourcePlan,
        response: &ApplyResourceChangeResponse,
        reasons: &mut Vec<String>,
    ) -> Option<PriorState> {
        let block = &schema.block;
        let ty = self.state_type(schema);

        let mut actual = response.new_state.decode(&ty).unwrap_or_else(|error| {
            reasons.push(format!("the provider returned an invalid object: {error}"));

            // The object may exist, so build a state from the plan and the attributes that can be decoded.
            let mut state = planning::unknowns_as_null(&plan.planned);
            for (name, value) in response.new_state.decode_valid_attributes(&ty) {
                state = state.with_attribute(name, value);
            }
            state
        });
        self.register_value_secrets(&actual);
        warn_about_invalid_utf8(self, &response.new_state, &actual);

        // An apply without changes must still return an object.
        let expected = if plan.action == Action::NoOp { Action::Update } else { plan.action };
        if actual.is_null() {
            if reasons.is_empty() {
                *reasons = self.format_violations(&rules::known_after_apply(expected, &actual));
            }
            return None;
        }

        let nonconforming = rules::object_conforms(block, &actual);
        if !nonconforming.is_empty() {
            reasons.extend(self.format_violations(&nonconforming));
            actual = self.salvage_state(&actual, &nonconforming)?;
        }

        let mut violations = rules::known_after_apply(expected, &actual);
        violations.extend(rules::write_only_null(block, &actual));

        let may_be_unknown = false;
        let (identity, identity_violations) = self.decode_identity(response.new_identity.as_ref(), may_be_unknown);

        // A partial result need not match the plan or have a complete identity.
        if reasons.is_empty() {
            // Pulumi plans an update from the stored state, so the result also has any drift since the last refresh.
            if !plan.legacy && plan.action == Action::Create {
                violations.extend(rules::apply_result(block, &plan.planned, &actual));
            }
            violations.extend(identity_violations);
        }
        reasons.extend(self.format_violations(&violations));

        let actual = planning::unknowns_as_null(&planning::write_only_nulled(block, &actual));
        let actual = timeouts::restore_timeouts(actual, plan.timeouts.as_ref());
        let value = self.secrets().copy_marks(&actual, &plan.config, &plan.prior.value);

        // The provider may have copied a write-only value into its private data.
        let private = response.private.clone();
        let private_is_secret =
            has_write_only(block, &plan.config) || (plan.prior.private_is_secret && plan.prior.private == private);
        Some(PriorState { value, private, private_is_secret, identity })
    }

    /// Replaces the attributes that violate the schema with null, so that the object and its ID can be stored.
    fn salvage_state(&self, actual: &Value, violations: &[rules::Violation]) -> Option<Value> {
        // Only an object has attributes to salvage.
        actual.as_entries()?;

        let attributes = self.fields().fields().map(|field| {
            let is_invalid =
                violations.iter().any(|violation| violation.path.first_attribute() == Some(&field.terraform));
            let value = match actual.attribute(&field.terraform) {
                Some(value) if !is_invalid => value.clone(),
                _ => Value::null(field.ty.clone()),
            };
            (Arc::clone(&field.terraform), value)
        });
        Some(Value::object(attributes))
    }
}

/// Returns `true` if the configuration sets a write-only attribute.
pub(crate) fn has_write_only(block: &Block, config: &Value) -> bool {
    let paths = planning::write_only_paths(block, config);
    paths.iter().any(|path| path.find(config).is_some_and(|value| !value.is_null()))
}
