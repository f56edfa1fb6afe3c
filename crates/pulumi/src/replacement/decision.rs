//! Decides whether an edit keeps, updates or replaces an object, and in which order.

use std::sync::Arc;

use denobridge_core::hinted::Hinted;
use denobridge_core::planning::same_value;
use denobridge_core::well_known::NOT_IN_SAVED_PLAN;
use denobridge_hosts::pulumi_preview::DiffInputs;
use denobridge_hosts::pulumi_state::urn_name;

use super::cascade::CascadeTracker;
use super::dependents::check_dependent;
use super::exposure::Exposure;
use super::guard::{self, ObjectOrigin};
use super::keys::ResourceKeys;
use super::order::{delete_first_reason, deletion_with_parent};
use super::protection::ensure_chain_unprotected;
use super::tracking::Replacements;
use super::unpreviewed::{is_unpreviewed, may_create_first};
use crate::comparison::{self, DiffOutcome, record_if_id_changed, state_only_update, stores_secret_in_plaintext};
use crate::deployment::DeleteFirstReason;
use crate::errors::RequestError;
use crate::proto::pulumirpc::LogSeverity;
use crate::request::EngineRequest;
use crate::request::former_type::needs_rewrite;
use crate::request::recovery::{CurrentState, UNTAINT_ENV_VAR, current_state, outdated_inputs, stored_status};
use crate::request::takeover::is_foreign;
use crate::resource::{PriorState, ResourceEdit, ResourcePlan};
use crate::state::ResourceStatus;
use crate::translate::inputs;

/// The hint for a failed read before a replacement.
const UNREADABLE_HINT: &str = "the object must be read to confirm that it needs a replacement. To replace it without \
    that check, run `pulumi up --replace URN`";

/// Returns the step for an edit, and the reason why the object may have been lost with a dependency, if there is one.
///
/// `is_checked` is `true` if the inputs come from the program and not from the state.
pub(crate) async fn decide(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
    is_checked: bool,
) -> Result<(DiffOutcome, Option<Exposure>), RequestError> {
    ensure_chain_unprotected(request, replacements, edit).await?;

    // The object may have been lost with a replaced dependency. If recreating that dependency changed the inputs,
    // fail rather than apply a change that the preview may not have shown.
    let exposure = Exposure::find(&request.deployment, replacements, ResourceKeys::of(request), edit);
    let has_ignored_inputs = is_checked && !edit.ignored.is_empty();
    let planner = if has_ignored_inputs { &request.with_diff_inputs(DiffInputs::PartlyIgnored) } else { request };
    let diff = diff_edit(planner, replacements, edit, exposure.as_ref()).await?;
    if diff.has_changes()
        && edit.has_changed_inputs()
        && !request.deployment.preview.has_step(&request.subject.urn)
        && let Some(parent) = exposure.as_ref().and_then(|exposure| exposure.unpreviewed_parent.as_ref())
    {
        return Err(unpreviewed_change_error(request, urn_name(parent)));
    }

    Ok((diff, exposure))
}

/// Sets the final order in `diff`, and records the step of a resource that the program has registered.
pub(crate) fn record_decision(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
    diff: &mut DiffOutcome,
    exposure: Option<&Exposure>,
) {
    // After a rename, the probe has listed the dependent under its old URN.
    if exposure.is_some_and(|exposure| exposure.has_new_risk && !exposure.is_through_provider) {
        request.deployment.preview.mark_shown(&request.subject.urn);
    }

    if diff.has_changes() {
        request.deployment.preview.mark_step(&request.subject.urn);
        diff.deletes_first =
            deletion_with_parent(request, replacements, edit, &diff.response).or(diff.deletes_first.take());
    }

    // Only a replacement that the preview showed deletes an existing object first by default.
    if diff.has_changes() && !diff.is_gone && is_unpreviewed(request) && may_create_first(request) {
        diff.deletes_first = None;
    }

    // Set the flag even if nothing changed, because an earlier run may have deleted the object and failed to
    // replace it. The engine then creates the object anyway, but only probes its dependents if the flag is set.
    diff.response.delete_before_replace = diff.deletes_first.is_some();

    // Save the outcome for the requests that follow, and protect the object from other resources' deletions.
    request.with_progress(|progress| {
        progress.stored = Some(Arc::new(edit.outputs.clone()));
        progress.stored_id.clone_from(&request.stored_id);
        progress.requires_replacement = diff.is_replacement();
        progress.deletes_first = diff.deletes_first.take();
        progress.only_encrypts = diff.only_encrypts;
        progress.is_gone = diff.is_gone;
        progress.ignored = edit.ignored.to_vec();
    });
    guard::protect(request, replacements, edit, ObjectOrigin::Existing);
}

