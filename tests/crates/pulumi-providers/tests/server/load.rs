//! Many requests at once, and large ones.

use denobridge_pulumi::proto::pulumirpc::CreateRequest;
use serde_json::json;

use crate::support::{TestServer, json_to_struct, struct_to_json, urn};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn handles_requests_concurrently() {
    let server = TestServer::start().await;
    let creates = (0..64).map(|index| {
        let mut client = server.client.clone();
        tokio::spawn(async move {
            let properties = Some(json_to_struct(json!({ "thingName": format!("n{index}") })));
            client.create(CreateRequest { urn: urn("t"), properties, ..CreateRequest::default() }).await
        })
    });
    for create in creates.collect::<Vec<_>>() {
        create.await.expect("no panic").expect("creates");
    }
    assert_eq!(server.demo.things.lock().expect("lock").len(), 64);
}

#[tokio::test]
async fn accepts_large_and_deep_values() {
    let mut server = TestServer::start().await;
    let large = "x".repeat(8 << 20);
    let mut deep = json!("bottom");
    for _ in 0..15 {
        deep = json!({ "a": [deep] });
    }
    let created = server.create(json!({ "thingName": "a", "props": { "large": large, "deep": deep } })).await;
    let outputs = struct_to_json(&created.expect("creates").properties.expect("outputs"));
    assert_eq!(outputs["props"]["large"].as_str().map(str::len), Some(8 << 20));
    assert_eq!(outputs["props"]["deep"], deep);
}

#[tokio::test]
async fn rejects_overly_deep_values_without_crashing() {
    let mut server = TestServer::start().await;
    let mut deep = json!("bottom");
    for _ in 0..200 {
        deep = json!({ "a": deep });
    }
    let failure = server.create(json!({ "thingName": "a", "props": deep })).await.expect_err("refused");
    assert!(failure.message().contains("exceeds the maximum nesting depth"), "{}", failure.message());
    server.create(json!({ "thingName": "a" })).await.expect("creates");
}
