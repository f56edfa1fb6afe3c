//! Runs the plugin process: prints the port, then serves requests until shutdown.

use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;

use denobridge_process::signals::Signals;
use futures::TryStreamExt as _;
use thiserror::Error;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tonic::transport::server::TcpIncoming;

use crate::deployment::EngineEnvironment;
use crate::instances::InstanceRegistry;
use crate::package::PackageSource;
use crate::proto::pulumirpc::resource_provider_server::ResourceProviderServer;
use crate::service::Service;
pub use crate::service::options::Options;

/// The maximum message size in both directions, which matches the engine's.
pub const MAX_MESSAGE_BYTES: usize = 400 << 20;

/// The HTTP/2 flow control window. The default of 64 KiB makes large values slow.
const HTTP2_WINDOW_SIZE: u32 = 4 << 20;

/// The timeout for sending final responses at shutdown.
const FINAL_RESPONSE_TIMEOUT: Duration = Duration::from_millis(500);

/// The reason for shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopReason {
    /// The engine or the user requested shutdown.
    Asked,
    /// The engine died. Running calls are not awaited, because their responses cannot be delivered.
    EngineDied,
}

/// An error starting or running the plugin.
#[derive(Debug, Error)]
pub enum ServeError {
    /// The command-line arguments are invalid.
    #[error("{0}")]
    Usage(String),
    /// Binding a port failed.
    #[error("failed to listen on 127.0.0.1: {0}")]
    Listen(#[source] std::io::Error),
    /// Writing the port to stdout failed.
    #[error("failed to write the port to stdout: {0}")]
    Announce(#[source] std::io::Error),
    /// Installing signal handlers failed.
    #[error("failed to install signal handlers: {0}")]
    Signals(#[source] std::io::Error),
    /// The gRPC server failed.
    #[error("the gRPC service failed: {0}")]
    Service(#[from] tonic::transport::Error),
}

/// A bound server. Call [`run`](Self::run) to handle requests.
pub struct PulumiServer {
    listener: TcpListener,
    instances: InstanceRegistry,
}

impl PulumiServer {
    /// Binds a port and defers all other work, so the port can be printed immediately. Requires a Tokio runtime.
    ///
    /// # Errors
    /// No port is available.
    pub fn bind(options: Options, source: Arc<dyn PackageSource>) -> Result<Self, ServeError> {
        Self::bind_with_host(EngineEnvironment::default(), options, source)
    }

    fn bind_with_host(
        host: EngineEnvironment,
        options: Options,
        source: Arc<dyn PackageSource>,
    ) -> Result<Self, ServeError> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).map_err(ServeError::Listen)?;
        listener.set_nonblocking(true).map_err(ServeError::Listen)?;
        Ok(Self { listener, instances: InstanceRegistry::new(host, options, source) })
    }

    /// Returns the listening address.
    ///
    /// # Errors
    /// The operating system cannot report the address.
    pub fn address(&self) -> Result<SocketAddr, ServeError> {
        self.listener.local_addr().map_err(ServeError::Listen)
    }

    /// Handles requests until `end` completes, then cancels running calls. Unless the engine died, the calls get a
    /// grace period to return their results.
    ///
    /// # Errors
    /// The gRPC server fails.
    pub async fn run(self, end: impl Future<Output = StopReason>) -> Result<StopReason, ServeError> {
        let instances = &self.instances;
        let listener = tokio::net::TcpListener::from_std(self.listener).map_err(ServeError::Listen)?;
        let incoming = TcpIncoming::from(listener).with_nodelay(Some(true)).map_ok(|stream| instances.connect(stream));

        let service = ResourceProviderServer::new(Service)
            .max_decoding_message_size(MAX_MESSAGE_BYTES)
            .max_encoding_message_size(MAX_MESSAGE_BYTES);
        let drain = CancellationToken::new();
        let serving = tonic::transport::Server::builder()
            .initial_stream_window_size(HTTP2_WINDOW_SIZE)
            .initial_connection_window_size(HTTP2_WINDOW_SIZE)
            .serve_with_incoming_shutdown(service, incoming, drain.clone().cancelled_owned());
        tokio::pin!(serving);

        // Keep serving while the instances stop, so that cancelled calls can still respond.
        let stopping = async {
            let reason = end.await;
            match reason {
                StopReason::Asked => instances.shut_down().await,
                StopReason::EngineDied => instances.abandon().await,
            }
            reason
        };
        let reason = tokio::select! {
            served = &mut serving => return served.map(|()| StopReason::Asked).map_err(ServeError::from),
            reason = stopping => reason,
        };

        if reason == StopReason::Asked {
            // The final responses still have to be sent.
            drain.cancel();
            let _ = tokio::time::timeout(FINAL_RESPONSE_TIMEOUT, serving).await;
        }

        Ok(reason)
    }
}

/// Runs a plugin that serves packages to the engine.
///
/// Returns on an interrupt, which the engine sends after Cancel, or when stdin closes because the engine died. A
/// manually started plugin only stops on an interrupt.
///
/// # Errors
/// See [`ServeError`].
pub async fn serve_packages(options: Options, source: Arc<dyn PackageSource>) -> Result<StopReason, ServeError> {
    // The engine passes its address to a plugin that it starts. Without one, the user started the plugin manually.
    let attached = options.engine_address.is_none();
    let name = options.plugin_name.clone();
    let server = PulumiServer::bind_with_host(EngineEnvironment::from_process(attached), options, source)?;
    let port = server.address()?.port();

    // The engine blocks until it reads the port, so print it first.
    let mut output = std::io::stdout().lock();
    writeln!(output, "{port}").and_then(|()| output.flush()).map_err(ServeError::Announce)?;
    drop(output);

    if attached {
        eprintln!(
            "{name}: listening. Run `PULUMI_DEBUG_PROVIDERS={name}:{port} pulumi up` to attach. Press Ctrl-C to stop."
        );
    }

    let mut signals = Signals::interrupts_and_termination().map_err(ServeError::Signals)?;
    let engine_died = Arc::new(Notify::new());
    if !attached {
        watch_stdin(Arc::clone(&engine_died));
    }

    let stop = async {
        tokio::select! {
            () = signals.next() => StopReason::Asked,
            () = engine_died.notified() => StopReason::EngineDied,
        }
    };
    server.run(stop).await
}

/// Notifies `ended` when stdin closes. The engine never writes to stdin, but keeps the pipe open while running.
fn watch_stdin(ended: Arc<Notify>) {
    // The read cannot be cancelled, so a separate thread keeps it from blocking runtime shutdown.
    let watch = move || {
        let mut input = std::io::stdin().lock();
        let mut buffer = [0; 256];
        while matches!(input.read(&mut buffer), Ok(1..)) {}
        ended.notify_one();
    };

    // If spawning fails, the plugin works but cannot detect a killed engine.
    let _ = std::thread::Builder::new().name("engine-watch".to_owned()).spawn(watch);
}
