//! The `denobridge run` listener: a Unix socket in the private run directory, or a loopback port as a fallback. A file in
//! that directory holds the address and an authentication token.

use std::io;
use std::path::PathBuf;

use denobridge_process::files::write_atomically;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
#[cfg(unix)]
use tokio::net::{UnixListener, UnixStream};

use crate::run_state::RunFolder;

/// The name of the file in the run directory that holds the address and token.
const ENDPOINT_FILE: &str = "wrapper.json";

#[cfg(unix)]
const SOCKET_FILE: &str = "wrapper.sock";

/// The read half of a connection.
pub(super) type BoxedReader = Box<dyn AsyncRead + Send + Unpin>;
/// The write half of a connection.
pub(super) type BoxedWriter = Box<dyn AsyncWrite + Send + Unpin>;

/// The address and token for connecting to `denobridge run`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Endpoint {
    place: ListenAddress,
    /// The authentication token, which proves that a client can read the endpoint file.
    pub(super) token: String,
    /// Whether the server accepts the request that lists a provider's types. Older versions reject it.
    #[serde(default)]
    pub(super) checks_filters: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ListenAddress {
    /// The path of a Unix socket.
    Unix(PathBuf),
    /// A port of the loopback interface.
    Port(u16),
}

impl Endpoint {
    /// Reads the run's endpoint. Returns `None` outside `denobridge run`.
    ///
    /// # Errors
    /// Returns an error if the endpoint file is unreadable or invalid.
    pub fn of(run: &RunFolder) -> io::Result<Option<Self>> {
        match std::fs::read(run.path().join(ENDPOINT_FILE)) {
            Ok(text) => Ok(Some(serde_json::from_slice(&text)?)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(super) async fn connect(&self) -> io::Result<(BoxedReader, BoxedWriter)> {
        match &self.place {
            #[cfg(unix)]
            ListenAddress::Unix(path) => Ok(split_stream(UnixStream::connect(path).await?)),
            #[cfg(not(unix))]
            ListenAddress::Unix(_) => Err(io::Error::other("Unix sockets are not supported on this platform")),
            ListenAddress::Port(port) => {
                let stream = TcpStream::connect((std::net::Ipv4Addr::LOCALHOST, *port)).await?;
                stream.set_nodelay(true)?;
                Ok(split_stream(stream))
            }
        }
    }
}

/// Listens for the provider processes of a run.
pub(super) enum Listener {
    #[cfg(unix)]
    Unix(UnixListener),
    Tcp(TcpListener),
}

impl Listener {
    /// Starts listening and writes the endpoint file. `token` must be unguessable.
    pub(super) async fn bind(run: &RunFolder, token: &str) -> io::Result<Self> {
        let (listener, address) = Self::bind_any(run).await?;

        let endpoint = Endpoint { place: address, token: token.to_owned(), checks_filters: true };
        write_atomically(&run.path().join(ENDPOINT_FILE), &serde_json::to_vec(&endpoint)?)?;
        Ok(listener)
    }

    #[cfg(unix)]
    async fn bind_any(run: &RunFolder) -> io::Result<(Self, ListenAddress)> {
        let path = run.path().join(SOCKET_FILE);
        match UnixListener::bind(&path) {
            Ok(listener) => Ok((Self::Unix(listener), ListenAddress::Unix(path))),
            // Fall back to TCP: the path may be too long for a socket, and some file systems do not support sockets.
            Err(_) => Self::bind_tcp().await,
        }
    }

    #[cfg(not(unix))]
    async fn bind_any(_: &RunFolder) -> io::Result<(Self, ListenAddress)> {
        Self::bind_tcp().await
    }

    async fn bind_tcp() -> io::Result<(Self, ListenAddress)> {
        let listener = TcpListener::bind((std::net::Ipv4Addr::LOCALHOST, 0)).await?;
        let port = listener.local_addr()?.port();
        Ok((Self::Tcp(listener), ListenAddress::Port(port)))
    }

    pub(super) async fn accept(&self) -> io::Result<(BoxedReader, BoxedWriter)> {
        match self {
            #[cfg(unix)]
            Self::Unix(listener) => {
                let (stream, _) = listener.accept().await?;
                Ok(split_stream(stream))
            }
            Self::Tcp(listener) => {
                let (stream, _) = listener.accept().await?;
                stream.set_nodelay(true)?;
                Ok(split_stream(stream))
            }
        }
    }
}

fn split_stream(stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static) -> (BoxedReader, BoxedWriter) {
    let (reader, writer) = tokio::io::split(stream);
    (Box::new(reader), Box::new(writer))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn falls_back_to_tcp_port() {
        let dir = tempfile::tempdir().unwrap();
        // No socket has a path of so many bytes.
        let run = RunFolder::at(dir.path().join("r".repeat(200)), "run").unwrap();
        assert_eq!(Endpoint::of(&run).unwrap(), None);
        let listener = Listener::bind(&run, "word").await.unwrap();
        let endpoint = Endpoint::of(&run).unwrap().unwrap();
        assert!(matches!(endpoint.place, ListenAddress::Port(_)) && endpoint.token == "word", "{endpoint:?}");
        let (connected, accepted) = tokio::join!(endpoint.connect(), listener.accept());
        assert!(connected.is_ok() && accepted.is_ok());
    }
}
