//! Holds the original request and response of a proxied call.

use std::collections::VecDeque;

use bytes::Bytes;
use denobridge_core::provider::InvokeActionEvent;
use denobridge_core::{CallError, Diagnostics};
use futures::StreamExt as _;
use futures::stream::{self, BoxStream};
use http::{HeaderMap, response};
use http_body_util::BodyExt as _;
use parking_lot::Mutex;
use prost::Message;
use tonic::{Code, Status};

use super::body::{self, Request, Response};
use super::frames::{self, Frame, FrameBuffer};
use super::upstream::UpstreamProvider;
use crate::proto::tfplugin6 as pb;
use crate::wire6;

/// The proxy's state for a call, which travels with the call through the layers.
pub(super) struct ProxiedCall {
    /// The host's request, until it is forwarded.
    request: Mutex<Option<Request>>,
    response: Mutex<Option<UpstreamResponse>>,
}

/// The provider's original response.
pub(super) enum UpstreamResponse {
    /// The connection failed.
    Disconnected(Status),
    /// One message, or only a status.
    Unary {
        head: response::Parts,
        received: body::BufferedBody,
        /// The number of diagnostics in the message.
        diagnostics: usize,
    },
    /// A stream and its messages that have not been forwarded yet.
    Stream { head: response::Parts, waiting: VecDeque<QueuedMessage>, trailers: Option<HeaderMap> },
}

/// A streamed message that is waiting to be forwarded to the host.
pub(super) struct QueuedMessage {
    frame: Frame,
    /// The details of a message that was passed to the layers, or `None` if it could not be decoded as an event.
    seen: Option<ObservedMessage>,
}

/// A streamed message that is also passed to the layers.
struct ObservedMessage {
    /// The decompressed message.
    message: Bytes,
    /// The number of diagnostics in the message.
    diagnostics: usize,
}

impl ProxiedCall {
    pub(super) fn new(request: Request) -> Self {
        Self { request: Mutex::new(Some(request)), response: Mutex::new(None) }
    }

    /// Forwards the request and waits for a unary response. `count_diagnostics` counts its diagnostics.
    pub(super) async fn forward_unary<R: Message + Default>(
        &self,
        provider: &UpstreamProvider,
        procedure: &'static str,
        count_diagnostics: impl FnOnce(&R) -> usize,
    ) -> Result<R, CallError> {
        let (head, body) = self.forward(provider, procedure).await?.into_parts();
        let received = match body::read_unary(&head.headers, body).await {
            Ok(received) => received,
            Err(status) => return Err(self.handle_disconnect(provider, procedure, status).await),
        };

        let status = body::read_status(&head.headers, received.trailers.as_ref());
        let decoded = match &received.message {
            Some(Ok(message)) => R::decode(message.clone()).map_err(|error| error.to_string()),
            Some(Err(status)) => Err(status.message().to_owned()),
            None => Err("the response is empty".to_owned()),
        };

        // Store the response even if the call failed, so that the host receives it unchanged.
        let diagnostics = decoded.as_ref().map_or(0, count_diagnostics);
        *self.response.lock() = Some(UpstreamResponse::Unary { head, received, diagnostics });

        if status.code() != Code::Ok {
            return Err(provider.client().status_to_error(procedure, status).await);
        }
        decoded.map_err(|error| internal_error(format!("failed to decode the {procedure} response: {error}")))
    }

    /// Forwards an action request, and stores the original events for [`Self::encode_event`].
    pub(super) async fn forward_stream(
        self: std::sync::Arc<Self>,
        provider: &UpstreamProvider,
    ) -> Result<BoxStream<'static, InvokeActionEvent>, CallError> {
        const PROCEDURE: &str = "InvokeAction";

        let (head, body) = self.forward(provider, PROCEDURE).await?.into_parts();

        // A status-only response has the status in its headers.
        if let Some(status) = Status::from_header_map(&head.headers)
            && status.code() != Code::Ok
        {
            let received = body::BufferedBody::default();
            *self.response.lock() = Some(UpstreamResponse::Unary { head, received, diagnostics: 0 });
            return Err(provider.client().status_to_error(PROCEDURE, status).await);
        }

