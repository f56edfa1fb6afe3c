//! Merges the stages of individual provider processes into run-wide stages.
//!
//! An integration receives one start event, when the first provider in its scope enters the stage, and one completion event.
//! A plan completes when the first change starts, Terraform prints its summary, Pulumi closes all preview providers, or the
//! command exits.
//!
//! A script may start several hosts in sequence, for example to plan and then apply. Each host has its own stages.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use denobridge_core::call::LogSink;
use denobridge_core::hinted::HintLine;
use denobridge_core::{Diagnostic, Diagnostics};
use tokio::sync::Mutex;

use super::json_output::Stream;
use super::review::complete_plans;
use super::server::ReportFn;
use super::wire::StageRequest;
use crate::Hook;
use crate::configuration::FailMode;
use crate::engine::{CallContext, Engine, HookCall, Outcome};
use crate::protocol::{Counts, Host, HostKind, Operation, Phase, Run, Stage, StageEvent};
use crate::saved_plan::SavedPlan;
use crate::unit::Unit;

/// Names of integrations, or source addresses of providers.
type NameSet = BTreeSet<Arc<str>>;

/// Passes through a stage are numbered from 1.
const FIRST_PASS: u32 = 1;

/// The hooks that can deny a saved plan's changes, without the participation of a provider.
const PLAN_CHECK_HOOKS: [Hook; 6] = [
    Hook::PrePlan,
    Hook::PostPlan,
    Hook::PlanStageComplete,
    Hook::ApplyStageStart,
    Hook::PreApply,
    Hook::PreInvokeAction,
];

/// A provider process: its connection, and the host that it belongs to.
#[derive(Clone, Debug)]
pub(super) struct Peer {
    pub(super) connection: u64,
    pub(super) host: Arc<str>,
}

impl Peer {
    /// The connection number reserved for saved plans. Provider connections are numbered from 1.
    const SAVED_PLAN: u64 = 0;

    /// Creates a peer that represents the providers of `host` while its saved plan is reviewed.
    pub(super) fn saved_plan(host: &Arc<str>) -> Self {
        Self { connection: Self::SAVED_PLAN, host: Arc::clone(host) }
    }
}

/// The stages of a run.
pub(super) struct StageTracker {
    engine: Arc<Engine>,
    /// The operation inferred from the command line.
    operation: Operation,
    sequence: AtomicU64,
    hosts: Mutex<RunProgress>,
    /// Prints diagnostics that the host cannot receive.
    report: ReportFn,
    /// Terraform's JSON output, if available.
    stream: Option<Arc<Stream>>,
}

#[derive(Default)]
struct RunProgress {
    by_process: BTreeMap<Arc<str>, HostProgress>,
    /// Whether a hard integration has refused at the end of a stage.
    denied: bool,
    /// The running commands whose plan stage is completed by a review.
    reviewed: NameSet,
    has_reviewed: bool,
}

struct HostProgress {
    /// The run and host, as reported by the first provider.
    run: Run,
    host: Host,
    unit: Unit,
    connections: BTreeSet<u64>,
    /// Integrations whose scope includes a provider that has connected.
    matched: BTreeSet<Arc<str>>,
    initialized: StartEventState,
    ready: StartEventState,
    plan: Option<StageProgress>,
    apply: Option<StageProgress>,
}

impl HostProgress {
    fn new(stage: &StageRequest) -> Self {
        Self {
            run: stage.run.clone(),
            host: stage.host.clone(),
            unit: stage.unit.clone(),
            connections: BTreeSet::new(),
            matched: BTreeSet::new(),
            initialized: StartEventState::default(),
            ready: StartEventState::default(),
            plan: None,
            apply: None,
        }
    }
}

/// Tracks an event that each integration receives once, for the first provider in its scope.
#[derive(Default)]
struct StartEventState {
    /// Whether any provider has reached the event.
    has_started: bool,
    notified: BTreeSet<Arc<str>>,
    /// The diagnostics of an integration that denied the event. Every provider that reaches it later is denied too.
    denial: Option<Diagnostics>,
}

