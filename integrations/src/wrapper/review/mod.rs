//! Evaluates integrations against saved plans.
//!
//! `plan -out` is reviewed after the command, in place of the providers' own plan events. `apply FILE` is reviewed before the
//! command starts. No decision is stored between runs, so the origin of a plan file does not matter.

mod applying;
mod replay;
mod written;

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use denobridge_core::{Diagnostic, Diagnostics};
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use super::operation::{Peer, RunStages};
use super::server::Tell;
use super::stream::Located;
use super::wire::Ask;
use crate::Hook;
use crate::configuration::FailMode;
use crate::engine::Engine;
use crate::redaction::Known;
use crate::saved_plan::{PlanCommand, SavedPlan, Usage};

use applying::Applying;
use replay::Replay;
use written::Written;

/// The host name of a command that `denobridge run` starts directly. Its review can begin before it has a process id.
const DIRECT_HOST: &str = "command";

/// The saved plans of one run.
pub(super) struct Reviews {
    engine: Arc<Engine>,
    operation: Arc<RunStages>,
    tell: Tell,
    /// The run's own command, if it uses a plan file.
    direct: OnceLock<PlanCommand>,
    scripted: Mutex<Scripted>,
    applying: Applying,
    interruption: CancellationToken,
}

/// The Terraform commands that a script has started.
#[derive(Default)]
struct Scripted {
    /// Whether each host may proceed.
    admitted: HashMap<Arc<str>, bool>,
    written: Vec<Written>,
}

impl Reviews {
    pub(super) fn new(engine: Arc<Engine>, operation: Arc<RunStages>, tell: Tell) -> Self {
        let (direct, scripted, applying, interruption) = Default::default();
        Self { engine, operation, tell, direct, scripted, applying, interruption }
    }

    /// The host that all providers belong to, if the run's own command uses a plan file.
    pub(super) fn direct_host(&self) -> Option<Arc<str>> {
        self.direct.get().map(|_| DIRECT_HOST.into())
    }

    pub(super) fn interrupt(&self) {
        self.interruption.cancel();
    }

    /// Returns whether the run's own command may start.
    pub(super) async fn before_command(&self, command: PlanCommand) -> bool {
        let command = self.direct.get_or_init(|| command);
        command.usage() == Usage::Writes || self.review_apply(command, &DIRECT_HOST.into(), None).await
    }

    /// Reviews the plan that the run's own command has written, if any.
    pub(super) async fn after_command(&self) {
        let Some(command) = self.writing() else { return };
        let host = DIRECT_HOST.into();
        let is_accepted = match self.read(command).await {
            Ok(plan) => {
                let is_accepted = self.replay(command, &plan, &host).await;
                self.operation.complete_saved_plan(&host, plan).await;
                is_accepted
            }
            Err(diagnostics) => self.announce(&diagnostics).await,
        };
        if !is_accepted && let Some(notice) = written::set_aside(command) {
            (self.tell)(&notice);
        }
    }

    /// Reviews the plan that a script's Terraform command applies, when its first provider is configured.
    ///
    /// # Errors
    /// The plan was refused.
    pub(super) async fn admit(&self, host: &Arc<str>) -> Result<(), Diagnostic> {
        let mut scripted = self.scripted.lock().await;
        if !scripted.admitted.contains_key(host) {
            let is_admitted = match PlanCommand::of_host(host) {
                Some(command) if command.usage() == Usage::Applies => {
                    let author = scripted.written.iter().rev().find_map(|written| written.author_of(&command.path()));
                    self.review_apply(&command, host, author).await
                }
                writing => {
                    scripted.written.extend(writing.map(|command| Written::expect(Arc::clone(host), command.path())));
                    true
                }
            };
            scripted.admitted.insert(Arc::clone(host), is_admitted);
        }
        if scripted.admitted[host] {
            return Ok(());
        }
        Err(Diagnostic::error(
            "The saved plan was rejected by an integration with fail_mode \"hard\"",
            "See the errors from `denobridge run` above.",
        ))
    }

