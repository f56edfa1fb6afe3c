//! Stores the default props that a script adds through `modifiedProps`.
//!
//! Later calls to the script include the defaults in their props, while the `props` attribute stays as configured.

use denobridge_core::cty::Value;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::{Create, Delete, Read, Update};
use denobridge_framework::{Context, Outcome, PrivateData};

use super::ExtraFields;
use super::{apply, read};
use crate::client::call::attribute;
use crate::client::diagnostics::ScriptMethod;

/// The private data key for the object's current defaults.
pub(crate) const APPLIED_KEY: &str = "default_props";
/// The private data key for the defaults from `modifyPlan`. They are stored separately, because a failed update must
/// keep the current defaults.
const PLANNED_KEY: &str = "planned_default_props";

/// Discards the defaults of an earlier plan.
pub(crate) fn clear_planned(private: &mut PrivateData) {
    private.remove(PLANNED_KEY);
}

pub(crate) fn store_planned(private: &mut PrivateData, defaults: &ExtraFields) -> Result<(), Diagnostic> {
    if defaults.is_empty() && !private.contains(APPLIED_KEY) {
        return Ok(());
    }
    private.set(PLANNED_KEY, defaults).map_err(|error| ScriptMethod::ModifyPlan.error(error.to_string()))
}

/// Returns the defaults that the object will have after the planned change.
pub(crate) fn planned_defaults(private: &PrivateData) -> ExtraFields {
    let key = if private.contains(PLANNED_KEY) { PLANNED_KEY } else { APPLIED_KEY };
    ExtraFields::load(private, key)
}

/// Returns a copy of `object` with the stored defaults added to its props.
pub(crate) fn with_stored_defaults(object: &Value, private: &PrivateData) -> Value {
    with_defaults(object, &ExtraFields::load(private, APPLIED_KEY))
}

fn with_defaults(object: &Value, defaults: &ExtraFields) -> Value {
    object.clone().with_attribute("props", defaults.apply_to(attribute(object, "props")))
}

pub(crate) async fn create(context: &Context, request: Create<'_>) -> Result<Outcome, Diagnostic> {
    let Create { config, planned, private } = request;
    let next = with_defaults(&planned, &planned_defaults(private));

    let outcome = apply::create(context, Create { config, planned: next, private }).await?;
    Ok(commit_defaults(outcome, &planned, private))
}

pub(crate) async fn update(context: &Context, request: Update<'_>) -> Result<Outcome, Diagnostic> {
    let Update { config, prior, planned, private } = request;
    let prior = with_stored_defaults(&prior, private);
    let next = with_defaults(&planned, &planned_defaults(private));

    let outcome = apply::update(context, Update { config, prior, planned: next, private }).await?;
    Ok(commit_defaults(outcome, &planned, private))
}

fn commit_defaults(mut outcome: Outcome, planned: &Value, private: &mut PrivateData) -> Outcome {
    // The planned defaults only take effect if the operation produced a state. They are stored in private data,
    // because `props` must stay as planned.
    if let Some(object) = outcome.state.take() {
        outcome.state = Some(object.with_attribute("props", attribute(planned, "props").clone()));
        if let Err(error) = planned_defaults(private).store(private, APPLIED_KEY) {
            outcome.diagnostics.push(error);
        }
    }

    private.remove(PLANNED_KEY);
    outcome
}

pub(crate) async fn read(context: &Context, request: Read<'_>) -> Result<Outcome, Diagnostic> {
    let Read { state, private } = request;
    let defaults = ExtraFields::load(private, APPLIED_KEY);
    let mut outcome = read::read(context, Read { state: with_defaults(&state, &defaults), private }).await?;

    if !defaults.is_empty()
        && let Some(refreshed) = outcome.state.take()
    {
        let props = defaults.remove_from(attribute(&refreshed, "props"), attribute(&state, "props"));
        outcome.state = Some(refreshed.with_attribute("props", props));
    }
    Ok(outcome)
}

pub(crate) async fn delete(context: &Context, request: Delete<'_>) -> Result<Diagnostics, Diagnostic> {
    let prior = with_stored_defaults(&request.prior, request.private);
    apply::delete(context, Delete { prior, ..request }).await
}
