//! Scripts that declare missing methods or `alwaysPlan` in `health`.

use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
use serde_json::json;

use super::{ProviderFixture, attribute, value};

#[needs(deno)]
#[tokio::test]
async fn only_edited_props_replace_without_update() {
    let fixture = ProviderFixture::new().await;
    let health = json!({ "ok": true, "missingMethods": ["read", "update", "delete"] });
    fixture.set_responses(&json!({ "health": { "result": health } }));

    let props = ("props", value(&json!({ "size": 1 })));
    let detects_edits = ("detect_script_changes", value(&json!(true)));
    let created = fixture.apply_ok(&fixture.config(&[props.clone(), detects_edits.clone()]), None).await;

    let script = std::fs::read_to_string(fixture.script_path()).unwrap();
    std::fs::write(fixture.script_path(), format!("{script}\n// edited\n")).unwrap();
    let permissions = ("permissions", value(&json!({ "all": true })));
    let edited = fixture.config(&[props, detects_edits, permissions]);
    assert_eq!(fixture.plan_ok(&edited, Some(&created)).await.action, Action::Update);

    let updated = fixture.apply_ok(&edited, Some(&created)).await;
    assert_eq!(attribute(&updated, "state"), attribute(&created, "state"));
    assert_eq!(fixture.plan_ok(&edited, Some(&updated)).await.action, Action::NoOp);

    let resized = fixture.config_with_props(&json!({ "size": 2 }));
    assert_eq!(fixture.plan_ok(&resized, Some(&updated)).await.action, Action::Replace);

    assert!(fixture.refresh(&updated).await.0.is_some());
    assert!(fixture.destroy(&updated).await.0.is_none());
    let writes: Vec<_> = fixture.take_methods().into_iter().filter(|method| method != "modifyPlan").collect();
    assert_eq!(writes, ["create"]);
}

#[needs(deno)]
#[tokio::test]
async fn always_plan_changes_an_unedited_object() {
    let fixture = ProviderFixture::new().await;
    let respond = |result| {
        let health = json!({ "ok": true, "alwaysPlan": true });
        fixture.set_responses(&json!({ "health": { "result": health }, "modifyPlan": { "result": result } }));
    };
    let config = fixture.config_with_props(&json!({}));
    respond(json!({}));
    let created = fixture.apply_ok(&config, None).await;

    for (result, action) in [
        (json!({ "plannedState": { "made": true } }), Action::NoOp),
        (json!({ "plannedState": { "made": false } }), Action::Update),
        (json!({ "requiresReplacement": true }), Action::Replace),
    ] {
        respond(result.clone());
        assert_eq!(fixture.plan_ok(&config, Some(&created)).await.action, action, "{result}");
    }

    respond(json!({ "requiresUpdate": true }));
    fixture.take_calls();
    fixture.apply_ok(&config, Some(&created)).await;
    assert_eq!(fixture.take_methods().last().unwrap(), "update");
}

#[needs(deno)]
#[tokio::test]
async fn always_plan_accepts_a_partial_state() {
    let fixture = ProviderFixture::new().await;
    let state = json!({ "digest": "1", "time": "noon" });
    fixture.set_responses(&json!({
        "health": { "result": { "ok": true, "alwaysPlan": true } },
        "modifyPlan": { "result": { "plannedState": { "digest": "1" } } },
        "create": { "result": { "id": "x", "state": state } },
    }));
    let config = fixture.config_with_props(&json!({}));

    let created = fixture.apply_ok(&config, None).await;

    assert_eq!(attribute(&created, "state"), &value(&state));
    assert_eq!(fixture.plan_ok(&config, Some(&created)).await.action, Action::NoOp);
}
