//! The operations of each kind of component, for generic and typed components alike.
//!
//! Each operation takes a [`Script`] and values in the format of [`object`]. This module has those of a resource,
//! except for a create, which starts in [`recovery`].

pub(crate) mod action;
mod apply;
pub(crate) mod data_source;
mod defaults;
pub(crate) mod ephemeral;
mod extra_fields;
pub(crate) mod function;
pub(crate) mod list;
pub(crate) mod object;
pub(crate) mod outside_changes;
mod partial_create;
pub(crate) mod plan;
pub(crate) mod private_data;
mod read;
pub(crate) mod recovery;
pub(crate) mod takeover;
mod unknown_settings;
pub(crate) mod write_only;
pub(crate) mod write_only_plan;

use denobridge_core::cty::Value;
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_framework::erased::{Delete, Read, Update};
use denobridge_framework::{Context, Outcome, PrivateData};
use denobridge_hosts::tool::Tool;

use self::recovery::Comparison;
use crate::client::diagnostics::append_note;
use crate::client::{Script, ScriptMethod, attribute};

pub(crate) use defaults::{needs_update, planned_defaults};
pub(crate) use extra_fields::ExtraFields;
pub(crate) use partial_create::{is_missed, is_unseen};
pub(crate) use plan::PlanResponse;
pub(crate) use private_data::PRIVATE;
pub(crate) use write_only::copy_hashes;

/// Reads an object at the host's request.
pub(crate) async fn refresh(context: &Context, script: &Script, request: Read<'_>) -> Outcome {
    // Terraform refreshes nothing during an apply, so a host that keeps its provider has started another run.
    let ownership = &script.runner.ownership;
    if ownership.tool() != Tool::Pulumi {
        ownership.forget_finished();
    }

    let Read { state, private } = request;
    let mut outcome = read(context, script, Read { state: state.clone(), private }).await;

    let is_missing = outcome.state.is_none() && !outcome.diagnostics.has_errors();
    if is_missing && partial_create::is_unseen(private) && !ownership.lacks_host() {
        recovery::record_existence(context, script, &state, true);
        outcome.diagnostics.push(partial_create::mark_missed(private, &state).unwrap_or_else(|error| error));
        outcome.state = Some(state);
    }
    outcome
}

/// Reads the outputs that a delete lacks. Returns `None` if that fails, which must not block the delete.
pub(crate) async fn read_before_delete(
    context: &Context,
    script: &Script,
    object: &Value,
    private: &PrivateData,
) -> Option<Value> {
    let request = Read { state: object.clone(), private: &mut private.clone() };
    defaults::read(context, script, request).await.ok()?.state
}

pub(crate) async fn read(context: &Context, script: &Script, request: Read<'_>) -> Outcome {
    recovery::forget_records(context, script, &request.state);

    let error_context = ErrorContext::from_state(&request.state);
    let prior = request.state.clone();

    let outcome = defaults::read(context, script, request).await.unwrap_or_else(Outcome::failed);
    if !outcome.diagnostics.has_errors() {
        recovery::record_existence(context, script, &prior, outcome.state.is_some());
    }
    error_context.annotate_outcome(outcome)
}

/// Applies an update. Skips the script if it would see no change, unless `script_changed` is set.
pub(crate) async fn update(context: &Context, script: &Script, request: Update<'_>, script_changed: bool) -> Outcome {
    recovery::forget_records(context, script, &request.prior);

    let error_context = ErrorContext::from_state(&request.prior);
    let outcome = defaults::update(context, script, request, script_changed).await.unwrap_or_else(Outcome::failed);
    error_context.annotate_outcome(outcome)
}

/// Deletes an object, unless a create of this run has returned it. `compare` receives the object that `read` returns,
/// and a created one.
pub(crate) async fn delete<F: Future<Output = Result<Comparison, Diagnostics>>>(
    context: &Context,
    script: &Script,
    request: Delete<'_>,
    compare: impl Fn(Value, Value) -> F,
) -> Diagnostics {
    let prior = request.prior.clone();
    let error_context = ErrorContext::from_state(&prior);

    let stored = defaults::with_stored_defaults(&prior, request.private);
    match recovery::check_delete(context, script, &stored, compare).await {
        Ok(None) => recovery::forget_records(context, script, &prior),
        Ok(Some(warning)) => return warning.into(),
        Err(errors) => return errors,
    }

    let diagnostics = defaults::delete(context, script, request).await.unwrap_or_else(Into::into);
    if !diagnostics.has_errors() {
        recovery::record_deletion(script, &prior);
        recovery::record_existence(context, script, &prior, false);
    }
    error_context.annotate_diagnostics(diagnostics)
}

/// Marks the object as imported but not yet read.
pub(crate) fn mark_imported(private: &mut PrivateData) -> Result<(), Diagnostic> {
    PRIVATE.imported.set(private, &true).map_err(|error| ScriptMethod::Read.error(error.to_string()))
}

/// Returns `true` if the object was imported and has not been read yet.
pub(crate) fn is_imported(private: &PrivateData) -> bool {
    PRIVATE.imported.exists(private)
}

/// Returns `true` if the object's creation failed, so that its outputs may be incomplete.
pub(crate) fn is_partially_created(private: &PrivateData) -> bool {
    partial_create::is_marked(private)
}

/// Adds an object's ID to its errors. Terraform only identifies resources that are still in the configuration, so
/// destroying three objects could otherwise print three identical errors.
struct ErrorContext(Option<String>);

impl ErrorContext {
    fn from_state(state: &Value) -> Self {
        Self(attribute(state, "id").as_str().map(|id| format!("{id:?}")))
    }

    fn annotate_outcome(&self, outcome: Outcome) -> Outcome {
        Outcome { diagnostics: self.annotate_diagnostics(outcome.diagnostics), ..outcome }
    }

    fn annotate_diagnostics(&self, diagnostics: Diagnostics) -> Diagnostics {
        let Some(id) = &self.0 else { return diagnostics };

        diagnostics
            .into_iter()
            .map(|mut diagnostic| {
                let mentions_id = diagnostic.summary.contains(id) || diagnostic.detail.contains(id);
                if diagnostic.severity == Severity::Error && !mentions_id {
                    diagnostic.detail = append_note(&diagnostic.detail, &format!("Object ID: {id}"));
                }
                diagnostic
            })
            .collect()
    }
}
