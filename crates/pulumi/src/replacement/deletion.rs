//! Records the dependents that a deletion may remove, deletes the object unless another resource now manages it, and
//! checks its replacement.

use denobridge_core::hinted::Hinted;
use denobridge_hosts::pulumi_state::urn_name;

use super::cascade::CascadeTracker;
use super::exposure::{self, Exposure};
use super::guard;
use super::keys::ResourceKeys;
use super::protected_links::ensure_links_unprotected;
use super::tracking::Replacements;
use super::tracking::live_objects::{DeletionOutcome, DeletionWatch, PendingDeletion, RelatedResource};
use super::tracking::snapshot::ObjectSnapshot;
use super::unpreviewed::ensure_deletion_previewed;
use crate::comparison::with_changed_id_hint;
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::request::EngineRequest;
use crate::request::recovery::{CurrentState, current_state, read_or_warn, stored_status};
use crate::resource::{PriorState, ResourceEdit};
use crate::state::ResourceStatus;

/// The hint for a failed deletion at the start of a replacement.
const DELETE_BLOCKED_HINT: &str = "if another resource prevents the deletion and may be deleted too, add this resource to its \
    `replaceWith` option, and run `pulumi up` once before the change that replaces this one";

/// Deletes an object as a step of the engine's deployment.
pub(crate) async fn delete_in_deployment(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
) -> Result<(), RequestError> {
    let ResourceEdit { outputs, old_inputs, .. } = *edit;

    // If this deletion is part of a replacement, report the resources that may be lost with the old object.
    let keys = ResourceKeys::of(request);
    let key = keys.stored(outputs);
    let replacement = replacements.journal.state().replacement_of(keys.urn, &key);
    if let Some(replacement) = replacement.filter(|replacement| !replacement.is_created) {
        ensure_deletion_previewed(request, replacements, replacement.cascade)?;
        ensure_links_unprotected(request, replacements, replacement).await?;
    }

    request.with_progress(|progress| progress.deleted = true);
    if let Some(replacement) = replacement {
        CascadeTracker::of(request, replacements).begin_deletion(replacement);
        request.flush_log().await;
    }

    // There is nothing to destroy if Diff or a new read finds that the object no longer exists.
    let is_gone = replacement.is_some_and(|replacement| replacement.is_gone);
    if !is_gone && let Some(prior) = state_to_delete(request, replacements, edit).await? {
        // Another resource may manage the same object, so guard the deletion unless it only affects the state.
        let result = if request.is_state_only() {
            request.with_requested_replacement().destroy(prior).await
        } else {
            let fingerprint = keys.fingerprint(outputs, old_inputs);
            let deletion = PendingDeletion { urn: keys.urn.to_owned(), key, fingerprint };
            destroy_guarded(&request.with_requested_replacement(), replacements, prior, old_inputs, deletion).await
        };

        let result = result.map_err(|failure| with_changed_id_hint(request, failure));

        // In a delete-first replacement, a dependent that was kept may be blocking the deletion.
        let deletes_first = replacement.is_some_and(|replacement| !replacement.is_created);
        result.map_err(|failure| if deletes_first { failure.with_hint(DELETE_BLOCKED_HINT) } else { failure })?;
    }

    // Later updates no longer need to check whether this object was lost with a dependency.
    exposure::remove_record(&request.deployment, keys, edit);
    Ok(())
}

/// Returns the object's current state, or `None` if a read finds that it no longer exists.
pub(crate) async fn state_to_delete(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
) -> Result<Option<PriorState>, RequestError> {
    let stored = request.prior_state(edit.outputs, edit.old_inputs).await?;

    let may_be_lost = !request.is_state_only()
        && Exposure::find(&request.deployment, replacements, ResourceKeys::of(request), edit).is_some();
    let force_refresh = false;
    let current = match current_state(request, &stored, edit, force_refresh).await {
        Ok(CurrentState::Stored(_)) if may_be_lost => read_or_warn(request, &stored).await?,
        // A half-created object may be unreadable. That must not make it impossible to delete.
        Err(RequestError::Provider(_)) if stored_status(request, edit.outputs)? == ResourceStatus::Tainted => {
            CurrentState::Stored(stored)
        }
        current => current?,
    };

    Ok(match current {
        CurrentState::Stored(prior) | CurrentState::Refreshed(prior) | CurrentState::Verified(prior) => Some(prior),
        CurrentState::Gone => None,
    })
}

