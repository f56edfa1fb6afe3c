//! Tests import by identity, moves, configuration generation and convergence.

use super::mutating_provider::{Change, MutatingProvider, id_attribute, start_host, user_config};
use super::*;
use crate::Context;
use crate::erased::{Create, Delete, ErasedResource, Outcome, Read, Update};
use crate::host::{ConvergeResult, MoveOrigin};
use crate::server::tests::fixtures;

/// A resource that writes configurations.
struct ConfigGenerator;

#[async_trait]
impl ErasedResource for ConfigGenerator {
    fn schema(&self) -> Schema {
        fixtures::schema()
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        fixtures::validate_config(config)
    }

    async fn create(&self, _: &Context, request: Create<'_>) -> Outcome {
        Outcome::of(request.planned)
    }

    async fn read(&self, _: &Context, request: Read<'_>) -> Outcome {
        Outcome::of(request.state)
    }

    async fn update(&self, _: &Context, request: Update<'_>) -> Outcome {
        Outcome::of(request.planned)
    }

    async fn delete(&self, _: &Context, _: Delete<'_>) -> Diagnostics {
        Diagnostics::new()
    }

    fn generates_config(&self) -> bool {
        true
    }
}

fn identity(id: &str) -> Value {
    Value::object([("id", Value::string(id))])
}

#[tokio::test]
async fn imports_by_identity() {
    let host = start_host(MutatingProvider::default()).await;
    let object = host.resource("test_object", "x").unwrap();
    let found = object.import_by_identity(&identity("7")).await.expect_some();
    assert_eq!((id_attribute(&found.value), found.identity), (Some("7"), Some(identity("7"))));
    for (invalid, text) in [
        (Value::object::<&str>([]), "\"id\" is required for an import"),
        (Value::object([("name", Value::string("7"))]), "an attribute named \"name\" is not expected here"),
        (Value::object([("id", Value::tuple([]))]), "id: string required"),
        (Value::string("7"), "an object is required"),
    ] {
        assert!(object.import_by_identity(&invalid).await.expect_error(text).is_none());
    }
    let plain = host.resource("test_plain", "x").unwrap();
    plain.import_by_identity(&identity("7")).await.expect_error("the resource type has no identity schema");
}

#[tokio::test]
async fn rejects_missing_or_mismatched_import_identity() {
    let none: Change<ImportResourceStateResponse> = |mut response| {
        response.imported_resources[0].identity = None;
        response
    };
    let host = start_host(MutatingProvider { import: none, ..MutatingProvider::default() }).await;
    let object = host.resource("test_object", "x").unwrap();
    assert_eq!(object.import_by_identity(&identity("7")).await.expect_violation(Rule::Import), None);

    let other: Change<ImportResourceStateResponse> = |mut response| {
        response.imported_resources[0].identity = Some(identity("8").into());
        response.imported_resources[0].state = fixtures::object_value("x", Value::string("8")).into();
        response
    };
    let host = start_host(MutatingProvider { import: other, ..MutatingProvider::default() }).await;
    let object = host.resource("test_object", "x").unwrap();
    assert_eq!(object.import_by_identity(&identity("7")).await.expect_violation(Rule::Identity), None);
}

#[tokio::test]
async fn stores_a_changed_identity() {
    let read_resource: Change<ReadResourceResponse> =
        |response| ReadResourceResponse { new_identity: Some(identity("8").into()), ..response };
    let host = start_host(MutatingProvider { read_resource, ..MutatingProvider::default() }).await;
    let object = host.resource("test_object", "x").unwrap();
    let state = ResourceState {
        value: fixtures::object_value("x", Value::string("7")),
        private: Bytes::new(),
        identity: Some(identity("7")),
        tainted: false,
    };
    let refreshed = object.refresh(&state).await.expect_some();
    assert_eq!(refreshed.identity, Some(identity("8")));
}

fn move_source() -> MoveOrigin {
    MoveOrigin {
        provider_address: "registry.terraform.io/other/old".to_owned(),
        type_name: "old_thing".to_owned(),
        attributes: serde_json::json!({ "name": "7" }),
        ..MoveOrigin::default()
    }
}

