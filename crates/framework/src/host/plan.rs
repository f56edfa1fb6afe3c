//! Plans resource changes.

use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::cty::{Path, Value};
use denobridge_core::planning::rules::{self, Rule};
use denobridge_core::planning::{Action, decide_action, proposed_new_state, unset_computed_blocks};
use denobridge_core::provider::{PlanResourceChangeRequest, ValidateResourceConfigRequest};
use futures::TryFutureExt as _;

use super::{CLIENT_CAPABILITIES, Report, ResourceHost, ResourceState, Step};

/// A planned resource change.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The planned action.
    pub action: Action,
    /// The prior state, if any.
    pub before: Option<ResourceState>,
    /// The planned state, which may contain unknown values. Null for a delete.
    pub after: Value,
    /// The attributes that force replacement. Empty for a tainted object, which is always replaced.
    pub requires_replace: Vec<Path>,
    pub(super) private: Bytes,
    pub(super) identity: Option<Value>,
}

pub(super) struct PlanInputs<'s> {
    pub(super) prior: Value,
    pub(super) private: Bytes,
    pub(super) identity: Option<&'s Value>,
    /// The private state of the original plan, when planning again during apply.
    pub(super) planned_private: Bytes,
}

pub(super) struct PlanResult {
    pub(super) planned: Value,
    pub(super) private: Bytes,
    pub(super) identity: Option<Value>,
    requires_replace: Vec<Path>,
}

