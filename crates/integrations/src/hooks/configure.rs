//! Stage transitions, which occur at ConfigureProvider, at the first change and at process exit.
//!
//! Terraform starts a process per graph walk, and allows deferrals in ConfigureProvider only when applying (observed in 1.9
//! to 1.14). Pulumi starts one per deployment and gives no such signal, so an update is inferred from an earlier preview in
//! the same run, or from the first real change.

use std::sync::atomic::Ordering;
use std::time::Duration;

use denobridge_core::hinted::Hinted;
use denobridge_core::provider::{ConfigureProviderRequest, ConfigureProviderResponse};
use denobridge_core::schema::SchemaKind;
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics, Severity};

use super::{Hooks, has_failed};
use crate::Hook;
use crate::ci_commands::{self, escape_diagnostics};
use crate::engine::unset_arguments::UnsetArguments;
use crate::engine::{HookCall, Label, Outcome, Recipients};
use crate::protocol::{HostKind, Stage, StageEvent};
use crate::run_state::Verdict;

/// How long to wait for a pending verdict from a process that is still running.
const VERDICT_TIMEOUT: Duration = Duration::from_secs(10);
const VERDICT_POLL_INTERVAL: Duration = Duration::from_millis(20);

impl Hooks {
    /// Runs before ConfigureProvider.
    ///
    /// # Errors
    /// Returns diagnostics if an integration blocks the request. The caller must send them to the host instead of
    /// calling the provider.
    pub(crate) async fn before_configure(
        &self,
        call: &Call,
        request: &ConfigureProviderRequest,
    ) -> Result<Diagnostics, Diagnostics> {
        // A host that attaches to a running provider configures it again for each graph walk, so end the previous walk.
        self.end_walk(Some(call)).await;
        self.previews.begin_walk(self.engine.run_dir(), &self.provider.address);

        if !request.terraform_version.is_empty() && self.kind == HostKind::Terraform {
            self.host.lock().version = Some(request.terraform_version.clone());
        }

        self.record_config(request);
        self.collect_state_file_secrets();
        self.record_stack(call);

        if self.is_apply(request) {
            self.ensure_plan_approved().await?;
        }
        self.call_stage_hook(Some(call), Hook::InitStageStart, None).await
    }

    /// Runs after ConfigureProvider. `diagnostics` holds the diagnostics from `before_configure`.
    pub(crate) async fn after_configure(
        &self,
        call: &Call,
        request: &ConfigureProviderRequest,
        mut diagnostics: Diagnostics,
        result: Result<&ConfigureProviderResponse, &CallError>,
    ) -> Diagnostics {
        let (Ok(init_diagnostics) | Err(init_diagnostics)) =
            self.call_stage_hook(Some(call), Hook::InitStageComplete, None).await;
        diagnostics.extend(init_diagnostics);
        if has_failed(result, |response| &response.diagnostics) {
            return diagnostics;
        }

        let stage = if self.is_apply(request) { Stage::Apply } else { Stage::Plan };
        let (Ok(stage_diagnostics) | Err(stage_diagnostics)) = self.begin_stage(call, stage).await;
        diagnostics.extend(stage_diagnostics);
        diagnostics.extend(self.engine.take_empty_warning());

        // Report filters that name a type which this provider does not have. An apply repeats only the errors.
        if let Some(schema) = self.schema.get() {
            let types = SchemaKind::ALL.into_iter().flat_map(|kind| schema.names(kind)).cloned().collect();
            let problems = self.engine.check_filters(types).await;
            if stage == Stage::Plan || problems.has_errors() {
                diagnostics.extend(escape_diagnostics(problems));
            }
        }

        diagnostics
    }

    /// Adds a note to each ConfigureProvider error that identifies it as the real cause.
    ///
    /// Without a provider block, Terraform prefixes these errors with misleading advice to add one.
    pub(crate) fn explain_configure_error(&self, diagnostics: Diagnostics) -> Diagnostics {
        const NOTE: &str = "If Terraform also reports \"Invalid provider configuration\", this error is the cause.";

        let explain = |mut diagnostic: Diagnostic| {
            if self.kind == HostKind::Terraform && diagnostic.severity == Severity::Error {
                // The detail can come from an integration, from `denobridge run` or from a saved verdict.
                let mut detail = Hinted::from_rendered(&diagnostic.detail);
                detail.message = format!("{}\n\n{NOTE}", detail.message);
                diagnostic.detail = detail.to_string().trim().to_owned();
            }
            diagnostic
        };
        diagnostics.into_iter().map(explain).collect()
    }

    /// Returns `true` if the provider is being configured for an apply.
    fn is_apply(&self, request: &ConfigureProviderRequest) -> bool {
        match self.kind {
            HostKind::Terraform => request.client_capabilities.deferral_allowed,
            HostKind::Pulumi => self.previews.has_earlier_preview(),
        }
    }

