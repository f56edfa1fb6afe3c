//! The connection to a plugin: a Unix socket or a loopback port, with or without TLS.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use futures::future::BoxFuture;
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tonic::transport::{Channel, Endpoint};

use crate::tls;

/// A large flow control window reduces round trips for large schemas.
const STREAM_WINDOW_BYTES: u32 = 4 << 20;
const CONNECTION_WINDOW_BYTES: u32 = 16 << 20;

/// Where a plugin listens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Address {
    /// A Unix socket.
    Unix(PathBuf),
    /// Host and port.
    Tcp(String),
}

/// A Unix socket or TCP stream, with or without TLS.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// Connects to the plugin. The error is a user-facing message.
pub(super) async fn connect(address: Address, tls: Option<Arc<ClientConfig>>) -> Result<Channel, String> {
    // The name is only used as the `:authority` header and is never resolved.
    let endpoint = Endpoint::from_static("http://localhost")
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES);

    connect_endpoint(&endpoint, address, tls).await.map_err(|error| format_error_chain(&error))
}

/// Connects `endpoint` to `address`.
///
/// The future is boxed outside any `async` body, because the compiler cannot otherwise prove that it is `Send`.
fn connect_endpoint(
    endpoint: &Endpoint,
    address: Address,
    tls: Option<Arc<ClientConfig>>,
) -> BoxFuture<'_, Result<Channel, tonic::transport::Error>> {
    let connector = tower::service_fn(move |_| {
        let address = address.clone();
        let tls = tls.clone();
        async move { open_stream(&address, tls).await.map(TokioIo::new) }
    });

    Box::pin(endpoint.connect_with_connector(connector))
}

async fn open_stream(address: &Address, tls: Option<Arc<ClientConfig>>) -> io::Result<Box<dyn Stream>> {
    let stream: Box<dyn Stream> = match address {
        #[cfg(unix)]
        Address::Unix(path) => Box::new(tokio::net::UnixStream::connect(path).await?),
        #[cfg(not(unix))]
        Address::Unix(path) => {
            let message =
                format!("cannot connect to {}: Unix sockets are not supported on this platform", path.display());
            return Err(io::Error::new(io::ErrorKind::Unsupported, message));
        }
        Address::Tcp(address) => {
            let stream = TcpStream::connect(address).await?;
            stream.set_nodelay(true)?;
            Box::new(stream)
        }
    };

    let Some(config) = tls else { return Ok(stream) };
    let name = ServerName::try_from(tls::SERVER_NAME).map_err(io::Error::other)?;
    let tls_stream = TlsConnector::from(config).connect(name, stream).await?;
    Ok(Box::new(tls_stream))
}

/// Formats the full source chain, because the outermost error has no detail.
fn format_error_chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(inner) = cause {
        text = format!("{text}: {inner}");
        cause = inner.source();
    }
    text
}
