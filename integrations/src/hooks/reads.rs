//! Hooks for ReadDataSource and OpenEphemeralResource.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::provider::{
    OpenEphemeralResourceRequest, OpenEphemeralResourceResponse, ReadDataSourceRequest, ReadDataSourceResponse,
};
use denobridge_core::schema::SchemaKind;
use denobridge_core::{Call, CallError, Diagnostics, DynamicValue};

use super::{About, Hooks, Pending};
use crate::Hook;
use crate::protocol::InstanceEvent;
use crate::redaction::View;

/// An approved read.
pub(crate) struct Reading(Option<Asked>);

struct Asked {
    pending: Pending,
    config: Value,
}

impl Hooks {
    /// Runs before ReadDataSource.
    ///
    /// # Errors
    /// A denial, which replaces the provider's response.
    pub(crate) async fn before_read(
        &self,
        call: &Call,
        request: &ReadDataSourceRequest,
    ) -> Result<Reading, Diagnostics> {
        let of = (Hook::PreReadDataSource, SchemaKind::DataSource);
        self.before_reading(call, of, &request.type_name, &request.config).await
    }

    /// Runs after ReadDataSource. Returns additional diagnostics.
    pub(crate) async fn after_read(
        &self,
        call: &Call,
        reading: Reading,
        answer: Result<&ReadDataSourceResponse, &CallError>,
    ) -> Diagnostics {
        let Some(Asked { pending, config }) = reading.0 else { return Diagnostics::new() };
        let duration_ms = pending.milliseconds();
        let Pending { mut about, mut said, .. } = pending;
        let failed = super::failed(answer, |answer| &answer.diagnostics);
        self.stages.lock().count(|counts| *(if failed { &mut counts.failed } else { &mut counts.read }) += 1);
        let new = self.read_response(&mut about, answer.ok().map(|answer| &answer.state)).await;
        let diagnostics = self.diagnostics_of(&about, answer, |answer| &answer.diagnostics);
        let event = |view: &View<'_>| InstanceEvent {
            config: Some(self.state(&about, &config, view)),
            new_state: Some(self.resulting(&about, new.as_ref(), view)),
            diagnostics: Some(diagnostics.clone()),
            duration_ms: Some(duration_ms),
            ..InstanceEvent::default()
        };
        said.extend(self.ask(call, Hook::PostReadDataSource, &about, None, event).await.diagnostics);
        said
    }

    /// Runs before OpenEphemeralResource.
    ///
    /// # Errors
    /// A denial, which replaces the provider's response.
    pub(crate) async fn before_open(
        &self,
        call: &Call,
        request: &OpenEphemeralResourceRequest,
    ) -> Result<Reading, Diagnostics> {
        let of = (Hook::PreOpenEphemeral, SchemaKind::EphemeralResource);
        self.before_reading(call, of, &request.type_name, &request.config).await
    }

    /// Runs after OpenEphemeralResource. Returns additional diagnostics. Integrations never receive the result.
    pub(crate) async fn after_open(
        &self,
        call: &Call,
        reading: Reading,
        answer: Result<&OpenEphemeralResourceResponse, &CallError>,
    ) -> Diagnostics {
        let Some(Asked { pending, config }) = reading.0 else { return Diagnostics::new() };
        let duration_ms = pending.milliseconds();
        let Pending { about, mut said, .. } = pending;
        if let Some(result) = answer.ok().and_then(|answer| answer.result.decode(about.ty()).ok()) {
            about.known().learn_ephemeral(about.block(), &config, &result);
            self.engine.sync_secrets().await;
        }
        if super::failed(answer, |answer| &answer.diagnostics) {
            self.stages.lock().count(|counts| counts.failed += 1);
        }
        let diagnostics = self.diagnostics_of(&about, answer, |answer| &answer.diagnostics);
        let event = |view: &View<'_>| InstanceEvent {
            config: Some(self.state(&about, &config, view)),
            diagnostics: Some(diagnostics.clone()),
            duration_ms: Some(duration_ms),
            ..InstanceEvent::default()
        };
        said.extend(self.ask(call, Hook::PostOpenEphemeral, &about, None, event).await.diagnostics);
        said
    }

    async fn before_reading(
        &self,
        call: &Call,
        (hook, kind): (Hook, SchemaKind),
        type_name: &Arc<str>,
        config: &DynamicValue,
    ) -> Result<Reading, Diagnostics> {
        let Some(component) = self.component(kind, type_name) else {
            return self
                .refused(hook, type_name, "the provider returned no schema for this type")
                .map(|_| Reading(None));
        };
        let (scope, [config]) = match self.read(component, [config]).await {
            Ok(values) => values,
            Err(reason) => return self.refused(hook, type_name, &reason).map(|_| Reading(None)),
        };
        let about = self.about(call, type_name, scope, &[&config], None);
        let event = |about: &About, view: &View<'_>| InstanceEvent {
            config: Some(self.state(about, &config, view)),
            ..InstanceEvent::default()
        };
        let pending = self.admit(call, hook, about, None, Diagnostics::new(), event).await?;
        Ok(Reading(Some(Asked { pending, config })))
    }
}
