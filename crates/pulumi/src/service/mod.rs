//! The gRPC service: decodes engine requests, runs them and encodes the responses.
//!
//! Each request runs in its own task. A panic therefore fails only that request, and a disconnect cancels the work
//! cooperatively instead of dropping it between two steps.

mod config;
mod functions;
mod listing;
mod mappings;
mod methods;
pub(crate) mod options;
mod packages;
mod resources;
mod schemas;
mod subjects;

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use denobridge_core::Call;
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::StopProviderRequest;
use futures::Stream;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tonic::{Request, Response, Status};

use self::listing::ListPage;
use self::options::Options;
use self::packages::PackageRegistry;
use crate::deployment::{Deployment, EngineEnvironment};
use crate::engine::EngineLog;
use crate::errors::{RequestError, format_seconds};
use crate::lease::LeaseManager;
use crate::package::{PackageSource, Parameter};
use crate::proto::pulumirpc::parameterize_request::Parameters;
use crate::proto::pulumirpc::resource_provider_server::ResourceProvider;
use crate::proto::pulumirpc::*;
use crate::recording::{RecordedCall, RecordedResponse};
use crate::replacement::{CascadeTracker, Replacements};
use crate::request::{OperationContext, Timeouts};

/// How long Cancel waits for logs to flush. The engine allows five seconds for Cancel.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

/// The timeout value by which the engine requests no timeout.
const NO_TIMEOUT: f64 = 0.0;

/// State shared by all requests to one provider instance.
pub(crate) struct InstanceState {
    options: Options,
    packages: PackageRegistry,
    engine: EngineLog,
    leases: LeaseManager,
    deployment: Arc<Deployment>,
    replacements: Replacements,
    /// Cancels all running requests. Cancel replaces the token, because it can arrive before any other request.
    running: Mutex<CancellationToken>,
    tasks: TaskTracker,
    /// Whether the provider is configured.
    is_configured: AtomicBool,
    pending_results: Mutex<listing::PendingResults>,
}

impl InstanceState {
    pub(crate) fn new(host: EngineEnvironment, options: Options, source: Arc<dyn PackageSource>) -> Self {
        let engine = EngineLog::new(options.engine_address.clone());
        engine.set_shows_debug(host.may_show_debug());
        let packages = PackageRegistry::new(source, options.recorder.is_some(), host.clone());

        Self {
            options,
            packages,
            engine,
            leases: LeaseManager::default(),
            deployment: Arc::new(Deployment::new(host)),
            replacements: Replacements::default(),
            running: Mutex::default(),
            tasks: TaskTracker::new(),
            is_configured: AtomicBool::new(false),
            pending_results: Mutex::default(),
        }
    }

    /// Cancels requests, stops providers, and closes ephemeral resources once all requests have finished.
    ///
    /// If the requests do not finish in time, [`InstanceState::shutdown`] or [`InstanceState::close`] closes the
    /// ephemeral resources later.
    pub(crate) async fn cancel(&self) {
        self.stop_providers().await;

        let limit = self.options.shutdown_limit.saturating_sub(FLUSH_TIMEOUT);
        if self.wait_until_idle(limit).await {
            self.close_leases().await;
        }
    }

    /// Cancels requests and closes ephemeral resources immediately, because the engine is gone. Calls that ignore
    /// cancellation end with the process.
    pub(crate) async fn abort(&self) {
        self.stop_providers().await;
        self.close_leases().await;
    }

    async fn stop_providers(&self) {
        self.cancel_calls();

        for package in self.packages.loaded_packages() {
            // The engine cannot act on a failure to stop.
            let _ = package.served.provider.stop_provider(&Call::new(), StopProviderRequest {}).await;
        }
    }

    /// Returns whether all requests finish within the timeout.
    async fn wait_until_idle(&self, limit: Duration) -> bool {
        // Closing the tracker only enables waiting; new tasks can still start.
        self.tasks.close();
        tokio::time::timeout(limit, self.tasks.wait()).await.is_ok()
    }