/// Compares the inputs with the object's state, reading the object first if the stored state may be outdated.
pub(super) async fn diff_edit(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
    exposure: Option<&Exposure>,
) -> Result<DiffOutcome, RequestError> {
    // This provider cannot read the object, and both objects can exist at once.
    if request.progress().checked && request.deployment.provider_record().replaces_provider_of(edit.outputs) {
        request.info_once(&format!("{:?} still belongs to its provider's previous settings", request.subject.name));
        request.plan_creation(edit.inputs.clone()).await?;
        return Ok(DiffOutcome::forced_replacement(None));
    }

    // An object whose creation failed is replaced, even if its inputs are unchanged.
    let status = stored_status(request, edit.outputs)?;
    if status == ResourceStatus::Tainted {
        return diff_tainted(request, edit).await;
    }

    let stored = request.state_before(edit).await?;
    if let Some(id) = request.id_attribute(&stored.value) {
        record_if_id_changed(request, &id);
    }

    let force_refresh = false;
    let current = current_state(request, &stored, edit, force_refresh).await?;
    let mut current = request.without_kept_changes(current, &stored, edit)?;
    if let Some(exposure) = exposure {
        // The object may have been deleted along with a replaced dependency.
        current = check_dependent(request, replacements, current, edit, exposure).await?;
    }

    let mut diff = match current {
        // The object was not refreshed, so a planned replacement may only be the result of outdated state.
        CurrentState::Stored(prior) => {
            let diff = DiffOutcome { is_from_stored_state: true, ..diff_against_state(request, prior, edit).await? };
            confirm_replacement(request, diff, &stored, edit).await?
        }
        // The engine has not seen the result of this read.
        CurrentState::Verified(refreshed) | CurrentState::Refreshed(refreshed) => {
            if request.progress().damage.is_none() {
                warn_outdated_state(request, &stored, &refreshed);
            }
            diff_against_state(request, refreshed, edit).await?
        }
        CurrentState::Gone => return diff_missing(request, replacements, stored, edit, exposure).await,
    };

    // The engine displays no difference for a property that is in neither the old nor the new inputs.
    // A script that asks for a replacement on purpose names only the ID.
    let is_requested = !request.is_bridged() && diff.response.replaces == ["id"];
    let is_displayed = diff.plan.as_ref().is_some_and(|plan| has_displayed_cause(plan, &stored));
    if diff.is_replacement() && !diff.unedited_causes.is_empty() && !is_requested && !is_displayed {
        request.info_once(&format!(
            "the provider requires a replacement of {:?} because of {}, which the program did not change",
            request.subject.name,
            diff.unedited_causes.join(", ")
        ));
        request.flush_log().await;
    }

    // The old inputs belong to another provider, so listing their differences would suggest a change.
    if is_foreign(request, edit.outputs) {
        request.info_once(&format!("{:?} takes over the existing object without changing it", request.subject.name));
        request.flush_log().await;

        let has_detailed_diff = true;
        diff.response = state_only_update(has_detailed_diff);
        diff.plan = None;
    }

    // Clearing a status mark or storing the state under a new type requires an update, even without changes.
    let is_marked = status != ResourceStatus::Ready;
    if !diff.has_changes() && (is_marked || needs_rewrite(request, edit.outputs, &stored.value)) {
        diff.response = state_only_update(is_marked);
    }

    if !diff.has_changes() && request.progress().checked && stores_secret_in_plaintext(request, &stored, edit)? {
        request.info_once(&format!("the update of {:?} only encrypts a secret in its state", request.subject.name));
        request.flush_log().await;

        let has_detailed_diff = true;
        diff.response = state_only_update(has_detailed_diff);
        diff.only_encrypts = true;
    }

    Ok(diff)
}

