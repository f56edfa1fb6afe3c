//! Drives an ephemeral resource.

use std::sync::Arc;
use std::time::SystemTime;

use bytes::Bytes;
use denobridge_core::cty::Value;
use denobridge_core::diagnostics::Diagnostic;
use denobridge_core::planning::rules;
use denobridge_core::provider::{
    CloseEphemeralResourceRequest, OpenEphemeralResourceRequest, RenewEphemeralResourceRequest,
    ValidateEphemeralResourceConfigRequest,
};
use futures::TryFutureExt as _;

use super::component::{ComponentHost, component_methods};
use super::{CLIENT_CAPABILITIES, Report, Step};

/// Drives an ephemeral resource. The caller owns the result of [`EphemeralResourceHost::open`] and must close it.
pub struct EphemeralResourceHost<'h> {
    pub(super) component: ComponentHost<'h>,
}

/// An open ephemeral resource.
#[derive(Clone, Debug, PartialEq)]
pub struct OpenResource {
    /// The attributes. Pass them through [`EphemeralResourceHost::marked`] before displaying them.
    pub value: Value,
    /// The private state.
    pub private: Bytes,
    /// The next renewal time, if any.
    pub renew_at: Option<SystemTime>,
}

impl EphemeralResourceHost<'_> {
    component_methods!();

    /// Validates a configuration with the provider.
    pub async fn validate(&self, config: &Value) -> Step<()> {
        let component = &self.component;
        let request = ValidateEphemeralResourceConfigRequest {
            type_name: Arc::clone(&component.type_name),
            config: config.clone().into(),
        };

        let response = component
            .host
            .provider
            .validate_ephemeral_resource_config(&component.call, request)
            .map_ok(|response| response.diagnostics);
        component.validate("ValidateEphemeralResourceConfig", config, response).await
    }

    /// Validates a fully known configuration and opens the resource. The result must preserve the configured values.
    /// Returns `None` on failure.
    pub async fn open(&self, config: &Value) -> Step<Option<OpenResource>> {
        let component = &self.component;
        let mut report = self.validate(config).await.report;
        report.diagnostics.extend(component.unknown_config_error(config));
        if report.failed() {
            return Step { value: None, report };
        }

        let exchange =
            component.start_exchange("OpenEphemeralResource").with_request_value("config", component.marked(config));
        let request = OpenEphemeralResourceRequest {
            type_name: Arc::clone(&component.type_name),
            config: config.clone().into(),
            client_capabilities: CLIENT_CAPABILITIES,
        };

        let result = component.host.provider.open_ephemeral_resource(&component.call, request);
        let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: None, report };
        };

        let mut violations = Vec::new();
        let value = component.decode_object(&response.result, &mut violations);

        // A failed open need not return a valid result.
        if !response.diagnostics.has_errors() {
            violations.extend(rules::deferral(CLIENT_CAPABILITIES.deferral_allowed, response.deferred));
            // An undecodable result becomes null, which would cause a second, misleading violation.
            if violations.is_empty() {
                violations.extend(rules::ephemeral_result(component.block(), config, &value));
            }
        }

        let exchange = exchange.with_response_value("result", component.marked(&value));
        component.finish_exchange(exchange, response.diagnostics, violations, &mut report);
        if report.failed() {
            return Step { value: None, report };
        }

        let open = OpenResource { value, private: response.private, renew_at: response.renew_at };
        Step { value: Some(open), report }
    }

    /// Renews the resource immediately. Fails if it has no renewal time. Returns the open resource, even after a
    /// failure.
    pub async fn renew(&self, open: OpenResource) -> Step<OpenResource> {
        let component = &self.component;
        let mut report = Report::default();
        if open.renew_at.is_none() {
            let detail =
                format!("{} did not set a renewal time, so Terraform would never renew it.", component.subject);
            report.diagnostics.push(Diagnostic::error("Nothing to renew", detail));
            return Step { value: open, report };
        }

        let exchange = component.start_exchange("RenewEphemeralResource");
        let request = RenewEphemeralResourceRequest {
            type_name: Arc::clone(&component.type_name),
            private: open.private.clone(),
        };

        let result = component.host.provider.renew_ephemeral_resource(&component.call, request);
        let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: open, report };
        };
        component.finish_exchange(exchange, response.diagnostics, Vec::new(), &mut report);

        // A renewal cannot change the resource's value.
        let renewed = OpenResource { value: open.value, private: response.private, renew_at: response.renew_at };
        Step { value: renewed, report }
    }

    /// Closes the resource.
    pub async fn close(&self, open: OpenResource) -> Step<()> {
        let component = &self.component;
        let request =
            CloseEphemeralResourceRequest { type_name: Arc::clone(&component.type_name), private: open.private };
        let response = component
            .host
            .provider
            .close_ephemeral_resource(&component.call, request)
            .map_ok(|response| response.diagnostics);

        let mut report = Report::default();
        let exchange = component.start_exchange("CloseEphemeralResource");
        component.await_diagnostics(exchange, response, &mut report).await;
        Step { value: (), report }
    }
}
