//! Defaults that a script supplies: default functions and `modifiedProps`.

use denobridge_core::cty::Value;
use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
use serde_json::json;

use super::keywords::{NESTING_CASES, object, resource_fixture};

#[needs(deno)]
#[tokio::test]
async fn default_function_runs_once_at_create() {
    let token = json!({ "type": "string", "x-default-function": "token", "x-replaces": true });
    for (nest_schema, nest) in NESTING_CASES {
        let schema = nest_schema(object(json!({ "token": token, "size": { "type": "number" } })));
        let fixture = resource_fixture(schema.clone(), json!({})).await;
        let config = |size: i64| json!({ "value": nest(json!({ "size": size })) });
        let sent = |size: i64| json!({ "value": nest(json!({ "size": size, "token": "first" })) });
        // The script fails `evaluate` while it plans, and after the create.
        let plan = fixture.plan_ok(&fixture.config(&config(1)), None).await;
        fixture.set_responses(&json!({ "evaluate": { "result": { "results": ["first"] } } }));
        let state = fixture.resource().apply(&plan, &fixture.config(&config(1))).await.value.unwrap();
        assert_eq!(fixture.last_params("create")["props"], sent(1), "{schema}");

        // The server never returns the token.
        fixture.set_remote_object(&config(1), &json!({}));
        let state = fixture.refresh_ok(&state).await;
        assert_eq!(fixture.planned_action(&config(1), &state).await, Action::NoOp, "{schema}");
        fixture.apply_ok(&config(2), Some(&state)).await;
        assert_eq!(fixture.last_params("update")["nextProps"], sent(2), "{schema}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn modify_plan_fills_defaults() {
    let fixture = resource_fixture(json!({ "type": "string", "x-computed": true }), json!({})).await;
    let filled = json!({ "note": "hello", "value": "world" });
    fixture.set_responses(&json!({ "modifyPlan": { "result": { "modifiedProps": filled } } }));
    let plan = fixture.plan_ok(&fixture.config(&json!({})), None).await;
    assert_eq!(plan.after.attribute("value"), Some(&Value::string("world")));
    let state = fixture.apply_ok(&json!({}), None).await;
    assert_eq!(fixture.last_params("create")["props"], filled);

    let state = fixture.refresh_ok(&state).await;
    assert_eq!(state.value.attribute("value"), Some(&Value::string("world")));
    assert_eq!(fixture.planned_action(&json!({}), &state).await, Action::NoOp);
    fixture.set_remote_object(&json!({ "note": "drifted", "value": "world" }), &json!({}));
    fixture.apply_ok(&json!({}), Some(&fixture.refresh_ok(&state).await)).await;
    assert_eq!(fixture.last_params("update")["nextProps"]["note"], "hello");
}

#[needs(deno)]
#[tokio::test]
async fn equal_default_avoids_replacement() {
    let fixture = resource_fixture(json!({ "type": "string", "x-replaces": true }), json!({})).await;
    fixture.set_responses(&json!({ "modifyPlan": { "result": { "modifiedProps": { "value": "a" } } } }));
    let mut state = fixture.apply_ok(&json!({ "value": "a" }), None).await;
    for config in [json!({}), json!({ "value": "a", "note": "1" }), json!({ "note": "2" })] {
        assert_eq!(fixture.planned_action(&config, &state).await, Action::Update, "{config}");
        state = fixture.apply_ok(&config, Some(&state)).await;
        assert_eq!(fixture.last_params("update")["nextProps"]["value"], "a", "{config}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn fails_when_running_script_has_another_default() {
    for (nest_schema, nest) in NESTING_CASES {
        let schema = |region: &str| {
            let region = json!({ "type": "string", "default": region });
            nest_schema(object(json!({ "region": region, "size": { "type": "number", "default": 1 } })))
        };
        let fixture = resource_fixture(schema("fallback"), json!({})).await;
        let running = object(json!({ "value": schema("from-variable") }));
        fixture.set_responses(&json!({ "schema": { "result": { "kind": "resource", "props": running } } }));

        let (_, diagnostics) = fixture.plan(&fixture.config(&json!({ "value": nest(json!({})) })), None).await;
        let text = fixture.render_diagnostics(&diagnostics);
        assert!(text.starts_with("error at [value") && text.contains("region"), "{running}: {text}");
        assert!(!text.contains("size") && !text.contains("from-variable"), "{text}");

        // The default does not matter once the prop is set.
        let config = fixture.config(&json!({ "value": nest(json!({ "region": "set" })) }));
        let (_, diagnostics) = fixture.plan(&config, None).await;
        assert_eq!(fixture.render_diagnostics(&diagnostics), "");
        assert_eq!(fixture.take_calls().iter().filter(|call| call.starts_with("schema")).count(), 1);
    }
}
