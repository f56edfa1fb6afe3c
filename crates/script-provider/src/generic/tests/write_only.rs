//! Write-only props: given to the script, kept nowhere, and yet noticed when they change.

use base64::Engine as _;
use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_framework::host::ResourceState;
use denobridge_test_macros::needs;
use serde_json::json;

use super::{ProviderFixture, attribute, value};

fn write_only_config(fixture: &ProviderFixture, text: &str) -> Value {
    fixture.config(&[("props", value(&json!({ "n": 1 }))), ("write_only_props", value(&json!({ "password": text })))])
}

fn version(state: &ResourceState) -> &Value {
    attribute(state, "write_only_props_version")
}

#[needs(deno)]
#[tokio::test]
async fn sent_only_to_create_and_update() {
    let fixture = ProviderFixture::new().await;
    let state = fixture.apply_ok(&write_only_config(&fixture, "canary-one"), None).await;
    assert!(attribute(&state, "write_only_props").is_null());
    let calls = fixture.take_calls();
    assert_eq!(calls.last().unwrap(), r#"create {"props":{"n":1},"writeOnlyProps":{"password":"canary-one"}}"#);
    assert!(!calls[0].contains("canary"), "{}", calls[0]);
    let private = String::from_utf8(state.private.to_vec()).unwrap();
    assert!(!private.contains("canary"));

    assert_eq!(fixture.plan_ok(&write_only_config(&fixture, "canary-one"), Some(&state)).await.action, Action::NoOp);
    let changed = write_only_config(&fixture, "canary-two");
    let plan = fixture.plan_ok(&changed, Some(&state)).await;
    assert_eq!(plan.action, Action::Update);
    assert_eq!(plan.after.attribute("write_only_props_version"), Some(&Value::number(2)));
    fixture.take_calls();
    let state = fixture.apply_ok(&changed, Some(&state)).await;
    assert_eq!(version(&state), &Value::number(2));
    assert!(fixture.take_calls().last().unwrap().contains(r#""nextWriteOnlyProps":{"password":"canary-two"}"#));
    assert_eq!(fixture.plan_ok(&changed, Some(&state)).await.action, Action::NoOp);

    let other_props = fixture.config(&[
        ("props", value(&json!({ "n": 2 }))),
        ("write_only_props", value(&json!({ "password": "canary-two" }))),
    ]);
    let state = fixture.apply_ok(&other_props, Some(&state)).await;
    assert_eq!(version(&state), &Value::number(2), "they are the same");
}

#[needs(deno)]
#[tokio::test]
async fn can_be_added_and_removed() {
    let fixture = ProviderFixture::new().await;
    let without = fixture.config_with_props(&json!({ "n": 1 }));
    let state = fixture.apply_ok(&without, None).await;
    assert_eq!(version(&state), &Value::number(1));
    let state = fixture.apply_ok(&write_only_config(&fixture, "canary"), Some(&state)).await;
    assert_eq!(version(&state), &Value::number(2));
    let state = fixture.apply_ok(&without, Some(&state)).await;
    assert_eq!(version(&state), &Value::number(3));
    assert_eq!(fixture.plan_ok(&without, Some(&state)).await.action, Action::NoOp);
}

#[needs(deno)]
#[tokio::test]
async fn failed_update_keeps_change_pending() {
    let fixture = ProviderFixture::new().await;
    let state = fixture.apply_ok(&write_only_config(&fixture, "canary-one"), None).await;
    fixture.set_responses(&json!({ "update": { "error": { "code": -32000, "message": "locked" } } }));
    let (state, diagnostics) = fixture.apply(&write_only_config(&fixture, "canary-two"), Some(&state)).await;
    assert!(diagnostics.has_errors());
    assert_eq!(
        fixture.plan_ok(&write_only_config(&fixture, "canary-two"), state.as_ref()).await.action,
        Action::Update
    );
}

#[needs(deno)]
#[tokio::test]
async fn reads_go_provider_hash() {
    let fixture = ProviderFixture::new().await;
    let mut state = fixture.apply_ok(&write_only_config(&fixture, "canary-one"), None).await;
    // SHA-256 of {"password":"canary-one"}, as the Go provider stores it.
    let hash = "e7c631e68b3e69adf4651c603845209e488d32b4c6f67c20e307b4dbf01c56b0";
    let stored = base64::engine::general_purpose::STANDARD.encode(format!(r#"{{"hash":"{hash}"}}"#));
    state.private = format!(r#"{{"write_only_props_hash":"{stored}"}}"#).into();
    assert_eq!(fixture.plan_ok(&write_only_config(&fixture, "canary-one"), Some(&state)).await.action, Action::NoOp);
    let state = fixture.apply_ok(&write_only_config(&fixture, "canary-two"), Some(&state)).await;
    assert!(!String::from_utf8(state.private.to_vec()).unwrap().contains("write_only_props_hash"));
}

#[needs(deno)]
#[tokio::test]
async fn unknown_props_make_version_unknown() {
    let fixture = ProviderFixture::new().await;
    let state = fixture.apply_ok(&write_only_config(&fixture, "canary"), None).await;
    let late = Value::object([("password", Value::unknown(Type::String))]);
    let config = fixture.config(&[("props", value(&json!({ "n": 1 }))), ("write_only_props", late)]);
    let plan = fixture.plan_ok(&config, Some(&state)).await;
    assert_eq!(plan.action, Action::Update);
    assert!(!plan.after.attribute("write_only_props_version").unwrap().is_known());
    let step = fixture.resource().apply(&plan, &write_only_config(&fixture, "canary")).await;
    assert!(!step.report.failed(), "{:?}", step.report.diagnostics);
    assert_eq!(version(&step.value.unwrap()), &Value::number(1));
}

fn config_with_detection(fixture: &ProviderFixture, text: &str, detect: Option<bool>) -> Value {
    write_only_config(fixture, text)
        .with_attribute("detect_write_only_changes", detect.map_or(Value::null(Type::Bool), Value::bool))
}

#[needs(deno)]
#[tokio::test]
async fn resource_overrides_provider_change_detection() {
    for (provider, resource, action) in [
        (None, Some(false), Action::NoOp),
        (Some(false), None, Action::NoOp),
        (Some(false), Some(true), Action::Update),
    ] {
        let fixture = ProviderFixture::with_config(&json!({ "detect_write_only_changes": provider })).await;
        let state = fixture.apply_ok(&config_with_detection(&fixture, "one", resource), None).await;
        let changed = config_with_detection(&fixture, "two", resource);
        assert_eq!(fixture.plan_ok(&changed, Some(&state)).await.action, action);
        let unknown = changed.clone().with_attribute("write_only_props", Value::unknown(Type::Dynamic));
        assert_eq!(fixture.plan_ok(&unknown, Some(&state)).await.action, action);

        fixture.apply_ok(&changed.with_attribute("props", value(&json!({ "n": 2 }))), Some(&state)).await;
        assert!(fixture.take_calls().last().unwrap().contains(r#""nextWriteOnlyProps":{"password":"two"}"#));
    }
}

#[needs(deno)]
#[tokio::test]
async fn toggling_change_detection_skips_script() {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({ "modifyPlan": { "result": { "requiresReplacement": true } } }));
    let mut state = fixture.apply_ok(&write_only_config(&fixture, "one"), None).await;
    fixture.take_calls();
    for (text, detect) in [("two", Some(false)), ("one", Some(true)), ("one", None)] {
        state = fixture.apply_ok(&config_with_detection(&fixture, text, detect), Some(&state)).await;
        assert_eq!(fixture.take_methods(), [""; 0]);
    }
}

fn config_with_version(fixture: &ProviderFixture, text: &str, version: Value) -> Value {
    write_only_config(fixture, text).with_attribute("write_only_props_version", version)
}

fn reports_change(fixture: &ProviderFixture) -> bool {
    fixture.take_calls().last().unwrap().contains(r#""writeOnlyChanged":true"#)
}

#[needs(deno)]
#[tokio::test]
async fn configured_version_replaces_detection() {
    let fixture = ProviderFixture::new().await;
    let state = fixture.apply_ok(&config_with_version(&fixture, "one", Value::number(7)), None).await;
    assert_eq!(version(&state), &Value::number(7));

    let new_value = config_with_version(&fixture, "two", Value::number(7));
    assert_eq!(fixture.plan_ok(&new_value, Some(&state)).await.action, Action::NoOp);

    let unknown = config_with_version(&fixture, "one", Value::unknown(Type::Number));
    assert_eq!(fixture.plan_ok(&unknown, Some(&state)).await.action, Action::Update);

    let state = fixture.apply_ok(&config_with_version(&fixture, "one", Value::number(3)), Some(&state)).await;
    assert_eq!(version(&state), &Value::number(3));
    assert!(reports_change(&fixture));

    assert_eq!(fixture.plan_ok(&write_only_config(&fixture, "one"), Some(&state)).await.action, Action::NoOp);
}

#[needs(deno)]
#[tokio::test]
async fn unplanned_change_stays_pending() {
    let fixture = ProviderFixture::new().await;
    let state = fixture.apply_ok(&write_only_config(&fixture, "one"), None).await;
    let edit = |config: Value| config.with_attribute("props", value(&json!({ "n": 2 })));

    let state = fixture.apply_ok(&edit(config_with_detection(&fixture, "two", Some(false))), Some(&state)).await;
    assert!(fixture.take_calls().last().unwrap().contains(r#""writeOnlyChanged":false"#));

    let state = fixture.apply_ok(&edit(write_only_config(&fixture, "two")), Some(&state)).await;
    assert_eq!(version(&state), &Value::number(2));
    assert!(reports_change(&fixture));
}

fn summaries(diagnostics: &denobridge_core::Diagnostics) -> Vec<&str> {
    diagnostics.iter().map(|diagnostic| &*diagnostic.summary).collect()
}

#[needs(deno)]
#[tokio::test]
async fn missing_record_never_replaces() {
    for (missing, warning) in [
        (json!(["update"]), "The write-only values are only recorded"),
        (json!([]), "The update will send the write-only values"),
    ] {
        let fixture = ProviderFixture::new().await;
        fixture.set_responses(&json!({
            "health": { "result": { "ok": true, "missingMethods": missing } },
            "modifyPlan": { "result": { "requiresReplacement": true } },
        }));
        let config = write_only_config(&fixture, "one");
        let mut state = fixture.apply_ok(&fixture.config_with_props(&json!({ "n": 1 })), None).await;

        let (plan, diagnostics) = fixture.plan(&config, Some(&state)).await;
        assert_eq!((plan.unwrap().action, summaries(&diagnostics)), (Action::Replace, vec![]));

        state.value = state.value.with_attribute("write_only_props_version", Value::null(Type::Number));
        let (plan, diagnostics) = fixture.plan(&config, Some(&state)).await;
        assert_eq!((plan.unwrap().action, summaries(&diagnostics)), (Action::Update, vec![warning]));

        let state = fixture.apply_ok(&config, Some(&state)).await;
        assert_eq!(reports_change(&fixture), missing == json!([]));
        assert_eq!(fixture.plan_ok(&config, Some(&state)).await.action, Action::NoOp);

        let (_, diagnostics) = fixture.plan(&fixture.config_with_props(&json!({ "n": 1 })), Some(&state)).await;
        assert_eq!(summaries(&diagnostics), ["Removed write-only values replace the object"]);
    }
}
