//! A plugin that was started by hand: each connection of the engine's is a provider instance.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use denobridge_core::Call;
use denobridge_core::cty::Value;
use denobridge_pulumi::proto::pulumirpc::*;
use denobridge_pulumi::{PackageError, PackageSource, Parameter, ServedPackage, plugin};
use serde_json::json;
use tonic::Code;

use crate::support::{HANG_TIMEOUT, connect, json_to_struct, start_plugin, urn, wait_for_apply_start};
use denobridge_pulumi_providers::demo::{DemoProvider, DemoSource};
use denobridge_pulumi_providers::kinds::{self, OperationLog};

/// Makes a demo for whoever asks.
#[derive(Default)]
struct DemoFactory(Mutex<Vec<Arc<DemoProvider>>>);

#[async_trait]
impl PackageSource for DemoFactory {
    async fn resolve(&self, call: &Call, parameter: Parameter) -> Result<ServedPackage, PackageError> {
        let demo = Arc::new(DemoProvider::default());
        self.0.lock().expect("lock").push(Arc::clone(&demo));
        DemoSource { demo, reencoded: false }.resolve(call, parameter).await
    }
}

impl DemoFactory {
    fn endpoints(&self) -> Vec<String> {
        let endpoint = |demo: &Arc<DemoProvider>| {
            let settings = demo.settings.lock().expect("lock").clone().expect("configured");
            settings.attribute("endpoint").and_then(Value::as_str).expect("text").to_owned()
        };
        self.0.lock().expect("lock").iter().map(endpoint).collect()
    }

    fn object_counts(&self) -> Vec<usize> {
        self.0.lock().expect("lock").iter().map(|demo| demo.things.lock().expect("lock").len()).collect()
    }
}

fn configure_request(endpoint: &str) -> ConfigureRequest {
    ConfigureRequest { args: Some(json_to_struct(json!({ "endpoint": endpoint }))), ..ConfigureRequest::default() }
}

fn create_request(name: &str) -> CreateRequest {
    CreateRequest {
        urn: urn(name),
        properties: Some(json_to_struct(json!({ "thingName": name }))),
        ..CreateRequest::default()
    }
}

#[tokio::test]
async fn isolates_settings_between_instances() {
    let demos = Arc::new(DemoFactory::default());
    let (address, _end) = start_plugin(Arc::clone(&demos) as _, None);
    let (mut east, mut west) = (connect(address).await, connect(address).await);
    east.configure(configure_request("east")).await.expect("configures");
    west.configure(configure_request("west")).await.expect("configures");
    assert_eq!(demos.endpoints(), ["east", "west"]);
    for name in ["a", "b"] {
        east.create(create_request(name)).await.expect("creates");
    }
    west.create(create_request("c")).await.expect("creates");
    assert_eq!(demos.object_counts(), [2, 1]);
}

#[tokio::test]
async fn interrupt_affects_only_one_deployment() {
    let demos = Arc::new(DemoFactory::default());
    let (address, _end) = start_plugin(Arc::clone(&demos) as _, None);
    let (mut east, mut west) = (connect(address).await, connect(address).await);
    east.configure(configure_request("east")).await.expect("configures");
    west.configure(configure_request("west")).await.expect("configures");
    let mut running = west.clone();
    let slow = tokio::spawn(async move { running.create(create_request("slow")).await });
    let demo = Arc::clone(&demos.0.lock().expect("lock")[1]);
    wait_for_apply_start(&demo).await;
    east.cancel(()).await.expect("cancels");
    west.create(create_request("after")).await.expect("creates");
    assert_eq!(demos.object_counts(), [0, 1]);
    assert!(!slow.is_finished(), "another connection was interrupted");
    west.cancel(()).await.expect("cancels");
    slow.await.expect("no panic").expect_err("was interrupted");
}

#[tokio::test]
async fn rejects_connection_without_instance() {
    let (address, _end) = start_plugin(Arc::new(DemoFactory::default()), None);
    // As a gRPC client makes it after half an hour of silence.
    let failure = connect(address).await.create(create_request("a")).await.expect_err("refuses");
    assert_eq!(failure.code(), Code::InvalidArgument);
    assert_eq!(
        failure.message(),
        "plugin demo lost its provider configuration because the engine reconnected after a connection failure or 30 \
         minutes of inactivity\nhint: run the command again"
    );
}

#[tokio::test]
async fn spawned_plugin_shares_settings() {
    let demos = Arc::new(DemoFactory::default());
    let engine = std::net::TcpListener::bind("127.0.0.1:0").expect("binds");
    let (address, _end) =
        start_plugin(Arc::clone(&demos) as _, Some(engine.local_addr().expect("address").to_string()));
    connect(address).await.configure(configure_request("east")).await.expect("configures");
    connect(address).await.create(create_request("a")).await.expect("creates");
    assert_eq!((demos.endpoints(), demos.object_counts()), (vec!["east".to_owned()], vec![1]));
}

async fn open_token(
    address: SocketAddr,
    owner: &str,
) -> resource_provider_client::ResourceProviderClient<tonic::transport::Channel> {
    let mut client = connect(address).await;
    let args = Some(json_to_struct(json!({})));
    client.configure(ConfigureRequest { args, ..ConfigureRequest::default() }).await.expect("configures");
    let args = Some(json_to_struct(json!({ "ownerName": owner })));
    let request = InvokeRequest { tok: "kinds:index:openToken".to_owned(), args, ..InvokeRequest::default() };
    let response = client.invoke(request).await.expect("opens").into_inner();
    assert!(response.failures.is_empty(), "{:?}", response.failures);
    client
}

#[tokio::test]
async fn disconnect_closes_ephemeral_resources() {
    let journal: Arc<OperationLog> = Arc::default();
    let noted = Arc::clone(&journal);
    let source = plugin("kinds", "1.2.3").source_of_each(move || kinds::build_provider(&noted));
    let (address, _end) = start_plugin(Arc::new(source), None);
    let (first, _second) = (open_token(address, "first").await, open_token(address, "second").await);
    let closed = |owner: &str| journal.lines().iter().any(|line| line.starts_with(&format!("closed for {owner}")));
    assert!(!closed("first"));
    drop(first);
    let started = std::time::Instant::now();
    while !closed("first") && started.elapsed() < HANG_TIMEOUT {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    assert!(closed("first") && !closed("second"), "{:?}", journal.lines());
}
