//! The JSON encoding of types: `"string"`, `["list","string"]`, `["object",{"name":"string"},["name"]]`.
//!
//! Each object level takes two JSON levels, so a general parser would reach its depth limit too early. This parser
//! applies the same limit as the other decoders.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use thiserror::Error;

use super::{ObjectType, Type, value::normalize};
use crate::limits::MAX_DEPTH;

/// An error from parsing a type.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("invalid type: {message}")]
pub struct TypeJsonError {
    /// The error message.
    pub message: String,
}

fn parse_error(message: impl Into<String>) -> TypeJsonError {
    TypeJsonError { message: message.into() }
}

/// Reads a type.
///
/// # Errors
/// The text is not a type, or exceeds [`crate::limits`].
pub fn decode(bytes: &[u8]) -> Result<Type, TypeJsonError> {
    decode_with_depth(bytes, MAX_DEPTH)
}

/// Reads a type that nests at most `depth` levels.
pub(super) fn decode_with_depth(bytes: &[u8], depth: usize) -> Result<Type, TypeJsonError> {
    let text = std::str::from_utf8(bytes).map_err(|_| parse_error("invalid UTF-8"))?;

    let mut reader = TypeParser { text, position: 0 };
    let ty = reader.read_type(depth)?;

    match reader.peek() {
        None => Ok(ty),
        Some(_) => Err(parse_error("unexpected trailing data after the type")),
    }
}

/// Writes a type, as compact JSON with sorted attribute names.
#[must_use]
pub fn encode(ty: &Type) -> Vec<u8> {
    let mut out = Vec::new();
    write_type(ty, &mut out);
    out
}

/// Converts a type to a JSON value, for embedding in a larger document.
pub(super) fn to_json(ty: &Type) -> serde_json::Value {
    use serde_json::{Value as Json, json};

    match ty {
        Type::String => "string".into(),
        Type::Number => "number".into(),
        Type::Bool => "bool".into(),
        Type::Dynamic => "dynamic".into(),
        Type::List(element) => json!(["list", to_json(element)]),
        Type::Set(element) => json!(["set", to_json(element)]),
        Type::Map(element) => json!(["map", to_json(element)]),
        Type::Tuple(elements) => json!(["tuple", elements.iter().map(to_json).collect::<Vec<_>>()]),
        Type::Object(object) => {
            let attributes: serde_json::Map<String, Json> =
                object.attributes.iter().map(|(name, ty)| (name.to_string(), to_json(ty))).collect();
            let optional: Vec<&str> = object.optional.iter().map(|name| &**name).collect();
            if optional.is_empty() { json!(["object", attributes]) } else { json!(["object", attributes, optional]) }
        }
    }
}

struct TypeParser<'t> {
    text: &'t str,
    position: usize,
}

