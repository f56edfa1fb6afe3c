//! Plans a change and validates the response as Terraform does.

use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::cty::{Value, ValueKind};
use denobridge_core::planning::{self, Action, rules};
use denobridge_core::provider::{ApplyResourceChangeRequest, PlanResourceChangeRequest};
use denobridge_sdk_gen::{PropertyPath, ResourceId};

use super::identity_id::id_from_identity;
use super::rounded_numbers::warn_about_rounded_outputs;
use super::{CAPABILITIES, EngineRequest, timeouts};
use crate::assets;
use crate::errors::RequestError;
use crate::inputs::unknowns;
use crate::property_value::{PropertyMap, wire};
use crate::resource::{AppliedResource, PriorState, Resend, ResourcePlan};
use crate::state::{self, StateMetadata};
use crate::translate::outputs;

impl EngineRequest {
    /// Plans the change from `prior` to `config`.
    pub(crate) async fn plan(&self, prior: PriorState, config: Value) -> Result<ResourcePlan, RequestError> {
        let result = self.plan_once(prior.clone(), config.clone()).await;

        // Some providers reject untyped unknown values, so retry with equivalent configurations. If those fail too,
        // report the original error.
        if matches!(result, Err(RequestError::Provider(_))) && self.is_bridged() {
            for alternative in unknowns::fallback_configs(&self.schema()?.block, &config) {
                if let Ok(plan) = self.plan_once(prior.clone(), alternative).await {
                    return Ok(plan);
                }
            }
        }

        result
    }

    async fn plan_once(&self, prior: PriorState, config: Value) -> Result<ResourcePlan, RequestError> {
        let schema = self.schema()?;
        let block = &schema.block;
        let config = planning::unset_computed_blocks(block, &config);
        if self.is_unconfigured() {
            return self.plan_unconfigured(prior, config);
        }

        // Do not merge `customTimeouts` during a read, where the plan only checks whether anything would change.
        let with_timeout = if self.verb() == "read" { None } else { self.custom_timeout().add_to(block, &config) };
        let timeouts = timeouts::original_timeouts(with_timeout.is_some(), &config);
        let config = with_timeout.unwrap_or(config);

        let proposed = planning::proposed_new_state(block, &prior.value, &config);
        let request = self.plan_request(&prior, proposed, config.clone());
        let response = self.call_provider(|provider, call| provider.plan_resource_change(call, request)).await?;
        self.register_value_secrets(&config);

        // If every error is about an unknown block, let the preview continue with an approximate plan.
        let is_premature = |error| unknowns::refers_to_unknown_blocks(block, &config, error);
        if self.is_preview() && response.diagnostics.has_errors() && response.diagnostics.errors().all(is_premature) {
            self.warn_once(
                "the provider cannot plan this resource while a nested block is unknown, so the preview may not \
                 show that the resource will be replaced",
            );
            return self.plan_unconfigured(prior, config);
        }
        self.check_diagnostics(&response.diagnostics)?;
        self.ensure_no_violations(&rules::deferral(CAPABILITIES.deferral_allowed, response.deferred))?;

        let planned = self.decode(&response.planned_state, &self.state_type(schema))?;
        self.ensure_no_violations(&rules::object_conforms(block, &planned))?;

        let mut violations = rules::write_only_null(block, &planned);
        if !response.legacy_type_system {
            violations.extend(rules::plan_result(block, &prior.value, &config, &planned));
        }

        let decision = planning::decide_action(block, &prior.value, &planned, &response.requires_replace);
        violations.extend(decision.violations);

        // State from the Go bridge, or from before the resource had an identity schema, has no identity.
        let may_be_unknown = matches!(decision.action, Action::Create | Action::Replace) || prior.identity.is_none();
        let (identity, identity_violations) = self.decode_identity(response.planned_identity.as_ref(), may_be_unknown);
        violations.extend(identity_violations);
        self.ensure_no_violations(&violations)?;

        // For state without an identity, SDKv2 plans an all-null identity. Drop it, or SDKv2 rejects the real identity
        // as a change.
        let lacks_identity = !prior.value.is_null() && prior.identity.is_none();
        let is_placeholder = |identity: &Value| lacks_identity && identity.children().all(Value::is_null);
        let identity = identity.filter(|identity| !is_placeholder(identity));

        let planned = self.secrets().copy_marks(&planned, &config, &prior.value);
        Ok(ResourcePlan {
            prior,
            config,
            planned,
            action: decision.action,
            requires_replace: decision.requires_replace,
            timeouts,
            private: response.planned_private,
            identity,
            legacy: response.legacy_type_system,
            resend: Resend::default(),
            kept: None,
        })
    }

    pub(crate) async fn plan_creation(&self, mut inputs: PropertyMap) -> Result<ResourcePlan, RequestError> {
        assets::load(&mut inputs).await?;

        let prior = self.null_state()?;
        let config = self.config_with_prior(inputs, &prior.value, &[])?;
        self.plan(prior, config).await
    }

