//! Calls a script on behalf of a component and converts the response.

use std::sync::{Arc, LazyLock};

use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::mask::Secrets;
use denobridge_core::url::redact_urls;
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_framework::Context;
use serde_json::{Value as Json, json};

use super::diagnostics::{DiagnosticConverter, ScriptMethod, append_note};
use super::response::{InvalidResponse, Response};
use super::runtime::{ScriptRunner, parse_permissions};
use super::values;
use crate::generic::remote_options;
use denobridge_deno::call_record::CallRecord;
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_deno::object_id::ReportedId;
use denobridge_deno::{CallOptions, ProgressSink, ScriptError, ScriptErrorKind, ScriptSpec, Transport};

/// The attributes that control how a script runs. Changing one calls the script, like a change of props.
pub(crate) const SCRIPT_ATTRIBUTES: [&str; 4] = ["path", "config_file", "permissions", "transport"];

/// Validates a configuration without calling the script.
pub(crate) fn validate(context: &Context, config: &Value) -> Diagnostics {
    let attribute_error = |name: &str, kind| {
        let error = ScriptError { script: String::new(), method: None, kind };
        let detail = Hinted::new(error.detail()).or_optional_hint(error.advice()).spaced();
        Diagnostic::error(error.summary(), detail).at(Path::root().attribute(name))
    };

    let mut diagnostics = Diagnostics::new();
    if attribute(config, "path").as_str() == Some("") {
        diagnostics.push(attribute_error("path", ScriptErrorKind::NoPath));
    }
    if let Err(error) = Transport::parse(attribute(config, "transport").as_str()) {
        diagnostics.push(attribute_error("transport", ScriptErrorKind::UnknownTransport(error)));
    }

    if let Err(error) = validate_permissions(config) {
        diagnostics.push(error);
    }
    if let Some(warning) = unrestricted_permissions_warning(config) {
        diagnostics.push(warning);
    }

    diagnostics.extend(remote_options::warnings(context, config));
    diagnostics
}

/// Validates the `permissions` of a configuration or an import.
pub(crate) fn validate_permissions(object: &Value) -> Result<(), Diagnostic> {
    Ok(parse_permissions(object).validate(".".as_ref())?)
}

fn unrestricted_permissions_warning(config: &Value) -> Option<Diagnostic> {
    let permissions = parse_permissions(config);
    let entry = permissions.amounts_to_all()?;

    let detail = if entry == "all" {
        let hint = "list the permissions that the script needs, or set `all = true` to grant full access";
        Hinted::new("The entry \"all\" grants every permission.").or_hint(hint).spaced()
    } else {
        let message =
            format!("The unrestricted {entry:?} permission allows the script to bypass all other restrictions.");
        let hint = format!("restrict it with \"{entry}=…\", or set `all = true` to grant full access");
        Hinted::new(message).or_hint(hint).spaced()
    };

    let path = Path::root().attribute("permissions").attribute("allow");
    Some(Diagnostic::warning("Permission grants full access", detail).at(path))
}

/// One call of a script.
pub(crate) struct ScriptCall<'c> {
    context: &'c Context,
    /// The script runner of the configured provider.
    pub scripts: Arc<ScriptRunner>,
    pub spec: ScriptSpec,
    pub operation: ScriptMethod,
    /// The component's attributes, for resolving paths in diagnostics.
    object: Value,
    secrets: Secrets,
    progress: Option<ProgressSink>,
    record: CallRecord,
    /// The names of the request params, such as `props`, for which the user configured no value.
    omitted: Vec<&'static str>,
}

impl<'c> ScriptCall<'c> {
    /// Prepares a call to the script that `object` identifies. Secrets in `object` and `others` are redacted.
    pub(crate) fn new(
        context: &'c Context,
        operation: ScriptMethod,
        object: &Value,
        others: &[&Value],
    ) -> Result<Self, Diagnostic> {
        let scripts = script_runner(context, operation)?;
        let owner = scripts.owner.clone();
        Self::with_scripts(context, scripts, operation, object, others).map_err(|error| {
            let hint = owner.and_then(|owner| owner.hint(&error));
            operation.error_diagnostic(&error, hint)
        })
    }

