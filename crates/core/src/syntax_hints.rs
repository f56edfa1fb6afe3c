//! Names the causes of a syntax error that editors and pasting leave behind. Parsers report only an unexpected token.

/// The character that web pages and word processors put in place of a space.
pub const NO_BREAK_SPACE: char = '\u{a0}';

/// Returns a suffix for the message of a syntax error, which is empty unless `text` starts with a Markdown fence.
#[must_use]
pub fn fence_hint(text: &str) -> &'static str {
    if text.trim_start().starts_with("```") {
        "; the file starts with a Markdown fence, so remove its ``` lines"
    } else {
        ""
    }
}

/// Returns a suffix for the message of a syntax error on the one-based `line` of TOML or HCL. It may be empty.
#[must_use]
pub fn hint(text: &str, line: usize) -> String {
    if source_line(text, line).contains(NO_BREAK_SPACE) {
        no_break_space_hint(line)
    } else if text.trim_end().contains('\r') && !text.contains('\n') {
        "; the lines end with CR alone, so save the file with LF or CRLF".to_owned()
    } else {
        fence_hint(text).to_owned()
    }
}

/// Returns the message of an error in the JSON `text`, with a hint if the cause is known.
#[must_use]
pub fn json_message(text: &str, error: &serde_json::Error) -> String {
    // One line can hold a whole document, so only the unexpected character counts.
    let rest = source_line(text, error.line()).get(error.column().saturating_sub(1)..);
    if error.is_syntax() && rest.is_some_and(|rest| rest.starts_with(NO_BREAK_SPACE)) {
        return format!("{error}{}", no_break_space_hint(error.line()));
    }

    format!("{error}{}", fence_hint(text))
}

/// Like [`hint`], for YAML.
#[must_use]
pub fn yaml_hint(text: &str, line: usize) -> String {
    let lines: Vec<_> = text.lines().take(line).collect();
    if lines.last().is_some_and(|source| indentation(source).contains('\t')) {
        return format!("; line {} has a tab in its indentation, so replace it with spaces", lines.len());
    }

    // YAML reads a misplaced no-break space as text, so the parser may only fail on a later line.
    let is_misplaced = |source: &&str| indentation(source).contains(NO_BREAK_SPACE) || source.contains(":\u{a0}");
    match lines.iter().rposition(is_misplaced) {
        Some(index) => no_break_space_hint(index + 1),
        None => fence_hint(text).to_owned(),
    }
}

fn no_break_space_hint(line: usize) -> String {
    format!("; line {line} has a no-break space (U+00A0), so replace it with a regular space")
}

fn source_line(text: &str, line: usize) -> &str {
    text.lines().nth(line.saturating_sub(1)).unwrap_or_default()
}

/// The white space and list markers at the start of a line.
fn indentation(line: &str) -> &str {
    line.split(|character: char| !character.is_whitespace() && character != '-').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ignores_whitespace_in_yaml_text() {
        let text = "a: 5\u{a0}kg\nb: |\n  \tcode\nc: [\u{a0}\t";

        for line in [0, 1, 4, 9] {
            assert_eq!(yaml_hint(text, line), "");
        }
    }

    #[test]
    fn json_message_names_the_cause() {
        let message = |text| json_message(text, &serde_json::from_str::<serde_json::Value>(text).unwrap_err());

        assert!(message("```json\n[]\n```\n").contains("Markdown fence"));
        assert!(message("[\n\u{a0}1]").contains("line 2 has a no-break space"));

        for text in ["[\"a\u{a0}b\", x]", "[\"a\u{a0}", "[1,\rx]\r"] {
            assert!(!message(text).contains(';'), "{text}");
        }
    }
}
