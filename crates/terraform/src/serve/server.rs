//! The gRPC server: accepts connections, with TLS if the host requests it, and routes requests.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use tokio::sync::mpsc;
use tokio_rustls::TlsAcceptor;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::server::NamedService;
use tonic::transport::Server;
use tonic::{Code, Status};

use denobridge_core::limits::MAX_MESSAGE_BYTES;

use super::connection::{Connection, ConnectionCounter};
use super::plugin_services::PluginServices;
use super::provider6::ProviderService;
use super::shutdown::DRAIN_TIMEOUT;
use super::socket::Listener;
use super::{InjectedStatuses, ServeError, ServerConfig, WireStatus};
use crate::proto::health::health_server::HealthServer;
use crate::proto::plugin::grpc_broker_server::GrpcBrokerServer;
use crate::proto::plugin::grpc_controller_server::GrpcControllerServer;
use crate::proto::plugin::grpc_stdio_server::GrpcStdioServer;
use crate::proto::tfplugin5::provider_server::ProviderServer as ProviderServer5;
use crate::proto::tfplugin6::provider_server::ProviderServer as ProviderServer6;

const TLS_HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long to wait before accepting connections again after an error.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);

/// The maximum number of accepted connections queued for the server.
const ACCEPT_BACKLOG: usize = 16;

/// Routes each request to the provider service or one of go-plugin's auxiliary services.
#[derive(Clone)]
pub(super) struct ServiceRouter {
    /// The negotiated protocol version.
    protocol: u32,
    /// Injected gRPC errors.
    statuses: Option<InjectedStatuses>,
    provider5: ProviderServer5<ProviderService>,
    provider6: ProviderServer6<ProviderService>,
    health: HealthServer<PluginServices>,
    controller: GrpcControllerServer<PluginServices>,
    stdio: GrpcStdioServer<PluginServices>,
    broker: GrpcBrokerServer<PluginServices>,
}

impl ServiceRouter {
    /// Combines one version of the provider service with go-plugin's auxiliary services.
    pub(super) fn new(provider: Arc<ProviderService>, config: ServerConfig, shutdown: CancellationToken) -> Self {
        let plugin_services = PluginServices { shutdown, on_shutdown: config.on_shutdown };
        Self {
            protocol: config.protocol,
            statuses: config.statuses,
            provider5: ProviderServer5::from_arc(Arc::clone(&provider))
                .max_decoding_message_size(MAX_MESSAGE_BYTES)
                .max_encoding_message_size(MAX_MESSAGE_BYTES),
            provider6: ProviderServer6::from_arc(provider)
                .max_decoding_message_size(MAX_MESSAGE_BYTES)
                .max_encoding_message_size(MAX_MESSAGE_BYTES),
            health: HealthServer::new(plugin_services.clone()),
            controller: GrpcControllerServer::new(plugin_services.clone()),
            stdio: GrpcStdioServer::new(plugin_services.clone()),
            broker: GrpcBrokerServer::new(plugin_services),
        }
    }

    /// Returns the injected status for a request path, if any.
    fn injected_status(&self, path: &str) -> Option<Status> {
        let lookup_status = self.statuses.as_ref()?;
        let procedure = path.rsplit('/').next().unwrap_or_default();

        let WireStatus { code, message } = lookup_status(procedure)?;
        Some(Status::new(Code::from_i32(code), message))
    }
}

impl Service<http::Request<Body>> for ServiceRouter {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        // Generated services are always ready.
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        /// Returns the service in a path of the form `/package.Service/Method`.
        fn service_name(path: &str) -> &str {
            path.strip_prefix('/').and_then(|path| path.split_once('/')).map_or("", |(service, _)| service)
        }

        if let Some(status) = self.injected_status(request.uri().path()) {
            return Box::pin(async { Ok(status.into_http()) });
        }

        match service_name(request.uri().path()) {
            ProviderServer5::<ProviderService>::NAME if self.protocol == 5 => self.provider5.call(request),
            ProviderServer6::<ProviderService>::NAME if self.protocol == 6 => self.provider6.call(request),
            HealthServer::<PluginServices>::NAME => self.health.call(request),
            GrpcControllerServer::<PluginServices>::NAME => self.controller.call(request),
            GrpcStdioServer::<PluginServices>::NAME => self.stdio.call(request),
            GrpcBrokerServer::<PluginServices>::NAME => self.broker.call(request),
            _ => Box::pin(async { Ok(Status::unimplemented("unknown service").into_http()) }),
        }
    }
}

/// Serves until `shutdown`, then drains calls and connections with a timeout.
///
/// # Errors
/// The server fails.
pub(super) async fn run<S>(
    listener: Listener,
    acceptor: Option<TlsAcceptor>,
    services: S,
    shutdown: CancellationToken,
    connections: ConnectionCounter,
) -> Result<(), ServeError>
where
    S: Service<http::Request<Body>, Response = http::Response<Body>, Error = Infallible> + Clone + Send + 'static,
    S::Future: Send,
{
    let (queue, accepted) = mpsc::channel(ACCEPT_BACKLOG);
    let accepting = accept_loop(listener, acceptor, queue, shutdown.clone(), connections);

    let incoming = ReceiverStream::new(accepted);
    let serving =
        Server::builder().serve_with_incoming_shutdown(services, incoming, shutdown.clone().cancelled_owned());
    let serve_and_drain = async {
        tokio::pin!(serving);
        tokio::select! {
            result = &mut serving => return result,
            () = shutdown.cancelled() => {}
        }

        // An open client connection must not block shutdown.
        tokio::time::timeout(DRAIN_TIMEOUT, serving).await.unwrap_or(Ok(()))
    };

    let ((), result) = tokio::join!(accepting, serve_and_drain);
    result.map_err(|error| ServeError::Serve { message: error.to_string() })
}

/// Sends accepted connections to `queue`. TLS handshakes run concurrently so that none blocks another.
async fn accept_loop(
    listener: Listener,
    acceptor: Option<TlsAcceptor>,
    queue: mpsc::Sender<Result<Connection, Infallible>>,
    shutdown: CancellationToken,
    connections: ConnectionCounter,
) {
    loop {
        let accepted = tokio::select! {
            () = shutdown.cancelled() => return,
            accepted = listener.accept() => accepted,
        };
        let Ok(connection) = accepted else {
            // Wait before retrying, so that a persistent error such as exhausted file descriptors does not busy-loop.
            tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
            continue;
        };

        let connection = connections.track(connection);
        let Some(acceptor) = acceptor.clone() else {
            // Sending only fails if the server has already stopped.
            let _ = queue.send(Ok(connection)).await;
            continue;
        };

        let queue = queue.clone();
        tokio::spawn(async move {
            // Drop the connection if the handshake fails. An unauthorized client learns the reason from the TLS alert.
            if let Ok(Ok(stream)) = tokio::time::timeout(TLS_HANDSHAKE_TIMEOUT, acceptor.accept(connection)).await {
                let _ = queue.send(Ok(Connection::new(stream))).await;
            }
        });
    }
}
