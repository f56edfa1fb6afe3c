//! The local engine, which starts integrations and calls them.

mod responses;

use std::collections::BTreeSet;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::hinted::HintLine;
use denobridge_core::{Diagnostic, Diagnostics};
use futures::future::join_all;
use parking_lot::Mutex;
use serde_json::Value as Json;
use tokio_util::sync::CancellationToken;

use super::apply_gate::{ApplyGate, record_hard_response};
use super::blind_spots::{BlindSpot, BlindSpots};
use super::decided::DecidedChecks;
use super::deferred_log::DeferredLog;
use super::effect::{HookPosition, ResponseEffect, response_effect};
use super::label::{Label, ResponseFormatter};
use super::metadata::MetadataBudget;
use super::waiting::{Waiting, after_failure, ends_at_unknown_value};
use super::{CheckOptions, EngineOptions, HookCall, Outcome, Recipients, candidates, halt_error, replanned};
use crate::Hook;
use crate::configuration::{BlindSpotMode, Configuration, FailMode, Integration, ValueMode};
use crate::process::{Client, Launcher, Limits};
use crate::protocol::{Action, Initialize, PROTOCOL_VERSION, ShutdownReason};
use crate::redaction::{self, KnownSecrets, View};
use crate::report::{self, ReportWriter};
use crate::run_state::{RunFolder, Verdict};

/// The integrations that this process starts on demand.
pub(super) struct LocalEngine {
    configuration: Arc<Configuration>,
    pub(super) checks: CheckOptions,
    blind_spots: BlindSpots,
    decided: DecidedChecks,
    pub(super) launcher: Arc<dyn Launcher>,
    limits: Limits,
    version: String,
    /// The integrations' clients. They are created on the first hook call, which identifies the host.
    clients: tokio::sync::OnceCell<Vec<Arc<Client>>>,
    run: RunFolder,
    report: Option<ReportWriter>,
    known: KnownSecrets,
    log: Arc<DeferredLog>,
    metadata: MetadataBudget,
    lines: ResponseFormatter,
    /// Integrations whose one-time warnings have been shown.
    warned: Mutex<BTreeSet<Arc<str>>>,
    /// Integrations that have been reported as disabled.
    disabled: Mutex<BTreeSet<Arc<str>>>,
    interruption: CancellationToken,
    /// The error that prevents saving a decision, if any.
    reservation: OnceLock<Option<String>>,
    /// Whether a decision could not be saved to the run directory.
    has_unsaved: AtomicBool,
}

impl LocalEngine {
    /// Creates the engine without starting any integration.
    pub(super) fn new(
        options: EngineOptions,
        checks: CheckOptions,
        configuration: Arc<Configuration>,
        known: KnownSecrets,
        interruption: CancellationToken,
    ) -> Self {
        let EngineOptions { launcher, limits, version, run, .. } = options;
        let log = Arc::new(DeferredLog::new(known.clone()));
        let report = configuration.report.as_deref().map(|dir| ReportWriter::new(dir, &run, Arc::clone(&log) as _));

        Self {
            configuration,
            blind_spots: BlindSpots::default(),
            decided: DecidedChecks::default(),
            lines: ResponseFormatter::new(checks.findings.is_some()),
            checks,
            launcher,
            limits,
            version,
            clients: tokio::sync::OnceCell::new(),
            run,
            report,
            known,
            log,
            metadata: MetadataBudget::default(),
            warned: Mutex::default(),
            disabled: Mutex::default(),
            interruption,
            reservation: OnceLock::new(),
            has_unsaved: AtomicBool::new(false),
        }
    }

    /// Sets the process-wide log.
    pub(super) fn set_log(&self, log: &Arc<dyn LogSink>) {
        self.log.init_sink(log);
    }

    async fn clients(&self, call: &HookCall<'_>) -> &[Arc<Client>] {
        self.clients
            .get_or_init(|| async {
                self.configuration.integrations.iter().map(|integration| self.new_client(integration, call)).collect()
            })
            .await
    }

    fn new_client(&self, integration: &Arc<Integration>, call: &HookCall<'_>) -> Arc<Client> {
        let params = Initialize {
            core_version: self.version.clone(),
            protocol_version: PROTOCOL_VERSION,
            available_hooks: Hook::ALL.to_vec(),
            host: call.host.clone(),
            run: call.run.clone(),
            settings: integration.settings.clone(),
        };

        Client::with_secrets(
            Arc::clone(integration),
            Arc::clone(&self.launcher),
            params,
            self.limits.clone(),
            Arc::clone(&self.log) as _,
            self.known.clone(),
        )
    }

