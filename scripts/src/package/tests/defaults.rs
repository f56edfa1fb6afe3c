//! Defaults that a script supplies: default functions and `modifiedProps`.

use denobridge_core::cty::Value;
use denobridge_core::planning::Action;
use serde_json::json;

use super::keywords::{NESTING_CASES, object, resource_fixture};

#[tokio::test]
async fn default_function_runs_once_at_create() {
    let token = json!({ "type": "string", "x-default-function": "token", "x-replaces": true });
    for (nest_schema, nest) in NESTING_CASES {
        let schema = nest_schema(object(json!({ "token": token, "size": { "type": "number" } })));
        let stage = resource_fixture(schema.clone(), json!({})).await;
        let config = |size: i64| json!({ "value": nest(json!({ "size": size })) });
        let sent = |size: i64| json!({ "value": nest(json!({ "size": size, "token": "first" })) });
        // The script fails `evaluate` while it plans, and after the create.
        let plan = stage.plan_ok(&stage.config(&config(1)), None).await;
        stage.set_responses(&json!({ "evaluate": { "result": { "results": ["first"] } } }));
        let state = stage.resource().apply(&plan, &stage.config(&config(1))).await.value.unwrap();
        assert_eq!(stage.last_params("create")["props"], sent(1), "{schema}");

        // The server never returns the token.
        stage.set_remote_object(&config(1), &json!({}));
        let state = stage.refresh_ok(&state).await;
        assert_eq!(stage.planned_action(&config(1), &state).await, Action::NoOp, "{schema}");
        stage.apply_ok(&config(2), Some(&state)).await;
        assert_eq!(stage.last_params("update")["nextProps"], sent(2), "{schema}");
    }
}

#[tokio::test]
async fn modify_plan_fills_defaults() {
    let stage = resource_fixture(json!({ "type": "string", "x-computed": true }), json!({})).await;
    let filled = json!({ "note": "hello", "value": "world" });
    stage.set_responses(&json!({ "modifyPlan": { "result": { "modifiedProps": filled } } }));
    let plan = stage.plan_ok(&stage.config(&json!({})), None).await;
    assert_eq!(plan.after.attribute("value"), Some(&Value::string("world")));
    let state = stage.apply_ok(&json!({}), None).await;
    assert_eq!(stage.last_params("create")["props"], filled);

    let state = stage.refresh_ok(&state).await;
    assert_eq!(state.value.attribute("value"), Some(&Value::string("world")));
    assert_eq!(stage.planned_action(&json!({}), &state).await, Action::NoOp);
    stage.set_remote_object(&json!({ "note": "drifted", "value": "world" }), &json!({}));
    stage.apply_ok(&json!({}), Some(&stage.refresh_ok(&state).await)).await;
    assert_eq!(stage.last_params("update")["nextProps"]["note"], "hello");
}

#[tokio::test]
async fn equal_default_avoids_replacement() {
    let stage = resource_fixture(json!({ "type": "string", "x-replaces": true }), json!({})).await;
    stage.set_responses(&json!({ "modifyPlan": { "result": { "modifiedProps": { "value": "a" } } } }));
    let mut state = stage.apply_ok(&json!({ "value": "a" }), None).await;
    for config in [json!({}), json!({ "value": "a", "note": "1" }), json!({ "note": "2" })] {
        assert_eq!(stage.planned_action(&config, &state).await, Action::Update, "{config}");
        state = stage.apply_ok(&config, Some(&state)).await;
        assert_eq!(stage.last_params("update")["nextProps"]["value"], "a", "{config}");
    }
}
