//! Lets a deletion in one plugin process watch the objects of the others.
//!
//! After a provider upgrade or a change of provider, the engine creates through one instance and deletes through another.
//! Only the first has the new object's state and the settings to read it, and both can contain secrets. Each instance
//! therefore watches its own objects on request.
//!
//! An instance listens on a loopback port, which it publishes with a random token in a private file. A connection
//! carries lines of JSON:
//!
//! | Client | Server |
//! |---|---|
//! | the token and the [`PendingDeletion`] | the [`DeletionReport`], or an error |
//! | `null` after the deletion, or the object if it was kept | the result of restoring the objects |

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::task::AbortOnDropHandle;

use super::live_objects::{DeletionReport, DeletionWatch, ObjectRegistry, PendingDeletion, RestoreFn};
use super::temp_files;

/// The maximum length of a message, in bytes.
const MAX_PEER_MESSAGE_BYTES: u64 = 64 << 20;

/// The content of an instance's file.
#[derive(Deserialize, Serialize)]
struct Endpoint {
    port: u16,
    token: String,
}

/// A published endpoint. Dropping it stops the listener and removes the file.
struct Listener {
    file: PathBuf,
    _task: AbortOnDropHandle<()>,
}

impl Drop for Listener {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.file);
        // This only succeeds for the last instance.
        let _ = self.file.parent().map(fs::remove_dir);
    }
}

/// The instances of one provider in one deployment. `group` is a string that only they have in common.
#[derive(Default)]
pub(crate) struct PeerGroup {
    own: Mutex<Option<Listener>>,
}

impl PeerGroup {
    /// Makes `objects` available to the other instances, unless they already are.
    pub(crate) fn publish(&self, group: &str, objects: &Arc<ObjectRegistry>) -> io::Result<()> {
        let mut own = self.own.lock();
        if own.is_none() {
            let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
            listener.set_nonblocking(true)?;
            let endpoint =
                Endpoint { port: listener.local_addr()?.port(), token: hex::encode(rand::random::<[u8; 16]>()) };
            let task = accept_loop(TcpListener::from_std(listener)?, endpoint.token.clone(), Arc::clone(objects));
            let file = group_dir(group).join(endpoint.port.to_string());
            fs::create_dir_all(group_dir(group))?;
            temp_files::write(&file, &endpoint)?;
            *own = Some(Listener { file, _task: AbortOnDropHandle::new(tokio::spawn(task)) });
        }
        Ok(())
    }

    /// Starts a watch in this instance and in every other. All deletions use the same order, so they cannot deadlock.
    pub(crate) async fn watch_deletion(
        &self,
        group: Option<&str>,
        objects: &ObjectRegistry,
        deletion: &PendingDeletion,
    ) -> Result<Vec<DeletionWatch>, String> {
        let own = self.own.lock().as_ref().map(|listener| listener.file.clone()).unwrap_or_default();
        let entries = group.and_then(|group| fs::read_dir(group_dir(group)).ok()).into_iter().flatten().flatten();
        let mut files: Vec<_> = entries.map(|entry| entry.path()).chain([own.clone()]).collect();
        files.sort();
        files.dedup();
        let mut watches = Vec::new();
        for file in files {
            let watch = if file == own {
                Some(objects.watch_deletion(deletion).await)
            } else {
                watch_peer(&file, deletion).await
            };
            watches.extend(watch.transpose()?);
        }
        Ok(watches)
    }

    pub(super) fn close(&self) {
        self.own.lock().take();
    }
}

fn group_dir(group: &str) -> PathBuf {
    temp_files::path("providers", group)
}

/// Returns `None` if the instance has exited.
async fn watch_peer(file: &Path, deletion: &PendingDeletion) -> Option<Result<DeletionWatch, String>> {
    let Endpoint { port, token } = temp_files::read(file)?;
    let mut connection = Connection::new(TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await.ok()?);
    let lost = |error: io::Error| format!("failed to check the resources of another provider instance: {error}");
    let report: Result<DeletionReport, String> = connection.request(&(token, deletion)).await.map_err(lost).flatten();
    if report.is_err() && !file.exists() {
        return None;
    }
    let restore: RestoreFn =
        Box::new(move |snapshot| Box::pin(async move { connection.request(&snapshot).await.map_err(lost)? }));
    Some(report.map(|report| DeletionWatch { report, restore }))
}

async fn accept_loop(listener: TcpListener, token: String, objects: Arc<ObjectRegistry>) {
    while let Ok((stream, _)) = listener.accept().await {
        // The client reports any error.
        tokio::spawn(serve_connection(Connection::new(stream), token.clone(), Arc::clone(&objects)));
    }
}

async fn serve_connection(mut connection: Connection, token: String, objects: Arc<ObjectRegistry>) -> io::Result<()> {
    let (given, deletion): (String, PendingDeletion) = connection.receive().await?;
    if given != token {
        return Ok(());
    }
    let watch = objects.watch_deletion(&deletion).await;
    connection.send(&watch.as_ref().map(|watch| &watch.report)).await?;
    let Ok(watch) = watch else { return Ok(()) };
    // If the object is already gone, the client closes the connection instead.
    let snapshot = connection.receive().await?;
    connection.send(&(watch.restore)(snapshot).await).await
}

struct Connection(BufReader<TcpStream>);

impl Connection {
    fn new(stream: TcpStream) -> Self {
        Self(BufReader::new(stream))
    }

    async fn request<T: DeserializeOwned>(&mut self, message: &(impl Serialize + Sync)) -> io::Result<T> {
        self.send(message).await?;
        self.receive().await
    }

    async fn send(&mut self, message: &(impl Serialize + Sync)) -> io::Result<()> {
        let mut line = serde_json::to_vec(message)?;
        line.push(b'\n');
        self.0.write_all(&line).await
    }

    async fn receive<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        let mut line = Vec::new();
        (&mut self.0).take(MAX_PEER_MESSAGE_BYTES).read_until(b'\n', &mut line).await?;
        Ok(serde_json::from_slice(&line)?)
    }
}
