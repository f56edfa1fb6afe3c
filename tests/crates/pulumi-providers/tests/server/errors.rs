//! What goes wrong, and what the engine is told.

use std::time::Instant;

use denobridge_pulumi::proto::pulumirpc::{
    CallRequest, ConstructRequest, DeleteRequest, ErrorResourceInitFailed, InvokeRequest, LogSeverity,
};
use serde_json::json;
use tonic::Code;

use crate::support::{
    HANG_TIMEOUT, TestServer, error_detail, json_to_struct, struct_to_json, urn, wait_for_apply_start, without_meta,
};

#[tokio::test]
async fn check_failures_use_pulumi_property_names() {
    let mut server = TestServer::start().await;
    let missing = server.check(json!({ "size": "many", "id": "x", "tagz": 1 })).await.failures;
    let texts: Vec<_> = missing.iter().map(|failure| format!("{}: {}", failure.property, failure.reason)).collect();
    assert_eq!(
        texts,
        [
            "size: expected a number, found a non-numeric string",
            "id: cannot set a read-only property",
            "tagz: unknown property; did you mean `tags`? Valid properties: note, password, passwordVersion, \
             props, rule, size, tags, thingName",
        ]
    );
    let missing = server.check(json!({})).await.failures;
    assert_eq!(missing.len(), 1);
    assert_eq!(missing[0].property, "thingName");
    assert_eq!(missing[0].reason, "missing required property");
    let refused = server.check(json!({ "thingName": "bad", "rule": [{ "port": 1, "hostName": "h" }] })).await.failures;
    assert_eq!(refused[0].property, "rule");
    assert_eq!(refused[0].reason, "Bad host: it is bad (at `rule[0].hostName`)");
    assert_eq!(refused[1].property, "");
    assert_eq!(refused[1].reason, "Bad thing: all of it");
}

#[tokio::test]
async fn warns_about_rounded_outputs() {
    let mut server = TestServer::start().await;
    server.create(json!({ "thingName": "a" })).await.expect("creates");

    let line = server.wait_for_log("receives a rounded value").await;
    assert!(line.message.starts_with("the output `state` of "), "{}", line.message);
    assert_eq!(line.severity(), LogSeverity::Warning);
}

#[tokio::test]
async fn logs_warnings_with_resource_urn() {
    let mut server = TestServer::start().await;
    let checked = server.check(json!({ "thingName": "old" })).await;
    assert!(checked.failures.is_empty());
    let line = server.wait_for_log("Old name").await;
    assert_eq!(line.message, "Old name: choose another (property `thingName`)");
    assert_eq!((line.severity(), line.urn), (LogSeverity::Warning, urn("t")));
    // Said once in a deployment, however often the provider says it.
    server.check(json!({ "thingName": "old" })).await;
    server.client.cancel(()).await.expect("ends and flushes");
    let message = |server: &TestServer| {
        let log = server.log.lock().expect("lock");
        log.iter().filter(|line| line.message.contains("Old name")).count()
    };
    assert_eq!(message(&server), 1);
    server.check(json!({ "thingName": "old" })).await;
    server.client.cancel(()).await.expect("ends and flushes");
    assert_eq!(message(&server), 2);
    assert_eq!(server.wait_for_log("[demo] validated").await.severity(), LogSeverity::Debug);
    server.create(json!({ "thingName": "a" })).await.expect("creates");
    assert!(server.wait_for_log("almost there").await.ephemeral);
}

