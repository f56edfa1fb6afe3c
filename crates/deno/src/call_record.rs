//! The facts that a call leaves besides its result.

use std::time::Duration;

use denobridge_core::deadline::Deadline;
use parking_lot::Mutex;

use crate::object_id::ReportedId;
use crate::permission::DeniedCommands;

/// Collects facts about one call, whether or not the call succeeds.
#[derive(Default)]
pub struct CallRecord {
    /// Receives the ID from `reportId`. Only a `create` has one.
    pub reported_id: Option<ReportedId>,
    /// Shortens the wait for an interrupted call once it has reported its ID.
    pub grace_with_id: Option<Duration>,
    stderr: Mutex<Option<String>>,
    pub(crate) denied_commands: DeniedCommands,
    pub(crate) process_denials: DeniedCommands,
}

impl CallRecord {
    /// Completes once a call that was just cancelled has had an ID for `grace_with_id`. Returns that period.
    ///
    /// Never completes if that grace period does not apply, as after the operation's `deadline`.
    pub(crate) async fn wait_for_grace_with_id(&self, deadline: &Deadline) -> Duration {
        if let Some(reported_id) = &self.reported_id
            && let Some(grace) = self.grace_with_id
            && !deadline.has_expired()
        {
            // A create that reports its ID late is often about to return.
            reported_id.wait().await;
            tokio::time::sleep(grace).await;
            return grace;
        }
        std::future::pending().await
    }

    /// Returns an excerpt of the call's stderr output, if the script responded with an error or with diagnostics.
    pub fn stderr_excerpt(&self) -> Option<String> {
        self.stderr.lock().clone()
    }

    /// Returns Deno's error messages for the commands that it refused to start, for this call or before it.
    pub fn denied_commands(&self) -> Vec<String> {
        self.denied_commands.messages()
    }

    /// Like [`Self::denied_commands`], but includes the refusals of parallel calls.
    pub fn process_denials(&self) -> Vec<String> {
        self.process_denials.messages()
    }

    pub(crate) fn set_stderr_excerpt(&self, excerpt: Option<String>) {
        *self.stderr.lock() = excerpt;
    }
}
