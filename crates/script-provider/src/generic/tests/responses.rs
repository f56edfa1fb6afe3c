//! What scripts answer, right and wrong.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{ProviderFixture, attribute, value};

async fn create_with_response(
    response: Json,
) -> (ProviderFixture, Option<denobridge_framework::host::ResourceState>, String) {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({ "create": response }));
    let (state, diagnostics) = fixture.apply(&fixture.config_with_props(&json!({ "color": "red" })), None).await;
    let text = fixture.render_diagnostics(&diagnostics);
    (fixture, state, text)
}

fn error_diagnostics() -> Json {
    json!([{ "severity": "error", "summary": "half made", "detail": "clean up x" }])
}

fn warning_diagnostics() -> Json {
    json!([{ "severity": "warning", "summary": "slow", "detail": "d" }])
}

#[needs(deno)]
#[tokio::test]
async fn stores_created_object_despite_errors() {
    let (fixture, state, text) = create_with_response(
        json!({ "result": { "id": "x", "state": { "n": 1 }, "diagnostics": error_diagnostics() } }),
    )
    .await;
    assert_eq!(text, "error at []: half made\nclean up x");
    let state = state.unwrap();
    assert!(state.tainted);
    assert_eq!(attribute(&state, "id"), &Value::string("x"));
    assert_eq!(attribute(&state, "state"), &value(&json!({ "n": 1 })));
    fixture.set_responses(&json!({}));
    let again = fixture.plan_ok(&fixture.config_with_props(&json!({ "color": "red" })), Some(&state)).await;
    assert_eq!(again.action, Action::Replace);
}

