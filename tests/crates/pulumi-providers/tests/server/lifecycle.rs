//! The life of a resource.

use denobridge_core::cty::{Type, Value};
use denobridge_pulumi::proto::pulumirpc::diff_response::DiffChanges;
use denobridge_pulumi::proto::pulumirpc::property_diff::Kind;
use denobridge_pulumi::proto::pulumirpc::{DeleteRequest, DiffResponse, UpdateRequest};
use serde_json::{Value as Json, json};

use crate::support::{TestServer, UNKNOWN_SENTINEL, json_to_struct, secret, struct_to_json, urn, without_meta};
use denobridge_pulumi_providers::demo::{DemoProvider, set_size};

fn inputs() -> Json {
    json!({
        "thingName": "a",
        "tags": { "k.dot": "v" },
        "props": { "list": ["x", 2, null], "snake_case": 0.1 },
        "rule": [{ "port": 80, "hostName": "h" }],
    })
}

fn inputs_with(path: &str, value: Json) -> Json {
    let mut inputs = inputs();
    inputs[path] = value;
    inputs
}

fn diff_kinds(diff: &DiffResponse) -> Vec<(&str, Kind)> {
    diff.detailed_diff.iter().map(|(path, diff)| (path.as_str(), diff.kind())).collect()
}

#[tokio::test]
async fn create_then_diff_shows_no_changes() {
    let mut server = TestServer::start().await;
    let created = server.create(inputs()).await.expect("creates");
    assert_eq!(created.id, "id-a");
    let outputs = created.properties.expect("outputs");
    assert_eq!(
        without_meta(&outputs),
        json!({
            "id": "id-a",
            "thingName": "a",
            "size": 1,
            "tags": { "k.dot": "v" },
            "props": { "list": ["x", 2, null], "snake_case": 0.1 },
            "rule": [{ "port": 80, "hostName": "h" }],
            "state": { "list": ["a", "b"], "exact": 9_007_199_254_740_992.0, "size": 1 },
            "token": secret(json!("t0ken")),
        })
    );
    let diff = server.diff(&outputs, inputs(), inputs(), &[]).await;
    assert_eq!(diff.changes(), DiffChanges::DiffNone);
    assert!(diff.detailed_diff.is_empty() && diff.has_detailed_diff);
}

#[tokio::test]
async fn preview_returns_unknowns_without_side_effects() {
    let mut server = TestServer::start().await;
    let mut with_unknown = inputs_with("size", json!(UNKNOWN_SENTINEL));
    with_unknown["note"] = secret(json!(UNKNOWN_SENTINEL));
    let preview = server.create_with(with_unknown, true, 0.0).await.expect("previews");
    assert_eq!(preview.id, "");
    let outputs = struct_to_json(&preview.properties.expect("outputs"));
    for name in ["id", "state", "size"] {
        assert_eq!(outputs[name], UNKNOWN_SENTINEL, "{name}");
    }
    assert_eq!(outputs["token"], secret(json!(UNKNOWN_SENTINEL)));
    assert_eq!(outputs["note"], secret(json!(UNKNOWN_SENTINEL)));
    assert!(!outputs.as_object().expect("object").contains_key("__meta"));
    assert!(server.demo.things.lock().expect("lock").is_empty());
}

#[tokio::test]
async fn distinguishes_updates_from_replacements() {
    let mut server = TestServer::start().await;
    let outputs = server.create(inputs()).await.expect("creates").properties.expect("outputs");

    let news = inputs_with("props", json!({ "list": ["x", 3, null], "snake_case": 0.1 }));
    let diff = server.diff(&outputs, inputs(), news.clone(), &[]).await;
    assert_eq!(diff.changes(), DiffChanges::DiffSome);
    assert_eq!(diff_kinds(&diff), [("props.list[1]", Kind::Update)]);
    assert_eq!(diff.diffs, ["props"]);
    assert!(diff.replaces.is_empty());
    assert!(diff.delete_before_replace, "`replaceOnChanges` may make a replacement of it");

    let updated = server.update(&outputs, news.clone(), false).await.expect("updates").properties.expect("outputs");
    assert_eq!(struct_to_json(&updated)["props"]["list"][1], 3);
    assert_eq!(server.demo.privates.lock().expect("lock").last().expect("applied"), "kept");
    let again = server.diff(&updated, news.clone(), news, &[]).await;
    assert_eq!(again.changes(), DiffChanges::DiffNone);

    // A replacement is planned from a read, so the object must match `outputs` again.
    server.update(&updated, inputs(), false).await.expect("reverts");
    let diff = server.diff(&outputs, inputs(), inputs_with("thingName", json!("b")), &[]).await;
    assert_eq!(diff_kinds(&diff), [("thingName", Kind::UpdateReplace)]);
    assert_eq!(diff.replaces, ["thingName"]);
    assert!(diff.delete_before_replace, "the provider was written for that order");
    let failure = server.update(&outputs, inputs_with("thingName", json!("b")), false).await.expect_err("refuses");
    assert!(failure.message().contains("`thingName`"), "{}", failure.message());

    let diff = server.diff(&outputs, inputs(), inputs_with("tags", json!({ "new": "v" })), &[]).await;
    assert_eq!(diff_kinds(&diff), [("tags.new", Kind::Add), ("tags[\"k.dot\"]", Kind::Delete)]);
}

