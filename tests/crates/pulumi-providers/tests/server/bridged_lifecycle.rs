//! The life of a foreign provider's resources.

use denobridge_core::cty::{Type, Value};
use denobridge_pulumi::proto::Struct;
use denobridge_pulumi::proto::pulumirpc::diff_response::DiffChanges;
use denobridge_pulumi::proto::pulumirpc::property_diff::Kind;
use denobridge_pulumi::proto::pulumirpc::{DiffResponse, ErrorResourceInitFailed};
use serde_json::{Value as Json, json};

use crate::bridged::BridgedServer;
use crate::bridged_schema::schema;
use crate::support::{UNKNOWN_SENTINEL, error_detail, json_to_struct, secret, struct_to_json, without_meta};

fn diff_kinds(diff: &DiffResponse) -> Vec<(&str, Kind)> {
    diff.detailed_diff.iter().map(|(path, diff)| (path.as_str(), diff.kind())).collect()
}

/// A server as a provider of the older kind finds one: what nobody has set is false or empty.
fn legacy_server_state(name: &str) -> Value {
    let block = &schema().resources["acme_server"].block;
    let empty = denobridge_core::planning::empty_block(block);
    [
        ("id", Value::string("i-1")),
        ("name", Value::string(name)),
        ("name_prefix", Value::string("")),
        ("note", Value::string("")),
        ("enabled", Value::bool(false)),
        ("token", Value::string("generated-token")),
        ("serial", Value::number(7)),
    ]
    .into_iter()
    .fold(empty, |server, (name, value)| server.with_attribute(name, value))
}

#[tokio::test]
async fn resource_lifecycle_converges() {
    let mut server = BridgedServer::start_default().await;
    let inputs = json!({ "name": "a", "disk": { "sizeGb": 5 }, "rules": [{ "port": 2, "ruleId": "b" }, { "port": 1, "ruleId": "a" }], "tags": ["x"] });
    let preview = server.create_with(inputs.clone(), true, 0.0).await.expect("previews");
    assert_eq!(preview.id, "");
    assert_eq!(struct_to_json(&preview.properties.expect("outputs"))["serverId"], UNKNOWN_SENTINEL);
    let created = server.create_with(inputs.clone(), false, 0.0).await.expect("creates");
    assert_eq!(created.id, "i-1");
    let outputs = created.properties.expect("outputs");
    let shown = without_meta(&outputs);
    assert_eq!((&shown["serverId"], &shown["token"]), (&json!("i-1"), &secret(json!("generated-token"))));
    assert_eq!(server.diff(&outputs, inputs.clone(), inputs.clone(), &[]).await.changes(), DiffChanges::DiffNone);
    let refreshed = server.read("i-1", Some(outputs.clone()), Some(inputs.clone())).await;
    assert_eq!((refreshed.id.as_str(), refreshed.properties.as_ref()), ("i-1", Some(&outputs)));
    assert_eq!(struct_to_json(&refreshed.inputs.expect("inputs")), inputs);
    assert_eq!(server.check(inputs.clone()).await, (inputs.clone(), vec![]));
    let updated = server.update(&outputs, inputs, &[], 0.0).await.expect("updates");
    assert_eq!(updated, outputs, "neither a refresh nor an update without a change changes the state");
    server.delete(outputs, 0.0).await;
    let destroyed = server.acme.last_request("apply");
    assert_eq!((&destroyed.planned, &destroyed.config), (&Json::Null, &Json::Null));
    assert_eq!(destroyed.private, "going", "the plan of a destruction counts");
    assert_eq!(server.acme.last_request("plan").private, "kept");
}

#[tokio::test]
async fn set_diff_uses_input_positions() {
    let mut server = BridgedServer::start_default().await;
    let with = |ports: &[i64]| {
        let rules: Vec<_> = ports.iter().map(|port| json!({ "port": port, "ruleId": "r" })).collect();
        json!({ "name": "a", "rules": rules })
    };
    let outputs = server.create(with(&[3, 2, 1])).await;
    let order = struct_to_json(&outputs)["rules"].as_array().expect("rules").clone();
    let place_of_two = order.iter().position(|rule| rule["port"] == 2).expect("there");
    let diff = server.diff(&outputs, with(&[3, 2, 1]), with(&[3, 1, 4, 9]), &[]).await;
    let gone = format!("rules[{place_of_two}]");
    let changes: Vec<_> = diff_kinds(&diff).into_iter().map(|(path, kind)| (path.to_owned(), kind)).collect();
    // Of what goes the place is that in the outputs, of what comes that in the inputs.
    assert_eq!(changes, [(gone, Kind::Delete), ("rules[2]".to_owned(), Kind::Add), ("rules[3]".to_owned(), Kind::Add)]);
    // Order is no difference, and what is only computed anew is none either.
    assert_eq!(server.diff(&outputs, with(&[3, 2, 1]), with(&[1, 2, 3]), &[]).await.changes(), DiffChanges::DiffNone);
}

