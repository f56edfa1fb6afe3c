//! Hooks for InvokeAction, whose response is a stream that ends with the result.

use denobridge_core::cty::Value;
use denobridge_core::provider::InvokeActionRequest;
use denobridge_core::schema::SchemaKind;
use denobridge_core::{Call, Diagnostics};

use super::{Hooks, PendingRequest, PostHook, RequestSubject};
use crate::Hook;
use crate::protocol::InstanceEvent;
use crate::redaction::{self, View};

/// An action invocation that the pre hook has allowed.
pub(crate) struct PendingInvoke(PostHook<InvokeContext>);

struct InvokeContext {
    pending: PendingRequest,
    config: Value,
}

impl Hooks {
    /// Runs before InvokeAction.
    ///
    /// # Errors
    /// Returns diagnostics if an integration blocks the request. The caller must send them to the host instead of
    /// calling the provider.
    pub(crate) async fn before_invoke(
        &self,
        call: &Call,
        request: &InvokeActionRequest,
    ) -> Result<PendingInvoke, Diagnostics> {
        let mut diagnostics = self.ensure_apply_stage(call).await?;

        // A request that cannot be decoded fails if a hard integration should have checked it. Otherwise, it proceeds
        // without hooks.
        let hook = Hook::PreInvokeAction;
        let name = &request.type_name;
        let Some(component) = self.component_schema(SchemaKind::Action, name) else {
            diagnostics.extend(self.handle_missing_schema(hook, name)?);
            return Ok(PendingInvoke(PostHook::Skip(diagnostics)));
        };

        let (scope, [config]) = match self.decode_request(component, [&request.config]).await {
            Ok(values) => values,
            Err(reason) => {
                diagnostics.extend(self.handle_unsendable(hook, name, &reason)?);
                return Ok(PendingInvoke(PostHook::Skip(diagnostics)));
            }
        };

        let subject = self.describe_subject(call, name, scope, &[&config], None);
        let event = |subject: &RequestSubject, view: &View<'_>| InstanceEvent {
            config: Some(self.redact_state(subject, &config, view)),
            ..InstanceEvent::default()
        };

        let pending = self.call_pre_hook(call, hook, subject, None, diagnostics, event).await?;
        Ok(PendingInvoke(PostHook::Call(InvokeContext { pending, config })))
    }

    /// Runs after an action completes with `diagnostics`. Returns additional warnings, never errors.
    pub(crate) async fn after_invoke(
        &self,
        call: &Call,
        invocation: PendingInvoke,
        diagnostics: &Diagnostics,
    ) -> Diagnostics {
        let InvokeContext { pending, config } = match invocation.0 {
            PostHook::Call(context) => context,
            PostHook::Skip(warnings) => return warnings,
        };

        let duration_ms = pending.elapsed_millis();
        let PendingRequest { subject, diagnostics: mut hook_diagnostics, .. } = pending;

        if diagnostics.has_errors() {
            self.stages.lock().update_counts(|counts| counts.failed += 1);
        }

        let diagnostics = redaction::diagnostics(diagnostics, subject.known_secrets());
        let event = |view: &View<'_>| InstanceEvent {
            config: Some(self.redact_state(&subject, &config, view)),
            diagnostics: Some(diagnostics.clone()),
            duration_ms: Some(duration_ms),
            ..InstanceEvent::default()
        };

        let outcome = self.call_hook(call, Hook::PostInvokeAction, &subject, None, event).await;
        hook_diagnostics.extend(outcome.diagnostics);
        hook_diagnostics
    }
}
