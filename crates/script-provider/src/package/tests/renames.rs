//! Renamed props and types.

use denobridge_core::planning::Action;
use denobridge_framework::host::{MoveOrigin, ResourceState, StoredState};
use denobridge_hosts::tool::Tool;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::keywords::object;
use super::{PackageFixture, package, script, state_json};
use crate::package::{former_names, schema_warnings};

fn string() -> Json {
    json!({ "type": "string" })
}

fn renamed(from: &str) -> Json {
    json!({ "type": "string", "x-replaces": true, "x-renamed-from": from })
}

fn list_of(items: Json) -> Json {
    json!({ "type": "array", "items": items })
}

/// A union with an object that requires `group`.
fn union_with(group: Json) -> Json {
    json!({ "anyOf": [string(), { "type": "object", "properties": { "group": group }, "required": ["group"] }] })
}

fn stored_union() -> Json {
    json!({ "value": { "team": "web" }, "type": ["object", { "team": "string" }] })
}

/// Version 1 of a resource whose `read` finds nothing.
async fn fixture(props: Json) -> PackageFixture {
    let fixture = PackageFixture::new(json!({ "kind": "resource", "props": props, "stateVersion": 1 })).await;
    fixture.set_responses(&json!({ "read": { "result": { "exists": false } } }));
    fixture
}

/// Upgrades stored attributes, and returns the state and the diagnostics.
async fn upgrade(fixture: &PackageFixture, version: i64, mut attributes: Json) -> (Option<ResourceState>, String) {
    attributes["id"] = json!("x");
    let stored = StoredState {
        type_name: "infra_bucket".to_owned(),
        schema_version: version,
        attributes,
        private: String::new(),
        identity: None,
        identity_schema_version: 0,
        tainted: false,
    };

    let step = fixture.resource().load(&stored).await;
    (step.value, fixture.render_diagnostics(&step.report.diagnostics))
}