#[tokio::test]
async fn replacement_plans_without_prior_state() {
    let mut server = BridgedServer::start_default().await;
    let (old, new) = (json!({ "name": "a" }), json!({ "name": "b" }));
    let outputs = server.create(old.clone()).await;
    let diff = server.diff(&outputs, old.clone(), new.clone(), &[]).await;
    assert_eq!(
        (diff_kinds(&diff), diff.replaces.as_slice()),
        (vec![("name", Kind::UpdateReplace)], &["name".to_owned()][..])
    );
    assert!(!diff.delete_before_replace, "another name clashes with nothing");
    server.create_with(new, true, 0.0).await.expect("previews");
    let request = server.acme.last_request("plan");
    assert_eq!((&request.prior, &request.planned["serial"], request.private.len()), (&Json::Null, &Json::Null, 0));
}

#[tokio::test]
async fn explicit_name_deletes_before_replace() {
    let mut server = BridgedServer::start_default().await;
    for (name, first) in [("given", true), ("t-0123abc", false)] {
        let old = json!({ "name": name, "note": "a" });
        let outputs = server.create(old.clone()).await;
        // The user's `replaceOnChanges` makes a replacement of it.
        let diff = server.diff(&outputs, old, json!({ "name": name, "note": "b" }), &[]).await;
        assert_eq!((diff_kinds(&diff), diff.delete_before_replace), (vec![("note", Kind::Update)], first), "{name}");
    }
}

#[tokio::test]
async fn ignore_changes_applies_to_diff_and_update() {
    let mut server = BridgedServer::start_default().await;
    let old = json!({ "name": "a", "note": "old", "tags": ["x"] });
    let outputs = server.create(old.clone()).await;
    let news = json!({ "name": "a", "note": "new", "tags": ["y", "z"] });
    // There is no second element that could stay as it is, so nothing is ignored there.
    let ignored = ["note", "tags[0]", "tags[1]"];
    let diff = server.diff(&outputs, old, news.clone(), &ignored).await;
    assert_eq!(diff_kinds(&diff), [("tags[1]", Kind::Add)]);
    let updated = server.update(&outputs, news, &ignored, 0.0).await.expect("updates");
    let updated = struct_to_json(&updated);
    assert_eq!((&updated["note"], &updated["tags"]), (&json!("old"), &json!(["x", "z"])));
}

#[tokio::test]
async fn ignoring_set_elements_causes_no_diff() {
    let mut server = BridgedServer::start_default().await;
    let with = |rules: [(i64, &str); 2]| json!({ "name": "a", "rules": rules.map(|(port, id)| json!({ "port": port, "ruleId": id })) });
    let old = with([(9, "z"), (2, "b")]);
    let outputs = server.create(old.clone()).await;
    assert_eq!(struct_to_json(&outputs)["rules"][0]["port"], 2, "the state has another order than the program");
    for ignored in ["rules[0]", "rules[*].port", "rules[*].ruleId", "rules[1].port", "rules[*]"] {
        let diff = server.diff(&outputs, old.clone(), old.clone(), &[ignored]).await;
        assert_eq!(diff.changes(), DiffChanges::DiffNone, "{ignored}: {diff:?}");
        let updated = server.update(&outputs, old.clone(), &[ignored], 0.0).await.expect("updates");
        assert_eq!(updated, outputs, "{ignored}");
    }
    // What is not ignored still counts, and what goes is looked for where the program had it.
    let diff = server.diff(&outputs, old.clone(), with([(9, "z"), (3, "b")]), &["rules[0]"]).await;
    assert_eq!(diff_kinds(&diff), [("rules[0]", Kind::Delete), ("rules[1]", Kind::Add)]);
    let diff = server.diff(&outputs, old.clone(), with([(9, "z"), (3, "c")]), &["rules[*].port"]).await;
    assert_eq!(diff_kinds(&diff), [("rules[0]", Kind::Delete), ("rules[1]", Kind::Add)]);
    // Somebody else's change of it is not undone.
    let foreign = server.update(&outputs, with([(90, "z"), (2, "b")]), &[], 0.0).await.expect("updates");
    let diff = server.diff(&foreign, old.clone(), old, &["rules[*].port"]).await;
    assert_eq!(diff.changes(), DiffChanges::DiffNone, "{diff:?}");
}