    fn cancel_calls(&self) {
        let running = std::mem::take(&mut *self.running.lock());
        running.cancel();

        self.cascades("").announce_for_other_plugin();
        self.replacements.close();
    }

    fn cascades<'a>(&'a self, urn: &'a str) -> CascadeTracker<'a> {
        CascadeTracker { deployment: &self.deployment, replacements: &self.replacements, log: &self.engine, urn }
    }

    async fn close_leases(&self) {
        let limit = self.options.shutdown_limit.saturating_sub(FLUSH_TIMEOUT);
        for name in self.leases.close_all(limit).await {
            let limit = format_seconds(limit);
            let line = format!("{name}: timed out after {limit} while closing the ephemeral resource; it remains open");
            self.engine.line(LogSeverity::Warning, "", line);
        }
    }

    /// Cancels running calls and waits for their results.
    pub(crate) async fn shutdown(&self) {
        let ended = async {
            self.stop_providers().await;
            // Reserve half of the time for closing ephemeral resources.
            self.wait_until_idle(self.options.shutdown_limit / 2).await;
            self.close_leases().await;
            self.drain().await;
        };

        // Calls that time out end with the process.
        let _ = tokio::time::timeout(self.options.shutdown_limit, ended).await;
    }

    /// Ends this instance while the process continues. The provider is not stopped, because other instances may share
    /// it.
    pub(crate) async fn close(&self) {
        self.cancel_calls();
        self.drain().await;
    }

    /// Waits for running requests and closes ephemeral resources.
    async fn drain(&self) {
        self.tasks.close();
        self.tasks.wait().await;

        // Include resources that were still opening.
        self.close_leases().await;
        self.engine.flush(FLUSH_TIMEOUT).await;
    }

    /// Fails if an attached engine has not configured this instance.
    ///
    /// The engine always configures a provider first. However, it can reconnect to a manually started plugin after a
    /// long idle period, and the new connection has an unconfigured instance.
    fn require_configured(&self) -> Result<(), RequestError> {
        let attached = self.options.engine_address.is_none();
        if attached && !self.is_configured.load(Ordering::Relaxed) {
            let message = format!(
                "plugin {} lost its provider configuration because the engine reconnected after a connection failure \
                 or 30 minutes of inactivity",
                self.options.plugin_name
            );
            return Err(RequestError::InvalidRequest(Hinted::new(message).or_hint("run the command again")));
        }
        Ok(())
    }

    fn child_token(&self) -> CancellationToken {
        self.running.lock().child_token()
    }

    fn operation_context(&self, cancellation: CancellationToken, timeout: f64) -> OperationContext {
        // Zero and invalid durations mean no timeout.
        let timeout = if timeout > 0.0 { Duration::try_from_secs_f64(timeout).ok() } else { None };

        OperationContext {
            engine: self.engine.clone(),
            cancellation,
            interrupt: self.child_token(),
            deployment: Arc::clone(&self.deployment),
            limits: Timeouts { timeout, grace: self.options.stop_grace },
        }
    }
}

/// A request extension that identifies the provider instance.
#[derive(Clone)]
pub(crate) struct InstanceHandle(pub(crate) Arc<InstanceState>);

/// The stateless gRPC service. Each request carries its connection's instance.
#[derive(Clone)]
pub(crate) struct Service;

impl Service {
    pub(crate) async fn list_page(&self, request: Request<ListRequest>) -> Result<Response<ListPage>, Status> {
        self.spawn_request("List", request, listing::list).await
    }

