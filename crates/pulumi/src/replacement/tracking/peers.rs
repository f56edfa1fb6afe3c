//! Lets a deletion in one plugin process watch the objects of the others.
//!
//! After a provider upgrade or a change of provider, the engine creates through one instance and deletes through
//! another. Only the first has the new object's state and the settings to read it, and both can contain secrets. Each
//! instance therefore watches its own objects on request.
//!
//! An instance listens on a loopback port, which it publishes with a random token in the journal. A connection
//! carries lines of JSON:
//!
//! | Client | Server |
//! |---|---|
//! | the token and the [`PendingDeletion`] | the [`DeletionReport`], or an error |
//! | the outcome of the deletion | the result of checking the objects |

use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;

use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::task::AbortOnDropHandle;

use super::journal::Journal;
use super::live_objects::{DeletionReport, DeletionWatch, FinishFn, ObjectRegistry, PendingDeletion};
use super::shared_state::Event;

/// The maximum length of a message, in bytes.
const MAX_PEER_MESSAGE_BYTES: u64 = 64 << 20;

/// The address of an instance.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Endpoint {
    /// The prefix of the provider's resource types.
    provider: String,
    port: u16,
    token: String,
}

struct Listener {
    endpoint: Endpoint,
    _task: AbortOnDropHandle<()>,
}

/// The instances of one provider in one deployment.
#[derive(Default)]
pub(crate) struct PeerGroup {
    local: Mutex<Option<Listener>>,
}

impl PeerGroup {
    /// Makes `objects` available to the other instances of `provider`, unless they already are.
    pub(crate) fn publish(&self, provider: &str, journal: &Journal, objects: &Arc<ObjectRegistry>) -> io::Result<()> {
        let mut local = self.local.lock();
        if local.is_some() || !journal.is_shared() {
            return Ok(());
        }

        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let endpoint = Endpoint {
            provider: provider.to_owned(),
            port: listener.local_addr()?.port(),
            token: hex::encode(rand::random::<[u8; 16]>()),
        };

        let task = accept_loop(TcpListener::from_std(listener)?, endpoint.token.clone(), Arc::clone(objects));
        journal.append(Event::PeerStarted(endpoint.clone()));
        *local = Some(Listener { endpoint, _task: AbortOnDropHandle::new(tokio::spawn(task)) });
        Ok(())
    }

    /// Starts a watch in this instance and in every other. All deletions use the same order, so they cannot deadlock.
    pub(crate) async fn watch_deletion(
        &self,
        provider: &str,
        journal: &Journal,
        objects: &ObjectRegistry,
        deletion: &PendingDeletion,
    ) -> Result<Vec<DeletionWatch>, String> {
        let peers = journal.state().peers.clone();
        let local = self.local.lock().as_ref().map(|listener| listener.endpoint.clone());

        let mut watches = Vec::new();
        for peer in &peers {
            if local.as_ref() == Some(peer) {
                watches.push(objects.watch_deletion(deletion).await?);
            } else if peer.provider == provider
                && let Some(watch) = watch_peer(peer, journal, deletion).await?
            {
                watches.push(watch);
            }
        }

        // The loop misses this instance if its endpoint is not in the journal.
        if local.is_none_or(|local| !peers.contains(&local)) {
            watches.push(objects.watch_deletion(deletion).await?);
        }
        Ok(watches)
    }

    pub(super) fn close(&self, journal: &Journal) {
        if let Some(listener) = self.local.lock().take() {
            journal.append(Event::PeerStopped(listener.endpoint));
        }
    }
}

/// Starts a watch in another instance. Returns `None` if that instance has exited.
async fn watch_peer(
    peer: &Endpoint,
    journal: &Journal,
    deletion: &PendingDeletion,
) -> Result<Option<DeletionWatch>, String> {
    let Ok(stream) = TcpStream::connect((Ipv4Addr::LOCALHOST, peer.port)).await else { return Ok(None) };
    let mut connection = Connection::new(stream);
    let connection_error =
        |error: io::Error| format!("failed to check the resources of another provider instance: {error}");

    let report: Result<DeletionReport, String> = match connection.request(&(&peer.token, deletion)).await {
        Ok(report) => report,
        // The peer shut down during the request.
        Err(_) if !journal.state().peers.contains(peer) => return Ok(None),
        Err(error) => Err(connection_error(error)),
    };

    let finish: FinishFn =
        Box::new(move |outcome| Box::pin(async move { connection.request(&outcome).await.map_err(connection_error)? }));
    Ok(Some(DeletionWatch { report: report?, finish }))
}

async fn accept_loop(listener: TcpListener, token: String, objects: Arc<ObjectRegistry>) {
    while let Ok((stream, _)) = listener.accept().await {
        // The client reports any error.
        tokio::spawn(serve_connection(Connection::new(stream), token.clone(), Arc::clone(&objects)));
    }
}

async fn serve_connection(mut connection: Connection, token: String, objects: Arc<ObjectRegistry>) -> io::Result<()> {
    let (client_token, deletion): (String, PendingDeletion) = connection.receive().await?;
    if client_token != token {
        return Ok(());
    }

    let watch = objects.watch_deletion(&deletion).await;
    connection.send(&watch.as_ref().map(|watch| &watch.report)).await?;
    let Ok(watch) = watch else { return Ok(()) };

    // If the object is already gone, the client closes the connection instead.
    let outcome = connection.receive().await?;
    let result = (watch.finish)(outcome).await;
    connection.send(&result).await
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
