//! Read: refreshes a resource, or looks one up by ID for import and `get`.

use bytes::Bytes;
use denobridge_core::DynamicValue;
use denobridge_core::cty::{Type, Value};

use super::action::read_action;
use super::valid_inputs::without_rejected_drift;
use crate::conventions::{Conventions, GO_BRIDGE_MISSING_ID};
use crate::deployment::RefreshStatus;
use crate::errors::RequestError;
use crate::import_inputs::search::minimize_inputs;
use crate::inputs::derived::{derived_inputs, refreshed_inputs};
use crate::property_value::PropertyMap;
use crate::request::EngineRequest;
use crate::request::former_type::needs_rewrite;
use crate::request::identity_id::{parse_short_identity, takes_id_from_identity, with_identity_attributes};
use crate::request::recovery::{CurrentState, current_state, stored_status};
use crate::request::takeover::is_foreign;
use crate::resource::{AppliedResource, PriorState, ReadResult, ResourceEdit};
use crate::state::{self, ResourceStatus, kept_changes, unconfirmed_inputs};
use crate::translate::inputs;

/// Reads a resource. Returns `None` if it does not exist.
///
/// The engine sends the stored state for a refresh, and only the ID for an import. For `get`, it sends the
/// properties that the program supplies. If there are none, the lookup works like an import.
pub(crate) async fn read(
    request: &EngineRequest,
    id: &str,
    properties: &PropertyMap,
    old_inputs: &PropertyMap,
) -> Result<Option<ReadResult>, RequestError> {
    if request.is_action() {
        return read_action(request, id, properties.clone(), old_inputs.clone()).map(Some);
    }

    request.secrets().register(properties, old_inputs);
    request.require_configured()?;

    let skip_refresh = || {
        request.with_progress(|progress| progress.refresh = RefreshStatus::Skipped);
        let applied = AppliedResource { id: id.to_owned(), outputs: properties.clone(), output_errors: Vec::new() };
        Ok(Some(ReadResult { applied, inputs: old_inputs.clone() }))
    };

    // The outputs of another provider stay as they are until an update takes the resource over.
    let is_refresh = !properties.is_empty() && !old_inputs.is_empty() && properties != old_inputs;
    if is_refresh && is_foreign(request, properties) {
        return skip_refresh();
    }

    if is_stored_state(request, properties, old_inputs) {
        return match refresh(request, id, properties, old_inputs).await {
            // The stored settings may be outdated. Diff reads the object again with the program's settings.
            Err(RequestError::Provider(_)) if is_automatic_refresh(request) => skip_refresh(),
            result => result,
        };
    }

    // An import or a `get` has no stored state, so build an initial state for the provider to read from.
    let current = if properties.is_empty() {
        import(request, id).await?
    } else {
        request.read_state(&state_from_arguments(request, id, properties)?).await?
    };
    let Some(current) = current else { return Ok(None) };

    let mut inputs = derived_inputs(&current.value, request.fields());
    if request.conventions().minimizes_import_inputs() {
        // SDKv2 returns zero values for unset attributes. Reduce them to valid inputs that plan no change.
        inputs = minimize_inputs(request, &current, &inputs).await?;
    }

    Ok(Some(ReadResult { applied: encode_state_with_id(request, id, &current)?, inputs }))
}

/// Returns `true` if the engine refreshes only because of the `refresh_before_update` option.
fn is_automatic_refresh(request: &EngineRequest) -> bool {
    let command = &request.deployment.command;
    request.package.options.refresh_before_update && command.is_update && !command.refreshes
}

/// Returns `true` if `properties` are stored outputs rather than the arguments of `get`.
///
/// State from the Go bridge may have no identifying metadata. It is recognized by differing from `inputs`, because
/// the engine sends the arguments of `get` as both properties and inputs.
fn is_stored_state(request: &EngineRequest, properties: &PropertyMap, inputs: &PropertyMap) -> bool {
    let may_be_go_bridge_state = request.conventions() == Conventions::GoBridge && !properties.is_empty();
    state::is_ours(properties) || (may_be_go_bridge_state && properties != inputs)
}

