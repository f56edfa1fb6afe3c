//! Calls integrations concurrently and merges their responses in declaration order. Under `denobridge run`, forwards each
//! request to that process instead.

mod apply_gate;
mod blind_spots;
mod candidates;
mod check_events;
mod context;
mod decided;
mod deferred_log;
mod effect;
mod in_flight;
mod label;
mod local;
mod metadata;
mod postponed;
mod pulumi_names;
mod replanned;
mod stage_notes;
#[cfg(test)]
mod tests;
pub(crate) mod unset_arguments;
mod waiting;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::call::LogSink;
use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::{Call, Diagnostic, Diagnostics};
use serde::Serialize;
use tokio_util::sync::CancellationToken;

use crate::configuration::{Configuration, FailMode, Integration, VARIABLE, ValueMode};
use crate::process::{Launcher, Limits};
use crate::protocol::{Action, Host, HostKind, Run, ShutdownReason, StageEvent};
use crate::redaction::{KnownSecrets, View};
use crate::report::{RequestKind, ValueLimits};
use crate::review::{Findings, Observer};
use crate::run_state::{HostProcess, RunFolder, Verdict};
use crate::saved_plan::{OpenSchemaEntry, SavedPlan};
use crate::supervisor::{Endpoint, RemoteEngine};
use crate::{Hook, HookSubject, HookTiming};

pub use check_events::CheckEvents;
pub(crate) use context::{CallContext, Recheck};
use effect::HookPosition;
use in_flight::{CallGuard, InFlightCalls};
pub(crate) use label::Label;
use local::LocalEngine;
pub(crate) use postponed::{PostponedCheck, PostponedChecks};
use pulumi_names::ReportedPackages;
pub(crate) use stage_notes::StageNotes;

/// Options for an engine that starts its own integrations.
pub struct EngineOptions {
    /// The integrations to run.
    pub configuration: Configuration,
    /// Starts the integrations' processes.
    pub launcher: Arc<dyn Launcher>,
    /// The limits for each process.
    pub limits: Limits,
    /// The denobridge version, sent with `initialize`.
    pub version: String,
    /// The run's shared directory.
    pub run: RunFolder,
}

/// Options for an engine that forwards requests to `denobridge run`.
pub struct RemoteEngineOptions {
    /// The configuration, which must match the one that `denobridge run` loaded.
    pub configuration: Configuration,
    /// The run's shared directory.
    pub run: RunFolder,
    /// The host's process.
    pub host: HostProcess,
    /// The kind of host.
    pub kind: HostKind,
    /// The connection and heartbeat timeout.
    pub patience: Duration,
}

/// The settings of an engine that checks finished plans.
#[derive(Clone, Default)]
pub struct CheckOptions {
    /// Receives the integrations' responses, in place of diagnostics.
    pub(crate) findings: Option<Arc<Findings>>,
    /// Receives the integrations' responses, in addition to diagnostics.
    pub(crate) observer: Option<Arc<Observer>>,
    /// Receives the messages of passing stage hooks, in place of the log.
    pub(crate) notes: Option<Arc<StageNotes>>,
    /// Whether a plan may leave checks to its apply.
    pub(crate) decides_at_apply: bool,
}

/// The integrations of one provider process, or of a whole run.
pub struct Engine {
    configuration: Arc<Configuration>,
    report_limits: ValueLimits,
    run: RunFolder,
    known: KnownSecrets,
    /// The token that is cancelled on an interrupt. Pending calls then have only the shutdown grace period to finish.
    interruption: CancellationToken,
    in_flight: InFlightCalls,
    reported_packages: ReportedPackages,
    schema_cache: Option<OpenSchemaEntry>,
    dispatcher: Dispatcher,
}

/// The process that calls the integrations.
enum Dispatcher {
    /// This process.
    Local(Box<LocalEngine>),
    /// `denobridge run`.
    Remote(Box<RemoteEngine>),
}

/// One hook call, before it is dispatched to the integrations.
pub(crate) struct HookCall<'a> {
    pub(crate) hook: Hook,
    pub(crate) run: &'a Run,
    pub(crate) host: &'a Host,
    /// The integrations that may receive the call.
    pub(crate) recipients: Recipients<'a>,
    /// The request number, shared by a pre hook and its post hook.
    pub(crate) number: u64,
    /// The component type, for instance hooks.
    pub(crate) type_name: Option<&'a str>,
    /// The instance's ID, if it has one.
    pub(crate) id: Option<&'a str>,
    pub(crate) action: Option<Action>,
    /// The display name.
    pub(crate) label: Label,
    /// The request's scoped secrets, which are redacted from the integrations' responses.
    pub(crate) secrets: Option<&'a KnownSecrets>,
    /// Whether this repeats a plan event. Only integrations with `replan_events` receive it.
    pub(crate) repeated: bool,
    /// The log for messages from passing checks. `None` after the host's last request.
    pub(crate) log: Option<&'a Arc<dyn LogSink>>,
    pub(crate) context: CallContext<'a>,
}

