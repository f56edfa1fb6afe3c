//! Parses YAML within limits. Aliases can multiply a document's size, and nested brackets take quadratic time to scan.

use std::fmt;

use denobridge_core::syntax_hints;
use serde::de::{self, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Number, Value as Json};

/// The approximate memory of one value, without its text.
const VALUE_BYTES: usize = 64;
/// The memory that each byte of a file may expand to. Files without aliases stay below it.
const BYTES_PER_INPUT_BYTE: usize = 16;
/// The additional memory that the aliases of all files may use.
const ALIAS_BYTES: usize = 64 << 20;
/// How many brackets may be open. This is well above the parser's own limit, because brackets in prose count too.
const MAX_OPEN_BRACKETS: usize = 1000;

/// Parses the YAML files of one document.
pub(super) struct YamlParser {
    remaining_bytes: usize,
}

impl YamlParser {
    pub(super) fn new() -> Self {
        Self { remaining_bytes: ALIAS_BYTES }
    }

    pub(super) fn parse(&mut self, text: &str) -> Result<Json, String> {
        if let Some(line) = find_deep_nesting(text) {
            return Err(format!("invalid YAML: brackets are nested too deeply at line {line}"));
        }

        self.remaining_bytes = self.remaining_bytes.saturating_add(text.len().saturating_mul(BYTES_PER_INPUT_BYTE));
        let deserializer = yaml_serde::Deserializer::from_str(text);
        self.deserialize(deserializer).map_err(|error| {
            let line = error.location().map_or(0, |location| location.line());
            format!("invalid YAML: {error}{}", syntax_hints::yaml_hint(text, line))
        })
    }

    fn charge<E: de::Error>(&mut self, bytes: usize) -> Result<(), E> {
        let remaining = self.remaining_bytes.checked_sub(bytes);
        self.remaining_bytes = remaining.ok_or_else(|| E::custom("aliases make the document too large"))?;
        Ok(())
    }
}

impl<'de> DeserializeSeed<'de> for &mut YamlParser {
    type Value = Json;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Json, D::Error> {
        self.charge(VALUE_BYTES)?;
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for &mut YamlParser {
    type Value = Json;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("any valid JSON value")
    }

    fn visit_unit<E>(self) -> Result<Json, E> {
        Ok(Json::Null)
    }

    fn visit_none<E>(self) -> Result<Json, E> {
        Ok(Json::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_i128<E>(self, value: i128) -> Result<Json, E> {
        Ok(Number::from_i128(value).map_or(Json::Null, Json::Number))
    }

    fn visit_u128<E>(self, value: u128) -> Result<Json, E> {
        Ok(Number::from_u128(value).map_or(Json::Null, Json::Number))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Json, E> {
        Ok(value.into())
    }

    fn visit_str<E: de::Error>(self, value: &str) -> Result<Json, E> {
        self.charge(value.len())?;
        Ok(value.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut sequence: A) -> Result<Json, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = sequence.next_element_seed(&mut *self)? {
            items.push(item);
        }
        Ok(Json::Array(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut mapping: A) -> Result<Json, A::Error> {
        let mut fields = Map::new();
        while let Some(key) = mapping.next_key::<String>()? {
            self.charge(key.len())?;
            fields.insert(key, mapping.next_value_seed(&mut *self)?);
        }
        Ok(Json::Object(fields))
    }
}

/// Returns the number of the line at which too many brackets are open.
///
/// The parser scans the whole text before it applies its own limit, so this check has to come first.
fn find_deep_nesting(text: &str) -> Option<usize> {
    let mut depth = 0;
    let mut quote = None;
    // The last byte outside quotes that is not white space.
    let mut previous = b' ';

    for (index, line) in text.lines().enumerate() {
        let mut bytes = line.bytes();
        while let Some(byte) = bytes.next() {
            match (quote, byte) {
                (Some(b'"'), b'\\') => _ = bytes.next(),
                (Some(open), _) if byte == open => quote = None,
                (Some(_), _) | (None, b' ' | b'\t') => continue,
                // Between brackets, a quote at the start of a value begins a string, whose brackets do not count.
                (None, b'"' | b'\'') if depth > 0 && b"[{,:'".contains(&previous) => quote = Some(byte),
                (None, b'[' | b'{') => depth += 1,
                (None, b']' | b'}') if depth > 0 => depth -= 1,
                _ => {}
            }
            previous = byte;

            if depth > MAX_OPEN_BRACKETS {
                return Some(index + 1);
            }
        }

        // An unclosed quote in prose must not hide the rest of the text.
        quote = None;
    }

    None
}
