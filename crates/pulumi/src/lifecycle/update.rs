//! Update: plans from the current state, and applies the plan unless this is a preview.

use denobridge_core::hinted::Hinted;
use denobridge_core::planning::Action;

use super::action::update_action;
use super::ignored::read_ignored;
use crate::assets;
use crate::comparison::warn_if_id_changed;
use crate::deployment::{Damage, Drift};
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::replacement::{self, Replacements};
use crate::request::EngineRequest;
use crate::request::former_type::{needs_rewrite, rewrite_outputs};
use crate::request::recovery::{CurrentState, current_state, may_finish_creation, stored_status};
use crate::request::resend::with_unconfirmed_inputs;
use crate::resource::{KeptChanges, PriorState, ResourceEdit, ResourcePlan};
use crate::state::ResourceStatus;

pub(crate) async fn update(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
) -> Result<PropertyMap, RequestError> {
    if request.is_action() {
        return update_action(request, edit.outputs, edit.inputs.clone()).await.map(|applied| applied.outputs);
    }

    request.secrets().register(edit.outputs, edit.old_inputs);
    request.register_secrets(&[edit.inputs]);

    let stored = request.state_before(edit).await?;

    // The engine only updates an unchanged resource if its last operation failed.
    let is_retry = request.is_bridged() && request.progress().has_changes == Some(false);
    let damage = request.progress().damage;
    let force_refresh = is_retry || damage == Some(Damage::Shown);

    let current = current_state(request, &stored, edit, force_refresh).await?;
    let (prior, mut refreshed) = match request.without_kept_changes(current, &stored, edit)? {
        CurrentState::Stored(prior) => (prior, false),
        CurrentState::Refreshed(prior) | CurrentState::Verified(prior) => (prior, true),
        CurrentState::Gone => {
            return Err(
                request.hinted_error(Hinted::new("the object no longer exists.").or_hint("run `pulumi up --refresh`"))
            );
        }
    };

    let mut plan = plan_update(request, prior, edit).await?;

    // Outdated state can call for a replacement that Diff ruled out by reading the object, so read it here too.
    if plan.action == Action::Replace
        && !refreshed
        && let Some(current) = request.read_state(&stored).await?
    {
        plan = plan_update(request, current, edit).await?;
        refreshed = true;
    }

    if stored_status(request, edit.outputs)? == ResourceStatus::Tainted {
        // An error hook retries a failed create as an update. A plain error would drop the object from the state.
        let error =
            Hinted::new("cannot update a resource whose creation failed.").or_hint("run `pulumi up` to replace it");
        let reason = request.format_reason(&error.to_string());
        return Err(request.partial_state_error(
            request.encode_state(&stored)?,
            &ResourceStatus::Tainted,
            edit.inputs,
            vec![reason],
        ));
    }

    // If the plan is empty and only the stored state is outdated, rewrite the state without applying.
    let finishes_create = may_finish_creation(request, &stored, &stored_status(request, edit.outputs)?);
    let is_outdated = plan.action == Action::NoOp
        && ((refreshed && !finishes_create) || needs_rewrite(request, edit.outputs, &stored.value));
    let only_state_changes = is_outdated || (request.progress().only_encrypts && !stored.is_unfinished());

    // The provider may write the whole object, so ignored properties need their current values.
    if !refreshed
        && !only_state_changes
        && let Some(prior) = read_ignored(request, &stored, edit).await?
    {
        plan = plan_update(request, prior, edit).await?;
    }

    // A kept value can become an output, so the preview needs it too, to name the dependents that it changes.
    let drift = request.with_progress(|progress| std::mem::take(&mut progress.drift));
    if !only_state_changes && (!drift.kept.is_empty() || (!refreshed && !request.is_preview())) {
        plan = with_drift(request, plan, drift, edit).await?;
    }

    if plan.action == Action::Replace {
        return Err(unplanned_replacement_error(request, &plan));
    }

    if request.is_preview() {
        return Ok(request.preview_outputs(&plan));
    }

    let outputs = if only_state_changes {
        rewrite_outputs(request, &plan.prior, &plan.config)?
    } else {
        // Apply even an empty plan, because that is how a script finishes a failed creation.
        let applied = request.apply(plan, edit.inputs).await?;
        warn_if_id_changed(request, &stored, &applied.id).await;
        applied.outputs
    };

    replacement::record_update(request, replacements, edit, &outputs, damage);
    Ok(outputs)
}

async fn plan_update(
    request: &EngineRequest,
    prior: PriorState,
    edit: &ResourceEdit<'_>,
) -> Result<ResourcePlan, RequestError> {
    let mut inputs = edit.inputs.clone();
    assets::load(&mut inputs).await?;

    let config = request.config_with_prior(inputs, &prior.value, edit.ignored)?;
    let plan = request.plan(prior, config).await?;
    with_unconfirmed_inputs(request, plan, edit).await
}

/// Plans again with the values that Diff has read, so that the update leaves them as they are.
async fn with_drift(
    request: &EngineRequest,
    plan: ResourcePlan,
    Drift { server_values, kept }: Drift,
    edit: &ResourceEdit<'_>,
) -> Result<ResourcePlan, RequestError> {
    if server_values.is_empty() {
        return Ok(plan);
    }

    let mut prior = plan.stored_prior();
    for (name, value) in server_values {
        prior.value = prior.value.with_attribute(name, value);
    }

    let ignored = kept.with_ignored(edit.ignored);
    let keeping = plan_update(request, prior, &ResourceEdit { ignored: &ignored, ..*edit }).await?;

    let kept = (!kept.is_empty()).then(|| KeptChanges {
        paths: kept,
        stored: plan.stored_prior().value,
        planned: plan.planned,
    });
    Ok(ResourcePlan { kept, ..keeping })
}

fn unplanned_replacement_error(request: &EngineRequest, plan: &ResourcePlan) -> RequestError {
    let paths: Vec<_> =
        plan.requires_replace.iter().map(|path| format!("`{}`", request.fields().to_pulumi(path))).collect();
    let message =
        format!("an update was planned, but the provider now requires a replacement because of {}.", paths.join(", "));
    request.hinted_error(Hinted::new(message).or_hint("run `pulumi up --refresh`"))
}
