//! Applies planned changes by calling the script's `create`, `update` and `delete` methods.

use std::sync::Arc;

use denobridge_core::call::LogLevel;
use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::same_value;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::lifecycle::Finds;
use denobridge_deno::object_id::{CreateObserver, ReportedId};
use denobridge_framework::erased::{Create, Delete, Update};
use denobridge_framework::{Context, Outcome, PrivateData, PrivateDataError};

use super::object::{self, CHOSEN_PROPS, STATE_ATTRIBUTES, WRITE_ONLY_VERSION, props_json, write_only_json};
use super::write_only::{self, ChangeStatus};
use super::{PRIVATE, partial_create, recovery, write_only_plan};
use crate::client::diagnostics::append_note;
use crate::client::protocol::{CreateRequest, DeleteRequest, UpdateRequest};
use crate::client::response::{DiagnosticCode, InvalidResponse, Response};
use crate::client::{Scope, Script, ScriptCall, ScriptMethod, attribute, values};

/// The result of a script's `create`.
pub(super) struct Attempt {
    pub outcome: Outcome,
    /// Whether the script has found an existing object itself.
    pub is_refused: bool,
    /// Whether an object may exist, although the outcome has none.
    pub is_uncertain: bool,
}

impl From<Outcome> for Attempt {
    fn from(outcome: Outcome) -> Self {
        Self { outcome, is_refused: false, is_uncertain: false }
    }
}

pub(super) async fn create(
    context: &Context,
    script: &Script,
    request: Create<'_>,
    existing: &recovery::Existing,
    observer: Option<Arc<dyn CreateObserver>>,
) -> Result<Attempt, Diagnostic> {
    let Create { config, planned, private } = request;
    let lifecycle = script.lifecycle(context, ScriptMethod::Create).await?;

    // A script with its own test for an existing object reports when that has passed.
    let reports_write = (lifecycle.finds == Finds::ToAdopt && observer.is_some()).then_some(true);
    if let Some(observer) = observer.as_ref().filter(|_| reports_write.is_none()) {
        observer.will_write();
    }

    let reported = observer.map(ReportedId::observed_by).unwrap_or_default();
    let (is_uncertain, is_cut_off);
    let trial = (lifecycle.finds == Finds::ToAdopt && script.runner.ownership.lacks_host()).then_some(true);
    let request = CreateRequest {
        props: props_json(&planned),
        write_only_props: write_only_json(&config),
        trial,
        reports_write,
        uneditable: script.uneditable(lifecycle),
    };
    let call = script.call(context, &request, Scope::of(&planned).redacting(&config)).with_reported_id(&reported);

    // Even a failed call may have created the object. Once there is an ID, errors are collected instead of returned, so
    // that the object still reaches the state.
    let (id, response, mut diagnostics) = match call.send().await {
        Ok(json) => {
            let parsed = call.parse_response(json, &[]);
            is_uncertain = !parsed.as_ref().is_ok_and(|(_, diagnostics)| diagnostics.has_errors());

            let (response, mut diagnostics) = parsed.unwrap_or_else(|invalid| (Response::default(), invalid.into()));
            is_cut_off = !response.has_diagnostic(DiagnosticCode::CommandDenied) && call.was_disconnected(None);

            let id = resolve_created_id(&call, &response, reported.get(), &mut diagnostics);
            (id, response, diagnostics)
        }
        Err(error) => {
            // The object exists if the script reported its ID, or if a malformed response contains the ID.
            let id = error.kind.object().filter(|id| !id.is_empty()).map(str::to_owned).or(reported.get());
            let mut diagnostic = call.error_diagnostic(&error);
            is_uncertain = recovery::is_lost(&error) || error.is_uncertain();
            is_cut_off = !recovery::is_lost(&error) && call.was_disconnected(Some(&error));

            match &id {
                None => recovery::explain_lost_create(script, lifecycle, existing, &error, &mut diagnostic),
                Some(id) if existing.check_new_id(context, script, id, lifecycle).await.is_err() => {}
                Some(id) => {
                    let note = format!("The script reported the ID {id:?}, so the object is stored in the state.");
                    diagnostic.detail = append_note(&diagnostic.detail, &note);
                }
            }
            (id, Response::default(), diagnostic.into())
        }
    };
    let Some(id) = id else {
        let is_refused = response.has_diagnostic(DiagnosticCode::AlreadyExists);
        if is_cut_off && !is_refused {
            diagnostics = partial_create::explain_disconnection(diagnostics);
        }
        return Ok(Attempt { outcome: Outcome { state: None, diagnostics }, is_refused, is_uncertain });
    };

    match existing.check_new_id(context, script, &id, lifecycle).await {
        Ok(warning) => diagnostics.extend(warning),
        Err(error) => {
            diagnostics.push(error);
            return Ok(Outcome { state: None, diagnostics }.into());
        }
    }

    if context.call().cancellation().is_cancelled() && diagnostics.has_errors() {
        // Pulumi prints diagnostics only at the end, which a cancelled job may not reach.
        context.call().log(LogLevel::Info, "script", &format!("storing the unfinished object {id:?}"));
        diagnostics = partial_create::explain_interruption(diagnostics, &id, lifecycle);
    }

    let planned = planned.with_attribute("id", Value::string(id));
    let mut object = merge_states(&call, &response, planned, None, &mut diagnostics);
    if !attribute(&object, WRITE_ONLY_VERSION).is_known() {
        object = object.with_attribute(WRITE_ONLY_VERSION, write_only::initial_version(&config));
    }

    // Write-only props are never stored, so later plans detect changes by their hash.
    if let Err(error) = write_only::store_hash(private, attribute(&config, "write_only_props")) {
        diagnostics.push(ScriptMethod::Create.error(error.to_string()));
    }

    // The plan of a replacement has the private data of the old object.
    PRIVATE.respelled_values.remove(private);
    diagnostics.extend(store_respelled_values(&response, private).err());

    // Pulumi retries a failed creation as an update. The mark makes that update reach the script even if the inputs
    // are unchanged.
    partial_create::clear(private);
    if diagnostics.has_errors()
        && let Err(error) = partial_create::mark(private, lifecycle)
    {
        diagnostics.push(ScriptMethod::Create.error(error.to_string()));
    }

    Ok(Outcome { state: Some(with_chosen_props(script, &response, object)), diagnostics }.into())
}

