//! Names the invisible characters that commonly cause a syntax error. Parsers report only an unexpected token.

/// The character that web pages and word processors put in place of a space.
pub const NO_BREAK_SPACE: char = '\u{a0}';

/// Returns a suffix for the message of a syntax error on the one-based `line`, which is empty without a finding.
#[must_use]
pub fn hint(text: &str, line: usize) -> String {
    let source = text.lines().nth(line.saturating_sub(1)).unwrap_or_default();
    if !source.contains(NO_BREAK_SPACE) {
        return String::new();
    }

    format!("; line {line} has a no-break space (U+00A0), so replace it with a regular space")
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
}
