//! Forwards a provider's log and stores its recent output for crash errors.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::call::{LogLevel, LogSink};
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::Value;
use tokio::io::{AsyncBufRead, AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::process::{ChildStderr, ChildStdout};
use tokio_util::task::TaskTracker;
use tonic::transport::Channel;

use crate::proto::plugin::grpc_stdio_client::GrpcStdioClient;

/// The number of recent lines to store, which is about one goroutine's panic trace.
const MAX_RECENT_LINES: usize = 60;

/// The length after which the rest of a line is discarded, because it could start inside a secret and evade redaction.
const MAX_LINE_LEN: usize = 1 << 20;

/// The maximum length of a line in an error. Longer lines are omitted, because truncating a line before it is redacted
/// could expose the start of a secret.
const MAX_RECENT_LINE_LEN: usize = 16 << 10;

/// How long an error waits for the output of a provider that has exited. The wait ends as soon as the pipes close, but
/// a detached descendant can hold them open indefinitely.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// Reads a provider's output, forwards it to the log and retains the most recent lines.
pub(crate) struct OutputCollector {
    name: String,
    log: Arc<dyn LogSink>,
    recent: Mutex<RecentOutput>,
    /// The tasks that read the pipes and the stdio stream.
    readers: TaskTracker,
}

#[derive(Default)]
struct RecentOutput {
    lines: VecDeque<String>,
    /// Whether the provider has panicked. From then on, only the panic trace is stored.
    panicked: bool,
}

impl OutputCollector {
    pub(super) fn new(name: String, log: Arc<dyn LogSink>) -> Self {
        Self { name, log, recent: Mutex::default(), readers: TaskTracker::new() }
    }

    /// Reads standard error to its end.
    pub(super) fn forward_stderr(self: &Arc<Self>, stderr: Option<ChildStderr>) {
        if let Some(stderr) = stderr {
            self.spawn_reader(BufReader::new(stderr));
        }
    }

    /// Returns the first line of stdout, if any. The rest is drained so that the provider never blocks on a full pipe.
    pub(super) async fn read_first_line(self: &Arc<Self>, stdout: ChildStdout) -> Option<String> {
        let mut stdout = BufReader::new(stdout);
        let line = next_line(&mut stdout).await?;
        self.spawn_reader(stdout);
        Some(line)
    }

    fn spawn_reader(self: &Arc<Self>, mut pipe: impl AsyncBufRead + Send + Unpin + 'static) {
        let output = Arc::clone(self);
        self.readers.spawn(async move {
            while let Some(line) = next_line(&mut pipe).await {
                output.handle_line(&line);
            }
        });
    }

    /// Reads go-plugin's stdio stream, which carries everything that a Go provider prints after the handshake.
    pub(super) fn forward_stdio(self: &Arc<Self>, channel: Channel) {
        let output = Arc::clone(self);
        self.readers.spawn(async move {
            // The stdio service is optional.
            let Ok(response) = GrpcStdioClient::new(channel).stream_stdio(()).await else { return };
            let mut stream = response.into_inner();

            // Decode whole lines, because a chunk can end inside a character.
            let mut line = Vec::new();
            while let Ok(Some(chunk)) = stream.message().await {
                for part in chunk.data.split_inclusive(|byte| *byte == b'\n') {
                    if line.len() < MAX_LINE_LEN {
                        line.extend_from_slice(part);
                    }

                    if part.ends_with(b"\n") {
                        output.handle_line(String::from_utf8_lossy(&line).trim_end());
                        line.clear();
                    }
                }
            }

            if !line.is_empty() {
                output.handle_line(&String::from_utf8_lossy(&line));
            }
        });
    }

    /// Waits until all output has been read. Call this after the provider has exited.
    pub(super) async fn drain(&self) {
        self.readers.close();
        let _ = tokio::time::timeout(DRAIN_TIMEOUT, self.readers.wait()).await;
    }

    /// Formats the recent output as an error suffix, which is empty if there was none.
    pub(crate) fn recent_output(&self) -> String {
        let recent = self.recent.lock();
        if recent.lines.is_empty() {
            return String::new();
        }

        let lines: Vec<&str> = recent.lines.iter().map(String::as_str).collect();
        format!("\nRecent output:\n  {}", lines.join("\n  "))
    }

    fn handle_line(&self, line: &str) {
        // Some providers ignore the configured log level. Discard their disabled entries before parsing them in full.
        let level = parse_level(line);
        if level.is_some_and(|level| level < LogLevel::Error && !self.log.enabled(level)) {
            return;
        }

        // Output that is not a structured log entry, such as a panic trace, is stored and logged verbatim.
        let Some((level, entry)) = level.zip(parse_entry(line)) else {
            self.store_line(line);
            self.log.log(LogLevel::Debug, &self.name, line, &[]);
            return;
        };

        // Store error entries so that they can be shown if the provider crashes.
        if level == LogLevel::Error {
            self.store_line(&entry.message);
        }

        let fields: Vec<_> = entry.fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        self.log.log(level, &self.name, &entry.message, &fields);
    }

    fn store_line(&self, line: &str) {
        let mut recent = self.recent.lock();
        let starts_panic = line.starts_with("panic: ") || line.starts_with("fatal error: ");
        if starts_panic && !recent.panicked {
            recent.panicked = true;
            recent.lines.clear();
        }

        if recent.lines.len() == MAX_RECENT_LINES {
            // The first lines of a panic name its cause, so keep them. For other output, keep the latest lines.
            if recent.panicked {
                return;
            }
            recent.lines.pop_front();
        }

        if line.len() <= MAX_RECENT_LINE_LEN {
            recent.lines.push_back(line.to_owned());
        } else {
            recent.lines.push_back(format!("(omitted a line of {} bytes)", line.len()));
        }
    }
}

async fn next_line(pipe: &mut (impl AsyncBufRead + Unpin)) -> Option<String> {
    let mut line = Vec::new();
    // Treat a read error as the end of the output.
    let length = pipe.take(MAX_LINE_LEN as u64).read_until(b'\n', &mut line).await.ok()?;
    if length == 0 {
        return None;
    }

    if !line.ends_with(b"\n") {
        skip_line(pipe).await;
    }

    Some(String::from_utf8_lossy(&line).trim_end().to_owned())
}

/// Discards the rest of the current line.
async fn skip_line(pipe: &mut (impl AsyncBufRead + Unpin)) {
    let mut rest = Vec::new();
    while let Ok(1..) = pipe.take(MAX_LINE_LEN as u64).read_until(b'\n', &mut rest).await
        && !rest.ends_with(b"\n")
    {
        rest.clear();
    }
}

/// An hclog entry, without its level.
struct LogEntry {
    message: String,
    fields: Vec<(String, String)>,
}

/// Parses only the level of an entry.
fn parse_level(line: &str) -> Option<LogLevel> {
    /// The level field of an entry.
    #[derive(Deserialize)]
    struct LevelField<'line> {
        #[serde(rename = "@level")]
        level: &'line str,
    }

    if !line.starts_with('{') {
        return None;
    }

    let LevelField { level } = serde_json::from_str(line).ok()?;
    match level {
        "trace" => Some(LogLevel::Trace),
        "debug" => Some(LogLevel::Debug),
        "info" => Some(LogLevel::Info),
        "warn" => Some(LogLevel::Warn),
        "error" => Some(LogLevel::Error),
        _ => None,
    }
}

