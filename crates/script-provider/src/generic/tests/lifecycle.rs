//! From creation to deletion.

use denobridge_core::cty::Value;
use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
use serde_json::json;

use super::{ProviderFixture, attribute, value};

#[needs(deno)]
#[tokio::test]
async fn full_lifecycle_sends_expected_requests() {
    run_lifecycle(ProviderFixture::new().await).await;
}

#[needs(deno)]
#[tokio::test]
async fn full_lifecycle_with_reencoding() {
    run_lifecycle(ProviderFixture::with_reencoding().await).await;
}

async fn run_lifecycle(fixture: ProviderFixture) {
    fixture.set_responses(&json!({
        "create": { "result": { "id": "x", "state": { "n": 1 }, "sensitiveState": { "token": "t0" } } },
        "modifyPlan": { "result": { "noChanges": true } },
    }));
    let first = fixture.config_with_props(&json!({ "color": "red", "none": null }));
    let state = fixture.apply_ok(&first, None).await;
    assert_eq!(attribute(&state, "id"), &Value::string("x"));
    assert_eq!(attribute(&state, "state"), &value(&json!({ "n": 1 })));
    assert_eq!(attribute(&state, "write_only_props_version"), &Value::number(1));
    let next = r#""nextProps":{"color":"red","none":null}"#;
    let expected_calls = format!(
        r#"modifyPlan {{"id":null,"planType":"create",{next},"currentProps":null,"currentState":null,"currentSensitiveState":null}}"#
    );
    let create = r#"create {"props":{"color":"red","none":null}}"#.to_owned();
    assert_eq!(fixture.take_calls(), [expected_calls.clone(), expected_calls, create]);

    let (state, _) = fixture.refresh(&state).await;
    let state = state.unwrap();
    let read = r#"read {"id":"x","props":{"color":"red","none":null},"state":{"n":1},"sensitiveState":{"token":"t0"}}"#;
    assert_eq!(fixture.take_calls(), [read]);
    assert_eq!(fixture.plan_ok(&first, Some(&state)).await.action, Action::NoOp);
    assert!(fixture.take_calls().is_empty(), "a plan without changes asks nothing");

    let second = fixture.config_with_props(&json!({ "color": "green", "none": null }));
    let plan = fixture.plan_ok(&second, Some(&state)).await;
    assert_eq!(plan.action, Action::Update);
    assert_eq!(plan.after.attribute("id"), Some(&Value::string("x")), "the id stays known");
    assert!(!plan.after.attribute("state").unwrap().is_known());
    let state = fixture.apply_ok(&second, Some(&state)).await;
    let calls = fixture.take_calls();
    let current =
        r#""currentProps":{"color":"red","none":null},"currentState":{"n":1},"currentSensitiveState":{"token":"t0"}"#;
    let update = format!(r#"update {{"id":"x","nextProps":{{"color":"green","none":null}},{current}}}"#);
    assert_eq!(calls.last().unwrap(), &update);
    assert_eq!(attribute(&state, "state"), &value(&json!({ "made": true })));
    assert!(attribute(&state, "sensitive_state").is_null());

    let (left, diagnostics) = fixture.destroy(&state).await;
    assert!(left.is_none() && diagnostics.is_empty());
    let calls = fixture.take_calls();
    let props = r#""props":{"color":"green","none":null},"state":{"made":true},"sensitiveState":null"#;
    assert_eq!(calls[1], format!(r#"delete {{"id":"x",{props}}}"#));
    assert!(calls[0].contains(r#""planType":"delete","nextProps":null"#), "{}", calls[0]);
}

#[needs(deno)]
#[tokio::test]
async fn detects_drift_and_deletion() {
    let fixture = ProviderFixture::new().await;
    let config = fixture.config_with_props(&json!({ "color": "red" }));
    let state = fixture.apply_ok(&config, None).await;
    fixture
        .set_responses(&json!({ "read": { "result": { "props": { "color": "blue" }, "state": { "made": false } } } }));
    let (found, _) = fixture.refresh(&state).await;
    let found = found.unwrap();
    assert_eq!(attribute(&found, "props"), &value(&json!({ "color": "blue" })));
    assert_eq!(found.private, state.private);
    assert_eq!(fixture.plan_ok(&config, Some(&found)).await.action, Action::Update);

    let warning = json!([{ "severity": "warning", "summary": "gone", "detail": "since yesterday" }]);
    fixture.set_responses(&json!({ "read": { "result": { "exists": false, "diagnostics": warning } } }));
    let (found, diagnostics) = fixture.refresh(&state).await;
    assert!(found.is_none());
    assert_eq!(fixture.render_diagnostics(&diagnostics), "warning at []: gone\nsince yesterday");
}

#[needs(deno)]
#[tokio::test]
async fn second_plan_is_empty() {
    assert_second_plan_empty(ProviderFixture::new().await).await;
}

#[needs(deno)]
#[tokio::test]
async fn second_plan_is_empty_with_reencoding() {
    assert_second_plan_empty(ProviderFixture::with_reencoding().await).await;
}

async fn assert_second_plan_empty(fixture: ProviderFixture) {
    for extra in [
        json!(["a", "b"]),
        json!([]),
        json!(0.1),
        serde_json::from_str("9007199254740993").unwrap(),
        serde_json::from_str("123456789012345678901234567890").unwrap(),
        json!({ "k": "v" }),
        json!([1, "a", null]),
        json!([{ "a": 1 }, { "b": "2" }]),
        json!(null),
        json!("cafe\u{301}"),
        json!({}),
    ] {
        let config = fixture.config_with_props(&json!({ "extra": extra }));
        let state = fixture.apply_ok(&config, None).await;
        let (state, diagnostics) = fixture.refresh(&state).await;
        let summaries: Vec<&str> = diagnostics.iter().map(|diagnostic| diagnostic.summary.as_str()).collect();
        let is_rounded = extra.as_f64().is_some_and(|number| number > 1e15);
        assert_eq!(summaries, Vec::from_iter(is_rounded.then_some("The script rounded an integer")), "{extra}");
        assert_eq!(fixture.plan_ok(&config, state.as_ref()).await.action, Action::NoOp, "{extra}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn sets_and_maps_keep_types() {
    use denobridge_core::cty::Type;
    let fixture = ProviderFixture::new().await;
    let set = Value::set(Type::String, [Value::string("b"), Value::string("a")]);
    let map = Value::map(Type::Number, [("k", Value::number(1))]);
    let config = fixture.config(&[("props", Value::object([("set", set), ("map", map)]))]);
    let state = fixture.apply_ok(&config, None).await;
    assert!(fixture.take_calls().last().unwrap().contains(r#""set":["a","b"]"#));
    let (state, _) = fixture.refresh(&state).await;
    assert_eq!(fixture.plan_ok(&config, state.as_ref()).await.action, Action::NoOp);
}

#[needs(deno)]
#[tokio::test]
async fn missing_props_become_empty_object() {
    let fixture = ProviderFixture::new().await;
    let config = fixture.config(&[]);
    let state = fixture.apply_ok(&config, None).await;
    assert!(attribute(&state, "props").is_null());
    assert_eq!(fixture.take_calls().last().unwrap(), r#"create {"props":{}}"#);
    let (state, _) = fixture.refresh(&state).await;
    assert!(fixture.take_calls()[0].contains(r#""props":{}"#));
    assert_eq!(fixture.plan_ok(&config, state.as_ref()).await.action, Action::NoOp);
}

#[needs(deno)]
#[tokio::test]
async fn import_by_json_id() {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({ "read": { "result": { "props": { "color": "blue" }, "state": { "n": 1 } } } }));
    let dir = fixture.dir.path().to_str().unwrap();
    let allow = [format!("read={dir}"), format!("write={dir}")];
    let id = json!({ "ID": "x", "path": fixture.script_path(), "permissions": { "Allow": allow } });
    let step = fixture.resource().import(&id.to_string()).await;
    assert!(!step.report.failed(), "{:?}", step.report.diagnostics);
    let state = step.value.unwrap();
    let (state, _) = match fixture.take_calls().as_slice() {
        // The host may leave the first read to us.
        [] => fixture.refresh(&state).await,
        calls => {
            assert_eq!(calls, [r#"read {"id":"x","props":null,"state":null,"sensitiveState":null}"#]);
            (Some(state), denobridge_core::Diagnostics::new())
        }
    };
    let state = state.unwrap();
    assert_eq!(attribute(&state, "props"), &value(&json!({ "color": "blue" })));
    assert!(attribute(&state, "write_only_props_version").is_null());
    let plan = fixture.plan_ok(&fixture.config_with_props(&json!({ "color": "blue" })), Some(&state)).await;
    assert_eq!(plan.action, Action::NoOp, "lists that were left out stay null");
}

#[needs(deno)]
#[tokio::test]
async fn equivalent_permissions_skip_script_update() {
    let fixture = ProviderFixture::new().await;
    let permissions = |json: serde_json::Value| fixture.config(&[("permissions", value(&json))]);
    let state = fixture.apply_ok(&permissions(json!({ "all": true })), None).await;
    fixture.take_calls();
    let config = permissions(json!({ "all": true, "allow": ["read"], "deny": [] }));
    let plan = fixture.plan_ok(&config, Some(&state)).await;
    assert_eq!(plan.action, Action::Update);
    assert_eq!(
        fixture.take_methods(),
        ["modifyPlan"],
        "allow is another permission, even if it says nothing beside all"
    );
    let config = permissions(json!({ "all": true, "allow": [], "deny": [] }));
    let after = fixture.apply_ok(&config, Some(&state)).await;
    assert_eq!(attribute(&after, "state"), attribute(&state, "state"));
    assert!(fixture.take_calls().is_empty());
}

#[needs(deno)]
#[tokio::test]
async fn rejects_non_json_import_id() {
    let fixture = ProviderFixture::new().await;
    let step = fixture.resource().import("record.json").await;
    insta::assert_snapshot!(fixture.render_diagnostics(&step.report.diagnostics), @r#"
    error at []: Invalid Import ID Format
    The import ID is not valid JSON: expected value at line 1 column 1.

    hint: use a JSON object such as
      {"id": "the-object", "path": "./script.ts", "permissions": {"allow": ["read"]}}
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn tolerates_extra_and_missing_state_attributes() {
    let fixture = ProviderFixture::new().await;
    let config = fixture.config_with_props(&json!({ "color": "red" }));
    let state = fixture.apply_ok(&config, None).await;
    let mut stored = fixture.resource().store(&state).unwrap();
    let attributes = stored.attributes.as_object_mut().unwrap();
    for absent in ["sensitive_state", "write_only_props", "write_only_props_version"] {
        attributes.remove(absent);
    }
    attributes.insert("of_another_release".to_owned(), json!(true));
    let step = fixture.resource().load(&stored).await;
    assert!(!step.report.failed(), "{:?}", step.report.diagnostics);
    let loaded = step.value.unwrap();
    assert_eq!(attribute(&loaded, "props"), attribute(&state, "props"));
    assert_eq!(fixture.plan_ok(&config, Some(&loaded)).await.action, Action::NoOp);
}

#[needs(deno)]
#[tokio::test]
async fn many_resources_share_one_process() {
    let fixture = ProviderFixture::new().await;
    let config = fixture.config_with_props(&json!({ "color": "red" }));
    for _ in 0..200 {
        fixture.apply_ok(&config, None).await;
    }
    let calls = fixture.take_raw_calls();
    let count = |method: &str| calls.iter().filter(|call| call["method"] == method).count();
    assert_eq!(count("create"), 200);
    assert_eq!(count("modifyPlan"), 1, "a script without modifyPlan is asked once");
    assert!(calls.iter().all(|call| call["pid"] == calls[0]["pid"]));
}
