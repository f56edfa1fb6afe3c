//! A small HTTPS server that records requests and injects faults.

use std::io::Write as _;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncBufRead, AsyncBufReadExt as _, AsyncRead, AsyncWrite, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use crate::authority::CertificateAuthority;

/// A request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Request {
    /// The path and query.
    pub path: String,
    /// The whole header.
    pub authorization: Option<String>,
}

/// A response.
#[derive(Clone, Debug)]
pub struct Response {
    /// The status code.
    pub status: u16,
    /// Headers besides the length.
    pub headers: Vec<(String, String)>,
    /// The body.
    pub body: Vec<u8>,
}

impl Response {
    /// A response with an empty body.
    #[must_use]
    pub fn status(status: u16) -> Self {
        Self { status, headers: Vec::new(), body: Vec::new() }
    }

    /// JSON.
    #[must_use]
    pub fn json(value: &serde_json::Value) -> Self {
        Self::bytes(value.to_string().into_bytes()).header("Content-Type", "application/json")
    }

    /// A binary response.
    #[must_use]
    pub fn bytes(body: Vec<u8>) -> Self {
        Self { status: 200, headers: Vec::new(), body }
    }

    /// Compresses the body with gzip.
    #[must_use]
    pub fn gzip(self) -> Self {
        let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        encoder.write_all(&self.body).unwrap();
        Self { body: encoder.finish().unwrap(), ..self }.header("Content-Encoding", "gzip")
    }

    /// Adds a header.
    #[must_use]
    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.headers.push((name.to_owned(), value.to_owned()));
        self
    }
}

/// How a server misbehaves.
#[derive(Clone, Debug)]
pub enum Fault {
    /// Returns this response instead.
    Respond(Response),
    /// It sends half the body and closes the connection.
    Truncate,
    /// Delays the response.
    Delay(Duration),
    /// Returns this response a number of times, then recovers.
    RespondTimes(usize, Response),
    /// Sends the body in this many parts, and pauses before each.
    Trickle(usize, Duration),
    /// Returns 401 unless the request has exactly this `Authorization` header, or none for `None`.
    RequireAuth(Option<String>),
    /// Changes the response.
    Rewrite(fn(Response) -> Response),
}

type Handler = dyn Fn(&Request) -> Response + Send + Sync;

#[derive(Default)]
struct ServerState {
    requests: Mutex<Vec<Request>>,
    /// Faults by path substring. The last match wins.
    faults: Mutex<Vec<(String, Fault)>>,
}

/// A server that runs until dropped.
pub struct Server {
    address: SocketAddr,
    shared: Arc<ServerState>,
    task: tokio::task::JoinHandle<()>,
}

impl Server {
    /// Listens, with a certificate of the authority.
    ///
    /// # Panics
    /// It cannot listen.
    pub async fn start(
        authority: &CertificateAuthority,
        response: impl Fn(&Request) -> Response + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let shared = Arc::<ServerState>::default();
        let (kept, response): (_, Arc<Handler>) = (Arc::clone(&shared), Arc::new(response));
        let acceptor = TlsAcceptor::from(authority.server_config());
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (acceptor, kept, response) = (acceptor.clone(), Arc::clone(&kept), Arc::clone(&response));
                tokio::spawn(async move {
                    if let Ok(stream) = acceptor.accept(stream).await {
                        // Ignore disconnects.
                        let _ = handle_connection(stream, &kept, &*response).await;
                    }
                });
            }
        });
        Self { address, shared, task }
    }

    /// `localhost:PORT`.
    #[must_use]
    pub fn host(&self) -> String {
        format!("localhost:{}", self.address.port())
    }

    /// The port.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.address.port()
    }

    /// `https://localhost:PORT`.
    #[must_use]
    pub fn url(&self) -> String {
        format!("https://{}", self.host())
    }

    /// The requests received so far.
    #[must_use]
    pub fn requests(&self) -> Vec<Request> {
        self.shared.requests.lock().clone()
    }

    /// Injects a fault for paths that contain a substring.
    pub fn inject_fault(&self, path_part: &str, fault: Fault) {
        self.shared.faults.lock().push((path_part.to_owned(), fault));
    }

    /// Clears all faults.
    pub fn clear_faults(&self) {
        self.shared.faults.lock().clear();
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn handle_connection(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    shared: &ServerState,
    response: &Handler,
) -> std::io::Result<()> {
    let mut stream = BufReader::new(stream);
    let request = read_request(&mut stream).await?;
    shared.requests.lock().push(request.clone());
    let (mut reply, mut sent) = (response(&request), None);
    let (mut parts, mut pause) = (1, Duration::ZERO);
    match take_fault(shared, &request) {
        Some(Fault::Respond(instead)) | Some(Fault::RespondTimes(_, instead)) => reply = instead,
        Some(Fault::Truncate) => sent = Some(reply.body.len() / 2),
        Some(Fault::Delay(time)) => tokio::time::sleep(time).await,
        Some(Fault::Trickle(count, time)) => (parts, pause) = (count, time),
        Some(Fault::RequireAuth(header)) if header != request.authorization => reply = Response::status(401),
        Some(Fault::Rewrite(rewrite)) => reply = rewrite(reply),
        Some(Fault::RequireAuth(_)) | None => {}
    }
    let mut head =
        format!("HTTP/1.1 {} -\r\nContent-Length: {}\r\nConnection: close\r\n", reply.status, reply.body.len());
    for (name, value) in &reply.headers {
        head.push_str(&format!("{name}: {value}\r\n"));
    }
    head.push_str("\r\n");
    stream.write_all(head.as_bytes()).await?;
    reply.body.truncate(sent.unwrap_or(usize::MAX));
    for part in reply.body.chunks(reply.body.len().div_ceil(parts).max(1)) {
        if !pause.is_zero() {
            stream.flush().await?;
            tokio::time::sleep(pause).await;
        }
        stream.write_all(part).await?;
    }
    stream.shutdown().await
}

fn take_fault(shared: &ServerState, request: &Request) -> Option<Fault> {
    let mut faults = shared.faults.lock();
    let (_, fault) = faults.iter_mut().rev().find(|(part, _)| request.path.contains(part.as_str()))?;
    match fault {
        Fault::RespondTimes(0, _) => None,
        Fault::RespondTimes(left, _) => {
            *left -= 1;
            Some(fault.clone())
        }
        fault => Some(fault.clone()),
    }
}

async fn read_request(stream: &mut (impl AsyncBufRead + Unpin)) -> std::io::Result<Request> {
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    let mut request = Request { path: line.split(' ').nth(1).unwrap_or_default().to_owned(), ..Request::default() };
    loop {
        line.clear();
        stream.read_line(&mut line).await?;
        let Some((name, value)) = line.trim_end().split_once(": ") else { return Ok(request) };
        if name.eq_ignore_ascii_case("authorization") {
            request.authorization = Some(value.to_owned());
        }
    }
}

/// Relays bytes in both directions until one side closes.
pub(crate) async fn relay(mut one: TcpStream, address: SocketAddr) {
    if let Ok(mut other) = TcpStream::connect(address).await {
        // Ignore disconnects.
        let _ = tokio::io::copy_bidirectional(&mut one, &mut other).await;
    }
}