fn parse_entry(line: &str) -> Option<LogEntry> {
    if !line.starts_with('{') {
        return None;
    }

    let Ok(Value::Object(mut entry)) = serde_json::from_str(line) else { return None };
    let message = entry.get("@message")?.as_str()?.to_owned();

    entry.retain(|name, _| !matches!(name.as_str(), "@level" | "@message" | "@timestamp"));
    let fields = entry.into_iter().map(|(name, value)| match value {
        Value::String(text) => (name, text),
        other => (name, other.to_string()),
    });
    Some(LogEntry { message, fields: fields.collect() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Default)]
    struct CapturedLog(Mutex<Vec<String>>);

    impl LogSink for CapturedLog {
        fn enabled(&self, _: LogLevel) -> bool {
            true
        }

        fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
            self.0.lock().push(format!("{level:?} {module} {message} {fields:?}"));
        }
    }

    fn test_collector() -> (Arc<CapturedLog>, OutputCollector) {
        let seen = Arc::new(CapturedLog::default());
        (Arc::clone(&seen), OutputCollector::new("x".to_owned(), seen))
    }

    #[tokio::test]
    async fn drain_waits_for_slow_output() {
        let output = Arc::new(test_collector().1);
        let (mut provider, pipe) = tokio::io::duplex(64);
        output.spawn_reader(BufReader::new(pipe));
        tokio::spawn(async move {
            tokio::time::sleep(Duration::from_millis(400)).await;
            tokio::io::AsyncWriteExt::write_all(&mut provider, b"panic: late").await.unwrap();
        });
        output.drain().await;
        assert_eq!(output.recent_output(), "\nRecent output:\n  panic: late");
    }

    #[tokio::test]
    async fn discards_rest_of_overlong_line() {
        let output = format!("{}canary\nnext", "x".repeat(2 * MAX_LINE_LEN));
        let mut pipe = output.as_bytes();

        assert_eq!(next_line(&mut pipe).await.map(|line| line.len()), Some(MAX_LINE_LEN));
        assert_eq!(next_line(&mut pipe).await.as_deref(), Some("next"));
        assert_eq!(next_line(&mut pipe).await, None);
    }

    #[test]
    fn forwards_log_level_and_fields() {
        let (seen, output) = test_collector();
        output.handle_line(r#"{"@level":"warn","@message":"slow","@module":"sdk","@timestamp":"2026","n":1}"#);
        assert_eq!(*seen.0.lock(), [r#"Warn x slow [("@module", "sdk"), ("n", "1")]"#]);
        assert_eq!(output.recent_output(), "");
    }

    #[test]
    fn skips_disabled_levels_and_stores_errors() {
        /// A sink that panics on entries below the warning level.
        struct WarnLevelSink;

        impl LogSink for WarnLevelSink {
            fn enabled(&self, level: LogLevel) -> bool {
                level >= LogLevel::Warn
            }

            fn log(&self, level: LogLevel, _: &str, message: &str, _: &[(&str, &str)]) {
                assert!(self.enabled(level), "{message}");
            }
        }

        let output = OutputCollector::new("x".to_owned(), Arc::new(WarnLevelSink));
        for level in ["trace", "debug", "info", "warn", "error"] {
            output
                .handle_line(&format!(r#"{{"@caller":"a.go:1","@level":"{level}","@message":"of {level}","n":{{}}}}"#));
        }
        assert_eq!(output.recent_output(), "\nRecent output:\n  of error");
    }

    #[test]
    fn keeps_recent_lines_or_panic_trace() {
        let (_, output) = test_collector();
        for number in 0..100 {
            output.handle_line(&format!("line {number}"));
        }
        assert!(output.recent_output().starts_with("\nRecent output:\n  line 40\n"), "{}", output.recent_output());
        output.handle_line("panic: nil map");
        for number in 0..100 {
            output.handle_line(&format!("frame {number}"));
        }
        let words = output.recent_output();
        assert!(words.starts_with("\nRecent output:\n  panic: nil map\n  frame 0\n"), "{words}");
        assert!(words.ends_with("frame 58"), "{words}");
    }
}
