//! Messages about the provider itself: metadata, schema, configuration, stopping.

use std::sync::Arc;

use super::{ClientCapabilities, ServerCapabilities};
use crate::diagnostics::Diagnostics;
use crate::dynamic_value::DynamicValue;
use crate::schema::ProviderSchema;

/// Request of `GetMetadata`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GetMetadataRequest {}

/// Response of `GetMetadata`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GetMetadataResponse {
    /// The protocol features that the provider supports.
    pub server_capabilities: ServerCapabilities,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
    /// The type names of the provider's data sources.
    pub data_sources: Vec<Arc<str>>,
    /// The type names of the provider's managed resources.
    pub resources: Vec<Arc<str>>,
    /// The names of the provider's functions.
    pub functions: Vec<Arc<str>>,
    /// The type names of the provider's ephemeral resources.
    pub ephemeral_resources: Vec<Arc<str>>,
    /// The type names of the provider's list resources.
    pub list_resources: Vec<Arc<str>>,
    /// The type names of the provider's state stores.
    pub state_stores: Vec<Arc<str>>,
    /// The type names of the provider's actions.
    pub actions: Vec<Arc<str>>,
}

/// Request of `GetProviderSchema`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GetProviderSchemaRequest {}

/// Response of `GetProviderSchema`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GetProviderSchemaResponse {
    /// The schema.
    pub schema: Arc<ProviderSchema>,
    /// The protocol features that the provider supports.
    pub server_capabilities: ServerCapabilities,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `ValidateProviderConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateProviderConfigRequest {
    /// The configuration.
    pub config: DynamicValue,
}

/// Response of `ValidateProviderConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateProviderConfigResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `ConfigureProvider`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ConfigureProviderRequest {
    /// The client's Terraform version.
    pub terraform_version: String,
    /// The configuration.
    pub config: DynamicValue,
    /// The protocol features that the client supports.
    pub client_capabilities: ClientCapabilities,
}

/// Response of `ConfigureProvider`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ConfigureProviderResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `StopProvider`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StopProviderRequest {}

/// Response of `StopProvider`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StopProviderResponse {
    /// The error message if the provider failed to stop. Empty on success.
    pub error: String,
}