#[tokio::test]
async fn custom_timeout_applies_to_one_operation() {
    let mut server = BridgedServer::start_default().await;
    let outputs =
        server.create_with(json!({ "name": "a" }), false, 90.0).await.expect("creates").properties.expect("outputs");
    let request = server.acme.last_request("apply");
    let limits = json!({ "create": "90s", "read": null, "update": null, "delete": null });
    assert_eq!((&request.config["timeouts"], &request.planned["timeouts"]), (&limits, &limits));
    assert!(!without_meta(&outputs).to_string().contains("90s"), "{outputs:?}");
    let preview = server.create_with(json!({ "name": "a" }), true, 90.0).await.expect("previews").properties;
    assert!(!struct_to_json(&preview.expect("outputs")).as_object().expect("object").contains_key("timeouts"));
    // What the program says stays, and counts.
    let configured = json!({ "name": "a", "timeouts": { "update": "5m" } });
    let updated = server.update(&outputs, configured.clone(), &[], 90.0).await.expect("updates");
    assert_eq!(server.acme.last_request("apply").config["timeouts"]["update"], "5m");
    assert_eq!(struct_to_json(&updated)["timeouts"], configured["timeouts"]);
    assert_eq!(server.diff(&updated, configured.clone(), configured, &[]).await.changes(), DiffChanges::DiffNone);
    server.delete(updated, 1.5).await;
    let timeouts = server.acme.last_request("apply").prior["timeouts"].clone();
    assert_eq!((&timeouts["delete"], &timeouts["update"]), (&json!("1500ms"), &json!("5m")));
}

#[tokio::test]
async fn partial_failure_keeps_state_and_redacts_secrets() {
    let mut server = BridgedServer::start_default().await;
    let inputs = json!({ "name": "a", "note": "partial", "password": secret(json!("canary")) });
    let failure = server.create_with(inputs.clone(), false, 0.0).await.expect_err("fails");
    let partial: ErrorResourceInitFailed = error_detail(&failure);
    assert_eq!(partial.id, "i-1");
    assert_eq!(partial.reasons, ["provider acme: Half done: (sensitive) and (sensitive) do not work"]);
    assert!(!failure.message().contains("canary"), "{}", failure.message());
    let outputs = partial.properties.expect("outputs");
    assert_eq!(struct_to_json(&outputs)["password"], secret(json!("canary")));
    assert_eq!(server.server.wait_for_log("sent").await.message, "[acme] sent (sensitive)");
    assert_eq!(server.server.wait_for_log("sending").await.message, "sending (sensitive)");
    // The process remembers: another resource's error may quote it too.
    let failure = server.create_with(json!({ "name": "b", "note": "fail", "password": "canary" }), false, 0.0).await;
    assert!(failure.expect_err("fails").message().ends_with("the API was called with \"(sensitive)\""));
    let configured = json!({ "name": "a", "note": "twice" });
    let failure = server.update(&outputs, configured, &[], 0.0).await.expect_err("fails");
    assert_eq!(failure.message(), "provider acme: update of \"t\" failed: Same: again");
}

#[tokio::test]
async fn update_shows_plan_warnings() {
    let mut server = BridgedServer::start_default().await;
    let outputs = server.create(json!({ "name": "a" })).await;
    server
        .update(&outputs, json!({ "name": "a", "note": "warn", "password": "canary" }), &[], 0.0)
        .await
        .expect("updates");
    assert_eq!(server.server.wait_for_log("Odd").await.message, "Odd value: the API was called with \"(sensitive)\"");
}

