//! Resources that omit `read`, `update` or `delete`, or that set `alwaysPlan`.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{PackageFixture, state_json, value};

fn description(facts: &Json) -> Json {
    json!({
        "kind": "resource",
        "props": { "properties": { "name": { "type": "string" } }, "required": ["name"], "x-component": facts },
        "writeOnlyProps": { "properties": { "password": { "type": "string" } } },
        "state": { "properties": { "made": { "type": "boolean" } } },
    })
}

fn only_create() -> Json {
    description(&json!({ "missingMethods": ["read", "update", "delete"] }))
}

fn methods(fixture: &PackageFixture) -> Vec<String> {
    let names = fixture.take_calls().into_iter().map(|call| call.split(' ').next().unwrap().to_owned());
    names.filter(|name| name != "modifyPlan").collect()
}

#[needs(deno)]
#[tokio::test]
async fn only_create_is_called() {
    let fixture = PackageFixture::new(only_create()).await;
    let created = fixture.apply_ok(&json!({ "name": "a" }), None).await;

    let (refreshed, diagnostics) = fixture.refresh(&created).await;
    assert!(diagnostics.is_empty(), "{diagnostics:#?}");
    assert_eq!(state_json(&refreshed.unwrap()), state_json(&created));

    let destroyed = fixture.resource().destroy(&created).await;
    assert!(!destroyed.report.failed() && destroyed.value.is_none());

    let import = fixture.resource().import("a").await;
    assert!(fixture.render_diagnostics(&import.report.diagnostics).contains("has no \"read\" method"));
    assert_eq!(methods(&fixture), ["create"]);
}

