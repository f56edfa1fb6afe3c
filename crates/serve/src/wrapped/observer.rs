//! Applies this process's layers to a proxied provider.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::Provider;
use denobridge_integrations::protocol::ShutdownReason;
use denobridge_package_support::middleware::Middleware as _;
use denobridge_terraform::Observer;

use crate::layers::Layers;

/// Passes proxied calls through the layers.
pub(super) struct LayerObserver {
    layers: Layers,
    address: String,
}

impl LayerObserver {
    /// Returns `None` if no layer is enabled, so that the proxy does not decode messages.
    pub(super) fn if_enabled(layers: Layers, address: &str) -> Option<Arc<dyn Observer>> {
        layers.register_provider(address);
        if layers.is_empty() {
            return None;
        }

        Some(Arc::new(Self { layers, address: address.to_owned() }))
    }
}

#[async_trait]
impl Observer for LayerObserver {
    fn mount(&self, provider: Arc<dyn Provider>) -> Arc<dyn Provider> {
        self.layers.around(provider, &self.address)
    }

    fn wants_plans_of_deletions(&self) -> bool {
        self.layers.wants_plans_of_deletions()
    }

    async fn stopping(&self) {
        self.layers.interrupt();
    }

    async fn finish(&self) {
        self.layers.end(ShutdownReason::Complete).await;
    }
}
