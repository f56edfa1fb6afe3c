//! The `terraformConfig` method of bridged providers, which returns the configuration for use in a Terraform module.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use denobridge_core::hinted::Hinted;
use denobridge_core::well_known::PROVIDER_TOKEN_PREFIX;
use tokio_util::sync::CancellationToken;

use super::InstanceState;
use crate::conventions::Conventions;
use crate::errors::RequestError;
use crate::package::LoadedPackage;
use crate::property_value::{PropertyMap, PropertyValue, wire};
use crate::proto::pulumirpc::{CallRequest, CallResponse};
use crate::translate::outputs;

pub(super) async fn call(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: CallRequest,
) -> Result<CallResponse, RequestError> {
    let owner = request.tok.strip_prefix(PROVIDER_TOKEN_PREFIX).and_then(|rest| rest.strip_suffix("/terraformConfig"));
    let Some(package) = owner else { return Err(RequestError::Unimplemented("Call")) };

    let package = instance.packages.get(&instance.provider_call(token), Some(package)).await?;
    if package.served.conventions != Conventions::GoBridge {
        return Err(RequestError::Unimplemented("Call"));
    }

    let result = terraform_config(&package)?;
    Ok(CallResponse { r#return: Some(wire::encode(&result)), ..CallResponse::default() })
}

/// Returns all settings by Terraform name. All are secret, because the user's secret marks are not available here.
fn terraform_config(package: &LoadedPackage) -> Result<PropertyMap, RequestError> {
    let name = &package.served.name;
    if package.settings_unknown.load(Ordering::Relaxed) {
        return Err(RequestError::InvalidRequest(Hinted::new(format!(
            "cannot call terraformConfig on provider {name}: some configuration values are unknown until `pulumi up`"
        ))));
    }

    let Some(config) = package.last_configuration.get() else {
        return Err(RequestError::InvalidRequest(Hinted::new(format!("provider {name} is not configured"))));
    };
    let config = config.decode(&package.schema.provider().implied_type()).map_err(|error| {
        RequestError::Bridge(format!("failed to decode the configuration of provider {name}: {error}"))
    })?;

    let settings = match outputs::as_it_is(&config) {
        PropertyValue::Object(settings) => settings,
        _ => PropertyMap::new(),
    };
    let secrets = settings.into_iter().map(|(name, value)| (name, value.without_secrets().into_secret())).collect();
    Ok([("result".to_owned(), PropertyValue::Object(secrets))].into())
}
