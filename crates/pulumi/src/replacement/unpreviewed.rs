//! Defers, stops or reports a replacement that the preview did not show.
//!
//! An update can change an output that its plan showed as unchanged. Terraform leaves the dependents for its next plan,
//! but Pulumi passes the new value to them at once, which can replace one.

use denobridge_core::hinted::Hinted;
use denobridge_hosts::pulumi_state::urn_name;

use super::tracking::Replacements;
use super::tracking::shared_state::CascadeId;
use crate::deployment::PreviewedStep;
use crate::errors::RequestError;
use crate::options::ReplacementOrder;
use crate::request::EngineRequest;

/// Returns `true` if this update follows a preview that showed no replacement of the resource.
pub(super) fn is_unpreviewed(request: &EngineRequest) -> bool {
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
pub(super) fn may_create_first(request: &EngineRequest) -> bool {
    request.is_bridged() && request.replacement_order() == ReplacementOrder::CreateFirst
}

/// Warns that a replacement that deletes first cannot take the engine's options into account.
pub(super) fn warn_if_command_unreadable(request: &EngineRequest) {
    if request.deployment.command.is_unreadable && !request.follows_go_bridge() {
        let message = "failed to read Pulumi's command line, so a replacement is not checked against the preview, \
            and replaces no dependent before its deletion.";
        let hint = "let Pulumi start the plugin directly. A wrapper script must use `exec`";
        request.engine_log().warn_once("", Hinted::new(message).or_hint(hint).to_string());
    }
}

/// Returns the name of the resource that started a replacement, if it must not delete first.
fn unpreviewed_parent(replacements: &Replacements, cascade: CascadeId) -> Option<String> {
    let state = replacements.journal.state();
    let parent = &state.cascade(cascade).parent;

    parent.urn.as_deref().filter(|_| parent.is_unpreviewed).map(|urn| urn_name(urn).to_owned())
}

/// Stops a replacement that deletes first, unless the preview allowed for it.
pub(super) fn ensure_deletion_previewed(
    request: &EngineRequest,
    replacements: &Replacements,
    cascade: CascadeId,
) -> Result<(), RequestError> {
    match unpreviewed_parent(replacements, cascade) {
        Some(name) => Err(unpreviewed_deletion_error(request, &name)),
        None => Ok(()),
    }
}

pub(super) fn unpreviewed_deletion_error(request: &EngineRequest, name: &str) -> RequestError {
    let message = format!(
        "the preview showed no replacement of {name:?}, but the update would now delete it and create it again. \
         {name:?} was not deleted."
    );
    let hint = "run `pulumi up` again. Its preview will show the replacement";

    request.hinted_error(Hinted::new(message).or_hint(hint))
}

/// Warns about a replacement that the preview did not show.
pub(super) fn warn_about_unpreviewed_replacement(request: &EngineRequest) {
    let name = &request.subject.name;
    let message = format!("the preview showed no replacement of {name:?}, but the update replaces it.");
    let hint = "a dependency may have returned an output that it did not plan. To preview such a change, use that \
        resource's inputs instead of its outputs";
    request.warn_once(&Hinted::new(message).or_hint(hint));
}
