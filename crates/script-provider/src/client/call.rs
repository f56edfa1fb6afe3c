//! Sends one request to a script, and converts the response.

use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::HintLine;
use denobridge_core::url::redact_urls;
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_deno::call_record::CallRecord;
use denobridge_deno::object_id::ReportedId;
use denobridge_deno::{CallOptions, ProgressSink, ScriptError};
use denobridge_framework::Context;
use serde_json::{Value as Json, json};

use super::denied_commands::{DeniedCommand, lacks_network};
use super::diagnostics::{DiagnosticConverter, ScriptMethod, append_note};
use super::protocol::Request;
use super::response::{DiagnosticCode, InvalidResponse, Response};
use super::{Scope, Script};

/// One call of a script.
pub(crate) struct ScriptCall<'c> {
    pub method: ScriptMethod,
    context: &'c Context,
    script: &'c Script,
    params: Json,
    scope: Scope,
    progress: Option<ProgressSink>,
    record: CallRecord,
}

impl<'c> ScriptCall<'c> {
    pub(super) fn new<R: Request>(context: &'c Context, script: &'c Script, request: &R, scope: Scope) -> Self {
        let params = json!(request);
        Self { method: R::METHOD, context, script, params, scope, progress: None, record: CallRecord::default() }
    }

    /// Sends progress to `progress` instead of the operation's progress sink.
    pub(crate) fn with_progress(mut self, progress: ProgressSink) -> Self {
        self.progress = Some(progress);
        self
    }

    /// Stores an ID that the script reports during the call in `reported_id`.
    pub(crate) fn with_reported_id(mut self, reported_id: &ReportedId) -> Self {
        self.record.reported_id = Some(reported_id.clone());
        self.record.grace_with_id = self.script.runner.interrupt_grace.with_id;
        self
    }

    /// Redacts the call's secrets in a text that the script returned.
    pub(crate) fn redact(&self, text: &str) -> String {
        self.scope.secrets.mask(text).into_owned()
    }

    /// Sends the request and returns the raw response.
    pub(crate) async fn send(&self) -> Result<Json, ScriptError> {
        let options = CallOptions {
            secrets: self.scope.secrets.clone(),
            progress: self.progress.clone(),
            left_out: self.scope.omitted.clone(),
            ..CallOptions::default()
        };

        let runner = &self.script.runner;
        runner.call(self.context, self.script, self.method.name(), &self.params, options, &self.record).await
    }

    /// Sends the request and parses the response.
    pub(crate) async fn request(&self) -> Result<(Response, Diagnostics), Diagnostic> {
        let json = self.send().await.map_err(|error| self.error_diagnostic(&error))?;
        self.parse_response(json, &[])
    }

    /// Parses a response. `unknown` lists the paths of unknown values in the request.
    pub(crate) fn parse_response(
        &self,
        json: Json,
        unknown: &[Vec<Json>],
    ) -> Result<(Response, Diagnostics), Diagnostic> {
        let mut response = Response::parse(json).map_err(|error| self.invalid_response(&error))?;
        if let Some((plain_field, sensitive_field)) = self.method.result_fields() {
            response.normalize_legacy_fields(plain_field, sensitive_field);
        }

        let mut diagnostics: Vec<_> = self.diagnostics(&response, unknown).into_iter().collect();
        if let Some(error) = diagnostics.iter_mut().rfind(|diagnostic| diagnostic.severity == Severity::Error) {
            self.add_stderr_excerpt(error);
        }

        // A write that has returned despite the denial of a parallel call has used the right account, and may have
        // outputs that no read returns.
        let has_failed = diagnostics.iter().any(|diagnostic| diagnostic.severity == Severity::Error);
        let has_written = matches!(self.method, ScriptMethod::Create | ScriptMethod::Update) && !has_failed;
        let denials =
            self.parse_denials(if has_written { self.record.denied_commands() } else { self.record.process_denials() });

        if !denials.is_empty() && response.has_diagnostic(DiagnosticCode::CommandDenied) {
            diagnostics.clear();
        }
        diagnostics.extend(denials.iter().map(DeniedCommand::error));
        Ok((response, diagnostics.into_iter().collect()))
    }

