//! Encodes property values as protobuf `Struct`s, with signatures for special objects and sentinels for unknowns.
//!
//! [`SIGNATURE_KEY`] identifies the kind of a special object. [`MAX_NESTING`] limits the depth of properties, and
//! [`MAX_RECORD_NESTING`] that of state metadata.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_core::hinted::HintLine;
use denobridge_sdk_gen::PropertyPath;
use prost_types::value::Kind;
use prost_types::{ListValue, Value};
use thiserror::Error;

use super::{
    Archive, ArchiveContent, Asset, AssetContent, ErrorPath, Output, PropertyMap, PropertyValue, ResourceReference,
    ResourceReferenceId,
};
use crate::proto::Struct;

/// The key that identifies a special object.
pub const SIGNATURE_KEY: &str = "4dabf18193072939515e22adb298388d";

/// The maximum depth of a property, counting objects, arrays and secrets. A deeper value could be stored but never read
/// back, which would make the resource impossible to delete.
///
/// The raw state of a dynamic value includes its type, which takes two JSON levels per value level. The JSON parser
/// accepts 128 levels.
pub const MAX_NESTING: usize = 60;

/// The maximum depth of state metadata (names with two leading underscores), which can take several levels per value
/// level. Go's protobuf decoder accepts more than 3,000.
pub const MAX_RECORD_NESTING: usize = 400;

// The protobuf decoder must keep enough levels for `decode` to detect excessive nesting.
const _: () = assert!(crate::proto::MAX_VALUE_DEPTH == MAX_RECORD_NESTING + 2);

pub(super) mod signature {
    pub(crate) const SECRET: &str = "1b47061264138c4ac30d75fd1eb44270";
    pub(super) const OUTPUT: &str = "d0e6a833031e9bbcd3f4e8bde6ca49a4";
    pub(super) const RESOURCE: &str = "5cf8f73096256a8f31e491e813e4eb8e";
    pub(super) const ASSET: &str = "c44067f5952c0a294b673a41bacd8c17";
    pub(super) const ARCHIVE: &str = "0def7320c3a5731c473e5ecbe6d01bc7";
    pub(super) const BYTES: &str = "803fd3297a5875dc03ca845dda5d2a98";
}

/// The sentinel for an unknown value, and the only one that the engine and denobridge send.
pub const UNKNOWN: &str = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

/// Sentinels for typed unknown values. They are accepted but never sent.
const TYPED_UNKNOWN_SENTINELS: [&str; 6] = [
    "1c4a061d-8072-4f0a-a4cb-0ff528b18fe7",
    "3eeb2bf0-c639-47a8-9e75-3b44932eb421",
    "6a19a0b0-7e62-4c92-b797-7f8e31da9cc2",
    "030794c1-ac77-496b-92df-f27374a8bd58",
    "e48ece36-62e2-4504-bad9-02848725956a",
    "dd056dcd-154b-4c76-9bd3-c8f88648b5ff",
];

/// Returns `true` if a string is a sentinel for an unknown value.
#[must_use]
pub fn is_unknown(text: &str) -> bool {
    text == UNKNOWN || TYPED_UNKNOWN_SENTINELS.contains(&text)
}

/// Returns `true` if a protobuf JSON object is a secret or a secret output.
pub(crate) fn has_secret_signature(fields: &serde_json::Map<String, serde_json::Value>) -> bool {
    match fields.get(SIGNATURE_KEY).and_then(serde_json::Value::as_str) {
        Some(signature::SECRET) => true,
        Some(signature::OUTPUT) => fields.get("secret") == Some(&serde_json::Value::Bool(true)),
        _ => false,
    }
}

/// An error decoding a property value.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("failed to decode a property value from the Pulumi engine{}: {problem}", path_suffix(&.path.to_path()))]
pub struct WireError {
    path: ErrorPath,
    /// The cause. It never includes a value.
    pub problem: WireErrorKind,
}

pub(crate) fn path_suffix(path: &PropertyPath) -> String {
    if path.is_root() { String::new() } else { format!(" at `{path}`") }
}

impl WireError {
    fn prepend_key(self, name: &str) -> Self {
        Self { path: self.path.prepend_key(name), ..self }
    }

    fn prepend_index(self, index: usize) -> Self {
        Self { path: self.path.prepend_index(index), ..self }
    }
}

