//! Tests of the exact format and of invalid records. Round trips are tested in `translate`.

use std::collections::BTreeMap;

use denobridge_core::cty::{Marks, Type, Value};
use denobridge_core::schema::{Attribute, Block, ProviderSchema, Schema};
use denobridge_sdk_gen::{ObjectNames, PackageOptions, Refinements, generate};

use super::*;
use crate::Conventions::Own;
use crate::state;

fn write(value: &Value, names: &ObjectNames, metadata: &StateMetadata) -> PropertyMap {
    state::write(Own, value, names, metadata, &Default::default()).outputs
}

fn object_names() -> ObjectNames {
    let attributes = ["props", "plain_text"].map(|name| {
        let ty = if name == "props" { Type::Dynamic } else { Type::String };
        Attribute { optional: true, ..Attribute::new(name, ty) }
    });
    let block = Block { attributes: attributes.into(), ..Block::default() };
    let schema = ProviderSchema {
        resources: BTreeMap::from([("p_r".into(), Schema { version: 0, block })]),
        ..ProviderSchema::default()
    };
    let options = PackageOptions { name: "p".to_owned(), version: "1.0.0".to_owned(), ..PackageOptions::default() };
    let package = generate(&schema, &options, &Refinements::default()).expect("a package");
    (*package.names.resource("p:index:R").expect("the resource").fields).clone()
}

fn state_value(props: Value) -> Value {
    Value::object([("props", props), ("plain_text", Value::null(Type::String))])
}

fn string_property(properties: &PropertyMap, name: &str) -> String {
    match properties.get(name).map(PropertyValue::plain) {
        Some(PropertyValue::String(text)) => text.clone(),
        other => panic!("{name} is {other:?}"),
    }
}

#[test]
fn format_is_stable() {
    let exact = Value::number("0.1000000000000000055".parse::<denobridge_core::cty::Number>().expect("a number"));
    let props = Value::object([("list", Value::list(Type::Number, [exact])), ("a/b", Value::bool(true))]);
    let written = write(
        &state_value(props),
        &object_names(),
        &StateMetadata { schema_version: 2, private: "p".into(), ..StateMetadata::default() },
    );
    assert_eq!(
        string_property(&written, META),
        r#"{"form":1,"schemaVersion":2,"private":"cA==","types":{"props":["object",{"a/b":"bool","list":["list","number"]}]},"numbers":{"/props/list/0":"0.1000000000000000055"}}"#
    );
    assert!(!written.contains_key(SENSITIVE_META));
    assert!(!written.contains_key("plainText"));
}

#[test]
fn metadata_about_secrets_is_secret() {
    let canary = Value::map(Type::list(Type::String), [("canary", Value::list(Type::String, []))]);
    let props = Value::object([("key_of_no_secret", canary.with_marks(Marks::SECRET))]);
    let written = write(&state_value(props), &object_names(), &StateMetadata::default());
    assert_eq!(string_property(&written, META), r#"{"form":1,"schemaVersion":0}"#);
    assert!(written[SENSITIVE_META].is_secret());
    assert!(string_property(&written, SENSITIVE_META).contains("types"));
}

#[test]
fn sensitive_private_data_is_secret() {
    let private = StateMetadata { private: "p".into(), private_is_secret: true, ..StateMetadata::default() };
    let written = write(&state_value(Value::bool(true)), &object_names(), &private);
    assert_eq!(string_property(&written, META), r#"{"form":1,"schemaVersion":0}"#);
    assert_eq!(string_property(&written, SENSITIVE_META), r#"{"private":"cA=="}"#);
    assert_eq!(read(&written, &object_names()).expect("reads").kept, private);
    let marked = Value::bool(true).with_marks(Marks::SECRET);
    let written = write(&state_value(marked), &object_names(), &StateMetadata { private_is_secret: false, ..private });
    assert!(written[SENSITIVE_META].is_secret());
}

#[test]
fn identity_with_nested_secret_is_secret() {
    let props = Value::object([("user", Value::string("canary").with_marks(Marks::SECRET))]);
    let identity = StoredIdentity { schema_version: 0, raw: serde_json::json!({ "name": "users/canary" }) };
    let metadata = StateMetadata { identity: Some(identity), ..StateMetadata::default() };

    let written = write(&state_value(props), &object_names(), &metadata);
    assert!(!string_property(&written, META).contains("canary"));
    assert_eq!(read(&written, &object_names()).expect("reads").kept, metadata);
}

#[test]
fn handles_manually_edited_state() {
    let with = |meta: &str| PropertyMap::from([(META.to_owned(), PropertyValue::from(meta))]);
    let error = |meta: &str| read(&with(meta), &object_names()).expect_err("refused").to_string();
    assert_eq!(
        error("nonsense"),
        "invalid `__meta` output in the stored state: expected a JSON object\nhint: check the state for manual edits"
    );
    assert!(error(r#"{"form":2}"#).contains("written by a newer version of the plugin"));
    assert!(error(r#"{"form":1,"private":"%"}"#).contains("not base64"));
    // A type that no longer matches the edited value is ignored.
    let mut edited = with(r#"{"form":1,"types":{"props":["list","string"]},"numbers":{"/props":"12"}}"#);
    edited.insert("props".to_owned(), PropertyValue::Bool(true));
    let stored = read(&edited, &object_names()).expect("reads");
    assert_eq!(stored.value.attribute("props"), Some(&Value::bool(true)));
}
