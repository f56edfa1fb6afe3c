//! Reads a data source.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::rules;
use denobridge_core::provider::ReadDataSourceRequest;

use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::request::{CAPABILITIES, EngineRequest};

impl EngineRequest {
    pub(super) async fn read_data_source(&self, config: Value) -> Result<PropertyMap, RequestError> {
        let schema = self.schema()?;
        let request = ReadDataSourceRequest {
            type_name: Arc::clone(&self.type_name),
            config: config.clone().into(),
            client_capabilities: CAPABILITIES,
            ..ReadDataSourceRequest::default()
        };
        let response = self.call_provider(|provider, call| provider.read_data_source(call, request)).await?;

        // Register the result's secrets first, so that they are redacted from the diagnostics.
        let state = self.decode(&response.state, &schema.implied_type());
        if let Ok(state) = &state {
            self.register_value_secrets(state);
        }

        self.check_diagnostics(&response.diagnostics)?;
        self.ensure_no_violations(&rules::deferral(CAPABILITIES.deferral_allowed, response.deferred))?;

        let state = state?;
        self.ensure_no_violations(&rules::data_result(&schema.block, &state))?;
        Ok(self.result_properties(&state, &config))
    }
}
