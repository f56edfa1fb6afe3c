//! The background tasks of a session: the writer, the reader and the supervisor.

use std::pin::pin;
use std::process::ExitStatus;
use std::sync::Arc;

use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::process::{Child, ChildStderr};
use tokio::time::{sleep, timeout};

use super::Protocol;
use crate::children::ChildGroup;

/// The capacity of a pipe on Linux.
const PIPE_CAPACITY: usize = 64 << 10;
/// The number of consecutive stderr reads after which stdout gets a turn.
const MAX_STDERR_READS: u32 = 16;

/// A running process.
pub struct LaunchedProcess {
    /// The process.
    pub child: Child,
    /// The process and its descendants, which are killed on drop.
    pub group: Box<dyn ProcessGroup>,
}

/// A process and its descendants. Dropping the group kills them.
pub trait ProcessGroup: Send + Sync {
    /// Sends SIGTERM to every member. Does nothing on platforms without signals.
    fn ask_to_end(&self);
}

impl ProcessGroup for ChildGroup {
    fn ask_to_end(&self) {
        self.terminate();
    }
}

/// Runs the session of `protocol` on `process`. Each decoder receives its stream in chunks, then an empty slice at EOF.
pub fn attach<P: Protocol>(
    protocol: Arc<P>,
    mut process: LaunchedProcess,
    decode_stdout: impl FnMut(&P, &[u8]) + Send + 'static,
    decode_stderr: impl FnMut(&P, &[u8]) + Send + 'static,
) {
    let stdout = process.child.stdout.take();
    attach_reader(protocol, process, stdout, decode_stdout, decode_stderr);
}

/// Like [`attach`], but reads the messages from `stdout` instead of the process's own stream.
pub fn attach_reader<P: Protocol>(
    protocol: Arc<P>,
    mut process: LaunchedProcess,
    stdout: Option<impl AsyncRead + Unpin + Send + 'static>,
    decode_stdout: impl FnMut(&P, &[u8]) + Send + 'static,
    decode_stderr: impl FnMut(&P, &[u8]) + Send + 'static,
) {
    if let Some(stdin) = process.child.stdin.take() {
        #[cfg(unix)]
        protocol.session().outbox.enable_direct_writes(&stdin);

        let protocol = Arc::clone(&protocol);
        tokio::spawn(async move {
            // A closed stdin only counts as a disconnect in protocols that require stdin.
            if protocol.session().outbox.write(stdin).await.is_err() && P::REQUIRES_STDIN {
                protocol.session().disconnected.cancel();
            }
        });
    }

    let streams = (stdout, process.child.stderr.take());
    let mut reader = tokio::spawn(read_output(Arc::clone(&protocol), streams, decode_stdout, decode_stderr));

    tokio::spawn(async move {
        let status = supervise(&*protocol, process).await;

        // Read the remaining output before failing pending calls. A descendant may keep the pipes open, so limit the
        // wait.
        let _ = timeout(P::DRAIN_TIMEOUT, &mut reader).await;
        reader.abort();
        protocol.exited(status);

        let session = protocol.session();
        if let Some(status) = status {
            let _ = session.status.set(status);
        }
        session.outbox.close();
        session.exited.cancel();
    });
}

/// Reads both streams to EOF. Stderr has priority, so lines printed before a response are logged under the right call.
async fn read_output<P: Protocol>(
    protocol: Arc<P>,
    (mut stdout, mut stderr): (Option<impl AsyncRead + Unpin>, Option<ChildStderr>),
    mut decode_stdout: impl FnMut(&P, &[u8]),
    mut decode_stderr: impl FnMut(&P, &[u8]),
) {
    let mut stdout_buffer = vec![0; PIPE_CAPACITY];
    let mut stderr_buffer = vec![0; PIPE_CAPACITY];
    let mut stderr_reads = 0;

    loop {
        // A stream becomes `None` at EOF. Without stdout, no further response can arrive.
        if stdout.is_none() {
            protocol.session().disconnected.cancel();
        }

        tokio::select! {
            biased;
            Some(count) = read_chunk(&mut stderr, &mut stderr_buffer), if stderr_reads < MAX_STDERR_READS => {
                stderr_reads += 1;
                decode_stderr(&protocol, &stderr_buffer[..count]);
            }
            Some(count) = read_chunk(&mut stdout, &mut stdout_buffer) => {
                stderr_reads = 0;
                decode_stdout(&protocol, &stdout_buffer[..count]);
            }
            // Stdout had its turn but has no data, so let stderr continue.
            () = std::future::ready(()), if stderr_reads > 0 => stderr_reads = 0,
            else => break,
        }
    }
}

/// Reads into `chunk` and returns the byte count. Returns `Some(0)` at EOF or on an error, and `None` from then on.
async fn read_chunk(stream: &mut Option<impl AsyncRead + Unpin>, chunk: &mut [u8]) -> Option<usize> {
    let count = stream.as_mut()?.read(chunk).await.unwrap_or(0);
    if count == 0 {
        *stream = None;
    }
    Some(count)
}

/// Delivers signals until the process exits, then reaps it and kills its descendants.
async fn supervise<P: Protocol>(
    protocol: &P,
    LaunchedProcess { mut child, group }: LaunchedProcess,
) -> Option<ExitStatus> {
    let session = protocol.session();

    // A process that disconnects gets a grace period to exit before it is killed.
    let mut disconnected = pin!(async {
        session.disconnected.cancelled().await;
        sleep(P::DISCONNECT_GRACE).await;
        protocol.disconnected();
    });

    let mut terminated = false;
    loop {
        tokio::select! {
            biased;
            status = child.wait() => return status.ok(),
            () = session.kill.cancelled() => break,
            () = &mut disconnected => break,
            // Request a graceful exit and keep waiting. The token stays cancelled, so the flag prevents repeats.
            () = session.terminate.cancelled(), if !terminated => {
                terminated = true;
                group.ask_to_end();
            }
        }
    }

    // Dropping the group kills its members. Also kill the process directly, in case it has left the group.
    drop(group);
    let _ = child.start_kill();
    child.wait().await.ok()
}
