//! Runs denobridge as a gRPC proxy for a third-party provider, so that integrations apply to that provider without
//! support from Terraform.
//!
//! `denobridge wrap` installs denobridge under the provider's name, with a sidecar file that locates the provider:
//!
//! ```text
//! terraform-provider-random_v3.6.3     the denobridge executable
//! random.denobridge.json               {"form": 1, "wraps": {"address": …, "version": …, "program": …}}
//! ```

mod observer;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use denobridge_core::Call;
use denobridge_integrations::protocol::HostKind;
use denobridge_process::children::Watcher;
use denobridge_registry::Environment;
use denobridge_terraform::{LaunchOptions, ProxyError, ProxyOptions, proxy};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::bridged::{WatchedSpawner, start_timeout};
use crate::layers::{Layers, LayersError};
use crate::sidecar::{FORMAT_VERSION, Sidecar, SidecarError};
use observer::LayerObserver;

/// A provider that denobridge proxies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrappedProvider {
    /// The source address, such as `registry.terraform.io/hashicorp/random`.
    pub address: String,
    /// The provider's version.
    pub version: String,
    /// The provider's executable.
    pub program: PathBuf,
}

/// The content of a wrapper's sidecar file.
#[derive(Serialize, Deserialize)]
struct SidecarContent {
    form: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    wraps: Option<WrappedProvider>,
}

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

impl WrappedProvider {
    /// Returns the provider that this process wraps, if any.
    ///
    /// # Errors
    /// Fails if the sidecar file is unreadable or invalid.
    pub fn of_process() -> Result<Option<Self>, SidecarError> {
        Self::from_sidecar(Sidecar::for_current_process()?)
    }

    /// Returns the provider that `program` wraps, if any.
    ///
    /// # Errors
    /// Fails if the sidecar file is unreadable or invalid.
    pub fn behind(program: &Path) -> Result<Option<Self>, SidecarError> {
        Self::from_sidecar(Sidecar::locate(Some(program), None)?)
    }

    fn from_sidecar(sidecar: Option<Sidecar>) -> Result<Option<Self>, SidecarError> {
        match sidecar {
            Some(sidecar) => Ok(sidecar.read::<SidecarContent>()?.wraps),
            None => Ok(None),
        }
    }

    /// Returns the content of the sidecar file, with a trailing newline.
    #[must_use]
    pub fn sidecar(&self) -> String {
        let content = SidecarContent { form: FORMAT_VERSION, wraps: Some(self.clone()) };
        // The content consists of strings, which always serialize.
        serde_json::to_string_pretty(&content).unwrap_or_default() + "\n"
    }

    /// Returns the last part of the address.
    #[must_use]
    pub fn provider_type(&self) -> &str {
        self.address.rsplit('/').next().unwrap_or_default()
    }
}

/// Proxies calls from the parent Terraform process to the provider until shutdown.
///
/// # Errors
/// Fails if the provider or the proxy cannot start.
pub async fn serve(wrapped: WrappedProvider) -> Result<(), WrapError> {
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
