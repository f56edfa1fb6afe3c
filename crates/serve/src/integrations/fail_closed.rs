//! Fails closed when the integrations cannot be loaded.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::{ConfigureProviderRequest, ConfigureProviderResponse, Layer};
use denobridge_core::schema::SchemaCatalog;
use denobridge_core::{Call, CallError, Diagnostic, Provider};

/// A layer that rejects `ConfigureProvider`, so that nothing is planned or changed without the integrations.
pub(super) struct FailClosedLayer {
    inner: Arc<dyn Provider>,
    reason: Arc<str>,
}

impl FailClosedLayer {
    pub(super) fn new(inner: Arc<dyn Provider>, reason: Arc<str>) -> Self {
        Self { inner, reason }
    }
}

#[async_trait]
impl Layer for FailClosedLayer {
    fn inner(&self) -> &dyn Provider {
        &*self.inner
    }

    async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
        self.inner.schema_catalog(call).await
    }

    async fn configure_provider(
        &self,
        _: &Call,
        _: ConfigureProviderRequest,
    ) -> Result<ConfigureProviderResponse, CallError> {
        let summary = "Failed to load integrations";
        let message = format!(
            "{}\n\nThe provider cannot be configured until its integrations load, so nothing is planned or changed.",
            self.reason
        );
        let hint = "fix the errors above, or set DENOBRIDGE_INTEGRATIONS to an empty string to disable integrations";
        let detail = Hinted::new(message).or_hint(hint);
        Ok(ConfigureProviderResponse { diagnostics: Diagnostic::error(summary, detail).into() })
    }
}
