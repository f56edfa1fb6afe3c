//! The server and the layers decode only the types that a request uses.

use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use denobridge_core::provider::reencode::Reencode;
use denobridge_core::provider::{
    Around, GetProviderSchemaRequest, GetProviderSchemaResponse, Layer, Layered, Surrounded, schema_of,
};
use denobridge_core::recording::Recorder;
use denobridge_core::schema::{CatalogError, ProviderSchema, Schema, SchemaCatalog, SchemaDecoder, SchemaKind};
use denobridge_core::{Call, CallError, Provider};
use denobridge_pulumi::proto::pulumirpc::parameterize_request::{Parameters, ParametersArgs};
use denobridge_pulumi::proto::pulumirpc::{
    GetMappingRequest, GetMappingsRequest, GetSchemaRequest, ParameterizeRequest,
};
use denobridge_pulumi::{Options, PackageError, PackageSource, Parameter, PulumiServer, ServedPackage};
use denobridge_sdk_gen::{BridgedOptions, generate_bridged_lazily};
use serde_json::json;
use tonic::Code;

use crate::bridged::BridgedServer;
use crate::bridged_provider::{AcmeProvider, BridgedSource};
use crate::support::{TestServer, connect};

/// Logs the types that it decodes, and fails for the data source `acme_zone`.
struct RecordingDecoder {
    schema: Arc<ProviderSchema>,
    decoded: Arc<Mutex<Vec<String>>>,
}

impl SchemaDecoder for RecordingDecoder {
    fn decode(&self, kind: SchemaKind, name: &str) -> Result<Schema, CatalogError> {
        self.decoded.lock().unwrap().push(name.to_owned());
        match (kind, name) {
            (SchemaKind::DataSource, "acme_zone") => Err(CatalogError::Unreadable("disk error".to_owned())),
            _ => Ok(self.schema.of_kind(kind)[name].clone()),
        }
    }
}

#[derive(Clone)]
struct LazyProvider {
    acme: Arc<AcmeProvider>,
    catalog: SchemaCatalog,
    decoded: Arc<Mutex<Vec<String>>>,
}

impl LazyProvider {
    async fn new() -> Self {
        let (acme, decoded) = (Arc::new(AcmeProvider::default()), Arc::default());
        let schema = schema_of(&Call::new(), &acme).await.unwrap();
        let names = SchemaKind::ALL.map(|kind| schema.of_kind(kind).keys().map(move |name| (kind, Arc::clone(name))));
        let base = GetProviderSchemaResponse { schema: Arc::clone(&schema), ..Default::default() };
        let decoder = RecordingDecoder { schema: Arc::clone(&schema), decoded: Arc::clone(&decoded) };
        Self { acme, catalog: SchemaCatalog::lazy(base, names.into_iter().flatten(), decoder), decoded }
    }

    async fn serve(&self) -> BridgedServer {
        let mut server = TestServer::serve(Arc::new(self.clone())).await;
        server.client.parameterize(parameterize_request()).await.unwrap();
        let urn = "urn:pulumi:dev::project::acme:index/server:Server::t".to_owned();
        BridgedServer { server, acme: Arc::clone(&self.acme), urn }
    }
}

fn parameterize_request() -> ParameterizeRequest {
    ParameterizeRequest { parameters: Some(Parameters::Args(ParametersArgs::default())) }
}

#[async_trait]
impl Layer for LazyProvider {
    fn inner(&self) -> &dyn Provider {
        &*self.acme
    }

    async fn schema_catalog(&self, _: &Call) -> Result<SchemaCatalog, CallError> {
        Ok(self.catalog.clone())
    }

    async fn get_provider_schema(
        &self,
        _: &Call,
        _: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        panic!("the whole schema was requested")
    }
}

#[async_trait]
impl PackageSource for LazyProvider {
    async fn resolve(&self, call: &Call, parameter: Parameter) -> Result<ServedPackage, PackageError> {
        Ok(ServedPackage {
            provider: Arc::new(Layered(Reencode::new(Arc::new(Layered(self.clone()))))),
            package: generate_bridged_lazily(&self.catalog, &BridgedOptions::new("acme", "1.2.3"), None).unwrap(),
            ..BridgedSource(Arc::clone(&self.acme)).resolve(call, parameter).await?
        })
    }
}

