//! `find`, and the adoption of the object that it returns.

use std::sync::atomic::Ordering;

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_framework::host::ResourceState;
use denobridge_hosts::stored_objects::StoredObject;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{FixedState, PackageFixture, state_json};

const TYPE: &str = "infra_bucket";

fn description(facts: Json) -> Json {
    let props = json!({
        "name": { "type": "string" },
        "zone": { "type": "string", "x-replaces": true },
        "password": { "type": "string", "x-unreadable": true },
        "seed": { "type": "string", "x-unreadable": true, "x-replaces": true },
    });

    json!({
        "kind": "resource",
        "props": { "properties": props, "x-component": facts },
        "state": { "properties": { "made": { "type": "boolean" } }, "required": ["made"] },
    })
}

fn with_find() -> Json {
    description(json!({ "find": true }))
}

fn without_update() -> Json {
    description(json!({ "find": true, "missingMethods": ["update"] }))
}

fn props() -> Json {
    json!({ "name": "a", "zone": "eu" })
}

/// The responses of a server that has the object `x`, which is also the ID that `create` returns.
fn existing(props: Json) -> Json {
    json!({ "find": { "result": { "id": "x" } }, "read": { "result": { "props": props, "state": { "made": true } } } })
}

fn methods(fixture: &PackageFixture) -> Vec<String> {
    let names = fixture.take_calls().into_iter().map(|call| call.split(' ').next().unwrap().to_owned());
    names.filter(|name| !["modifyPlan", "schema"].contains(&name.as_str())).collect()
}

/// Returns the state of the object `x`, from an earlier run.
async fn stored() -> ResourceState {
    PackageFixture::new(description(json!({}))).await.apply_ok(&props(), None).await
}

/// Returns an entry of the state for the object `id`.
fn entry(id: &str, is_superseded: bool) -> StoredObject {
    let address = "infra_bucket.old".to_owned();
    StoredObject { address, type_name: TYPE.to_owned(), id: id.to_owned(), is_superseded, ..StoredObject::default() }
}

async fn create_error(fixture: &PackageFixture, props: &Json) -> String {
    let (state, diagnostics) = fixture.apply(&fixture.config(props), None).await;

    assert!(state.is_none() && diagnostics.has_errors(), "{diagnostics:#?}");
    fixture.render_diagnostics(&diagnostics)
}

async fn plan_text(fixture: &PackageFixture, props: &Json, prior: Option<&ResourceState>) -> String {
    let (_, diagnostics) = fixture.plan(&fixture.config(props), prior).await;
    fixture.render_diagnostics(&diagnostics)
}

