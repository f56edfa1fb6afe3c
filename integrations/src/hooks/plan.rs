//! Hooks for PlanResourceChange.

use denobridge_core::call::{PulumiMethod, Speculative};
use denobridge_core::cty::Value;
use denobridge_core::planning::{self, decide_action};
use denobridge_core::provider::{PlanResourceChangeRequest, PlanResourceChangeResponse};
use denobridge_core::schema::{Block, SchemaKind};
use denobridge_core::{Call, CallError, Diagnostics};

use super::repeated_plans::RepeatKind;
use super::{Hooks, PendingRequest, PostHook, RequestSubject, previews};
use crate::Hook;
use crate::protocol::{Action, HostKind, InstanceEvent, Phase};
use crate::redaction::{View, scrubbed_path};

/// A plan request that the pre hook has allowed.
pub(crate) struct PendingPlan(PostHook<PlanContext>);

struct PlanContext {
    pending: PendingRequest,
    prior: Value,
    /// The plan's hash, used to detect repeats under Pulumi.
    plan: Option<String>,
}

impl Hooks {
    /// Runs before PlanResourceChange.
    ///
    /// # Errors
    /// Returns diagnostics if an integration blocks the request. The caller must send them to the host instead of
    /// calling the provider.
    pub(crate) async fn before_plan(
        &self,
        call: &Call,
        request: &PlanResourceChangeRequest,
    ) -> Result<PendingPlan, Diagnostics> {
        let name = &request.type_name;
        let component = self.component_schema(SchemaKind::Resource, name);

        // Hosts plan the same change several times, so skip a plan that another event covers. For Pulumi, a hash
        // identifies the plan across requests.
        let plan = match (&component, self.pulumi_urn(call)) {
            (Some(component), Some(urn)) => previews::hash_plan(urn, &component.ty, request),
            _ => None,
        };
        if self.is_duplicate_plan(call, request, plan.as_ref()) {
            return Ok(PendingPlan(PostHook::Skip(Diagnostics::new())));
        }

        // A request that cannot be decoded fails only if a hard integration should have checked it.
        let Some(component) = component else {
            let warnings = self.handle_missing_schema(Hook::PrePlan, name)?;
            return Ok(PendingPlan(PostHook::Skip(warnings)));
        };

        // The event omits the configuration, but decoding it registers its secrets.
        let values = [&request.prior_state, &request.proposed_new_state, &request.config];
        let (scope, [prior, proposed, _]) = match self.decode_request(component, values).await {
            Ok(values) => values,
            Err(reason) => {
                let warnings = self.handle_unsendable(Hook::PrePlan, name, &reason)?;
                return Ok(PendingPlan(PostHook::Skip(warnings)));
            }
        };

        let identity = request.prior_identity.as_ref();
        let mut subject = self.describe_subject(call, name, scope, &[&prior, &proposed], identity);

        // During an apply, Terraform repeats every plan. A Pulumi plan is a repeat only if the preview contained it.
        subject.repeated = self.phase() == Phase::Apply
            && (self.kind == HostKind::Terraform || self.previews.was_previewed(plan.as_ref()));

        let event = |subject: &RequestSubject, view: &View<'_>| InstanceEvent {
            prior_state: Some(self.redact_state(subject, &prior, view)),
            proposed_state: Some(self.redact_state(subject, &proposed, view)),
            ..InstanceEvent::default()
        };

        let pending = self.call_pre_hook(call, Hook::PrePlan, subject, None, Diagnostics::new(), event).await?;
        Ok(PendingPlan(PostHook::Call(PlanContext { pending, prior, plan })))
    }

    /// Runs after PlanResourceChange. Returns additional diagnostics.
    pub(crate) async fn after_plan(
        &self,
        call: &Call,
        request: &PlanResourceChangeRequest,
        pending_plan: PendingPlan,
        result: Result<&PlanResourceChangeResponse, &CallError>,
    ) -> Diagnostics {
        let PlanContext { pending, prior, plan } = match pending_plan.0 {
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
        let action = decision.as_ref().map(|decision| Action::from(decision.action));
        if action == Some(Action::Replace) {
            // The provider planned this as an update, so read-only attributes can still describe the old object.
            planned = planned.map(|planned| without_old_results(subject.block(), &prior, planned));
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
        if action == Some(Action::Replace) {
            self.repeats.expect(RepeatKind::Creation, &request.type_name, self.pulumi_urn(call), &request.config);
        }
        if pulumi_method(call) == Some(PulumiMethod::Diff) {
            self.repeats.expect(RepeatKind::Preview, &request.type_name, self.pulumi_urn(call), &request.config);
        }

        let requires_replace: Vec<String> = decision
            .iter()
            .flat_map(|decision| &decision.requires_replace)
            .map(|path| scrubbed_path(path, subject.known_secrets()))
            .collect();
        let diagnostics = self.redacted_diagnostics(&subject, result, |response| &response.diagnostics);
        let event = |view: &View<'_>| InstanceEvent {
            action,
            prior_state: Some(self.redact_state(&subject, &prior, view)),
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

    /// Returns `true` if another event already covers this plan.
    fn is_duplicate_plan(&self, call: &Call, request: &PlanResourceChangeRequest, plan: Option<&String>) -> bool {
        let is_speculative = call.extension::<Speculative>().is_some();
        if is_speculative || plan.is_some_and(|plan| self.previews.is_approved_in_walk(plan)) {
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
            Some(PulumiMethod::Create | PulumiMethod::Update) => take_repeat(RepeatKind::Preview),
            _ => false,
        }
    }
}

/// Marks the unchanged read-only attributes of a replacement as unknown.
///
/// A provider first plans a replacement as an update, so those attributes can still describe the old object.
fn without_old_results(block: &Block, prior: &Value, mut planned: Value) -> Value {
    for attribute in &block.attributes {
        let name = &attribute.name;
        // Terraform's legacy plugin SDK declares `id` as optional, even though only the provider sets it.
        let is_read_only = attribute.computed && (!attribute.optional || &**name == "id");

        if is_read_only && planned.attribute(name) == prior.attribute(name) {
            planned = planned.with_attribute(name.clone(), Value::unknown(attribute.implied_type()));
        }
    }
    planned
}

/// Returns the Pulumi request that a call serves, or `None` under Terraform.
fn pulumi_method(call: &Call) -> Option<PulumiMethod> {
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

#[cfg(test)]
mod tests {
    use denobridge_core::cty::Type;
    use denobridge_core::schema::Attribute;

    use super::*;

    #[test]
    fn replacement_keeps_only_arguments_of_old_object() {
        let computed = |name, optional| Attribute { computed: true, optional, ..Attribute::new(name, Type::String) };
        let attributes = vec![computed("id", true), computed("mode", true), computed("result", false)];
        let block = Block { attributes, ..Block::default() };
        let names = ["id", "mode", "result"];
        let prior = Value::object(names.map(|name| (name, Value::string("old"))));

        let planned = without_old_results(&block, &prior, prior.clone());
        assert_eq!(names.map(|name| planned.attribute(name).unwrap().is_known()), [false, true, false]);
    }
}
