//! Keeps an update in place from undoing a change that was made outside Pulumi.
//!
//! Pulumi plans from its state, but many providers write the whole object. The object is therefore read and planned
//! again. Applying that plan would add writes that nobody asked for, so the update ignores the paths that only that plan
//! changes. If that cannot keep a change, the update stops.

mod messages;

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::{Action, same_value};
use denobridge_sdk_gen::{Field, PropertyPath, Shape};

use self::messages::{drift_error, kept_warning, missing_object_error};
use crate::changes::{self, Effect, OutsideChange, value_at};
use crate::deployment::{Drift, RefreshStatus, ServerValues};
use crate::errors::RequestError;
use crate::request::EngineRequest;
use crate::request::recovery::{attempted_changes, find_object};
use crate::resource::{KeptPaths, PriorState, ResourceEdit, ResourcePlan};

/// Returns the outside changes that the update must keep. `plan` starts from the stored state.
///
/// Fails if the object is missing, or if the update would undo a change.
pub(super) async fn check_drift(
    request: &EngineRequest,
    plan: &ResourcePlan,
    edit: &ResourceEdit<'_>,
) -> Result<Drift, RequestError> {
    if !reads_before_update(request) {
        return Ok(Drift::default());
    }

    let stored = plan.stored_prior();

    // The object may have moved with a renamed dependency.
    let new_names = attempted_changes(request, &stored.value, &plan.planned);
    let current = match find_object(&request.speculative(), &stored, &new_names).await {
        Ok(Some(current)) => without_known_entries(request, &stored, current),
        Ok(None) if is_refreshed(request) => return Ok(Drift::default()),
        Ok(None) => return Err(missing_object_error(request)),
        Err(RequestError::Provider(error)) => {
            request.warn_once(&format!("could not check whether {:?} has changed: {error}", request.subject.name));
            request.flush_log().await;
            return Ok(Drift::default());
        }
        Err(failure) => return Err(failure),
    };

    let mut drift =
        Drift { server_values: without_released_entries(request, plan, &stored, &current), kept: KeptPaths::default() };
    if is_refreshed(request) {
        // A refresh is the way out of a refusal, so it must not lead to another.
        return Ok(drift);
    }

    let Some((fresh, kept)) = plan_with_drift(request, plan, &current, edit).await? else { return Ok(drift) };
    drift.kept = kept;

    let is_left_to_server = |field: &&Field| differs(field, &plan.planned, &fresh.planned);
    let left = changed_inputs(request, &stored, &current).filter(is_left_to_server);
    let value = |field: &Field| current.value.attribute(&field.terraform).cloned();
    drift.server_values.extend(left.filter_map(|field| Some((Arc::clone(&field.terraform), value(field)?))));
    Ok(drift)
}

/// Returns the stored computed maps without the entries that both the plan and the read lack.
///
/// A tag that moves from the provider's default tags to its ignored ones is such an entry. An update from the stored
/// `tags_all` would delete it.
fn without_released_entries(
    request: &EngineRequest,
    plan: &ResourcePlan,
    stored: &PriorState,
    current: &PriorState,
) -> ServerValues {
    let narrow = |field: &Field| {
        let Type::Map(element) = &field.ty else { return None };
        let [stored, planned, read] = [&stored.value, &plan.planned, &current.value]
            .map(|state| state.attribute(&field.terraform).filter(|map| map.is_known()));

        let has = |map: &Value, key: &str| map.as_entries().is_some_and(|entries| entries.contains_key(key));
        let stored = stored?.as_entries()?;
        let read = read?;

        let mut kept = stored.clone();
        kept.retain(|key, _| has(read, key) || planned.is_some_and(|planned| has(planned, key)));
        (kept.len() < stored.len()).then(|| (Arc::clone(&field.terraform), Value::map(Type::clone(element), kept)))
    };

    let is_unset = |field: &&Field| plan.config.attribute(&field.terraform).is_some_and(Value::is_null);
    request.fields().fields().filter(|field| field.computed).filter(is_unset).filter_map(narrow).collect()
}

fn reads_before_update(request: &EngineRequest) -> bool {
    let (has_unknown_settings, has_changed_settings) = {
        let provider = request.deployment.provider_progress();
        (provider.has_unknown_settings, provider.has_changed_settings)
    };

    // A refresh uses the stored settings, so it cannot see the effect of new ones.
    let is_current = is_refreshed(request) && !has_changed_settings;
    !(is_current || has_unknown_settings || request.follows_go_bridge() || request.is_state_only())
}

fn is_refreshed(request: &EngineRequest) -> bool {
    request.deployment.command.refreshes || request.progress().refresh == RefreshStatus::Done
}

/// Removes the new entries of an input map that the state already has in a computed map.
///
/// After an edit of the provider's default tags, a read moves the former ones from `tags_all` into `tags`.
fn without_known_entries(request: &EngineRequest, stored: &PriorState, mut current: PriorState) -> PriorState {
    let maps = || request.fields().fields().filter(|field| matches!(field.shape, Shape::Map(_)));
    let stored_entry = |field: &Field, key: &str| stored.value.attribute(&field.terraform)?.as_entries()?.get(key);
    let is_known = |key: &str, value: &Value| {
        let mut known = maps().filter(|field| field.computed).filter_map(|field| stored_entry(field, key));
        known.any(|known| same_value(known, value))
    };

    for field in maps().filter(|field| field.is_input()) {
        let Type::Map(element) = &field.ty else { continue };
        let Some(read) = current.value.attribute(&field.terraform).and_then(Value::as_entries) else { continue };

        let mut kept = read.clone();
        kept.retain(|key, value| stored_entry(field, key).is_some() || !is_known(key, value));
        if kept.len() < read.len() {
            let kept = Value::map(Type::clone(element), kept);
            current.value = current.value.with_attribute(Arc::clone(&field.terraform), kept);
        }
    }

    current
}

