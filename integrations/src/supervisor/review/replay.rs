//! Sends a saved plan to integrations as the events that its providers would send.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::{Call, Diagnostic, Diagnostics};
use futures::{StreamExt as _, stream};
use serde::Serialize;

use crate::Hook;
use crate::configuration::{FailMode, names_provider};
use crate::engine::{Engine, HookCall, Label, Recipients};
use crate::protocol::{
    Action, Event, Host, HostKind, InstanceEvent, Operation, Phase, Provider, Resource, Run, Stage, State,
};
use crate::redaction::{self, KnownSecrets, View};
use crate::run_state::RunLocation;
use crate::saved_plan::{InstanceChange, SavedPlan};
use crate::supervisor::dispatch::dispatch_event;
use crate::supervisor::stages::{Peer, StageTracker};
use crate::supervisor::wire::{HookRequest, StageRequest};

/// How many resources are checked concurrently: Terraform's default parallelism.
const PARALLELISM: usize = 10;

/// The command that a plan belongs to.
pub(super) struct PlanOrigin {
    pub(super) host: Host,
    pub(super) operation: Operation,
    pub(super) location: RunLocation,
    /// The source addresses of the providers that send their own events.
    pub(super) participants: Vec<String>,
    /// Whether integrations have yet to receive the plan events.
    pub(super) is_new: bool,
}

pub(super) struct PlanReplay<'a> {
    engine: &'a Engine,
    operation: &'a StageTracker,
    plan: &'a SavedPlan,
    run: Run,
    origin: PlanOrigin,
}

/// One event about a change.
#[derive(Clone, Copy)]
struct ReplayStep<'a> {
    hook: Hook,
    action: Option<Action>,
    recipients: Recipients<'a>,
}

#[derive(Serialize)]
struct HookParams<'a> {
    #[serde(flatten)]
    event: Event,
    #[serde(skip_serializing_if = "Option::is_none")]
    action_reason: Option<&'a str>,
}

impl<'a> PlanReplay<'a> {
    pub(super) fn new(
        engine: &'a Engine,
        operation: &'a StageTracker,
        origin: PlanOrigin,
        plan: &'a SavedPlan,
    ) -> Self {
        let run = Run {
            id: Arc::clone(engine.run_dir().id()),
            seq: 0,
            host: origin.host.kind,
            operation: origin.operation,
            stage: Stage::Plan,
            pass: 1,
            phase: Phase::Plan,
            workspace: origin.location.workspace.clone(),
            project: origin.location.project.clone(),
            provider: None,
        };
        Self { engine, operation, plan, run, origin }
    }

    /// Starts the plan stage of `host`, and sends the events of each resource. `held` has the providers' own events for
    /// each change, if there are any.
    pub(super) async fn send(self, host: &Arc<str>, held: Vec<Vec<HookRequest>>) -> Diagnostics {
        let mut diagnostics = if self.origin.is_new { self.start_stages(host).await } else { Diagnostics::new() };
        if diagnostics.has_errors() {
            return diagnostics;
        }
        diagnostics.extend(self.engine.check_filters(self.plan.types.clone()).await);
        let changes = self.plan.changes.iter().zip(held.into_iter().chain(std::iter::repeat_with(Vec::new)));
        let resources = changes.filter(|(change, _)| change.action.is_some());
        let checks: Vec<_> = resources.map(|(change, held)| self.check_change(change, held)).collect();
        let mut checks = stream::iter(checks).buffered(PARALLELISM);
        while let Some(more) = checks.next().await {
            diagnostics.extend(more);
        }
        for invocation in self.plan.invocations.iter().filter(|it| self.is_apply() && !self.provider_sends_events(it)) {
            let (hook, known) = (Hook::PreInvokeAction, self.engine.known_secrets().scoped());
            let names = self.hard_subscribers(hook, invocation);
            if !names.is_empty() && !diagnostics.has_errors() {
                invocation.register_secrets(&known);
                let step = ReplayStep { hook, action: None, recipients: Recipients::Named(&names) };
                diagnostics
                    .extend(self.call_hook(step, invocation, crate::report::next_request_number(), &known).await);
            }
        }
        diagnostics
    }

    /// Integrations that a running provider has already notified are not notified again.
    async fn start_stages(&self, host: &Arc<str>) -> Diagnostics {
        let (peer, call) = (Peer::saved_plan(host), Call::default());
        let mut diagnostics = Diagnostics::new();
        for hook in [Hook::InitStageStart, Hook::InitStageComplete, Hook::PlanStageStart] {
            for provider in &self.plan.providers {
                let (run, host, provider) = (self.run.clone(), self.origin.host.clone(), Arc::clone(provider));
                let stage = StageRequest { id: 0, hook, run, host, provider, counts: None, is_test: false };
                diagnostics.extend(self.operation.handle_stage(&peer, stage, call.log_sink()).await.diagnostics);
                if diagnostics.has_errors() {
                    return diagnostics;
                }
            }
        }
        diagnostics
    }