#[needs(deno)]
#[tokio::test]
async fn stores_no_object_without_id() {
    let (_, state, text) = create_with_response(json!({ "result": { "diagnostics": error_diagnostics() } })).await;
    assert!(state.is_none());
    assert_eq!(text, "error at []: half made\nclean up x");
    let (_, state, text) = create_with_response(json!({ "result": { "state": {} } })).await;
    assert!(state.is_none());
    insta::assert_snapshot!(text, @r#"
    error at []: Failed to create resource
    Script FOLDER/played.ts did not return an `id` from "create", so the object cannot be managed. If the object was created, delete it manually.

    hint: return a non-empty string or a number as `id`
    "#);
    let (_, state, text) = create_with_response(json!({ "result": null })).await;
    assert!(state.is_none());
    assert!(text.contains("did not return an `id`"), "{text}");
}

#[needs(deno)]
#[tokio::test]
async fn numeric_ids_keep_precision() {
    let fixture = ProviderFixture::new().await;
    for (number, id) in [("0", "0"), ("18446744073709551617", "18446744073709551617"), ("1e+3", "1000")] {
        let response = json!({ "raw": format!(r#"{{"id":ID,"result":{{"id":{number}}}}}"#) });
        fixture.set_responses(&json!({ "create": response, "update": response }));
        let state = fixture.apply_ok(&fixture.config_with_props(&json!({ "n": 1 })), None).await;
        let state = fixture.apply_ok(&fixture.config_with_props(&json!({ "n": 2 })), Some(&state)).await;
        assert_eq!(attribute(&state, "id"), &Value::string(id));
    }
}

#[needs(deno)]
#[tokio::test]
async fn rejects_non_object_responses() {
    let (_, state, text) = create_with_response(json!({ "result": ["x"] })).await;
    assert!(state.is_none());
    insta::assert_snapshot!(text, @r#"
    error at []: Failed to create resource
    Script FOLDER/played.ts returned an invalid response to "create": expected an object, found an array.

    hint: this is a bug in the script; `denobridge contract` prints the expected format
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn error_includes_script_message_and_data() {
    let error = json!({ "code": -32010, "message": "already there", "data": { "since": "yesterday" } });
    let (_, state, text) = create_with_response(json!({ "error": error })).await;
    assert!(state.is_none());
    insta::assert_snapshot!(text, @r#"
    error at []: Failed to create resource
    Script FOLDER/played.ts reported an error.

    "create" failed: already there (code -32010)
    Error data: {"since":"yesterday"}
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn infers_types_for_any_state() {
    let state = json!({ "names": ["a", "b"], "mixed": [1, "a"], "none": [], "members": [{ "x": 1 }, { "x": "a" }] });
    let (_, state, text) = create_with_response(json!({ "result": { "id": "x", "state": state } })).await;
    assert_eq!(text, "");
    let state = state.unwrap();
    let ty = |name: &str| attribute(&state, "state").attribute(name).unwrap().ty();
    assert_eq!(ty("names"), Type::list(Type::String));
    assert_eq!(ty("mixed").to_string(), "tuple([number, string])");
    assert_eq!(ty("none"), Type::tuple([]));
    assert_eq!(ty("members").to_string(), "tuple([object({x = number}), object({x = string})])");
}

#[needs(deno)]
#[tokio::test]
async fn sensitive_state_with_warning_stays_hidden() {
    let state = json!({ "n": 1, "sensitive": { "token": "canary" } });
    let (_, state, _) =
        create_with_response(json!({ "result": { "id": "x", "state": state, "diagnostics": warning_diagnostics() } }))
            .await;
    let state = state.unwrap();
    assert_eq!(attribute(&state, "state"), &value(&json!({ "n": 1 })));
    let sensitive = attribute(&state, "sensitive_state").clone();
    assert_eq!(sensitive.without_marks_deep(), value(&json!({ "token": "canary" })));
}

#[needs(deno)]
#[tokio::test]
async fn update_with_warning_keeps_state() {
    let fixture = ProviderFixture::new().await;
    let state = fixture.apply_ok(&fixture.config_with_props(&json!({ "n": 1 })), None).await;
    let response = json!({ "n": 2, "sensitive": { "t": "t" }, "diagnostics": warning_diagnostics() });
    fixture.set_responses(&json!({ "update": { "result": response } }));
    let state = fixture.apply_ok(&fixture.config_with_props(&json!({ "n": 2 })), Some(&state)).await;
    assert_eq!(attribute(&state, "state"), &value(&json!({ "n": 2 })));
    assert_eq!(attribute(&state, "sensitive_state").clone().without_marks_deep(), value(&json!({ "t": "t" })));
}

#[needs(deno)]
#[tokio::test]
async fn invalid_updates_preserve_id() {
    let fixture = ProviderFixture::new().await;
    let before = fixture.apply_ok(&fixture.config_with_props(&json!({ "n": 1 })), None).await;
    fixture.set_responses(&json!({ "update": { "result": { "id": "y", "state": { "n": 2 } } } }));
    let (after, diagnostics) = fixture.apply(&fixture.config_with_props(&json!({ "n": 2 })), Some(&before)).await;
    insta::assert_snapshot!(fixture.render_diagnostics(&diagnostics), @r#"
    error at []: Failed to update resource
    Script FOLDER/played.ts returned the ID "y" from "update", but the object's ID is "x". An update cannot change the ID, so the original is kept.

    hint: to rename the object in place, use an ID that never changes, or find it by its stored name. To delete and recreate it instead, return `requiresReplacement: true` from "modifyPlan"
    "#);
    let after = after.unwrap();
    assert_eq!(attribute(&after, "id"), &Value::string("x"));
    assert_eq!(attribute(&after, "state"), &value(&json!({ "n": 2 })));

    fixture
        .set_responses(&json!({ "update": { "result": { "state": { "n": 3 }, "diagnostics": error_diagnostics() } } }));
    let (after, diagnostics) = fixture.apply(&fixture.config_with_props(&json!({ "n": 3 })), Some(&before)).await;
    assert!(diagnostics.has_errors());
    assert_eq!(after.unwrap().value, before.value);
}

#[needs(deno)]
#[tokio::test]
async fn empty_read_fails_and_keeps_object() {
    let fixture = ProviderFixture::new().await;
    let state = fixture.apply_ok(&fixture.config_with_props(&json!({ "n": 1 })), None).await;
    fixture.set_responses(&json!({ "read": { "result": null } }));
    let (kept, diagnostics) = fixture.refresh(&state).await;
    insta::assert_snapshot!(fixture.render_diagnostics(&diagnostics), @r#"
    error at []: Failed to read resource
    Script FOLDER/played.ts returned an empty response to "read".

    Object ID: "x"

    hint: return the object's `props` and `state`, or `exists: false`
    "#);
    assert_eq!(kept.unwrap().value, state.value);
    fixture.set_responses(&json!({ "read": { "result": { "exists": "no" } } }));
    let (_, diagnostics) = fixture.refresh(&state).await;
    assert!(fixture.render_diagnostics(&diagnostics).contains("`exists` must be a boolean, not a string"));
}

#[needs(deno)]
#[tokio::test]
async fn delete_succeeds_by_default() {
    let fixture = ProviderFixture::new().await;
    let state = fixture.apply_ok(&fixture.config_with_props(&json!({ "n": 1 })), None).await;
    for done in [json!({}), json!(null), json!({ "diagnostics": warning_diagnostics() }), json!({ "done": true })] {
        fixture.set_responses(&json!({ "delete": { "result": done } }));
        let (left, diagnostics) = fixture.destroy(&state).await;
        assert!(left.is_none() && !diagnostics.has_errors(), "{done}: {diagnostics:?}");
    }
    fixture.set_responses(&json!({ "delete": { "result": { "done": false } } }));
    let (left, diagnostics) = fixture.destroy(&state).await;
    assert_eq!(left.unwrap().value, state.value);
    insta::assert_snapshot!(fixture.render_diagnostics(&diagnostics), @r#"
    error at []: Failed to delete resource
    Script FOLDER/played.ts did not complete the operation: it returned `done: false`.

    Object ID: "x"
    "#);
    let refused = json!({ "code": -32000, "message": "in use" });
    fixture.set_responses(&json!({ "delete": { "error": refused } }));
    let (_, diagnostics) = fixture.destroy(&state).await;
    insta::assert_snapshot!(fixture.render_diagnostics(&diagnostics), @r#"
    error at []: Failed to delete resource
    Script FOLDER/played.ts reported an error.

    "delete" failed: in use (code -32000)

    Object ID: "x"
    "#);
    // A script that says itself which object it is is not corrected.
    fixture.set_responses(&json!({ "delete": { "error": { "code": -32000, "message": "\"x\" is in use" } } }));
    let (_, diagnostics) = fixture.destroy(&state).await;
    assert!(!fixture.render_diagnostics(&diagnostics).contains("Object ID"));
}

#[needs(deno)]
#[tokio::test]
async fn invalid_diagnostics_keep_object() {
    let diagnostics = json!([{ "severity": "warning", "summary": "slow" }, "oh no"]);
    let (_, state, text) =
        create_with_response(json!({ "result": { "id": "x", "state": 1, "diagnostics": diagnostics } })).await;
    assert!(state.is_some_and(|state| state.tainted && attribute(&state, "state") == &Value::number(1)));
    assert!(text.contains("slow") && text.contains("`diagnostics[1]` must be an object, not a string"), "{text}");
}

#[needs(deno)]
#[tokio::test]
async fn stores_id_from_malformed_response() {
    let raw = "{\"jsonrpc\":\"2.0\",\"id\":ID,\"result\":{\"id\":\"x\",\"state\":\nconsole.log\n{}}}";
    let (_, state, text) = create_with_response(json!({ "raw": raw })).await;
    let state = state.unwrap();
    assert!(state.tainted);
    assert_eq!(attribute(&state, "id"), &Value::string("x"));
    insta::assert_snapshot!(text, @r#"
    error at []: Failed to create resource
    Script FOLDER/played.ts returned invalid JSON.

    Failed to parse the response to "create" (expected value):
      console.log

    The script reported the ID "x", so the object is stored in the state.

    hint: Write only JSON-RPC messages to stdout. Use console.error for logging.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn stores_id_from_error_response() {
    let error = json!({ "code": -32000, "message": "the tag was refused" });
    let (_, state, text) = create_with_response(json!({ "error": error, "result": { "id": "x", "state": 1 } })).await;
    let state = state.unwrap();
    assert!(state.tainted);
    assert_eq!(attribute(&state, "id"), &Value::string("x"));
    insta::assert_snapshot!(text, @r#"
    error at []: Failed to create resource
    Script FOLDER/played.ts reported an error.

    "create" failed: the tag was refused (code -32000)

    The script reported the ID "x", so the object is stored in the state.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn unrepresentable_state_keeps_object() {
    let deep = format!("{}1{}", "[".repeat(300), "]".repeat(300));
    let response =
        |state: &str| format!("{{\"jsonrpc\":\"2.0\",\"id\":ID,\"result\":{{\"id\":\"x\",\"state\":{state}}}}}");
    let (_, state, text) = create_with_response(json!({ "raw": response(&deep) })).await;
    assert!(state.is_some_and(|state| state.tainted && attribute(&state, "id") == &Value::string("x")));
    insta::assert_snapshot!(text, @r#"
    error at []: Failed to create resource
    Script FOLDER/played.ts returned an invalid response to "create": `state` cannot be stored: the value is nested more than 126 levels deep.

    hint: this is a bug in the script; `denobridge contract` prints the expected format
    "#);
    let (_, state, text) = create_with_response(json!({ "raw": response("\"half \\ud83d\"") })).await;
    assert_eq!(text, "");
    assert_eq!(attribute(&state.unwrap(), "state"), &Value::string("half \u{fffd}"));
}

#[needs(deno)]
#[tokio::test]
async fn refresh_warns_about_another_id() {
    let fixture = ProviderFixture::new().await;
    let state = fixture.apply_ok(&fixture.config_with_props(&json!({ "n": 1 })), None).await;

    for (id, warns) in [(json!("x"), false), (Json::Null, false), (json!("y"), true), (json!({}), true)] {
        fixture.set_responses(&json!({ "read": { "result": { "id": id, "props": { "n": 1 } } } }));
        let (refreshed, diagnostics) = fixture.refresh(&state).await;

        let text = fixture.render_diagnostics(&diagnostics);
        assert_eq!(text.starts_with("warning at []: The returned ID was not stored"), warns, "{text}");
        assert_eq!(attribute(&refreshed.unwrap(), "id"), &Value::string("x"));
    }
}

#[needs(deno)]
#[tokio::test]
async fn import_stores_the_returned_id() {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({ "read": { "result": { "id": 7, "props": {} } } }));

    let id = json!({ "id": "shop/7", "path": fixture.script_path(), "permissions": { "all": true } });
    let step = fixture.resource().import(&id.to_string()).await;
    let (state, diagnostics) = fixture.refresh(&step.value.unwrap()).await;

    assert!(step.report.diagnostics.is_empty() && diagnostics.is_empty(), "{diagnostics:#?}");
    assert_eq!(attribute(&state.unwrap(), "id"), &Value::string("7"));
}
