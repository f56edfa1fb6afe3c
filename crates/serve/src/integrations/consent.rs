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
        let path = &self.path;
        let message = format!(
            "{path} has a policy for this provider, but a discovered file needs your consent to start programs."
        );
        let hint = format!(
            "to enforce the policy, set {VARIABLE} to that path. To skip it, set {VARIABLE} to an empty string"
        );
        let refusal = Diagnostic::error("A policy has not checked this change", Hinted::new(message).or_hint(hint));

        Arc::new(Layered(RefuseWrites {
            inner: provider,
            address: address.to_owned(),
            configuration: self.configuration.clone(),
            refusal: refusal.into(),
        }))
    }
}

struct RefuseWrites {
    inner: Arc<dyn Provider>,
    address: String,
    configuration: Option<Configuration>,
    refusal: Diagnostics,
}

impl RefuseWrites {
    fn refuses(&self, type_name: &str) -> bool {
        self.configuration.as_ref().is_none_or(|configuration| configuration.enforces(&self.address, type_name))
    }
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
        call: &Call,
        request: ApplyResourceChangeRequest,
    ) -> Result<ApplyResourceChangeResponse, CallError> {
        if !self.refuses(&request.type_name) {
            return self.inner.apply_resource_change(call, request).await;
        }

        // Without a new state, the host retains the prior one.
        Ok(ApplyResourceChangeResponse { diagnostics: self.refusal.clone(), ..Default::default() })
    }

    async fn invoke_action(
        &self,
        call: &Call,
        request: InvokeActionRequest,
    ) -> Result<InvokeActionResponse, CallError> {
        if !self.refuses(&request.type_name) {
            return self.inner.invoke_action(call, request).await;
        }

        let completed = InvokeActionEvent::Completed(self.refusal.clone());
        Ok(InvokeActionResponse { events: futures::stream::iter([completed]).boxed() })
    }
}
