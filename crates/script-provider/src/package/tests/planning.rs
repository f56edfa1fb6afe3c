//! What plans hold.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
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

#[needs(deno)]
#[tokio::test]
async fn apply_must_match_script_plan() {
    let fixture = PackageFixture::new(description()).await;
    let planned = json!({ "result": { "plannedState": { "fullName": "a.example", "size": 4 } } });
    fixture.set_responses(&json!({ "modifyPlan": planned, "create": create_response("a.example") }));
    let config = fixture.config(&json!({ "name": "a" }));
    let plan = fixture.plan_ok(&config, None).await;
    assert_eq!(plan.after.attribute("full_name"), Some(&Value::string("a.example")));
    assert_eq!(plan.after.attribute("size"), Some(&Value::number(4)));
    let step = fixture.resource().apply(&plan, &config).await;
    assert!(!step.report.failed(), "{:#?}", step.report.diagnostics);
    fixture.set_responses(&json!({ "modifyPlan": planned, "create": create_response("b.example") }));
    let (state, diagnostics) = fixture.apply(&config, None).await;
    assert!(fixture.render_diagnostics(&diagnostics).contains("returned a different `fullName`"), "{diagnostics:#?}");
    assert!(state.is_some());
    fixture.set_responses(&json!({ "modifyPlan": { "result": { "plannedState": { "fullName": 5 } } } }));
    let (_, diagnostics) = fixture.plan(&config, None).await;
    assert!(
        fixture.render_diagnostics(&diagnostics).contains("`plannedState.fullName` must be a string, not a number."),
        "{diagnostics:#?}"
    );
}

#[needs(deno)]
#[tokio::test]
async fn script_can_request_replacement_or_no_op() {
    let fixture = PackageFixture::new(description()).await;
    // A script that has no `modifyPlan` is not asked again.
    fixture.set_responses(&json!({ "create": create_response("a"), "modifyPlan": { "result": {} } }));
    let state = fixture.apply_ok(&json!({ "name": "a" }), None).await;
    let changed = fixture.config(&json!({ "name": "b" }));
    fixture.set_responses(&json!({ "modifyPlan": { "result": { "requiresReplacement": true } } }));
    let plan = fixture.plan_ok(&changed, Some(&state)).await;
    assert_eq!(plan.action, Action::Replace);
    let replaces: Vec<String> = plan.requires_replace.iter().map(ToString::to_string).collect();
    assert_eq!(replaces, ["name"]);
    fixture.set_responses(&json!({ "modifyPlan": { "result": { "modifiedProps": { "name": "a" } } } }));
    assert_eq!(fixture.plan_ok(&changed, Some(&state)).await.action, Action::NoOp);
    fixture.set_responses(&json!({ "modifyPlan": { "result": {} } }));
    let plan = fixture.plan_ok(&changed, Some(&state)).await;
    assert_eq!(plan.action, Action::Update);
    assert!(!plan.after.attribute("full_name").unwrap().is_known());
    assert_eq!(plan.after.attribute("id"), Some(&Value::string("x")));
}

#[needs(deno)]
#[tokio::test]
async fn element_field_can_force_replacement() {
    let fixture = PackageFixture::new(description()).await;
    fixture.set_responses(&json!({ "create": create_response("a") }));
    let disks = |kind: &str, size: i64| json!({ "name": "a", "disks": [{ "disk_type": kind, "gigabytes": size }] });
    let state = fixture.apply_ok(&disks("ssd", 1), None).await;
    assert_eq!(fixture.plan_ok(&fixture.config(&disks("ssd", 2)), Some(&state)).await.action, Action::Update);
    assert_eq!(fixture.plan_ok(&fixture.config(&disks("hdd", 1)), Some(&state)).await.action, Action::Replace);
}

