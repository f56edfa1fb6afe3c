//! Checks a kept dependent of a replaced resource, which the server may have removed or changed.

use denobridge_core::hinted::Hinted;
use denobridge_core::planning::Action;

use super::cascade::CascadeTracker;
use super::exposure::{self, Exposure};
use super::guard::{self, ObjectOrigin};
use super::keys::ResourceKeys;
use super::protection::{endangered_inputs, is_replaced_if_unknown};
use super::tracking::Replacements;
use super::tracking::reach::Reach;
use crate::deployment::Damage;
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::request::EngineRequest;
use crate::request::recovery::{CurrentState, outdated_inputs, read_or_warn};
use crate::resource::{PriorState, ResourceEdit};
use crate::translate::outputs;

/// Returns the state to plan from. Damage only becomes part of the plan once a preview can show it.
pub(super) async fn check_dependent(
    request: &EngineRequest,
    replacements: &Replacements,
    current: CurrentState,
    edit: &ResourceEdit<'_>,
    exposure: &Exposure,
) -> Result<CurrentState, RequestError> {
    if request.is_state_only() || request.is_unconfigured() {
        return Ok(current);
    }

    let name = &request.subject.name;
    if exposure.is_through_provider {
        request.info_once(&format!("{name:?} may be lost, because its provider's settings use a replaced resource"));
    }

    // Read the object unless that already happened. Once it is known to be intact, later updates skip this check.
    let stored = match current {
        CurrentState::Stored(stored) => stored,
        CurrentState::Gone => return Ok(current),
        CurrentState::Refreshed(_) | CurrentState::Verified(_) => {
            exposure.resolve();
            return Ok(current);
        }
    };
    let refreshed = match read_or_warn(request, &stored).await? {
        CurrentState::Verified(refreshed) => refreshed,
        gone_or_unread => return Ok(gone_or_unread),
    };

    let drifted = drifted_inputs(request, &stored, &refreshed, edit).await;
    if drifted.is_empty() {
        exposure.resolve();
        return Ok(CurrentState::Stored(stored));
    }

    let names: Vec<_> = drifted.keys().map(|name| format!("`{name}`")).collect();
    let difference = format!("the object of {name:?} differs from its state in {}", names.join(", "));
    if !exposure.has_new_risk {
        request.info_once(&format!("{difference} since a dependency was replaced, so this update repairs it"));
        request.flush_log().await;

        request.with_progress(|progress| progress.damage = Some(Damage::Shown));
        return Ok(CurrentState::Refreshed(refreshed));
    }

    // A preview runs before the deletion, so the drift that it sees has another cause.
    let drift_key = ResourceKeys::of(request).record(&drifted, &PropertyMap::new());
    let drift = format!("{}-{}", drift_key.urn, drift_key.state);
    let is_older = request.deployment.preview.has_shown(&drift) && !exposure.is_earlier;
    request.deployment.preview.mark_shown(&drift);

    let message = Hinted::new(difference);
    if request.deployment.is_applying() && !is_older {
        request.with_progress(|progress| progress.damage = Some(Damage::New));
        CascadeTracker::of(request, replacements)
            .record(&[ResourceKeys::of(request).record(edit.outputs, edit.old_inputs)]);

        let hint = "a replaced dependency may have changed it. To preview the repair, run `pulumi up` on this \
            machine, or `pulumi up --refresh` on another";
        request.warn_once(&message.or_hint(hint));
    } else {
        if is_older {
            exposure.resolve();
        }
        request.info_once(&message.or_hint("to review and correct the difference, run `pulumi up --refresh`"));
    }
    request.flush_log().await;

    Ok(CurrentState::Stored(stored))
}

/// Names a dependent that an update without a preview or a plan keeps, although a preview might replace it.
///
/// An input that keeps its value, such as an ID that equals a name, is unknown only in a preview.
pub(crate) async fn warn_if_preview_might_replace(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
) {
    let urn = &request.subject.urn;
    let has_kept_dependents = replacements.journal.state().has_kept_dependents();
    if !has_kept_dependents || !request.deployment.lacks_preview() || request.deployment.command.replaces(urn) {
        return;
    }

    let key = ResourceKeys::of(request).stored(edit.outputs);
    let mut properties = endangered_inputs(request, replacements).await;
    for (_, probe) in replacements.journal.state().probes_of(&key) {
        properties.extend(probe.properties.iter().cloned());
    }
    if !is_replaced_if_unknown(request, edit, &properties).await.unwrap_or(true) {
        return;
    }

    CascadeTracker::of(request, replacements).mark_endangered(Reach::All);

    let message = format!(
        "{:?} depends on a replaced resource and is kept, although a preview might replace it.",
        request.subject.name
    );
    let hint = "to apply a preview's steps, save them with `pulumi preview --save-plan` and pass `--plan`";
    let hint = if request.is_state_only() {
        format!("{hint}. If the reviewed preview replaced this resource, run `pulumi up --replace '{urn}'`")
    } else {
        hint.to_owned()
    };
    request.warn_once(&Hinted::new(message).or_hint(hint));
    request.flush_log().await;
}

/// Returns the server's values of the unedited inputs that differ, if the provider would restore them.
async fn drifted_inputs(
    request: &EngineRequest,
    stored: &PriorState,
    refreshed: &PriorState,
    edit: &ResourceEdit<'_>,
) -> PropertyMap {
    let is_edited = |name: &str| edit.changed_inputs().any(|changed| changed == name);
    let is_ignored = |name: &str| edit.ignored.iter().any(|path| path.to_string() == name);
    let current_value = |field| outputs::property_in(request.fields(), field, &refreshed.value).unwrap_or_default();

    let drifted: PropertyMap = outdated_inputs(request, stored, refreshed)
        .filter(|field| !is_edited(&field.pulumi) && !is_ignored(&field.pulumi))
        .map(|field| (field.pulumi.to_string(), current_value(field)))
        .collect();
    if drifted.is_empty() {
        return drifted;
    }

    // A read may only spell a value differently.
    let plan = request.speculative_plan(refreshed, edit.old_inputs.clone(), edit.ignored).await;
    let is_intact = plan.is_ok_and(|plan| plan.action == Action::NoOp);
    if is_intact { PropertyMap::new() } else { drifted }
}

/// Protects an updated object, which now has these `outputs`, and updates the record of its `damage`.
pub(crate) fn record_update(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
    outputs: &PropertyMap,
    damage: Option<Damage>,
) {
    request.with_progress(|progress| progress.stored = None);
    let updated = ResourceEdit { outputs, old_inputs: edit.inputs, ..*edit };
    guard::protect(request, replacements, &updated, ObjectOrigin::Existing);

    // The record of damage depends on the state, which has just changed.
    match damage {
        Some(Damage::New) => {
            CascadeTracker::of(request, replacements).record(&[ResourceKeys::of(request).record(outputs, edit.inputs)])
        }
        Some(Damage::Shown) => exposure::remove_record(&request.deployment, ResourceKeys::of(request), edit),
        None => {}
    }
}
