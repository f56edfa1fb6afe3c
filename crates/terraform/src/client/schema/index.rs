//! Locates and decodes individual types in an encoded GetProviderSchema response.
//!
//! Protobuf encodes a nested message like a `bytes` field. Decoding the response with each schema declared as `bytes`
//! therefore finds every type without parsing or copying its schema.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::schema::{CatalogError, Schema, SchemaCatalog, SchemaDecoder, SchemaKind};
use prost::{DecodeError, Message};

use super::SchemaResponses;
use crate::proto::{tfplugin5 as pb5, tfplugin6 as pb};
use crate::wire5;
use crate::wire6::host;

/// `GetProviderSchema.Response` with its schemas still encoded. Both protocols use these field numbers.
#[derive(Message)]
struct ShallowResponse {
    #[prost(bytes = "bytes", optional, tag = "1")]
    provider: Option<Bytes>,
    #[prost(message, repeated, tag = "2")]
    resources: Vec<MapEntry>,
    #[prost(message, repeated, tag = "3")]
    data_sources: Vec<MapEntry>,
    #[prost(message, repeated, tag = "4")]
    diagnostics: Vec<pb::Diagnostic>,
    #[prost(bytes = "bytes", optional, tag = "5")]
    provider_meta: Option<Bytes>,
    #[prost(message, optional, tag = "6")]
    server_capabilities: Option<pb::ServerCapabilities>,
    #[prost(btree_map = "string, message", tag = "7")]
    functions: BTreeMap<String, pb::Function>,
    #[prost(message, repeated, tag = "8")]
    ephemeral_resources: Vec<MapEntry>,
    #[prost(message, repeated, tag = "9")]
    list_resources: Vec<MapEntry>,
    /// Reserved in protocol 5.
    #[prost(message, repeated, tag = "10")]
    state_stores: Vec<MapEntry>,
    #[prost(btree_map = "string, message", tag = "11")]
    actions: BTreeMap<String, ShallowAction>,
}

/// An entry of a `map<string, Schema>`.
#[derive(Message)]
struct MapEntry {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(bytes = "bytes", tag = "2")]
    schema: Bytes,
}

/// `ActionSchema` with its schema still encoded.
#[derive(PartialEq, Message)]
struct ShallowAction {
    #[prost(bytes = "bytes", optional, tag = "1")]
    schema: Option<Bytes>,
}

/// Builds a lazy catalog from the responses. The schemas of individual types stay encoded.
pub(super) fn build_catalog(responses: &SchemaResponses) -> Result<SchemaCatalog, DecodeError> {
    let protocol = responses.protocol;
    let shallow = ShallowResponse::decode(responses.schema.clone())?;
    let identities = pb::get_resource_identity_schemas::Response::decode(responses.identities.clone())?;

    // Decode the small, provider-wide parts of the response eagerly.
    let without_types = pb::get_provider_schema::Response {
        provider: shallow.provider.map(|schema| decode_schema(protocol, schema)).transpose()?,
        provider_meta: shallow.provider_meta.map(|schema| decode_schema(protocol, schema)).transpose()?,
        functions: shallow.functions,
        server_capabilities: shallow.server_capabilities,
        diagnostics: shallow.diagnostics,
        ..Default::default()
    };
    let mut base = host::decode_provider_schema(without_types, identities.identity_schemas);
    base.diagnostics.extend(host::diagnostics(identities.diagnostics));

    // Index the schema of each type by kind and name, to be decoded on first use.
    let actions =
        shallow.actions.into_iter().filter_map(|(name, action)| Some(MapEntry { name, schema: action.schema? }));
    let mut schemas = HashMap::new();
    for (kind, entries) in [
        (SchemaKind::Resource, shallow.resources),
        (SchemaKind::DataSource, shallow.data_sources),
        (SchemaKind::EphemeralResource, shallow.ephemeral_resources),
        (SchemaKind::ListResource, shallow.list_resources),
        (SchemaKind::StateStore, shallow.state_stores),
        (SchemaKind::Action, actions.collect()),
    ] {
        schemas.extend(entries.into_iter().map(|entry| ((kind, Arc::from(entry.name)), entry.schema)));
    }

    let names: Vec<_> = schemas.keys().cloned().collect();
    Ok(SchemaCatalog::lazy(base, names, SchemaIndex { protocol, schemas }))
}

/// The encoded schema of each type, as slices of the response.
struct SchemaIndex {
    protocol: u32,
    schemas: HashMap<(SchemaKind, Arc<str>), Bytes>,
}

impl SchemaDecoder for SchemaIndex {
    fn decode(&self, kind: SchemaKind, name: &str) -> Result<Schema, CatalogError> {
        let unreadable = |reason| CatalogError::Unreadable(format!("failed to read the schema of {name}: {reason}"));

        let Some(encoded) = self.schemas.get(&(kind, name.into())) else {
            return Err(unreadable("not found".to_owned()));
        };

        let schema = decode_schema(self.protocol, encoded.clone()).map_err(|error| unreadable(error.to_string()))?;
        host::decode_type_schema(kind, name, schema).map_err(CatalogError::Invalid)
    }
}

fn decode_schema(protocol: u32, schema: Bytes) -> Result<pb::Schema, DecodeError> {
    match protocol {
        5 => pb5::Schema::decode(schema).map(wire5::widened_type),
        _ => pb::Schema::decode(schema),
    }
}
