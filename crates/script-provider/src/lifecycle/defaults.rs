//! Stores the default props that a script adds through `modifiedProps`.
//!
//! Later calls to the script include the defaults in their props, while the `props` attribute stays as configured.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::object_id::CreateObserver;
use denobridge_framework::erased::{Create, Delete, Read, Update};
use denobridge_framework::{Context, Outcome, PrivateData};

use super::apply::Attempt;
use super::recovery::Existing;
use super::{ExtraFields, PRIVATE, apply, partial_create};
use crate::client::{Script, ScriptMethod, attribute};

/// Discards the defaults of an earlier plan.
pub(crate) fn clear_planned(private: &mut PrivateData) {
    PRIVATE.planned_defaults.remove(private);
}

pub(crate) fn store_planned(private: &mut PrivateData, defaults: &ExtraFields) -> Result<(), Diagnostic> {
    if defaults.is_empty() && !PRIVATE.applied_defaults.exists(private) {
        return Ok(());
    }
    PRIVATE.planned_defaults.set(private, defaults).map_err(|error| ScriptMethod::ModifyPlan.error(error.to_string()))
}

/// Returns the defaults that the object will have after the planned change.
pub(crate) fn planned_defaults(private: &PrivateData) -> ExtraFields {
    let entry =
        if PRIVATE.planned_defaults.exists(private) { PRIVATE.planned_defaults } else { PRIVATE.applied_defaults };
    entry.load_or_default(private)
}

/// Returns a copy of `object` with the stored defaults added to its props.
pub(crate) fn with_stored_defaults(object: &Value, private: &PrivateData) -> Value {
    with_defaults(object, &PRIVATE.applied_defaults.load_or_default(private))
}

/// Returns a copy of `object` with the planned defaults added to its props.
pub(super) fn with_planned_defaults(object: &Value, private: &PrivateData) -> Value {
    with_defaults(object, &planned_defaults(private))
}

fn with_defaults(object: &Value, defaults: &ExtraFields) -> Value {
    object.clone().with_attribute("props", defaults.apply_to(attribute(object, "props")))
}

pub(super) async fn create(
    context: &Context,
    script: &Script,
    request: Create<'_>,
    existing: &Existing,
    observer: Option<Arc<dyn CreateObserver>>,
) -> Result<Attempt, Diagnostic> {
    let Create { config, planned, private } = request;
    let next = with_planned_defaults(&planned, private);

    let attempt = apply::create(context, script, Create { config, planned: next, private }, existing, observer).await?;
    Ok(Attempt { outcome: commit(attempt.outcome, &planned, private), ..attempt })
}

/// Returns `true` if the script would see a change in an update, or must finish a failed create.
pub(crate) fn needs_update(request: &Update<'_>) -> bool {
    let Update { prior, planned, private, .. } = request;
    let prior = with_stored_defaults(prior, private);
    let next = with_planned_defaults(planned, private);

    // Comparing the states is reliable, because a state that may change is either unknown in the plan or was given its
    // new value by `modifyPlan`.
    apply::has_changed_values(&prior, &next) || partial_create::is_marked(private)
}

pub(super) async fn update(
    context: &Context,
    script: &Script,
    request: Update<'_>,
    script_changed: bool,
) -> Result<Outcome, Diagnostic> {
    let calls_script = script_changed || needs_update(&request);

    let Update { config, prior, planned, private } = request;
    let prior = with_stored_defaults(&prior, private);
    let next = with_planned_defaults(&planned, private);

    let outcome = if calls_script {
        apply::update(context, script, Update { config, prior, planned: next, private }).await?
    } else {
        Outcome::of(next)
    };
    Ok(commit(outcome, &planned, private))
}

pub(super) fn commit(mut outcome: Outcome, planned: &Value, private: &mut PrivateData) -> Outcome {
    // The planned defaults only take effect if the operation produced a state. They are stored in private data,
    // because `props` must stay as planned.
    if let Some(object) = outcome.state.take() {
        outcome.state = Some(object.with_attribute("props", attribute(planned, "props").clone()));
        if let Err(error) = planned_defaults(private).store(private, &PRIVATE.applied_defaults) {
            outcome.diagnostics.push(error);
        }
    }

    PRIVATE.planned_defaults.remove(private);
    outcome
}

pub(super) async fn read(context: &Context, script: &Script, request: Read<'_>) -> Result<Outcome, Diagnostic> {
    let Read { state, private } = request;
    let defaults = PRIVATE.applied_defaults.load_or_default(private);
    let mut outcome =
        super::read::read(context, script, Read { state: with_defaults(&state, &defaults), private }).await?;

    if !defaults.is_empty()
        && let Some(refreshed) = outcome.state.take()
    {
        let props = defaults.remove_from(attribute(&refreshed, "props"), attribute(&state, "props"));
        outcome.state = Some(refreshed.with_attribute("props", props));
    }
    Ok(outcome)
}

pub(super) async fn delete(context: &Context, script: &Script, request: Delete<'_>) -> Result<Diagnostics, Diagnostic> {
    let prior = with_stored_defaults(&request.prior, request.private);
    apply::delete(context, script, Delete { prior, ..request }).await
}
