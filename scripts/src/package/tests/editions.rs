//! Which packages need the upgrade step of edition 3, and how stored packages open without it.

use serde_json::{Value as Json, json};

use super::keywords::object;
use super::{package, script};
use crate::package::edition::Edition;
use crate::package::respelled::find_respelled_fields;
use crate::package::{ScriptPackage, deserialize_stored_package};

/// A dynamic list of objects that declare `field`.
fn dynamic_list(field: &str) -> Json {
    json!({ "type": "array", "items": object(json!({ field: { "type": "string" }, "labels": {} })) })
}

fn package_of(description: Json) -> ScriptPackage {
    package(vec![script("pool.ts", "/p/pool.ts", &[], description)])
}

fn package_with_output(schema: Json) -> ScriptPackage {
    package_of(json!({ "kind": "resource", "state": object(json!({ "nodeList": schema })) }))
}

fn reopen(package: &ScriptPackage) -> ScriptPackage {
    deserialize_stored_package(json!(package)).unwrap()
}

#[test]
fn finds_fields_in_every_schema() {
    let schema = object(json!({ "nodes": dynamic_list("hostName") }));
    let suffix = "is `host_name` in Terraform";

    for part in ["props", "writeOnlyProps", "state", "sensitiveState", "list"] {
        let package = package_of(json!({ "kind": "resource", part: schema }));
        assert_eq!(find_respelled_fields(&package), [format!("pool.ts: `hostName` in `nodes` {suffix}")], "{part}");
    }

    let parameter = json!({ "name": "nodes", "schema": dynamic_list("hostName") });
    for (function, path) in [
        (json!({ "parameters": [parameter] }), "count.nodes"),
        (json!({ "variadic": parameter }), "count.nodes"),
        (json!({ "returns": dynamic_list("hostName") }), "count.returns"),
    ] {
        let package = package_of(json!({ "kind": "function", "functions": { "count": function } }));
        assert_eq!(find_respelled_fields(&package), [format!("pool.ts: `hostName` in `{path}` {suffix}")]);
    }

    let with_settings = ScriptPackage { config: Some(schema), ..package(Vec::new()) };
    let expected = format!("denobridge.json: `hostName` in `config.nodes` {suffix}");
    assert_eq!(find_respelled_fields(&with_settings), [expected]);
}

#[test]
fn finds_fields_in_every_kind_of_dynamic_value() {
    let open = |properties: Json| json!({ "type": "object", "properties": properties, "additionalProperties": {} });
    let host = open(json!({ "hostName": { "type": "string" } }));
    let recursive = open(json!({ "hostName": { "$ref": "#/properties/nodeList" } }));

    for schema in [
        json!({ "anyOf": [{ "type": "string" }, host] }),
        json!({ "type": "array", "prefixItems": [host] }),
        json!({ "type": "object", "additionalProperties": { "type": "array", "items": host } }),
        json!({ "type": ["object", "string"], "properties": host["properties"], "additionalProperties": true }),
        json!({ "anyOf": [object(json!({ "inner": dynamic_list("hostName") })), { "type": "null" }] }),
        recursive,
    ] {
        let fields = find_respelled_fields(&package_with_output(schema.clone()));
        assert!(matches!(&fields[..], [field] if field.contains("`hostName` in `nodeList")), "{schema}: {fields:?}");
    }
}

#[test]
fn names_a_reserved_field_for_pulumi() {
    let fields = find_respelled_fields(&package_with_output(dynamic_list("items")));

    assert_eq!(fields, ["pool.ts: `items` in `nodeList` is `itemsValue` in Pulumi"]);
}

#[test]
fn package_without_respelled_fields_needs_no_edition() {
    let typed = object(json!({ "hostName": { "type": "string" }, "extraLabels": {} }));
    let typed_list = json!({ "type": "array", "items": object(json!({ "hostName": { "type": "string" } })) });
    let closed_union = json!({ "anyOf": [{ "type": "string" }, typed] });

    for schema in
        [typed, typed_list, closed_union, dynamic_list("host"), dynamic_list("host_name"), json!({ "type": "object" })]
    {
        for (edition, is_stored) in [(Edition::Unset, false), (Edition::SingleScript, false), (Edition::Unset, true)] {
            let mut package = package_with_output(schema.clone());

            edition.apply(&mut package, is_stored).unwrap();

            assert!(!reopen(&package).keeps_declared_names(), "{schema}");
        }
    }
}

#[test]
fn only_editable_packages_are_refused() {
    for (edition, field, step) in [
        (Edition::Unset, "hostName", "set `\"edition\": 3`"),
        (Edition::SingleScript, "hostName", "move the script into a folder"),
        (Edition::Earlier(1), "host", "set `\"edition\": 3`"),
        (Edition::Earlier(2), "hostName", "set `\"edition\": 3`"),
    ] {
        let mut package = package_with_output(dynamic_list(field));

        let error = edition.apply(&mut package, false).unwrap_err().to_string();
        assert!(error.contains(step), "{error}");
        assert_eq!(error.contains("`host_name`"), field == "hostName", "{error}");

        edition.apply(&mut package, true).unwrap();
        assert!(package.keeps_declared_names() && reopen(&package).keeps_declared_names());

        Edition::Current.apply(&mut package, false).unwrap();
        assert!(!reopen(&package).keeps_declared_names());
    }
}

#[test]
fn stored_packages_before_edition_3_keep_declared_names() {
    for (keyword, expected) in [(None, true), (Some(2), true), (Some(3), false)] {
        let mut state = object(json!({ "nodes": dynamic_list("hostName") }));
        if let Some(edition) = keyword {
            state["x-edition"] = edition.into();
        }

        let package = package_of(json!({ "kind": "resource", "state": state }));
        assert_eq!(reopen(&package).keeps_declared_names(), expected, "{keyword:?}");
    }
}