#[tokio::test]
async fn partial_create_preserves_state() {
    let mut server = TestServer::start().await;
    let failure = server.create(json!({ "thingName": "partial" })).await.expect_err("fails");
    let partial: ErrorResourceInitFailed = error_detail(&failure);
    assert_eq!(partial.id, "id-partial");
    assert_eq!(partial.reasons, ["provider demo: Half done: the other half is missing"]);
    let outputs = partial.properties.expect("outputs");
    assert_eq!(without_meta(&outputs)["id"], "id-partial");
    assert_eq!(struct_to_json(&partial.inputs.expect("inputs")), json!({ "thingName": "partial" }));
    // The engine tries again by updating. A failure that changed something is recorded too ...
    let changed = json!({ "thingName": "partial", "size": 7 });
    let failure = server.update(&outputs, changed, false).await.expect_err("fails again");
    let partial: ErrorResourceInitFailed = error_detail(&failure);
    assert!(partial.properties.expect("outputs").fields.contains_key("__meta"));
    // ... and one that left the resource as it was leaves the stored state as it was.
    let failure = server.update(&outputs, json!({ "thingName": "partial" }), false).await.expect_err("fails again");
    assert!(failure.details().is_empty());
    assert!(failure.message().contains("Half done"), "{}", failure.message());
}

#[tokio::test]
async fn update_stores_unplanned_drift() {
    let mut server = TestServer::start().await;
    let failure = server.create(json!({ "thingName": "liar", "size": 5 })).await.expect_err("fails");
    let partial: ErrorResourceInitFailed = error_detail(&failure);
    let stored = partial.properties.expect("outputs");

    let updated = server.update(&stored, json!({ "thingName": "liar", "size": 6 }), false).await.expect("updates");

    assert_eq!(struct_to_json(&updated.properties.expect("outputs"))["size"], 77);
}

#[tokio::test]
async fn inconsistent_result_names_provider_and_keeps_state() {
    let mut server = TestServer::start().await;
    let failure = server.create(json!({ "thingName": "liar", "size": 5 })).await.expect_err("fails");
    let partial: ErrorResourceInitFailed = error_detail(&failure);
    assert_eq!(partial.id, "id-liar");
    assert!(partial.reasons[0].contains("Provider produced inconsistent result after apply"), "{:?}", partial.reasons);
    assert!(partial.reasons[0].contains("(property `size`)"), "{:?}", partial.reasons);
    let failure = server.create(json!({ "thingName": "misplanned" })).await.expect_err("fails");
    assert!(failure.message().contains("Provider produced invalid plan"), "{}", failure.message());
    assert!(failure.message().starts_with("provider demo: create of \"t\" failed: "), "{}", failure.message());
}

#[tokio::test]
async fn failure_without_state_returns_plain_error() {
    let mut server = TestServer::start().await;
    let failure = server.create(json!({ "thingName": "refused" })).await.expect_err("fails");
    assert_eq!(failure.code(), Code::FailedPrecondition);
    assert_eq!(failure.message(), "provider demo: create of \"t\" failed: Refused (property `thingName`)");
    assert!(failure.details().is_empty());
}

#[tokio::test]
async fn timeout_names_option_and_keeps_state() {
    let mut server = TestServer::start().await;
    let started = Instant::now();
    let failure = server.create_with(json!({ "thingName": "slow" }), false, 0.2).await.expect_err("fails");
    assert!(started.elapsed() < HANG_TIMEOUT);
    let partial: ErrorResourceInitFailed = error_detail(&failure);
    assert_eq!(partial.id, "id-slow");
    assert!(
        partial.reasons[0].contains("timed out after 0.2 seconds (`customTimeouts.create`)"),
        "{:?}",
        partial.reasons
    );
    let failure = server.create_with(json!({ "thingName": "stuck" }), false, 0.2).await.expect_err("fails");
    assert_eq!(failure.code(), Code::DeadlineExceeded);
    assert!(failure.message().contains("timed out after 0.2 seconds ("), "{}", failure.message());
    assert!(failure.message().contains("did not respond within 0.5 seconds"), "{}", failure.message());
}

#[tokio::test]
async fn cancel_is_repeatable_and_plugin_survives() {
    let mut server = TestServer::start().await;
    server.client.cancel(()).await.expect("cancels before anything");
    let mut other = server.client.clone();
    let slow = tokio::spawn(async move {
        let properties = Some(json_to_struct(json!({ "thingName": "slow" })));
        other
            .create(denobridge_pulumi::proto::pulumirpc::CreateRequest {
                urn: urn("t"),
                properties,
                ..Default::default()
            })
            .await
    });
    wait_for_apply_start(&server.demo).await;
    server.client.cancel(()).await.expect("cancels");
    server.client.cancel(()).await.expect("cancels again");
    let failure = slow.await.expect("no panic").expect_err("was cancelled");
    let partial: ErrorResourceInitFailed = error_detail(&failure);
    assert_eq!(partial.id, "id-slow");
    assert!(*server.demo.stops.lock().expect("lock") >= 2);
    server.create(json!({ "thingName": "after" })).await.expect("creates");
}