    /// Plans without the provider: inputs keep their values, and computed attributes are unknown.
    fn plan_unconfigured(&self, prior: PriorState, config: Value) -> Result<ResourcePlan, RequestError> {
        if !self.is_preview() {
            self.require_configured()?;
        }

        let block = &self.schema()?.block;
        let proposed = planning::proposed_new_state(block, &Value::null(config.ty()), &config);
        let planned = planning::write_only_nulled(block, &planning::computed_unknown(block, &proposed));

        let action = match planning::decide_action(block, &prior.value, &planned, &[]).action {
            // Computed values may just be recomputed, so never report a replacement without the provider.
            Action::Replace => Action::Update,
            action => action,
        };

        let planned = self.secrets().copy_marks(&planned, &config, &prior.value);
        Ok(ResourcePlan {
            prior,
            config,
            planned,
            action,
            requires_replace: Vec::new(),
            timeouts: None,
            private: Bytes::new(),
            identity: None,
            legacy: true,
            resend: Resend::default(),
            kept: None,
        })
    }

    /// Plans inputs to find out whether the provider would change anything. The plan is never applied or displayed.
    pub(crate) async fn speculative_plan(
        &self,
        prior: &PriorState,
        inputs: PropertyMap,
        ignored: &[PropertyPath],
    ) -> Result<ResourcePlan, RequestError> {
        let config = self.config_with_prior(inputs, &prior.value, ignored)?;
        self.speculative().plan(prior.clone(), config).await
    }

    pub(super) fn plan_request(&self, prior: &PriorState, proposed: Value, config: Value) -> PlanResourceChangeRequest {
        PlanResourceChangeRequest {
            type_name: Arc::clone(&self.type_name),
            prior_state: prior.value.clone().into(),
            proposed_new_state: proposed.into(),
            config: config.into(),
            prior_private: prior.private.clone(),
            prior_identity: prior.identity.clone().map(Into::into),
            client_capabilities: CAPABILITIES,
            ..PlanResourceChangeRequest::default()
        }
    }

    pub(super) fn apply_request(
        &self,
        prior: &PriorState,
        planned: Value,
        config: Value,
        planned_private: Bytes,
    ) -> ApplyResourceChangeRequest {
        ApplyResourceChangeRequest {
            type_name: Arc::clone(&self.type_name),
            prior_state: prior.value.clone().into(),
            planned_state: planned.into(),
            config: config.into(),
            planned_private,
            ..ApplyResourceChangeRequest::default()
        }
    }

    pub(crate) fn encode_state(&self, state: &PriorState) -> Result<AppliedResource, RequestError> {
        let metadata = StateMetadata {
            schema_version: self.schema()?.version,
            private: state.private.clone(),
            private_is_secret: state.private_is_secret,
            identity: self.encode_identity(state.identity.as_ref()),
        };
        warn_about_rounded_outputs(self, &state.value);

        let settings = self.secrets().settings.read().long().clone();
        let mut encoded = state::write(self.conventions(), &state.value, self.fields(), &metadata, &settings);
        self.deployment.provider_record().add_to(&mut encoded.outputs)?;

        let omitted = encoded.left_out.iter().map(|name| {
            format!(
                "output `{name}` was omitted from the state because it exceeds the maximum nesting depth of {} levels",
                wire::MAX_NESTING
            )
        });

        Ok(AppliedResource {
            id: id_from_identity(self, state).unwrap_or_else(|| self.resource_id(&state.value)),
            output_errors: omitted.collect(),
            outputs: encoded.outputs,
        })
    }

    /// Returns the planned outputs, including unknown values.
    pub(crate) fn preview_outputs(&self, plan: &ResourcePlan) -> PropertyMap {
        let planned =
            plan.kept.as_ref().map_or_else(|| plan.planned.clone(), |it| it.hide(&plan.planned, self.fields()));
        let planned = timeouts::restore_timeouts(planned, plan.timeouts.as_ref());
        outputs::for_programs(outputs::root(&planned, self.fields()))
    }

    /// Returns the resource's ID, falling back to its logical name, which is unique within its type.
    pub(crate) fn resource_id(&self, value: &Value) -> String {
        self.id_attribute(value).unwrap_or_else(|| self.subject.name.clone())
    }

    /// Returns the `id` attribute as a string, if it is safe to display.
    pub(crate) fn id_attribute(&self, value: &Value) -> Option<String> {
        if self.component()?.id == ResourceId::Absent {
            return None;
        }

        let id = value.attribute("id")?;
        let text = match id.kind() {
            ValueKind::String(text) => text.to_string(),
            ValueKind::Number(number) => number.to_string(),
            ValueKind::Bool(value) => value.to_string(),
            _ => return None,
        };

        if text.is_empty() { None } else { Some(text) }
    }
}
