//! Hooks for PlanResourceChange.

use std::sync::Arc;

use denobridge_core::call::{PulumiMethod, Speculative};
use denobridge_core::cty::{Path, Value};
use denobridge_core::planning::{self, decide_action};
use denobridge_core::provider::{PlanResourceChangeRequest, PlanResourceChangeResponse};
use denobridge_core::schema::SchemaKind;
use denobridge_core::{Call, CallError, Diagnostics, Provider};
use denobridge_hosts::pulumi_preview::DiffInputs;

use super::deferred_replacements::DeferredReplacement;
use super::repeated_plans::RepeatKind;
use super::{Hooks, PendingRequest, PostHook, RequestSubject, previews};
use crate::Hook;
use crate::protocol::{Action, HostKind, InstanceEvent, Phase, State};
use crate::redaction::{View, scrubbed_path};

/// A plan request that the pre hook has allowed.
pub(crate) struct PendingPlan(PostHook<PlanContext>);

struct PlanContext {
    pending: PendingRequest,
    prior: Value,
    config: Value,
    /// The plan's hash, used to detect repeats under Pulumi.
    plan: Option<String>,
    /// The causes of a deferred replacement, if this request plans its new object.
    deferred_causes: Option<Vec<Path>>,
}

impl Hooks {
    /// Runs before PlanResourceChange. If that requires a plan, stores it in `predicted` for the caller to reuse.
    ///
    /// # Errors
    /// Returns diagnostics if an integration blocks the request. The caller must send them to the host instead of
    /// calling the provider.
    pub(crate) async fn before_plan(
        &self,
        call: &Call,
        provider: &dyn Provider,
        request: &PlanResourceChangeRequest,
        predicted: &mut Option<PlanResourceChangeResponse>,
    ) -> Result<PendingPlan, Diagnostics> {
        let name = &request.type_name;
        let component = self.component_schema(SchemaKind::Resource, name);
        let is_speculative = call.extension::<Speculative>().is_some();
        let replaced_update = if is_speculative { None } else { self.record_creation(call) };

        // Hosts plan the same change several times, so skip a plan that another event covers. For Pulumi, a hash
        // identifies the plan across requests.
        let plan = match (&component, self.pulumi_urn(call)) {
            (Some(component), Some(urn)) => previews::hash_plan(urn, &component.ty, request),
            _ => None,
        };
        if is_speculative || self.is_duplicate_plan(call, request, plan.as_ref()) {
            return Ok(PendingPlan(PostHook::Skip(Diagnostics::new())));
        }

        // A request that cannot be decoded fails only if a hard integration should have checked it.
        let Some(component) = component else {
            let warnings = self.handle_missing_schema(Hook::PrePlan, name)?;
            return Ok(PendingPlan(PostHook::Skip(warnings)));
        };

        // The next creation after a deferred replacement is its new object. Any other plan supersedes the replacement.
        let urn = self.pulumi_urn(call);
        let deferred = urn.and_then(|urn| self.deferred.take(urn)).or(replaced_update);
        let deferred = deferred.filter(|_| request.prior_state.is_null());
        let old_object = deferred.as_ref().map_or(request, |deferred| &deferred.request);

        // The event omits the configuration, but decoding it registers its secrets.
        let values = [&old_object.prior_state, &request.proposed_new_state, &request.config];
        let (scope, [prior, proposed, config]) = match self.decode_resource_request(component, values).await {
            Ok(values) => values,
            Err(reason) => {
                let warnings = self.handle_unsendable(Hook::PrePlan, name, &reason)?;
                return Ok(PendingPlan(PostHook::Skip(warnings)));
            }
        };

        let identity = old_object.prior_identity.as_ref();
        let mut subject = self.describe_subject(call, name, scope, &[&prior, &proposed], identity);

        // The inputs of some Pulumi diffs are valid only if the object is kept.
        let mut is_deleted_next = false;
        match (call.extension::<DiffInputs>().map(|inputs| *inputs), urn) {
            (Some(DiffInputs::PartlyIgnored), _) if request.prior_state.is_null() => {
                return Ok(PendingPlan(PostHook::Skip(Diagnostics::new())));
            }
            (Some(DiffInputs::PartlyIgnored), Some(urn)) => {
                *predicted = plan_speculatively(call, provider, request.clone()).await;
                let causes = self.replacement_causes(predicted.as_ref(), &mut subject, &prior).await;
                if let Some(requires_replace) = causes {
                    self.deferred.insert(urn, DeferredReplacement { request: request.clone(), requires_replace });
                    return Ok(PendingPlan(PostHook::Skip(Diagnostics::new())));
                }
            }
            (Some(DiffInputs::Probe), _) => {
                *predicted = plan_speculatively(call, provider, request.clone()).await;
                let causes = self.replacement_causes(predicted.as_ref(), &mut subject, &prior).await;
                is_deleted_next = causes.is_some();
            }
            _ => {}
        }

        // During an apply, Terraform repeats every plan. A Pulumi plan is a repeat only if the preview contained it.
        subject.repeated = self.phase() == Phase::Apply
            && (self.kind == HostKind::Terraform || self.previews.was_previewed(plan.as_ref()));
        subject.is_provisional = self.kind == HostKind::Pulumi && !config.is_wholly_known() && !is_deleted_next;

        let event = |subject: &RequestSubject, view: &View<'_>| InstanceEvent {
            prior_state: Some(self.redact_state(subject, &prior, view)),
            proposed_state: Some(self.redact_new_state(subject, Some(&proposed), view)),
            ..InstanceEvent::default()
        };

