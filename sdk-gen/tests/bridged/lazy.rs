//! Lazy packages: their content, the schemas that they decode, and the errors that they defer.

use std::sync::{Arc, Mutex};

use denobridge_core::cty::Type;
use denobridge_core::provider::GetProviderSchemaResponse;
use denobridge_core::schema::{CatalogError, ProviderSchema, Schema, SchemaCatalog, SchemaDecoder, SchemaKind};
use denobridge_sdk_gen::{
    BridgedOptions, GenerateError, Repairs, catalog_mapped_provider, catalog_mapping, generate_bridged,
    generate_bridged_lazily,
};
use denobridge_test_fixtures::recorded;
use denobridge_test_fixtures::unusual_names::{self, bridged_options, component_schema};

/// Logs each decoded type. The types `odd_invalid` and `odd_unreadable` fail.
#[derive(Clone)]
struct RecordingDecoder {
    schema: Arc<ProviderSchema>,
    log: Arc<Mutex<Vec<(SchemaKind, String)>>>,
}

impl SchemaDecoder for RecordingDecoder {
    fn decode(&self, kind: SchemaKind, name: &str) -> Result<Schema, CatalogError> {
        self.log.lock().expect("the log").push((kind, name.to_owned()));
        match name {
            "odd_invalid" => Err(CatalogError::Invalid("invalid type".to_owned())),
            "odd_unreadable" => Err(CatalogError::Unreadable("truncated".to_owned())),
            _ => Ok(self.schema.of_kind(kind)[name].clone()),
        }
    }
}

impl RecordingDecoder {
    fn new(schema: ProviderSchema) -> Self {
        Self { schema: Arc::new(schema), log: Arc::default() }
    }

    fn catalog(&self) -> SchemaCatalog {
        let base = GetProviderSchemaResponse { schema: Arc::clone(&self.schema), ..Default::default() };
        let names = |kind| self.schema.of_kind(kind).keys().map(move |name| (kind, Arc::clone(name)));
        SchemaCatalog::lazy(base, SchemaKind::ALL.into_iter().flat_map(names), self.clone())
    }

    fn take_log(&self) -> Vec<(SchemaKind, String)> {
        std::mem::take(&mut self.log.lock().expect("the log"))
    }
}

fn schema_with_resources(names: &[&str], ty: &Type) -> ProviderSchema {
    let resources = names.iter().map(|name| ((*name).into(), component_schema([("value", ty.clone())])));
    ProviderSchema { resources: resources.collect(), ..ProviderSchema::default() }
}

#[test]
fn lazy_and_eager_packages_are_equal() {
    for schema in recorded::PROVIDERS.map(recorded::load_schema).into_iter().chain([unusual_names::provider_schema()]) {
        let eager = generate_bridged(&schema, &bridged_options()).unwrap();
        let lazy = generate_bridged_lazily(&RecordingDecoder::new(schema).catalog(), &bridged_options(), None).unwrap();
        assert_eq!(lazy.names.tokens().count(), eager.names.components().len());
        assert_eq!(lazy, eager);
    }
}

#[test]
fn only_requested_types_are_decoded() {
    let decoder = RecordingDecoder::new(unusual_names::provider_schema());
    let catalog = decoder.catalog();
    let names = generate_bridged_lazily(&catalog, &bridged_options(), None).unwrap().names;
    assert_eq!(names.tokens().count(), 6);
    assert_eq!(catalog_mapped_provider(&catalog, &names), "odd");
    assert_eq!(names.try_component("odd:index/missing:Missing"), Ok(None));
    assert_eq!(decoder.take_log(), []);

    let thing = || names.try_component("odd:index/thing:Thing").unwrap().unwrap();
    assert!(Arc::ptr_eq(thing(), thing()));
    assert_eq!(decoder.take_log(), [(SchemaKind::Resource, "odd_thing".to_owned())]);
}

#[test]
fn generation_decodes_once_without_caching() {
    let decoder = RecordingDecoder::new(unusual_names::provider_schema());
    let package = generate_bridged_lazily(&decoder.catalog(), &bridged_options(), None).unwrap();
    for _ in 0..2 {
        package.schema.generate().unwrap();
        assert_eq!(decoder.take_log().len(), 5);
    }
}

#[test]
fn skips_invalid_type_unless_requested() {
    let catalog = RecordingDecoder::new(schema_with_resources(&["odd_a", "odd_invalid"], &Type::String)).catalog();
    let package = generate_bridged_lazily(&catalog, &bridged_options(), None).unwrap();
    assert_eq!(package.names.try_component("odd:index/invalid:Invalid").unwrap_err().to_string(), "invalid type");

    let valid = schema_with_resources(&["odd_a"], &Type::String);
    let expected = generate_bridged(&valid, &bridged_options()).unwrap();
    assert_eq!(package.schema.generate().unwrap(), expected.schema.text());
    let mapping = catalog_mapping(&valid.into(), &expected.names, "1.0.0").unwrap();
    assert_eq!(catalog_mapping(&catalog, &package.names, "1.0.0"), Ok(mapping));
}

#[test]
fn unreadable_type_fails_schema_and_mapping() {
    let catalog = RecordingDecoder::new(schema_with_resources(&["odd_a", "odd_unreadable"], &Type::String)).catalog();
    let package = generate_bridged_lazily(&catalog, &bridged_options(), None).unwrap();
    assert_eq!(package.schema.generate().unwrap_err().to_string(), "truncated");
    assert_eq!(catalog_mapping(&catalog, &package.names, "1.0.0").unwrap_err().to_string(), "truncated");
    assert!(package.names.try_component("odd:index/a:A").unwrap().is_some());
}

#[test]
fn deferred_errors_match_eager_errors() {
    let schema = schema_with_resources(&["odd_a", "odd_b"], &Type::tuple([Type::String]));
    let options = BridgedOptions { repairs: Repairs::none(), ..bridged_options() };
    let error = GenerateError::from(generate_bridged(&schema, &options).unwrap_err());
    let package = generate_bridged_lazily(&RecordingDecoder::new(schema).catalog(), &options, None).unwrap();
    assert_eq!(package.schema.generate(), Err(error.clone()));
    assert_eq!(package.names.try_component("odd:index/a:A"), Err(error));
}

#[test]
fn parameter_reflects_renamed_identifiers() {
    let parameter = |attribute: &str| {
        let catalog = schema_with_resources(&["odd_a"], &Type::object([(attribute, Type::String)])).into();
        let package = generate_bridged_lazily(&catalog, &bridged_options(), Some(b"[]".to_vec())).unwrap();
        package.schema.to_value()["parameterization"]["parameter"].clone()
    };
    // Base64 for `{}` from the options, and for `[]`.
    assert_eq!(parameter("with-dash"), "e30=");
    assert_eq!(parameter("valid"), "W10=");
}

#[test]
fn schema_includes_download_url() {
    let mut options = bridged_options();
    options.plugin_download_url = Some("https://example.com/plugins".to_owned());
    let package = generate_bridged_lazily(&unusual_names::provider_schema().into(), &options, None).unwrap();
    assert_eq!(package.schema.to_value()["pluginDownloadURL"], "https://example.com/plugins");
}
