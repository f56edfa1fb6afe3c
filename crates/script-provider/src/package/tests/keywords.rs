//! Plans and refreshes under `x-replaces`, `x-computed`, `x-stable` and `x-equality`.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_framework::host::ResourceState;
use denobridge_hosts::tool::Tool;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{PackageFixture, package, script, state_json};
use crate::package::{check_declarations, schema_warnings};

pub(super) fn object(properties: Json) -> Json {
    json!({ "type": "object", "properties": properties })
}

fn array(items: Json) -> Json {
    json!({ "type": "array", "items": items })
}

fn union(branch: Json) -> Json {
    json!({ "anyOf": [{ "type": "boolean" }, branch] })
}

/// A resource with the props `note` and `value`.
pub(super) async fn resource_fixture(value: Json, state: Json) -> PackageFixture {
    let props = object(json!({ "note": { "type": "string" }, "value": value }));
    let fixture = PackageFixture::new(json!({ "kind": "resource", "props": props, "state": object(state) })).await;
    fixture.set_remote_object(&json!({}), &json!({}));
    fixture
}

impl PackageFixture {
    /// The server's object from now on.
    pub(super) fn set_remote_object(&self, props: &Json, state: &Json) {
        let result = json!({ "result": { "id": "x", "props": props, "state": state } });
        self.set_responses(
            &json!({ "create": result, "read": result, "update": result, "modifyPlan": { "result": {} } }),
        );
    }

    pub(super) async fn planned_action(&self, config: &Json, prior: &ResourceState) -> Action {
        self.plan_ok(&self.config(config), Some(prior)).await.action
    }

    pub(super) async fn refresh_ok(&self, state: &ResourceState) -> ResourceState {
        let (state, diagnostics) = self.refresh(state).await;
        assert!(!diagnostics.has_errors(), "{diagnostics:#?}");
        state.unwrap()
    }

    pub(super) fn last_params(&self, method: &str) -> Json {
        let calls = self.take_calls();
        serde_json::from_str(calls.iter().rev().find_map(|call| call.strip_prefix(method)).unwrap()).unwrap()
    }
}

/// Ways to nest an object schema, and to nest a value of it.
type NestingCase = (fn(Json) -> Json, fn(Json) -> Json);
pub(super) const NESTING_CASES: [NestingCase; 6] = [
    (|schema| schema, |value| value),
    (|schema| object(json!({ "list": array(schema) })), |value| json!({ "list": [value] })),
    (|schema| json!({ "type": "object", "additionalProperties": schema }), |value| json!({ "key": value })),
    (|schema| array(array(schema)), |value| json!([[value]])),
    (|schema| json!({ "type": "array", "prefixItems": [{ "type": "number" }, schema] }), |value| json!([1, value])),
    (union, |value| value),
];

