//! `tiny_store`: states in memory.

use std::collections::BTreeMap;

use bytes::Bytes;
use denobridge_core::provider::StateChunk;
use denobridge_core::{Diagnostic, Diagnostics};
use futures::StreamExt as _;
use futures::stream::{self, BoxStream};
use parking_lot::Mutex;

/// Bytes per chunk.
const CHUNK_SIZE: usize = 4;

/// All states by name.
#[derive(Default)]
pub(super) struct MemoryStateStore(Mutex<BTreeMap<String, Bytes>>);

impl MemoryStateStore {
    /// The names in order.
    pub(super) fn names(&self) -> Vec<String> {
        self.0.lock().keys().cloned().collect()
    }

    /// A state in chunks.
    pub(super) fn read(&self, name: &str) -> BoxStream<'static, Result<StateChunk, Diagnostics>> {
        let Some(state) = self.0.lock().get(name).cloned() else {
            return stream::iter([Err(Diagnostic::error("No such state", name).into())]).boxed();
        };
        let total = state.len();
        let starts = (0..total).step_by(CHUNK_SIZE);
        stream::iter(starts.map(move |start| {
            let end = total.min(start + CHUNK_SIZE);
            Ok(StateChunk {
                bytes: state.slice(start..end),
                total_length: total as i64,
                start: start as i64,
                end: end as i64 - 1,
            })
        }))
        .boxed()
    }

    /// Replaces a state.
    pub(super) async fn write(&self, name: String, chunks: BoxStream<'static, StateChunk>) {
        let parts: Vec<Bytes> = chunks.map(|chunk| chunk.bytes).collect().await;
        self.0.lock().insert(name, parts.concat().into());
    }
}