/// The cause of a [`WireError`].
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum WireErrorKind {
    /// A special object has an unknown signature.
    #[error("unknown signature `{0}`")]
    Signature(String),
    /// A field of a special object is missing or has the wrong type.
    #[error("{kind} has a missing or invalid `{member}` field")]
    Member {
        /// The kind of object.
        kind: &'static str,
        /// The field name.
        member: &'static str,
    },
    /// Nested too deeply.
    #[error(
        "the value exceeds the maximum nesting depth of {MAX_NESTING} levels of objects, lists and secrets\n{hint}",
        hint = HintLine("flatten the value, or pass part of it as a JSON string, for example with `fn::toJSON`")
    )]
    TooDeep,
}

/// Decodes a protobuf `Struct` into properties. A missing message decodes to an empty map.
///
/// # Errors
/// See [`WireErrorKind`].
pub fn decode(message: Option<Struct>) -> Result<PropertyMap, WireError> {
    let mut properties = PropertyMap::new();

    for (key, value) in message.unwrap_or_default().fields {
        // Keys with two leading underscores hold state metadata, which may nest deeper than properties.
        let levels = if key.starts_with("__") { MAX_RECORD_NESTING } else { MAX_NESTING };
        let value = decode_value(value, levels).map_err(|mut error| {
            if error.problem == WireErrorKind::TooDeep {
                // The full path would be too long to display.
                error.path = ErrorPath::default();
            }
            error.prepend_key(&key)
        })?;
        properties.insert(key, value);
    }

    Ok(properties)
}

/// Encodes properties as a protobuf `Struct`.
#[must_use]
pub fn encode(properties: &PropertyMap) -> Struct {
    Struct { fields: encode_fields(properties) }
}

fn encode_fields(properties: &PropertyMap) -> Fields {
    properties.iter().map(|(key, value)| (key.clone(), encode_value(value))).collect()
}

type Fields = BTreeMap<String, Value>;

fn wire_error<T>(problem: WireErrorKind) -> Result<T, WireError> {
    Err(WireError { path: ErrorPath::default(), problem })
}

/// Decodes entries with a remaining depth of `levels`.
fn decode_fields(fields: Fields, levels: usize) -> Result<PropertyMap, WireError> {
    fields
        .into_iter()
        .map(|(key, value)| match decode_value(value, levels) {
            Ok(value) => Ok((key, value)),
            Err(error) => Err(error.prepend_key(&key)),
        })
        .collect()
}

/// Decodes a value within the remaining depth.
fn decode_value(value: Value, levels: usize) -> Result<PropertyValue, WireError> {
    let child_levels = || match levels.checked_sub(1) {
        Some(levels) => Ok(levels),
        None => wire_error(WireErrorKind::TooDeep),
    };

    Ok(match value.kind {
        None | Some(Kind::NullValue(_)) => PropertyValue::Null,
        Some(Kind::BoolValue(value)) => PropertyValue::Bool(value),
        Some(Kind::NumberValue(value)) => PropertyValue::Number(value),
        Some(Kind::StringValue(text)) if is_unknown(&text) => PropertyValue::Unknown,
        Some(Kind::StringValue(text)) => PropertyValue::String(text),
        Some(Kind::ListValue(list)) => {
            let levels = child_levels()?;
            let items = list
                .values
                .into_iter()
                .enumerate()
                .map(|(index, value)| decode_value(value, levels).map_err(|error| error.prepend_index(index)))
                .collect::<Result<_, _>>()?;
            PropertyValue::Array(items)
        }
        Some(Kind::StructValue(object)) => decode_object(object.fields, child_levels()?)?,
    })
}

