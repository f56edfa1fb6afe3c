//! Runs an HTTP script under `deno serve`.

use super::connection::Connection;
use super::{CallOptions, CallTransport, LaunchSpec, ScriptCapabilities, ScriptProcess};
use crate::error::ScriptErrorKind;
use crate::http::{Endpoint, HealthStatus};
use crate::limits::Limits;
use crate::log::LogLevel;
use crate::script_log::ScriptLog;
use denobridge_process::children::Watcher;
use serde_json::Value;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The interval between health checks, which matches other implementations of the HTTP contract.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long to wait for the exit status after a connection error, which usually means that the process exited.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);

impl ScriptProcess {
    /// Starts `deno serve` and waits until `/health` succeeds.
    pub(crate) async fn start_http(
        launch: LaunchSpec,
        limits: &Limits,
        log: ScriptLog,
        watcher: Arc<Watcher>,
    ) -> Result<Self, ScriptErrorKind> {
        let started = Instant::now();
        let shared = super::spawn(&launch, limits, log, watcher, false).await?;

        // Wait until the server is healthy. An exit before that is reported as a startup failure.
        let server = tokio::select! {
            biased;
            server = wait_for_server(&shared, limits.message_bytes) => server,
            exit = shared.wait_for_exit() => Err(match shared.close_reason() {
                ScriptErrorKind::Ended { output, .. } => ScriptErrorKind::EndedAtStart { exit, output },
                other => other,
            }),
            () = tokio::time::sleep(limits.start) => {
                Err(ScriptErrorKind::StartTimeout { limit: limits.start, output: shared.recent_output() })
            }
        };

        let finish_startup = async {
            let (endpoint, capabilities) = server?;
            let start_time = started.elapsed();
            let message = format!("listening on {} after {start_time:?}", endpoint.url());
            shared.log.log_lifecycle(LogLevel::Debug, &message);

            let transport = CallTransport::Http { endpoint, longest: limits.message_bytes };
            let process = Self::new(&launch, Arc::clone(&shared), transport, capabilities, start_time);
            process.configure(None, capabilities, &launch.configuration, limits.start).await?;
            shared.log.reset_idle_log();
            Ok(process)
        };

        // Kill and reap the process if either the health check or `configure` failed.
        let result = finish_startup.await;
        if result.is_err() {
            shared.kill();
            shared.wait_for_exit().await;
        }
        result
    }

    /// Sends a call over HTTP and waits for the response or for the process to exit.
    pub(super) async fn call_http(
        &self,
        endpoint: &Endpoint,
        longest: usize,
        method: &str,
        params: &Value,
        options: &CallOptions,
    ) -> Result<Value, ScriptErrorKind> {
        let outcome = tokio::select! {
            biased;
            outcome = endpoint.call(method, params, options, longest) => outcome,
            _ = self.shared.wait_for_exit() => Err(self.shared.close_reason()),
        };

        // A connection error usually means that the process exited, so prefer to report the exit.
        if matches!(outcome, Err(ScriptErrorKind::Unreachable { .. }))
            && tokio::time::timeout(EXIT_TIMEOUT, self.shared.wait_for_exit()).await.is_ok()
        {
            return Err(self.shared.close_reason());
        }

        outcome
    }
}

/// Waits for Deno to print its port, then for the script to become healthy.
async fn wait_for_server(
    shared: &Connection,
    longest: usize,
) -> Result<(Endpoint, ScriptCapabilities), ScriptErrorKind> {
    let port = shared.stderr.find_since(0, parse_listening_port).await;
    let endpoint = Endpoint::local(port)?;

    loop {
        match endpoint.check_health(longest).await {
            Ok(HealthStatus::Ready(response)) => return Ok((endpoint, ScriptCapabilities::from_response(&response))),
            // Retrying cannot fix a missing route.
            Ok(HealthStatus::Status(status @ (404 | 405))) => {
                return Err(ScriptErrorKind::NotServing { status });
            }
            Ok(HealthStatus::Status(_)) | Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

/// Parses the port from Deno's `Listening on http://127.0.0.1:PORT/` message.
fn parse_listening_port(line: &str) -> Option<u16> {
    let (_, after) = line.split_once("Listening on http://127.0.0.1:")?;
    after.split('/').next()?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::parse_listening_port;

    #[test]
    fn parses_listening_port() {
        assert_eq!(parse_listening_port("deno serve: Listening on http://127.0.0.1:43991/"), Some(43991));
        assert_eq!(parse_listening_port("Listening on http://127.0.0.1:80/ with 4 threads"), Some(80));
        assert_eq!(parse_listening_port("Listening on http://0.0.0.0:80/"), None);
        assert_eq!(parse_listening_port("Listening on http://127.0.0.1:port/"), None);
    }
}
