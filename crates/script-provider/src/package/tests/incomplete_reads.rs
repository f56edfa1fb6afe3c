//! APIs that omit values, show objects late or identify list elements.

use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
use serde_json::json;

use super::keywords::{NESTING_CASES, object, resource_fixture};
use super::{PackageFixture, state_json};

#[needs(deno)]
#[tokio::test]
async fn preserves_nested_unreadable_props() {
    let secret = json!({ "type": "string", "default": "none", "x-unreadable": true, "x-replaces": true });
    for (nest_schema, nest) in NESTING_CASES {
        let schema = nest_schema(object(json!({ "secret": secret, "size": { "type": "number" } })));
        let fixture = resource_fixture(schema.clone(), json!({})).await;
        let props = |value| json!({ "value": nest(value) });
        let config = props(json!({ "size": 1, "secret": "s" }));
        fixture.set_remote_object(&props(json!({ "size": 1, "secret": "***" })), &json!({}));
        let state = fixture.refresh_ok(&fixture.apply_ok(&config, None).await).await;
        assert_eq!(fixture.planned_action(&config, &state).await, Action::NoOp, "{schema}");
        assert_eq!(
            fixture.planned_action(&props(json!({ "size": 1, "secret": "t" })), &state).await,
            Action::Replace,
            "{schema}"
        );
        let imported = fixture.resource().import("x").await.value.unwrap();
        assert_eq!(fixture.planned_action(&config, &imported).await, Action::Update, "{schema}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn required_unreadable_output_causes_no_warning() {
    let mut state = object(json!({ "token": { "type": "string", "x-unreadable": true } }));
    state["required"] = json!(["token"]);
    let props = object(json!({ "keep": { "type": "boolean", "default": true, "x-unreadable": true } }));
    let fixture = PackageFixture::new(json!({ "kind": "resource", "props": props, "sensitiveState": state })).await;
    let (created, omitted) = (json!({ "id": "x", "sensitiveState": { "token": "t" } }), json!({ "props": {} }));
    fixture.set_responses(
        &json!({ "create": { "result": created }, "read": { "result": omitted }, "update": { "result": {} } }),
    );
    let (state, diagnostics) = fixture.refresh(&fixture.apply_ok(&json!({}), None).await).await;
    assert_eq!(fixture.render_diagnostics(&diagnostics), "");
    let (state, diagnostics) = fixture.apply(&fixture.config(&json!({ "keep": false })), state.as_ref()).await;
    assert_eq!(
        (fixture.render_diagnostics(&diagnostics), &state_json(&state.unwrap())["token"]),
        (String::new(), &json!("t"))
    );

    let imported = fixture.resource().import("x").await.value.unwrap();
    assert!(!fixture.resource().destroy(&imported).await.report.failed());
    assert_eq!(fixture.last_params("delete")["props"], json!({ "keep": true }));
}

#[needs(deno)]
#[tokio::test]
async fn warns_on_reset_to_default() {
    let fixture = resource_fixture(json!({ "type": "boolean", "default": false }), json!({})).await;
    let (state, diagnostics) = fixture.refresh(&fixture.apply_ok(&json!({ "value": true }), None).await).await;
    assert!(fixture.render_diagnostics(&diagnostics).contains("did not return `value`"), "{diagnostics:#?}");
    assert!(fixture.refresh(&state.unwrap()).await.1.is_empty());
}

#[needs(deno)]
#[tokio::test]
async fn read_after_create_retries_then_warns() {
    let (missing, found) =
        (json!({ "result": { "exists": false } }), json!({ "result": { "props": { "value": "a" } } }));
    for (read, expected) in [(json!([missing, missing, found]), Some("a")), (missing, None)] {
        let fixture = resource_fixture(json!({ "type": "string", "x-computed": true }), json!({})).await;
        fixture.set_responses(&json!({ "create": { "result": { "id": "x" } }, "read": read }));
        let (state, diagnostics) = fixture.apply(&fixture.config(&json!({})), None).await;
        assert_eq!(state_json(&state.unwrap())["value"].as_str(), expected);
        assert_eq!(fixture.render_diagnostics(&diagnostics).contains("`value` is stored as null"), expected.is_none());
    }
}

#[needs(deno)]
#[tokio::test]
async fn replaced_element_drops_computed_values() {
    for key in ["name", "host"] {
        let fields = json!({ key: { "type": "string" }, "port": { "type": "number" }, "uid": { "type": "string", "x-stable": true } });
        let items = json!({ "type": "object", "properties": fields, "required": [key, "port"] });
        let fixture = resource_fixture(json!({ "type": "array", "items": items }), json!({})).await;
        fixture.set_remote_object(
            &json!({ "value": [{ key: "a", "port": 1, "uid": "A" }, { key: "b", "port": 2, "uid": "B" }] }),
            &json!({}),
        );
        let state =
            fixture.apply_ok(&json!({ "value": [{ key: "a", "port": 1 }, { key: "b", "port": 2 }] }), None).await;
        fixture.apply_ok(&json!({ "value": [{ key: "c", "port": 1 }, { key: "a", "port": 2 }] }), Some(&state)).await;
        let expected = json!([{ key: "c", "port": 1 }, { key: "a", "port": 2, "uid": "A" }]);
        let sent = fixture.last_params("update");
        assert_eq!((&sent["nextProps"]["value"], &sent["currentProps"]["value"][0]["uid"]), (&expected, &json!("A")));
    }
}
