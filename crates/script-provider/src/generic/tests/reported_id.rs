//! The `reportId` notification, from a script that does not use the library.

use denobridge_core::planning::Action;
use denobridge_framework::host::ResourceState;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{ProviderFixture, attribute};

async fn create(fixture: &ProviderFixture, report: Json, mut ending: Json) -> Option<ResourceState> {
    ending["reportId"] = report;
    fixture.set_responses(&json!({ "create": ending }));
    fixture.apply(&fixture.config_with_props(&json!({})), None).await.0
}

fn error_response() -> Json {
    json!({ "error": { "code": -32000, "message": "not ready" } })
}

#[needs(deno)]
#[tokio::test]
async fn failed_create_taints_object() {
    let fixture = ProviderFixture::new().await;
    for ending in [
        error_response(),
        json!({ "result": { "diagnostics": [{ "severity": "error", "summary": "not ready" }] } }),
        json!({ "result": [] }),
        json!({ "result": { "id": true } }),
        json!({ "raw": r#"{"jsonrpc":"2.0","id":ID,"result":{oops}}"# }),
        json!({ "exit": 3 }),
    ] {
        let state = create(&fixture, json!({ "id": 7 }), ending.clone()).await;
        assert!(state.is_some_and(|state| state.tainted && attribute(&state, "id").as_str() == Some("7")), "{ending}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn returned_id_takes_precedence() {
    let fixture = ProviderFixture::new().await;
    for (result, id) in [(json!({ "id": "final" }), "final"), (json!({}), "early")] {
        let state = create(&fixture, json!({ "id": "early" }), json!({ "result": result })).await.unwrap();
        assert_eq!((attribute(&state, "id").as_str(), state.tainted), (Some(id), false));
    }
}

#[needs(deno)]
#[tokio::test]
async fn ignores_invalid_reported_ids() {
    let fixture = ProviderFixture::new().await;
    for report in [json!({}), json!({ "id": "" }), json!({ "id": "other", "requestId": 999 })] {
        assert!(create(&fixture, report.clone(), error_response()).await.is_none(), "{report}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn untainted_object_needs_update_until_refreshed() {
    let fixture = ProviderFixture::new().await;
    let mut state = create(&fixture, json!({ "id": "x" }), error_response()).await.unwrap();
    state.tainted = false;
    let config = fixture.config_with_props(&json!({}));
    let updated = fixture.apply_ok(&config, Some(&state)).await;
    assert_eq!(fixture.take_methods().last().unwrap(), "update");
    for settled in [updated, fixture.refresh(&state).await.0.unwrap()] {
        assert_eq!(fixture.plan_ok(&config, Some(&settled)).await.action, Action::NoOp);
    }
}