/// The recipients of a hook call.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Recipients<'a> {
    /// Integrations whose scope includes this provider.
    ForProvider(ScopedProvider<'a>),
    /// Integrations with these names.
    Named(&'a BTreeSet<Arc<str>>),
}

/// A provider, as a scope selects it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ScopedProvider<'a> {
    pub(crate) address: &'a str,
    /// The type of the event's resource, or for a stage, a sample of the provider's types.
    pub(crate) types: &'a [Arc<str>],
}

impl ScopedProvider<'_> {
    pub(crate) fn is_in_scope(self, integration: &Integration) -> bool {
        integration.is_for(self.address, self.types.iter().map(|name| &**name))
    }
}

impl<'a> HookCall<'a> {
    /// Creates a stage hook call for the named integrations.
    pub(crate) fn for_stage(
        hook: Hook,
        run: &'a Run,
        host: &'a Host,
        recipients: &'a BTreeSet<Arc<str>>,
        context: CallContext<'a>,
    ) -> Self {
        Self {
            hook,
            run,
            host,
            recipients: Recipients::Named(recipients),
            number: 0,
            type_name: None,
            id: None,
            action: None,
            label: Label::for_stage(hook),
            secrets: None,
            repeated: false,
            log: None,
            context,
        }
    }

    /// Returns the name of the resource or stage in messages.
    fn subject(&self) -> String {
        self.context.qualify(self.label.as_str())
    }

    fn is_in_scope(&self, integration: &Integration) -> bool {
        match self.recipients {
            Recipients::ForProvider(provider) => provider.is_in_scope(integration),
            Recipients::Named(names) => names.contains(&integration.name),
        }
    }

    /// Returns `true` if the configuration allows `integration` to receive this call.
    pub(crate) fn is_allowed_for(&self, integration: &Integration) -> bool {
        self.is_in_scope(integration)
            && (!self.repeated || integration.replan_events)
            && integration.hooks.as_ref().is_none_or(|hooks| hooks.contains(&self.hook))
    }
}

/// The combined result of all integrations.
#[derive(Debug, Default, PartialEq)]
pub struct Outcome {
    /// The diagnostics for the user.
    pub diagnostics: Diagnostics,
    /// Whether the operation is blocked.
    pub denied: bool,
}

impl Engine {
    /// Creates the engine of a provider process. It starts its integrations on first use.
    #[must_use]
    pub fn new(mut options: EngineOptions) -> Arc<Self> {
        // Only a checked plan has the data that `include` requests.
        for integration in &mut options.configuration.integrations {
            Arc::make_mut(integration).include.clear();
        }
        Self::for_checks(options, CheckOptions::default())
    }

    pub(crate) fn for_checks(options: EngineOptions, checks: CheckOptions) -> Arc<Self> {
        let run = options.run.clone();
        let known = KnownSecrets::default();
        let interruption = CancellationToken::new();
        let configuration = Arc::new(options.configuration.clone());
        let schema_cache = options.launcher.schema_cache();
        let local = LocalEngine::new(options, checks, Arc::clone(&configuration), known.clone(), interruption.clone());

        Arc::new(Self {
            report_limits: ValueLimits::new(&configuration),
            configuration,
            run,
            known,
            interruption,
            in_flight: InFlightCalls::default(),
            reported_packages: ReportedPackages::default(),
            schema_cache,
            dispatcher: Dispatcher::Local(Box::new(local)),
        })
    }

    /// Creates an engine that forwards requests to `denobridge run` at `endpoint`.
    #[must_use]
    pub fn within(endpoint: Endpoint, options: RemoteEngineOptions) -> Arc<Self> {
        let RemoteEngineOptions { configuration, run, host, kind, patience } = options;
        let configuration = Arc::new(configuration);
        let known = KnownSecrets::default();
        let remote = RemoteEngine::new(endpoint, Arc::clone(&configuration), known.clone(), &host, kind, patience);
        let report_limits = ValueLimits::new(&configuration);

        Arc::new(Self {
            configuration,
            report_limits,
            run,
            known,
            interruption: CancellationToken::new(),
            in_flight: InFlightCalls::default(),
            reported_packages: ReportedPackages::default(),
            schema_cache: None,
            dispatcher: Dispatcher::Remote(Box::new(remote)),
        })
    }

