//! From the first call to the end of the process.

use std::process::Stdio;
use std::time::Duration;

use denobridge_core::Call;
use denobridge_core::provider::{ConfigureProviderRequest, Provider as _};
use denobridge_terraform::attach;
use denobridge_terraform::launch::parse_reattach;
use denobridge_terraform::proto::health::health_check_response::ServingStatus;
use denobridge_terraform::proto::health::{HealthCheckRequest, health_client::HealthClient};
use denobridge_terraform::proto::plugin::grpc_broker_client::GrpcBrokerClient;
use denobridge_terraform::proto::plugin::grpc_controller_client::GrpcControllerClient;
use denobridge_terraform::proto::plugin::grpc_stdio_client::GrpcStdioClient;
use denobridge_terraform::proto::plugin::{ConnInfo, Empty};
use denobridge_terraform::proto::tfplugin6 as pb;
use rustix::process::{Pid, Signal, kill_process};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::process::Command;
use tonic::Code;

use super::support::{MAGIC_COOKIE, PROGRAM, PluginProcess, start_debug, with_timeout};

fn send_signal(plugin: &PluginProcess, signal: Signal) {
    let process = i32::try_from(plugin.child.id().unwrap()).unwrap();
    kill_process(Pid::from_raw(process).unwrap(), signal).unwrap();
}

#[tokio::test]
async fn health_check_serves_only_plugin_service() {
    let plugin = PluginProcess::start(PROGRAM).await;
    let mut health = HealthClient::new(plugin.connect().await);
    let check = |service: &str| HealthCheckRequest { service: service.to_owned() };
    let response = health.check(check("plugin")).await.unwrap().into_inner();
    assert_eq!(response.status(), ServingStatus::Serving);
    assert_eq!(health.check(check("other")).await.unwrap_err().code(), Code::NotFound);
}

#[tokio::test]
async fn shutdown_closes_streams_and_removes_socket() {
    let mut plugin = PluginProcess::start(PROGRAM).await;
    let channel = plugin.connect().await;
    let mut stdio = GrpcStdioClient::new(channel.clone()).stream_stdio(()).await.unwrap().into_inner();
    let announced = futures::stream::pending::<ConnInfo>();
    let mut broker = GrpcBrokerClient::new(channel.clone()).start_stream(announced).await.unwrap().into_inner();
    let still_open = tokio::time::timeout(Duration::from_millis(200), stdio.message()).await;
    assert!(still_open.is_err(), "the stream of standard output ended early");

    GrpcControllerClient::new(channel).shutdown(Empty {}).await.unwrap();
    assert_eq!(with_timeout("the end of standard output", stdio.message()).await.unwrap(), None);
    assert_eq!(with_timeout("the end of the broker", broker.message()).await.unwrap(), None);
    let status = with_timeout("the exit", plugin.child.wait()).await.unwrap();
    assert_eq!(status.code(), Some(0));
    assert!(!plugin.socket_path().parent().unwrap().exists());
}

#[tokio::test]
async fn sigterm_waits_for_the_host_to_disconnect() {
    let mut plugin = PluginProcess::start(PROGRAM).await;
    let mut provider = plugin.provider_client().await;
    send_signal(&plugin, Signal::INT);
    provider.get_provider_schema(pb::get_provider_schema::Request {}).await.unwrap();

    send_signal(&plugin, Signal::TERM);
    tokio::time::sleep(std::time::Duration::from_millis(500)).await;
    provider.get_provider_schema(pb::get_provider_schema::Request {}).await.unwrap();

    drop(provider);
    let status = with_timeout("the end", plugin.child.wait()).await.unwrap();
    assert_eq!(status.code(), Some(0));
    assert!(!plugin.socket_path().exists());
}

#[tokio::test]
async fn exits_when_host_exits() {
    // The shell is the host: it goes away after the handshake and never connects.
    let mut host = Command::new("sh")
        .args(["-c", "\"$0\" & sleep 1", PROGRAM])
        .env(MAGIC_COOKIE.0, MAGIC_COOKIE.1)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut output = BufReader::new(host.stdout.take().unwrap());
    let mut line = String::new();
    with_timeout("the handshake", output.read_line(&mut line)).await.unwrap();
    // A host that does not say what it speaks gets the oldest version.
    assert!(line.starts_with("1|5|unix|"), "{line}");
    // The pipe closes when the last process that has it ends.
    with_timeout("the end of the plugin", output.read_to_string(&mut line)).await.unwrap();
    with_timeout("the end of the host", host.wait()).await.unwrap();
}

/// Configurable log level, JSON lines.
#[tokio::test]
async fn logs_json_at_configured_level() {
    for (level, expected) in [("INFO", true), ("WARN", false)] {
        let plugin = PluginProcess::start_with(PROGRAM, &[("TF_LOG", level)]).await;
        let mut provider = plugin.provider_client().await;
        provider.configure_provider(pb::configure_provider::Request::default()).await.unwrap();
        let stderr = plugin.kill_and_read_stderr().await;
        assert_eq!(stderr.contains("{\"@level\":\"info\",\"@message\":\"configured\",\"@module\":\"tiny\""), expected);
    }
}

/// A host configures a plugin once.
#[tokio::test]
async fn rejects_second_configure() {
    let plugin = PluginProcess::start(PROGRAM).await;
    let mut provider = plugin.provider_client().await;
    let request = pb::configure_provider::Request::default();
    assert!(provider.configure_provider(request.clone()).await.unwrap().get_ref().diagnostics.is_empty());
    let again = provider.configure_provider(request).await.unwrap().into_inner();
    assert_eq!(again.diagnostics[0].summary, "Provider already configured");
}

/// In debug mode one process serves many commands, each of which configures it.
#[tokio::test]
async fn debug_mode_accepts_second_configure() {
    let dir = tempfile::tempdir().unwrap();
    let (_server, reattach) = start_debug(dir.path()).await;
    let running = parse_reattach(&reattach).unwrap().remove("registry.terraform.io/example/tiny").unwrap();
    let provider = with_timeout("attaching", attach("example/tiny", &running)).await.unwrap();
    for version in ["1.11.0", "1.14.0"] {
        let request = ConfigureProviderRequest { terraform_version: version.to_owned(), ..Default::default() };
        let diagnostics = provider.configure_provider(&Call::new(), request).await.unwrap().diagnostics;
        assert!(diagnostics.is_empty(), "{diagnostics:?}");
    }
}
