//! Evaluates integrations against saved plans and Pulumi previews.
//!
//! `plan -out` is reviewed after the command, in place of the providers' own plan events. A plan that is about to be applied
//! is reviewed before the command starts. No decision is stored between runs, so the origin of a plan file does not matter.

mod active_plans;
mod buffered_events;
mod completion;
mod offline;
mod postponement;
mod rejected_plan;
mod replay;

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::{Diagnostic, Diagnostics};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::command::{CheckResult, CheckedPreview};
use super::json_output::ReportedAddress;
use super::server::ReportFn;
use super::stages::{Peer, StageTracker};
use super::wire::HookRequest;
use crate::Hook;
use crate::configuration::FailMode;
use crate::engine::{Engine, PostponedCheck};
use crate::protocol::{Action, Host, HostKind, Operation};
use crate::redaction::KnownSecrets;
use crate::run_state::CommandDir;
use crate::saved_plan::{DeletionOrder, InstanceChange, PlanCommand, PlanUsage, SavedPlan};
use crate::unit::Unit;

use active_plans::{ActivePlans, set_apply_phase};
use buffered_events::{BufferedEvents, PreviewedEvents};
pub(super) use completion::complete_plans;
pub(crate) use offline::check_plans;
pub(crate) use postponement::Wrappers;
use replay::PlanReplay;
pub(crate) use replay::{PlanOrigin, Purpose};

/// The checked commands of one run.
pub(super) struct PlanReviewer {
    engine: Arc<Engine>,
    operation: Arc<StageTracker>,
    report: ReportFn,
    /// The running commands, by name.
    commands: Mutex<HashMap<Arc<str>, CommandState>>,
    /// The contents of the plan files that this run has written and accepted, with the checks that wait for the apply.
    accepted: Mutex<HashMap<Vec<u8>, Vec<PostponedCheck>>>,
    applying: ActivePlans,
    interruption: CancellationToken,
}

enum CommandState {
    Planning(BufferedEvents),
    Applying(AppliedPlan),
}

#[derive(Default)]
struct AppliedPlan {
    plan: Arc<SavedPlan>,
    /// The plan's changes, keyed by URN or address.
    changes: HashMap<String, Arc<InstanceChange>>,
    previewed: PreviewedEvents,
    /// The URNs whose creation has reached `pre-apply`.
    created: HashSet<String>,
}

impl AppliedPlan {
    fn new(plan: &Arc<SavedPlan>, previewed: PreviewedEvents) -> Self {
        let changes = plan.changes.iter().map(|change| (change.key().to_owned(), Arc::clone(change)));
        Self { plan: Arc::clone(plan), changes: changes.collect(), previewed, created: HashSet::new() }
    }
}

/// The integrations' verdict on a plan.
struct PlanVerdict {
    is_accepted: bool,
    /// Whether the hooks before `plan-stage-complete` passed.
    has_accepted_resources: bool,
    /// The checks that the verdict assumes the apply will repeat.
    postponed: Vec<PostponedCheck>,
}

