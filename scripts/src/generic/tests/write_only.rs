//! Write-only props: given to the script, kept nowhere, and yet noticed when they change.

use base64::Engine as _;
use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_framework::host::ResourceState;
use serde_json::json;

use super::{ProviderFixture, attribute, value};

fn write_only_config(stage: &ProviderFixture, text: &str) -> Value {
    stage.config(&[("props", value(&json!({ "n": 1 }))), ("write_only_props", value(&json!({ "password": text })))])
}

fn version(state: &ResourceState) -> &Value {
    attribute(state, "write_only_props_version")
}

#[tokio::test]
async fn sent_only_to_create_and_update() {
    let stage = ProviderFixture::new().await;
    let state = stage.apply_ok(&write_only_config(&stage, "canary-one"), None).await;
    assert!(attribute(&state, "write_only_props").is_null());
    let calls = stage.take_calls();
    assert_eq!(calls.last().unwrap(), r#"create {"props":{"n":1},"writeOnlyProps":{"password":"canary-one"}}"#);
    assert!(!calls[0].contains("canary"), "{}", calls[0]);
    let private = String::from_utf8(state.private.to_vec()).unwrap();
    assert!(!private.contains("canary"));

    assert_eq!(stage.plan_ok(&write_only_config(&stage, "canary-one"), Some(&state)).await.action, Action::NoOp);
    let changed = write_only_config(&stage, "canary-two");
    let plan = stage.plan_ok(&changed, Some(&state)).await;
    assert_eq!(plan.action, Action::Update);
    assert_eq!(plan.after.attribute("write_only_props_version"), Some(&Value::number(2)));
    stage.take_calls();
    let state = stage.apply_ok(&changed, Some(&state)).await;
    assert_eq!(version(&state), &Value::number(2));
    assert!(stage.take_calls().last().unwrap().contains(r#""nextWriteOnlyProps":{"password":"canary-two"}"#));
    assert_eq!(stage.plan_ok(&changed, Some(&state)).await.action, Action::NoOp);

    let other_props = stage.config(&[
        ("props", value(&json!({ "n": 2 }))),
        ("write_only_props", value(&json!({ "password": "canary-two" }))),
    ]);
    let state = stage.apply_ok(&other_props, Some(&state)).await;
    assert_eq!(version(&state), &Value::number(2), "they are the same");
}

#[tokio::test]
async fn can_be_added_and_removed() {
    let stage = ProviderFixture::new().await;
    let without = stage.config_with_props(&json!({ "n": 1 }));
    let state = stage.apply_ok(&without, None).await;
    assert_eq!(version(&state), &Value::number(1));
    let state = stage.apply_ok(&write_only_config(&stage, "canary"), Some(&state)).await;
    assert_eq!(version(&state), &Value::number(2));
    let state = stage.apply_ok(&without, Some(&state)).await;
    assert_eq!(version(&state), &Value::number(3));
    assert_eq!(stage.plan_ok(&without, Some(&state)).await.action, Action::NoOp);
}

#[tokio::test]
async fn failed_update_keeps_change_pending() {
    let stage = ProviderFixture::new().await;
    let state = stage.apply_ok(&write_only_config(&stage, "canary-one"), None).await;
    stage.set_responses(&json!({ "update": { "error": { "code": -32000, "message": "locked" } } }));
    let (state, diagnostics) = stage.apply(&write_only_config(&stage, "canary-two"), Some(&state)).await;
    assert!(diagnostics.has_errors());
    assert_eq!(stage.plan_ok(&write_only_config(&stage, "canary-two"), state.as_ref()).await.action, Action::Update);
}

#[tokio::test]
async fn reads_go_provider_hash() {
    let stage = ProviderFixture::new().await;
    let mut state = stage.apply_ok(&write_only_config(&stage, "canary-one"), None).await;
    // SHA-256 of {"password":"canary-one"}, as the Go provider stores it.
    let hash = "e7c631e68b3e69adf4651c603845209e488d32b4c6f67c20e307b4dbf01c56b0";
    let stored = base64::engine::general_purpose::STANDARD.encode(format!(r#"{{"hash":"{hash}"}}"#));
    state.private = format!(r#"{{"write_only_props_hash":"{stored}"}}"#).into();
    assert_eq!(stage.plan_ok(&write_only_config(&stage, "canary-one"), Some(&state)).await.action, Action::NoOp);
    let state = stage.apply_ok(&write_only_config(&stage, "canary-two"), Some(&state)).await;
    assert!(!String::from_utf8(state.private.to_vec()).unwrap().contains("write_only_props_hash"));
}

#[tokio::test]
async fn unknown_props_make_version_unknown() {
    let stage = ProviderFixture::new().await;
    let state = stage.apply_ok(&write_only_config(&stage, "canary"), None).await;
    let late = Value::object([("password", Value::unknown(Type::String))]);
    let config = stage.config(&[("props", value(&json!({ "n": 1 }))), ("write_only_props", late)]);
    let plan = stage.plan_ok(&config, Some(&state)).await;
    assert_eq!(plan.action, Action::Update);
    assert!(!plan.after.attribute("write_only_props_version").unwrap().is_known());
    let step = stage.resource().apply(&plan, &write_only_config(&stage, "canary")).await;
    assert!(!step.report.failed(), "{:?}", step.report.diagnostics);
    assert_eq!(version(&step.value.unwrap()), &Value::number(1));
}

fn config_with_detection(stage: &ProviderFixture, text: &str, detect: Option<bool>) -> Value {
    write_only_config(stage, text)
        .with_attribute("detect_write_only_changes", detect.map_or(Value::null(Type::Bool), Value::bool))
}

#[tokio::test]
async fn resource_overrides_provider_change_detection() {
    for (provider, resource, action) in [
        (None, Some(false), Action::NoOp),
        (Some(false), None, Action::NoOp),
        (Some(false), Some(true), Action::Update),
    ] {
        let stage = ProviderFixture::with_config(&json!({ "detect_write_only_changes": provider })).await;
        let state = stage.apply_ok(&config_with_detection(&stage, "one", resource), None).await;
        let changed = config_with_detection(&stage, "two", resource);
        assert_eq!(stage.plan_ok(&changed, Some(&state)).await.action, action);
        let unknown = changed.clone().with_attribute("write_only_props", Value::unknown(Type::Dynamic));
        assert_eq!(stage.plan_ok(&unknown, Some(&state)).await.action, action);

        stage.apply_ok(&changed.with_attribute("props", value(&json!({ "n": 2 }))), Some(&state)).await;
        assert!(stage.take_calls().last().unwrap().contains(r#""nextWriteOnlyProps":{"password":"two"}"#));
    }
}

#[tokio::test]
async fn toggling_change_detection_skips_script() {
    let stage = ProviderFixture::new().await;
    stage.set_responses(&json!({ "modifyPlan": { "result": { "requiresReplacement": true } } }));
    let mut state = stage.apply_ok(&write_only_config(&stage, "one"), None).await;
    stage.take_calls();
    for (text, detect) in [("two", Some(false)), ("one", Some(true)), ("one", None)] {
        state = stage.apply_ok(&config_with_detection(&stage, text, detect), Some(&state)).await;
        assert_eq!(stage.take_methods(), [""; 0]);
    }
}
