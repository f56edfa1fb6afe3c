//! Identity, upgrades, moves and generated configuration of managed resources.

use bytes::Bytes;
use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::*;
use denobridge_core::{Call, DynamicValue, Provider};

use super::fixtures::*;
use super::summaries;

fn identity(id: Value) -> DynamicValue {
    Value::object([("id", id)]).into()
}

fn known_identity(id: &str) -> Option<DynamicValue> {
    Some(identity(Value::string(id)))
}

fn null_state() -> DynamicValue {
    Value::null(schema().implied_type()).into()
}

#[tokio::test]
async fn create_returns_identity() {
    let request = PlanResourceChangeRequest {
        type_name: "test_object".into(),
        prior_state: null_state(),
        proposed_new_state: config("x").into(),
        config: config("x").into(),
        ..Default::default()
    };
    let plan = provider().plan_resource_change(&Call::new(), request).await.unwrap();
    assert_eq!(plan.planned_identity, None, "the value is unknown, and OpenTofu cannot record what is unknown in it");
    let request = ApplyResourceChangeRequest {
        type_name: "test_object".into(),
        prior_state: null_state(),
        planned_state: plan.planned_state,
        config: config("x").into(),
        planned_identity: plan.planned_identity,
        ..Default::default()
    };
    let applied = provider().apply_resource_change(&Call::new(), request).await.unwrap();
    assert!(applied.diagnostics.is_empty(), "{:?}", applied.diagnostics);
    assert_eq!(applied.new_identity, known_identity("1"));
}

async fn read(does: &str, current_identity: Option<DynamicValue>) -> ReadResourceResponse {
    let current_state = object_value(does, Value::string("1")).into();
    let request =
        ReadResourceRequest { type_name: "test_object".into(), current_state, current_identity, ..Default::default() };
    provider().read_resource(&Call::new(), request).await.unwrap()
}

#[tokio::test]
async fn read_warns_about_identity_changes() {
    assert_eq!(read("x", None).await.new_identity, known_identity("1"));
    let response = read("rename", known_identity("1")).await;
    assert_eq!(summaries(&response.diagnostics), ["The identity of an existing object has changed"]);
    assert!(!response.diagnostics.has_errors());
    assert_ne!(response.new_identity, known_identity("1"));
    assert_eq!(
        read("fail", known_identity("1")).await.new_identity,
        known_identity("1"),
        "what cannot be reached keeps its identity"
    );
}

async fn import(type_name: &str, id: &str, identity: Option<DynamicValue>) -> ImportResourceStateResponse {
    let request =
        ImportResourceStateRequest { type_name: type_name.into(), id: id.to_owned(), identity, ..Default::default() };
    provider().import_resource_state(&Call::new(), request).await.unwrap()
}

#[tokio::test]
async fn imports_by_id_and_identity() {
    for (id, identity) in [("7", None), ("", known_identity("7"))] {
        let response = import("test_object", id, identity).await;
        assert!(response.diagnostics.is_empty(), "{:?}", response.diagnostics);
        assert_eq!(response.imported_resources[0].identity, known_identity("7"));
    }
    let without = import("test_object", "", Some(identity(Value::null(Type::String)))).await;
    assert_eq!(summaries(&without.diagnostics), ["Missing identity attribute"]);
    let plain = import("test_plain", "", known_identity("7")).await;
    assert_eq!(summaries(&plain.diagnostics), ["Import by identity is not supported"]);
}

fn raw_state(json: &'static str) -> RawState {
    RawState { json: Bytes::from_static(json.as_bytes()), ..RawState::default() }
}

#[tokio::test]
async fn upgrades_state_through_every_version() {
    for (version, json) in [(0, r#"{"was":"it"}"#), (1, r#"{"v1":"it"}"#), (2, r#"{"does":"it"}"#)] {
        let request =
            UpgradeResourceStateRequest { type_name: "test_object".into(), version, raw_state: raw_state(json) };
        let response = provider().upgrade_resource_state(&Call::new(), request).await.unwrap();
        assert!(response.diagnostics.is_empty(), "{:?}", response.diagnostics);
        let state = response.upgraded_state.decode(&schema().implied_type()).unwrap();
        assert_eq!(behavior_of(&state), "it", "version {version}");
    }
}

#[tokio::test]
async fn upgrades_identities() {
    for (version, json, fails) in [
        (0, r#"{"name":"7"}"#, false),
        (1, r#"{"id":"7"}"#, false),
        (2, r#"{"id":"7"}"#, true),
        (1, r#"{"id":[]}"#, true),
        (1, "{", true),
    ] {
        let request =
            UpgradeResourceIdentityRequest { type_name: "test_object".into(), version, raw_identity: raw_state(json) };
        let response = provider().upgrade_resource_identity(&Call::new(), request).await.unwrap();
        assert_eq!(response.diagnostics.has_errors(), fails, "{version} {json}: {:?}", response.diagnostics);
        if !fails {
            assert_eq!(Some(response.upgraded_identity), known_identity("7"));
        }
    }
}

#[tokio::test]
async fn moves_state_from_another_type() {
    let schema = provider().get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.unwrap();
    assert!(schema.server_capabilities.move_resource_state);
    for (source_type_name, address, summary) in [
        ("old_thing", "registry.terraform.io/other/old", None),
        ("old_thing", "registry.terraform.io/another/old", Some("Unable to move resource state")),
        ("new_thing", "registry.terraform.io/other/old", Some("Unable to move resource state")),
    ] {
        let request = MoveResourceStateRequest {
            source_provider_address: address.to_owned(),
            source_type_name: source_type_name.to_owned(),
            source_state: raw_state(r#"{"name":"7"}"#),
            target_type_name: "test_object".into(),
            ..Default::default()
        };
        let response = provider().move_resource_state(&Call::new(), request).await.unwrap();
        assert_eq!(summaries(&response.diagnostics), summary.into_iter().collect::<Vec<_>>(), "{address}");
        if summary.is_none() {
            assert_eq!(response.target_identity, known_identity("7"));
            assert_eq!(response.target_private, Bytes::from_static(br#"{"from":"Im9sZF90aGluZyI="}"#));
        }
    }
}

#[tokio::test]
async fn generated_config_omits_computed_attributes() {
    let state = object_value("x", Value::string("1")).into();
    let request = GenerateResourceConfigRequest { type_name: "test_object".into(), state };
    let response = provider().generate_resource_config(&Call::new(), request).await.unwrap();
    let config = response.config.decode(&schema().implied_type()).unwrap();
    assert!(config.attribute("id").unwrap().is_null());
    assert_eq!(behavior_of(&config), "x");
}

#[tokio::test]
async fn defers_plan_when_client_allows() {
    for (deferral_allowed, expected) in [(true, Some(Deferred::ResourceConfigUnknown)), (false, None)] {
        let request = PlanResourceChangeRequest {
            type_name: "test_plain".into(),
            prior_state: null_state(),
            proposed_new_state: config("defer").into(),
            config: config("defer").into(),
            client_capabilities: ClientCapabilities { deferral_allowed, ..ClientCapabilities::default() },
            ..Default::default()
        };
        let response = provider().plan_resource_change(&Call::new(), request).await.unwrap();
        assert_eq!(response.deferred, expected);
        assert!(!response.planned_state.is_null() && !response.diagnostics.has_errors());
    }
}