#[tokio::test]
async fn unknown_input_previews_as_change() {
    let mut server = TestServer::start().await;
    let outputs = server.create(inputs()).await.expect("creates").properties.expect("outputs");
    let news = inputs_with("props", json!({ "list": UNKNOWN_SENTINEL, "snake_case": 0.1 }));
    let diff = server.diff(&outputs, inputs(), news.clone(), &[]).await;
    assert_eq!(diff_kinds(&diff), [("props.list", Kind::Update)]);
    let preview = server.update(&outputs, news, true).await.expect("previews").properties.expect("outputs");
    assert_eq!(struct_to_json(&preview)["props"]["list"], UNKNOWN_SENTINEL);
    assert_eq!(struct_to_json(&preview)["state"], UNKNOWN_SENTINEL);
    assert_eq!(struct_to_json(&preview)["id"], "id-a");
}

#[tokio::test]
async fn skips_ignored_changes() {
    let mut server = TestServer::start().await;
    let outputs = server.create(inputs()).await.expect("creates").properties.expect("outputs");
    set_size(&server.demo, "id-a", 5);
    let with_size = inputs_with("size", json!(1));
    let refreshed = server.read("id-a", Some(outputs), Some(with_size.clone())).await;
    let outputs = refreshed.properties.expect("outputs");
    let drift = server.diff(&outputs, with_size.clone(), with_size.clone(), &[]).await;
    assert_eq!(diff_kinds(&drift), [("size", Kind::Update)]);
    let ignored = server.diff(&outputs, with_size.clone(), with_size.clone(), &["size"]).await;
    assert_eq!(ignored.changes(), DiffChanges::DiffNone);
    let request = UpdateRequest {
        urn: urn("t"),
        olds: Some(outputs),
        news: Some(json_to_struct(inputs_with("size", json!(1)))),
        ignore_changes: vec!["size".to_owned()],
        ..UpdateRequest::default()
    };
    let updated = server.client.update(request).await.expect("updates").into_inner().properties.expect("outputs");
    assert_eq!(struct_to_json(&updated)["size"], 5);
}

#[tokio::test]
async fn partial_ignore_drops_removed_secret() {
    let mut server = TestServer::start().await;
    let with = |key: Json| inputs_with("props", json!({ "key": key, "v": 1 }));
    let outputs = server.create(with(secret(json!("k")))).await.expect("creates").properties.expect("outputs");
    assert_eq!(struct_to_json(&outputs)["props"], secret(json!({ "key": "k", "v": 1 })));
    for (key, expected) in [
        (json!("plain"), json!({ "key": "plain", "v": 1 })),
        (secret(json!("k2")), secret(json!({ "key": "k2", "v": 1 }))),
    ] {
        let request = UpdateRequest {
            urn: urn("t"),
            olds: Some(outputs.clone()),
            news: Some(json_to_struct(with(key))),
            ignore_changes: vec!["props.v".to_owned()],
            ..UpdateRequest::default()
        };
        let updated = server.client.update(request).await.expect("updates").into_inner().properties.expect("outputs");
        assert_eq!(struct_to_json(&updated)["props"], expected);
    }
}

