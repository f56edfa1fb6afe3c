//! Implements [`Provider`](denobridge_core::Provider) for a third-party plugin, with one protocol 5 or 6 RPC per
//! method.
//!
//! The protocol version is hidden from callers. Requests are encoded using the provider's cached schema. Response
//! values are decoded lazily.

mod calls;
mod overheard;
mod procedures;
mod transport;

use std::sync::Arc;
use std::time::Duration;

use denobridge_core::cty::Type;
use denobridge_core::provider::{GetProviderSchemaResponse, StopProviderResponse};
use denobridge_core::schema::ProviderSchema;
use denobridge_core::{Call, CallError};
use tokio::sync::OnceCell;
use tonic::transport::Channel;

use crate::launch::Process;
use crate::proto::tfplugin6 as pb;
use crate::wire6::host::{self, Types};
use crate::wire6::{Component, ComponentKind, Components};
pub(crate) use overheard::Overheard;
pub(crate) use transport::Transport;

/// The default grace period after Stop.
pub const DEFAULT_STOP_GRACE: Duration = Duration::from_secs(120);

/// A provider in another process.
pub struct ForeignProvider {
    /// The display name in messages, such as `hashicorp/random 3.6.3`.
    name: String,
    transport: Transport,
    /// The child process, or `None` for a reattached provider.
    process: Option<Process>,
    stop_grace: Duration,
    schema: OnceCell<Arc<Loaded>>,
    /// Schema responses captured by the gRPC proxy.
    overheard: Arc<Overheard>,
    stopped: OnceCell<()>,
}

/// The schema and the types derived from it.
struct Loaded {
    answer: GetProviderSchemaResponse,
    components: Components,
    provider: Type,
    meta: Option<Type>,
}

impl Loaded {
    fn new(answer: GetProviderSchemaResponse) -> Self {
        Self {
            components: Components::default(),
            provider: answer.schema.provider.implied_type(),
            meta: answer.schema.provider_meta.as_ref().map(|schema| schema.implied_type()),
            answer,
        }
    }

    fn schema(&self) -> &ProviderSchema {
        &self.answer.schema
    }
}

impl ForeignProvider {
    pub(crate) fn new(
        name: String,
        protocol: u32,
        channel: Channel,
        process: Option<Process>,
        stop_grace: Duration,
    ) -> Self {
        let transport = Transport::new(protocol, channel);
        let (schema, overheard, stopped) = (OnceCell::new(), Arc::default(), OnceCell::new());
        Self { name, transport, process, stop_grace, schema, overheard, stopped }
    }

    /// Sets how long a cancelled call is awaited before it is abandoned.
    #[must_use]
    pub fn with_stop_grace(mut self, stop_grace: Duration) -> Self {
        self.stop_grace = stop_grace;
        self
    }

    /// The cache of proxied schema responses, which avoids requesting them again.
    pub(crate) fn overheard(&self) -> &Arc<Overheard> {
        &self.overheard
    }

    /// The protocol version: 5 or 6.
    #[must_use]
    pub fn protocol(&self) -> u32 {
        self.transport.protocol()
    }

    /// The process ID, or `None` for a reattached provider.
    #[must_use]
    pub fn process_id(&self) -> Option<u32> {
        self.process.as_ref().map(Process::id)
    }

    /// Requests shutdown and kills the process after a timeout. A reattached provider keeps running.
    pub async fn shutdown(&self) {
        if let Some(process) = &self.process {
            process.end().await;
        }
    }

    /// Returns the schema, which is cached unless it has errors.
    async fn loaded(&self, call: &Call) -> Result<Arc<Loaded>, CallError> {
        if let Some(known) = self.schema.get() {
            return Ok(Arc::clone(known));
        }
        let loaded = Arc::new(Loaded::new(self.ask_for_schema(call).await?));
        if !loaded.answer.diagnostics.has_errors() {
            // Concurrent requests can both load the schema. Either result is valid.
            let _ = self.schema.set(Arc::clone(&loaded));
        }
        Ok(loaded)
    }

    async fn ask_for_schema(&self, call: &Call) -> Result<GetProviderSchemaResponse, CallError> {
        let response = match self.overheard.schema(self.protocol()) {
            Some(response) => response,
            None => self.ask(call, "GetProviderSchema", self.transport.get_provider_schema()).await?,
        };
        // Providers older than protocol 6.9 do not implement this RPC.
        let question = self.transport.get_resource_identity_schemas(pb::get_resource_identity_schemas::Request {});
        let asked = match self.overheard.identities() {
            Some(answer) => Ok(answer),
            None => self.ask(call, "GetResourceIdentitySchemas", question).await,
        };
        let (identities, messages) = match asked {
            Ok(answer) => (answer.identity_schemas, answer.diagnostics),
            Err(CallError::Unimplemented { .. }) => Default::default(),
            Err(error) => return Err(error),
        };
        let mut answer = host::provider_schema(response, identities);
        answer.diagnostics.extend(host::diagnostics(messages));
        Ok(answer)
    }

    /// The value types of one component.
    pub(crate) async fn types(&self, call: &Call, kind: ComponentKind, type_name: &str) -> Result<Types, CallError> {
        let loaded = self.loaded(call).await?;
        let component = self.component(&loaded, kind, type_name)?;
        Ok(Types { component, meta: loaded.meta.clone() })
    }

    fn component(&self, loaded: &Loaded, kind: ComponentKind, type_name: &str) -> Result<Arc<Component>, CallError> {
        loaded.components.find(loaded.schema(), kind, type_name).ok_or_else(|| {
            // Schema errors may explain why the component is missing.
            let reasons =
                loaded.answer.diagnostics.errors().map(|error| format!(" {}: {}", error.summary, error.detail));
            CallError::Internal {
                message: format!(
                    "{} has no {} {type_name:?}.{}",
                    self.name,
                    kind.noun().to_lowercase(),
                    reasons.collect::<String>()
                ),
            }
        })
    }

    /// Sends Stop at most once, because the Go SDKs also apply it to all later calls.
    async fn stop(&self) -> Result<StopProviderResponse, CallError> {
        let mut answer = Ok(StopProviderResponse::default());
        self.stopped
            .get_or_init(async || {
                let asked = self.transport.stop_provider(pb::stop_provider::Request {}).await;
                answer = asked.map(Into::into).map_err(|status| self.without_process("StopProvider", &status));
            })
            .await;
        answer
    }
}
