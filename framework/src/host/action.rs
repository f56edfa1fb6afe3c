//! Drives an action.

use std::sync::Arc;

use denobridge_core::call::CallError;
use denobridge_core::cty::{Path, Value};
use denobridge_core::diagnostics::Diagnostics;
use denobridge_core::planning::rules::{self, Rule, Violation};
use denobridge_core::provider::{
    InvokeActionEvent, InvokeActionRequest, PlanActionRequest, ValidateActionConfigRequest,
};
use futures::{StreamExt as _, TryFutureExt as _};

use super::component::{ComponentHost, component_methods};
use super::{CLIENT_CAPABILITIES, Step};

/// Drives an action. Created by [`super::Host::action`].
pub struct ActionHost<'h> {
    pub(super) component: ComponentHost<'h>,
}

struct ActionEvents {
    progress: Vec<String>,
    diagnostics: Diagnostics,
    violations: Vec<Violation>,
}

impl ActionHost<'_> {
    component_methods!();

    /// Validates a configuration with the provider.
    pub async fn validate(&self, config: &Value) -> Step<()> {
        let component = &self.component;
        let request =
            ValidateActionConfigRequest { type_name: Arc::clone(&component.type_name), config: config.clone().into() };
        let result = component.host.provider.validate_action_config(&component.call, request);
        component.validate("ValidateActionConfig", config, result.map_ok(|response| response.diagnostics)).await
    }

    /// Validates the configuration and plans the action.
    pub async fn plan(&self, config: &Value) -> Step<()> {
        let component = &self.component;
        let mut report = self.validate(config).await.report;
        if report.failed() {
            return Step { value: (), report };
        }
        let exchange = component.start_exchange("PlanAction").with_request_value("config", component.marked(config));
        let request = PlanActionRequest {
            type_name: Arc::clone(&component.type_name),
            config: config.clone().into(),
            client_capabilities: CLIENT_CAPABILITIES,
        };
        let result = component.host.provider.plan_action(&component.call, request);
        if let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await {
            let violations = match response.diagnostics.has_errors() {
                true => Vec::new(),
                false => rules::deferral(CLIENT_CAPABILITIES.deferral_allowed, response.deferred),
            };
            component.finish_exchange(exchange, response.diagnostics, violations, &mut report);
        }
        Step { value: (), report }
    }

    /// Plans and invokes the action with a fully known configuration. Returns the progress messages, which are also
    /// streamed to the progress sink of [`super::HostOptions::call`]. The last event must be the only completion event.
    pub async fn invoke(&self, config: &Value) -> Step<Vec<String>> {
        let component = &self.component;
        let mut report = self.plan(config).await.report;
        report.diagnostics.extend(component.unknown_config_error(config));
        if report.failed() {
            return Step { value: Vec::new(), report };
        }
        let exchange = component.start_exchange("InvokeAction").with_request_value("config", component.marked(config));
        let request = InvokeActionRequest {
            type_name: Arc::clone(&component.type_name),
            config: config.clone().into(),
            client_capabilities: CLIENT_CAPABILITIES,
        };
        let Some((exchange, received)) =
            component.await_response(exchange, self.collect_events(request), &mut report).await
        else {
            return Step { value: Vec::new(), report };
        };
        let exchange = received
            .progress
            .iter()
            .fold(exchange, |exchange, message| exchange.with_response_value("progress", Value::string(message)));
        component.finish_exchange(exchange, received.diagnostics, received.violations, &mut report);
        Step { value: received.progress, report }
    }

    async fn collect_events(&self, request: InvokeActionRequest) -> Result<ActionEvents, CallError> {
        let component = &self.component;
        let response = component.host.provider.invoke_action(&component.call, request).await?;
        let mut events = response.events;
        let mut reported =
            ActionEvents { progress: Vec::new(), diagnostics: Diagnostics::new(), violations: Vec::new() };
        let mut ended = false;
        let broken = |message: &str| Violation::new(Rule::Protocol, Path::root(), message);
        while let Some(event) = events.next().await {
            if ended {
                reported.violations.push(broken("the action sent an event after its completion event"));
                break;
            }
            match event {
                InvokeActionEvent::Progress(message) => {
                    component.call.progress_sink().progress(&message);
                    reported.progress.push(message);
                }
                InvokeActionEvent::Completed(diagnostics) => {
                    reported.diagnostics = diagnostics;
                    ended = true;
                }
            }
        }
        if !ended {
            reported.violations.push(broken("the action's event stream ended without a completion event"));
        }
        Ok(reported)
    }
}
