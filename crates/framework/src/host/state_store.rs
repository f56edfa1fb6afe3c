//! Drives a state store.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use denobridge_core::call::CallError;
use denobridge_core::cty::{Path, Value};
use denobridge_core::diagnostics::Diagnostics;
use denobridge_core::planning::rules::{Rule, Violation};
use denobridge_core::provider::{
    ConfigureStateStoreRequest, DeleteStateRequest, GetStatesRequest, LockStateRequest, ReadStateBytesRequest,
    StateChunk, UnlockStateRequest, ValidateStateStoreConfigRequest, WriteStateBytesRequest,
};
use futures::{StreamExt as _, TryFutureExt as _, stream};

use super::component::{ComponentHost, component_methods};
use super::{Report, Step};

/// The chunk size that Terraform requests, in bytes.
const REQUESTED_CHUNK_SIZE: i64 = 8 << 20;

/// The largest chunk size that Terraform accepts, in bytes.
const MAX_CHUNK_SIZE: i64 = 128 << 20;

/// An unconfigured state store. Created by [`super::Host::state_store`].
pub struct StateStoreHost<'h> {
    pub(super) component: ComponentHost<'h>,
}

/// A configured state store.
pub struct OpenStateStore<'h> {
    component: ComponentHost<'h>,
    chunk_size: usize,
}

/// A reassembled chunk stream.
#[derive(Default)]
struct AssembledState {
    bytes: BytesMut,
    has_chunks: bool,
    diagnostics: Diagnostics,
    violations: Vec<Violation>,
}

impl<'h> StateStoreHost<'h> {
    component_methods!();

    /// Validates a configuration with the provider.
    pub async fn validate(&self, config: &Value) -> Step<()> {
        let component = &self.component;
        let request = ValidateStateStoreConfigRequest {
            type_name: Arc::clone(&component.type_name),
            config: config.clone().into(),
        };

        let response = component
            .host
            .provider
            .validate_state_store_config(&component.call, request)
            .map_ok(|response| response.diagnostics);
        component.validate("ValidateStateStoreConfig", config, response).await
    }

    /// Validates a fully known configuration and configures the store. Returns `None` on failure.
    pub async fn configure(self, config: &Value) -> Step<Option<OpenStateStore<'h>>> {
        self.configure_with_chunks_of(config, REQUESTED_CHUNK_SIZE).await
    }

    /// Like [`Self::configure`], but requests a chunk size in bytes. The provider may choose any other size that
    /// Terraform accepts.
    pub async fn configure_with_chunks_of(self, config: &Value, chunk_size: i64) -> Step<Option<OpenStateStore<'h>>> {
        let mut report = self.validate(config).await.report;
        let component = self.component;
        report.diagnostics.extend(component.unknown_config_error(config));
        if report.failed() {
            return Step { value: None, report };
        }

        let exchange = component
            .start_exchange("ConfigureStateStore")
            .with_request_value("config", component.marked(config))
            .with_request_value("chunk size", Value::number(chunk_size));
        let request = ConfigureStateStoreRequest {
            type_name: Arc::clone(&component.type_name),
            config: config.clone().into(),
            chunk_size,
        };

        let result = component.host.provider.configure_state_store(&component.call, request);
        let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: None, report };
        };

        let negotiated = response.chunk_size;
        let mut violations = Vec::new();
        if !response.diagnostics.has_errors() && !(1..=MAX_CHUNK_SIZE).contains(&negotiated) {
            let message = format!("invalid chunk size {negotiated}: expected a value between 1 and {MAX_CHUNK_SIZE}");
            violations.push(protocol_violation(message));
        }

        let exchange = exchange.with_response_value("chunk size", Value::number(negotiated));
        component.finish_exchange(exchange, response.diagnostics, violations, &mut report);
        if report.failed() {
            return Step { value: None, report };
        }

        // The range check above guarantees that this conversion succeeds.
        let chunk_size = usize::try_from(negotiated).unwrap_or(1);
        Step { value: Some(OpenStateStore { component, chunk_size }), report }
    }
}