#[needs(deno)]
#[tokio::test]
async fn edited_props_replace_without_update() {
    let fixture = PackageFixture::new(only_create()).await;
    let created = fixture.apply_ok(&json!({ "name": "a", "password": "first" }), None).await;

    for (config, action) in [
        (json!({ "name": "a", "password": "first" }), Action::NoOp),
        (json!({ "name": "b", "password": "first" }), Action::Replace),
        (json!({ "name": "a", "password": "second" }), Action::Replace),
    ] {
        assert_eq!(fixture.plan_ok(&fixture.config(&config), Some(&created)).await.action, action, "{config}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn new_default_only_changes_the_state() {
    let old = PackageFixture::new(only_create()).await;
    let mut created = old.apply_ok(&json!({ "name": "a" }), None).await;

    let mut edited = only_create();
    edited["props"]["properties"]["retries"] = json!({ "type": "number", "default": 3 });
    let fixture = PackageFixture::new(edited).await;
    created.value = created.value.with_attribute("retries", Value::null(Type::Number));

    let updated = fixture.apply_ok(&json!({ "name": "a" }), Some(&created)).await;
    assert_eq!(state_json(&updated)["retries"], 3);
    assert_eq!(state_json(&updated)["made"], true);
    assert_eq!(methods(&fixture), ["schema"]);
}

#[needs(deno)]
#[tokio::test]
async fn new_prop_replaces_without_update() {
    let old = PackageFixture::new(only_create()).await;
    let mut created = old.apply_ok(&json!({ "name": "a" }), None).await;
    created.value = created.value.with_attribute("hash", Value::null(Type::String));

    for (schema, required) in [
        (json!({ "type": "string" }), json!(["name"])),
        (json!({ "type": "string" }), json!(["name", "hash"])),
        (json!({ "type": "string", "x-unreadable": true }), json!(["name"])),
    ] {
        let mut edited = only_create();
        edited["props"]["properties"]["hash"] = schema;
        edited["props"]["required"] = required;
        let fixture = PackageFixture::new(edited.clone()).await;

        let config = fixture.config(&json!({ "name": "a", "hash": "new" }));
        assert_eq!(fixture.plan_ok(&config, Some(&created)).await.action, Action::Replace, "{edited}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn always_plan_follows_each_response() {
    let fixture = PackageFixture::new(description(&json!({ "alwaysPlan": true }))).await;
    let config = json!({ "name": "a" });
    fixture.set_responses(&json!({ "modifyPlan": { "result": {} } }));
    let created = fixture.apply_ok(&config, None).await;

    for (result, action) in [
        (json!({ "plannedState": { "made": true } }), Action::NoOp),
        (json!({ "plannedState": { "made": false } }), Action::Update),
        (json!({ "requiresUpdate": true, "plannedState": { "made": true } }), Action::Update),
        (json!({ "requiresReplacement": true }), Action::Replace),
        (json!({ "noChanges": true }), Action::NoOp),
    ] {
        fixture.set_responses(&json!({ "modifyPlan": { "result": result } }));
        assert_eq!(fixture.plan_ok(&fixture.config(&config), Some(&created)).await.action, action, "{result}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn requested_update_needs_no_outputs() {
    let mut description = description(&json!({ "alwaysPlan": true }));
    description["state"] = Json::Null;
    let fixture = PackageFixture::new(description).await;
    fixture.set_responses(&json!({
        "modifyPlan": { "result": { "requiresUpdate": true } },
        "create": { "result": { "id": "x" } },
        "update": { "result": {} },
    }));

    let created = fixture.apply_ok(&json!({ "name": "a" }), None).await;
    let updated = fixture.apply_ok(&json!({ "name": "a" }), Some(&created)).await;

    assert_eq!(methods(&fixture), ["create", "update"]);
    assert_eq!(state_json(&updated)["id"], "x");
}

#[needs(deno)]
#[tokio::test]
async fn always_plan_replaces_without_update() {
    let fixture = PackageFixture::new(description(&json!({ "alwaysPlan": true, "missingMethods": ["update"] }))).await;
    fixture.set_responses(&json!({ "modifyPlan": { "result": {} } }));
    let created = fixture.apply_ok(&json!({ "name": "a" }), None).await;

    fixture.set_responses(&json!({ "modifyPlan": { "result": { "plannedState": { "made": false } } } }));
    let plan = fixture.plan_ok(&fixture.config(&json!({ "name": "a" })), Some(&created)).await;
    assert_eq!(plan.action, Action::Replace);
}

#[needs(deno)]
#[tokio::test]
async fn failed_check_fails_the_plan() {
    let fixture = PackageFixture::new(description(&json!({ "alwaysPlan": true }))).await;
    fixture.set_responses(&json!({ "modifyPlan": { "result": {} } }));
    let created = fixture.apply_ok(&json!({ "name": "a" }), None).await;
    fixture.set_responses(&json!({ "modifyPlan": { "error": { "code": -32603, "message": "no such folder" } } }));

    let (_, diagnostics) = fixture.plan(&fixture.config(&json!({ "name": "a" })), Some(&created)).await;
    let text = fixture.render_diagnostics(&diagnostics);
    assert!(text.starts_with("error") && text.contains("no such folder") && text.contains("-refresh=false"), "{text}");

    let (_, diagnostics) = fixture.plan(&fixture.config(&json!({ "name": "b" })), Some(&created)).await;
    assert!(diagnostics.has_errors());
}

#[needs(deno)]
#[tokio::test]
async fn skipped_check_warns() {
    let unknown = Value::object([("allow", Value::unknown(Type::list(Type::String)))]);
    let settings = value(&json!({})).with_attribute("permissions", unknown);

    for always_plan in [false, true] {
        let fixture = PackageFixture::new(description(&json!({ "alwaysPlan": always_plan }))).await;
        let created = fixture.apply_ok(&json!({ "name": "a" }), None).await;
        assert!(!fixture.host.configure(&settings).await.report.failed());
        fixture.take_calls();

        let (plan, diagnostics) = fixture.plan(&fixture.config(&json!({ "name": "a" })), Some(&created)).await;
        assert_eq!(plan.unwrap().action, Action::NoOp);
        assert!(fixture.take_calls().is_empty());

        let text = fixture.render_diagnostics(&diagnostics);
        assert_eq!(text.starts_with("warning at []: Check for outside changes skipped"), always_plan, "{text}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn unchanged_resource_skips_modify_plan_by_default() {
    let fixture = PackageFixture::new(description(&json!({}))).await;
    fixture.set_responses(&json!({ "modifyPlan": { "result": { "requiresReplacement": true } } }));
    let created = fixture.apply_ok(&json!({ "name": "a" }), None).await;
    fixture.take_calls();

    let plan = fixture.plan_ok(&fixture.config(&json!({ "name": "a" })), Some(&created)).await;
    assert_eq!(plan.action, Action::NoOp);
    assert!(fixture.take_calls().is_empty());
}

#[needs(deno)]
#[tokio::test]
async fn destroy_calls_modify_plan_unless_declined() {
    for (facts, expected) in [(json!({}), 1), (json!({ "plansDeletes": false }), 0)] {
        let fixture = PackageFixture::new(description(&facts)).await;
        fixture.set_responses(&json!({ "modifyPlan": { "result": {} } }));
        let created = fixture.apply_ok(&json!({ "name": "a" }), None).await;
        fixture.take_calls();

        assert!(!fixture.resource().destroy(&created).await.report.failed());

        let plans = fixture.take_calls().into_iter().filter(|call| call.starts_with("modifyPlan"));
        assert_eq!(plans.count(), expected, "{facts}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn missing_write_only_record_is_stored() {
    let fixture = PackageFixture::new(only_create()).await;
    let mut state = fixture.apply_ok(&json!({ "name": "a" }), None).await;
    state.value = state.value.with_attribute("write_only_props_version", Value::null(Type::Number));

    let first = json!({ "name": "a", "password": "first" });
    let (plan, diagnostics) = fixture.plan(&fixture.config(&first), Some(&state)).await;
    assert_eq!(plan.unwrap().action, Action::Update);
    assert!(fixture.render_diagnostics(&diagnostics).contains("only recorded"));

    let recorded = fixture.apply_ok(&first, Some(&state)).await;
    assert_eq!(state_json(&recorded)["made"], state_json(&state)["made"]);
    assert_eq!(fixture.plan_ok(&fixture.config(&first), Some(&recorded)).await.action, Action::NoOp);
    assert_eq!(methods(&fixture), ["create"]);

    let (plan, diagnostics) = fixture.plan(&fixture.config(&json!({ "name": "a" })), Some(&recorded)).await;
    assert_eq!(plan.unwrap().action, Action::Replace);
    assert!(fixture.render_diagnostics(&diagnostics).contains("write_only_props_version"));
}
