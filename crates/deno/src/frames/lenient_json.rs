//! Parses JSON that JavaScript produces but serde_json rejects, so one bad value does not lose a whole response.

use serde_json::Value;

/// The maximum nesting depth. It exceeds that of any storable value, so conversion can report which value is too deep,
/// but is low enough for safe recursion.
const MAX_DEPTH: usize = 192;

/// Parses one value. A lone surrogate (`"\ud800"`, which `JSON.stringify` emits for a split character) becomes U+FFFD,
/// as in the hosts' parsers. Values nested deeper than [`MAX_DEPTH`] become null.
pub(super) fn parse(bytes: &[u8]) -> Result<Value, serde_json::Error> {
    serde_json::from_slice(bytes).or_else(|error| {
        let repaired = repair_json(bytes);
        let mut deserializer = serde_json::Deserializer::from_slice(&repaired);
        deserializer.disable_recursion_limit();

        // Report the first error, whose position refers to the original input.
        serde::Deserialize::deserialize(&mut deserializer).map_err(|_| error)
    })
}

/// Replaces lone surrogates with U+FFFD, and values nested deeper than `MAX_DEPTH` with `null`.
fn repair_json(bytes: &[u8]) -> Vec<u8> {
    let mut repaired = Vec::with_capacity(bytes.len());
    let mut depth = 0_usize;
    let mut in_string = false;
    let mut index = 0;

    while let Some(&byte) = bytes.get(index) {
        let was_within_limit = depth <= MAX_DEPTH;
        let mut next = index + 1;

        match byte {
            b'"' => in_string = !in_string,
            b'\\' if in_string => {
                // Consume the whole escape sequence, so that `\"` does not end the string.
                let (length, is_lone_surrogate) = scan_escape(&bytes[index..]);
                next = index + length;
                if is_lone_surrogate && was_within_limit {
                    repaired.extend_from_slice(br"\ufffd");
                    index = next;
                    continue;
                }
            }
            b'{' | b'[' if !in_string => {
                depth += 1;
                // Write one `null` for the outermost value that exceeds the limit.
                if depth == MAX_DEPTH + 1 {
                    repaired.extend_from_slice(b"null");
                }
            }
            b'}' | b']' if !in_string => depth = depth.saturating_sub(1),
            _ => {}
        }

        // Drop a value that was replaced by `null`. Checking the depth before and after this byte drops both brackets.
        if was_within_limit && depth <= MAX_DEPTH {
            repaired.extend_from_slice(&bytes[index..next.min(bytes.len())]);
        }
        index = next;
    }

    repaired
}

/// Returns the length of the leading escape or surrogate pair, and whether it is a lone surrogate.
fn scan_escape(bytes: &[u8]) -> (usize, bool) {
    const ESCAPE_LEN: usize = br"\uXXXX".len();

    let first = parse_utf16_unit(bytes);
    let second = bytes.get(ESCAPE_LEN..).and_then(parse_utf16_unit);

    match (first, second) {
        // A high surrogate followed by a low surrogate.
        (Some(0xD800..=0xDBFF), Some(0xDC00..=0xDFFF)) => (2 * ESCAPE_LEN, false),
        (Some(0xD800..=0xDFFF), _) => (ESCAPE_LEN, true),
        // Otherwise, skip only the backslash and the next character.
        _ => (2, false),
    }
}

/// Parses a leading `\uXXXX` escape as a UTF-16 code unit.
fn parse_utf16_unit(bytes: &[u8]) -> Option<u16> {
    let digits = bytes.strip_prefix(br"\u")?.get(..4)?;
    u16::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn replaces_lone_surrogates() {
        let text = br#"{"a":"\ud800","b":"x\udc00\n\ud83d\ude00","c":"\\ud800","d":"\ud800\ud83d\ude00"}"#;
        let expected = json!({"a": "\u{fffd}", "b": "x\u{fffd}\n\u{1f600}", "c": "\\ud800", "d": "\u{fffd}\u{1f600}"});
        assert_eq!(parse(text).unwrap(), expected);
    }

    #[test]
    fn truncates_values_beyond_max_depth() {
        let nested =
            |depth: usize| format!("{{\"deep\":{}1{},\"after\":[\"]\"]}}", "[".repeat(depth), "]".repeat(depth));
        let depth = |mut value: &Value| {
            let mut depth = 0;
            while let Value::Array(items) = value {
                depth += 1;
                value = &items[0];
            }
            (depth, value.clone())
        };
        let value = parse(nested(150).as_bytes()).unwrap();
        assert_eq!((depth(&value["deep"]), &value["after"]), ((150, json!(1)), &json!(["]"])));
        for deeper in [MAX_DEPTH, 100_000] {
            let value = parse(nested(deeper).as_bytes()).unwrap();
            assert_eq!((depth(&value["deep"]), &value["after"]), ((MAX_DEPTH - 1, Value::Null), &json!(["]"])));
        }
    }

    #[test]
    fn rejects_invalid_json() {
        assert!(parse(br#"{"a":01}"#).is_err() && parse(b"[\"\xff\"]").is_err());
    }
}
