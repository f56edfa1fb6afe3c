//! Formats values and JSON for display, truncating long output and hiding sensitive values.

use denobridge_core::cty::{Value, ValueKind};
use serde_json::Value as Json;

/// The maximum length of a value, in characters.
const MAX_VALUE_CHARS: usize = 160;
/// JSON that fits within this width stays on one line.
const MAX_LINE_WIDTH: usize = 100;
/// JSON is truncated after this many lines.
const MAX_LINES: usize = 40;

/// Formats a value on one line without truncation.
pub(crate) fn format_untruncated(value: &Value) -> String {
    let mut text = String::new();
    write_value(value, &mut text);
    text
}

fn write_value(value: &Value, text: &mut String) {
    match value.kind() {
        // An unknown value reveals nothing, even if it is sensitive.
        ValueKind::Unknown(..) => text.push_str("(known after apply)"),
        _ if !value.marks().is_empty() => text.push_str("(sensitive)"),
        ValueKind::Null(_) => text.push_str("null"),
        ValueKind::Bool(value) => text.push_str(if *value { "true" } else { "false" }),
        ValueKind::Number(value) => text.push_str(&value.to_string()),
        ValueKind::String(value) => text.push_str(&quote(value)),
        ValueKind::List(_, items) | ValueKind::Set(_, items) | ValueKind::Tuple(items) => {
            text.push('[');
            for (index, item) in items.iter().enumerate() {
                if index > 0 {
                    text.push_str(", ");
                }
                write_value(item, text);
            }
            text.push(']');
        }
        ValueKind::Map(_, entries) | ValueKind::Object(entries) => {
            text.push('{');
            for (index, (key, item)) in entries.iter().enumerate() {
                if index > 0 {
                    text.push_str(", ");
                }
                text.push_str(&quote(key));
                text.push_str(": ");
                write_value(item, text);
            }
            text.push('}');
        }
    }
}

fn quote(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

pub(crate) fn truncate(text: &str) -> String {
    let Some((end, _)) = text.char_indices().nth(MAX_VALUE_CHARS) else { return text.to_owned() };

    let (head, tail) = text.split_at(end);
    format!("{head}… ({} more characters)", tail.chars().count())
}

/// Pretty-prints JSON, keeping short values on one line. Truncates long output.
pub(crate) fn format_json(text: &str) -> String {
    let Ok(parsed) = serde_json::from_str::<Json>(text) else { return truncate(text) };

    let mut lines = Vec::new();
    let last = write_json(&parsed, String::new(), 0, &mut lines);
    lines.push(last);

    if lines.len() > MAX_LINES {
        let omitted = lines.len() - MAX_LINES;
        lines.truncate(MAX_LINES);
        lines.push(format!("… ({omitted} more lines)"));
    }

    lines.join("\n")
}

/// Formats `json` after the prefix `start`. Appends the complete lines to `lines`, and returns the last line so that
/// the caller can add a comma.
fn write_json(json: &Json, start: String, indent: usize, lines: &mut Vec<String>) -> String {
    let inline = format_inline(json);
    if start.chars().count() + inline.chars().count() <= MAX_LINE_WIDTH {
        return start + &inline;
    }

    // The value is too wide for one line. Give each child its own line, or truncate a value without children.
    let children: Vec<(String, &Json)> = match json {
        Json::Object(fields) => fields.iter().map(|(name, value)| (format!("{}: ", quote(name)), value)).collect(),
        Json::Array(items) => items.iter().map(|item| (String::new(), item)).collect(),
        _ => return start + &truncate(&inline),
    };

    let (open, close) = if json.is_object() { ('{', '}') } else { ('[', ']') };
    lines.push(format!("{start}{open}"));

    let child_indent = indent + 2;
    let count = children.len();
    for (index, (label, value)) in children.into_iter().enumerate() {
        let child_start = format!("{}{label}", " ".repeat(child_indent));
        let line = write_json(value, child_start, child_indent, lines);
        lines.push(if index + 1 < count { line + "," } else { line });
    }

    format!("{}{close}", " ".repeat(indent))
}

fn format_inline(json: &Json) -> String {
    match json {
        Json::Object(fields) => {
            let fields = fields.iter().map(|(name, value)| format!("{}: {}", quote(name), format_inline(value)));
            format!("{{{}}}", fields.collect::<Vec<_>>().join(", "))
        }
        Json::Array(items) => format!("[{}]", items.iter().map(format_inline).collect::<Vec<_>>().join(", ")),
        leaf => leaf.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use denobridge_core::cty::{Marks, Type};

    #[test]
    fn formats_values_as_json_with_placeholders() {
        let object = Value::object([
            ("list", Value::tuple([Value::number(1), Value::bool(true), Value::null(Type::String)])),
            ("open", Value::unknown(Type::String)),
            ("pin", Value::string("hunter2").with_marks(Marks::SENSITIVE)),
            ("text", Value::string("a\"b\n")),
        ]);
        assert_eq!(
            format_untruncated(&object),
            r#"{"list": [1, true, null], "open": (known after apply), "pin": (sensitive), "text": "a\"b\n"}"#
        );
    }

    #[test]
    fn truncates_long_strings() {
        let shown = truncate(&format_untruncated(&Value::string("x".repeat(1000))));
        assert!(shown.ends_with("… (842 more characters)"), "{shown}");
    }

    #[test]
    fn wraps_only_long_json() {
        assert_eq!(format_json(r#"{"a":1,"b":[true,null]}"#), r#"{"a": 1, "b": [true, null]}"#);
        let long = "x".repeat(60);
        let shown = format_json(&format!(r#"{{"inner":{{"a":"{long}","b":"{long}"}},"short":{{"c":[1]}}}}"#));
        let expected = format!(
            "{{\n  \"inner\": {{\n    \"a\": \"{long}\",\n    \"b\": \"{long}\"\n  }},\n  \"short\": {{\"c\": [1]}}\n}}"
        );
        assert_eq!(shown, expected);
    }

    #[test]
    fn truncates_long_json() {
        let many = serde_json::to_string(&(0..100).collect::<Vec<_>>()).unwrap();
        let shown = format_json(&many);
        assert_eq!((shown.lines().next(), shown.lines().last()), (Some("["), Some("… (62 more lines)")));
        assert_eq!(format_json("not json"), "not json");
    }
}
