//! The context of one engine request: its target, timeouts, cancellation and error reporting.
//!
//! [`EngineRequest`] also makes the provider calls that several RPC handlers share: validate, upgrade, plan, apply,
//! read and destroy. The rules around those calls, such as [`recovery`] and [`takeover`], are functions.

pub(crate) mod apply;
mod destroy;
pub(crate) mod former_type;
mod identity;
pub(crate) mod identity_id;
mod invalid_utf8;
mod kept_changes;
mod plan;
mod prior_state;
mod provider_call;
mod read;
pub(crate) mod recovery;
pub(crate) mod resend;
pub(crate) mod rounded_numbers;
pub(crate) mod takeover;
mod timeouts;
mod upgrade_input;
pub(crate) mod validate;

use std::collections::HashSet;
use std::fmt::Display;
use std::sync::Arc;
use std::time::{Duration, Instant};

use denobridge_core::call::{PulumiMethod, PulumiStep, Speculative};
use denobridge_core::cty::{Type, Value};
use denobridge_core::deadline::Deadline;
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::rules::Violation;
use denobridge_core::provider::ClientCapabilities;
use denobridge_core::schema::Schema;
use denobridge_core::{Call, Diagnostics, DynamicValue, Severity};
use denobridge_hosts::pulumi_preview::{DiffInputs, RequestedReplacement};
use denobridge_hosts::stored_objects::ProviderId;
use denobridge_sdk_gen::{ComponentKind, ComponentNames, ObjectNames};
use tokio_util::sync::CancellationToken;

use self::invalid_utf8::warn_about_invalid_utf8;
use self::timeouts::CustomTimeout;
use crate::conventions::Conventions;
use crate::deployment::{Deployment, ResourceProgress};
use crate::engine::EngineLog;
use crate::errors::{RequestError, format_diagnostic, format_errors, format_violation, join_messages};
use crate::name_translator::NameTranslator;
use crate::options::ReplacementOrder;
use crate::package::LoadedPackage;
use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::LogSeverity;
use crate::resource::Subject;
use crate::secrets::ResourceSecrets;

/// The client capabilities sent with every request.
pub(crate) const CAPABILITIES: ClientCapabilities = ClientCapabilities {
    deferral_allowed: false,
    write_only_attributes_allowed: true,
    store_planned_private: false,
    computed_blocks_allowed: true,
};

/// The type prefixes of providers whose resources have no remote object.
const STATE_ONLY_PREFIXES: [&str; 4] = ["null_", "random_", "time_", "tls_"];

/// The maximum time that a request waits for its log messages to be delivered.
const LOG_FLUSH_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeouts {
    /// The `customTimeouts` value, or `None` for no timeout.
    pub(crate) timeout: Option<Duration>,
    /// The grace period after cancellation.
    pub(crate) grace: Duration,
}

/// The timeouts, cancellation tokens and log of an operation.
#[derive(Clone)]
pub(crate) struct OperationContext {
    pub(crate) engine: EngineLog,
    pub(crate) deployment: Arc<Deployment>,
    /// Cancelled by Ctrl-C, and when the engine abandons this request.
    pub(crate) cancellation: CancellationToken,
    /// Cancelled by Ctrl-C only.
    pub(crate) interrupt: CancellationToken,
    pub(crate) limits: Timeouts,
}

/// One engine request for a resource, a function or the provider itself.
#[derive(Clone)]
pub(crate) struct EngineRequest {
    pub(crate) deployment: Arc<Deployment>,
    pub(crate) package: Arc<LoadedPackage>,
    pub(crate) subject: Subject,
    /// The ID that the engine has stored for the resource. Empty if the request has none.
    pub(crate) stored_id: String,
    /// Terraform's name of the component; empty for the provider itself.
    pub(crate) type_name: Arc<str>,
    /// The target component, or `None` for the provider itself.
    component: Option<Arc<ComponentNames>>,
    /// The operation name in messages and in `customTimeouts`, such as `create` or `read`.
    verb: &'static str,
    pub(crate) engine: EngineLog,
    pub(crate) call: Call,
    pub(crate) limits: Timeouts,
    pub(crate) cancellation: CancellationToken,
    pub(crate) deadline: Deadline,
    /// Whether errors omit the Pulumi context and keep Terraform's attribute names.
    has_plain_messages: bool,
}

