//! Who stands between a host and a provider changes nothing of what they say.

use std::io::Write as _;

use bytes::Bytes;
use denobridge_raw_client::{CallResults, PluginProcess, call_every_procedure, with_timeout};
use denobridge_terraform::proto::tfplugin6 as pb;
use http_body_util::{BodyExt as _, Full};
use prost::Message as _;
use tonic::body::Body;
use tonic::codegen::{Service as _, http};
use tonic::transport::Channel;

use super::support::{PROGRAM, call_inputs};

const PROXY_PROGRAM: &str = env!("CARGO_BIN_EXE_terraform-provider-proxied");
const ECHO_PROGRAM: &str = env!("CARGO_BIN_EXE_terraform-provider-echo");

/// The procedures that observers are asked about, in either protocol.
const OBSERVED_PROCEDURES: [&str; 9] = [
    "ConfigureProvider",
    "Configure",
    "ReadResource",
    "PlanResourceChange",
    "ApplyResourceChange",
    "ImportResourceState",
    "ReadDataSource",
    "OpenEphemeralResource",
    "InvokeAction",
];

async fn start_proxy(program: &str, observer: &str, more: &[(&str, &str)]) -> PluginProcess {
    let variables = [&[("PROXIED_PROGRAM", program), ("PROXIED_OBSERVER", observer)], more].concat();
    PluginProcess::start_with(PROXY_PROGRAM, &variables).await
}

/// An answer, as it stood on the wire.
#[derive(Debug, PartialEq)]
struct RawResponse {
    head: Vec<(String, String)>,
    body: Bytes,
    trailers: Vec<(String, String)>,
}

fn sorted_headers(headers: &http::HeaderMap) -> Vec<(String, String)> {
    let mut listed: Vec<_> = headers.iter().map(|(name, value)| (name.to_string(), format!("{value:?}"))).collect();
    // When it was sent, and how long it is, which HTTP knows without.
    listed.retain(|(name, _)| name != "date" && name != "content-length");
    listed.sort();
    listed
}

async fn call(channel: &Channel, path: &str, body: impl Into<Bytes>) -> RawResponse {
    call_with_headers(channel, path, body, &[]).await
}

/// With these headers among those that hosts send, and others that nobody knows.
async fn call_with_headers(
    channel: &Channel,
    path: &str,
    body: impl Into<Bytes>,
    more: &[(&str, &str)],
) -> RawResponse {
    let mut request = http::Request::post(format!("http://localhost{path}"))
        .header("content-type", "application/grpc")
        .header("te", "trailers")
        .header("user-agent", "grpc-go/1.71.0")
        .header("grpc-accept-encoding", "gzip")
        .header("grpc-timeout", "59S")
        .header("x-of-the-host", "a, b")
        .header("x-bytes-bin", "AAEC");
    for (name, value) in more {
        request = request.header(*name, *value);
    }
    let request = request.body(Body::new(Full::new(body.into()))).unwrap();
    let mut channel = channel.clone();
    std::future::poll_fn(|context| channel.poll_ready(context)).await.unwrap();
    let (head, body) = with_timeout(path, channel.call(request)).await.unwrap().into_parts();
    let collected = with_timeout(path, body.collect()).await.unwrap();
    let trailers = collected.trailers().map(sorted_headers).unwrap_or_default();
    RawResponse { head: sorted_headers(&head.headers), body: collected.to_bytes(), trailers }
}

fn encode_frame(message: &[u8]) -> Bytes {
    let length = u32::try_from(message.len()).unwrap().to_be_bytes();
    [&[0], length.as_slice(), message].concat().into()
}

/// A request that is of every kind at once: its only field is of a protocol to come.
fn unknown_field_request() -> Bytes {
    encode_frame(b"\xc2\x3e\x06future")
}

fn procedure_paths(protocol: &str) -> Vec<String> {
    let of_provider = OBSERVED_PROCEDURES.iter().chain(&[
        "GetProviderSchema",
        "GetSchema",
        "GetMetadata",
        "GetResourceIdentitySchemas",
        "StopProvider",
        "Stop",
        "OfTomorrow",
        "StreamOfTomorrow",
        "FailOfTomorrow",
    ]);
    let mut paths: Vec<String> =
        of_provider.map(|procedure| format!("/tfplugin{protocol}.Provider/{procedure}")).collect();
    paths.extend(["/grpc.health.v1.Health/Check", "/plugin.GRPCStdio/StreamStdio", "/x.Y/Z"].map(str::to_owned));
    paths
}

