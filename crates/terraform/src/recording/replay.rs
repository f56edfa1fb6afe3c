//! A provider that returns recorded responses.
//!
//! The provider is an [`ExternalProvider`] with an in-process connection. Each request is encoded as usual and looked
//! up in the [`Tape`].

use std::convert::Infallible;
use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::provider::{
    Around, GetProviderSchemaRequest, GetProviderSchemaResponse, Layer, Layered, Surrounded,
};
use denobridge_core::recording::error_from_json;
use denobridge_core::{Call, CallError, Provider};
use futures::stream::{self, BoxStream};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tokio::io::DuplexStream;
use tonic::body::Body;
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Request, Response, async_trait};
use tower::service_fn;

use super::tape::{RECORDED_ERROR_PREFIX, Tape};
use crate::client::{DEFAULT_STOP_GRACE, ExternalProvider};
use crate::codec::PassthroughCodec;

/// The buffer size of the in-process connection.
const BUFFER_BYTES: usize = 1 << 20;

/// Creates an in-process connection: a lazy client channel and the server's stream.
pub(super) fn in_memory_channel() -> (Channel, DuplexStream) {
    let (client_stream, server_stream) = tokio::io::duplex(BUFFER_BYTES);

    // There is only one stream, so the channel cannot reconnect.
    let client_stream = Arc::new(Mutex::new(Some(client_stream)));
    let connector = service_fn(move |_| {
        let result = match client_stream.lock().take() {
            Some(stream) => Ok(TokioIo::new(stream)),
            None => Err(std::io::Error::new(std::io::ErrorKind::NotConnected, "the recording was closed")),
        };
        std::future::ready(result)
    });

    let channel = Endpoint::from_static("http://recording").connect_with_connector_lazy(connector);
    (channel, server_stream)
}

/// Creates a provider that replays a tape. `schema` optionally supplies schema details that recordings omit. Requires a
/// Tokio runtime.
#[must_use]
pub fn provider(title: &str, tape: Arc<Tape>, schema: Option<GetProviderSchemaResponse>) -> Arc<dyn Provider> {
    let (channel, server_stream) = in_memory_channel();
    let protocol = tape.protocol();

    let incoming = stream::once(async move { Ok::<_, std::io::Error>(server_stream) });
    let service = service_fn(move |request| serve_recorded(Arc::clone(&tape), request));
    tokio::spawn(Server::builder().serve_with_incoming(service, incoming));

    let client = ExternalProvider::new(title.to_owned(), protocol, channel, None, DEFAULT_STOP_GRACE);
    let provider: Arc<dyn Provider> = Arc::new(Surrounded(RestoreErrorsLayer(Arc::new(client))));
    match schema {
        Some(schema) => Arc::new(Layered(SchemaOverride { inner: provider, schema })),
        None => provider,
    }
}

/// Restores recorded errors without the transport's added context.
struct RestoreErrorsLayer(Arc<dyn Provider>);

impl Around for RestoreErrorsLayer {
    fn inner(&self) -> &dyn Provider {
        &*self.0
    }

    async fn around<T: Send>(
        &self,
        _: &'static str,
        _: &Call,
        response: impl Future<Output = Result<T, CallError>> + Send,
    ) -> Result<T, CallError> {
        response.await.map_err(|error| {
            // The tape sends a recorded error as JSON in the gRPC status message, after a marker character.
            let message = error.to_string();
            let Some((_, json)) = message.split_once(RECORDED_ERROR_PREFIX) else { return error };

            match serde_json::from_str(json) {
                Ok(recorded) => error_from_json(&recorded),
                Err(_) => error,
            }
        })
    }
}

struct SchemaOverride {
    inner: Arc<dyn Provider>,
    schema: GetProviderSchemaResponse,
}

#[async_trait]
impl Layer for SchemaOverride {
    fn inner(&self) -> &dyn Provider {
        &*self.inner
    }

    async fn get_provider_schema(
        &self,
        _: &Call,
        _: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        Ok(self.schema.clone())
    }
}

/// Responds to a request from the tape. Unary responses are handled as streams of one message.
async fn serve_recorded(tape: Arc<Tape>, request: http::Request<Body>) -> Result<http::Response<Body>, Infallible> {
    let procedure = request.uri().path().rsplit('/').next().unwrap_or_default().to_owned();

    let service = service_fn(|incoming: Request<Bytes>| {
        let response = tape.respond(&procedure, incoming.get_ref()).map(|events| {
            let events: BoxStream<'static, _> = Box::pin(stream::iter(events.into_iter().map(Ok)));
            Response::new(events)
        });
        std::future::ready(response)
    });

    let mut grpc = tonic::server::Grpc::new(PassthroughCodec).max_decoding_message_size(usize::MAX);
    Ok(grpc.server_streaming(service, request).await)
}