fn decode_object(mut fields: Fields, levels: usize) -> Result<PropertyValue, WireError> {
    // Pulumi encodes special values, such as secrets, as objects with a signature. Any other object is plain data.
    let Some(kind) = fields.get(SIGNATURE_KEY).and_then(as_str).map(str::to_owned) else {
        return decode_fields(fields, levels).map(PropertyValue::Object);
    };

    match kind.as_str() {
        signature::SECRET => match fields.remove("value") {
            Some(inner) => Ok(decode_value(inner, levels)?.into_secret()),
            None => wire_error(WireErrorKind::Member { kind: "secret", member: "value" }),
        },
        signature::OUTPUT => decode_output(fields, levels),
        signature::RESOURCE => decode_resource(&fields),
        signature::ASSET => Ok(PropertyValue::Asset(Asset {
            hash: string_field(&fields, "hash"),
            content: string_field(&fields, "text")
                .map(AssetContent::Text)
                .or_else(|| non_empty_field(&fields, "path").map(AssetContent::Path))
                .or_else(|| non_empty_field(&fields, "uri").map(AssetContent::Uri)),
        })),
        signature::ARCHIVE => decode_archive(fields, levels),
        signature::BYTES => match string_field(&fields, "value").and_then(|text| STANDARD.decode(text).ok()) {
            // Valid UTF-8 becomes a string, so that each value has one representation.
            Some(bytes) => Ok(match String::from_utf8(bytes) {
                Ok(text) => PropertyValue::String(text),
                Err(error) => PropertyValue::Bytes(error.into_bytes()),
            }),
            None => wire_error(WireErrorKind::Member { kind: "byte string", member: "value" }),
        },
        other => wire_error(WireErrorKind::Signature(other.to_owned())),
    }
}

fn decode_output(mut fields: Fields, levels: usize) -> Result<PropertyValue, WireError> {
    let value = match fields.remove("value") {
        Some(inner) => Some(Box::new(decode_value(inner, levels)?)),
        None => None,
    };

    let secret = matches!(fields.get("secret").and_then(|value| value.kind.as_ref()), Some(Kind::BoolValue(true)));
    let dependencies = match fields.get("dependencies").and_then(|value| value.kind.as_ref()) {
        Some(Kind::ListValue(list)) => list.values.iter().filter_map(as_str).map(str::to_owned).collect(),
        _ => Vec::new(),
    };

    Ok(PropertyValue::Output(Output { value, secret, dependencies }))
}

fn decode_resource(fields: &Fields) -> Result<PropertyValue, WireError> {
    let Some(urn) = string_field(fields, "urn") else {
        return wire_error(WireErrorKind::Member { kind: "resource reference", member: "urn" });
    };

    let id = string_field(fields, "id").map(|id| {
        if id.is_empty() || is_unknown(&id) { ResourceReferenceId::Unknown } else { ResourceReferenceId::Known(id) }
    });
    let package_version = string_field(fields, "packageVersion").unwrap_or_default();

    Ok(PropertyValue::Resource(ResourceReference { urn, id, package_version }))
}

fn decode_archive(mut fields: Fields, levels: usize) -> Result<PropertyValue, WireError> {
    let hash = string_field(&fields, "hash");
    let content = match fields.remove("assets").and_then(|value| value.kind) {
        Some(Kind::StructValue(assets)) => Some(ArchiveContent::Assets(decode_fields(assets.fields, levels)?)),
        _ => non_empty_field(&fields, "path")
            .map(ArchiveContent::Path)
            .or_else(|| non_empty_field(&fields, "uri").map(ArchiveContent::Uri)),
    };
    Ok(PropertyValue::Archive(Archive { hash, content }))
}

fn as_str(value: &Value) -> Option<&str> {
    match &value.kind {
        Some(Kind::StringValue(text)) => Some(text),
        _ => None,
    }
}

fn string_field(fields: &Fields, field: &str) -> Option<String> {
    fields.get(field).and_then(as_str).map(str::to_owned)
}

/// Returns a non-empty field. SDKs write empty strings for unused fields.
fn non_empty_field(fields: &Fields, field: &str) -> Option<String> {
    string_field(fields, field).filter(|text| !text.is_empty())
}

pub(super) fn encode_value(value: &PropertyValue) -> Value {
    let kind = match value {
        PropertyValue::Null => Kind::NullValue(0),
        PropertyValue::Bool(value) => Kind::BoolValue(*value),
        PropertyValue::Number(value) => Kind::NumberValue(*value),
        PropertyValue::String(text) => Kind::StringValue(text.clone()),
        PropertyValue::Unknown => Kind::StringValue(UNKNOWN.to_owned()),
        PropertyValue::Array(items) => Kind::ListValue(ListValue { values: items.iter().map(encode_value).collect() }),
        PropertyValue::Object(entries) => struct_value(encode_fields(entries)),
        PropertyValue::Bytes(bytes) => {
            encode_special_object(signature::BYTES, [("value", Some(string_value(STANDARD.encode(bytes))))])
        }
        PropertyValue::Secret(inner) => {
            encode_special_object(signature::SECRET, [("value", Some(encode_value(inner)))])
        }
        PropertyValue::Output(output) => encode_output(output),
        PropertyValue::Asset(asset) => encode_asset(asset),
        PropertyValue::Archive(archive) => encode_archive(archive),
        PropertyValue::Resource(reference) => encode_resource(reference),
    };
    Value { kind: Some(kind) }
}