    /// Returns the secrets that this process has seen.
    pub(crate) fn known_secrets(&self) -> &KnownSecrets {
        &self.known
    }

    /// Returns `true` if this is a provider process under `denobridge run`.
    pub(crate) fn shares_secrets(&self) -> bool {
        matches!(self.dispatcher, Dispatcher::Remote(_))
    }

    /// Exchanges secrets with the other providers of the run.
    pub(crate) async fn sync_secrets(&self) {
        if let Dispatcher::Remote(remote) = &self.dispatcher {
            remote.sync_secrets().await;
        }
    }

    pub(crate) fn run_dir(&self) -> &RunFolder {
        &self.run
    }

    pub(crate) fn configuration(&self) -> &Configuration {
        &self.configuration
    }

    pub(crate) fn schema_cache(&self) -> Option<OpenSchemaEntry> {
        self.schema_cache
    }

    /// Returns `true` if a hard integration would receive `hook` for `action`. Starts the integrations if necessary.
    pub(crate) async fn enforces(&self, hook: Hook, action: Option<Action>) -> bool {
        let Dispatcher::Local(local) = &self.dispatcher else { return true };
        local.enforces(hook, action).await
    }

    /// Returns a warning if the configuration file has no effect. Only one provider process of a run receives it.
    pub(crate) fn take_empty_warning(&self) -> Option<Diagnostic> {
        let Dispatcher::Local(_) = &self.dispatcher else { return None };
        let summary = self.configuration.empty_warning.as_deref()?;
        if !self.run.claim_warning("empty-configuration") {
            return None;
        }

        let hint = format!("declare an integration, or set {VARIABLE} to an empty string to disable integrations");
        Some(Diagnostic::warning(summary, HintLine(&hint).to_string()))
    }

