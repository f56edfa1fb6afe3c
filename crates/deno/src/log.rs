//! Log levels and sinks for script output and process events.

/// The severity of a log line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum LogLevel {
    /// Command lines, process events, and stderr output without a level.
    Debug,
    /// Progress that belongs to no call, and informational script output.
    Info,
    /// Recoverable protocol errors, and warnings from scripts.
    Warning,
    /// Errors that scripts log. A failed operation is reported through its result instead.
    Error,
}

/// Determines the level of each line of script output.
///
/// A line may start with a systemd priority: `<3>` error, `<4>` warning, `<5>` or `<6>` info, `<7>` debug. The script SDK
/// adds one to `console.*` output. Indented lines and closing brackets inherit the level of the previous line.
#[derive(Debug, Default)]
pub(crate) struct LevelParser {
    last: Option<LogLevel>,
}

impl LevelParser {
    /// Returns the line's level and its text without the priority prefix.
    pub(crate) fn parse_line<'line>(&mut self, line: &'line str) -> (LogLevel, &'line str) {
        let (level, text) = match parse_priority(line) {
            Some((level, text)) => (Some(level), text),
            None if line.starts_with([' ', '\t', '}', ']', ')']) => (self.last, line),
            None => (None, line),
        };

        self.last = level;
        (level.unwrap_or(LogLevel::Debug), text)
    }

    /// Returns `true` if the last line came from `console.log` or a lower level, which would normally write to stdout.
    pub(crate) fn is_informational(&self) -> bool {
        self.last.is_some_and(|level| level <= LogLevel::Info)
    }
}

fn parse_priority(line: &str) -> Option<(LogLevel, &str)> {
    let (digit, text) = line.strip_prefix('<')?.split_once('>')?;
    let level = match digit {
        "0" | "1" | "2" | "3" => LogLevel::Error,
        "4" => LogLevel::Warning,
        "5" | "6" => LogLevel::Info,
        "7" => LogLevel::Debug,
        _ => return None,
    };
    Some((level, text.strip_prefix(' ').unwrap_or(text)))
}

/// Receives script logs for a provider or a single call. Several tasks call it, so it must not block.
pub trait LogSink: Send + Sync + 'static {
    /// Logs one line, which has no line ending. `script` is the script path as the user wrote it.
    fn log(&self, level: LogLevel, script: &str, message: &str);

    /// Logs the start or end of a process, which is not output of the script.
    fn log_process_event(&self, level: LogLevel, script: &str, message: &str) {
        self.log(level, script, message);
    }

    /// Returns `true` if scripts should report their HTTP requests.
    fn logs_requests(&self) -> bool {
        false
    }

    /// Logs a line of the HTTP log, which is redacted already.
    fn log_request(&self, script: &str, line: &str) {
        self.log(LogLevel::Debug, script, line);
    }
}

/// Drops every line.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct NoopLogSink;

impl LogSink for NoopLogSink {
    fn log(&self, _: LogLevel, _: &str, _: &str) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn continuation_lines_inherit_level() {
        let mut levels = LevelParser::default();
        let lines = [
            ("<4>careful {", LogLevel::Warning, "careful {"),
            ("  a: 1", LogLevel::Warning, "  a: 1"),
            ("}", LogLevel::Warning, "}"),
            ("of Deno itself", LogLevel::Debug, "of Deno itself"),
            ("    at a.ts:1:1", LogLevel::Debug, "    at a.ts:1:1"),
            ("<3> { b: 2 }", LogLevel::Error, "{ b: 2 }"),
            ("<6>", LogLevel::Info, ""),
            ("<7>x", LogLevel::Debug, "x"),
            ("<p>no priority</p>", LogLevel::Debug, "<p>no priority</p>"),
            ("<42>", LogLevel::Debug, "<42>"),
        ];
        for (line, level, text) in lines {
            assert_eq!(levels.parse_line(line), (level, text), "{line}");
        }
    }
}