#[tokio::test]
async fn write_only_values_stay_in_inputs() {
    let mut server = TestServer::start().await;
    let mut with_password = inputs_with("password", json!("p4ss"));
    with_password["passwordVersion"] = json!(1);
    let checked = server.check(with_password.clone()).await;
    assert!(checked.failures.is_empty(), "{:?}", checked.failures);
    let checked = struct_to_json(&checked.inputs.expect("inputs"));
    assert_eq!(checked["password"], secret(json!("p4ss")));
    let outputs = server.create(checked.clone()).await.expect("creates").properties.expect("outputs");
    assert_eq!(*server.demo.passwords.lock().expect("lock"), ["p4ss"]);
    assert!(!struct_to_json(&outputs).to_string().contains("p4ss"));

    // As in Terraform, the provider cannot see that the value has changed; the version tells.
    let mut news = checked.clone();
    news["password"] = secret(json!("other"));
    let diff = server.diff(&outputs, checked.clone(), news.clone(), &[]).await;
    assert_eq!(diff.changes(), DiffChanges::DiffNone);
    news["passwordVersion"] = json!(2);
    let diff = server.diff(&outputs, checked, news, &[]).await;
    assert_eq!(diff_kinds(&diff), [("password", Kind::Update), ("passwordVersion", Kind::Update)]);
    assert!(diff.detailed_diff["password"].input_diff);
}

#[tokio::test]
async fn preserves_secret_positions() {
    assert_secrets_preserved(TestServer::start().await).await;
}

#[tokio::test]
async fn preserves_secrets_after_reencoding() {
    assert_secrets_preserved(TestServer::start_reencoded().await).await;
}

async fn assert_secrets_preserved(mut server: TestServer) {
    let with_secrets = json!({
        "thingName": "a",
        "props": { "open": 1, "closed": secret(json!({ "deep": ["canary"] })), "9007199254740993": true },
        "tags": { "k": secret(json!("canary")) },
        "note": "canary",
    });
    let checked = server.check(with_secrets).await;
    let inputs = struct_to_json(&checked.inputs.expect("inputs"));
    assert_eq!(inputs["note"], secret(json!("canary")));
    let outputs = server.create(inputs.clone()).await.expect("creates").properties.expect("outputs");
    let json = struct_to_json(&outputs);
    // What programs read is a secret as a whole: Pulumi YAML loses or shows secrets that are inside something.
    let props = json!({ "open": 1, "closed": { "deep": ["canary"] }, "9007199254740993": true });
    assert_eq!(json["props"], secret(props));
    assert_eq!(json["tags"], secret(json!({ "k": "canary" })));
    assert_eq!(json["note"], secret(json!("canary")));
    assert!(!json["__meta"].to_string().contains("canary"));
    assert!(!json["__meta"].to_string().contains("private"));

    // They stay so through a refresh, which gives back a state without marks.
    let refreshed = server.read("id-a", Some(outputs.clone()), Some(inputs.clone())).await;
    assert_eq!(refreshed.properties.as_ref(), Some(&outputs));
    assert_eq!(struct_to_json(&refreshed.inputs.expect("inputs")), inputs);
    // What has drifted is as secret among the inputs as the program has said it, and all secret in the outputs.
    {
        let mut things = server.demo.things.lock().expect("lock");
        let thing = things.get_mut("id-a").expect("there");
        let tags = Value::map(Type::String, [("k", Value::string("other")), ("new", Value::string("x"))]);
        *thing = thing.clone().with_attribute("tags", tags);
    }
    let drifted = server.read("id-a", Some(outputs.clone()), Some(inputs.clone())).await;
    assert_eq!(
        struct_to_json(&drifted.inputs.expect("inputs"))["tags"],
        json!({ "k": secret(json!("other")), "new": "x" })
    );
    let tags = &struct_to_json(&drifted.properties.expect("outputs"))["tags"];
    assert_eq!(*tags, secret(json!({ "k": "other", "new": "x" })));
    // What is taken from the state because its changes are ignored stays secret too.
    let mut changed = inputs.clone();
    changed["props"] = json!({ "open": 2, "closed": { "deep": ["plain"] } });
    changed["tags"] = json!({});
    let request = UpdateRequest {
        id: "id-a".to_owned(),
        urn: urn("t"),
        olds: Some(outputs.clone()),
        news: Some(json_to_struct(changed)),
        ignore_changes: vec!["props.closed".to_owned()],
        preview: true,
        ..UpdateRequest::default()
    };
    let kept = server.client.update(request).await.expect("previews").into_inner().properties.expect("outputs");
    assert_eq!(struct_to_json(&kept)["props"], secret(json!({ "open": 2, "closed": { "deep": ["canary"] } })));
    // A secret is no difference.
    let mut plain = inputs.clone();
    plain["tags"] = json!({ "k": "canary" });
    let diff = server.diff(&outputs, inputs, plain, &[]).await;
    assert_eq!(diff.changes(), DiffChanges::DiffNone);
}