#[tokio::test]
async fn moves_state_from_another_type() {
    let host = start_host(MutatingProvider::default()).await;
    let object = host.resource("test_object", "x").unwrap();
    let moved = object.move_from(&move_source()).await.expect_some();
    assert_eq!((id_attribute(&moved.value), moved.identity), (Some("7"), Some(identity("7"))));
    let strange = MoveOrigin { type_name: "strange".to_owned(), ..move_source() };
    assert!(object.move_from(&strange).await.expect_error("strange").is_none());
    let cases: [(Change<MoveResourceStateResponse>, Rule); 3] = [
        (|r| MoveResourceStateResponse { target_state: Default::default(), ..r }, Rule::Upgrade),
        (
            |r| MoveResourceStateResponse {
                target_state: fixtures::object_value("x", Value::unknown(Type::String)).into(),
                ..r
            },
            Rule::Upgrade,
        ),
        (|r| MoveResourceStateResponse { target_state: Value::bool(true).into(), ..r }, Rule::Conformance),
    ];
    for (take_over, rule) in cases {
        let host = start_host(MutatingProvider { take_over, ..MutatingProvider::default() }).await;
        let object = host.resource("test_object", "x").unwrap();
        assert_eq!(object.move_from(&move_source()).await.expect_violation(rule), None);
    }
}

#[tokio::test]
async fn validates_generated_config() {
    let generating = || fixtures::builder().resource("test_writer", Box::new(ConfigGenerator)).build().unwrap();
    let host = start_host(MutatingProvider { inner: Arc::new(generating()), ..MutatingProvider::default() }).await;
    let writer = host.resource("test_writer", "x").unwrap();
    let state = ResourceState {
        value: fixtures::object_value("x", Value::string("7")),
        private: Bytes::new(),
        identity: None,
        tainted: false,
    };
    let config = writer.generate_config(&state).await.expect_some();
    assert_eq!(config, fixtures::config("x"));
    let cases: [Change<GenerateResourceConfigResponse>; 3] = [
        |r| GenerateResourceConfigResponse { config: fixtures::object_value("x", Value::string("7")).into(), ..r },
        |r| GenerateResourceConfigResponse {
            config: fixtures::object_value("x", Value::unknown(Type::String)).into(),
            ..r
        },
        |r| GenerateResourceConfigResponse { config: Default::default(), ..r },
    ];
    for generate in cases {
        let host =
            start_host(MutatingProvider { inner: Arc::new(generating()), generate, ..MutatingProvider::default() })
                .await;
        let writer = host.resource("test_writer", "x").unwrap();
        assert_eq!(writer.generate_config(&state).await.expect_violation(Rule::Protocol), None);
    }
    let invalid = ResourceState { value: fixtures::object_value("invalid", Value::string("7")), ..state.clone() };
    let host = start_host(MutatingProvider { inner: Arc::new(generating()), ..MutatingProvider::default() }).await;
    assert_eq!(
        host.resource("test_writer", "x").unwrap().generate_config(&invalid).await.expect_error("invalid"),
        None
    );
    let host = start_host(MutatingProvider::default()).await;
    let plain = host.resource("test_plain", "x").unwrap();
    assert_eq!(plain.generate_config(&state).await.expect_error("does not support GenerateResourceConfig"), None);
}

#[tokio::test]
async fn converges_in_one_apply() {
    let host = start_host(MutatingProvider::default()).await;
    let object = host.resource("test_object", "x").unwrap();
    let created = object.converge(&user_config("x"), None).await.expect_some();
    assert_eq!(created.action, Action::Create);
    let same = object.converge(&user_config("x"), Some(&created.state)).await.expect_some();
    assert_eq!(same, ConvergeResult { action: Action::NoOp, state: created.state.clone() });
    object.destroy(&created.state).await.expect_none();
    assert_eq!(object.converge(&user_config("fail"), None).await.expect_error("Failed to plan test_object"), None);
    let unfit = Value::object([("id", Value::string("mine"))]);
    assert_eq!(object.converge(&unfit, None).await.expect_error("is required"), None);

    let drifting: Change<ReadResourceResponse> = |response| {
        let state = response.new_state.decode(&fixtures::schema().implied_type()).unwrap();
        ReadResourceResponse { new_state: state.with_attribute("does", Value::string("drift")).into(), ..response }
    };
    let host = start_host(MutatingProvider { read_resource: drifting, ..MutatingProvider::default() }).await;
    let step = host.resource("test_object", "x").unwrap().converge(&user_config("x"), None).await;
    let text = step.report.to_string();
    assert!(text.contains("would update it again") && text.contains("\"drift\""), "{text}");
    assert!(!text.contains(fixtures::CANARY), "{text}");
    assert!(step.expect_error("Plan is not empty after apply").is_some());

    let gone: Change<ReadResourceResponse> =
        |response| ReadResourceResponse { new_state: Default::default(), ..response };
    let host = start_host(MutatingProvider { read_resource: gone, ..MutatingProvider::default() }).await;
    let step = host.resource("test_object", "x").unwrap().converge(&user_config("x"), None).await;
    assert!(step.expect_error("Resource not found after apply").is_some());
}

#[tokio::test]
async fn stops_provider() {
    start_host(MutatingProvider::default()).await.stop().await.expect_ok();
}
