//! Rate-limited logging of integration output, and recent stderr lines for errors.

use std::sync::Arc;
use std::time::Instant;

use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::url::redact_urls;
use denobridge_process::rpc::OutputTail;
use parking_lot::Mutex;

use super::limits::Limits;
use super::sanitize::{redacted_line, to_single_line};
use crate::protocol::LogMessage;
use crate::redaction::KnownSecrets;

/// How many bytes of a stderr line are read and redacted. The rest of the line is discarded.
pub(super) const MAX_STDERR_LINE_BYTES: usize = 1 << 20;

/// The maximum length of a log line, in characters.
const MAX_LOG_CHARS: usize = 16 << 10;

/// How many lines of standard error are kept for errors.
const RECENT_LINES: u64 = 10;

/// The maximum length of each stored line, in characters.
const MAX_RECENT_LINE_CHARS: usize = 300;

/// The log of one integration and the recent stderr output of its current process.
pub(super) struct ChildLog {
    sink: Arc<dyn LogSink>,
    module: String,
    /// The shared secrets, and the short and guessed secrets that the integration may have received.
    known: KnownSecrets,
    rate_limit: Mutex<TokenBucket>,
    stderr: OutputTail,
}

impl ChildLog {
    pub(super) fn new(sink: Arc<dyn LogSink>, integration: &str, limits: &Limits, known: KnownSecrets) -> Self {
        Self {
            sink,
            module: format!("integration.{integration}"),
            known: known.scoped(),
            rate_limit: Mutex::new(TokenBucket::new(limits)),
            stderr: OutputTail::default(),
        }
    }

    /// Returns the secrets to redact from the child's output.
    pub(super) fn known_secrets(&self) -> &KnownSecrets {
        &self.known
    }

    /// Discards the stderr output of the previous process.
    pub(super) fn reset(&self) {
        self.stderr.clear();
    }

    /// Logs a line of stderr, or a stray line of stdout.
    pub(super) fn log_output(&self, line: &[u8]) {
        let text = String::from_utf8_lossy(line);

        // Deno prints the URL of a remote script, which may contain credentials.
        let without_credentials = redact_urls(&self.known.scrub(&text));
        let line = redacted_line(&without_credentials, MAX_LOG_CHARS, &self.known);
        if line.is_empty() {
            return;
        }

        self.stderr.push(to_single_line(&line, MAX_RECENT_LINE_CHARS));
        self.write(LogLevel::Debug, &line);
    }

    /// Handles a `log` notification.
    pub(super) fn log_notification(&self, message: &LogMessage) {
        let level = match message.level.to_ascii_lowercase().as_str() {
            "trace" => LogLevel::Trace,
            "debug" => LogLevel::Debug,
            "warn" | "warning" => LogLevel::Warn,
            "error" => LogLevel::Error,
            _ => LogLevel::Info,
        };

        self.write(level, &redacted_line(&message.message, MAX_LOG_CHARS, &self.known));
    }

    /// Logs a lifecycle event, bypassing the rate limit.
    pub(super) fn log_lifecycle(&self, level: LogLevel, line: &str) {
        if self.sink.enabled(level) {
            self.sink.log(level, &self.module, line, &[]);
        }
    }

    /// Logs a line, subject to the rate limit.
    pub(super) fn write(&self, level: LogLevel, line: &str) {
        if !self.sink.enabled(level) {
            return;
        }

        let Some(omitted) = self.rate_limit.lock().take(Instant::now()) else { return };
        if omitted > 0 {
            let warning = format!("log rate limit exceeded; dropped {omitted} lines");
            self.sink.log(LogLevel::Warn, &self.module, &warning, &[]);
        }

        self.sink.log(level, &self.module, line, &[]);
    }

    pub(super) fn recent_stderr(&self) -> Vec<String> {
        self.stderr.last(RECENT_LINES)
    }
}

/// A token bucket for log lines.
struct TokenBucket {
    burst: f64,
    rate: f64,
    tokens: f64,
    refilled_at: Instant,
    dropped: u64,
}

impl TokenBucket {
    fn new(limits: &Limits) -> Self {
        let burst = f64::from(limits.log_burst);
        Self { burst, rate: f64::from(limits.log_rate), tokens: burst, refilled_at: Instant::now(), dropped: 0 }
    }

    /// Takes a token and returns the number of lines dropped since the previous token, or `None` if none is left.
    fn take(&mut self, now: Instant) -> Option<u64> {
        let elapsed = now.saturating_duration_since(self.refilled_at);
        let new_tokens = elapsed.as_secs_f64() * self.rate;
        self.tokens = (self.tokens + new_tokens).min(self.burst);
        self.refilled_at = now;

        if self.tokens < 1.0 {
            self.dropped += 1;
            return None;
        }

        self.tokens -= 1.0;
        Some(std::mem::take(&mut self.dropped))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn rate_limit_counts_dropped_lines() {
        let limits = Limits { log_burst: 3, log_rate: 2, ..Limits::default() };
        let mut allowance = TokenBucket::new(&limits);
        let start = allowance.refilled_at;
        let taken = |allowance: &mut TokenBucket, after| {
            (0..5).map(|_| allowance.take(start + Duration::from_secs(after))).collect::<Vec<_>>()
        };
        assert_eq!(taken(&mut allowance, 0), [Some(0), Some(0), Some(0), None, None]);
        assert_eq!(taken(&mut allowance, 1), [Some(2), Some(0), None, None, None]);
        assert_eq!(taken(&mut allowance, 100), [Some(3), Some(0), Some(0), None, None]);
    }
}