#[tokio::test]
async fn write_only_values_stay_in_inputs() {
    let mut server = BridgedServer::start_default().await;
    let (inputs, failures) = server.check(json!({ "name": "a", "keyWo": "canary", "keyWoVersion": 1 })).await;
    assert_eq!((failures, &inputs["keyWo"]), (vec![], &secret(json!("canary"))));
    let outputs = server.create(inputs.clone()).await;
    let request = server.acme.last_request("apply");
    assert_eq!((&request.config["key_wo"], &request.planned["key_wo"]), (&json!("canary"), &Json::Null));
    assert!(!struct_to_json(&outputs).to_string().contains("canary"), "{outputs:?}");
    let mut news = inputs.clone();
    news["keyWo"] = secret(json!("other"));
    assert_eq!(server.diff(&outputs, inputs.clone(), news.clone(), &[]).await.changes(), DiffChanges::DiffNone);
    news["keyWoVersion"] = json!(2);
    let diff = server.diff(&outputs, inputs, news, &[]).await;
    assert_eq!(diff_kinds(&diff), [("keyWo", Kind::Update), ("keyWoVersion", Kind::Update)]);
}

#[tokio::test]
async fn import_minimizes_inputs() {
    let mut server = BridgedServer::start_default().await;
    *server.acme.found.lock().expect("lock") = Some(legacy_server_state("a"));
    let imported = server.import("i-1").await.expect("imports");
    assert_eq!(imported.id, "i-1");
    let (outputs, inputs) = (imported.properties.expect("outputs"), struct_to_json(&imported.inputs.expect("inputs")));
    assert_eq!(inputs, json!({ "name": "a" }));
    assert_eq!(server.check(inputs.clone()).await, (inputs.clone(), vec![]));
    assert_eq!(server.diff(&outputs, inputs.clone(), inputs, &[]).await.changes(), DiffChanges::DiffNone);
    // A zero that the provider would not keep by itself matters.
    let zero = legacy_server_state("a").with_attribute("size_gb", Value::number(0));
    *server.acme.found.lock().expect("lock") = Some(zero);
    let imported = server.import("i-1").await.expect("imports");
    let inputs = struct_to_json(&imported.inputs.expect("inputs"));
    assert_eq!((&inputs["sizeGb"], &inputs["enabled"]), (&json!(0), &Json::Null));
    let gone = server.import("gone").await.expect("answers");
    assert_eq!((gone.id.as_str(), gone.properties), ("", None));
}

