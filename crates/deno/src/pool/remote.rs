//! Calls remote scripts. The server manages their processes.

use super::{Pool, ScriptSpec};
use crate::error::ScriptErrorKind;
use crate::http::{Endpoint, HealthStatus};
use crate::log::LogLevel;
use crate::process::CallOptions;
use crate::script_log::ScriptLog;
use denobridge_core::mask::Secrets;
use serde_json::Value;
use std::collections::HashSet;
use std::sync::Arc;

use parking_lot::Mutex;

/// The URLs that passed the health check.
pub(super) type HealthyUrls = Mutex<HashSet<String>>;

impl Pool {
    pub(super) async fn call_remote(
        &self,
        endpoint: &Endpoint,
        spec: &ScriptSpec,
        method: &str,
        params: &Value,
        options: &CallOptions,
    ) -> Result<Value, ScriptErrorKind> {
        let pool = &self.shared.options;
        let log = ScriptLog::new(&spec.script, Arc::clone(&pool.log), options.log.clone());

        // Redact the token too, because the server may echo it in an error.
        let mut secrets = options.secrets.clone();
        if let Some(token) = endpoint.token() {
            secrets.add_text(token);
        }
        log.add_secrets(&secrets);

        let limit = options.time_limit.or(pool.limits.call);
        let call = async {
            self.ensure_healthy(endpoint).await?;
            endpoint.call(method, params, options, pool.limits.message_bytes).await
        };

        // Poll the call first, so that a finished response wins over a simultaneous cancellation or timeout.
        let outcome = tokio::select! {
            biased;
            outcome = call => outcome,
            () = options.wait_for_cancellation(&log, method) => Err(ScriptErrorKind::Cancelled { grace: options.grace }),
            () = self.shared.closed.cancelled() => Err(ScriptErrorKind::ShutDown),
            limit = crate::process::wait_for_timeout(limit) => Err(ScriptErrorKind::CallTimeout {
                limit,
                of_call: options.time_limit.is_some(),
                cancelled: options.cancel.is_cancelled(),
                output: Box::default(),
                unfinished: None,
            }),
        };

        outcome.map_err(|kind| classify_error(kind, &log))
    }

    /// Checks health before the first call, so an incorrect URL produces a clear error.
    async fn ensure_healthy(&self, endpoint: &Endpoint) -> Result<(), ScriptErrorKind> {
        if self.healthy.lock().contains(endpoint.url()) {
            return Ok(());
        }

        let limits = &self.shared.options.limits;
        let Ok(health) = tokio::time::timeout(limits.start, endpoint.check_health(limits.message_bytes)).await else {
            return Err(ScriptErrorKind::StartTimeout { limit: limits.start, output: Box::default() });
        };

        match health? {
            HealthStatus::Ready(_) => {
                self.healthy.lock().insert(endpoint.url().to_owned());
                Ok(())
            }
            HealthStatus::Status(status @ (401 | 403)) => Err(ScriptErrorKind::NotAdmitted { status }),
            HealthStatus::Status(status) => Err(ScriptErrorKind::NotServing { status }),
        }
    }
}

fn classify_error(kind: ScriptErrorKind, log: &ScriptLog) -> ScriptErrorKind {
    match kind {
        ScriptErrorKind::Refused { error, .. } if matches!(error.code, 401 | 403) => {
            ScriptErrorKind::NotAdmitted { status: u16::try_from(error.code).unwrap_or_default() }
        }
        ScriptErrorKind::Refused { error, uncaught } => {
            ScriptErrorKind::Refused { error: Box::new(log.redact_error(*error, &Secrets::default())), uncaught }
        }
        ScriptErrorKind::Unreachable { address, reason, is_remote } => {
            log.write(LogLevel::Debug, &format!("{address} cannot be reached: {reason}"));
            ScriptErrorKind::Unreachable { address: log.redact(&address), reason: log.redact(&reason), is_remote }
        }
        other => other,
    }
}
