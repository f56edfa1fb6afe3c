//! The proxy's gRPC service.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use denobridge_core::Provider;
use denobridge_core::call::LogSink;
use denobridge_core::provider::Layered;
use futures::future::BoxFuture;
use prost::Message as _;
use tokio::sync::OnceCell;
use tokio_util::sync::CancellationToken;
use tonic::Status;
use tonic::codegen::Service;

use super::Observer;
use super::body::{self, Request, Response};
use super::call::append_fields;
use super::upstream::UpstreamProvider;
use crate::proto::plugin::Empty;
use crate::proto::{tfplugin5 as pb5, tfplugin6 as pb};
use crate::serve::FAREWELL_LIMIT;

/// Routes all requests from the host.
#[derive(Clone)]
pub(super) struct ProxyService(Arc<ProxyState>);

struct ProxyState {
    provider: UpstreamProvider,
    observed: Option<Interceptor>,
    shutdown: CancellationToken,
    closed: OnceCell<()>,
}

/// An observer with its layers around the provider.
pub(super) struct Interceptor {
    observer: Arc<dyn Observer>,
    pub(super) mounted: Arc<dyn Provider>,
    pub(super) provider: UpstreamProvider,
    pub(super) log: Arc<dyn LogSink>,
}

impl ProxyService {
    pub(super) fn new(
        provider: UpstreamProvider,
        observer: Option<Arc<dyn Observer>>,
        log: Arc<dyn LogSink>,
        shutdown: CancellationToken,
    ) -> Self {
        let observed = observer.map(|observer| {
            let mounted = observer.mount(Arc::new(Layered(provider.clone())));
            Interceptor { observer, mounted, provider: provider.clone(), log }
        });

        Self(Arc::new(ProxyState { provider, observed, shutdown, closed: OnceCell::new() }))
    }

    /// Finishes the observer and shuts down the provider. Runs at most once.
    pub(super) async fn close(&self) {
        let close = async {
            if let Some(observed) = &self.0.observed {
                // Shut down the provider even if the observer does not finish in time.
                let _ = tokio::time::timeout(FAREWELL_LIMIT, observed.observer.finish()).await;
            }
            self.0.provider.client().shutdown().await;
        };

        self.0.closed.get_or_init(|| close).await;
    }

    async fn handle_request(&self, request: Request) -> Response {
        let path = request.uri().path().to_owned();
        let (service, procedure) = path.trim_start_matches('/').split_once('/').unwrap_or_default();

        if service == "plugin.GRPCController" && procedure == "Shutdown" {
            self.close().await;
            self.0.shutdown.cancel();
            return body::local_response(&Empty {});
        }

        let is_provider = matches!(service, "tfplugin5.Provider" | "tfplugin6.Provider");
        if is_provider && let Some(observed) = &self.0.observed {
            return observed.handle_rpc(procedure, request).await.unwrap_or_else(Status::into_http);
        }

        body::forward_or_status(self.0.provider.channel(), request).await
    }
}

impl Interceptor {
    async fn handle_rpc(&self, procedure: &str, request: Request) -> Result<Response, Status> {
        match procedure {
            procedure if Self::is_observed(procedure) => self.handle_request(procedure, request).await,
            "GetProviderSchema" | "GetSchema" | "GetMetadata" | "GetResourceIdentitySchemas" => {
                self.capture_schema(procedure, request).await
            }
            _ => {
                if matches!(procedure, "StopProvider" | "Stop") {
                    self.observer.stopping().await;
                }
                Ok(body::forward_or_status(self.provider.channel(), request).await)
            }
        }
    }

    /// Forwards a schema request and caches the response for the layers.
    async fn capture_schema(&self, procedure: &str, request: Request) -> Result<Response, Status> {
        let (head, body) = body::forward(self.provider.channel(), request).await?.into_parts();
        let received = body::read_unary(&head.headers, body).await?;
        let Some(Ok(message)) = received.message else {
            return Ok(body::build_response(head, received.bytes, received.trailers));
        };

        // Advertise the capabilities that the observer needs. The identity response has no capabilities field.
        let extra_fields = match procedure {
            "GetResourceIdentitySchemas" => Bytes::new(),
            _ => self.extra_capabilities(procedure),
        };
        let response = if extra_fields.is_empty() {
            body::build_response(head, received.bytes, received.trailers)
        } else {
            append_fields(head, &message, &extra_fields, received.trailers)
        };

        // Cache the original message, so that the layers can read the schema without a second request.
        let capture = self.provider.client().captured_schemas();
        match procedure {
            "GetResourceIdentitySchemas" => capture.set_identities(message),
            "GetMetadata" => {}
            _ => capture.set_schema(message),
        }

        Ok(response)
    }

    /// Encodes the capabilities that the observer needs, for appending to the provider's response.
    fn extra_capabilities(&self, procedure: &str) -> Bytes {
        if !self.observer.wants_plans_of_deletions() {
            return Bytes::new();
        }

        let server_capabilities = Some(pb::ServerCapabilities { plan_destroy: true, ..Default::default() });
        let protocol = self.provider.client().protocol();
        let message = match (procedure, protocol) {
            ("GetMetadata", 6) => {
                pb::get_metadata::Response { server_capabilities, ..Default::default() }.encode_to_vec()
            }
            ("GetMetadata", _) => {
                pb5::get_metadata::Response { server_capabilities, ..Default::default() }.encode_to_vec()
            }
            (_, 6) => pb::get_provider_schema::Response { server_capabilities, ..Default::default() }.encode_to_vec(),
            _ => pb5::get_provider_schema::Response { server_capabilities, ..Default::default() }.encode_to_vec(),
        };
        message.into()
    }
}

impl Service<Request> for ProxyService {
    type Response = Response;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        // Each call waits for the provider's readiness itself.
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request) -> Self::Future {
        let service = self.clone();
        Box::pin(async move { Ok(service.handle_request(request).await) })
    }
}