    /// Calls all subscribed integrations. `params` builds the event for a given view.
    pub(super) async fn call_hook(
        &self,
        call: &HookCall<'_>,
        report_view: Option<View<'_>>,
        params: impl Fn(&View<'_>) -> Json,
    ) -> Outcome {
        // Write the event to the report first, so that it is recorded even if no integration is called.
        let mut cache = PayloadCache { params, payloads: Vec::new() };
        let mut subject = String::new();
        if let Some(report) = &self.report
            && let Some(view) = report_view
        {
            let params = (cache.params)(&view);
            cache.payloads.push((view, params.to_string().into()));

            let event = redaction::for_report(params, &view, call.secrets.unwrap_or(&self.known));
            subject = call.context.qualify(&report::event_subject(call.label.as_str(), &view, &event));
            report.append_event(call.hook, call.number, &subject, &event);
        }

        if let Some(log) = call.log {
            self.log.init_sink(log);
        }

        // Once an integration has halted the run, no further operation may start.
        let position = HookPosition::from_hook(call.hook);
        if position == HookPosition::Before
            && call.hook.subject() == crate::HookSubject::Instance
            && !call.context.is_check
            && let Some(halt) = self.run.halted()
        {
            return Outcome { diagnostics: halt_error(&halt, &call.label).into(), denied: true };
        }
        if let Some(error) = self.reserve_denial(call) {
            return Outcome { diagnostics: error.into(), denied: true };
        }

        let mut outcome = Outcome::default();
        let gate = self.block_apply(call);
        let subscribers = self.select_subscribers(call, &subject, cache, gate.as_ref(), &mut outcome).await;

        // Call the subscribers concurrently. After an interrupt, wait for them only until the grace period expires.
        let calls = subscribers.iter().map(|(client, payload)| async {
            let started = Instant::now();
            let known = call.secrets.unwrap_or(&self.known);
            let waiting = Waiting::of(call, client);

            let result = candidates::call_hook(client, call, payload, known).await;
            let result = result.or_else(|failure| after_failure(call, failure, client.integration(), payload));
            let blind_spots = match &result {
                Ok(response) => {
                    // No apply follows a review.
                    if self.checks.findings.is_none() {
                        self.decided.record(call, client.integration(), response, payload);
                    }
                    self.blind_spots.assess(call, client.integration(), waiting, response, payload, known)
                }
                Err(_) => Vec::new(),
            };

            // A denial must not release the gate until it has been saved.
            let is_denied = response_effect(client.integration(), position, &result) == ResponseEffect::ApplyDenied;
            if !is_denied && !blind_spots.iter().any(BlindSpot::is_undecided) {
                record_hard_response(gate.as_ref(), client.integration());
            }
            (result, blind_spots, started.elapsed())
        });
        let results = tokio::select! {
            results = join_all(calls) => results,
            () = self.grace_period_expired() => {
                self.interrupt(call, &subscribers, gate.as_ref(), &mut outcome);
                return outcome;
            }
        };

        // A check can warn even at the end of a stage, because its diagnostics do not go through a host.
        let warning_position = if call.context.is_check { HookPosition::Before } else { position };
        for ((client, _), (result, blind_spots, elapsed)) in subscribers.iter().zip(results) {
            self.apply_response(call, &subject, client.integration(), result, elapsed, &mut outcome);
            for spot in &blind_spots {
                self.report_blind_spot(call, &subject, client.integration(), spot, &mut outcome);
            }
            self.emit_warnings(client, warning_position, &mut outcome);
        }

        self.emit_report_warning(position, &mut outcome);
        self.release_gate(gate.as_ref());
        outcome
    }

    /// Reserves space in the run directory for saving a denial, before an operation in a hard integration's scope.
    ///
    /// Returns an error diagnostic if the reservation fails, since a later denial could then be lost.
    fn reserve_denial(&self, call: &HookCall<'_>) -> Option<Diagnostic> {
        if HookPosition::from_hook(call.hook) != HookPosition::Before {
            return None;
        }

        let integration = self
            .configuration
            .integrations
            .iter()
            .find(|integration| integration.fail_mode == FailMode::Hard && call.is_in_scope(integration))?;

        let error =
            self.reservation.get_or_init(|| self.run.reserve_denial().err().map(|error| error.to_string())).as_ref()?;

        Some(Diagnostic::error(
            format!("[{}] cannot save policy decisions in {}: {error}", integration.name, self.run.path().display()),
            HintLine("free some space, or set TMPDIR to a writable directory").to_string(),
        ))
    }

    /// Removes the marker that blocks the apply. The marker stays if a denial could not be saved.
    fn release_gate(&self, gate: Option<&ApplyGate>) {
        if let Some(gate) = gate
            && !self.has_unsaved.load(Ordering::Acquire)
        {
            gate.release();
        }
    }

    /// Selects the subscribers and their payloads. Adds the failures of unavailable integrations to `outcome`.
    async fn select_subscribers<'a>(
        &'a self,
        call: &HookCall<'_>,
        subject: &str,
        mut cache: PayloadCache<'a, impl Fn(&View<'_>) -> Json>,
        gate: Option<&ApplyGate>,
        outcome: &mut Outcome,
    ) -> Vec<(&'a Arc<Client>, Arc<str>)> {
        let position = HookPosition::from_hook(call.hook);
        let mut subscribers = Vec::new();

        for client in self.clients(call).await {
            let integration = client.integration();

            // An integration that receives secrets can log them at any later time.
            if integration.values == ValueMode::Full
                && let Some(secrets) = call.secrets
            {
                client.add_secrets(secrets);
            }

            // A hard integration that cannot enforce its policy blocks the operation. Check this regardless of the
            // `hooks` setting, since the listed hooks may fire only after the first change, or never.
            if position == HookPosition::Before
                && call.is_in_scope(integration)
                && let Some(denial) = client.unenforceable().await
            {
                self.reject_unenforceable(call, subject, integration, denial, outcome);
                continue;
            }
            if !call.is_allowed_for(integration) {
                continue;
            }

            // The gate waits for every hard integration, so one that will not be called counts as having responded.
            match candidates::is_wanted(client, call).await {
                Ok(true) => {
                    let payload = self.payload(call, client, &mut cache);
                    if !self.decided.covers(call, integration, &payload) {
                        subscribers.push((client, payload));
                    }
                }
                Ok(false) => {
                    Self::emit_hook_warnings(client, position, outcome);
                    record_hard_response(gate, integration);
                }
                Err(failure) => {
                    self.apply_response(call, subject, integration, Err(failure), Duration::ZERO, outcome);
                    record_hard_response(gate, integration);
                }
            }
        }

        subscribers
    }

    /// Returns the serialized event for one integration.
    fn payload<'a>(
        &self,
        call: &HookCall<'_>,
        client: &'a Client,
        cache: &mut PayloadCache<'a, impl Fn(&View<'_>) -> Json>,
    ) -> Arc<str> {
        let integration = &**client.integration();
        let view = View::from(integration);
        let known = call.secrets.unwrap_or(&self.known);

        let event = || (cache.params)(&view);
        let mut extended = call.context.with_inclusions(integration, known, event);

        if let Some(change) = call.context.change.filter(|change| replanned::is_replacement(call, change)) {
            replanned::restore(extended.get_or_insert_with(event), call, change, integration, known);
        }

        if call.type_name.is_some() {
            let event = extended.get_or_insert_with(event);
            let wants_causes = integration.blind_spots == BlindSpotMode::UndecidedUnlessUnset;
            if let Some(unset) = call.context.unset.filter(|_| wants_causes) {
                event["unknown_causes"] = unset.causes(event);
            }
            call.context.add_derived_causes(event);
        }

        // The engine decides whether the hook really waits, once it knows which values the hook needs.
        if ends_at_unknown_value(call.hook, integration) {
            let event = extended.get_or_insert_with(event);
            event["can_wait"] = true.into();
            call.context.add_unknown_arguments(event);
        }
        if candidates::is_ambiguous(call, integration) {
            extended.get_or_insert_with(event)[candidates::EVENT_FIELD] = true.into();
        }

        match extended {
            Some(event) => event.to_string().into(),
            None => cache.for_view(view),
        }
    }

    /// Abandons pending calls after an interrupt, and denies anything that a hard integration could have denied.
    fn interrupt(
        &self,
        call: &HookCall<'_>,
        subscribers: &[(&Arc<Client>, Arc<str>)],
        gate: Option<&ApplyGate>,
        outcome: &mut Outcome,
    ) {
        if let Some(gate) = gate
            && gate.is_pending()
        {
            outcome.denied = true;
            self.save_verdict(&gate.verdict, RunFolder::deny_apply);
            self.release_gate(Some(gate));
        }

        let has_hard_subscriber =
            subscribers.iter().any(|(client, _)| client.integration().fail_mode == FailMode::Hard);
        if has_hard_subscriber && HookPosition::from_hook(call.hook) == HookPosition::Before {
            outcome.denied = true;
            outcome.diagnostics.push(interrupted_error(&call.label));
        }
    }

    pub(super) fn report_error(&self) -> Option<&Diagnostic> {
        self.report.as_ref()?.error()
    }

    /// Reports filter types that appear to belong to a provider but are missing from its schema.
    pub(super) fn check_filters(&self, types: &[Arc<str>]) -> Diagnostics {
        let mut outcome = Outcome::default();
        for client in self.clients.get().into_iter().flatten() {
            for problem in client.check_filter(types) {
                let summary = format!("[{}] {problem}", client.integration().name);
                let hint = HintLine(
                    "correct the name. For a type of another provider version, compare it in the hook instead",
                );
                outcome.diagnostics.push(Diagnostic::error(summary, hint.to_string()));
            }
            Self::emit_hook_warnings(client, HookPosition::Before, &mut outcome);
        }
        outcome.diagnostics
    }

    pub(super) fn client(&self, name: &str) -> Option<&Arc<Client>> {
        self.clients.get()?.iter().find(|client| *client.integration().name == *name)
    }

    pub(super) async fn enforces(&self, hook: Hook, action: Option<Action>) -> bool {
        for client in self.clients.get().into_iter().flatten() {
            // If the subscriptions of a hard integration cannot be determined, assume that it enforces the hook.
            let is_hard = client.integration().fail_mode == FailMode::Hard;
            if is_hard && client.wants(hook, None, action).await.unwrap_or(true) {
                return true;
            }
        }
        false
    }

    /// Writes a marker that blocks the apply until the hard integrations have responded to the plan.
    ///
    /// The host may kill this process before they respond. `denobridge run` needs no marker, because providers fail
    /// closed if it exits.
    fn block_apply(&self, call: &HookCall<'_>) -> Option<ApplyGate> {
        if call.hook != Hook::PlanStageComplete || !matches!(call.recipients, Recipients::ForProvider(_)) {
            return None;
        }

        let hard_integrations: Vec<_> = self
            .configuration
            .integrations
            .iter()
            .filter(|integration| integration.fail_mode == FailMode::Hard && call.is_allowed_for(integration))
            .collect();

        let verdict = Verdict {
            integration: Arc::clone(&hard_integrations.first()?.name),
            message: format!("The integration did not respond to {} in time.", call.hook),
        };
        let marker = self.save_verdict(&verdict, RunFolder::ask_for_verdict);
        Some(ApplyGate::new(verdict, marker, hard_integrations.len()))
    }

    /// Saves a verdict for the rest of the run.
    fn save_verdict<T>(&self, verdict: &Verdict, write: impl Fn(&RunFolder, &Verdict) -> io::Result<T>) -> Option<T> {
        match write(&self.run, verdict) {
            Ok(value) => Some(value),
            Err(error) => {
                self.has_unsaved.store(true, Ordering::Release);

                let message = format!("failed to save the policy decision: {error}");
                self.log.log(LogLevel::Error, &verdict.integration, &message, &[]);
                None
            }
        }
    }

    /// Completes when the grace period after an interrupt expires.
    async fn grace_period_expired(&self) {
        self.interruption.cancelled().await;
        tokio::time::sleep(self.limits.grace).await;
    }

    /// Shuts down every integration.
    pub(super) async fn shutdown(&self, reason: ShutdownReason) {
        if let Some(clients) = self.clients.get() {
            join_all(clients.iter().map(|client| client.shutdown(reason))).await;
        }
        if let Some(report) = &self.report {
            report.close();
        }
    }
}

/// Caches the serialized event for each view, since integrations often share one.
struct PayloadCache<'a, F> {
    params: F,
    payloads: Vec<(View<'a>, Arc<str>)>,
}

impl<'a, F: Fn(&View<'_>) -> Json> PayloadCache<'a, F> {
    fn for_view(&mut self, view: View<'a>) -> Arc<str> {
        if let Some((_, text)) = self.payloads.iter().find(|(other, _)| *other == view) {
            return Arc::clone(text);
        }

        let text: Arc<str> = (self.params)(&view).to_string().into();
        self.payloads.push((view, Arc::clone(&text)));
        text
    }
}

fn interrupted_error(label: &Label) -> Diagnostic {
    let summary = format!("{label}: skipped because the run was interrupted before all integrations responded");
    Diagnostic::error(summary, "")
}
