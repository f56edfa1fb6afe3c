//! Schemas whose references have too many paths to expand them all.

use serde_json::{Map, Value as Json, json};

use super::{Property, SchemaLocation, Shape, read_object};
use crate::package::ProviderError;

fn reference(index: usize) -> Json {
    json!({ "$ref": format!("#/$defs/d{index}") })
}

/// Reads a prop that refers to the first of `count` definitions.
fn read_body(count: usize, define: impl Fn(usize) -> Json) -> Result<Property, ProviderError> {
    let definitions: Map<_, _> = (0..count).map(|index| (format!("d{index}"), define(index))).collect();
    let schema = json!({ "properties": { "body": reference(0) }, "$defs": definitions });
    Ok(read_object(&schema, &SchemaLocation::new("page.ts", "props"))?.remove(0))
}

fn any_kind(count: usize) -> Json {
    json!({ "anyOf": Vec::from_iter((0..count).map(reference)) })
}

/// Reads a document in which each kind of node can contain every kind. Only the last kind has a secret.
fn read_document(count: usize) -> Property {
    let define = |index| {
        let text = json!({ "type": "string", "x-sensitive": index == count - 1 });
        json!({ "properties": { "text": text, "content": { "items": any_kind(count) } } })
    };
    read_body(count, define).unwrap()
}

fn count_objects(shape: &Shape) -> usize {
    let count_nested = |fields: &[Property]| fields.iter().map(|field| count_objects(&field.shape)).sum::<usize>();
    shape.declared_objects().into_iter().map(|fields| 1 + count_nested(fields)).sum()
}

#[test]
fn small_recursive_schemas_are_unrolled() {
    for (count, objects) in [(4, 16), (5, 65), (6, 326)] {
        let fields = Map::from_iter((0..count).map(|index| (format!("f{index}"), reference(index))));
        let typed = read_body(count, |_| json!({ "properties": fields })).unwrap();

        assert_eq!(count_objects(&typed.shape), objects);
        assert_eq!(count_objects(&read_document(count).shape), objects);
    }
}

#[test]
fn large_union_keeps_type_and_marks() {
    let small = read_document(3);
    let large = read_document(30);

    assert!(count_objects(&large.shape) < 20_000);
    assert_eq!(large.shape.ty(), small.shape.ty());
    assert_eq!(large.sensitive_names(), ["content".into()]);
    assert!(large.shape.properties().unwrap()[1].metadata.in_sensitive_config);
}

#[test]
fn loads_recursive_collections() {
    for keyword in ["items", "additionalProperties"] {
        let fields = Map::from_iter((0..12).map(|index| (format!("f{index}"), json!({ keyword: reference(index) }))));
        let body = read_body(12, |_| json!({ "properties": fields })).unwrap();

        let properties = body.shape.properties().unwrap();
        assert!(properties.iter().all(|field| matches!(field.shape, Shape::Dynamic { .. })));
        assert!(count_objects(&body.shape) < 20_000);
    }
}

#[test]
fn large_collection_keeps_its_type() {
    let define = |level| match level {
        10 => json!({ "type": "string" }),
        _ => {
            let list = json!({ "items": reference(level + 1) });
            json!({ "properties": { "a": list, "b": list, "c": list } })
        }
    };

    assert!(!read_body(11, define).unwrap().shape.contains_dynamic());
}

#[test]
fn loads_recursive_tuples() {
    let define = |index| json!({ "prefixItems": [{ "const": index }, any_kind(12)] });
    assert!(matches!(read_body(12, define).unwrap().shape, Shape::Dynamic { .. }));
}

#[test]
fn rejects_oversized_type() {
    let define = |level| match level {
        20 => json!(true),
        _ => json!({ "allOf": vec![reference(level + 1); 3] }),
    };

    let error = read_body(21, define).unwrap_err().to_string();
    assert!(error.starts_with("page.ts: props.body: invalid schema: the type is too large to load"), "{error}");
}
