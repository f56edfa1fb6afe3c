//! Applies plans.

use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::cty::{Path, Value};
use denobridge_core::planning::rules::{self, Rule, Violation};
use denobridge_core::planning::{Action, unknowns_as_null, unset_computed_blocks};
use denobridge_core::provider::ApplyResourceChangeRequest;

use super::{Plan, Report, ResourceHost, ResourceState, Step};

/// The inputs of an `ApplyResourceChange` request.
struct ApplyInputs<'c> {
    action: Action,
    before: Option<&'c ResourceState>,
    planned: &'c Value,
    config: &'c Value,
    private: Bytes,
    identity: Option<&'c Value>,
}

impl ResourceHost<'_> {
    /// Applies a plan with a fully known configuration. Plans again first, and checks that both plans are consistent.
    /// Returns the resulting state, even after a failure.
    pub async fn apply(&self, plan: &Plan, config: &Value) -> Step<Option<ResourceState>> {
        match plan.action {
            Action::NoOp => Step { value: plan.before.clone(), report: Report::default() },
            Action::Delete => self.apply_delete(plan).await,
            Action::Create | Action::Update | Action::Replace => {
                if let Some(diagnostic) = self.component.unknown_config_error(config) {
                    let report = Report { diagnostics: diagnostic.into(), ..Report::default() };
                    return Step { value: plan.before.clone(), report };
                }
                self.replan_and_apply(plan, config).await
            }
        }
    }

    /// Plans and applies a delete. Returns the remaining state, if any.
    pub async fn destroy(&self, state: &ResourceState) -> Step<Option<ResourceState>> {
        let step = self.plan_destroy(state).await;
        let Some(plan) = step.value else { return Step { value: Some(state.clone()), report: step.report } };

        let mut report = step.report;
        let deleted = self.apply_delete(&plan).await;
        report.extend(deleted.report);
        Step { value: deleted.value, report }
    }

    async fn apply_delete(&self, plan: &Plan) -> Step<Option<ResourceState>> {
        let null = Value::null(self.component.ty());
        let change = ApplyInputs {
            action: Action::Delete,
            before: plan.before.as_ref(),
            planned: &null,
            config: &null,
            private: plan.private.clone(),
            identity: None,
        };

        let mut report = Report::default();
        let value = self.apply_change(change, &mut report).await;
        Step { value, report }
    }

    async fn replan_and_apply(&self, plan: &Plan, config: &Value) -> Step<Option<ResourceState>> {
        let block = self.component.block();
        let mut report = Report::default();
        let mut state = plan.before.clone();

        // A replacement deletes the old object first, and stops if that object still exists afterwards.
        if plan.action == Action::Replace && state.is_some() {
            let deleted = self.apply_delete(plan).await;
            report.extend(deleted.report);
            state = deleted.value;
            if report.failed() || state.is_some() {
                return Step { value: state, report };
            }
        }

        // Like Terraform, plan again now that the configuration is fully known.
        let replanned = self.replan(config, state.as_ref(), plan.private.clone()).await;
        let final_plan = if replanned.report.failed() { None } else { replanned.value };
        report.extend(replanned.report);
        let Some(final_plan) = final_plan else { return Step { value: state, report } };

        // Check the new plan against the original. Once the old object is deleted, a replacement is planned as a
        // create, which does not count as a change of action.
        let final_action = if plan.action == Action::Replace && final_plan.action == Action::Create {
            Action::Replace
        } else {
            final_plan.action
        };
        let violations = rules::final_plan(block, (plan.action, &plan.after), (final_action, &final_plan.after));
        report.add_violations(&self.component.subject, violations);
        if report.failed() || final_plan.action == Action::NoOp {
            return Step { value: state, report };
        }

        let config = unset_computed_blocks(block, config);
        let change = ApplyInputs {
            action: final_plan.action,
            before: state.as_ref(),
            planned: &final_plan.after,
            config: &config,
            private: final_plan.private.clone(),
            identity: final_plan.identity.as_ref(),
        };
        let value = self.apply_change(change, &mut report).await;
        Step { value, report }
    }

    /// Sends one apply request, validates the response and returns the resulting state.
    async fn apply_change(&self, change: ApplyInputs<'_>, report: &mut Report) -> Option<ResourceState> {
        let component = &self.component;
        let block = component.block();
        let null = Value::null(component.ty());
        let prior = change.before.map_or(&null, |before| &before.value);

        let exchange = component
            .start_exchange("ApplyResourceChange")
            .with_request_value("prior state", component.marked(prior))
            .with_request_value("planned state", component.marked(change.planned))
            .with_request_value("config", component.marked(change.config));
        let request = ApplyResourceChangeRequest {
            type_name: Arc::clone(&component.type_name),
            prior_state: prior.clone().into(),
            planned_state: change.planned.clone().into(),
            config: change.config.clone().into(),
            planned_private: change.private,
            planned_identity: change.identity.cloned().map(Into::into),
            provider_meta: component.host.encode_provider_meta(),
        };

        let result = component.host.provider.apply_resource_change(&component.call, request);
        let Some((exchange, response)) = component.await_response(exchange, result, report).await else {
            return change.before.cloned();
        };
        let has_errors = response.diagnostics.has_errors();

        let mut violations = Vec::new();
        let actual = component.decode_object(&response.new_state, &mut violations);
        let identity = self.decode_identity(response.new_identity.as_ref(), false, &mut violations);

        // Any failed operation may return null, in which case there is no state to check.
        if !actual.is_null() || !has_errors {
            violations.extend(rules::write_only_null(block, &actual));

            // After a failure, the action no longer implies whether the object exists: a failed delete may return it.
            let expected = if has_errors { Action::NoOp } else { change.action };
            violations.extend(rules::known_after_apply(expected, &actual));
        }

        // A successful create or update must match its plan, unless the provider uses the legacy SDK.
        if change.action != Action::Delete && !has_errors && violations.is_empty() && !response.legacy_type_system {
            violations.extend(rules::apply_result(block, change.planned, &actual));
        }

        if let Some(schema) = self.identity
            && let Some(identity) = &identity
        {
            for attribute in &schema.attributes {
                if attribute.required_for_import && identity.attribute(&attribute.name).is_none_or(Value::is_null) {
                    let message = format!("the required identity attribute \"{}\" is null", attribute.name);
                    violations.push(Violation::new(Rule::Identity, Path::root(), message));
                }
            }
        }

        // State must never contain unknown or write-only values, even if the provider returned them.
        let mut actual = unknowns_as_null(&actual);
        if violations.iter().any(|violation| violation.rule == Rule::WriteOnly) {
            actual = denobridge_core::planning::write_only_nulled(block, &actual);
        }

        let failed = has_errors || !violations.is_empty();
        let exchange = exchange.with_response_value("new state", component.marked(&actual));
        component.finish_exchange(exchange, response.diagnostics, violations, report);

        // Null only means that the object is gone if the operation succeeded.
        if actual.is_null() {
            return if failed { change.before.cloned() } else { None };
        }

        // A partially created object is tainted, so that the next plan replaces it.
        let was_tainted = change.before.is_some_and(|before| before.tainted);
        let tainted = failed && (change.action == Action::Create || was_tainted);
        Some(ResourceState { value: actual, private: response.private, identity, tainted })
    }
}