    /// Returns the values of an event that the report may contain, or `None` if there is no report.
    pub(crate) fn report_view(&self, call: &HookCall<'_>) -> Option<View<'_>> {
        self.configuration.report.as_ref()?;
        let in_scope = self.configuration.integrations.iter().any(|integration| call.is_in_scope(integration));
        Some(self.report_limits.view(in_scope))
    }

    /// Returns the collector of `denobridge run --format`, if there is one.
    pub(crate) fn observer(&self) -> Option<&Observer> {
        let Dispatcher::Local(local) = &self.dispatcher else { return None };
        local.checks.observer.as_deref()
    }

    /// Returns `true` under `denobridge run --decide-at-apply`.
    pub(crate) fn decides_at_apply(&self) -> bool {
        matches!(&self.dispatcher, Dispatcher::Local(local) if local.checks.decides_at_apply)
    }

    /// Returns the launcher of this process's integrations.
    pub(crate) fn launcher(&self) -> Option<&Arc<dyn Launcher>> {
        let Dispatcher::Local(local) = &self.dispatcher else { return None };
        Some(&local.launcher)
    }

    /// Returns a warning if this process could not write the report.
    pub(crate) fn report_error(&self) -> Option<&Diagnostic> {
        let Dispatcher::Local(local) = &self.dispatcher else { return None };
        local.report_error()
    }

    /// Returns `true` if this process has started the named integration and it subscribes to the hook.
    pub(crate) fn subscribes(&self, name: &str, hook: Hook) -> bool {
        let Dispatcher::Local(local) = &self.dispatcher else { return false };
        local.client(name).is_some_and(|client| client.subscribes(hook))
    }

    /// Like [`subscribes`](Self::subscribes), but also true for an integration that has not started yet.
    pub(crate) fn may_subscribe(&self, name: &str, hook: Hook) -> bool {
        let Dispatcher::Local(local) = &self.dispatcher else { return true };
        local.client(name).is_none_or(|client| client.may_subscribe(hook))
    }

    /// Starts the named integration, unless it is running. A failure is reported with its next event.
    pub(crate) async fn start(&self, name: &str) {
        if let Dispatcher::Local(local) = &self.dispatcher
            && let Some(client) = local.client(name)
        {
            let _ = client.start().await;
        }
    }

    /// Returns `true` if this process has started the named integration and its filter lists the type.
    pub(crate) fn filters_for(&self, name: &str, type_name: &str) -> bool {
        let Dispatcher::Local(local) = &self.dispatcher else { return false };
        let types = local.client(name).and_then(|client| client.filter_types());
        types.is_some_and(|types| types.iter().any(|listed| listed == type_name))
    }

    /// Returns `true` if `plan` has a provider in the integration's scope, or a component that its filter names.
    pub(crate) fn concerns(&self, plan: &SavedPlan, integration: &Integration) -> bool {
        let mut types = plan.components.iter().map(|component| &component.resource.type_name);
        plan.has_resources_in_scope(integration) || types.any(|name| self.filters_for(&integration.name, name))
    }

    /// Reports the types in integrations' filters that their provider does not have.
    ///
    /// `types` must list every type of one or more providers.
    pub(crate) async fn check_filters(&self, types: Vec<Arc<str>>) -> Diagnostics {
        match &self.dispatcher {
            Dispatcher::Local(local) => local.check_filters(&types),
            Dispatcher::Remote(remote) => remote.check_filters(types).await,
        }
    }

    /// Sets the process-wide log, which defaults to the log of the first call.
    pub(crate) fn set_log(&self, log: &Arc<dyn LogSink>) {
        if let Dispatcher::Local(local) = &self.dispatcher {
            local.set_log(log);
        }
    }

    /// Returns `true` if the report or any integration may need one of `hooks` for this provider.
    pub(crate) fn may_need_hooks(&self, hooks: &[Hook], provider: ScopedProvider<'_>) -> bool {
        if self.configuration.report.is_some() {
            return true;
        }

        self.configuration.integrations.iter().filter(|integration| provider.is_in_scope(integration)).any(
            |integration| match &integration.hooks {
                Some(allowed_hooks) => hooks.iter().any(|hook| allowed_hooks.contains(hook)),
                None => true,
            },
        )
    }

    /// Calls all subscribed integrations. `params` builds the event for a given view.
    pub(crate) async fn call_hook<P: Serialize>(
        &self,
        call: &HookCall<'_>,
        params: impl Fn(&View<'_>) -> P,
    ) -> Outcome {
        if let Some(denial) = self.deny_without_values(call) {
            return denial;
        }

        let params = |view: &View<'_>| call.context.annotate(params(view));
        match &self.dispatcher {
            Dispatcher::Local(local) => local.call_hook(call, self.report_view(call), params).await,
            Dispatcher::Remote(remote) => {
                let result = remote.call_hook(call, self.report_view(call), params).await;
                result.unwrap_or_else(|reason| self.handle_missing_response(call, &reason))
            }
        }
    }

    /// Fails the call if the secret limit has been reached and a hard integration needs values.
    ///
    /// Events have no values past that limit, so the integration would accept a change that it cannot see.
    fn deny_without_values(&self, call: &HookCall<'_>) -> Option<Outcome> {
        let hook = call.hook;
        let carries_values = hook.subject() == HookSubject::Instance || call.context.plan.is_some();
        if !carries_values || HookPosition::from_hook(hook) == HookPosition::AfterChange || !self.known.is_full() {
            return None;
        }

        let needs_values = |integration: &Integration| {
            integration.fail_mode == FailMode::Hard
                && integration.values != ValueMode::None
                && call.is_allowed_for(integration)
        };
        let reason = Hinted::new("the run has too many secrets to redact, so events have no values")
            .or_hint("reduce the size of sensitive values, or set `values = \"none\"` for the integration");

        let outcome = self.handle_unsendable_for(hook, needs_values, call.label.as_str(), &reason);
        outcome.diagnostics.has_errors().then_some(outcome)
    }

    /// Sends one provider's stage event. `denobridge run` merges the stages of all providers.
    pub(crate) async fn call_stage_hook(&self, call: &HookCall<'_>, event: &StageEvent) -> Outcome {
        match &self.dispatcher {
            Dispatcher::Local(local) => {
                local.call_hook(call, self.report_view(call), |_| call.context.annotate(event)).await
            }
            Dispatcher::Remote(remote) => {
                let result = remote.report_stage(call, event.counts).await;
                result.unwrap_or_else(|reason| self.handle_missing_response(call, &reason))
            }
        }
    }

    /// Under `denobridge run`, completes the run's plan stage before the first change. Denies the change if that fails.
    pub(crate) async fn await_plan_check(&self, provider: ScopedProvider<'_>) -> Outcome {
        let Dispatcher::Remote(remote) = &self.dispatcher else { return Outcome::default() };
        match remote.await_plan_check().await {
            Ok(outcome) => outcome,
            Err(reason) => self.handle_unsendable(Hook::PlanStageComplete, provider, "apply", &reason),
        }
    }

    /// Handles a request that `denobridge run` did not respond to.
    fn handle_missing_response(&self, call: &HookCall<'_>, reason: &Hinted) -> Outcome {
        let hook = call.hook;
        if hook.subject() == HookSubject::Instance
            && hook.moment() == HookTiming::Before
            && let Some(halt) = self.run.halted()
        {
            return Outcome { diagnostics: halt_error(&halt, &call.label).into(), denied: true };
        }

        self.handle_unsendable_for(hook, |integration| call.is_allowed_for(integration), call.label.as_str(), reason)
    }

    /// Handles an event that cannot be sent. Hard integrations fail closed.
    pub(crate) fn handle_unsendable(
        &self,
        hook: Hook,
        provider: ScopedProvider<'_>,
        subject: &str,
        reason: &Hinted,
    ) -> Outcome {
        // A request's pre hook and post hook are skipped together.
        let is_skipped = |candidate: &Hook| match hook.subject() {
            HookSubject::Instance => RequestKind::from_hook(*candidate) == RequestKind::from_hook(hook),
            HookSubject::Stage => *candidate == hook,
        };
        let is_recipient = |integration: &Integration| {
            provider.is_in_scope(integration)
                && integration.hooks.as_ref().is_none_or(|hooks| hooks.iter().any(is_skipped))
        };

        self.handle_unsendable_for(hook, is_recipient, subject, reason)
    }

    /// Like `handle_unsendable`, for the integrations that `is_recipient` selects.
    fn handle_unsendable_for(
        &self,
        hook: Hook,
        is_recipient: impl Fn(&Integration) -> bool,
        subject: &str,
        reason: &Hinted,
    ) -> Outcome {
        let Hinted { message, hint, .. } = reason;
        let position = HookPosition::from_hook(hook);
        let mut outcome = Outcome::default();

        for integration in self.configuration.integrations.iter().filter(|integration| is_recipient(integration)) {
            let summary = format!("[{}] {subject}: failed to call the {hook} hook: {message}", integration.name);
            let consequence = label::describe_consequence(integration.fail_mode, hook.moment());
            let detail = Hinted::new(consequence).or_optional_hint(hint.as_deref()).to_string();

            let diagnostic = if integration.fail_mode != FailMode::Hard {
                Diagnostic::warning(summary, detail)
            } else if position == HookPosition::AfterChange {
                let verdict = Verdict { integration: Arc::clone(&integration.name), message: message.clone() };
                // If this write fails, the next hook still fails closed.
                let _ = self.run.halt(&verdict);

                // An error here would taint the new resource.
                Diagnostic::warning(summary, detail)
            } else {
                outcome.denied |= position != HookPosition::AfterRead;
                Diagnostic::error(summary, detail)
            };
            outcome.diagnostics.push(diagnostic);
        }

        outcome
    }

    /// Handles a user interrupt by limiting pending calls to the shutdown grace period.
    pub fn interrupt(&self) {
        self.in_flight.mark_interrupted();
        self.interrupt_calls();
    }

    /// Handles the host's stop request.
    ///
    /// Terraform sends the request only on an interrupt. Pulumi also sends it at the end of every deployment, so there
    /// it counts as an interrupt only if a call is in flight. Either way, Pulumi waits only briefly for the provider.
    pub(crate) fn stop(&self, host: HostKind) {
        match host {
            HostKind::Terraform => self.in_flight.mark_interrupted(),
            HostKind::Pulumi => self.in_flight.interrupt_if_busy(),
        }
        self.interrupt_calls();
    }

    fn interrupt_calls(&self) {
        self.interruption.cancel();
        self.known.interrupt();
        if let Dispatcher::Remote(remote) = &self.dispatcher {
            remote.interrupt();
        }
    }

    /// Tracks a provider call until the returned guard is dropped.
    pub(crate) fn track_call(&self, call: &Call) -> CallGuard {
        self.in_flight.track(call)
    }

    /// Shuts down this process's integrations. An earlier interrupt overrides `reason`.
    pub async fn shutdown(&self, reason: ShutdownReason) {
        let reason = if self.in_flight.is_interrupted() { ShutdownReason::Interrupted } else { reason };
        match &self.dispatcher {
            Dispatcher::Local(local) => local.shutdown(reason).await,
            Dispatcher::Remote(remote) => remote.close().await,
        }
    }
}

/// Returns the error for an operation that is skipped because the run was halted.
fn halt_error(halt: &Verdict, label: &Label) -> Diagnostic {
    let summary = format!("[{}] {label}: skipped because this integration halted the run", halt.integration);
    Diagnostic::error(summary, format!("Reason: {}", halt.message))
}
