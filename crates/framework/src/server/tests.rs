//! Tests the built provider through the `Provider` trait.

mod components;
pub(crate) mod fixtures;
mod hub;
mod on_demand;
mod panics;
mod properties;
mod resources;
mod runtime;

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use denobridge_core::cty::{Marks, Type, Value};
use denobridge_core::provider::*;
use denobridge_core::schema::{Attribute, Block, Schema};
use denobridge_core::{Call, Diagnostic, Diagnostics, DynamicValue, Provider};

use crate::erased::{Create, Delete, Import, ImportTarget, Read, Update};
use crate::{BuildError, Context, ErasedResource, Outcome, ProviderBuilder};

const TYPE_NAME: &str = "test_thing";

/// Does what its `name` says.
struct TestResource;

fn attribute(name: &str, change: impl FnOnce(&mut Attribute)) -> Attribute {
    let mut attribute = Attribute::new(name, Type::String);
    change(&mut attribute);
    attribute
}

#[async_trait]
impl ErasedResource for TestResource {
    fn schema(&self) -> Schema {
        let attributes = vec![
            attribute("name", |a| a.required = true),
            attribute("secret", |a| (a.computed, a.sensitive) = (true, true)),
        ];
        Schema { version: 2, block: Block { attributes, ..Block::default() } }
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        match name_of(config).as_str() {
            "invalid" => Diagnostic::error("invalid name", "").into(),
            "panic in validate" => panic!("validate"),
            _ => Diagnostics::new(),
        }
    }

    async fn create(&self, context: &Context, request: Create<'_>) -> Outcome {
        let created = request.planned.clone().with_attribute("secret", Value::string("s"));
        match name_of(&request.planned).as_str() {
            "panic" => panic!("deliberate {}", 1),
            "half" => Outcome { state: Some(created), diagnostics: Diagnostic::error("half made", "").into() },
            "unknown" => Outcome::of(request.planned),
            "nothing" => Outcome::default(),
            "slow" => {
                context.call().cancellation().cancelled().await;
                Outcome { state: Some(created), diagnostics: Diagnostic::error("stopped", "").into() }
            }
            _ => {
                request.private.set("made", &true).unwrap();
                Outcome::of(created)
            }
        }
    }

    async fn read(&self, _: &Context, request: Read<'_>) -> Outcome {
        match name_of(&request.state).as_str() {
            "gone" => Outcome::default(),
            "unreachable" => Outcome::failed(Diagnostic::error("unreachable", "")),
            "panic" => panic!("read"),
            _ => Outcome::of(request.state),
        }
    }

    async fn update(&self, _: &Context, request: Update<'_>) -> Outcome {
        match name_of(&request.planned).as_str() {
            "refused" => Outcome::failed(Diagnostic::error("refused", "")),
            _ => Outcome::of(request.planned.with_attribute("secret", Value::string("s2"))),
        }
    }

    async fn delete(&self, _: &Context, request: Delete<'_>) -> Diagnostics {
        match name_of(&request.prior).as_str() {
            "protected" => Diagnostic::error("protected", "").into(),
            _ => Diagnostics::new(),
        }
    }

    async fn import(&self, _: &Context, request: Import<'_>) -> Outcome {
        let ImportTarget::Id(id) = request.target;
        request.private.set("imported", &id).unwrap();
        Outcome::of(thing_value(id, Value::null(Type::String)))
    }
}

fn name_of(value: &Value) -> String {
    value.attribute("name").and_then(Value::as_str).unwrap_or_default().to_owned()
}

fn thing_value(name: &str, secret: Value) -> Value {
    Value::object([("name", Value::string(name)), ("secret", secret)])
}

fn created_thing(name: &str) -> Value {
    thing_value(name, Value::string("s"))
}

fn null_state() -> Value {
    Value::null(TestResource.schema().implied_type())
}

fn provider() -> impl Provider {
    ProviderBuilder::new("test").resource(TYPE_NAME, Box::new(TestResource)).build().unwrap()
}

