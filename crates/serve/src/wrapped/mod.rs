//! Runs denobridge as a gRPC proxy for a third-party provider, so that integrations apply to that provider without
//! support from Terraform.

mod observer;

use std::sync::Arc;

use denobridge_core::Call;
use denobridge_integrations::protocol::HostKind;
use denobridge_process::children::Watcher;
use denobridge_registry::Environment;
use denobridge_terraform::{LaunchOptions, ProxyError, ProxyOptions, proxy};
use thiserror::Error;

use crate::layers::{Layers, LayersError};
pub use crate::wrapper_files::WrappedProvider;
use crate::wrapper_files::automatic;
use denobridge_bridge::{WatchedSpawner, start_timeout};
use observer::LayerObserver;

/// An error while proxying a provider.
#[derive(Debug, Error)]
pub enum WrapError {
    /// The provider or the proxy failed to start.
    #[error(transparent)]
    Tap(#[from] ProxyError),
    /// A layer could not be set up.
    #[error(transparent)]
    Layers(#[from] LayersError),
    /// A setting is invalid.
    #[error("{0}")]
    Setting(String),
}

/// Proxies calls from the parent Terraform process to the provider until shutdown.
///
/// # Errors
/// Fails if the provider or the proxy cannot start.
pub async fn serve(wrapped: WrappedProvider) -> Result<(), WrapError> {
    automatic::restore_user_config();

    let environment = Environment::of_process();
    let start_limit = start_timeout(&environment).map_err(|error| WrapError::Setting(error.to_string()))?;

    // The provider's output is forwarded to the host unchanged, so nothing is logged here.
    let silent_log = Arc::clone(Call::new().log_sink());
    let spawner = Arc::new(WatchedSpawner { watcher: Watcher::shared(), log: Arc::clone(&silent_log) });
    let title = format!("{} {}", wrapped.address, wrapped.version);
    let launch = LaunchOptions { start_limit, ..LaunchOptions::new(title, &wrapped.program, silent_log, spawner) };

    let provider_type = wrapped.provider_type().to_owned();
    let layers = Layers::of_process(HostKind::Terraform, None)?;
    let observer = LayerObserver::if_enabled(layers, &wrapped.address);
    Ok(proxy(ProxyOptions { provider_type, launch, observer }).await?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sidecar_round_trips() {
        let temp = tempfile::tempdir().unwrap();
        let program = temp.path().join("terraform-provider-random_v3.6.3");
        assert_eq!(WrappedProvider::behind(&program).unwrap(), None);
        let wrapped = WrappedProvider {
            address: "registry.terraform.io/hashicorp/random".to_owned(),
            version: "3.6.3".to_owned(),
            program: "/cache/terraform-provider-random_v3.6.3".into(),
        };
        std::fs::write(temp.path().join("random.denobridge.json"), wrapped.sidecar()).unwrap();
        assert_eq!(wrapped.provider_type(), "random");
        assert_eq!(WrappedProvider::behind(&program).unwrap(), Some(wrapped));
        // A script package is not a wrapper.
        std::fs::write(temp.path().join("random.denobridge.json"), r#"{"form": 1, "address": "a/b/c"}"#).unwrap();
        assert_eq!(WrappedProvider::behind(&program).unwrap(), None);
    }
}
