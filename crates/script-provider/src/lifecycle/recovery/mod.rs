//! Recovers the objects that an interrupted create left outside the state.
//!
//! A create first looks for its object with `find`. An object that the state has is not lost, so the [`Owner`] of a
//! match decides the result. If [`ADOPT_VARIABLE`] lists the type, a create updates and stores a lost object.
//!
//! Each create is also recorded in a file. [`resume`] decides what the next run does about an unfinished record.

mod messages;
mod overwrite;
mod recording;
mod resume;
mod search;

use std::sync::Arc;

use denobridge_core::call::{PulumiMethod, Speculative};
use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::HintLine;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::lifecycle::{Finds, Lifecycle};
use denobridge_deno::object_id::CreateObserver;
use denobridge_deno::{ScriptError, ScriptErrorKind};
use denobridge_framework::erased::{Create, Update};
use denobridge_framework::{Context, Outcome, PlanEdit, PrivateData};
use denobridge_hosts::tool::Tool;

use self::recording::Ending;
use self::resume::{Resumption, Subject};
use self::search::{Found, Match, search};
use super::apply::{Attempt, Purpose};
use super::object::{STATE_ATTRIBUTES, WRITE_ONLY_VERSION};
use super::{PRIVATE, apply, defaults, partial_create, write_only};
use crate::client::diagnostics::append_note;
use crate::client::ownership::{Claim, Owner};
use crate::client::{Script, ScriptMethod, ZOD_ISSUE_SUMMARY, attribute};

pub(crate) use messages::may_adopt_warning;
pub(crate) use overwrite::{Restore, check_delete};
pub(crate) use search::{Comparison, UnreadableProp, needs_replacement};

pub(crate) const ADOPT_VARIABLE: &str = "DENOBRIDGE_ADOPT";
pub(crate) const EXISTS_SUMMARY: &str = "The object already exists";

/// The reason to refuse an object whose outputs are incomplete.
const LOST_OUTPUT: &str = "a required output cannot be recovered";

/// The result of a create.
pub(crate) struct Created {
    pub outcome: Outcome,
    /// The ID of the object, if it was adopted. It must not be stored if a later step fails.
    pub adopted: Option<String>,
}

/// The way in which a create proceeds.
enum Decision {
    Create(Existing),
    Adopt(Box<Match>),
}

/// The object that `find` returned before a create.
#[derive(PartialEq, Eq)]
pub(super) enum Existing {
    Nothing,
    /// An object with this ID and other replacing props. Its owner only matters if the create returns that ID.
    Different(String),
    /// An object with this ID, whose entry in the state the host may delete after the create.
    Stored(String),
}

impl Existing {
    /// Fails if a new object with this ID must not be stored, because the host would delete it. May return a warning.
    pub(super) async fn check_new_id(
        &self,
        context: &Context,
        script: &Script,
        id: &str,
        lifecycle: Lifecycle,
    ) -> Result<Option<Diagnostic>, Diagnostic> {
        match self {
            Self::Stored(found) if lifecycle.deletes && found == id => Err(messages::same_id_error(script, id)),
            Self::Different(found) if lifecycle.deletes && found == id => {
                match script.runner.ownership.current_owner(context.call(), script, id).await {
                    Ok(Owner::Predecessor | Owner::Entry(_)) => Err(messages::stored_id_error(script, id)),
                    Ok(Owner::Nobody | Owner::Process(_)) => Ok(None),
                    Err(reason) => Ok(Some(messages::unchecked_id_warning(id, reason))),
                }
            }
            _ => Ok(None),
        }
    }
}

/// Records the ID of the object that a plan changes.
pub(crate) fn record_plan(context: &Context, script: &Script, plan: &mut PlanEdit) -> Result<(), Diagnostic> {
    let Some(id) = attribute(plan.prior(), "id").as_str().map(str::to_owned) else { return Ok(()) };

    match terraform_scope(context, script) {
        Some(scope) => script.runner.ownership.records.replacements.add_planned(scope, &id),
        None if !script.adopts() => return Ok(()),
        None => {}
    }
    PRIVATE.planned_id.set(&mut plan.private, &id).map_err(|error| ScriptMethod::ModifyPlan.error(error.to_string()))
}

