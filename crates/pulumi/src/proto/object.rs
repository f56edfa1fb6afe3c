//! A `google.protobuf.Struct` decoder that supports deeply nested properties.
//!
//! prost accepts 100 nested messages, whereas Go accepts 10,000. Each object takes three messages (struct, entry and
//! value), so prost fails at 33 objects. Stored state can be deeper, because a raw state delta takes up to five objects
//! per level. This module therefore decodes the whole `Struct` with its own limit.

use std::collections::BTreeMap;

use bytes::{Buf, BufMut, Bytes};
use prost::encoding::{self, DecodeContext, WireType};
use prost::{DecodeError, Message};
use prost_types::value::Kind;
use prost_types::{ListValue, Value};

/// The field numbers in `google/protobuf/struct.proto`.
mod tags {
    pub(super) const STRUCT_FIELDS: u32 = 1;
    pub(super) const LIST_VALUES: u32 = 1;

    pub(super) const ENTRY_KEY: u32 = 1;
    pub(super) const ENTRY_VALUE: u32 = 2;

    pub(super) const NULL_VALUE: u32 = 1;
    pub(super) const NUMBER_VALUE: u32 = 2;
    pub(super) const STRING_VALUE: u32 = 3;
    pub(super) const BOOL_VALUE: u32 = 4;
    pub(super) const STRUCT_VALUE: u32 = 5;
    pub(super) const LIST_VALUE: u32 = 6;
}

/// The depth beyond which the decoder drops values. It exceeds the limit of `wire::decode`, so that function still
/// detects and reports excessive nesting.
pub(crate) const MAX_VALUE_DEPTH: usize = 402;

/// An object with its entries in order of name.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Struct {
    /// The entries.
    pub fields: BTreeMap<String, Value>,
}

impl From<Struct> for prost_types::Struct {
    fn from(object: Struct) -> Self {
        Self { fields: object.fields }
    }
}

impl From<prost_types::Struct> for Struct {
    fn from(object: prost_types::Struct) -> Self {
        Self { fields: object.fields }
    }
}

impl Message for Struct {
    fn encode_raw(&self, buffer: &mut impl BufMut) {
        use encoding::{message, string};
        encoding::btree_map::encode(
            string::encode,
            string::encoded_len,
            message::encode,
            message::encoded_len,
            tags::STRUCT_FIELDS,
            &self.fields,
            buffer,
        );
    }

    fn encoded_len(&self) -> usize {
        use encoding::{message, string};
        encoding::btree_map::encoded_len(string::encoded_len, message::encoded_len, tags::STRUCT_FIELDS, &self.fields)
    }

    fn merge_field(
        &mut self,
        tag: u32,
        wire_type: WireType,
        buffer: &mut impl Buf,
        _: DecodeContext,
    ) -> Result<(), DecodeError> {
        merge_entry(&mut self.fields, tag, wire_type, buffer, 0)
    }

    fn clear(&mut self) {
        self.fields.clear();
    }
}

/// Decodes one entry of an object nested inside `depth` values.
fn merge_entry(
    fields: &mut BTreeMap<String, Value>,
    tag: u32,
    wire_type: WireType,
    buffer: &mut impl Buf,
    depth: usize,
) -> Result<(), DecodeError> {
    if tag != tags::STRUCT_FIELDS {
        return skip_unknown_field(tag, wire_type, buffer);
    }

    let mut key = String::new();
    let mut value = Value::default();
    let mut entry = read_message(wire_type, buffer)?;
    while entry.has_remaining() {
        let (tag, wire_type) = encoding::decode_key(&mut entry)?;
        match tag {
            tags::ENTRY_KEY => encoding::string::merge(wire_type, &mut key, &mut entry, DecodeContext::default())?,
            tags::ENTRY_VALUE => merge_value(&mut value, &mut read_message(wire_type, &mut entry)?, depth + 1)?,
            _ => skip_unknown_field(tag, wire_type, &mut entry)?,
        }
    }

    fields.insert(key, value);
    Ok(())
}

/// Decodes a protobuf `Value` into `value`. A top-level property has a `depth` of 1.
fn merge_value(value: &mut Value, buffer: &mut Bytes, depth: usize) -> Result<(), DecodeError> {
    // Stop recursing without an error. `wire::decode` has a lower limit and reports the excessive nesting.
    if depth > MAX_VALUE_DEPTH {
        return Ok(());
    }

    while buffer.has_remaining() {
        let (tag, wire_type) = encoding::decode_key(buffer)?;
        let context = DecodeContext::default();

        value.kind = Some(match tag {
            tags::NULL_VALUE => {
                let mut null = 0;
                encoding::int32::merge(wire_type, &mut null, buffer, context)?;
                Kind::NullValue(null)
            }
            tags::NUMBER_VALUE => {
                let mut number = 0.0;
                encoding::double::merge(wire_type, &mut number, buffer, context)?;
                Kind::NumberValue(number)
            }
            tags::STRING_VALUE => {
                let mut text = String::new();
                encoding::string::merge(wire_type, &mut text, buffer, context)?;
                Kind::StringValue(text)
            }
            tags::BOOL_VALUE => {
                let mut bool = false;
                encoding::bool::merge(wire_type, &mut bool, buffer, context)?;
                Kind::BoolValue(bool)
            }
            tags::STRUCT_VALUE => Kind::StructValue(decode_object(read_message(wire_type, buffer)?, depth)?),
            tags::LIST_VALUE => Kind::ListValue(decode_list(read_message(wire_type, buffer)?, depth)?),
            _ => {
                skip_unknown_field(tag, wire_type, buffer)?;
                continue;
            }
        });
    }

    Ok(())
}

