//! Decides where generated code can break a string into lines.

use serde::de::IgnoredAny;

use crate::portability::MAX_INLINE_JSON_LENGTH;

/// Returns `true` if a character is invisible, or is a line break in some language.
pub(crate) fn needs_escape(character: char) -> bool {
    character.is_control()
        || (character.is_whitespace() && character != ' ')
        || matches!(character, '\u{200b}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}')
}

/// Returns `true` if more than one line of a string has content.
pub(crate) fn is_multiline(text: &str) -> bool {
    text.trim().contains('\n')
}

/// Splits a long, single-line JSON document into one piece for each entry, with its nesting depth. The pieces add up to
/// `text`, and none starts with a space.
pub(crate) fn split_json(text: &str) -> Option<Vec<(usize, &str)>> {
    if text.len() <= MAX_INLINE_JSON_LENGTH || !text.starts_with(['{', '[']) || text.contains('\n') {
        return None;
    }
    serde_json::from_str::<IgnoredAny>(text).ok()?;

    let mut pieces = Vec::new();
    let mut start = 0;
    let mut depth = 0;
    let mut previous = ' ';
    for (position, character) in structure(text) {
        let follows_opening = matches!(previous, '{' | '[');
        let is_closing = matches!(character, '}' | ']');

        // Empty brackets stay together.
        if previous == ',' || follows_opening != is_closing {
            pieces.push((depth, &text[start..position]));
            start = position;
            depth = depth + usize::from(follows_opening) - usize::from(is_closing);
        }
        previous = character;
    }

    pieces.push((depth, &text[start..]));
    Some(pieces)
}

/// Returns the characters of a JSON document, without whitespace. A string is reduced to its opening quote.
fn structure(json: &str) -> impl Iterator<Item = (usize, char)> {
    let mut is_in_string = false;
    let mut is_escaped = false;

    json.char_indices().filter(move |&(_, character)| {
        let is_structure = !is_in_string && !character.is_whitespace();
        is_in_string ^= character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
        is_structure
    })
}