/// Returns the scope of a script's records, except under Pulumi, whose server guards each replacement by itself.
fn terraform_scope(context: &Context, script: &Script) -> Option<String> {
    let ownership = &script.runner.ownership;
    if ownership.tool() == Tool::Pulumi { None } else { ownership.scope(context.call(), script) }
}

/// Records whether an object of the state `exists`, after a read or a delete.
pub(super) fn record_existence(context: &Context, script: &Script, object: &Value, exists: bool) {
    let Some((id, scope)) = attribute(object, "id").as_str().zip(terraform_scope(context, script)) else { return };

    let replacements = &script.runner.ownership.records.replacements;
    if exists { replacements.add_read(scope, id) } else { replacements.remove(&scope, id) }
}

/// Returns `true` if Terraform plans a create that replaces an object, as after `-replace`.
pub(crate) fn is_replacement(plan: &PlanEdit) -> bool {
    plan.prior().is_null() && PRIVATE.planned_id.exists(&plan.private)
}

/// Removes the mark of [`record_plan`], and returns the ID of the object that was planned.
pub(crate) fn take_planned_id(private: &mut PrivateData) -> Option<String> {
    let id = PRIVATE.planned_id.load(private);
    PRIVATE.planned_id.remove(private);
    id
}

/// Records that this process has deleted an object, which the state may still list.
pub(super) fn record_deletion(script: &Script, prior: &Value) {
    if let Some(id) = attribute(prior, "id").as_str() {
        script.runner.ownership.claim(script, id, Claim::Deleted);
    }
}

/// Removes the records of an object that the tool reads, updates or deletes, and therefore has in its state.
pub(super) fn forget_records(context: &Context, script: &Script, object: &Value) {
    let ownership = &script.runner.ownership;

    // Pulumi also diffs an entry whose object it has deleted. The recorded object is then its replacement.
    let is_diff = context.call().extension::<PulumiMethod>().is_some_and(|method| *method == PulumiMethod::Diff);

    if !is_diff
        && !ownership.lacks_host()
        && ownership.records.has_ids()
        && let Some(id) = attribute(object, "id").as_str()
        && let Some(scope) = ownership.scope(context.call(), script)
    {
        ownership.records.forget(&scope, id);
    }
}

/// Records the object that a planned create replaces, and returns its ID.
pub(crate) fn plan_replacement(context: &Context, script: &Script, private: &mut PrivateData) -> Option<String> {
    let id = take_planned_id(private);
    partial_create::clear(private);

    if let Some(scope) = terraform_scope(context, script) {
        script.runner.ownership.records.replacements.add_create(scope, id.as_deref());
    }
    id
}

/// Returns `true` if a create of the script can adopt an object in this run.
pub(crate) fn may_adopt(script: &Script) -> bool {
    let ownership = &script.runner.ownership;
    script.adopts() || (!ownership.lacks_host() && ownership.records.has_earlier())
}

/// Names the object that a planned create will adopt. `replaced` is the ID of its predecessor.
pub(crate) async fn plan_create<F: Future<Output = Result<Comparison, Diagnostics>>>(
    context: &Context,
    script: &Script,
    request: Create<'_>,
    replaced: Option<String>,
    compare: impl Fn(Value) -> F,
) -> Result<Diagnostics, Diagnostics> {
    let Create { config, planned, private } = request;
    if context.call().extension::<Speculative>().is_some() {
        return Ok(Diagnostics::new());
    }

    let planned = defaults::with_planned_defaults(&planned, private);
    let inputs = [attribute(&planned, "props"), attribute(&config, "write_only_props")];
    let has_settings = !script.runner.has_unknown_settings();
    let is_known = has_settings && inputs.into_iter().all(Value::is_wholly_known);

    if !script.adopts() {
        if !is_known {
            return Ok(Diagnostics::new());
        }
        let lifecycle = script.lifecycle(context, ScriptMethod::ModifyPlan).await?;
        let subject = Subject { context, script, lifecycle, config: &config, planned: &planned, compare: &compare };
        return Ok(subject.announce().await);
    }

    // A script without a schema would have to run to report its methods.
    if !has_settings && script.declared.is_none() {
        return Ok(may_adopt_warning().into());
    }

    let lifecycle = script.lifecycle(context, ScriptMethod::Find).await?;
    if lifecycle.finds == Finds::Never {
        let is_first = script.runner.ownership.is_first_warning(script);
        return Ok(Diagnostics::from_iter(is_first.then(|| messages::cannot_find_warning(script))));
    }

    if !is_known {
        return Ok(may_adopt_warning().into());
    }

    let mut diagnostics = Diagnostics::new();
    let announcement = async {
        let found = search(context, script, &config, &planned, compare, &mut diagnostics).await?;
        announce_adoption(context, script, found, &config, lifecycle, replaced).await
    };

    let result = announcement.await;
    diagnostics.extend(result.unwrap_or_else(|errors| errors));
    if diagnostics.has_errors() { Err(diagnostics) } else { Ok(diagnostics) }
}

