//! Forwards, reads and builds HTTP bodies for the gRPC proxy.

use bytes::Bytes;
use denobridge_core::CallError;
use futures::{Stream, StreamExt as _};
use http::{HeaderMap, HeaderValue, header, response};
use http_body::Frame;
use http_body_util::{BodyExt as _, BodyStream, Full, StreamBody};
use tonic::body::Body;
use tonic::transport::Channel;
use tonic::{Code, Status};
use tower::{Service as _, ServiceExt as _};

use super::frames::{self, FrameBuffer};

pub(super) type Request = http::Request<Body>;
pub(super) type Response = http::Response<Body>;

/// Forwards a request unchanged.
///
/// # Errors
/// The connection to the provider fails before a response arrives.
pub(super) async fn forward(channel: &Channel, request: Request) -> Result<Response, Status> {
    let mut channel = channel.clone();
    channel.ready().await.map_err(|error| connection_lost_status(&error))?;
    channel.call(request).await.map_err(|error| connection_lost_status(&error))
}

/// Like [`forward`], but reports a lost connection as an `UNAVAILABLE` status in the response, even mid-stream. The
/// host would see the same status if it were connected to the provider directly.
pub(super) async fn forward_or_status(channel: &Channel, request: Request) -> Response {
    let response = match forward(channel, request).await {
        Ok(response) => response,
        Err(status) => return status.into_http(),
    };

    response.map(|body| {
        let frames = BodyStream::new(body).map(|frame| match frame {
            Ok(frame) => Ok(frame),
            Err(error) => trailers_frame(&connection_lost_status(&error)),
        });
        Body::new(StreamBody::new(frames))
    })
}

/// Returns the status for a lost provider connection.
fn connection_lost_status(error: &dyn std::error::Error) -> Status {
    Status::unavailable(format!("lost the connection to the provider: {error}"))
}

/// Returns the trailers frame for a status.
fn trailers_frame(status: &Status) -> Result<Frame<Bytes>, Status> {
    let mut headers = HeaderMap::new();
    status.add_header(&mut headers)?;
    Ok(Frame::trailers(headers))
}

/// A fully buffered unary body.
#[derive(Debug, Default)]
pub(super) struct BufferedBody {
    /// The original bytes.
    pub bytes: Bytes,
    /// The message or its decoding error. `None` for a status-only response.
    pub message: Option<Result<Bytes, Status>>,
    /// The HTTP trailers.
    pub trailers: Option<HeaderMap>,
}

/// Reads a unary body, given its headers.
///
/// # Errors
/// The body is truncated, too large or contains several messages.
pub(super) async fn read_unary(head: &HeaderMap, mut body: Body) -> Result<BufferedBody, Status> {
    let mut frames = FrameBuffer::default();
    let mut received = BufferedBody::default();
    let mut message = None;

    while let Some(part) = body.frame().await {
        let part = part.map_err(|error| connection_lost_status(&error))?;
        match part.into_data() {
            Ok(data) => frames.push(&data),
            Err(other) => received.trailers = other.into_trailers().ok(),
        }

        // HTTP frames do not align with gRPC messages, so extract only the messages that are complete so far.
        while let Some(frame) = frames.next()? {
            if message.replace(frame).is_some() {
                return Err(Status::internal("expected one gRPC message, received several"));
            }
        }
    }

    if !frames.is_empty() {
        return Err(Status::internal("truncated gRPC message"));
    }

    // Keep the original bytes alongside the decompressed message, so that they can be forwarded unchanged.
    if let Some(frame) = message {
        received.message = Some(frame.message(head));
        received.bytes = frame.bytes;
    }
    Ok(received)
}

/// Creates a body from buffered bytes.
pub(super) fn from_bytes(bytes: Bytes) -> Body {
    Body::new(Full::new(bytes))
}

pub(super) fn build_response(head: response::Parts, bytes: Bytes, trailers: Option<HeaderMap>) -> Response {
    let body = match trailers {
        Some(trailers) => Body::new(Full::new(bytes).with_trailers(async move { Some(Ok(trailers)) })),
        None => from_bytes(bytes),
    };
    Response::from_parts(head, body)
}

/// Builds a unary response that originates in the proxy.
pub(super) fn local_response(message: &impl prost::Message) -> Response {
    match frames::encode_frame(&message.encode_to_vec(), &[]) {
        Ok(bytes) => build_response(local_response_head(), bytes, Some(ok_trailers())),
        Err(status) => status.into_http(),
    }
}

/// Builds a streaming response that ends with a status.
pub(super) fn streaming_response(
    head: response::Parts,
    frames: impl Stream<Item = Frame<Bytes>> + Send + 'static,
) -> Response {
    let body = StreamBody::new(frames.map(Ok::<_, Status>));
    Response::from_parts(head, Body::new(body))
}

/// Returns the headers of a response that originates in the proxy.
pub(super) fn local_response_head() -> response::Parts {
    let (mut head, ()) = http::Response::new(()).into_parts();
    head.headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/grpc"));
    head
}

/// Returns the trailers of a successful response.
pub(super) fn ok_trailers() -> HeaderMap {
    HeaderMap::from_iter([(header::HeaderName::from_static("grpc-status"), HeaderValue::from_static("0"))])
}

/// Reads the final status of a response.
pub(super) fn read_status(head: &HeaderMap, trailers: Option<&HeaderMap>) -> Status {
    trailers
        .and_then(Status::from_header_map)
        .or_else(|| Status::from_header_map(head))
        .unwrap_or_else(|| Status::unknown("the provider response is missing a gRPC status"))
}

/// Returns the status for an error that did not come from the provider.
pub(super) fn error_to_status(error: &CallError) -> Status {
    let code = match error {
        CallError::Unimplemented { .. } => Code::Unimplemented,
        CallError::Cancelled => Code::Cancelled,
        CallError::DeadlineExceeded { .. } => Code::DeadlineExceeded,
        CallError::Unavailable { .. } => Code::Unavailable,
        CallError::Internal { .. } => Code::Internal,
    };
    Status::new(code, error.to_string())
}
