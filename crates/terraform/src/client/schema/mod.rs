//! Loads a provider's schema as a lazy catalog.
//!
//! The GetProviderSchema response stays encoded. [`index`] locates each type in it, and [`store`] reads and writes
//! cache entries.

mod index;
mod store;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::schema::SchemaCatalog;
use denobridge_core::{Call, CallError};
use tokio::task::spawn_blocking;

pub use self::store::SchemaStore;
use super::ExternalProvider;

/// The encoded responses that make up a provider's schema.
struct SchemaResponses {
    protocol: u32,
    schema: Bytes,
    identities: Bytes,
}

impl ExternalProvider {
    /// Loads the schema from the store, or else from the provider.
    pub(super) async fn load_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
        let protocol = self.protocol();
        if let Some(store) = self.schema_store.as_ref().map(Arc::clone)
            && let Ok(Some(catalog)) = spawn_blocking(move || store::load(&*store, protocol)).await
        {
            // There is no need to call GetMetadata here, since terraform-plugin-mux discovers its servers on first use.
            return Ok(catalog);
        }

        let responses = self.request_schema(call).await?;
        let catalog = index::build_catalog(&responses).map_err(|error| CallError::Internal {
            message: format!("failed to decode the schema of {}: {error}", self.name),
        })?;

        // Do not cache the schema if the provider relies on the GetProviderSchema call to initialize itself, or if the
        // response has diagnostics, which may apply to this run only.
        let is_reusable = catalog.capabilities().get_provider_schema_optional && catalog.diagnostics().is_empty();
        if is_reusable && let Some(store) = self.schema_store.as_ref().map(Arc::clone) {
            // The cache is only an optimization, so ignore a failure to write it.
            let _ = spawn_blocking(move || store::save(&*store, &responses)).await;
        }

        Ok(catalog)
    }

    async fn request_schema(&self, call: &Call) -> Result<SchemaResponses, CallError> {
        let schema = match self.capture.take_schema() {
            Some(response) => response,
            None => self.await_response(call, "GetProviderSchema", self.transport.get_provider_schema()).await?,
        };

        let identities = if let Some(response) = self.capture.take_identities() {
            response
        } else {
            let rpc = self.transport.get_resource_identity_schemas();
            match self.await_response(call, "GetResourceIdentitySchemas", rpc).await {
                // Providers older than protocol 6.9 do not implement this RPC.
                Err(CallError::Unimplemented { .. }) => Bytes::new(),
                result => result?,
            }
        };

        Ok(SchemaResponses { protocol: self.protocol(), schema, identities })
    }
}
