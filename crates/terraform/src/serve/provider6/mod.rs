//! Connects the gRPC services to the provider: looks up the component, calls the provider and converts every outcome to
//! a response. `provider5` delegates to this module.

mod rpc;
mod streams;

use std::borrow::Cow;
use std::future::Future;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use denobridge_core::call::{LogSink, TerraformRpc};
use denobridge_core::provider::GetProviderSchemaResponse;
use denobridge_core::schema::SchemaCatalog;
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics, Provider};
use parking_lot::Mutex;
use tokio::sync::OnceCell;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

use super::log::ProgressLogger;
use super::panic;
use crate::proto::{tfplugin5 as pb5, tfplugin6 as pb6};
use crate::wire5;
use crate::wire6::{self, ComponentCache, ComponentKind, ComponentTypes};

/// How long cancelled calls have to clean up at shutdown.
const CLEANUP_TIMEOUT: Duration = Duration::from_millis(300);
// Hosts kill the plugin two seconds after `Shutdown`, so draining and cleanup must finish within that time.
const _: () = assert!(super::shutdown::DRAIN_TIMEOUT.as_millis() + CLEANUP_TIMEOUT.as_millis() < 2_000);

/// Whether the provider may be configured again: a host that starts a plugin configures it once, while in debug mode
/// one process serves many runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReconfigurePolicy {
    Allowed,
    Denied,
}

/// The gRPC service's state.
pub(super) struct ProviderService {
    provider: Arc<dyn Provider>,
    log: Arc<dyn LogSink>,
    rerun: ReconfigurePolicy,
    configured: AtomicBool,
    /// The first schema returned without errors.
    catalog: OnceCell<SchemaCatalog>,
    /// The encoded schema response for each protocol version. The responses are cached, because encoding hundreds of
    /// resource types accounts for most of a schema request's cost.
    wire_schema6: OnceLock<pb6::get_provider_schema::Response>,
    wire_schema5: OnceLock<pb5::get_provider_schema::Response>,
    components: ComponentCache,
    /// The parent cancellation token of all running calls. `StopProvider` cancels the token and installs a new one, so
    /// that later calls can still run.
    running: Mutex<CancellationToken>,
    tasks: TaskTracker,
}

/// The reason that a call produced no response.
enum CallFailure {
    Call(CallError),
    Panic(String),
}

impl CallFailure {
    fn is_unimplemented(&self) -> bool {
        matches!(self, Self::Call(CallError::Unimplemented { .. }))
    }
}

/// Treats an unimplemented validation RPC as success.
fn ignore_unimplemented<R: Default>(result: Result<R, CallFailure>) -> Result<R, CallFailure> {
    match result {
        Err(failure) if failure.is_unimplemented() => Ok(R::default()),
        result => result,
    }
}

impl From<CallFailure> for Diagnostics {
    /// Converts a failed call to an error diagnostic. Hosts display a diagnostic's message, whereas they report a gRPC
    /// error as a generic plugin failure.
    fn from(failure: CallFailure) -> Self {
        let (summary, detail) = match failure {
            CallFailure::Call(error) => {
                let summary = match &error {
                    CallError::Unimplemented { .. } => "Not supported by this provider",
                    CallError::Cancelled => "Operation cancelled",
                    CallError::DeadlineExceeded { .. } => "Operation timed out",
                    CallError::Unavailable { .. } => "Provider not available",
                    CallError::Internal { .. } => "Internal provider error",
                };
                (summary, error.to_string())
            }
            CallFailure::Panic(message) => (
                "The provider panicked",
                format!("This is a bug in the provider; please report it to its developers. Panic message: {message}"),
            ),
        };
        Diagnostic::error(summary, detail).into()
    }
}

impl ProviderService {
    pub(super) fn new(provider: Arc<dyn Provider>, log: Arc<dyn LogSink>, rerun: ReconfigurePolicy) -> Self {
        Self {
            provider,
            log,
            rerun,
            configured: AtomicBool::new(false),
            catalog: OnceCell::new(),
            wire_schema6: OnceLock::new(),
            wire_schema5: OnceLock::new(),
            components: ComponentCache::default(),
            running: Mutex::new(CancellationToken::new()),
            tasks: TaskTracker::new(),
        }
    }

