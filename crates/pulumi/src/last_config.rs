//! Stores a provider's configuration for the `terraformConfig` method.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::provider::{ConfigureProviderRequest, ConfigureProviderResponse, Layer, Layered};
use denobridge_core::schema::SchemaCatalog;
use denobridge_core::{Call, CallError, DynamicValue, Provider};
use parking_lot::Mutex;

/// The most recent configuration of a provider.
#[derive(Clone, Default)]
pub(crate) struct LastConfig(Arc<Mutex<Option<DynamicValue>>>);

impl LastConfig {
    /// Returns the configuration, or `None` if the provider is not configured.
    pub(crate) fn get(&self) -> Option<DynamicValue> {
        self.0.lock().clone()
    }

    /// Wraps a provider to capture each configuration that it receives.
    pub(crate) fn wrap(&self, inner: Arc<dyn Provider>) -> Arc<dyn Provider> {
        Arc::new(Layered(ConfigCapture { inner, last: self.clone() }))
    }
}

struct ConfigCapture {
    inner: Arc<dyn Provider>,
    last: LastConfig,
}

#[async_trait]
impl Layer for ConfigCapture {
    fn inner(&self) -> &dyn Provider {
        &*self.inner
    }

    async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
        self.inner.schema_catalog(call).await
    }

    async fn configure_provider(
        &self,
        call: &Call,
        request: ConfigureProviderRequest,
    ) -> Result<ConfigureProviderResponse, CallError> {
        *self.last.0.lock() = Some(request.config.clone());
        self.inner.configure_provider(call, request).await
    }
}
