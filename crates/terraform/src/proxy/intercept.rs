//! The RPCs that pass through an observer's layers.

use std::sync::Arc;

use denobridge_core::cty::Type;
use denobridge_core::provider::InvokeActionEvent;
use denobridge_core::{Call, Provider};
use futures::StreamExt as _;
use futures::stream;
use http_body::Frame;
use prost::Message as _;
use tonic::Status;

use super::body::{self, Request, Response};
use super::call::ProxiedCall;
use super::service::Interceptor;
use crate::proto::tfplugin6 as pb;
use crate::wire6::{self, ComponentKind, ComponentTypes};

/// Handles a unary RPC: calls the layers and returns the response from the provider or a layer.
macro_rules! intercept_unary {
    ($observed:ident, $request:ident, $procedure:ident, |$decoded:ident, $response:ident| $local_response:expr) => {{
        let BufferedRequest { call: proxied, message } = buffer_request($request).await?;
        let $decoded = pb::$procedure::Request::decode(message).map_err(decode_error)?;
        let request = $decoded.clone().into();

        let call = $observed.new_call(&proxied);
        let result = $observed.mounted.$procedure(&call, request).await;

        // Some responses only contain diagnostics.
        #[allow(clippy::needless_update)]
        let to_message = |diagnostics| pb::$procedure::Response { diagnostics, ..Default::default() };
        Ok(match (proxied.take_response(), result) {
            (Some(upstream), Ok($response)) => upstream.into_response($response.diagnostics, to_message),
            (Some(upstream), Err(_)) => upstream.into_original(),
            (None, Ok($response)) => body::local_response(&$local_response),
            (None, Err(error)) => body::error_to_status(&error).into_http(),
        })
    }};
}

/// Handles a unary RPC whose response is encoded using a component's types.
macro_rules! intercept_typed {
    ($observed:ident, $request:ident, $procedure:ident, $kind:ident) => {
        intercept_unary!($observed, $request, $procedure, |decoded, response| {
            wire6::$procedure(response, &*$observed.component(ComponentKind::$kind, &decoded.type_name).await)
        })
    };
}

impl Interceptor {
    /// Returns `true` if layers observe this RPC, given its name in either protocol.
    pub(super) fn is_observed(procedure: &str) -> bool {
        matches!(
            procedure,
            "ConfigureProvider"
                | "Configure"
                | "ReadResource"
                | "PlanResourceChange"
                | "ApplyResourceChange"
                | "ImportResourceState"
                | "ReadDataSource"
                | "OpenEphemeralResource"
                | "InvokeAction"
        )
    }

    /// Handles an observed RPC. Both protocols use the same messages.
    pub(super) async fn handle_request(&self, procedure: &str, request: Request) -> Result<Response, Status> {
        match procedure {
            "ConfigureProvider" | "Configure" => {
                intercept_unary!(self, request, configure_provider, |decoded, response| {
                    pb::configure_provider::Response { diagnostics: wire6::diagnostics(response.diagnostics) }
                })
            }
            "ImportResourceState" => intercept_unary!(self, request, import_resource_state, |decoded, response| {
                // This response comes from a layer, so encode every imported object as the requested resource type.
                let component = self.component(ComponentKind::Resource, &decoded.type_name).await;
                wire6::import_resource_state(response, |_| Some(Arc::clone(&component)))
            }),
            "ReadResource" => intercept_typed!(self, request, read_resource, Resource),
            "PlanResourceChange" => intercept_typed!(self, request, plan_resource_change, Resource),
            "ApplyResourceChange" => intercept_typed!(self, request, apply_resource_change, Resource),
            "ReadDataSource" => intercept_typed!(self, request, read_data_source, DataSource),
            "OpenEphemeralResource" => intercept_typed!(self, request, open_ephemeral_resource, EphemeralResource),
            _ => self.invoke_action(request).await,
        }
    }

    /// Forwards an action's events as they arrive.
    async fn invoke_action(&self, request: Request) -> Result<Response, Status> {
        let BufferedRequest { call, message } = buffer_request(request).await?;
        let request = pb::invoke_action::Request::decode(message).map_err(decode_error)?;

        let result = self.mounted.invoke_action(&self.new_call(&call), request.into()).await;
        let events = match result {
            Ok(response) => response.events,
            Err(error) => {
                // If the provider responded, forward its response unchanged. Otherwise, report the local error.
                return Ok(match call.take_response() {
                    Some(response) => response.into_original(),
                    None => body::error_to_status(&error).into_http(),
                });
            }
        };

        // Stream the events, followed by any frames that are still queued and the trailers.
        let head = call.response_head().unwrap_or_else(body::local_response_head);
        let finished_call = Arc::clone(&call);
        let frames = events.map(move |event: InvokeActionEvent| Frame::data(call.encode_event(event)));
        let final_frames = stream::once(async move {
            let (rest, trailers) = finished_call.take_remaining();
            stream::iter([Frame::data(rest), Frame::trailers(trailers)])
        });

        Ok(body::streaming_response(head, frames.chain(final_frames.flatten())))
    }

    fn new_call(&self, call: &Arc<ProxiedCall>) -> Call {
        Call::new().with_log(Arc::clone(&self.log)).with_extension(Arc::clone(call))
    }

    /// Returns the types of a component, falling back to a dynamic type if its schema is unavailable.
    ///
    /// The fallback is safe: without a schema, layers can only return diagnostics, and null has the same encoding in
    /// every type.
    async fn component(&self, kind: ComponentKind, type_name: &str) -> Arc<ComponentTypes> {
        match self.provider.client().types(&Call::new(), kind, type_name).await {
            Ok(types) => types.component,
            Err(_) => Arc::new(ComponentTypes { ty: Type::Dynamic, identity: None }),
        }
    }
}

/// A request whose message was read.
struct BufferedRequest {
    call: Arc<ProxiedCall>,
    message: bytes::Bytes,
}

/// Reads a request's message while preserving the original request.
async fn buffer_request(request: Request) -> Result<BufferedRequest, Status> {
    let (head, body) = request.into_parts();
    let received = body::read_unary(&head.headers, body).await?;
    let message = received.message.ok_or_else(|| Status::internal("the request is empty"))??;

    let original = Request::from_parts(head, body::from_bytes(received.bytes));
    let call = Arc::new(ProxiedCall::new(original));
    Ok(BufferedRequest { call, message })
}

fn decode_error(error: prost::DecodeError) -> Status {
    Status::internal(format!("failed to decode the request: {error}"))
}