async fn refresh(
    request: &EngineRequest,
    id: &str,
    properties: &PropertyMap,
    old_inputs: &PropertyMap,
) -> Result<Option<ReadResult>, RequestError> {
    let prior = request.prior_state(properties, old_inputs).await?;
    let edit = ResourceEdit::unchanged(properties, old_inputs);
    let force_refresh = true;
    let mut current = match current_state(request, &prior, &edit, force_refresh).await? {
        CurrentState::Stored(state) | CurrentState::Refreshed(state) | CurrentState::Verified(state) => state,
        CurrentState::Gone => return Ok(None),
    };

    let (configured, _) = inputs::root(old_inputs, request.fields(), inputs::Origin::State);
    current.value = request.secrets().mark_copies(current.value, &configured);
    request.with_progress(|progress| progress.refresh = RefreshStatus::Read);

    let mut inputs = refreshed_inputs(old_inputs, &prior.value, &current.value, request.fields());
    for name in state::attempted_secrets::read(properties)? {
        if let Some(input) = inputs.get_mut(&name).filter(|input| old_inputs.get(&name) != Some(input)) {
            *input = input.without_secrets().into_secret();
        }
    }

    let inputs = without_rejected_drift(request, inputs, old_inputs, &current.value).await;
    let mut applied = encode_state_with_id(request, id, &current)?;

    // Only the program shows whether a removed input was renamed, so keep its output if there is nothing to store.
    if request.outline(old_inputs).has_undeclared
        && current.is_same_state(&prior)
        && !needs_rewrite(request, properties, &prior.value)
        && stored_status(request, properties)? == ResourceStatus::Ready
    {
        applied.outputs.clone_from(properties);
    }

    if takes_id_from_identity(request) {
        // Keep the ID even if its attribute has become secret since, or Pulumi would replace the dependents.
        id.clone_into(&mut applied.id);
    }

    state::keep_order(request.conventions(), &mut applied.outputs, properties, request.fields());
    if stored_status(request, properties)? == ResourceStatus::Tainted {
        ResourceStatus::Tainted.write_to(&mut applied.outputs)?;
    }

    // The outputs can still contradict the inputs.
    if matches!(kept_changes::read(properties), Ok(Some(_))) {
        kept_changes::write(&mut applied.outputs, &[], false)?;
    }

    // A read confirms none of these values, so the next update must still send them.
    unconfirmed_inputs::write(&mut applied.outputs, &unconfirmed_inputs::read(properties).unwrap_or_default())?;

    Ok(Some(ReadResult { applied, inputs }))
}

/// Imports and reads an object. Returns `None` if it does not exist.
async fn import(request: &EngineRequest, id: &str) -> Result<Option<PriorState>, RequestError> {
    let identity = request.parse_import_identity(id)?;
    let Some(short_identity) = parse_short_identity(request, id).filter(|_| identity.is_none()) else {
        return import_and_read(request, id, identity).await;
    };

    // The ID of an object takes precedence over the provider's own format for import IDs.
    let reason = match import_and_read(request, id, Some(short_identity)).await {
        Ok(None) => format!("no object has the identity {id:?}"),
        Err(RequestError::Provider(reason)) => reason,
        result => return result,
    };

    match import_and_read(request, id, None).await {
        Err(RequestError::Provider(error)) if error != reason => {
            Err(RequestError::Provider(format!("{reason}\nThe lookup by import ID also failed: {error}")))
        }
        result => result,
    }
}

async fn import_and_read(
    request: &EngineRequest,
    id: &str,
    identity: Option<DynamicValue>,
) -> Result<Option<PriorState>, RequestError> {
    let Some(prior) = request.import_state(id, identity).await? else { return Ok(None) };
    request.read_state(&prior).await
}

/// Converts `get` arguments to an initial state for the read.
fn state_from_arguments(
    request: &EngineRequest,
    id: &str,
    properties: &PropertyMap,
) -> Result<PriorState, RequestError> {
    let (value, errors) = inputs::root(properties, request.fields(), inputs::Origin::State);
    if let Some(error) = errors.first() {
        return Err(request.provider_error(&[format!("property `{}`: {error}", error.path())]));
    }

    let value = match request.fields().by_terraform("id") {
        Some(field) if field.is_id => value.with_attribute("id", Value::string(id)),
        // The ID is also a property, but the program need not pass it twice.
        Some(field) if field.ty == Type::String && value.attribute("id").is_some_and(Value::is_null) => {
            value.with_attribute("id", Value::string(id))
        }
        _ => with_identity_attributes(request, value, id),
    };
    Ok(PriorState::new(value, Bytes::new()))
}

/// Encodes the state for storage. The existing ID is kept if the resource has none of its own or has the Go
/// bridge's placeholder. An ID that is itself a secret, as after some imports, is replaced by the resource name.
fn encode_state_with_id(
    request: &EngineRequest,
    id: &str,
    current: &PriorState,
) -> Result<AppliedResource, RequestError> {
    let applied = request.encode_state(current)?;
    if !applied.output_errors.is_empty() {
        return Err(request.provider_error(&applied.output_errors));
    }

    let replaces_id = id.is_empty()
        || request.secrets().is_revealed_by(id, &current.value)
        || (request.id_attribute(&current.value).is_some() && id != GO_BRIDGE_MISSING_ID);
    Ok(if replaces_id { applied } else { AppliedResource { id: id.to_owned(), ..applied } })
}
