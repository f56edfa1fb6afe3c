//! Evaluates integrations against saved plans and Pulumi previews.
//!
//! `plan -out` is reviewed after the command, in place of the providers' own plan events. A plan that is about to be applied
//! is reviewed before the command starts. No decision is stored between runs, so the origin of a plan file does not matter.

mod active_plans;
mod buffered_events;
mod rejected_plan;
mod replay;

use std::collections::HashMap;
use std::sync::Arc;

use denobridge_core::{Diagnostic, Diagnostics};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::command::CheckResult;
use super::json_output::ReportedAddress;
use super::server::ReportFn;
use super::stages::{Peer, StageTracker};
use super::wire::HookRequest;
use crate::Hook;
use crate::configuration::FailMode;
use crate::engine::Engine;
use crate::protocol::{Host, HostKind, Operation};
use crate::redaction::KnownSecrets;
use crate::run_state::{CommandDir, RunLocation};
use crate::saved_plan::{PlanCommand, PlanUsage, PreviewStep, SavedPlan};

use active_plans::{ActivePlans, set_apply_phase};
use buffered_events::{BufferedEvents, PreviewedEvents};
use replay::{PlanOrigin, PlanReplay};

/// The name of a command that has no folder, and that all providers belong to.
pub(super) const DEFAULT_COMMAND: &str = "command";

/// The checked commands of one run.
pub(super) struct PlanReviewer {
    engine: Arc<Engine>,
    operation: Arc<StageTracker>,
    report: ReportFn,
    /// The running commands, by name.
    commands: Mutex<HashMap<Arc<str>, CommandState>>,
    /// The contents of the plan files that this run has written and accepted.
    accepted: Mutex<Vec<Vec<u8>>>,
    applying: ActivePlans,
    interruption: CancellationToken,
}

enum CommandState {
    Planning(BufferedEvents),
    Applying(PreviewedEvents),
}

impl PlanReviewer {
    pub(super) fn new(engine: Arc<Engine>, operation: Arc<StageTracker>, report: ReportFn) -> Self {
        let (commands, accepted, applying, interruption) = Default::default();
        Self { engine, operation, report, commands, accepted, applying, interruption }
    }

    pub(super) fn interrupt(&self) {
        self.interruption.cancel();
    }

    pub(super) async fn begin_command(&self, host: &Arc<str>) {
        self.commands.lock().insert(Arc::clone(host), CommandState::Planning(BufferedEvents::default()));
        self.operation.begin_command(host).await;
    }

    pub(super) async fn end_command(&self, host: &str) {
        self.commands.lock().remove(host);
        self.applying.end(host);
        self.operation.end_command(host).await;
    }

    /// The checked command that a provider belongs to. An older provider names none, and belongs to the only one.
    pub(super) fn resolve_host(&self, named: Option<Arc<str>>) -> Option<Arc<str>> {
        let commands = self.commands.lock();
        match named {
            Some(name) if !commands.contains_key(DEFAULT_COMMAND) => commands.contains_key(&name).then_some(name),
            _ => commands.keys().next().filter(|_| commands.len() == 1).cloned(),
        }
    }

    pub(super) fn is_applying(&self, host: &str) -> bool {
        matches!(self.commands.lock().get(host), Some(CommandState::Applying(_)))
    }

    /// Withholds a plan event that a review replaces, and marks one that repeats a review.
    pub(super) fn intercept(&self, host: &str, mut request: HookRequest) -> Option<HookRequest> {
        // A provider's planning error never reaches a plan.
        let mut diagnostics = request.messages.iter().filter_map(|message| message["diagnostics"].as_array()).flatten();
        if !matches!(request.hook, Hook::PrePlan | Hook::PostPlan) || diagnostics.any(|one| one["severity"] == "error")
        {
            return Some(request);
        }
        match self.commands.lock().get_mut(host) {
            Some(CommandState::Planning(held)) => {
                held.add(request);
                return None;
            }
            Some(CommandState::Applying(previewed)) if previewed.contains(&request) => set_apply_phase(&mut request),
            _ => {}
        }
        Some(request)
    }

    /// Applies the saved plan's sensitivity marks to an event, and returns its address if that is unambiguous.
    pub(super) fn apply_plan_marks(
        &self,
        peer: &Peer,
        request: &mut HookRequest,
        secrets: &KnownSecrets,
    ) -> Option<ReportedAddress> {
        self.applying.apply_to_request(peer, request, secrets, self.engine.configuration())
    }