impl ResourceHost<'_> {
    /// Validates a configuration with the provider.
    pub async fn validate(&self, config: &Value) -> Step<()> {
        let component = &self.component;
        let request = ValidateResourceConfigRequest {
            type_name: Arc::clone(&component.type_name),
            config: config.clone().into(),
            client_capabilities: CLIENT_CAPABILITIES,
        };

        let response = component
            .host
            .provider
            .validate_resource_config(&component.call, request)
            .map_ok(|response| response.diagnostics);
        component.validate("ValidateResourceConfig", config, response).await
    }

    /// Plans the change from `prior` to `config`, or a create if `prior` is `None`. Returns `None` on failure.
    pub async fn plan(&self, config: &Value, prior: Option<&ResourceState>) -> Step<Option<Plan>> {
        self.replan(config, prior, Bytes::new()).await
    }

    /// Plans with the private state of an earlier plan.
    pub(super) async fn replan(
        &self,
        config: &Value,
        prior: Option<&ResourceState>,
        planned_private: Bytes,
    ) -> Step<Option<Plan>> {
        let mut report = self.validate(config).await.report;
        if report.failed() {
            return Step { value: None, report };
        }

        // A tainted object is planned as a new object, and then replaced.
        let inputs = match prior {
            Some(prior) if !prior.tainted => PlanInputs {
                prior: prior.value.clone(),
                private: prior.private.clone(),
                identity: prior.identity.as_ref(),
                planned_private,
            },
            _ => self.create_inputs(Bytes::new(), None, planned_private),
        };

        let before = inputs.prior.clone();
        let Some(mut result) = self.request_plan(config, inputs, &mut report).await else {
            return Step { value: None, report };
        };

        let decision = decide_action(self.component.block(), &before, &result.planned, &result.requires_replace);
        report.add_violations(&self.component.subject, decision.violations);
        if report.failed() {
            return Step { value: None, report };
        }

        // The first plan was based on the old object. Like Terraform, plan the new object again as a create.
        if decision.action == Action::Replace {
            let Some(replacement) = self.plan_replacement(config, result, &mut report).await else {
                return Step { value: None, report };
            };
            result = replacement;
        }

        // A create despite a prior state means that the prior object is tainted and must be deleted first.
        let replaces_prior = decision.action == Action::Create && prior.is_some();
        let plan = Plan {
            action: if replaces_prior { Action::Replace } else { decision.action },
            before: prior.cloned(),
            after: result.planned,
            requires_replace: decision.requires_replace,
            private: result.private,
            identity: result.identity,
        };
        Step { value: Some(plan), report }
    }

    /// Plans a delete. Calls the provider only if it has the `plan_destroy` capability.
    pub async fn plan_destroy(&self, prior: &ResourceState) -> Step<Option<Plan>> {
        let mut report = Report::default();
        let null = Value::null(self.component.ty());

        let mut plan = Plan {
            action: Action::Delete,
            before: Some(prior.clone()),
            after: null.clone(),
            requires_replace: Vec::new(),
            private: prior.private.clone(),
            identity: None,
        };
        if !self.component.host.server.plan_destroy {
            return Step { value: Some(plan), report };
        }

        let inputs = PlanInputs {
            prior: prior.value.clone(),
            private: prior.private.clone(),
            identity: prior.identity.as_ref(),
            planned_private: Bytes::new(),
        };
        let Some(result) = self.request_plan(&null, inputs, &mut report).await else {
            return Step { value: None, report };
        };

        // The planned state of a delete is always null, so only the private state and identity can change.
        plan.private = result.private;
        plan.identity = result.identity;
        Step { value: Some(plan), report }
    }

    pub(super) fn create_inputs<'s>(
        &self,
        private: Bytes,
        identity: Option<&'s Value>,
        planned_private: Bytes,
    ) -> PlanInputs<'s> {
        PlanInputs { prior: Value::null(self.component.ty()), private, identity, planned_private }
    }

    /// Plans a replacement again as a create. Warnings usually repeat those of the first plan, so they are dropped
    /// unless the plan fails.
    async fn plan_replacement(&self, config: &Value, first: PlanResult, report: &mut Report) -> Option<PlanResult> {
        let inputs = self.create_inputs(first.private, first.identity.as_ref(), Bytes::new());

        let mut create_report = Report::default();
        let result = self.request_plan(config, inputs, &mut create_report).await;
        if create_report.failed() {
            report.extend(create_report);
        }
        result
    }

    /// Sends one plan request and validates the response. Returns `None` on failure.
    pub(super) async fn request_plan(
        &self,
        config: &Value,
        inputs: PlanInputs<'_>,
        report: &mut Report,
    ) -> Option<PlanResult> {
        let component = &self.component;
        let block = component.block();
        let is_destroy = config.is_null();

        // Prepare the request as Terraform does: leave omitted computed blocks to the provider, and propose a state
        // that merges the configuration with the prior computed values.
        let config = unset_computed_blocks(block, config);
        let proposed = if is_destroy { config.clone() } else { proposed_new_state(block, &inputs.prior, &config) };

        let exchange = component
            .start_exchange("PlanResourceChange")
            .with_request_value("prior state", component.marked(&inputs.prior))
            .with_request_value("config", component.marked(&config))
            .with_request_value("proposed new state", component.marked(&proposed));
        let request = PlanResourceChangeRequest {
            type_name: Arc::clone(&component.type_name),
            prior_state: inputs.prior.clone().into(),
            proposed_new_state: proposed.into(),
            config: config.clone().into(),
            prior_private: inputs.private,
            client_capabilities: CLIENT_CAPABILITIES,
            prior_identity: inputs.identity.cloned().map(Into::into),
            planned_private: inputs.planned_private,
            provider_meta: component.host.encode_provider_meta(),
        };

        let result = component.host.provider.plan_resource_change(&component.call, request);
        let (exchange, response) = component.await_response(exchange, result, report).await?;

        let mut violations = Vec::new();
        let planned = component.decode_object(&response.planned_state, &mut violations);

        // An object that exists before and after the change must have a known identity.
        let may_be_unknown = inputs.prior.is_null() || is_destroy;
        let identity = self.decode_identity(response.planned_identity.as_ref(), may_be_unknown, &mut violations);

        // Check the plan's content only if the provider succeeded and the response is otherwise valid.
        if !response.diagnostics.has_errors() {
            violations.extend(rules::deferral(CLIENT_CAPABILITIES.deferral_allowed, response.deferred));
            if violations.is_empty() {
                violations = rules::plan_result(block, &inputs.prior, &config, &planned);
                if response.legacy_type_system {
                    // Terraform enforces only these two rules for providers that use the legacy SDK.
                    violations.retain(|violation| matches!(violation.rule, Rule::WriteOnly | Rule::PlanExistence));
                }
            }
        }

        let failed = response.diagnostics.has_errors() || !violations.is_empty();
        let exchange = exchange.with_response_value("planned state", component.marked(&planned));
        component.finish_exchange(exchange, response.diagnostics, violations, report);
        if failed {
            return None;
        }

        Some(PlanResult {
            planned,
            private: response.planned_private,
            identity,
            requires_replace: response.requires_replace,
        })
    }
}
