//! Finds inputs whose meaning would change in the destination project, such as relative paths and very large numbers.

use std::path::Path;

use denobridge_core::cty::Value;
use denobridge_pulumi::translate::inputs::exact;
use serde_json::{Value as Json, json};

/// A JSON document up to this length stays a string, unless it has references.
pub(crate) const MAX_INLINE_JSON_LENGTH: usize = 60;

/// Returns `true` if `is_found` accepts the value or any part of it.
pub(crate) fn any_nested(value: &Value, is_found: &impl Fn(&Value) -> bool) -> bool {
    is_found(value) || value.children().any(|part| any_nested(part, is_found))
}

/// Describes a path that a provider would not find from the destination folder.
pub(crate) fn describe_unreachable_path(
    name: &str,
    value: &Value,
    source: &Path,
    destination: &Path,
) -> Option<&'static str> {
    if source == destination {
        return None;
    }

    // A bare file name may be something else, such as a key in a bucket. Only treat it as a path if the argument's name
    // suggests a file.
    let names_a_file = ["file", "path", "source", "script"].iter().any(|word| name.contains(word));
    let is_unreachable = any_nested(value, &|part| {
        let Some(path) = part.as_str() else { return false };
        Path::new(path).is_relative()
            && (names_a_file || path.contains('/'))
            && source.join(path).is_file()
            && !destination.join(path).is_file()
    });

    is_unreachable.then_some("is a relative path to a file that the destination folder lacks")
}

/// Describes a number that a double cannot represent.
pub(crate) fn describe_inexact_number(value: &Value) -> Option<&'static str> {
    let is_inexact = any_nested(value, &|part| {
        part.as_number().is_some_and(|number| exact(number.to_f64()).as_ref() != Some(number))
    });
    is_inexact.then_some(
        "has more digits than a Pulumi program can hold; the state is exact, but a replacement would round it",
    )
}

/// Parses a JSON document if `jsonencode` returns exactly this text for it in every language.
pub(crate) fn parse_json_document(text: &str) -> Option<Json> {
    fn is_portable(value: &Json) -> bool {
        // JavaScript reorders numeric keys, and YAML reads some keys as functions.
        let is_key = |key: &String| key.starts_with(char::is_alphabetic) && !key.contains("::");
        match value {
            Json::Null => false,
            Json::Bool(_) => true,
            Json::Number(number) => {
                number.as_i64().is_some_and(|integer| i32::try_from(integer).is_ok() && *value == json!(integer))
            }
            // Go versions differ in how they escape backspace and form feed.
            Json::String(text) => !text.contains(['\u{8}', '\u{c}']),
            Json::Array(items) => items.iter().all(is_portable),
            Json::Object(entries) => {
                entries.keys().is_sorted() && entries.keys().all(is_key) && entries.values().all(is_portable)
            }
        }
    }

    if !text.starts_with(['{', '[']) {
        return None;
    }

    let document: Json = serde_json::from_str(text).ok()?;
    if !is_portable(&document) || encode_json(document.clone()) != text {
        return None;
    }
    Some(document)
}

/// Encodes a value as `jsonencode` does.
pub(crate) fn encode_json(mut value: Json) -> String {
    value.sort_all_objects();

    let mut text = value.to_string();
    for character in ['<', '>', '&', '\u{2028}', '\u{2029}'] {
        text = text.replace(character, &format!("\\u{:04x}", u32::from(character)));
    }
    text
}
