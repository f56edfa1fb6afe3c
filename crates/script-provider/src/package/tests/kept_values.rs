//! Values that only one response has, and the objects of failed creates.

use denobridge_core::planning::Action;
use denobridge_framework::host::ResourceState;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::keywords::{object, resource_fixture};
use super::{FixedState, PackageFixture, state_json};

/// Returns the responses of `methods`, which all have `result`.
fn results(methods: &[&str], result: &Json) -> Json {
    methods.iter().map(|method| (*method, json!({ "result": result }))).collect()
}

/// Returns a fixture under a host, and the state of a create that has reported its ID and failed.
async fn failed_create(facts: Json) -> (PackageFixture, ResourceState) {
    let props = json!({ "properties": { "name": { "type": "string" } }, "x-component": facts });
    let description =
        json!({ "kind": "resource", "props": props, "state": object(json!({ "path": { "type": "string" } })) });
    let fixture = PackageFixture::with_state(description, "", FixedState::new(Ok(Vec::new()))).await;

    let failure = json!([{ "severity": "error", "summary": "The server did not start" }]);
    fixture.set_responses(&results(&["create"], &json!({ "id": "x", "diagnostics": failure })));
    let (state, _) = fixture.apply(&fixture.config(&json!({ "name": "a" })), None).await;

    // Pulumi has no taint, and `terraform untaint` removes it.
    (fixture, ResourceState { tainted: false, ..state.unwrap() })
}

#[needs(deno)]
#[tokio::test]
async fn only_the_create_fills_an_unreadable_prop() {
    let key = json!({ "type": "string", "x-computed": true, "x-unreadable": true, "x-sensitive": true });
    let fixture = resource_fixture(key, json!({})).await;

    fixture.set_remote_object(&json!({ "value": "issued" }), &json!({}));
    let state = fixture.apply_ok(&json!({}), None).await;
    assert_eq!(state_json(&fixture.apply_ok(&json!({ "value": "own" }), None).await)["value"], "own");

    fixture.set_remote_object(&json!({ "value": "is****" }), &json!({}));
    let state = fixture.apply_ok(&json!({ "note": "b" }), Some(&fixture.refresh_ok(&state).await)).await;
    assert_eq!(state_json(&state)["value"], "issued");

    // A whole body needs the value, and a partial one must see no change.
    let sent = fixture.last_params("update");
    assert_eq!([&sent["currentProps"]["value"], &sent["nextProps"]["value"]], ["issued", "issued"]);
}

#[needs(deno)]
#[tokio::test]
async fn omitted_secrets_keep_their_values() {
    let (text, secret) = (json!({ "type": "string" }), json!({ "type": ["string", "null"], "x-sensitive": true }));
    let login = object(json!({ "user": text, "password": secret }));
    let fixture = resource_fixture(text.clone(), json!({ "token": secret, "login": login, "etag": text })).await;

    let outputs = json!({ "token": "t", "login": { "user": "u", "password": "p" }, "etag": "1" });
    fixture.set_remote_object(&json!({}), &outputs);
    let created = fixture.apply_ok(&json!({}), None).await;

    let kept = json!({ "user": "v", "password": "p" });
    let cleared = json!({ "user": "v", "password": null });
    for (returned, token, login) in [
        (json!({ "login": { "user": "v" } }), json!("t"), &kept),
        (json!({ "token": "", "login": { "user": "v", "password": "" } }), json!("t"), &kept),
        (json!({ "token": "****", "login": { "user": "v", "password": "•••" } }), json!("t"), &kept),
        (json!({ "token": "new", "login": { "user": "v" } }), json!("new"), &kept),
        (json!({ "token": null, "login": cleared }), Json::Null, &cleared),
    ] {
        fixture.set_remote_object(&json!({}), &returned);

        let updated = fixture.apply_ok(&json!({ "note": "b" }), Some(&created)).await;
        for state in [fixture.refresh_ok(&created).await, updated].iter().map(state_json) {
            assert_eq!((&state["token"], &state["login"], &state["etag"]), (&token, login, &Json::Null), "{returned}");
        }
    }
}

#[needs(deno)]
#[tokio::test]
async fn blank_output_only_replaces_a_configured_secret() {
    let key = json!({ "type": "string", "x-computed": true, "x-sensitive": true });
    let fixture = resource_fixture(key.clone(), json!({ "value": key })).await;

    fixture.set_remote_object(&json!({}), &json!({ "value": "issued" }));
    let created = fixture.apply_ok(&json!({}), None).await;

    fixture.set_remote_object(&json!({}), &json!({ "value": "" }));
    assert_eq!(fixture.render_diagnostics(&fixture.refresh(&created).await.1), "");
    assert_eq!(state_json(&fixture.apply_ok(&json!({ "note": "b" }), Some(&created)).await)["value"], "issued");
    assert_eq!(state_json(&fixture.apply_ok(&json!({ "value": "" }), Some(&created)).await)["value"], "");
}

