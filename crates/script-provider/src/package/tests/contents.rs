//! Props with `x-contents`.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::Action;
use denobridge_framework::host::ResourceState;
use denobridge_hosts::tool::Tool;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{PackageFixture, build_provider, package, script, state_json};
use crate::package::schema_warnings;

const HASH: &str = "site_contents_hash";

fn description(missing_methods: &[&str]) -> Json {
    json!({
        "kind": "resource",
        "props": {
            "properties": { "site": { "type": "string", "x-contents": true }, "note": { "type": "string" } },
            "x-component": { "missingMethods": missing_methods },
        },
        "state": { "properties": { "made": { "type": "boolean" } } },
    })
}

fn config() -> Json {
    json!({ "site": "dist" })
}

fn set_hash(fixture: &PackageFixture, hash: Option<&str>) {
    let responses = json!({
        "hashContents": { "result": { "hash": hash } },
        "create": { "result": { "id": "x" } },
        "update": { "result": {} },
    });
    fixture.set_responses(&responses);
}

fn take_writes(fixture: &PackageFixture) -> Vec<String> {
    let names = fixture.take_calls().into_iter().map(|call| call.split(' ').next().unwrap().to_owned());
    names.filter(|name| ["create", "update", "delete"].contains(&name.as_str())).collect()
}

async fn deploy(description: Json) -> (PackageFixture, ResourceState) {
    let fixture = PackageFixture::new(description).await;
    set_hash(&fixture, Some("first"));

    let created = fixture.apply_ok(&config(), None).await;
    assert_eq!(state_json(&created)[HASH], "first");
    assert_eq!(take_writes(&fixture), ["create"]);
    (fixture, created)
}

async fn planned_action(fixture: &PackageFixture, prior: &ResourceState) -> Action {
    let (plan, diagnostics) = fixture.plan(&fixture.config(&config()), Some(prior)).await;
    assert!(diagnostics.is_empty(), "{diagnostics:#?}");
    plan.unwrap().action
}

#[needs(deno)]
#[tokio::test]
async fn edited_contents_update_the_object() {
    let mut stateless = description(&[]);
    stateless["state"] = Json::Null;

    for description in [description(&[]), stateless] {
        let (fixture, created) = deploy(description).await;
        assert_eq!(planned_action(&fixture, &created).await, Action::NoOp);

        set_hash(&fixture, Some("second"));
        let updated = fixture.apply_ok(&config(), Some(&created)).await;
        assert_eq!(state_json(&updated)[HASH], "second");
        assert_eq!(take_writes(&fixture), ["update"]);
    }
}

#[needs(deno)]
#[tokio::test]
async fn edited_contents_can_replace_the_object() {
    let mut replacing = description(&[]);
    replacing["props"]["properties"]["site"]["x-replaces"] = json!(true);

    for description in [description(&["update"]), replacing] {
        let (fixture, created) = deploy(description).await;
        assert_eq!(planned_action(&fixture, &created).await, Action::NoOp);

        set_hash(&fixture, Some("second"));
        assert_eq!(planned_action(&fixture, &created).await, Action::Replace);
    }
}

#[needs(deno)]
#[tokio::test]
async fn contents_may_be_built_during_the_apply() {
    for (planned_hash, props) in [(None, config()), (Some("first"), json!({ "site": "dist", "note": "edited" }))] {
        let (fixture, created) = deploy(description(&[])).await;
        let config = fixture.config(&props);

        set_hash(&fixture, planned_hash);
        let plan = fixture.plan_ok(&config, Some(&created)).await;

        set_hash(&fixture, Some("built"));
        let applied = fixture.resource().apply(&plan, &config).await;
        assert!(applied.report.diagnostics.is_empty(), "{:#?}", applied.report.diagnostics);
        assert_eq!(state_json(&applied.value.unwrap())[HASH], "built");
    }
}

#[needs(deno)]
#[tokio::test]
async fn missing_contents_stop_a_write_but_not_a_destroy() {
    let (fixture, created) = deploy(description(&[])).await;
    set_hash(&fixture, None);

    let (_, diagnostics) = fixture.apply(&fixture.config(&config()), Some(&created)).await;
    assert!(fixture.render_diagnostics(&diagnostics).contains("error at [site]: Missing contents"));

    assert!(fixture.resource().destroy(&created).await.report.diagnostics.is_empty());
    assert_eq!(take_writes(&fixture), ["delete"]);
}

#[needs(deno)]
#[tokio::test]
async fn missing_contents_never_delete_the_object() {
    let (fixture, created) = deploy(description(&["update"])).await;
    let config = fixture.config(&config());

    set_hash(&fixture, None);
    let plan = fixture.plan_ok(&config, Some(&created)).await;
    assert_eq!(plan.action, Action::Update);

    for (built_hash, fails) in [(None, true), (Some("second"), true), (Some("first"), false)] {
        set_hash(&fixture, built_hash);
        assert_eq!(fixture.resource().apply(&plan, &config).await.report.failed(), fails, "{built_hash:?}");
    }
    assert!(take_writes(&fixture).is_empty());

    // Without `delete`, a replacement removes nothing.
    let (fixture, created) = deploy(description(&["update", "delete"])).await;
    set_hash(&fixture, None);
    assert_eq!(planned_action(&fixture, &created).await, Action::Replace);
}

