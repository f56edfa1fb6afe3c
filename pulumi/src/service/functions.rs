//! Handles function requests.

use std::sync::Arc;

use denobridge_sdk_gen::ComponentKind;
use tokio_util::sync::CancellationToken;

use super::InstanceState;
use crate::errors::RequestError;
use crate::lifecycle::invoke::InvokeOutcome;
use crate::property_value::wire;
use crate::proto::pulumirpc::{InvokeRequest, InvokeResponse};
use crate::request::EngineRequest;

pub(super) async fn invoke(
    shared: Arc<InstanceState>,
    token: CancellationToken,
    request: InvokeRequest,
) -> Result<InvokeResponse, RequestError> {
    let package = request.tok.split(':').next().unwrap_or_default();
    let package = shared.packages.get(&shared.provider_call(token.clone()), Some(package)).await?;
    let operation = EngineRequest::for_function(package, request.tok, shared.operation_context(token, 0.0))?;
    let operation = operation.with_preview(request.preview);
    // A provider's functions work without its settings.
    if operation.kind() != Some(ComponentKind::Function) {
        shared.require_configured()?;
    }
    Ok(match operation.invoke(&wire::decode(request.args)?, &shared.leases).await? {
        InvokeOutcome::Success(result) => {
            InvokeResponse { r#return: Some(wire::encode(&result)), failures: Vec::new() }
        }
        InvokeOutcome::InvalidArguments(failures) => InvokeResponse { r#return: None, failures },
    })
}
