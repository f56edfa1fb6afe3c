//! State store RPCs. This module splits and joins chunks so that stores handle complete states.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use denobridge_core::limits::MAX_MESSAGE_BYTES;
use denobridge_core::provider::*;
use denobridge_core::{Call, Diagnostic, Diagnostics};
use futures::stream::{self, BoxStream, StreamExt};

use super::catalog::ComponentEntry;
use super::{Server, decode};
use crate::context::Context;
use crate::erased::ErasedStateStore;
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;

const KIND: &str = "state store";

/// Terraform's default chunk size in bytes, used if the client requests none.
const DEFAULT_CHUNK_SIZE: usize = 8 << 20;

/// The maximum state size in bytes.
const MAX_STATE_SIZE: usize = MAX_MESSAGE_BYTES;

type StoreEntry = ComponentEntry<dyn ErasedStateStore>;

fn find_store<'s>(server: &'s Server, type_name: &str) -> Result<&'s StoreEntry, Diagnostic> {
    let entry = server.find_component(|catalog| &catalog.state_stores, KIND, type_name)?;
    server.ensure_configured(type_name, entry.capability.as_ref())?;
    Ok(entry)
}

fn store_context(server: &Server, entry: &StoreEntry, call: Call, type_name: &Arc<str>) -> Context {
    server.context(call, type_name).with_capability(entry.capability.clone())
}

/// The secrets in the store's configuration, which are redacted from all later requests.
fn store_secrets(server: &Server, type_name: &str) -> Secrets {
    let stores = server.0.stores.lock();
    stores.get(type_name).map(|settings| settings.secrets.clone()).unwrap_or_default()
}

fn finalize_diagnostics(server: &Server, operation: HandlerLabel<'_>, diagnostics: Diagnostics) -> Diagnostics {
    server.finalize_diagnostics(operation, &store_secrets(server, operation.component), diagnostics)
}

pub(super) async fn validate(
    server: &Server,
    call: &Call,
    request: ValidateStateStoreConfigRequest,
) -> ValidateStateStoreConfigResponse {
    let type_name = &request.type_name;
    let diagnostics = async {
        let entry = server.find_component(|catalog| &catalog.state_stores, KIND, type_name)?;
        let config = decode(&request.config, &entry.ty, "configuration", type_name)?;

        let schema = (&entry.schema.block, &entry.rules);
        let context = |call| store_context(server, entry, call, type_name);
        let handler = |call| async { entry.component.validate(&context(call), &config).await };
        Ok::<_, Diagnostic>(server.validate_config(call, type_name, schema, &config, handler).await)
    };

    ValidateStateStoreConfigResponse { diagnostics: diagnostics.await.unwrap_or_else(Into::into) }
}

pub(super) async fn configure(
    server: &Server,
    call: &Call,
    request: ConfigureStateStoreRequest,
) -> ConfigureStateStoreResponse {
    let type_name = &request.type_name;
    let operation = HandlerLabel { verb: "configure", component: type_name };

    // The host proposes a chunk size, and the response declares the size that both sides use.
    let requested_size = usize::try_from(request.chunk_size).ok().filter(|size| *size > 0);
    let chunk_size = requested_size.unwrap_or(DEFAULT_CHUNK_SIZE).min(MAX_STATE_SIZE);

    let result = async {
        let entry = find_store(server, type_name)?;
        let config = entry.decode_config(&request.config, type_name)?;
        let secrets = Secrets::of(&entry.schema.block, &config);

        let handler =
            |call| async { entry.component.configure(&store_context(server, entry, call, type_name), config).await };
        let diagnostics = server.run_handler(call, operation, &secrets, handler).await.unwrap_or_else(Into::into);
        let diagnostics = server.finalize_diagnostics(operation, &secrets, diagnostics);

        let mut stores = server.0.stores.lock();
        let settings = stores.entry(Arc::clone(type_name)).or_default();
        if !diagnostics.has_errors() {
            settings.chunk_size = Some(chunk_size);
        }

        // Record the secrets even if the configuration was rejected, since the store may mention them in later errors.
        settings.secrets.extend(&secrets);
        Ok::<_, Diagnostic>(diagnostics)
    };

    let diagnostics = result.await.unwrap_or_else(Into::into);
    ConfigureStateStoreResponse { diagnostics, chunk_size: i64::try_from(chunk_size).unwrap_or(i64::MAX) }
}

pub(super) async fn read(server: &Server, call: &Call, request: ReadStateBytesRequest) -> ReadStateBytesResponse {
    let type_name = &request.type_name;
    let operation = HandlerLabel { verb: "read state from", component: type_name };

    let state = async {
        let entry = find_store(server, type_name)?;
        let handler = |call| async {
            let context = store_context(server, entry, call, type_name);
            entry.component.read(&context, &request.state_id).await
        };
        server.run_handler(call, operation, &store_secrets(server, type_name), handler).await?
    };

    let chunks: BoxStream<'static, _> = match state.await {
        Ok(state) => {
            let stores = server.0.stores.lock();
            let size = stores.get(type_name).and_then(|settings| settings.chunk_size).unwrap_or(DEFAULT_CHUNK_SIZE);
            // A state that does not exist yet is sent as an empty stream.
            stream::iter(split_chunks(state.unwrap_or_default(), size).map(Ok)).boxed()
        }
        Err(diagnostics) => stream::iter([Err(finalize_diagnostics(server, operation, diagnostics))]).boxed(),
    };
    ReadStateBytesResponse { chunks }
}

