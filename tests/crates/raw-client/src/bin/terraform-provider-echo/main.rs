//! A plugin that echoes every request, for testing the gRPC proxy.
//!
//! A response has one field that no protocol defines. It contains the request's path, body and non-HTTP headers (each hop
//! extends the user agent). `Fail` in the path returns a status with details, and `Crash` exits. The `x-answer-in` header
//! requests compressed messages: real `gzip`, or an encoding that is only declared.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

use std::convert::Infallible;
use std::io::Write as _;
use std::task::{Context, Poll};

use bytes::Bytes;
use denobridge_terraform::proto::tfplugin6 as pb;
use futures::future::BoxFuture;
use futures::stream;
use http_body_util::{BodyExt as _, Full};
use pb::invoke_action::event::{Completed, Type as Event};
use tokio::net::UnixListener;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::metadata::MetadataMap;
use tonic::transport::Server;
use tonic::{Code, Status};

#[tokio::main]
async fn main() {
    let dir = std::env::temp_dir().join(format!("echo-{}", std::process::id()));
    std::fs::create_dir_all(&dir).unwrap();
    let socket = dir.join("socket");
    // Left by a killed process with the same ID.
    let _ = std::fs::remove_file(&socket);
    let listener = UnixListener::bind(&socket).unwrap();
    let protocol = std::env::var("ECHO_PROTOCOL").unwrap_or_else(|_| "6".to_owned());
    eprintln!("offered {}", std::env::var("PLUGIN_PROTOCOL_VERSIONS").unwrap_or_default());
    println!("1|{protocol}|unix|{}|grpc|", socket.display());
    let incoming = stream::unfold(listener, |listener| async move {
        let accepted = listener.accept().await.map(|(stream, _)| stream);
        Some((accepted, listener))
    });
    let ending = async { while !is_shut_down().await {} };
    Server::builder().serve_with_incoming_shutdown(EchoService, incoming, ending).await.unwrap();
    let _ = std::fs::remove_dir_all(dir);
}

/// Set after the response to `Shutdown`.
async fn is_shut_down() -> bool {
    tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    SHUTDOWN.load(std::sync::atomic::Ordering::Relaxed)
}

static SHUTDOWN: std::sync::atomic::AtomicBool = std::sync::atomic::AtomicBool::new(false);

#[derive(Clone)]
struct EchoService;

impl Service<http::Request<Body>> for EchoService {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        Box::pin(async { Ok(respond(request).await) })
    }
}

async fn respond(request: http::Request<Body>) -> http::Response<Body> {
    let (head, body) = request.into_parts();
    let path = head.uri.path().to_owned();
    let body = body.collect().await.unwrap().to_bytes();
    if path.contains("Crash") {
        eprintln!("panic: deliberate");
        std::process::abort();
    }
    if path.contains("Fail") {
        let mut metadata = MetadataMap::new();
        metadata.insert("x-reason", "deliberate".parse().unwrap());
        let details = Bytes::from_static(b"\x00details");
        return Status::with_details_and_metadata(Code::Aborted, "refused: ü", details, metadata).into_http();
    }
    if path.contains("Shutdown") {
        eprintln!("asked to end");
        SHUTDOWN.store(true, std::sync::atomic::Ordering::Relaxed);
    }
    let mut echoed = format!("{path}\n").into_bytes();
    let mut headers: Vec<_> =
        head.headers.iter().filter(|(name, _)| *name != "content-length" && *name != "user-agent").collect();
    headers.sort_by_key(|(name, _)| name.as_str());
    for (name, value) in headers {
        echoed.extend([name.as_str().as_bytes(), b": ", value.as_bytes(), b"\n"].concat());
    }
    echoed.extend_from_slice(&body);
    let encoding = head.headers.get("x-answer-in").cloned();
    let framed = |message: &[u8]| encode_frame(message, encoding.as_ref().map(|encoding| encoding.to_str().unwrap()));
    let mut frames = framed(&encode_unknown_field(&echoed));
    if path.contains("InvokeAction") {
        // A kind of event that does not exist yet, and the end of the action.
        let end = pb::invoke_action::Event { r#type: Some(Event::Completed(Completed::default())) };
        frames.extend(framed(&prost::Message::encode_to_vec(&end)));
    } else if path.contains("Stream") {
        frames.extend(framed(b""));
    }
    let trailers = http::HeaderMap::from_iter([
        (http::HeaderName::from_static("grpc-status"), http::HeaderValue::from_static("0")),
        (http::HeaderName::from_static("x-behind"), http::HeaderValue::from_static("it")),
    ]);
    let body = Full::new(Bytes::from(frames)).with_trailers(async move { Some(Ok(trailers)) });
    let mut head = http::Response::builder().header("content-type", "application/grpc").header("x-before", "it");
    if let Some(encoding) = encoding {
        head = head.header("grpc-encoding", encoding);
    }
    head.body(Body::new(body)).unwrap()
}

/// Encodes field 1000 as a length-delimited value.
fn encode_unknown_field(bytes: &[u8]) -> Vec<u8> {
    let mut field = Vec::new();
    prost::encoding::encode_key(1000, prost::encoding::WireType::LengthDelimited, &mut field);
    prost::encoding::encode_varint(bytes.len() as u64, &mut field);
    field.extend_from_slice(bytes);
    field
}

fn encode_frame(message: &[u8], encoding: Option<&str>) -> Vec<u8> {
    let (flag, message) = match encoding {
        None => (0, message.to_vec()),
        Some("gzip") => {
            let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
            encoder.write_all(message).unwrap();
            (1, encoder.finish().unwrap())
        }
        Some(_) => (1, message.iter().rev().copied().collect()),
    };
    let length = u32::try_from(message.len()).unwrap().to_be_bytes();
    [&[flag], length.as_slice(), &message].concat()
}
