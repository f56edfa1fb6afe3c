//! Migrates resources that an alias moved from a type in another package. The engine sends the old type's outputs under
//! the new URN.
//!
//! Requests do not include the old type, so it is inferred from the output names. The provider converts the state as
//! for a Terraform `moved` block. An update always follows, even without changes, so that programs can read the new
//! outputs.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::{rules, same_value};
use denobridge_core::provider::{MoveResourceStateRequest, RawState};
use denobridge_core::well_known::PLUGIN_NAME;

use super::EngineRequest;
use super::takeover::is_foreign;
use crate::conventions::Conventions;
use crate::errors::RequestError;
use crate::naming::legacy_names;
use crate::package::FormerType;
use crate::property_value::PropertyMap;
use crate::resource::PriorState;
use crate::{state, translate};

/// Returns `true` if a typed script wrote outputs that resemble the generic resource's, such as a renamed `path`.
///
/// Only the generic resource has the script's path in its identity.
fn is_typed_script_state(former: &FormerType, outputs: &PropertyMap) -> bool {
    let stored = state::read(Conventions::Own, outputs, &former.names.fields).ok();
    let identity = stored.and_then(|stored| stored.kept.identity);

    former.names.type_name.starts_with(PLUGIN_NAME)
        && identity.is_some_and(|identity| identity.raw.is_object() && identity.raw.get("path").is_none())
}

/// Returns the type that wrote these outputs, if it differs from the resource's type.
pub(crate) fn former_type<'a>(request: &'a EngineRequest, outputs: &PropertyMap) -> Option<&'a FormerType> {
    let matches_outputs = |names: &denobridge_sdk_gen::ObjectNames| {
        outputs.keys().all(|name| name.starts_with("__") || names.by_pulumi(name).is_some())
    };

    request
        .package
        .served
        .takes_over
        .iter()
        .find(|former| !matches_outputs(request.fields()) && matches_outputs(&former.names.fields))
        .filter(|former| !is_typed_script_state(former, outputs))
}

/// Returns `true` if an update must rewrite the stored outputs.
///
/// This is the case if the outputs have a former type or old property names, or if a native provider's state
/// upgrade changed them. Until they are rewritten, the engine passes the old outputs to dependent resources.
pub(crate) fn needs_rewrite(request: &EngineRequest, outputs: &PropertyMap, upgraded: &Value) -> bool {
    let has_other_type = is_foreign(request, outputs) || former_type(request, outputs).is_some();
    if has_other_type || legacy_names::has_legacy_names(request.fields(), outputs) {
        return true;
    }
    if request.is_bridged() {
        return false;
    }
    if translate::declared::has_outdated_names(outputs, request.fields()) {
        return true;
    }

    let Ok(stored) = state::read(Conventions::Own, outputs, request.fields()) else { return false };
    let is_older = request.schema().is_ok_and(|schema| stored.kept.schema_version < schema.version);
    if is_older || !stored.problems.is_empty() {
        return !same_value(&stored.value, upgraded);
    }

    // A script can rename a prop without a new version.
    let to_outputs = |value: &Value| translate::outputs::root(&value.clone().without_marks_deep(), request.fields());
    request.package.served.is_script_package() && to_outputs(&stored.value) != to_outputs(upgraded)
}

/// Calls the provider to convert the state that `former` stored.
pub(super) async fn migrate_state(
    request: &EngineRequest,
    former: &FormerType,
    outputs: &PropertyMap,
) -> Result<PriorState, RequestError> {
    let stored = state::read(Conventions::Own, outputs, &former.names.fields)?;
    let identity = stored.kept.identity.unwrap_or_default();
    let raw_identity = match &identity.raw {
        serde_json::Value::Null => RawState::default(),
        raw => RawState { json: raw.to_string().into(), ..RawState::default() },
    };

    let provider_request = MoveResourceStateRequest {
        source_provider_address: former.provider_address.clone(),
        source_type_name: former.names.type_name.to_string(),
        source_schema_version: stored.kept.schema_version,
        source_state: RawState { json: stored.raw, ..RawState::default() },
        target_type_name: Arc::clone(&request.type_name),
        source_private: stored.kept.private,
        source_identity: raw_identity,
        source_identity_schema_version: identity.schema_version,
    };

    let moved = move_state(request, provider_request).await?;
    Ok(PriorState { private_is_secret: stored.kept.private_is_secret, ..moved })
}

/// Sends a state move to the provider, and validates the response.
pub(super) async fn move_state(
    request: &EngineRequest,
    provider_request: MoveResourceStateRequest,
) -> Result<PriorState, RequestError> {
    let response = request.call_provider(|provider, call| provider.move_resource_state(call, provider_request)).await?;
    request.check_diagnostics(&response.diagnostics)?;

    let schema = request.schema()?;
    let value = request.decode(&response.target_state, &schema.implied_type())?;
    request.ensure_no_violations(&rules::moved_state(&schema.block, &value))?;

    let may_be_unknown = false;
    let identity = request.decode_valid_identity(response.target_identity.as_ref(), may_be_unknown)?;
    Ok(PriorState { identity, ..PriorState::new(value, response.target_private) })
}

/// Writes the state of a no-op plan without calling the provider.
pub(crate) fn rewrite_outputs(
    request: &EngineRequest,
    prior: &PriorState,
    config: &Value,
) -> Result<PropertyMap, RequestError> {
    let value = request.secrets().copy_marks(&prior.value, config, &prior.value);
    let applied = request.encode_state(&PriorState { value, ..prior.clone() })?;
    if applied.output_errors.is_empty() {
        Ok(applied.outputs)
    } else {
        Err(request.provider_error(&applied.output_errors))
    }
}
