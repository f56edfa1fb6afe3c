//! Tests registration and invalid components.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::*;
use denobridge_core::schema::{Attribute, Block, Schema};
use denobridge_core::{Call, Provider};

use super::fixtures::*;
use super::summaries;
use crate::erased::{ErasedCapability, ErasedDataSource, ReadResult, function};
use crate::hub::{Component, ComponentKind, Hub, HubError, RegisterOutcome};
use crate::{BuildError, Context, ProviderBuilder};

fn data_source() -> Arc<dyn ErasedDataSource> {
    Arc::new(TestDataSource)
}

#[test]
fn handles_duplicate_registrations() {
    for (hub, expected) in [
        (Hub::new(), Ok(RegisterOutcome::Replaced)),
        (Hub::strict(), Err(HubError::Taken { kind: ComponentKind::DataSource, name: "a".into() })),
    ] {
        let first = data_source();
        assert_eq!(hub.register("a", first.clone()), Ok(RegisterOutcome::Added));
        assert_eq!(hub.register("a", first), Ok(RegisterOutcome::Unchanged));
        assert_eq!(hub.register("a", data_source()), expected);
    }
}

#[tokio::test]
async fn warns_about_replaced_component() {
    let hub = Arc::new(Hub::new());
    hub.register("test_a", data_source()).unwrap();
    hub.register("test_a", data_source()).unwrap();
    let provider = ProviderBuilder::new("test").hub(hub).build().unwrap();
    let schema = provider.get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.unwrap();
    assert_eq!(summaries(&schema.diagnostics), ["Duplicate component registration"]);
    assert!(!schema.diagnostics.has_errors());
}

#[test]
fn finds_components_by_kind_and_name() {
    let hub = Hub::new();
    hub.register("a", data_source()).unwrap();
    hub.register("f", function(repeat_signature(), repeat)).unwrap();
    assert!(hub.get(ComponentKind::DataSource, "a").is_some());
    assert!(hub.get(ComponentKind::Resource, "a").is_none());
    assert_eq!(hub.list(None).len(), 2);
    assert_eq!(hub.list(Some(ComponentKind::Function)).len(), 1);
    assert!(hub.list(Some(ComponentKind::Action)).is_empty());
}

#[test]
fn private_hubs_are_isolated() {
    let (one, other) = (Hub::new(), Hub::new());
    one.register("a", data_source()).unwrap();
    assert!(other.list(None).is_empty());
    assert!(Arc::ptr_eq(Hub::process(), Hub::process()));
    assert!(Hub::process().get(ComponentKind::DataSource, "a").is_none());
}

/// Three settings, two of which must be there.
struct MetricsCapability;

impl ErasedCapability for MetricsCapability {
    fn settings(&self) -> Block {
        let attributes = ["endpoint", "key"].map(|name| attribute(name, |a| a.optional = true));
        Block { attributes: attributes.into(), ..Block::default() }
    }
}

fn builder_with_metrics() -> ProviderBuilder {
    let region = attribute("region", |a| a.optional = true);
    let schema = Schema { version: 0, block: Block { attributes: vec![region], ..Block::default() } };
    let lookup: Box<dyn ErasedDataSource> = Box::new(CapabilityDataSource);
    ProviderBuilder::new("test").config_schema(schema).capability("metrics", Box::new(MetricsCapability)).component_of(
        "metrics",
        "test_lookup",
        lookup,
    )
}

/// Returns the capability that it belongs to.
struct CapabilityDataSource;

#[async_trait::async_trait]
impl ErasedDataSource for CapabilityDataSource {
    fn schema(&self) -> Schema {
        schema()
    }

    async fn read(&self, context: &Context, config: Value) -> ReadResult {
        ReadResult::of(config.with_attribute("id", Value::string(context.capability().unwrap_or_default())))
    }
}

fn build_error(builder: ProviderBuilder) -> BuildError {
    builder.build().map(|_| ()).unwrap_err()
}

#[tokio::test]
async fn merges_capability_settings_and_reports_conflicts() {
    let schema =
        builder_with_metrics().build().unwrap().get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await;
    let schema = schema.unwrap().schema;
    let names: Vec<&str> = schema.provider.block.attributes.iter().map(|attribute| &*attribute.name).collect();
    assert_eq!(names, ["region", "endpoint", "key"]);
    let error = build_error(builder_with_metrics().capability("statistics", Box::new(MetricsCapability))).to_string();
    assert!(
        error.contains("the capability metrics and the capability statistics") && error.contains("endpoint"),
        "{error}"
    );
    let own = Attribute { optional: true, ..Attribute::new("key", Type::String) };
    let own = Schema { version: 0, block: Block { attributes: vec![own], ..Block::default() } };
    let error = build_error(builder_with_metrics().config_schema(own)).to_string();
    assert!(error.contains("the provider itself and the capability metrics"), "{error}");
}

