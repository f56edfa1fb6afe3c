//! Keeps printed text from being executed by a CI runner.
//!
//! GitHub Actions obeys `##[command]` anywhere in a line and `::command::` at its start, and Azure Pipelines obeys
//! `##vso[command]`. Resource keys, values and policy messages can contain all three.

use denobridge_core::{Diagnostic, Diagnostics};

/// The prefixes that turn a following `[` into a command.
const BRACKET_PREFIXES: [&str; 2] = ["##", "##vso"];

/// Disables each command in plain text by inserting a backslash.
#[must_use]
pub fn escape(text: &str) -> String {
    escape_with(text, |character| format!("\\{character}"))
}

/// Disables each command in a JSON document without changing its values.
pub(crate) fn escape_json(json: &str) -> String {
    escape_with(json, |character| format!("\\u{:04x}", u32::from(character)))
}

/// Disables each command in an XML document without changing its values.
pub(crate) fn escape_xml(xml: &str) -> String {
    escape_with(xml, |character| format!("&#{};", u32::from(character)))
}

/// Disables each command in diagnostics that a host will print.
pub(crate) fn escape_diagnostics(diagnostics: Diagnostics) -> Diagnostics {
    diagnostics.into_iter().map(escape_diagnostic).collect()
}

fn escape_diagnostic(diagnostic: Diagnostic) -> Diagnostic {
    Diagnostic { summary: escape(&diagnostic.summary), detail: escape(&diagnostic.detail), ..diagnostic }
}

/// Replaces one character of each command with its `encode`d form.
fn escape_with(text: &str, encode: impl Fn(char) -> String) -> String {
    let mut escaped = String::with_capacity(text.len());

    for (offset, character) in text.char_indices() {
        let (before, rest) = text.split_at(offset);
        let is_command = match character {
            '[' => BRACKET_PREFIXES.iter().any(|prefix| ends_with_visibly(before, prefix)),
            ':' => starts_colon_command(before, rest),
            _ => false,
        };

        if is_command {
            escaped.push_str(&encode(character));
        } else {
            escaped.push(character);
        }
    }

    escaped
}

/// Compares only ASCII characters, because a runner's string search can ignore others, such as a zero-width space.
fn ends_with_visibly(text: &str, suffix: &str) -> bool {
    let mut characters = text.bytes().rev().filter(u8::is_ascii);
    suffix.bytes().rev().all(|expected| characters.next().is_some_and(|found| found.eq_ignore_ascii_case(&expected)))
}

fn starts_colon_command(before: &str, rest: &str) -> bool {
    let Some(command) = rest.strip_prefix("::") else { return false };

    let preceding = before.trim_end();
    let spaces = &before[preceding.len()..];
    if preceding.is_empty() || spaces.contains(['\n', '\r']) {
        return true;
    }

    // Terraform wraps diagnostics, so any word can start a line. An IPv6 address such as `::/0` names no command.
    !spaces.is_empty() && command.starts_with(char::is_alphabetic) && command.contains("::")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disables_every_command_syntax() {
        for (text, expected) in [
            ("a ##[error]b", r"a ##\[error]b"),
            ("###VSO[task.complete]", r"###VSO\[task.complete]"),
            ("#\u{200b}#[error]", "#\u{200b}#\\[error]"),
            ("::add-mask::a\r  ::b", "\\::add-mask::a\r  \\::b"),
            ("wrapped ::error title=a::b", r"wrapped \::error title=a::b"),
        ] {
            assert_eq!(escape(text), expected);
            assert_eq!(escape(expected), expected);
        }
    }

    #[test]
    fn keeps_ordinary_text() {
        let text = "## [a] b[0] allows ::/0 and ::1 in urn:pulumi:dev::app::aws:s3:Bucket::logs";
        assert_eq!(escape(text), text);
    }
}