    /// Cancels running calls and waits briefly for their cleanup.
    pub(super) async fn shutdown(&self) {
        self.cancel_running();
        self.tasks.close();
        let _ = tokio::time::timeout(CLEANUP_TIMEOUT, self.tasks.wait()).await;
    }

    /// Calls the provider and waits for its response.
    async fn call_provider<R, F>(&self, send: impl FnOnce(Arc<dyn Provider>, Call) -> F) -> Result<R, CallFailure>
    where
        R: Send + 'static,
        F: Future<Output = Result<R, CallError>> + Send + 'static,
    {
        let (response, guard) = self.call_streaming(send).await?;
        guard.disarm();
        Ok(response)
    }

    /// Calls the provider for a streaming response. Dropping the guard cancels the call.
    ///
    /// The call runs in its own task. This isolates panics, and lets the provider handle cancellation when the host
    /// disconnects instead of being dropped midway.
    async fn call_streaming<R, F>(
        &self,
        send: impl FnOnce(Arc<dyn Provider>, Call) -> F,
    ) -> Result<(R, DropGuard), CallFailure>
    where
        R: Send + 'static,
        F: Future<Output = Result<R, CallError>> + Send + 'static,
    {
        let cancellation = self.running.lock().child_token();
        let progress = Arc::new(ProgressLogger(Arc::clone(&self.log)));
        let call = Call::new()
            .with_cancellation(cancellation.clone())
            .with_log(Arc::clone(&self.log))
            .with_progress(progress)
            .with_extension(Arc::new(TerraformRpc));

        // If the host disconnects, this future is dropped and the guard cancels the call.
        let guard = cancellation.drop_guard();
        let task = self.tasks.spawn(panic::scope_request(send(Arc::clone(&self.provider), call)));

        match task.await {
            Ok(Ok(response)) => Ok((response, guard)),
            Ok(Err(error)) => Err(CallFailure::Call(error)),
            Err(error) if error.is_panic() => {
                let message = panic::panic_message(&*error.into_panic()).to_owned();
                Err(CallFailure::Panic(message))
            }
            // The task was aborted, which only happens when the runtime shuts down.
            Err(_) => Err(CallFailure::Call(CallError::Cancelled)),
        }
    }

    /// Cancels every running call; calls that start later are not affected.
    fn cancel_running(&self) {
        let mut running = self.running.lock();
        std::mem::take(&mut *running).cancel();
    }

    /// Returns the schema for lookups of single types. It is cached unless it has errors.
    async fn catalog(&self) -> Result<Cow<'_, SchemaCatalog>, CallFailure> {
        if let Some(cached) = self.catalog.get() {
            return Ok(Cow::Borrowed(cached));
        }

