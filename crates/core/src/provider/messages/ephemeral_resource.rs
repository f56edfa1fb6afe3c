//! Messages about ephemeral resources.

use std::sync::Arc;
use std::time::SystemTime;

use bytes::Bytes;

use super::{ClientCapabilities, Deferred};
use crate::diagnostics::Diagnostics;
use crate::dynamic_value::DynamicValue;

/// Request of `ValidateEphemeralResourceConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateEphemeralResourceConfigRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
}

/// Response of `ValidateEphemeralResourceConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateEphemeralResourceConfigResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `OpenEphemeralResource`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct OpenEphemeralResourceRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
    /// The protocol features that the client supports.
    pub client_capabilities: ClientCapabilities,
}

/// Response of `OpenEphemeralResource`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct OpenEphemeralResourceResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
    /// The next renewal time, if any.
    pub renew_at: Option<SystemTime>,
    /// The attribute values of the opened resource.
    pub result: DynamicValue,
    /// Private data that the client sends back when it renews or closes the resource.
    pub private: Bytes,
    /// The reason for deferring, if any. The client must allow deferral.
    pub deferred: Option<Deferred>,
}

/// Request of `RenewEphemeralResource`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RenewEphemeralResourceRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The provider's private data; opaque to everyone else.
    pub private: Bytes,
}

/// Response of `RenewEphemeralResource`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RenewEphemeralResourceResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
    /// The next renewal time, if any.
    pub renew_at: Option<SystemTime>,
    /// Private data that the client sends back when it next renews or closes the resource.
    pub private: Bytes,
}

/// Request of `CloseEphemeralResource`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CloseEphemeralResourceRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The provider's private data; opaque to everyone else.
    pub private: Bytes,
}

/// Response of `CloseEphemeralResource`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CloseEphemeralResourceResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}
