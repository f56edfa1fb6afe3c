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

        let response = component
            .host
            .provider
            .validate_action_config(&component.call, request)
            .map_ok(|response| response.diagnostics);
        component.validate("ValidateActionConfig", config, response).await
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
        let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: (), report };
        };

        // An action's plan contains no values, so a successful response can only violate the deferral rule.
        let violations = if response.diagnostics.has_errors() {
            Vec::new()
        } else {
            rules::deferral(CLIENT_CAPABILITIES.deferral_allowed, response.deferred)
        };
        component.finish_exchange(exchange, response.diagnostics, violations, &mut report);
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

        let result = self.collect_events(request);
        let Some((mut exchange, events)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: Vec::new(), report };
        };

        for message in &events.progress {
            exchange = exchange.with_response_value("progress", Value::string(message));
        }
        component.finish_exchange(exchange, events.diagnostics, events.violations, &mut report);
        Step { value: events.progress, report }
    }

    async fn collect_events(&self, request: InvokeActionRequest) -> Result<ActionEvents, CallError> {
        let component = &self.component;
        let response = component.host.provider.invoke_action(&component.call, request).await?;
        let violation = |message: &str| Violation::new(Rule::Protocol, Path::root(), message);

        let mut events = response.events;
        let mut collected =
            ActionEvents { progress: Vec::new(), diagnostics: Diagnostics::new(), violations: Vec::new() };
        let mut completed = false;

        // Keep reading after the completion event, to verify that it is the last one.
        while let Some(event) = events.next().await {
            if completed {
                collected.violations.push(violation("the action sent an event after its completion event"));
                break;
            }

            match event {
                InvokeActionEvent::Progress(message) => {
                    component.call.progress_sink().progress(&message);
                    collected.progress.push(message);
                }
                InvokeActionEvent::Completed(diagnostics) => {
                    collected.diagnostics = diagnostics;
                    completed = true;
                }
            }
        }

        if !completed {
            collected.violations.push(violation("the action's event stream ended without a completion event"));
        }
        Ok(collected)
    }
}
