//! A small HTTP server for tests, on the loopback interface.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

#[derive(Debug, Clone, Default)]
pub(crate) struct RecordedRequest {
    pub(crate) path: String,
    pub(crate) authorization: Option<String>,
    pub(crate) body: String,
}

/// A response.
pub(crate) enum MockResponse {
    Text(u16, String),
    File(PathBuf),
    /// A body that is shorter than its Content-Length.
    Truncated(Vec<u8>),
    /// A file that is sent in 30 parts, with this pause before each.
    Slow(PathBuf, Duration),
}

type Handler = dyn Fn(&RecordedRequest) -> MockResponse + Send + Sync;

pub(crate) struct MockServer {
    pub(crate) address: String,
    pub(crate) requests: Arc<Mutex<Vec<RecordedRequest>>>,
    task: tokio::task::JoinHandle<()>,
}

impl MockServer {
    pub(crate) async fn start(response: impl Fn(&RecordedRequest) -> MockResponse + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap());
        let requests: Arc<Mutex<Vec<RecordedRequest>>> = Arc::default();
        let (kept, response): (_, Arc<Handler>) = (Arc::clone(&requests), Arc::new(response));
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(handle_connection(stream, Arc::clone(&kept), Arc::clone(&response)));
            }
        });
        Self { address, requests, task }
    }

    /// Returns once the listener is closed.
    pub(crate) async fn stop(mut self) {
        self.task.abort();
        let _ = (&mut self.task).await;
    }

    pub(crate) fn requested_paths(&self) -> Vec<String> {
        self.requests.lock().unwrap().iter().map(|request| request.path.clone()).collect()
    }
}

impl Drop for MockServer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn handle_connection(stream: TcpStream, kept: Arc<Mutex<Vec<RecordedRequest>>>, response: Arc<Handler>) {
    let mut stream = BufReader::new(stream);
    let Some(request) = read_request(&mut stream).await else { return };
    kept.lock().unwrap().push(request.clone());
    let mut pause = None;
    let (status, body, missing) = match response(&request) {
        MockResponse::Text(status, text) => (status, text.into_bytes(), 0),
        MockResponse::File(path) => match tokio::fs::read(path).await {
            Ok(bytes) => (200, bytes, 0),
            Err(_) => (404, Vec::new(), 0),
        },
        MockResponse::Truncated(bytes) => (200, bytes, 10),
        MockResponse::Slow(path, time) => {
            pause = Some(time);
            (200, tokio::fs::read(path).await.unwrap(), 0)
        }
    };
    let length = body.len() + missing;
    let head = match status {
        204 => "HTTP/1.1 204 -\r\nConnection: close\r\n\r\n".to_owned(),
        _ => format!("HTTP/1.1 {status} -\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n"),
    };
    let _ = stream.write_all(head.as_bytes()).await;
    for part in body.chunks(body.len().div_ceil(30).max(1)) {
        if let Some(pause) = pause {
            tokio::time::sleep(pause).await;
        }
        let _ = stream.write_all(part).await;
    }
    let _ = stream.flush().await;
}

async fn read_request(stream: &mut BufReader<TcpStream>) -> Option<RecordedRequest> {
    let mut line = String::new();
    stream.read_line(&mut line).await.ok()?;
    let mut words = line.split_whitespace();
    // The method, which follows from the path.
    words.next()?;
    let mut request = RecordedRequest { path: words.next()?.into(), ..RecordedRequest::default() };
    let mut length = 0;
    loop {
        line.clear();
        stream.read_line(&mut line).await.ok()?;
        let Some((name, value)) = line.trim_end().split_once(": ") else { break };
        match name.to_ascii_lowercase().as_str() {
            "content-length" => length = value.parse().ok()?,
            "authorization" => request.authorization = Some(value.to_owned()),
            _ => {}
        }
    }
    let mut body = vec![0; length];
    stream.read_exact(&mut body).await.ok()?;
    request.body = String::from_utf8(body).ok()?;
    Some(request)
}