    /// Registers the secrets in the provider's configuration for redaction, and notes any default tags.
    fn record_config(&self, request: &ConfigureProviderRequest) {
        let Some(schema) = self.schema.get() else { return };
        if let Ok(config) = request.config.decode(&schema.provider().implied_type()) {
            self.engine.known_secrets().learn_provider_config(&schema.provider().block, &config);
            self.has_default_tags.store(UnsetArguments::has_default_tags(&config), Ordering::Relaxed);
        }
    }

    /// Starts the apply stage if needed. A change proves that this is an apply, whatever was inferred earlier.
    pub(super) async fn ensure_apply_stage(&self, call: &Call) -> Result<Diagnostics, Diagnostics> {
        let _start_guard = self.start_lock.lock().await;
        if self.stages.lock().active_stage() == Some(Stage::Apply) {
            return Ok(Diagnostics::new());
        }

        // End the plan stage so that integrations can reject it. Do not record it as a preview: a preview covers every
        // new resource, and this stage may not.
        self.end_stage(Some(call)).await;
        self.ensure_plan_approved().await?;
        self.begin_stage(call, Stage::Apply).await
    }

    /// Fails if an integration rejected the plan.
    async fn ensure_plan_approved(&self) -> Result<(), Diagnostics> {
        let outcome = self.engine.await_plan_check(self.scoped_provider()).await;
        if outcome.denied {
            return Err(outcome.diagnostics);
        }

        // The process that planned may still be waiting for the integrations' verdict. Wait for that verdict only once,
        // since some platforms cannot detect that the process has exited.
        if !self.has_waited.swap(true, Ordering::Relaxed) {
            let wait_for_verdict = async {
                while self.engine.run_dir().awaits_verdict() {
                    tokio::time::sleep(VERDICT_POLL_INTERVAL).await;
                }
            };
            let _ = tokio::time::timeout(VERDICT_TIMEOUT, wait_for_verdict).await;
        }

        match self.engine.run_dir().apply_denied() {
            Some(verdict) => Err(denial_error(&verdict).into()),
            None => Ok(()),
        }
    }

    async fn begin_stage(&self, call: &Call, stage: Stage) -> Result<Diagnostics, Diagnostics> {
        let pass = if stage == Stage::Plan { self.engine.run_dir().next_pass(&self.provider.address) } else { 1 };
        self.stages.lock().begin(stage, pass);

        let hook = if stage == Stage::Apply { Hook::ApplyStageStart } else { Hook::PlanStageStart };
        self.call_stage_hook(Some(call), hook, None).await
    }

    /// Ends the current walk and its open stage, if any.
    async fn end_walk(&self, call: Option<&Call>) {
        // Save the preview first, because Pulumi may not wait for integrations to respond.
        if self.stages.lock().active_stage() == Some(Stage::Plan) {
            self.previews.end_walk(self.engine.run_dir(), &self.provider.address);
        }
        self.end_stage(call).await;
    }

    /// Ends the stage that is open, if any.
    async fn end_stage(&self, call: Option<&Call>) {
        let Some(stage) = self.stages.lock().active_stage() else { return };
        let hook = if stage == Stage::Apply { Hook::ApplyStageComplete } else { Hook::PlanStageComplete };
        let event = self.completion_event(stage);

        // The host accepts no diagnostics here. They go to the log and the report.
        let _ = self.call_stage_hook(call, hook, event).await;
        self.stages.lock().end();
    }

    fn completion_event(&self, stage: Stage) -> Option<StageEvent> {
        let (counts, elapsed) = self.stages.lock().progress()?;
        Some(StageEvent {
            counts: Some(counts),
            duration_ms: Some(u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX)),
            summary: Some(counts.summary(stage == Stage::Apply)),
            ..self.stage_event()
        })
    }

    fn stage_event(&self) -> StageEvent {
        StageEvent::new(self.run_snapshot())
    }

    /// Calls a stage hook. Returns the diagnostics as an error if an integration denies the stage.
    async fn call_stage_hook(
        &self,
        call: Option<&Call>,
        hook: Hook,
        event: Option<StageEvent>,
    ) -> Result<Diagnostics, Diagnostics> {
        let event = event.unwrap_or_else(|| self.stage_event());
        let host = self.host();
        let label = Label::for_stage(hook);
        let hook_call = HookCall {
            hook,
            run: &event.run,
            host: &host,
            recipients: Recipients::ForProvider(self.scoped_provider()),
            number: 0,
            type_name: None,
            id: None,
            action: None,
            label,
            context: self.call_context(),
            secrets: None,
            repeated: false,
            log: call.map(Call::log_sink),
        };

        let Outcome { diagnostics, denied } = self.engine.call_stage_hook(&hook_call, &event).await;
        let diagnostics = escape_diagnostics(diagnostics);
        if denied { Err(diagnostics) } else { Ok(diagnostics) }
    }

    /// Ends the open stage. Call this after the provider's last request.
    pub async fn finish(&self) {
        self.end_walk(None).await;
    }
}

pub(crate) fn denial_error(verdict: &Verdict) -> Diagnostic {
    let summary = format!("[{}] apply: blocked because this integration rejected the plan", verdict.integration);
    Diagnostic::error(summary, ci_commands::escape(&verdict.message))
}
