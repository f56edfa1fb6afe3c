//! What modifyPlan is asked and what may be answered.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_framework::host::ResourceState;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{ProviderFixture, attribute, value};

/// An object with props {"n": 1}.
async fn setup_resource() -> (ProviderFixture, ResourceState) {
    let fixture = ProviderFixture::new().await;
    let state = fixture.apply_ok(&fixture.config_with_props(&json!({ "n": 1 })), None).await;
    // Forgets that the script had no modifyPlan.
    let text = std::fs::read_to_string(fixture.script_path()).unwrap();
    std::fs::write(fixture.script_path(), format!("{text}\n// changed\n")).unwrap();
    fixture.take_calls();
    (fixture, state)
}

fn set_plan_response(fixture: &ProviderFixture, response: &Json) {
    fixture.set_responses(&json!({ "modifyPlan": { "result": response } }));
}

#[needs(deno)]
#[tokio::test]
async fn detects_newly_added_modify_plan() {
    let (fixture, state) = setup_resource().await;
    set_plan_response(&fixture, &json!({ "requiresReplacement": true }));
    let plan = fixture.plan_ok(&fixture.config_with_props(&json!({ "n": 2 })), Some(&state)).await;
    assert_eq!(plan.action, Action::Replace);
    assert_eq!(plan.requires_replace[0].to_string(), "props");
    assert_eq!(fixture.take_methods(), ["modifyPlan", "modifyPlan"], "the replacement is planned as a creation too");
}

#[needs(deno)]
#[tokio::test]
async fn equivalent_prop_types_plan_no_change() {
    let fixture = ProviderFixture::new().await;
    let strings = |items: &[&str]| items.iter().map(Value::string).collect::<Vec<_>>();
    let tags = |tags: Value| fixture.config(&[("props", Value::object([("tags", tags)]))]);
    let state = fixture.apply_ok(&tags(Value::list(Type::String, strings(&["a", "b"]))), None).await;
    let same = [Value::tuple(strings(&["a", "b"])), Value::set(Type::String, strings(&["b", "a"]))];
    for same in same {
        assert_eq!(fixture.plan_ok(&tags(same), Some(&state)).await.action, Action::NoOp);
    }
    let other = Value::tuple(strings(&["b", "a"]));
    assert_eq!(fixture.plan_ok(&tags(other), Some(&state)).await.action, Action::Update);
}

