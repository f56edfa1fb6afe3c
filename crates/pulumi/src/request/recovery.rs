//! Finds the real state of a bridged or Rust resource after a failed operation.
//!
//! A provider built on SDKv2 returns the planned values along with an error, and relies on Terraform to refresh before
//! the next plan. Pulumi does not refresh, so denobridge does. The refresh starts from the values before the update: a
//! provider echoes attributes that it cannot read, and may look the object up by a name that it never received.
//!
//! Recovery does not use the engine's `refreshBeforeUpdate` flag. That refreshes with the stored provider settings,
//! which may be the cause of the failure.

use std::sync::Arc;

use denobridge_core::cty::{Marks, Value};
use denobridge_core::planning::{Action, same_value, unknowns_as_null};
use denobridge_sdk_gen::Field;

use super::EngineRequest;
use crate::changes::state_matches_input;
use crate::deployment::RefreshStatus;
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::resource::{PriorState, ResourceEdit, ResourcePlan};
use crate::state::{self, AttemptedChanges, ResourceStatus, attempted_secrets, kept_changes};
use crate::translate::outputs;

/// The environment variable that lists the resources to untaint, as comma-separated names or URNs.
pub(crate) const UNTAINT_ENV_VAR: &str = "DENOBRIDGE_UNTAINT";

/// The state that an operation starts from.
pub(crate) enum CurrentState {
    /// The stored state, used without a refresh.
    Stored(PriorState),
    /// The result of a refresh that followed a failed operation, or that the caller forced.
    Refreshed(PriorState),
    /// The result of a routine read; see [`refresh_if_due`].
    Verified(PriorState),
    /// A refresh found that the object no longer exists.
    Gone,
}

/// Returns the status recorded in stored outputs, taking [`UNTAINT_ENV_VAR`] into account.
pub(crate) fn stored_status(request: &EngineRequest, outputs: &PropertyMap) -> Result<ResourceStatus, RequestError> {
    let status = ResourceStatus::from_outputs(outputs)?;

    if status == ResourceStatus::Tainted
        && let Ok(list) = std::env::var(UNTAINT_ENV_VAR)
        && list.split(',').map(str::trim).any(|entry| entry == request.subject.name || entry == request.subject.urn)
    {
        return Ok(ResourceStatus::Unconfirmed(AttemptedChanges::new()));
    }

    Ok(status)
}

/// Refreshes the `stored` state if `force` is set or the state may be wrong.
pub(crate) async fn current_state(
    request: &EngineRequest,
    stored: &PriorState,
    edit: &ResourceEdit<'_>,
    force: bool,
) -> Result<CurrentState, RequestError> {
    if request.is_unconfigured() {
        return Ok(CurrentState::Stored(stored.clone()));
    }

    let current = match stored_status(request, edit.outputs)? {
        ResourceStatus::Unconfirmed(attempted) => find_object(request, stored, &attempted).await?,
        ResourceStatus::Tainted => request.read_state(stored).await?,
        ResourceStatus::Ready => match state_before_unmarked_failure(request, stored, edit, force).await {
            Some(before) => {
                find_object(request, &before, &attempted_changes(request, &before.value, &stored.value)).await?
            }
            None if force => request.read_state(stored).await?,
            None => return refresh_if_due(request, stored).await,
        },
    };

    let Some(mut current) = current else { return Ok(CurrentState::Gone) };
    current.value = withhold_attempted_secrets(request, current.value, stored, edit.outputs)?;
    Ok(CurrentState::Refreshed(current))
}

/// Encrypts the attributes that changed on the server, if a failed update tried to write a secret to them.
fn withhold_attempted_secrets(
    request: &EngineRequest,
    mut current: Value,
    stored: &PriorState,
    outputs: &PropertyMap,
) -> Result<Value, RequestError> {
    for property in attempted_secrets::read(outputs)? {
        let Some(name) = request.fields().by_pulumi(&property).map(|field| &field.terraform) else { continue };
        let Some((old, new)) = stored.value.attribute(name).zip(current.attribute(name)) else { continue };

        if !new.is_null() && !same_value(old, new) {
            let withheld = new.clone().with_marks(Marks::WITHHELD);
            current = current.with_attribute(Arc::clone(name), withheld);
        }
    }

    Ok(current)
}

/// Reads the object if `refresh_before_update` is set. The preview makes the same read.
async fn refresh_if_due(request: &EngineRequest, stored: &PriorState) -> Result<CurrentState, RequestError> {
    // Read here unless the engine has refreshed the resource. Its refresh skips resources that were stored without
    // the option, and can fail because it uses the stored provider settings.
    let progress = request.progress();
    if request.package.options.refresh_before_update && progress.checked && progress.refresh != RefreshStatus::Done {
        return Ok(request.read_state(stored).await?.map_or(CurrentState::Gone, CurrentState::Verified));
    }

    Ok(CurrentState::Stored(stored.clone()))
}

