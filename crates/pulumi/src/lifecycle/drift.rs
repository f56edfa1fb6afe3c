//! Keeps an update in place from undoing a change that was made outside Pulumi.
//!
//! Pulumi plans from its state, but many providers write the whole object. The object is therefore read and planned
//! again. Applying that plan would add writes that nobody asked for, so the update ignores the paths that only that plan
//! changes. If that cannot keep a change, the update stops.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::{Action, same_value};
use denobridge_sdk_gen::{Field, ObjectNames, PropertyPath, PropertyStep, Shape};

use crate::changes::{self, Effect, OutsideChange, object_names, value_at};
use crate::deployment::{Drift, RefreshStatus, ServerValues};
use crate::errors::RequestError;
use crate::property_value::PropertyValue;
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

fn missing_object_error(request: &EngineRequest) -> RequestError {
    let hint = "to create it again, run `pulumi up --refresh`. If the object exists, check the provider's settings";
    request.hinted_error(Hinted::new("the object no longer exists, so it cannot be updated.").or_hint(hint))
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
        let fix = "the program edits the same value. To keep the change, copy it into the program. If another \
                   resource manages the value, list it in `ignoreChanges` instead of editing it";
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

/// `refreshed_action` is that of the edit after a refresh.
fn kept_warning(
    request: &EngineRequest,
    kept: &KeptPaths,
    edit: &ResourceEdit<'_>,
    refreshed_action: Action,
) -> Hinted {
    let name = &request.subject.name;
    let names = quote_paths(request, kept.recorded.iter().chain(&kept.hidden), edit);

    let mut message = format!("{name:?} differs from the program in {names}. This update keeps the server's values.");
    if !kept.recorded.is_empty() {
        message += &format!(" The next `pulumi up` resets {}.", quote_paths(request, &kept.recorded, edit));
    }

    let mut hint = format!(
        "to keep a change for good, copy it into the program or list it in `ignoreChanges`. {}",
        undo_hint(refreshed_action)
    );
    if request.is_script() {
        hint += ". If the server made the change, the script can declare that with `x-computed` or `x-equality`";
    }
    Hinted::new(message).or_hint(hint)
}

/// Lists `paths`, without the entries that the provider copies to a map such as `tagsAll`.
fn quote_paths<'c>(
    request: &EngineRequest,
    paths: impl IntoIterator<Item = &'c PropertyPath>,
    edit: &ResourceEdit<'_>,
) -> String {
    let paths = Vec::from_iter(paths);
    let is_computed = |path: &PropertyPath| {
        path.first_property().and_then(|name| request.fields().by_pulumi(name)).is_some_and(|field| field.computed)
    };
    let is_copy = |path: &PropertyPath| {
        let [_, key] = path.steps() else { return false };
        is_computed(path) && paths.iter().any(|other| !is_computed(other) && other.steps().last() == Some(key))
    };

    let shown = paths.iter().filter(|path| !is_copy(path)).map(|path| format!("`{}`", shown_path(request, path, edit)));
    Vec::from_iter(BTreeSet::from_iter(shown)).join(", ")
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

/// Returns a path for `ignoreChanges`. It leaves out the map keys of a secret.
fn shown_path(request: &EngineRequest, path: &PropertyPath, edit: &ResourceEdit<'_>) -> PropertyPath {
    let property = path.first_property().unwrap_or_default();
    let is_secret = request.fields().by_pulumi(property).is_some_and(|field| field.sensitive)
        || edit.outputs.get(property).is_some_and(PropertyValue::contains_secret);

    if is_secret { declared_prefix(path, request.fields()) } else { path.clone() }
}

fn drift_error(
    request: &EngineRequest,
    changes: &[OutsideChange],
    edit: &ResourceEdit<'_>,
    refreshed_action: Action,
    keep: &str,
) -> RequestError {
    let names = quote_paths(request, changes.iter().map(|change| &change.path), edit);
    let message = format!("the update could undo a change that was made outside Pulumi, in {names}.");
    request.hinted_error(Hinted::new(message).or_hint(format!("{keep}. {}", undo_hint(refreshed_action))))
}

fn undo_hint(refreshed_action: Action) -> &'static str {
    match refreshed_action {
        Action::Replace => "Undoing it replaces the object, which `pulumi preview --refresh` shows",
        _ => "To preview and undo it, run `pulumi up --refresh`",
    }
}

fn differs(field: &Field, one: &Value, other: &Value) -> bool {
    let values = one.attribute(&field.terraform).zip(other.attribute(&field.terraform));
    values.is_some_and(|(one, other)| !same_value(one, other))
}

/// Returns the part of `path` before its first name that the schema does not declare.
fn declared_prefix(path: &PropertyPath, root: &ObjectNames) -> PropertyPath {
    let mut names = Some(root);
    let is_declared = |step: &&PropertyStep| {
        let PropertyStep::Name(name) = step else { return true };
        let shape: Option<&Shape> = names.and_then(|names| names.by_pulumi(name)).map(|field| &field.shape);

        names = shape.and_then(object_names);
        shape.is_some()
    };

    path.steps().iter().take_while(is_declared).cloned().collect()
}