    /// Runs a request in its own task.
    async fn spawn_request<Q, T, F>(
        &self,
        procedure: &'static str,
        request: Request<Q>,
        work: impl FnOnce(Arc<InstanceState>, CancellationToken, Q) -> F,
    ) -> Result<Response<T>, Status>
    where
        Q: prost::Message,
        T: RecordedResponse + Send + 'static,
        F: Future<Output = Result<T, RequestError>> + Send + 'static,
    {
        let instance = instance_state(&request)?;
        let recorded = instance.options.recorder.as_ref().map(|recorder| {
            RecordedCall::start(recorder, procedure, &instance.packages.loaded_packages(), request.get_ref())
        });

        // The guard cancels the request if the engine disconnects.
        let token = instance.child_token();
        let guard = token.clone().drop_guard();
        let joined = instance.tasks.spawn(work(Arc::clone(&instance), token, request.into_inner())).await;
        guard.disarm();

        let result: Result<T, Status> = match joined {
            Ok(result) => result.map_err(Status::from),
            // The panic message may contain secrets, so it only appears in the plugin's own log.
            Err(_) => Err(RequestError::Bridge(format!("{procedure} panicked")).into()),
        };

        if let Some(recorded) = recorded {
            recorded.finish(&instance.packages.loaded_packages(), result.as_ref());
        }
        result.map(Response::new)
    }
}

/// Returns the instance that a request is for.
fn instance_state<Q>(request: &Request<Q>) -> Result<Arc<InstanceState>, Status> {
    match request.extensions().get::<InstanceHandle>() {
        Some(InstanceHandle(instance)) => Ok(Arc::clone(instance)),
        None => Err(RequestError::Bridge("the request is not associated with a connection".to_owned()).into()),
    }
}

/// Returns an immediate response, and records it if recording is enabled.
fn respond_and_record<T: prost::Message>(
    procedure: &'static str,
    request: &Request<impl prost::Message>,
    response: T,
) -> Result<Response<T>, Status> {
    if let Some(recorder) = &instance_state(request)?.options.recorder {
        RecordedCall::start(recorder, procedure, &[], request.get_ref()).finish(&[], Ok(&response));
    }
    Ok(Response::new(response))
}

fn unimplemented<T>(procedure: &'static str) -> Result<Response<T>, Status> {
    Err(RequestError::Unimplemented(procedure).into())
}

#[tonic::async_trait]
impl ResourceProvider for Service {
    async fn handshake(
        &self,
        request: Request<ProviderHandshakeRequest>,
    ) -> Result<Response<ProviderHandshakeResponse>, Status> {
        instance_state(&request)?.engine.set_address(&request.get_ref().engine_address);

        let response = ProviderHandshakeResponse {
            accept_secrets: true,
            accept_resources: true,
            supports_autonaming_configuration: true,
            ..ProviderHandshakeResponse::default()
        };
        respond_and_record("Handshake", &request, response)
    }

    async fn attach(&self, request: Request<PluginAttach>) -> Result<Response<()>, Status> {
        instance_state(&request)?.engine.set_address(&request.get_ref().address);
        respond_and_record("Attach", &request, ())
    }

    async fn get_plugin_info(&self, request: Request<()>) -> Result<Response<PluginInfo>, Status> {
        let instance = instance_state(&request)?;

        // Like the Go bridge, a parameterized plugin reports the package's version.
        let version = match instance.packages.latest_parameterized() {
            Some(package) => package.served.version.clone(),
            None => instance.options.plugin_version.clone(),
        };

        respond_and_record("GetPluginInfo", &request, PluginInfo { version })
    }

    async fn parameterize(
        &self,
        request: Request<ParameterizeRequest>,
    ) -> Result<Response<ParameterizeResponse>, Status> {
        self.spawn_request("Parameterize", request, |instance, token, request| async move {
            let parameter = match request.parameters {
                None => {
                    return Err(RequestError::InvalidRequest(Hinted::new(
                        "Parameterize was called without a parameter",
                    )));
                }
                Some(Parameters::Args(arguments)) => Parameter::Arguments(arguments.args),
                Some(Parameters::Value(value)) => {
                    Parameter::Value { name: value.name, version: value.version, value: value.value.into() }
                }
            };

            let call = instance.provider_call(token);
            let package = instance.packages.parameterize(&call, parameter).await?;
            Ok(ParameterizeResponse { name: package.served.name.clone(), version: package.served.version.clone() })
        })
        .await
    }

