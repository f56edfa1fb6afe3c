//! Caches the encoded schema responses that pass through the gRPC proxy.
//!
//! They are decoded on demand, because a schema can take megabytes.

use bytes::Bytes;
use parking_lot::Mutex;

/// The latest responses that have not been decoded yet.
#[derive(Default)]
pub(crate) struct SchemaCapture {
    schema: Mutex<Option<Bytes>>,
    identities: Mutex<Option<Bytes>>,
}

impl SchemaCapture {
    /// Stores the response to GetProviderSchema, or GetSchema in protocol 5.
    pub(crate) fn set_schema(&self, response: Bytes) {
        *self.schema.lock() = Some(response);
    }

    /// Stores the response to GetResourceIdentitySchemas.
    pub(crate) fn set_identities(&self, response: Bytes) {
        *self.identities.lock() = Some(response);
    }

    /// Takes the schema response if one was captured.
    pub(super) fn take_schema(&self) -> Option<Bytes> {
        self.schema.lock().take()
    }

    /// Takes the identity schemas response if one was captured.
    pub(super) fn take_identities(&self) -> Option<Bytes> {
        self.identities.lock().take()
    }
}
