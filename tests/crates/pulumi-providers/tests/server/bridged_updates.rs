//! Updates with ignored properties, and updates that depart from their plan.

use denobridge_core::cty::{Value, json};
use denobridge_pulumi::proto::Struct;
use denobridge_pulumi::proto::pulumirpc::diff_response::DiffChanges;
use serde_json::{Value as Json, json};

use crate::bridged::BridgedServer;
use crate::bridged_schema::schema;
use crate::support::{json_to_struct, secret, struct_to_json};

/// Creates a server, and then changes attributes of its object behind the state's back.
async fn create_with_drift(server: &mut BridgedServer, inputs: Json, drift: Json) -> Struct {
    let outputs = server.create(inputs).await;
    server.read("i-1", Some(outputs.clone()), None).await;

    let mut object = server.acme.last_request("read").prior;
    object.as_object_mut().unwrap().extend(drift.as_object().unwrap().clone());

    let ty = schema().resources["acme_server"].implied_type();
    let found = json::decode(object.to_string().as_bytes(), &ty).unwrap();
    *server.acme.found.lock().unwrap() = Some(found);
    outputs
}

fn has_logged(server: &BridgedServer, part: &str) -> bool {
    server.server.log.lock().unwrap().iter().any(|line| line.message.contains(part))
}

#[tokio::test]
async fn update_adopts_only_ignored_drift() {
    let mut server = BridgedServer::start_default().await;
    let inputs = |note| json!({ "name": "a", "note": note, "sizeGb": 2, "enabled": true, "tags": ["a", "b"] });
    let drift = json!({ "size_gb": 9, "enabled": false, "tag": ["x", "y"], "disk": [{ "size_gb": 5 }] });
    let outputs = create_with_drift(&mut server, inputs("old"), drift).await;

    server.update(&outputs, inputs("new"), &["sizeGb", "tags[1]", "disk"], 0.0).await.unwrap();

    let request = server.acme.last_request("apply");
    assert_eq!((&request.prior["note"], &request.planned["note"]), (&json!("old"), &json!("new")));
    for state in [request.prior, request.planned] {
        assert_eq!((&state["size_gb"], &state["disk"]), (&json!(9), &json!([{ "size_gb": 5 }])));
        assert_eq!((&state["enabled"], &state["tag"]), (&json!(true), &json!(["a", "y"])));
    }
}

#[tokio::test]
async fn ignored_set_index_follows_the_program() {
    let mut server = BridgedServer::start_default().await;
    let rules = json!([{ "port": 9, "ruleId": "z" }, { "port": 2, "ruleId": "b" }]);
    let inputs = |note| json!({ "name": "a", "note": note, "rules": rules });
    let drift = json!({ "rule": [{ "port": 90, "rule_id": "z" }, { "port": 20, "rule_id": "b" }] });
    let outputs = create_with_drift(&mut server, inputs("old"), drift).await;

    server.update(&outputs, inputs("new"), &["rules[0].port"], 0.0).await.unwrap();

    let request = server.acme.last_request("apply");
    let expected = json!([{ "port": 2, "rule_id": "b" }, { "port": 90, "rule_id": "z" }]);
    assert_eq!((&request.prior["rule"], &request.planned["rule"]), (&expected, &expected));
}

#[tokio::test]
async fn rejects_python_names_in_ignored_paths() {
    let mut server = BridgedServer::start_default().await;
    let inputs = json!({ "name": "a" });
    let outputs = server.create(inputs.clone()).await;

    server.check(inputs.clone()).await;
    server.diff(&outputs, inputs.clone(), inputs.clone(), &["labels", "sizeGb"]).await;

    let error = server.try_diff(&outputs, inputs.clone(), inputs, &["rules[0].rule_id"]).await.unwrap_err();
    assert!(error.message().contains("write `rules[0].ruleId`"), "{error}");
}