    /// Whether the review of the plan file replaces this event. A provider's planning error never reaches a plan file.
    pub(super) fn supersedes(&self, ask: &Ask) -> bool {
        let mut diagnostics = ask.messages.iter().filter_map(|message| message["diagnostics"].as_array()).flatten();
        self.writing().is_some()
            && matches!(ask.hook, Hook::PrePlan | Hook::PostPlan)
            && !diagnostics.any(|diagnostic| diagnostic["severity"] == "error")
    }

    /// Applies the saved plan's sensitivity marks to an event, and returns its address if that is unambiguous.
    pub(super) fn amend(&self, peer: &Peer, ask: &mut Ask, secrets: &Known) -> Option<Located> {
        self.applying.amend(peer, ask, secrets, self.engine.configuration())
    }

    fn writing(&self) -> Option<&PlanCommand> {
        self.direct.get().filter(|command| command.usage() == Usage::Writes)
    }

    /// Returns whether `host` may apply the plan. `author` is the host that wrote it earlier in this run.
    async fn review_apply(&self, command: &PlanCommand, host: &Arc<str>, author: Option<&Arc<str>>) -> bool {
        let plan = match self.read(command).await {
            Ok(plan) => plan,
            Err(diagnostics) => return self.announce(&diagnostics).await,
        };
        self.applying.begin(host, &plan);
        // Integrations have already received the author's plan events, and must not count them twice.
        if author.is_none() {
            self.replay(command, &plan, host).await;
        }
        self.operation.complete_saved_plan(author.unwrap_or(host), plan).await && self.engine.run().halted().is_none()
    }

    /// Sends the plan's events, except for `plan-stage-complete`. Returns whether all were accepted.
    async fn replay(&self, command: &PlanCommand, plan: &SavedPlan, host: &Arc<str>) -> bool {
        let replay = Replay::new(&self.engine, &self.operation, command, plan);
        let diagnostics = self.interruption.run_until_cancelled(replay.send(host)).await;
        self.announce(&diagnostics.unwrap_or_else(interrupted)).await
    }

    /// Reads the plan and registers its secrets for redaction.
    async fn read(&self, command: &PlanCommand) -> Result<Arc<SavedPlan>, Diagnostics> {
        let plan = self.interruption.run_until_cancelled(command.read()).await.ok_or_else(interrupted)?;
        let plan = plan.map_err(|reason| self.unreadable(command, &reason))?;
        let known = self.engine.known();
        plan.other_values.iter().for_each(|value| known.learn_schemaless(value));
        plan.changes.iter().for_each(|change| change.register_secrets(known));
        Ok(Arc::new(plan))
    }

    /// An unreadable plan is an error if any integration is hard: its scope cannot be checked either.
    fn unreadable(&self, command: &PlanCommand, reason: &str) -> Diagnostics {
        let integrations = &self.engine.configuration().integrations;
        let hard: Vec<&str> =
            integrations.iter().filter(|one| one.fail_mode == FailMode::Hard).map(|one| &*one.name).collect();
        let summary = format!("cannot read the saved plan {}", command.file());
        let detail = format!(
            "{}\nhint: check the path and run `{} init`, or create the plan again",
            self.engine.known().scrub(reason),
            command.tool()
        );
        if hard.is_empty() {
            return Diagnostic::warning(format!("{summary}; integrations will not check it"), detail).into();
        }
        Diagnostic::error(format!("[{}] {summary}", hard.join(", ")), detail).into()
    }

    /// Prints diagnostics. Returns whether they allow the run to succeed.
    async fn announce(&self, diagnostics: &Diagnostics) -> bool {
        diagnostics.iter().for_each(|diagnostic| (self.tell)(diagnostic));
        if diagnostics.has_errors() {
            self.operation.refuse().await;
        }
        !diagnostics.has_errors()
    }
}

fn interrupted() -> Diagnostics {
    Diagnostic::error("interrupted while checking the saved plan", "").into()
}
