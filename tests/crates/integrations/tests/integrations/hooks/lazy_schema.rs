//! Hooks decode only the types that requests use, and fail closed if a type cannot be decoded.

use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use denobridge_core::provider::{GetProviderSchemaResponse, Layer, Layered};
use denobridge_core::schema::{CatalogError, Schema, SchemaCatalog, SchemaDecoder, SchemaKind};
use denobridge_core::{Call, CallError, Provider};
use denobridge_integrations::HookLayer;
use serde_json::json;

use super::fixture::{Fixture, StubProvider, existing_state, format_diagnostics, hard_integration, new, schema};
use crate::support::FakeIntegration;

#[derive(Clone)]
struct RecordingDecoder {
    result: Result<Schema, CatalogError>,
    decoded: Arc<Mutex<Vec<String>>>,
}

impl SchemaDecoder for RecordingDecoder {
    fn decode(&self, _: SchemaKind, name: &str) -> Result<Schema, CatalogError> {
        self.decoded.lock().unwrap().push(name.to_owned());
        self.result.clone()
    }
}

struct LazyProvider(Arc<StubProvider>, RecordingDecoder);

#[async_trait]
impl Layer for LazyProvider {
    fn inner(&self) -> &dyn Provider {
        &*self.0
    }

    async fn schema_catalog(&self, _: &Call) -> Result<SchemaCatalog, CallError> {
        let names = ["store_thing", "store_unused"].map(|name| (SchemaKind::Resource, name.into()));
        Ok(SchemaCatalog::lazy(GetProviderSchemaResponse::default(), names, self.1.clone()))
    }
}

#[tokio::test]
async fn decodes_only_planned_type_and_fails_closed() {
    for result in [Ok(schema().resources["store_thing"].clone()), Err(CatalogError::Invalid("invalid".to_owned()))] {
        let (fake, decoder) = (hard_integration(json!({})), RecordingDecoder { result, decoded: Arc::default() });
        let mut fixture = Fixture::new(&[&fake]);
        let lazy = Layered(LazyProvider(Arc::clone(&fixture.store), decoder.clone()));
        fixture.provider = Layered(HookLayer::new(Arc::new(lazy), Arc::clone(&fixture.hooks)));

        assert!(fixture.provider.schema_catalog(&Call::new()).await.unwrap().capabilities().plan_destroy);
        fixture.configure(false).await;
        assert_eq!(fixture.plan(None, Some(new("a"))).await.diagnostics.has_errors(), decoder.result.is_err());
        assert_eq!(*decoder.decoded.lock().unwrap(), ["store_thing"]);
        fixture.finish().await;
    }
}

#[tokio::test]
async fn soft_integration_warns_about_undecodable_requests() {
    let fake = FakeIntegration::new(json!({}));
    let mut fixture = Fixture::new(&[&fake]);
    let result = Err(CatalogError::Invalid("invalid".to_owned()));
    let lazy = LazyProvider(Arc::clone(&fixture.store), RecordingDecoder { result, decoded: Arc::default() });
    fixture.provider = Layered(HookLayer::new(Arc::new(Layered(lazy)), Arc::clone(&fixture.hooks)));
    fixture.configure(false).await;

    let responses = [
        ("pre-refresh", fixture.read(existing_state("a")).await.diagnostics),
        ("pre-plan", fixture.plan(None, Some(new("a"))).await.diagnostics),
        ("pre-apply", fixture.apply(None, Some(new("a"))).await.diagnostics),
    ];
    fixture.finish().await;

    for (hook, diagnostics) in responses {
        let messages = format_diagnostics(&diagnostics);
        let warning = format!("warning [fake] store_thing: failed to call the {hook} hook");
        assert_eq!(messages.len(), 1, "{hook}: {messages:?}");
        assert!(messages[0].starts_with(&warning), "{messages:?}");
    }
}
