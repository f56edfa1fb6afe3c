//! Literals and layout that the printers share.

use std::fmt::Write as _;

use crate::hcl_writer::MAX_INLINE_WIDTH;
use crate::text_layout::split_json;
pub(super) use crate::text_layout::{is_multiline, needs_escape};

/// Returns the content of a string literal between `quote`s, in the syntax that Python, TypeScript and YAML share.
pub(super) fn escape_string(text: &str, quote: char) -> String {
    let mut literal = String::new();
    for character in text.chars() {
        match character {
            '\\' | '\n' | '\r' | '\t' => literal.extend(character.escape_default()),
            _ if character == quote => literal.extend(['\\', quote]),
            _ if needs_escape(character) => {
                let _ = write!(literal, "\\u{:04x}", u32::from(character));
            }
            _ => literal.push(character),
        }
    }
    literal
}

/// Returns a string literal for Python or TypeScript, with the quotes that need fewer escapes.
pub(super) fn string_literal(text: &str) -> String {
    let quote = if text.matches('"').count() > text.matches('\'').count() { '\'' } else { '"' };
    format!("{quote}{}{quote}", escape_string(text, quote))
}

/// Returns indented literals that add up to `text`, if it is a long JSON document on one line.
pub(super) fn json_literals(text: &str) -> Option<Vec<String>> {
    let pieces = split_json(text)?;
    Some(pieces.into_iter().map(|(depth, piece)| "    ".repeat(depth) + &string_literal(piece)).collect())
}

pub(super) fn number_literal(number: f64) -> String {
    // Use scientific notation only for very small and very large numbers.
    if number == 0.0 || (1e-6..1e16).contains(&number.abs()) { number.to_string() } else { format!("{number:e}") }
}

/// Formats `items` between brackets, one per line. No item may have a line break inside a literal.
pub(super) fn format_multiline(open: &str, items: &[String], close: &str) -> String {
    let lines: String = items.iter().map(|item| format!("\n    {},", item.replace('\n', "\n    "))).collect();
    format!("{open}{lines}\n{close}")
}

/// Formats `items` between brackets, on a single line if they fit.
pub(super) fn format_bracketed(open: &str, items: impl IntoIterator<Item = String>, close: &str) -> String {
    let items: Vec<_> = items.into_iter().collect();
    let inline = items.join(", ");

    if inline.len() <= MAX_INLINE_WIDTH && !inline.contains('\n') {
        format!("{open}{inline}{close}")
    } else {
        format_multiline(open.trim_end(), &items, close.trim_start())
    }
}

/// Returns the comments, each after `marker` and on a line of its own.
pub(super) fn comment_lines(comments: &[String], marker: &str) -> String {
    let lines = comments.iter().map(|comment| format!("{marker} {}", comment.replace(needs_escape, " ")));
    lines.map(|line| format!("{}\n", line.trim_end())).collect()
}

pub(crate) fn is_identifier(text: &str) -> bool {
    text.starts_with(|first: char| !first.is_ascii_digit())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

/// Returns `true` if code has `text` outside the lines that start with the `comment` marker.
pub(super) fn uses(code: &str, comment: &str, text: &str) -> bool {
    code.lines().any(|line| !line.starts_with(comment) && line.contains(text))
}
