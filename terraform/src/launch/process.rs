//! Monitors and terminates a provider process.

use std::io;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tonic::transport::Channel;

use super::Started;
use super::output::Output;
use crate::proto::plugin::{Empty, grpc_controller_client::GrpcControllerClient};

/// The shutdown grace period, which matches go-plugin's.
const END_GRACE: Duration = Duration::from_secs(2);

/// A running provider. Dropping it kills the process and its descendants.
pub(crate) struct Process {
    id: u32,
    channel: Channel,
    output: Arc<Output>,
    ended: watch::Receiver<Option<String>>,
    kill: Arc<Notify>,
}

impl Process {
    pub(super) fn new(started: Started, output: Arc<Output>, channel: Channel) -> Self {
        let id = started.child.id().unwrap_or_default();
        let (end, ended) = watch::channel(None);
        let kill = Arc::new(Notify::new());
        let killed = Arc::clone(&kill);
        let heard = Arc::clone(&output);
        tokio::spawn(async move {
            let Started { mut child, group } = started;
            let status = tokio::select! {
                status = child.wait() => status,
                () = killed.notified() => {
                    drop(group);
                    // The process may have just exited.
                    let _ = child.start_kill();
                    child.wait().await
                }
            };
            heard.settle().await;
            end.send_replace(Some(describe(status)));
        });
        Self { id, channel, output, ended, kill }
    }

    /// The process ID.
    pub(crate) fn id(&self) -> u32 {
        self.id
    }

    /// Returns the exit status and recent output if the process exits within `wait`.
    pub(crate) async fn ended_within(&self, wait: Duration) -> Option<String> {
        let mut ended = self.ended.clone();
        tokio::time::timeout(wait, ended.wait_for(Option::is_some)).await.ok()?.ok()?;
        self.end_so_far()
    }

    /// Returns the exit status and recent output if the process has exited.
    pub(crate) fn end_so_far(&self) -> Option<String> {
        let end = self.ended.borrow().clone()?;
        Some(format!("{end}{}", self.output.last_words()))
    }

    /// Requests shutdown and kills the process after the grace period.
    pub(crate) async fn end(&self) {
        let mut controller = GrpcControllerClient::new(self.channel.clone());
        // Only the exit matters, not the response.
        let _ = tokio::time::timeout(END_GRACE, controller.shutdown(Empty {})).await;
        if self.ended_within(END_GRACE).await.is_none() {
            self.kill.notify_one();
            let _ = self.ended_within(END_GRACE).await;
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill.notify_one();
    }
}

/// Formats an exit status.
pub(super) fn describe(status: io::Result<ExitStatus>) -> String {
    match status {
        Ok(status) => status.to_string(),
        Err(error) => format!("failed to get the exit status: {error}"),
    }
}
