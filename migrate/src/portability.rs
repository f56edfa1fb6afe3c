//! Finds inputs that would not mean the same in the destination.

use std::path::Path;

use denobridge_core::cty::Value;
use denobridge_pulumi::translate::inputs::exact;
use serde_json::Value as Json;

/// A JSON document up to this length stays a string.
const SHORT_DOCUMENT: usize = 60;

/// Whether `is_found` accepts the value or any part of it.
pub(crate) fn contains(value: &Value, is_found: &impl Fn(&Value) -> bool) -> bool {
    is_found(value) || value.children().any(|part| contains(part, is_found))
}

/// Describes a path that a provider would not find from the destination folder.
pub(crate) fn stranded_path(value: &Value, source: &Path, destination: &Path) -> Option<&'static str> {
    let is_stranded =
        |text: &str| text.contains('.') && source.join(text).is_file() && !destination.join(text).is_file();
    let found = source != destination
        && contains(value, &|part| part.as_str().is_some_and(|it| Path::new(it).is_relative() && is_stranded(it)));
    found.then_some("is a relative path to a file that the destination folder lacks")
}

/// Describes a number that a double cannot represent.
pub(crate) fn inexact_number(value: &Value) -> Option<&'static str> {
    let found = contains(value, &|part| part.as_number().is_some_and(|it| exact(it.to_f64()).as_ref() != Some(it)));
    found.then_some(
        "has more digits than a Pulumi program can hold; the state is exact, but a replacement would round it",
    )
}

/// Parses a JSON document that every language encodes to exactly this text.
pub(crate) fn json_document(text: &str) -> Option<Json> {
    fn is_portable(value: &Json) -> bool {
        // Go escapes HTML characters and sorts keys. JavaScript moves numeric keys, and Python escapes non-ASCII text.
        let is_plain = |text: &str| text.chars().all(|it| matches!(it, ' '..='~') && !"<>&".contains(it));
        let is_key = |key: &String| is_plain(key) && key.starts_with(char::is_alphabetic) && !key.contains("::");
        match value {
            Json::Null => false,
            Json::Bool(_) => true,
            Json::Number(number) => {
                number.to_string().parse::<i32>().is_ok_and(|it| it.to_string() == number.to_string())
            }
            Json::String(text) => is_plain(text),
            Json::Array(items) => items.iter().all(is_portable),
            Json::Object(entries) => {
                entries.keys().is_sorted() && entries.keys().all(is_key) && entries.values().all(is_portable)
            }
        }
    }
    let parsed: Json =
        (text.len() > SHORT_DOCUMENT && text.starts_with(['{', '['])).then(|| serde_json::from_str(text).ok())??;
    (is_portable(&parsed) && parsed.to_string() == text).then_some(parsed)
}
