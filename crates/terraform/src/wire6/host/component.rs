//! Client-side conversions for data sources and ephemeral resources.

use std::time::SystemTime;

use denobridge_core::CallError;
use denobridge_core::provider::{
    CloseEphemeralResourceRequest, CloseEphemeralResourceResponse, OpenEphemeralResourceRequest,
    OpenEphemeralResourceResponse, ReadDataSourceRequest, ReadDataSourceResponse, RenewEphemeralResourceRequest,
    RenewEphemeralResourceResponse, ValidateDataResourceConfigRequest, ValidateDataResourceConfigResponse,
    ValidateEphemeralResourceConfigRequest, ValidateEphemeralResourceConfigResponse,
};

use super::{RequestTypes, decode_deferred, diagnostics, encode_capabilities};
use crate::proto::tfplugin6 as pb;
use crate::wire6::ephemeral::non_empty;
use crate::wire6::value::from_wire;

/// Encodes a request to validate a data source's configuration.
pub(crate) fn validate_data_resource_config(
    request: ValidateDataResourceConfigRequest,
    types: &RequestTypes,
) -> Result<pb::validate_data_resource_config::Request, CallError> {
    let config = types.encode_value(&request.config, "configuration")?;
    Ok(pb::validate_data_resource_config::Request { type_name: request.type_name.to_string(), config })
}

impl From<pb::validate_data_resource_config::Response> for ValidateDataResourceConfigResponse {
    fn from(response: pb::validate_data_resource_config::Response) -> Self {
        Self { diagnostics: diagnostics(response.diagnostics) }
    }
}

/// Encodes a request to read a data source.
pub(crate) fn read_data_source(
    request: ReadDataSourceRequest,
    types: &RequestTypes,
) -> Result<pb::read_data_source::Request, CallError> {
    Ok(pb::read_data_source::Request {
        config: types.encode_value(&request.config, "configuration")?,
        provider_meta: types.encode_meta(&request.provider_meta)?,
        type_name: request.type_name.to_string(),
        client_capabilities: encode_capabilities(request.client_capabilities),
    })
}

impl From<pb::read_data_source::Response> for ReadDataSourceResponse {
    fn from(response: pb::read_data_source::Response) -> Self {
        Self {
            state: from_wire(response.state),
            diagnostics: diagnostics(response.diagnostics),
            deferred: decode_deferred(response.deferred),
        }
    }
}

/// Encodes a request to validate an ephemeral resource's configuration.
pub(crate) fn validate_ephemeral_resource_config(
    request: ValidateEphemeralResourceConfigRequest,
    types: &RequestTypes,
) -> Result<pb::validate_ephemeral_resource_config::Request, CallError> {
    let config = types.encode_value(&request.config, "configuration")?;
    Ok(pb::validate_ephemeral_resource_config::Request { type_name: request.type_name.to_string(), config })
}

impl From<pb::validate_ephemeral_resource_config::Response> for ValidateEphemeralResourceConfigResponse {
    fn from(response: pb::validate_ephemeral_resource_config::Response) -> Self {
        Self { diagnostics: diagnostics(response.diagnostics) }
    }
}

/// Encodes a request to open an ephemeral resource.
pub(crate) fn open_ephemeral_resource(
    request: OpenEphemeralResourceRequest,
    types: &RequestTypes,
) -> Result<pb::open_ephemeral_resource::Request, CallError> {
    Ok(pb::open_ephemeral_resource::Request {
        config: types.encode_value(&request.config, "configuration")?,
        type_name: request.type_name.to_string(),
        client_capabilities: encode_capabilities(request.client_capabilities),
    })
}

impl From<pb::open_ephemeral_resource::Response> for OpenEphemeralResourceResponse {
    fn from(response: pb::open_ephemeral_resource::Response) -> Self {
        Self {
            diagnostics: diagnostics(response.diagnostics),
            renew_at: response.renew_at.and_then(to_system_time),
            result: from_wire(response.result),
            private: response.private.unwrap_or_default(),
            deferred: decode_deferred(response.deferred),
        }
    }
}

/// Encodes a request to renew an ephemeral resource.
pub(crate) fn renew_ephemeral_resource(
    request: RenewEphemeralResourceRequest,
) -> pb::renew_ephemeral_resource::Request {
    let private = non_empty(request.private);
    pb::renew_ephemeral_resource::Request { type_name: request.type_name.to_string(), private }
}

impl From<pb::renew_ephemeral_resource::Response> for RenewEphemeralResourceResponse {
    fn from(response: pb::renew_ephemeral_resource::Response) -> Self {
        Self {
            diagnostics: diagnostics(response.diagnostics),
            renew_at: response.renew_at.and_then(to_system_time),
            private: response.private.unwrap_or_default(),
        }
    }
}

/// Encodes a request to close an ephemeral resource.
pub(crate) fn close_ephemeral_resource(
    request: CloseEphemeralResourceRequest,
) -> pb::close_ephemeral_resource::Request {
    let private = non_empty(request.private);
    pb::close_ephemeral_resource::Request { type_name: request.type_name.to_string(), private }
}

impl From<pb::close_ephemeral_resource::Response> for CloseEphemeralResourceResponse {
    fn from(response: pb::close_ephemeral_resource::Response) -> Self {
        Self { diagnostics: diagnostics(response.diagnostics) }
    }
}

/// Converts a renewal time. Returns `None`, meaning no renewal, if the timestamp is outside the system's range.
fn to_system_time(timestamp: prost_types::Timestamp) -> Option<SystemTime> {
    SystemTime::try_from(timestamp).ok()
}