#[tokio::test]
async fn components_require_their_capability() {
    let unknown =
        build_error(builder_with_metrics().component_of("nothing", "f", function(repeat_signature(), repeat)));
    assert!(
        matches!(&unknown, BuildError::UnknownCapability { capability, .. } if capability == "nothing"),
        "{unknown}"
    );

    let provider = builder_with_metrics().build().unwrap();
    let schema = provider.get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.unwrap();
    assert!(schema.schema.data_sources.contains_key("test_lookup"));
    let read = || {
        let (type_name, config) = ("test_lookup".into(), config("x").into());
        let request = ReadDataSourceRequest { type_name, config, ..Default::default() };
        async { provider.read_data_source(&Call::new(), request).await }
    };
    let configure = |key: Value| {
        let config =
            Value::object([("region", Value::null(Type::String)), ("endpoint", Value::string("e")), ("key", key)]);
        let request = ConfigureProviderRequest { config: config.into(), ..Default::default() };
        async { provider.configure_provider(&Call::new(), request).await.unwrap() }
    };
    let unconfigured = read().await.unwrap().diagnostics;
    assert!(format_diagnostics(&unconfigured).contains("Set \"endpoint\", \"key\""), "{unconfigured:?}");
    configure(Value::null(Type::String)).await;
    let half = read().await.unwrap().diagnostics;
    assert!(format_diagnostics(&half).contains("Set \"key\" in the configuration"), "{half:?}");
    configure(Value::string("k")).await;
    let response = read().await.unwrap();
    let state = response.state.decode(&schema_type()).unwrap();
    assert_eq!(state.attribute("id"), Some(&Value::string("metrics")));
}

fn schema_type() -> Type {
    schema().implied_type()
}

#[tokio::test]
async fn registration_closes_after_serving_schema() {
    let hub = Arc::new(Hub::new());
    let provider = ProviderBuilder::new("test").hub(Arc::clone(&hub)).build().unwrap();
    hub.register("test_lookup", data_source()).unwrap();
    let schema = provider.get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.unwrap();
    assert!(schema.schema.data_sources.contains_key("test_lookup"));
    let late = hub.register("test_late", data_source()).unwrap_err();
    assert!(matches!(late, HubError::TooLate { .. }), "{late}");
}

/// Describes itself as its number says: with a panic, or with a schema that Terraform refuses.
struct InvalidDataSource(u8);

#[async_trait::async_trait]
impl ErasedDataSource for InvalidDataSource {
    fn schema(&self) -> Schema {
        assert_ne!(self.0, 0, "no schema");
        let attributes = vec![attribute("count", |a| a.optional = true)];
        Schema { version: 0, block: Block { attributes, ..Block::default() } }
    }

    async fn read(&self, _: &Context, config: Value) -> ReadResult {
        ReadResult::of(config)
    }
}

#[tokio::test]
async fn skips_invalid_component_with_warning() {
    let hub = Arc::new(Hub::new());
    let broken = |number| Component::DataSource(Arc::new(InvalidDataSource(number)));
    let list: Box<dyn crate::erased::ErasedListResource> = Box::new(TestListResource);
    hub.register("test_panics", broken(0)).unwrap();
    hub.register("test_reserved", broken(1)).unwrap();
    hub.register("not a name", function(repeat_signature(), repeat)).unwrap();
    hub.register("test_alone", list).unwrap();
    hub.register("test_lookup", data_source()).unwrap();
    let provider = ProviderBuilder::new("test").hub(hub).build().unwrap();
    let schema = provider.get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.unwrap();
    assert!(!schema.diagnostics.has_errors());
    assert_eq!(schema.diagnostics.len(), 4, "{:?}", schema.diagnostics);
    for named in
        ["data source test_panics", "data source test_reserved", "function not a name", "list resource test_alone"]
    {
        assert!(summaries(&schema.diagnostics).iter().any(|summary| summary.contains(named)), "{named}");
    }
    assert!(schema.schema.data_sources.keys().map(|name| &**name).eq(["test_lookup"]));
    let metadata = provider.get_metadata(&Call::new(), GetMetadataRequest {}).await.unwrap();
    assert!(metadata.data_sources.iter().eq(schema.schema.data_sources.keys()));
    assert!(metadata.list_resources.is_empty() && metadata.functions.is_empty());
}

#[tokio::test]
async fn metadata_matches_schema_for_every_kind() {
    let provider = provider();
    let metadata = provider.get_metadata(&Call::new(), GetMetadataRequest {}).await.unwrap();
    let response = provider.get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.unwrap();
    let schema = &response.schema;
    assert_eq!(metadata.server_capabilities, response.server_capabilities);
    assert!(metadata.resources.iter().eq(schema.resources.keys()));
    assert!(metadata.data_sources.iter().eq(schema.data_sources.keys()));
    assert!(metadata.functions.iter().eq(schema.functions.keys()));
    assert!(metadata.ephemeral_resources.iter().eq(schema.ephemeral_resources.keys()));
    assert!(metadata.actions.iter().eq(schema.actions.keys()));
    assert!(metadata.list_resources.iter().eq(schema.list_resources.keys()));
    assert!(metadata.state_stores.iter().eq(schema.state_stores.keys()));
    assert!(schema.identities.keys().map(|name| &**name).eq(["test_object"]));
}

#[test]
fn invalid_builder_component_fails_build() {
    let error = build_error(ProviderBuilder::new("test").data_source("test_x", Box::new(InvalidDataSource(0))));
    assert!(error.to_string().contains("panicked while declaring its schema"), "{error}");
    let error = build_error(ProviderBuilder::new("test").data_source("test_x", Box::new(InvalidDataSource(1))));
    assert!(matches!(error, BuildError::Schema { .. }), "{error}");
    let error = build_error(ProviderBuilder::new("test").list_resource("test_x", Box::new(TestListResource)));
    assert!(error.to_string().contains("a managed resource with the same name and an identity schema"), "{error}");
}
