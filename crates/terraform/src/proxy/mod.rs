//! A gRPC proxy between a host and a provider. The host launches the proxy, which launches the provider.
//!
//! Headers, messages and trailers are forwarded unchanged, even for unknown RPCs. For the RPCs that an [`Observer`] can
//! inspect, the proxy decodes a copy and calls the observer's `Provider` layers. When the call reaches the innermost
//! provider, the proxy forwards the original request. It returns the original response plus any diagnostics that the
//! layers added, and discards their other changes. A layer can also respond without calling the provider.
//!
//! | Request | Handling |
//! |---|---|
//! | ConfigureProvider, ReadResource, PlanResourceChange, ApplyResourceChange, ImportResourceState, ReadDataSource, OpenEphemeralResource, InvokeAction | passed through the layers |
//! | GetProviderSchema, GetMetadata | forwarded; the destroy plan capability is added if the observer needs it |
//! | StopProvider | forwarded, and the observer is notified |
//! | Shutdown | the observer finishes, the provider shuts down, then the proxy responds |
//! | all others | forwarded |

mod body;
mod call;
mod frames;
mod intercept;
mod service;
mod upstream;

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::Provider;
use thiserror::Error;

use crate::launch::{self, LaunchError, LaunchOptions, Listener, PluginConnection};
use crate::serve::{PluginEndpoint, ServeError};
use service::ProxyService;

/// Inspects the calls that pass through the proxy.
#[async_trait]
pub trait Observer: Send + Sync {
    /// Wraps `provider` in the observer's layers.
    ///
    /// A layer can respond without calling the provider, or append diagnostics to the provider's response. Any other
    /// change to a request or response is discarded.
    fn mount(&self, provider: Arc<dyn Provider>) -> Arc<dyn Provider>;

    /// Returns `true` if the layers need to see a plan for each resource that is destroyed.
    ///
    /// Terraform only requests such plans from providers that declare the `plan_destroy` capability. If the provider
    /// lacks the capability, the layers must answer those requests themselves.
    fn wants_plans_of_deletions(&self) -> bool {
        false
    }

    /// Called when the host requests cancellation.
    async fn stopping(&self) {}

    /// Called after the last request, while the provider is still running. The provider is shut down within
    /// [`FAREWELL_LIMIT`](crate::FAREWELL_LIMIT).
    async fn finish(&self) {}
}

/// The provider to proxy and its observer.
pub struct ProxyOptions {
    /// The last part of the provider's source address, which names it in log settings (`TF_LOG_PROVIDER_RANDOM`).
    pub provider_type: String,
    /// How to launch the provider, which inherits stderr and the environment.
    pub launch: LaunchOptions,
    /// The observer. Without one, calls are only forwarded.
    pub observer: Option<Arc<dyn Observer>>,
}

/// An error running the proxy.
#[derive(Debug, Error)]
pub enum ProxyError {
    /// The host cannot be served.
    #[error(transparent)]
    Serve(#[from] ServeError),
    /// The provider did not start.
    #[error(transparent)]
    Launch(#[from] LaunchError),
}

/// Proxies between the host that started this process and a provider, until shutdown.
///
/// The provider starts before the handshake, so the host sees its output and an early exit if it fails. The handshake
/// reports the provider's protocol version. Requires a Tokio runtime.
///
/// # Errors
/// The process was not started by a host, the provider fails to start, or the server fails.
pub async fn proxy(options: ProxyOptions) -> Result<(), ProxyError> {
    let ProxyOptions { provider_type, mut launch, observer } = options;
    let endpoint = PluginEndpoint::open().await?;

    launch.listener = Listener::Host;

    // Messages are forwarded unchanged, so the provider must choose a protocol version that the host supports.
    if !endpoint.host_versions().is_empty() {
        let versions: Vec<String> = endpoint.host_versions().iter().map(u32::to_string).collect();
        launch.environment.push(("PLUGIN_PROTOCOL_VERSIONS".into(), versions.join(",").into()));
    }

    let PluginConnection { protocol, channel, process } = launch::connect(&launch).await?;
    let provider = upstream::UpstreamProvider::new(launch.name, protocol, channel, process, launch.stop_grace);

    let log = PluginEndpoint::log_sink(&provider_type);
    let service = ProxyService::new(provider, observer, log, endpoint.shutdown_token().clone());
    let result = endpoint.serve(protocol, service.clone()).await;

    // Shut down the provider, unless a `Shutdown` request from the host has already done so.
    service.close().await;
    Ok(result?)
}
