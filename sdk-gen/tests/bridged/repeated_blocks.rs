//! Repeated parts of a schema share their tables and definitions without affecting the package.

use std::sync::Arc;

use denobridge_core::cty::Type;
use denobridge_core::schema::{Attribute, Block, NestedBlock, Nesting, ProviderSchema, Schema};
use denobridge_sdk_gen::{BridgedOptions, Package, Shape, generate_bridged};
use denobridge_test_fixtures::unusual_names::component_schema;
use serde_json::{Value, json};

fn leaf_block(attribute: &str) -> Block {
    component_schema([(attribute, Type::String)]).block
}

fn parent_block<const N: usize>(children: [(&str, Block); N]) -> Block {
    let nested = |(name, block): (&str, _)| NestedBlock {
        name: name.into(),
        nesting: Nesting::Single,
        block,
        min_items: 0,
        max_items: 0,
    };
    Block { blocks: children.map(nested).into(), ..Block::default() }
}

fn package<const N: usize>(resources: [(&str, Block); N]) -> Package {
    let resources = resources.map(|(name, block)| (name.into(), Schema { version: 0, block })).into();
    let schema = ProviderSchema { resources, ..ProviderSchema::default() };
    generate_bridged(&schema, &BridgedOptions::new("t", "1.0.0")).expect("a package")
}

fn properties(package: &Package, name: &str) -> Value {
    package.schema.to_value()["types"][format!("t:index/{name}:{name}")]["properties"].clone()
}

fn type_ref(name: &str) -> Value {
    json!({"$ref": format!("#/types/t:index/{name}:{name}")})
}

#[test]
fn equal_parts_share_one_table() {
    let nested = ["x", "y"].map(|name| Attribute::nested(name, Nesting::Single, leaf_block("v").attributes));
    for block in [
        parent_block([("x", leaf_block("v")), ("y", leaf_block("v"))]),
        Block { attributes: nested.into(), ..Block::default() },
        component_schema(["x", "y"].map(|name| (name, leaf_block("v").implied_type()))).block,
    ] {
        let names = package([("t_a", block)]).names;
        let shapes: Vec<_> = names.resource("t:index/a:A").unwrap().fields.fields().map(|field| &field.shape).collect();
        assert!(matches!(shapes[..], [Shape::Object(x), Shape::Object(y)] if Arc::ptr_eq(x, y)), "{shapes:?}");
    }
}

#[test]
fn repeated_blocks_get_separate_references() {
    let block = parent_block([("a_x", leaf_block("v"))]);
    let package = package([("t_a", parent_block([("x", block.clone()), ("y", block)]))]);
    assert_eq!(properties(&package, "AX")["aX"]["$ref"], type_ref("AXAX")["$ref"]);
    assert_eq!(properties(&package, "AX")["aX"]["language"], json!({"csharp": {"name": "AXValue"}}));
    assert_eq!(properties(&package, "AY")["aX"], type_ref("AYAX"));
}

#[test]
fn preserves_differing_block_descriptions() {
    let described = |text: &str| parent_block([("v", Block { description: text.into(), ..leaf_block("w") })]);
    let package = package([("t_a", parent_block([("x", described("One.")), ("y", described("Two."))]))]);
    assert_eq!(["AX", "AY"].map(|name| properties(&package, name)["v"]["description"].clone()), ["One.\n", "Two.\n"]);
}

#[test]
fn collision_renames_only_ancestors() {
    let block =
        |attribute| parent_block([("d", parent_block([("e", leaf_block(attribute))])), ("same", leaf_block("v"))]);
    let package =
        package([("t_a", parent_block([("b_c", block("one"))])), ("t_a_b", parent_block([("c", block("two"))]))]);
    assert_eq!(properties(&package, "ABC"), json!({"d": type_ref("ABCD"), "same": type_ref("ABCSame")}));
    assert_eq!(properties(&package, "ABCV2"), json!({"d": type_ref("ABCDV2"), "same": type_ref("ABCSame")}));
    assert_eq!(properties(&package, "ABCDV2"), json!({"e": type_ref("ABCDEV2")}));
    assert_eq!(properties(&package, "ABCDEV2"), json!({"one": {"type": "string"}}));
}

#[test]
fn escapes_json_in_names_and_descriptions() {
    let text = format!("{}\n", type_ref("Other"));
    let block = parent_block([
        ("a", Block { description: text.as_str().into(), ..leaf_block("v") }),
        ("q\"\\\t", leaf_block("v")),
    ]);
    let package = package([("t_a", parent_block([("x", block)]))]);
    assert_eq!(properties(&package, "AX")["a"]["description"], text);
    assert_eq!(properties(&package, "AX")["q\"\\\t"], type_ref("AXQ\"\\\t"));
    assert_eq!(package.schema.text(), package.schema.to_value().to_string());
}