#[tokio::test]
async fn refresh_keeps_rejected_drift_out_of_inputs() {
    let mut server = BridgedServer::start_default().await;
    let inputs = json!({ "name": "a", "note": "old", "sizeGb": 2, "disk": {} });
    let drift = json!({ "note": "invalid", "size_gb": 9, "disk": [{ "size_gb": 0 }] });
    let outputs = create_with_drift(&mut server, inputs.clone(), drift).await;

    let refreshed = server.read("i-1", Some(outputs), Some(inputs)).await;

    let expected = json!({ "name": "a", "note": "old", "sizeGb": 9, "disk": {} });
    assert_eq!(refreshed.inputs, Some(json_to_struct(expected)));
    assert_eq!(struct_to_json(&refreshed.properties.unwrap())["note"], "invalid");
}

#[tokio::test]
async fn refresh_keeps_secret_of_a_retyped_input() {
    let mut server = BridgedServer::start_default().await;
    let inputs = json!({ "name": "a", "tags": [secret(json!("canary-value"))] });
    let outputs = create_with_drift(&mut server, inputs, json!({ "tag": ["canary-value", "added"] })).await;

    let older = json!({ "name": "a", "tags": { "first": secret(json!("canary-value")) } });
    let refreshed = server.read("i-1", Some(outputs), Some(older.clone())).await;

    assert_eq!(struct_to_json(&refreshed.inputs.unwrap()), older);
}

#[tokio::test]
async fn new_nested_secret_only_rewrites_the_state() {
    let mut server = BridgedServer::start_default().await;
    let old = json!({ "name": "a", "tags": ["public", "canary-value"] });
    let new = json!({ "name": "a", "tags": ["public", secret(json!("canary-value"))] });
    let outputs = server.create(old.clone()).await;
    server.check(new.clone()).await;

    // An earlier version may have stored the secret input already.
    for old_inputs in [old, new.clone()] {
        assert_eq!(server.diff(&outputs, old_inputs, new.clone(), &[]).await.changes(), DiffChanges::DiffSome);
    }

    let updated = server.update(&outputs, new.clone(), &[], 0.0).await.unwrap();

    assert_eq!(struct_to_json(&updated)["tags"], secret(json!(["public", "canary-value"])));
    assert_eq!(server.acme.request_count("apply"), 1);
    assert_eq!(server.diff(&updated, new.clone(), new, &[]).await.changes(), DiffChanges::DiffNone);
}

#[tokio::test]
async fn only_ignored_properties_cause_a_read() {
    let mut server = BridgedServer::start_default().await;
    let outputs = server.create(json!({ "name": "a", "note": "old" })).await;

    for (ignored, reads) in [(&[][..], 0), (&["sizeGb"][..], 1)] {
        server.update(&outputs, json!({ "name": "a", "note": "new" }), ignored, 0.0).await.unwrap();
        assert_eq!(server.acme.request_count("read"), reads);
    }
}

#[tokio::test]
async fn failed_read_prevents_the_update() {
    let mut server = BridgedServer::start_default().await;
    let outputs =
        create_with_drift(&mut server, json!({ "name": "a", "note": "old" }), json!({ "note": "unreadable" })).await;

    let error = server.update(&outputs, json!({ "name": "a", "note": "new" }), &["sizeGb"], 0.0).await.unwrap_err();

    assert!(error.message().contains("`ignoreChanges`"), "{error}");
    assert_eq!(server.acme.request_count("apply"), 1);
}

#[tokio::test]
async fn missing_object_warns_about_stored_values() {
    let mut server = BridgedServer::start_default().await;
    let outputs = server.create(json!({ "name": "a", "note": "old" })).await;
    *server.acme.found.lock().unwrap() = Some(Value::null(schema().resources["acme_server"].implied_type()));

    server.update(&outputs, json!({ "name": "a", "note": "new" }), &["sizeGb"], 0.0).await.unwrap();

    server.server.wait_for_log("its ignored properties have their stored values").await;
}

#[tokio::test]
async fn warns_if_update_changes_the_id() {
    let mut server = BridgedServer::start_default().await;
    let outputs = server.create(json!({ "name": "a", "note": "old" })).await;

    for (note, warns) in [("new", false), ("id becomes i-2", true)] {
        server.update(&outputs, json!({ "name": "a", "note": note }), &[], 0.0).await.unwrap();
        assert_eq!(has_logged(&server, "the ID of \"t\" has changed"), warns, "{note}");
    }
}
