//! The Terraform protocol server: serves a provider to Terraform and OpenTofu through go-plugin.
//!
//! A host starts the plugin with a magic cookie and settings in the environment, reads the handshake from stdout, and
//! connects. [`serve`] implements that lifecycle. [`serve_debug`] serves a manually started provider, which hosts find
//! through `TF_REATTACH_PROVIDERS`.

mod connection;
mod debug;
mod endpoint;
mod environment;
mod handshake;
mod log;
mod panic;
mod plugin_services;
mod provider5;
mod provider6;
mod server;
mod shutdown;
mod socket;
mod tls;

use std::io::Write as _;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::hinted::Hinted;
use denobridge_core::{Call, Provider};
use futures::future::BoxFuture;
use thiserror::Error;
use tokio::io::DuplexStream;
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;
use tonic::transport::Server;

use self::connection::ConnectionCounter;
use self::log::HostLogSink;
use self::provider6::{ProviderService, ReconfigurePolicy};
use self::server::ServiceRouter;
use self::socket::Listener;

pub use self::debug::serve_debug;
pub(crate) use self::endpoint::PluginEndpoint;

/// A version of the plugin protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Protocol {
    /// Version 5, for hosts older than Terraform 1.0. Nested attributes and computed blocks cause schema errors, and
    /// state stores are omitted.
    V5,
    /// Version 6.
    V6,
}

impl Protocol {
    /// Returns the version number in handshakes.
    fn number(self) -> u32 {
        match self {
            Self::V5 => 5,
            Self::V6 => 6,
        }
    }
}

/// A gRPC status to return instead of a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WireStatus {
    /// The status code, such as 13 for `INTERNAL`.
    pub code: i32,
    /// The status message.
    pub message: String,
}

/// A callback that takes an RPC name and returns the gRPC status with which that RPC should fail, if any.
///
/// This lets tests imitate plugins that fail with a status. The server otherwise reports provider errors as
/// diagnostics.
pub type InjectedStatuses = Arc<dyn Fn(&str) -> Option<WireStatus> + Send + Sync>;

/// A hook that runs before the response to `Shutdown`. Terraform was observed to wait indefinitely for that response,
/// so the hook times out after [`FAREWELL_LIMIT`].
pub(crate) type ShutdownHook = Arc<dyn Fn() -> BoxFuture<'static, ()> + Send + Sync>;

/// The timeout of the shutdown hook.
pub const FAREWELL_LIMIT: Duration = Duration::from_secs(10);

/// Options for serving a provider.
#[derive(Clone)]
pub struct ServeOptions {
    /// The source address, such as `registry.terraform.io/denobridge/denobridge`, which is the key in
    /// `TF_REATTACH_PROVIDERS`. Its last segment determines the log variable (`TF_LOG_PROVIDER_DENOBRIDGE`).
    pub address: String,
    /// The protocol versions to offer. The highest that the host supports is used. Empty means all.
    pub protocols: Vec<Protocol>,
    /// Optional gRPC error injection.
    pub statuses: Option<InjectedStatuses>,
    /// An optional shutdown hook.
    pub farewell: Option<ShutdownHook>,
}

impl ServeOptions {
    /// Creates default options for a source address.
    pub fn new(address: impl Into<String>) -> Self {
        Self { address: address.into(), protocols: vec![Protocol::V5, Protocol::V6], statuses: None, farewell: None }
    }

    /// Offers these protocol versions only.
    #[must_use]
    pub fn with_protocols(mut self, protocols: impl IntoIterator<Item = Protocol>) -> Self {
        self.protocols = protocols.into_iter().collect();
        self
    }

    /// Makes selected RPCs fail with a gRPC status.
    #[must_use]
    pub fn with_statuses(mut self, statuses: InjectedStatuses) -> Self {
        self.statuses = Some(statuses);
        self
    }

    /// Sets the shutdown hook.
    #[must_use]
    pub fn with_farewell(mut self, on_shutdown: ShutdownHook) -> Self {
        self.farewell = Some(on_shutdown);
        self
    }

    /// Returns the protocol version numbers to offer to the host.
    fn protocol_versions(&self) -> Vec<u32> {
        let offered: &[Protocol] =
            if self.protocols.is_empty() { &[Protocol::V5, Protocol::V6] } else { &self.protocols };
        offered.iter().map(|protocol| protocol.number()).collect()
    }

    /// Returns the provider type, which is the last segment of the source address.
    fn provider_type(&self) -> &str {
        self.address.rsplit('/').next().unwrap_or_default()
    }
}

impl std::fmt::Debug for ServeOptions {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ServeOptions")
            .field("address", &self.address)
            .field("protocols", &self.protocols)
            .field("statuses", &self.statuses.is_some())
            .field("farewell", &self.farewell.is_some())
            .finish()
    }
}