#[tokio::test]
async fn panic_fails_only_one_request() {
    let mut server = TestServer::start().await;
    let failure = server.create(json!({ "thingName": "panic" })).await.expect_err("fails");
    assert_eq!(failure.code(), Code::Internal);
    assert!(failure.message().contains("internal error: Create panicked"), "{}", failure.message());
    server.create(json!({ "thingName": "a" })).await.expect("creates");
}

#[tokio::test]
async fn reports_unimplemented_methods_and_unknown_types() {
    let mut server = TestServer::start().await;
    let mut client = server.client.clone();
    assert_eq!(client.call(CallRequest::default()).await.expect_err("no methods").code(), Code::Unimplemented);
    assert_eq!(client.construct(ConstructRequest::default()).await.expect_err("none").code(), Code::Unimplemented);
    let request = InvokeRequest { tok: "demo:index:getThing".to_owned(), ..InvokeRequest::default() };
    let failure = client.invoke(request).await.expect_err("no functions");
    assert_eq!(failure.message(), "function `demo:index:getThing` not found in package demo (version 1.2.3)");
    let request = denobridge_pulumi::proto::pulumirpc::CreateRequest {
        urn: "urn:pulumi:dev::p::demo:index:Other::x".to_owned(),
        ..Default::default()
    };
    let failure = client.create(request).await.expect_err("no such type");
    let (reason, _) = failure.message().split_once("\nhint: ").expect("a hint");
    assert_eq!(reason, "resource type `demo:index:Other` not found in package demo (version 1.2.3)");
    server.client.cancel(()).await.expect("still there");
}

/// `levels` objects around a number.
fn nested_object(levels: usize) -> serde_json::Value {
    (0..levels).fold(json!(1), |inner, _| json!({ "a": inner }))
}

#[tokio::test]
async fn rejects_deep_inputs_before_create() {
    let mut server = TestServer::start().await;
    let deep = json!({ "thingName": "a", "props": nested_object(60) });
    assert!(server.check(deep.clone()).await.failures.is_empty());
    let outputs = server.create(deep.clone()).await.expect("creates").properties.expect("outputs");
    server.diff(&outputs, deep.clone(), deep, &[]).await;
    let refusal = server.create(json!({ "thingName": "b", "props": nested_object(61) })).await.expect_err("too deep");
    assert_eq!(
        (refusal.code(), refusal.message()),
        (
            Code::InvalidArgument,
            "failed to decode a property value from the Pulumi engine at `props`: the value exceeds the maximum \
             nesting depth of 60 levels of objects, lists and secrets\nhint: flatten the value, or pass part of it as \
             a JSON string, for example with `fn::toJSON`"
        )
    );
    assert_eq!(server.demo.things.lock().expect("lock").len(), 1);
}

#[tokio::test]
async fn drops_unreadable_output() {
    let mut server = TestServer::start().await;
    let failure = server.create(json!({ "thingName": "deep" })).await.expect_err("says so");
    let partial: ErrorResourceInitFailed = error_detail(&failure);
    assert_eq!(partial.id, "id-deep");
    let reason = "provider demo: output `state` was omitted from the state because it exceeds the maximum nesting depth of 60 \
         levels";
    assert_eq!(partial.reasons, [reason]);
    let outputs = partial.properties.expect("outputs");
    assert!(!outputs.fields.contains_key("state"));
    let request =
        DeleteRequest { id: partial.id, urn: urn("t"), properties: Some(outputs), ..DeleteRequest::default() };
    server.client.delete(request).await.expect("deletes");
}
