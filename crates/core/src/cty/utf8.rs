//! Strings that are not valid UTF-8, which Go providers can return.

use std::borrow::Cow;

/// Replaces each invalid byte with U+FFFD, as Terraform does when it writes state.
///
/// [`String::from_utf8_lossy`] differs: it replaces a truncated sequence of several bytes with one character.
pub(crate) fn decode_lossy(bytes: &[u8]) -> Cow<'_, str> {
    if let Ok(valid) = std::str::from_utf8(bytes) {
        return Cow::Borrowed(valid);
    }

    let mut string = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        string.push_str(chunk.valid());
        string.extend(chunk.invalid().iter().map(|_| char::REPLACEMENT_CHARACTER));
    }

    Cow::Owned(string)
}
