//! Actions, which Terraform has from 1.14 on.

use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::super::{ACTION, ProviderFixture};
use super::{error_diagnostics, warning_diagnostics};

async fn invoke(response: Json) -> (ProviderFixture, Vec<String>, String) {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({ "invoke": response }));
    let action = fixture.host.action(ACTION, "a").unwrap();
    let config = action.config(&fixture.component_config(&json!({ "n": 1 }))).unwrap();
    let step = action.invoke(&config).await;
    let text = fixture.render_diagnostics(&step.report.diagnostics);
    (fixture, step.value, text)
}

#[needs(deno)]
#[tokio::test]
async fn runs_once_and_not_during_plan() {
    let fixture = ProviderFixture::new().await;
    let action = fixture.host.action(ACTION, "a").unwrap();
    let config = action.config(&fixture.component_config(&json!({ "n": 1 }))).unwrap();
    action.plan(&config).await.expect_ok();
    assert_eq!(fixture.take_calls(), Vec::<String>::new());
    assert_eq!(action.invoke(&config).await.expect_ok(), Vec::<String>::new());
    assert_eq!(fixture.take_calls(), [r#"invoke {"props":{"n":1}}"#]);
}

#[needs(deno)]
#[tokio::test]
async fn progress_precedes_completion_in_order() {
    let messages: Vec<String> = (0..200).map(|step| format!("step {step}")).collect();
    let (_, progress, text) = invoke(json!({ "result": { "done": true }, "progress": messages })).await;
    assert_eq!((progress, text.as_str()), (messages, ""));
    let (_, progress, _) = invoke(json!({ "result": {}, "progress": ["half way\r", "all the way\r\n"] })).await;
    assert_eq!(progress, ["half way", "all the way"]);
}

#[needs(deno)]
#[tokio::test]
async fn succeeds_unless_done_is_false() {
    for done in [json!({ "done": true }), json!({}), json!(null), json!({ "diagnostics": [] })] {
        let (_, _, text) = invoke(json!({ "result": done })).await;
        assert_eq!(text, "", "{done}");
    }
    let (_, _, text) = invoke(json!({ "result": { "diagnostics": warning_diagnostics() } })).await;
    assert_eq!(text, "warning at []: slow\nd");
    let (_, _, text) = invoke(json!({ "result": { "done": false } })).await;
    insta::assert_snapshot!(text, @"
    error at []: Failed to invoke action
    Script FOLDER/played.ts did not complete the operation: it returned `done: false`.
    ");
    let (_, _, text) = invoke(json!({ "result": { "done": false, "diagnostics": error_diagnostics() } })).await;
    assert_eq!(text, "error at [props[\"n\"]]: broken\nd");
}

#[needs(deno)]
#[tokio::test]
async fn reports_progress_before_failure() {
    let error = json!({ "code": -32000, "message": "out of paper" });
    let (_, progress, text) = invoke(json!({ "error": error, "progress": ["page 1", "page 2"] })).await;
    assert_eq!(progress, ["page 1", "page 2"]);
    assert!(text.contains("out of paper"), "{text}");
}