/// Returns the warning that names a found object, if the create will adopt it. `replaced` is its predecessor's ID.
async fn announce_adoption(
    context: &Context,
    script: &Script,
    found: Found,
    config: &Value,
    lifecycle: Lifecycle,
    replaced: Option<String>,
) -> Result<Diagnostics, Diagnostics> {
    if matches!(&found, Found::Match(found) if Some(&found.id) == replaced.as_ref()) {
        return Ok(Diagnostics::new());
    }

    let Decision::Adopt(found) = decide(context, script, found, config, lifecycle, false).await? else {
        return Ok(Diagnostics::new());
    };
    if !script.runner.ownership.announce(context.call(), script, &found.id) {
        return Err(messages::clash_error(&found.id).into());
    }
    Ok(messages::announcement(&found.id, &found.comparison, &write_only_names(config)).into())
}

/// Creates the object, unless `find` or a record shows that it exists.
pub(crate) async fn create<F: Future<Output = Result<Comparison, Diagnostics>>>(
    context: &Context,
    script: &Script,
    request: Create<'_>,
    compare: impl Fn(Value) -> F,
    restore: Restore<'_>,
) -> Created {
    let mut warnings = Diagnostics::new();

    let result = async {
        let lifecycle = script.lifecycle(context, ScriptMethod::Create).await?;
        let config = request.config.clone();
        let planned = defaults::with_planned_defaults(&request.planned, request.private);

        let subject = Subject { context, script, lifecycle, config: &config, planned: &planned, compare: &compare };
        try_create(&subject, request, restore, &mut warnings).await
    };
    let result = result.await;

    let mut created = result.unwrap_or_else(|errors| Created { outcome: Outcome::failed(errors), adopted: None });
    created.outcome.diagnostics.extend(warnings);
    created
}

