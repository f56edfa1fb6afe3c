//! Diff: reports what would change, and whether the resource must be replaced.

use denobridge_hosts::pulumi_preview::DiffInputs;

use super::action::diff_action;
use super::deferred_failures::report_deferred_failures;
use super::drift::check_drift;
use super::ignored::reject_misspelled_paths;
use super::removed_settings::warn_about_removed_settings;
use crate::comparison::{DiffOutcome, empty_diff};
use crate::deployment::RefreshStatus;
use crate::errors::RequestError;
use crate::proto::pulumirpc::DiffResponse;
use crate::proto::pulumirpc::diff_response::DiffChanges;
use crate::replacement::{self, Exposure, Replacements};
use crate::request::EngineRequest;
use crate::request::former_type::former_type;
use crate::request::takeover::is_foreign;
use crate::resource::{ResourceEdit, ResourcePlan};
use crate::state::kept_changes;

pub(crate) async fn diff(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
) -> Result<DiffResponse, RequestError> {
    if request.is_action() {
        return diff_action(request, edit.outputs, edit.old_inputs, edit.inputs.clone(), edit.ignored).await;
    }
    request.secrets().register(edit.outputs, edit.old_inputs);
    request.register_secrets(&[edit.inputs]);

    // Before a delete-first replacement, the engine probes each dependent with unknown inputs, to learn whether
    // that dependent must be replaced too.
    let progress = request.progress();
    if let Some(properties) = replacement::probed_properties(edit, &progress.unknown_inputs) {
        return replacement::diff_probe(&request.with_diff_inputs(DiffInputs::Probe), replacements, edit, properties)
            .await;
    }

    // A Diff that follows Read without a Check belongs to a refresh. The engine only displays its result.
    match progress.refresh {
        RefreshStatus::Read if !progress.checked => {
            request.with_progress(|progress| progress.refresh = RefreshStatus::Done);
            return diff_refresh(request, edit).await;
        }
        // Read returned the stored state, so there is no drift to display.
        RefreshStatus::Skipped if !progress.checked => return Ok(empty_diff()),
        _ => {}
    }

    report_deferred_failures(request, edit.ignored)?;
    if progress.checked {
        reject_misspelled_paths(request, edit.ignored)?;
    }

    let (mut diff, exposure) = replacement::decide(request, replacements, edit, progress.checked).await?;
    if progress.checked {
        diff = limit_to_preview(request, diff, edit, exposure.as_ref()).await?;
    }

    request.with_progress(|progress| progress.has_changes = Some(diff.has_changes()));
    if progress.checked {
        if !diff.planned_defaults.is_empty() && !is_foreign(request, edit.outputs) {
            let name = &request.subject.name;
            let changes = diff.planned_defaults.join(", ");
            request.info_once(&format!("{name:?} gets new values for properties that the program omits: {changes}"));
            request.flush_log().await;
        }

        // Another type has stored its inputs under other names.
        let has_other_type = || is_foreign(request, edit.outputs) || former_type(request, edit.outputs).is_some();
        if !diff.unversioned_edits.is_empty() && !has_other_type() {
            let name = &request.subject.name;
            let edits = diff.unversioned_edits.join(", ");
            request.info_once(&format!("{name:?} needs a new `writeOnlyPropsVersion` to apply the change to {edits}"));
            request.flush_log().await;
        }

        replacement::record_decision(request, replacements, edit, &mut diff, exposure.as_ref());

        if !diff.has_changes() {
            warn_about_removed_settings(request, edit).await;
        }
        if !diff.is_replacement() {
            replacement::warn_if_preview_might_replace(request, replacements, edit).await;
        }
    }
    Ok(diff.response)
}

/// Defers or stops a step that would do more than its preview shows.
async fn limit_to_preview(
    request: &EngineRequest,
    diff: DiffOutcome,
    edit: &ResourceEdit<'_>,
    exposure: Option<&Exposure>,
) -> Result<DiffOutcome, RequestError> {
    // A dependent that may have been lost with its parent has its own rules.
    if diff.is_replacement() {
        let is_deferred = !diff.is_gone && exposure.is_none() && replacement::defers_replacement(request).await?;
        return Ok(if is_deferred { DiffOutcome::unchanged(None) } else { diff });
    }
    replacement::record_kept(request, diff.has_changes());

    // Once the parent is deleted, a difference may be the update's own doing, and stopping would prevent its repair.
    let may_be_damaged = exposure.is_some_and(|exposure| exposure.has_new_risk) && request.deployment.is_applying();
    let hides_changes = kept_changes::read(edit.outputs)?.is_some_and(|paths| !paths.is_empty());
    if let Some(plan) = diff.plan.as_ref().filter(|_| (diff.is_from_stored_state || hides_changes) && !may_be_damaged) {
        let drift = check_drift(request, plan, edit).await?;
        request.with_progress(|progress| progress.drift = drift);
    }

    let resent = diff.plan.iter().flat_map(ResourcePlan::resent_attributes);
    let resent = resent.filter_map(|name| request.fields().by_terraform(name));
    let names: Vec<_> = resent.map(|field| format!("`{}`", field.pulumi)).collect();
    if !names.is_empty() {
        let name = &request.subject.name;
        request.info_once(&format!("{name:?} sends {} again, because its last update failed", names.join(", ")));
        request.flush_log().await;
    }

    Ok(diff)
}

/// Compares the stored inputs with the state that a refresh has just read.
async fn diff_refresh(request: &EngineRequest, edit: &ResourceEdit<'_>) -> Result<DiffResponse, RequestError> {
    let stored = request.prior_state(edit.outputs, edit.old_inputs).await?;

    let unknown = DiffResponse { changes: DiffChanges::DiffUnknown.into(), ..DiffResponse::default() };

    // Inputs that were stored under another schema cannot be planned, so let the engine compare them.
    if request.config_with_prior(edit.inputs.clone(), &stored.value, &[]).is_err() {
        return Ok(unknown);
    }

    match replacement::diff_against_state(request, stored, edit).await {
        Ok(diff) => Ok(diff.response),
        // A refresh applies no plan, so a refused one must not block it.
        Err(RequestError::Provider(_)) => Ok(unknown),
        Err(error) => Err(error),
    }
}