        let catalog = self.call_provider(|provider, call| async move { provider.schema_catalog(&call).await }).await?;
        if !catalog.diagnostics().has_errors() {
            // Concurrent requests can both load the schema. Either result is valid.
            let _ = self.catalog.set(catalog.clone());
        }
        Ok(Cow::Owned(catalog))
    }

    /// Returns the whole schema, which makes the provider load every type.
    async fn schema(&self) -> Result<GetProviderSchemaResponse, CallFailure> {
        let catalog = self.catalog().await?;
        catalog.complete().map_err(|error| CallFailure::Call(error.into()))
    }

    /// Returns the protocol 6 schema response.
    async fn schema_v6(&self) -> pb6::get_provider_schema::Response {
        match self.schema().await {
            // Do not cache a response with errors.
            Ok(response) if response.diagnostics.has_errors() => wire6::encode_provider_schema(&response),
            Ok(response) => self.wire_schema6.get_or_init(|| wire6::encode_provider_schema(&response)).clone(),
            Err(failure) => pb6::get_provider_schema::Response {
                diagnostics: wire6::diagnostics(failure.into()),
                ..Default::default()
            },
        }
    }

    /// Returns the protocol 5 schema response, with errors for unsupported features.
    pub(super) async fn schema_v5(&self) -> pb5::get_provider_schema::Response {
        if let Some(cached) = self.wire_schema5.get() {
            return cached.clone();
        }

        let schema = self.schema_v6().await;
        let has_errors =
            schema.diagnostics.iter().any(|diagnostic| diagnostic.severity() == pb6::diagnostic::Severity::Error);
        let response = wire5::provider_schema(schema);

        // Do not cache provider errors, which can be transient. Errors about unsupported features are permanent.
        if has_errors {
            return response;
        }
        self.wire_schema5.get_or_init(|| response).clone()
    }

    /// Looks up the component that a request targets.
    async fn component(&self, kind: ComponentKind, type_name: &str) -> Result<Arc<ComponentTypes>, Diagnostics> {
        if type_name.is_empty() {
            let detail = format!("The request does not specify the {}.", kind.noun().to_lowercase());
            return Err(Diagnostic::error("Invalid request", detail).into());
        }

        let catalog = self.catalog().await?;
        let component = self.components.find_in_catalog(&catalog, kind, type_name);
        if let Some(component) = component.map_err(|error| CallFailure::Call(error.into()))? {
            return Ok(component);
        }

        let summary = format!("{} not found", kind.noun());
        let detail = format!("This provider has no {} {type_name:?}.", kind.noun().to_lowercase());
        let mut diagnostics = Diagnostics::from(Diagnostic::error(summary, detail));

        // Schema errors may explain why the component is missing.
        diagnostics.extend(catalog.diagnostics().errors().cloned());
        Err(diagnostics)
    }

    /// Marks the provider as configured. Fails if it was already configured and reconfiguration is denied.
    fn begin_configuration(&self) -> Result<(), Diagnostics> {
        let was_configured = self.configured.swap(true, Ordering::Relaxed);
        if was_configured && self.rerun == ReconfigurePolicy::Denied {
            let detail =
                "A plugin process can only be configured once. This is a bug in the program that started the plugin.";
            return Err(Diagnostic::error("Provider already configured", detail).into());
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicUsize;

    use denobridge_core::cty::Type;
    use denobridge_core::provider::GetProviderSchemaRequest;
    use denobridge_core::schema::{Attribute, Block, ProviderSchema, Schema};
    use tonic::async_trait;

    use super::super::log::HostLogSink;
    use super::*;

    /// Fails the first schema request, then returns many resource types.
    #[derive(Default)]
    struct LargeProvider {
        request_count: AtomicUsize,
    }

    #[async_trait]
    impl Provider for LargeProvider {
        async fn get_provider_schema(
            &self,
            _: &Call,
            _: GetProviderSchemaRequest,
        ) -> Result<GetProviderSchemaResponse, CallError> {
            if self.request_count.fetch_add(1, Ordering::Relaxed) == 0 {
                let diagnostics = Diagnostic::error("Not yet", "").into();
                return Ok(GetProviderSchemaResponse { diagnostics, ..GetProviderSchemaResponse::default() });
            }
            let attributes = vec![Attribute::new("name", Type::String)];
            let schema = Schema { version: 0, block: Block { attributes, ..Block::default() } };
            let resources = (0..500).map(|number| (Arc::from(format!("many_{number}")), schema.clone())).collect();
            let schema = Arc::new(ProviderSchema { resources, ..ProviderSchema::default() });
            Ok(GetProviderSchemaResponse { schema, ..GetProviderSchemaResponse::default() })
        }
    }

    /// A schema with 500 resource types is loaded and converted once. Clones of a message share their buffers,
    /// whereas a second conversion would allocate new ones.
    #[tokio::test]
    async fn converts_schema_once_per_protocol() {
        let provider = Arc::new(LargeProvider::default());
        let log = Arc::new(HostLogSink::from_environment("many", None, |_| None));
        let service = ProviderService::new(Arc::clone(&provider) as Arc<dyn Provider>, log, ReconfigurePolicy::Denied);
        assert_eq!(service.schema_v5().await.diagnostics[0].summary, "Not yet");

        let of_6 = |schema: pb6::get_provider_schema::Response| {
            assert_eq!((schema.resource_schemas.len(), schema.diagnostics.len()), (500, 0));
            schema.resource_schemas["many_7"].block.as_ref().unwrap().attributes[0].r#type.clone().as_ptr()
        };
        assert_eq!(of_6(service.schema_v6().await), of_6(service.schema_v6().await));
        let of_5 = |schema: pb5::get_provider_schema::Response| {
            assert_eq!((schema.resource_schemas.len(), schema.diagnostics.len()), (500, 0));
            schema.resource_schemas["many_7"].block.as_ref().unwrap().attributes[0].r#type.clone().as_ptr()
        };
        assert_eq!(of_5(service.schema_v5().await), of_6(service.schema_v6().await));
        assert!(service.wire_schema5.get().is_some());
        assert_eq!(provider.request_count.load(Ordering::Relaxed), 2);
    }
}
