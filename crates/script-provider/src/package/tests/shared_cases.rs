//! Runs the lifecycle cases that the script library's test helper must pass too.

use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
use serde_json::{Map, Value as Json, json};

use super::{PackageFixture, state_json};
use crate::client::values;

fn entries(object: &Json) -> impl Iterator<Item = (&String, &Json)> {
    object.as_object().into_iter().flatten()
}

fn set_case_responses(fixture: &PackageFixture, case: &Json, server: &Json, once: &Json) {
    let part = |name: &str| -> Map<_, _> {
        let declared = entries(server).filter(|(field, _)| case[name].get(field).is_some());
        declared.map(|(field, value)| (field.clone(), value.clone())).collect()
    };
    let mut state = part("state");
    let read = json!({ "result": { "props": part("props"), "state": state } });
    state.extend(entries(once).map(|(field, value)| (field.clone(), value.clone())));
    let written = json!({ "result": { "id": "x", "state": state } });
    fixture.set_responses(&json!({ "read": read, "create": written, "update": written }));
}

fn without_nulls(value: &Json) -> Json {
    match value {
        Json::Array(items) => items.iter().map(without_nulls).collect(),
        Json::Object(fields) => {
            fields.iter().filter(|(_, it)| !it.is_null()).map(|(name, it)| (name, without_nulls(it))).collect()
        }
        other => other.clone(),
    }
}

#[needs(deno)]
#[tokio::test]
async fn planner_passes_shared_cases() {
    let cases: Vec<Json> =
        serde_json::from_str(include_str!("../../../../../libraries/typescript/tests/lifecycle_cases.json")).unwrap();
    for case in &cases {
        let required = case.get("required").cloned().unwrap_or(json!([]));
        let props = json!({ "type": "object", "properties": case["props"], "required": required });
        let state = case.get("state").map(|state| json!({ "type": "object", "properties": state }));
        let fixture = PackageFixture::new(json!({ "kind": "resource", "props": props, "state": state })).await;
        let (mut server, mut state) = (&Json::Null, None);
        for step in case["steps"].as_array().unwrap() {
            let label = format!("{}: {step}", case["name"]);
            server = step.get("server").unwrap_or(server);
            set_case_responses(&fixture, case, server, &step["once"]);
            if let Some(config) = step.get("plan").or(step.get("apply")) {
                let config = fixture.config(config);
                let plan = fixture.plan_ok(&config, state.as_ref()).await;
                let action = if plan.action == Action::NoOp { "none".to_owned() } else { plan.action.to_string() };
                assert!(step.get("action").is_none_or(|expected| *expected == action), "{action} in {label}");
                for (name, expected) in entries(&step["planned"]) {
                    let planned = plan.after.attribute(name).unwrap();
                    assert!(planned.is_known() && values::to_json(planned) == *expected, "{planned:?} in {label}");
                }
                if step.get("apply").is_some() {
                    let applied = fixture.resource().apply(&plan, &config).await;
                    assert_eq!(applied.report.failed(), step["fails"] == true, "{:?} in {label}", applied.report);
                    state = applied.value;
                }
            } else if step["import"] == true {
                state = fixture.resource().import("x").await.value;
            } else {
                state = Some(fixture.refresh_ok(&state.unwrap()).await);
            }
            for (name, expected) in entries(&step["stored"]) {
                assert_eq!(&without_nulls(&state_json(state.as_ref().unwrap())[name]), expected, "{name} in {label}");
            }
        }
    }
}