#[needs(deno)]
#[tokio::test]
async fn unknown_values_are_validated_at_apply() {
    let fixture = PackageFixture::new(description()).await;
    let config = fixture.config(&json!({ "name": "a" })).with_attribute("size", Value::unknown(Type::Number));
    let plan = fixture.plan_ok(&config, None).await;
    let last_call = fixture.take_calls().pop().unwrap();
    assert!(last_call.contains(r#""unknownPaths":[["nextProps","size"]]"#), "{last_call}");
    let known = fixture.config(&json!({ "name": "a", "size": 0 }));
    let diagnostics = fixture.resource().apply(&plan, &known).await.report.diagnostics;
    assert!(fixture.render_diagnostics(&diagnostics).contains("`size` must be at least 1."), "{diagnostics:#?}");
    assert!(!fixture.take_calls().iter().any(|call| call.starts_with("create")), "nothing was made");
}

#[needs(deno)]
#[tokio::test]
async fn maps_script_diagnostics_to_attributes() {
    let fixture = PackageFixture::new(description()).await;
    let diagnostics_at = |path: Json| json!([{ "severity": "error", "summary": "s", "detail": "d", "propPath": path }]);
    let cases = [
        (json!(["nextProps", "disks", 0, "diskType"]), "disks[0]"),
        (json!(["nextProps", "name"]), "name"),
        (json!(["disks"]), "disks"),
        (json!(["nothing"]), ""),
    ];
    for (path, expected) in cases {
        fixture.set_responses(&json!({ "modifyPlan": { "result": { "diagnostics": diagnostics_at(path.clone()) } } }));
        let config = fixture.config(&json!({ "name": "a", "disks": [{ "disk_type": "ssd" }] }));
        let (_, diagnostics) = fixture.plan(&config, None).await;
        let found = diagnostics.iter().next().unwrap();
        assert_eq!(found.attribute.to_string(), expected, "{path}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn configuring_computed_value_is_no_op() {
    let fixture = PackageFixture::new(description()).await;
    fixture.set_responses(&json!({ "create": create_response("a") }));
    let state = fixture.apply_ok(&json!({ "name": "a" }), None).await;
    assert_eq!(state_json(&state)["size"], json!(4));
    let plan = |size: i64| fixture.config(&json!({ "name": "a", "size": size }));
    assert_eq!(fixture.plan_ok(&plan(4), Some(&state)).await.action, Action::NoOp);
    assert_eq!(fixture.plan_ok(&plan(5), Some(&state)).await.action, Action::Update);
    assert_eq!(fixture.plan_ok(&fixture.config(&json!({ "name": "a" })), Some(&state)).await.action, Action::NoOp);
}

#[needs(deno)]
#[tokio::test]
async fn create_only_prop_explains_replacement() {
    let fields = json!({ "name": { "type": "string", "x-create-only": true }, "note": { "type": "string" } });
    let fixture = PackageFixture::new(json!({ "kind": "resource", "props": { "properties": fields } })).await;

    let read = json!({ "result": { "props": { "name": "a", "note": "old" } } });
    fixture.set_responses(&json!({ "read": read, "modifyPlan": { "result": { "requiresReplacement": true } } }));
    let state = fixture.refresh_ok(&fixture.resource().import("x").await.value.unwrap()).await;

    for (name, expected) in [("b", "name"), ("a", "note")] {
        let config = fixture.config(&json!({ "name": name, "note": "new" }));
        let plan = fixture.plan_ok(&config, Some(&state)).await;

        let names: Vec<_> = plan.requires_replace.iter().filter_map(|path| path.first_attribute()).collect();
        assert_eq!(names, [expected]);
    }
}

#[needs(deno)]
#[tokio::test]
async fn passes_origin_to_every_script() {
    for needs_origin in [true, false] {
        let facts = json!({ "needsOrigin": needs_origin });
        let props = json!({ "properties": { "name": { "type": "string" } }, "x-component": facts });
        let fixture = PackageFixture::new(json!({ "kind": "resource", "props": props })).await;

        let written = json!({ "result": { "id": "x" } });
        let read = json!({ "result": { "props": { "name": "a" } } });
        let planned = json!({ "result": { "noChanges": true } });
        fixture.set_responses(&json!({ "create": written, "update": written, "read": read, "modifyPlan": planned }));

        let config = fixture.config(&json!({ "name": "a" }));
        let created = fixture.resource().apply(&fixture.plan_ok(&config, None).await, &config).await.value;
        let imported = fixture.resource().import("x").await.value;

        for (state, origin) in [(created, r#""origin":"create""#), (imported, r#""origin":"import""#)] {
            let state = fixture.refresh_ok(&state.unwrap()).await;
            fixture.take_calls();

            let config = fixture.config(&json!({ "name": "b" }));
            let plan = fixture.plan_ok(&config, Some(&state)).await;
            assert!(!fixture.resource().apply(&plan, &config).await.report.failed());

            let calls = fixture.take_calls();
            for method in ["modifyPlan", "update"] {
                let call = calls.iter().find(|call| call.starts_with(method)).unwrap();
                assert!(call.contains(origin), "{call}");
            }
        }
    }
}
