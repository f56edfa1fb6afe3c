//! Hooks for ReadResource, including the read after an import.

use denobridge_core::cty::Value;
use denobridge_core::provider::{ImportResourceStateResponse, ReadResourceRequest, ReadResourceResponse};
use denobridge_core::schema::SchemaKind;
use denobridge_core::{Call, CallError, Diagnostics};

use super::subject::ComponentSchema;
use super::{Hooks, PendingRequest, PostHook, RequestSubject};
use crate::Hook;
use crate::protocol::InstanceEvent;
use crate::redaction::{self, View};

/// A refresh that the pre hook has allowed.
pub(crate) struct PendingRefresh(PostHook<RefreshContext>);

struct RefreshContext {
    pending: PendingRequest,
    prior: Value,
    import: bool,
}

impl Hooks {
    /// Records imported states, so that the following reads are reported as imports.
    pub(crate) fn after_import(&self, response: &ImportResourceStateResponse) {
        let mut imported = self.imported.lock();
        for resource in &response.imported_resources {
            imported.push((resource.type_name.clone(), resource.state.clone()));
        }
    }

    /// Returns `true` if `state` came from an import, and removes the record of that import.
    fn is_import(&self, type_name: &str, component: &ComponentSchema, state: &Value) -> bool {
        let mut imported = self.imported.lock();
        let Some(index) = imported.iter().position(|(name, encoded)| {
            **name == *type_name && encoded.decode(&component.ty).is_ok_and(|decoded| decoded == *state)
        }) else {
            return false;
        };

        imported.swap_remove(index);
        true
    }

    /// Runs before ReadResource.
    ///
    /// # Errors
    /// Returns diagnostics if an integration blocks the request. The caller must send them to the host instead of
    /// calling the provider.
    pub(crate) async fn before_refresh(
        &self,
        call: &Call,
        request: &ReadResourceRequest,
    ) -> Result<PendingRefresh, Diagnostics> {
        // A request that cannot be decoded fails if a hard integration should have checked it. Otherwise, it proceeds
        // without hooks.
        let hook = Hook::PreRefresh;
        let name = &request.type_name;
        let Some(component) = self.component_schema(SchemaKind::Resource, name) else {
            let warnings = self.handle_missing_schema(hook, name)?;
            return Ok(PendingRefresh(PostHook::Skip(warnings)));
        };

        let (scope, [prior]) = match self.decode_resource_request(component, [&request.current_state]).await {
            Ok(values) => values,
            Err(reason) => {
                let warnings = self.handle_unsendable(hook, name, &reason)?;
                return Ok(PendingRefresh(PostHook::Skip(warnings)));
            }
        };

        // The read that follows an import looks like any refresh, so recognize it by the state that the import
        // returned.
        let import = self.is_import(name, &scope.component, &prior);
        let identity = request.current_identity.as_ref();
        let subject = self.describe_subject(call, name, scope, &[&prior], identity);
        let event = |subject: &RequestSubject, view: &View<'_>| InstanceEvent {
            prior_state: Some(self.redact_state(subject, &prior, view)),
            import: Some(import),
            ..InstanceEvent::default()
        };

        let pending = self.call_pre_hook(call, hook, subject, None, Diagnostics::new(), event).await?;
        Ok(PendingRefresh(PostHook::Call(RefreshContext { pending, prior, import })))
    }

    /// Runs after ReadResource. Returns additional diagnostics.
    pub(crate) async fn after_refresh(
        &self,
        call: &Call,
        refresh: PendingRefresh,
        result: Result<&ReadResourceResponse, &CallError>,
    ) -> Diagnostics {
        let RefreshContext { pending, prior, import } = match refresh.0 {
            PostHook::Call(context) => context,
            PostHook::Skip(warnings) => return warnings,
        };

        let duration_ms = pending.elapsed_millis();
        let PendingRequest { mut subject, diagnostics: mut hook_diagnostics, .. } = pending;

        let encoded = result.ok().map(|response| &response.new_state);
        let mut new_state = self.decode_response(&mut subject, encoded).await;
        if super::has_failed(result, |response| &response.diagnostics) {
            // Discard the state of a failed read, so that it does not count as drift or as a deletion.
            new_state = None;
            self.stages.lock().update_counts(|counts| counts.failed += 1);
        }

        // Record that the object no longer exists, so that a Pulumi update may recreate it without a preview.
        if new_state.as_ref().is_some_and(Value::is_null)
            && let Some(urn) = self.pulumi_urn(call)
        {
            self.missing_objects.lock().insert(urn.to_owned());
        }

        // An imported resource has no earlier state to drift from.
        let drift = match &new_state {
            Some(new_state) if !import => redaction::drift(subject.block(), &prior, new_state, subject.known_secrets()),
            _ => Vec::new(),
        };

        let diagnostics = self.redacted_diagnostics(&subject, result, |response| &response.diagnostics);
        let event = |view: &View<'_>| InstanceEvent {
            prior_state: Some(self.redact_state(&subject, &prior, view)),
            new_state: Some(self.redact_new_state(&subject, new_state.as_ref(), view)),
            drift: Some(drift.clone()),
            import: Some(import),
            diagnostics: Some(diagnostics.clone()),
            duration_ms: Some(duration_ms),
            ..InstanceEvent::default()
        };

        let outcome = self.call_hook(call, Hook::PostRefresh, &subject, None, event).await;
        hook_diagnostics.extend(outcome.diagnostics);
        hook_diagnostics
    }
}