#[needs(deno)]
#[tokio::test]
async fn sends_unknown_values_as_null_with_paths() {
    let fixture = ProviderFixture::new().await;
    set_plan_response(&fixture, &json!({ "noChanges": true }));
    let props = Value::object([
        ("known", Value::string("k")),
        ("late", Value::unknown(Type::String)),
        ("list", Value::tuple([Value::unknown(Type::Dynamic)])),
    ]);
    fixture.plan_ok(&fixture.config(&[("props", props)]), None).await;
    let requested = fixture.take_calls().remove(0);
    assert!(requested.contains(r#""nextProps":{"known":"k","late":null,"list":[null]}"#), "{requested}");
    assert!(requested.contains(r#""unknownPaths":[["nextProps","late"],["nextProps","list",0]]"#), "{requested}");
    fixture.plan_ok(&fixture.config(&[("props", Value::unknown(Type::Dynamic))]), None).await;
    let requested = fixture.take_calls().remove(0);
    assert!(
        requested.contains(r#""nextProps":{},"#) && requested.contains(r#""unknownPaths":[["nextProps"]]"#),
        "{requested}"
    );
}

#[needs(deno)]
#[tokio::test]
async fn hides_schema_errors_for_unknown_values() {
    let fixture = ProviderFixture::new().await;
    let issue = |path: Json| json!({ "severity": "error", "summary": "Zod Validation Issue", "detail": "expected string", "propPath": path });
    set_plan_response(
        &fixture,
        &json!({ "diagnostics": [issue(json!(["props", "late"])), issue(json!(["nextProps", "late", "x"]))] }),
    );
    let props = Value::object([("known", Value::string("k")), ("late", Value::unknown(Type::String))]);
    let config = fixture.config(&[("props", props)]);
    let (plan, diagnostics) = fixture.plan(&config, None).await;
    assert!(plan.is_some() && diagnostics.is_empty(), "{diagnostics:?}");
    set_plan_response(&fixture, &json!({ "diagnostics": [issue(json!(["props", "known"]))] }));
    let (plan, _) = fixture.plan(&config, None).await;
    assert!(plan.is_none());
}

#[needs(deno)]
#[tokio::test]
async fn calls_modify_plan_without_permissions() {
    let fixture = ProviderFixture::new().await;
    let script = fixture.dir.path().join("bare.ts");
    let text = include_str!("testdata/played.ts");
    // No permission at all: it can neither write down calls nor read answers.
    let text = text.replace("Deno.writeTextFileSync", "((..._: unknown[]) => {})").replace("answers[method] ??", "");
    let response = r#"if (method === "modifyPlan") return { result: { diagnostics: [{ severity: "warning", summary: "asked" }] } };"#;
    std::fs::write(&script, text.replace("switch (method) {", &format!("{response}\n  switch (method) {{"))).unwrap();
    let config = Value::object([("path", Value::string(script.to_str().unwrap()))]);
    let config = fixture.resource().config(&config).unwrap();
    let (plan, diagnostics) = fixture.plan(&config, None).await;
    assert!(plan.is_some());
    assert_eq!(fixture.render_diagnostics(&diagnostics), "warning at []: asked\n");
}

#[needs(deno)]
#[tokio::test]
async fn calls_modify_plan_for_every_change() {
    let (fixture, state) = setup_resource().await;
    set_plan_response(&fixture, &json!({ "requiresReplacement": true }));
    let props = value(&json!({ "n": 1 }));
    let config = fixture.config(&[("props", props.clone()), ("config_file", Value::string("/dev/null"))]);
    let plan = fixture.plan_ok(&config, Some(&state)).await;
    assert_eq!(plan.action, Action::Replace);
    assert_eq!(plan.requires_replace[0].to_string(), "config_file");
    let config = fixture.config(&[("props", props), ("write_only_props", value(&json!({ "secret": "s" })))]);
    let plan = fixture.plan_ok(&config, Some(&state)).await;
    assert_eq!(plan.action, Action::Replace);
    assert!(!fixture.take_calls().join("").contains("secret"), "write-only props are not part of plans");
}

#[needs(deno)]
#[tokio::test]
async fn reports_diagnostics_and_fails_on_errors() {
    let (fixture, state) = setup_resource().await;
    let warning = json!([{ "severity": "warning", "summary": "careful", "detail": "d" }]);
    let changed = fixture.config_with_props(&json!({ "n": 2 }));
    for response in [
        json!({ "noChanges": true, "diagnostics": warning }),
        json!({ "requiresReplacement": true, "diagnostics": warning }),
        json!({ "requiresReplacement": false, "diagnostics": warning }),
        json!({ "modifiedProps": { "n": 2 }, "diagnostics": warning }),
        json!({ "diagnostics": warning }),
    ] {
        set_plan_response(&fixture, &response);
        let (plan, diagnostics) = fixture.plan(&changed, Some(&state)).await;
        assert!(
            plan.is_some() && fixture.render_diagnostics(&diagnostics).contains("careful"),
            "{response}: {diagnostics:?}"
        );
    }
    let error = json!([{ "severity": "error", "summary": "no", "detail": "d" }]);
    set_plan_response(&fixture, &json!({ "noChanges": true, "diagnostics": error }));
    let (plan, diagnostics) = fixture.plan(&changed, Some(&state)).await;
    assert!(plan.is_none());
    assert_eq!(fixture.render_diagnostics(&diagnostics), "error at []: no\nd");
}

#[needs(deno)]
#[tokio::test]
async fn modified_props_must_match_config_or_state() {
    let (fixture, state) = setup_resource().await;
    let changed = fixture.config_with_props(&json!({ "n": 2 }));
    set_plan_response(&fixture, &json!({ "modifiedProps": { "n": 2 } }));
    assert_eq!(fixture.plan_ok(&changed, Some(&state)).await.action, Action::Update);
    set_plan_response(&fixture, &json!({ "modifiedProps": { "n": 1 } }));
    assert_eq!(fixture.plan_ok(&changed, Some(&state)).await.action, Action::NoOp);
    set_plan_response(&fixture, &json!({ "modifiedProps": { "n": 3 } }));
    let (plan, diagnostics) = fixture.plan(&changed, Some(&state)).await;
    assert!(plan.is_none());
    insta::assert_snapshot!(fixture.render_diagnostics(&diagnostics), @r#"
    error at [props]: Failed to modify the plan
    Script FOLDER/played.ts changes `props.n` in `modifiedProps`. Terraform and Pulumi do not let a provider change a configured value.

    hint: only add props that the configuration omits, or return the current props to plan no change
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn defaults_do_not_cause_drift() {
    let (fixture, state) = setup_resource().await;
    let changed = fixture.config_with_props(&json!({ "n": 2 }));
    set_plan_response(&fixture, &json!({ "modifiedProps": { "size": "small" } }));
    let plan = fixture.plan_ok(&changed, Some(&state)).await;
    let updated = fixture.resource().apply(&plan, &changed).await.expect_some();
    let refreshed = fixture.resource().refresh(&updated).await.expect_some();
    assert_eq!(fixture.plan_ok(&changed, Some(&refreshed)).await.action, Action::NoOp);
    fixture.destroy(&refreshed).await;
    let calls = fixture.take_calls();
    for method in ["update", "read", "delete"] {
        let has_default = |call: &String| call.starts_with(method) && call.contains(r#"{"n":2,"size":"small"}"#);
        assert!(calls.iter().any(has_default), "{method}: {calls:#?}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn plans_omitted_fields_as_unknown() {
    let (fixture, state) = setup_resource().await;
    let changed = fixture.config_with_props(&json!({ "n": 2 }));
    fixture.set_responses(&json!({
        "modifyPlan": { "result": { "plannedState": { "slug": "s" } } },
        "update": { "result": { "state": { "slug": "s", "made": "again" } } },
    }));
    let plan = fixture.plan_ok(&changed, Some(&state)).await;
    let planned = Value::object([("slug", Value::string("s")), ("made", Value::unknown(Type::Dynamic))]);
    assert_eq!(plan.after.attribute("state"), Some(&planned));
    let step = fixture.resource().apply(&plan, &changed).await;
    assert!(!step.report.failed(), "{:?}", step.report.diagnostics);
}

#[needs(deno)]
#[tokio::test]
async fn delete_ignores_modified_props() {
    let (fixture, state) = setup_resource().await;
    set_plan_response(&fixture, &json!({ "modifiedProps": { "n": 2 }, "requiresReplacement": true }));
    let (left, diagnostics) = fixture.destroy(&state).await;
    assert!(left.is_none() && diagnostics.is_empty(), "{diagnostics:?}");
}

#[needs(deno)]
#[tokio::test]
async fn apply_must_match_planned_state() {
    let (fixture, state) = setup_resource().await;
    let changed = fixture.config_with_props(&json!({ "n": 2 }));
    set_plan_response(&fixture, &json!({ "plannedState": { "made": true } }));
    let plan = fixture.plan_ok(&changed, Some(&state)).await;
    assert_eq!(plan.after.attribute("state"), Some(attribute(&state, "state")));
    let step = fixture.resource().apply(&plan, &changed).await;
    assert!(!step.report.failed(), "{:?}", step.report.diagnostics);
    set_plan_response(&fixture, &json!({ "plannedState": { "made": 5 } }));
    let (after, diagnostics) = fixture.apply(&changed, Some(&state)).await;
    insta::assert_snapshot!(fixture.render_diagnostics(&diagnostics), @r#"
    error at []: Failed to update resource
    Script FOLDER/played.ts returned a `state` from "update" that differs from the `plannedState` of "modifyPlan". Dependent resources were planned with incorrect values.

    Object ID: "x"

    hint: return a value in `plannedState` only if it cannot change during apply
    "#);
    assert_eq!(attribute(&after.unwrap(), "state"), &value(&json!({ "made": true })));
}

#[needs(deno)]
#[tokio::test]
async fn defers_modify_plan_for_unknown_script() {
    let fixture = ProviderFixture::new().await;
    let config = fixture.config(&[("permissions", Value::unknown(Type::Dynamic))]);
    let (plan, diagnostics) = fixture.plan(&config, None).await;
    assert!(plan.is_some() && diagnostics.is_empty(), "{diagnostics:?}");
    assert!(fixture.take_calls().is_empty());
}

#[needs(deno)]
#[tokio::test]
async fn script_change_detection_is_opt_in() {
    let fixture = ProviderFixture::new().await;
    let edit = || {
        let text = std::fs::read_to_string(fixture.script_path()).unwrap();
        std::fs::write(fixture.script_path(), text + "// edited\n").unwrap();
    };
    let unasked = fixture.config_with_props(&json!({ "n": 1 }));
    let state = fixture.apply_ok(&unasked, None).await;
    assert!(attribute(&state, "script_digest").is_null());
    edit();
    assert_eq!(fixture.plan_ok(&unasked, Some(&state)).await.action, Action::NoOp);

    // To begin with it is no reason to call the script.
    let requested =
        fixture.config(&[("props", value(&json!({ "n": 1 }))), ("detect_script_changes", Value::bool(true))]);
    fixture.take_raw_calls();
    let state = fixture.apply_ok(&requested, Some(&state)).await;
    assert_eq!(fixture.take_methods(), Vec::<String>::new());
    let before = attribute(&state, "script_digest").clone();
    assert!(before.as_str().unwrap().starts_with("sha256:"));
    assert_eq!(fixture.plan_ok(&requested, Some(&state)).await.action, Action::NoOp);

    edit();
    // A script that is edited once more before the apply does not break the plan.
    let plan = fixture.plan_ok(&requested, Some(&state)).await;
    assert_eq!(plan.action, Action::Update);
    assert!(!plan.after.attribute("script_digest").is_some_and(Value::is_known));
    edit();
    fixture.take_raw_calls();
    let state = fixture.apply_ok(&requested, Some(&state)).await;
    assert_eq!(fixture.take_methods(), ["modifyPlan", "update"]);
    assert_ne!(attribute(&state, "script_digest"), &before);
    assert_eq!(attribute(&state, "write_only_props_version"), &Value::number(1));
    assert_eq!(fixture.plan_ok(&requested, Some(&state)).await.action, Action::NoOp);
}

#[needs(deno)]
#[tokio::test]
async fn warns_about_edited_imports() {
    let fixture = ProviderFixture::new().await;
    let write = |name: &str, text: &str| std::fs::write(fixture.dir.path().join(name), text).unwrap();
    let script = std::fs::read_to_string(fixture.script_path()).unwrap() + "import 'client';\n";
    write("played.ts", &script);
    write("deno.json", r#"{ "imports": { "client": "./client.ts" } }"#);
    write("client.ts", "import './deep.ts'; import type { Size } from './types.ts'; export type { Size };");
    write("deep.ts", "export {};");
    write("types.ts", "export type Size = number;");

    let config = fixture.config(&[("detect_script_changes", Value::bool(true))]);
    let state = fixture.apply_ok(&config, None).await;

    // Types do not affect the object.
    write("types.ts", "export type Size = string;");
    assert!(fixture.plan(&config, Some(&state)).await.1.is_empty());

    // An update that does not call the script keeps the warning.
    write("deep.ts", "export const edited = true;");
    let config = config.with_attribute("detect_write_only_changes", Value::bool(false));
    let state = fixture.apply_ok(&config, Some(&state)).await;

    let (plan, diagnostics) = fixture.plan(&config, Some(&state)).await;
    assert_eq!(plan.unwrap().action, Action::NoOp);
    let text = fixture.render_diagnostics(&diagnostics);
    assert!(text.contains("FOLDER/played.ts imports ./deep.ts, which changed"), "{text}");

    write("played.ts", &(script + "// edited\n"));
    let state = fixture.apply_ok(&config, Some(&state)).await;
    assert!(fixture.plan(&config, Some(&state)).await.1.is_empty());
}
