//! A script's `validate` method overrules its JSON Schema.

use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::PackageFixture;

async fn fixture(has_library: bool) -> PackageFixture {
    let props = json!({
        "properties": { "siteName": { "type": "string", "pattern": "^[a-z]+$" } },
        "x-component": { "validate": has_library },
    });
    PackageFixture::new(json!({ "kind": "resource", "props": props })).await
}

/// Returns the diagnostics of a plan in which `validate` returns `verdict`.
async fn plan(fixture: &PackageFixture, name: &str, verdict: Json) -> String {
    fixture.set_responses(&json!({ "validate": { "result": verdict } }));

    let (_, diagnostics) = fixture.plan(&fixture.config(&json!({ "site_name": name })), None).await;
    fixture.render_diagnostics(&diagnostics)
}

#[needs(deno)]
#[tokio::test]
async fn matching_values_need_no_call() {
    let fixture = fixture(true).await;

    assert_eq!(plan(&fixture, "a", Json::Null).await, "");
    assert!(!fixture.take_calls().iter().any(|call| call.starts_with("validate")));
}

#[needs(deno)]
#[tokio::test]
async fn library_decides_on_violations() {
    let fixture = fixture(true).await;
    assert_eq!(plan(&fixture, "A", json!({ "issues": [] })).await, "");

    let rejected = json!({ "issues": [{ "path": ["siteName"], "message": "Too short" }] });
    assert_eq!(
        plan(&fixture, "B", rejected).await,
        "error at [site_name]: Invalid attribute value\n`site_name`: Too short"
    );

    let undecided = json!({ "issues": [], "unchecked": [{ "path": [] }] });
    assert!(plan(&fixture, "C", undecided).await.contains("must match the pattern"));
    assert!(plan(&fixture, "D", json!({})).await.contains("Failed to validate"));
}

#[needs(deno)]
#[tokio::test]
async fn json_schema_decides_without_library() {
    let fixture = fixture(false).await;

    assert!(plan(&fixture, "A", json!({ "issues": [] })).await.contains("must match the pattern"));
    assert!(fixture.take_calls().is_empty());
}

#[needs(deno)]
#[tokio::test]
async fn state_may_repeat_the_id() {
    let fixture = fixture(false).await;

    for (id, warns) in [(json!("7"), false), (json!(7), false), (json!("8"), true)] {
        fixture.set_responses(&json!({ "create": { "result": { "id": "7", "state": { "id": id } } } }));
        let (_, diagnostics) = fixture.apply(&fixture.config(&json!({})), None).await;
        assert_eq!(!diagnostics.is_empty(), warns, "{id}");
    }
}
