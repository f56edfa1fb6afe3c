//! The `__meta` record: schema version, private data and identity.
//!
//! The format is `{"schema_version":"3","private_state":"BASE64"}`. Empty fields and empty records are omitted.
//! denobridge adds `identity` and `identity_schema_version`, which the Go bridge drops when it writes. Unknown fields
//! are discarded.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value as Json};

use crate::state::{StateError, StateMetadata, StoredIdentity};

/// Serializes the record. Returns `None` if it is empty.
pub(super) fn encode(metadata: &StateMetadata) -> Option<String> {
    let mut meta = Map::new();
    if !metadata.private.is_empty() {
        meta.insert("private_state".to_owned(), Json::from(STANDARD.encode(&metadata.private)));
    }
    if metadata.schema_version != 0 {
        meta.insert("schema_version".to_owned(), Json::from(metadata.schema_version.to_string()));
    }

    if let Some(identity) = &metadata.identity {
        meta.insert("identity".to_owned(), identity.raw.clone());
        if identity.schema_version != 0 {
            meta.insert("identity_schema_version".to_owned(), Json::from(identity.schema_version.to_string()));
        }
    }

    if meta.is_empty() { None } else { Some(Json::Object(meta).to_string()) }
}

/// Parses the record.
pub(super) fn decode(meta: Option<Map<String, Json>>) -> Result<StateMetadata, StateError> {
    let meta = meta.unwrap_or_default();

    let identity_version = parse_version(&meta, "identity_schema_version")
        .ok_or(StateError::Meta("`identity_schema_version` is not an integer"))?;
    let schema_version =
        parse_version(&meta, "schema_version").ok_or(StateError::Meta("`schema_version` is not an integer"))?;

    let private = match meta.get("private_state") {
        None | Some(Json::Null) => Vec::new(),
        Some(private) => private
            .as_str()
            .and_then(|text| STANDARD.decode(text).ok())
            .ok_or(StateError::Meta("`private_state` is not base64"))?,
    };
    let identity = match meta.get("identity") {
        None | Some(Json::Null) => None,
        Some(raw) => Some(StoredIdentity { schema_version: identity_version, raw: raw.clone() }),
    };

    Ok(StateMetadata { schema_version, private: private.into(), private_is_secret: false, identity })
}

/// Reads a version, which defaults to zero.
fn parse_version(meta: &Map<String, Json>, field: &str) -> Option<i64> {
    match meta.get(field) {
        None | Some(Json::Null) => Some(0),
        Some(Json::String(text)) if text.is_empty() => Some(0),
        Some(Json::String(text)) => text.parse().ok(),
        Some(other) => other.as_i64(),
    }
}
