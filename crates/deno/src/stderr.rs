//! Converts Deno's stderr to plain log lines.

pub use denobridge_process::rpc::OutputTail;
use denobridge_process::rpc::{Framing, Segment};

/// The maximum size of a logged line. Longer lines are logged in chunks.
const CHUNK_SIZE: usize = 16 << 10;
/// The maximum size of a buffered line, in bytes. The rest of a longer line is discarded, because it could start
/// inside a secret and evade redaction.
pub(super) const MAX_LINE_LENGTH: usize = 1 << 20;

/// Splits output into non-empty lines without ANSI escape sequences.
pub struct LineDecoder {
    framing: Framing,
    /// Whether the next segment continues an overlong line.
    is_remainder: bool,
}

/// A decoded line.
pub(crate) struct LogLine {
    pub(crate) text: String,
    /// Whether the line exceeded [`MAX_LINE_LENGTH`], so that `text` can end inside a secret.
    pub(crate) is_truncated: bool,
}

impl Default for LineDecoder {
    fn default() -> Self {
        Self { framing: Framing::new(MAX_LINE_LENGTH), is_remainder: false }
    }
}

impl LineDecoder {
    /// Returns the lines that `bytes` completes. An empty slice means EOF.
    pub fn push(&mut self, bytes: &[u8]) -> Vec<String> {
        self.decode(bytes).into_iter().map(|line| line.text).collect()
    }

    /// Like [`push`](Self::push), but also reports which lines are truncated.
    pub(crate) fn decode(&mut self, bytes: &[u8]) -> Vec<LogLine> {
        let mut lines = Vec::new();
        self.framing.feed(bytes, |segment| {
            let is_truncated = matches!(segment, Segment::Cut(_));
            if std::mem::replace(&mut self.is_remainder, is_truncated) {
                return;
            }

            let text = strip_ansi(&String::from_utf8_lossy(segment.bytes()));
            if !text.is_empty() {
                lines.push(LogLine { text, is_truncated });
            }
        });
        lines
    }

    /// Returns the unterminated last line at EOF.
    pub fn finish(&mut self) -> Option<String> {
        self.push(&[]).pop()
    }
}

/// Splits a redacted line at character boundaries into chunks of at most `CHUNK_SIZE` bytes.
pub(crate) fn split_chunks(mut line: &str) -> Vec<&str> {
    let mut pieces = Vec::new();
    while line.len() > CHUNK_SIZE
        && let Some((piece, rest)) = (1..=CHUNK_SIZE).rev().find_map(|end| line.split_at_checked(end))
    {
        pieces.push(piece);
        line = rest;
    }

    pieces.push(line);
    pieces
}

/// Removes ANSI escape sequences. Deno colours its errors even when stderr is a pipe.
fn strip_ansi(line: &str) -> String {
    anstream::adapter::strip_str(line).to_string().trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_lines_of_any_length() {
        let mut lines = LineDecoder::default();
        assert_eq!(lines.push(b"a\r\n\nb"), ["a"]);
        assert_eq!(lines.push(b"c\nd"), ["bc"]);
        assert_eq!(lines.finish(), Some("d".into()));
        let long = lines.push(&vec![b'x'; MAX_LINE_LENGTH + 2]);
        assert_eq!(
            split_chunks(&long[0]).into_iter().map(str::len).collect::<Vec<_>>(),
            [CHUNK_SIZE; MAX_LINE_LENGTH / CHUNK_SIZE]
        );
        assert_eq!(lines.push(b"\ne\n"), ["e"]);
    }

    #[test]
    fn strips_ansi_colours() {
        assert_eq!(strip_ansi("\u{1b}[0m\u{1b}[1m\u{1b}[38;5;245merror\u{1b}[0m: x"), "error: x");
        assert_eq!(strip_ansi("cut \u{1b}[38"), "cut");
    }
}
