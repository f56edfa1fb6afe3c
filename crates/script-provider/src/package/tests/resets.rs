//! Plans and applies under `x-reset`.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::keywords::{NESTING_CASES, object, resource_fixture};
use super::{PackageFixture, build_provider, package, script, state_json};
use crate::package::component::{AttributeLayout, ComponentName, ComponentSchemas};

fn bits() -> Json {
    json!({ "type": "integer", "x-reset": 2048 })
}

fn private_data(key: &str, value: &str) -> String {
    json!({ key: STANDARD.encode(value) }).to_string()
}

#[needs(deno)]
#[tokio::test]
async fn resets_only_removed_props() {
    for (nest_schema, nest) in &NESTING_CASES[..3] {
        let schema = nest_schema(object(json!({ "name": { "type": "string" }, "keyBits": bits() })));
        let fixture = resource_fixture(schema.clone(), json!({})).await;
        let omitted = json!({ "value": nest(json!({ "name": "a" })) });
        let remote = |bits: u32| json!({ "value": nest(json!({ "name": "a", "keyBits": bits })) });
        let attributes = |bits: u32| nest(json!({ "name": "a", "key_bits": bits }));

        fixture.set_remote_object(&remote(256), &json!({}));
        let created = fixture.apply_ok(&omitted, None).await;
        assert_eq!(fixture.last_params("create")["props"], omitted, "{schema}");
        assert_eq!(state_json(&created)["value"], attributes(256), "{schema}");
        assert_eq!(fixture.planned_action(&omitted, &created).await, Action::NoOp, "{schema}");

        let configured = fixture.apply_ok(&json!({ "value": attributes(4096) }), Some(&created)).await;
        let reset = fixture.apply_ok(&omitted, Some(&configured)).await;
        assert_eq!(fixture.last_params("update")["nextProps"], remote(2048), "{schema}");
        assert_eq!(state_json(&reset)["value"], attributes(2048), "{schema}");

        // The server chooses the value again from now on.
        let refreshed = fixture.refresh_ok(&reset).await;
        assert_eq!(state_json(&refreshed)["value"], attributes(256), "{schema}");
        assert_eq!(fixture.planned_action(&omitted, &refreshed).await, Action::NoOp, "{schema}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn resets_follow_moved_elements() {
    let element = object(json!({ "name": { "type": "string" }, "bits": bits() }));
    let fixture = resource_fixture(json!({ "type": "array", "items": element }), json!({})).await;
    let remote = json!({ "value": [{ "name": "a", "bits": 1 }, { "name": "b", "bits": 2 }] });
    fixture.set_remote_object(&remote, &json!({}));
    let created = fixture.apply_ok(&json!({ "value": [{ "name": "a", "bits": 1 }, { "name": "b" }] }), None).await;

    fixture.apply_ok(&json!({ "value": [{ "name": "c" }, { "name": "b" }, { "name": "a" }] }), Some(&created)).await;

    let expected = json!([{ "name": "c" }, { "name": "b" }, { "name": "a", "bits": 2048 }]);
    assert_eq!(fixture.last_params("update")["nextProps"]["value"], expected);
}

#[needs(deno)]
#[tokio::test]
async fn resets_fields_of_removed_computed_object() {
    let mut schema = object(json!({ "name": { "type": "string" }, "bits": bits() }));
    schema["x-computed"] = json!(true);
    let fixture = resource_fixture(schema, json!({})).await;
    let created = fixture.apply_ok(&json!({ "value": { "name": "a", "bits": 1 } }), None).await;

    let reset = fixture.apply_ok(&json!({}), Some(&created)).await;

    assert_eq!(state_json(&reset)["value"], json!({ "name": "a", "bits": 2048 }));
    assert_eq!(fixture.planned_action(&json!({}), &reset).await, Action::NoOp);
}

#[needs(deno)]
#[tokio::test]
async fn plans_reset_from_stored_record() {
    let fixture = resource_fixture(bits(), json!({})).await;
    let mut state = fixture.apply_ok(&json!({ "value": 1 }), None).await;
    let private: Json = serde_json::from_slice(&state.private).unwrap();
    assert_eq!(private["configured_resets"], STANDARD.encode(r#"{".value":true}"#));
    assert_eq!(fixture.planned_action(&json!({}), &state).await, Action::Update);

    let unknown = fixture.config(&json!({})).with_attribute("value", Value::unknown(Type::Number));
    assert_eq!(fixture.plan_ok(&unknown, Some(&state)).await.action, Action::Update);

    for (private, expected) in [
        (private_data("configured_resets", r#"{".value":false}"#), Action::NoOp),
        (private_data("left_out_props", r#"["value"]"#), Action::NoOp),
        (String::new(), Action::Update),
    ] {
        state.private = private.clone().into();
        assert_eq!(fixture.planned_action(&json!({}), &state).await, expected, "{private}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn reset_never_replaces() {
    for keyword in ["x-replaces", "x-create-only"] {
        let mut schema = object(json!({ "bits": bits() }));
        schema[keyword] = json!(true);
        let fixture = resource_fixture(schema, json!({})).await;
        let state = fixture.apply_ok(&json!({ "value": { "bits": 1 } }), None).await;
        assert_eq!(fixture.planned_action(&json!({ "value": {} }), &state).await, Action::NoOp, "{keyword}");
    }

    let fixture = resource_fixture(bits(), json!({})).await;
    let state = fixture.apply_ok(&json!({ "value": 1 }), None).await;
    fixture.set_responses(&json!({ "modifyPlan": { "result": { "requiresReplacement": true } } }));
    assert_eq!(fixture.planned_action(&json!({}), &state).await, Action::NoOp);
}

#[needs(deno)]
#[tokio::test]
async fn warns_about_removed_prop_without_reset() {
    let computed = json!({ "type": "integer", "x-computed": true });

    for (nest_schema, nest) in &NESTING_CASES[..3] {
        let value = nest_schema(object(json!({ "name": { "type": "string" }, "bits": computed })));
        let description = json!({ "kind": "resource", "props": object(json!({ "value": value })) });
        let fixture = PackageFixture::new(description).await;
        let configured = json!({ "value": nest(json!({ "name": "a", "bits": 1 })) });
        let omitted = json!({ "value": nest(json!({ "name": "a" })) });
        fixture.set_remote_object(&configured, &json!({}));

        for (before, after, expected) in
            [(&configured, &omitted, 1), (&configured, &configured, 0), (&omitted, &omitted, 0)]
        {
            let state = fixture.apply_ok(before, None).await;
            let (_, diagnostics) = fixture.plan(&fixture.config(after), Some(&state)).await;

            assert_eq!(diagnostics.len(), expected, "{value}: {diagnostics:#?}");
            assert!(diagnostics.iter().all(|warning| warning.detail.contains(".bits` was removed")));
        }
    }
}

#[needs(deno)]
#[tokio::test]
async fn warns_only_about_skipped_reset() {
    for (missing_methods, replaces, configured, expected) in [
        (json!([]), false, 1, 0),
        (json!([]), true, 1, 1),
        (json!([]), true, 2048, 0),
        (json!(["update"]), false, 1, 1),
        (json!(["update"]), false, 2048, 0),
    ] {
        let mut props = object(json!({ "bits": bits() }));
        props["x-component"] = json!({ "missingMethods": missing_methods });
        let fixture = PackageFixture::new(json!({ "kind": "resource", "props": props })).await;
        fixture.set_responses(&json!({
            "create": { "result": { "id": "x" } },
            "modifyPlan": { "result": { "requiresReplacement": replaces } },
        }));
        let state = fixture.apply_ok(&json!({ "bits": configured }), None).await;

        let (_, diagnostics) = fixture.plan(&fixture.config(&json!({})), Some(&state)).await;

        assert_eq!(diagnostics.len(), expected, "{missing_methods} {replaces} {configured}: {diagnostics:#?}");
        assert!(diagnostics.iter().all(|warning| warning.detail.contains("`bits` was removed")));
    }
}

#[test]
fn description_explains_removal() {
    let props = object(json!({
        "bits": bits(),
        "pin": { "type": "string", "x-reset": "0000", "x-sensitive": true },
        "size": { "type": "integer", "x-reset": 1, "x-replaces": true },
    }));
    let props = ("props", Some(&props));
    let description = serde_json::from_value(json!({ "kind": "resource" })).unwrap();
    let name = &ComponentName::new("bucket.ts", &description, "infra").unwrap();

    let expected = ["resets it to `2048`.", "resets it.", "does not reset it."];
    let schemas =
        ComponentSchemas { file: "bucket.ts", name, props, write_only: None, state: None, sensitive_state: None };
    let attributes = AttributeLayout::from_schemas(&schemas).unwrap().attributes();

    for (attribute, expected) in attributes.iter().zip(expected) {
        let effect = attribute.description.text.rsplit("configuration ").next();
        assert_eq!(effect, Some(expected), "{}", attribute.name);
    }
}

#[needs(deno)]
#[test]
fn rejects_invalid_resets() {
    for (schema, expected) in [
        (json!({ "type": "integer", "x-reset": "a" }), "`x-reset` must be an integer, not a string"),
        (json!({ "type": "string", "x-reset": null }), "`x-reset` must not be null"),
        (json!({ "enum": ["a"], "x-reset": "b" }), "`x-reset` must be one of"),
        (json!({ "anyOf": [{ "type": "boolean" }, object(json!({ "bits": bits() }))] }), "inside a dynamic value"),
    ] {
        let description = json!({ "kind": "resource", "props": object(json!({ "value": schema })) });
        let package = package(vec![script("bucket.ts", "/bucket.ts", &[], description)]);

        let error = build_provider(&package).err().unwrap().to_string();
        assert!(error.contains(expected), "{error}");
    }
}
