//! Shows the location of a syntax error without revealing values.
//!
//! A response may contain secrets that are not marked yet, so excerpts show only structure, field names and very short
//! values. String boundaries are unreliable after the error, so the excerpt stops at the next quote. If the error
//! directly follows a string, that string may contain an unescaped quote, so the excerpt stops at once.

use super::decode_lossy;

/// The number of bytes shown on each side of the error.
const CONTEXT_BYTES: usize = 80;
/// Strings up to this length, including quotes, are shown. This covers `"2.0"` and request IDs.
const MAX_VISIBLE_STRING_LEN: usize = 5;
/// Numbers of up to this length are shown.
const MAX_VISIBLE_NUMBER_LEN: usize = 3;

/// Returns an excerpt of `line` around the error at offset `at`. Ellipses mark omissions.
pub(super) fn around_error(line: &[u8], at: usize) -> String {
    let (redacted, error_offset) = RedactedLine::render(line, at);
    slice_with_ellipses(&redacted, error_offset.saturating_sub(CONTEXT_BYTES), error_offset + CONTEXT_BYTES)
}

/// Returns the redacted start of a message that is valid JSON up to the offset `at`.
pub(super) fn message_prefix(head: &[u8], at: usize) -> String {
    let (redacted, _) = RedactedLine::render(head, at);
    slice_with_ellipses(&redacted, 0, 2 * CONTEXT_BYTES)
}

/// Returns the offset after the string that begins at `start`, or the end of the line if it is unterminated.
pub(super) fn end_of_string(line: &[u8], start: usize) -> usize {
    let mut escaped = false;
    for (index, &byte) in line.iter().enumerate().skip(start + 1) {
        if byte == b'"' && !escaped {
            return index + 1;
        }
        escaped = byte == b'\\' && !escaped;
    }

    line.len()
}

fn slice_with_ellipses(text: &str, start: usize, end: usize) -> String {
    let start = floor_char_boundary(text, start);
    let end = floor_char_boundary(text, end);

    let prefix = if start > 0 { "…" } else { "" };
    let suffix = if end < text.len() { "…" } else { "" };
    format!("{prefix}{}{suffix}", text[start..end].trim())
}

fn floor_char_boundary(text: &str, index: usize) -> usize {
    let mut index = index.min(text.len());
    while !text.is_char_boundary(index) {
        index -= 1;
    }
    index
}

#[derive(Default)]
struct RedactedLine {
    output: String,
    /// Whether the last token is a string.
    after_string: bool,
}

impl RedactedLine {
    /// Returns the redacted line and the offset in it that corresponds to `at`.
    fn render(line: &[u8], at: usize) -> (String, usize) {
        let at = at.min(line.len());
        let mut excerpt = Self::default();

        let mut index = 0;
        while index < at {
            let token_offset = excerpt.output.len();
            index = excerpt.push_token(line, index, at);
            if index > at {
                // The error is inside this token. If the token is a string, the input that follows may belong to its
                // value.
                if !excerpt.after_string {
                    excerpt.push_after_error(line, index);
                }
                return (excerpt.output, token_offset);
            }
        }

        let error_offset = excerpt.output.len();
        excerpt.push_after_error(line, at);
        (excerpt.output, error_offset)
    }

    /// Appends the token at `index`, which starts before the error, and returns the next offset.
    fn push_token(&mut self, line: &[u8], index: usize, error_offset: usize) -> usize {
        if line[index] != b'"' {
            let end = end_of_word(line, index);
            self.push_word(&line[index..end]);
            return end;
        }

        // A string only counts as closed if its closing quote precedes the error.
        let end = end_of_string(line, index);
        let is_closed = end <= error_offset && end > index + 1 && line[end - 1] == b'"';
        let is_field_name = is_closed && line[end..error_offset].trim_ascii_start().starts_with(b":");

        // Show only field names and very short strings, since any other string may be a secret.
        if !is_closed {
            self.output.push_str("\"…");
        } else if is_field_name || end - index <= MAX_VISIBLE_STRING_LEN {
            self.output.push_str(&decode_lossy(&line[index..end]));
        } else {
            self.output.push_str("\"…\"");
        }

        self.after_string = true;
        end
    }

    /// Appends the input that follows the error, stopping before anything that could belong to a string.
    fn push_after_error(&mut self, line: &[u8], at: usize) {
        // The preceding string may have ended early at an unescaped quote.
        if self.after_string && at < line.len() {
            self.output.push('…');
            return;
        }

        let mut index = at;
        while index < line.len() {
            let byte = line[index];

            // JavaScript's other quotes also open a string, except directly after a word, as in `don't`.
            let follows_word = index > at && line[index - 1].is_ascii_alphanumeric();
            let opens_string = byte == b'"' || (matches!(byte, b'\'' | b'`') && !follows_word);
            if opens_string {
                self.output.extend([char::from(byte), '…']);
                return;
            }

            let next = end_of_word(line, index);
            self.push_word(&line[index..next]);
            index = next;
        }
    }

    fn push_word(&mut self, word: &[u8]) {
        let is_number = word.first().is_some_and(|byte| byte.is_ascii_digit() || *byte == b'-');
        if is_number && word.len() > MAX_VISIBLE_NUMBER_LEN {
            self.output.push('…');
        } else {
            self.output.push_str(&String::from_utf8_lossy(word));
        }

        if !word.trim_ascii().is_empty() {
            self.after_string = false;
        }
    }
}

/// Returns the offset after the number, word or single character at `start`.
fn end_of_word(line: &[u8], start: usize) -> usize {
    let word_length = line[start..].iter().take_while(|byte| is_word_byte(**byte)).count();
    start + word_length.max(1)
}

fn is_word_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || !byte.is_ascii() || matches!(byte, b'-' | b'+' | b'.' | b'_')
}