fn encode_output(output: &Output) -> Kind {
    let value = output.value.as_deref().map(encode_value);
    let secret = output.secret.then_some(Value { kind: Some(Kind::BoolValue(true)) });
    let dependencies = if output.dependencies.is_empty() {
        None
    } else {
        let values = output.dependencies.iter().map(string_value).collect();
        Some(Value { kind: Some(Kind::ListValue(ListValue { values })) })
    };

    encode_special_object(signature::OUTPUT, [("value", value), ("secret", secret), ("dependencies", dependencies)])
}

fn encode_asset(asset: &Asset) -> Kind {
    let content = match &asset.content {
        Some(AssetContent::Text(text)) => ("text", Some(string_value(text.as_str()))),
        Some(AssetContent::Path(path)) => ("path", Some(string_value(path.as_str()))),
        Some(AssetContent::Uri(uri)) => ("uri", Some(string_value(uri.as_str()))),
        None => ("text", None),
    };
    encode_special_object(signature::ASSET, [("hash", asset.hash.as_deref().map(string_value)), content])
}

fn encode_archive(archive: &Archive) -> Kind {
    let content = match &archive.content {
        Some(ArchiveContent::Assets(assets)) => {
            ("assets", Some(Value { kind: Some(struct_value(encode_fields(assets))) }))
        }
        Some(ArchiveContent::Path(path)) => ("path", Some(string_value(path.as_str()))),
        Some(ArchiveContent::Uri(uri)) => ("uri", Some(string_value(uri.as_str()))),
        None => ("path", None),
    };
    encode_special_object(signature::ARCHIVE, [("hash", archive.hash.as_deref().map(string_value)), content])
}

fn encode_resource(reference: &ResourceReference) -> Kind {
    let id = reference.id.as_ref().map(|id| match id {
        ResourceReferenceId::Unknown => string_value(UNKNOWN),
        ResourceReferenceId::Known(id) => string_value(id.as_str()),
    });
    let version = match reference.package_version.as_str() {
        "" => None,
        version => Some(string_value(version)),
    };

    encode_special_object(
        signature::RESOURCE,
        [("urn", Some(string_value(reference.urn.as_str()))), ("id", id), ("packageVersion", version)],
    )
}

fn string_value(text: impl Into<String>) -> Value {
    Value { kind: Some(Kind::StringValue(text.into())) }
}

fn encode_special_object<const N: usize>(signature: &str, members: [(&str, Option<Value>); N]) -> Kind {
    let mut fields = Fields::from([(SIGNATURE_KEY.to_owned(), string_value(signature))]);
    for (name, value) in members {
        if let Some(value) = value {
            fields.insert(name.to_owned(), value);
        }
    }
    struct_value(fields)
}

