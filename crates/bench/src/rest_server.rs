//! A JSON API on loopback that counts the bytes of its responses.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Context, Result};
use serde_json::{Value as Json, json};

/// An in-memory REST server. POST adds an object. GET returns the object whose ID ends the path, or else all objects.
pub(crate) struct RestServer {
    pub url: String,
    sent: Arc<AtomicUsize>,
}

impl RestServer {
    /// Starts a server that runs until the process exits.
    pub(crate) fn start() -> Result<Self> {
        Self::start_with(|_| {})
    }

    /// Starts a server that applies `edit` to each object before storing it.
    pub(crate) fn start_with(edit: fn(&mut Json)) -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let server = Self { url: format!("http://{}", listener.local_addr()?), sent: Arc::default() };

        let sent = Arc::clone(&server.sent);
        std::thread::spawn(move || {
            let mut objects = Vec::new();
            for stream in listener.incoming().flatten() {
                if let Err(error) = respond(&stream, &mut objects, &sent, edit) {
                    eprintln!("the REST server failed to respond: {error}");
                }
            }
        });
        Ok(server)
    }

    /// Returns the total size of the response bodies sent since the last call, in bytes.
    pub(crate) fn take_traffic(&self) -> usize {
        self.sent.swap(0, Ordering::SeqCst)
    }
}

fn respond(mut stream: &TcpStream, objects: &mut Vec<String>, sent: &AtomicUsize, edit: fn(&mut Json)) -> Result<()> {
    let mut reader = BufReader::new(stream);
    let head: Vec<_> = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();

    let path = head.first().and_then(|line| line.split(' ').nth(1)).context("empty request")?;
    let mut id = path.rsplit('/').next().and_then(|segment| segment.parse::<usize>().ok());

    if let Some(length) = head.iter().find_map(|line| line.strip_prefix("content-length: ")) {
        let mut object: Json = serde_json::from_reader(reader.take(length.parse()?))?;
        id = Some(objects.len());
        object["id"] = json!(id);
        edit(&mut object);
        objects.push(object.to_string());
    }

    let body = match id.and_then(|id| objects.get(id)) {
        Some(object) => object.clone(),
        None => format!("[{}]", objects.join(",")),
    };

    sent.fetch_add(body.len(), Ordering::SeqCst);
    Ok(stream.write_all(format!("HTTP/1.0 200 OK\r\n\r\n{body}").as_bytes())?)
}