/// Plans the edit from the `current` state. Returns that plan if it is in place, and the paths that it must ignore to
/// keep the outside changes.
async fn plan_with_drift(
    request: &EngineRequest,
    plan: &ResourcePlan,
    current: &PriorState,
    edit: &ResourceEdit<'_>,
) -> Result<Option<(ResourcePlan, KeptPaths)>, RequestError> {
    let stored = plan.stored_prior();
    if changed_inputs(request, &stored, current).next().is_none() {
        return Ok(None);
    }

    let hint = "the object has changed outside Pulumi. To see how, run `pulumi refresh`";
    let fresh = request.speculative_plan(current, edit.inputs.clone(), edit.ignored).await;
    let fresh = fresh.map_err(|failure| failure.with_hint(hint))?;

    let outside = changes::outside_changes(request.fields(), &stored.value, &current.value);
    let (untouched, touched) = find_undone_changes(request, outside, plan, &fresh, edit).await;
    if !touched.is_empty() {
        let fix = "the program edits it too, and a list or set is written whole. To keep the change, copy it into the \
                   program. If another resource manages the value, list it in `ignoreChanges` instead of editing it";
        return Err(drift_error(request, &touched, edit, fresh.action, fix));
    }
    if untouched.is_empty() {
        return Ok((fresh.action == Action::Update).then_some((fresh, KeptPaths::default())));
    }

    let kept = split_kept_paths(request, &untouched, &fresh, edit);
    let keeping = request.speculative_plan(current, edit.inputs.clone(), &kept.with_ignored(edit.ignored)).await;
    let Some(keeping) = keeping.ok().filter(|keeping| keeping.action != Action::Replace) else {
        let fix = "the provider cannot update the object and leave that value. Copy the change into the program";
        return Err(drift_error(request, &untouched, edit, fresh.action, fix));
    };

    let remaining = changes::changed_paths(request.fields(), &keeping, edit);
    let undone = Vec::from_iter(untouched.into_iter().filter(|change| change.is_in(&remaining)));
    if !undone.is_empty() {
        let fix = "the provider sets such a value even if it is in `ignoreChanges`. To keep the change, copy it into \
                   an input that is not ignored";
        return Err(drift_error(request, &undone, edit, fresh.action, fix));
    }

    request.warn_once(&kept_warning(request, &kept, edit, fresh.action));
    request.flush_log().await;
    Ok(Some((keeping, kept)))
}

/// Returns the outside changes that `fresh` undoes although `plan` does not show it: those that the edit does not
/// touch, and those that it does.
async fn find_undone_changes(
    request: &EngineRequest,
    outside: Vec<OutsideChange>,
    plan: &ResourcePlan,
    fresh: &ResourcePlan,
    edit: &ResourceEdit<'_>,
) -> (Vec<OutsideChange>, Vec<OutsideChange>) {
    let [shown, planned] = [plan, fresh].map(|plan| changes::changed_paths(request.fields(), plan, edit));
    let mut undone = Vec::from_iter(outside.into_iter().map(|change| (change.effect(edit, &shown, &planned), change)));
    undone.retain(|(effect, _)| *effect != Effect::Expected);

    // A read can spell an edited value differently. The provider knows whether the old inputs still match it.
    if !undone.is_empty()
        && let Ok(repair) = request.speculative_plan(&fresh.prior, edit.old_inputs.clone(), edit.ignored).await
    {
        let unedited = ResourceEdit { inputs: edit.old_inputs, ..*edit };
        let repairs = changes::changed_paths(request.fields(), &repair, &unedited);

        // Any value matches an input that was left to the server.
        let was_unset = |change: &OutsideChange| value_at(edit.old_inputs, change.path.steps()).is_none();
        undone.retain(|(effect, it)| it.is_in(&repairs) || (*effect == Effect::Overwritten && was_unset(it)));
    }

    let untouched = undone.extract_if(.., |(effect, _)| *effect == Effect::Untouched).map(|(_, it)| it).collect();
    (untouched, undone.into_iter().map(|(_, change)| change).collect())
}

/// Records a change only if the program sets the value, and its repair would not replace the object.
fn split_kept_paths(
    request: &EngineRequest,
    changes: &[OutsideChange],
    fresh: &ResourcePlan,
    edit: &ResourceEdit<'_>,
) -> KeptPaths {
    let causes = Vec::from_iter(fresh.requires_replace.iter().map(|path| request.fields().to_pulumi(path)));
    let is_cause = |path: &PropertyPath| causes.iter().any(|cause| cause.contains(path) || path.contains(cause));

    // A script can request a replacement without naming its cause.
    let is_unexplained = fresh.action == Action::Replace && !changes.iter().any(|change| is_cause(&change.path));

    let is_repaired =
        |path: &PropertyPath| value_at(edit.inputs, path.steps()).is_some() && !is_cause(path) && !is_unexplained;
    let (recorded, hidden) = changes.iter().map(|change| change.path.clone()).partition(is_repaired);
    KeptPaths { recorded, hidden }
}

/// Returns the inputs whose values differ between two states.
fn changed_inputs<'a>(
    request: &'a EngineRequest,
    stored: &PriorState,
    current: &PriorState,
) -> impl Iterator<Item = &'a Field> + use<'a> {
    let inputs = request.fields().fields().filter(|field| field.is_input());
    Vec::from_iter(inputs.filter(|field| differs(field, &stored.value, &current.value))).into_iter()
}

fn differs(field: &Field, one: &Value, other: &Value) -> bool {
    let values = one.attribute(&field.terraform).zip(other.attribute(&field.terraform));
    values.is_some_and(|(one, other)| !same_value(one, other))
}