/// Compares the inputs with `prior`, without reading the object.
pub(crate) async fn diff_against_state(
    request: &EngineRequest,
    prior: PriorState,
    edit: &ResourceEdit<'_>,
) -> Result<DiffOutcome, RequestError> {
    let deletes_first = |plan: &ResourcePlan| delete_first_reason(request, &plan.prior.value, plan, edit.inputs);
    comparison::compare(request, prior, edit, deletes_first).await
}

async fn diff_tainted(request: &EngineRequest, edit: &ResourceEdit<'_>) -> Result<DiffOutcome, RequestError> {
    let name = &request.subject.name;
    let message = format!("{name:?} is tainted because its creation failed, so it must be replaced.");
    let hint = format!("to keep the object, run `pulumi up` once with {UNTAINT_ENV_VAR}={name:?}");
    request.warn_once(&Hinted::new(message).or_hint(hint));

    // The provider and policies must accept the new object before the old one is deleted.
    let plan = request.plan_creation(edit.inputs.clone()).await?;
    let (old, _) = inputs::root(edit.outputs, request.fields(), inputs::Origin::State);
    Ok(DiffOutcome::forced_replacement(delete_first_reason(request, &old, &plan, edit.inputs)))
}

/// Confirms a replacement by reading the object and planning again. This only applies to a replacement that deletes
/// first, or that the program's changes did not cause.
///
/// Providers rely on Terraform's refresh to fill in the attributes that a new provider version adds.
async fn confirm_replacement(
    request: &EngineRequest,
    diff: DiffOutcome,
    stored: &PriorState,
    edit: &ResourceEdit<'_>,
) -> Result<DiffOutcome, RequestError> {
    let needs_read = diff.is_replacement() && (diff.deletes_first.is_some() || !diff.unedited_causes.is_empty());
    if !needs_read || request.follows_go_bridge() || request.is_state_only() {
        return Ok(diff);
    }

    let refreshed = request.read_state(stored).await.map_err(|failure| failure.with_hint(UNREADABLE_HINT))?;
    let Some(refreshed) = refreshed else { return Ok(DiffOutcome { is_gone: true, ..diff }) };

    let mut confirmed = diff_against_state(request, refreshed, edit).await?;
    if !confirmed.has_changes() && edit.has_changed_inputs() {
        // The object already has the new values. Update the state anyway, or dependents would receive the old ones.
        let has_detailed_diff = false;
        confirmed.response = state_only_update(has_detailed_diff);
    }
    Ok(confirmed)
}

/// Returns the diff for an object that no longer exists.
///
/// If the preview mentioned the resource, the diff recreates the object. Otherwise the next update does.
async fn diff_missing(
    request: &EngineRequest,
    replacements: &Replacements,
    stored: PriorState,
    edit: &ResourceEdit<'_>,
    exposure: Option<&Exposure>,
) -> Result<DiffOutcome, RequestError> {
    let name = &request.subject.name;
    let obstacle = recreation_obstacle(request, replacements, edit, exposure)?;

    // If the changed inputs require a replacement anyway, keep the diff and the order that the preview showed.
    if (exposure.is_some() || obstacle.is_some()) && edit.has_changed_inputs() {
        let diff = diff_against_state(request, stored, edit).await;
        if let Some(diff) = diff.ok().filter(DiffOutcome::is_replacement) {
            return Ok(DiffOutcome { is_gone: true, ..diff });
        }
    }

    if let Some(problem) = obstacle {
        CascadeTracker::of(request, replacements)
            .record(&[ResourceKeys::of(request).record(edit.outputs, edit.inputs)]);
        let message = format!("{name:?} {problem}.");
        let hint = "run `pulumi up` on this machine to create it, or `pulumi up --refresh` on another";
        request.warn_once(&Hinted::new(message).or_hint(hint));
        return Ok(DiffOutcome::unchanged(None));
    }

    // If this is a preview, its update needs the record to know that the loss is not new.
    let is_previewed = exposure.is_none_or(|exposure| exposure.is_earlier);
    if !is_previewed {
        CascadeTracker::of(request, replacements)
            .record(&[ResourceKeys::of(request).record(edit.outputs, edit.old_inputs)]);
    }

    let absence = if request.deployment.provider_progress().has_changed_settings {
        "was not found after a change to its provider (an object that exists elsewhere is not deleted)"
    } else {
        "no longer exists"
    };
    // Avoid a second warning for a dependent that its parent's warning already lists.
    let severity = if exposure.is_some() { LogSeverity::Info } else { LogSeverity::Warning };
    let problem = format!("{name:?} {absence}, so it must be created again.");
    let hint = "if the `protect` option prevents that, run `pulumi up --refresh`";
    let message = Hinted::new(problem).or_hint(hint);
    request.log_once(severity, &message);
    request.plan_creation(edit.inputs.clone()).await?;

    // Deleting first makes the engine probe the dependents, which may be missing too.
    let deletes_first = if request.follows_go_bridge() { None } else { Some(DeleteFirstReason::Gone { is_previewed }) };
    Ok(DiffOutcome { is_gone: true, ..DiffOutcome::forced_replacement(deletes_first) })
}

