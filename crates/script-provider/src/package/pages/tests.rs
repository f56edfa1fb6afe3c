use denobridge_framework::host::{Host, HostOptions};
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use crate::package::tests::{build_provider, package, script};

async fn resource_page(description: Json) -> String {
    page(description, "docs/resources/cluster.md").await
}

async fn page(description: Json, path: &str) -> String {
    let package = package(vec![script("cluster.ts", "/p/cluster.ts", &[], description)]);
    let host = Host::start(build_provider(&package).unwrap(), HostOptions::default()).await.unwrap();

    let pages = super::generate(&package, host.schema()).unwrap();
    pages.into_iter().find(|page| page.path == path).unwrap().text
}

/// Returns the part of `page` from `heading` to the next heading of the same level.
fn section<'p>(page: &'p str, heading: &str) -> Option<&'p str> {
    page.split("\n## ").find(|section| section.starts_with(heading))
}

fn node_pools() -> Json {
    let pool = json!({
        "properties": {
            "maxNodes": { "type": "integer", "description": "The limit." },
            "labels": { "type": "object" },
        },
        "required": ["maxNodes"],
    });
    json!({ "type": "array", "items": pool })
}

#[needs(deno)]
#[tokio::test]
async fn lists_fields_of_dynamic_values() {
    let disk = json!({
        "properties": { "kind": { "const": "disk" }, "sizeGb": { "type": "number" } },
        "required": ["kind", "sizeGb"],
    });
    let share = json!({ "properties": { "kind": { "const": "share" } }, "required": ["kind"] });
    let props = json!({ "properties": {
        "nodePools": node_pools(),
        "storage": { "anyOf": [{ "type": "string" }, disk, share] },
        "zone": { "type": "string", "description": "The zone", "x-create-only": true },
    } });
    let state = json!({ "properties": { "activePools": node_pools() } });

    let page = resource_page(json!({ "kind": "resource", "props": props, "state": state })).await;
    insta::assert_snapshot!(section(&page, "Schema").unwrap());
}

#[needs(deno)]
#[tokio::test]
async fn open_objects_show_snake_case() {
    let mut pools = node_pools();
    pools["items"]["additionalProperties"] = json!({});
    let props = json!({ "properties": { "nodePools": pools }, "examples": [{ "nodePools": [{ "maxNodes": 1 }] }] });

    let page = resource_page(json!({ "kind": "resource", "props": props })).await;
    assert!(page.contains("max_nodes = 1") && page.contains("- `max_nodes`"), "{page}");
}

#[needs(deno)]
#[tokio::test]
async fn data_source_example_sets_what_a_lookup_needs() {
    let properties = json!({ "name": { "type": "string" } });
    for (props, expected) in [
        (json!({ "properties": properties, "required": ["name"] }), Some("name = var.cluster_name")),
        (json!({ "properties": properties, "examples": [{ "name": "web" }] }), Some(r#"name = "web""#)),
        (json!({ "properties": properties }), None),
    ] {
        let page = page(json!({ "kind": "datasource", "props": props }), "docs/data-sources/cluster.md").await;
        let block = page.split_once(r#"data "infra_cluster" "example" {"#);
        assert_eq!(block.and_then(|(_, body)| body.trim_start().lines().next()), expected, "{page}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn lists_fields_of_dynamic_parameters() {
    let parameter = json!({ "name": "spec", "schema": { "properties": { "nodePools": node_pools() } } });
    let description = json!({ "kind": "function", "functions": { "size": { "parameters": [parameter] } } });

    let page = page(description, "docs/functions/size.md").await;
    assert!(page.contains("Fields: `node_pools`, `node_pools.labels`, `node_pools.max_nodes`."), "{page}");
}

#[needs(deno)]
#[tokio::test]
async fn example_uses_variables_for_secrets_and_placeholders() {
    let login =
        json!({ "properties": { "userName": { "type": "string" }, "pin": { "type": "string", "x-sensitive": true } } });
    let example = json!({
        "projectId": { "$parent": "project.id" },
        "imageId": { "$ask": "An image that exists." },
        "name": "a \"${b}\"",
        "nodePools": [{ "maxNodes": 2, "labels": { "costCenter": "x", "a.b": [1, null], "for": true } }],
        "login": { "userName": "u", "pin": "secret-1" },
        "writeOnly": { "password": "secret-2" },
    });
    let props = json!({
        "properties": {
            "projectId": { "type": "integer" },
            "imageId": { "type": "string" },
            "name": { "type": "string" },
            "nodePools": node_pools(),
            "login": login,
            "count": { "type": "integer" },
            "tier": { "enum": ["free", "paid"] },
            "note": { "type": "string" },
        },
        "required": ["count", "tier"],
        "examples": [example],
    });
    let write_only = json!({ "properties": { "password": { "type": "string" } } });

    let page = resource_page(json!({ "kind": "resource", "props": props, "writeOnlyProps": write_only })).await;
    insta::assert_snapshot!(section(&page, "Example Usage").unwrap());
}

#[needs(deno)]
#[tokio::test]
async fn import_section_needs_read() {
    let description = |facts: Json| json!({ "kind": "resource", "props": { "x-component": facts } });

    let page = resource_page(description(json!({ "importId": "{project}/{id}" }))).await;
    insta::assert_snapshot!(section(&page, "Import").unwrap());

    let page = resource_page(description(json!({ "missingMethods": ["read"] }))).await;
    assert_eq!(section(&page, "Import"), None);
}
