//! Drives a data source.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::rules;
use denobridge_core::provider::{ReadDataSourceRequest, ValidateDataResourceConfigRequest};
use futures::TryFutureExt as _;

use super::component::{ComponentHost, component_methods};
use super::{CLIENT_CAPABILITIES, Step};

/// Drives a data source. Created by [`super::Host::data_source`].
pub struct DataSourceHost<'h> {
    pub(super) component: ComponentHost<'h>,
}

impl DataSourceHost<'_> {
    component_methods!();

    /// Validates a configuration with the provider.
    pub async fn validate(&self, config: &Value) -> Step<()> {
        let component = &self.component;
        let request = ValidateDataResourceConfigRequest {
            type_name: Arc::clone(&component.type_name),
            config: config.clone().into(),
        };

        let response = component
            .host
            .provider
            .validate_data_resource_config(&component.call, request)
            .map_ok(|response| response.diagnostics);
        component.validate("ValidateDataResourceConfig", config, response).await
    }

    /// Validates a fully known configuration and reads the data source. The result must be non-null and fully known.
    /// Returns `None` on failure.
    pub async fn read(&self, config: &Value) -> Step<Option<Value>> {
        let component = &self.component;
        let mut report = self.validate(config).await.report;
        report.diagnostics.extend(component.unknown_config_error(config));
        if report.failed() {
            return Step { value: None, report };
        }

        let exchange =
            component.start_exchange("ReadDataSource").with_request_value("config", component.marked(config));
        let request = ReadDataSourceRequest {
            type_name: Arc::clone(&component.type_name),
            config: config.clone().into(),
            provider_meta: component.host.encode_provider_meta(),
            client_capabilities: CLIENT_CAPABILITIES,
        };

        let result = component.host.provider.read_data_source(&component.call, request);
        let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: None, report };
        };

        let mut violations = Vec::new();
        let state = component.decode_object(&response.state, &mut violations);

        // A failed read need not return a valid result.
        if !response.diagnostics.has_errors() {
            violations.extend(rules::deferral(CLIENT_CAPABILITIES.deferral_allowed, response.deferred));
            // An undecodable state becomes null, which would cause a second, misleading violation.
            if violations.is_empty() {
                violations.extend(rules::data_result(component.block(), &state));
            }
        }

        let exchange = exchange.with_response_value("state", component.marked(&state));
        component.finish_exchange(exchange, response.diagnostics, violations, &mut report);

        let value = if report.failed() { None } else { Some(state) };
        Step { value, report }
    }
}