    /// Reviews the plan file that `command` has written, or is about to apply.
    pub(super) async fn check_plan_file(
        &self,
        host: &Arc<str>,
        command: &PlanCommand,
        dir: Option<&CommandDir>,
    ) -> CheckResult {
        let applies = command.usage() == PlanUsage::Applies;
        let contents = tokio::fs::read(command.path()).await.ok();
        let mut decision = CheckResult::default();
        let has_accepted_resources = match self.read_plan(command).await {
            Ok(plan) => {
                let origin = PlanOrigin {
                    host: Host {
                        name: command.program_name(),
                        version: plan.version.clone(),
                        kind: HostKind::Terraform,
                    },
                    operation: if applies { Operation::Apply } else { Operation::Plan },
                    location: command.location(),
                    participants: dir.map(CommandDir::participants).unwrap_or_default(),
                    // Integrations must not count a plan twice.
                    is_new: !applies || !contents.as_ref().is_some_and(|it| self.accepted.lock().contains(it)),
                };
                let is_accepted = self.replay(host, &plan, origin, Vec::new()).await;
                if applies {
                    self.applying.begin(host, &plan);
                }
                decision.needs_variables = plan.needs_variables;
                decision.is_accepted = self.complete_plan_stage(host, plan).await;
                is_accepted
            }
            Err(diagnostics) => {
                decision.is_accepted = self.print_diagnostics(&diagnostics).await;
                decision.is_accepted
            }
        };
        if applies {
            self.commands.lock().insert(Arc::clone(host), CommandState::Applying(PreviewedEvents::default()));
        } else if decision.is_accepted {
            self.accepted.lock().extend(contents);
        } else if !has_accepted_resources && let Some(notice) = rejected_plan::quarantine_plan(command) {
            (self.report)(&notice);
        }
        decision
    }

    /// Reviews the preview of the Pulumi command that is about to start.
    pub(super) async fn check_preview(&self, dir: &CommandDir, destroys: bool, steps: Vec<PreviewStep>) -> CheckResult {
        let host = dir.name();
        let mut names = steps.first().map_or("", |step| &step.urn).trim_start_matches("urn:pulumi:").split("::");
        let origin = PlanOrigin {
            host: Host { name: "pulumi".to_owned(), version: None, kind: HostKind::Pulumi },
            operation: if destroys { Operation::Destroy } else { Operation::Apply },
            location: RunLocation {
                workspace: names.next().map(Into::into),
                project: names.next().map(Into::into),
                state_file: None,
            },
            participants: dir.participants(),
            is_new: true,
        };
        let plan = Arc::new(SavedPlan::from(steps));
        plan.changes.iter().for_each(|change| change.register_secrets(self.engine.known_secrets()));
        let (mut previewed, mut events) = (PreviewedEvents::default(), Vec::new());
        if let Some(progress) = self.commands.lock().get_mut(&host) {
            if let CommandState::Planning(held) = progress {
                events.extend(plan.changes.iter().map(|change| held.take(change, &mut previewed)));
            }
            *progress = CommandState::Applying(previewed);
        }
        self.replay(&host, &plan, origin, events).await;
        CheckResult { is_accepted: self.complete_plan_stage(&host, plan).await, needs_variables: false }
    }

    /// Sends the plan's events, except for `plan-stage-complete`. Returns whether all were accepted.
    async fn replay(
        &self,
        host: &Arc<str>,
        plan: &SavedPlan,
        origin: PlanOrigin,
        events: Vec<Vec<HookRequest>>,
    ) -> bool {
        let replay = PlanReplay::new(&self.engine, &self.operation, origin, plan);
        let diagnostics = self.interruption.run_until_cancelled(replay.send(host, events)).await;
        self.print_diagnostics(&diagnostics.unwrap_or_else(interrupted_diagnostics)).await
    }

    /// Sends `plan-stage-complete`. Returns whether nothing in the run has been refused.
    async fn complete_plan_stage(&self, host: &str, plan: Arc<SavedPlan>) -> bool {
        self.operation.complete_saved_plan(host, plan).await && self.engine.run_dir().halted().is_none()
    }

    /// Reads the plan and registers its secrets for redaction.
    async fn read_plan(&self, command: &PlanCommand) -> Result<Arc<SavedPlan>, Diagnostics> {
        let plan = self.interruption.run_until_cancelled(command.read()).await.ok_or_else(interrupted_diagnostics)?;
        let plan = plan.map_err(|reason| self.unreadable_plan_diagnostics(command, &reason))?;
        let known = self.engine.known_secrets();
        plan.other_values.iter().for_each(|value| known.learn_schemaless(value));
        plan.changes.iter().for_each(|change| change.register_secrets(known));
        Ok(Arc::new(plan))
    }

    /// An unreadable plan is an error if any integration is hard: its scope cannot be checked either.
    fn unreadable_plan_diagnostics(&self, command: &PlanCommand, reason: &str) -> Diagnostics {
        let integrations = &self.engine.configuration().integrations;
        let hard: Vec<&str> = integrations
            .iter()
            .filter(|integration| integration.fail_mode == FailMode::Hard)
            .map(|integration| &*integration.name)
            .collect();
        let summary = format!("cannot read the saved plan {}", command.file());
        let detail = format!(
            "{}\nhint: check the path and run `{} init`, or create the plan again",
            self.engine.known_secrets().scrub(reason),
            command.program_name()
        );
        if hard.is_empty() {
            return Diagnostic::warning(format!("{summary}; integrations will not check it"), detail).into();
        }
        Diagnostic::error(format!("[{}] {summary}", hard.join(", ")), detail).into()
    }

    /// Prints diagnostics. Returns whether they allow the run to succeed.
    async fn print_diagnostics(&self, diagnostics: &Diagnostics) -> bool {
        diagnostics.iter().for_each(|diagnostic| (self.report)(diagnostic));
        if diagnostics.has_errors() {
            self.operation.mark_failed().await;
        }
        !diagnostics.has_errors()
    }
}

fn interrupted_diagnostics() -> Diagnostics {
    Diagnostic::error("interrupted while checking the saved plan", "").into()
}
