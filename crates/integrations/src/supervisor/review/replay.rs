//! Sends a saved plan to integrations as the events that its providers would send.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::{Call, Diagnostic, Diagnostics};
use futures::{StreamExt as _, stream};
use serde::Serialize;

use crate::Hook;
use crate::configuration::{FailMode, Inclusion, Integration, names_provider};
use crate::engine::{CallContext, Engine, HookCall, Label, Outcome, PostponedChecks, Recheck, Recipients};
use crate::protocol::{
    Action, Event, Host, HostKind, InstanceEvent, Operation, Phase, Provider, Resource, Run, Stage, StageEvent, State,
};
use crate::redaction::{self, KnownSecrets, View};
use crate::report::next_request_number;
use crate::run_state::RunLocation;
use crate::saved_plan::{DeletionOrder, InstanceChange, SavedPlan};
use crate::supervisor::dispatch::dispatch_event;
use crate::supervisor::stages::{Peer, StageTracker};
use crate::supervisor::wire::{HookRequest, StageRequest};

/// How many resources are checked concurrently: Terraform's default parallelism.
const PARALLELISM: usize = 10;

/// The provider of `terraform_data`, which is part of the tool and cannot be wrapped.
const BUILT_IN_PROVIDER: &str = "terraform.io/builtin/terraform";

/// Why a plan is checked.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// `integrations review` is reading the plan. Soft integrations also receive every event.
    Review,
    /// A command has written the plan but will not apply it.
    Preview,
    /// A command is about to apply the plan.
    Apply,
    /// The plan holds resources of a running Pulumi update.
    Update,
}

/// The command that a plan belongs to.
pub(crate) struct PlanOrigin {
    pub(crate) host: Host,
    pub(crate) operation: Operation,
    pub(crate) purpose: Purpose,
    pub(crate) location: RunLocation,
    /// The source addresses of the providers that send their own events.
    pub(crate) participants: Vec<String>,
    /// The URNs of the resources that the analyzer will check again during the update.
    pub(crate) reanalyzed: BTreeSet<String>,
    /// Whether integrations have yet to receive the plan events.
    pub(crate) is_new: bool,
}

impl PlanOrigin {
    /// Creates the origin of a Pulumi preview. `urn_prefix` has the form `urn:pulumi:STACK::PROJECT::`.
    pub(crate) fn for_pulumi(urn_prefix: &str, operation: Operation, purpose: Purpose) -> Self {
        let mut names = urn_prefix.trim_start_matches("urn:pulumi:").split_terminator("::").map(Arc::from);

        Self {
            host: Host { name: "pulumi".to_owned(), version: None, kind: HostKind::Pulumi },
            operation,
            purpose,
            location: RunLocation { workspace: names.next(), project: names.next(), state_file: None },
            participants: Vec::new(),
            reanalyzed: BTreeSet::new(),
            is_new: true,
        }
    }
}