struct StageProgress {
    started_at: Instant,
    pass: u32,
    started: StartEventState,
    counts: Counts,
    /// The providers that are in the stage.
    open: BTreeSet<(u64, Arc<str>)>,
    /// The providers that have completed the stage.
    ended: BTreeSet<Arc<str>>,
    is_complete: bool,
    /// The plan file of this stage, which is more exact than `counts`.
    saved: Option<Arc<SavedPlan>>,
}

impl StageProgress {
    fn new(pass: u32) -> Self {
        Self {
            started_at: Instant::now(),
            pass,
            started: StartEventState::default(),
            counts: Counts::default(),
            open: BTreeSet::new(),
            ended: BTreeSet::new(),
            is_complete: false,
            saved: None,
        }
    }

    /// Returns `true` if this provider has already completed the stage and no provider is still in it.
    fn is_complete_for(&self, stage: &StageRequest) -> bool {
        self.open.is_empty() && self.ended.contains(&stage.provider)
    }

    /// Returns `true` if `stage` starts the second of the two plans in `terraform destroy`.
    fn starts_second_destroy_plan(&self, operation: Operation, stage: &StageRequest) -> bool {
        operation == Operation::Destroy
            && stage.run.host == HostKind::Terraform
            && self.pass == FIRST_PASS
            && !self.is_complete
            && self.is_complete_for(stage)
    }

    /// Returns `true` if `stage` starts another of the plan and apply cycles in `terraform test`.
    fn starts_next_test_cycle(&self, stage: &StageRequest) -> bool {
        stage.is_test && (self.is_complete || self.is_complete_for(stage))
    }

    /// Returns `true` if a repeated plan stage starts an apply in a host, such as OpenTofu, that does not announce one.
    ///
    /// Terraform announces its applies. There, a repeated plan stage comes from another configuration of the provider.
    fn starts_implicit_apply(&self, operation: Operation, stage: &StageRequest) -> bool {
        operation == Operation::Apply
            && stage.run.host == HostKind::Terraform
            && stage.host.name != "terraform"
            && self.is_complete_for(stage)
    }
}

impl StageTracker {
    /// Creates a run with no open stages.
    pub(super) fn new(
        engine: Arc<Engine>,
        operation: Operation,
        report: ReportFn,
        stream: Option<Arc<Stream>>,
    ) -> Self {
        Self { engine, operation, sequence: AtomicU64::new(0), hosts: Mutex::default(), report, stream }
    }

    /// Assigns the run-wide ID, sequence number and operation to an event.
    pub(super) fn assign_run_fields(&self, run: &mut Run) {
        run.id = Arc::clone(self.engine.run_dir().id());
        run.seq = self.sequence.fetch_add(1, Ordering::Relaxed) + 1;
        run.operation = self.requested_operation(run);
    }

