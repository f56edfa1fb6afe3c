//! Server-side conversions for provider metadata and configuration.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::provider::{
    ConfigureProviderRequest, GetMetadataResponse, GetProviderSchemaResponse, ValidateProviderConfigRequest,
};

use super::value::from_wire;
use super::{decode_capabilities, diagnostics, encode_capabilities};
use crate::proto::tfplugin6 as pb;

/// Derives component names and capabilities from the schema.
pub(crate) fn metadata_from_schema(response: &GetProviderSchemaResponse) -> GetMetadataResponse {
    fn collect_names<T>(components: &BTreeMap<Arc<str>, T>) -> Vec<Arc<str>> {
        components.keys().cloned().collect()
    }

    let schema = &response.schema;
    GetMetadataResponse {
        server_capabilities: response.server_capabilities,
        diagnostics: response.diagnostics.clone(),
        resources: collect_names(&schema.resources),
        data_sources: collect_names(&schema.data_sources),
        functions: collect_names(&schema.functions),
        ephemeral_resources: collect_names(&schema.ephemeral_resources),
        list_resources: collect_names(&schema.list_resources),
        state_stores: collect_names(&schema.state_stores),
        actions: collect_names(&schema.actions),
    }
}

/// Encodes the provider's capabilities and the names of its components.
pub(crate) fn get_metadata(response: GetMetadataResponse) -> pb::get_metadata::Response {
    use pb::get_metadata as message;

    fn map_names<T>(names: &[Arc<str>], entry: impl Fn(String) -> T) -> Vec<T> {
        names.iter().map(|name| entry(name.to_string())).collect()
    }

    message::Response {
        server_capabilities: Some(encode_capabilities(response.server_capabilities)),
        diagnostics: diagnostics(response.diagnostics),
        data_sources: map_names(&response.data_sources, |type_name| message::DataSourceMetadata { type_name }),
        resources: map_names(&response.resources, |type_name| message::ResourceMetadata { type_name }),
        functions: map_names(&response.functions, |name| message::FunctionMetadata { name }),
        ephemeral_resources: map_names(&response.ephemeral_resources, |type_name| message::EphemeralResourceMetadata {
            type_name,
        }),
        list_resources: map_names(&response.list_resources, |type_name| message::ListResourceMetadata { type_name }),
        state_stores: map_names(&response.state_stores, |type_name| message::StateStoreMetadata { type_name }),
        actions: map_names(&response.actions, |type_name| message::ActionMetadata { type_name }),
    }
}

impl From<pb::validate_provider_config::Request> for ValidateProviderConfigRequest {
    fn from(request: pb::validate_provider_config::Request) -> Self {
        Self { config: from_wire(request.config) }
    }
}

impl From<pb::configure_provider::Request> for ConfigureProviderRequest {
    fn from(request: pb::configure_provider::Request) -> Self {
        Self {
            terraform_version: request.terraform_version,
            config: from_wire(request.config),
            client_capabilities: decode_capabilities(request.client_capabilities),
        }
    }
}
