//! From the generic resource to a typed one, without a change of anything.

use denobridge_core::planning::Action;
use denobridge_framework::host::{Host, HostOptions, MoveOrigin, StoredState};
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{PackageFixture, state_json, value};
use crate::generic::{self, GenericOptions, Runtime};
use denobridge_process::children::{Watcher, WatcherProgram};
use denobridge_test_support::deno;

fn description() -> Json {
    json!({
        "kind": "resource",
        "props": { "properties": { "bucketName": { "type": "string" }, "maxSize": { "type": "integer" }, "region": { "type": "string" } }, "required": ["bucketName"] },
        "writeOnlyProps": { "properties": { "masterPassword": { "type": "string" } } },
        "state": { "properties": { "made": { "type": "boolean" }, "region": { "type": "string" } } },
    })
}

/// An object of the generic resource with the same script.
async fn generic_object(fixture: &PackageFixture, props: Json) -> MoveOrigin {
    let runtime = Runtime::with_watcher(Watcher::new(WatcherProgram::None));
    let provider = generic::provider(GenericOptions { runtime, deno: Some(deno()) }).unwrap();
    let host = Host::start(provider, HostOptions::default()).await.unwrap();
    host.configure(&value(&json!({ "deno_binary_path": deno() }))).await.expect_ok();
    let resource = host.resource(generic::RESOURCE, "r").unwrap();
    let permissions = json!({ "allow": PackageFixture::requested_permissions(&fixture.dir) });
    let written = json!({
        "path": fixture.script_path(), "permissions": permissions, "props": props,
        "write_only_props": { "masterPassword": "one-1" },
    });
    let config = resource.config(&value(&written)).unwrap();
    let plan = resource.plan(&config, None).await.expect_some();
    let state = resource.apply(&plan, &config).await.expect_some();
    let stored: StoredState =
        serde_json::from_value(serde_json::to_value(resource.store(&state).unwrap()).unwrap()).unwrap();
    MoveOrigin {
        provider_address: "registry.example.com/somebody/denobridge".to_owned(),
        type_name: generic::RESOURCE.to_owned(),
        schema_version: 0,
        attributes: stored.attributes,
        private: state.private,
        identity: None,
        identity_schema_version: 0,
    }
}

#[needs(deno)]
#[tokio::test]
async fn preserves_all_values() {
    let fixture = PackageFixture::new(description()).await;
    let created = json!({ "result": { "id": "b-1", "state": { "made": true, "region": "eu" } } });
    fixture.set_responses(&json!({ "create": created }));
    let source = generic_object(&fixture, json!({ "bucketName": "a", "maxSize": 3 })).await;
    fixture.take_calls();
    let state = fixture.resource().move_from(&source).await.expect_some();
    assert_eq!(
        state_json(&state),
        json!({ "bucket_name": "a", "id": "b-1", "made": true, "max_size": 3, "region": "eu", "write_only_props_version": 1 })
    );
    let given = json!({ "bucket_name": "a", "max_size": 3, "master_password": "one-1" });
    assert_eq!(fixture.plan_ok(&fixture.config(&given), Some(&state)).await.action, Action::NoOp);
    let other = json!({ "bucket_name": "a", "max_size": 3, "master_password": "two-2" });
    assert_eq!(fixture.plan_ok(&fixture.config(&other), Some(&state)).await.action, Action::Update);
    fixture.take_calls();
    fixture.refresh(&state).await;
    assert!(
        fixture.take_calls()[0].contains(r#""props":{"bucketName":"a","maxSize":3}"#),
        "the region is the script's"
    );
}

#[needs(deno)]
#[tokio::test]
async fn rejects_mismatched_fields_by_name() {
    let fixture = PackageFixture::new(description()).await;
    fixture.set_responses(&json!({ "create": { "result": { "id": "b-1", "state": { "made": "yes" } } } }));
    let source = generic_object(&fixture, json!({ "maxSize": "big", "colour": "red" })).await;
    let diagnostics = fixture.resource().move_from(&source).await.report.diagnostics;
    insta::assert_snapshot!(fixture.render_diagnostics(&diagnostics), @"
    error at []: Failed to move resource
    Cannot move a denobridge_resource to the resource type defined by bucket.ts. The stored state does not match the schema of the target type:
      - `props.colour` has no matching attribute.
      - `props.bucketName` is required but missing.
      - `props.maxSize` must be an integer, not a string.
      - `state.made` must be a boolean, not a string.

    hint: change `props` to match the target schema, apply, then retry the move
    ");
}

#[needs(deno)]
#[tokio::test]
async fn older_state_keeps_compatible_values() {
    let mut newer = description();
    newer["stateVersion"] = json!(2);
    let fixture = PackageFixture::new(newer).await;
    let stored = StoredState {
        type_name: "infra_bucket".to_owned(),
        schema_version: 1,
        attributes: json!({ "id": "b-1", "bucket_name": "a", "max_size": "big", "gone": true }),
        private: String::new(),
        identity: None,
        identity_schema_version: 0,
        tainted: false,
    };
    let state = fixture.resource().load(&stored).await.expect_some();
    assert_eq!(state_json(&state), json!({ "bucket_name": "a", "id": "b-1" }));
}

#[needs(deno)]
#[tokio::test]
async fn takes_over_any_resource_with_an_id() {
    let fixture = PackageFixture::new(description()).await;
    let origin = |type_name: &str, attributes| MoveOrigin {
        type_name: type_name.to_owned(),
        schema_version: 3,
        attributes,
        ..MoveOrigin::default()
    };

    for (type_name, attributes, kept, warning) in [
        ("other_bucket", json!({ "id": 7, "made": true, "gone": 1 }), json!({ "made": true }), "stored `made`,"),
        ("other_bucket", json!({ "id": "b", "region": "eu" }), json!({ "region": "eu" }), "stored `region`,"),
        ("other_bucket", json!({ "id": "b", "max_size": 3, "made": [1] }), json!({ "max_size": 3 }), ""),
        ("terraform_data", json!({ "id": "b", "made": true }), json!({}), ""),
    ] {
        let step = fixture.resource().move_from(&origin(type_name, attributes)).await;

        let text = fixture.render_diagnostics(&step.report.diagnostics);
        assert!(text.contains(warning) && text.is_empty() == warning.is_empty(), "{text}");
        assert_eq!(step.value.as_ref().map(state_json), Some(kept));
    }

    fixture.resource().move_from(&origin("other_bucket", json!({ "made": true }))).await.expect_error("has no ID");
}

#[needs(deno)]
#[tokio::test]
async fn warns_about_a_provider_with_the_same_prefix() {
    let dir = tempfile::tempdir().unwrap();
    let package = PackageFixture::package(&dir, &PackageFixture::requested_permissions(&dir), description());
    let runtime = Runtime::with_watcher(Watcher::new(WatcherProgram::None)).with_stripping_host(true);
    let provider = super::provider(&package, GenericOptions { runtime, deno: Some(deno()) }).unwrap();
    let fixture = PackageFixture::with_provider(dir, provider).await;

    let attributes = json!({ "id": "b", "bucket_name": "b", "made": true });
    let foreign = MoveOrigin { type_name: "infra_store".to_owned(), attributes, ..MoveOrigin::default() };
    let step = fixture.resource().move_from(&foreign).await;
    assert!(fixture.render_diagnostics(&step.report.diagnostics).contains("stored `made`,"));

    let own = MoveOrigin { private: step.value.unwrap().private, ..foreign };
    let step = fixture.resource().move_from(&own).await;
    assert_eq!(fixture.render_diagnostics(&step.report.diagnostics), "");
}
