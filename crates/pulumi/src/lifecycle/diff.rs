//! Diff: reports what would change, and whether the resource must be replaced.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::{Action, same_value};
use denobridge_core::well_known::NOT_IN_SAVED_PLAN;
use denobridge_hosts::pulumi_preview::DiffInputs;
use denobridge_hosts::pulumi_state::urn_name;
use denobridge_sdk_gen::ObjectNames;

use super::action::diff_action;
use super::deferred_failures::report_deferred_failures;
use super::dependents::{check_dependent, warn_if_preview_might_replace};
use super::drift::check_drift;
use super::ignored::reject_misspelled_paths;
use super::probe::{deletion_with_parent, diff_probe, probed_properties};
use super::protection::ensure_chain_unprotected;
use super::removed_settings::warn_about_removed_settings;
use crate::changes;
use crate::deployment::{DeleteFirstReason, RefreshStatus};
use crate::errors::RequestError;
use crate::inputs::{ignore_changes, unknowns};
use crate::naming::autoname;
use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::diff_response::DiffChanges;
use crate::proto::pulumirpc::{DiffResponse, LogSeverity};
use crate::replacement::conflict::ConflictDetector;
use crate::replacement::exposure::Exposure;
use crate::replacement::guard::{self, ObjectOrigin};
use crate::replacement::order::OrderRules;
use crate::request::EngineRequest;
use crate::request::divergence::{
    defers_replacement, is_unpreviewed, may_create_first, record_if_id_changed, record_kept,
};
use crate::request::former_type::{former_type, needs_rewrite};
use crate::request::hidden_replacement::{warn_of_hidden_replacements, warn_of_possible_replacement};
use crate::request::new_secrets::stores_secret_in_plaintext;
use crate::request::recovery::{CurrentState, UNTAINT_ENV_VAR, current_state, outdated_inputs, stored_status};
use crate::request::resend::with_unconfirmed_inputs;
use crate::request::takeover::is_foreign;
use crate::resource::{PriorState, ResourceEdit, ResourcePlan};
use crate::state::ResourceStatus;
use crate::translate::{inputs, outputs};

/// The hint for a failed read before a replacement.
const UNREADABLE_HINT: &str = "the object must be read to confirm that it needs a replacement. To replace it without \
    that check, run `pulumi up --replace URN`";

