//! Provider settings with `x-replaces`, which keep an object in its account.

use denobridge_core::cty::Marks;
use denobridge_framework::PrivateData;
use denobridge_test_macros::needs;

use super::{Json, PackageFixture, ResourceState, Type, Value, deno, json, value};

/// Returns a package with these settings, configured with `settings`.
async fn fixture_with(properties: Json, settings: Value) -> PackageFixture {
    let dir = tempfile::tempdir().unwrap();
    let description = json!({ "kind": "resource", "props": { "properties": { "text": { "type": "string" } } } });
    let mut package = PackageFixture::package(&dir, &PackageFixture::requested_permissions(&dir), description);
    package.config = Some(json!({ "properties": properties }));

    let fixture = PackageFixture::unconfigured(dir, &package).await;
    let config = settings
        .with_attribute("permissions", value(&json!({ "all": true })))
        .with_attribute("deno", value(&json!({ "deno_binary_path": deno() })));
    let diagnostics = fixture.host.configure(&config).await.report.diagnostics;
    assert!(!diagnostics.has_errors(), "{diagnostics:#?}");

    fixture.set_responses(&json!({
        "create": { "result": { "id": "a" } },
        "read": { "result": { "props": { "text": "old" } } },
        "update": { "result": {} },
    }));
    fixture
}

fn marked() -> Json {
    json!({ "type": "string", "x-replaces": true })
}

async fn tenant_fixture(schema: Json, tenant: Value) -> PackageFixture {
    fixture_with(json!({ "tenant": schema }), Value::object([("tenant", tenant)])).await
}

async fn create(fixture: &PackageFixture) -> ResourceState {
    fixture.apply_ok(&json!({ "text": "old" }), None).await
}

async fn refresh_ok(fixture: &PackageFixture, state: &ResourceState) -> ResourceState {
    let (state, diagnostics) = fixture.refresh(state).await;
    assert!(!diagnostics.has_errors(), "{diagnostics:#?}");
    state.unwrap()
}

fn recorded_names(state: &ResourceState) -> Vec<String> {
    let private = PrivateData::decode(&state.private).unwrap();
    let record: Option<serde_json::Map<String, Json>> = private.get("provider_settings").unwrap();
    record.unwrap_or_default().keys().cloned().collect()
}

#[needs(deno)]
#[tokio::test]
async fn changed_setting_stops_every_call() {
    let ours = tenant_fixture(marked(), Value::string("a")).await;
    let state = refresh_ok(&ours, &create(&ours).await).await;
    let config = ours.config(&json!({ "text": "new" }));
    let update = ours.plan_ok(&config, Some(&state)).await;
    let destroy = ours.resource().plan_destroy(&state).await.value.unwrap();

    let mut with_default = marked();
    with_default["default"] = json!("b");
    let theirs = tenant_fixture(with_default, Value::null(Type::String)).await;

    let results = [
        theirs.refresh(&state).await.1,
        theirs.plan(&config, Some(&state)).await.1,
        theirs.resource().apply(&update, &config).await.report.diagnostics,
        theirs.resource().plan_destroy(&state).await.report.diagnostics,
        theirs.resource().apply(&destroy, &Value::null(Type::Dynamic)).await.report.diagnostics,
    ];
    for diagnostics in results {
        let text = theirs.render_diagnostics(&diagnostics);
        assert!(text.contains("DENOBRIDGE_ACCEPT_SETTINGS=tenant"), "{text}");
    }
    assert_eq!(theirs.take_calls(), Vec::<String>::new());
}

#[needs(deno)]
#[tokio::test]
async fn record_follows_the_setting() {
    let state = create(&tenant_fixture(marked(), Value::string("a")).await).await;

    for tenant in [Value::null(Type::String), Value::unknown(Type::String)] {
        let fixture = tenant_fixture(marked(), tenant).await;
        assert_eq!(refresh_ok(&fixture, &state).await.private, state.private);
    }

    let secret = tenant_fixture(marked(), Value::string("b").with_marks(Marks::SENSITIVE)).await;
    assert!(recorded_names(&refresh_ok(&secret, &state).await).is_empty());

    let unmarked = tenant_fixture(json!({ "type": "string" }), Value::string("b")).await;
    let state = refresh_ok(&unmarked, &state).await;
    assert!(recorded_names(&state).is_empty());

    let marked_again = tenant_fixture(marked(), Value::string("c")).await;
    assert_eq!(recorded_names(&refresh_ok(&marked_again, &state).await), ["tenant"]);
}

