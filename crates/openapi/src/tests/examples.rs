//! The example values that a parent resource or the document supplies.

use super::*;

/// Adds a resource whose objects have numeric IDs, and require the given fields.
fn add_collection(document: &mut Json, path: &str, required: &Json) {
    let names: Vec<_> = required.as_object().unwrap().keys().collect();
    let mut schema = json!({ "properties": required, "required": names });
    schema["properties"]["id"] = json!({ "type": "integer", "readOnly": true });
    schema["properties"]["name"] = json!({ "type": "string" });

    let body = json!({ "content": { "application/json": { "schema": schema } } });
    let write = json!({ "requestBody": body, "responses": { "200": body } });
    document["paths"][path] = json!({ "post": write });
    document["paths"][format!("{path}/{{id}}")] = json!({ "get": write, "patch": write, "delete": {} });
}

fn document(collections: &Json) -> Json {
    let mut document = json!({ "openapi": "3.1.0" });
    for (path, required) in collections.as_object().unwrap() {
        add_collection(&mut document, path, required);
    }
    document
}

#[tokio::test]
async fn required_references_use_parents() {
    let id = json!({ "type": "integer" });
    let fields = json!({
        "site": id,
        "sites": id,
        "owning_site": id,
        "web_site_id": id,
        "type": id,
        "rack": { "properties": { "id": id }, "required": ["id"] },
        "site_ids": { "items": id, "minItems": 1 },
        "mount": { "properties": { "rack_id": id }, "required": ["rack_id"] },
    });
    let document =
        document(&json!({ "/dc/sites": {}, "/dc/sites/{site}/racks": {}, "/host-types": {}, "/hosts": fields }));

    Project::from(document).await.assert_contains(
        "host.ts",
        &[
            r#"site: { "$parent": "dc_site.siteId" }"#,
            "sites: 2147483647",
            r#"owningSite: { "$parent": "dc_site.siteId" }"#,
            r#"webSiteId: { "$ask""#,
            r#"type: { "$parent": "host_type.typeId" }"#,
            r#"rack: { id: { "$parent": "dc_site_rack.rackId" } }"#,
            r#"siteIds: [{ "$parent": "dc_site.siteId" }]"#,
            r#"rackId: { "$parent": "dc_site_rack.rackId" }"#,
        ],
    );
}

#[tokio::test]
async fn ambiguous_id_uses_no_parent() {
    for rival in ["/vlan-groups/{id}", "/billing/groups"] {
        let mut document = document(&json!({ "/auth/groups": {}, "/hosts": { "group_id": { "type": "integer" } } }));
        document["paths"][rival] = json!({ "get": {} });
        document["paths"]["/hosts/{id}/viewers/{group_name}"] = json!({ "put": {}, "delete": {} });

        let project = Project::from(document).await;
        project.assert_contains("host.ts", &[r#"groupId: { "$ask""#]);
        project.assert_contains("host_viewer.ts", &[r#"groupName: { "$parent": "auth_group.name" }"#]);
    }
}

#[tokio::test]
async fn numeric_id_stays_in_its_collection() {
    let document = document(&json!({ "/accounts": {}, "/billing/accounts/{account_id}/limits": {} }));
    Project::from(document).await.assert_contains("billing_account_limit.ts", &[r#"accountId: { "$ask""#]);
}

#[tokio::test]
async fn references_form_no_cycle() {
    let id = json!({ "type": "integer" });
    let document = document(&json!({ "/hosts": { "disk_id": id }, "/hosts/{host}/disks": {} }));

    let project = Project::from(document).await;
    project.assert_contains("host.ts", &[r#"diskId: { "$ask""#]);
    project.assert_contains("host_disk.ts", &[r#""$parent": "host.hostId""#]);
}

#[tokio::test]
async fn memberships_get_new_members() {
    let mut document = document(&json!({ "/auth/users": {}, "/teams": {} }));
    for path in ["/teams/{id}/users/{user_id}", "/teams/{id}/tags/{tag}"] {
        document["paths"][path] = json!({ "put": {}, "delete": {} });
    }

    let project = Project::from(document).await;
    project.assert_contains("team_user.ts", &[r#"userId: { "$parent": "auth_user.userId" }"#]);
    project.assert_contains("team_tag.ts", &[r#"tag: "checktag1""#]);
}

#[tokio::test]
async fn child_inherits_its_parents_answer() {
    let fields = json!({ "tenant_id": { "type": "integer" }, "source_id": { "type": "integer" } });
    let mut document = document(&json!({ "/hosts": fields, "/hosts/{host}/disks": fields }));
    document["paths"]["/tenants"] = json!({ "get": {} });

    let expected = [r#"tenantId: { "$parent": "host.tenantId" }"#, r#"sourceId: { "$ask""#];
    Project::from(document).await.assert_contains("host_disk.ts", &expected);
}

#[tokio::test]
async fn document_supplies_no_objects() {
    let path = "/{version}/{tenant}/hosts";
    let mut document =
        document(&json!({ path: { "country_code": { "type": "string", "maxLength": 2, "example": "NZ" } } }));
    document["paths"][path]["parameters"] = json!([
        { "in": "path", "name": "version", "schema": { "type": "string", "enum": ["v2"] } },
        { "in": "path", "name": "tenant", "schema": { "type": "string", "default": "main" } },
    ]);

    Project::from(document)
        .await
        .assert_contains("host.ts", &[r#"version: "v2", tenant: { "$ask""#, r#"countryCode: "NZ""#]);
}

#[tokio::test]
async fn warns_once_for_each_cause() {
    let fields = json!({ "image_id": { "type": "integer" }, "slot": { "type": "integer", "maximum": 9 } });
    let document = document(&json!({ "/orgs/{org}/hosts": fields, "/orgs/{org}/disks": {} }));

    assert_has_lines(
        &Project::new().prepare(document).await.unwrap().warnings,
        &["examples: org (2 resources)", "examples: org_host.imageId", "examples: org_host.slot"],
    );
}

#[tokio::test]
async fn answered_questions_do_not_warn() {
    let fields = json!({ "image_id": { "type": "integer" }, "slot": { "type": "integer" } });
    let document = document(&json!({ "/images": {}, "/orgs": {}, "/orgs/{org}/hosts": fields }));

    let warnings = Project::new().prepare(document).await.unwrap().warnings;
    assert!(warnings.iter().all(|warning| !warning.contains("examples:")), "{warnings:?}");
}
