//! Tests components that are built on demand.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use denobridge_core::provider::*;
use denobridge_core::schema::SchemaKind;
use denobridge_core::{Call, DynamicValue, Provider};

use super::fixtures::*;
use super::summaries;
use crate::ProviderBuilder;
use crate::hub::Component;
use crate::provider::OnDemandType;

fn data_source(name: &str, builds: &Arc<AtomicUsize>) -> OnDemandType {
    let builds = Arc::clone(builds);
    let build = move || {
        builds.fetch_add(1, Ordering::Relaxed);
        Ok(vec![Component::DataSource(Arc::new(TestDataSource))])
    };

    let kinds = vec![SchemaKind::DataSource];
    OnDemandType { name: name.into(), kinds, identity: None, accepts_moves: false, build: Box::new(build) }
}

#[tokio::test]
async fn builds_each_type_when_needed() {
    let builds = Arc::new(AtomicUsize::new(0));
    let provider = ProviderBuilder::new("test")
        .data_source("test_eager", Box::new(TestDataSource))
        .on_demand(data_source("test_a", &builds))
        .on_demand(data_source("test_b", &builds))
        .build()
        .unwrap();
    let call = Call::new();

    let metadata = provider.get_metadata(&call, GetMetadataRequest::default()).await.unwrap();
    assert_eq!(metadata.data_sources, ["test_a", "test_b", "test_eager"].map(Arc::from));
    assert_eq!(builds.load(Ordering::Relaxed), 0);

    let catalog = provider.schema_catalog(&call).await.unwrap();
    assert!(catalog.get(SchemaKind::DataSource, "test_a").unwrap().is_some());
    assert_eq!(builds.load(Ordering::Relaxed), 1);

    let response = provider.get_provider_schema(&call, GetProviderSchemaRequest {}).await.unwrap();
    assert_eq!(response.schema.data_sources.len(), 3);
    assert_eq!(builds.load(Ordering::Relaxed), 2);
}

#[tokio::test]
async fn reports_a_failed_build() {
    let broken =
        OnDemandType { build: Box::new(|| Err("broken".to_owned())), ..data_source("test_a", &Arc::default()) };
    let provider = ProviderBuilder::new("test").on_demand(broken).build().unwrap();

    let request = ValidateDataResourceConfigRequest { type_name: "test_a".into(), config: DynamicValue::Absent };
    let response = provider.validate_data_resource_config(&Call::new(), request).await.unwrap();

    assert_eq!(summaries(&response.diagnostics), ["Invalid provider implementation"]);
}
