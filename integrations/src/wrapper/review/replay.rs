//! Sends a saved plan to integrations as the events that its providers would send.

use std::sync::Arc;

use denobridge_core::{Call, Diagnostics};
use futures::{StreamExt as _, stream};
use serde::Serialize;

use crate::Hook;
use crate::engine::{Engine, Label, Question, Who};
use crate::protocol::{self, Event, Host, HostKind, InstanceEvent, Phase, Provider, Resource, Run, Stage};
use crate::redaction::{self, Known, View};
use crate::saved_plan::{Change, PlanCommand, SavedPlan, Usage};
use crate::wrapper::operation::{Peer, RunStages};
use crate::wrapper::wire::StageAsk;

/// How many resources are checked concurrently: Terraform's default parallelism.
const PARALLELISM: usize = 10;

pub(super) struct Replay<'a> {
    engine: &'a Engine,
    operation: &'a RunStages,
    plan: &'a SavedPlan,
    run: Run,
    host: Host,
}

#[derive(Serialize)]
struct Params<'a> {
    #[serde(flatten)]
    event: Event,
    #[serde(skip_serializing_if = "Option::is_none")]
    action_reason: Option<&'a str>,
}

impl<'a> Replay<'a> {
    pub(super) fn new(
        engine: &'a Engine,
        operation: &'a RunStages,
        command: &PlanCommand,
        plan: &'a SavedPlan,
    ) -> Self {
        let place = command.place();
        let run = Run {
            id: Arc::clone(engine.run().id()),
            seq: 0,
            host: HostKind::Terraform,
            operation: match command.usage() {
                Usage::Writes => protocol::Operation::Plan,
                Usage::Applies => protocol::Operation::Apply,
            },
            stage: Stage::Plan,
            pass: 1,
            phase: Phase::Plan,
            workspace: place.workspace,
            project: place.project,
            provider: None,
        };
        let host = Host { name: command.tool(), version: plan.version.clone(), kind: HostKind::Terraform };
        Self { engine, operation, plan, run, host }
    }

    /// Starts the plan stage of `host`, and sends `pre-plan` and `post-plan` for each resource.
    pub(super) async fn send(mut self, host: &Arc<str>) -> Diagnostics {
        let mut diagnostics = self.start_stages(host).await;
        if diagnostics.has_errors() {
            return diagnostics;
        }
        self.run.pass = self.operation.plan_pass(host).await;
        let resources = self.plan.changes.iter().filter(|change| change.action.is_some());
        let checks: Vec<_> = resources.map(|change| self.check(change)).collect();
        let mut checks = stream::iter(checks).buffered(PARALLELISM);
        while let Some(more) = checks.next().await {
            diagnostics.extend(more);
        }
        diagnostics
    }

    /// Integrations that a running provider has already notified are not notified again.
    async fn start_stages(&self, host: &Arc<str>) -> Diagnostics {
        let (peer, call) = (Peer::saved_plan(host), Call::default());
        let mut diagnostics = Diagnostics::new();
        for hook in [Hook::InitStageStart, Hook::InitStageComplete, Hook::PlanStageStart] {
            for provider in &self.plan.providers {
                let (run, host, provider) = (self.run.clone(), self.host.clone(), Arc::clone(provider));
                let stage = StageAsk { id: 0, hook, run, host, provider, counts: None, is_test: false };
                diagnostics.extend(self.operation.stage(&peer, stage, call.log_sink()).await.diagnostics);
                if diagnostics.has_errors() {
                    return diagnostics;
                }
            }
        }
        diagnostics
    }

    async fn check(&self, change: &Change) -> Diagnostics {
        // The denial that halted the run has been reported, and refuses the whole plan.
        if self.engine.run().halted().is_some() {
            return Diagnostics::new();
        }
        let known = self.engine.known().scoped();
        change.register_secrets(&known);
        let number = crate::report::next_request();
        let mut diagnostics = self.ask(Hook::PrePlan, change, number, &known).await;
        if !diagnostics.has_errors() {
            diagnostics.extend(self.ask(Hook::PostPlan, change, number, &known).await);
        }
        diagnostics
    }

    async fn ask(&self, hook: Hook, change: &Change, number: u64, known: &Known) -> Diagnostics {
        let Resource { provider, type_name, .. } = &change.resource;
        let mut run =
            Run { provider: Some(Provider { address: Arc::clone(provider), alias_hint: None }), ..self.run.clone() };
        self.operation.adopt(&mut run);
        let id =
            [&change.prior, &change.proposed].into_iter().find_map(|state| redaction::id(&change.block, state, known));
        let is_planned = hook == Hook::PostPlan;
        let question = Question {
            hook,
            run: &run,
            host: &self.host,
            who: Who::Of(provider),
            number,
            type_name: Some(type_name),
            id: id.as_deref(),
            action: change.action.filter(|_| is_planned),
            label: &Label::address(&change.address()),
            repeated: false,
            log: None,
            secrets: Some(known),
        };
        let params = |view: &View<'_>| Params {
            event: Event::Instance {
                run: run.clone(),
                resource: Resource { id: id.clone().filter(|_| view.shows_id()), ..change.resource.clone() },
                event: Box::new(event(hook, change, view, known)),
            },
            action_reason: change.reason.as_deref().filter(|_| is_planned),
        };
        self.engine.ask(&question, params).await.diagnostics
    }
}

fn event(hook: Hook, change: &Change, view: &View<'_>, known: &Known) -> InstanceEvent {
    let state = |value| Some(redaction::project(&change.block, value, view, known));
    let event = InstanceEvent { prior_state: state(&change.prior), ..InstanceEvent::default() };
    if hook == Hook::PrePlan {
        return InstanceEvent { proposed_state: state(&change.proposed), ..event };
    }
    InstanceEvent {
        action: change.action,
        planned_state: state(&change.planned),
        requires_replace: Some(
            change.requires_replace.iter().map(|path| redaction::scrubbed_path(path, known)).collect(),
        ),
        diagnostics: Some(Vec::new()),
        duration_ms: Some(0),
        ..event
    }
}
