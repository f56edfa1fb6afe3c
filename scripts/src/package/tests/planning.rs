//! What plans hold.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use serde_json::{Value as Json, json};

use super::{PackageFixture, state_json};

fn description() -> Json {
    json!({
        "kind": "resource",
        "props": {
            "properties": {
                "name": { "type": "string" },
                "size": { "type": "integer", "minimum": 1 },
                "disks": { "type": "array", "items": { "type": "object", "properties": { "diskType": { "type": "string", "x-replaces": true }, "gigabytes": { "type": "integer" } } } },
            },
            "required": ["name"],
        },
        "state": { "properties": { "fullName": { "type": "string" }, "size": { "type": "integer" } }, "required": ["fullName"] },
    })
}

fn create_response(name: &str) -> Json {
    json!({ "result": { "id": "x", "state": { "fullName": name, "size": 4 } } })
}

#[tokio::test]
async fn apply_must_match_script_plan() {
    let stage = PackageFixture::new(description()).await;
    let planned = json!({ "result": { "plannedState": { "fullName": "a.example", "size": 4 } } });
    stage.set_responses(&json!({ "modifyPlan": planned, "create": create_response("a.example") }));
    let config = stage.config(&json!({ "name": "a" }));
    let plan = stage.plan_ok(&config, None).await;
    assert_eq!(plan.after.attribute("full_name"), Some(&Value::string("a.example")));
    assert_eq!(plan.after.attribute("size"), Some(&Value::number(4)));
    let step = stage.resource().apply(&plan, &config).await;
    assert!(!step.report.failed(), "{:#?}", step.report.diagnostics);
    stage.set_responses(&json!({ "modifyPlan": planned, "create": create_response("b.example") }));
    let (state, diagnostics) = stage.apply(&config, None).await;
    assert!(stage.render_diagnostics(&diagnostics).contains("returned a different `fullName`"), "{diagnostics:#?}");
    assert!(state.is_some());
    stage.set_responses(&json!({ "modifyPlan": { "result": { "plannedState": { "fullName": 5 } } } }));
    let (_, diagnostics) = stage.plan(&config, None).await;
    assert!(
        stage.render_diagnostics(&diagnostics).contains("`plannedState.fullName` must be a string, not a number."),
        "{diagnostics:#?}"
    );
}

#[tokio::test]
async fn script_can_request_replacement_or_no_op() {
    let stage = PackageFixture::new(description()).await;
    // A script that has no `modifyPlan` is not asked again.
    stage.set_responses(&json!({ "create": create_response("a"), "modifyPlan": { "result": {} } }));
    let state = stage.apply_ok(&json!({ "name": "a" }), None).await;
    let changed = stage.config(&json!({ "name": "b" }));
    stage.set_responses(&json!({ "modifyPlan": { "result": { "requiresReplacement": true } } }));
    let plan = stage.plan_ok(&changed, Some(&state)).await;
    assert_eq!(plan.action, Action::Replace);
    let replaces: Vec<String> = plan.requires_replace.iter().map(ToString::to_string).collect();
    assert_eq!(replaces, ["name"]);
    stage.set_responses(&json!({ "modifyPlan": { "result": { "modifiedProps": { "name": "a" } } } }));
    assert_eq!(stage.plan_ok(&changed, Some(&state)).await.action, Action::NoOp);
    stage.set_responses(&json!({ "modifyPlan": { "result": {} } }));
    let plan = stage.plan_ok(&changed, Some(&state)).await;
    assert_eq!(plan.action, Action::Update);
    assert!(!plan.after.attribute("full_name").unwrap().is_known());
    assert_eq!(plan.after.attribute("id"), Some(&Value::string("x")));
}

#[tokio::test]
async fn element_field_can_force_replacement() {
    let stage = PackageFixture::new(description()).await;
    stage.set_responses(&json!({ "create": create_response("a") }));
    let disks = |kind: &str, size: i64| json!({ "name": "a", "disks": [{ "disk_type": kind, "gigabytes": size }] });
    let state = stage.apply_ok(&disks("ssd", 1), None).await;
    assert_eq!(stage.plan_ok(&stage.config(&disks("ssd", 2)), Some(&state)).await.action, Action::Update);
    assert_eq!(stage.plan_ok(&stage.config(&disks("hdd", 1)), Some(&state)).await.action, Action::Replace);
}

#[tokio::test]
async fn unknown_values_are_validated_at_apply() {
    let stage = PackageFixture::new(description()).await;
    let config = stage.config(&json!({ "name": "a" })).with_attribute("size", Value::unknown(Type::Number));
    let plan = stage.plan_ok(&config, None).await;
    let requested = stage.take_calls().pop().unwrap();
    assert!(requested.contains(r#""unknownPaths":[["nextProps","size"]]"#), "{requested}");
    let known = stage.config(&json!({ "name": "a", "size": 0 }));
    let diagnostics = stage.resource().apply(&plan, &known).await.report.diagnostics;
    assert!(stage.render_diagnostics(&diagnostics).contains("`size` must be at least 1."), "{diagnostics:#?}");
    assert!(!stage.take_calls().iter().any(|call| call.starts_with("create")), "nothing was made");
}

#[tokio::test]
async fn maps_script_diagnostics_to_attributes() {
    let stage = PackageFixture::new(description()).await;
    let reported = |path: Json| json!([{ "severity": "error", "summary": "s", "detail": "d", "propPath": path }]);
    let cases = [
        (json!(["nextProps", "disks", 0, "diskType"]), "disks[0]"),
        (json!(["nextProps", "name"]), "name"),
        (json!(["disks"]), "disks"),
        (json!(["nothing"]), ""),
    ];
    for (path, expected) in cases {
        stage.set_responses(&json!({ "modifyPlan": { "result": { "diagnostics": reported(path.clone()) } } }));
        let config = stage.config(&json!({ "name": "a", "disks": [{ "disk_type": "ssd" }] }));
        let (_, diagnostics) = stage.plan(&config, None).await;
        let found = diagnostics.iter().next().unwrap();
        assert_eq!(found.attribute.to_string(), expected, "{path}");
    }
}

#[tokio::test]
async fn configuring_computed_value_is_no_op() {
    let stage = PackageFixture::new(description()).await;
    stage.set_responses(&json!({ "create": create_response("a") }));
    let state = stage.apply_ok(&json!({ "name": "a" }), None).await;
    assert_eq!(state_json(&state)["size"], json!(4));
    let plan = |size: i64| stage.config(&json!({ "name": "a", "size": size }));
    assert_eq!(stage.plan_ok(&plan(4), Some(&state)).await.action, Action::NoOp);
    assert_eq!(stage.plan_ok(&plan(5), Some(&state)).await.action, Action::Update);
    assert_eq!(stage.plan_ok(&stage.config(&json!({ "name": "a" })), Some(&state)).await.action, Action::NoOp);
}
