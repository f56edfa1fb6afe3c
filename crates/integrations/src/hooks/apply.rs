//! Hooks for ApplyResourceChange.

use denobridge_core::cty::Value;
use denobridge_core::hinted::HintLine;
use denobridge_core::provider::{ApplyResourceChangeRequest, ApplyResourceChangeResponse};
use denobridge_core::schema::SchemaKind;
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics};

use super::{Hooks, PendingRequest, PostHook, RequestSubject};
use crate::Hook;
use crate::protocol::{Action, InstanceEvent};
use crate::redaction::{self, View};
use crate::run_state::PreviewedSteps;

/// A resource change that the pre hook has allowed.
pub(crate) struct PendingApply(PostHook<ApplyContext>);

struct ApplyContext {
    pending: PendingRequest,
    prior: Value,
    action: Action,
}

impl Hooks {
    /// Runs before ApplyResourceChange. A denial returns no state, so the host retains the prior state.
    ///
    /// # Errors
    /// Returns diagnostics if an integration blocks the request. The caller must send them to the host instead of
    /// calling the provider.
    pub(crate) async fn before_apply(
        &self,
        call: &Call,
        request: &ApplyResourceChangeRequest,
    ) -> Result<PendingApply, Diagnostics> {
        self.require_checked_command()?;
        let mut diagnostics = self.ensure_apply_stage(call).await?;

        // A request that cannot be decoded fails if a hard integration should have checked it. Otherwise, it proceeds
        // without hooks.
        let name = &request.type_name;
        let Some(component) = self.component_schema(SchemaKind::Resource, name) else {
            diagnostics.extend(self.handle_missing_schema(Hook::PreApply, name)?);
            return Ok(PendingApply(PostHook::Skip(diagnostics)));
        };

        // The event omits the configuration, but decoding it registers its secrets.
        let values = [&request.prior_state, &request.planned_state, &request.config];
        let (scope, [prior, planned, config]) = match self.decode_resource_request(component, values).await {
            Ok(values) => values,
            Err(reason) => {
                diagnostics.extend(self.handle_unsendable(Hook::PreApply, name, &reason)?);
                return Ok(PendingApply(PostHook::Skip(diagnostics)));
            }
        };

        // The host applies a replacement as two requests: a creation and a deletion.
        let action = if prior.is_null() {
            Action::Create
        } else if planned.is_null() {
            Action::Delete
        } else {
            Action::Update
        };
        self.require_previewed_step(call, action)?;

        let identity = request.planned_identity.as_ref();
        let mut subject = self.describe_subject(call, name, scope, &[&prior, &planned], identity);
        self.record_unset_arguments(&mut subject, &planned, &config);

        let event = |subject: &RequestSubject, view: &View<'_>| InstanceEvent {
            action: Some(action),
            prior_state: Some(self.redact_state(subject, &prior, view)),
            planned_state: Some(self.redact_new_state(subject, Some(&planned), view)),
            ..InstanceEvent::default()
        };

        if action == Action::Delete {
            diagnostics.extend(self.check_unplanned_deletion(call, &subject, &prior).await?);
        }

        let pending = self.call_pre_hook(call, Hook::PreApply, subject, Some(action), diagnostics, event).await?;
        Ok(PendingApply(PostHook::Call(ApplyContext { pending, prior, action })))
    }

    /// Fails if a Pulumi update goes beyond the preview that `denobridge run` checked.
    fn require_previewed_step(&self, call: &Call, action: Action) -> Result<(), Diagnostics> {
        let Some(urn) = self.pulumi_urn(call) else { return Ok(()) };

        // Allow recreating an object that a replacement removed: it deletes nothing and leaves the totals unchanged.
        if action == Action::Create && self.missing_objects.lock().contains(urn) {
            return Ok(());
        }

        let result = match self.previewed_steps.get_or_init(PreviewedSteps::from_env) {
            Ok(None) => Ok(()),
            Ok(Some(steps)) => steps.ensure_allowed(urn, action),
            Err(error) => Err(format!("failed to read the checked preview: {error}")),
        };
        result.map_err(|reason| Diagnostic::error("`denobridge run` blocked the change", reason).into())
    }

    /// Fails if a script bypassed the plan check of `denobridge run`.
    fn require_checked_command(&self) -> Result<(), Diagnostics> {
        if !self.engine.shares_secrets() || !crate::run_state::is_unchecked() {
            return Ok(());
        }

        crate::run_state::record_bypass(self.engine.run_dir());
        Err(Diagnostic::error(
            "`denobridge run` did not check the plan of this command",
            HintLine(
                "start the program by its name, through the PATH that `denobridge run` sets, \
                 or pass `--allow-unchecked`",
            )
            .to_string(),
        )
        .into())
    }

    /// Runs after ApplyResourceChange. Returns additional warnings, never errors.
    pub(crate) async fn after_apply(
        &self,
        call: &Call,
        apply: PendingApply,
        result: Result<&ApplyResourceChangeResponse, &CallError>,
    ) -> Diagnostics {
        let ApplyContext { pending, prior, action } = match apply.0 {
            PostHook::Call(context) => context,
            PostHook::Skip(warnings) => return warnings,
        };

        let duration_ms = pending.elapsed_millis();
        let PendingRequest { mut subject, diagnostics: mut hook_diagnostics, .. } = pending;

        let encoded = result.ok().map(|response| &response.new_state);
        let new_state = self.decode_response(&mut subject, encoded).await;

        // A newly created resource now has an ID.
        if let Some(new_state) = &new_state
            && subject.resource.id.is_none()
        {
            subject.resource.id = redaction::id(subject.block(), new_state, subject.known_secrets());
        }

        let failed = super::has_failed(result, |response| &response.diagnostics);
        self.stages.lock().update_counts(|counts| if failed { counts.failed += 1 } else { counts.add(action) });

        let diagnostics = self.redacted_diagnostics(&subject, result, |response| &response.diagnostics);
        let event = |view: &View<'_>| InstanceEvent {
            action: Some(action),
            prior_state: Some(self.redact_state(&subject, &prior, view)),
            new_state: Some(self.redact_new_state(&subject, new_state.as_ref(), view)),
            diagnostics: Some(diagnostics.clone()),
            duration_ms: Some(duration_ms),
            ..InstanceEvent::default()
        };

        let outcome = self.call_hook(call, Hook::PostApply, &subject, Some(action), event).await;
        hook_diagnostics.extend(outcome.diagnostics);
        hook_diagnostics
    }
}
