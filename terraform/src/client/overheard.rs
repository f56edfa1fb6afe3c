//! Caches the encoded schema responses that pass through the gRPC proxy.
//!
//! They are decoded on demand, because a schema can take megabytes.

use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use prost::Message as _;

use crate::proto::{tfplugin5 as pb5, tfplugin6 as pb};
use crate::wire5;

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

    /// Returns the schema if a valid one was captured.
    pub(super) fn schema(&self, protocol: u32) -> Option<pb::get_provider_schema::Response> {
        let answer = lock(&self.schema).take()?;
        if protocol == 5 {
            pb5::get_provider_schema::Response::decode(answer).ok().map(wire5::widened_schema)
        } else {
            pb::get_provider_schema::Response::decode(answer).ok()
        }
    }

    /// Returns the identity schemas if they were captured.
    pub(super) fn identities(&self) -> Option<pb::get_resource_identity_schemas::Response> {
        pb::get_resource_identity_schemas::Response::decode(lock(&self.identities).take()?).ok()
    }
}

fn lock(answer: &Mutex<Option<Bytes>>) -> MutexGuard<'_, Option<Bytes>> {
    // A panic cannot leave the value partly updated.
    answer.lock().unwrap_or_else(PoisonError::into_inner)
}