        let pending = self.call_pre_hook(call, Hook::PrePlan, subject, None, Diagnostics::new(), event).await?;
        let deferred_causes = deferred.map(|deferred| deferred.requires_replace);
        Ok(PendingPlan(PostHook::Call(PlanContext { pending, prior, config, plan, deferred_causes })))
    }

    /// Runs after PlanResourceChange. Returns additional diagnostics.
    pub(crate) async fn after_plan(
        &self,
        call: &Call,
        provider: &dyn Provider,
        request: &PlanResourceChangeRequest,
        pending_plan: PendingPlan,
        result: Result<&PlanResourceChangeResponse, &CallError>,
    ) -> Diagnostics {
        let PlanContext { pending, prior, config, plan, deferred_causes } = match pending_plan.0 {
            PostHook::Call(context) => context,
            PostHook::Skip(warnings) => return warnings,
        };

        let duration_ms = pending.elapsed_millis();
        let PendingRequest { mut subject, diagnostics: mut hook_diagnostics, .. } = pending;

        let failed = super::has_failed(result, |response| &response.diagnostics);
        let encoded = result.ok().map(|response| &response.planned_state);
        let mut planned = self.decode_response(&mut subject, encoded).await;

        // A null state in a failed response means that there is no plan, not that the resource will be deleted.
        if failed && encoded.is_none_or(|state| state.is_null()) {
            planned = None;
        }

        let decision = planned.as_ref().map(|planned| {
            let paths = result.map(|response| response.requires_replace.as_slice()).unwrap_or_default();
            decide_action(subject.block(), &prior, planned, paths)
        });
        let is_requested = self.is_requested_replacement(call) && deferred_causes.is_none();
        let (action, causes) = match (decision, deferred_causes) {
            (Some(_), None) if is_requested => (Some(Action::Replace), Vec::new()),
            (Some(_), Some(causes)) => (Some(Action::Replace), causes),
            (Some(decision), None) => (Some(Action::from(decision.action)), decision.requires_replace),
            (None, _) => (None, Vec::new()),
        };

        self.record_planned_step(call, request, action);

        // The provider planned a replacement as an update, so that plan can still hold values of the old object.
        let mut covers_creation = action == Some(Action::Create);
        if action == Some(Action::Replace) && !failed && !request.prior_state.is_null() {
            let proposed = planning::proposed_new_state(subject.block(), &Value::null(subject.ty().clone()), &config);
            let created = self.plan_new_object(call, provider, request, &mut subject, proposed.clone()).await;

            covers_creation = created.is_some();
            planned = Some(created.unwrap_or_else(|| planning::computed_unknown(subject.block(), &proposed)));
        }

        if let Some(planned) = &planned {
            self.record_unset_arguments(&mut subject, planned, &config);
        }

        let is_repeated = self.phase() == Phase::Apply;
        self.stages.lock().update_counts(|counts| match action {
            // A change that is replanned during an apply is counted when it is applied.
            Some(_) if !failed && is_repeated => {}
            Some(action) if !failed => counts.add(action),
            _ => counts.failed += 1,
        });

        // The host plans a replacement again as a creation, and Pulumi follows a diff with a preview. Expect those
        // requests, so that they do not produce duplicate events.
        let is_diff = pulumi_method(call) == Some(PulumiMethod::Diff);
        if covers_creation && (is_diff || action == Some(Action::Replace)) {
            self.repeats.expect(RepeatKind::Creation, &request.type_name, self.pulumi_urn(call), &request.config);
        } else if is_diff {
            self.repeats.expect(RepeatKind::Preview, &request.type_name, self.pulumi_urn(call), &request.config);
        }

        let requires_replace: Vec<String> =
            causes.iter().map(|path| scrubbed_path(path, subject.known_secrets())).collect();
        let diagnostics = self.redacted_diagnostics(&subject, result, |response| &response.diagnostics);

        // The engine does not send the old object of a requested replacement.
        let prior_state = |view: &View<'_>| match is_requested {
            true => State::unknown(),
            false => self.redact_state(&subject, &prior, view),
        };
        let event = |view: &View<'_>| InstanceEvent {
            action,
            prior_state: Some(prior_state(view)),
            planned_state: Some(self.redact_new_state(&subject, planned.as_ref(), view)),
            requires_replace: Some(requires_replace.clone()),
            diagnostics: Some(diagnostics.clone()),
            duration_ms: Some(duration_ms),
            ..InstanceEvent::default()
        };

        let outcome = self.call_hook(call, Hook::PostPlan, &subject, action, event).await;
        hook_diagnostics.extend(outcome.diagnostics);

        // Record an accepted Pulumi plan, so that a later request for the same plan is recognized as a repeat.
        if let Some(plan) = plan
            && !failed
            && !hook_diagnostics.has_errors()
        {
            self.previews.record(plan);
        }

        hook_diagnostics
    }

    /// Returns the paths that force a replacement, if the plan is one.
    async fn replacement_causes(
        &self,
        response: Option<&PlanResourceChangeResponse>,
        subject: &mut RequestSubject,
        prior: &Value,
    ) -> Option<Vec<Path>> {
        let response = response?;
        let planned = self.decode_response(subject, Some(&response.planned_state)).await?;
        let decision = decide_action(subject.block(), prior, &planned, &response.requires_replace);
        (decision.action == planning::Action::Replace).then_some(decision.requires_replace)
    }

    /// Plans the new object of a replacement, as the host will. Returns `None` if the provider fails.
    async fn plan_new_object(
        &self,
        call: &Call,
        provider: &dyn Provider,
        replacement: &PlanResourceChangeRequest,
        subject: &mut RequestSubject,
        proposed: Value,
    ) -> Option<Value> {
        let request = PlanResourceChangeRequest {
            prior_state: Value::null(subject.ty().clone()).into(),
            proposed_new_state: proposed.into(),
            prior_private: Default::default(),
            prior_identity: None,
            ..replacement.clone()
        };

        // The host reports any diagnostics when it makes the same request.
        let response = plan_speculatively(call, provider, request).await?;

        let planned = self.decode_response(subject, Some(&response.planned_state)).await;
        planned.filter(|planned| !planned.is_null())
    }

    /// Returns `true` if another event already covers this plan.
    fn is_duplicate_plan(&self, call: &Call, request: &PlanResourceChangeRequest, plan: Option<&String>) -> bool {
        if plan.is_some_and(|plan| self.previews.is_approved_in_walk(plan)) {
            return true;
        }

        let take_repeat = |kind| self.repeats.take(kind, &request.type_name, self.pulumi_urn(call), &request.config);
        let is_creation = request.prior_state.is_null();
        if is_creation && take_repeat(RepeatKind::Creation) {
            return true;
        }

        match pulumi_method(call) {
            Some(PulumiMethod::Read) => true,
            // This is the only plan for a resource that was absent or different in the preview.
            Some(PulumiMethod::Create) if !call.preview() => self.previews.was_previewed(plan),
            Some(PulumiMethod::Update | PulumiMethod::Delete) if !call.preview() => true,
            // A diff does not cover a creation: `replaceOnChanges` can turn its update into a replacement.
            Some(PulumiMethod::Update) => take_repeat(RepeatKind::Preview),
            _ => false,
        }
    }
}

