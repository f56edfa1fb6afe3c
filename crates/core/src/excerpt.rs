//! Quotes a script's output in a diagnostic, and removes such quotes.
//!
//! Output can hold secrets that nothing has marked. The person who runs the command sees an excerpt, but integrations
//! and reports do not. An excerpt is part of a diagnostic's text, because the protocols have no field for it: a heading,
//! followed by indented lines.

/// The heading of the stderr output of one call or one failed process.
pub const STDERR: &str = "Recent stderr output:";
/// The heading of the stderr output of a process that served several calls at once.
pub const SHARED_STDERR: &str = "Recent stderr output, including that of concurrent calls:";
/// The heading of stdout lines that are not protocol messages.
pub const STDOUT: &str = "Unexpected stdout output:";
/// The heading of the stdout of a failed command.
pub const COMMAND_STDOUT: &str = "Recent stdout of the command:";
/// The heading of the stderr of a failed command.
pub const COMMAND_STDERR: &str = "Recent stderr of the command:";

/// The maximum length of an error message from a script, in characters.
pub const MAX_MESSAGE_LENGTH: usize = 8000;

const INDENT: &str = "  ";

/// Formats `lines` as an excerpt. Returns `None` if there are no lines.
#[must_use]
pub fn quote(heading: &str, lines: &[String]) -> Option<String> {
    if lines.is_empty() {
        return None;
    }

    let mut text = heading.to_owned();
    for line in lines {
        text.push_str(&format!("\n{INDENT}{line}"));
    }
    Some(text)
}

/// Cuts `text` after `limit` characters, and marks the cut. Redact first, or part of a secret may remain.
#[must_use]
pub fn shorten(text: &str, limit: usize) -> String {
    match text.char_indices().nth(limit) {
        Some((cut, _)) => format!("{}…", &text[..cut]),
        None => text.to_owned(),
    }
}

/// Returns `detail` without its excerpts.
#[must_use]
pub fn remove(detail: &str) -> String {
    let mut kept: Vec<&str> = Vec::new();
    let mut in_excerpt = false;

    for line in detail.split('\n') {
        if [STDERR, SHARED_STDERR, STDOUT, COMMAND_STDOUT, COMMAND_STDERR].contains(&line) {
            // Also remove the blank line that separates the excerpt from the text before it.
            kept.pop_if(|previous| previous.is_empty());
            in_excerpt = true;
        } else if !(in_excerpt && line.starts_with(INDENT)) {
            kept.push(line);
            in_excerpt = false;
        }
    }

    kept.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removes_only_excerpts() {
        let lines = ["token=abc".to_owned(), String::new(), "hint: from the command".to_owned()];
        let stderr = quote(SHARED_STDERR, &lines).unwrap();
        let stdout = quote(STDOUT, &lines).unwrap();

        let detail = format!("It failed:\n  at a.ts:1:1\n\n{stderr}\n\n{stdout}\n\nhint: retry");
        assert_eq!(remove(&detail), "It failed:\n  at a.ts:1:1\n\nhint: retry");
        assert_eq!(remove(&format!("It failed.\n\n{stderr}")), "It failed.");
        assert_eq!(quote(STDERR, &[]), None);
    }
}
