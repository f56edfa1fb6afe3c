//! Reads a data source.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::rules;
use denobridge_core::provider::ReadDataSourceRequest;

use super::result_properties;
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::request::{CAPABILITIES, EngineRequest};

pub(super) async fn read_data_source(request: &EngineRequest, config: Value) -> Result<PropertyMap, RequestError> {
    let schema = request.schema()?;
    let provider_request = ReadDataSourceRequest {
        type_name: Arc::clone(&request.type_name),
        config: config.clone().into(),
        client_capabilities: CAPABILITIES,
        ..ReadDataSourceRequest::default()
    };
    let response = request.call_provider(|provider, call| provider.read_data_source(call, provider_request)).await?;

    // Register the result's secrets first, so that they are redacted from the diagnostics.
    let state = request.decode(&response.state, &schema.implied_type());
    if let Ok(state) = &state {
        request.register_value_secrets(state);
    }

    request.check_diagnostics(&response.diagnostics)?;
    request.ensure_no_violations(&rules::deferral(CAPABILITIES.deferral_allowed, response.deferred))?;

    let state = state?;
    request.ensure_no_violations(&rules::data_result(&schema.block, &state))?;
    Ok(result_properties(request, &state, &config))
}