/// Default options for a source address.
impl From<&str> for ServeOptions {
    fn from(address: &str) -> Self {
        Self::new(address)
    }
}

/// Why a provider could not be served.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum ServeError {
    /// The process was not started by a plugin host.
    #[error("{help}")]
    StartedByHand {
        /// Usage instructions.
        help: String,
    },
    /// The host set an invalid environment variable.
    #[error("{message}")]
    Environment {
        /// The variable and the reason that it is invalid.
        message: String,
    },
    /// Generating a certificate failed.
    #[error("failed to set up TLS: {message}")]
    Tls {
        /// The underlying error.
        message: String,
    },
    /// Binding a socket failed.
    #[error("failed to listen for connections: {message}")]
    Listen {
        /// The address and the underlying error.
        message: String,
    },
    /// Writing the handshake to stdout failed.
    #[error("failed to write the plugin handshake: {message}")]
    Handshake {
        /// The underlying error.
        message: String,
    },
    /// The gRPC server failed.
    #[error("the gRPC server failed: {message}")]
    Serve {
        /// The underlying error.
        message: String,
    },
}

/// Returns `true` if the magic cookie shows that a plugin host started this process.
#[must_use]
pub fn started_by_host() -> bool {
    environment::has_cookie(env_var)
}

/// Prints usage instructions for a manually started plugin, and returns the exit code for `main`.
pub fn refuse_direct_start(program: &str) -> ExitCode {
    let help = direct_start_help(program) + "\n";
    let _ = std::io::stderr().write_all(help.as_bytes());
    ExitCode::FAILURE
}

fn direct_start_help(program: &str) -> String {
    Hinted::new(format!("{program} is a plugin for Terraform and OpenTofu and cannot be run directly."))
        .or_hint("add its directory to dev_overrides in the CLI configuration, then run `terraform plan`")
        .to_string()
}

/// Serves `provider` to the host that started this process, until shutdown.
///
/// Prints the handshake line, so do not write to stdout before this call. Ignores interrupts and prints panics in the
/// format that hosts expect. Requires a Tokio runtime.
///
/// Call this from `main`. To use the default options, pass the source address:
/// `serve(provider, "registry.terraform.io/example/tiny")`.
///
/// # Errors
/// The process was not started by a host (the error includes usage instructions), the environment is invalid, binding
/// fails, or the server fails.
pub async fn serve(provider: Arc<dyn Provider>, options: impl Into<ServeOptions>) -> Result<(), ServeError> {
    let options = options.into();
    let endpoint = PluginEndpoint::open().await?;
    let version = handshake::negotiate_version(endpoint.host_versions(), &options.protocol_versions());

    let log = Arc::new(HostLogSink::from_environment(options.provider_type(), None, env_var));
    let service = Arc::new(ProviderService::new(provider, log, ReconfigurePolicy::Denied));
    let config = ServerConfig { protocol: version, statuses: options.statuses, on_shutdown: options.farewell };
    let services = ServiceRouter::new(Arc::clone(&service), config, endpoint.shutdown_token().clone());

    let result = endpoint.serve(version, services).await;
    service.shutdown().await;
    result
}

/// The settings of the gRPC server.
struct ServerConfig {
    protocol: u32,
    statuses: Option<InjectedStatuses>,
    on_shutdown: Option<ShutdownHook>,
}

/// Serves `provider` over an in-process connection for replay, in a task that ends with the connection. There is no
/// logging or process management. Requires a Tokio runtime.
pub(crate) fn serve_in_process(connection: DuplexStream, provider: Arc<dyn Provider>, protocol: u32) {
    let log = Arc::clone(Call::new().log_sink());
    let service = ProviderService::new(provider, log, ReconfigurePolicy::Allowed);
    let config = ServerConfig { protocol, statuses: None, on_shutdown: None };
    let services = ServiceRouter::new(Arc::new(service), config, CancellationToken::new());

    let connection = futures::stream::once(async move { Ok::<_, std::io::Error>(connection) });
    tokio::spawn(Server::builder().serve_with_incoming(services, connection));
}

async fn run(
    service: ProviderService,
    config: ServerConfig,
    listener: Listener,
    acceptor: Option<TlsAcceptor>,
    shutdown: CancellationToken,
    connections: ConnectionCounter,
) -> Result<(), ServeError> {
    let service = Arc::new(service);
    let services = ServiceRouter::new(Arc::clone(&service), config, shutdown.clone());

    let result = server::run(listener, acceptor, services, shutdown, connections).await;
    service.shutdown().await;
    result
}

fn env_var(name: &str) -> Option<String> {
    std::env::var(name).ok()
}
