//! Generates configuration for an existing object.

use std::sync::Arc;

use denobridge_core::cty::{Path, Value};
use denobridge_core::diagnostics::Diagnostic;
use denobridge_core::planning::rules::{Rule, Violation};
use denobridge_core::provider::GenerateResourceConfigRequest;

use super::{Report, ResourceHost, ResourceState, Step};

impl ResourceHost<'_> {
    /// Generates a configuration from state, like `terraform plan -generate-config-out`. The result must match the
    /// schema, be fully known, omit read-only attributes and pass the provider's validation. Returns `None` on failure.
    pub async fn generate_config(&self, state: &ResourceState) -> Step<Option<Value>> {
        let component = &self.component;
        let mut report = Report::default();
        if !component.host.server.generate_resource_config {
            let detail = format!("The provider for {} does not support GenerateResourceConfig.", self.subject());
            report.diagnostics.push(Diagnostic::error("Configuration generation not supported", detail));
            return Step { value: None, report };
        }

        let exchange =
            component.start_exchange("GenerateResourceConfig").with_request_value("state", self.marked(&state.value));
        let request = GenerateResourceConfigRequest {
            type_name: Arc::clone(&component.type_name),
            state: state.value.clone().into(),
        };

        let result = component.host.provider.generate_resource_config(&component.call, request);
        let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: None, report };
        };

        let mut violations = Vec::new();
        let config = component.decode_object(&response.config, &mut violations);
        if !response.diagnostics.has_errors() && violations.is_empty() {
            violations.extend(self.check_generated_config(&config));
        }

        let exchange = exchange.with_response_value("config", self.marked(&config));
        component.finish_exchange(exchange, response.diagnostics, violations, &mut report);
        if report.failed() {
            return Step { value: None, report };
        }

        // The provider must accept the configuration that it generated.
        report.extend(self.validate(&config).await.report);
        let value = if report.failed() { None } else { Some(config) };
        Step { value, report }
    }

    /// Finds values that a user could not write in a configuration.
    fn check_generated_config(&self, config: &Value) -> Vec<Violation> {
        if config.is_null() || !config.is_wholly_known() {
            let message = "the generated configuration is null or contains unknown values";
            return vec![Violation::new(Rule::Protocol, Path::root(), message)];
        }

        let diagnostics = crate::validate::configuration(self.component.block(), config);
        diagnostics
            .errors()
            .map(|error| {
                let message = format!("the generated configuration is invalid: {}", error.detail);
                Violation::new(Rule::Protocol, error.attribute.clone(), message)
            })
            .collect()
    }
}