/// Deletes the object unless another resource manages it, then checks the related resources.
async fn destroy_guarded(
    request: &EngineRequest,
    replacements: &Replacements,
    prior: PriorState,
    inputs: &PropertyMap,
    mut deletion: PendingDeletion,
) -> Result<(), RequestError> {
    let is_ambiguous = |watches: &[DeletionWatch]| watches.iter().any(|watch| watch.report.is_ambiguous);
    let mut watches = watch_related(request, replacements, &deletion).await?;
    let stored = ObjectSnapshot::stored(deletion.fingerprint.attributes);
    let mut owner = find_owner(&watches, &stored);

    // A creation may have overwritten the object, which then differs from its stored state.
    let has_related = watches.iter().any(|watch| !watch.report.related.is_empty());
    if owner.is_none() && (has_related || is_ambiguous(&watches)) {
        match request.read_state(&prior).await {
            Ok(None) => return Ok(()),
            Ok(Some(current)) => {
                let current = guard::snapshot(request, &current, inputs)?;
                // Too many objects share the ID to check them all, so search again by the current attributes.
                if is_ambiguous(&watches) {
                    drop(watches);
                    deletion.fingerprint.attributes = current.attributes;
                    watches = watch_related(request, replacements, &deletion).await?;
                }
                owner = find_owner(&watches, &current);
            }
            // An object that cannot be read can often still be deleted.
            Err(_) => {}
        }
    }

    let (mut result, outcome) = match owner {
        Some(owner) if owner.is_forced => return Err(same_object_error(request, urn_name(&owner.urn))),
        Some(owner) => {
            let name = urn_name(&owner.urn);
            request.info_once(&format!("kept the remote object, because {name:?} now manages it"));
            (Ok(()), DeletionOutcome::KeptFor(owner.urn))
        }
        None => {
            if is_ambiguous(&watches) {
                warn_ambiguous_id(request);
            }
            (request.destroy(prior).await, DeletionOutcome::Attempted)
        }
    };

    // Check the related objects even if the deletion failed, because it may have been partially applied.
    for watch in watches {
        let checked = (watch.finish)(outcome.clone()).await;
        result = result.and(checked.map_err(|reason| request.provider_error(&[reason])));
    }
    result
}

/// Requests that every instance of the provider watches the objects that the deletion could affect.
async fn watch_related(
    request: &EngineRequest,
    replacements: &Replacements,
    deletion: &PendingDeletion,
) -> Result<Vec<DeletionWatch>, RequestError> {
    replacements
        .peers
        .watch_deletion(ResourceKeys::of(request).type_prefix(), &replacements.journal, &replacements.objects, deletion)
        .await
        .map_err(|reason| request.provider_error(&[reason]))
}

fn same_object_error(request: &EngineRequest, name: &str) -> RequestError {
    let message = format!("{name:?} was not replaced, because its creation returned the existing object");
    let hint = "to delete the object and its data and create a new one, set `deleteBeforeReplace: true` and run \
                `pulumi up --replace URN`. To keep the object, run `pulumi up`";
    request.hinted_error(Hinted::new(message).or_hint(hint))
}

fn warn_ambiguous_id(request: &EngineRequest) {
    let problem = format!(
        "several new `{}` resources have the same ID as a deleted one, so they were not checked after the \
         deletion",
        request.subject.token
    );
    let hint = "if they share parts of an object with the deleted resource, run `pulumi up --refresh`";
    let message = Hinted::new(problem).or_hint(hint);
    request.engine_log().warn_once("", message);
}

/// Returns the resource that manages `object` now, preferring a forced replacement.
fn find_owner(watches: &[DeletionWatch], object: &ObjectSnapshot) -> Option<RelatedResource> {
    watches
        .iter()
        .flat_map(|watch| &watch.report.related)
        .filter(|related| related.snapshot.as_ref().is_some_and(|snapshot| snapshot.is_same_object(object)))
        .max_by_key(|related| related.is_forced)
        .cloned()
}
