//! Applies plans.

use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::cty::{Path, Value};
use denobridge_core::planning::rules::{self, Rule, Violation};
use denobridge_core::planning::{Action, unknowns_as_null, unset_computed_blocks};
use denobridge_core::provider::ApplyResourceChangeRequest;

use super::{Plan, Report, ResourceHost, ResourceState, Step};

/// One change to make.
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
        let mut report = Report::default();
        let mut left = plan.before.clone();
        if plan.action == Action::Replace && left.is_some() {
            let deleted = self.apply_delete(plan).await;
            report.extend(deleted.report);
            left = deleted.value;
            if report.failed() || left.is_some() {
                return Step { value: left, report };
            }
        }
        let step = self.replan(config, left.as_ref(), plan.private.clone()).await;
        let planned = !step.report.failed();
        report.extend(step.report);
        let Some(last) = step.value.filter(|_| planned) else { return Step { value: left, report } };
        // The second half of a replacement is a create.
        let last_action =
            if plan.action == Action::Replace && last.action == Action::Create { Action::Replace } else { last.action };
        let violations =
            rules::final_plan(self.component.block(), (plan.action, &plan.after), (last_action, &last.after));
        report.add_violations(&self.component.subject, violations);
        if report.failed() || last.action == Action::NoOp {
            return Step { value: left, report };
        }
        let config = unset_computed_blocks(self.component.block(), config);
        let change = ApplyInputs {
            action: last.action,
            before: left.as_ref(),
            planned: &last.after,
            config: &config,
            private: last.private.clone(),
            identity: last.identity.as_ref(),
        };
        let value = self.apply_change(change, &mut report).await;
        Step { value, report }
    }

    /// Sends one apply request, validates the response and returns the resulting state.
    async fn apply_change(&self, change: ApplyInputs<'_>, report: &mut Report) -> Option<ResourceState> {
        let block = self.component.block();
        let null = Value::null(self.component.ty());
        let prior = change.before.map_or(&null, |before| &before.value);
        let exchange = self
            .component
            .start_exchange("ApplyResourceChange")
            .with_request_value("prior state", self.component.marked(prior))
            .with_request_value("planned state", self.component.marked(change.planned))
            .with_request_value("config", self.component.marked(change.config));
        let request = ApplyResourceChangeRequest {
            type_name: Arc::clone(&self.component.type_name),
            prior_state: prior.clone().into(),
            planned_state: change.planned.clone().into(),
            config: change.config.clone().into(),
            planned_private: change.private,
            planned_identity: change.identity.cloned().map(Into::into),
            provider_meta: self.component.host.encode_provider_meta(),
        };
        let result = self.component.host.provider.apply_resource_change(&self.component.call, request);
        let Some((exchange, response)) = self.component.await_response(exchange, result, report).await else {
            return change.before.cloned();
        };
        let mut violations = Vec::new();
        let actual = self.component.decode_object(&response.new_state, &mut violations);
        let identity = self.decode_identity(response.new_identity.as_ref(), false, &mut violations);
        let known = change.before.filter(|_| change.action == Action::Update);
        let known = known.and_then(|before| before.identity.as_ref());
        violations.extend(rules::identity_kept(known, identity.as_ref()));
        if !actual.is_null() || !response.diagnostics.has_errors() {
            violations.extend(rules::write_only_null(block, &actual));
            // A failed delete may return an object, and any failed operation may return null.
            let expected = if response.diagnostics.has_errors() { Action::NoOp } else { change.action };
            violations.extend(rules::known_after_apply(expected, &actual));
        }
        if change.action != Action::Delete && !response.diagnostics.has_errors() && violations.is_empty() {
            let broken = rules::apply_result(block, change.planned, &actual);
            violations.extend(broken.into_iter().filter(|_| !response.legacy_type_system));
        }
        if let Some((schema, identity)) = self.identity.zip(identity.as_ref()) {
            let required = schema.attributes.iter().filter(|attribute| attribute.required_for_import);
            let missing = required.filter(|attribute| identity.attribute(&attribute.name).is_none_or(Value::is_null));
            violations.extend(missing.map(|attribute| {
                let message = format!("the required identity attribute \"{}\" is null", attribute.name);
                Violation::new(Rule::Identity, Path::root(), message)
            }));
        }
        let failed = response.diagnostics.has_errors() || !violations.is_empty();
        let secret_kept = violations.iter().any(|violation| violation.rule == Rule::WriteOnly);
        let actual = unknowns_as_null(&actual);
        let actual = if secret_kept { denobridge_core::planning::write_only_nulled(block, &actual) } else { actual };
        let exchange = exchange.with_response_value("new state", self.component.marked(&actual));
        self.component.finish_exchange(exchange, response.diagnostics, violations, report);
        match (failed, actual.is_null()) {
            (true, true) => change.before.cloned(),
            (false, true) => None,
            (failed, false) => {
                let was_tainted = change.before.is_some_and(|before| before.tainted);
                let tainted = failed && (change.action == Action::Create || was_tainted);
                Some(ResourceState { value: actual, private: response.private, identity, tainted })
            }
        }
    }
}
