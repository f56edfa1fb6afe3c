//! Adapts JavaScript's regular expressions to the validator, whose syntax is stricter.

use std::str::Chars;

use serde_json::{Map, Value as Json, json};

/// Returns a copy of `schema` in which each unsupported pattern is translated, or removed if that is impossible.
pub(super) fn with_supported_patterns(schema: &Json) -> Json {
    let mut schema = schema.clone();
    adapt_schema(&mut schema);
    schema
}

fn adapt_schema(schema: &mut Json) {
    schema.as_array_mut().into_iter().flatten().for_each(adapt_schema);
    let Json::Object(keywords) = schema else { return };

    if let Some(Json::String(pattern)) = keywords.get("pattern") {
        match adapt_pattern(pattern) {
            Some(adapted) => keywords.insert("pattern".to_owned(), adapted.into()),
            None => keywords.remove("pattern"),
        };
    }
    adapt_pattern_properties(keywords);

    for (keyword, value) in keywords {
        match keyword.as_str() {
            "const" | "default" | "enum" | "examples" => {}
            "$defs" | "definitions" | "dependentSchemas" | "patternProperties" | "properties" => {
                value.as_object_mut().into_iter().flat_map(Map::values_mut).for_each(adapt_schema);
            }
            _ => adapt_schema(value),
        }
    }
}

fn adapt_pattern_properties(keywords: &mut Map<String, Json>) {
    let Some(Json::Object(schemas)) = keywords.get_mut("patternProperties") else { return };

    for (pattern, schema) in std::mem::take(schemas) {
        match adapt_pattern(&pattern) {
            Some(adapted) => schemas.insert(adapted, schema),
            // Any key may match the pattern, so none counts as an additional property.
            None => schemas.insert(String::new(), Json::Bool(true)),
        };
    }
}

/// Returns `None` if the validator has no equivalent. A malformed pattern is returned unchanged, to be reported.
fn adapt_pattern(pattern: &str) -> Option<String> {
    let is_supported = |pattern: &str| super::build(&json!({ "pattern": pattern })).is_ok();

    match translate(pattern) {
        Some(translated) if !is_supported(pattern) => is_supported(&translated).then_some(translated),
        _ => Some(pattern.to_owned()),
    }
}

/// Escapes the characters that only JavaScript reads as literals. Returns `None` if a group or class is unbalanced.
fn translate(pattern: &str) -> Option<String> {
    let mut translated = String::new();
    let mut depth = 0_usize;

    let mut characters = pattern.chars();
    while let Some(character) = characters.next() {
        match character {
            '(' => depth += 1,
            ')' => depth = depth.checked_sub(1)?,
            _ => {}
        }
        match character {
            '\\' => translated.push_str(&translate_escape(characters.next()?)),
            '[' => translated.push_str(&translate_class(&mut characters)?),
            _ => translated.push(character),
        }
    }

    (depth == 0).then_some(translated)
}

/// Translates the character after a backslash. Without a special meaning, it stands for itself.
fn translate_escape(character: char) -> String {
    let is_special = character.is_ascii_digit() || r"bBcdDfknpPrsStuvwWx\^$.|?*+()[]{}-&~".contains(character);
    if is_special { format!("\\{character}") } else { character.to_string() }
}

/// Translates a character class, whose opening bracket has been consumed.
fn translate_class(characters: &mut Chars<'_>) -> Option<String> {
    const SETS: [&str; 6] = [r"\d", r"\D", r"\s", r"\S", r"\w", r"\W"];

    let mut members = String::new();
    loop {
        let character = characters.next()?;
        let is_beside_set = SETS.iter().any(|set| members.ends_with(set) || characters.as_str().starts_with(set));

        match character {
            ']' => break,
            '\\' => members.push_str(&translate_escape(characters.next()?)),
            // A set such as `\w` cannot be the end of a range.
            '-' if is_beside_set => members.push_str(r"\-"),
            '[' | '&' | '~' => members.extend(['\\', character]),
            _ => members.push(character),
        }
    }

    Some(match members.as_str() {
        "" => r"[^\s\S]".to_owned(),
        "^" => r"[\s\S]".to_owned(),
        _ => format!("[{members}]"),
    })
}