pub(crate) async fn diff(request: &EngineRequest, edit: &ResourceEdit<'_>) -> Result<DiffResponse, RequestError> {
    if request.is_action() {
        return diff_action(request, edit.outputs, edit.old_inputs, edit.inputs.clone(), edit.ignored).await;
    }
    request.secrets().register(edit.outputs, edit.old_inputs);
    request.register_secrets(&[edit.inputs]);

    // Before a delete-first replacement, the engine probes each dependent with unknown inputs, to learn whether
    // that dependent must be replaced too.
    let progress = request.progress();
    if let Some(properties) = probed_properties(edit, &progress.unknown_inputs) {
        return diff_probe(&request.with_diff_inputs(DiffInputs::Probe), edit, properties).await;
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
    ensure_chain_unprotected(request, edit).await?;

    // The object may have been lost with a replaced dependency. If recreating that dependency changed the inputs,
    // fail rather than apply a change that the preview may not have shown.
    let exposure = Exposure::find(&request.deployment, request.keys(), edit);
    let has_ignored_inputs = progress.checked && !edit.ignored.is_empty();
    let planner = if has_ignored_inputs { &request.with_diff_inputs(DiffInputs::PartlyIgnored) } else { request };
    let mut diff = diff_edit(planner, edit, exposure.as_ref()).await?;
    if diff.has_changes()
        && edit.has_changed_inputs()
        && !request.deployment.preview.has_step(&request.subject.urn)
        && let Some(parent) = exposure.as_ref().and_then(|exposure| exposure.unpreviewed_parent.as_ref())
    {
        return Err(unpreviewed_change_error(request, urn_name(parent)));
    }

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

        // After a rename, the probe has listed the dependent under its old URN.
        if exposure.as_ref().is_some_and(|exposure| exposure.has_new_risk && !exposure.is_through_provider) {
            request.deployment.preview.mark_shown(&request.subject.urn);
        }

        if diff.has_changes() {
            request.deployment.preview.mark_step(&request.subject.urn);
            diff.deletes_first = deletion_with_parent(request, edit, &diff.response).or(diff.deletes_first);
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
        guard::protect(request, edit, ObjectOrigin::Existing);

        if !diff.has_changes() {
            warn_about_removed_settings(request, edit).await;
        }
        if !diff.is_replacement() {
            warn_if_preview_might_replace(request, edit).await;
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
        let is_deferred = !diff.is_gone && exposure.is_none() && defers_replacement(request).await?;
        return Ok(if is_deferred { DiffOutcome::unchanged(None) } else { diff });
    }
    record_kept(request, diff.has_changes());

    // Once the parent is deleted, a difference may be the update's own doing, and stopping would prevent its repair.
    let may_be_damaged = exposure.is_some_and(|exposure| exposure.has_new_risk) && request.deployment.is_applying();
    if let Some(plan) = diff.plan.as_ref().filter(|_| diff.is_from_stored_state && !may_be_damaged) {
        let values = check_drift(request, plan, edit).await?;
        request.with_progress(|progress| progress.server_values = values);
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

    match diff_against_state(request, stored, edit).await {
        Ok(diff) => Ok(diff.response),
        // A refresh applies no plan, so a refused one must not block it.
        Err(RequestError::Provider(_)) => Ok(unknown),
        Err(error) => Err(error),
    }
}

/// Compares the inputs with the object's state, reading the object first if the stored state may be outdated.
pub(super) async fn diff_edit(
    request: &EngineRequest,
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
    let mut current = current_state(request, &stored, edit, force_refresh).await?;
    if let Some(exposure) = exposure {
        // The object may have been deleted along with a replaced dependency.
        current = check_dependent(request, current, edit, exposure).await?;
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
        CurrentState::Gone => return diff_missing(request, stored, edit, exposure).await,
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
    stored: PriorState,
    edit: &ResourceEdit<'_>,
    exposure: Option<&Exposure>,
) -> Result<DiffOutcome, RequestError> {
    let name = &request.subject.name;
    let obstacle = recreation_obstacle(request, edit, exposure)?;

    // If the changed inputs require a replacement anyway, keep the diff and the order that the preview showed.
    if (exposure.is_some() || obstacle.is_some()) && edit.has_changed_inputs() {
        let diff = diff_against_state(request, stored, edit).await;
        if let Some(diff) = diff.ok().filter(DiffOutcome::is_replacement) {
            return Ok(DiffOutcome { is_gone: true, ..diff });
        }
    }

    if let Some(problem) = obstacle {
        request.cascades().record(&[request.keys().record(edit.outputs, edit.inputs)]);
        let message = format!("{name:?} {problem}.");
        let hint = "run `pulumi up` on this machine to create it, or `pulumi up --refresh` on another";
        request.warn_once(&Hinted::new(message).or_hint(hint));
        return Ok(DiffOutcome::unchanged(None));
    }

    // If this is a preview, its update needs the record to know that the loss is not new.
    let is_previewed = exposure.is_none_or(|exposure| exposure.is_earlier);
    if !is_previewed {
        request.cascades().record(&[request.keys().record(edit.outputs, edit.old_inputs)]);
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
    edit: &ResourceEdit<'_>,
    exposure: Option<&Exposure>,
) -> Result<Option<&'static str>, RequestError> {
    let has_deleted_first = request.deployment.journal.state().has_deleted_first;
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

/// Returns the reason to delete `old` before creating its replacement, if there is one. `plan` is for the new
/// `inputs`.
fn delete_first_reason(
    request: &EngineRequest,
    old: &Value,
    plan: &ResourcePlan,
    inputs: &PropertyMap,
) -> Option<DeleteFirstReason> {
    // An auto-named replacement gets a new name, so both objects can exist at once. If Check has not run, infer
    // auto-naming from the inputs.
    let is_auto_named = request
        .with_progress(|progress| progress.checked.then_some(progress.auto_named))
        .unwrap_or_else(|| autoname::has_generated_name(&request.subject.name, request.fields(), inputs));
    if is_auto_named || request.package.served.package.names.creates_first(&request.type_name) {
        return None;
    }

    let rules = OrderRules {
        order: request.replacement_order(),
        is_bridged: request.is_bridged(),
        is_state_only: request.is_state_only(),
        identity: request.identity_schema(),
    };
    let id = request.id_attribute(old);
    rules.delete_first_reason(plan, &ConflictDetector::new(request.fields(), old, id.as_deref(), plan))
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

pub(super) async fn diff_against_state(
    request: &EngineRequest,
    prior: PriorState,
    edit: &ResourceEdit<'_>,
) -> Result<DiffOutcome, RequestError> {
    // Properties in `ignoreChanges` keep their stored values, so drop paths to array elements that are not stored.
    let ignored = match edit.ignored {
        [] => Vec::new(),
        paths => ignore_changes::resolvable_paths(paths, &outputs::root(&prior.value, request.fields())),
    };
    let mut config = request.config_with_prior(edit.inputs.clone(), &prior.value, &ignored)?;
    if request.follows_go_bridge() {
        // Stop SDKv2 from planning a replacement because of the arguments inside an unknown block.
        config = unknowns::collapse_unknown_blocks(config, edit.inputs, request.fields());
    }
    let mut plan = request.plan(prior, config).await?;
    if request.progress().checked {
        plan = with_unconfirmed_inputs(request, plan, edit).await?;
    }

    let deletes_first = delete_first_reason(request, &plan.prior.value, &plan, edit.inputs);
    let unversioned_edits =
        changes::write_only::unversioned_edits(request.fields(), request.conventions(), &plan, edit);

    // An empty plan is only conclusive if every input is known.
    if plan.action == Action::NoOp && plan.config.is_wholly_known() {
        return Ok(DiffOutcome { unversioned_edits, ..DiffOutcome::unchanged(deletes_first) });
    }

    // The provider cannot see the arguments of unknown blocks, and one of them may still force a replacement.
    if plan.action != Action::Replace {
        let blocks = unknowns::blocks_with_unknown_count(&request.schema()?.block, &plan.config);
        for field in blocks.filter_map(|nested| request.fields().by_terraform(&nested.name)) {
            warn_of_possible_replacement(request, &format!("`{}` is unknown", field.pulumi));
        }

        warn_of_hidden_replacements(request, &plan.prior, &ResourceEdit { ignored: &ignored, ..*edit }).await;
    }

    let detailed = changes::detailed_diff(
        request.fields(),
        request.conventions(),
        &plan,
        &ResourceEdit { ignored: &ignored, ..*edit },
    );
    if detailed.is_empty() {
        return Ok(DiffOutcome { unversioned_edits, ..DiffOutcome::unchanged(deletes_first) });
    }

    let response = DiffResponse {
        // Set the flag for updates too, because `replaceOnChanges` can turn an update into a replacement.
        delete_before_replace: deletes_first.is_some(),
        diffs: detailed.changed_properties(),
        replaces: detailed.replaced_properties(),
        changes: DiffChanges::DiffSome.into(),
        detailed_diff: detailed.into_wire(),
        has_detailed_diff: true,
        ..DiffResponse::default()
    };
    let unedited_causes = unedited_causes(&plan, edit, request.fields());
    let planned_defaults = changes::planned_defaults(request.fields(), &plan, edit);
    Ok(DiffOutcome {
        response,
        deletes_first,
        unedited_causes,
        planned_defaults,
        unversioned_edits,
        plan: Some(plan),
        ..DiffOutcome::default()
    })
}

/// Returns `true` if a configured value that forces the replacement differs from the `stored` one.
fn has_displayed_cause(plan: &ResourcePlan, stored: &PriorState) -> bool {
    plan.requires_replace.iter().any(|path| match (path.find(&plan.config), path.find(&stored.value)) {
        (Some(configured), Some(stored)) => !configured.is_null() && !same_value(configured, stored),
        _ => false,
    })
}

/// Returns the quoted paths that force a replacement. Empty if the program changed any of them.
fn unedited_causes(plan: &ResourcePlan, edit: &ResourceEdit<'_>, fields: &ObjectNames) -> Vec<String> {
    if plan.requires_replace.is_empty() {
        return Vec::new();
    }

    let (old, _) = inputs::root(edit.old_inputs, fields, inputs::Origin::Program);
    let (new, _) = inputs::root(edit.inputs, fields, inputs::Origin::Program);
    let is_edited = plan.requires_replace.iter().any(|path| match (path.find(&old), path.find(&new)) {
        (Some(old), Some(new)) => !new.is_wholly_known() || !same_value(old, new),
        (old, new) => old.is_some() != new.is_some(),
    });
    if is_edited {
        return Vec::new();
    }

    // SDKv2 adds the ID to the causes of every replacement.
    let is_only_cause = plan.requires_replace.len() == 1;
    let names: BTreeSet<_> = plan
        .requires_replace
        .iter()
        .filter(|path| is_only_cause || path.first_attribute() != Some("id"))
        .map(|path| format!("`{}`", fields.to_pulumi(path)))
        .collect();
    names.into_iter().collect()
}

/// A Diff response, and the details that Check, Create and Delete need if the resource is replaced.
#[derive(Default)]
pub(super) struct DiffOutcome {
    pub(super) response: DiffResponse,
    deletes_first: Option<DeleteFirstReason>,
    /// The provider's plan, if the response lists its changes.
    plan: Option<ResourcePlan>,
    /// The plan starts from a state that no read has confirmed.
    is_from_stored_state: bool,
    /// See [`unedited_causes`].
    unedited_causes: Vec<String>,
    /// See [`changes::planned_defaults`].
    planned_defaults: Vec<String>,
    /// See [`changes::write_only::unversioned_edits`].
    unversioned_edits: Vec<String>,
    /// A read did not find the object.
    pub(super) is_gone: bool,
    /// The update only encrypts stored outputs.
    only_encrypts: bool,
}

impl DiffOutcome {
    fn unchanged(deletes_first: Option<DeleteFirstReason>) -> Self {
        Self { response: empty_diff(), deletes_first, ..Self::default() }
    }

    fn has_changes(&self) -> bool {
        self.response.changes() == DiffChanges::DiffSome
    }

    pub(super) fn is_replacement(&self) -> bool {
        !self.response.replaces.is_empty()
    }

    /// Returns a replacement that no property causes. Like the engine's own `--replace`, it names the ID.
    fn forced_replacement(deletes_first: Option<DeleteFirstReason>) -> Self {
        let response = DiffResponse {
            changes: DiffChanges::DiffSome.into(),
            replaces: vec!["id".to_owned()],
            delete_before_replace: deletes_first.is_some(),
            ..DiffResponse::default()
        };
        Self { response, deletes_first, ..Self::default() }
    }
}

pub(super) fn empty_diff() -> DiffResponse {
    DiffResponse { changes: DiffChanges::DiffNone.into(), has_detailed_diff: true, ..DiffResponse::default() }
}

/// Returns an update that only rewrites the state. Without a detailed diff, the engine displays the changed inputs.
fn state_only_update(has_detailed_diff: bool) -> DiffResponse {
    DiffResponse { changes: DiffChanges::DiffSome.into(), has_detailed_diff, ..DiffResponse::default() }
}