async fn apply(prior: Value, planned: Value) -> ApplyResourceChangeResponse {
    let request = ApplyResourceChangeRequest {
        type_name: TYPE_NAME.into(),
        config: planned.clone().into(),
        prior_state: prior.into(),
        planned_state: planned.into(),
        planned_private: Bytes::from_static(br#"{"old":"dHJ1ZQ=="}"#),
        ..Default::default()
    };
    provider().apply_resource_change(&Call::new(), request).await.unwrap()
}

async fn create(name: &str) -> ApplyResourceChangeResponse {
    apply(null_state(), thing_value(name, Value::unknown(Type::String))).await
}

fn decode_state(value: &DynamicValue) -> Value {
    value.decode(&TestResource.schema().implied_type()).unwrap().without_marks_deep()
}

fn summaries(diagnostics: &Diagnostics) -> Vec<&str> {
    diagnostics.iter().map(|diagnostic| diagnostic.summary.as_str()).collect()
}

#[tokio::test]
async fn metadata_matches_schema() {
    let provider = provider();
    let metadata = provider.get_metadata(&Call::new(), GetMetadataRequest {}).await.unwrap();
    let schema = provider.get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.unwrap();
    assert_eq!(metadata.server_capabilities, schema.server_capabilities);
    assert!(metadata.resources.iter().eq(schema.schema.resources.keys()));
    let again = provider.get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.unwrap();
    assert!(Arc::ptr_eq(&schema.schema, &again.schema), "the schema is made once");
}

#[test]
fn rejects_duplicate_component_names() {
    let builder = ProviderBuilder::new("test")
        .resource(TYPE_NAME, Box::new(TestResource))
        .resource(TYPE_NAME, Box::new(TestResource));
    let error = builder.build().map(|_| ()).unwrap_err();
    assert!(matches!(&error, BuildError::Duplicate { name, .. } if name == TYPE_NAME), "{error}");
}

#[tokio::test]
async fn unknown_type_returns_diagnostic() {
    for (type_name, summary) in [("", "Invalid request"), ("test_other", "Resource type not found")] {
        let request = ReadResourceRequest { type_name: type_name.into(), ..Default::default() };
        let response = provider().read_resource(&Call::new(), request).await.unwrap();
        assert_eq!(summaries(&response.diagnostics), [summary]);
    }
}

#[tokio::test]
async fn null_states_select_operation() {
    let response = create("a").await;
    assert_eq!(decode_state(&response.new_state), created_thing("a"));
    assert_eq!(response.private, Bytes::from_static(br#"{"made":"dHJ1ZQ==","old":"dHJ1ZQ=="}"#));
    let response = apply(created_thing("a"), thing_value("b", Value::unknown(Type::String))).await;
    assert_eq!(decode_state(&response.new_state), thing_value("b", Value::string("s2")));
    let response = apply(created_thing("a"), null_state()).await;
    assert!(response.new_state.is_null() && response.private.is_empty() && response.diagnostics.is_empty());
}

#[tokio::test]
async fn undecodable_plan_does_not_delete() {
    let broken = DynamicValue::MessagePack(Bytes::from_static(&[0xff]));
    let request = ApplyResourceChangeRequest {
        type_name: TYPE_NAME.into(),
        prior_state: created_thing("a").into(),
        planned_state: broken,
        ..Default::default()
    };
    let response = provider().apply_resource_change(&Call::new(), request).await.unwrap();
    assert_eq!(decode_state(&response.new_state), created_thing("a"));
    assert_eq!(summaries(&response.diagnostics), ["Failed to decode the planned state of test_thing"]);
}

#[tokio::test]
async fn panic_becomes_diagnostic() {
    let response = create("panic").await;
    assert!(response.new_state.is_null());
    let diagnostic = response.diagnostics.iter().next().unwrap();
    assert_eq!(diagnostic.summary, "Failed to create test_thing");
    assert!(diagnostic.detail.starts_with("The provider panicked: deliberate 1\n"), "{}", diagnostic.detail);
}

#[tokio::test]
async fn returns_partial_state_with_errors() {
    let response = create("half").await;
    assert_eq!(decode_state(&response.new_state), created_thing("half"));
    assert_eq!(summaries(&response.diagnostics), ["half made"]);
}

#[tokio::test]
async fn unknown_after_apply_becomes_null_with_error() {
    let response = create("unknown").await;
    assert_eq!(decode_state(&response.new_state), thing_value("unknown", Value::null(Type::String)));
    let diagnostic = response.diagnostics.iter().next().unwrap();
    assert_eq!(diagnostic.attribute.to_string(), "secret");
}

#[tokio::test]
async fn missing_state_without_error_fails() {
    let response = create("nothing").await;
    assert!(response.new_state.is_null() && response.diagnostics.has_errors());
}

#[tokio::test]
async fn failed_changes_keep_prior_state() {
    let response = apply(created_thing("a"), thing_value("refused", Value::unknown(Type::String))).await;
    assert_eq!(decode_state(&response.new_state), created_thing("a"));
    assert_eq!(response.private, Bytes::from_static(br#"{"old":"dHJ1ZQ=="}"#));
    let response = apply(created_thing("protected"), null_state()).await;
    assert_eq!(decode_state(&response.new_state), created_thing("protected"));
    assert_eq!(response.private, Bytes::from_static(br#"{"old":"dHJ1ZQ=="}"#));
}

#[tokio::test]
async fn marks_secrets_in_responses() {
    let response = create("a").await;
    let DynamicValue::Value(value) = &response.new_state else { panic!("it is not encoded") };
    assert_eq!(value.attribute("secret").unwrap().marks(), Marks::SENSITIVE);
}

async fn read(name: &str) -> ReadResourceResponse {
    let private = Bytes::from_static(br#"{ "old": "dHJ1ZQ==" }"#);
    let request = ReadResourceRequest {
        type_name: TYPE_NAME.into(),
        current_state: created_thing(name).into(),
        private,
        ..Default::default()
    };
    provider().read_resource(&Call::new(), request).await.unwrap()
}

#[tokio::test]
async fn read_preserves_private_data_and_state() {
    for (name, exists, summary) in [
        ("a", true, None),
        ("gone", false, None),
        ("unreachable", true, Some("unreachable")),
        ("panic", true, Some("Failed to read test_thing")),
    ] {
        let response = read(name).await;
        assert_eq!(!response.new_state.is_null(), exists, "{name}");
        assert_eq!(response.private, Bytes::from_static(br#"{ "old": "dHJ1ZQ==" }"#), "{name}: byte for byte");
        assert_eq!(summaries(&response.diagnostics), summary.into_iter().collect::<Vec<_>>(), "{name}");
    }
}

async fn plan(name: &str) -> PlanResourceChangeResponse {
    let config = thing_value(name, Value::null(Type::String));
    let request = PlanResourceChangeRequest {
        type_name: TYPE_NAME.into(),
        prior_state: null_state().into(),
        proposed_new_state: config.clone().into(),
        config: config.into(),
        ..Default::default()
    };
    provider().plan_resource_change(&Call::new(), request).await.unwrap()
}

#[tokio::test]
async fn plan_rejects_invalid_config() {
    let response = plan("invalid").await;
    assert!(response.planned_state.is_null());
    assert_eq!(summaries(&response.diagnostics), ["invalid name"]);
    let response = plan("panic in validate").await;
    assert_eq!(summaries(&response.diagnostics), ["Failed to validate test_thing"]);
    assert!(!plan("a").await.diagnostics.has_errors());
}

async fn upgrade(version: i64, json: &'static str) -> UpgradeResourceStateResponse {
    let raw_state = RawState { json: Bytes::from_static(json.as_bytes()), ..RawState::default() };
    let request = UpgradeResourceStateRequest { type_name: TYPE_NAME.into(), version, raw_state };
    provider().upgrade_resource_state(&Call::new(), request).await.unwrap()
}

#[tokio::test]
async fn upgrade_tolerates_changed_attributes() {
    let response = upgrade(2, r#"{"name":"a","of_later":1}"#).await;
    assert!(response.diagnostics.is_empty(), "{:?}", response.diagnostics);
    assert_eq!(decode_state(&response.upgraded_state), thing_value("a", Value::null(Type::String)));
}

#[tokio::test]
async fn reports_unreadable_states() {
    for (version, json, summary) in [
        (1, "{}", "Unable to upgrade resource state"),
        (3, "{}", "State was written by a newer provider version"),
        (2, "{", "Failed to read the stored state of test_thing"),
        (2, "", "Failed to read the stored state of test_thing"),
        (2, r#"{"name":[]}"#, "Failed to read the stored state of test_thing"),
    ] {
        let response = upgrade(version, json).await;
        assert_eq!(summaries(&response.diagnostics), [summary], "{json}");
    }
}

#[tokio::test]
async fn state_type_mismatch_suggests_fix() {
    let response = upgrade(2, r#"{"name":[]}"#).await;
    let detail = &response.diagnostics.iter().next().unwrap().detail;
    assert!(
        detail.starts_with("\"name\" does not match the schema: string is required. The provider changed"),
        "{detail}"
    );
    assert!(detail.ends_with("or a later release with a higher schema version."), "{detail}");
}

#[tokio::test]
async fn import_returns_state_and_private_data() {
    let request = ImportResourceStateRequest { type_name: TYPE_NAME.into(), id: "a".to_owned(), ..Default::default() };
    let response = provider().import_resource_state(&Call::new(), request).await.unwrap();
    let imported = &response.imported_resources[0];
    assert_eq!(decode_state(&imported.state), thing_value("a", Value::null(Type::String)));
    assert_eq!(imported.private, Bytes::from_static(br#"{"imported":"ImEi"}"#));
}

#[tokio::test]
async fn stop_cancels_only_running_operations() {
    let provider = Arc::new(provider());
    let running = tokio::spawn({
        let provider = Arc::clone(&provider);
        async move {
            let planned = thing_value("slow", Value::unknown(Type::String));
            let request = ApplyResourceChangeRequest {
                type_name: TYPE_NAME.into(),
                config: planned.clone().into(),
                prior_state: null_state().into(),
                planned_state: planned.into(),
                ..Default::default()
            };
            provider.apply_resource_change(&Call::new(), request).await.unwrap()
        }
    });
    tokio::task::yield_now().await;
    provider.stop_provider(&Call::new(), StopProviderRequest {}).await.unwrap();
    let response = tokio::time::timeout(Duration::from_secs(30), running).await.unwrap().unwrap();
    assert_eq!(decode_state(&response.new_state), created_thing("slow"), "what was made is kept");
    assert!(!read("a").await.diagnostics.has_errors());
}
