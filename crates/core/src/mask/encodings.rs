//! The spellings of a secret: escaped in JSON, a printed object or a shell command, URL-encoded, and in base64.
//!
//! Each spelling is paired with the same spelling of a replacement, so that a recording can substitute a placeholder
//! without breaking the surrounding syntax.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::GeneralPurpose;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE, URL_SAFE_NO_PAD};
use serde_json::Value as Json;
use unicode_normalization::UnicodeNormalization as _;

use super::rules::{MIN_SUBSTRING_LEN, SHORTEST};

type Encoder = fn(&str) -> String;

const STRING_ESCAPES: [Encoder; 7] = [
    escape_json,
    // Go's and Python's JSON encoders.
    |text| escape_unicode(text, |character| matches!(character, '<' | '>' | '&' | '\u{2028}' | '\u{2029}')),
    |text| escape_unicode(text, |character| !character.is_ascii()),
    |text| escape_js(text, None),
    |text| escape_js(text, Some('"')),
    |text| escape_js(text, Some('\'')),
    |text| escape_js(text, Some('`')),
];

/// A single quote inside single quotes, as `bash -x` and Python's `shlex` print it.
const SHELL_ESCAPES: [Encoder; 2] = [|text| text.replace('\'', r"'\''"), |text| text.replace('\'', r#"'"'"'"#)];

/// The URL encodings of `encodeURIComponent`, `URLSearchParams`, RFC 3986 and Go's `url.QueryEscape`, in that order.
const URL_ESCAPES: [Encoder; 4] = [
    |text| percent_encode(text, b"-_.!~*'()"),
    |text| percent_encode(text, b"-_.*").replace("%20", "+"),
    |text| percent_encode(text, b"-_.~"),
    |text| percent_encode(text, b"-_.~").replace("%20", "+"),
];

/// Maps `secret` and each of its escaped variants to the same variant of `replacement`.
pub(crate) fn escaped_variants(secret: &str, replacement: &str) -> BTreeMap<String, String> {
    let mut spellings = BTreeMap::from([(secret.to_owned(), replacement.to_owned())]);
    if !secret.is_ascii() {
        // Providers receive strings in normalisation form C.
        spellings.insert(secret.nfc().collect(), replacement.to_owned());
    }

    let needs_escape = |character: char| !matches!(character, ' '..='~') || "\"'`\\<>&".contains(character);
    if secret.contains(needs_escape) {
        // Escape twice to cover JSON inside a string, such as a request body in an error.
        for _ in 0..2 {
            for (secret, replacement) in spellings.clone() {
                add_encoded(&mut spellings, &STRING_ESCAPES, &secret, &replacement);
            }
        }
    }

    add_encoded(&mut spellings, &SHELL_ESCAPES, secret, replacement);
    add_encoded(&mut spellings, &URL_ESCAPES, secret, replacement);
    spellings
}

fn add_encoded(spellings: &mut BTreeMap<String, String>, encoders: &[Encoder], secret: &str, replacement: &str) {
    for encode in encoders {
        spellings.entry(encode(secret)).or_insert_with(|| encode(replacement));
    }
}

/// Maps each base64 encoding of `secret`, alone or embedded in other data, to the same encoding of `replacement`.
pub(crate) fn base64_variants(secret: &[u8], replacement: &str) -> BTreeMap<String, String> {
    let mut spellings = BTreeMap::new();
    for engine in [STANDARD, STANDARD_NO_PAD, URL_SAFE, URL_SAFE_NO_PAD] {
        spellings.entry(engine.encode(secret)).or_insert_with(|| engine.encode(replacement));
    }

    if secret.len() >= SHORTEST {
        for engine in [STANDARD_NO_PAD, URL_SAFE_NO_PAD] {
            // Base64 encodes groups of three bytes, so an embedded secret has three possible alignments.
            for offset in 0..3 {
                let encode = |bytes| embedded_base64(&engine, offset, bytes);
                spellings.entry(encode(secret)).or_insert_with(|| encode(replacement.as_bytes()));
            }
        }
    }

    spellings.retain(|spelling, _| spelling.len() >= MIN_SUBSTRING_LEN);
    spellings
}

/// Returns the base64 characters that depend only on `bytes` when `offset` other bytes precede them.
fn embedded_base64(engine: &GeneralPurpose, offset: usize, bytes: &[u8]) -> String {
    let shifted = [&[0; 2][..offset], bytes].concat();

    // Each character encodes six bits. Drop the characters that share bits with the surrounding data.
    let start = (offset * 8).div_ceil(6);
    let end = shifted.len() * 8 / 6;
    engine.encode(shifted).get(start..end).unwrap_or_default().to_owned()
}

fn escape_json(text: &str) -> String {
    let quoted = Json::from(text).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}

/// Escapes `text` for JSON, and also writes the selected characters as `\uXXXX`.
fn escape_unicode(text: &str, is_selected: fn(char) -> bool) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in escape_json(text).chars() {
        if is_selected(character) {
            let mut buffer = [0; 2];
            let units = character.encode_utf16(&mut buffer);
            escaped.extend(units.iter().map(|unit| format!("\\u{unit:04x}")));
        } else {
            escaped.push(character);
        }
    }
    escaped
}

/// Escapes a string like Deno's `console.log` and Node's `util.inspect`. They pick a quote character that the string
/// lacks, so they escape quotes only if it contains every kind.
fn escape_js(text: &str, quote: Option<char>) -> String {
    let mut printed = String::with_capacity(text.len() + 8);
    for character in text.chars() {
        match character {
            '\\' => printed.push_str(r"\\"),
            '\n' => printed.push_str(r"\n"),
            '\r' => printed.push_str(r"\r"),
            '\t' => printed.push_str(r"\t"),
            '\u{8}' => printed.push_str(r"\b"),
            '\u{b}' => printed.push_str(r"\v"),
            '\u{c}' => printed.push_str(r"\f"),
            control if control.is_control() => printed.push_str(&format!("\\x{:02x}", u32::from(control))),
            other => {
                if Some(other) == quote {
                    printed.push('\\');
                }
                printed.push(other);
            }
        }
    }
    printed
}

/// Percent-encodes a string, leaving the characters in `unreserved` unescaped.
fn percent_encode(text: &str, unreserved: &[u8]) -> String {
    let mut encoded = String::with_capacity(text.len());
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || unreserved.contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            let digit = |nibble: u8| char::from(b"0123456789ABCDEF"[usize::from(nibble)]);
            encoded.extend(['%', digit(byte >> 4), digit(byte & 0xf)]);
        }
    }
    encoded
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variants_of(text: &str) -> Vec<String> {
        escaped_variants(text, "").into_keys().filter(|spelling| spelling != text).collect()
    }

    #[test]
    fn escapes_only_special_characters() {
        assert!(variants_of("Abc-123_x.y").is_empty());
        assert_eq!(variants_of("a+b/c="), ["a%2Bb%2Fc%3D"]);
    }

    #[test]
    fn includes_json_and_javascript_escapes() {
        assert_eq!(variants_of("a\"b"), [r#"a%22b"#, r#"a\"b"#, r#"a\\"b"#, r#"a\\\"b"#]);
        // The output of `JSON.stringify` and `console.log`, alone and applied to JSON.
        let all = variants_of("q'd\"b`\\\u{1b}\u{b}");
        for spelling in [
            r#"q'd\"b`\\\u001b\u000b"#,
            r#"q'd\"b`\\\x1b\v"#,
            r#"q\'d"b`\\\x1b\v"#,
            r#"q'd\\\"b`\\\\\\u001b\\u000b"#,
            r#"q'd\\"b`\\\\\\u001b\\u000b"#,
        ] {
            assert!(all.contains(&spelling.to_owned()), "{spelling}: {all:#?}");
        }
    }

    #[test]
    fn includes_shell_quoting() {
        let all = variants_of("it's");

        for spelling in [r"it'\''s", r#"it'"'"'s"#] {
            assert!(all.contains(&spelling.to_owned()), "{spelling}: {all:#?}");
        }
    }

    #[test]
    fn includes_url_and_form_escapes() {
        assert_eq!(variants_of("a b=c"), ["a%20b%3Dc", "a+b%3Dc"]);
        assert_eq!(variants_of("a!b"), ["a%21b"]);
    }
}