/// Returns the method's name in messages.
fn method_verb(method: PulumiMethod) -> &'static str {
    match method {
        PulumiMethod::CheckConfig => "configuration check",
        PulumiMethod::Configure => "configure",
        PulumiMethod::Check => "check",
        PulumiMethod::Diff => "diff",
        PulumiMethod::Create => "create",
        PulumiMethod::Read => "read",
        PulumiMethod::Update => "update",
        PulumiMethod::Delete => "delete",
        _ => "call",
    }
}

impl EngineRequest {
    /// Creates a request for a resource or an action.
    pub(crate) fn for_resource(
        method: PulumiMethod,
        package: Arc<LoadedPackage>,
        subject: Subject,
        context: OperationContext,
    ) -> Result<Self, RequestError> {
        match package.component(&subject.token)?.filter(|component| component.kind.is_resource()) {
            Some(component) => Ok(Self::new(method, package, subject, Some(component), context)),
            None => Err(unknown_resource_error(&package, &subject.token)),
        }
    }

    pub(crate) fn for_function(
        package: Arc<LoadedPackage>,
        token: String,
        context: OperationContext,
    ) -> Result<Self, RequestError> {
        match package.component(&token)?.filter(|component| !component.kind.is_resource()) {
            Some(component) => {
                let subject = Subject { token, ..Subject::default() };
                Ok(Self::new(PulumiMethod::Invoke, package, subject, Some(component), context))
            }
            None => Err(RequestError::InvalidRequest(Hinted::new(unknown_token_message(&package, "function", &token)))),
        }
    }

    /// Creates a request that lists a Terraform type. Returns `None` if the package cannot list the type.
    pub(crate) fn for_list(
        package: Arc<LoadedPackage>,
        type_name: &str,
        context: OperationContext,
    ) -> Result<Option<Self>, RequestError> {
        let Some(token) = package.served.package.names.token(ComponentKind::ListResource, type_name) else {
            return Ok(None);
        };

        let token = token.to_string();
        Self::for_function(package, token, context).map(Some)
    }

    /// Creates a request for the provider itself.
    pub(crate) fn for_provider(
        method: PulumiMethod,
        package: Arc<LoadedPackage>,
        subject: Subject,
        context: OperationContext,
    ) -> Self {
        Self::new(method, package, subject, None, context)
    }

    fn new(
        method: PulumiMethod,
        package: Arc<LoadedPackage>,
        subject: Subject,
        component: Option<Arc<ComponentNames>>,
        context: OperationContext,
    ) -> Self {
        let verb = method_verb(method);
        let type_name = component.as_ref().map(|names| Arc::clone(&names.type_name)).unwrap_or_default();
        let OperationContext { engine, deployment, cancellation, interrupt, limits } = context;
        deployment.join(&engine, &subject.urn);

        let engine = engine.for_operation();
        let log = engine.about(&subject.urn);
        let deadline = limits.timeout.and_then(|timeout| Instant::now().checked_add(timeout));

        // Only Ctrl-C cancels a call to a bridged provider, because cancelling sends Stop, which aborts every call in
        // the provider's process.
        let call = match package.served.conventions {
            Conventions::GoBridge => Call::new().with_cancellation(interrupt),
            Conventions::Own => Call::new().with_cancellation(cancellation.clone()).with_deadline(deadline),
        };
        let deadline = call.pausable_deadline().with_end(deadline);

        let provider_id = ProviderId(deployment.provider_progress().record.id.clone());
        let call = call
            .with_extension(Arc::new(provider_id))
            .with_subject(subject.urn.as_str())
            .with_extension(Arc::new(method))
            .with_extension(Arc::new(PulumiStep { verb }))
            .with_progress(Arc::clone(&log) as _)
            .with_log(log);

        Self {
            deployment,
            package,
            subject,
            stored_id: String::new(),
            type_name,
            component,
            verb,
            engine,
            call,
            limits,
            cancellation,
            deadline,
            has_plain_messages: false,
        }
    }

