//! Names the causes of a syntax error that editors and pasting leave behind. Parsers report only an unexpected token.

/// The character that web pages and word processors put in place of a space.
pub const NO_BREAK_SPACE: char = '\u{a0}';

const CODE_FENCE: &str = "```";

/// Returns a suffix for the message of a syntax error on the one-based `line`, which is empty without a finding.
#[must_use]
pub fn hint(text: &str, line: usize) -> String {
    let source = text.lines().nth(line.saturating_sub(1)).unwrap_or_default();

    if text.trim_start().starts_with(CODE_FENCE) {
        format!("; the file starts with a Markdown fence, so remove its {CODE_FENCE} lines")
    } else if source.contains(NO_BREAK_SPACE) {
        format!("; line {line} has a no-break space (U+00A0), so replace it with a regular space")
    } else if text.contains('\r') && !text.contains('\n') {
        "; the lines end with CR alone, so save the file with LF or CRLF".to_owned()
    } else {
        String::new()
    }
}

/// Returns the message of an error in the JSON `text`, followed by a [`hint`] if the syntax is at fault.
#[must_use]
pub fn json_message(text: &str, error: &serde_json::Error) -> String {
    if error.is_data() { error.to_string() } else { format!("{error}{}", hint(text, error.line())) }
}

/// Like [`hint`], for YAML.
#[must_use]
pub fn yaml_hint(text: &str, line: usize) -> String {
    if text.trim_start().starts_with(CODE_FENCE) {
        return hint(text, line);
    }

    let lines: Vec<_> = text.lines().take(line).collect();
    if lines.last().is_some_and(|source| indentation(source).contains('\t')) {
        return format!("; line {} has a tab in its indentation, so replace it with spaces", lines.len());
    }

    // YAML reads a misplaced no-break space as text, so the parser may only fail on a later line.
    let is_misplaced = |source: &&str| indentation(source).contains(NO_BREAK_SPACE) || source.contains(":\u{a0}");
    lines.iter().rposition(is_misplaced).map(|index| hint(text, index + 1)).unwrap_or_default()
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
        let message = |text| json_message(text, &serde_json::from_str::<Vec<u8>>(text).unwrap_err());

        assert!(message("```json\n[]\n```\n").contains("Markdown fence"));
        assert!(message("[\n\u{a0}1]").contains("line 2 has a no-break space"));

        for text in ["[\"a\u{a0}b\"]", "[1,\r\nx]"] {
            assert!(!message(text).contains(';'), "{text}");
        }
    }
}
