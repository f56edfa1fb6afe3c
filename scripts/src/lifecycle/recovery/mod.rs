//! Recovers the objects that an interrupted create left outside the state.
//!
//! A create first looks for its object with `find`, and fails if there is a match. If [`ADOPT_VARIABLE`] lists the
//! resource's type, it updates and stores the match instead. An object that the run has seen in the state is never
//! adopted, and an adopted one is never deleted in the same run.

mod ledger;
mod marks;
mod messages;
mod search;

use denobridge_core::call::Speculative;
use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::HintLine;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::lifecycle::{Finds, Lifecycle};
use denobridge_deno::{ScriptError, ScriptErrorKind};
use denobridge_framework::erased::{Create, Update};
use denobridge_framework::{Context, Outcome, PlanEdit, PrivateData};

use self::ledger::{Status, Subject};
use self::marks::Mark;
use self::search::{Match, search};
use super::object::{STATE_ATTRIBUTES, WRITE_ONLY_VERSION};
use super::{apply, defaults, write_only};
use crate::client::diagnostics::append_note;
use crate::client::{Script, ScriptMethod, ZOD_ISSUE_SUMMARY, attribute};

pub(crate) use ledger::Ledger;
pub(crate) use search::Comparison;

pub(crate) const ADOPT_VARIABLE: &str = "DENOBRIDGE_ADOPT";
pub(crate) const EXISTS_SUMMARY: &str = "The object already exists";

/// The private data key for the ID of a planned object. Terraform passes it on to the plan of a replacement.
const PLANNED_ID_KEY: &str = "planned_id";

/// The reason to refuse an object whose outputs are incomplete.
const LOST_OUTPUT: &str = "a required output cannot be recovered";

/// The result of a create.
pub(crate) struct Created {
    pub outcome: Outcome,
    /// The ID of the object, if it was adopted. It must not be stored if a later step fails.
    pub adopted: Option<String>,
}

/// Records that a plan has an object from the state. Fails if a new resource would adopt that object.
pub(crate) fn record_plan(context: &Context, script: &Script, plan: &mut PlanEdit) -> Result<(), Diagnostic> {
    // Only the plan of a takeover has an ID that the state lacks.
    let id = attribute(plan.prior(), "id").as_str().or(attribute(plan.planned(), "id").as_str());
    let Some(id) = id.filter(|_| script.adopts() && !is_speculative(context)).map(str::to_owned) else { return Ok(()) };

    let subject = subject(context);
    script.runner.ledger.update(script, &id, |status| match status {
        Some(Status::Announced(other) | Status::Matched(other)) if !is_same(other, &subject) => {
            Err(messages::clash_error(&id))
        }
        // The deletion of the old entry is planned after the adoption, and must still be skipped.
        Some(Status::Adopted(_)) if plan.planned().is_null() => Ok(()),
        Some(Status::Adopted(other)) if !is_same(other, &subject) => Err(messages::clash_error(&id)),
        Some(Status::Adopted(_)) => Ok(()),
        _ => {
            *status = Some(Status::Managed(subject));
            Ok(())
        }
    })?;

    plan.private.set(PLANNED_ID_KEY, &id).map_err(|error| ScriptMethod::ModifyPlan.error(error.to_string()))
}

/// Removes the mark of [`record_plan`], and returns the ID of the object that was planned.
pub(crate) fn take_planned_id(private: &mut PrivateData) -> Option<String> {
    let id = private.get(PLANNED_ID_KEY).ok().flatten();
    private.remove(PLANNED_ID_KEY);
    id
}

/// Records that a refresh has found an object in the state.
pub(super) fn record_read(script: &Script, state: &Value) {
    if script.adopts()
        && let Some(id) = attribute(state, "id").as_str()
    {
        script.runner.ledger.update(script, id, |status| {
            status.get_or_insert(Status::Seen);
        });
    }
}

/// Records a deletion. Returns a warning if it must be skipped, because this run has adopted the object.
pub(super) fn begin_deletion(script: &Script, prior: &Value) -> Option<Diagnostic> {
    let id = attribute(prior, "id").as_str().filter(|_| script.adopts())?;

    // An adoption in another process sets and tests these marks in reverse, so at least one side sees the other.
    Mark::deleted(script, id).set();
    let is_adopted_elsewhere = Mark::adopted(script, id).is_set();

    script.runner.ledger.update(script, id, |status| {
        if is_adopted_elsewhere || matches!(status, Some(Status::Adopted(_))) {
            return Some(messages::kept_warning(id));
        }

        *status = Some(Status::Seen);
        Mark::replaced(script, id).clear();
        None
    })
}

