//! The socket, TLS setup and handshake shared by the protocol server and the gRPC proxy.

use std::convert::Infallible;
use std::io::Write as _;
use std::sync::Arc;

use denobridge_core::call::LogSink;
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;
use tonic::body::Body;
use tonic::codegen::{Service, http};

use super::connection::ConnectionCounter;
use super::environment::HostEnvironment;
use super::log::HostLogSink;
use super::socket::Listener;
use super::{ServeError, direct_start_help, env_var, handshake, panic, server, shutdown, started_by_host, tls};

/// A listening socket that has not been announced to the host yet.
pub(crate) struct PluginEndpoint {
    environment: HostEnvironment,
    listener: Listener,
    tls: Option<tls::ServerTls>,
    shutdown: CancellationToken,
    connections: ConnectionCounter,
}

impl PluginEndpoint {
    /// Binds a socket using the host's settings. Also ignores interrupts and installs the panic hook.
    ///
    /// # Errors
    /// The process was not started by a host, the environment is invalid, or binding fails.
    pub(crate) async fn open() -> Result<Self, ServeError> {
        if !started_by_host() {
            let program = std::env::args_os().next().map(std::path::PathBuf::from).unwrap_or_default();
            let name = program.file_name().unwrap_or_default().to_string_lossy();
            return Err(ServeError::StartedByHand { help: direct_start_help(&name) });
        }

        panic::install_hook();
        shutdown::ignore_interrupts();

        let environment = HostEnvironment::read(env_var)?;
        let tls = environment.client_certificate.as_deref().map(tls::configure_auto_mtls).transpose()?;
        let listener = Listener::open(&environment).await?;

        Ok(Self {
            environment,
            listener,
            tls,
            shutdown: CancellationToken::new(),
            connections: ConnectionCounter::default(),
        })
    }

    /// Returns the host's protocol versions, unordered. Empty if unspecified.
    pub(crate) fn host_versions(&self) -> &[u32] {
        &self.environment.protocol_versions
    }

    /// Returns a token that is cancelled at shutdown, regardless of the cause.
    pub(crate) fn shutdown_token(&self) -> &CancellationToken {
        &self.shutdown
    }

    /// Returns the host's log sink for a provider type.
    pub(crate) fn log_sink(provider_type: &str) -> Arc<dyn LogSink> {
        Arc::new(HostLogSink::from_environment(provider_type, None, env_var))
    }

    /// Prints the handshake line and serves requests until shutdown.
    ///
    /// # Errors
    /// Stdout is closed, or the server fails.
    pub(crate) async fn serve<S>(self, version: u32, services: S) -> Result<(), ServeError>
    where
        S: Service<http::Request<Body>, Response = http::Response<Body>, Error = Infallible> + Clone + Send + 'static,
        S::Future: Send,
    {
        let Self { environment, listener, tls, shutdown, connections } = self;
        shutdown::cancel_on_termination(shutdown.clone(), Some(connections.clone()));
        shutdown::cancel_on_host_exit(shutdown.clone(), connections.clone());

        let certificate = tls.as_ref().map(|tls| tls.certificate.as_ref());
        let line = handshake::format_line(version, listener.address(), certificate, environment.multiplexing);
        print_handshake(&line).map_err(|error| ServeError::Handshake { message: error.to_string() })?;

        let acceptor = tls.map(|tls| TlsAcceptor::from(tls.config));
        server::run(listener, acceptor, services, shutdown, connections).await
    }
}

fn print_handshake(line: &str) -> std::io::Result<()> {
    let mut output = std::io::stdout().lock();
    writeln!(output, "{line}")?;
    output.flush()
}