#[needs(deno)]
#[tokio::test]
async fn server_chosen_value_replaces_only_when_reconfigured() {
    let zone = json!({ "type": "string", "x-replaces": true, "x-computed": true });
    for (nest_schema, nest) in NESTING_CASES {
        let schema = nest_schema(object(json!({ "zone": zone, "size": { "type": "number" } })));
        let fixture = resource_fixture(schema.clone(), json!({})).await;
        let props = |value| json!({ "value": nest(value) });
        fixture.set_remote_object(&props(json!({ "size": 1, "zone": "a" })), &json!({}));
        let created = fixture.apply_ok(&props(json!({ "size": 1 })), None).await;
        assert_eq!(state_json(&fixture.refresh_ok(&created).await), state_json(&created), "{schema}");
        for (value, expected) in [
            (json!({ "size": 1 }), Action::NoOp),
            (json!({ "size": 1, "zone": "a" }), Action::NoOp),
            (json!({ "size": 2 }), Action::Update),
            (json!({ "size": 1, "zone": "b" }), Action::Replace),
        ] {
            assert_eq!(fixture.planned_action(&props(value.clone()), &created).await, expected, "{value} in {schema}");
        }
        let unknown = fixture.config(&json!({}));
        let ty = unknown.attribute("value").unwrap().ty();
        let unknown = unknown.with_attribute("value", Value::unknown(ty));
        assert_eq!(fixture.plan_ok(&unknown, Some(&created)).await.action, Action::Replace, "{schema}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn reads_missing_value_before_replacing() {
    for (nest_schema, nest) in NESTING_CASES {
        let schema = nest_schema(object(json!({ "zone": { "type": "string", "x-replaces": true } })));
        let fixture = resource_fixture(schema.clone(), json!({})).await;
        let props = |value| json!({ "value": nest(value) });
        fixture.set_remote_object(&props(json!({ "zone": "a" })), &json!({}));
        let state = fixture.refresh_ok(&fixture.apply_ok(&props(json!({})), None).await).await;
        assert_eq!(fixture.planned_action(&props(json!({})), &state).await, Action::NoOp, "{schema}");
        assert_eq!(fixture.planned_action(&props(json!({ "zone": "a" })), &state).await, Action::Update, "{schema}");
        assert_eq!(fixture.planned_action(&props(json!({ "zone": "b" })), &state).await, Action::Replace, "{schema}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn replacement_handles_unions_and_recursion() {
    let branch = |kind: &str, replaces: bool| {
        let child = json!({ "$ref": "#/properties/value" });
        object(
            json!({ "kind": { "const": kind }, "size": { "type": "number", "x-replaces": replaces }, "child": child }),
        )
    };
    let fixture =
        resource_fixture(json!({ "oneOf": [branch("fixed", true), branch("elastic", false)] }), json!({})).await;
    let tree = |outer: i64, inner: i64| json!({ "value": { "kind": "elastic", "size": outer, "child": { "kind": "fixed", "size": inner } } });
    let state = fixture.apply_ok(&tree(1, 1), None).await;
    assert_eq!(fixture.planned_action(&tree(2, 1), &state).await, Action::Update);
    assert_eq!(fixture.planned_action(&tree(1, 2), &state).await, Action::Replace);
}

#[needs(deno)]
#[tokio::test]
async fn equal_values_cause_no_diff() {
    let names =
        json!({ "type": "array", "items": { "type": "string" }, "x-equality": ["unordered", "case-insensitive"] });
    let tags = json!({ "type": "array", "items": { "type": "string" }, "x-equality": "empty-is-absent" });
    for (nest_schema, nest) in NESTING_CASES {
        let schema = nest_schema(object(
            json!({ "names": names, "tags": tags, "tier": { "type": "string", "default": "free" } }),
        ));
        let fixture = resource_fixture(schema.clone(), json!({})).await;
        let config = json!({ "value": nest(json!({ "names": ["B", "a"] })) });
        let created = fixture.apply_ok(&config, None).await;
        fixture.set_remote_object(
            &json!({ "value": nest(json!({ "names": ["a", "b"], "tags": [], "tier": "free" })) }),
            &json!({}),
        );
        assert_eq!(state_json(&fixture.refresh_ok(&created).await), state_json(&created), "{schema}");
        let respelt = json!({ "value": nest(json!({ "names": ["A", "b"] })) });
        assert_eq!(fixture.planned_action(&respelt, &created).await, Action::NoOp, "{schema}");
        fixture.set_remote_object(&json!({ "value": nest(json!({ "names": ["a", "a"] })) }), &json!({}));
        assert_eq!(
            fixture.planned_action(&config, &fixture.refresh_ok(&created).await).await,
            Action::Update,
            "{schema}"
        );
    }
}

#[needs(deno)]
#[tokio::test]
async fn equality_function_decides_replacement() {
    let schema = json!({ "type": "string", "x-replaces": true, "x-equality": { "function": "size" } });
    let fixture = resource_fixture(schema, json!({})).await;
    let state = fixture.apply_ok(&json!({ "value": "1Gi" }), None).await;
    for (is_equal, expected) in [(true, Action::NoOp), (false, Action::Replace)] {
        fixture.set_responses(&json!({ "evaluate": { "result": { "results": [is_equal] } } }));
        assert_eq!(fixture.planned_action(&json!({ "value": "1024Mi" }), &state).await, expected);
        assert_eq!(
            fixture.last_params("evaluate"),
            json!({ "calls": [{ "function": "size", "arguments": ["1Gi", "1024Mi"] }] })
        );
    }
}

#[needs(deno)]
#[tokio::test]
async fn only_stable_and_planned_outputs_are_known() {
    let string = json!({ "type": "string" });
    let links = object(json!({ "web": { "type": "string", "x-stable": true }, "etag": string, "slug": string }));
    let fixture = resource_fixture(string.clone(), json!({ "links": links })).await;
    fixture.set_remote_object(&json!({}), &json!({ "links": { "web": "w", "etag": "1", "slug": "s" } }));
    let state = fixture.apply_ok(&json!({}), None).await;
    fixture.set_responses(&json!({ "modifyPlan": { "result": { "plannedState": { "links": { "slug": "t" } } } } }));
    let config = fixture.config(&json!({ "note": "new" }));
    let expected = [("web", Value::string("w")), ("etag", Value::unknown(Type::String)), ("slug", Value::string("t"))];
    assert_eq!(fixture.plan_ok(&config, Some(&state)).await.after.attribute("links"), Some(&Value::object(expected)));

    fixture.set_remote_object(&json!({}), &json!({ "links": { "web": "moved" } }));
    let (state, diagnostics) = fixture.apply(&config, Some(&state)).await;
    assert!(fixture.render_diagnostics(&diagnostics).contains("returned a different `links.web`"), "{diagnostics:#?}");
    assert_eq!(state_json(&state.unwrap())["links"]["web"], "moved");
}

#[needs(deno)]
#[tokio::test]
async fn typed_null_change_skips_script() {
    let fixture = resource_fixture(union(json!({ "type": "string" })), json!({})).await;
    let typed = |ty| fixture.config(&json!({})).with_attribute("value", Value::null(ty));
    let state = fixture.refresh_ok(&fixture.apply(&typed(Type::String), None).await.0.unwrap()).await;
    assert_eq!(fixture.plan_ok(&typed(Type::String), Some(&state)).await.action, Action::NoOp);
    fixture.take_calls();
    assert!(fixture.apply(&typed(Type::Bool), Some(&state)).await.1.is_empty());
    assert_eq!(fixture.take_calls(), Vec::<String>::new());
}

#[test]
fn suggests_fixes_only_for_misspelt_keywords() {
    let props = object(json!({
        "secret": { "type": "string", "x-secret": true, "x-go-name": "Secret", "default": { "x-replace": 1 } },
        "disks": array(union(json!({ "x-replace": true, "x-stable": "yes", "x-equality": ["json", "set"] }))),
    }));
    let package = package(vec![script("vm.ts", "vm.ts", &[], json!({ "kind": "resource", "props": props }))]);
    insta::assert_snapshot!(schema_warnings(&package, Tool::Terraform).join("\n"), @r#"
    vm.ts: `x-replace` on `props.disks[]` has no effect.
    hint: did you mean `x-replaces`?
    vm.ts: `x-stable` on `props.disks[]` has no effect.
    hint: its value must be `true` or `false`
    vm.ts: `x-equality` on `props.disks[]` has no effect.
    hint: "set" is not an equality rule; use "case-insensitive", "empty-is-absent", "json", "timestamp", "unordered" or a function
    "#);
}

#[test]
fn rejects_only_misspelled_keywords() {
    let check = |keyword: &str| {
        let props = object(json!({ "name": { "type": "string", keyword: true } }));
        check_declarations(&package(vec![script("vm.ts", "vm.ts", &[], json!({ "kind": "resource", "props": props }))]))
    };

    for keyword in ["x-replace", "x-sensitvie", "sensitive", "x-force-new", "xReplaces", "secret", "x-writeonly"] {
        assert!(check(keyword).unwrap_err().contains("did you mean"), "{keyword}");
    }
    for keyword in ["x-sortable", "x-nullable", "x-mutable", "x-secret", "x-enum", "readOnly", "writeOnly", "x-env"] {
        assert_eq!(check(keyword), Ok(()), "{keyword}");
    }
}

#[test]
fn rejects_secret_marks_that_are_not_booleans() {
    let check = |keyword: &str, value: Json| {
        let props = object(json!({ "name": { "type": "string", keyword: value } }));
        check_declarations(&package(vec![script("vm.ts", "vm.ts", &[], json!({ "kind": "resource", "props": props }))]))
    };

    for keyword in ["x-sensitive", "x-secret", "x-ms-secret", "writeOnly", "x-write-only"] {
        assert!(check(keyword, json!("true")).unwrap_err().contains("must be `true` or `false`"), "{keyword}");
        assert_eq!(check(keyword, json!(false)), Ok(()), "{keyword}");
    }
}

#[test]
fn warns_that_write_only_keywords_are_stored() {
    let warnings = |group: &str, field: Json| {
        let mut description = json!({ "kind": "resource" });
        description[group] = object(json!({ "password": field }));
        schema_warnings(&package(vec![script("user.ts", "user.ts", &[], description)]), Tool::Terraform)
    };

    for keyword in ["writeOnly", "x-write-only"] {
        assert!(warnings("props", json!({ keyword: true }))[0].contains("into the top-level `writeOnly` object"));
        assert!(warnings("state", json!({ keyword: true })).is_empty());

        assert!(warnings("props", json!({ keyword: false })).is_empty());
        assert!(warnings("writeOnlyProps", json!({ keyword: true })).is_empty());
    }
    assert!(warnings("props", object(json!({ "writeOnly": true }))).is_empty());
}
