//! The middleware that wraps every provider: integrations and recording.

use std::sync::Arc;

use denobridge_core::Provider;
use denobridge_core::provider::Layered;
use denobridge_core::recording::Recorder;
use denobridge_integrations::protocol::{HostKind, ShutdownReason};
use denobridge_integrations::run_state::CommandDir;
use denobridge_package_support::identity::PluginIdentity;
use denobridge_package_support::middleware::Middleware;
use parking_lot::Mutex;
use thiserror::Error;

use crate::integrations::{IntegrationCache, IntegrationLayer, Integrations, UntrustedFile};
use crate::recorder::{self, RecordError, recorded};

/// An error while setting up a layer.
#[derive(Debug, Error)]
pub enum LayersError {
    /// Recording could not be started.
    #[error(transparent)]
    Record(#[from] RecordError),
}

/// The layers around every provider: integrations on the outside, recording on the inside.
#[derive(Clone, Default)]
pub(crate) struct Layers {
    recorder: Option<Arc<Recorder>>,
    integrations: Option<Arc<Integrations>>,
    untrusted: Option<Arc<UntrustedFile>>,
    named: Option<Arc<IntegrationCache>>,
    /// The address of the provider that was wrapped last.
    latest_address: Arc<Mutex<Option<String>>>,
}

impl Layers {
    /// Creates the layers that the environment enables, for the given host and Pulumi plugin.
    ///
    /// # Errors
    /// Fails if recording cannot start. Integration errors are deferred until the provider is configured, because a
    /// plugin that fails to start cannot report diagnostics.
    pub(crate) fn of_process(kind: HostKind, plugin: Option<&PluginIdentity>) -> Result<Self, LayersError> {
        let tool = kind.tool().executable_name();
        let recorder = recorder::from_environment(tool, plugin)?;

        Ok(Self {
            recorder,
            integrations: Integrations::of_process(kind),
            untrusted: UntrustedFile::of_process().map(Arc::new),
            named: Some(Arc::new(IntegrationCache::new(kind))),
            latest_address: Arc::default(),
        })
    }

    /// Tells `denobridge run` that the provider sends events.
    pub(crate) fn register_provider(&self, address: &str) {
        *self.latest_address.lock() = Some(address.to_owned());
        if let Some(dir) = CommandDir::from_env() {
            dir.add_participant(address);
        }
    }

    pub(crate) fn take_latest_address(&self) -> Option<String> {
        self.latest_address.lock().take()
    }

    /// Wraps the generic provider in all layers, including integrations specified in its configuration.
    #[must_use]
    pub(crate) fn around_embedded(&self, provider: Arc<dyn Provider>, address: &str) -> Arc<dyn Provider> {
        let Some(files) = &self.named else { return self.around(provider, address) };

        let fallback = self.around(Arc::clone(&provider), address);
        let provider = recorded(provider, self.recorder.as_ref());
        Arc::new(Layered(IntegrationLayer::new(Arc::clone(files), address, provider, fallback)))
    }

    /// Returns the process-wide integrations and those specified in provider configurations.
    fn all_integrations(&self) -> impl Iterator<Item = Arc<Integrations>> {
        let configured = self.named.as_ref().map(|cache| cache.all()).unwrap_or_default();
        self.integrations.iter().cloned().chain(configured)
    }

    /// Returns `true` if no layer is enabled.
    #[must_use]
    pub(crate) fn is_empty(&self) -> bool {
        self.recorder.is_none() && self.integrations.is_none() && self.untrusted.is_none()
    }

    /// Returns `true` if integrations need destroy plans, even from providers that do not support them.
    #[must_use]
    pub(crate) fn wants_plans_of_deletions(&self) -> bool {
        self.integrations.as_ref().is_some_and(|integrations| integrations.needs_destroy_plans())
    }

    /// Notifies the integrations that the user interrupted the host.
    pub(crate) fn interrupt(&self) {
        for integrations in self.all_integrations() {
            integrations.interrupt();
        }
    }

    /// Shuts down the integrations. An interrupted run is never reported as complete, regardless of `reason`.
    pub(crate) async fn end(&self, reason: ShutdownReason) {
        let shutdowns = self.all_integrations().map(|integrations| async move { integrations.shutdown(reason).await });
        futures::future::join_all(shutdowns).await;
    }
}

impl Middleware for Layers {
    fn recorder(&self) -> Option<&Arc<Recorder>> {
        self.recorder.as_ref()
    }

    fn around(&self, provider: Arc<dyn Provider>, address: &str) -> Arc<dyn Provider> {
        self.register_provider(address);

        let provider = recorded(provider, self.recorder.as_ref());
        match (&self.integrations, &self.untrusted) {
            (Some(integrations), _) => integrations.wrap_provider(provider, address, self.recorder.as_ref()),
            (None, Some(file)) => file.guard(provider, address),
            (None, None) => provider,
        }
    }
}