#[tokio::test]
async fn imports_by_identity() {
    let mut record = BridgedServer::start("record:Record").await;
    let found = Value::object([("id", Value::number(42)), ("key", Value::string("k"))]);
    *record.acme.found.lock().expect("lock") = Some(found);
    for id in [r#"{"zone_name": "z", "key": "k"}"#, r#"{"zoneName": "z", "key": "k"}"#] {
        let imported = record.import(id).await.expect("imports");
        assert_eq!(imported.id, "42");
        assert_eq!(record.acme.last_request("identity").prior, json!({ "zone_name": "z", "key": "k" }));
    }
    let failure = record.import(r#"{"zone": "z"}"#).await.expect_err("refuses");
    assert!(
        failure.message().contains("as a resource identity: missing required attribute `zone_name`"),
        "{}",
        failure.message()
    );
    let failure = record.import(r#"{"zone_name": "z", "keys": "z"}"#).await.expect_err("refuses");
    assert!(failure.message().contains("unknown attribute `keys`; did you mean `key`?"), "{}", failure.message());
    assert_eq!(record.import("42").await.expect("imports").id, "42");
}

/// Terraform keeps what a provider says of an object's identity, and sends it with each later request; so do we.
#[tokio::test]
async fn stores_and_resends_identities() {
    let mut record = BridgedServer::start("record:Record").await;
    let inputs = json!({ "key": "k" });
    let outputs = record.create(inputs.clone()).await;
    let not_yet = json!({ "zone_name": "z", "key": "(unknown)" });
    assert_eq!(record.acme.identities.take(), [("apply", not_yet)]);
    let identity = json!({ "zone_name": "z", "key": "k" });
    let meta = |outputs: &Struct| -> Json {
        serde_json::from_str(struct_to_json(outputs)["__meta"].as_str().expect("a record")).expect("JSON")
    };
    assert_eq!((&meta(&outputs)["identity"], &meta(&outputs)["identity_schema_version"]), (&identity, &json!("1")));
    let refreshed = record.read("42", Some(outputs.clone()), Some(inputs.clone())).await;
    assert_eq!(record.acme.identities.take(), [("read", identity.clone())]);
    assert_eq!(refreshed.properties.as_ref(), Some(&outputs));
    record.update(&outputs, inputs.clone(), &[], 0.0).await.expect("updates");
    assert_eq!(record.acme.identities.take(), [("plan", identity.clone()), ("apply", identity.clone())]);
    // One of an older version is brought up to date, and what cannot be read is said.
    let with = |outputs: &Struct, identity: Json| {
        let mut outputs = struct_to_json(outputs);
        let mut meta: Json = serde_json::from_str(outputs["__meta"].as_str().expect("a record")).expect("JSON");
        meta.as_object_mut().expect("an object").extend(identity.as_object().expect("an object").clone());
        outputs["__meta"] = meta.to_string().into();
        json_to_struct(outputs)
    };
    let older = with(&outputs, json!({ "identity": { "record_key": "k" }, "identity_schema_version": "0" }));
    let refreshed = record.read("42", Some(older), Some(inputs.clone())).await;
    assert_eq!(
        (record.acme.identities.take(), refreshed.properties.as_ref()),
        (vec![("read", identity.clone())], Some(&outputs))
    );
    for (broken, message) in [
        (json!({ "identity": { "key": [] } }), "failed to decode the resource identity in the stored state"),
        (
            json!({ "identity_schema_version": "9" }),
            "created by a newer provider version (schema version 9; this provider supports up to 1)",
        ),
    ] {
        let failure = record.update(&with(&outputs, broken), inputs.clone(), &[], 0.0).await.expect_err("refuses");
        assert!(failure.message().contains(message), "{}", failure.message());
    }
    record.acme.identities.take();
    record.delete(outputs.clone(), 0.0).await;
    assert_eq!(record.acme.identities.take(), [("plan", identity)]);
    // A state that somebody else has written has none.
    let without = with(&outputs, json!({ "identity": null }));
    record.update(&without, inputs, &[], 0.0).await.expect("updates");
    assert_eq!(record.acme.identities.take().len(), 1, "only what was planned");
}

#[tokio::test]
async fn derives_id_and_preserves_stored_id() {
    let mut record = BridgedServer::start("record:Record").await;
    let created = record.create_with(json!({ "key": "k" }), false, 0.0).await.expect("creates");
    assert_eq!(created.id, "42");
    let outputs = created.properties.expect("outputs");
    assert_eq!(struct_to_json(&outputs)["recordId"], 42);
    for (stored, expected) in [("missing ID", "missing ID"), ("41", "42")] {
        let read = record.read(stored, Some(outputs.clone()), Some(json!({ "key": "k" }))).await;
        assert_eq!(read.id, expected);
    }
    // Without any id, the name of the resource is one.
    let mut label = BridgedServer::start("label:Label").await;
    let created = label.create_with(json!({ "text": "x" }), false, 0.0).await.expect("creates");
    assert_eq!(created.id, "t");
    let read = label.read("missing ID", created.properties, Some(json!({ "text": "x" }))).await;
    assert_eq!(read.id, "missing ID");
}

#[tokio::test]
async fn get_accepts_partial_properties() {
    let mut server = BridgedServer::start_default().await;
    *server.acme.found.lock().expect("lock") = Some(legacy_server_state("a"));
    let known = json!({ "name": "a" });
    let got = server.read("i-1", Some(json_to_struct(known.clone())), Some(known)).await;
    assert_eq!(struct_to_json(&got.properties.expect("outputs"))["serial"], 7);
    assert_eq!(server.acme.last_request("read").prior["id"], "i-1");
}

#[tokio::test]
async fn refresh_returns_updated_inputs() {
    let mut server = BridgedServer::start_default().await;
    let inputs = json!({ "name": "a", "note": "n", "password": secret(json!("p")) });
    let outputs = server.create(inputs.clone()).await;
    let drifted = legacy_server_state("a")
        .with_attribute("note", Value::string("else"))
        .with_attribute("password", Value::string("other"));
    let drifted = drifted.with_attribute("tag", Value::list(Type::String, [Value::string("new")]));
    *server.acme.found.lock().expect("lock") = Some(drifted);
    let read = server.read("i-1", Some(outputs), Some(inputs)).await;
    let inputs = struct_to_json(&read.inputs.expect("inputs"));
    assert_eq!(inputs, json!({ "name": "a", "note": "else", "password": secret(json!("other")) }));
    let again = server.read("i-1", read.properties.clone(), Some(inputs.clone())).await;
    assert_eq!((again.properties, struct_to_json(&again.inputs.expect("inputs"))), (read.properties, inputs));
}