#[tokio::test]
async fn non_secret_values_stay_unmarked() {
    let mut server = TestServer::start().await;
    let plain = inputs_with("thingName", json!("plain"));
    let outputs = server.create(plain).await.expect("creates").properties.expect("outputs");
    let json = struct_to_json(&outputs);
    assert!(!json.to_string().contains(crate::support::SIGNATURE_KEY), "{json}");
    let meta: Json = serde_json::from_str(json["__meta"].as_str().expect("text")).expect("JSON");
    assert_eq!(meta["private"], "a2VwdA==");
    assert_eq!(meta["numbers"]["/state/exact"], "9007199254740993");
    assert_eq!(meta["types"]["state"][0], "object");
}

#[tokio::test]
async fn refresh_detects_drift_and_converges() {
    assert_drift_converges(TestServer::start().await).await;
}

#[tokio::test]
async fn refresh_converges_after_reencoding() {
    assert_drift_converges(TestServer::start_reencoded().await).await;
}

async fn assert_drift_converges(mut server: TestServer) {
    let given = inputs_with("size", json!(1));
    let outputs = server.create(given.clone()).await.expect("creates").properties.expect("outputs");
    let unchanged = server.read("id-a", Some(outputs.clone()), Some(given.clone())).await;
    assert_eq!(unchanged.id, "id-a");
    assert_eq!(unchanged.properties.as_ref(), Some(&outputs));
    assert_eq!(struct_to_json(&unchanged.inputs.expect("inputs")), given);

    set_size(&server.demo, "id-a", 7);
    let drifted = server.read("id-a", Some(outputs), Some(given.clone())).await;
    let found = drifted.properties.expect("outputs");
    assert_eq!(struct_to_json(&found)["size"], 7);
    assert_eq!(struct_to_json(drifted.inputs.as_ref().expect("inputs"))["size"], 7);
    let diff = server.diff(&found, given.clone(), given, &[]).await;
    assert_eq!(diff_kinds(&diff), [("size", Kind::Update)]);
    let again = server.read("id-a", Some(found.clone()), drifted.inputs.as_ref().map(struct_to_json)).await;
    assert_eq!(again.properties, Some(found));
    assert_eq!(again.inputs, drifted.inputs);
}

#[tokio::test]
async fn deleting_missing_resource_succeeds() {
    let mut server = TestServer::start().await;
    let outputs = server.create(inputs()).await.expect("creates").properties.expect("outputs");
    let request = || DeleteRequest {
        id: "id-a".to_owned(),
        urn: urn("t"),
        properties: Some(outputs.clone()),
        ..DeleteRequest::default()
    };
    server.client.delete(request()).await.expect("deletes");
    assert!(server.demo.things.lock().expect("lock").is_empty());
    assert_eq!(server.demo.privates.lock().expect("lock").last().expect("applied"), "destroy");
    server.client.delete(request()).await.expect("deletes again");
    let gone = server.read("id-a", Some(outputs), Some(inputs())).await;
    assert_eq!((gone.id.as_str(), gone.properties, gone.inputs), ("", None, None));
}

#[tokio::test]
async fn import_passes_check_without_diff() {
    let mut server = TestServer::start().await;
    server.create(inputs()).await.expect("creates");
    let imported = server.read("id-a", Some(json_to_struct(json!({}))), None).await;
    assert_eq!(imported.id, "id-a");
    let outputs = imported.properties.expect("outputs");
    let given = struct_to_json(&imported.inputs.expect("inputs"));
    let mut expected = inputs();
    expected["size"] = json!(1);
    assert_eq!(given, expected);
    assert!(server.check(given.clone()).await.failures.is_empty());
    assert_eq!(server.diff(&outputs, given.clone(), given, &[]).await.changes(), DiffChanges::DiffNone);
    let nothing = server.read("id-b", Some(json_to_struct(json!({}))), None).await;
    assert_eq!((nothing.id.as_str(), nothing.properties), ("", None));
}