#[tokio::test]
async fn forwards_bytes_unchanged_in_both_protocols() {
    for protocol in ["5", "6"] {
        let of_protocol = [("ECHO_PROTOCOL", protocol)];
        let direct = PluginProcess::start_with(ECHO_PROGRAM, &of_protocol).await;
        let none = start_proxy(ECHO_PROGRAM, "", &of_protocol).await;
        let quiet = start_proxy(ECHO_PROGRAM, "quiet", &of_protocol).await;
        for plugin in [&none, &quiet] {
            assert_eq!(plugin.fields[1], protocol, "the provider chooses");
        }
        let channels = (direct.connect().await, none.connect().await, quiet.connect().await);
        for path in procedure_paths(protocol) {
            let expected = call(&channels.0, &path, unknown_field_request()).await;
            assert!(path.contains("Fail") || expected.body.windows(6).any(|window| window == b"future"), "{path}");
            assert_eq!(call(&channels.1, &path, unknown_field_request()).await, expected, "{path}");
            assert_eq!(call(&channels.2, &path, unknown_field_request()).await, expected, "{path}, observed");
        }
    }
}

#[tokio::test]
async fn appends_observer_diagnostics_to_original_bytes() {
    let direct = PluginProcess::start(ECHO_PROGRAM).await;
    let loud = start_proxy(ECHO_PROGRAM, "loud", &[]).await;
    let (direct, loud) = (direct.connect().await, loud.connect().await);
    for procedure in OBSERVED_PROCEDURES {
        let path = format!("/tfplugin6.Provider/{procedure}");
        let expected = call(&direct, &path, unknown_field_request()).await;
        let response = call(&loud, &path, unknown_field_request()).await;
        assert_eq!((&response.head, &response.trailers), (&expected.head, &expected.trailers), "{procedure}");
        let at = if procedure == "InvokeAction" {
            // The event of tomorrow is as it was; the last one has more in it.
            let first = expected.body.len() - 7;
            assert_eq!(response.body[..first], expected.body[..first]);
            first + 5
        } else {
            5
        };
        let (added, original) = (&response.body[at..], &expected.body[at..]);
        assert!(added.starts_with(original), "{procedure}");
        assert!(added.windows(4).any(|window| window == b"seen"), "{procedure}: {added:?}");
    }
    let response = call(&loud, "/tfplugin6.Provider/ReadResource", unknown_field_request()).await;
    let read = pb::read_resource::Response::decode(&response.body[5..]).unwrap();
    assert_eq!(read.diagnostics[0].summary, "seen");
    let response = call(&loud, "/tfplugin6.Provider/FailOfTomorrow", unknown_field_request()).await;
    assert_eq!(response, call(&direct, "/tfplugin6.Provider/FailOfTomorrow", unknown_field_request()).await);
}

fn gzip(message: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    encoder.write_all(message).unwrap();
    encoder.finish().unwrap()
}

#[tokio::test]
async fn forwards_compressed_messages_unchanged() {
    let direct = PluginProcess::start(ECHO_PROGRAM).await;
    let (quiet, loud) = (start_proxy(ECHO_PROGRAM, "quiet", &[]).await, start_proxy(ECHO_PROGRAM, "loud", &[]).await);
    let (direct, quiet, loud) = (direct.connect().await, quiet.connect().await, loud.connect().await);
    let mut request = encode_frame(&gzip(&unknown_field_request()[5..])).to_vec();
    request[0] = 1;
    for encoding in ["gzip", "of-tomorrow"] {
        let headers = [("grpc-encoding", "gzip"), ("x-answer-in", encoding)];
        for procedure in OBSERVED_PROCEDURES.iter().chain(&["GetProviderSchema", "GetMetadata"]) {
            let path = format!("/tfplugin6.Provider/{procedure}");
            let expected = call_with_headers(&direct, &path, request.clone(), &headers).await;
            assert_eq!(expected.body[0], 1, "{procedure}");
            let response = call_with_headers(&quiet, &path, request.clone(), &headers).await;
            assert_eq!(response, expected, "{procedure}, {encoding}");
        }
        let path = "/tfplugin6.Provider/ReadResource";
        let response = call_with_headers(&loud, path, request.clone(), &headers).await;
        if encoding == "gzip" {
            // What observers add stands behind the message as it was, which is not compressed any more.
            assert_eq!(response.body[0], 0);
            let read = pb::read_resource::Response::decode(&response.body[5..]).unwrap();
            assert_eq!(read.diagnostics[0].summary, "seen");
            assert!(response.body.windows(12).any(|window| window == b"grpc-timeout"));
        } else {
            assert_eq!(
                response,
                call_with_headers(&direct, path, request.clone(), &headers).await,
                "nobody here can read it"
            );
        }
    }
    let headers = [("grpc-encoding", "of-tomorrow")];
    let refused = call_with_headers(&loud, "/tfplugin6.Provider/ReadResource", request, &headers).await;
    assert!(refused.head.contains(&("grpc-status".to_owned(), "\"12\"".to_owned())), "{refused:?}");
}