#[needs(deno)]
#[tokio::test]
async fn script_receives_the_output_that_a_prop_hides() {
    let text = json!({ "type": "string" });
    let fixture = resource_fixture(text.clone(), json!({ "value": text })).await;
    let deleted_name = async |state: &ResourceState| {
        assert!(!fixture.resource().destroy(state).await.report.failed());
        fixture.last_params("delete")["state"]["value"].clone()
    };

    fixture.set_remote_object(&json!({ "value": "jobs" }), &json!({ "value": "jobs-7f3" }));
    let (state, diagnostics) = fixture.apply(&fixture.config(&json!({ "value": "jobs" })), None).await;
    assert!(fixture.render_diagnostics(&diagnostics).contains("returned another `value`"), "{diagnostics:#?}");

    // The output must not stand in for a prop that the read omits.
    fixture.set_remote_object(&json!({}), &json!({ "value": "jobs-7f3" }));
    let (state, diagnostics) = fixture.refresh(&state.unwrap()).await;
    assert_eq!(fixture.render_diagnostics(&diagnostics), "");
    assert_eq!(state_json(state.as_ref().unwrap())["value"], "jobs");

    let state = fixture.apply_ok(&json!({ "value": "jobs", "note": "b" }), state.as_ref()).await;
    assert_eq!((state_json(&state)["value"].clone(), deleted_name(&state).await), (json!("jobs"), json!("jobs-7f3")));

    // An update that repeats its state says nothing about the edited prop.
    let (state, diagnostics) = fixture.apply(&fixture.config(&json!({ "value": "mail" })), Some(&state)).await;
    assert_eq!(fixture.render_diagnostics(&diagnostics), "");
    assert_eq!(deleted_name(&state.unwrap()).await, "mail");
}

#[needs(deno)]
#[tokio::test]
async fn equal_output_causes_no_warning() {
    let text = json!({ "type": "string", "x-equality": "case-insensitive" });
    let fixture = resource_fixture(text.clone(), json!({ "value": text })).await;

    fixture.set_remote_object(&json!({}), &json!({ "value": "jobs" }));
    let (_, diagnostics) = fixture.apply(&fixture.config(&json!({ "value": "Jobs" })), None).await;
    assert_eq!(fixture.render_diagnostics(&diagnostics), "");
}

#[needs(deno)]
#[tokio::test]
async fn refresh_only_drops_an_object_that_a_read_has_shown() {
    let config = json!({ "name": "a" });
    let missing = results(&["read"], &json!({ "exists": false }));

    for facts in [json!({}), json!({ "missingMethods": ["update"] })] {
        let (fixture, state) = failed_create(facts).await;

        fixture.set_responses(&missing);
        let (state, diagnostics) = fixture.refresh(&state).await;
        let state = state.unwrap();
        assert!(fixture.render_diagnostics(&diagnostics).contains("stays in the state"), "{diagnostics:#?}");
        assert_eq!(fixture.planned_action(&config, &state).await, Action::Replace);

        fixture.set_responses(&results(&["read"], &json!({ "props": config })));
        let state = fixture.refresh_ok(&state).await;
        assert_eq!(fixture.planned_action(&config, &state).await, Action::NoOp);

        fixture.set_responses(&missing);
        assert!(fixture.refresh(&state).await.0.is_none());
    }
}

#[needs(deno)]
#[tokio::test]
async fn finished_object_stays_until_a_read_shows_it() {
    let (fixture, state) = failed_create(json!({})).await;

    fixture.set_responses(&results(&["read"], &json!({ "exists": false })));
    let state = fixture.apply_ok(&json!({ "name": "a" }), Some(&state)).await;
    assert!(fixture.refresh(&state).await.0.is_some());
}

#[needs(deno)]
#[tokio::test]
async fn delete_reads_missing_outputs() {
    let (fixture, state) = failed_create(json!({})).await;
    let found = json!({ "result": { "props": { "name": "a" }, "state": { "path": "servers/x" } } });

    for (read, path) in
        [(&found, json!("servers/x")), (&json!({ "error": { "code": 1, "message": "down" } }), Json::Null)]
    {
        fixture.set_responses(&json!({ "read": read }));
        assert!(!fixture.resource().destroy(&state).await.report.failed());
        assert_eq!(fixture.last_params("delete")["state"]["path"], path);
    }

    fixture.set_responses(&json!({ "read": found }));
    let state = fixture.refresh_ok(&state).await;
    fixture.take_calls();

    assert!(!fixture.resource().destroy(&state).await.report.failed());
    assert!(!fixture.take_calls().iter().any(|call| call.starts_with("read")));
}
