//! Implements [`Provider`](denobridge_core::Provider) for a third-party plugin, with one protocol 5 or 6 RPC per
//! method.
//!
//! The protocol version is hidden from callers. Requests are encoded using the provider's cached schema. Response
//! values are decoded lazily.

mod capture;
mod response;
mod rpc;
mod schema;
mod transport;

use std::sync::Arc;
use std::time::Duration;

use denobridge_core::cty::Type;
use denobridge_core::provider::StopProviderResponse;
use denobridge_core::schema::SchemaCatalog;
use denobridge_core::{Call, CallError};
use tokio::sync::OnceCell;
use tonic::transport::Channel;

use crate::launch::ProviderProcess;
use crate::proto::tfplugin6 as pb;
use crate::wire6::host::RequestTypes;
use crate::wire6::{ComponentCache, ComponentKind, ComponentTypes};
pub(crate) use capture::SchemaCapture;
pub use schema::SchemaStore;
pub(crate) use transport::Transport;

/// The default time to wait for a cancelled call to return after the provider has been sent `StopProvider`.
pub(crate) const DEFAULT_STOP_GRACE: Duration = Duration::from_secs(120);

/// A provider in another process.
pub struct ExternalProvider {
    /// The display name in messages, such as `hashicorp/random 3.6.3`.
    name: String,
    transport: Transport,
    /// The child process, or `None` for a reattached provider.
    process: Option<ProviderProcess>,
    stop_grace: Duration,
    schema: OnceCell<Arc<LoadedSchema>>,
    schema_store: Option<Arc<dyn SchemaStore>>,
    /// Schema responses captured by the gRPC proxy.
    capture: Arc<SchemaCapture>,
    stopped: OnceCell<()>,
}

/// The schema and the types derived from it.
struct LoadedSchema {
    catalog: SchemaCatalog,
    components: ComponentCache,
    provider: Type,
    meta: Option<Type>,
}

impl LoadedSchema {
    fn new(catalog: SchemaCatalog) -> Self {
        Self {
            components: ComponentCache::default(),
            provider: catalog.provider().implied_type(),
            meta: catalog.provider_meta().map(|schema| schema.implied_type()),
            catalog,
        }
    }
}

impl ExternalProvider {
    pub(crate) fn new(
        name: String,
        protocol: u32,
        channel: Channel,
        process: Option<ProviderProcess>,
        stop_grace: Duration,
    ) -> Self {
        Self {
            name,
            transport: Transport::new(protocol, channel),
            process,
            stop_grace,
            schema: OnceCell::new(),
            schema_store: None,
            capture: Arc::default(),
            stopped: OnceCell::new(),
        }
    }

    /// Sets how long a cancelled call is awaited before it is abandoned.
    #[must_use]
    pub fn with_stop_grace(mut self, stop_grace: Duration) -> Self {
        self.stop_grace = stop_grace;
        self
    }

    /// Reuses the schema between runs, if the provider declares that GetProviderSchema is optional.
    #[must_use]
    pub fn with_schema_store(mut self, store: Arc<dyn SchemaStore>) -> Self {
        self.schema_store = Some(store);
        self
    }

    /// Returns the cache of proxied schema responses, which avoids requesting them again.
    pub(crate) fn captured_schemas(&self) -> &Arc<SchemaCapture> {
        &self.capture
    }

    /// Returns the protocol version: 5 or 6.
    #[must_use]
    pub fn protocol(&self) -> u32 {
        self.transport.protocol()
    }

    /// Returns the process ID, or `None` for a reattached provider.
    #[must_use]
    pub fn process_id(&self) -> Option<u32> {
        self.process.as_ref().map(ProviderProcess::id)
    }

    /// Requests shutdown and kills the process after a timeout. A reattached provider keeps running.
    pub async fn shutdown(&self) {
        if let Some(process) = &self.process {
            process.shutdown().await;
        }
    }

    /// Returns the schema, which is cached unless it has errors.
    async fn load_schema(&self, call: &Call) -> Result<Arc<LoadedSchema>, CallError> {
        if let Some(cached) = self.schema.get() {
            return Ok(Arc::clone(cached));
        }

        let catalog = Box::pin(self.load_catalog(call)).await?;
        let loaded = Arc::new(LoadedSchema::new(catalog));
        if !loaded.catalog.diagnostics().has_errors() {
            // Concurrent requests can both load the schema. Either result is valid.
            let _ = self.schema.set(Arc::clone(&loaded));
        }

        Ok(loaded)
    }

    /// Returns the value types of one component.
    pub(crate) async fn types(
        &self,
        call: &Call,
        kind: ComponentKind,
        type_name: &str,
    ) -> Result<RequestTypes, CallError> {
        let loaded = self.load_schema(call).await?;
        let component = self.component(&loaded, kind, type_name)?;
        Ok(RequestTypes { component, meta: loaded.meta.clone() })
    }

    fn component(
        &self,
        loaded: &LoadedSchema,
        kind: ComponentKind,
        type_name: &str,
    ) -> Result<Arc<ComponentTypes>, CallError> {
        let catalog = &loaded.catalog;
        let Some(schema) = catalog.get(kind, type_name)? else {
            // Schema errors may explain why the component is missing.
            let reasons: Vec<_> =
                catalog.diagnostics().errors().map(|error| format!(" {}: {}", error.summary, error.detail)).collect();
            let noun = kind.noun().to_lowercase();
            let message = format!("{} has no {noun} {type_name:?}.{}", self.name, reasons.concat());
            return Err(CallError::Internal { message });
        };

        let identity = catalog.identities().get(type_name);
        Ok(loaded.components.get_or_derive(kind, type_name, schema, identity))
    }

    /// Sends `StopProvider` to the provider, at most once. A second request is unnecessary, because the Go SDKs also
    /// cancel every call that arrives after the first.
    async fn stop(&self) -> Result<StopProviderResponse, CallError> {
        // Only the first caller sends the request and sees its result. Other callers wait and then report success.
        let mut result = Ok(StopProviderResponse::default());
        self.stopped
            .get_or_init(async || {
                let response = self.transport.stop_provider(pb::stop_provider::Request {}).await;
                result = response.map(Into::into).map_err(|status| self.map_status("StopProvider", &status));
            })
            .await;
        result
    }
}
