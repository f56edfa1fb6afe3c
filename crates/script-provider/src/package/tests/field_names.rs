//! The spelling of fields inside dynamic values, and the fields that a schema would strip.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_framework::host::{Host, HostOptions};
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::keywords::{NESTING_CASES, object, resource_fixture};
use super::{PackageFixture, build_provider, package, script, state_json, value};
use crate::client::values::to_json;
use crate::package::edition::Edition;
use crate::package::rules::with_declared_names;

fn array(items: Json) -> Json {
    json!({ "type": "array", "items": items })
}

/// An object whose free-form `labels` make any enclosing collection dynamic.
fn pool() -> Json {
    object(json!({ "maxNodes": { "type": "integer", "maximum": 9 }, "labels": { "type": "object" } }))
}

fn pools() -> Json {
    object(json!({ "pools": array(pool()) }))
}

fn snake_case_pools() -> Json {
    json!({ "pools": [{ "max_nodes": 1, "labels": { "max_nodes": "a" } }] })
}

fn declared_pools() -> Json {
    json!({ "pools": [{ "maxNodes": 1, "labels": { "max_nodes": "a" } }] })
}

/// Loads a package that its user cannot edit.
async fn stored_fixture(description: Json, edition: Edition) -> PackageFixture {
    let dir = tempfile::tempdir().unwrap();
    let mut package = PackageFixture::package(&dir, &PackageFixture::requested_permissions(&dir), description);
    edition.apply(&mut package, true).unwrap();
    PackageFixture::with_package(dir, &package, &json!({ "permissions": { "all": true } })).await
}

/// Validates the prop `value` of a resource, and returns the diagnostics as text.
async fn validate(schema: Json, given: Json) -> String {
    let description = json!({ "kind": "resource", "props": object(json!({ "value": schema })) });
    let fixture = PackageFixture::new(description).await;
    let config = fixture.config(&json!({ "value": given }));
    fixture.render_diagnostics(&fixture.resource().validate(&config).await.report.diagnostics)
}

