//! Stored state and server responses that violate the current schema.

use denobridge_core::planning::Action;
use denobridge_core::{Diagnostics, Severity};
use denobridge_framework::host::{ResourceState, StoredState};
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::keywords::{object, resource_fixture};
use super::{PackageFixture, state_json};

#[needs(deno)]
#[tokio::test]
async fn invalid_response_warns_without_replacing() {
    let fixture =
        resource_fixture(json!({ "type": "string", "x-replaces": true }), json!({ "size": { "type": "number" } }))
            .await;
    let config = json!({ "note": "a", "value": "b" });
    let state = fixture.apply_ok(&config, None).await;
    fixture.set_remote_object(&json!({ "note": 1, "value": [] }), &json!({ "size": "large" }));
    let (state, diagnostics) = fixture.refresh(&state).await;
    assert_eq!(diagnostics.iter().map(|diagnostic| diagnostic.severity).collect::<Vec<_>>(), [Severity::Warning]);
    let state = state.unwrap();
    assert_eq!(fixture.planned_action(&config, &state).await, Action::Update);
    assert_eq!(state_json(&fixture.apply_ok(&config, Some(&state)).await)["note"], "a");
}

#[needs(deno)]
#[tokio::test]
async fn keeps_required_output_from_create() {
    let props = object(json!({ "note": { "type": "string" } }));
    let state = json!({ "properties": { "key": { "type": "string" } }, "required": ["key"] });
    let fixture = PackageFixture::new(json!({ "kind": "resource", "props": props, "state": state })).await;
    fixture.set_remote_object(&json!({}), &json!({ "key": "shown once" }));
    let state = fixture.apply_ok(&json!({}), None).await;
    fixture.set_remote_object(&json!({}), &json!({}));
    let state = fixture.apply_ok(&json!({ "note": "a" }), Some(&fixture.refresh_ok(&state).await)).await;
    assert_eq!(state_json(&state)["key"], "shown once");
}

fn stored_state(version: i64, stored: Json) -> StoredState {
    StoredState {
        type_name: "infra_bucket".to_owned(),
        schema_version: version,
        attributes: stored,
        private: String::new(),
        identity: None,
        identity_schema_version: 0,
        tainted: false,
    }
}

/// Version 1 of a resource, and the result of opening a stored state with it.
async fn load_stored_state(
    version: i64,
    stored: Json,
    responses: Json,
) -> (PackageFixture, Option<ResourceState>, Diagnostics) {
    let mut props = object(json!({
        "owner": { "type": "string", "x-replaces": true },
        "healthCheck": object(json!({ "timeoutSeconds": { "type": "number" } })),
        "ports": { "type": "array", "items": { "type": "number" }, "x-replaces": true },
    }));
    props["required"] = json!(["owner"]);
    let fixture = PackageFixture::new(json!({ "kind": "resource", "props": props, "stateVersion": 1 })).await;
    fixture.set_responses(&responses);
    let step = fixture.resource().load(&stored_state(version, stored)).await;
    (fixture, step.value, step.report.diagnostics)
}

#[needs(deno)]
#[tokio::test]
async fn update_sets_new_required_prop() {
    let (fixture, state, _) = load_stored_state(0, json!({ "id": "x" }), json!({})).await;
    assert_eq!(fixture.planned_action(&json!({ "owner": "ops" }), &state.unwrap()).await, Action::Update);
}

#[needs(deno)]
#[tokio::test]
async fn unversioned_type_change_rereads_value() {
    let read = json!({ "read": { "result": { "props": { "ports": [80] } } } });
    let (fixture, state, diagnostics) =
        load_stored_state(1, json!({ "id": "x", "owner": "ops", "ports": 80 }), read).await;
    assert!(
        fixture.render_diagnostics(&diagnostics).contains("warning at []: Attribute type changed"),
        "{diagnostics:#?}"
    );
    assert_eq!(state_json(&state.unwrap()), json!({ "id": "x", "owner": "ops", "ports": [80] }));
}