#[tokio::test]
async fn get_uses_supplied_properties() {
    let mut server = TestServer::start().await;
    server.create(inputs()).await.expect("creates");
    let known = json!({ "thingName": "a" });
    let found = server.read("id-a", Some(json_to_struct(known.clone())), Some(known)).await;
    assert_eq!(struct_to_json(&found.properties.expect("outputs"))["size"], 1);
}

#[tokio::test]
async fn upgrades_older_state_and_rejects_newer() {
    let mut server = TestServer::start_with(DemoProvider { schema_version: 1, ..DemoProvider::default() }, false).await;
    let old = json_to_struct(
        json!({ "id": "id-a", "oldLabel": "a", "size": 1, "__meta": "{\"form\":1,\"schemaVersion\":0}" }),
    );
    let given = json!({ "thingName": "a" });
    let diff = server.diff(&old, given.clone(), given.clone(), &[]).await;
    // No property changes, but only an update gives dependent resources the migrated outputs.
    assert_eq!((diff.changes(), diff.diffs.len(), diff.replaces.len()), (DiffChanges::DiffSome, 0, 0), "{diff:?}");
    let newer = json_to_struct(json!({ "id": "id-a", "__meta": "{\"form\":1,\"schemaVersion\":2}" }));
    let failure = server.update(&newer, given, false).await.expect_err("refuses");
    assert!(failure.message().contains("created by a newer provider version"), "{}", failure.message());
}

#[tokio::test]
async fn converts_assets_to_strings() {
    let mut server = TestServer::start().await;
    let signature = "c44067f5952c0a294b673a41bacd8c17";
    let file = tempfile::NamedTempFile::new().expect("file");
    std::fs::write(file.path(), "abc").expect("writes");
    let hash = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
    let asset = json!({ crate::support::SIGNATURE_KEY: signature, "hash": hash, "path": file.path() });
    let given = json!({ "thingName": "a", "props": { "content": asset } });
    assert!(server.check(given.clone()).await.failures.is_empty());
    let outputs = server.create(given).await.expect("creates").properties.expect("outputs");
    assert_eq!(struct_to_json(&outputs)["props"]["content"], "abc");
    // Diff gets the hash alone.
    let elided = |hash: &str| {
        let asset = json!({ crate::support::SIGNATURE_KEY: signature, "hash": hash });
        json!({ "thingName": "a", "props": { "content": asset } })
    };
    let diff = server.diff(&outputs, elided(hash), elided(hash), &[]).await;
    assert_eq!(diff.changes(), DiffChanges::DiffNone);
    let diff = server.diff(&outputs, elided(hash), elided("00"), &[]).await;
    assert_eq!(diff_kinds(&diff), [("props.content", Kind::Update)]);
    let archive = json!({ crate::support::SIGNATURE_KEY: "0def7320c3a5731c473e5ecbe6d01bc7", "path": "x.zip" });
    let failures = server.check(json!({ "thingName": "a", "props": { "content": archive } })).await.failures;
    assert_eq!(failures[0].reason, "an archive cannot be passed to the provider (at `props.content`)");
}

#[tokio::test]
async fn large_numbers_survive_import_and_string_inputs() {
    let mut server = TestServer::start().await;
    let exact = json!({ "thingName": "a", "size": "9007199254740993" });
    let outputs = server.create(exact.clone()).await.expect("creates").properties.expect("outputs");
    assert_eq!(struct_to_json(&outputs)["size"].as_f64(), Some(9_007_199_254_740_992.0));
    assert_eq!(server.diff(&outputs, exact.clone(), exact, &[]).await.changes(), DiffChanges::DiffNone);
    // The import can only give the double, which means the same as long as nobody changes it.
    let imported = server.read("id-a", Some(json_to_struct(json!({}))), None).await;
    let (outputs, given) = (imported.properties.expect("outputs"), struct_to_json(&imported.inputs.expect("inputs")));
    assert_eq!(server.diff(&outputs, given.clone(), given, &[]).await.changes(), DiffChanges::DiffNone);
    let other = json!({ "thingName": "a", "size": 3 });
    assert_eq!(diff_kinds(&server.diff(&outputs, other.clone(), other, &[]).await), [("size", Kind::Update)]);
}
