//! Client-side conversions for state stores.

use denobridge_core::provider::{
    ConfigureStateStoreRequest, ConfigureStateStoreResponse, DeleteStateRequest, DeleteStateResponse, GetStatesRequest,
    GetStatesResponse, LockStateRequest, LockStateResponse, ReadStateBytesRequest, StateChunk, UnlockStateRequest,
    UnlockStateResponse, ValidateStateStoreConfigRequest, ValidateStateStoreConfigResponse, WriteStateBytesRequest,
    WriteStateBytesResponse,
};
use denobridge_core::{CallError, Diagnostic, Diagnostics};
use futures::{Stream, StreamExt as _};

use super::{RequestTypes, diagnostics};
use crate::proto::tfplugin6 as pb;

/// Encodes a request to validate a state store's configuration.
pub(crate) fn validate_state_store_config(
    request: ValidateStateStoreConfigRequest,
    types: &RequestTypes,
) -> Result<pb::validate_state_store_config::Request, CallError> {
    let config = types.encode_value(&request.config, "configuration")?;
    Ok(pb::validate_state_store_config::Request { type_name: request.type_name.to_string(), config })
}

impl From<pb::validate_state_store_config::Response> for ValidateStateStoreConfigResponse {
    fn from(response: pb::validate_state_store_config::Response) -> Self {
        Self { diagnostics: diagnostics(response.diagnostics) }
    }
}

/// Encodes a request to configure a state store.
pub(crate) fn configure_state_store(
    request: ConfigureStateStoreRequest,
    types: &RequestTypes,
) -> Result<pb::configure_state_store::Request, CallError> {
    Ok(pb::configure_state_store::Request {
        config: types.encode_value(&request.config, "configuration")?,
        type_name: request.type_name.to_string(),
        capabilities: Some(pb::StateStoreClientCapabilities { chunk_size: request.chunk_size }),
    })
}

impl From<pb::configure_state_store::Response> for ConfigureStateStoreResponse {
    fn from(response: pb::configure_state_store::Response) -> Self {
        Self {
            diagnostics: diagnostics(response.diagnostics),
            chunk_size: response.capabilities.unwrap_or_default().chunk_size,
        }
    }
}

/// Encodes a request to read a state.
pub(crate) fn read_state_bytes(request: ReadStateBytesRequest) -> pb::read_state_bytes::Request {
    pb::read_state_bytes::Request { type_name: request.type_name.to_string(), state_id: request.state_id }
}

/// Converts a state chunk or its errors. A [`StateChunk`] has no field for warnings, so they are passed to `warn`.
pub(crate) fn decode_state_chunk(
    chunk: pb::read_state_bytes::ResponseChunk,
    warn: impl FnMut(&Diagnostic),
) -> Result<StateChunk, Diagnostics> {
    let diagnostics = diagnostics(chunk.diagnostics);
    if diagnostics.has_errors() {
        return Err(diagnostics);
    }
    diagnostics.iter().for_each(warn);

    let range = chunk.range.unwrap_or_default();
    Ok(StateChunk { bytes: chunk.bytes, total_length: chunk.total_length, start: range.start, end: range.end })
}

/// Encodes a state as a stream of chunks. Only the first chunk carries the type name and state ID.
pub(crate) fn encode_state_chunks(
    request: WriteStateBytesRequest,
) -> impl Stream<Item = pb::write_state_bytes::RequestChunk> + Send + 'static {
    let mut meta = Some(pb::RequestChunkMeta { type_name: request.type_name.to_string(), state_id: request.state_id });
    request.chunks.map(move |chunk| pb::write_state_bytes::RequestChunk {
        meta: meta.take(),
        bytes: chunk.bytes,
        total_length: chunk.total_length,
        range: Some(pb::StateByteRange { start: chunk.start, end: chunk.end }),
    })
}

impl From<pb::write_state_bytes::Response> for WriteStateBytesResponse {
    fn from(response: pb::write_state_bytes::Response) -> Self {
        Self { diagnostics: diagnostics(response.diagnostics) }
    }
}

/// Encodes a request to lock a state.
pub(crate) fn lock_state(request: LockStateRequest) -> pb::lock_state::Request {
    pb::lock_state::Request {
        type_name: request.type_name.to_string(),
        state_id: request.state_id,
        operation: request.operation,
    }
}

impl From<pb::lock_state::Response> for LockStateResponse {
    fn from(response: pb::lock_state::Response) -> Self {
        Self { lock_id: response.lock_id, diagnostics: diagnostics(response.diagnostics) }
    }
}

/// Encodes a request to unlock a state.
pub(crate) fn unlock_state(request: UnlockStateRequest) -> pb::unlock_state::Request {
    pb::unlock_state::Request {
        type_name: request.type_name.to_string(),
        state_id: request.state_id,
        lock_id: request.lock_id,
    }
}

impl From<pb::unlock_state::Response> for UnlockStateResponse {
    fn from(response: pb::unlock_state::Response) -> Self {
        Self { diagnostics: diagnostics(response.diagnostics) }
    }
}

/// Encodes a request to list the names of all states.
pub(crate) fn get_states(request: &GetStatesRequest) -> pb::get_states::Request {
    pb::get_states::Request { type_name: request.type_name.to_string() }
}

impl From<pb::get_states::Response> for GetStatesResponse {
    fn from(response: pb::get_states::Response) -> Self {
        Self { state_ids: response.state_ids, diagnostics: diagnostics(response.diagnostics) }
    }
}

/// Encodes a request to delete a state.
pub(crate) fn delete_state(request: DeleteStateRequest) -> pb::delete_state::Request {
    pb::delete_state::Request { type_name: request.type_name.to_string(), state_id: request.state_id }
}

impl From<pb::delete_state::Response> for DeleteStateResponse {
    fn from(response: pb::delete_state::Response) -> Self {
        Self { diagnostics: diagnostics(response.diagnostics) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire6;

    fn chunk_with(diagnostic: &Diagnostic) -> pb::read_state_bytes::ResponseChunk {
        pb::read_state_bytes::ResponseChunk {
            bytes: "{}".into(),
            total_length: 2,
            range: Some(pb::StateByteRange { start: 0, end: 1 }),
            diagnostics: wire6::diagnostics(Diagnostics::from(diagnostic.clone())),
        }
    }

    #[test]
    fn chunk_with_warning_keeps_its_bytes() {
        let warning = Diagnostic::warning("Bucket is not versioned", "");
        let mut warnings = Vec::new();

        let chunk = decode_state_chunk(chunk_with(&warning), |warning| warnings.push(warning.clone()));

        assert_eq!(chunk, Ok(StateChunk { bytes: "{}".into(), total_length: 2, start: 0, end: 1 }));
        assert_eq!(warnings, [warning]);
    }

    #[test]
    fn chunk_with_error_fails() {
        let error = Diagnostic::error("Access denied", "");
        assert_eq!(decode_state_chunk(chunk_with(&error), |_| {}), Err(error.into()));
    }
}
