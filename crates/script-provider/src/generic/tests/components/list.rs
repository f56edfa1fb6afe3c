//! The list resource, which Terraform has from 1.14 on.

use denobridge_core::cty::Value;
use denobridge_framework::host::ListedObject;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::super::{ProviderFixture, RESOURCE, attribute, value};
use super::{error_diagnostics, warning_diagnostics};

async fn list(fixture: &ProviderFixture, include_object: bool, limit: i64) -> (Vec<ListedObject>, String) {
    let list = fixture.host.list_resource(RESOURCE, "l").unwrap();
    let config = list.config(&fixture.component_config(&json!({ "tag": "t" }))).unwrap();
    let step = list.list(&config, include_object, limit).await;
    (step.value, fixture.render_diagnostics(&step.report.diagnostics))
}

fn list_item(id: &str) -> Json {
    json!({ "id": id, "displayName": format!("The {id}"), "props": { "n": 1 }, "state": { "made": true } })
}

#[needs(deno)]
#[tokio::test]
async fn fetches_all_pages() {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({ "list": [
        { "result": { "objects": [list_item("a"), { "id": "b" }], "cursor": { "after": "b" } } },
        { "result": { "objects": [], "cursor": 2 } },
        { "result": { "objects": [list_item("c")] } },
    ]}));
    let (found, text) = list(&fixture, false, 100).await;
    assert_eq!(text, "");
    let names: Vec<&str> = found.iter().map(|found| found.display_name.as_str()).collect();
    assert_eq!(names, ["The a", "b", "The c"]);
    assert_eq!(found[1].identity.attribute("id"), Some(&Value::string("b")));
    assert!(found[0].object.is_none());
    assert_eq!(
        fixture.take_calls(),
        [
            r#"list {"props":{"tag":"t"},"includeObject":false,"limit":100,"cursor":null}"#,
            r#"list {"props":{"tag":"t"},"includeObject":false,"limit":98,"cursor":{"after":"b"}}"#,
            r#"list {"props":{"tag":"t"},"includeObject":false,"limit":98,"cursor":2}"#,
        ]
    );
}

#[needs(deno)]
#[tokio::test]
async fn stops_paging_at_limit() {
    let fixture = ProviderFixture::new().await;
    fixture
        .set_responses(&json!({ "list": { "result": { "objects": [list_item("a"), list_item("b")], "cursor": 1 } } }));
    let (found, text) = list(&fixture, false, 2).await;
    assert_eq!((found.len(), text.as_str()), (2, ""));
    assert_eq!(fixture.take_methods(), ["list"]);
}

#[needs(deno)]
#[tokio::test]
async fn results_are_importable_by_identity() {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({ "list": { "result": { "objects": [list_item("a")] } } }));
    let (found, text) = list(&fixture, true, 10).await;
    assert_eq!(text, "");
    let whole = found[0].object.clone().unwrap();
    assert_eq!(whole.attribute("props"), Some(&value(&json!({ "n": 1 }))));
    assert_eq!(whole.attribute("state"), Some(&value(&json!({ "made": true }))));
    let read = json!({ "result": { "props": { "n": 1 }, "state": { "made": true } } });
    fixture.set_responses(&json!({ "read": read }));
    let state = fixture.resource().import_by_identity(&found[0].identity).await.expect_some();
    assert_eq!(attribute(&state, "id"), &Value::string("a"));
    assert_eq!(attribute(&state, "props"), &value(&json!({ "n": 1 })));
    assert_eq!(attribute(&state, "permissions"), whole.attribute("permissions").unwrap());
    let config = fixture.config_with_props(&json!({ "n": 1 }));
    let plan = fixture.plan_ok(&config, Some(&state)).await;
    assert_eq!(plan.action, denobridge_core::planning::Action::NoOp, "{plan:#?}");
}

#[needs(deno)]
#[tokio::test]
async fn invalid_response_stops_listing() {
    let fixture = ProviderFixture::new().await;
    for (response, message) in [
        (json!({}), "did not return `objects`"),
        (json!({ "objects": {} }), "`objects` must be an array, not an object"),
        (json!({ "objects": [list_item("a"), 1] }), "`objects[1]` must be an object, not a number"),
        (
            json!({ "objects": [{ "id": true }] }),
            "`objects[0].id` must be a non-empty string or a number, not a boolean",
        ),
        (json!({ "objects": [], "cursor": 1 }), "which would cause an infinite loop"),
        (json!({ "objects": [], "diagnostics": error_diagnostics() }), "broken"),
    ] {
        fixture.set_responses(&json!({ "list": { "result": response } }));
        let (_, text) = list(&fixture, false, 100).await;
        assert!(text.contains(message), "{response}: {text}");
    }
    let not_found = json!({ "error": { "code": -32601, "message": "Method not found" } });
    fixture.set_responses(&json!({ "list": not_found }));
    assert!(list(&fixture, false, 100).await.1.contains("does not implement list"));
}

#[needs(deno)]
#[tokio::test]
async fn forwards_page_and_object_warnings() {
    let fixture = ProviderFixture::new().await;
    let warned = json!({ "id": "a", "diagnostics": warning_diagnostics() });
    fixture
        .set_responses(&json!({ "list": { "result": { "objects": [warned], "diagnostics": warning_diagnostics() } } }));
    let (found, text) = list(&fixture, false, 100).await;
    assert_eq!(found.len(), 1);
    assert_eq!(text, "warning at []: slow\nd\n---\nwarning at []: slow\nd");
}