/// Returns the Pulumi request that a call serves, or `None` under Terraform.
pub(super) fn pulumi_method(call: &Call) -> Option<PulumiMethod> {
    call.extension::<PulumiMethod>().map(|method| *method)
}

impl Action {
    /// Returns the action's name in the protocol.
    pub(crate) fn protocol_name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Update => "update",
            Self::Replace => "replace",
            Self::Delete => "delete",
            Self::NoOp => "no-op",
        }
    }
}

impl From<planning::Action> for Action {
    fn from(action: planning::Action) -> Self {
        match action {
            planning::Action::NoOp => Self::NoOp,
            planning::Action::Create => Self::Create,
            planning::Action::Update => Self::Update,
            planning::Action::Replace => Self::Replace,
            planning::Action::Delete => Self::Delete,
        }
    }
}

/// Returns the destroy plan for a provider without that capability: a null state, as Terraform would assume.
pub(crate) fn default_destroy_plan(request: &PlanResourceChangeRequest) -> PlanResourceChangeResponse {
    PlanResourceChangeResponse {
        planned_state: request.proposed_new_state.clone(),
        planned_private: request.prior_private.clone(),
        planned_identity: request.prior_identity.clone(),
        ..PlanResourceChangeResponse::default()
    }
}

/// Plans `request` without events. Returns `None` if the provider fails.
async fn plan_speculatively(
    call: &Call,
    provider: &dyn Provider,
    request: PlanResourceChangeRequest,
) -> Option<PlanResourceChangeResponse> {
    let call = call.clone().with_extension(Arc::new(Speculative));
    let response = provider.plan_resource_change(&call, request).await.ok()?;

    if response.diagnostics.has_errors() { None } else { Some(response) }
}
