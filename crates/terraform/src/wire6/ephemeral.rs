//! Server-side conversions for ephemeral resources.

use bytes::Bytes;
use denobridge_core::provider::{
    CloseEphemeralResourceRequest, OpenEphemeralResourceRequest, OpenEphemeralResourceResponse,
    RenewEphemeralResourceRequest, RenewEphemeralResourceResponse, ValidateEphemeralResourceConfigRequest,
};

use super::value::{from_wire, to_wire};
use super::{ComponentTypes, decode_capabilities, diagnostics, encode_deferred};
use crate::proto::tfplugin6 as pb;

impl From<pb::validate_ephemeral_resource_config::Request> for ValidateEphemeralResourceConfigRequest {
    fn from(request: pb::validate_ephemeral_resource_config::Request) -> Self {
        Self { type_name: request.type_name.into(), config: from_wire(request.config) }
    }
}

impl From<pb::open_ephemeral_resource::Request> for OpenEphemeralResourceRequest {
    fn from(request: pb::open_ephemeral_resource::Request) -> Self {
        Self {
            type_name: request.type_name.into(),
            config: from_wire(request.config),
            client_capabilities: decode_capabilities(request.client_capabilities),
        }
    }
}

/// Encodes the result of opening an ephemeral resource.
pub(crate) fn open_ephemeral_resource(
    mut response: OpenEphemeralResourceResponse,
    component: &ComponentTypes,
) -> pb::open_ephemeral_resource::Response {
    let result = to_wire(&response.result, &component.ty, "ephemeral result", &mut response.diagnostics);
    pb::open_ephemeral_resource::Response {
        diagnostics: diagnostics(response.diagnostics),
        renew_at: response.renew_at.map(Into::into),
        result,
        private: non_empty(response.private),
        deferred: encode_deferred(response.deferred),
    }
}

impl From<pb::renew_ephemeral_resource::Request> for RenewEphemeralResourceRequest {
    fn from(request: pb::renew_ephemeral_resource::Request) -> Self {
        Self { type_name: request.type_name.into(), private: request.private.unwrap_or_default() }
    }
}

/// Encodes a renewal response.
pub(crate) fn renew_ephemeral_resource(
    response: RenewEphemeralResourceResponse,
    _: &ComponentTypes,
) -> pb::renew_ephemeral_resource::Response {
    pb::renew_ephemeral_resource::Response {
        diagnostics: diagnostics(response.diagnostics),
        renew_at: response.renew_at.map(Into::into),
        private: non_empty(response.private),
    }
}

impl From<pb::close_ephemeral_resource::Request> for CloseEphemeralResourceRequest {
    fn from(request: pb::close_ephemeral_resource::Request) -> Self {
        Self { type_name: request.type_name.into(), private: request.private.unwrap_or_default() }
    }
}

/// Returns `None` for empty private data, so that the field is omitted from the message.
pub(super) fn non_empty(private: Bytes) -> Option<Bytes> {
    if private.is_empty() { None } else { Some(private) }
}