    /// Sets the ID that the engine has stored for the resource.
    pub(crate) fn with_stored_id(self, stored_id: String) -> Self {
        Self { stored_id, ..self }
    }

    /// Creates a later request for the same resource, which outlives this request and has no timeout.
    pub(crate) fn follow_up(&self, method: PulumiMethod) -> Self {
        let context = OperationContext {
            engine: self.engine.clone(),
            deployment: Arc::clone(&self.deployment),
            cancellation: self.cancellation.clone(),
            interrupt: self.call.cancellation().clone(),
            limits: Timeouts { timeout: None, ..self.limits },
        };
        Self::new(method, Arc::clone(&self.package), self.subject.clone(), self.component.clone(), context)
    }

    /// Returns a copy of this request for calls whose results are never applied. The copy logs no warnings.
    pub(crate) fn speculative(&self) -> Self {
        let call = self.call.clone().with_preview(true).with_extension(Arc::new(Speculative));
        Self { call, ..self.clone() }
    }

    /// Returns a copy of this Diff request that declares the kind of its inputs to the provider's layers.
    pub(crate) fn with_diff_inputs(&self, inputs: DiffInputs) -> Self {
        let call = self.call.clone().with_extension(Arc::new(inputs));
        Self { call, ..self.clone() }
    }

    /// Returns a copy of this request that tells the provider's layers if `--replace` names the resource.
    pub(crate) fn with_requested_replacement(&self) -> Self {
        let mut request = self.clone();
        if self.deployment.command.replaces(&self.subject.urn) {
            request.call = request.call.with_extension(Arc::new(RequestedReplacement));
        }
        request
    }

    /// Omits the Pulumi context from error messages, for callers that add their own.
    pub(crate) fn with_plain_messages(self) -> Self {
        Self { has_plain_messages: true, ..self }
    }

    /// Returns `true` if the provider is a third-party Terraform provider.
    pub(crate) fn is_bridged(&self) -> bool {
        self.conventions() == Conventions::GoBridge
    }

    /// Returns `true` if the provider is neither bridged nor written in Rust.
    pub(crate) fn is_script(&self) -> bool {
        !self.is_bridged() && !self.package.options.rereads_failed_updates
    }

    /// Returns `true` if the resource exists only in the state, so that it cannot conflict with another or be lost.
    pub(crate) fn is_state_only(&self) -> bool {
        self.is_bridged() && STATE_ONLY_PREFIXES.iter().any(|prefix| self.type_name.starts_with(prefix))
    }

    /// Returns `true` if deleting the resource removes an object from a server, which may take dependents with it.
    pub(crate) fn deletes_remote_object(&self) -> bool {
        !self.is_state_only() && !self.package.served.package.names.is_never_deleted(&self.type_name)
    }

    pub(crate) fn replacement_order(&self) -> ReplacementOrder {
        let default = if self.is_bridged() { ReplacementOrder::CreateFirst } else { ReplacementOrder::Terraform };
        self.package.options.replacement_order.unwrap_or(default)
    }

    pub(crate) fn follows_go_bridge(&self) -> bool {
        self.replacement_order() == ReplacementOrder::GoBridge
    }

    /// Returns a copy of the resource's progress in the current deployment.
    pub(crate) fn progress(&self) -> ResourceProgress {
        self.with_progress(|progress| progress.clone())
    }

    pub(crate) fn with_progress<T>(&self, access: impl FnOnce(&mut ResourceProgress) -> T) -> T {
        self.deployment.with_progress(&self.subject.urn, access)
    }

    /// Sets whether the request is a preview.
    pub(crate) fn with_preview(mut self, preview: bool) -> Self {
        self.call = self.call.with_preview(preview);
        self
    }

    pub(crate) fn is_preview(&self) -> bool {
        self.call.preview()
    }

    /// Returns the package's conventions.
    pub(crate) fn conventions(&self) -> Conventions {
        self.package.served.conventions
    }