    /// Like [`Self::new`], but without a configured provider.
    pub(crate) fn with_scripts(
        context: &'c Context,
        scripts: Arc<ScriptRunner>,
        operation: ScriptMethod,
        object: &Value,
        others: &[&Value],
    ) -> Result<Self, ScriptError> {
        let spec = scripts.script_spec(object)?;

        // Collect the secrets to redact from the script's logs and errors.
        let mut secrets = Secrets::default();
        for value in others.iter().copied().chain([object]) {
            secrets.add_all(attribute(value, "sensitive_state"));
            secrets.add_all(attribute(value, "write_only_props"));
            secrets.add_marked(value);
        }

        // JSON-RPC scripts receive omitted props as `{}`, but HTTP scripts expect null, so tell the transport.
        let omitted = if attribute(object, "props").is_null() { vec!["props", "nextProps"] } else { Vec::new() };
        Ok(Self {
            context,
            scripts,
            spec,
            operation,
            object: object.clone(),
            secrets,
            progress: None,
            record: CallRecord::default(),
            omitted,
        })
    }

    /// Marks `currentProps` as omitted if the prior object has no props.
    pub(crate) fn with_prior(mut self, prior: &Value) -> Self {
        if attribute(prior, "props").is_null() {
            self.omitted.push("currentProps");
        }
        self
    }

    /// Sends progress to `progress` instead of the operation's progress sink.
    pub(crate) fn with_progress(mut self, progress: ProgressSink) -> Self {
        self.progress = Some(progress);
        self
    }

    /// Stores an ID that the script reports during the call in `reported_id`.
    pub(crate) fn with_reported_id(mut self, reported_id: &ReportedId) -> Self {
        self.record.reported_id = Some(reported_id.clone());
        self.record.grace_with_id = self.scripts.interrupt_grace.with_id;
        self.record.deadline = self.context.call().deadline();
        self
    }

    /// Returns `true` if the script depends on provider settings that are unknown until apply.
    pub(crate) async fn depends_on_unknown_settings(&self) -> bool {
        self.scripts.depends_on_unknown_settings(self.context, &self.spec).await
    }

    /// Returns the methods and options of the resource script.
    pub(crate) async fn lifecycle(&self) -> Result<Lifecycle, Diagnostic> {
        self.scripts.lifecycle(self.context, &self.spec).await.map_err(|error| self.error_diagnostic(&error))
    }

    /// Adds secrets to redact from logs and messages.
    pub(crate) fn with_secrets(mut self, secrets: &Secrets) -> Self {
        self.secrets.extend(secrets);
        self
    }

    /// Redacts the call's secrets in a text that the script returned.
    pub(crate) fn redact(&self, text: &str) -> String {
        self.secrets.mask(text).into_owned()
    }

    /// Sends the request and returns the raw response.
    pub(crate) async fn send(&self, params: &Json) -> Result<Json, ScriptError> {
        let options = CallOptions {
            secrets: self.secrets.clone(),
            progress: self.progress.clone(),
            left_out: self.omitted.clone(),
            ..CallOptions::default()
        };
        self.scripts.call(self.context, &self.spec, self.operation.name(), params, options, &self.record).await
    }

    /// Sends the request and parses the response.
    pub(crate) async fn request(&self, params: &Json) -> Result<(Response, Diagnostics), Diagnostic> {
        let json = self.send(params).await.map_err(|error| self.error_diagnostic(&error))?;
        self.parse_response(json, &[])
    }