#[tokio::test]
async fn decodes_each_used_type_once() {
    let lazy = LazyProvider::new().await;
    let mut server = lazy.serve().await;
    server.server.client.get_mappings(GetMappingsRequest { key: "tf".to_owned() }).await.unwrap();
    server.configure(json!({"endPoint": "e"})).await;
    assert!(lazy.decoded.lock().unwrap().is_empty());

    let (inputs, _) = server.check(json!({"name": "a"})).await;
    let outputs = server.create(inputs.clone()).await;
    server.diff(&outputs, inputs.clone(), inputs, &[]).await;
    server.delete(outputs, 0.0).await;
    assert_eq!(*lazy.decoded.lock().unwrap(), ["acme_server"]);
}

#[tokio::test]
async fn broken_type_reports_cause_on_every_request() {
    let mut server = LazyProvider::new().await.serve().await;
    let mapping = GetMappingRequest { key: "tf".to_owned(), provider: String::new() };
    for (action, error) in [
        ("load `acme:index/getZone:getZone`", server.invoke("getZone:getZone", json!({}), false).await.unwrap_err()),
        ("generate the schema", server.server.client.get_schema(GetSchemaRequest::default()).await.unwrap_err()),
        ("generate the mapping", server.server.client.get_mapping(mapping).await.unwrap_err()),
    ] {
        assert_eq!(error.message(), format!("failed to {action} for package acme: disk error"));
        assert_eq!(error.code(), Code::FailedPrecondition);
    }
}

#[tokio::test]
async fn recording_requires_all_secret_properties() {
    let mut options = Options::new("demo", "9.9.9", None);
    options.recorder = Some(Arc::new(Recorder::new("test".to_owned(), |_| ())));
    let server = PulumiServer::bind(options, Arc::new(LazyProvider::new().await)).unwrap();
    let address = server.address().unwrap();
    tokio::spawn(server.run(std::future::pending()));
    let error = connect(address).await.parameterize(parameterize_request()).await.unwrap_err();
    assert_eq!(error.message(), "failed to generate the schema for package acme: disk error");
}

#[tokio::test]
async fn catalog_reflects_layer_schema_changes() {
    struct HideTypesLayer(AcmeProvider);

    #[async_trait]
    impl Layer for HideTypesLayer {
        fn inner(&self) -> &dyn Provider {
            &self.0
        }

        async fn get_provider_schema(
            &self,
            _: &Call,
            _: GetProviderSchemaRequest,
        ) -> Result<GetProviderSchemaResponse, CallError> {
            Ok(GetProviderSchemaResponse::default())
        }
    }

    let (acme, call) = (AcmeProvider::default(), Call::new());
    assert!(acme.schema_catalog(&call).await.unwrap().contains(SchemaKind::Resource, "acme_server"));
    let catalog = Layered(HideTypesLayer(acme)).schema_catalog(&call).await.unwrap();
    assert!(!catalog.contains(SchemaKind::Resource, "acme_server"));
}

#[tokio::test]
async fn middleware_does_not_decode_catalog() {
    struct LoggingMiddleware(Layered<LazyProvider>, Mutex<Vec<&'static str>>);

    impl Around for LoggingMiddleware {
        fn inner(&self) -> &dyn Provider {
            &self.0
        }

        async fn around<T: Send>(
            &self,
            procedure: &'static str,
            _: &Call,
            response: impl Future<Output = Result<T, CallError>> + Send,
        ) -> Result<T, CallError> {
            self.1.lock().unwrap().push(procedure);
            response.await
        }
    }

    let lazy = LazyProvider::new().await;
    let provider = Surrounded(LoggingMiddleware(Layered(lazy.clone()), Mutex::default()));
    provider.schema_catalog(&Call::new()).await.unwrap();
    assert_eq!(*provider.0.1.lock().unwrap(), ["GetProviderSchema"]);
    assert!(lazy.decoded.lock().unwrap().is_empty());
}
