//! Handles function requests.

use std::sync::Arc;

use denobridge_sdk_gen::ComponentKind;
use tokio_util::sync::CancellationToken;

use super::{InstanceState, NO_TIMEOUT};
use crate::errors::RequestError;
use crate::lifecycle::{self, InvokeOutcome};
use crate::property_value::wire;
use crate::proto::pulumirpc::{InvokeRequest, InvokeResponse};
use crate::request::EngineRequest;

pub(super) async fn invoke(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: InvokeRequest,
) -> Result<InvokeResponse, RequestError> {
    let package =
        instance.packages.get(&instance.provider_call(token.clone()), Some(package_name(&request.tok))).await?;
    let context = instance.operation_context(token, NO_TIMEOUT);
    let operation = EngineRequest::for_function(package, request.tok, context)?.with_preview(request.preview);

    // A provider's functions work without its settings.
    if operation.kind() != Some(ComponentKind::Function) {
        instance.require_configured()?;
    }

    let arguments = wire::decode(request.args)?;
    Ok(match lifecycle::invoke(&operation, &arguments, &instance.leases).await? {
        InvokeOutcome::Success(result) => {
            InvokeResponse { r#return: Some(wire::encode(&result)), failures: Vec::new() }
        }
        InvokeOutcome::InvalidArguments(failures) => InvokeResponse { r#return: None, failures },
    })
}

/// Removes the secret marks from the result of `function` if its package has the option `plain_results`.
pub(super) fn apply_plain_results(
    instance: &InstanceState,
    function: &str,
    response: &mut InvokeResponse,
) -> Result<(), RequestError> {
    let packages = instance.packages.loaded_packages();
    let package = packages.iter().find(|package| package.served.name == package_name(function));
    if !package.is_some_and(|package| package.options.plain_results) || response.r#return.is_none() {
        return Ok(());
    }

    let result = wire::decode(response.r#return.take())?;
    let plain = result.into_iter().map(|(name, value)| (name, value.without_secrets())).collect();
    response.r#return = Some(wire::encode(&plain));
    Ok(())
}

fn package_name(token: &str) -> &str {
    token.split(':').next().unwrap_or_default()
}