fn struct_value(fields: Fields) -> Kind {
    Kind::StructValue(prost_types::Struct { fields })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use prost::Message as _;

    use super::*;

    fn any_value() -> impl Strategy<Value = PropertyValue> {
        let text = "[ -~é\u{0}]{0,6}";
        let leaf = prop_oneof![
            Just(PropertyValue::Null),
            Just(PropertyValue::Unknown),
            any::<bool>().prop_map(PropertyValue::Bool),
            any::<i32>().prop_map(|number| PropertyValue::Number(f64::from(number) / 8.0)),
            text.prop_map(PropertyValue::String),
            Just(PropertyValue::Bytes(vec![0xff, 0x00])),
            (proptest::option::of("[0-9a-f]{4}"), "[a-z]{1,4}", 0..4).prop_map(|(hash, location, which)| {
                PropertyValue::Asset(Asset {
                    hash,
                    content: match which {
                        0 => Some(AssetContent::Text(location)),
                        1 => Some(AssetContent::Path(location)),
                        2 => Some(AssetContent::Uri(location)),
                        _ => None,
                    },
                })
            }),
            (any::<bool>(), "[a-z]{1,4}").prop_map(|(known, id)| PropertyValue::Resource(ResourceReference {
                urn: "urn:pulumi:s::p::t::n".to_owned(),
                id: Some(if known { ResourceReferenceId::Known(id) } else { ResourceReferenceId::Unknown }),
                package_version: String::new(),
            })),
        ];
        leaf.prop_recursive(4, 32, 4, move |inner| {
            prop_oneof![
                proptest::collection::vec(inner.clone(), 0..4).prop_map(PropertyValue::Array),
                proptest::collection::btree_map(text, inner.clone(), 0..4).prop_map(PropertyValue::Object),
                inner.clone().prop_map(PropertyValue::into_secret),
                (proptest::option::of(inner.clone()), any::<bool>()).prop_map(|(value, secret)| {
                    PropertyValue::Output(Output {
                        value: value.map(Box::new),
                        secret,
                        dependencies: vec!["urn:a".to_owned()],
                    })
                }),
                proptest::collection::btree_map("[a-z]{1,3}", inner, 0..3).prop_map(|assets| {
                    PropertyValue::Archive(Archive { hash: None, content: Some(ArchiveContent::Assets(assets)) })
                }),
            ]
        })
    }

    proptest! {
        #[test]
        fn values_round_trip(value in proptest::collection::btree_map("[ -~]{0,6}", any_value(), 0..4)) {
            prop_assert_eq!(decode(Some(encode(&value))).expect("decodes"), value);
        }
    }

    fn object(members: &[(&str, Value)]) -> Struct {
        let fields = members.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect();
        Struct { fields: BTreeMap::from([("p".to_owned(), Value { kind: Some(struct_value(fields)) })]) }
    }

    #[test]
    fn decodes_nested_unknown_sentinels() {
        for sentinel in TYPED_UNKNOWN_SENTINELS.iter().chain([&UNKNOWN]) {
            let decoded = decode(Some(object(&[("q", string_value(*sentinel))]))).expect("decodes");
            assert_eq!(decoded["p"], PropertyValue::Object(BTreeMap::from([("q".to_owned(), PropertyValue::Unknown)])));
        }
        let encoded = encode(&BTreeMap::from([("p".to_owned(), PropertyValue::Unknown)]));
        assert_eq!(as_str(&encoded.fields["p"]), Some(UNKNOWN));
    }

    #[test]
    fn rejects_malformed_special_objects() {
        let unknown = decode(Some(object(&[(SIGNATURE_KEY, string_value("beef"))]))).expect_err("unknown signature");
        assert_eq!(
            unknown.to_string(),
            "failed to decode a property value from the Pulumi engine at `p`: unknown signature `beef`"
        );
        let bare = decode(Some(object(&[(SIGNATURE_KEY, string_value(signature::SECRET))]))).expect_err("no value");
        assert_eq!(bare.problem, WireErrorKind::Member { kind: "secret", member: "value" });
    }

    #[test]
    fn debug_output_redacts_secrets() {
        let value = PropertyValue::Object(BTreeMap::from([("a".to_owned(), PropertyValue::from("x").into_secret())]));
        assert_eq!(format!("{value:?}"), r#"{"a": [secret]}"#);
    }

    #[test]
    fn depth_is_bounded() {
        for (name, max) in [("p", MAX_NESTING), ("__p", MAX_RECORD_NESTING)] {
            let nested = |levels| {
                let value = (0..levels).fold(PropertyValue::Null, |value, _| PropertyValue::Array(vec![value]));
                BTreeMap::from([(name.to_owned(), value)])
            };
            let decoded = |levels| {
                let message = encode(&nested(levels)).encode_to_vec();
                decode(Some(Struct::decode(message.as_slice()).expect("a message")))
            };
            assert_eq!(nested(max)[name].nesting(), max);
            assert_eq!(decoded(max), Ok(nested(max)));
            for deeper in [max + 1, 600] {
                let error = decoded(deeper).expect_err("too deep");
                assert_eq!(
                    (&error.problem, error.path.to_path().to_string()),
                    (&WireErrorKind::TooDeep, name.to_owned())
                );
            }
        }
    }
}