/// The provider sees nothing of what is refused.
#[tokio::test]
async fn denial_replaces_provider_response() {
    let plugin = start_proxy(ECHO_PROGRAM, "refusing", &[]).await;
    let channel = plugin.connect().await;
    for procedure in OBSERVED_PROCEDURES {
        let response = call(&channel, &format!("/tfplugin6.Provider/{procedure}"), unknown_field_request()).await;
        assert!(!response.body.windows(6).any(|window| window == b"future"), "{procedure}");
        assert!(response.body.windows(15).any(|window| window == b"by the observer"), "{procedure}");
        assert!(
            response.trailers.contains(&("grpc-status".to_owned(), "\"0\"".to_owned())),
            "{procedure}: {response:?}"
        );
    }
    // It wants plans of deletions, and says so.
    let response = call(&channel, "/tfplugin6.Provider/GetProviderSchema", unknown_field_request()).await;
    let schema = pb::get_provider_schema::Response::decode(&response.body[5..]).unwrap();
    assert!(schema.server_capabilities.unwrap().plan_destroy);
}

fn format_results(results: &CallResults) -> Vec<String> {
    let message = |result: &Result<_, tonic::Status>| match result {
        Ok(result) => format!("{result:?}"),
        Err(status) => format!("{:?} {}", status.code(), status.message()),
    };
    results.iter().map(|(name, result)| format!("{name}: {}", message(result))).collect()
}

#[tokio::test]
async fn full_session_matches_direct_connection() {
    let expected = format_results(&call_every_procedure(&PluginProcess::start(PROGRAM).await, &call_inputs("y")).await);
    for observer in ["", "quiet"] {
        let plugin = start_proxy(PROGRAM, observer, &[]).await;
        assert_eq!(format_results(&call_every_procedure(&plugin, &call_inputs("y")).await), expected, "{observer:?}");
    }
    let loud = call_every_procedure(&start_proxy(PROGRAM, "loud", &[]).await, &call_inputs("y")).await;
    for (name, result) in &loud {
        let said = &result.as_ref().unwrap().messages;
        let is_observed = OBSERVED_PROCEDURES.contains(&name.split(' ').next().unwrap_or_default());
        assert_eq!(said.iter().any(|said| said == "seen: by the observer"), is_observed, "{name}: {said:?}");
    }
}

#[tokio::test]
async fn observer_finishes_before_provider_shutdown() {
    let mut plugin = start_proxy(ECHO_PROGRAM, "quiet", &[("PLUGIN_PROTOCOL_VERSIONS", "6,5,4")]).await;
    plugin.wait_for_stderr_line("offered 6,5,4").await;
    let channel = plugin.connect().await;
    call(&channel, "/tfplugin6.Provider/StopProvider", encode_frame(b"")).await;
    plugin.wait_for_stderr_line("the observer hears of the stop").await;
    let response = call(&channel, "/plugin.GRPCController/Shutdown", encode_frame(b"")).await;
    assert_eq!(response.body, encode_frame(b""));
    plugin.wait_for_stderr_line("the observer finishes").await;
    plugin.wait_for_stderr_line("asked to end").await;
    assert!(with_timeout("the end", plugin.child.wait()).await.unwrap().success());
}

#[tokio::test]
async fn crash_returns_unavailable_and_forwards_output() {
    let mut plugin = start_proxy(ECHO_PROGRAM, "quiet", &[]).await;
    let channel = plugin.connect().await;
    for path in ["/tfplugin6.Provider/Crash", "/tfplugin6.Provider/ReadResource"] {
        let response = call(&channel, path, unknown_field_request()).await;
        let status = ("grpc-status".to_owned(), "\"14\"".to_owned());
        assert!(response.head.contains(&status) || response.trailers.contains(&status), "{path}: {response:?}");
    }
    plugin.wait_for_stderr_line("panic: deliberate").await;
}

#[tokio::test]
async fn startup_failure_prints_no_handshake() {
    for program in ["/nothing/is/here", "/bin/false"] {
        let mut command = tokio::process::Command::new(PROXY_PROGRAM);
        command
            .env(denobridge_raw_client::MAGIC_COOKIE.0, denobridge_raw_client::MAGIC_COOKIE.1)
            .env("PROXIED_PROGRAM", program);
        let output = with_timeout(program, command.output()).await.unwrap();
        assert_eq!(output.status.code(), Some(1));
        assert!(output.stdout.is_empty(), "{output:?}");
        let stderr_text = String::from_utf8_lossy(&output.stderr);
        assert!(stderr_text.contains("provider example/proxied"), "{stderr_text}");
    }
}
