//! Sanitizes text from integrations for display, so it cannot control the terminal.

use crate::protocol::HookResult;
use crate::redaction::KnownSecrets;

/// The maximum number of characters per line.
const MAX_LINE_CHARS: usize = 2000;

/// The maximum number of lines per result.
const MAX_LINES: usize = 20;

/// Returns `message` followed by `messages`, each as one line of at most 2,000 characters without escape sequences. If
/// there are more than 20, the last line counts the omitted ones.
#[must_use]
pub fn lines(result: &HookResult) -> Vec<String> {
    redacted_lines(result, &KnownSecrets::default())
}

/// Like [`lines`], with secrets redacted.
pub(crate) fn redacted_lines(result: &HookResult, known: &KnownSecrets) -> Vec<String> {
    let mut lines = all_redacted_lines(result, known);
    if lines.len() > MAX_LINES {
        // Reserve the last line for the count.
        let omitted = lines.len() - (MAX_LINES - 1);
        lines.truncate(MAX_LINES - 1);
        lines.push(format!("… and {omitted} more lines"));
    }
    lines
}

/// Like [`redacted_lines`], but does not limit the number of lines.
pub(crate) fn all_redacted_lines(result: &HookResult, known: &KnownSecrets) -> Vec<String> {
    result
        .message
        .iter()
        .chain(result.messages.iter().flatten())
        .map(|text| redacted_line(text, MAX_LINE_CHARS, known))
        .filter(|line| !line.is_empty())
        .collect()
}

/// Redacts `text`, then formats it with [`to_single_line`].
pub(crate) fn redacted_line(text: &str, max_chars: usize, known: &KnownSecrets) -> String {
    let redacted = known.scrub(text);
    let line = to_single_line(&redacted, redacted.len());

    // Redact again if the text changed, because removing a terminal sequence can join the halves of a secret.
    let line = if line == redacted { redacted } else { known.scrub(&line) };
    to_single_line(&line, max_chars)
}

/// Converts `text` to one line of at most `max_chars` characters. Line breaks and tabs become spaces, and other control
/// characters and escape sequences are removed.
pub(super) fn to_single_line(text: &str, max_chars: usize) -> String {
    let max_bytes = max_chars * char::MAX.len_utf8();
    let mut line = String::with_capacity(text.len().min(max_bytes));
    let mut count = 0;

    for character in anstream::adapter::strip_str(text).flat_map(str::chars) {
        let character = match character {
            '\n' | '\r' | '\t' | '\u{2028}' | '\u{2029}' => ' ',
            other if is_control_or_bidi(other) => continue,
            other => other,
        };

        // Drop leading spaces and collapse consecutive ones.
        if character == ' ' && (line.is_empty() || line.ends_with(' ')) {
            continue;
        }

        if count == max_chars {
            line.push('…');
            break;
        }
        line.push(character);
        count += 1;
    }

    line.truncate(line.trim_end().len());
    line
}

/// Returns `true` for control characters, and for characters that change the direction of the surrounding text.
fn is_control_or_bidi(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}')
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::Status;

    fn hook_result(message: Option<&str>, messages: &[&str]) -> HookResult {
        let messages = (!messages.is_empty()).then(|| messages.iter().map(|text| (*text).to_owned()).collect());
        HookResult {
            status: Status::Warn,
            message: message.map(str::to_owned),
            messages,
            metadata: None,
            action: None,
            blind_spots: None,
            used_address: None,
            used_unknown: None,
        }
    }

    #[test]
    fn merges_message_fields_into_single_lines() {
        assert_eq!(lines(&hook_result(None, &[])), Vec::<String>::new());
        assert_eq!(
            lines(&hook_result(Some(" first\n  and\tmore "), &["second", "", " \r\n"])),
            ["first and more", "second"]
        );
    }

    #[test]
    fn strips_terminal_control_sequences() {
        let tricks = "a\u{1b}[31;1mred\u{1b}[0m\u{7}\u{0}b\u{202e}c\u{9b}2J\u{1b}7d";
        assert_eq!(to_single_line(tricks, MAX_LINE_CHARS), "aredbc2Jd");
        let links = "\u{1b}]8;;http://evil\u{1b}\\text\u{1b}]8;;\u{7} more";
        assert_eq!(to_single_line(links, MAX_LINE_CHARS), "text more");
        assert_eq!(to_single_line("\u{1b}[", MAX_LINE_CHARS), "");
        assert_eq!(to_single_line("\u{1b}", MAX_LINE_CHARS), "");
    }

    #[test]
    fn limits_line_length_and_count() {
        let long = "ä".repeat(MAX_LINE_CHARS + 1);
        assert_eq!(to_single_line(&long, MAX_LINE_CHARS), "ä".repeat(MAX_LINE_CHARS) + "…");
        assert_eq!(to_single_line(&long[..2 * MAX_LINE_CHARS], MAX_LINE_CHARS), long[..2 * MAX_LINE_CHARS]);
        let many = vec!["x"; 25];
        let lines = lines(&hook_result(None, &many));
        assert_eq!((lines.len(), lines[18].as_str(), lines[19].as_str()), (20, "x", "… and 6 more lines"));
        assert_eq!(super::lines(&hook_result(None, &many[..20])), vec!["x"; 20]);
    }
}
