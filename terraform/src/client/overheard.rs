//! Caches the encoded schema responses that pass through the gRPC proxy.
//!
//! They are decoded on demand, because a schema can take megabytes.

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};

/// The latest responses that have not been decoded yet.
#[derive(Default)]
pub(crate) struct Overheard {
    schema: Mutex<Option<Bytes>>,
    identities: Mutex<Option<Bytes>>,
}

impl Overheard {
    /// Stores the response to GetProviderSchema, or GetSchema in protocol 5.
    pub(crate) fn put_schema(&self, answer: Bytes) {
        *lock(&self.schema) = Some(answer);
    }

    /// Stores the response to GetResourceIdentitySchemas.
    pub(crate) fn put_identities(&self, answer: Bytes) {
        *lock(&self.identities) = Some(answer);
    }

    /// Takes the schema response if one was captured.
    pub(super) fn take_schema(&self) -> Option<Bytes> {
        lock(&self.schema).take()
    }

    /// Takes the identity schemas response if one was captured.
    pub(super) fn take_identities(&self) -> Option<Bytes> {
        lock(&self.identities).take()
    }
}

fn lock(answer: &Mutex<Option<Bytes>>) -> MutexGuard<'_, Option<Bytes>> {
    // A panic cannot leave the value partly updated.
    answer.lock()
}