/// Adds the response's `props` for a typed resource. The generic resource has no attribute for them.
fn with_chosen_props(script: &Script, response: &Response, object: Value) -> Value {
    match response.get_value("props", &Value::null(Type::Dynamic)) {
        Ok(props) if script.declared.is_some() && !props.is_null() => object.with_attribute(CHOSEN_PROPS, props),
        _ => object,
    }
}

/// Returns the new object's ID.
///
/// An object with an ID exists and must be stored, even if the response is otherwise invalid.
fn resolve_created_id(
    call: &ScriptCall<'_>,
    response: &Response,
    reported: Option<String>,
    diagnostics: &mut Diagnostics,
) -> Option<String> {
    match response.id() {
        Ok(Some(id)) => return Some(id),
        Ok(None) => {
            if reported.is_none() && !diagnostics.has_errors() {
                let message = "did not return an `id` from \"create\", so the object cannot be managed. If the \
                               object was created, delete it manually.";
                let hint = "return a non-empty string or a number as `id`";
                diagnostics.push(call.contract_violation(Hinted::new(message).or_hint(hint).spaced()));
            }
        }
        Err(error) => diagnostics.push(call.invalid_response(&error)),
    }
    reported
}

/// The reason for an update.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Edit,
    /// It finishes a failed create, or adopts an object.
    Finish,
    /// It adopts the object of a recorded create.
    Resume,
}

pub(super) async fn update(context: &Context, script: &Script, request: Update<'_>) -> Result<Outcome, Diagnostic> {
    let purpose = if partial_create::is_marked(request.private) { Purpose::Finish } else { Purpose::Edit };
    call_update(context, script, request, purpose).await
}