#[needs(deno)]
#[tokio::test]
async fn migration_uses_script_names_and_validates_result() {
    let stored = json!({
        "id": "x",
        "health_check": { "timeout_ms": 2000 },
        "old_tags": { "cost_centre": "a" },
        "ports": { "value": 80, "type": "number" },
    });
    let returning = |attributes| json!({ "migrateState": { "result": { "attributes": attributes } } });
    let migrated = returning(json!({ "healthCheck": { "timeoutSeconds": 2 }, "ports": [80] }));
    let (fixture, state, _) = load_stored_state(0, stored.clone(), migrated).await;
    let attributes =
        json!({ "id": "x", "healthCheck": { "timeoutMs": 2000 }, "oldTags": { "cost_centre": "a" }, "ports": 80 });
    assert_eq!(fixture.last_params("migrateState"), json!({ "attributes": attributes, "fromVersion": 0 }));
    assert_eq!(
        state_json(&state.unwrap()),
        json!({ "id": "x", "health_check": { "timeout_seconds": 2 }, "ports": [80] })
    );

    for invalid in [json!({ "ports": 80 }), Json::Null] {
        let (_, state, diagnostics) = load_stored_state(0, stored.clone(), returning(invalid)).await;
        assert!(state.is_none() && diagnostics.has_errors(), "{diagnostics:#?}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn migration_overrides_a_field_of_a_renamed_object() {
    let codes = json!({ "value": [200], "type": ["list", "number"] });
    let stored = json!({ "id": "x", "owner": "ops", "probe": { "timeout_seconds": "2s", "codes": codes } });

    for check in [
        json!({ "timeout_seconds": "2s", "timeoutSeconds": 2 }),
        json!({ "timeoutSeconds": "2s", "timeout_seconds": 2 }),
    ] {
        let attributes = json!({ "owner": "ops", "healthCheck": check });
        let responses = json!({ "migrateState": { "result": { "attributes": attributes } } });
        let (fixture, state, _) = load_stored_state(0, stored.clone(), responses).await;

        assert_eq!(fixture.last_params("migrateState")["attributes"]["probe"]["codes"], codes);
        assert_eq!(state_json(&state.unwrap())["health_check"], json!({ "timeout_seconds": 2 }));
    }
}

#[needs(deno)]
#[tokio::test]
async fn migration_gets_the_spelling_that_it_reads() {
    let text = json!({ "type": "string" });
    let props = object(json!({
        "note": text,
        "random": text,
        "tags": { "type": "object", "additionalProperties": text },
        "volume": object(json!({ "storageClass": text })),
    }));
    let fixture = PackageFixture::new(json!({ "kind": "resource", "props": props, "stateVersion": 1 })).await;

    // The script evaluates the migration that the stored state contains.
    let script = std::fs::read_to_string(fixture.script_path()).unwrap();
    let method = r#"case "migrateState":
        try {
            const { code, disk, net, tags } = params.attributes;
            return { result: { attributes: eval(`({ ${code} })`) } };
        } catch {
            return { error: { code: 1, message: "failed" } };
        }
        case "health":"#;
    std::fs::write(fixture.script_path(), script.replace(r#"case "health":"#, method)).unwrap();

    let tags = json!({ "cost_centre": "a" });
    let cases = [
        ("note: structuredClone(disk).storageClass", json!({ "note": "fast" })),
        ("note: disk.storage_class", json!({ "note": "fast" })),
        ("note: disk.storageClass, random: crypto.randomUUID()", json!({ "note": "fast" })),
        (
            "note: disk.storageClass.trim() + net.baseURL.trim(), tags: disk.tags",
            json!({ "note": "fastu", "tags": tags }),
        ),
        ("note: disk.tags.cost_centre.trim() + disk.storageClass", json!({ "note": "afast" })),
        (
            "volume: { ...disk, storageClass: disk.storageClass ?? 'std' }",
            json!({ "volume": { "storage_class": "fast" } }),
        ),
        ("note: { zoneName: 'z', ...disk }.zoneName + disk.storageClass", json!({ "note": "zfast" })),
        ("volume: { ...disk, storageClass: null }", json!({ "volume": { "storage_class": null } })),
        ("note: tags.costCentre ?? 'none'", json!({ "note": "none" })),
        ("note: disk.tags.costCentre ?? 'none', tags: disk.tags", json!({ "note": "none", "tags": tags })),
        ("note: Object.keys(disk.tags) + disk.storageClass.trim()", json!({ "note": "cost_centrefast" })),
        ("note: net.baseUrl.trim(), tags: net", json!({ "note": "u", "tags": { "baseUrl": "u" } })),
    ];

    for (code, expected) in cases {
        let disk = json!({ "storage_class": "fast", "zone_name": null, "tags": tags });
        let stored = json!({ "id": "x", "code": code, "disk": disk, "net": { "base_url": "u" }, "tags": tags });

        let step = fixture.resource().load(&stored_state(0, stored)).await;
        let state = state_json(&step.value.unwrap_or_else(|| panic!("{code}: {:?}", step.report.diagnostics)));
        for (name, value) in expected.as_object().unwrap() {
            assert_eq!(state[name], *value, "{code}");
        }
    }
}

#[needs(deno)]
#[tokio::test]
async fn migration_cannot_change_the_returned_id() {
    let stored = json!({ "id": "7", "owner": "ops" });

    for (id, fails) in [(json!("7"), false), (json!(7), false), (Json::Null, false), (json!("ops/7"), true)] {
        let responses = json!({ "migrateState": { "result": { "attributes": { "id": id, "owner": "ops" } } } });
        let (fixture, state, diagnostics) = load_stored_state(0, stored.clone(), responses).await;

        let text = fixture.render_diagnostics(&diagnostics);
        assert_eq!(text.contains("cannot change the ID"), fails, "{text}");
        assert_eq!(state.as_ref().map(state_json), (!fails).then(|| stored.clone()));
    }
}

#[needs(deno)]
#[tokio::test]
async fn migration_converts_a_declared_returned_id() {
    for part in ["props", "state"] {
        let mut description = json!({ "kind": "resource", "props": object(json!({})), "stateVersion": 1 });
        description[part] = object(json!({ "id": { "type": "string" } }));
        let fixture = PackageFixture::new(description).await;
        fixture.set_responses(&json!({ "migrateState": { "result": { "attributes": { "id": "new" } } } }));

        let step = fixture.resource().load(&stored_state(0, json!({ "id": "x" }))).await;
        assert!(!step.report.failed(), "{part}: {:#?}", step.report.diagnostics);
        assert_eq!(state_json(&step.value.unwrap())["id"], "x");
    }
}