async fn try_create<C: Fn(Value) -> F, F: Future<Output = Result<Comparison, Diagnostics>>>(
    subject: &Subject<'_, C>,
    request: Create<'_>,
    restore: Restore<'_>,
    warnings: &mut Diagnostics,
) -> Result<Created, Diagnostics> {
    let Subject { context, script, lifecycle, config, planned, compare } = *subject;
    let Resumption { found, recording } = subject.resume().await?;
    let is_recorded = recording.as_ref().is_some_and(|recording| recording.has_earlier());

    let decision = if let Some(found) = found {
        warnings.push(messages::resumption_warning(&found.id, &found.comparison));
        Decision::Adopt(found)
    } else {
        let searches = lifecycle.finds == Finds::Always || (lifecycle.finds == Finds::ToAdopt && script.adopts());
        let found =
            if searches { search(context, script, config, planned, compare, warnings).await? } else { Found::Nothing };
        decide(context, script, found, config, lifecycle, is_recorded).await?
    };

    let (Attempt { outcome, is_refused, is_uncertain }, adopted) = match decision {
        Decision::Create(existing) => {
            let observer = recording.clone().map(|recording| recording as Arc<dyn CreateObserver>);
            (create_new(subject, request, &existing, observer, restore).await, None)
        }
        Decision::Adopt(found) => {
            let id = found.id.clone();

            // Another create may have decided on the same object meanwhile.
            let earlier = script.runner.ownership.claim(script, &id, Claim::Taken);
            if matches!(earlier, Some(Claim::Taken | Claim::Deleted)) {
                return Err(messages::clash_error(&id).into());
            }

            let purpose = if is_recorded { Purpose::Resume } else { Purpose::Finish };
            let result = adopt(context, script, request, *found, lifecycle, purpose).await;
            let outcome = result.inspect_err(|_| recording.iter().for_each(|recording| recording.refuse_adoption()))?;
            (outcome.into(), Some(id))
        }
    };

    if let Some(recording) = recording {
        let id = outcome.state.as_ref().and_then(|object| attribute(object, "id").as_str());
        let ending = match id {
            Some(id) if context.call().cancellation().is_cancelled() => Ending::Cancelled(id),
            Some(id) => Ending::Answered(id),
            None if is_uncertain => Ending::Uncertain,
            None => Ending::Failed,
        };
        warnings.extend(recording.finish(ending).await);
    }

    // The script knows neither the owner of an existing object nor the name of its own type.
    if lifecycle.finds == Finds::ToAdopt
        && !script.adopts()
        && is_refused
        && let Ok(found) = search(context, script, config, planned, compare, &mut Diagnostics::new()).await
    {
        decide(context, script, found, config, lifecycle, is_recorded).await?;
    }
    Ok(Created { outcome, adopted })
}

/// Decides what a create does about the result of a search. Fails if it may neither create nor adopt.
async fn decide(
    context: &Context,
    script: &Script,
    found: Found,
    config: &Value,
    lifecycle: Lifecycle,
    is_recorded: bool,
) -> Result<Decision, Diagnostic> {
    let found = match found {
        Found::Nothing => return Ok(Decision::Create(Existing::Nothing)),
        Found::Different(id) => return Ok(Decision::Create(Existing::Different(id))),
        Found::Match(found) => found,
    };
    let id = &found.id;

    // Without `update`, every prop replaces the object. An adopting run still reports a lost one that differs.
    let is_different = !lifecycle.updates && !found.comparison.changed.is_empty();
    if is_different && !script.adopts() {
        return Ok(Decision::Create(Existing::Different(id.clone())));
    }

    let owner = script.runner.ownership.owner(context.call(), script, id).await;
    match owner.map_err(|reason| messages::unreadable_state_error(script, id, reason))? {
        Owner::Nobody if script.adopts() => {
            ensure_adoptable(&found, config, lifecycle).map(|()| Decision::Adopt(found))
        }
        Owner::Nobody => Err(messages::lost_error(script, id, is_recorded)),
        Owner::Predecessor => Ok(Decision::Create(Existing::Stored(id.clone()))),
        Owner::Entry(_) if is_different => Ok(Decision::Create(Existing::Stored(id.clone()))),
        Owner::Entry(address) => Err(messages::in_state_error(context.call(), script, id, &address)),
        // A parallel delete can end before or after `find`, and both orders must have the same result.
        Owner::Process(Claim::Deleted) => Ok(Decision::Create(Existing::Nothing)),
        Owner::Process(_) if is_different => Ok(Decision::Create(Existing::Different(id.clone()))),
        Owner::Process(_) => Err(messages::clash_error(id)),
    }
}

/// Without `update`, an object is only adopted if `read` confirms its props and returns its outputs.
fn ensure_adoptable(found: &Match, config: &Value, lifecycle: Lifecycle) -> Result<(), Diagnostic> {
    let changed = found.comparison.changed.iter().map(String::as_str);
    let unreadable = found.comparison.unreadable.iter().map(|prop| prop.name.as_str());
    let names = messages::quote_names(changed.chain(unreadable).chain(write_only_names(config)));

    if lifecycle.updates || names.is_empty() {
        return Ok(());
    }
    Err(messages::refusal(&found.id, &format!("the script has no \"update\", and \"read\" does not confirm {names}")))
}

