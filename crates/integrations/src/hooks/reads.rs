//! Hooks for ReadDataSource and OpenEphemeralResource.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::provider::{
    OpenEphemeralResourceRequest, OpenEphemeralResourceResponse, ReadDataSourceRequest, ReadDataSourceResponse,
};
use denobridge_core::schema::SchemaKind;
use denobridge_core::{Call, CallError, Diagnostics, DynamicValue};

use super::{Hooks, PendingRequest, PostHook, RequestSubject};
use crate::Hook;
use crate::protocol::InstanceEvent;
use crate::redaction::View;

/// A read that the pre hook has allowed.
pub(crate) struct PendingRead(PostHook<ReadContext>);

struct ReadContext {
    pending: PendingRequest,
    config: Value,
}

impl Hooks {
    /// Runs before ReadDataSource.
    ///
    /// # Errors
    /// Returns diagnostics if an integration blocks the request. The caller must send them to the host instead of
    /// calling the provider.
    pub(crate) async fn before_read(
        &self,
        call: &Call,
        request: &ReadDataSourceRequest,
    ) -> Result<PendingRead, Diagnostics> {
        self.call_pre_read_hook(
            call,
            Hook::PreReadDataSource,
            SchemaKind::DataSource,
            &request.type_name,
            &request.config,
        )
        .await
    }

    /// Runs after ReadDataSource. Returns additional diagnostics.
    pub(crate) async fn after_read(
        &self,
        call: &Call,
        read: PendingRead,
        result: Result<&ReadDataSourceResponse, &CallError>,
    ) -> Diagnostics {
        let ReadContext { pending, config } = match read.0 {
            PostHook::Call(context) => context,
            PostHook::Skip(warnings) => return warnings,
        };

        let duration_ms = pending.elapsed_millis();
        let PendingRequest { mut subject, diagnostics: mut hook_diagnostics, .. } = pending;

        let failed = super::has_failed(result, |response| &response.diagnostics);
        self.stages.lock().update_counts(|counts| if failed { counts.failed += 1 } else { counts.read += 1 });

        let encoded = result.ok().map(|response| &response.state);
        let new_state = self.decode_response(&mut subject, encoded).await;

        let diagnostics = self.redacted_diagnostics(&subject, result, |response| &response.diagnostics);
        let event = |view: &View<'_>| InstanceEvent {
            config: Some(self.redact_state(&subject, &config, view)),
            new_state: Some(self.redact_new_state(&subject, new_state.as_ref(), view)),
            diagnostics: Some(diagnostics.clone()),
            duration_ms: Some(duration_ms),
            ..InstanceEvent::default()
        };

        let outcome = self.call_hook(call, Hook::PostReadDataSource, &subject, None, event).await;
        hook_diagnostics.extend(outcome.diagnostics);
        hook_diagnostics
    }

    /// Runs before OpenEphemeralResource.
    ///
    /// # Errors
    /// Returns diagnostics if an integration blocks the request. The caller must send them to the host instead of
    /// calling the provider.
    pub(crate) async fn before_open(
        &self,
        call: &Call,
        request: &OpenEphemeralResourceRequest,
    ) -> Result<PendingRead, Diagnostics> {
        self.call_pre_read_hook(
            call,
            Hook::PreOpenEphemeral,
            SchemaKind::EphemeralResource,
            &request.type_name,
            &request.config,
        )
        .await
    }

    /// Runs after OpenEphemeralResource. Returns additional diagnostics. Integrations never receive the result.
    pub(crate) async fn after_open(
        &self,
        call: &Call,
        read: PendingRead,
        response: Result<&OpenEphemeralResourceResponse, &CallError>,
    ) -> Diagnostics {
        let ReadContext { pending, config } = match read.0 {
            PostHook::Call(context) => context,
            PostHook::Skip(warnings) => return warnings,
        };

        let duration_ms = pending.elapsed_millis();
        let PendingRequest { subject, diagnostics: mut hook_diagnostics, .. } = pending;

        // Register the result as secret with every provider of the run, before the host can pass it to another
        // resource.
        if let Ok(response) = response
            && let Ok(result) = response.result.decode(subject.ty())
        {
            subject.known_secrets().register_ephemeral(subject.block(), &config, &result);
            self.engine.sync_secrets().await;
        }

        if super::has_failed(response, |response| &response.diagnostics) {
            self.stages.lock().update_counts(|counts| counts.failed += 1);
        }

        let diagnostics = self.redacted_diagnostics(&subject, response, |response| &response.diagnostics);
        let event = |view: &View<'_>| InstanceEvent {
            config: Some(self.redact_state(&subject, &config, view)),
            diagnostics: Some(diagnostics.clone()),
            duration_ms: Some(duration_ms),
            ..InstanceEvent::default()
        };

        let outcome = self.call_hook(call, Hook::PostOpenEphemeral, &subject, None, event).await;
        hook_diagnostics.extend(outcome.diagnostics);
        hook_diagnostics
    }

    async fn call_pre_read_hook(
        &self,
        call: &Call,
        hook: Hook,
        kind: SchemaKind,
        type_name: &Arc<str>,
        config: &DynamicValue,
    ) -> Result<PendingRead, Diagnostics> {
        // A request that cannot be decoded fails if a hard integration should have checked it. Otherwise, it proceeds
        // without hooks.
        let Some(component) = self.component_schema(kind, type_name) else {
            let warnings = self.handle_missing_schema(hook, type_name)?;
            return Ok(PendingRead(PostHook::Skip(warnings)));
        };

        let (scope, [config]) = match self.decode_request(component, [config]).await {
            Ok(values) => values,
            Err(reason) => {
                let warnings = self.handle_unsendable(hook, type_name, &reason)?;
                return Ok(PendingRead(PostHook::Skip(warnings)));
            }
        };

        let subject = self.describe_subject(call, type_name, scope, &[&config], None);
        let event = |subject: &RequestSubject, view: &View<'_>| InstanceEvent {
            config: Some(self.redact_state(subject, &config, view)),
            ..InstanceEvent::default()
        };

        let pending = self.call_pre_hook(call, hook, subject, None, Diagnostics::new(), event).await?;
        Ok(PendingRead(PostHook::Call(ReadContext { pending, config })))
    }
}