    async fn get_schema(&self, request: Request<GetSchemaRequest>) -> Result<Response<GetSchemaResponse>, Status> {
        self.spawn_request("GetSchema", request, schemas::get).await
    }

    async fn check_config(&self, request: Request<CheckRequest>) -> Result<Response<CheckResponse>, Status> {
        self.spawn_request("CheckConfig", request, config::check).await
    }

    async fn diff_config(&self, request: Request<DiffRequest>) -> Result<Response<DiffResponse>, Status> {
        self.spawn_request("DiffConfig", request, config::diff).await
    }

    async fn configure(&self, request: Request<ConfigureRequest>) -> Result<Response<ConfigureResponse>, Status> {
        self.spawn_request("Configure", request, config::configure).await
    }

    async fn check(&self, request: Request<CheckRequest>) -> Result<Response<CheckResponse>, Status> {
        self.spawn_request("Check", request, resources::check).await
    }

    async fn diff(&self, request: Request<DiffRequest>) -> Result<Response<DiffResponse>, Status> {
        self.spawn_request("Diff", request, resources::diff).await
    }

    async fn create(&self, request: Request<CreateRequest>) -> Result<Response<CreateResponse>, Status> {
        self.spawn_request("Create", request, resources::create).await
    }

    async fn read(&self, request: Request<ReadRequest>) -> Result<Response<ReadResponse>, Status> {
        self.spawn_request("Read", request, resources::read).await
    }

    async fn update(&self, request: Request<UpdateRequest>) -> Result<Response<UpdateResponse>, Status> {
        self.spawn_request("Update", request, resources::update).await
    }

    async fn delete(&self, request: Request<DeleteRequest>) -> Result<Response<()>, Status> {
        self.spawn_request("Delete", request, resources::delete).await
    }

    async fn invoke(&self, request: Request<InvokeRequest>) -> Result<Response<InvokeResponse>, Status> {
        let instance = instance_state(&request)?;
        let function = request.get_ref().tok.clone();

        // A recording needs the secret marks, so they are removed only after the response is recorded.
        let mut response = self.spawn_request("Invoke", request, functions::invoke).await?;
        functions::apply_plain_results(&instance, &function, response.get_mut())?;
        Ok(response)
    }

    /// Cancels all running requests. Cancel can arrive twice, before any other request, or concurrently with requests.
    async fn cancel(&self, request: Request<()>) -> Result<Response<()>, Status> {
        let instance = instance_state(&request)?;

        instance.cancel().await;
        instance.engine.forget_warnings();
        instance.engine.flush(FLUSH_TIMEOUT).await;

        respond_and_record("Cancel", &request, ())
    }

    async fn call(&self, request: Request<CallRequest>) -> Result<Response<CallResponse>, Status> {
        self.spawn_request("Call", request, methods::call).await
    }

    async fn construct(&self, _: Request<ConstructRequest>) -> Result<Response<ConstructResponse>, Status> {
        unimplemented("Construct")
    }

    async fn get_mapping(&self, request: Request<GetMappingRequest>) -> Result<Response<GetMappingResponse>, Status> {
        self.spawn_request("GetMapping", request, mappings::get).await
    }

    async fn get_mappings(
        &self,
        request: Request<GetMappingsRequest>,
    ) -> Result<Response<GetMappingsResponse>, Status> {
        self.spawn_request("GetMappings", request, mappings::list).await
    }

    type ListStream = Pin<Box<dyn Stream<Item = Result<ListResponse, Status>> + Send>>;

    async fn list(&self, request: Request<ListRequest>) -> Result<Response<Self::ListStream>, Status> {
        let ListPage(messages) = self.list_page(request).await?.into_inner();
        let stream = futures::stream::iter(messages.into_iter().map(Ok));
        Ok(Response::new(Box::pin(stream)))
    }
}

impl InstanceState {
    /// Returns a call context that is not tied to a resource.
    fn provider_call(&self, cancellation: CancellationToken) -> Call {
        let log = self.engine.about("");
        Call::new().with_cancellation(cancellation).with_progress(Arc::clone(&log) as _).with_log(log)
    }
}
