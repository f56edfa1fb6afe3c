//! Calls the provider, and keeps waiting for its response after Ctrl-C or an expired `customTimeouts`.
//!
//! Abandoning a call does not undo it, and loses the ID of whatever it created. Like Terraform, denobridge waits for
//! the response. A second Ctrl-C terminates the engine and the plugin.

use std::sync::atomic::Ordering;

use denobridge_core::{Call, CallError, Provider};

use super::EngineRequest;
use crate::errors::{RequestError, format_seconds};

impl EngineRequest {
    /// Sends one request to the provider and returns its response.
    pub(crate) async fn call_provider<'a, T, F>(
        &'a self,
        request: impl FnOnce(&'a dyn Provider, &'a Call) -> F,
    ) -> Result<T, RequestError>
    where
        F: Future<Output = Result<T, CallError>> + Send + 'a,
    {
        // A cancelled operation must not start its next step, which may be the one that changes something.
        if self.cancellation.is_cancelled() {
            return Err(self.cancellation_failure("no further requests were sent to the provider"));
        }
        if let Some(error) = self.deployment.provider_progress().error.clone() {
            return Err(RequestError::Provider(error));
        }

        let response = request(&*self.package.served.provider, &self.call);
        let response = async { response.await.map_err(|error| self.call_failure(&error)) };
        tokio::pin!(response);

        tokio::select! {
            biased;
            response = &mut response => return response,
            () = self.cancellation.cancelled() => {}
            () = self.deadline.expired(tokio::time::sleep) => {}
        }

        // The request was cancelled or timed out. Keep waiting for a bridged provider so that its result is not lost,
        // unless the call is a read that timed out.
        if self.is_bridged() {
            if let Some(limit) = self.timeout_message() {
                if self.verb() == "read" {
                    return Err(self.cancellation_failure("stopped waiting for the read to finish"));
                }
                self.warn_once(&format!(
                    "{limit}; still waiting for the provider so that the result can be saved to state"
                ));
            }
            return response.await;
        }

        // Cancel a native provider's call, and give the provider a grace period to respond.
        self.cancellation.cancel();
        tokio::time::timeout(self.limits.grace, response).await.unwrap_or_else(|_| {
            let grace = format_seconds(self.limits.grace);
            Err(self.cancellation_failure(&format!(
                "the provider did not respond within {grace}, so the state of the resource is unknown"
            )))
        })
    }

    /// Returns `true` if unknown configuration values prevent provider calls.
    ///
    /// In a preview, a setting can come from a resource that does not exist yet. The Pulumi engine then skips the
    /// provider, but requests can still arrive from other engines or in a process that several providers share.
    pub(crate) fn is_unconfigured(&self) -> bool {
        self.package.settings_unknown.load(Ordering::Relaxed)
    }

    /// Fails if unknown configuration values prevent provider calls.
    pub(crate) fn require_configured(&self) -> Result<(), RequestError> {
        if self.is_unconfigured() {
            let reason = "the provider configuration contains unknown values";
            return Err(self.provider_error(&[reason.to_owned()]));
        }
        Ok(())
    }

    fn call_failure(&self, error: &CallError) -> RequestError {
        match error {
            CallError::Cancelled => self.cancellation_failure("the provider has stopped"),
            CallError::DeadlineExceeded { .. } if self.timeout_message().is_some() => {
                self.cancellation_failure("the provider has stopped")
            }
            other => RequestError::Provider(self.format_message(&other.to_string())),
        }
    }

    fn cancellation_failure(&self, outcome: &str) -> RequestError {
        match self.timeout_message() {
            Some(limit) => RequestError::TimedOut(self.format_message(&format!("{limit}; {outcome}"))),
            None => RequestError::Cancelled(self.format_message(&format!("cancelled; {outcome}"))),
        }
    }

    /// Describes the user's timeout if it has expired.
    pub(super) fn timeout_message(&self) -> Option<String> {
        let timeout = self.limits.timeout?;
        if !self.deadline.has_expired() {
            return None;
        }

        Some(format!("timed out after {} (`customTimeouts.{}`)", format_seconds(timeout), self.verb()))
    }
}