    /// Handles the start or end of a provider's stage.
    pub(super) async fn handle_stage(&self, peer: &Peer, stage: StageRequest, log: &Arc<dyn LogSink>) -> Outcome {
        let mut hosts = self.hosts.lock().await;
        self.finish_earlier_hosts(&mut hosts, peer).await;

        let RunProgress { by_process, denied, reviewed, .. } = &mut *hosts;
        let host = by_process.entry(Arc::clone(&peer.host)).or_insert_with(|| HostProgress::new(&stage));
        let provider = &stage.provider;

        // Track the live providers and the integrations in their scope. A replayed plan is not a real connection.
        if peer.connection != Peer::SAVED_PLAN {
            host.connections.insert(peer.connection);
            for integration in &self.engine.configuration().integrations {
                if stage.is_in_scope(integration) {
                    host.matched.insert(Arc::clone(&integration.name));
                }
            }
        }

        // Every provider reports its own stages, but each integration receives a start event only once per stage. The
        // stage's state is moved out of `host` during the call, because `send_start_event` also borrows `host`.
        let key = (peer.connection, Arc::clone(provider));
        match stage.hook {
            Hook::InitStageStart => {
                let mut started = std::mem::take(&mut host.initialized);
                let outcome = self.send_start_event(&mut started, host, &stage, FIRST_PASS, log).await;
                host.initialized = started;
                outcome
            }
            Hook::InitStageComplete => {
                let mut started = std::mem::take(&mut host.ready);
                let outcome = self.send_start_event(&mut started, host, &stage, FIRST_PASS, log).await;
                host.ready = started;
                outcome
            }
            Hook::PlanStageStart => {
                let operation = self.requested_operation(&stage.run);
                let is_reviewed = reviewed.contains(&peer.host);

                // `terraform destroy` plans twice. Complete the first pass when the second one starts.
                if !is_reviewed
                    && let Some(progress) = &host.plan
                    && progress.starts_second_destroy_plan(operation, &stage)
                {
                    self.complete_plan(host, denied).await;
                    host.plan = Some(StageProgress::new(FIRST_PASS + 1));
                }

                // `terraform test` plans and applies repeatedly, and each cycle has its own stages.
                if let Some(progress) = &host.plan
                    && progress.starts_next_test_cycle(&stage)
                {
                    let pass = progress.pass + 1;
                    self.complete_stages(host, denied).await;
                    host.plan = Some(StageProgress::new(pass));
                    host.apply = None;
                }

                // Ignore a provider that starts a plan stage after the run has moved on to the apply.
                let mut progress = host.plan.take().unwrap_or_else(|| StageProgress::new(FIRST_PASS));
                let is_past_planning =
                    progress.is_complete || (!is_reviewed && progress.starts_implicit_apply(operation, &stage));
                let outcome = if is_past_planning {
                    Outcome::default()
                } else {
                    progress.open.insert(key);
                    self.send_start_event(&mut progress.started, host, &stage, progress.pass, log).await
                };
                host.plan = Some(progress);
                outcome
            }
            Hook::ApplyStageStart => {
                self.complete_plan(host, denied).await;

                let mut progress = host.apply.take().unwrap_or_else(|| StageProgress::new(FIRST_PASS));
                progress.open.insert(key);
                let outcome = self.send_start_event(&mut progress.started, host, &stage, FIRST_PASS, log).await;
                host.apply = Some(progress);
                outcome
            }
            hook => {
                // One provider has completed its stage. Add its counts to the run-wide stage, which completes later.
                let progress = if hook == Hook::PlanStageComplete { &mut host.plan } else { &mut host.apply };
                if let Some(progress) = progress
                    && !progress.is_complete
                    && progress.open.remove(&key)
                {
                    progress.ended.insert(Arc::clone(provider));
                    progress.counts += stage.counts.unwrap_or_default();
                }
                Outcome::default()
            }
        }
    }

    /// Returns the operation that the host performs.
    fn requested_operation(&self, run: &Run) -> Operation {
        if self.operation == Operation::Unknown { run.operation } else { self.operation }
    }

    /// Sends the event to this provider's integrations that have not received it yet.
    async fn send_start_event(
        &self,
        started: &mut StartEventState,
        host: &HostProgress,
        stage: &StageRequest,
        pass: u32,
        log: &Arc<dyn LogSink>,
    ) -> Outcome {
        // A denied stage stays denied for every provider that starts it later.
        if let Some(denial) = &started.denial {
            return Outcome { diagnostics: denial.clone(), denied: true };
        }

        let integrations = &self.engine.configuration().integrations;
        let recipients: BTreeSet<Arc<str>> = integrations
            .iter()
            .filter(|integration| stage.is_in_scope(integration) && !started.notified.contains(&integration.name))
            .map(|integration| Arc::clone(&integration.name))
            .collect();

        // Send the first event even if it has no recipients, so that the report records it.
        if started.has_started && recipients.is_empty() {
            return Outcome::default();
        }
        started.has_started = true;

        let event = self.stage_event(host, stage.hook, pass);
        let outcome = self.call_hook(host, stage.hook, &recipients, &event, Some(log)).await;

        started.notified.extend(recipients);
        if outcome.denied {
            started.denial = Some(outcome.diagnostics.clone());
        }
        outcome
    }

