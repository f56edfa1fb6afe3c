//! A proxy that routes every host name to one server.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::server::relay;

/// The SOCKS version, which is the first byte of each message.
const SOCKS_VERSION: u8 = 5;

/// The SOCKS address type for domain names.
const SOCKS_DOMAIN_NAME: u8 = 3;

/// A proxy that runs until dropped.
pub struct Proxy {
    port: u16,
    requests: Arc<Mutex<Vec<String>>>,
    task: tokio::task::JoinHandle<()>,
}

impl Proxy {
    /// Forwards all connections to a port. The first byte selects HTTP or SOCKS 5.
    ///
    /// # Panics
    /// It cannot listen.
    pub async fn start(to_port: u16) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let requests = Arc::<Mutex<Vec<String>>>::default();
        let kept = Arc::clone(&requests);
        let to = SocketAddr::from((Ipv4Addr::LOCALHOST, to_port));
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(handle_connection(stream, to, Arc::clone(&kept)));
            }
        });
        Self { port, requests, task }
    }

    /// `127.0.0.1:PORT`.
    #[must_use]
    pub fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// The requested hosts and ports.
    #[must_use]
    pub fn requested_hosts(&self) -> Vec<String> {
        self.requests.lock().clone()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Reads the destination, confirms the connection and relays the traffic.
async fn handle_connection(mut stream: TcpStream, to: SocketAddr, requested: Arc<Mutex<Vec<String>>>) {
    let mut first = [0];
    let greeted = match stream.peek(&mut first).await {
        Ok(_) if first == [SOCKS_VERSION] => socks_handshake(&mut stream).await,
        _ => http_handshake(&mut stream).await,
    };
    // Drop connections without a destination.
    let Ok(host) = greeted else { return };
    requested.lock().push(host);
    relay(stream, to).await;
}

/// `CONNECT HOST:PORT`.
async fn http_handshake(stream: &mut TcpStream) -> io::Result<String> {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        head.push(stream.read_u8().await?);
    }
    stream.write_all(b"HTTP/1.1 200 -\r\n\r\n").await?;
    Ok(String::from_utf8_lossy(&head).split(' ').nth(1).unwrap_or_default().to_owned())
}

/// The greeting, and a request for a name (RFC 1928); an address instead of a name is refused.
async fn socks_handshake(stream: &mut TcpStream) -> io::Result<String> {
    let mut greeting = [0; 2];
    stream.read_exact(&mut greeting).await?;
    stream.read_exact(&mut vec![0; usize::from(greeting[1])]).await?;
    // No authentication is required.
    stream.write_all(&[SOCKS_VERSION, 0]).await?;
    let mut request = [0; 4];
    stream.read_exact(&mut request).await?;
    let [_, _, _, SOCKS_DOMAIN_NAME] = request else { return Err(io::ErrorKind::Unsupported.into()) };
    let mut name = vec![0; usize::from(stream.read_u8().await?)];
    stream.read_exact(&mut name).await?;
    let port = stream.read_u16().await?;
    // Report success with a placeholder address.
    stream.write_all(&[SOCKS_VERSION, 0, 0, 1, 0, 0, 0, 0, 0, 0]).await?;
    Ok(format!("{}:{port}", String::from_utf8_lossy(&name)))
}
