//! The rules that decide whether a piece of text counts as a secret.

use serde_json::{Map, Value as Json};

/// The minimum length, in bytes, of a secret that is redacted outside its own resource. Shorter strings occur in
/// unrelated text too often.
pub const SHORTEST: usize = 6;

/// The minimum length at which a secret matches inside a word. Shorter secrets match only as whole words, so that the
/// secret "a" does not make a message unreadable.
pub(crate) const MIN_SUBSTRING_LEN: usize = 4;

/// The minimum length at which a truncated secret is recognised.
pub(super) const MIN_PREFIX_LEN: usize = 16;

/// The minimum length at which the prefix of a secret is redacted regardless of the text that follows.
const UNAMBIGUOUS_PREFIX_LEN: usize = 64;

/// The minimum length at which a run of letters is considered too long to be an ordinary word.
const MIN_NON_WORD_LEN: usize = 16;

/// Returns `true` if a secret has at least [`SHORTEST`] bytes, ignoring surrounding whitespace.
#[must_use]
pub fn is_long(secret: &str) -> bool {
    secret.trim().len() >= SHORTEST
}

/// Returns the trimmed secret and its lines, except those that are only syntax, such as braces and PEM boundaries.
pub(crate) fn secret_fragments(secret: &str) -> impl Iterator<Item = &str> {
    let secret = secret.trim();
    let lines = secret
        .lines()
        .map(str::trim)
        .filter(move |line| (MIN_SUBSTRING_LEN..secret.len()).contains(&line.len()))
        .filter(|line| !is_pem_boundary(line));

    std::iter::once(secret).chain(lines).filter(|fragment| !fragment.is_empty())
}

fn is_pem_boundary(line: &str) -> bool {
    line.strip_prefix("-----")
        .and_then(|rest| rest.strip_suffix("-----"))
        .is_some_and(|label| label.starts_with("BEGIN ") || label.starts_with("END "))
}

/// Parses a secret that is a JSON object or array. The strings in it are secrets too.
pub(crate) fn parse_json_secret(secret: &str) -> Option<Json> {
    if !secret.starts_with(['{', '[']) {
        return None;
    }
    serde_json::from_str(secret).ok()
}

/// Returns `true` if the text between `before` and `after` is a whole word.
pub(super) fn is_whole_word(before: &str, after: &str) -> bool {
    let in_word = |character: char| character.is_alphanumeric() || character == '_';
    // The letter in an escape sequence such as `\n` is not part of the following word.
    let follows_escape = matches!(before.as_bytes(), [.., b'\\', b'n' | b'r' | b't']);

    (follows_escape || !before.ends_with(in_word)) && !after.starts_with(in_word)
}

/// Returns `true` if `prefix`, which matches the start of a secret, looks like a truncated copy of the secret.
pub(super) fn is_truncation(prefix: &str, following: &str) -> bool {
    let is_token_char = |character: char| character.is_alphanumeric() || "+-/=_".contains(character);
    let ends_in_token = prefix.trim_end_matches([':', '.', '@']).ends_with(is_token_char);
    let token_continues = ends_in_token && following.starts_with(is_token_char);

    // A token that continues is likely a different value with the same start, such as another URL on the same host.
    // Require a longer match in that case.
    let min_len = if token_continues { UNAMBIGUOUS_PREFIX_LEN } else { MIN_PREFIX_LEN };
    prefix.len() >= min_len
}

/// Returns `true` if a `secret` in a JSON key merely coincides with an attribute name, as the password "password" does.
///
/// JSON does not distinguish attribute names from map keys, which can hold real secrets.
pub(crate) fn is_attribute_name_match(key: &str, secret: &str) -> bool {
    if !is_long(secret) {
        return true;
    }

    let is_identifier = key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_$:.[]".contains(&byte));
    let is_plain_words = secret
        .split('_')
        .all(|word| word.len() < MIN_NON_WORD_LEN && word.bytes().all(|byte| byte.is_ascii_alphabetic()));
    is_identifier && is_plain_words
}

/// Inserts a field, numbering its key if redaction has made it equal to an earlier one.
pub(crate) fn insert_unique(fields: &mut Map<String, Json>, mut key: String, value: Json) {
    while fields.contains_key(&key) {
        key = format!("{key} {}", fields.len() + 1);
    }
    fields.insert(key, value);
}