    /// Returns the operation name in messages.
    fn verb(&self) -> &'static str {
        self.verb
    }

    /// Returns the `customTimeouts` value for the operation.
    fn custom_timeout(&self) -> CustomTimeout {
        CustomTimeout { verb: self.verb, limit: self.limits.timeout }
    }

    pub(crate) fn secrets(&self) -> ResourceSecrets<'_> {
        ResourceSecrets {
            fields: self.fields(),
            block: self.schema().ok().map(|schema| &schema.block),
            settings: &self.package.secret_settings,
            log: &self.engine,
        }
    }

    pub(crate) fn component(&self) -> Option<&Arc<ComponentNames>> {
        self.component.as_ref()
    }

    /// Returns the component kind, or `None` for the provider itself.
    pub(crate) fn kind(&self) -> Option<ComponentKind> {
        self.component.as_ref().map(|component| component.kind)
    }

    pub(crate) fn fields(&self) -> &ObjectNames {
        match &self.component {
            Some(component) => &component.fields,
            None => &self.package.served.package.names.provider,
        }
    }

    /// Returns the Pulumi-only inputs, which are not sent to the provider.
    pub(crate) fn pulumi_only_names(&self) -> Arc<ObjectNames> {
        self.component.as_ref().map(|component| Arc::clone(&component.own)).unwrap_or_default()
    }

    /// Returns the schema of the component, or of the provider's configuration.
    pub(crate) fn schema(&self) -> Result<&Schema, RequestError> {
        let schema = match &self.component {
            Some(component) => self.package.component_schema(component)?,
            None => Some(self.package.schema.provider()),
        };
        schema.ok_or_else(|| RequestError::Bridge(format!("no schema for {}", self.type_name)))
    }

    /// Returns the implied type of [`Self::schema`].
    pub(crate) fn state_type(&self, schema: &Schema) -> Type {
        match &self.component {
            Some(component) => self.package.state_type(&component.token, schema),
            None => schema.implied_type(),
        }
    }

    fn format_message(&self, reason: &str) -> String {
        let message = self.translate_message(reason);
        if self.has_plain_messages {
            return message;
        }

        // Diff and Check never apply changes, so their messages do not mention the preview.
        let mentions_preview = self.is_preview() && !matches!(self.verb, "diff" | "check");
        let phase = if mentions_preview { " during preview" } else { "" };

        let operation = match self.kind() {
            None => self.verb.to_owned(),
            Some(kind) if kind.is_resource() => format!("{} of {:?}", self.verb, self.subject.name),
            Some(_) => self.function_name().to_owned(),
        };
        format!("provider {}: {operation} failed{phase}: {message}", self.package.served.name)
    }

    pub(crate) fn engine_log(&self) -> EngineLog {
        self.engine.clone()
    }

    /// Returns the function's Pulumi name, such as `getServer`.
    pub(crate) fn function_name(&self) -> &str {
        self.subject.token.rsplit(':').next().unwrap_or_default()
    }

    /// Redacts a provider message and translates its attribute names to Pulumi names.
    pub(crate) fn translate_message(&self, text: &str) -> String {
        if self.has_plain_messages {
            return self.engine.masked(text).to_string();
        }

        let provider = &self.package.served.package.names.provider;
        let translator = NameTranslator::from_tables(
            &[self.fields(), provider],
            self.conventions().translates_double_quoted_names(),
        );
        translator.translate(&self.engine.masked(text)).into_owned()
    }

    /// Registers the secrets in these properties for redaction.
    pub(crate) fn register_secrets(&self, properties: &[&PropertyMap]) {
        for map in properties {
            self.engine.learn(map);
        }
    }

    /// Stores the sensitive attributes of a value for redaction.
    pub(crate) fn register_value_secrets(&self, value: &Value) {
        if let Ok(schema) = self.schema() {
            self.engine.learn_value(&schema.block, value);
        }
    }

    /// Logs warnings, and fails if there are errors.
    pub(crate) fn check_diagnostics(&self, diagnostics: &Diagnostics) -> Result<(), RequestError> {
        self.log_warnings(diagnostics);

        let reasons = self.format_errors(diagnostics);
        if reasons.is_empty() { Ok(()) } else { Err(self.provider_error(&reasons)) }
    }

    /// Logs each warning diagnostic once, with Pulumi's property names.
    pub(crate) fn log_warnings(&self, diagnostics: &Diagnostics) {
        for warning in diagnostics.iter().filter(|diagnostic| diagnostic.severity == Severity::Warning) {
            self.warn_once(&self.translate_message(&format_diagnostic(warning, self.fields())));
        }
    }

    /// Logs a warning once for the target.
    pub(crate) fn warn_once(&self, text: &(impl Display + ?Sized)) {
        self.log_once(LogSeverity::Warning, text);
    }

    /// Logs an informational message once for the target.
    pub(crate) fn info_once(&self, text: &(impl Display + ?Sized)) {
        self.log_once(LogSeverity::Info, text);
    }

    pub(crate) fn log_once(&self, severity: LogSeverity, text: &(impl Display + ?Sized)) {
        if self.call.extension::<Speculative>().is_none() {
            self.engine.log_once(severity, &self.subject.urn, text.to_string());
        }
    }

    /// Waits for logged messages to be delivered, so that they appear before the result of the request.
    pub(crate) async fn flush_log(&self) {
        self.engine.flush(LOG_FLUSH_TIMEOUT).await;
    }

    /// Formats the errors. An expired timeout comes first, because the provider only sees a cancellation.
    pub(crate) fn format_errors(&self, diagnostics: &Diagnostics) -> Vec<String> {
        let mut reasons = dedup_messages(format_errors(diagnostics, self.fields()));
        if !reasons.is_empty()
            && let Some(limit) = self.timeout_message()
        {
            reasons.insert(0, limit);
        }
        reasons
    }

    /// Formats one reason of a partial failure. Each reason names the provider, because the engine displays it alone.
    pub(crate) fn format_reason(&self, reason: &str) -> String {
        format!("provider {}: {}", self.package.served.name, self.translate_message(reason))
    }

    pub(crate) fn provider_error(&self, reasons: &[String]) -> RequestError {
        RequestError::Provider(self.format_message(&join_messages(reasons)))
    }

    /// Like [`Self::provider_error`], for one reason that has a hint.
    pub(crate) fn hinted_error(&self, reason: Hinted) -> RequestError {
        self.provider_error(&[reason.into()])
    }

    fn format_violations(&self, violations: &[Violation]) -> Vec<String> {
        dedup_messages(violations.iter().map(|violation| format_violation(violation, self.fields())))
    }

    /// Fails if there are protocol violations.
    pub(crate) fn ensure_no_violations(&self, violations: &[Violation]) -> Result<(), RequestError> {
        if violations.is_empty() { Ok(()) } else { Err(self.provider_error(&self.format_violations(violations))) }
    }

    /// Decodes an object that the provider returned.
    pub(crate) fn decode(&self, value: &DynamicValue, ty: &Type) -> Result<Value, RequestError> {
        let decoded = value
            .decode(ty)
            .map_err(|error| self.provider_error(&[format!("the provider returned an invalid object: {error}")]))?;

        warn_about_invalid_utf8(self, value, &decoded);
        Ok(decoded)
    }

    pub(crate) fn is_action(&self) -> bool {
        self.kind() == Some(ComponentKind::Action)
    }
}

/// Removes duplicate messages. Some providers repeat an error for each set element.
fn dedup_messages(texts: impl IntoIterator<Item = String>) -> Vec<String> {
    let mut seen = HashSet::new();
    texts.into_iter().filter(|text| seen.insert(text.clone())).collect()
}

fn unknown_resource_error(package: &LoadedPackage, token: &str) -> RequestError {
    let hint = "check the type's spelling and the package's options. If the type was renamed, give its resources an \
                alias with the former type. To delete resources of a removed type, first restore the script or \
                provider version that defined it. To remove a resource from the state without deleting it, run \
                `pulumi state delete URN`.";
    RequestError::InvalidRequest(Hinted::new(unknown_token_message(package, "resource type", token)).or_hint(hint))
}

fn unknown_token_message(package: &LoadedPackage, kind: &str, token: &str) -> String {
    let served = &package.served;
    format!("{kind} `{token}` not found in package {} (version {})", served.name, served.version)
}