    fn parse_denials(&self, messages: Vec<String>) -> Vec<DeniedCommand<'_>> {
        let parse = |message: String| DeniedCommand::new(self.script, self.method, self.redact(&message));
        messages.into_iter().filter_map(parse).collect()
    }

    /// Returns `true` if the process lost its network access before the call ended, unless that denial is the `error`.
    pub(crate) fn was_disconnected(&self, error: Option<&ScriptError>) -> bool {
        let is_error = |denied: &DeniedCommand<'_>| error.is_some_and(|error| denied.is_reported_by(error));
        !self.parse_denials(self.record.process_denials()).iter().all(is_error)
    }

    /// Adds the call's recent stderr output to an error, because a failed command explains itself there.
    fn add_stderr_excerpt(&self, error: &mut Diagnostic) {
        if let Some(excerpt) = self.record.stderr_excerpt() {
            error.detail = append_note(&error.detail, &redact_urls(&excerpt));
        }
    }

    /// Returns the diagnostics of a response or of a listed object.
    pub(crate) fn diagnostics(&self, response: &Response, unknown: &[Vec<Json>]) -> Diagnostics {
        let converter = DiagnosticConverter {
            call: self.context.call(),
            script: &self.script.spec.script,
            object: &self.scope.object,
            secrets: &self.scope.secrets,
            unknown,
            whole_paths: self.script.runner.owner.is_some(),
        };

        // A malformed diagnostic must not discard the response, which may contain an object's ID.
        let (mut reported, errors) = response.diagnostics();
        for diagnostic in reported.iter_mut().filter(|it| it.code == Some(DiagnosticCode::UnrecordedValue)) {
            let hint = self.script.no_secrets_hint(&self.scope.object);
            diagnostic.detail = format!("{}\n{}", diagnostic.detail, HintLine(hint));
        }

        let mut diagnostics = converter.convert_all(reported);
        for error in &errors {
            diagnostics.push(self.invalid_response(error));
        }
        diagnostics
    }

    /// Adds the response's results to `object`.
    pub(crate) fn merge_results(&self, response: &Response, object: Value) -> Result<Value, Diagnostic> {
        let null = Value::null(Type::Dynamic);
        let read_field = |field| response.get_value(field, &null).map_err(|error| self.invalid_response(&error));

        let result = read_field("result")?;
        let sensitive = read_field("sensitiveResult")?;
        Ok(object.with_attribute("result", result).with_attribute("sensitive_result", sensitive))
    }

    /// Reports an error for `done: false`. An omitted `done` counts as success.
    pub(crate) fn check_done(&self, response: &Response, diagnostics: &mut Diagnostics) -> Result<(), Diagnostic> {
        let done = response.get_bool("done").map_err(|error| self.invalid_response(&error))?;
        if done == Some(false) && !diagnostics.has_errors() {
            diagnostics.push(self.contract_violation("did not complete the operation: it returned `done: false`."));
        }
        Ok(())
    }

    /// Returns the diagnostic for a failed call.
    pub(crate) fn error_diagnostic(&self, error: &ScriptError) -> Diagnostic {
        let mut denials = self.parse_denials(self.record.process_denials());
        denials.retain(|denied| !denied.is_reported_by(error));

        // A grant for the network would not help.
        let mut diagnostic = if lacks_network(error) && !denials.is_empty() {
            denials.remove(0).error()
        } else {
            self.script.error_diagnostic(self.method, error)
        };
        self.add_stderr_excerpt(&mut diagnostic);

        // A denied command may be the real cause, as in "Could not load credentials from any providers".
        for denied in denials {
            diagnostic.detail = format!("{}\n\n{}", diagnostic.detail, denied.describe());
        }
        diagnostic
    }

    pub(crate) fn invalid_response(&self, error: &InvalidResponse) -> Diagnostic {
        self.method.invalid_response(&redact_urls(&self.script.spec.script), error)
    }

    /// Builds the diagnostic for a contract violation, in the format `Script <path> <problem>`.
    pub(crate) fn contract_violation(&self, problem: impl std::fmt::Display) -> Diagnostic {
        self.script.contract_violation(self.method, problem)
    }
}
