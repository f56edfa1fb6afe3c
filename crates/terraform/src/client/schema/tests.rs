use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fs::{self, File};
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};

use denobridge_core::Provider as _;
use denobridge_core::provider::GetProviderSchemaResponse;
use http_body_util::{BodyExt as _, Full};
use prost::Message as _;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Channel, Server};

use super::*;
use crate::client::DEFAULT_STOP_GRACE;
use crate::proto::tfplugin6 as pb;
use crate::wire5;
use crate::wire6::{ComponentKind, host};

type Response = pb::get_provider_schema::Response;

fn schema(attribute: &str, ty: &'static str) -> pb::Schema {
    // The number of `write_only` differs between the protocols.
    let attribute =
        pb::schema::Attribute { name: attribute.to_owned(), r#type: ty.into(), write_only: true, ..Default::default() };
    pb::Schema { version: 1, block: Some(pb::schema::Block { attributes: vec![attribute], ..Default::default() }) }
}

/// A response that uses every field, with the same type name in each kind.
fn full_response() -> Response {
    let valid = |attribute| schema(attribute, r#"["list","string"]"#);
    let named = |attribute| BTreeMap::from([("x_a".to_owned(), valid(attribute))]);
    let action = |name: &str, schema| (name.to_owned(), pb::ActionSchema { schema });
    let returns = pb::function::Return { r#type: r#""bool""#.into() };
    Response {
        provider: Some(valid("provider")),
        provider_meta: Some(valid("meta")),
        resource_schemas: [("x_a".to_owned(), valid("resource")), ("x_bad".to_owned(), schema("port", "?"))].into(),
        data_source_schemas: [("x_a".to_owned(), valid("data")), ("x_empty".to_owned(), pb::Schema::default())].into(),
        ephemeral_resource_schemas: named("ephemeral"),
        list_resource_schemas: named("list"),
        state_store_schemas: named("store"),
        action_schemas: [action("x_a", Some(valid("action"))), action("x_none", None)].into(),
        functions: [("f".to_owned(), pb::Function { r#return: Some(returns), ..Default::default() })].into(),
        server_capabilities: Some(pb::ServerCapabilities { get_provider_schema_optional: true, ..Default::default() }),
        diagnostics: Vec::new(),
    }
}

fn identity_response() -> pb::get_resource_identity_schemas::Response {
    let identity_schemas = [("x_a".to_owned(), pb::ResourceIdentitySchema { version: 3, ..Default::default() })].into();
    pb::get_resource_identity_schemas::Response { identity_schemas, diagnostics: Vec::new() }
}

fn decode_eagerly(response: Response) -> GetProviderSchemaResponse {
    host::decode_provider_schema(response, identity_response().identity_schemas)
}

struct TempStore(tempfile::TempDir);

impl TempStore {
    fn path(&self) -> PathBuf {
        self.0.path().join("entry")
    }
}

impl SchemaStore for TempStore {
    fn key(&self) -> &str {
        self.0.path().to_str().unwrap()
    }

    fn open(&self) -> Option<File> {
        File::open(self.path()).ok()
    }

    fn save(&self, parts: &[&[u8]]) {
        fs::write(self.path(), parts.concat()).unwrap();
    }

    fn discard(&self) {
        let _ = fs::remove_file(self.path());
    }
}

/// A gRPC server that implements only the schema RPCs, and a store for its schema.
struct Fixture {
    protocol: u32,
    channel: Channel,
    calls: Arc<AtomicUsize>,
    store: Arc<TempStore>,
}

impl Fixture {
    async fn serve(protocol: u32, schema: Vec<u8>) -> Self {
        let calls = Arc::new(AtomicUsize::new(0));
        let (counter, schema) = (Arc::clone(&calls), Bytes::from(schema));
        let service = tower::service_fn(move |request: http::Request<tonic::body::Body>| {
            counter.fetch_add(1, Ordering::Relaxed);
            let is_identities = request.uri().path().ends_with("IdentitySchemas");
            let message = if is_identities { identity_response().encode_to_vec().into() } else { schema.clone() };
            async move {
                request.into_body().collect().await.unwrap();
                let frame = [&[0][..], &u32::try_from(message.len()).unwrap().to_be_bytes(), &message].concat();
                let ok = http::HeaderMap::from_iter([(tonic::Status::GRPC_STATUS, 0.into())]);
                let body = Full::new(Bytes::from(frame)).with_trailers(std::future::ready(Some(Ok(ok))));
                Ok::<_, Infallible>(http::Response::new(body))
            }
        });
        let incoming = TcpIncoming::bind(([127, 0, 0, 1], 0).into()).unwrap().with_nodelay(Some(true));
        let url = format!("http://{}", incoming.local_addr().unwrap());
        tokio::spawn(Server::builder().serve_with_incoming(service, incoming));
        let channel = Channel::from_shared(url).unwrap().connect().await.unwrap();
        Self { protocol, channel, calls, store: Arc::new(TempStore(tempfile::tempdir().unwrap())) }
    }

    fn client(&self) -> ExternalProvider {
        ExternalProvider::new("x".to_owned(), self.protocol, self.channel.clone(), None, DEFAULT_STOP_GRACE)
            .with_schema_store(Arc::clone(&self.store) as _)
    }

    /// Loads the schema with a new client, and checks the number of RPCs.
    async fn load(&self, expected_calls: usize) -> SchemaCatalog {
        let catalog = self.client().schema_catalog(&Call::new()).await.unwrap();
        assert_eq!(self.calls.swap(0, Ordering::Relaxed), expected_calls);
        catalog
    }
}

#[tokio::test]
async fn lazy_decoding_matches_eager() {
    let five = wire5::provider_schema(Response { state_store_schemas: BTreeMap::new(), ..full_response() });
    let cases =
        [(6, full_response().encode_to_vec(), full_response()), (5, five.encode_to_vec(), wire5::widened_schema(five))];
    for (protocol, encoded, response) in cases {
        let (fixture, expected) = (Fixture::serve(protocol, encoded).await, decode_eagerly(response));
        assert_eq!(fixture.load(2).await.complete().unwrap(), expected);
        assert_eq!(fixture.load(0).await.complete().unwrap(), expected);
    }
}

#[tokio::test]
async fn follows_protobuf_merge_rules() {
    let update = Response {
        resource_schemas: [("x_a".to_owned(), schema("newer", r#""bool""#))].into(),
        server_capabilities: Some(pb::ServerCapabilities { plan_destroy: true, ..Default::default() }),
        ..Default::default()
    };
    // Field 15 as a varint, 64 bits, a string and 32 bits.
    let unknown = b"\x78\x80\x01\x79eight...\x7a\x02ab\x7dfour".to_vec();
    let encoded = [full_response().encode_to_vec(), unknown, update.encode_to_vec()].concat();
    let expected = decode_eagerly(Response::decode(&*encoded).unwrap());
    assert_eq!(Fixture::serve(6, encoded).await.load(2).await.complete().unwrap(), expected);
}

#[tokio::test]
async fn invalid_type_fails_only_when_used() {
    // The resource `x_b`, whose schema is not valid protobuf.
    let malformed = b"\x12\x08\x0a\x03x_b\x12\x01\xff".to_vec();
    let fixture = Fixture::serve(6, [full_response().encode_to_vec(), malformed].concat()).await;
    let (client, call) = (fixture.client(), Call::new());
    assert!(client.types(&call, ComponentKind::Resource, "x_a").await.unwrap().component.identity.is_some());
    for (name, expected) in [
        ("x_bad", "The resource x_bad was skipped: port: invalid type"),
        ("x_b", "failed to read the schema of x_b: "),
        ("x_c", "x has no resource type \"x_c\"."),
    ] {
        let error = client.types(&call, ComponentKind::Resource, name).await.err().unwrap().to_string();
        assert!(error.starts_with(expected), "{error}");
    }
}

#[tokio::test]
async fn rejects_truncated_response() {
    let fixture = Fixture::serve(6, b"\x12\xff\xff\xff\xff\x0f".to_vec()).await;
    let error = fixture.client().schema_catalog(&Call::new()).await.unwrap_err();
    assert!(error.to_string().starts_with("failed to decode the schema of x: "), "{error}");
}

#[tokio::test]
async fn skips_cache_for_uncacheable_schemas() {
    let warning = pb::Diagnostic { severity: pb::diagnostic::Severity::Warning.into(), ..Default::default() };
    let required = Response { server_capabilities: None, ..full_response() };
    for response in [required, Response { diagnostics: vec![warning], ..full_response() }] {
        let fixture = Fixture::serve(6, response.encode_to_vec()).await;
        fixture.load(2).await;
        fixture.load(2).await;
    }
}

#[tokio::test]
async fn replaces_corrupt_cache_entries() {
    let fixture = Fixture::serve(6, full_response().encode_to_vec()).await;
    fixture.load(2).await;
    let is_accepted = |content: &[u8], protocol| {
        fixture.store.save(&[content]);
        store::load(&*fixture.store, protocol).is_some()
    };
    let entry = fs::read(fixture.store.path()).unwrap();
    assert!(is_accepted(&entry, 6) && !is_accepted(&entry, 5));
    let other = TempStore(tempfile::tempdir().unwrap());
    other.save(&[&entry]);
    assert!(store::load(&other, 6).is_none() && other.open().is_none());
    for position in 0..entry.len() {
        let mut changed = entry.clone();
        changed[position] ^= 1 << (position % 8);
        assert!(!is_accepted(&changed, 6) && !is_accepted(&entry[..position], 6), "byte {position}");
    }
    fixture.store.save(&[b"corrupt"]);
    fixture.load(2).await;
    fixture.load(0).await;
}

#[tokio::test]
async fn cache_overwrite_does_not_affect_client() {
    let fixture = Fixture::serve(6, full_response().encode_to_vec()).await;
    fixture.load(2).await;
    let catalog = fixture.load(0).await;
    fs::write(fixture.store.path(), "corrupt").unwrap();
    assert_eq!(catalog.complete().unwrap(), decode_eagerly(full_response()));
}