#[needs(deno)]
#[tokio::test]
async fn match_fails_the_create() {
    let fixture = PackageFixture::adopting(with_find(), "infra_other").await;
    fixture.set_responses(&existing(json!({ "name": "half-made", "zone": "eu" })));

    let error = create_error(&fixture, &props()).await;
    assert!(error.contains(r#"found the object "x""#) && error.contains("DENOBRIDGE_ADOPT=infra_bucket"), "{error}");
    assert_eq!(methods(&fixture), ["find", "read"]);
}

#[needs(deno)]
#[tokio::test]
async fn creates_quietly_without_a_match() {
    let nothing = json!({ "find": { "result": {} } });
    let deleted = json!({ "find": { "result": { "id": "x" } }, "read": { "result": { "exists": false } } });
    let other_zone = existing(json!({ "name": "a", "zone": "us" }));

    for types in ["", TYPE] {
        for responses in [&nothing, &deleted, &other_zone] {
            let fixture = PackageFixture::adopting(with_find(), types).await;
            fixture.set_responses(responses);
            assert_eq!(plan_text(&fixture, &props(), None).await, "");

            let (state, diagnostics) = fixture.apply(&fixture.config(&props()), None).await;
            assert!(state.is_some() && diagnostics.is_empty(), "{diagnostics:#?}");
            assert_eq!(methods(&fixture).last().unwrap(), "create");
        }
    }
}

#[needs(deno)]
#[tokio::test]
async fn failed_search_creates_nothing() {
    let fixture = PackageFixture::new(with_find()).await;
    let error = json!({ "error": { "code": -32000, "message": "unavailable" } });

    for responses in [json!({ "find": error }), json!({ "find": { "result": { "id": "x" } }, "read": error })] {
        fixture.set_responses(&responses);

        assert!(create_error(&fixture, &props()).await.contains("unavailable"));
        assert!(!methods(&fixture).contains(&"create".to_owned()));
    }
}

#[needs(deno)]
#[tokio::test]
async fn undeclared_find_is_never_called() {
    for facts in [json!({}), json!({ "find": "adopt" }), json!({ "find": true, "missingMethods": ["read"] })] {
        let fixture = PackageFixture::new(description(facts)).await;
        fixture.set_responses(&existing(props()));

        fixture.apply_ok(&props(), None).await;
        assert_eq!(methods(&fixture), ["create"]);
    }
}

#[needs(deno)]
#[tokio::test]
async fn adoption_finishes_the_object() {
    let fixture = PackageFixture::adopting(with_find(), "other, infra:Bucket").await;
    fixture.set_responses(&existing(json!({ "name": "half-made", "zone": "eu" })));
    let config = fixture.config(&json!({ "name": "a", "zone": "eu", "password": "hunter22" }));

    let (plan, diagnostics) = fixture.plan(&config, None).await;
    assert!(fixture.render_diagnostics(&diagnostics).starts_with(r#"warning at []: Adopting the existing object "x""#));
    assert_eq!(methods(&fixture), ["find", "read"]);

    let adopted = fixture.resource().apply(&plan.unwrap(), &config).await.value.unwrap();
    assert_eq!(state_json(&adopted)["id"], "x");

    let update = fixture.take_calls().into_iter().find(|call| call.starts_with("update")).unwrap();
    assert!(update.contains(r#""currentProps":{"name":"half-made","zone":"eu"}"#), "{update}");
    assert!(update.contains("hunter22"), "{update}");

    let next_run = PackageFixture::new(with_find()).await;
    assert_eq!(next_run.plan_ok(&config, Some(&adopted)).await.action, Action::NoOp);
}

#[needs(deno)]
#[tokio::test]
async fn failed_adoption_stores_nothing() {
    let failure = json!({ "error": { "code": -32000, "message": "unavailable" } });
    let no_output = json!({ "result": { "state": {} } });

    for (update, expected) in [(failure, "unavailable"), (no_output, "a required output cannot be recovered")] {
        let fixture = PackageFixture::adopting(with_find(), TYPE).await;
        let read = json!({ "result": { "props": props(), "state": {} } });
        fixture.set_responses(&json!({ "find": { "result": { "id": "x" } }, "read": read, "update": update }));

        let error = create_error(&fixture, &props()).await;
        assert!(error.contains(expected), "{error}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn read_must_confirm_the_props_without_update() {
    let fixture = PackageFixture::adopting(without_update(), TYPE).await;
    fixture.set_responses(&existing(props()));

    let renamed = plan_text(&fixture, &json!({ "name": "b", "zone": "eu" }), None).await;
    assert!(renamed.starts_with("error") && renamed.contains("does not confirm `name`"), "{renamed}");

    let secret = plan_text(&fixture, &json!({ "name": "a", "zone": "eu", "password": "hunter22" }), None).await;
    assert!(secret.starts_with("error") && secret.contains("does not confirm `password`"), "{secret}");

    assert_eq!(state_json(&fixture.apply_ok(&props(), None).await)["made"], true);
    assert!(methods(&fixture).iter().all(|name| name == "find" || name == "read"));
}

#[needs(deno)]
#[tokio::test]
async fn two_adoptions_fail_the_plan() {
    let fixture = PackageFixture::adopting(with_find(), TYPE).await;
    fixture.set_responses(&existing(props()));
    assert!(plan_text(&fixture, &props(), None).await.starts_with("warning"));

    let other = fixture.host.resource(TYPE, "other").unwrap();
    let step = other.plan(&fixture.config(&props()), None).await;

    assert!(fixture.render_diagnostics(&step.report.diagnostics).contains("another resource has it too"));
}

#[needs(deno)]
#[tokio::test]
async fn object_in_the_state_is_never_adopted() {
    let former = StoredObject { type_name: "infra_pail".to_owned(), ..entry("x", false) };
    let renamed = || description(json!({ "find": true, "renamedFrom": "pail" }));

    for stored in [entry("x", false), former] {
        let state = || FixedState::new(Ok(vec![stored.clone()]));

        let plain = PackageFixture::with_state(renamed(), "", state()).await;
        plain.set_responses(&existing(props()));
        let error = create_error(&plain, &props()).await;
        assert!(error.contains("as infra_bucket.old") && error.contains("`moved`"), "{error}");

        let adopting = PackageFixture::with_state(renamed(), TYPE, state()).await;
        adopting.set_responses(&existing(props()));
        let plan = plan_text(&adopting, &props(), None).await;
        assert!(plan.starts_with("error") && plan.contains("terraform import ADDRESS x"), "{plan}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn state_is_read_once_and_only_for_a_match() {
    let other_type = StoredObject { type_name: "infra_zone".to_owned(), ..entry("x", false) };
    let state = FixedState::new(Ok(vec![entry("y", false), other_type]));
    let fixture = PackageFixture::with_state(with_find(), TYPE, state.clone()).await;

    fixture.set_responses(&json!({ "find": { "result": {} } }));
    assert_eq!(plan_text(&fixture, &props(), None).await, "");
    assert_eq!(state.reads.load(Ordering::Relaxed), 0);

    fixture.set_responses(&existing(props()));
    fixture.apply_ok(&props(), None).await;
    assert!(!methods(&fixture).contains(&"create".to_owned()));
    assert_eq!(state.reads.load(Ordering::Relaxed), 1);
}

#[needs(deno)]
#[tokio::test]
async fn unreadable_state_adopts_nothing() {
    let fixture = PackageFixture::with_state(with_find(), TYPE, FixedState::new(Err("no access".to_owned()))).await;
    fixture.set_responses(&existing(props()));

    let plan = plan_text(&fixture, &props(), None).await;

    assert!(plan.starts_with("error") && plan.contains("no access") && plan.contains("import ADDRESS x"), "{plan}");
}

#[needs(deno)]
#[tokio::test]
async fn tainted_object_is_replaced_by_another_id() {
    for (types, old_id) in [("", "old"), (TYPE, "old"), ("", "x"), (TYPE, "x")] {
        let fixture =
            PackageFixture::with_state(with_find(), types, FixedState::new(Ok(vec![entry(old_id, true)]))).await;
        let mut responses = existing(props());
        responses["find"]["result"]["id"] = old_id.into();
        fixture.set_responses(&responses);

        let (state, diagnostics) = fixture.apply(&fixture.config(&props()), None).await;

        // `create` returns the ID `x`.
        let text = fixture.render_diagnostics(&diagnostics);
        assert_eq!(state.is_none(), old_id == "x", "{text}");
        assert_eq!(text.is_empty(), old_id == "old", "{text}");
        assert_eq!(methods(&fixture).last().unwrap(), "create");
    }
}

#[needs(deno)]
#[tokio::test]
async fn create_must_not_return_a_stored_id() {
    let other_zone = json!({ "name": "a", "zone": "us" });
    let other_name = json!({ "name": "b", "zone": "eu" });

    for (description, found_props) in [(with_find(), other_zone), (without_update(), other_name)] {
        // `create` returns the ID `x`.
        for (found_id, stored_id, is_rejected) in [("x", "x", true), ("x", "y", false), ("y", "y", false)] {
            let host_state = FixedState::new(Ok(vec![entry(stored_id, false)]));
            let fixture = PackageFixture::with_state(description.clone(), "", host_state.clone()).await;
            let mut responses = existing(found_props.clone());
            responses["find"]["result"]["id"] = found_id.into();
            fixture.set_responses(&responses);

            let (state, diagnostics) = fixture.apply(&fixture.config(&props()), None).await;

            let text = fixture.render_diagnostics(&diagnostics);
            assert_eq!((state.is_none(), !text.is_empty()), (is_rejected, is_rejected), "{text}");
            assert_eq!(host_state.reads.load(Ordering::Relaxed), usize::from(found_id == "x"));
        }
    }
}

#[needs(deno)]
#[tokio::test]
async fn unreadable_state_warns_about_a_reused_id() {
    let stored = stored().await;

    for is_deleted in [true, false] {
        let fixture = PackageFixture::with_state(with_find(), "", FixedState::new(Err("no access".to_owned()))).await;
        fixture.set_responses(&existing(json!({ "name": "a", "zone": "us" })));
        if is_deleted {
            assert!(!fixture.resource().destroy(&stored).await.report.failed());
        }

        let (state, diagnostics) = fixture.apply(&fixture.config(&props()), None).await;

        let text = fixture.render_diagnostics(&diagnostics);
        assert!(state.is_some() && !diagnostics.has_errors(), "{text}");
        assert_eq!(text.contains("no access"), !is_deleted, "{text}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn second_create_of_an_object_warns() {
    let fixture = PackageFixture::adopting(with_find(), "").await;
    fixture.set_responses(&json!({ "find": { "result": {} } }));

    let create = async |name: &str, zone: &str| {
        let (state, diagnostics) = fixture.apply(&fixture.config(&json!({ "name": name, "zone": zone })), None).await;
        assert!(!diagnostics.has_errors(), "{diagnostics:#?}");
        (state.unwrap(), fixture.render_diagnostics(&diagnostics))
    };

    assert_eq!(create("a", "eu").await.1, "");
    assert_eq!(create("a", "us").await.1, "");

    let (state, text) = create("b", "eu").await;
    assert!(text.contains(r#"Two resources share the object "x""#), "{text}");

    // A delete spares the object of a create, unless that object is gone.
    fixture.set_responses(&json!({ "find": { "result": {} }, "read": { "result": { "exists": false } } }));
    assert!(!fixture.resource().destroy(&state).await.report.failed());

    fixture.set_responses(&json!({ "find": { "result": {} } }));
    assert_eq!(create("b", "eu").await.1, "");
}

#[needs(deno)]
#[tokio::test]
async fn replacement_adopts_nothing() {
    let stored = stored().await;
    let fixture = PackageFixture::adopting(without_update(), TYPE).await;
    fixture.set_responses(&existing(props()));
    let renamed = json!({ "name": "b", "zone": "eu" });

    assert_eq!(plan_text(&fixture, &renamed, Some(&stored)).await, "");
    assert_eq!(state_json(&fixture.apply_ok(&renamed, Some(&stored)).await)["name"], "b");

    let writes: Vec<_> = methods(&fixture).into_iter().filter(|name| name != "find" && name != "read").collect();
    assert_eq!(writes, ["delete", "create"]);
}

#[needs(deno)]
#[tokio::test]
async fn deleted_object_is_created_again() {
    let stored = stored().await;
    let fixture = PackageFixture::with_state(with_find(), TYPE, FixedState::new(Ok(vec![entry("x", false)]))).await;

    // The server still lists the object after its deletion.
    fixture.set_responses(&existing(props()));
    assert!(!fixture.resource().destroy(&stored).await.report.failed());
    fixture.apply_ok(&props(), None).await;

    let writes: Vec<_> = methods(&fixture).into_iter().filter(|name| name != "find" && name != "read").collect();
    assert_eq!(writes, ["delete", "create"]);
}

#[needs(deno)]
#[tokio::test]
async fn lost_create_ignores_a_deleted_match() {
    let stored = stored().await;
    let mut responses = existing(props());
    responses["create"] = json!({ "exit": 1 });

    for is_deleted in [true, false] {
        let fixture = PackageFixture::with_state(with_find(), "", FixedState::new(Ok(vec![entry("x", true)]))).await;
        fixture.set_responses(&responses);
        if is_deleted {
            assert!(!fixture.resource().destroy(&stored).await.report.failed());
        }

        let error = create_error(&fixture, &props()).await;

        assert_eq!(error.contains("DENOBRIDGE_ADOPT=infra_bucket"), is_deleted, "{error}");
        assert_eq!(error.contains("check the server"), !is_deleted, "{error}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn announcement_names_the_affected_props() {
    let fixture = PackageFixture::adopting(with_find(), TYPE).await;
    fixture.set_responses(&existing(json!({ "name": "half-made", "zone": "eu" })));

    let plan =
        plan_text(&fixture, &json!({ "name": "a", "zone": "eu", "password": "hunter22", "seed": "1" }), None).await;

    for part in ["changes `name`.", "sets `password`,", "keeps its own `seed`,"] {
        assert!(plan.contains(part), "{plan}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn unknown_props_warn_only_for_a_listed_type() {
    for types in [TYPE, "infra_other"] {
        let fixture = PackageFixture::adopting(with_find(), types).await;
        let config = fixture.config(&props()).with_attribute("name", Value::unknown(Type::String));

        let (_, diagnostics) = fixture.plan(&config, None).await;

        assert_eq!(fixture.render_diagnostics(&diagnostics).contains("may be adopted"), types == TYPE);
    }
}

#[needs(deno)]
#[tokio::test]
async fn listed_type_without_find_warns_once() {
    let fixture = PackageFixture::adopting(description(json!({})), TYPE).await;

    assert!(plan_text(&fixture, &props(), None).await.starts_with("warning at []: No object can be adopted"));
    assert_eq!(plan_text(&fixture, &props(), None).await, "");
}

#[needs(deno)]
#[tokio::test]
async fn only_a_lost_create_may_exist() {
    let fixture = PackageFixture::new(description(json!({}))).await;
    let error = |data: Json| json!({ "error": { "code": -32000, "message": "failed", "data": data } });

    for (response, is_lost) in
        [(json!({ "exit": 1 }), true), (error(json!({ "unanswered": true })), true), (error(json!({})), false)]
    {
        fixture.set_responses(&json!({ "create": response }));

        let text = create_error(&fixture, &props()).await;
        assert_eq!(text.contains("The object may exist") && text.contains(r#""find""#), is_lost, "{text}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn reports_warning_of_find() {
    let warnings = json!([{ "severity": "warning", "summary": "Slow search" }]);
    let count = |text: &str| text.matches("Slow search").count();

    for id in [None, Some("x")] {
        for types in ["", TYPE] {
            let fixture = PackageFixture::adopting(with_find(), types).await;
            let mut responses = existing(props());
            responses["find"] = json!({ "result": { "id": id, "diagnostics": warnings } });
            fixture.set_responses(&responses);

            // Only a plan that may adopt calls `find`.
            let planned = usize::from(types == TYPE);
            assert_eq!(count(&plan_text(&fixture, &props(), None).await), planned, "{id:?} {types}");

            let fixture = PackageFixture::adopting(with_find(), types).await;
            fixture.set_responses(&responses);

            let (_, diagnostics) = fixture.apply(&fixture.config(&props()), None).await;
            assert!(count(&fixture.render_diagnostics(&diagnostics)) > 0, "{id:?} {types}");
        }
    }
}