#[needs(deno)]
#[tokio::test]
async fn unconfirmed_change_stops() {
    let nested = object(json!({ "group": string() }));
    let cases = [
        (json!({ "group": string() }), json!({ "team": "web" }), "team", "group"),
        (json!({ "group": { "type": "string", "default": "a" } }), json!({ "team": "web" }), "team", "group"),
        (json!({ "owner": nested }), json!({ "team": "web" }), "team", "owner"),
        (json!({ "all": list_of(nested.clone()) }), json!({ "all": [{ "team": "web" }] }), "all.team", "all.group"),
        (json!({ "any": union_with(string()) }), json!({ "any": stored_union() }), "any.team", "any.group"),
        (json!({ "team": list_of(string()) }), json!({ "team": "web" }), "team", "team"),
        (json!({ "owner": nested }), json!({ "owner": { "group": ["web"] } }), "owner.group", "owner.group"),
    ];

    for (props, stored, old, new) in cases {
        let (state, text) = upgrade(&fixture(object(props)).await, 1, stored).await;

        let change = if old == new { "to its new type".to_owned() } else { format!("and leaves `{new}`") };
        assert!(state.is_none() && text.contains(&format!("stored `{old}` {change}")), "{old}: {text}");
        assert!(text.contains(&format!("DENOBRIDGE_RENAMED_PROPS=infra_bucket.{old}= ")), "{text}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn only_successful_read_confirms() {
    let mut props = object(json!({ "group": string() }));
    let stored = json!({ "team": "web" });

    let readable = fixture(props.clone()).await;
    readable.set_responses(&json!({ "read": { "error": { "code": 1, "message": "no such group" } } }));
    let (state, text) = upgrade(&readable, 1, stored.clone()).await;
    assert!(state.is_none() && text.contains("no such group") && text.contains("x-renamed-from"), "{text}");

    readable.set_remote_object(&json!({ "group": "web" }), &json!({}));
    let (state, text) = upgrade(&readable, 1, stored.clone()).await;
    assert_eq!((state_json(&state.unwrap()), &*text), (json!({ "id": "x", "group": "web" }), ""));

    props["x-component"] = json!({ "missingMethods": ["read"] });
    let (state, text) = upgrade(&fixture(props).await, 1, stored).await;
    assert!(state.is_none() && text.contains("has no \"read\""), "{text}");
}

#[needs(deno)]
#[tokio::test]
async fn renamed_output_needs_confirmation() {
    let outputs = json!({ "type": "object", "properties": { "url": string() }, "required": ["url"] });
    let fixture =
        PackageFixture::new(json!({ "kind": "resource", "props": object(json!({})), "state": outputs })).await;
    let stored = json!({ "self_link": "/a" });

    fixture.set_responses(&json!({ "read": { "result": { "exists": false } } }));
    let (state, text) = upgrade(&fixture, 0, stored.clone()).await;
    assert!(state.is_none() && text.contains("stored `self_link` and leaves `url`"), "{text}");

    fixture.set_remote_object(&json!({}), &json!({ "url": "/a" }));
    let (state, text) = upgrade(&fixture, 0, stored).await;
    assert!(state.is_some() && text.is_empty(), "{text}");
}

#[needs(deno)]
#[tokio::test]
async fn adding_or_removing_is_quiet() {
    let fixture = fixture(object(json!({ "group": string(), "owner": object(json!({ "name": string() })) }))).await;

    for stored in [
        json!({ "owner": {} }),
        json!({ "team": null, "write_only_props_version": 1 }),
        json!({ "team": "web", "group": null, "owner": { "name": null, "mail": "a" } }),
    ] {
        let (state, text) = upgrade(&fixture, 1, stored).await;
        assert!(state.is_some() && text.is_empty(), "{text}");
    }
    assert!(fixture.take_calls().is_empty());
}

#[needs(deno)]
#[tokio::test]
async fn former_name_keeps_value() {
    let nested = object(json!({ "groupName": renamed("teamName") }));
    let cases = [
        (renamed("baseURL"), json!({ "base_url": "web" }), json!("web")),
        (renamed("baseURL"), json!({ "base_u_r_l": "web", "new": null }), json!("web")),
        (renamed("id"), json!({ "bucket_id": "web" }), json!("web")),
        (renamed("team"), json!({ "team": "old", "new": "web" }), json!("web")),
        (json!({ "type": "string", "x-renamed-from": ["a", "b"] }), json!({ "b": "web" }), json!("web")),
        (list_of(nested), json!({ "new": [{ "team_name": "web" }] }), json!([{ "group_name": "web" }])),
        (union_with(renamed("team")), json!({ "new": stored_union() }), json!({ "group": "web" })),
    ];

    for (schema, stored, expected) in cases {
        let fixture = fixture(object(json!({ "new": schema }))).await;
        let (state, text) = upgrade(&fixture, 1, stored).await;
        assert_eq!(text, "");

        let state = state.unwrap();
        assert_eq!(state_json(&state), json!({ "id": "x", "new": expected }));
        assert_eq!(fixture.planned_action(&json!({ "new": expected }), &state).await, Action::NoOp);
    }
}

#[needs(deno)]
#[tokio::test]
async fn reused_name_keeps_its_value() {
    let fixture = fixture(object(json!({ "group": renamed("team"), "team": string() }))).await;

    let (state, _) = upgrade(&fixture, 1, json!({ "team": "web", "group": null })).await;
    assert_eq!(state_json(&state.unwrap()), json!({ "id": "x", "team": "web" }));
}

#[needs(deno)]
#[tokio::test]
async fn migration_must_handle_removed_prop() {
    let fixture = fixture(object(json!({ "group": string() }))).await;

    for (attributes, succeeds) in [(json!({ "teamName": "web" }), false), (json!({}), true)] {
        fixture.set_responses(&json!({
            "migrateState": { "result": { "attributes": attributes } },
            "read": { "result": { "exists": false } },
        }));
        let (state, text) = upgrade(&fixture, 0, json!({ "team_name": "web" })).await;
        assert_eq!(state.is_some(), succeeds, "{text}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn renamed_prop_stays_server_chosen() {
    let before = fixture(object(json!({ "tierName": { "type": "string", "x-reset": "basic" } }))).await;
    before.set_remote_object(&json!({ "tierName": "gold" }), &json!({}));
    let stored = before.resource().store(&before.apply_ok(&json!({}), None).await).unwrap();

    let plan = json!({ "type": "string", "x-reset": "basic", "x-renamed-from": "tierName" });
    let after = fixture(object(json!({ "planName": plan }))).await;
    let state = after.resource().load(&stored).await.expect_some();
    assert_eq!(state_json(&state)["plan_name"], "gold");
    assert_eq!(after.planned_action(&json!({}), &state).await, Action::NoOp);

    after.refresh(&state).await;
    assert_eq!(after.last_params("read")["props"], json!({}));
}

#[needs(deno)]
#[tokio::test]
async fn moves_within_package() {
    let fixture = fixture(object(json!({ "group": renamed("team") }))).await;

    for (type_name, schema_version, prop, error) in [
        ("infra_member", 1, "team", ""),
        ("infra_member", 1, "crew", "stored `crew` and leaves `group`"),
        ("infra_member", 2, "team", "set `stateVersion` to at least 2"),
    ] {
        let source = MoveOrigin {
            provider_address: "example.com/acme/infra".to_owned(),
            type_name: type_name.to_owned(),
            schema_version,
            attributes: json!({ "id": "x", prop: "web" }),
            private: Default::default(),
            identity: None,
            identity_schema_version: 0,
        };
        let step = fixture.resource().move_from(&source).await;

        let text = fixture.render_diagnostics(&step.report.diagnostics);
        assert!(text.contains(error), "{text}");
        assert_eq!(step.value.as_ref().map(state_json), error.is_empty().then(|| json!({ "id": "x", "group": "web" })));
    }
}

#[test]
fn former_type_name_must_be_free() {
    let resource = |file, former: Json| {
        let props = json!({ "properties": { "group": renamed("team") }, "x-component": { "renamedFrom": former } });
        script(file, file, &[], json!({ "kind": "resource", "props": props }))
    };

    let free = package(vec![resource("channel.ts", json!("Topic"))]);
    assert_eq!(former_names::resource_types(&free)["Topic"], "infra_channel");
    assert!(schema_warnings(&free, Tool::Terraform).is_empty());

    let taken = package(vec![resource("channel.ts", json!(["Topic"])), resource("topic.ts", Json::Null)]);
    assert!(former_names::resource_types(&taken).is_empty());
    assert!(schema_warnings(&taken, Tool::Terraform)[0].contains("topic.ts uses it too"));
}
