//! Reports the deletions and replacements that Pulumi decides without asking the provider for a plan.
//!
//! A checked preview has the engine's own steps, so none of this applies under `denobridge run`.

use std::collections::HashSet;

use denobridge_core::call::PulumiMethod;
use denobridge_core::cty::Value;
use denobridge_core::provider::PlanResourceChangeRequest;
use denobridge_core::{Call, Diagnostics};
use denobridge_hosts::pulumi_preview::RequestedReplacement;
use parking_lot::Mutex;

use super::deferred_replacements::{DeferredReplacement, DeferredReplacements};
use super::plan::pulumi_method;
use super::{Hooks, RequestSubject};
use crate::Hook;
use crate::protocol::{Action, InstanceEvent, State};
use crate::redaction::View;
use crate::run_state::CommandDir;

/// What the plans of this process have shown.
#[derive(Default)]
pub(super) struct PlannedSteps {
    /// The URNs whose deletion belongs to a replacement that integrations have seen.
    replaced: Mutex<HashSet<String>>,
    /// The planned updates, which an option such as `replaceOnChanges` can turn into replacements.
    updates: DeferredReplacements,
}

impl Hooks {
    /// Returns the URN of a call in a Pulumi command that has no checked preview.
    fn unchecked_urn<'c>(&self, call: &'c Call) -> Option<&'c str> {
        self.pulumi_urn(call).filter(|_| CommandDir::from_env().is_none())
    }

    /// Records the action that the provider has planned for `request`.
    pub(super) fn record_planned_step(&self, call: &Call, request: &PlanResourceChangeRequest, action: Option<Action>) {
        let Some(urn) = self.unchecked_urn(call) else { return };

        if action == Some(Action::Replace) {
            self.steps.replaced.lock().insert(urn.to_owned());
        } else if action == Some(Action::Update) {
            let update = DeferredReplacement { request: request.clone(), requires_replace: Vec::new() };
            self.steps.updates.insert(urn, update);
        }
    }

    /// Records a creation. Returns the planned update that the engine has turned into this creation, if any.
    pub(super) fn record_creation(&self, call: &Call) -> Option<DeferredReplacement> {
        let urn = self.unchecked_urn(call).filter(|_| pulumi_method(call) == Some(PulumiMethod::Create))?;

        self.steps.replaced.lock().insert(urn.to_owned());
        self.steps.updates.take(urn)
    }

    /// Returns `true` if the call is a step of `--replace`.
    pub(super) fn is_requested_replacement(&self, call: &Call) -> bool {
        call.extension::<RequestedReplacement>().is_some() && self.unchecked_urn(call).is_some()
    }

    /// Sends the plan events of a deletion that no plan has covered. Fails if an integration does not allow it.
    pub(super) async fn check_unplanned_deletion(
        &self,
        call: &Call,
        subject: &RequestSubject,
        prior: &Value,
    ) -> Result<Diagnostics, Diagnostics> {
        let mut diagnostics = Diagnostics::new();
        let Some(urn) = self.unchecked_urn(call).filter(|urn| !self.steps.replaced.lock().contains(*urn)) else {
            return Ok(diagnostics);
        };

        // A replacement can delete first. Only a preview has then shown the new object.
        let is_replacement = self.is_requested_replacement(call) || self.steps.updates.take(urn).is_some();
        if is_replacement && self.previews.has_earlier_preview() {
            return Ok(diagnostics);
        }

        let action = if is_replacement { Action::Replace } else { Action::Delete };
        let new_state = || Some(if is_replacement { State::unknown() } else { State::default() });

        let pre_plan = |view: &View<'_>| InstanceEvent {
            prior_state: Some(self.redact_state(subject, prior, view)),
            proposed_state: new_state(),
            ..InstanceEvent::default()
        };
        let post_plan = |view: &View<'_>| InstanceEvent {
            action: Some(action),
            prior_state: Some(self.redact_state(subject, prior, view)),
            planned_state: new_state(),
            requires_replace: Some(Vec::new()),
            diagnostics: Some(Vec::new()),
            duration_ms: Some(0),
            ..InstanceEvent::default()
        };

        diagnostics.extend(self.call_hook(call, Hook::PrePlan, subject, None, pre_plan).await.diagnostics);
        if !diagnostics.has_errors() {
            let outcome = self.call_hook(call, Hook::PostPlan, subject, Some(action), post_plan).await;
            diagnostics.extend(outcome.diagnostics);
        }

        if diagnostics.has_errors() {
            self.stages.lock().update_counts(|counts| counts.failed += 1);
            return Err(diagnostics);
        }
        Ok(diagnostics)
    }
}
