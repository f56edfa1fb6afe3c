//! Writes the files of a package. `deno fmt` lays out the scripts afterwards.
//!
//! Text from the document appears only in string literals, through [`literal`].

mod examples;
mod options;
mod package;
mod scripts;
mod zod;

use serde_json::Value as Json;

pub(crate) use self::examples::Examples;
pub(crate) use self::package::Package;
pub(crate) use self::scripts::{data_source_script, resource_script};
pub(crate) use self::zod::{Zod, is_open, named_fields};

const MAX_DESCRIPTION_LENGTH: usize = 400;

/// A value as a TypeScript expression.
fn literal(value: impl Into<Json>) -> String {
    match value.into() {
        Json::Object(fields) => object(fields.into_iter().map(|(name, value)| entry(&name, &literal(value)))),
        Json::Array(items) => format!("[{}]", items.into_iter().map(literal).collect::<Vec<_>>().join(", ")),
        scalar => escape_invisible(&scalar.to_string()),
    }
}

/// Escapes the characters that could move the cursor or change how the text around them is displayed.
pub(crate) fn escape_invisible(text: &str) -> String {
    let mut escaped = String::new();
    for character in text.chars() {
        // These ranges hold zero-width characters, line separators and bidirectional controls.
        let is_invisible =
            matches!(character, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        if character.is_control() || is_invisible {
            escaped += &format!("\\u{:04x}", u32::from(character));
        } else {
            escaped.push(character);
        }
    }
    escaped
}

/// One property of an object literal.
fn entry(key: &str, value: &str) -> String {
    let is_identifier = key.starts_with(|first: char| first.is_ascii_alphabetic())
        && key.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_');

    if is_identifier { format!("{key}: {value}") } else { format!("{}: {value}", literal(key)) }
}

fn object(entries: impl IntoIterator<Item = String>) -> String {
    let entries: Vec<_> = entries.into_iter().collect();
    format!("{{ {} }}", entries.join(", "))
}

/// An object literal with one entry on each line.
fn block(entries: impl IntoIterator<Item = String>) -> String {
    let lines: String = entries.into_iter().map(|entry| entry + ",\n").collect();
    format!("{{\n{lines}}}")
}

/// The first paragraph of a description, on one line.
fn summary(description: &str) -> String {
    let paragraph = description.trim().split("\n\n").next().unwrap_or_default();
    let line = paragraph.split_whitespace().collect::<Vec<_>>().join(" ");

    match line.char_indices().nth(MAX_DESCRIPTION_LENGTH) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}