        let headers = head.headers.clone();
        *self.response.lock() = Some(UpstreamResponse::Stream { head, waiting: VecDeque::new(), trailers: None });

        let state = (self, headers, body, FrameBuffer::default());
        let events = stream::unfold(state, |(call, headers, mut body, mut frames)| async move {
            let event = call.next_event(&headers, &mut body, &mut frames).await?;
            Some((event, (call, headers, body, frames)))
        });
        Ok(events.boxed())
    }

    /// Returns the next event, or `None` when the stream ends or fails.
    async fn next_event(
        &self,
        head: &HeaderMap,
        body: &mut tonic::body::Body,
        frames: &mut FrameBuffer,
    ) -> Option<InvokeActionEvent> {
        loop {
            let frame = match frames.next() {
                Ok(frame) => frame,
                Err(status) => return self.end_stream(&status),
            };

            // Read more of the HTTP body until a complete gRPC frame is buffered.
            let Some(frame) = frame else {
                let part = match body.frame().await? {
                    Ok(part) => part,
                    Err(error) => return self.end_stream(&Status::unavailable(error.to_string())),
                };
                match part.into_data() {
                    Ok(data) => frames.push(&data),
                    Err(part) => self.with_stream(|_, trailers| *trailers = part.into_trailers().ok()),
                }
                continue;
            };

            // Pass the decoded event to the layers, and queue its original frame for the host.
            if let Ok(message) = frame.message(head)
                && let Ok(event) = pb::invoke_action::Event::decode(message.clone())
                && let Some(event) = wire6::host::invoke_action_event(event)
            {
                let seen = Some(ObservedMessage { message, diagnostics: diagnostic_count(&event) });
                self.with_stream(|waiting, _| waiting.push_back(QueuedMessage { frame, seen }));
                return Some(event);
            }

            // The frame is not a recognized event. Queue it for the host without passing it to the layers.
            self.with_stream(|waiting, _| waiting.push_back(QueuedMessage { frame, seen: None }));
        }
    }

    /// Ends the stream with a status from the proxy.
    fn end_stream(&self, status: &Status) -> Option<InvokeActionEvent> {
        let mut headers = HeaderMap::new();
        let is_encoded = status.add_header(&mut headers).is_ok();

        self.with_stream(|_, trailers| *trailers = is_encoded.then_some(headers));
        None
    }

    /// Encodes an event that has passed through the layers, along with any queued messages before it and any
    /// diagnostics that the layers added.
    pub(super) fn encode_event(&self, event: InvokeActionEvent) -> Bytes {
        // Find the provider's frame for this event, first emitting any earlier frames that bypassed the layers.
        let mut bytes = Vec::new();
        let original = self.with_stream(|waiting, _| {
            while let Some(queued) = waiting.pop_front() {
                if let Some(seen) = queued.seen {
                    return Some((queued.frame, seen));
                }
                bytes.extend_from_slice(&queued.frame.bytes);
            }
            None
        });

        let frame = match (original, event) {
            // The layers added diagnostics, so append them to the provider's message.
            (Some((frame, seen)), InvokeActionEvent::Completed(diagnostics))
                if diagnostics.len() > seen.diagnostics =>
            {
                let added = wire6::completed_event(added_diagnostics(diagnostics, seen.diagnostics)).encode_to_vec();
                frames::encode_frame(&seen.message, &added).unwrap_or(frame.bytes)
            }
            (Some((frame, _)), _) => frame.bytes,
            // A layer produced this event, so there is no original frame to forward.
            (None, event) => {
                let message = wire6::invoke_action_event(event).encode_to_vec();
                frames::encode_frame(&message, &[]).unwrap_or_default()
            }
        };

        bytes.extend_from_slice(&frame);
        bytes.into()
    }

    /// Returns the remaining provider events and the trailers, after the layers' stream ends.
    pub(super) fn take_remaining(&self) -> (Bytes, HeaderMap) {
        let (bytes, trailers) = self.with_stream(|queue, trailers| {
            let bytes: Vec<u8> = queue.drain(..).flat_map(|message| message.frame.bytes).collect();
            (bytes, trailers.take())
        });

        (bytes.into(), trailers.unwrap_or_else(body::ok_trailers))
    }

    /// Returns the headers of the provider's stream, if any.
    pub(super) fn response_head(&self) -> Option<response::Parts> {
        match &*self.response.lock() {
            Some(UpstreamResponse::Stream { head, .. }) => Some(strip_content_length(head.clone())),
            _ => None,
        }
    }

    /// Returns the provider's response, or `None` if it was not called.
    pub(super) fn take_response(&self) -> Option<UpstreamResponse> {
        self.response.lock().take()
    }

    async fn forward(&self, provider: &UpstreamProvider, procedure: &'static str) -> Result<Response, CallError> {
        let Some(request) = self.request.lock().take() else {
            return Err(internal_error(format!("the {procedure} request was already forwarded")));
        };

        match body::forward(provider.channel(), request).await {
            Ok(response) => Ok(response),
            Err(status) => Err(self.handle_disconnect(provider, procedure, status).await),
        }
    }

    async fn handle_disconnect(
        &self,
        provider: &UpstreamProvider,
        procedure: &'static str,
        status: Status,
    ) -> CallError {
        *self.response.lock() = Some(UpstreamResponse::Disconnected(status.clone()));
        provider.client().status_to_error(procedure, status).await
    }

    fn with_stream<T: Default>(
        &self,
        work: impl FnOnce(&mut VecDeque<QueuedMessage>, &mut Option<HeaderMap>) -> T,
    ) -> T {
        match &mut *self.response.lock() {
            Some(UpstreamResponse::Stream { waiting, trailers, .. }) => work(waiting, trailers),
            _ => T::default(),
        }
    }
}