pub(super) struct PlanReplay<'a> {
    engine: &'a Engine,
    operation: &'a StageTracker,
    pub(super) plan: &'a SavedPlan,
    pub(super) origin: &'a PlanOrigin,
    /// The checks that wait for a second check which this command does not guarantee yet.
    pub(super) postponed: PostponedChecks,
    run: Run,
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
        origin: &'a PlanOrigin,
        plan: &'a SavedPlan,
    ) -> Self {
        let is_update = origin.purpose == Purpose::Update;
        let run = Run {
            id: Arc::clone(engine.run_dir().id()),
            seq: 0,
            host: origin.host.kind,
            operation: origin.operation,
            stage: if is_update { Stage::Apply } else { Stage::Plan },
            pass: 1,
            phase: if is_update { Phase::Apply } else { Phase::Plan },
            workspace: origin.location.workspace.clone(),
            project: origin.location.project.clone(),
            provider: None,
        };

        Self { engine, operation, plan, run, origin, postponed: PostponedChecks::default() }
    }

    /// Starts the stages of `host`. Integrations that a running provider has already notified are not notified again.
    pub(super) async fn start_stages(&self, host: &Arc<str>) -> Outcome {
        let mut combined = Outcome::default();
        if !self.origin.is_new {
            // The integrations have already received the events of this plan.
            return combined;
        }

        // A plan without providers still reaches the integrations that have no scope.
        let mut providers = self.plan.providers.clone();
        if providers.is_empty() {
            providers.insert(Arc::default());
        }

        let peer = Peer::saved_plan(host);
        let call = Call::default();

        // Send the stage events that each provider would send at startup, and stop at the first denial.
        for hook in [Hook::InitStageStart, Hook::InitStageComplete, Hook::PlanStageStart] {
            for provider in &providers {
                let stage = StageRequest {
                    id: 0,
                    hook,
                    run: self.run.clone(),
                    host: self.origin.host.clone(),
                    provider: Arc::clone(provider),
                    sample_types: self.plan.sample_types(provider),
                    counts: None,
                    is_test: false,
                    unit: self.plan.unit.clone(),
                };
                let outcome = self.operation.handle_stage(&peer, stage, call.log_sink()).await;

                combined.denied = outcome.denied || outcome.diagnostics.has_errors();
                combined.diagnostics.extend(outcome.diagnostics);
                if combined.denied {
                    return combined;
                }
            }
        }

        combined
    }

    /// Sends `pre-plan` and `post-plan`. `buffered_events` holds the providers' own events for each change, if any.
    pub(super) async fn send_plan_events(&self, buffered_events: Vec<Vec<HookRequest>>) -> Diagnostics {
        let mut diagnostics = self.engine.check_filters(self.plan.types.clone()).await;
        if !self.origin.is_new {
            return diagnostics;
        }

        let mut buffered_events = buffered_events.into_iter();
        let mut checks = Vec::new();
        for change in &self.plan.changes {
            let requests = buffered_events.next().unwrap_or_default();
            if change.action.is_some() {
                checks.push(self.check_planned_change(change, requests));
            }
        }

        if !self.plan.components.is_empty() {
            // Only a running integration has declared its filter.
            let integrations = self.engine.configuration().integrations.iter();
            for integration in integrations.filter(|integration| self.plan.is_in_scope(integration)) {
                self.engine.start(&integration.name).await;
            }

            let named = self.plan.components.iter().filter(|component| !self.select(component, |_| true).is_empty());
            checks.extend(named.map(|component| self.check_planned_change(component, Vec::new())));
        }

        diagnostics.extend(run_concurrently(checks).await);
        diagnostics
    }

    async fn check_planned_change(&self, change: &InstanceChange, requests: Vec<HookRequest>) -> Diagnostics {
        // Prefer the events that the provider itself sent. Without them, build the events from the plan.
        if !requests.is_empty() {
            return self.send_buffered_events(change, requests).await;
        }

        // A resource that only leaves the state is sent just to the integrations that set `include = ["removals"]`.
        let names;
        let recipients = if change.is_removal || change.is_component {
            names = self.select(change, |integration| !change.is_removal || integration.includes(Inclusion::Removals));
            Recipients::Named(&names)
        } else {
            Recipients::ForProvider(change.scoped_provider())
        };

        let known = change.scoped_secrets(self.engine.known_secrets());
        let number = next_request_number();
        let pre_plan = ReplayStep { hook: Hook::PrePlan, action: None, recipients };
        let post_plan = ReplayStep { hook: Hook::PostPlan, action: change.action, recipients };

        let mut diagnostics = self.call_hook(pre_plan, change, number, &known).await;
        diagnostics.extend(self.call_hook(post_plan, change, number, &known).await);
        diagnostics
    }

    async fn send_buffered_events(&self, change: &InstanceChange, requests: Vec<HookRequest>) -> Diagnostics {
        let context = self.context(Some(change));
        let mut diagnostics = Diagnostics::new();

        for mut request in requests {
            let secrets = self.engine.known_secrets().with_scope(std::mem::take(&mut request.secrets));
            match dispatch_event(self.engine, self.operation, request, &secrets, None, None, context).await {
                Ok(outcome) => diagnostics.extend(outcome.diagnostics),
                Err(reason) => diagnostics.push(Diagnostic::error(reason, "")),
            }
        }
        diagnostics
    }

    /// Sends the pre-apply and pre-invoke events that a provider would send too late or not at all.
    pub(super) async fn send_apply_events(&self) -> Diagnostics {
        let mut diagnostics = self.start_apply_stage().await;

        let mut checks = Vec::new();
        for change in self.plan.changes.iter().map(Arc::as_ref).chain(&self.plan.components) {
            for action in applied_actions(change) {
                checks.push(self.send_early_event(Hook::PreApply, Some(*action), change));
            }
        }
        for invocation in &self.plan.invocations {
            checks.push(self.send_early_event(Hook::PreInvokeAction, None, invocation));
        }

        diagnostics.extend(run_concurrently(checks).await);

        // An integration declares its hooks and filter when it starts, which can be as late as these events.
        let resources = self.plan.changes.iter().map(|change| &change.resource);
        for diagnostic in self.engine.check_pulumi_names(resources) {
            diagnostics.push(diagnostic);
        }
        diagnostics
    }

    async fn start_apply_stage(&self) -> Diagnostics {
        let hook = Hook::ApplyStageStart;
        let recipients: BTreeSet<_> = self
            .plan
            .changes
            .iter()
            .map(Arc::as_ref)
            .filter(|change| !applied_actions(change).is_empty())
            .chain(&self.plan.invocations)
            .flat_map(|change| self.early_recipients(hook, None, change))
            .collect();
        if recipients.is_empty() || self.origin.purpose == Purpose::Update {
            return Diagnostics::new();
        }

        let event = self.stage_event();
        let call = HookCall::for_stage(hook, &event.run, &self.origin.host, &recipients, self.context(None));
        self.engine.call_stage_hook(&call, &event).await.diagnostics
    }

    pub(super) async fn send_early_event(
        &self,
        hook: Hook,
        action: Option<Action>,
        change: &InstanceChange,
    ) -> Diagnostics {
        let recipients = self.early_recipients(hook, action, change);
        if recipients.is_empty() {
            return Diagnostics::new();
        }

        let known = change.scoped_secrets_for(action, self.engine.known_secrets());
        let step = ReplayStep { hook, action, recipients: Recipients::Named(&recipients) };
        self.call_hook(step, change, next_request_number(), &known).await
    }

    /// Returns the integrations that must receive an apply hook during the plan check, before anything is applied.
    fn early_recipients(&self, hook: Hook, action: Option<Action>, change: &InstanceChange) -> BTreeSet<Arc<str>> {
        let provider_sends_events = self.provider_sends_events(change);

        self.select(change, |integration| {
            // A soft integration cannot block the apply, so it receives early events only in a review.
            if integration.fail_mode == FailMode::Soft && self.origin.purpose != Purpose::Review {
                return false;
            }

            let is_needed = !provider_sends_events
                || action.is_some_and(|action| self.provider_event_falls_short(integration, action, change));

            is_needed && self.engine.may_subscribe(&integration.name, hook)
        })
    }

    /// Returns `true` if this command applies `change` through a provider that sends its own events.
    fn provider_sends_events(&self, change: &InstanceChange) -> bool {
        self.origin.purpose == Purpose::Apply
            && !change.is_component
            && self.origin.participants.iter().any(|address| names_provider(address, &change.resource.provider))
    }

    /// Returns the source of the events that this command sends for `change` once its inputs are known.
    fn recheck(&self, change: &InstanceChange) -> Option<Recheck> {
        if self.origin.reanalyzed.contains(change.key()) {
            return Some(Recheck::Analyzer);
        }
        self.provider_sends_events(change).then_some(Recheck::Provider)
    }

    /// Returns the source of a second check that `denobridge run` could arrange for `change`, now or in a later apply.
    fn possible_recheck(&self, change: &InstanceChange) -> Option<Recheck> {
        // The second check learns nothing if every input is known already.
        if change.proposed.is_wholly_known() || *change.resource.provider == *BUILT_IN_PROVIDER {
            return None;
        }

        match (self.origin.host.kind, self.origin.purpose) {
            (HostKind::Terraform, Purpose::Preview | Purpose::Apply) => Some(Recheck::Provider),
            (HostKind::Pulumi, Purpose::Preview) => Some(Recheck::Analyzer),
            _ => None,
        }
    }

    /// Returns `true` if the provider's own `pre-apply` event would come too late, or could lack facts from the plan.
    fn provider_event_falls_short(&self, integration: &Integration, action: Action, change: &InstanceChange) -> bool {
        // Only the plan has a resource's previous address and its provider's settings.
        if change.previous.is_some() || integration.includes(Inclusion::ProviderSettings) {
            return true;
        }

        // The provider's event for the creation would follow the deletion of the old object. That is too late for
        // values that the integration has not seen in `post-plan`.
        let checks_plan = self.engine.subscribes(&integration.name, Hook::PostPlan);
        if action == Action::Create && change.deletion_order != DeletionOrder::AfterCreation {
            return !checks_plan || !change.proposed.is_wholly_known();
        }

        // Under Pulumi, a replacement may overwrite its object, and the provider then sends no deletion event. An
        // integration that skips `post-plan` would learn of a deletion only after the apply has started.
        let may_overwrite = self.origin.host.kind == HostKind::Pulumi && change.action == Some(Action::Replace);
        action == Action::Delete && (may_overwrite || !checks_plan)
    }

    /// Returns the integrations that satisfy `condition`, and whose scope includes `change`. Only a filter selects a component.
    fn select(&self, change: &InstanceChange, condition: impl Fn(&Integration) -> bool) -> BTreeSet<Arc<str>> {
        let is_concerned = |integration: &Integration| {
            if change.is_component {
                self.engine.filters_for(&integration.name, &change.resource.type_name)
            } else {
                change.scoped_provider().is_in_scope(integration)
            }
        };

        let integrations = self.engine.configuration().integrations.iter();
        let selected = integrations.filter(|integration| is_concerned(integration) && condition(integration));
        selected.map(|integration| Arc::clone(&integration.name)).collect()
    }

    pub(super) fn stage_event(&self) -> StageEvent {
        let mut run = self.run.clone();
        self.operation.assign_run_fields(&mut run);
        StageEvent::new(run)
    }

    fn context<'c>(&'c self, change: Option<&'c InstanceChange>) -> CallContext<'c> {
        let certain = change.and_then(|change| self.recheck(change));

        CallContext {
            unit: Some(&self.plan.unit),
            change,
            unset: change.and_then(|change| change.unset.as_ref()),
            recheck: certain.or_else(|| self.possible_recheck(change?)),
            postponed: certain.is_none().then_some(&self.postponed),
            is_check: true,
            ..CallContext::default()
        }
    }

    async fn call_hook(
        &self,
        step: ReplayStep<'_>,
        change: &InstanceChange,
        number: u64,
        known: &KnownSecrets,
    ) -> Diagnostics {
        let ReplayStep { hook, action, recipients } = step;
        let provider = Provider { address: Arc::clone(&change.resource.provider), alias_hint: None };
        let mut run = Run { provider: Some(provider), ..self.run.clone() };
        self.operation.assign_run_fields(&mut run);

        let id_of = |state| redaction::id(&change.block, state, known);
        let id = id_of(&change.prior).or_else(|| id_of(&change.proposed));
        let call = HookCall {
            hook,
            run: &run,
            host: &self.origin.host,
            recipients,
            number,
            type_name: Some(&change.resource.type_name),
            id: id.as_deref(),
            // Filters have no action for removals, so omit the action to keep a filter from hiding them.
            action: if change.is_removal { None } else { action },
            context: self.context(Some(change)),
            label: Label::from_address(&change.address()),
            repeated: false,
            log: None,
            secrets: Some(known),
        };

        let action_reason = if hook == Hook::PostPlan { change.reason.as_deref() } else { None };
        let params = |view: &View<'_>| {
            let id = if view.shows_id() { id.clone() } else { None };
            let event = Event::Instance {
                run: run.clone(),
                resource: Resource { id, ..change.resource.clone() },
                event: Box::new(build_event(step, change, view, known)),
            };
            HookParams { event, action_reason }
        };

        self.engine.call_hook(&call, params).await.diagnostics
    }
}

