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

fn changes(package: &ScriptPackage) -> Vec<String> {
    find_respelled_fields(package).into_iter().collect()
}

#[test]
fn finds_fields_in_every_schema() {
    let schema = object(json!({ "nodes": dynamic_list("hostName") }));
    let alias = |file: &str, path: &str| format!("{file}: in `{path}`, the key `host_name` sets `hostName`");

    for part in ["props", "writeOnlyProps", "list"] {
        assert_eq!(changes(&package_of(json!({ "kind": "resource", part: schema }))), [alias("pool.ts", "nodes")]);
    }
    for part in ["state", "sensitiveState"] {
        let expected = "pool.ts: `nodes.hostName` is renamed to `host_name` in Terraform";
        assert_eq!(changes(&package_of(json!({ "kind": "resource", part: schema }))), [expected]);
    }

    let parameter = json!({ "name": "nodes", "schema": dynamic_list("hostName") });
    for function in [json!({ "parameters": [parameter] }), json!({ "variadic": parameter })] {
        let package = package_of(json!({ "kind": "function", "functions": { "count": function } }));
        assert_eq!(changes(&package), [alias("pool.ts", "count.nodes")]);
    }

    let with_settings = ScriptPackage { config: Some(schema), ..package(Vec::new()) };
    assert_eq!(changes(&with_settings), [alias("denobridge.json", "config.nodes")]);
}

#[test]
fn finds_open_objects_in_every_kind_of_dynamic_input() {
    let open = |properties: Json| json!({ "type": "object", "properties": properties, "additionalProperties": {} });
    let host = open(json!({ "hostName": { "type": "string" } }));

    for schema in [
        json!({ "anyOf": [{ "type": "string" }, host] }),
        json!({ "type": "array", "prefixItems": [host] }),
        json!({ "type": "object", "additionalProperties": { "type": "array", "items": host } }),
        json!({ "type": ["object", "string"], "properties": host["properties"], "additionalProperties": true }),
        json!({ "anyOf": [object(json!({ "inner": dynamic_list("hostName") })), { "type": "null" }] }),
        open(json!({ "hostName": { "$ref": "#/properties/nodes" } })),
    ] {
        let changes = changes(&package_of(json!({ "kind": "resource", "props": object(json!({ "nodes": schema })) })));
        assert!(matches!(&changes[..], [change] if change.ends_with("sets `hostName`")), "{schema}: {changes:?}");
    }
}

#[test]
fn names_a_reserved_field_for_pulumi() {
    let schema = object(json!({ "nodes": dynamic_list("items") }));

    for part in ["props", "state"] {
        let expected = "pool.ts: `nodes.items` is renamed to `itemsValue` in Pulumi";
        assert_eq!(changes(&package_of(json!({ "kind": "resource", part: schema }))), [expected]);
    }
}

/// A program that followed such a claim would read a field that does not exist.
#[test]
fn claims_no_rename_of_a_field_that_keeps_its_name() {
    let union = json!({ "anyOf": [{ "type": "string" }, object(json!({ "ipAddress": {} }))] });
    let nodes = object(json!({ "nodes": dynamic_list("hostName") }));

    for description in [
        json!({ "kind": "function", "functions": { "list": { "returns": dynamic_list("hostName") } } }),
        json!({ "kind": "resource", "props": nodes, "state": nodes }),
        json!({ "kind": "resource", "state": object(json!({ "nodes": { "items": object(json!({ "target": union })) } })) }),
    ] {
        let changes = changes(&package_of(description));
        assert!(changes.iter().all(|change| !change.contains("renamed")), "{changes:?}");
    }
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
            let fields = object(json!({ "nodeList": schema }));
            let mut package = package_of(json!({ "kind": "resource", "props": fields, "state": fields }));

            edition.apply(&mut package, is_stored).unwrap();

            assert!(!reopen(&package).keeps_declared_names(), "{schema}");
        }
    }
}

#[test]
fn kept_names_need_no_edition() {
    let nodes =
        json!({ "type": "array", "items": object(json!({ "hostName": {}, "items": dynamic_list("ipAddress") })) });

    let open = json!({ "type": "array", "items": { "properties": nodes["items"]["properties"], "additionalProperties": true } });

    for mut schema in
        [nodes.clone(), open, object(json!({ "innerNodes": nodes })), json!({ "anyOf": [nodes, { "type": "null" }] })]
    {
        for part in ["props", "state"] {
            schema["x-keep-names"] = false.into();
            let listed =
                |schema| changes(&package_of(json!({ "kind": "resource", part: object(json!({ "nodes": schema })) })));
            assert!(!listed(schema.clone()).is_empty(), "{schema}");

            schema["x-keep-names"] = true.into();
            assert_eq!(listed(schema.clone()), [""; 0], "{schema}");
        }

        let function = json!({ "parameters": [{ "name": "nodes", "schema": schema }] });
        assert_eq!(changes(&package_of(json!({ "kind": "function", "functions": { "count": function } }))), [""; 0]);
    }
}

#[test]
fn only_editable_packages_are_refused() {
    for (edition, field, step) in [
        (Edition::Unset, "hostName", "set `\"edition\": 3`"),
        (Edition::SingleScript, "hostName", "move the script into a folder"),
        (Edition::Earlier(1), "host", "remove `edition`"),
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