#[test]
fn renames_only_declared_fields() {
    let text = json!({ "type": "string" });
    let camel = object(json!({ "aB": text }));
    let tagged = |tag: &str, fields: Json| json!({ "allOf": [object(json!({ "kind": { "const": tag } })), fields] });
    let by_tag = json!({ "oneOf": [tagged("snake", object(json!({ "a_b": text }))), tagged("camel", camel.clone())] });
    let or_map = |element: Json| json!({ "anyOf": [camel, { "type": "object", "additionalProperties": element }] });
    let tree = json!({ "anyOf": [text, object(json!({ "subTrees": array(json!({ "$ref": "#" })) }))] });

    let cases = [
        (json!({ "additionalProperties": camel }), json!({ "a_b": { "a_b": "x" } }), json!({ "a_b": { "aB": "x" } })),
        (by_tag.clone(), json!({ "kind": "snake", "a_b": "x" }), json!({ "kind": "snake", "a_b": "x" })),
        (by_tag, json!({ "kind": "camel", "a_b": "x" }), json!({ "kind": "camel", "aB": "x" })),
        (or_map(text.clone()), json!({ "a_b": "x" }), json!({ "a_b": "x" })),
        (or_map(json!({ "type": "number" })), json!({ "a_b": "x" }), json!({ "aB": "x" })),
        (tree, json!({ "sub_trees": ["x", { "sub_trees": [] }] }), json!({ "subTrees": ["x", { "subTrees": [] }] })),
        (camel.clone(), json!({ "a_b": "x", "aB": null }), json!({ "aB": "x" })),
        (camel.clone(), json!({ "a_b": null, "aB": "x" }), json!({ "aB": "x" })),
    ];
    for (schema, given, expected) in cases {
        assert_eq!(to_json(&with_declared_names(&schema, &value(&given))), expected, "{schema}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn plans_settle_in_snake_case() {
    for (nest_schema, nest) in NESTING_CASES {
        let fixture = resource_fixture(nest_schema(pools()), json!({})).await;
        let config = json!({ "value": nest(snake_case_pools()) });
        let declared = json!({ "value": nest(declared_pools()) });
        fixture.set_remote_object(&declared, &json!({}));

        let created = fixture.apply_ok(&config, None).await;
        assert_eq!(fixture.last_params("create")["props"], declared);

        let refreshed = fixture.refresh_ok(&created).await;
        assert_eq!(refreshed.value, created.value);
        assert_eq!(state_json(&refreshed)["value"], config["value"]);
        assert_eq!(fixture.planned_action(&config, &refreshed).await, Action::NoOp);
        assert_eq!(fixture.planned_action(&declared, &refreshed).await, Action::NoOp);

        // Drift appears in the configured spelling.
        fixture.set_remote_object(&json!({ "value": nest(json!({ "pools": [{ "maxNodes": 2 }] })) }), &json!({}));
        let drifted = fixture.refresh_ok(&created).await;
        assert_eq!(state_json(&drifted)["value"], nest(json!({ "pools": [{ "max_nodes": 2 }] })));
        assert_eq!(fixture.planned_action(&config, &drifted).await, Action::Update);
    }
}

#[needs(deno)]
#[tokio::test]
async fn import_matches_either_spelling() {
    let fixture = resource_fixture(pools(), json!({})).await;
    fixture.set_remote_object(&json!({ "value": declared_pools() }), &json!({}));

    let imported = fixture.resource().import("x").await.expect_some();
    let imported = fixture.refresh_ok(&imported).await;
    assert_eq!(state_json(&imported)["value"], snake_case_pools());
    for pools in [snake_case_pools(), declared_pools()] {
        assert_eq!(fixture.planned_action(&json!({ "value": pools }), &imported).await, Action::NoOp);
    }
}

#[needs(deno)]
#[tokio::test]
async fn outputs_and_imports_use_snake_case_unless_stored_earlier() {
    let mut stable = pools();
    stable["x-stable"] = json!(true);
    let props = object(json!({ "note": { "type": "string" }, "value": pools() }));
    let state = object(json!({ "active": stable, "either": { "anyOf": [{ "type": "string" }, pools()] } }));
    let description = json!({ "kind": "resource", "props": props, "state": state });
    let outputs = json!({ "active": declared_pools(), "either": declared_pools() });

    for (edition, expected) in [(Edition::Earlier(2), declared_pools()), (Edition::Current, snake_case_pools())] {
        let fixture = stored_fixture(description.clone(), edition).await;
        fixture.set_remote_object(&json!({ "value": declared_pools() }), &outputs);

        let config = json!({ "value": declared_pools() });
        let created = fixture.apply_ok(&config, None).await;
        let attributes =
            json!({ "id": "x", "value": declared_pools(), "active": expected, "either": declared_pools() });
        assert_eq!(state_json(&created), attributes);
        assert_eq!(fixture.refresh_ok(&created).await.value, created.value);
        assert_eq!(fixture.last_params("read")["state"], outputs);
        assert_eq!(fixture.planned_action(&config, &created).await, Action::NoOp);

        let updated = fixture.apply_ok(&json!({ "note": "n", "value": declared_pools() }), Some(&created)).await;
        assert_eq!(state_json(&updated)["active"], expected);

        // Pulumi and earlier editions supply a state with the declared names.
        let mut stored = created.clone();
        stored.value = stored.value.with_attribute("active", value(&declared_pools()));
        assert_eq!(fixture.planned_action(&config, &stored).await, Action::NoOp);
        assert_eq!(state_json(&fixture.refresh_ok(&stored).await)["active"], expected);

        let imported = fixture.refresh_ok(&fixture.resource().import("x").await.expect_some()).await;
        assert_eq!(state_json(&imported)["value"], expected);
        assert_eq!(fixture.planned_action(&config, &imported).await, Action::NoOp);
    }
}

#[needs(deno)]
#[tokio::test]
async fn data_source_result_uses_snake_case() {
    let fixture = PackageFixture::new(json!({ "kind": "datasource", "state": pools() })).await;
    fixture.set_responses(&json!({ "read": { "result": { "result": declared_pools() } } }));

    let source = fixture.host.data_source("infra_bucket", "b").unwrap();
    let config = source.config(&value(&json!({}))).unwrap();
    assert_eq!(to_json(&source.read(&config).await.expect_some()), snake_case_pools());
}

#[needs(deno)]
#[tokio::test]
async fn plan_keeps_types_and_unknowns() {
    let fixture = resource_fixture(array(pool()), json!({})).await;
    let list = |nodes: Value| {
        let pool = Value::object([("max_nodes", nodes)]);
        Value::list(pool.ty(), [pool])
    };
    let config = |nodes: Value| fixture.config(&json!({})).with_attribute("value", list(nodes));

    // The host rejects a plan or a result that differs from the configuration.
    fixture.plan_ok(&config(Value::unknown(Type::Number)), None).await;
    let (created, diagnostics) = fixture.apply(&config(Value::number(1)), None).await;
    assert!(diagnostics.is_empty(), "{diagnostics:#?}");
    assert_eq!(created.unwrap().value.attribute("value"), Some(&list(Value::number(1))));
}

#[needs(deno)]
#[tokio::test]
async fn keywords_apply_in_snake_case() {
    let pool = object(json!({
        "hostName": { "type": "string", "x-equality": "case-insensitive" },
        "diskType": { "type": "string", "x-replaces": true },
        "maxNodes": { "type": "integer", "default": 3 },
        "zoneId": { "type": "string", "x-computed": true },
        "labels": {},
    }));
    let fixture = resource_fixture(array(pool), json!({})).await;
    let remote = json!([{ "hostName": "A", "diskType": "ssd", "maxNodes": 3, "zoneId": "z" }]);
    fixture.set_remote_object(&json!({ "value": remote }), &json!({}));

    let config = json!({ "value": [{ "host_name": "a", "disk_type": "ssd" }] });
    let created = fixture.apply_ok(&config, None).await;
    let sent = json!([{ "hostName": "a", "diskType": "ssd", "maxNodes": 3 }]);
    assert_eq!(fixture.last_params("create")["props"]["value"], sent);

    let refreshed = fixture.refresh_ok(&created).await;
    assert_eq!(refreshed.value, created.value);

    for (field, edited, expected) in [
        ("host_name", json!("A"), Action::NoOp),
        ("max_nodes", json!(3), Action::NoOp),
        ("zone_id", json!("z"), Action::NoOp),
        ("max_nodes", json!(4), Action::Update),
        ("zone_id", json!("y"), Action::Update),
        ("disk_type", json!("hdd"), Action::Replace),
    ] {
        let mut config = config.clone();
        config["value"][0][field] = edited;
        assert_eq!(fixture.planned_action(&config, &refreshed).await, expected, "{config}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn data_source_and_settings_use_declared_names() {
    let dir = tempfile::tempdir().unwrap();
    let requested = PackageFixture::requested_permissions(&dir);
    let mut package = PackageFixture::package(&dir, &requested, json!({ "kind": "datasource", "props": pools() }));
    package.config = Some(pools());

    let mut settings = snake_case_pools();
    settings["permissions"] = json!({ "all": true });
    let fixture = PackageFixture::with_package(dir, &package, &settings).await;
    fixture.set_responses(&json!({
        "health": { "result": { "ok": true, "configure": true } },
        "configure": { "result": {} },
        "read": { "result": { "result": {} } },
    }));

    let source = fixture.host.data_source("infra_bucket", "b").unwrap();
    let config = source.config(&value(&snake_case_pools())).unwrap();
    assert_eq!(to_json(&source.read(&config).await.expect_some()), snake_case_pools());

    let pools = r#"{"pools":[{"labels":{"max_nodes":"a"},"maxNodes":1}]}"#;
    assert_eq!(
        fixture.take_calls(),
        [format!(r#"configure {{"config":{pools},"sensitiveConfig":null}}"#), format!(r#"read {{"props":{pools}}}"#)]
    );
}

#[needs(deno)]
#[tokio::test]
async fn write_only_props_use_declared_names() {
    let fixture = PackageFixture::new(json!({ "kind": "resource", "writeOnlyProps": pools() })).await;
    fixture.apply_ok(&snake_case_pools(), None).await;
    assert_eq!(fixture.last_params("create")["writeOnlyProps"], declared_pools());
}

#[needs(deno)]
#[tokio::test]
async fn function_arguments_are_checked_in_either_spelling() {
    let function = json!({ "parameters": [{ "name": "pool", "schema": pool() }], "returns": {} });
    let description = json!({ "kind": "function", "functions": { "size": function } });
    let package = package(vec![script("size.ts", "/p/size.ts", &[], description)]);

    let host = Host::start(build_provider(&package).unwrap(), HostOptions::default()).await.unwrap();
    let size = host.function("size").unwrap();

    size.call(&[value(&json!({ "max_nodes": 10 }))]).await.expect_error("must be at most 9");
    size.call(&[value(&json!({ "max_nodes": 1, "maxNodes": 1 }))]).await.expect_error("are the same field");
}

#[needs(deno)]
#[tokio::test]
async fn removing_an_undeclared_field_plans_nothing() {
    let closed = object(json!({ "name": { "type": "string" }, "labels": {} }));
    let mut open = closed.clone();
    open["additionalProperties"] = true.into();
    let with_comment = object(json!({ "name": { "type": "string" }, "labels": {}, "comment": { "type": "string" } }));

    for (element, expected) in [
        (closed.clone(), Action::NoOp),
        (json!({ "anyOf": [{ "type": "string" }, closed] }), Action::NoOp),
        (json!({ "anyOf": [closed, with_comment] }), Action::Update),
        (open, Action::Update),
    ] {
        let fixture = resource_fixture(array(element.clone()), json!({})).await;
        let config = json!({ "value": [{ "name": "a" }] });

        // Up to 0.9.0, an undeclared field only caused a warning, and was stored.
        let mut state = fixture.apply_ok(&config, None).await;
        state.value = state.value.with_attribute("value", value(&json!([{ "name": "a", "comment": "c" }])));

        assert_eq!(fixture.planned_action(&config, &state).await, expected, "{element}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn undeclared_field_fails() {
    let given = json!([{ "max_node": 1, "unset": null, "labels": { "any": 1 } }]);
    let message = "at [value[0]]: Undeclared field\n`value[0]` has the field `max_node`, which its schema does not \
                   declare.\n\nhint: did you mean `max_nodes`?";

    assert_eq!(validate(array(pool()), given).await, format!("error {message}"));
}

#[needs(deno)]
#[tokio::test]
async fn reports_names_as_configured() {
    let invalid = validate(array(pool()), json!([{ "max_nodes": 10 }])).await;
    assert!(invalid.contains(r#"`value[0]["max_nodes"]` must be at most 9."#), "{invalid}");

    let secret = json!({ "type": "array", "items": pool(), "x-sensitive": true });
    let redacted = validate(secret, json!([{ "hunter2": 1 }])).await;
    assert!(redacted.contains("use one of `labels`, `max_nodes`") && !redacted.contains("hunter2"), "{redacted}");
}

#[needs(deno)]
#[tokio::test]
async fn open_objects_keep_undeclared_fields() {
    let mut open = pool();
    open["additionalProperties"] = json!({});
    assert_eq!(validate(array(open), json!([{ "other": 1 }])).await, "");
}

#[needs(deno)]
#[tokio::test]
async fn open_objects_have_aliases_unless_stored_earlier() {
    let mut open = pool();
    open["additionalProperties"] = json!({});
    let description = json!({ "kind": "resource", "props": object(json!({ "value": array(open) })) });

    let snake_case = json!([{ "max_nodes": 1 }]);
    let both = json!([{ "max_nodes": 1, "maxNodes": 2 }]);
    for (edition, given, expected) in [
        (Edition::Unset, &snake_case, &snake_case),
        (Edition::Earlier(2), &both, &both),
        (Edition::Current, &snake_case, &json!([{ "maxNodes": 1 }])),
    ] {
        let fixture = stored_fixture(description.clone(), edition).await;
        let report = fixture.resource().validate(&fixture.config(&json!({ "value": given }))).await.report;
        assert!(report.diagnostics.is_empty(), "{:#?}", report.diagnostics);

        fixture.apply_ok(&json!({ "value": given }), None).await;
        assert_eq!(fixture.last_params("create")["props"]["value"], *expected);
    }
}

#[needs(deno)]
#[tokio::test]
async fn both_spellings_fail() {
    let both = json!([{ "max_nodes": 1, "maxNodes": 2 }]);

    let report = validate(array(pool()), both).await;
    assert!(report.starts_with("error") && report.contains("sets both `max_nodes` and `maxNodes`"), "{report}");
}

#[needs(deno)]
#[tokio::test]
async fn first_valid_branch_decides_what_is_stripped() {
    let short = object(json!({ "name": { "type": "string", "maxLength": 1 } }));
    let sized = object(json!({ "name": { "type": "string" }, "maxSize": { "type": "number" } }));
    let union = json!({ "anyOf": [short, sized] });

    assert_eq!(validate(union.clone(), json!({ "name": "long", "max_size": 1 })).await, "");

    let stripped = validate(union, json!({ "name": "a", "max_size": 1 })).await;
    assert!(stripped.contains("Undeclared field"), "{stripped}");
}