impl TypeParser<'_> {
    /// Peeks at the next non-whitespace byte.
    fn peek(&mut self) -> Option<u8> {
        let rest = &self.text.as_bytes()[self.position..];
        let whitespace_len = rest.iter().take_while(|byte| matches!(byte, b' ' | b'\t' | b'\n' | b'\r')).count();
        self.position += whitespace_len;
        rest.get(whitespace_len).copied()
    }

    /// Consumes `byte` if it is next.
    fn eat(&mut self, byte: u8) -> bool {
        if self.peek() != Some(byte) {
            return false;
        }

        self.position += 1;
        true
    }

    fn expect(&mut self, byte: u8) -> Result<(), TypeJsonError> {
        if self.eat(byte) {
            Ok(())
        } else {
            Err(parse_error(format!("expected '{}' at byte {}", char::from(byte), self.position)))
        }
    }

    fn read_string(&mut self) -> Result<String, TypeJsonError> {
        if self.peek() != Some(b'"') {
            return Err(parse_error(format!("expected a quoted name at byte {}", self.position)));
        }

        let start = self.position;
        let bytes = self.text.as_bytes();
        let mut end = start + 1;
        loop {
            match bytes.get(end) {
                None => return Err(parse_error("unterminated string")),
                Some(b'"') => break,
                // An escaped quote does not end the string.
                Some(b'\\') => end += 2,
                Some(_) => end += 1,
            }
        }
        self.position = end + 1;

        let literal = self.text.get(start..self.position).ok_or_else(|| parse_error("invalid escape sequence"))?;
        serde_json::from_str(literal).map_err(|_| parse_error(format!("invalid name at byte {start}")))
    }

    fn read_type(&mut self, depth: usize) -> Result<Type, TypeJsonError> {
        // A primitive type is a bare string. Any other type is an array such as `["list", "string"]`.
        if !self.eat(b'[') {
            return match self.read_string()?.as_str() {
                "string" => Ok(Type::String),
                "number" => Ok(Type::Number),
                "bool" => Ok(Type::Bool),
                "dynamic" => Ok(Type::Dynamic),
                other => Err(parse_error(format!("unknown primitive type {other:?}"))),
            };
        }

        let Some(depth) = depth.checked_sub(1) else {
            return Err(parse_error(format!("nested more than {MAX_DEPTH} levels deep")));
        };

        let kind = self.read_string()?;
        self.expect(b',')?;

        let ty = match kind.as_str() {
            "list" => Type::list(self.read_type(depth)?),
            "set" => Type::set(self.read_type(depth)?),
            "map" => Type::map(self.read_type(depth)?),
            "object" => self.read_object(depth)?,
            "tuple" => Type::tuple(self.read_elements(|reader| reader.read_type(depth))?),
            other => return Err(parse_error(format!("unknown complex type {other:?}"))),
        };
        self.expect(b']')?;

        Ok(ty)
    }

    fn read_object(&mut self, depth: usize) -> Result<Type, TypeJsonError> {
        self.expect(b'{')?;

        let mut attributes = BTreeMap::new();
        if !self.eat(b'}') {
            loop {
                let name = normalize(&self.read_string()?);
                self.expect(b':')?;
                attributes.insert(name, self.read_type(depth)?);
                if !self.eat(b',') {
                    break;
                }
            }
            self.expect(b'}')?;
        }

        // The attribute types may be followed by a list of the optional attributes' names.
        let mut optional = BTreeSet::<Arc<str>>::new();
        if self.eat(b',') {
            let names = self.read_elements(|reader| Ok(normalize(&reader.read_string()?)))?;
            optional.extend(names);
        }

        if let Some(name) = optional.iter().find(|name| !attributes.contains_key(*name)) {
            return Err(parse_error(format!("optional attribute {name:?} is not declared in the object type")));
        }

        Ok(Type::Object(Arc::new(ObjectType { attributes, optional })))
    }

    fn read_elements<T>(
        &mut self,
        mut read: impl FnMut(&mut Self) -> Result<T, TypeJsonError>,
    ) -> Result<Vec<T>, TypeJsonError> {
        self.expect(b'[')?;
        if self.eat(b']') {
            return Ok(Vec::new());
        }

        let mut elements = vec![read(self)?];
        while self.eat(b',') {
            elements.push(read(self)?);
        }

        self.expect(b']')?;
        Ok(elements)
    }
}

fn write_type(ty: &Type, out: &mut Vec<u8>) {
    match ty {
        Type::String => out.extend_from_slice(b"\"string\""),
        Type::Number => out.extend_from_slice(b"\"number\""),
        Type::Bool => out.extend_from_slice(b"\"bool\""),
        Type::Dynamic => out.extend_from_slice(b"\"dynamic\""),
        Type::List(element) => write_collection(b"[\"list\",", element, out),
        Type::Set(element) => write_collection(b"[\"set\",", element, out),
        Type::Map(element) => write_collection(b"[\"map\",", element, out),
        Type::Tuple(elements) => {
            out.extend_from_slice(b"[\"tuple\",[");
            write_separated(elements.iter(), out, write_type);
            out.extend_from_slice(b"]]");
        }
        Type::Object(object) => {
            out.extend_from_slice(b"[\"object\",{");
            write_separated(object.attributes.iter(), out, |(name, ty), out| {
                write_string(name, out);
                out.push(b':');
                write_type(ty, out);
            });
            out.push(b'}');

            // The names of any optional attributes follow as a third array element.
            if !object.optional.is_empty() {
                out.extend_from_slice(b",[");
                write_separated(object.optional.iter(), out, |name, out| write_string(name, out));
                out.push(b']');
            }

            out.push(b']');
        }
    }
}