impl OpenStateStore<'_> {
    /// Returns the negotiated chunk size in bytes.
    #[must_use]
    pub fn chunk_size(&self) -> usize {
        self.chunk_size
    }

    /// Reads a state. The chunks must be contiguous, have the negotiated size and add up to the declared length.
    /// Returns `None` if the state does not exist or the step fails.
    pub async fn read(&self, state_id: &str) -> Step<Option<Bytes>> {
        let component = &self.component;
        let mut report = Report::default();

        let exchange =
            component.start_exchange("ReadStateBytes").with_request_value("state id", Value::string(state_id));
        let request =
            ReadStateBytesRequest { type_name: Arc::clone(&component.type_name), state_id: state_id.to_owned() };

        let result = self.read_chunks(request);
        let Some((exchange, state)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: None, report };
        };
        component.finish_exchange(exchange, state.diagnostics, state.violations, &mut report);

        let value = if state.has_chunks && !report.failed() { Some(state.bytes.freeze()) } else { None };
        Step { value, report }
    }

    async fn read_chunks(&self, request: ReadStateBytesRequest) -> Result<AssembledState, CallError> {
        let component = &self.component;
        let mut chunks = component.host.provider.read_state_bytes(&component.call, request).await?.chunks;

        let mut state = AssembledState::default();
        let mut total = None;
        while let Some(chunk) = chunks.next().await {
            let chunk = match chunk {
                Ok(chunk) => chunk,
                Err(diagnostics) => {
                    // The diagnostics may be only warnings, so keep reading.
                    state.diagnostics.extend(diagnostics);
                    continue;
                }
            };
            state.has_chunks = true;

            // Every chunk must declare the same total length as the first.
            let expected = *total.get_or_insert(chunk.total_length);
            if let Some(message) = self.check_chunk(&chunk, expected, state.bytes.len()) {
                state.violations.push(protocol_violation(message));
                break;
            }
            state.bytes.extend_from_slice(&chunk.bytes);
        }

        // Report a length mismatch only if no earlier error explains it.
        let length = state.bytes.len();
        if let Some(total) = total
            && usize::try_from(total) != Ok(length)
            && !state.diagnostics.has_errors()
            && state.violations.is_empty()
        {
            state.violations.push(protocol_violation(format!("expected {total} bytes of state, received {length}")));
        }

        Ok(state)
    }

    /// Validates the chunk expected at `offset` in a state of `total` bytes. Returns a message if it is invalid.
    fn check_chunk(&self, chunk: &StateChunk, total: i64, offset: usize) -> Option<String> {
        // The protocol's byte ranges include their end.
        let length = chunk.bytes.len();
        let start = saturating_i64(offset);
        let end = saturating_i64(offset + length) - 1;
        if chunk.start != start || chunk.end != end {
            return Some(format!(
                "invalid chunk range: found bytes {} to {}, expected bytes {start} to {end}",
                chunk.start, chunk.end
            ));
        }

        if chunk.total_length != total {
            return Some(format!(
                "the total state length changed from {total} to {} between chunks",
                chunk.total_length
            ));
        }

        // Only the last chunk may be shorter than the negotiated size.
        let size = self.chunk_size;
        let is_last = end + 1 >= total;
        if length > size || (length < size && !is_last) {
            return Some(format!("received a chunk of {length} bytes, but the negotiated chunk size is {size}"));
        }

        None
    }

    /// Writes a state, in chunks as Terraform does.
    pub async fn write(&self, state_id: &str, state: Bytes) -> Step<()> {
        let component = &self.component;
        let mut report = Report::default();

        let exchange = component
            .start_exchange("WriteStateBytes")
            .with_request_value("state id", Value::string(state_id))
            .with_request_value("length", Value::number(saturating_i64(state.len())));
        let request = WriteStateBytesRequest {
            type_name: Arc::clone(&component.type_name),
            state_id: state_id.to_owned(),
            chunks: stream::iter(self.split_chunks(&state)).boxed(),
        };

        let result = component.host.provider.write_state_bytes(&component.call, request);
        component.await_diagnostics(exchange, result.map_ok(|response| response.diagnostics), &mut report).await;
        Step { value: (), report }
    }

    fn split_chunks(&self, state: &Bytes) -> Vec<StateChunk> {
        (0..state.len())
            .step_by(self.chunk_size)
            .map(|start| {
                let end = (start + self.chunk_size).min(state.len());
                StateChunk {
                    bytes: state.slice(start..end),
                    total_length: saturating_i64(state.len()),
                    start: saturating_i64(start),
                    // The protocol's byte ranges include their end.
                    end: saturating_i64(end) - 1,
                }
            })
            .collect()
    }

    /// Locks a state for `operation`. Returns the lock ID, which must not be empty, or `None` on failure.
    pub async fn lock(&self, state_id: &str, operation: &str) -> Step<Option<String>> {
        let component = &self.component;
        let mut report = Report::default();

        let exchange = component.start_exchange("LockState").with_request_value("state id", Value::string(state_id));
        let request = LockStateRequest {
            type_name: Arc::clone(&component.type_name),
            state_id: state_id.to_owned(),
            operation: operation.to_owned(),
        };

        let result = component.host.provider.lock_state(&component.call, request);
        let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: None, report };
        };

        let mut violations = Vec::new();
        if response.lock_id.is_empty() && !response.diagnostics.has_errors() {
            violations.push(protocol_violation("the provider returned an empty lock ID".to_owned()));
        }
        component.finish_exchange(exchange, response.diagnostics, violations, &mut report);

        let value = if report.failed() { None } else { Some(response.lock_id) };
        Step { value, report }
    }

    /// Releases the lock that `lock` returned.
    pub async fn unlock(&self, state_id: &str, lock_id: &str) -> Step<()> {
        let component = &self.component;
        let mut report = Report::default();

        let exchange = component.start_exchange("UnlockState").with_request_value("state id", Value::string(state_id));
        let request = UnlockStateRequest {
            type_name: Arc::clone(&component.type_name),
            state_id: state_id.to_owned(),
            lock_id: lock_id.to_owned(),
        };

        let result = component.host.provider.unlock_state(&component.call, request);
        component.await_diagnostics(exchange, result.map_ok(|response| response.diagnostics), &mut report).await;
        Step { value: (), report }
    }

    /// Returns the IDs of all states in the store.
    pub async fn states(&self) -> Step<Vec<String>> {
        let component = &self.component;
        let mut report = Report::default();

        let exchange = component.start_exchange("GetStates");
        let request = GetStatesRequest { type_name: Arc::clone(&component.type_name) };
        let result = component.host.provider.get_states(&component.call, request);
        let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: Vec::new(), report };
        };

        component.finish_exchange(exchange, response.diagnostics, Vec::new(), &mut report);
        Step { value: response.state_ids, report }
    }

    /// Deletes a state.
    pub async fn delete(&self, state_id: &str) -> Step<()> {
        let component = &self.component;
        let mut report = Report::default();

        let exchange = component.start_exchange("DeleteState").with_request_value("state id", Value::string(state_id));
        let request = DeleteStateRequest { type_name: Arc::clone(&component.type_name), state_id: state_id.to_owned() };

        let result = component.host.provider.delete_state(&component.call, request);
        component.await_diagnostics(exchange, result.map_ok(|response| response.diagnostics), &mut report).await;
        Step { value: (), report }
    }
}

fn protocol_violation(message: String) -> Violation {
    Violation::new(Rule::Protocol, Path::root(), message)
}

/// Converts a length to the protocol's integer type.
fn saturating_i64(length: usize) -> i64 {
    i64::try_from(length).unwrap_or(i64::MAX)
}
