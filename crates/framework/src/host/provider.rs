//! Provider-level requests: configure, metadata and stop.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::cty::{Path, Value};
use denobridge_core::diagnostics::{Diagnostic, Diagnostics};
use denobridge_core::dynamic_value::DynamicValue;
use denobridge_core::planning::rules::{Rule, Violation};
use denobridge_core::planning::{conform_config, mark_sensitive};
use denobridge_core::provider::{
    ConfigureProviderRequest, GetMetadataRequest, GetMetadataResponse, StopProviderRequest,
    ValidateProviderConfigRequest,
};

use super::{CLIENT_CAPABILITIES, Exchange, Host, Report, Step, config_diagnostic};

impl Host {
    /// Converts and validates a loosely typed configuration, then configures the provider.
    pub async fn configure(&self, config: &Value) -> Step<()> {
        let mut report = Report::default();
        let block = &self.schema.provider.block;

        let config = match conform_config(block, config) {
            Ok(config) => config,
            Err(problems) => {
                report.diagnostics.extend(problems.into_iter().map(|problem| config_diagnostic("provider", problem)));
                return Step { value: (), report };
            }
        };
        let marked = mark_sensitive(block, &config);

        let exchange = Exchange::new("ValidateProviderConfig", "").with_request_value("config", marked.clone());
        let request = ValidateProviderConfigRequest { config: config.clone().into() };
        let result = self.provider.validate_provider_config(&self.options.call, request);
        if let Some((exchange, response)) = self.await_response(exchange, result, &mut report).await {
            let violations = self.memory.check_validation(exchange.procedure, "", &config, &response.diagnostics);
            self.finish_provider_exchange(exchange, response.diagnostics, violations, &mut report);
        }
        if report.failed() {
            return Step { value: (), report };
        }

        let exchange = Exchange::new("ConfigureProvider", "").with_request_value("config", marked);
        let request = ConfigureProviderRequest {
            terraform_version: self.options.terraform_version.clone(),
            config: config.into(),
            client_capabilities: CLIENT_CAPABILITIES,
        };
        let result = self.provider.configure_provider(&self.options.call, request);
        if let Some((exchange, response)) = self.await_response(exchange, result, &mut report).await {
            self.finish_provider_exchange(exchange, response.diagnostics, Vec::new(), &mut report);
        }

        // Validation may depend on the provider configuration, so earlier results are no longer comparable.
        self.memory.clear_validations();
        Step { value: (), report }
    }

    /// Returns a host that sends this loosely typed `provider_meta` block with reads, plans and applies.
    ///
    /// # Errors
    /// Fails if the provider has no `provider_meta` schema or the block is invalid.
    pub fn with_provider_meta(&self, meta: &Value) -> Result<Self, Diagnostics> {
        let Some(schema) = &self.schema.provider_meta else {
            let detail = "The provider has no schema for provider_meta blocks.";
            return Err(Diagnostic::error("Unexpected provider_meta block", detail).into());
        };

        let conformed = conform_config(&schema.block, meta).map_err(|problems| {
            problems.into_iter().map(|problem| config_diagnostic("provider_meta", problem)).collect::<Diagnostics>()
        })?;
        Ok(Self { meta: Some(conformed), ..self.clone() })
    }

    /// The `provider_meta` value for a request.
    pub(super) fn encode_provider_meta(&self) -> DynamicValue {
        match (&self.meta, &self.schema.provider_meta) {
            (Some(meta), _) => meta.clone().into(),
            (None, Some(schema)) => Value::null(schema.implied_type()).into(),
            (None, None) => DynamicValue::Absent,
        }
    }

    /// Fetches the component names and server capabilities, and checks that they match the schema response.
    pub async fn metadata(&self) -> Step<Option<GetMetadataResponse>> {
        let mut report = Report::default();

        let exchange = Exchange::new("GetMetadata", "");
        let result = self.provider.get_metadata(&self.options.call, GetMetadataRequest {});
        let Some((exchange, response)) = self.await_response(exchange, result, &mut report).await else {
            return Step { value: None, report };
        };

        let violations = self.check_metadata(&response);
        self.finish_provider_exchange(exchange, response.diagnostics.clone(), violations, &mut report);
        Step { value: Some(response), report }
    }

    fn check_metadata(&self, metadata: &GetMetadataResponse) -> Vec<Violation> {
        let mut violations = Vec::new();
        let mut compare = |kind: &str, listed: &[Arc<str>], declared: BTreeSet<&Arc<str>>| {
            if listed.iter().collect::<BTreeSet<_>>() != declared {
                let message = format!("GetMetadata lists the {kind} {listed:?}, but the schema declares {declared:?}");
                violations.push(Violation::new(Rule::Protocol, Path::root(), message));
            }
        };

        let schema = &self.schema;
        compare("resources", &metadata.resources, schema.resources.keys().collect());
        compare("data sources", &metadata.data_sources, schema.data_sources.keys().collect());
        compare("ephemeral resources", &metadata.ephemeral_resources, schema.ephemeral_resources.keys().collect());
        compare("list resources", &metadata.list_resources, schema.list_resources.keys().collect());
        compare("actions", &metadata.actions, schema.actions.keys().collect());
        compare("state stores", &metadata.state_stores, schema.state_stores.keys().collect());
        compare("functions", &metadata.functions, schema.functions.keys().collect());

        if metadata.server_capabilities != self.server {
            let message = "GetMetadata and GetProviderSchema report different server capabilities";
            violations.push(Violation::new(Rule::Protocol, Path::root(), message));
        }

        violations
    }

    /// Requests cancellation of running operations, which may return partial results.
    pub async fn stop(&self) -> Step<()> {
        let mut report = Report::default();

        let exchange = Exchange::new("StopProvider", "");
        let result = self.provider.stop_provider(&self.options.call, StopProviderRequest {});
        let Some((exchange, response)) = self.await_response(exchange, result, &mut report).await else {
            return Step { value: (), report };
        };

        let mut diagnostics = Diagnostics::new();
        if !response.error.is_empty() {
            diagnostics.push(Diagnostic::error("Failed to stop the provider", response.error));
        }
        self.finish_provider_exchange(exchange, diagnostics, Vec::new(), &mut report);
        Step { value: (), report }
    }
}