/// Names the object that a planned create will adopt.
pub(crate) async fn plan_create<F: Future<Output = Result<Comparison, Diagnostics>>>(
    context: &Context,
    script: &Script,
    request: Create<'_>,
    compare: impl FnOnce(Value) -> F,
) -> Result<Diagnostics, Diagnostics> {
    let Create { config, planned, private } = request;
    let replaced = take_planned_id(private);
    let planned = defaults::with_planned_defaults(&planned, private);

    let inputs = [attribute(&planned, "props"), attribute(&config, "write_only_props")];
    let is_known = inputs.into_iter().all(Value::is_wholly_known) && !script.runner.has_unknown_settings();
    if !script.adopts() || !is_known || is_speculative(context) {
        return Ok(Diagnostics::new());
    }

    let lifecycle = script.lifecycle(context, ScriptMethod::Find).await?;
    if lifecycle.finds == Finds::Never {
        return Ok(messages::cannot_find_warning(script).into());
    }

    let Some(found) = search(context, script, &config, &planned, compare).await? else { return Ok(Diagnostics::new()) };

    let mark = Mark::replaced(script, &found.id);
    if replaced.as_ref() == Some(&found.id) {
        mark.set();
        return Ok(Diagnostics::new());
    }

    let subject = subject(context);
    script.runner.ledger.update(script, &found.id, |status| match status {
        // Terraform refreshes a tainted object, and then plans only its replacement.
        Some(Status::Seen | Status::Matched(_)) => {
            mark.set();
            *status = Some(Status::Matched(subject));
            Ok(Diagnostics::new())
        }
        None if mark.is_set() => Ok(Diagnostics::new()),
        Some(Status::Managed(other) | Status::Adopted(other)) if is_same(other, &subject) => Ok(Diagnostics::new()),
        Some(Status::Announced(other)) if is_same(other, &subject) => Ok(messages::announcement(&found.id).into()),
        Some(_) => Err(messages::clash_error(&found.id).into()),
        None => {
            ensure_adoptable(&found, &config, lifecycle)?;
            *status = Some(Status::Announced(subject));
            Ok(messages::announcement(&found.id).into())
        }
    })
}

/// Creates the object, unless `find` shows that it exists.
pub(crate) async fn create<F: Future<Output = Result<Comparison, Diagnostics>>>(
    context: &Context,
    script: &Script,
    request: Create<'_>,
    compare: impl FnOnce(Value) -> F,
) -> Created {
    match claim(context, script, &request, compare).await {
        Ok(Some((found, lifecycle))) => {
            let id = found.id.clone();
            let outcome = adopt(context, script, request, found, lifecycle).await.unwrap_or_else(Outcome::failed);
            Created { outcome, adopted: Some(id) }
        }
        Ok(None) => Created { outcome: create_new(context, script, request).await, adopted: None },
        Err(errors) => Created { outcome: Outcome::failed(errors), adopted: None },
    }
}

/// Returns the object to adopt, or `None` to create one. Fails if an object exists but cannot be adopted.
async fn claim<F: Future<Output = Result<Comparison, Diagnostics>>>(
    context: &Context,
    script: &Script,
    request: &Create<'_>,
    compare: impl FnOnce(Value) -> F,
) -> Result<Option<(Match, Lifecycle)>, Diagnostics> {
    let adopts = script.adopts();
    let lifecycle = script.lifecycle(context, ScriptMethod::Create).await?;
    if lifecycle.finds == Finds::Never || (lifecycle.finds == Finds::ToAdopt && !adopts) {
        return Ok(None);
    }

    let planned = defaults::with_planned_defaults(&request.planned, request.private);
    let Some(found) = search(context, script, &request.config, &planned, compare).await? else { return Ok(None) };

    // Without `update`, every prop replaces the object.
    let is_match = lifecycle.updates || found.comparison.changed.is_empty();
    if !adopts {
        return if is_match { Err(messages::exists_error(script, &found.id).into()) } else { Ok(None) };
    }

    let ledger = &script.runner.ledger;
    ledger.wait_for_creates().await;

    let is_replaced = Mark::replaced(script, &found.id).is_set();
    let is_claimed = ledger.update(script, &found.id, |status| match status {
        None | Some(Status::Announced(_)) if !is_replaced => {
            ensure_adoptable(&found, &request.config, lifecycle)?;
            ensure_not_deleted(script, &found.id)?;
            *status = Some(Status::Adopted(subject(context)));
            Ok(true)
        }
        // The create proceeds as it does without the variable.
        _ if !is_match || lifecycle.finds == Finds::ToAdopt => Ok(false),
        _ => Err(messages::in_state_error(&found.id)),
    })?;
    Ok(is_claimed.then_some((found, lifecycle)))
}

/// Reserves an object for adoption, unless another provider configuration has begun to delete it.
fn ensure_not_deleted(script: &Script, id: &str) -> Result<(), Diagnostic> {
    let adopted = Mark::adopted(script, id);
    adopted.set();

    if Mark::deleted(script, id).is_set() {
        adopted.clear();
        return Err(messages::in_state_error(id));
    }
    Ok(())
}