/// Splits a state into chunks. An empty state has none.
fn split_chunks(state: Bytes, size: usize) -> impl Iterator<Item = StateChunk> {
    let offset = |index: usize| i64::try_from(index).unwrap_or(i64::MAX);

    (0..state.len()).step_by(size.max(1)).map(move |start| {
        let end = state.len().min(start + size);
        StateChunk {
            bytes: state.slice(start..end),
            total_length: offset(state.len()),
            start: offset(start),
            // The protocol's byte ranges include their end.
            end: offset(end - 1),
        }
    })
}

pub(super) async fn write(server: &Server, call: &Call, request: WriteStateBytesRequest) -> WriteStateBytesResponse {
    let type_name = &request.type_name;
    let operation = HandlerLabel { verb: "write state to", component: type_name };

    let result = async {
        let entry = find_store(server, type_name)?;
        let state = join_chunks(request.chunks)
            .await
            .map_err(|reason| Diagnostic::error(operation.failure_summary(), reason))?;

        let handler = |call| async {
            let context = store_context(server, entry, call, type_name);
            entry.component.write(&context, &request.state_id, state).await
        };
        server.run_handler(call, operation, &store_secrets(server, type_name), handler).await
    };

    let diagnostics = result.await.unwrap_or_else(Into::into);
    WriteStateBytesResponse { diagnostics: finalize_diagnostics(server, operation, diagnostics) }
}

/// Joins chunks, and fails unless they form a complete state.
async fn join_chunks(mut chunks: BoxStream<'static, StateChunk>) -> Result<Bytes, String> {
    let mut state = BytesMut::new();
    let mut total = 0;

    while let Some(chunk) = chunks.next().await {
        // Every chunk repeats the length of the whole state.
        total = usize::try_from(chunk.total_length).map_err(|_| "The length of the state is negative.".to_owned())?;
        if total > MAX_STATE_SIZE {
            return Err(format!("The state is {total} bytes, which exceeds the limit of {MAX_STATE_SIZE} bytes."));
        }

        // Chunks must arrive in order, without gaps or overlaps.
        if usize::try_from(chunk.start) != Ok(state.len()) {
            return Err(format!("Received a state chunk at offset {}, expected offset {}.", chunk.start, state.len()));
        }
        if state.len() + chunk.bytes.len() > total {
            return Err(format!("Received more than the declared {total} bytes of state."));
        }

        state.extend_from_slice(&chunk.bytes);
    }

    // A stream that ends early must not overwrite the stored state with a truncated one.
    if state.len() != total {
        return Err(format!("Received only {} of {total} bytes. The stored state was not changed.", state.len()));
    }
    Ok(state.freeze())
}

pub(super) async fn lock(server: &Server, call: &Call, request: LockStateRequest) -> LockStateResponse {
    let type_name = &request.type_name;
    let operation = HandlerLabel { verb: "lock state in", component: type_name };

    let result = async {
        let entry = find_store(server, type_name)?;
        let handler = |call| async {
            let context = store_context(server, entry, call, type_name);
            entry.component.lock(&context, &request.state_id, &request.operation).await
        };
        server.run_handler(call, operation, &store_secrets(server, type_name), handler).await?
    };

    match result.await {
        Ok(lock_id) if lock_id.is_empty() => LockStateResponse {
            lock_id,
            diagnostics: operation.internal_error("The provider returned an empty lock ID.").into(),
        },
        Ok(lock_id) => LockStateResponse { lock_id, diagnostics: Diagnostics::new() },
        Err(diagnostics) => LockStateResponse {
            lock_id: String::new(),
            diagnostics: finalize_diagnostics(server, operation, diagnostics),
        },
    }
}

pub(super) async fn unlock(server: &Server, call: &Call, request: UnlockStateRequest) -> UnlockStateResponse {
    let type_name = &request.type_name;
    let operation = HandlerLabel { verb: "unlock state in", component: type_name };

    let result = async {
        let entry = find_store(server, type_name)?;
        let handler = |call| async {
            let context = store_context(server, entry, call, type_name);
            entry.component.unlock(&context, &request.state_id, &request.lock_id).await
        };
        server.run_handler(call, operation, &store_secrets(server, type_name), handler).await
    };

    let diagnostics = result.await.unwrap_or_else(Into::into);
    UnlockStateResponse { diagnostics: finalize_diagnostics(server, operation, diagnostics) }
}

pub(super) async fn list(server: &Server, call: &Call, request: GetStatesRequest) -> GetStatesResponse {
    let type_name = &request.type_name;
    let operation = HandlerLabel { verb: "list states in", component: type_name };

    let result = async {
        let entry = find_store(server, type_name)?;
        let handler = |call| async { entry.component.list(&store_context(server, entry, call, type_name)).await };
        server.run_handler(call, operation, &store_secrets(server, type_name), handler).await?
    };

    match result.await {
        Ok(state_ids) => GetStatesResponse { state_ids, diagnostics: Diagnostics::new() },
        Err(diagnostics) => GetStatesResponse {
            state_ids: Vec::new(),
            diagnostics: finalize_diagnostics(server, operation, diagnostics),
        },
    }
}

pub(super) async fn delete(server: &Server, call: &Call, request: DeleteStateRequest) -> DeleteStateResponse {
    let type_name = &request.type_name;
    let operation = HandlerLabel { verb: "delete state from", component: type_name };

    let result = async {
        let entry = find_store(server, type_name)?;
        let handler = |call| async {
            let context = store_context(server, entry, call, type_name);
            entry.component.delete(&context, &request.state_id).await
        };
        server.run_handler(call, operation, &store_secrets(server, type_name), handler).await
    };

    let diagnostics = result.await.unwrap_or_else(Into::into);
    DeleteStateResponse { diagnostics: finalize_diagnostics(server, operation, diagnostics) }
}