    async fn check_change(&self, change: &InstanceChange, held: Vec<HookRequest>) -> Diagnostics {
        let mut diagnostics = Diagnostics::new();
        // The denial that halted the run has been reported, and refuses the whole plan.
        if self.engine.run_dir().halted().is_some() {
            return diagnostics;
        }
        let known = self.engine.known_secrets().scoped();
        change.register_secrets(&known);
        let number = held.last().map_or_else(crate::report::next_request_number, |request| request.number);
        let (mut steps, recipients) = (Vec::new(), Recipients::ForProvider(&change.resource.provider));
        if self.origin.is_new && held.is_empty() {
            steps.push(ReplayStep { hook: Hook::PrePlan, action: None, recipients });
            steps.push(ReplayStep { hook: Hook::PostPlan, action: change.action, recipients });
        }
        let advance = self.early_apply_events(change);
        steps.extend(advance.iter().map(|(action, names)| ReplayStep {
            hook: Hook::PreApply,
            action: Some(*action),
            recipients: Recipients::Named(names),
        }));
        for mut request in held {
            if !diagnostics.has_errors() {
                let secrets = self.engine.known_secrets().with_scope(std::mem::take(&mut request.secrets));
                let outcome = dispatch_event(self.engine, self.operation, request, &secrets, None, None).await;
                diagnostics
                    .extend(outcome.map_or_else(|reason| Diagnostic::error(reason, "").into(), |it| it.diagnostics));
            }
        }
        for step in steps {
            if !diagnostics.has_errors() {
                diagnostics.extend(self.call_hook(step, change, number, &known).await);
            }
        }
        diagnostics
    }

    /// The `pre-apply` events that hard integrations need now, because the provider would send them too late or never.
    fn early_apply_events(&self, change: &InstanceChange) -> Vec<(Action, BTreeSet<Arc<str>>)> {
        let actions = match change.action.filter(|_| self.is_apply()) {
            None | Some(Action::NoOp) => Vec::new(),
            Some(Action::Replace) => vec![Action::Delete, Action::Create],
            Some(action) => vec![action],
        };
        let participates = self.provider_sends_events(change);
        // Under Pulumi, a replacement that overwrites its object deletes nothing.
        let may_overwrite = self.origin.host.kind == HostKind::Pulumi && change.action == Some(Action::Replace);
        let recipients = |action: Action| {
            let mut names = self.hard_subscribers(Hook::PreApply, change);
            let needs_deletion = |name: &str| may_overwrite || !self.engine.subscribes(name, Hook::PostPlan);
            names.retain(|name| !participates || (action == Action::Delete && needs_deletion(name)));
            (action, names)
        };
        actions.into_iter().map(recipients).filter(|(_, names)| !names.is_empty()).collect()
    }

    fn is_apply(&self) -> bool {
        self.origin.operation != Operation::Plan
    }

    fn provider_sends_events(&self, change: &InstanceChange) -> bool {
        self.origin.participants.iter().any(|address| names_provider(address, &change.resource.provider))
    }

    fn hard_subscribers(&self, hook: Hook, change: &InstanceChange) -> BTreeSet<Arc<str>> {
        let hard = self
            .engine
            .configuration()
            .integrations
            .iter()
            .filter(|integration| integration.fail_mode == FailMode::Hard);
        let names = hard
            .filter(|integration| integration.is_for(&change.resource.provider))
            .map(|integration| Arc::clone(&integration.name));
        names.filter(|name| self.engine.subscribes(name, hook)).collect()
    }

    async fn call_hook(
        &self,
        step: ReplayStep<'_>,
        change: &InstanceChange,
        number: u64,
        known: &KnownSecrets,
    ) -> Diagnostics {
        let ReplayStep { hook, action, recipients } = step;
        let Resource { provider, type_name, .. } = &change.resource;
        let mut run =
            Run { provider: Some(Provider { address: Arc::clone(provider), alias_hint: None }), ..self.run.clone() };
        self.operation.assign_run_fields(&mut run);
        let id =
            [&change.prior, &change.proposed].into_iter().find_map(|state| redaction::id(&change.block, state, known));
        let is_planned = hook == Hook::PostPlan;
        let call = HookCall {
            hook,
            run: &run,
            host: &self.origin.host,
            recipients,
            number,
            type_name: Some(type_name),
            id: id.as_deref(),
            action,
            label: &Label::from_address(&change.address()),
            repeated: false,
            log: None,
            secrets: Some(known),
        };
        let params = |view: &View<'_>| HookParams {
            event: Event::Instance {
                run: run.clone(),
                resource: Resource { id: id.clone().filter(|_| view.shows_id()), ..change.resource.clone() },
                event: Box::new(build_event(step, change, view, known)),
            },
            action_reason: change.reason.as_deref().filter(|_| is_planned),
        };
        self.engine.call_hook(&call, params).await.diagnostics
    }
}

fn build_event(
    ReplayStep { hook, action, .. }: ReplayStep<'_>,
    change: &InstanceChange,
    view: &View<'_>,
    known: &KnownSecrets,
) -> InstanceEvent {
    let state = |value| Some(redaction::project(&change.block, value, view, known));
    if hook == Hook::PreInvokeAction {
        return InstanceEvent { config: state(&change.planned), ..InstanceEvent::default() };
    }
    let event = InstanceEvent { prior_state: state(&change.prior), ..InstanceEvent::default() };
    if hook == Hook::PrePlan {
        return InstanceEvent { proposed_state: state(&change.proposed), ..event };
    }
    if hook == Hook::PreApply {
        // Each half of a replacement has only one state.
        let unless = |other, value| if action == Some(other) { Some(State::default()) } else { state(value) };
        let (prior_state, planned_state) =
            (unless(Action::Create, &change.prior), unless(Action::Delete, &change.planned));
        return InstanceEvent { action, prior_state, planned_state, ..event };
    }
    InstanceEvent {
        action,
        planned_state: state(&change.planned),
        requires_replace: Some(
            change.requires_replace.iter().map(|path| redaction::scrubbed_path(path, known)).collect(),
        ),
        diagnostics: Some(Vec::new()),
        duration_ms: Some(0),
        ..event
    }
}