fn decode_object(mut message: Bytes, depth: usize) -> Result<prost_types::Struct, DecodeError> {
    let mut fields = BTreeMap::new();
    while message.has_remaining() {
        let (tag, wire_type) = encoding::decode_key(&mut message)?;
        merge_entry(&mut fields, tag, wire_type, &mut message, depth)?;
    }
    Ok(prost_types::Struct { fields })
}

fn decode_list(mut buffer: Bytes, depth: usize) -> Result<ListValue, DecodeError> {
    let mut values = Vec::new();
    while buffer.has_remaining() {
        match encoding::decode_key(&mut buffer)? {
            (tags::LIST_VALUES, wire_type) => {
                let mut value = Value::default();
                merge_value(&mut value, &mut read_message(wire_type, &mut buffer)?, depth + 1)?;
                values.push(value);
            }
            (tag, wire_type) => skip_unknown_field(tag, wire_type, &mut buffer)?,
        }
    }
    Ok(ListValue { values })
}

fn read_message(wire_type: WireType, buffer: &mut impl Buf) -> Result<Bytes, DecodeError> {
    let mut message = Bytes::new();
    encoding::bytes::merge(wire_type, &mut message, buffer, DecodeContext::default())?;
    Ok(message)
}

fn skip_unknown_field(tag: u32, wire_type: WireType, buffer: &mut impl Buf) -> Result<(), DecodeError> {
    encoding::skip_field(wire_type, tag, buffer, DecodeContext::default())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value(kind: Kind) -> Value {
        Value { kind: Some(kind) }
    }

    fn nested_value(levels: usize) -> Value {
        (0..levels).fold(value(Kind::BoolValue(true)), |inner, level| {
            value(match level % 2 {
                0 => Kind::ListValue(ListValue { values: vec![inner] }),
                _ => Kind::StructValue(prost_types::Struct { fields: [("a".to_owned(), inner)].into() }),
            })
        })
    }

    fn nesting_depth(mut value: &Value) -> usize {
        for level in 0.. {
            let inner = match &value.kind {
                Some(Kind::ListValue(list)) => list.values.first(),
                Some(Kind::StructValue(object)) => object.fields.get("a"),
                _ => None,
            };
            let Some(inner) = inner else { return level };
            value = inner;
        }
        0
    }

    fn round_trip(object: &Struct) -> Struct {
        Struct::decode(object.encode_to_vec().as_slice()).expect("decodes")
    }

    #[test]
    fn encoding_matches_protobuf_struct() {
        let kinds = [
            Kind::NullValue(0),
            Kind::NumberValue(-1.5),
            Kind::StringValue("é".to_owned()),
            Kind::BoolValue(true),
            Kind::ListValue(ListValue { values: vec![value(Kind::NullValue(0)), Value { kind: None }] }),
            Kind::StructValue(prost_types::Struct::default()),
        ];
        let fields = kinds.into_iter().enumerate().map(|(index, kind)| (index.to_string(), value(kind))).collect();
        let object = Struct { fields };
        let theirs = prost_types::Struct::from(object.clone());
        assert_eq!(object.encode_to_vec(), theirs.encode_to_vec());
        assert_eq!(round_trip(&object), object);
        assert!(Struct::decode(&object.encode_to_vec()[..20]).is_err(), "what is cut off is no object");
    }

    #[test]
    fn skips_unknown_fields() {
        // A field 9 beside the entry, inside of it and inside of its value.
        let bytes = [0x48, 1, 0x0a, 12, 0x0a, 1, b'k', 0x12, 5, 0x20, 1, 0x4a, 1, 7, 0x48, 3];
        let object = Struct::decode(&bytes[..]).expect("decodes");
        assert_eq!(object.fields, [("k".to_owned(), value(Kind::BoolValue(true)))].into());
    }

    #[test]
    fn truncates_excessive_nesting() {
        let object = |levels| Struct { fields: [("p".to_owned(), nested_value(levels))].into() };
        for deep in [40, MAX_VALUE_DEPTH - 1] {
            assert_eq!(round_trip(&object(deep)), object(deep), "{deep}");
        }
        assert_eq!(nesting_depth(&round_trip(&object(2_000)).fields["p"]), MAX_VALUE_DEPTH);
    }
}