    /// Completes the plan stage before the first change.
    pub(super) async fn on_before_changes(&self, peer: &Peer) {
        let mut hosts = self.hosts.lock().await;
        let RunProgress { by_process, denied, .. } = &mut *hosts;
        if let Some(host) = by_process.get_mut(&peer.host) {
            self.complete_plan(host, denied).await;
        }
    }

    /// Completes the plan stage after Terraform prints its summary.
    pub(super) async fn on_plan_summary(&self) {
        let mut hosts = self.hosts.lock().await;
        let RunProgress { by_process, denied, reviewed, .. } = &mut *hosts;

        // The plan stage of a checked command is completed by its review instead.
        if !reviewed.is_empty() {
            return;
        }

        // The JSON output covers a single command, so the summary belongs to the host that is still planning.
        let planning_host =
            by_process.values_mut().find(|host| host.plan.as_ref().is_some_and(|plan| !plan.is_complete));
        if let Some(host) = planning_host {
            self.complete_plan(host, denied).await;
        }
    }

    /// Completes a host's plan stage with the contents of its plan file. Returns `false` if the run has been denied.
    pub(super) async fn complete_saved_plan(&self, host: &str, plan: Arc<SavedPlan>) -> bool {
        let mut hosts = self.hosts.lock().await;
        let RunProgress { by_process, denied, .. } = &mut *hosts;

        if let Some(host) = by_process.get_mut(host)
            && let Some(progress) = &mut host.plan
        {
            // An integration that checks the plan is enforced even if no provider in its scope is wrapped.
            for integration in &self.engine.configuration().integrations {
                let name = &integration.name;
                let checks_plan = PLAN_CHECK_HOOKS.iter().any(|hook| self.engine.subscribes(name, *hook));
                if checks_plan && progress.started.notified.contains(name) && self.engine.concerns(&plan, integration) {
                    host.matched.insert(Arc::clone(name));
                }
            }

            progress.saved = Some(plan);
            self.complete_plan(host, denied).await;
        }

        !*denied
    }

    /// Registers a checked command. Its plan stage stays open until its plan has been reviewed.
    pub(super) async fn begin_command(&self, host: &Arc<str>) {
        let mut hosts = self.hosts.lock().await;
        hosts.reviewed.insert(Arc::clone(host));
        hosts.has_reviewed = true;
    }

    /// Unregisters a checked command, so that the next command or the end of the run completes its stages.
    pub(super) async fn end_command(&self, host: &str) {
        self.hosts.lock().await.reviewed.remove(host);
    }

    /// Makes the run fail, even if its command succeeds.
    pub(super) async fn mark_failed(&self) {
        self.hosts.lock().await.denied = true;
    }

    /// Handles a provider's disconnection.
    pub(super) async fn on_disconnect(&self, peer: &Peer) {
        let mut hosts = self.hosts.lock().await;
        let RunProgress { by_process, denied, reviewed, .. } = &mut *hosts;
        let Some(host) = by_process.get_mut(&peer.host) else { return };

        host.connections.remove(&peer.connection);
        for progress in [&mut host.plan, &mut host.apply].into_iter().flatten() {
            let disconnected: Vec<_> =
                progress.open.iter().filter(|(connection, _)| *connection == peer.connection).cloned().collect();
            for key in disconnected {
                progress.open.remove(&key);
                let (_, provider) = key;
                progress.ended.insert(provider);
            }
        }

        // Pulumi keeps all providers running until the preview ends, so the last disconnection marks that end.
        let ends_preview = host.run.host == HostKind::Pulumi && host.connections.is_empty() && host.apply.is_none();
        if ends_preview && !reviewed.contains(&peer.host) {
            self.complete_plan(host, denied).await;
        }
    }