/// Without `update`, an object is only adopted if `read` confirms its props and returns its outputs.
fn ensure_adoptable(found: &Match, config: &Value, lifecycle: Lifecycle) -> Result<(), Diagnostic> {
    if lifecycle.updates {
        return Ok(());
    }

    let Comparison { changed, unreadable, .. } = &found.comparison;
    let write_only = attribute(config, "write_only_props").as_entries().into_iter().flatten();
    let write_only = write_only.filter(|(_, value)| !value.is_null()).map(|(name, _)| &**name);

    let names: Vec<&str> = changed.iter().chain(unreadable).map(String::as_str).chain(write_only).collect();
    if names.is_empty() {
        return Ok(());
    }

    let reason = format!("the script has no \"update\", and \"read\" does not confirm `{}`", names.join("`, `"));
    Err(messages::refusal(&found.id, &reason))
}

async fn create_new(context: &Context, script: &Script, request: Create<'_>) -> Outcome {
    let ledger = &script.runner.ledger;
    let _running = if script.adopts() { Some(ledger.begin_create().await) } else { None };

    let outcome = defaults::create(context, script, request).await.unwrap_or_else(Outcome::failed);

    let id = outcome.state.as_ref().and_then(|object| attribute(object, "id").as_str());
    if let Some(id) = id.filter(|_| script.adopts()) {
        ledger.update(script, id, |status| *status = Some(Status::Managed(subject(context))));
    }
    outcome
}

/// Finishes the object with `update`. Returns no state after any error, because a tainted object would be replaced.
async fn adopt(
    context: &Context,
    script: &Script,
    request: Create<'_>,
    found: Match,
    lifecycle: Lifecycle,
) -> Result<Outcome, Diagnostics> {
    let Create { config, planned, private } = request;
    let Match { id, object, comparison, warnings } = found;
    let next = defaults::with_planned_defaults(&planned, private).with_attribute(WRITE_ONLY_VERSION, Value::number(1));

    let Outcome { state, mut diagnostics } = if lifecycle.updates {
        let prior = object.clone().with_attribute("props", confirmed_props(&comparison));
        apply::update(context, script, Update { config: config.clone(), prior, planned: next, private }).await?
    } else {
        let mut stored = next.with_attribute("id", Value::string(&id));
        for name in STATE_ATTRIBUTES {
            stored = stored.with_attribute(name, attribute(&object, name).clone());
        }
        Outcome { state: Some(stored), diagnostics: warnings }
    };

    let Some(mut adopted) = state.filter(|_| !diagnostics.has_errors()) else { return Err(diagnostics) };
    if diagnostics.iter().any(|diagnostic| diagnostic.summary == ZOD_ISSUE_SUMMARY) {
        diagnostics.push(messages::refusal(&id, LOST_OUTPUT));
        return Err(diagnostics);
    }

    for name in STATE_ATTRIBUTES {
        if attribute(&adopted, name).is_null() {
            adopted = adopted.with_attribute(name, attribute(&object, name).clone());
        }
    }

    write_only::store_hash(private, attribute(&config, "write_only_props"))
        .map_err(|error| ScriptMethod::Create.error(error.to_string()))?;
    Ok(defaults::commit(Outcome { state: Some(adopted), diagnostics }, &planned, private))
}

/// Returns the props that `read` has confirmed, so that `update` sees the others as changed.
fn confirmed_props(comparison: &Comparison) -> Value {
    let Some(props) = comparison.props.as_entries() else { return Value::null(Type::Dynamic) };

    let confirmed = props.iter().filter(|(name, _)| !comparison.unreadable.iter().any(|other| other == &***name));
    Value::object(confirmed.map(|(name, value)| (name.clone(), value.clone())))
}

/// Returns the error for an adopted object that a typed resource cannot store.
pub(crate) fn lost_output_error(id: &str) -> Diagnostic {
    messages::refusal(id, LOST_OUTPUT)
}

/// Explains a create that failed without an ID, if it may have made an object.
pub(super) fn explain_lost_create(
    script: &Script,
    lifecycle: Lifecycle,
    error: &ScriptError,
    diagnostic: &mut Diagnostic,
) {
    let is_lost = match &error.kind {
        // The script was never called.
        _ if error.method.is_none() => false,
        ScriptErrorKind::Refused { .. } => error.is_unanswered(),
        ScriptErrorKind::Ended { .. }
        | ScriptErrorKind::OutputClosed { .. }
        | ScriptErrorKind::CallTimeout { .. }
        | ScriptErrorKind::Cancelled { .. }
        | ScriptErrorKind::BrokenAnswer { .. }
        | ScriptErrorKind::TooLarge { .. }
        | ScriptErrorKind::Unreachable { .. } => true,
        _ => false,
    };
    if !is_lost {
        return;
    }

    let hint = match lifecycle.finds {
        Finds::Never => messages::DEFINE_FIND_HINT.to_owned(),
        Finds::ToAdopt | Finds::Always => messages::retry_hint(script),
    };
    let detail = append_note(&diagnostic.detail, "The object may exist, although it is not in the state.");
    diagnostic.detail = format!("{detail}\n\n{}", HintLine(hint));
}

fn subject(context: &Context) -> Subject {
    context.call().subject().map(str::to_owned)
}

/// Two resources without an address count as different.
fn is_same(first: &Subject, second: &Subject) -> bool {
    first.is_some() && first == second
}

fn is_speculative(context: &Context) -> bool {
    context.call().extension::<Speculative>().is_some()
}
