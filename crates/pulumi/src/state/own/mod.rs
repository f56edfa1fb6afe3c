//! The state format for scripts and framework providers.
//!
//! The outputs include one or two records:
//!
//! - [`META`]: a plaintext JSON string with the format version, schema version, private data, identity and `ValueMetadata`.
//! - `SENSITIVE_META`: an optional secret with the facts about secret values. It also holds the private data if the
//!   resource has any secret or write-only value, because private data can contain, for example, a password digest.
//!
//! A state without secrets therefore has no encrypted values, and details of a secret, such as map keys or digits, are
//! never stored in plaintext.

#[cfg(test)]
mod tests;
mod value_metadata;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use denobridge_core::cty::Value;
use denobridge_sdk_gen::ObjectNames;
use serde_json::{Map, Value as Json};

pub(crate) use value_metadata::ValueMetadata;
pub(super) use value_metadata::escape_key;

use super::secrets::StateSecrets;
use super::{DecodedState, META, StateError, StateMetadata, StoredIdentity, parse_metadata, raw};
use crate::property_value::{PropertyMap, PropertyValue};
use crate::translate::inputs;

/// The output that holds metadata about secret values.
pub(crate) const SENSITIVE_META: &str = "__sensitive_meta";

const FORMAT_VERSION: u64 = 1;

/// Builds the metadata records for a state.
pub(super) fn encode_metadata(
    value: &Value,
    outputs: &PropertyMap,
    names: &ObjectNames,
    metadata: &StateMetadata,
    secrets: &StateSecrets<'_>,
) -> PropertyMap {
    let mut meta = Map::new();
    meta.insert("form".to_owned(), Json::from(FORMAT_VERSION));
    meta.insert("schemaVersion".to_owned(), Json::from(metadata.schema_version));

    let mut sensitive_meta = Map::new();
    if let Some(identity) = &metadata.identity {
        let record = if secrets.are_in_identity(&identity.raw) { &mut sensitive_meta } else { &mut meta };
        record.insert("identity".to_owned(), identity.raw.clone());
        record.insert("identitySchemaVersion".to_owned(), Json::from(identity.schema_version));
    }

    // Private data can be derived from a secret, so encrypt it whenever the resource has one.
    if !metadata.private.is_empty() {
        let is_secret = metadata.private_is_secret
            || outputs.values().any(PropertyValue::contains_secret)
            || secrets.are_in_private_data(&metadata.private);
        let record = if is_secret { &mut sensitive_meta } else { &mut meta };
        record.insert("private".to_owned(), Json::from(STANDARD.encode(&metadata.private)));
    }

    // Record the types and exact numbers that Pulumi values lose. Those of secret attributes are encrypted.
    let (plaintext, sensitive) = ValueMetadata::of(value, names);
    plaintext.write(&mut meta);
    sensitive.write(&mut sensitive_meta);

    let mut records = PropertyMap::from([(META.to_owned(), PropertyValue::String(serialize_metadata(meta)))]);
    if !sensitive_meta.is_empty() {
        let record = PropertyValue::String(serialize_metadata(sensitive_meta));
        records.insert(SENSITIVE_META.to_owned(), record.into_secret());
    }
    records
}

/// Serializes a record. The text is the same whether or not `serde_json` preserves the order of insertion.
fn serialize_metadata(record: Map<String, Json>) -> String {
    const FIELD_ORDER: [&str; 7] =
        ["form", "schemaVersion", "identity", "identitySchemaVersion", "private", "types", "numbers"];

    let mut fields = Vec::from_iter(record);
    fields.sort_by_key(|(name, _)| FIELD_ORDER.iter().position(|known| known == name));

    let fields: Vec<String> = fields.into_iter().map(|(name, value)| format!("{}:{value}", Json::from(name))).collect();
    format!("{{{}}}", fields.join(","))
}

/// Reads a stored state. Missing records use default values.
pub(super) fn read(properties: &PropertyMap, names: &ObjectNames) -> Result<DecodedState, StateError> {
    let (mut value, problems) = inputs::root(properties, names, inputs::Origin::State);

    let mut metadata = StateMetadata::default();
    if let Some(record) = parse_metadata(properties, META)? {
        let format = record.get("form").and_then(Json::as_u64).ok_or(StateError::Meta("missing field `form`"))?;
        if format > FORMAT_VERSION {
            return Err(StateError::NewerForm { found: format, known: FORMAT_VERSION });
        }

        metadata.schema_version = record.get("schemaVersion").and_then(Json::as_i64).unwrap_or_default();
        metadata.identity = decode_identity(&record);

        let mut private = decode_private_data(&record)?;
        value = ValueMetadata::read(&record)?.restore(&value);

        // The encrypted record holds the metadata of secret attributes, and any secret identity or private data.
        if let Some(sensitive) = parse_metadata(properties, SENSITIVE_META)? {
            value = ValueMetadata::read(&sensitive)?.restore(&value);
            metadata.identity = metadata.identity.or_else(|| decode_identity(&sensitive));
            if private.is_none() {
                private = decode_private_data(&sensitive)?;
                metadata.private_is_secret = private.is_some();
            }
        }
        metadata.private = private.unwrap_or_default();
    }

    // Include the outputs that no longer match the schema, because a state migration may need them.
    let mut raw = raw::from_outputs(&value, properties, names, &problems)?;
    raw::add_removed_fields(&mut raw, properties, names);
    Ok(DecodedState { raw: raw::to_bytes(raw), value, kept: metadata, problems })
}

fn decode_identity(record: &Map<String, Json>) -> Option<StoredIdentity> {
    let raw = record.get("identity")?.clone();
    let schema_version = record.get("identitySchemaVersion").and_then(Json::as_i64).unwrap_or_default();

    Some(StoredIdentity { schema_version, raw })
}

fn decode_private_data(record: &Map<String, Json>) -> Result<Option<Bytes>, StateError> {
    let Some(private) = record.get("private") else { return Ok(None) };
    let bytes = private
        .as_str()
        .and_then(|text| STANDARD.decode(text).ok())
        .ok_or(StateError::Meta("`private` is not base64"))?;
    Ok(Some(bytes.into()))
}