    /// Completes all stages after the command exits. Returns whether a hard integration rejected one.
    pub(super) async fn finish(&self) -> bool {
        let mut hosts = self.hosts.lock().await;
        let RunProgress { by_process, denied, .. } = &mut *hosts;
        for host in by_process.values_mut() {
            self.complete_stages(host, denied).await;
        }

        self.warn_unmatched_integrations(&hosts);
        self.warn_about_unseen_plan(&hosts);
        hosts.denied
    }

    /// Warns about hard integrations that matched no provider, which is probably a misconfiguration.
    fn warn_unmatched_integrations(&self, hosts: &RunProgress) {
        // A failed or empty plan is no evidence that a scope is wrong.
        let has_plan = hosts
            .by_process
            .values()
            .flat_map(|host| &host.plan)
            .filter_map(|progress| progress.saved.as_ref())
            .any(|plan| !plan.providers.is_empty());
        if self.operation == Operation::Unknown || hosts.denied || (hosts.has_reviewed && !has_plan) {
            return;
        }

        let is_matched = |name: &Arc<str>| hosts.by_process.values().any(|host| host.matched.contains(name));
        for integration in &self.engine.configuration().integrations {
            if integration.fail_mode != FailMode::Hard || is_matched(&integration.name) {
                continue;
            }

            (self.report)(&Diagnostic::warning(
                format!("[{}] was not enforced: no provider in its scope connected during this run", integration.name),
                HintLine(
                    "check that the integration's `scope` is correct, that the providers are wrapped, and that the \
                     command does not clear environment variables",
                )
                .to_string(),
            ));
        }
    }

    /// Warns if soft integrations saw nothing of a plan or an apply. Their silence would look like approval.
    fn warn_about_unseen_plan(&self, hosts: &RunProgress) {
        if self.operation == Operation::Unknown || hosts.has_reviewed || !hosts.by_process.is_empty() {
            return;
        }

        let integrations = &self.engine.configuration().integrations;
        if integrations.is_empty() || integrations.iter().any(|integration| integration.fail_mode == FailMode::Hard) {
            return;
        }

        let summary =
            "integrations did not see this command, because all of them are soft and no provider participated";
        let hint =
            HintLine("to try a soft policy on every provider, check a plan with `denobridge integrations review`");
        (self.report)(&Diagnostic::warning(summary, hint.to_string()));
    }

    /// Completes the open stages of the command's earlier hosts.
    async fn finish_earlier_hosts(&self, hosts: &mut RunProgress, peer: &Peer) {
        let RunProgress { by_process, denied, reviewed, .. } = hosts;
        if by_process.contains_key(&peer.host) {
            return;
        }

        for (name, host) in by_process {
            if host.connections.is_empty() && !reviewed.contains(name) {
                self.complete_stages(host, denied).await;
            }
        }
    }

    async fn complete_plan(&self, host: &mut HostProgress, refused: &mut bool) {
        if let Some(progress) = host.plan.take() {
            host.plan = Some(self.complete_stage(host, progress, Hook::PlanStageComplete, refused).await);
        }
    }

    /// Completes a host's open stages.
    async fn complete_stages(&self, host: &mut HostProgress, refused: &mut bool) {
        self.complete_plan(host, refused).await;
        if let Some(progress) = host.apply.take() {
            host.apply = Some(self.complete_stage(host, progress, Hook::ApplyStageComplete, refused).await);
        }
    }