impl PlanReviewer {
    pub(super) fn new(engine: Arc<Engine>, operation: Arc<StageTracker>, report: ReportFn) -> Self {
        Self {
            engine,
            operation,
            report,
            commands: Mutex::default(),
            accepted: Mutex::default(),
            applying: ActivePlans::default(),
            interruption: CancellationToken::new(),
        }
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

    /// Returns the checked command that a provider belongs to.
    ///
    /// Older providers send no `command_name`. They are assigned to the running command if there is exactly one.
    pub(super) fn resolve_host(&self, command_name: Option<Arc<str>>) -> Option<Arc<str>> {
        let commands = self.commands.lock();
        if let Some(name) = command_name {
            return commands.contains_key(&name).then_some(name);
        }

        if commands.len() == 1 { commands.keys().next().cloned() } else { None }
    }

    pub(super) fn is_applying(&self, host: &str) -> bool {
        matches!(self.commands.lock().get(host), Some(CommandState::Applying(_)))
    }

    /// Returns the request if it should be dispatched now.
    ///
    /// A plan event is buffered while its command is planning. During the apply, it is marked as repeated if the
    /// review has already covered it.
    pub(super) fn intercept(&self, host: &str, mut request: HookRequest) -> Option<HookRequest> {
        if !matches!(request.hook, Hook::PrePlan | Hook::PostPlan) {
            return Some(request);
        }

        // Forward planning errors immediately, because they never appear in a plan.
        let has_errors = request
            .messages
            .iter()
            .filter_map(|message| message["diagnostics"].as_array())
            .flatten()
            .any(|diagnostic| diagnostic["severity"] == "error");
        if has_errors {
            return Some(request);
        }

        match self.commands.lock().get_mut(host) {
            Some(CommandState::Planning(buffer)) => {
                buffer.add(request);
                return None;
            }
            Some(CommandState::Applying(applied)) if applied.previewed.contains(&request) => {
                set_apply_phase(&mut request);
            }
            _ => {}
        }
        Some(request)
    }

    /// Applies the saved plan's sensitivity marks to an event. Returns its resource's address and provider settings.
    pub(super) fn apply_plan_marks(
        &self,
        peer: &Peer,
        request: &mut HookRequest,
        secrets: &KnownSecrets,
    ) -> active_plans::PlanMatch {
        self.applying.apply_to_request(peer, request, secrets, self.engine.configuration()).unwrap_or_default()
    }

    /// Returns the checked plan and the change that a provider's event belongs to.
    pub(super) fn planned_change(
        &self,
        host: &str,
        request: &HookRequest,
        reported: Option<&ReportedAddress>,
    ) -> Option<(Arc<SavedPlan>, Arc<InstanceChange>)> {
        if !matches!(request.hook, Hook::PrePlan | Hook::PostPlan | Hook::PreApply | Hook::PostApply) {
            return None;
        }

        let key = match request.urn() {
            Some(urn) => urn,
            None => &reported?.address,
        };

        let commands = self.commands.lock();
        let CommandState::Applying(applied) = commands.get(host)? else { return None };
        let change = applied.changes.get(key)?;
        Some((Arc::clone(&applied.plan), Arc::clone(change)))
    }

    /// Checks the new object of a Pulumi replacement if `request` deletes the old one earlier than the preview did.
    ///
    /// An unknown input can resolve to the old object's name, which makes the replacement delete first.
    pub(super) async fn check_reordered_deletion(&self, host: &str, request: &HookRequest) -> Diagnostics {
        let Some((plan, change)) = self.track_replacement_order(host, request) else { return Diagnostics::new() };

        let urn_prefix: String = change.key().split_inclusive("::").take(2).collect();
        let origin = PlanOrigin::for_pulumi(&urn_prefix, Operation::Apply, Purpose::Update);
        let replay = PlanReplay::new(&self.engine, &self.operation, &origin, &plan);
        replay.send_early_event(Hook::PreApply, Some(Action::Create), &change).await
    }

    /// Records a creation. Returns the replacement, if `request` is a deletion that should have followed its creation.
    fn track_replacement_order(
        &self,
        host: &str,
        request: &HookRequest,
    ) -> Option<(Arc<SavedPlan>, Arc<InstanceChange>)> {
        let urn = request.urn().filter(|_| request.hook == Hook::PreApply)?;
        let mut commands = self.commands.lock();
        let CommandState::Applying(applied) = commands.get_mut(host)? else { return None };

        if request.action == Some(Action::Create) {
            applied.created.insert(urn.to_owned());
        }
        if request.action != Some(Action::Delete) || applied.created.contains(urn) {
            return None;
        }

        let change = applied.changes.get(urn)?;
        let is_reordered =
            change.action == Some(Action::Replace) && change.deletion_order == DeletionOrder::AfterCreation;
        is_reordered.then(|| (Arc::clone(&applied.plan), Arc::clone(change)))
    }

    /// Reviews the plan file that `command` has written, or is about to apply.
    pub(super) async fn check_plan_file(
        &self,
        host: &Arc<str>,
        command: &PlanCommand,
        dir: &CommandDir,
    ) -> CheckResult {
        let applies = command.usage() == PlanUsage::Applies;
        let mut checked_contents = None;

        let (plan, mut verdict) = match self.read_plan(command).await {
            Ok((plan, contents)) => {
                let earlier = contents.as_ref().and_then(|contents| self.accepted.lock().get(contents).cloned());
                let earlier = earlier.filter(|_| applies);
                let origin = PlanOrigin {
                    host: Host {
                        name: command.program_name(),
                        version: plan.version.clone(),
                        kind: HostKind::Terraform,
                    },
                    operation: if applies { Operation::Apply } else { Operation::Plan },
                    purpose: if applies { Purpose::Apply } else { Purpose::Preview },
                    location: command.location(),
                    participants: dir.participants(),
                    reanalyzed: BTreeSet::new(),
                    // If this run already accepted the plan, sending its events again would count them twice.
                    is_new: earlier.is_none(),
                };
                let mut verdict = self.check(host, &plan, &origin, Vec::new()).await;
                verdict.postponed.extend(earlier.into_iter().flatten());

                // The verdict does not apply to a file that another job has replaced in the meantime.
                if command.contents().await == contents {
                    checked_contents = contents;
                } else {
                    let diagnostics = self.changed_plan_diagnostics(command);
                    verdict.is_accepted &= self.print_diagnostics(&diagnostics, &mut HashSet::new()).await;
                }
                (plan, verdict)
            }
            Err(diagnostics) => {
                // An unreadable plan is only a warning, and is therefore accepted, if no integration is hard.
                let is_accepted = self.print_diagnostics(&diagnostics, &mut HashSet::new()).await;
                (
                    Arc::default(),
                    PlanVerdict { is_accepted, has_accepted_resources: is_accepted, postponed: Vec::new() },
                )
            }
        };

        let mut result = CheckResult {
            needs_variables: plan.needs_variables,
            has_changes: plan.has_changes,
            has_drift: plan.has_drift,
            waits_for_apply: !verdict.postponed.is_empty(),
            ..CheckResult::default()
        };

        let is_private = command.path().starts_with(dir.path());
        if applies {
            if verdict.is_accepted {
                let wrappers = self.wrap_for_apply(verdict.postponed, command, dir).await;
                verdict.is_accepted = wrappers.is_ok();
                result.wrappers = wrappers.unwrap_or_default();
            }

            // Keep the plan, so that the providers' events during the apply can be matched to its changes.
            self.applying.begin(host, &plan);
            let applied = AppliedPlan::new(&plan, PreviewedEvents::default());
            self.commands.lock().insert(Arc::clone(host), CommandState::Applying(applied));
        } else if verdict.is_accepted {
            // Store the file's contents, to recognize the plan if a later command in this run applies it.
            if let Some(contents) = checked_contents {
                self.accepted.lock().insert(contents, verdict.postponed);
            }
        } else if !verdict.has_accepted_resources
            && !is_private
            && let Some(notice) = rejected_plan::quarantine_plan(command)
        {
            // The user's plan file is renamed to prevent an accidental apply. A private one is deleted anyway.
            (self.report)(&notice);
        }

        CheckResult { is_accepted: verdict.is_accepted, ..result }
    }

    /// Reviews the preview of a Pulumi command.
    pub(super) async fn check_preview(&self, dir: &CommandDir, preview: CheckedPreview) -> CheckResult {
        let purpose = if preview.applies { Purpose::Apply } else { Purpose::Preview };
        let mut origin = PlanOrigin::for_pulumi(&preview.urn_prefix, preview.operation, purpose);
        origin.participants = dir.participants();
        origin.reanalyzed.clone_from(&preview.reanalyzed);
        let plan = Arc::new(self.decode_preview(preview));

        // Take the events that providers sent during the preview, and stop buffering further events.
        let host = dir.name();
        let mut events = Vec::new();
        if let Some(state) = self.commands.lock().get_mut(&host) {
            let mut previewed = PreviewedEvents::default();
            if let CommandState::Planning(buffer) = state {
                events.extend(plan.changes.iter().map(|change| buffer.take(change, &mut previewed)));
            }
            *state = CommandState::Applying(AppliedPlan::new(&plan, previewed));
        }

        let PlanVerdict { is_accepted, postponed, .. } = self.check(&host, &plan, &origin, events).await;
        let has_checked_totals = is_accepted && self.engine.enforces(Hook::PlanStageComplete, None).await;
        CheckResult {
            is_accepted,
            has_checked_totals,
            waits_for_apply: !postponed.is_empty(),
            ..CheckResult::default()
        }
    }

    /// Reviews resources that the Pulumi engine is about to change.
    pub(super) async fn check_update(&self, preview: CheckedPreview) -> CheckResult {
        let origin = PlanOrigin::for_pulumi(&preview.urn_prefix, preview.operation, Purpose::Update);
        let plan = self.decode_preview(preview);
        let replay = PlanReplay::new(&self.engine, &self.operation, &origin, &plan);

        let mut printed = HashSet::new();
        let is_accepted = self.report_events(replay.send_plan_events(Vec::new()), &mut printed).await
            && self.report_events(replay.send_apply_events(), &mut printed).await;
        CheckResult { is_accepted, ..CheckResult::default() }
    }

    fn decode_preview(&self, preview: CheckedPreview) -> SavedPlan {
        let mut plan = SavedPlan {
            unit: Unit::locate(HostKind::Pulumi, preview.directory.as_ref(), self.engine.configuration()),
            document: preview.document,
            ..SavedPlan::from(preview.steps)
        };

        // The plan is new, so none of its changes is shared yet.
        for change in plan.changes.iter_mut().filter_map(Arc::get_mut) {
            change.deletion_order = preview.deletion_orders.get(change.key()).copied().unwrap_or_default();
        }

        plan.register_secrets(self.engine.known_secrets());
        plan
    }

    /// Sends all events of a plan. `buffered_events` holds the providers' own events for each change, if any.
    async fn check(
        &self,
        host: &Arc<str>,
        plan: &Arc<SavedPlan>,
        origin: &PlanOrigin,
        buffered_events: Vec<Vec<HookRequest>>,
    ) -> PlanVerdict {
        let replay = PlanReplay::new(&self.engine, &self.operation, origin, plan);
        let mut printed = HashSet::new();

        if origin.is_new
            && let Some(observer) = self.engine.observer()
        {
            observer.add_plan(plan, origin);
        }

        // Once the stages have started, continue after a denial so that every violation is reported.
        let start = async { replay.start_stages(host).await.diagnostics };
        let has_started = self.report_events(start, &mut printed).await;
        let has_accepted_resources =
            has_started && self.report_events(replay.send_plan_events(buffered_events), &mut printed).await;
        let has_accepted_run = self.operation.complete_saved_plan(host, Arc::clone(plan)).await;
        let has_accepted_apply = has_started && self.report_events(replay.send_apply_events(), &mut printed).await;

        let postponed = replay.postponed.take();
        let may_wait = origin.purpose == Purpose::Apply || self.leave_to_later_apply(&postponed).await;

        let has_accepted_resources = has_accepted_resources && may_wait;
        let is_halted = self.engine.run_dir().halted().is_some();
        let is_accepted = has_accepted_resources && has_accepted_run && has_accepted_apply && !is_halted;
        PlanVerdict { is_accepted, has_accepted_resources, postponed }
    }

    /// Sends events and prints the responses. Returns whether all events were accepted.
    async fn report_events(&self, events: impl Future<Output = Diagnostics>, printed: &mut HashSet<String>) -> bool {
        let diagnostics = self.interruption.run_until_cancelled(events).await.unwrap_or_else(interrupted_diagnostics);
        self.print_diagnostics(&diagnostics, printed).await
    }

    /// Reads the plan and registers its secrets for redaction. Also returns the contents that the file had beforehand.
    async fn read_plan(&self, command: &PlanCommand) -> Result<(Arc<SavedPlan>, Option<Vec<u8>>), Diagnostics> {
        let read = async {
            command.copy_original().await?;
            let contents = command.contents().await;
            let plan = command.read(self.engine.configuration(), self.engine.schema_cache()).await?;
            Ok::<_, String>((plan, contents))
        };

        let (mut plan, contents) = match self.interruption.run_until_cancelled(read).await {
            Some(Ok(result)) => result,
            Some(Err(reason)) => return Err(self.unreadable_plan_diagnostics(command, &reason)),
            None => return Err(interrupted_diagnostics()),
        };

        plan.unit = Unit::locate(HostKind::Terraform, &command.root_module_dir(), self.engine.configuration());
        plan.register_secrets(self.engine.known_secrets());
        Ok((Arc::new(plan), contents))
    }

    /// Describes a plan that cannot be read.
    fn unreadable_plan_diagnostics(&self, command: &PlanCommand, reason: &str) -> Diagnostics {
        let summary = format!("cannot read the saved plan {}", command.file());
        let detail = Hinted::new(self.engine.known_secrets().scrub(reason))
            .or_hint(format!("check the path and run `{} init`, or create the plan again", command.program_name()))
            .to_string();
        self.unchecked_plan_diagnostics(&summary, detail)
    }

    /// Describes a plan file that was replaced or removed during its check.
    fn changed_plan_diagnostics(&self, command: &PlanCommand) -> Diagnostics {
        let summary = format!("the saved plan {} changed during its check", command.file());
        let hint = HintLine("give each job its own plan file, and create the plan again");
        self.unchecked_plan_diagnostics(&summary, hint.to_string())
    }

    /// Describes a plan that integrations have not seen.
    ///
    /// This is an error if any integration is hard, whatever its scope, because the plan's providers are unknown.
    fn unchecked_plan_diagnostics(&self, summary: &str, detail: String) -> Diagnostics {
        let integrations = &self.engine.configuration().integrations;
        let hard_names: Vec<&str> = integrations
            .iter()
            .filter(|integration| integration.fail_mode == FailMode::Hard)
            .map(|integration| &*integration.name)
            .collect();
        if hard_names.is_empty() {
            return Diagnostic::warning(format!("{summary}; integrations will not check it"), detail).into();
        }

        Diagnostic::error(format!("[{}] {summary}", hard_names.join(", ")), detail).into()
    }

    /// Prints diagnostics. Returns whether they allow the run to succeed.
    async fn print_diagnostics(&self, diagnostics: &Diagnostics, printed: &mut HashSet<String>) -> bool {
        for diagnostic in diagnostics.iter() {
            // Skip duplicates, since a policy often reports the same violation from several hooks.
            if printed.insert(format!("{diagnostic:?}")) {
                (self.report)(diagnostic);
            }
        }

        if diagnostics.has_errors() {
            self.operation.mark_failed().await;
        }
        !diagnostics.has_errors()
    }
}

fn interrupted_diagnostics() -> Diagnostics {
    Diagnostic::error("interrupted while checking the saved plan", "").into()
}
