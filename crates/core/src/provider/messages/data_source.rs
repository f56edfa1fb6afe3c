//! Messages about data sources.

use std::sync::Arc;

use super::{ClientCapabilities, Deferred};
use crate::diagnostics::Diagnostics;
use crate::dynamic_value::DynamicValue;

/// Request of `ValidateDataResourceConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateDataResourceConfigRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
}

/// Response of `ValidateDataResourceConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateDataResourceConfigResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `ReadDataSource`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ReadDataSourceRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
    /// The module's `provider_meta` block.
    pub provider_meta: DynamicValue,
    /// The protocol features that the client supports.
    pub client_capabilities: ClientCapabilities,
}

/// Response of `ReadDataSource`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ReadDataSourceResponse {
    /// The values that the data source read.
    pub state: DynamicValue,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
    /// The reason for deferring, if any. The client must allow deferral.
    pub deferred: Option<Deferred>,
}
