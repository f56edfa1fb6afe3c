//! Opens an ephemeral resource, which stays open until the plugin exits.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::{rules, same_value};
use denobridge_core::provider::OpenEphemeralResourceRequest;

use super::result_properties;
use crate::errors::RequestError;
use crate::lease::{Lease, LeaseManager};
use crate::property_value::{PropertyMap, PropertyValue};
use crate::request::{CAPABILITIES, EngineRequest};

/// Opens the resource. All results except the program's own inputs are secret, to keep them out of plaintext state.
pub(super) async fn open_ephemeral(
    request: &EngineRequest,
    config: Value,
    leases: &LeaseManager,
) -> Result<PropertyMap, RequestError> {
    let schema = request.schema()?;
    let provider_request = OpenEphemeralResourceRequest {
        type_name: Arc::clone(&request.type_name),
        config: config.clone().into(),
        client_capabilities: CAPABILITIES,
    };
    let response =
        request.call_provider(|provider, call| provider.open_ephemeral_resource(call, provider_request)).await?;
    request.check_diagnostics(&response.diagnostics)?;
    request.ensure_no_violations(&rules::deferral(CAPABILITIES.deferral_allowed, response.deferred))?;

    // The resource must be closed even if the result is invalid.
    leases.insert(Lease {
        package: Arc::clone(&request.package),
        type_name: Arc::clone(&request.type_name),
        name: request.function_name().to_owned(),
        fields: request.fields().clone(),
        private: response.private,
        renew_at: response.renew_at,
        log: request.engine_log(),
    });

    let result = request.decode(&response.result, &schema.implied_type())?;
    request.ensure_no_violations(&rules::ephemeral_result(&schema.block, &config, &result))?;
    if !result.is_wholly_known() {
        return Err(request.provider_error(&["the provider returned an unknown value".to_owned()]));
    }

    let mut properties = result_properties(request, &result, &config);
    for field in request.fields().fields() {
        // A result that only repeats the program's input reveals nothing new. Every other result becomes secret.
        let is_echoed = match (config.attribute(&field.terraform), result.attribute(&field.terraform)) {
            (Some(configured), Some(returned)) => !configured.is_null() && same_value(configured, returned),
            _ => false,
        };
        if !is_echoed && let Some(property) = properties.get_mut(&*field.pulumi) {
            *property = std::mem::take::<PropertyValue>(property).into_secret();
        }
    }

    Ok(properties)
}
