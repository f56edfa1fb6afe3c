//! Parses the values that the user gives for provider settings and list arguments, and the file of IDs.

use std::path::Path;
use std::sync::Arc;

use denobridge_core::cty::{Value, json};
use denobridge_core::suggest::similar;
use denobridge_process::user_file;
use denobridge_pulumi::conversion::{Converter, ImportKey};
use denobridge_pulumi::property_value::PropertyMap;
use denobridge_pulumi::translate::outputs;
use denobridge_sdk_gen::{Field, ObjectNames, Shape};
use serde_json::Value as Json;

use super::Candidate;
use crate::hcl_writer::is_identifier;
use crate::{Error, Result};

/// Returns the input with this Terraform or Pulumi name.
pub(super) fn find_input<'n>(names: &'n ObjectNames, name: &str) -> Option<&'n Field> {
    names.by_terraform(name).or_else(|| names.by_pulumi(name)).filter(|field| field.is_input())
}

/// Adds a hint with the closest of the `known` names.
pub(super) fn with_suggestion<'k>(error: Error, name: &str, known: impl Iterator<Item = &'k str>) -> Error {
    match similar(name, known) {
        Some(name) => error.hint(format!("did you mean {name}?")),
        None => error,
    }
}

/// Parses the value of `field`. Strings are taken literally, and other values are JSON with Terraform's names. Errors
/// do not quote `text`.
pub(super) fn parse_value(field: &Field, text: &str) -> Result<Value> {
    let invalid =
        |reason: &dyn std::fmt::Display| Error::new(format!("invalid value for `{}`: {reason}", field.terraform));

    let json = match (&field.shape, serde_json::from_str(text)) {
        (Shape::String, _) | (Shape::Dynamic, Err(_)) => text.into(),
        (Shape::List(_) | Shape::Set(_), Ok(Json::Object(block))) => Json::Array(vec![block.into()]),
        (_, Ok(json)) => json,
        (_, Err(_)) => return Err(invalid(&"expected JSON")),
    };

    let ty = if field.shape == Shape::Dynamic { json::implied_type(&json) } else { field.ty.clone() };
    json::from_json(&json, &ty).map_err(|error| invalid(&error))
}

/// Converts arguments with Terraform's names to properties.
pub(super) fn to_properties(
    arguments: impl IntoIterator<Item = (Arc<str>, Value)>,
    names: &ObjectNames,
) -> PropertyMap {
    outputs::root(&Value::object(arguments), names)
}

/// Reads lines of the form `TYPE ID` or `TYPE.NAME ID`. An ID that is a JSON object is an identity.
pub(super) fn read_ids(file: &Path, converter: &Converter) -> Result<Vec<Candidate>> {
    let text = user_file::read_text(file).map_err(Error::io("read", file))?.replace("\r\n", "\n");

    let mut candidates = Vec::new();
    for (index, line) in text.split(['\n', '\r']).map(str::trim).enumerate() {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }

        let invalid = |problem: &str| Error::io("read", file)(format!("line {} {problem}", index + 1));
        let (type_name, name, id) = parse_line(line).ok_or_else(|| invalid("is not `TYPE ID` or `TYPE.NAME ID`"))?;
        let Some(type_name) = converter.resource_types().find(|known| ***known == *type_name) else {
            let error = invalid(&format!("has the unknown resource type {type_name}"));
            return Err(with_suggestion(error, type_name, converter.resource_types().map(|known| &**known)));
        };

        let key = match serde_json::from_str(&id) {
            Ok(identity) if converter.identity_schema(type_name).is_some() => ImportKey::Identity(identity),
            _ => ImportKey::Id(id),
        };
        candidates.push(Candidate {
            type_name: Arc::clone(type_name),
            key,
            display_name: String::new(),
            name: name.map(str::to_owned),
            is_explicit: true,
        });
    }

    Ok(candidates)
}

fn parse_line(line: &str) -> Option<(&str, Option<&str>, String)> {
    let (address, id) = line.split_once(char::is_whitespace)?;
    let id = parse_id(id.trim_start())?;

    let Some((type_name, name)) = address.split_once('.') else {
        return Some((address, None, id));
    };
    if name.starts_with('-') || !is_identifier(&name.replace('-', "_")) {
        return None;
    }

    Some((type_name, Some(name), id))
}

/// Removes the quotes around an ID and the comment after it.
fn parse_id(text: &str) -> Option<String> {
    // Only unquote the ID if the quotes enclose all of it. An ID such as `"schema"."table"` keeps its quotes.
    if let Some((id, rest)) = split_delimited(text)
        && without_comment(rest).is_empty()
    {
        return Some(id).filter(|id| !id.is_empty());
    }

    if text == "#" || text.starts_with("# ") {
        return None;
    }
    Some(without_comment(text).to_owned())
}

/// Splits `text` after its leading quoted string or JSON object.
fn split_delimited(text: &str) -> Option<(String, &str)> {
    if let Some(quoted) = text.strip_prefix('\'') {
        let (id, rest) = quoted.split_once('\'')?;
        return Some((id.to_owned(), rest));
    }

    let mut values = serde_json::Deserializer::from_str(text).into_iter::<Json>();
    let value = values.next()?.ok()?;
    let (source, rest) = text.split_at(values.byte_offset());
    match value {
        Json::String(id) => Some((id, rest)),
        Json::Object(_) => Some((source.to_owned(), rest)),
        _ => None,
    }
}

/// Strips a trailing comment. A comment starts with a `#` between spaces, so `build #1` remains an ID.
fn without_comment(text: &str) -> &str {
    for (position, _) in text.match_indices('#') {
        let before = &text[..position];
        let next = text[position + 1..].chars().next();
        if before.ends_with(char::is_whitespace) && next.is_none_or(char::is_whitespace) {
            return before.trim_end();
        }
    }

    text.trim_end()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removes_quotes_and_comments() {
        let cases = [
            ("a b  # note", "a b"),
            ("build #1", "build #1"),
            (r#""a # b" # note"#, "a # b"),
            ("'a b'", "a b"),
            (r#""a"."b""#, r#""a"."b""#),
            (r#"{"k": " # "} # note"#, r#"{"k": " # "}"#),
        ];

        for (text, id) in cases {
            assert_eq!(parse_id(text).as_deref(), Some(id));
        }
        assert_eq!(parse_id("# note"), None);
    }

    #[test]
    fn id_is_the_rest_of_the_line() {
        assert_eq!(parse_line("a_b  x y#z"), Some(("a_b", None, "x y#z".to_owned())));
        assert_eq!(parse_line("a_b.my-name\t{\"k\": 1}"), Some(("a_b", Some("my-name"), "{\"k\": 1}".to_owned())));
        for line in ["a_b", "a_b. x", "a_b.1 x", "a_b.c[0] x", "module.m.a_b.c x"] {
            assert_eq!(parse_line(line), None, "{line}");
        }
    }
}
