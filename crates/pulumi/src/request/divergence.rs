//! Reports the results of an update that the preview could not show.
//!
//! An update can change an output that its plan showed as unchanged. Terraform leaves the dependents for its next plan,
//! but Pulumi passes the new value to them at once, which can replace one.

use denobridge_core::hinted::Hinted;
use denobridge_hosts::pulumi_state::urn_name;

use super::EngineRequest;
use crate::conventions::GO_BRIDGE_MISSING_ID;
use crate::deployment::PreviewedStep;
use crate::deployment::shared_state::CascadeId;
use crate::errors::RequestError;
use crate::options::ReplacementOrder;
use crate::resource::PriorState;

/// Warns if an update gave the `stored` object another ID, because the response to Update cannot carry one.
pub(crate) async fn warn_if_id_changed(request: &EngineRequest, stored: &PriorState, new_id: &str) {
    let Some(old_id) = request.id_attribute(&stored.value) else { return };

    if new_id != old_id && record_if_id_changed(request, new_id) {
        let name = &request.subject.name;
        request.warn_once(&format!("the ID of {name:?} has changed; run `pulumi up --refresh` to store the new one"));
        request.flush_log().await;
    }
}

/// Returns `true` if the engine has another ID than `id`, and records that for [`with_changed_id_hint`].
pub(crate) fn record_if_id_changed(request: &EngineRequest, id: &str) -> bool {
    // The engine never had the old ID if it stores a placeholder.
    let has_changed = id != request.stored_id && request.stored_id != GO_BRIDGE_MISSING_ID;
    if has_changed {
        request.deployment.provider_progress().changed_id = Some(request.subject.name.clone());
    }

    has_changed
}

/// Adds a hint to a failed deletion, whose object a refresh may look for under an outdated ID.
pub(crate) fn with_changed_id_hint(request: &EngineRequest, failure: RequestError) -> RequestError {
    let Some(name) = request.deployment.provider_progress().changed_id.clone() else { return failure };

    failure.with_hint(&format!(
        "the ID of {name:?} has changed. If this resource uses the old ID, a refresh can remove it from the state \
         and leave its object on the server. Check the server afterwards"
    ))
}

/// Returns `true` if this update follows a preview that showed no replacement of the resource.
pub(crate) fn is_unpreviewed(request: &EngineRequest) -> bool {
    !request.follows_go_bridge() && request.deployment.preview.omits(&request.subject.urn)
}

/// Records the step of a resource that is not replaced. With unknown settings, a plan can miss a replacement.
pub(crate) fn record_kept(request: &EngineRequest, has_changes: bool) {
    if !request.deployment.provider_progress().has_unknown_settings {
        let step = if has_changes { PreviewedStep::Update } else { PreviewedStep::Unchanged };
        request.deployment.preview.mark_kept(&request.subject.urn, step);
    }
}

/// Returns `true` if a replacement must wait for the next update, because the preview found no change.
///
/// Fails if the preview showed an update in place, on which the steps of other resources may rely.
pub(crate) async fn defers_replacement(request: &EngineRequest) -> Result<bool, RequestError> {
    let name = &request.subject.name;
    let hint = "run `pulumi up` again. Its preview will show the replacement";

    match request.deployment.preview.kept_with(&request.subject.urn).filter(|_| is_unpreviewed(request)) {
        None => Ok(false),
        Some(PreviewedStep::Update) => {
            let message =
                format!("the preview showed no replacement of {name:?}, but it now needs one. It was not changed.");
            Err(request.hinted_error(Hinted::new(message).or_hint(hint)))
        }
        Some(PreviewedStep::Unchanged) => {
            let message =
                format!("the preview showed {name:?} as unchanged, so its replacement waits for the next update.");
            request.warn_once(&Hinted::new(message).or_hint(hint));
            request.flush_log().await;
            Ok(true)
        }
    }
}

/// Returns `true` if an unpreviewed replacement may create first. Otherwise, it stops before it deletes first.
pub(crate) fn may_create_first(request: &EngineRequest) -> bool {
    request.is_bridged() && request.replacement_order() == ReplacementOrder::CreateFirst
}

/// Warns that a replacement that deletes first cannot take the engine's options into account.
pub(crate) fn warn_if_command_unreadable(request: &EngineRequest) {
    if request.deployment.command.is_unreadable && !request.follows_go_bridge() {
        let message = "failed to read Pulumi's command line, so a replacement is not checked against the preview, \
            and replaces no dependent before its deletion.";
        let hint = "let Pulumi start the plugin directly. A wrapper script must use `exec`";
        request.engine_log().warn_once("", Hinted::new(message).or_hint(hint).to_string());
    }
}

/// Returns the name of the resource that started a replacement, if it must not delete first.
fn unpreviewed_parent(request: &EngineRequest, cascade: CascadeId) -> Option<String> {
    let state = request.deployment.journal.state();
    let parent = &state.cascade(cascade).parent;

    parent.urn.as_deref().filter(|_| parent.is_unpreviewed).map(|urn| urn_name(urn).to_owned())
}

/// Stops a replacement that deletes first, unless the preview allowed for it.
pub(crate) fn ensure_deletion_previewed(request: &EngineRequest, cascade: CascadeId) -> Result<(), RequestError> {
    match unpreviewed_parent(request, cascade) {
        Some(name) => Err(unpreviewed_deletion_error(request, &name)),
        None => Ok(()),
    }
}

pub(crate) fn unpreviewed_deletion_error(request: &EngineRequest, name: &str) -> RequestError {
    let message = format!(
        "the preview showed no replacement of {name:?}, but the update would now delete it and create it again. \
         {name:?} was not deleted."
    );
    let hint = "run `pulumi up` again. Its preview will show the replacement";

    request.hinted_error(Hinted::new(message).or_hint(hint))
}

/// Warns about a replacement that the preview did not show.
pub(crate) fn warn_about_unpreviewed_replacement(request: &EngineRequest) {
    let name = &request.subject.name;
    let message = format!("the preview showed no replacement of {name:?}, but the update replaces it.");
    let hint = "a dependency may have returned an output that it did not plan. To preview such a change, use that \
        resource's inputs instead of its outputs";
    request.warn_once(&Hinted::new(message).or_hint(hint));
}
