//! Messages about list resources.

use std::sync::Arc;

use futures::stream::BoxStream;

use crate::diagnostics::Diagnostics;
use crate::dynamic_value::DynamicValue;

/// One object that a list resource found.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ListResourceEvent {
    /// The object's identity.
    pub identity: DynamicValue,
    /// A human-readable name.
    pub display_name: String,
    /// The full object, if requested.
    pub resource_object: Option<DynamicValue>,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `ValidateListResourceConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateListResourceConfigRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
    /// Whether to return full objects. A boolean that may be unknown.
    pub include_resource_object: DynamicValue,
    /// The maximum number of results. A number that may be unknown.
    pub limit: DynamicValue,
}

/// Response of `ValidateListResourceConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateListResourceConfigResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `ListResource`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ListResourceRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
    /// Whether to return full objects.
    pub include_resource_object: bool,
    /// The maximum number of results.
    pub limit: i64,
}

/// Response of `ListResource`.
pub struct ListResourceResponse {
    /// The stream of results.
    pub events: BoxStream<'static, ListResourceEvent>,
}
