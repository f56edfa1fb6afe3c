//! The `timeouts` block.

use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{PackageFixture, state_json};

fn description(missing_methods: &[&str]) -> Json {
    json!({
        "kind": "resource",
        "props": { "properties": {}, "x-component": { "timeouts": true, "missingMethods": missing_methods } },
        "state": { "properties": { "made": { "type": "boolean" } } },
    })
}

#[needs(deno)]
#[tokio::test]
async fn edited_timeouts_only_change_the_state() {
    for missing_methods in [&[][..], &["update"]] {
        let fixture = PackageFixture::new(description(missing_methods)).await;
        let created = fixture.apply_ok(&json!({}), None).await;
        fixture.take_calls();

        let config = json!({ "timeouts": { "delete": "1h30m" } });
        let updated = fixture.apply_ok(&config, Some(&created)).await;
        assert_eq!(fixture.take_calls(), Vec::<String>::new());

        let (refreshed, _) = fixture.refresh(&updated).await;
        assert_eq!(fixture.plan_ok(&fixture.config(&config), refreshed.as_ref()).await.action, Action::NoOp);
    }
}

#[needs(deno)]
#[tokio::test]
async fn timed_out_create_keeps_its_id() {
    let fixture = PackageFixture::new(description(&[])).await;
    fixture.set_responses(&json!({ "create": { "reportId": { "id": "slow" }, "raw": "" } }));

    let config = fixture.config(&json!({ "timeouts": { "create": "3s" } }));
    let (state, diagnostics) = fixture.apply(&config, None).await;

    assert!(fixture.render_diagnostics(&diagnostics).contains("timed out after 3s (`timeouts.create`)"));
    assert_eq!(state_json(&state.unwrap())["id"], "slow");
}

#[needs(deno)]
#[tokio::test]
async fn rejects_invalid_durations() {
    let fixture = PackageFixture::new(description(&[])).await;

    let (_, diagnostics) = fixture.plan(&fixture.config(&json!({ "timeouts": { "read": "soon" } })), None).await;
    assert!(fixture.render_diagnostics(&diagnostics).starts_with("error at [timeouts.read]: Invalid timeout"));
}

#[needs(deno)]
#[tokio::test]
async fn declared_prop_takes_precedence() {
    let mut description = description(&[]);
    description["props"]["properties"]["timeouts"] = json!({ "properties": { "read": { "type": "string" } } });
    let fixture = PackageFixture::new(description).await;

    fixture.apply_ok(&json!({ "timeouts": { "read": "soon" } }), None).await;
    assert_eq!(fixture.take_calls().pop().unwrap(), r#"create {"props":{"timeouts":{"read":"soon"}}}"#);
}
