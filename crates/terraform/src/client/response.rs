//! Waits for provider responses and converts transport failures to errors.

use std::time::Duration;

use denobridge_core::{Call, CallError};
use tonic::{Code, Status};

use super::ExternalProvider;

/// How long to wait for the process to exit after a connection failure. On a busy machine, the connection can close
/// long before the exit is reported.
const EXIT_TIMEOUT: Duration = Duration::from_secs(5);

/// How long to wait for the process to exit after an error that the provider itself returned.
const BRIEF_EXIT_TIMEOUT: Duration = Duration::from_millis(20);

impl ExternalProvider {
    /// Waits for a response.
    ///
    /// A cancelled call is still awaited, because the provider returns partial state that must not be lost. The call is
    /// only abandoned when the grace period expires.
    pub(super) async fn await_response<R>(
        &self,
        call: &Call,
        procedure: &'static str,
        work: impl Future<Output = Result<R, Status>>,
    ) -> Result<R, CallError> {
        if let Some(process) = &self.process
            && let Some(report) = process.exit_report().await
        {
            let message = format!(
                "{} exited before the {procedure} call and will not restart until the next run: {report}",
                self.name
            );
            return Err(CallError::Unavailable { message });
        }

        let mut work = std::pin::pin!(work);
        let response = tokio::select! {
            response = &mut work => response,
            () = wait_for_deadline(call) => return Err(self.deadline_error()),
            () = call.cancellation().cancelled() => {
                // Wait for the response even if Stop fails.
                let _ = self.stop().await;
                tokio::select! {
                    response = &mut work => response,
                    () = wait_for_deadline(call) => return Err(self.deadline_error()),
                    () = tokio::time::sleep(self.stop_grace) => return Err(CallError::Cancelled),
                }
            }
        };

        match response {
            Ok(result) => Ok(result),
            Err(status) => Err(self.status_to_error(procedure, status).await),
        }
    }

    fn deadline_error(&self) -> CallError {
        CallError::DeadlineExceeded { whom: self.name.clone(), limit: "the operation timeout".to_owned() }
    }

    /// Converts a status to an error. A process exit takes precedence over the connection error.
    pub(crate) async fn status_to_error(&self, procedure: &'static str, status: Status) -> CallError {
        let may_have_exited =
            matches!(status.code(), Code::Unavailable | Code::Unknown | Code::Internal | Code::Cancelled);
        if may_have_exited && let Some(process) = &self.process {
            // Transport failures have a source error, whereas a status that the provider returned does not.
            let is_disconnected = status.code() == Code::Unavailable || std::error::Error::source(&status).is_some();
            let timeout = if is_disconnected { EXIT_TIMEOUT } else { BRIEF_EXIT_TIMEOUT };

            if let Some(report) = process.wait_for_exit_report(timeout).await {
                let message = format!("{} exited during {procedure}: {report}", self.name);
                return CallError::Unavailable { message };
            }
        }

        self.map_status(procedure, &status)
    }

    /// Converts a status without checking the process.
    pub(super) fn map_status(&self, procedure: &'static str, status: &Status) -> CallError {
        let message = status.message();
        match status.code() {
            Code::Unimplemented => CallError::Unimplemented { procedure },
            Code::Cancelled => CallError::Cancelled,
            Code::DeadlineExceeded => self.deadline_error(),
            Code::Unavailable => CallError::Unavailable {
                message: format!("failed to connect to {} for {procedure}: {message}", self.name),
            },
            code => CallError::Internal {
                message: format!("{} returned gRPC status {code:?} for {procedure}: {message}", self.name),
            },
        }
    }
}

/// Sleeps until the call's deadline, or forever if it has none.
async fn wait_for_deadline(call: &Call) {
    match call.deadline() {
        Some(deadline) => tokio::time::sleep_until(deadline.into()).await,
        None => std::future::pending().await,
    }
}