    /// Parses a response. `unknown` lists the paths of unknown values in the request.
    pub(crate) fn parse_response(
        &self,
        json: Json,
        unknown: &[Vec<Json>],
    ) -> Result<(Response, Diagnostics), Diagnostic> {
        let mut response = Response::parse(json).map_err(|error| self.invalid_response(&error))?;
        if let Some((plain_field, sensitive_field)) = self.operation.result_fields() {
            response.normalize_legacy_fields(plain_field, sensitive_field);
        }

        let mut diagnostics: Vec<_> = self.diagnostics(&response, unknown).into_iter().collect();
        if let Some(error) = diagnostics.iter_mut().rfind(|diagnostic| diagnostic.severity == Severity::Error) {
            self.add_stderr_excerpt(error);
        }
        Ok((response, diagnostics.into_iter().collect()))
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
            script: &self.spec.script,
            object: &self.object,
            secrets: &self.secrets,
            unknown,
            whole_paths: self.scripts.owner.is_some(),
        };

        // A malformed diagnostic must not discard the response, which may contain an object's ID.
        let (reported, errors) = response.diagnostics();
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
        let permissions = &self.spec.permissions;
        let detail = error.detail();

        // Deno rejects an unknown permission kind with a usage error such as `unexpected argument '--allow-foo'`. The
        // user never wrote that flag, so report the entry in `permissions` that produced it.
        for (list, entries) in [("allow", &permissions.allow), ("deny", &permissions.deny)] {
            let mut kinds = entries.iter().filter_map(|entry| entry.split('=').next());
            let is_rejected = |kind: &&str| {
                ['=', '\''].iter().any(|end| detail.contains(&format!("unexpected argument '--{list}-{kind}{end}")))
            };

            if let Some(kind) = kinds.find(is_rejected)
                && let Err(problem) = super::permission::check_permission(kind)
            {
                let detail = format!("Invalid entry in `permissions.{list}`: {problem}");
                return Diagnostic::error("Unknown permission", detail).at(Path::root().attribute("permissions"));
            }
        }

        let owner = self.scripts.owner.as_ref();
        let hint = match error.deny_list_advice(permissions) {
            Some(advice) => owner.and_then(|owner| owner.deny_list_hint(error)).or(Some(HintLine(advice).to_string())),
            None => owner.and_then(|owner| owner.hint(error)),
        };

        let mut diagnostic = self.operation.error_diagnostic(error, hint);
        self.add_stderr_excerpt(&mut diagnostic);
        diagnostic
    }

    pub(crate) fn invalid_response(&self, error: &InvalidResponse) -> Diagnostic {
        self.operation.invalid_response(&redact_urls(&self.spec.script), error)
    }

    /// Builds the diagnostic for a contract violation, in the format `Script <path> <problem>`.
    pub(crate) fn contract_violation(&self, problem: impl std::fmt::Display) -> Diagnostic {
        self.operation.error(format!("Script {} {problem}", redact_urls(&self.spec.script)))
    }
}

/// Returns the script runner, or an error if the provider has not been configured.
pub(crate) fn script_runner(context: &Context, operation: ScriptMethod) -> Result<Arc<ScriptRunner>, Diagnostic> {
    context.provider_data().ok_or_else(|| operation.error("The provider has not been configured yet."))
}

/// Returns an attribute of an object, or null if it is missing.
pub(crate) fn attribute<'v>(object: &'v Value, name: &str) -> &'v Value {
    static NULL: LazyLock<Value> = LazyLock::new(|| Value::null(Type::Dynamic));
    object.attribute(name).unwrap_or(&NULL)
}

/// Returns the props to send to the script, or an empty object if none are configured.
///
/// JSON-RPC scripts always expect an object. HTTP scripts expect null instead, so `ScriptCall` also tells the transport
/// which params were omitted.
pub(crate) fn props_json(object: &Value) -> Json {
    match attribute(object, "props") {
        props if props.is_null() => json!({}),
        props => values::to_json(props),
    }
}