/// Returns the names of the write-only props that are set.
fn write_only_names(config: &Value) -> Vec<&str> {
    let props = attribute(config, "write_only_props").as_entries().into_iter().flatten();
    props.filter(|(_, value)| !value.is_null()).map(|(name, _)| &**name).collect()
}

async fn create_new<C: Fn(Value) -> F, F: Future<Output = Result<Comparison, Diagnostics>>>(
    subject: &Subject<'_, C>,
    request: Create<'_>,
    existing: &Existing,
    observer: Option<Arc<dyn CreateObserver>>,
    restore: Restore<'_>,
) -> Attempt {
    let Subject { context, script, .. } = *subject;
    let ownership = &script.runner.ownership;
    let running = if script.adopts() { Some(ownership.begin_create().await) } else { None };

    let result = defaults::create(context, script, request, existing, observer).await;
    let mut attempt = result.unwrap_or_else(|error| Outcome::failed(error).into());

    let Some(object) = attempt.outcome.state.clone() else { return attempt };
    let Some(id) = attribute(&object, "id").as_str() else { return attempt };
    let earlier_claim = ownership.claim(script, id, Claim::Taken);
    drop(running);

    // A replacement that deletes first has no predecessor left.
    let has_predecessor = earlier_claim != Some(Claim::Deleted)
        && terraform_scope(context, script).is_some_and(|scope| ownership.records.replacements.contains(&scope, id));

    match subject.check_overwrite(&object, has_predecessor, restore).await {
        Ok(warning) => attempt.outcome.diagnostics.extend(warning),
        Err(error) => {
            attempt.outcome.state = None;
            attempt.outcome.diagnostics.push(error);
        }
    }

    if subject.lifecycle.reads && subject.lifecycle.deletes && !attempt.outcome.diagnostics.has_errors() {
        let props = attribute(subject.planned, "props").clone();
        ownership.record_finished(context.call(), script, id, object.clone().with_attribute("props", props));
    }
    attempt
}

/// Finishes the object with `update`. Returns no state after any error, because a tainted object would be replaced.
async fn adopt(
    context: &Context,
    script: &Script,
    request: Create<'_>,
    found: Match,
    lifecycle: Lifecycle,
    purpose: Purpose,
) -> Result<Outcome, Diagnostics> {
    let Create { config, planned, private } = request;
    let Match { id, object, comparison, warnings } = found;
    let version = write_only::initial_version(&config);
    let next = defaults::with_planned_defaults(&planned, private).with_attribute(WRITE_ONLY_VERSION, version);

    let Outcome { state, mut diagnostics } = if lifecycle.updates {
        let prior = object.clone().with_attribute("props", confirmed_props(&comparison));
        let request = Update { config: config.clone(), prior, planned: next, private };
        apply::call_update(context, script, request, purpose).await?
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

    let confirmed =
        props.iter().filter(|(name, _)| !comparison.unreadable.iter().any(|prop| prop.script_name == ***name));
    Value::object(confirmed.map(|(name, value)| (name.clone(), value.clone())))
}

/// Returns the error for an adopted object that a typed resource cannot store.
pub(crate) fn lost_output_error(id: &str) -> Diagnostic {
    messages::refusal(id, LOST_OUTPUT)
}

/// Returns `true` if a create has ended without an answer from its server.
pub(super) fn is_lost(error: &ScriptError) -> bool {
    match &error.kind {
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
    }
}

/// Explains a create that failed without an ID, if it may have made an object.
pub(super) fn explain_lost_create(
    script: &Script,
    lifecycle: Lifecycle,
    existing: &Existing,
    error: &ScriptError,
    diagnostic: &mut Diagnostic,
) {
    if !is_lost(error) {
        return;
    }

    let hint = match lifecycle.finds {
        Finds::Never => messages::DEFINE_FIND_HINT.to_owned(),
        _ if *existing != Existing::Nothing => messages::CHECK_SERVER_HINT.to_owned(),
        Finds::ToAdopt | Finds::Always => messages::retry_hint(script),
    };
    let detail = append_note(&diagnostic.detail, "The object may exist, although it is not in the state.");
    diagnostic.detail = format!("{detail}\n\n{}", HintLine(hint));
}
