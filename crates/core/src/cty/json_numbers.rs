//! Exact numbers in `serde_json` values.
//!
//! Cargo applies a dependency's features to the whole program, and `arbitrary_precision` breaks ordinary serde code.
//! The crates that a provider depends on therefore work with and without that feature. Without it, a number that
//! `serde_json` would round is held as a string of its digits, which type-directed decoding reads as a number.

use std::borrow::Cow;
use std::sync::LazyLock;

use serde_json::Value as Json;

use super::Number;
use crate::limits::MAX_DEPTH;

/// The deepest JSON that is parsed. The stored type of a dynamic value has two levels for each level of the value.
const MAX_NESTING: usize = 2 * MAX_DEPTH + 2;

static HAS_ARBITRARY_PRECISION: LazyLock<bool> =
    LazyLock::new(|| "0.10".parse::<serde_json::Number>().is_ok_and(|number| number.to_string() == "0.10"));

/// Parses JSON without rounding. A number that `serde_json` cannot hold becomes a string of its digits.
///
/// # Errors
/// Fails if the text is not valid JSON.
pub fn parse(text: &[u8]) -> Result<Json, serde_json::Error> {
    let text = if *HAS_ARBITRARY_PRECISION { Cow::Borrowed(text) } else { quote_numbers(text, loses_precision) };

    serde_json::from_slice(&text).or_else(|error| {
        if nesting_depth(&text) > MAX_NESTING {
            return Err(error);
        }

        let mut deserializer = serde_json::Deserializer::from_slice(&text);
        deserializer.disable_recursion_limit();

        let mut values = deserializer.into_iter();
        match (values.next(), values.next()) {
            (Some(Ok(json)), None) => Ok(json),
            _ => Err(error),
        }
    })
}

/// Returns the largest number of arrays and objects that enclose a position in the JSON `text`.
fn nesting_depth(text: &[u8]) -> usize {
    let (mut depth, mut deepest, mut in_string) = (0_usize, 0, false);

    let mut bytes = text.iter();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => _ = bytes.next(),
            b'"' => in_string = !in_string,
            b'[' | b'{' if !in_string => depth += 1,
            b']' | b'}' if !in_string => depth = depth.saturating_sub(1),
            _ => {}
        }
        deepest = deepest.max(depth);
    }
    deepest
}

/// Converts a number without rounding. If `serde_json` cannot hold it, the result is a string of its digits.
#[must_use]
pub fn number(number: &Number) -> Json {
    if let Some(integer) = number.to_i64() {
        return integer.into();
    }

    // Without its `arbitrary_precision` feature, `serde_json` may round, so check that the number round-trips.
    let is_exact = |candidate: &serde_json::Number| {
        *HAS_ARBITRARY_PRECISION || candidate.to_string().parse().as_ref() == Ok(number)
    };

    let digits = number.to_string();
    if let Ok(parsed) = digits.parse()
        && is_exact(&parsed)
    {
        return Json::Number(parsed);
    }

    // `serde_json` may parse a double's shortest digits as the neighbouring double.
    if let Some(double) = serde_json::Number::from_f64(number.to_f64())
        && is_exact(&double)
    {
        return Json::Number(double);
    }

    Json::String(digits)
}

fn loses_precision(literal: &str) -> bool {
    match literal.parse::<serde_json::Number>() {
        Ok(number) => number.is_f64() && number.to_string().parse::<Number>() != literal.parse(),
        Err(_) => literal.parse().is_ok_and(f64::is_infinite),
    }
}

/// Turns each number literal in the JSON `text` into a string if `should_quote` returns `true` for the literal.
fn quote_numbers(text: &[u8], should_quote: fn(&str) -> bool) -> Cow<'_, [u8]> {
    let mut output = Vec::new();
    let mut copied_until = 0;
    let mut position = 0;
    let mut in_string = false;

    while let Some(rest @ [byte, ..]) = text.get(position..) {
        match byte {
            // Skip the escaped byte too, so that `\"` does not end a string.
            b'\\' => position += 2,
            b'"' => {
                in_string = !in_string;
                position += 1;
            }
            b'-' | b'0'..=b'9' if !in_string => {
                let length = rest.iter().take_while(|byte| byte.is_ascii_digit() || b"+-.eE".contains(byte)).count();
                let literal = &rest[..length];
                if str::from_utf8(literal).is_ok_and(should_quote) {
                    output.extend_from_slice(&text[copied_until..position]);
                    output.push(b'"');
                    output.extend_from_slice(literal);
                    output.push(b'"');
                    copied_until = position + length;
                }
                position += length;
            }
            _ => position += 1,
        }
    }

    // Avoid copying the input if no literal was quoted.
    if copied_until == 0 {
        return Cow::Borrowed(text);
    }

    output.extend_from_slice(&text[copied_until..]);
    Cow::Owned(output)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_the_deepest_stored_value() {
        use crate::cty::{Type, Value, json};

        let value = (2..MAX_DEPTH).fold(Value::string("]\"}"), |value, _| Value::object([("child", value)]));
        let text = json::to_json(&value, &Type::Dynamic).unwrap().to_string();
        assert_eq!(json::decode(text.as_bytes(), &Type::Dynamic).unwrap(), value);

        assert!(parse(format!("{text} 1").as_bytes()).is_err());
        assert!(parse("[\"]\",".repeat(100_000).as_bytes()).is_err());
    }

    #[test]
    fn quotes_only_selected_literals() {
        let quoted = quote_numbers(br#"{"1.5\"2.5\\":[-1.5e+3,7,true],"b":0.25} "#, |literal| literal.contains('.'));
        assert_eq!(&*quoted, br#"{"1.5\"2.5\\":["-1.5e+3",7,true],"b":"0.25"} "#);
        assert_eq!(&*quote_numbers(b"\"\\", |_| true), b"\"\\");
    }
}
