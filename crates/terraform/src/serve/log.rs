//! Writes logs in the hosts' format: one JSON object per line on stderr.
//!
//! Hosts display a line unparsed, and only at debug level, if it exceeds 64 KiB or has a different timestamp format.

use std::io::Write as _;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use denobridge_core::call::{LogLevel, LogSink, ProgressSink};
use serde_json::{Map, Value};

use crate::log_env;

/// The longest line that hosts parse, including the newline.
const MAX_LINE_BYTES: usize = 64 << 10;

/// The message size limit, which leaves space for fields and escapes.
const MAX_MESSAGE_BYTES: usize = 24 << 10;

/// Writes entries at or above the user's log level to stderr.
pub(super) struct HostLogSink {
    /// The lowest level to write, or `None` to disable logging.
    min_level: Option<LogLevel>,
}

impl HostLogSink {
    /// Takes the level from the environment: `TF_LOG_PROVIDER_<TYPE>` for this provider, else `TF_LOG_PROVIDER`, else
    /// `TF_LOG`, else `default`. The host filters again by its own settings.
    pub(super) fn from_environment(
        provider_type: &str,
        default: Option<LogLevel>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Self {
        let provider_var = log_env::provider_log_var(provider_type);
        let setting = [provider_var.as_str(), "TF_LOG_PROVIDER", "TF_LOG"]
            .into_iter()
            .find_map(|name| variable(name).filter(|value| !value.is_empty()));

        let min_level = match setting {
            Some(value) => LogLevel::asked_for_by(&value),
            None => default,
        };
        Self { min_level }
    }
}

impl LogSink for HostLogSink {
    fn enabled(&self, level: LogLevel) -> bool {
        self.min_level.is_some_and(|min_level| level >= min_level)
    }

    fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
        if self.enabled(level) {
            let line = format_line(level, module, message, fields, SystemTime::now());
            // A single write keeps concurrent lines from interleaving. A failure cannot be reported.
            let _ = std::io::stderr().lock().write_all(&line);
        }
    }
}

/// Writes progress messages to the log, for operations where the host does not display them.
pub(super) struct ProgressLogger(pub(super) Arc<dyn LogSink>);

impl ProgressSink for ProgressLogger {
    fn progress(&self, message: &str) {
        self.0.log(LogLevel::Info, "progress", message, &[]);
    }
}

fn format_line(level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)], now: SystemTime) -> Vec<u8> {
    let level = match level {
        LogLevel::Trace => "trace",
        LogLevel::Debug => "debug",
        LogLevel::Info => "info",
        LogLevel::Warn => "warn",
        LogLevel::Error => "error",
    };

    let mut base_entry = Map::new();
    base_entry.insert("@level".to_owned(), Value::from(level));
    base_entry.insert("@message".to_owned(), Value::from(truncate_message(message)));
    base_entry.insert("@module".to_owned(), Value::from(module));
    base_entry.insert("@timestamp".to_owned(), Value::from(format_timestamp(now)));

    // Names that start with `@` are reserved for the log format.
    let mut entry = base_entry.clone();
    for (name, value) in fields {
        if !name.starts_with('@') {
            entry.insert((*name).to_owned(), Value::from(*value));
        }
    }

    // Drop the extra fields if they make the line too long for the host to parse.
    let mut line = Value::Object(entry).to_string();
    if line.len() >= MAX_LINE_BYTES {
        line = Value::Object(base_entry).to_string();
    }

    line.push('\n');
    line.into_bytes()
}

fn truncate_message(message: &str) -> String {
    if message.len() <= MAX_MESSAGE_BYTES {
        return message.to_owned();
    }

    let end = (0..=MAX_MESSAGE_BYTES).rev().find(|&end| message.is_char_boundary(end)).unwrap_or(0);
    format!("{} … ({} bytes total)", &message[..end], message.len())
}

/// Formats a time in UTC with microseconds, such as `2026-01-02T15:04:05.000000Z`.
fn format_timestamp(now: SystemTime) -> String {
    humantime::format_rfc3339_micros(now.max(UNIX_EPOCH)).to_string()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn log_with(variables: &[(&str, &str)]) -> HostLogSink {
        HostLogSink::from_environment("my-cloud", None, |name| {
            variables.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned())
        })
    }

    /// Configurable log level.
    #[test]
    fn most_specific_variable_wins() {
        assert_eq!(log_with(&[]).min_level, None);
        assert_eq!(log_with(&[("TF_LOG", "info")]).min_level, Some(LogLevel::Info));
        assert_eq!(log_with(&[("TF_LOG", "JSON")]).min_level, Some(LogLevel::Trace));
        assert_eq!(log_with(&[("TF_LOG", "INFO"), ("TF_LOG_PROVIDER", "WARN")]).min_level, Some(LogLevel::Warn));
        let all = [("TF_LOG", "INFO"), ("TF_LOG_PROVIDER", "WARN"), ("TF_LOG_PROVIDER_MY_CLOUD", "OFF")];
        assert_eq!(log_with(&all).min_level, None);
    }

    #[test]
    fn filters_below_minimum_level() {
        let log = log_with(&[("TF_LOG", "WARN")]);
        assert!(log.enabled(LogLevel::Error) && log.enabled(LogLevel::Warn) && !log.enabled(LogLevel::Info));
    }

    #[test]
    fn formats_hclog_lines() {
        let now = UNIX_EPOCH + Duration::from_micros(1_767_366_245_000_042);
        let line = format_line(LogLevel::Warn, "pool", "two\nlines", &[("script", "a.ts"), ("@level", "forged")], now);
        assert_eq!(
            String::from_utf8(line).unwrap(),
            "{\"@level\":\"warn\",\"@message\":\"two\\nlines\",\"@module\":\"pool\",\
             \"@timestamp\":\"2026-01-02T15:04:05.000042Z\",\"script\":\"a.ts\"}\n"
        );
    }

    #[test]
    fn truncates_oversized_lines() {
        let long = "\u{e9}\"".repeat(40_000);
        let line = format_line(LogLevel::Info, "pool", &long, &[("more", &long)], UNIX_EPOCH);
        assert!(line.len() <= MAX_LINE_BYTES, "{}", line.len());
        let parsed: Value = serde_json::from_slice(&line).unwrap();
        assert!(parsed["@message"].as_str().unwrap().ends_with("(120000 bytes total)"));
    }

    #[test]
    fn timestamps_handle_leap_years() {
        let date = |days: u64| format_timestamp(UNIX_EPOCH + Duration::from_secs(days * 86_400));
        assert_eq!(date(0), "1970-01-01T00:00:00.000000Z");
        assert_eq!(date(11_016), "2000-02-29T00:00:00.000000Z");
        assert_eq!(date(11_017), "2000-03-01T00:00:00.000000Z");
        assert_eq!(date(20_454), "2026-01-01T00:00:00.000000Z");
        assert_eq!(date(47_540), "2100-02-28T00:00:00.000000Z");
        assert_eq!(date(47_541), "2100-03-01T00:00:00.000000Z");
    }
}