    async fn complete_stage(
        &self,
        host: &HostProgress,
        mut progress: StageProgress,
        hook: Hook,
        refused: &mut bool,
    ) -> StageProgress {
        if progress.is_complete {
            return progress;
        }
        progress.is_complete = true;

        let event = || StageEvent {
            counts: Some(progress.counts),
            duration_ms: Some(u64::try_from(progress.started_at.elapsed().as_millis()).unwrap_or(u64::MAX)),
            summary: Some(progress.counts.summary(hook == Hook::ApplyStageComplete)),
            changes: match &self.stream {
                Some(stream) if hook == Hook::PlanStageComplete => stream.planned_changes(),
                _ => None,
            },
            ..self.stage_event(host, hook, progress.pass)
        };

        // Only the integrations that saw the stage start see it complete. Prefer the totals of a saved plan, which are
        // more exact than the providers' counts.
        let recipients = &progress.started.notified;
        let outcome = match &progress.saved {
            Some(plan) => complete_plans(&self.engine, &host.host, &[plan], recipients, event).await,
            None => self.call_hook(host, hook, recipients, &event(), None).await,
        };

        for diagnostic in outcome.diagnostics.iter() {
            (self.report)(diagnostic);
        }
        *refused |= outcome.denied || outcome.diagnostics.has_errors();
        progress
    }

    fn stage_event(&self, host: &HostProgress, hook: Hook, pass: u32) -> StageEvent {
        let mut run = host.run.clone();
        self.assign_run_fields(&mut run);
        run.provider = None;
        run.pass = pass;

        match hook {
            Hook::InitStageStart | Hook::InitStageComplete => run.stage = Stage::Init,
            Hook::ApplyStageStart | Hook::ApplyStageComplete => {
                run.stage = Stage::Apply;
                run.phase = Phase::Apply;
            }
            _ => {
                run.stage = Stage::Plan;
                run.phase = Phase::Plan;
            }
        }

        StageEvent::new(run)
    }

    async fn call_hook(
        &self,
        host: &HostProgress,
        hook: Hook,
        recipients: &NameSet,
        event: &StageEvent,
        log: Option<&Arc<dyn LogSink>>,
    ) -> Outcome {
        let context = CallContext { unit: Some(&host.unit), ..CallContext::default() };
        let call = HookCall { log, ..HookCall::for_stage(hook, &event.run, &host.host, recipients, context) };
        self.engine.call_stage_hook(&call, event).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::samples;

    fn stage_request(name: &str) -> StageRequest {
        let sampled = samples().into_iter().find(|(hook, _)| *hook == Hook::PlanStageStart);
        let Some((hook, crate::protocol::Event::Stage(StageEvent { run, .. }))) = sampled else { panic!("no sample") };
        let host = Host { name: name.to_owned(), version: None, kind: HostKind::Terraform };
        StageRequest {
            sample_types: Vec::new(),
            id: 1,
            hook,
            run,
            host,
            provider: "acme/store".into(),
            counts: None,
            is_test: false,
            unit: Unit::default(),
        }
    }

    #[test]
    fn late_configure_starts_apply_only_for_opentofu() {
        let mut progress = StageProgress::new(1);
        assert!(!progress.starts_implicit_apply(Operation::Apply, &stage_request("tofu")), "it is the first");
        progress.ended.insert("acme/store".into());
        assert!(progress.starts_implicit_apply(Operation::Apply, &stage_request("tofu")));
        assert!(!progress.starts_implicit_apply(Operation::Apply, &stage_request("terraform")));
        assert!(!progress.starts_implicit_apply(Operation::Plan, &stage_request("tofu")));
        progress.open.insert((1, "acme/other".into()));
        assert!(!progress.starts_implicit_apply(Operation::Apply, &stage_request("tofu")), "somebody is still at it");
    }

    #[test]
    fn only_destroy_plans_twice() {
        let mut progress = StageProgress::new(1);
        progress.ended.insert("acme/store".into());
        assert!(progress.starts_second_destroy_plan(Operation::Destroy, &stage_request("terraform")));
        assert!(!progress.starts_second_destroy_plan(Operation::Apply, &stage_request("terraform")));
        progress.pass = 2;
        assert!(!progress.starts_second_destroy_plan(Operation::Destroy, &stage_request("terraform")));
    }
}
