//! A JSON API on loopback that delays each response, and counts what it receives.

use std::collections::{HashMap, HashSet};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::{Value as Json, json};

/// Serves the collection `/records` and the path `/user` over HTTP/1.1, with persistent connections.
pub(crate) struct SlowServer {
    pub url: String,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    objects: HashMap<String, Json>,
    last_id: usize,
    /// The paths that were written since the counts were last taken.
    written: HashSet<String>,
    counts: Counts,
}

/// The traffic that the server has received.
#[derive(Default)]
pub(crate) struct Counts {
    pub requests: usize,
    pub connections: usize,
    /// The reads of an object that follow a write to it.
    pub confirmations: usize,
}

impl SlowServer {
    /// Starts a server that runs until the process exits.
    pub(crate) fn start(delay: Duration) -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let server = Self { url: format!("http://{}", listener.local_addr()?), state: Arc::default() };

        let state = Arc::clone(&server.state);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                lock(&state).counts.connections += 1;

                // A client may close its connection at any time.
                let state = Arc::clone(&state);
                std::thread::spawn(move || serve(&stream, &state, delay).ok());
            }
        });
        Ok(server)
    }

    /// Returns the traffic since the last call.
    pub(crate) fn take_counts(&self) -> Counts {
        let mut state = lock(&self.state);
        state.written.clear();
        std::mem::take(&mut state.counts)
    }

    /// Returns the number of objects whose `color` is this one.
    pub(crate) fn count_objects(&self, color: &str) -> usize {
        lock(&self.state).objects.values().filter(|object| object["color"] == color).count()
    }
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Responds to the requests of one connection, until it closes.
fn serve(mut stream: &TcpStream, state: &Mutex<State>, delay: Duration) -> Result<()> {
    let mut reader = BufReader::new(stream);

    loop {
        let head: Vec<_> = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
        let mut words = head.first().context("the connection has closed")?.split(' ');
        let (method, path) = words.next().zip(words.next()).context("invalid request line")?;

        let length = head.iter().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
        let mut body = vec![0; length.unwrap_or(0)];
        reader.read_exact(&mut body)?;

        std::thread::sleep(delay);
        let object = lock(state).handle(method, path, serde_json::from_slice(&body).unwrap_or_default());

        let (status, body) = object.map_or(("404 Not Found", "{}".to_owned()), |it| ("200 OK", it.to_string()));
        let head = format!("HTTP/1.1 {status}\r\ncontent-type: application/json\r\ncontent-length: {}", body.len());
        stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes())?;
    }
}

impl State {
    /// Returns the body of the response, or `None` for a missing object.
    fn handle(&mut self, method: &str, path: &str, mut fields: Json) -> Option<Json> {
        self.counts.requests += 1;

        match method {
            "GET" if path == "/user" => Some(json!({})),
            "GET" => {
                self.counts.confirmations += usize::from(self.written.contains(path));
                self.objects.get(path).cloned()
            }
            "POST" => {
                self.last_id += 1;
                fields["id"] = json!(self.last_id.to_string());
                Some(self.store(format!("{path}/{}", self.last_id), fields))
            }
            "DELETE" => {
                self.written.insert(path.to_owned());
                self.objects.remove(path)
            }
            _ => {
                fields["id"] = self.objects.get(path)?["id"].clone();
                Some(self.store(path.to_owned(), fields))
            }
        }
    }

    fn store(&mut self, path: String, object: Json) -> Json {
        self.written.insert(path.clone());
        self.objects.insert(path, object.clone());
        object
    }
}