/// Reads the object, or falls back to the `stored` state.
///
/// A read can fail while a dependency is missing. That must not block the update that creates the dependency.
pub(crate) async fn read_or_warn(request: &EngineRequest, stored: &PriorState) -> Result<CurrentState, RequestError> {
    match request.read_state(stored).await {
        Ok(current) => Ok(current.map_or(CurrentState::Gone, CurrentState::Verified)),
        Err(RequestError::Provider(error)) => {
            if request.progress().checked {
                let name = &request.subject.name;
                request.warn_once(&format!("could not check whether {name:?} still matches its state: {error}"));
                request.flush_log().await;
            }
            Ok(CurrentState::Stored(stored.clone()))
        }
        Err(failure) => Err(failure),
    }
}

/// Returns the configurable attributes whose stored value a refresh contradicts.
pub(crate) fn outdated_inputs<'a>(
    request: &'a EngineRequest,
    stored: &PriorState,
    current: &PriorState,
) -> impl Iterator<Item = &'a Field> {
    request.fields().fields().filter(move |field| {
        let stored = outputs::property_in(request.fields(), field, &stored.value);
        let actual = outputs::property_in(request.fields(), field, &current.value);
        field.is_input() && !state_matches_input(actual.as_ref(), stored.as_ref(), &field.shape)
    })
}

/// Returns `true` if the object must be read again when `action` fails.
pub(super) fn recovers_from_failure(request: &EngineRequest, action: Action) -> bool {
    if request.is_bridged() {
        return action != Action::Create;
    }

    // A native provider only applies an empty plan to finish a creation, which must stay unfinished if that fails.
    request.package.options.rereads_failed_updates && action == Action::Update
}

/// Returns `true` if an update must call the provider even without changes, in case the creation is unfinished.
pub(crate) fn may_finish_creation(request: &EngineRequest, stored: &PriorState, status: &ResourceStatus) -> bool {
    if request.package.options.rereads_failed_updates && matches!(status, ResourceStatus::Unconfirmed(_)) {
        return stored.is_unfinished();
    }

    !request.is_bridged() && stored.is_repairable()
}

/// Returns the state and status to store after a failed update, or `None` if the stored state is still accurate.
pub(super) async fn state_after_failed_update(
    request: &EngineRequest,
    plan: &ResourcePlan,
    returned: Option<PriorState>,
) -> Option<(PriorState, ResourceStatus)> {
    let prior = &plan.prior;
    let returned = returned.unwrap_or_else(|| prior.clone());
    let returned_prior_state = returned.is_same_state(prior);

    // The partial state of a Rust provider only has the changes that took effect.
    let confirmed = if request.is_bridged() { without_planned_values(request, plan, returned) } else { returned };

    // If the provider returned a new ID, `attempted` includes the old ID, in case the server undid the rename.
    let attempted = attempted_changes(request, &confirmed.value, &plan.planned);
    let Ok(Some(current)) = find_object(request, &confirmed, &attempted).await else {
        return Some((confirmed, ResourceStatus::Unconfirmed(attempted)));
    };

    // A Rust provider also returns the prior state after a timeout, while the server may still be working.
    if request.is_bridged() && returned_prior_state && same_value(&current.value, &prior.value) {
        return None;
    }

    // Keep the state unconfirmed even after a successful read, because the server may still be applying the change.
    let status = ResourceStatus::Unconfirmed(AttemptedChanges::new());
    let value = request.secrets().copy_marks(&current.value, &plan.config, &prior.value);
    Some((PriorState { value, ..current }, status))
}

/// Returns the prior state, plus the values that the provider computed during the update, such as a new ID.
fn without_planned_values(request: &EngineRequest, plan: &ResourcePlan, returned: PriorState) -> PriorState {
    let mut value = plan.prior.value.clone();
    for field in request.fields().fields().filter(|field| field.computed) {
        let name = &field.terraform;
        let Some(new) = returned.value.attribute(name).filter(|new| !new.is_null()) else { continue };

        // A value that is neither planned nor configured must have been computed during the update.
        let is_planned = plan.planned.attribute(name).is_some_and(|planned| same_value(planned, new));
        if !is_planned && plan.config.attribute(name).is_none_or(Value::is_null) {
            value = value.with_attribute(Arc::clone(name), new.clone());
        }
    }

    let has_new_id = request.id_attribute(&value) != request.id_attribute(&plan.prior.value);
    let identity = if has_new_id { returned.identity } else { plan.prior.identity.clone() };
    let private = if returned.private.is_empty() { plan.prior.private.clone() } else { returned.private };
    PriorState { value, identity, private, private_is_secret: returned.private_is_secret }
}

