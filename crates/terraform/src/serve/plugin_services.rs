//! go-plugin's auxiliary services: health, controller, stdio and broker.

use std::pin::Pin;

use futures::stream::{self, BoxStream, Stream, StreamExt as _};
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming, async_trait};

use super::{FAREWELL_LIMIT, ShutdownHook};
use crate::proto::health::health_check_response::ServingStatus;
use crate::proto::health::{
    HealthCheckRequest, HealthCheckResponse, HealthListRequest, HealthListResponse, health_server,
};
use crate::proto::plugin::{ConnInfo, Empty, StdioData, grpc_broker_server, grpc_controller_server, grpc_stdio_server};

/// The service name in go-plugin health checks.
const PLUGIN_SERVICE: &str = "plugin";

/// Implements go-plugin's health, controller, stdio and broker services.
///
/// All response streams end when shutdown begins, because an open stream would keep the server from stopping.
#[derive(Clone)]
pub(super) struct PluginServices {
    /// Cancelled by `Shutdown` and by every other shutdown trigger.
    pub shutdown: CancellationToken,
    /// Runs before the response to `Shutdown`.
    pub on_shutdown: Option<ShutdownHook>,
}

type ResponseStream<T> = BoxStream<'static, Result<T, Status>>;

impl PluginServices {
    /// Returns a stream that yields `first`, then stays open until shutdown.
    fn stream_until_shutdown<T: Send + 'static>(&self, first: Option<T>) -> ResponseStream<T> {
        let shutdown = self.shutdown.clone();
        let end = stream::once(async move { shutdown.cancelled_owned().await }).filter_map(|()| async { None });
        stream::iter(first.map(Ok)).chain(end).boxed()
    }
}

/// Returns `true` if health checks recognize `service`. An empty name refers to the server as a whole.
fn is_known_service(service: &str) -> bool {
    service.is_empty() || service == PLUGIN_SERVICE
}

fn serving_response() -> HealthCheckResponse {
    HealthCheckResponse { status: ServingStatus::Serving.into() }
}

#[async_trait]
impl health_server::Health for PluginServices {
    async fn check(&self, request: Request<HealthCheckRequest>) -> Result<Response<HealthCheckResponse>, Status> {
        if is_known_service(&request.get_ref().service) {
            Ok(Response::new(serving_response()))
        } else {
            Err(Status::not_found("unknown service"))
        }
    }

    async fn list(&self, _: Request<HealthListRequest>) -> Result<Response<HealthListResponse>, Status> {
        let statuses = [(String::new(), serving_response()), (PLUGIN_SERVICE.to_owned(), serving_response())];
        Ok(Response::new(HealthListResponse { statuses: statuses.into() }))
    }

    type WatchStream = ResponseStream<HealthCheckResponse>;

    async fn watch(&self, request: Request<HealthCheckRequest>) -> Result<Response<Self::WatchStream>, Status> {
        let status = if is_known_service(&request.get_ref().service) {
            serving_response()
        } else {
            HealthCheckResponse { status: ServingStatus::ServiceUnknown.into() }
        };

        Ok(Response::new(self.stream_until_shutdown(Some(status))))
    }
}

#[async_trait]
impl grpc_controller_server::GrpcController for PluginServices {
    async fn shutdown(&self, _: Request<Empty>) -> Result<Response<Empty>, Status> {
        if let Some(on_shutdown) = &self.on_shutdown {
            // Unfinished work is abandoned after the timeout.
            let _ = tokio::time::timeout(FAREWELL_LIMIT, on_shutdown()).await;
        }

        self.shutdown.cancel();
        Ok(Response::new(Empty {}))
    }
}

#[async_trait]
impl grpc_stdio_server::GrpcStdio for PluginServices {
    type StreamStdioStream = ResponseStream<StdioData>;

    /// Returns a stream that never yields output. Logs go to stderr, which the host already reads.
    async fn stream_stdio(&self, _: Request<()>) -> Result<Response<Self::StreamStdioStream>, Status> {
        Ok(Response::new(self.stream_until_shutdown(None)))
    }
}

#[async_trait]
impl grpc_broker_server::GrpcBroker for PluginServices {
    type StartStreamStream = Pin<Box<dyn Stream<Item = Result<ConnInfo, Status>> + Send>>;

    /// Accepts the broker stream and discards the host's messages, since providers do not broker connections.
    async fn start_stream(
        &self,
        request: Request<Streaming<ConnInfo>>,
    ) -> Result<Response<Self::StartStreamStream>, Status> {
        let shutdown = self.shutdown.clone().cancelled_owned();
        let responses = request.into_inner().filter_map(|_| async { None }).take_until(shutdown);
        Ok(Response::new(Box::pin(responses)))
    }
}
