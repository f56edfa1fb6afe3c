//! What a foreign provider has beside resources: functions, data sources, and the kinds that the Go bridge does not offer.

use denobridge_pulumi::proto::pulumirpc::InvokeResponse;
use serde_json::{Value as Json, json};

use crate::bridged::BridgedServer;
use crate::support::{secret, struct_to_json, without_meta};

fn invoke_result(response: InvokeResponse) -> Json {
    struct_to_json(&response.r#return.expect("result"))
}

#[tokio::test]
async fn ephemeral_results_are_secret() {
    let mut acme = BridgedServer::start_default().await;
    let response = acme.invoke("openLogin:openLogin", json!({ "userName": "me" }), false).await.expect("answers");
    assert_eq!(invoke_result(response), json!({ "userName": "me", "passPhrase": secret(json!("canary")) }));
}

#[tokio::test]
async fn list_supports_limit_and_full_objects() {
    let mut acme = BridgedServer::start_default().await;
    let identity = json!({ "zoneName": "z", "key": "k" });
    let response = acme.invoke("listRecord:listRecord", json!({ "limit": 1 }), false).await.expect("answers");
    assert_eq!(invoke_result(response), json!({ "results": [{ "displayName": "record 1", "identity": identity }] }));
    let whole = json!({ "limit": 2, "includeResource": true, "zoneName": "z" });
    let found = invoke_result(acme.invoke("listRecord:listRecord", whole, false).await.expect("answers"));
    assert_eq!(found["results"][1]["resource"], json!({ "recordId": 2, "key": "k" }));
}

#[tokio::test]
async fn action_runs_on_create_and_trigger_change() {
    let mut reboot = BridgedServer::start("rebootAction:RebootAction").await;
    let inputs = json!({ "serverId": "i-1", "triggers": [1] });
    reboot.create_with(inputs.clone(), true, 0.0).await.expect("previews");
    assert!(reboot.server.log.lock().expect("lock").is_empty(), "a preview runs nothing");
    let outputs = reboot.create(inputs.clone()).await;
    assert_eq!(reboot.server.wait_for_log("going down").await.message, "going down");
    assert_eq!(reboot.server.wait_for_log("Slow").await.message, "Slow: it took long");
    assert_eq!(without_meta(&outputs), inputs);
    let again = json!({ "serverId": "i-1", "triggers": [2] });
    let diff = reboot.diff(&outputs, inputs.clone(), again.clone(), &[]).await;
    assert_eq!((diff.diffs, diff.replaces.len()), (vec!["triggers".to_owned()], 0));
    let refreshed = reboot.read("t", Some(outputs.clone()), Some(inputs)).await;
    assert_eq!((refreshed.id.as_str(), refreshed.properties.as_ref()), ("t", Some(&outputs)));
    let updated = reboot.update(&outputs, again.clone(), &[], 0.0).await.expect("updates");
    assert_eq!(without_meta(&updated), again);
    reboot.delete(updated, 0.0).await;
}

#[tokio::test]
async fn invokes_functions_and_data_sources() {
    let mut acme = BridgedServer::start_default().await;
    let zone =
        acme.invoke("getZone:getZone", json!({ "zoneName": "z" }), false).await.expect("a warning fails nothing");
    let zone = struct_to_json(&zone.r#return.expect("result"));
    assert_eq!(zone, json!({ "zoneName": "z", "records": ["a", "b"], "apiKey": secret(json!("canary")) }));
    assert_eq!(acme.server.wait_for_log("Deprecated").await.message, "Deprecated: use another (property `zoneName`)");
    let response = acme
        .invoke("join:join", json!({ "first": "a", "rest": ["b", 1, { "c": true }] }), false)
        .await
        .expect("answers");
    assert_eq!(invoke_result(response), json!({ "result": "a/b/?/?" }));
    // Parameters that share a name, or have none, are told apart by their place.
    let twins = json!({ "x": "1", "x2": "2", "arg3": "3" });
    assert_eq!(
        invoke_result(acme.invoke("twins:twins", twins, false).await.expect("answers")),
        json!({ "result": "1/2/3" })
    );
    let failures = acme.invoke("twins:twins", json!({ "x": "1", "x2": "wrong", "arg3": "3", "y": 1 }), false).await;
    let failures = crate::bridged::failure_pairs(failures.expect("answers").failures);
    assert_eq!(failures[0].0, "y");
    let failures = acme.invoke("twins:twins", json!({ "x": "1", "x2": "wrong", "arg3": "3" }), false).await;
    let failures = crate::bridged::failure_pairs(failures.expect("answers").failures);
    assert_eq!(failures, [("x2".to_owned(), "\"wrong\" is wrong".to_owned())]);
    let failures = acme.invoke("join:join", json!({}), false).await.expect("answers").failures;
    assert_eq!(failures[0].reason, "missing required argument");
}

#[tokio::test]
async fn warns_about_invalid_utf8() {
    let mut acme = BridgedServer::start_default().await;

    // A replacement character that the provider sends is valid, so the first warning is about the data source.
    acme.create(json!({ "name": "a", "note": "\u{fffd}" })).await;
    acme.invoke("getZone:getZone", json!({ "zoneName": "BIN" }), false).await.expect("answers");
    let warning = acme.server.wait_for_log("invalid UTF-8").await.message;
    assert!(warning.contains("in `zoneName` of getZone, so each invalid byte became U+FFFD"), "{warning}");

    acme.create(json!({ "name": "a", "tags": ["BIN"] })).await;
    acme.server.wait_for_log("invalid UTF-8 in `tags` of \"t\"").await;
}