#[needs(deno)]
#[tokio::test]
async fn replacement_fails_unless_contents_can_be_expected() {
    let (fixture, created) = deploy(description(&["update"])).await;

    for (hash, note, fails) in [
        (None, Value::string("edited"), true),
        (None, Value::unknown(Type::String), false),
        (Some("first"), Value::string("edited"), false),
    ] {
        set_hash(&fixture, hash);
        let config = fixture.config(&config()).with_attribute("note", note);
        let (plan, diagnostics) = fixture.plan(&config, Some(&created)).await;

        assert_eq!(plan.map(|plan| plan.action), (!fails).then_some(Action::Replace));
        assert_eq!(fixture.render_diagnostics(&diagnostics).contains("missing contents"), fails);
    }
}

#[needs(deno)]
#[tokio::test]
async fn refresh_does_not_hash_new_contents() {
    let (fixture, created) = deploy(description(&["read"])).await;

    set_hash(&fixture, Some("second"));
    let updated = fixture.apply_ok(&config(), Some(&created)).await;
    fixture.take_calls();

    for state in [created, updated] {
        assert!(fixture.resource().refresh(&state).await.value.is_some());
        assert_eq!(fixture.take_calls(), [""; 0]);
    }
}

#[needs(deno)]
#[tokio::test]
async fn refresh_hides_no_edit_from_an_older_hash() {
    let (fixture, mut created) = deploy(description(&["read"])).await;
    created.value = created.value.with_attribute(HASH, Value::string("older"));

    let refreshed = fixture.resource().refresh(&created).await.value.unwrap();

    assert_eq!(planned_action(&fixture, &refreshed).await, Action::Update);
}

#[needs(deno)]
#[tokio::test]
async fn imported_object_plans_no_change() {
    let fixture = PackageFixture::new(description(&[])).await;
    let responses = json!({
        "hashContents": { "result": { "hash": "first" } },
        "read": { "result": { "props": config() } },
    });
    fixture.set_responses(&responses);

    let imported = fixture.resource().import("x").await.value.unwrap();
    assert_eq!(planned_action(&fixture, &imported).await, Action::NoOp);
}

#[needs(deno)]
#[tokio::test]
async fn adoption_only_stores_the_hash() {
    for missing_methods in [&[][..], &["update"]] {
        let (fixture, mut created) = deploy(description(missing_methods)).await;
        created.value = created.value.with_attribute(HASH, Value::null(Type::String));
        assert_eq!(planned_action(&fixture, &created).await, Action::Update);

        let adopted = fixture.apply_ok(&config(), Some(&created)).await;
        assert_eq!(state_json(&adopted)[HASH], "first");
        assert!(take_writes(&fixture).is_empty());
    }
}

#[needs(deno)]
#[tokio::test]
async fn unreadable_contents_fail_the_plan() {
    let (fixture, created) = deploy(description(&[])).await;
    fixture.set_responses(&json!({ "hashContents": { "error": { "code": 1, "message": "unreadable" } } }));

    let (_, unchanged) = fixture.plan(&fixture.config(&config()), Some(&created)).await;
    assert!(fixture.render_diagnostics(&unchanged).starts_with("error at [site]"));

    let (_, new) = fixture.plan(&fixture.config(&config()), None).await;
    assert!(fixture.render_diagnostics(&new).starts_with("error at [site]"));

    let without_site = fixture.apply_ok(&json!({}), Some(&created)).await;
    assert_eq!(state_json(&without_site)[HASH], Json::Null);
}

#[test]
fn reports_invalid_declarations() {
    let with_prop = |name: &str, schema: Json| {
        let mut description = description(&[]);
        description["props"]["properties"][name] = schema;
        package(vec![script("site.ts", "site.ts", &[], description)])
    };

    let valid = with_prop("app", json!({ "type": "string", "x-contents": { "exclude": ["dist"] } }));
    assert!(schema_warnings(&valid, Tool::Terraform).is_empty());

    let misspelled = with_prop("app", json!({ "type": "string", "x-contents": { "ignore": ["dist"] } }));
    assert!(schema_warnings(&misspelled, Tool::Terraform)[0].contains("exclude"));

    let nested = with_prop("app", json!({ "items": { "type": "string", "x-contents": true } }));
    assert!(schema_warnings(&nested, Tool::Terraform)[0].contains("top-level"));
}

#[needs(deno)]
#[test]
fn rejects_an_output_with_the_name_of_the_hash() {
    let mut description = description(&[]);
    description["state"]["properties"]["siteContentsHash"] = json!({ "type": "string" });

    let error = build_provider(&package(vec![script("site.ts", "site.ts", &[], description)])).err().unwrap();
    assert!(error.to_string().contains(HASH), "{error}");
}