/// Returns the non-secret string inputs that differ in `desired`. Any of them may have renamed the object.
pub(crate) fn attempted_changes(request: &EngineRequest, before: &Value, desired: &Value) -> AttemptedChanges {
    let mut changes = AttemptedChanges::new();

    for field in request.fields().fields().filter(|field| field.is_input() && !field.sensitive) {
        let Some(old) = before.attribute(&field.terraform) else { continue };
        let Some(new) = desired.attribute(&field.terraform) else { continue };

        if new.marks().is_empty()
            && let Some(text) = new.as_str()
            && old.as_str() != Some(text)
        {
            changes.insert(field.terraform.to_string(), text.to_owned());
        }
    }

    changes
}

/// Reads the object. If it is missing, tries each attempted value and then all of them, in case it was renamed.
pub(crate) async fn find_object(
    request: &EngineRequest,
    state: &PriorState,
    attempted: &AttemptedChanges,
) -> Result<Option<PriorState>, RequestError> {
    let all_changes: Vec<_> = attempted.iter().filter(|(name, _)| state.value.attribute(name).is_some()).collect();
    let mut candidates: Vec<&[_]> = vec![&[]];
    candidates.extend(all_changes.chunks(1));
    if all_changes.len() > 1 {
        candidates.push(&all_changes);
    }

    for changes in candidates {
        let mut value = state.value.clone();
        for (name, new) in changes {
            value = value.with_attribute(name.as_str(), Value::string(new));
        }

        if let Some(object) = request.read_state(&PriorState { value, ..state.clone() }).await? {
            return Ok(Some(object));
        }
    }

    Ok(None)
}

/// Recognises a failed update that version 0.1.0 stored without a mark, and returns the state before that update.
///
/// The engine stored the old inputs with the planned outputs. Such outputs contradict the old inputs, or already
/// contain a value that only the new inputs set. That value can also be a default that the program now spells out,
/// so it only counts if the old inputs would remove it, or if the engine retries an update (`is_retry`).
async fn state_before_unmarked_failure(
    request: &EngineRequest,
    stored: &PriorState,
    edit: &ResourceEdit<'_>,
    is_retry: bool,
) -> Option<PriorState> {
    let has_kept_changes = || matches!(kept_changes::read(edit.outputs), Ok(Some(_)));
    if !request.is_bridged() || edit.old_inputs.is_empty() || has_kept_changes() {
        return None;
    }

    let outputs = outputs::root(&stored.value, request.fields());
    let output_matches = |field: &Field, inputs: &PropertyMap| {
        state_matches_input(outputs.get(&*field.pulumi), inputs.get(&*field.pulumi), &field.shape)
    };
    // An output is premature if it already has a value that only the new inputs set.
    let is_premature = |field: &Field| {
        let old = edit.old_inputs.get(&*field.pulumi);
        let new = edit.inputs.get(&*field.pulumi);
        !state_matches_input(old, new, &field.shape) && output_matches(field, edit.inputs)
    };

    let suspects: Vec<_> = request
        .fields()
        .fields()
        .filter(|field| field.is_input() && !field.write_only)
        .filter(|field| !output_matches(field, edit.old_inputs) || is_premature(field))
        .collect();
    if suspects.is_empty() {
        return None;
    }

    // Only the provider can distinguish a contradiction from a value that it normalised.
    let Ok(plan) = request.speculative_plan(stored, edit.old_inputs.clone(), edit.ignored).await else {
        return Some(stored.clone());
    };
    if plan.action == Action::NoOp && !(is_retry && suspects.iter().any(|field| is_premature(field))) {
        return None;
    }

    // Keep the stored state if a failed update cannot have caused the difference, as with a replacement, or if a
    // schema upgrade may have caused it.
    if plan.action == Action::Replace || !has_current_schema(request, edit) {
        return Some(stored.clone());
    }

    // Roll each suspect attribute back to the value that the provider plans for the old inputs.
    let mut before = stored.clone();
    for field in suspects {
        if let Some(old) = plan.planned.attribute(&field.terraform).filter(|old| old.is_known()) {
            before.value = before.value.with_attribute(Arc::clone(&field.terraform), unknowns_as_null(old));
        }
    }

    before.value = request.secrets().copy_marks(&before.value, &stored.value, &stored.value);
    Some(before)
}

/// Returns `true` if the stored inputs and outputs were written for the provider's current schema.
fn has_current_schema(request: &EngineRequest, edit: &ResourceEdit<'_>) -> bool {
    let Ok(stored) = state::read(request.conventions(), edit.outputs, request.fields()) else { return false };
    let Ok(schema) = request.schema() else { return false };

    stored.kept.schema_version == schema.version
        && request.take_unknown_properties(&mut edit.old_inputs.clone()).is_empty()
}