/// Returns the steps in which a provider applies a change.
fn applied_actions(change: &InstanceChange) -> &[Action] {
    match &change.action {
        None | Some(Action::NoOp) => &[],
        Some(Action::Replace) => &[Action::Delete, Action::Create],
        Some(action) => std::slice::from_ref(action),
    }
}

/// Runs `checks` concurrently and returns their diagnostics in the original order.
async fn run_concurrently(checks: Vec<impl Future<Output = Diagnostics>>) -> Diagnostics {
    let results: Vec<_> = stream::iter(checks).buffered(PARALLELISM).collect().await;
    results.into_iter().flatten().collect()
}

fn build_event(
    ReplayStep { hook, action, .. }: ReplayStep<'_>,
    change: &InstanceChange,
    view: &View<'_>,
    known: &KnownSecrets,
) -> InstanceEvent {
    let state = |value| Some(redaction::project(&change.block, value, view, known));
    let new_state = |value| Some(redaction::project(&change.block, value, view, &known.for_new_state()));
    let mut event = InstanceEvent::default();

    match hook {
        Hook::PreInvokeAction => event.config = state(&change.planned),
        Hook::PrePlan => {
            event.prior_state = state(&change.prior);
            event.proposed_state = new_state(&change.proposed);
        }
        Hook::PreApply => {
            // A replacement is sent as a creation, which has no prior state, and a deletion, with no planned state.
            event.action = action;
            event.prior_state = match action {
                Some(Action::Create) => Some(State::default()),
                _ => state(&change.prior),
            };
            event.planned_state = match action {
                Some(Action::Delete) => Some(State::default()),
                _ => new_state(&change.planned),
            };
        }
        _ => {
            // This is `post-plan`. A finished plan records neither the provider's diagnostics nor its timing.
            let paths = change.requires_replace.iter().map(|path| redaction::scrubbed_path(path, known));
            event.action = action;
            event.prior_state = state(&change.prior);
            event.planned_state = new_state(&change.planned);
            event.requires_replace = Some(paths.collect());
            event.diagnostics = Some(Vec::new());
            event.duration_ms = Some(0);
        }
    }

    event
}