/// Calls `update`. A new object may lack the write-only props, so they count as changed unless this is an edit.
pub(super) async fn call_update(
    context: &Context,
    script: &Script,
    request: Update<'_>,
    purpose: Purpose,
) -> Result<Outcome, Diagnostic> {
    let is_new = purpose != Purpose::Edit;
    let Update { config, prior, planned, private } = request;

    // Without `update`, only a change that does not affect the object is planned as an update.
    let lifecycle = script.lifecycle(context, ScriptMethod::Update).await?;
    if !lifecycle.updates {
        return store_without_update(script, Update { config, prior, planned, private });
    }

    let planned = resolve_write_only_version(planned, &prior, &config, private)?;
    let version_change = write_only::compare_version(attribute(&planned, WRITE_ONLY_VERSION), &prior);
    let has_version = write_only::configured_version(&config).is_some();
    let is_ignored = !has_version && write_only_plan::is_ignored(private, attribute(&config, "write_only_props"));
    let is_write_only_changed = is_new || (version_change != ChangeStatus::Unchanged && !is_ignored);
    if is_write_only_changed && !is_new && !has_version {
        write_only_plan::ensure_planned(private, attribute(&config, "write_only_props"))?;
    }

    let next_write_only_props = write_only_json(&config);
    let reports_change = is_write_only_changed || next_write_only_props.is_some();

    let request = UpdateRequest {
        id: object::to_json(&prior, "id"),
        next_props: props_json(&planned),
        current_props: props_json(&prior),
        current_state: object::to_json(&prior, "state"),
        current_sensitive_state: object::to_json(&prior, "sensitive_state"),
        next_write_only_props,
        write_only_changed: reports_change.then_some(is_write_only_changed),
        origin: PRIVATE.origin.load(private),
        unfinished: is_new.then_some(true),
        resumed: (purpose == Purpose::Resume).then_some(true),
        chosen_props: prior.attribute(CHOSEN_PROPS).map(values::to_json),
        respelled_values: PRIVATE.respelled_values.load(private),
        uneditable: script.uneditable(lifecycle),
    };
    let call = script.call(context, &request, Scope::of(&planned).redacting(&config).with_prior(&prior));

    let (response, mut diagnostics) = call.request().await?;
    if diagnostics.has_errors() {
        return Ok(Outcome { state: None, diagnostics });
    }

    diagnostics.extend(partial_create::finish(private).err());
    reject_changed_id(&call, &response, &prior, &mut diagnostics);
    diagnostics.extend(store_respelled_values(&response, private).err());

    let planned = planned.with_attribute("id", attribute(&prior, "id").clone());
    let object = merge_states(&call, &response, planned, Some(&prior), &mut diagnostics);

    if is_write_only_changed {
        write_only::store_hash(private, attribute(&config, "write_only_props")).map_err(private_data_error)?;
    }
    Ok(Outcome { state: Some(with_chosen_props(script, &response, object)), diagnostics })
}

fn store_respelled_values(response: &Response, private: &mut PrivateData) -> Result<(), Diagnostic> {
    response.get("respelledValues").map_or(Ok(()), |values| PRIVATE.respelled_values.store(private, values))
}

/// Stores the new run settings, and a first record of the write-only props, for a script that has no `update`.
fn store_without_update(script: &Script, request: Update<'_>) -> Result<Outcome, Diagnostic> {
    let Update { config, mut prior, planned, private } = request;
    let planned = resolve_write_only_version(planned, &prior, &config, private)?;

    if write_only::lacks_record(&prior) && !write_only::lacks_record(&planned) {
        write_only::store_hash(private, attribute(&config, "write_only_props")).map_err(private_data_error)?;
        prior = prior.with_attribute(WRITE_ONLY_VERSION, attribute(&planned, WRITE_ONLY_VERSION).clone());
    }

    if has_changed_values(&prior, &planned) {
        let problem = Hinted::new("has no \"update\" method, but an update was planned.")
            .or_hint("plan again to replace the object");
        return Err(script.contract_violation(ScriptMethod::Update, problem.spaced()));
    }

    Ok(Outcome::of(planned))
}

/// Returns `true` if the props, the write-only props or the outputs of two objects differ.
pub(super) fn has_changed_values(prior: &Value, planned: &Value) -> bool {
    let mut names = ["props", WRITE_ONLY_VERSION].into_iter().chain(STATE_ATTRIBUTES);
    names.any(|name| !same_value(attribute(planned, name), attribute(prior, name)))
}

