//! Hooks for InvokeAction, whose response is a stream that ends with the result.

use denobridge_core::cty::Value;
use denobridge_core::provider::InvokeActionRequest;
use denobridge_core::schema::SchemaKind;
use denobridge_core::{Call, Diagnostics};

use super::{About, Hooks, Pending};
use crate::Hook;
use crate::protocol::InstanceEvent;
use crate::redaction::{self, View};

/// An approved action invocation.
pub(crate) struct Invoking(Option<Asked>);

struct Asked {
    pending: Pending,
    config: Value,
}

impl Hooks {
    /// Runs before InvokeAction.
    ///
    /// # Errors
    /// A denial, which replaces the provider's response.
    pub(crate) async fn before_invoke(
        &self,
        call: &Call,
        request: &InvokeActionRequest,
    ) -> Result<Invoking, Diagnostics> {
        let said = self.require_apply(call).await?;
        let name = &request.type_name;
        let Some(component) = self.component(SchemaKind::Action, name) else {
            return self
                .refused(Hook::PreInvokeAction, name, "the provider returned no schema for this type")
                .map(|_| Invoking(None));
        };
        let (scope, [config]) = match self.read(component, [&request.config]).await {
            Ok(values) => values,
            Err(reason) => return self.refused(Hook::PreInvokeAction, name, &reason).map(|_| Invoking(None)),
        };
        let about = self.about(call, name, scope, &[&config], None);
        let event = |about: &About, view: &View<'_>| InstanceEvent {
            config: Some(self.state(about, &config, view)),
            ..InstanceEvent::default()
        };
        let pending = self.admit(call, Hook::PreInvokeAction, about, None, said, event).await?;
        Ok(Invoking(Some(Asked { pending, config })))
    }

    /// Runs after an action completes with `diagnostics`. Returns additional warnings, never errors.
    pub(crate) async fn after_invoke(&self, call: &Call, invoking: Invoking, diagnostics: &Diagnostics) -> Diagnostics {
        let Some(Asked { pending, config }) = invoking.0 else { return Diagnostics::new() };
        let duration_ms = pending.milliseconds();
        let Pending { about, mut said, .. } = pending;
        if diagnostics.has_errors() {
            self.stages.lock().count(|counts| counts.failed += 1);
        }
        let diagnostics = redaction::diagnostics(diagnostics, about.known());
        let event = |view: &View<'_>| InstanceEvent {
            config: Some(self.state(&about, &config, view)),
            diagnostics: Some(diagnostics.clone()),
            duration_ms: Some(duration_ms),
            ..InstanceEvent::default()
        };
        said.extend(self.ask(call, Hook::PostInvokeAction, &about, None, event).await.diagnostics);
        said
    }
}
