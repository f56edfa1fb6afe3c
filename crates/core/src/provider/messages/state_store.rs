//! Messages about state stores.

use std::sync::Arc;

use bytes::Bytes;
use futures::stream::BoxStream;

use crate::diagnostics::Diagnostics;
use crate::dynamic_value::DynamicValue;

/// A chunk of a state, with its byte range.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StateChunk {
    /// The contents of the chunk.
    pub bytes: Bytes,
    /// Length of the whole state in bytes.
    pub total_length: i64,
    /// Offset of the first byte.
    pub start: i64,
    /// Offset of the last byte.
    pub end: i64,
}

/// Request of `ValidateStateStoreConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateStateStoreConfigRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
}

/// Response of `ValidateStateStoreConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateStateStoreConfigResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `ConfigureStateStore`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ConfigureStateStoreRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
    /// The requested chunk size in bytes.
    pub chunk_size: i64,
}

/// Response of `ConfigureStateStore`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ConfigureStateStoreResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
    /// Chunk size the provider will use, in bytes.
    pub chunk_size: i64,
}

/// Request of `ReadStateBytes`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ReadStateBytesRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The state ID.
    pub state_id: String,
}

/// Response of `ReadStateBytes`.
pub struct ReadStateBytesResponse {
    /// The chunks of the state, in order. An error ends the stream.
    pub chunks: BoxStream<'static, Result<StateChunk, Diagnostics>>,
}

/// Request of `WriteStateBytes`.
pub struct WriteStateBytesRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The state ID.
    pub state_id: String,
    /// The chunks of the state, in order.
    pub chunks: BoxStream<'static, StateChunk>,
}

/// Response of `WriteStateBytes`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct WriteStateBytesResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `LockState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LockStateRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The state ID.
    pub state_id: String,
    /// The operation that requires the lock.
    pub operation: String,
}

/// Response of `LockState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LockStateResponse {
    /// The lock ID.
    pub lock_id: String,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `UnlockState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct UnlockStateRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The state ID.
    pub state_id: String,
    /// The lock ID.
    pub lock_id: String,
}

/// Response of `UnlockState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct UnlockStateResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `GetStates`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GetStatesRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
}

/// Response of `GetStates`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GetStatesResponse {
    /// The IDs of all states in the store.
    pub state_ids: Vec<String>,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `DeleteState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DeleteStateRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The state ID.
    pub state_id: String,
}

/// Response of `DeleteState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DeleteStateResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}
