//! Monitors and terminates a provider process.

use std::io;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tonic::transport::Channel;

use super::SpawnedProcess;
use super::output::OutputCollector;
use crate::proto::plugin::{Empty, grpc_controller_client::GrpcControllerClient};

/// The shutdown grace period, which matches go-plugin's.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a shutdown waits for the provider's last log lines.
const LOG_DRAIN_TIMEOUT: Duration = Duration::from_millis(200);

/// A running provider. Dropping it kills the process and its descendants.
pub(crate) struct ProviderProcess {
    id: u32,
    channel: Channel,
    output: Arc<OutputCollector>,
    ended: watch::Receiver<Option<String>>,
    kill: Arc<Notify>,
}

impl ProviderProcess {
    pub(super) fn new(spawned: SpawnedProcess, output: Arc<OutputCollector>, channel: Channel) -> Self {
        let id = spawned.child.id().unwrap_or_default();
        let (exit_sender, ended) = watch::channel(None);
        let kill = Arc::new(Notify::new());

        let kill_requested = Arc::clone(&kill);
        tokio::spawn(async move {
            let SpawnedProcess { mut child, group } = spawned;
            let status = tokio::select! {
                status = child.wait() => status,
                () = kill_requested.notified() => {
                    drop(group);
                    // The process may have just exited.
                    let _ = child.start_kill();
                    child.wait().await
                }
            };
            exit_sender.send_replace(Some(format_exit_status(status)));
        });

        Self { id, channel, output, ended, kill }
    }

    /// Returns the process ID.
    pub(crate) fn id(&self) -> u32 {
        self.id
    }

    /// Returns the exit status and recent output if the process exits within `wait`.
    pub(crate) async fn wait_for_exit_report(&self, wait: Duration) -> Option<String> {
        self.wait_timeout(wait).await;
        self.exit_report().await
    }

    /// Returns the exit status and recent output if the process has exited.
    pub(crate) async fn exit_report(&self) -> Option<String> {
        let status = self.ended.borrow().clone()?;
        self.output.drain().await;
        Some(format!("{status}{}", self.output.recent_output()))
    }

    async fn wait_timeout(&self, wait: Duration) -> bool {
        let mut receiver = self.ended.clone();
        let exit = receiver.wait_for(Option::is_some);
        tokio::time::timeout(wait, exit).await.is_ok()
    }

    /// Requests shutdown and kills the process after the grace period.
    pub(crate) async fn shutdown(&self) {
        let mut controller = GrpcControllerClient::new(self.channel.clone());
        // Ignore the result of the request, since the process is killed below if it does not exit.
        let _ = tokio::time::timeout(SHUTDOWN_TIMEOUT, controller.shutdown(Empty {})).await;

        if !self.wait_timeout(SHUTDOWN_TIMEOUT).await {
            self.kill.notify_one();
            self.wait_timeout(SHUTDOWN_TIMEOUT).await;
        }

        let _ = tokio::time::timeout(LOG_DRAIN_TIMEOUT, self.output.drain()).await;
    }
}

impl Drop for ProviderProcess {
    fn drop(&mut self) {
        self.kill.notify_one();
    }
}

pub(super) fn format_exit_status(status: io::Result<ExitStatus>) -> String {
    match status {
        Ok(status) => status.to_string(),
        Err(error) => format!("failed to get the exit status: {error}"),
    }
}
