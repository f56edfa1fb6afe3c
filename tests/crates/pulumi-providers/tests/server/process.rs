//! The plugin as a process: how it begins and how it ends.

use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use denobridge_pulumi::proto::pulumirpc::resource_provider_client::ResourceProviderClient;
use denobridge_pulumi::proto::pulumirpc::{CreateRequest, ErrorResourceInitFailed};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::json;
use tonic::transport::Channel;

use crate::support::{HANG_TIMEOUT, error_detail, json_to_struct, urn};

fn plugin_command() -> Command {
    Command::new(env!("CARGO_BIN_EXE_pulumi-resource-demo"))
}

struct PluginProcess {
    child: Child,
    port: u16,
    /// An engine that never responds, so the plugin must start and stop without it.
    _engine: Option<TcpListener>,
}

impl PluginProcess {
    fn with_engine(flags: &[&str]) -> Self {
        let engine = TcpListener::bind("127.0.0.1:0").expect("binds");
        let address = engine.local_addr().expect("address").to_string();
        Self { _engine: Some(engine), ..Self::start(&[flags, &[&address]].concat(), Stdio::piped()) }
    }

    fn start(arguments: &[&str], input: Stdio) -> Self {
        let mut child = plugin_command()
            .args(arguments)
            .stdin(input)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("starts");
        let mut line = String::new();
        BufReader::new(child.stdout.take().expect("stdout")).read_line(&mut line).expect("port line");
        Self { child, port: line.trim_end().parse().expect("a port and nothing else"), _engine: None }
    }

    async fn client(&self) -> ResourceProviderClient<Channel> {
        ResourceProviderClient::connect(format!("http://127.0.0.1:{}", self.port)).await.expect("connects")
    }

    fn wait_for_apply(&mut self) {
        let mut lines = BufReader::new(self.child.stderr.as_mut().expect("stderr")).lines();
        assert!(lines.any(|line| line.expect("reads") == "apply is blocked"));
    }

    fn interrupt(&self) {
        kill(Pid::from_raw(i32::try_from(self.child.id()).expect("pid")), Signal::SIGINT).expect("signals");
    }

    /// Waits up to `limit` for the process to exit.
    fn wait_for_exit(mut self, limit: Duration) -> ExitStatus {
        let started = Instant::now();
        while started.elapsed() < limit {
            if let Some(status) = self.child.try_wait().expect("waits") {
                return status;
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        self.child.kill().expect("kills");
        panic!("still there after {limit:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn prints_port_and_exits_after_cancel() {
    let plugin = PluginProcess::with_engine(&["--logtostderr", "-v=9"]);
    let mut client = plugin.client().await;
    client.get_plugin_info(()).await.expect("answers");
    client.cancel(()).await.expect("cancels");
    plugin.interrupt();
    assert!(plugin.wait_for_exit(HANG_TIMEOUT).success());
}

#[tokio::test(flavor = "multi_thread")]
async fn exits_with_parent_engine() {
    let mut plugin = PluginProcess::with_engine(&[]);
    plugin.client().await.get_plugin_info(()).await.expect("answers");
    drop(plugin.child.stdin.take());
    assert!(plugin.wait_for_exit(HANG_TIMEOUT).success());
}

#[tokio::test(flavor = "multi_thread")]
async fn exits_with_engine_during_call() {
    let mut plugin = PluginProcess::with_engine(&[]);
    let mut client = plugin.client().await;
    // This create ignores cancellation, so a graceful shutdown would take the whole shutdown limit.
    let properties = Some(json_to_struct(json!({ "thingName": "stuck" })));
    let request = CreateRequest { urn: urn("t"), properties, ..CreateRequest::default() };
    let create = tokio::spawn(async move { client.create(request).await });
    plugin.wait_for_apply();
    drop(plugin.child.stdin.take());
    let graceful = denobridge_pulumi::server::Options::new("demo", "1.0.0", None).shutdown_limit;
    assert!(plugin.wait_for_exit(graceful).success());
    create.await.expect("no panic").expect_err("was cut off");
}

#[tokio::test(flavor = "multi_thread")]
async fn manual_start_runs_until_interrupted() {
    let plugin = PluginProcess::start(&[], Stdio::null());
    std::thread::sleep(Duration::from_millis(300));
    plugin.client().await.get_plugin_info(()).await.expect("answers");
    plugin.interrupt();
    assert!(plugin.wait_for_exit(HANG_TIMEOUT).success());
}

#[tokio::test(flavor = "multi_thread")]
async fn interrupted_call_returns_partial_state() {
    let mut plugin = PluginProcess::with_engine(&[]);
    let mut client = plugin.client().await;
    let properties = Some(json_to_struct(json!({ "thingName": "slow" })));
    let request = CreateRequest { urn: urn("t"), properties, ..CreateRequest::default() };
    let create = tokio::spawn(async move { client.create(request).await });
    plugin.wait_for_apply();
    plugin.interrupt();
    let failure = create.await.expect("no panic").expect_err("was cancelled");
    let partial: ErrorResourceInitFailed = error_detail(&failure);
    assert_eq!(partial.id, "id-slow");
    assert!(plugin.wait_for_exit(HANG_TIMEOUT).success());
}

#[test]
fn prints_version_and_help() {
    let response = |argument: &str| plugin_command().arg(argument).output().expect("runs");
    let version = response("--version");
    assert!(version.status.success());
    assert_eq!(String::from_utf8_lossy(&version.stdout), "1.2.3\n");
    assert!(
        String::from_utf8_lossy(&response("--help").stdout)
            .starts_with("pulumi-resource-demo 1.2.3 is a Pulumi plugin")
    );
    let refused = response("install");
    assert!(!refused.status.success() && refused.stdout.is_empty(), "standard output is the engine's");
}
