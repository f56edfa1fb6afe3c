//! `find`, and the adoption of the object that it returns.

use denobridge_core::planning::Action;
use denobridge_framework::host::ResourceState;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{PackageFixture, state_json};

const TYPE: &str = "infra_bucket";

fn description(facts: Json) -> Json {
    let props = json!({
        "name": { "type": "string" },
        "zone": { "type": "string", "x-replaces": true },
        "password": { "type": "string", "x-unreadable": true },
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
        let fixture = PackageFixture::adopting(with_find(), types).await;

        for responses in [&nothing, &deleted, &other_zone] {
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
async fn two_owners_fail_the_plan() {
    let stored = stored().await;

    // Terraform plans resources in any order.
    for priors in [[None, Some(&stored)], [Some(&stored), None], [None, None]] {
        let fixture = PackageFixture::adopting(with_find(), TYPE).await;
        fixture.set_responses(&existing(props()));
        assert!(!plan_text(&fixture, &props(), priors[0]).await.starts_with("error"));

        let other = fixture.host.resource(TYPE, "other").unwrap();
        let step = other.plan(&fixture.config(&props()), priors[1]).await;
        assert!(fixture.render_diagnostics(&step.report.diagnostics).contains("another resource has it too"));
    }
}

#[needs(deno)]
#[tokio::test]
async fn second_owner_fails_between_a_refresh_and_its_plan() {
    let stored = stored().await;
    let fixture = PackageFixture::adopting(with_find(), TYPE).await;
    fixture.set_responses(&existing(props()));
    fixture.refresh(&stored).await;

    let other = fixture.host.resource(TYPE, "other").unwrap();
    assert!(!other.plan(&fixture.config(&props()), None).await.report.failed());
    assert!(plan_text(&fixture, &props(), Some(&stored)).await.contains("another resource has it too"));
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
async fn apply_never_adopts_the_object_that_its_plan_replaces() {
    let stored = stored().await;
    let planning = PackageFixture::adopting(with_find(), TYPE).await;
    planning.set_responses(&existing(props()));

    // Terraform refreshes a tainted object, and plans its replacement as a create.
    planning.refresh(&stored).await;
    assert_eq!(plan_text(&planning, &props(), None).await, "");

    let applying = PackageFixture::adopting_in(planning.dir, with_find(), TYPE).await;
    assert!(create_error(&applying, &props()).await.contains("but the state has it too"));

    assert!(!applying.resource().destroy(&stored).await.report.failed());
    let next_run = PackageFixture::adopting_in(applying.dir, with_find(), TYPE).await;
    next_run.apply_ok(&props(), None).await;
}

#[needs(deno)]
#[tokio::test]
async fn adopted_object_is_not_deleted() {
    let stored = stored().await;
    let fixture = PackageFixture::adopting(with_find(), TYPE).await;
    fixture.set_responses(&existing(props()));
    fixture.apply_ok(&props(), None).await;

    let old_entry = fixture.host.resource(TYPE, "old").unwrap();
    let destroyed = old_entry.destroy(&stored).await;
    assert!(!destroyed.report.failed() && destroyed.value.is_none());
    assert!(!methods(&fixture).contains(&"delete".to_owned()));

    let next_run = PackageFixture::adopting(with_find(), TYPE).await;
    assert!(next_run.resource().destroy(&stored).await.report.diagnostics.is_empty());
    assert_eq!(methods(&next_run), ["delete"]);
}

#[needs(deno)]
#[tokio::test]
async fn listed_type_without_find_warns() {
    let fixture = PackageFixture::adopting(description(json!({})), TYPE).await;

    assert!(plan_text(&fixture, &props(), None).await.starts_with("warning at []: No object can be adopted"));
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