fn write_collection(opening: &[u8], element: &Type, out: &mut Vec<u8>) {
    out.extend_from_slice(opening);
    write_type(element, out);
    out.push(b']');
}

fn write_separated<T>(items: impl Iterator<Item = T>, out: &mut Vec<u8>, write: impl Fn(T, &mut Vec<u8>)) {
    for (position, item) in items.enumerate() {
        if position > 0 {
            out.push(b',');
        }
        write(item, out);
    }
}

/// Writes a string with Go's HTML-safe JSON escaping, because encoded types are sometimes compared as bytes.
fn write_string(text: &str, out: &mut Vec<u8>) {
    let escaped = serde_json::Value::from(text).to_string();
    for character in escaped.chars() {
        match character {
            '<' | '>' | '&' | '\u{2028}' | '\u{2029}' => {
                out.extend_from_slice(format!("\\u{:04x}", u32::from(character)).as_bytes());
            }
            _ => out.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, ty: &Type) {
        assert_eq!(decode(text.as_bytes()).unwrap(), *ty);
        assert_eq!(String::from_utf8(encode(ty)).unwrap(), text);
        assert_eq!(to_json(ty).to_string(), text);
    }

    #[test]
    fn round_trips_types() {
        check(r#""string""#, &Type::String);
        check(r#"["list",["map",["set","number"]]]"#, &Type::list(Type::map(Type::set(Type::Number))));
        check(r#"["tuple",[]]"#, &Type::tuple([]));
        check(r#"["tuple",["bool","dynamic"]]"#, &Type::tuple([Type::Bool, Type::Dynamic]));
        check(r#"["object",{}]"#, &Type::object::<&str>([]));
        let optional = Type::Object(Arc::new(ObjectType {
            attributes: [("a".into(), Type::String), ("b".into(), Type::Bool)].into(),
            optional: ["b".into()].into(),
        }));
        check(r#"["object",{"a":"string","b":"bool"},["b"]]"#, &optional);
    }

    #[test]
    fn parses_whitespace_and_escapes() {
        let ty = decode(" [ \"object\" , { \"\\u0061\\\"\" : \"string\" , \"e\u{301}\" : \"bool\" } ] ".as_bytes());
        assert_eq!(ty.unwrap(), Type::object([("a\"", Type::String), ("é", Type::Bool)]));
    }

    #[test]
    fn rejects_invalid_types() {
        for text in [
            "",
            "null",
            "5",
            "\"int\"",
            "\"list\"",
            "[]",
            "[\"list\"]",
            "[\"list\",\"string\",\"string\"]",
            "[\"list\",",
            "[\"object\",[]]",
            "[\"object\",{\"a\":\"string\"},[\"b\"]]",
            "[\"tuple\",\"string\"]",
            "\"string\" x",
            "\"string",
            "[\"object\",{\"a\\",
            "\"\\",
        ] {
            assert!(decode(text.as_bytes()).is_err(), "{text}");
        }
        assert!(decode(b"\"\xff\"").is_err());
    }

    #[test]
    fn rejects_deep_nesting() {
        let nested = |levels: usize| {
            let opening = "[\"object\",{\"a\":".repeat(levels);
            decode(format!("{opening}\"string\"{}", "}]".repeat(levels)).as_bytes())
        };
        assert_eq!(nested(MAX_DEPTH).unwrap().depth(), MAX_DEPTH);
        assert_eq!(nested(MAX_DEPTH + 1).unwrap_err().message, "nested more than 128 levels deep");
        assert!(nested(100_000).is_err());
    }
}
