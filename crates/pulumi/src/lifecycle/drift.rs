//! Stops an update in place that could undo a change made outside Pulumi.
//!
//! Pulumi plans from its state, but many providers write the whole object. The object is therefore read and planned
//! again. That plan is only compared with the first, because applying it would add writes that nobody asked for.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::{Action, same_value};
use denobridge_sdk_gen::{Field, ObjectNames, PropertyPath, PropertyStep, Shape};

use crate::changes::{self, PathChange, object_names};
use crate::deployment::{RefreshStatus, ServerValues};
use crate::errors::RequestError;
use crate::property_value::PropertyValue;
use crate::request::EngineRequest;
use crate::request::recovery::{attempted_changes, find_object};
use crate::resource::{PriorState, ResourceEdit, ResourcePlan};

/// Fails if the object is missing, or if its current state calls for more changes than `plan`, which starts from
/// the stored state.
///
/// Returns the changed values that the program leaves to the server. The update must not send the stored ones.
pub(super) async fn check_drift(
    request: &EngineRequest,
    plan: &ResourcePlan,
    edit: &ResourceEdit<'_>,
) -> Result<ServerValues, RequestError> {
    if !reads_before_update(request) {
        return Ok(ServerValues::new());
    }

    let stored = plan.stored_prior();

    // The object may have moved with a renamed dependency.
    let new_names = attempted_changes(request, &stored.value, &plan.planned);
    let current = match find_object(&request.speculative(), &stored, &new_names).await {
        Ok(Some(current)) => without_known_entries(request, &stored, current),
        Ok(None) if is_refreshed(request) => return Ok(ServerValues::new()),
        Ok(None) => return Err(missing_object_error(request)),
        Err(RequestError::Provider(error)) => {
            request.warn_once(&format!("could not check whether {:?} has changed: {error}", request.subject.name));
            request.flush_log().await;
            return Ok(ServerValues::new());
        }
        Err(failure) => return Err(failure),
    };

    let mut values = without_released_entries(request, plan, &stored, &current);
    if is_refreshed(request) {
        // A refresh is the way out of a refusal, so it must not lead to another.
        return Ok(values);
    }

    let Some(fresh) = ensure_no_further_changes(request, plan, &current, edit).await? else { return Ok(values) };

    let is_left_to_server = |field: &&Field| differs(field, &plan.planned, &fresh.planned);
    let kept = changed_inputs(request, &stored, &current).filter(is_left_to_server);
    let value = |field: &Field| current.value.attribute(&field.terraform).cloned();
    values.extend(kept.filter_map(|field| Some((Arc::clone(&field.terraform), value(field)?))));
    Ok(values)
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

/// Plans the edit from the `current` state. Returns that plan if it is another update in place.
async fn ensure_no_further_changes(
    request: &EngineRequest,
    plan: &ResourcePlan,
    current: &PriorState,
    edit: &ResourceEdit<'_>,
) -> Result<Option<ResourcePlan>, RequestError> {
    let drifted: BTreeSet<_> =
        changed_inputs(request, &plan.stored_prior(), current).map(|field| &*field.pulumi).collect();
    if drifted.is_empty() {
        return Ok(None);
    }

    let hint = "the object has changed outside Pulumi. To see how, run `pulumi refresh`";
    let fresh = request.speculative_plan(current, edit.inputs.clone(), edit.ignored).await;
    let fresh = fresh.map_err(|failure| failure.with_hint(hint))?;

    let shown = changes::changed_paths(request.fields(), plan, edit);
    let mut further = changes::changed_paths(request.fields(), &fresh, edit);
    further.retain(|change| drifted.contains(change.property()) && !shown.iter().any(|shown| shown.covers(change)));

    // A read can spell an edited value differently. The provider knows whether the old inputs still match it.
    if !further.is_empty()
        && let Ok(repair) = request.speculative_plan(current, edit.old_inputs.clone(), edit.ignored).await
    {
        let unedited = ResourceEdit { inputs: edit.old_inputs, ..*edit };
        let repairs = changes::changed_paths(request.fields(), &repair, &unedited);
        further.retain(|change| repairs.iter().any(|repair| repair.property() == change.property()));
    }

    if further.is_empty() {
        return Ok((fresh.action == Action::Update).then_some(fresh));
    }

    let name = |change: &PathChange| format!("`{}`", shown_path(request, &change.path, edit));
    let names: BTreeSet<_> = further.iter().map(name).collect();
    let is_derived = overrides_ignored(request, current, edit, &further).await;
    Err(drift_error(request, &Vec::from_iter(names).join(", "), fresh.action, is_derived))
}

/// Returns `true` if the provider still plans one of `changes` with their paths in `ignoreChanges`.
async fn overrides_ignored(
    request: &EngineRequest,
    current: &PriorState,
    edit: &ResourceEdit<'_>,
    changes: &[PathChange],
) -> bool {
    let suggested = changes.iter().map(|change| shown_path(request, &change.path, edit));
    let ignored = Vec::from_iter(suggested.chain(edit.ignored.iter().cloned()));
    let Ok(plan) = request.speculative_plan(current, edit.inputs.clone(), &ignored).await else { return false };

    let remaining = changes::changed_paths(request.fields(), &plan, edit);
    changes.iter().any(|change| remaining.iter().any(|other| other.path == change.path))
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

/// Returns a path for `ignoreChanges`. It leaves out a final index, and the map keys of a secret.
fn shown_path(request: &EngineRequest, path: &PropertyPath, edit: &ResourceEdit<'_>) -> PropertyPath {
    let property = path.first_property().unwrap_or_default();
    let is_secret = request.fields().by_pulumi(property).is_some_and(|field| field.sensitive)
        || edit.outputs.get(property).is_some_and(PropertyValue::contains_secret);

    let mut path = if is_secret { declared_prefix(path, request.fields()) } else { path.clone() };
    while matches!(path.steps().last(), Some(PropertyStep::Index(_))) {
        path.pop();
    }
    path
}

fn drift_error(request: &EngineRequest, names: &str, refreshed_action: Action, is_derived: bool) -> RequestError {
    let message = format!("the update could undo a change that was made outside Pulumi, in {names}.");
    let keep = if is_derived {
        "the provider sets such a value even if it is in `ignoreChanges`. To keep the change, copy it into an input \
         that is not ignored"
    } else {
        "to keep the change, copy it into the program or list it in `ignoreChanges`. Use that option if another \
         resource made the change"
    };
    let undo = match refreshed_action {
        Action::Replace => "Undoing it replaces the object, which `pulumi preview --refresh` shows",
        _ => "To preview and undo it, run `pulumi up --refresh`",
    };

    request.hinted_error(Hinted::new(message).or_hint(format!("{keep}. {undo}")))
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
