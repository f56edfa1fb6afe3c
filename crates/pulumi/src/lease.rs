//! Tracks open ephemeral resources. Each has a task that renews it on schedule and closes it at shutdown.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use denobridge_core::provider::{
    CloseEphemeralResourceRequest, RenewEphemeralResourceRequest, RenewEphemeralResourceResponse,
};
use denobridge_core::{Call, Diagnostics, Severity};
use denobridge_sdk_gen::ObjectNames;
use parking_lot::Mutex;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::engine::EngineLog;
use crate::errors::{format_diagnostic, format_errors};
use crate::name_translator::NameTranslator;
use crate::package::LoadedPackage;
use crate::proto::pulumirpc::LogSeverity;

/// The minimum interval between renewals, even if the provider requests an immediate one.
const MIN_RENEW_INTERVAL: Duration = Duration::from_secs(1);

/// How often to recheck the wall clock, which can jump when it is adjusted or the machine sleeps.
const MAX_SLEEP: Duration = Duration::from_secs(30);

/// An open ephemeral resource.
pub(crate) struct Lease {
    pub(crate) package: Arc<LoadedPackage>,
    pub(crate) type_name: Arc<str>,
    /// The function that opened the resource.
    pub(crate) name: String,
    pub(crate) fields: ObjectNames,
    pub(crate) private: Bytes,
    pub(crate) renew_at: Option<SystemTime>,
    pub(crate) log: EngineLog,
}

/// All open ephemeral resources.
#[derive(Default)]
pub(crate) struct LeaseManager(Mutex<Vec<LeaseTask>>);

struct LeaseTask {
    name: String,
    end: CancellationToken,
    task: JoinHandle<()>,
}

impl LeaseManager {
    /// Holds an open ephemeral resource until [`LeaseManager::close_all`].
    pub(crate) fn insert(&self, lease: Lease) {
        let end = CancellationToken::new();
        let name = lease.name.clone();
        let task = tokio::spawn(lease.run(end.clone()));
        self.0.lock().push(LeaseTask { name, end, task });
    }

    /// Closes all resources concurrently. Returns the names of those that timed out.
    pub(crate) async fn close_all(&self, limit: Duration) -> Vec<String> {
        let leases = std::mem::take(&mut *self.0.lock());
        for lease in &leases {
            lease.end.cancel();
        }

        let deadline = tokio::time::Instant::now() + limit;
        let mut timed_out = Vec::new();
        for LeaseTask { name, task, .. } in leases {
            if tokio::time::timeout_at(deadline, task).await.is_err() {
                timed_out.push(name);
            }
        }

        timed_out
    }
}

impl Lease {
    async fn run(mut self, end: CancellationToken) {
        loop {
            let due = async {
                match self.renew_at {
                    Some(at) => sleep_until_system_time(at).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                () = end.cancelled() => break,
                () = due => self.renew(&end).await,
            }
        }

        self.close().await;
    }

    /// Renews the resource. As in Terraform, a failure stops renewals, but the resource is still closed.
    async fn renew(&mut self, end: &CancellationToken) {
        let request =
            RenewEphemeralResourceRequest { type_name: Arc::clone(&self.type_name), private: self.private.clone() };
        let call = self.new_call().with_cancellation(end.child_token());
        self.renew_at = None;

        let result = self.package.served.provider.renew_ephemeral_resource(&call, request).await;
        let RenewEphemeralResourceResponse { diagnostics, renew_at, private } = match result {
            Ok(response) => response,
            Err(error) => return self.warn("failed to renew the ephemeral resource", &error.to_string()),
        };
        let failed = self.log_diagnostics("failed to renew the ephemeral resource", &diagnostics);

        // A failed response may omit the private data, which Close needs.
        if !failed || !private.is_empty() {
            self.private = private;
        }

        if !failed {
            // Wait a minimum interval, so that a renewal time in the past cannot cause a busy loop.
            let soonest = SystemTime::now() + MIN_RENEW_INTERVAL;
            self.renew_at = renew_at.map(|time| time.max(soonest));
        }
    }

    async fn close(self) {
        let request =
            CloseEphemeralResourceRequest { type_name: Arc::clone(&self.type_name), private: self.private.clone() };

        match self.package.served.provider.close_ephemeral_resource(&self.new_call(), request).await {
            Err(error) => self.warn("failed to close the ephemeral resource", &error.to_string()),
            Ok(response) => {
                self.log_diagnostics("failed to close the ephemeral resource", &response.diagnostics);
            }
        }
    }

    fn new_call(&self) -> Call {
        Call::new().with_log(self.log.about(""))
    }

    /// Logs the diagnostics and returns whether any is an error.
    fn log_diagnostics(&self, summary: &str, diagnostics: &Diagnostics) -> bool {
        for error in format_errors(diagnostics, &self.fields) {
            self.warn(summary, &error);
        }
        for warning in diagnostics.iter().filter(|diagnostic| diagnostic.severity == Severity::Warning) {
            self.log_line(&format_diagnostic(warning, &self.fields));
        }
        diagnostics.has_errors()
    }

    /// Logs a failure as a warning, because an operation that depends on the ephemeral resource reports its own error.
    fn warn(&self, summary: &str, reason: &str) {
        self.log_line(&format!("{summary}: {reason}"));
    }

    fn log_line(&self, text: &str) {
        let package = &self.package.served;
        let names = [&self.fields, &package.package.names.provider];
        let translator = NameTranslator::from_tables(&names, package.conventions.translates_double_quoted_names());

        let message = format!("provider {}: {}: {}", package.name, self.name, translator.translate(text));
        self.log.line(LogSeverity::Warning, "", message);
    }
}

/// Sleeps until a wall-clock time.
async fn sleep_until_system_time(time: SystemTime) {
    while let Ok(remaining) = time.duration_since(SystemTime::now()) {
        if remaining.is_zero() {
            return;
        }
        tokio::time::sleep(remaining.min(MAX_SLEEP)).await;
    }
}