fn reject_changed_id(call: &ScriptCall<'_>, response: &Response, prior: &Value, diagnostics: &mut Diagnostics) {
    let id = attribute(prior, "id").as_str().unwrap_or_default();
    match response.id() {
        Ok(None) => {}
        Ok(Some(new_id)) if new_id == id => {}
        Ok(Some(new_id)) => {
            let message = format!(
                "returned the ID {new_id:?} from \"update\", but the object's ID is {id:?}. An update cannot change \
                 the ID, so the original is kept."
            );
            let hint = "to rename the object in place, use an ID that never changes, or find it by its stored name. To \
                        delete and recreate it instead, return `requiresReplacement: true` from \"modifyPlan\"";
            diagnostics.push(call.contract_violation(Hinted::new(message).or_hint(hint).spaced()));
        }
        Err(error) => diagnostics.push(call.invalid_response(&error)),
    }
}

/// Sets the version of the write-only props if the plan left it unknown.
fn resolve_write_only_version(
    planned: Value,
    prior: &Value,
    config: &Value,
    private: &PrivateData,
) -> Result<Value, Diagnostic> {
    if attribute(&planned, WRITE_ONLY_VERSION).is_known() {
        return Ok(planned);
    }

    let props = attribute(config, "write_only_props");
    let change = write_only::detect_change(private, props).map_err(private_data_error)?;
    Ok(planned.with_attribute(WRITE_ONLY_VERSION, write_only::next_version(config, prior, change)))
}

fn private_data_error(error: PrivateDataError) -> Diagnostic {
    ScriptMethod::Update.error(error.to_string())
}

/// Adds the response's states to the object. An invalid state becomes null and causes an error.
fn merge_states(
    call: &ScriptCall<'_>,
    response: &Response,
    planned: Value,
    prior: Option<&Value>,
    diagnostics: &mut Diagnostics,
) -> Value {
    let mut object = planned;
    for (field, name) in [("state", "state"), ("sensitiveState", "sensitive_state")] {
        let expected = attribute(&object, name).clone();

        // JSON does not distinguish lists from sets or maps from objects, so take the types from the planned state, or
        // from the prior state if the planned one is unknown.
        let template = match prior {
            Some(prior) if !expected.is_known() => attribute(prior, name),
            _ => &expected,
        };
        let value = response.get_value(field, template).unwrap_or_else(|error: InvalidResponse| {
            diagnostics.push(call.invalid_response(&error));
            Value::null(Type::Dynamic)
        });

        // The script must return every value that it promised in the plan. Only unknown fields may take any value.
        let (expected, value) = resolve_unknown_fields(expected, value);
        if expected.is_known() && !same_value(&value, &expected) && !diagnostics.has_errors() {
            let method = call.method.name();
            let message = format!(
                "returned a `{field}` from \"{method}\" that differs from the `plannedState` of \"modifyPlan\". \
                 Dependent resources were planned with incorrect values."
            );
            let hint = "return a value in `plannedState` only if it cannot change during apply";
            diagnostics.push(call.contract_violation(Hinted::new(message).or_hint(hint).spaced()));
        }

        object = object.with_attribute(name, value);
    }
    object
}

/// Fills the unknown fields of a partly planned state from the returned state, and returns both states.
///
/// A field that was planned as unknown must exist after apply, so it becomes null if the script omitted it.
fn resolve_unknown_fields(mut planned: Value, mut returned: Value) -> (Value, Value) {
    let Some(fields) = planned.as_entries() else { return (planned, returned) };
    let unknown_names: Vec<_> =
        fields.iter().filter(|(_, field)| !field.is_known()).map(|(name, _)| name.clone()).collect();

    for name in unknown_names {
        let field = attribute(&returned, &name).clone();
        planned = planned.with_attribute(name.clone(), field.clone());
        returned = returned.with_attribute(name, field);
    }
    (planned, returned)
}

pub(super) async fn delete(context: &Context, script: &Script, request: Delete<'_>) -> Result<Diagnostics, Diagnostic> {
    let prior = &request.prior;
    if !script.lifecycle(context, ScriptMethod::Delete).await?.deletes {
        return Ok(Diagnostics::new());
    }

    let request = DeleteRequest {
        id: object::to_json(prior, "id"),
        props: props_json(prior),
        state: object::to_json(prior, "state"),
        sensitive_state: object::to_json(prior, "sensitive_state"),
    };
    let call = script.call(context, &request, Scope::of(prior));

    let (response, mut diagnostics) = call.request().await?;
    call.check_done(&response, &mut diagnostics)?;
    Ok(diagnostics)
}
