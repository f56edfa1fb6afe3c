//! Refuses to write if a discovered file has a hard integration that the user has not allowed to run.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::{
    ApplyResourceChangeRequest, ApplyResourceChangeResponse, InvokeActionEvent, InvokeActionRequest,
    InvokeActionResponse, Layer, Layered,
};
use denobridge_core::schema::SchemaCatalog;
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics, Provider};
use denobridge_integrations::configuration::{
    Configuration, ConfigurationError, ConfigurationErrorKind, Discovery, VARIABLE,
};
use futures::StreamExt as _;

/// A valid configuration file that lacks consent.
pub(crate) struct UntrustedFile {
    path: String,
    /// `None` if the file is invalid only because a hard integration lacks `variables`.
    configuration: Option<Configuration>,
}

impl UntrustedFile {
    /// Returns the file that discovery finds for this process. An invalid file may belong to another tool, and is ignored.
    pub(crate) fn of_process() -> Option<Self> {
        let Ok(Discovery::Gated(path)) = super::discover() else { return None };
        let lacks_variables =
            |error: &ConfigurationError| matches!(error.fault, ConfigurationErrorKind::NoVariables(_));

        let configuration = match Configuration::read(&path) {
            Ok(configuration) => Some(configuration),
            Err(invalid) if invalid.errors.iter().all(lacks_variables) => None,
            Err(_) => return None,
        };
        Some(Self { configuration, path: path.display().to_string() })
    }

    /// Returns `provider`, which refuses to write if a hard integration's scope includes `address`.
    pub(crate) fn guard(&self, provider: Arc<dyn Provider>, address: &str) -> Arc<dyn Provider> {
        if self.configuration.as_ref().is_some_and(|configuration| !configuration.enforces(address)) {
            return provider;
        }

        let path = &self.path;
        let message = format!(
            "{path} has a policy for this provider, but a discovered file needs your consent to start programs."
        );
        let hint = format!(
            "to enforce the policy, set {VARIABLE} to that path. To skip it, set {VARIABLE} to an empty string"
        );
        let refusal = Diagnostic::error("A policy has not checked this change", Hinted::new(message).or_hint(hint));

        Arc::new(Layered(RefuseWrites { inner: provider, refusal: refusal.into() }))
    }
}

struct RefuseWrites {
    inner: Arc<dyn Provider>,
    refusal: Diagnostics,
}

#[async_trait]
impl Layer for RefuseWrites {
    fn inner(&self) -> &dyn Provider {
        &*self.inner
    }

    async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
        self.inner.schema_catalog(call).await
    }

    async fn apply_resource_change(
        &self,
        _: &Call,
        _: ApplyResourceChangeRequest,
    ) -> Result<ApplyResourceChangeResponse, CallError> {
        // Without a new state, the host retains the prior one.
        Ok(ApplyResourceChangeResponse { diagnostics: self.refusal.clone(), ..Default::default() })
    }

    async fn invoke_action(&self, _: &Call, _: InvokeActionRequest) -> Result<InvokeActionResponse, CallError> {
        let completed = InvokeActionEvent::Completed(self.refusal.clone());
        Ok(InvokeActionResponse { events: futures::stream::iter([completed]).boxed() })
    }
}
