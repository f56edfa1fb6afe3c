//! `find` and adoption, for a script without a schema.

use denobridge_core::cty::Value;
use denobridge_framework::host::{Host, HostOptions};
use denobridge_hosts::stored_objects::StoredObject;
use denobridge_process::children::{Watcher, WatcherProgram};
use denobridge_test_macros::needs;
use denobridge_test_support::deno;
use serde_json::{Value as Json, json};

use super::{GenericOptions, ProviderFixture, RESOURCE, Runtime, attribute, provider};
use crate::client::ownership::FixedState;

/// Returns a provider whose script finds the object `found`.
async fn with_existing_object(adopted_types: &str, plan: Json) -> ProviderFixture {
    with_state(adopted_types, plan, Vec::new()).await
}

async fn with_state(adopted_types: &str, plan: Json, objects: Vec<StoredObject>) -> ProviderFixture {
    let runtime = Runtime::with_watcher(Watcher::new(WatcherProgram::None))
        .with_adopted_types(adopted_types)
        .with_host_state(FixedState::new(Ok(objects)));
    let provider = provider(GenericOptions { runtime, deno: Some(deno()) }).unwrap();

    let host = Host::start(provider, HostOptions::default()).await.unwrap();
    let fixture = ProviderFixture::with_host(host, &json!({})).await;

    fixture.set_responses(&json!({
        "health": { "result": { "ok": true, "find": true } },
        "find": { "result": { "id": "found" } },
        "read": { "result": { "props": { "size": 1 } } },
        "modifyPlan": { "result": plan },
    }));
    fixture
}

#[needs(deno)]
#[tokio::test]
async fn adopts_only_a_listed_type() {
    for (types, id) in [("", None), (RESOURCE, Some("found")), ("denobridge:Script", Some("found"))] {
        let fixture = with_existing_object(types, json!({})).await;

        let (state, _) = fixture.apply(&fixture.config_with_props(&json!({ "size": 2 })), None).await;
        assert_eq!(state.as_ref().and_then(|state| attribute(state, "id").as_str()), id, "{types}");
        assert!(!fixture.take_methods().contains(&"create".to_owned()));
    }
}

#[needs(deno)]
#[tokio::test]
async fn adoption_keeps_configured_version() {
    let fixture = with_existing_object(RESOURCE, json!({})).await;
    let config = fixture.config_with_props(&json!({ "size": 2 }));

    let adopted = fixture.apply_ok(&config.with_attribute("write_only_props_version", Value::number(7)), None).await;

    assert_eq!(attribute(&adopted, "write_only_props_version"), &Value::number(7));
    assert!(fixture.take_calls().last().unwrap().contains(r#""writeOnlyChanged":true"#));
}

#[needs(deno)]
#[tokio::test]
async fn object_that_needs_a_replacement_is_no_match() {
    let fixture = with_existing_object(RESOURCE, json!({ "requiresReplacement": true })).await;

    let created = fixture.apply_ok(&fixture.config_with_props(&json!({ "size": 2 })), None).await;
    assert_eq!(attribute(&created, "id").as_str(), Some("x"));
}

#[needs(deno)]
#[tokio::test]
async fn only_an_entry_of_another_script_is_ignored() {
    // An encrypted path may be that of this script.
    for (script, is_adopted) in [(Some("other.ts".to_owned()), true), (None, false)] {
        let entry =
            StoredObject { type_name: RESOURCE.to_owned(), id: "found".to_owned(), script, ..StoredObject::default() };
        let fixture = with_state(RESOURCE, json!({}), vec![entry]).await;

        let (_, diagnostics) = fixture.plan(&fixture.config_with_props(&json!({ "size": 2 })), None).await;

        assert_eq!(!diagnostics.has_errors(), is_adopted, "{diagnostics:#?}");
    }
}