/// Returns the reason why this update must not create a missing object.
fn recreation_obstacle(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
    exposure: Option<&Exposure>,
) -> Result<Option<&'static str>, RequestError> {
    let has_deleted_first = replacements.journal.state().has_deleted_first;
    if request.deployment.command.follows_plan {
        // The plan has no step for an object that this update lost. The engine would refuse the replacement and
        // abandon the rest of the plan.
        let is_new_loss = exposure.map_or(has_deleted_first, |exposure| !exposure.is_earlier);
        return Ok(is_new_loss.then_some(NOT_IN_SAVED_PLAN));
    }

    // Only recreate the object if the preview showed a step for the resource, or warned that it may be lost.
    let has_step = edit.has_changed_inputs()
        || stored_status(request, edit.outputs)? != ResourceStatus::Ready
        || request.deployment.preview.has_step(&request.subject.urn);
    let is_loss_unpreviewed = match exposure {
        Some(exposure) => {
            let is_unlisted = !exposure.is_earlier && !exposure.is_through_provider && is_unpreviewed(request);
            exposure.unpreviewed_parent.is_some() || is_unlisted
        }
        None => has_deleted_first,
    };
    if is_loss_unpreviewed && !has_step {
        return Ok(Some("no longer exists, and the preview may not have shown that"));
    }

    Ok(None)
}

fn unpreviewed_change_error(request: &EngineRequest, parent: &str) -> RequestError {
    let message = format!(
        "its inputs changed after the lost resource {parent:?} was created again, and the preview may not have \
         shown that change"
    );
    let hint = "run `pulumi up` again to preview and apply the remaining changes";
    request.hinted_error(Hinted::new(message).or_hint(hint))
}

/// Warns if a read returned values that differ from the state, because the engine's diff displays the stored
/// values.
fn warn_outdated_state(request: &EngineRequest, stored: &PriorState, refreshed: &PriorState) {
    let names: Vec<_> =
        outdated_inputs(request, stored, refreshed).map(|field| format!("`{}`", field.pulumi)).collect();
    if !names.is_empty() {
        let message = format!(
            "the state of {:?} has outdated values for {}. The plan uses the current values, but the diff \
             may display the stored ones.",
            request.subject.name,
            names.join(", ")
        );
        let hint = "to see the current values, run `pulumi refresh`. If the provider's settings changed, add \
            `--run-program`";
        request.warn_once(&Hinted::new(message).or_hint(hint));
    }
}

/// Returns `true` if a configured value that forces the replacement differs from the `stored` one.
fn has_displayed_cause(plan: &ResourcePlan, stored: &PriorState) -> bool {
    plan.requires_replace.iter().any(|path| match (path.find(&plan.config), path.find(&stored.value)) {
        (Some(configured), Some(stored)) => !configured.is_null() && !same_value(configured, stored),
        _ => false,
    })
}
