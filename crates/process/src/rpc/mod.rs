//! A JSON-RPC session over the standard streams of a child process.
//!
//! [`Session`] tracks pending calls, writes stdin, reads stdout and stderr, and stops and reaps the process. A
//! [`Protocol`] supplies the error policy, and the decoders passed to [`attach`] supply the framing: lenient for
//! scripts, strict for integrations. [`CallTable`], [`Outbox`] and [`Framing`] also work on sockets.

mod calls;
mod framing;
mod outbox;
mod tail;
mod tasks;

use std::process::ExitStatus;
use std::sync::OnceLock;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

pub use calls::CallTable;
pub use framing::{Framing, Segment};
pub use outbox::{Line, Outbox};
pub use tail::OutputTail;
pub use tasks::attach_reader;
pub use tasks::{LaunchedProcess, ProcessGroup, attach};

/// The protocol-specific part of a session.
pub trait Protocol: Send + Sync + Sized + 'static {
    /// The response to a call.
    type Response: Send;
    /// The reason that a call failed.
    type Error: Clone + Send;
    /// Data stored with each pending call.
    type Context: Send;

    /// The ID of the first request.
    const FIRST_ID: u64;
    /// Whether closing stdin counts as disconnecting. Closing stdout always does.
    const REQUIRES_STDIN: bool;
    /// How long the process may keep running after it disconnects.
    const DISCONNECT_GRACE: Duration;
    /// How long to keep reading after the process exits. Only a descendant that left the group can hold the pipes open.
    const DRAIN_TIMEOUT: Duration;

    /// Returns the session that this protocol runs on.
    fn session(&self) -> &Session<Self>;
    /// Runs when a pending [`Call`] is dropped.
    fn abandoned(&self, _id: u64) {}
    /// Runs just before a disconnected process is killed.
    fn disconnected(&self);
    /// Runs once the process is reaped and its output is read. Must close the session's calls.
    fn exited(&self, status: Option<ExitStatus>);
}

type PendingCalls<P> = CallTable<<P as Protocol>::Response, <P as Protocol>::Error, <P as Protocol>::Context>;

/// The state that callers share with the background tasks of one process.
pub struct Session<P: Protocol> {
    /// The process's stdin.
    pub outbox: Outbox,
    /// Cancel this token to kill the process group.
    pub kill: CancellationToken,
    terminate: CancellationToken,
    disconnected: CancellationToken,
    exited: CancellationToken,
    status: OnceLock<ExitStatus>,
    calls: Mutex<PendingCalls<P>>,
}

impl<P: Protocol> Default for Session<P> {
    fn default() -> Self {
        Self {
            outbox: Outbox::default(),
            kill: CancellationToken::new(),
            terminate: CancellationToken::new(),
            disconnected: CancellationToken::new(),
            exited: CancellationToken::new(),
            status: OnceLock::new(),
            calls: Mutex::new(CallTable::new(P::FIRST_ID)),
        }
    }
}

impl<P: Protocol> Session<P> {
    /// Locks the pending calls.
    pub fn calls(&self) -> MutexGuard<'_, PendingCalls<P>> {
        self.calls.lock()
    }

    /// Waits until the process is reaped and its pending calls have failed.
    pub async fn wait(&self) -> Option<ExitStatus> {
        self.exited.cancelled().await;
        self.status.get().copied()
    }

    /// Closes stdin and waits for the process to exit, killing it at `deadline`. With a `term_grace`, first sends
    /// SIGTERM and waits that much longer. Calls `before` ahead of each signal.
    pub async fn shut_down(&self, deadline: Instant, term_grace: Option<Duration>, before: impl Fn(Signal)) {
        self.outbox.close();
        if timeout_at(deadline, self.wait()).await.is_ok() {
            return;
        }

        if let Some(grace) = term_grace {
            before(Signal::Terminate);
            self.terminate.cancel();
            if timeout(grace, self.wait()).await.is_ok() {
                return;
            }
        }

        before(Signal::Kill);
        self.kill.cancel();
        self.wait().await;
    }
}

/// A step of [`Session::shut_down`].
pub enum Signal {
    /// SIGTERM.
    Terminate,
    /// SIGKILL.
    Kill,
}

/// A pending call. Dropping it abandons the call.
pub struct Call<'p, P: Protocol> {
    /// The request ID.
    pub id: u64,
    /// Whether the request was accepted for writing. If stdin was already closed, this is `false` and the call stays
    /// pending until the process exits.
    pub sent: bool,
    protocol: &'p P,
    response: oneshot::Receiver<Result<P::Response, P::Error>>,
}

impl<'p, P: Protocol> Call<'p, P> {
    /// Sends the request that `encode` builds for a new ID. Fails if the session is closed.
    pub fn send(protocol: &'p P, context: P::Context, encode: impl FnOnce(u64) -> Line) -> Result<Self, P::Error> {
        let (id, response) = protocol.session().calls().insert(context)?;
        let sent = protocol.session().outbox.send(encode(id));
        Ok(Self { id, sent, protocol, response })
    }

    /// Waits for the response. Must not be called again after it returns.
    pub async fn response(&mut self) -> Result<P::Response, P::Error> {
        match (&mut self.response).await {
            Ok(response) => response,
            // Unreachable, since the sender is only removed without a response when `self` is dropped.
            Err(_) => std::future::pending().await,
        }
    }
}

impl<P: Protocol> Drop for Call<'_, P> {
    fn drop(&mut self) {
        if !self.response.is_terminated() && self.protocol.session().calls().remove(self.id) {
            self.protocol.abandoned(self.id);
        }
    }
}
