//! Handles resource requests.

use std::sync::Arc;

use denobridge_core::call::PulumiMethod;
use denobridge_core::hinted::Hinted;
use denobridge_sdk_gen::PropertyPath;
use tokio_util::sync::CancellationToken;

use super::{InstanceState, NO_TIMEOUT};
use crate::errors::RequestError;
use crate::lifecycle;
use crate::naming::autoname::AutonamingOptions;
use crate::naming::legacy_names;
use crate::property_value::wire;
use crate::proto::pulumirpc::{
    CheckRequest, CheckResponse, CreateRequest, CreateResponse, DeleteRequest, DiffRequest, DiffResponse, ReadRequest,
    ReadResponse, UpdateRequest, UpdateResponse,
};
use crate::resource::ResourceEdit;

fn parse_paths(texts: &[String]) -> Result<Vec<PropertyPath>, RequestError> {
    texts
        .iter()
        .map(|text| {
            text.parse().map_err(|error| RequestError::InvalidRequest(Hinted::new(format!("ignoreChanges: {error}"))))
        })
        .collect()
}

pub(super) async fn check(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: CheckRequest,
) -> Result<CheckResponse, RequestError> {
    let operation = instance.engine_request(PulumiMethod::Check, token, &request, NO_TIMEOUT).await?;

    let old_inputs = wire::decode(request.olds.clone())?;
    let old_outputs = wire::decode(request.old_outputs.clone())?;
    let naming = AutonamingOptions::new(&request, old_inputs, old_outputs);

    let (inputs, failures) =
        lifecycle::check(&operation, &instance.replacements, wire::decode(request.news)?, &naming).await?;
    Ok(CheckResponse { inputs: Some(wire::encode(&inputs)), failures })
}

pub(super) async fn diff(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: DiffRequest,
) -> Result<DiffResponse, RequestError> {
    let operation = instance.engine_request(PulumiMethod::Diff, token, &request, NO_TIMEOUT).await?;
    let operation = operation.with_preview(true).with_stored_id(request.id);

    let ignored = legacy_names::migrate_paths(operation.fields(), &parse_paths(&request.ignore_changes)?);
    let outputs = wire::decode(request.olds)?;
    let old_inputs = legacy_names::migrate_input_names(operation.fields(), wire::decode(request.old_inputs)?);

    // Without a Check, the inputs come from the state and not from the program.
    let inputs = wire::decode(request.news)?;
    if operation.progress().checked {
        lifecycle::warn_about_name_conflicts(&operation, &inputs, &ignored);
    }
    let inputs = legacy_names::migrate_input_names(operation.fields(), inputs);

    let edit = ResourceEdit { outputs: &outputs, old_inputs: &old_inputs, inputs: &inputs, ignored: &ignored };
    lifecycle::diff(&operation, &instance.replacements, &edit).await
}

pub(super) async fn create(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: CreateRequest,
) -> Result<CreateResponse, RequestError> {
    let operation = instance
        .engine_request(PulumiMethod::Create, token, &request, request.timeout)
        .await?
        .with_preview(request.preview);

    let created = lifecycle::create(&operation, &instance.replacements, wire::decode(request.properties)?).await?;
    Ok(CreateResponse {
        id: created.id,
        properties: Some(wire::encode(&created.outputs)),
        refresh_before_update: operation.package.options.refresh_before_update,
    })
}

pub(super) async fn update(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: UpdateRequest,
) -> Result<UpdateResponse, RequestError> {
    let operation = instance
        .engine_request(PulumiMethod::Update, token, &request, request.timeout)
        .await?
        .with_preview(request.preview)
        .with_stored_id(request.id);

    let ignored = legacy_names::migrate_paths(operation.fields(), &parse_paths(&request.ignore_changes)?);
    let outputs = wire::decode(request.olds)?;
    let old_inputs = legacy_names::migrate_input_names(operation.fields(), wire::decode(request.old_inputs)?);
    let inputs = legacy_names::migrate_input_names(operation.fields(), wire::decode(request.news)?);

    let edit = ResourceEdit { outputs: &outputs, old_inputs: &old_inputs, inputs: &inputs, ignored: &ignored };
    let outputs = lifecycle::update(&operation, &instance.replacements, &edit).await?;

    let refresh_before_update = operation.package.options.refresh_before_update;
    Ok(UpdateResponse { properties: Some(wire::encode(&outputs)), refresh_before_update })
}

pub(super) async fn read(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: ReadRequest,
) -> Result<ReadResponse, RequestError> {
    let operation = instance.engine_request(PulumiMethod::Read, token, &request, request.timeout).await?;
    let properties = wire::decode(request.properties)?;
    let inputs = wire::decode(request.inputs)?;

    let Some(result) = lifecycle::read(&operation, &request.id, &properties, &inputs).await? else {
        // An empty response means that the resource does not exist.
        return Ok(ReadResponse::default());
    };

    Ok(ReadResponse {
        id: result.applied.id,
        properties: Some(wire::encode(&result.applied.outputs)),
        inputs: Some(wire::encode(&result.inputs)),
        refresh_before_update: operation.package.options.refresh_before_update,
    })
}

pub(super) async fn delete(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    request: DeleteRequest,
) -> Result<(), RequestError> {
    let operation = instance.engine_request(PulumiMethod::Delete, token, &request, request.timeout).await?;
    let operation = operation.with_stored_id(request.id);
    let outputs = wire::decode(request.properties)?;
    let old_inputs = wire::decode(request.old_inputs)?;

    // The engine issues a status token for each step of a deployment.
    let in_deployment = !request.resource_status_token.is_empty();
    lifecycle::delete(&operation, &instance.replacements, &outputs, &old_inputs, in_deployment).await
}