#[needs(deno)]
#[tokio::test]
async fn records_nested_settings_without_secrets() {
    let fields = json!({ "orgId": { "type": "string" }, "key": { "type": "string", "x-sensitive": true } });
    let account = json!({ "type": "object", "x-replaces": true, "properties": fields });
    let properties = json!({ "account": account, "hidden": account, "tenant": marked() });

    let account = value(&json!({ "org_id": "a", "key": "k" }));
    let settings = Value::object([
        ("account", account.clone()),
        ("hidden", account.with_marks(Marks::SENSITIVE)),
        ("tenant", Value::string("a").with_marks(Marks::SENSITIVE)),
    ]);

    let state = create(&fixture_with(properties, settings).await).await;
    assert_eq!(recorded_names(&state), ["account.orgId"]);
}

/// Returns a package whose script may only reach the server in the setting `url`, and whose `read` has this result.
async fn server_fixture(setting: Json, url: &str, found: Json) -> PackageFixture {
    server_fixture_born(setting, url, found, "1").await
}

/// `born` is the `x-stable` output of a new object.
async fn server_fixture_born(setting: Json, url: &str, found: Json, born: &str) -> PackageFixture {
    let dir = tempfile::tempdir().unwrap();
    let text = json!({ "type": "string" });
    let outputs = json!({ "born": { "type": "string", "x-stable": true }, "seen": text });
    let props = json!({ "text": text, "zone": { "type": "string", "x-replaces": true } });
    let description =
        json!({ "kind": "resource", "props": { "properties": props }, "state": { "properties": outputs } });

    let requested = [PackageFixture::requested_permissions(&dir), vec!["net={url}".to_owned()]].concat();
    let mut package = PackageFixture::package(&dir, &requested, description);
    package.config = Some(json!({ "properties": { "url": setting } }));

    let fixture =
        PackageFixture::with_package(dir, &package, &json!({ "url": url, "permissions": { "all": true } })).await;
    fixture.set_responses(&json!({
        "create": { "result": { "id": "a", "state": { "born": born, "seen": "1" } } },
        "read": { "result": found },
        "delete": { "result": { "done": true } },
    }));
    fixture
}

#[needs(deno)]
#[tokio::test]
async fn other_server_must_have_the_stored_object() {
    let found = |text: &str, born: &str| json!({ "props": { "text": text }, "state": { "born": born, "seen": "2" } });
    let plain = json!({ "type": "string" });
    let ours = server_fixture(plain.clone(), "http://a", Json::Null).await;
    let state = ours.apply_ok(&json!({ "text": "old", "zone": "a" }), None).await;

    let elsewhere = json!({ "props": { "text": "old", "zone": "b" }, "state": { "born": "1" } });
    let without_output = json!({ "props": { "text": "theirs" }, "state": {} });

    for other in [elsewhere, without_output, found("old", "2"), json!({ "exists": false })] {
        let theirs = server_fixture(plain.clone(), "http://b", other.clone()).await;

        for diagnostics in [theirs.refresh(&state).await.1, theirs.resource().destroy(&state).await.report.diagnostics]
        {
            let text = theirs.render_diagnostics(&diagnostics);
            assert!(text.contains("DENOBRIDGE_ACCEPT_SETTINGS=url"), "{other}: {text}");
        }
        assert!(!theirs.take_calls().iter().any(|call| call.contains("delete")));
    }

    refresh_ok(&server_fixture(plain.clone(), "http://b", found("edited", "1")).await, &state).await;

    let replacing = server_fixture(plain.clone(), "http://b", Json::Null).await;
    replacing.set_responses(&json!({
        "read": { "result": found("edited", "1") },
        "modifyPlan": { "result": { "requiresReplacement": true } },
    }));
    assert!(replacing.render_diagnostics(&replacing.refresh(&state).await.1).contains("DENOBRIDGE_ACCEPT_SETTINGS"));

    // An output that repeats a prop would be equal on another server.
    let named = create(&server_fixture_born(plain.clone(), "http://a", Json::Null, "old-1").await).await;
    let theirs = server_fixture(plain.clone(), "http://b", found("theirs", "old-1")).await;
    assert!(theirs.refresh(&named).await.1.has_errors());
    refresh_ok(&server_fixture(plain.clone(), "http://b", found("old", "old-1")).await, &named).await;

    // After a match, the new value is recorded, so drift is ordinary again.
    let moved = refresh_ok(&server_fixture(plain.clone(), "http://b", found("old", "1")).await, &state).await;
    refresh_ok(&server_fixture(plain, "http://b", found("edited", "2")).await, &moved).await;

    let exempt = json!({ "type": "string", "x-replaces": false });
    refresh_ok(&server_fixture(exempt, "http://b", found("edited", "2")).await, &state).await;
}
