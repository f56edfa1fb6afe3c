//! Decides whether a dependent is deleted before its parent. See [`super::cascade`].

use super::beginning::replaced_outputs;
use super::cascade::CascadeTracker;
use super::decision::{diff_against_state, diff_edit};
use super::exposure;
use super::keys::ResourceKeys;
use super::protection::ensure_unprotected;
use super::tracking::Replacements;
use super::tracking::shared_state::{DependentRisk, Event, KeptDependent};
use super::unpreviewed::{
    ensure_deletion_previewed, is_unpreviewed, may_create_first, unpreviewed_deletion_error, warn_if_command_unreadable,
};
use crate::comparison::{DiffOutcome, empty_diff};
use crate::errors::RequestError;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::DiffResponse;
use crate::proto::pulumirpc::diff_response::DiffChanges;
use crate::request::EngineRequest;
use crate::request::recovery::{CurrentState, current_state, stored_status};
use crate::resource::ResourceEdit;
use crate::state::ResourceStatus;

/// Responds to a probe, in which `properties` depend on a resource that the engine deletes first.
pub(crate) async fn diff_probe(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
    properties: Vec<String>,
) -> Result<DiffResponse, RequestError> {
    let probing = replacements.journal.state().probing;
    if let Some(cascade) = probing {
        ensure_deletion_previewed(request, replacements, cascade)?;
    }

    let risk = CascadeTracker::of(request, replacements).risk();
    if risk != DependentRisk::Unpreviewed && request.follows_go_bridge() {
        let diff = diff_edit(request, replacements, edit, None).await?;
        if diff.is_replacement() {
            replace_with_parent(request, replacements, edit.outputs, edit.inputs, &diff).await;
        }
        return Ok(diff.response);
    }

    warn_if_command_unreadable(request);

    // Never replace a resource that the command skips, because the engine would recreate it with its old inputs.
    let is_skipped = request.deployment.command.may_skip_dependent(&request.subject.urn);
    if !is_skipped {
        let predicted = CascadeTracker::of(request, replacements).predict(edit.old_inputs, &properties);

        if let Some(diff) = find_replacement(request, replacements, edit, &predicted, &properties).await? {
            replace_with_parent(request, replacements, edit.outputs, &predicted, &diff).await;
            return Ok(diff.response);
        }
    }

    ensure_unprotected(request, replacements, edit, &properties).await?;

    // The dependent is kept. Record it, so that a later request can check whether it was lost with its parent.
    if risk != DependentRisk::None {
        request.deployment.preview.mark_shown(&request.subject.urn);

        let keys = ResourceKeys::of(request);
        replacements.journal.append(Event::DependentKept(KeptDependent {
            name: request.subject.name.clone(),
            token: Some(request.subject.token.clone()),
            key: keys.stored(edit.outputs),
            record: (!request.is_state_only()).then(|| keys.record(edit.outputs, edit.old_inputs)),
            was_recorded: exposure::is_recorded(&request.deployment, keys, edit),
            is_skipped,
            properties,
            ..KeptDependent::default()
        }));
    }
    Ok(empty_diff())
}

/// Returns the replacement that the `predicted` inputs force, or that the preview showed.
async fn find_replacement(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
    predicted: &PropertyMap,
    properties: &[String],
) -> Result<Option<DiffOutcome>, RequestError> {
    // A preview must repeat the requests that saved the plan, or the engine compares the inputs differently.
    let saved_plan = request.deployment.saved_plan().filter(|_| request.deployment.is_applying());
    let is_previewed = match saved_plan {
        Some(plan) => plan.deletes_first(&request.subject.urn),
        None => request.deployment.preview.replaces_with_parent(ResourceKeys::of(request).stored(edit.outputs).urn),
    };
    if is_previewed {
        match previewed_replacement(request, edit, properties).await {
            // The engine has started this provider with the stored settings, whose credentials may have expired.
            Err(RequestError::Provider(_)) if !request.deployment.provider_progress().checked => {}
            result => return result.map(Some),
        }
    }

    // A dependent that the preview did not list waits for its own Diff, which can still create first.
    let is_unlisted = is_unpreviewed(request) && may_create_first(request);
    let may_change = predicted != edit.old_inputs || stored_status(request, edit.outputs)? == ResourceStatus::Tainted;
    if is_unlisted || !may_change || CascadeTracker::of(request, replacements).risk() == DependentRisk::Unpreviewed {
        return Ok(None);
    }

    match diff_edit(request, replacements, &ResourceEdit { inputs: predicted, ..*edit }, None).await {
        Ok(diff) if diff.is_replacement() && is_unpreviewed(request) => {
            Err(unpreviewed_deletion_error(request, &request.subject.name))
        }
        Ok(diff) => Ok(diff.is_replacement().then_some(diff)),
        // A probe uses the stored inputs and settings, which the program may have corrected since.
        Err(RequestError::Provider(_)) => Ok(None),
        Err(failure) => Err(failure),
    }
}

/// Reads the object and plans the probe's inputs, so that policies see the replacement before the deletion.
async fn previewed_replacement(
    request: &EngineRequest,
    edit: &ResourceEdit<'_>,
    properties: &[String],
) -> Result<DiffOutcome, RequestError> {
    let stored = request.state_before(edit).await?;
    let force_refresh = true;
    let (prior, is_gone) = match current_state(request, &stored, edit, force_refresh).await? {
        CurrentState::Stored(prior) | CurrentState::Refreshed(prior) | CurrentState::Verified(prior) => (prior, false),
        CurrentState::Gone => (stored, true),
    };

    let mut diff = diff_against_state(request, prior, edit).await?;
    diff.is_gone = is_gone;

    // The cause was `replaceOnChanges`, or a property that uses another parent.
    if !diff.is_replacement() {
        let changes = DiffChanges::DiffSome.into();
        diff.response = DiffResponse { changes, replaces: properties.to_vec(), ..DiffResponse::default() };
    }

    Ok(diff)
}

/// Records that the engine deletes the resource before its parent, and forecasts its outputs from `inputs`.
async fn replace_with_parent(
    request: &EngineRequest,
    replacements: &Replacements,
    outputs: &PropertyMap,
    inputs: &PropertyMap,
    diff: &DiffOutcome,
) {
    // If the new object cannot be planned, record the replacement without a forecast.
    let replaced = replaced_outputs(&request.speculative(), outputs, inputs.clone()).await.ok();

    let key = ResourceKeys::of(request).stored(outputs);
    CascadeTracker::of(request, replacements).replace_dependent(
        key,
        request.deletes_remote_object(),
        diff.is_gone,
        replaced,
    );
}

/// Returns the unknown inputs if this Diff is a probe. A probe differs from the old inputs only in top-level unknown
/// values that Check did not receive.
pub(crate) fn probed_properties(edit: &ResourceEdit<'_>, unknown_in_check: &[String]) -> Option<Vec<String>> {
    let is_unknown = |value: &PropertyValue| matches!(value, PropertyValue::Unknown);
    let properties: Vec<_> =
        edit.inputs.iter().filter(|(_, value)| is_unknown(value)).map(|(name, _)| name.clone()).collect();

    let is_probe = properties.iter().any(|name| !unknown_in_check.contains(name))
        && edit.inputs.keys().eq(edit.old_inputs.keys())
        && edit.inputs.values().zip(edit.old_inputs.values()).all(|(new, old)| is_unknown(new) || new == old);
    is_probe.then_some(properties)
}