impl UpstreamResponse {
    /// Returns the original response with the layers' diagnostics appended. `to_message` wraps them in a response
    /// message.
    pub(super) fn into_response<R: Message>(
        self,
        diagnostics: Diagnostics,
        to_message: impl FnOnce(Vec<pb::Diagnostic>) -> R,
    ) -> Response {
        match self {
            Self::Unary {
                head,
                received: body::BufferedBody { message: Some(Ok(message)), trailers, .. },
                diagnostics: original_count,
            } if diagnostics.len() > original_count => {
                let added = wire6::diagnostics(added_diagnostics(diagnostics, original_count));
                let extra_fields = to_message(added).encode_to_vec();
                append_fields(head, &message, &extra_fields, trailers)
            }
            other => other.into_original(),
        }
    }

    /// Returns the unmodified response.
    pub(super) fn into_original(self) -> Response {
        match self {
            Self::Disconnected(status) => status.into_http(),
            Self::Unary { head, received, .. } => body::build_response(head, received.bytes, received.trailers),
            Self::Stream { head, .. } => body::build_response(head, Bytes::new(), Some(body::ok_trailers())),
        }
    }
}

/// Appends fields to an encoded message.
pub(super) fn append_fields(
    head: response::Parts,
    message: &[u8],
    extra_fields: &[u8],
    trailers: Option<HeaderMap>,
) -> Response {
    match frames::encode_frame(message, extra_fields) {
        Ok(bytes) => body::build_response(strip_content_length(head), bytes, trailers),
        Err(status) => status.into_http(),
    }
}

/// Removes the content length, because the body may have grown.
fn strip_content_length(mut head: response::Parts) -> response::Parts {
    head.headers.remove(http::header::CONTENT_LENGTH);
    head
}

/// Returns the diagnostics that the layers added.
fn added_diagnostics(diagnostics: Diagnostics, original_count: usize) -> Diagnostics {
    diagnostics.into_iter().skip(original_count).collect()
}

fn diagnostic_count(event: &InvokeActionEvent) -> usize {
    match event {
        InvokeActionEvent::Progress(_) => 0,
        InvokeActionEvent::Completed(diagnostics) => diagnostics.len(),
    }
}

fn internal_error(message: String) -> CallError {
    CallError::Internal { message }
}
