//! Handles provider configuration requests.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use denobridge_core::call::PulumiMethod;
use tokio_util::sync::CancellationToken;

use super::subjects::HasSubject as _;
use super::{InstanceState, NO_TIMEOUT};
use crate::errors::RequestError;
use crate::lifecycle::{self, diff_config, mark_replacements, provider_record, track_changed_settings};
use crate::property_value::wire;
use crate::proto::pulumirpc::{
    CheckRequest, CheckResponse, ConfigureRequest, ConfigureResponse, DiffRequest, DiffResponse,
};

pub(super) async fn check(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: CheckRequest,
) -> Result<CheckResponse, RequestError> {
    let operation = instance.engine_request(PulumiMethod::CheckConfig, token, &request, NO_TIMEOUT).await?;
    let (mut inputs, failures) = lifecycle::check_config(&operation, wire::decode(request.news)?).await?;

    lifecycle::record_resource_types(&operation, &wire::decode(request.olds)?, &mut inputs);
    Ok(CheckResponse { inputs: Some(wire::encode(&inputs)), failures })
}

pub(super) async fn diff(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: DiffRequest,
) -> Result<DiffResponse, RequestError> {
    let subject = request.subject();
    let old = wire::decode(request.old_inputs)?;
    let new = wire::decode(request.news)?;
    let mut response = diff_config(&old, &new);

    if !response.diffs.is_empty() {
        let package = instance.packages.get(&instance.provider_call(token), Some(subject.package())).await?;

        // A DiffConfig without a CheckConfig means that the engine is probing this instance as a dependent.
        let is_probe = !instance.deployment.provider_progress().checked;
        mark_replacements(&mut response, &package.served, &old, &new, is_probe);
    }

    instance.replacements.join(&instance.engine, &subject.urn);
    instance.deployment.join(&instance.engine, &subject.urn);
    track_changed_settings(&instance.cascades(&subject.urn), &response.diffs, &old, &new);
    Ok(response)
}

pub(super) async fn configure(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: ConfigureRequest,
) -> Result<ConfigureResponse, RequestError> {
    let operation = instance.engine_request(PulumiMethod::Configure, token, &request, NO_TIMEOUT).await?;
    let settings = wire::decode(request.args)?;

    let record = provider_record(request.id.unwrap_or_default(), &operation.package.served, &settings);
    instance.deployment.provider_progress().record = record;

    lifecycle::configure(&operation, settings).await?;
    instance.is_configured.store(true, Ordering::Relaxed);

    // Repeat the capabilities for engines that do not call Handshake.
    Ok(ConfigureResponse {
        accept_secrets: true,
        supports_preview: true,
        accept_resources: true,
        supports_autonaming_configuration: true,
        ..ConfigureResponse::default()
    })
}
