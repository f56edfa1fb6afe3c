//! The resources and requests that the generator derives from operations.

use super::*;

fn content(media_type: &str, schema: Json) -> Json {
    json!({ "content": { media_type: { "schema": schema } } })
}

fn returning(schema: Json) -> Json {
    json!({ "responses": { "200": content("application/json", schema) } })
}

fn pet() -> Json {
    json!({ "$ref": "#/components/schemas/Pet" })
}

fn named_pets() -> Json {
    pets(json!({ "name": { "type": "string" } }))
}

#[tokio::test]
async fn sends_forms_and_queries() {
    let field = |location: &str, name: &str, ty: &str| {
        let is_required = ty == "string";
        json!({ "in": location, "name": name, "type": ty, "required": is_required })
    };

    let mut document = named_pets();
    let paths = &mut document["paths"];
    paths["/pets"]["post"]["requestBody"] = content("application/x-www-form-urlencoded", pet());
    paths["/pets/{petId}"]["patch"]["requestBody"] = content("multipart/form-data", pet());
    paths["/toys"]["post"]["parameters"] = json!([
        field("formData", "name", "string"),
        field("formData", "tags", "array"),
        field("formData", "photo", "file")
    ]);
    paths["/vets"]["post"]["parameters"] = json!([field("query", "name", "string")]);
    for path in ["/toys/{id}", "/vets/{id}"] {
        paths[path] = json!({ "get": returning(pet()), "delete": {} });
    }

    let project = Project::from(document).await;
    project.assert_contains("pet.ts", &[r#"create: { encoding: "form" }"#, r#"update: { encoding: "multipart" }"#]);
    project.assert_contains("toy.ts", &[r#"create: { encoding: "form" }"#, r#"items.join(",")"#]);
    project.assert_contains("vet.ts", &[r#"create: { encoding: "query" }"#, "name: z.string(),"]);
    project.assert_contains(SKIPPED_FILE, &["`photo`, because it is a file"]);
}

#[tokio::test]
async fn follows_styles_or_notes_them() {
    let list = json!({ "type": "array", "items": { "type": "string" } });
    let map = json!({ "type": "object", "additionalProperties": { "type": "string" } });
    let query = |name: &str, schema: &Json, mut parameter: Json| {
        parameter["in"] = json!("query");
        parameter["name"] = json!(name);
        parameter["schema"] = schema.clone();
        parameter
    };

    let mut document = pets(json!({ "name": { "type": "string" }, "joined": list, "repeated": list }));
    let paths = &mut document["paths"];
    let form =
        json!({ "schema": pet(), "encoding": { "joined": { "explode": false }, "repeated": { "style": "form" } } });
    paths["/pets"]["post"]["requestBody"] = json!({ "content": { "application/x-www-form-urlencoded": form } });

    let fixed = json!({ "type": "array", "default": ["name", "tags"] });
    paths["/vets"]["post"]["parameters"] = json!([
        query("pipes", &list, json!({ "style": "pipeDelimited" })),
        query("spaces", &list, json!({ "style": "spaceDelimited" })),
        query("deep", &map, json!({ "style": "deepObject" })),
    ]);
    paths["/vets/{id}"] = json!({ "get": returning(pet()), "delete": {} });
    paths["/vets/{id}"]["get"]["parameters"] = json!([
        query("a", &fixed, json!({ "required": true, "explode": false })),
        query("b", &fixed, json!({ "required": true })),
    ]);

    let project = Project::from(document).await;
    project.assert_contains("pet.ts", &[r#"joined: { encode: (items) => items.join(",") }"#]);
    project.assert_lacks("pet.ts", &["repeated: { encode"]);
    project.assert_contains("vet.ts", &[r#"join("|")"#, r#"join(" ")"#, "?a=name%2Ctags&b=name&b=tags"]);
    project.assert_contains(SKIPPED_FILE, &["does not send `deep` in the style `deepObject`"]);
    project
        .assert_lacks(SKIPPED_FILE, &["does not send `pipes`", "does not send `joined`", "does not send `repeated`"]);
}

#[tokio::test]
async fn accepts_the_response_type_and_notes_missing_inputs() {
    let project = Project::from(named_pets()).await;
    project.assert_lacks("_api.ts", &["accept"]);

    let mut document = named_pets();
    let item = &mut document["paths"]["/pets/{petId}"];
    item["get"] = json!({ "responses": { "200": content("application/vnd.api+json", pet()) } });
    item["get"]["parameters"] = json!([{ "in": "cookie", "name": "tenant", "required": true }]);
    item["delete"]["requestBody"] = json!({ "required": true, "content": { "application/json": { "schema": pet() } } });

    let project = Project::from(document).await;
    project.assert_contains("_api.ts", &[r#""application/json, application/vnd.api+json""#]);
    project.assert_contains(SKIPPED_FILE, &["needs the cookie `tenant`", "DELETE /pets/{petId} requires one"]);
}

#[tokio::test]
async fn finds_wrappers_of_any_name() {
    let wrapped = |name: &str| json!({ "properties": { name: pet(), "request_id": { "type": "string" } } });

    let mut document = named_pets();
    let paths = &mut document["paths"];
    paths["/pets"]["post"]["requestBody"] = content("application/json", json!({ "properties": { "input": pet() } }));
    paths["/pets/{petId}"]["get"] = returning(wrapped("animal"));
    paths["/pets/{petId}"]["patch"]["responses"] = returning(wrapped("changed"))["responses"].take();

    Project::from(document).await.assert_contains(
        "pet.ts",
        &[
            r#"unwrap: "animal""#,
            "create: { unwrap: false, body: ({ body }) => ({ input: body }) }",
            r#"update: { unwrap: "changed" }"#,
        ],
    );
}

#[tokio::test]
async fn reads_memberships_only_when_certain() {
    let pair = json!({ "put": {}, "delete": {} });
    let items = json!({ "get": returning(json!({ "items": pet() })) });

    let mut document = named_pets();
    let paths = &mut document["paths"];
    paths["/pets/{id}/fans/{user}"] = json!({ "get": { "responses": { "204": {} } }, "put": {}, "delete": {} });
    paths["/pets/{id}/friends"] = items.clone();
    paths["/pets/{id}/friends/{name}"] = pair.clone();
    paths["/pets/{id}/vets"] = items;
    paths["/pets/{id}/vets/{vet_id}"] = pair;
    paths["/pets/{id}/walkers"] = json!({ "post": operation(), "delete": operation() });

    let project = Project::from(document).await;
    project.assert_contains(
        "pet_fan.ts",
        &[r#"read: "exists""#, r#"{ method: "PUT", body: false }"#, r#"user: { "$ask""#],
    );
    project.assert_contains("pet_friend.ts", &[r#"read: "collection""#]);
    project.assert_contains("pet_vet.ts", &["read: false", "list: false"]);
    project.assert_contains("pet_walker.ts", &["read: false", "delete: { body: ({ body }) => body }"]);
    assert!(!project.has("get_pet_fan.ts"));
}

#[tokio::test]
async fn finds_singletons_but_not_collections() {
    let mut document = named_pets();
    let paths = &mut document["paths"];
    paths["/pets/{id}/settings"] = json!({ "get": operation(), "put": operation(), "delete": {} });
    paths["/pets/{id}/collar"] = json!({ "get": operation(), "post": operation(), "delete": {} });
    paths["/pets/{id}/profile"] = json!({ "get": operation(), "put": operation() });
    paths["/config"] = json!({ "get": operation(), "patch": operation() });
    paths["/pets"]["delete"] = json!({});
    paths["/pets/{id}/toys"] = json!({ "get": {}, "put": {}, "delete": {} });
    paths["/session"] = json!({ "post": operation(), "delete": {} });
    paths["/staff/{id}"] = json!({ "put": operation(), "delete": {} });

    let project = Project::new();
    let resources = json!({
        "config": { "path": "/config", "delete": false },
        "pet_profile": { "path": "/pets/{id}/profile", "delete": false },
    });
    project.write(SETTINGS_FILE, json!({ "format": 2, "resources": resources }));
    project.generate(&document).await.unwrap();
    project.assert_contains("pet_profile.ts", &["overwrite: true"]);
    project.assert_contains("pet_setting.ts", &["overwrite: false"]);
    project.assert_contains("pet_collar.ts", &["overwrite: false"]);
    project.assert_contains("config.ts", &[r#"create: "PATCH /config""#, "delete: false"]);

    let generated = project.prepare(document).await.unwrap();
    assert_eq!(generated.resources, ["config", "pet", "pet_collar", "pet_profile", "pet_setting"]);
    assert_has_lines(&generated.summary, &["without a resource: /pets, /pets/{id}/toys, /session, /staff/{id}"]);
}

#[tokio::test]
async fn deletable_singleton_is_not_taken_over() {
    let mut document = named_pets();
    document["paths"]["/license"] = json!({ "get": operation(), "put": operation(), "delete": {} });

    let project = Project::from(document).await;
    project.assert_contains("license.ts", &["overwrite: false"]);
    project.assert_lacks("pet.ts", &["overwrite"]);
}

#[tokio::test]
async fn unreadable_singleton_needs_a_real_create() {
    let mut document = named_pets();
    for (name, summary) in [("cage", ""), ("diet", "Set the diet"), ("chip", "Create a chip")] {
        let mut put = operation();
        put["summary"] = json!(summary);
        document["paths"][format!("/pets/{{id}}/{name}")] = json!({ "put": put, "delete": {} });
    }

    let generated = Project::new().prepare(document).await.unwrap();
    assert_eq!(generated.resources, ["pet", "pet_chip"]);
    assert!(generated.skipped.contains("PUT /pets/{id}/cage may only update it"), "{}", generated.skipped);
}

#[tokio::test]
async fn existence_check_needs_a_plain_get() {
    let check = |parameters: Json| json!({ "parameters": parameters, "responses": { "204": {} } });
    let fixed = |location: &str| check(json!([{ "in": location, "name": "v", "required": true, "enum": ["2"] }]));

    let mut document = named_pets();
    let paths = &mut document["paths"];
    paths["/pets/{id}/fans/{user}"] = json!({ "get": fixed("query"), "put": {}, "delete": {} });
    paths["/pets/{id}/friends"] = json!({ "get": returning(json!({ "items": pet() })) });
    paths["/pets/{id}/friends/{name}"] = json!({ "get": fixed("header"), "put": {}, "delete": {} });
    paths["/pets/{id}/vets/{vet}"] = json!({ "put": {}, "delete": {} });
    paths["/pets/{id}/vets/{vet}/check"] = json!({ "get": check(json!([])) });
    paths["/maintenance"] = json!({ "get": fixed("query"), "put": {}, "delete": {} });

    let project = Project::new();
    let vet = json!({ "path": "/pets/{id}/vets/{vet}", "read": "GET /pets/{id}/vets/{vet}/check" });
    project.write(SETTINGS_FILE, json!({ "format": 2, "resources": { "pet_vet": vet } }));
    project.generate(document).await.unwrap();

    project.assert_contains("pet_fan.ts", &["read: false"]);
    project.assert_contains("pet_friend.ts", &[r#"read: "collection""#]);
    project.assert_contains("pet_vet.ts", &["read: false"]);
    project.assert_contains(SKIPPED_FILE, &["`pet_vet` does not read with GET /pets/{id}/vets/{vet}/check"]);
    assert!(!project.has("maintenance.ts"));
}

#[tokio::test]
async fn put_of_all_members_is_no_membership() {
    let mut document = named_pets();
    document["paths"]["/pets/{id}/tags"] = json!({ "get": operation(), "put": operation(), "delete": operation() });

    let project = Project::from(&document).await;
    assert!(!project.has("pet_tag.ts"));

    project.write(SETTINGS_FILE, json!({ "format": 2, "resources": { "pet_tag": { "path": "/pets/{id}/tags" } } }));
    assert_has_lines(&project.prepare(document).await.unwrap().warnings, &["may replace all of them"]);
}

#[tokio::test]
async fn membership_without_a_path_has_no_listing() {
    let mut document = named_pets();
    let list = returning(json!({ "items": pet() }));
    document["paths"]["/pets/{id}/tags"] = json!({ "get": list, "post": operation(), "delete": operation() });

    let project = Project::new();
    let tag = json!({ "path": "/pets/{id}/tags", "list": "GET /pets/{id}/tags", "id": "name" });
    project.write(SETTINGS_FILE, json!({ "format": 2, "resources": { "pet_tag": tag } }));
    project.generate(document).await.unwrap();

    // The library only passes the props to a delete if there is no read.
    project.assert_contains("pet_tag.ts", &["read: false"]);
}

#[tokio::test]
async fn reports_omitted_query_parameters() {
    let query = |name: &str| json!({ "in": "query", "name": name, "type": "string" });

    let mut document = named_pets();
    let paths = &mut document["paths"];
    paths["/pets"]["post"]["parameters"] = json!([query("name"), query("notify")]);
    paths["/pets/{petId}"]["patch"]["parameters"] = json!([query("force"), query("notify")]);
    paths["/pets/{id}/fans/{user}"] = json!({ "put": { "parameters": [query("role")] }, "delete": {} });

    let generated = Project::new().prepare(document).await.unwrap();
    assert_has_lines(&generated.summary, &["Omitted fields: pet.force, pet.notify, pet_fan.role"]);
    assert_eq!(generated.skipped.matches("query parameter `notify`").count(), 1);
}

#[tokio::test]
async fn keeps_creates_and_updates_apart() {
    let described = |summary: &str, status: &str| json!({ "summary": summary, "requestBody": operation()["requestBody"], "responses": { status: {} } });

    let mut document = named_pets();
    for (path, method, write) in [
        ("/registry", "post", described("Create the registry", "201")),
        ("/notes/{name}", "post", described("Create or update a note", "201")),
        ("/projects/{name}", "put", described("Update a project", "200")),
        ("/rules/{name}", "put", described("Add or update a rule", "200")),
    ] {
        document["paths"][path] = json!({ "get": operation(), method: write, "delete": {} });
    }

    let project = Project::from(document).await;
    project.assert_contains("registry.ts", &["update: false"]);
    project.assert_contains("note.ts", &[r#"method: "POST""#]);
    project.assert_contains("rule.ts", &[r#"method: "PUT""#]);
    project.assert_contains(SKIPPED_FILE, &["PUT /projects/{name} only updates it"]);
}

#[tokio::test]
async fn reports_another_possible_update() {
    let mut document = named_pets();
    document["paths"]["/pets/{petId}"]["put"] = operation();

    let project = Project::from(&document).await;
    project.assert_contains(SKIPPED_FILE, &[r#"set `"update": "PUT /pets/{petId}"` in generator.json"#]);
    assert_has_lines(&project.prepare(&document).await.unwrap().summary, &["instead: pet.update"]);

    let pet = json!({ "path": "/pets/{petId}", "update": "PATCH /pets/{petId}" });
    project.write(SETTINGS_FILE, json!({ "format": 2, "resources": { "pet": pet } }));
    assert_eq!(project.prepare(document).await.unwrap().summary, ["Omitted steps: pet.list"]);
}

#[tokio::test]
async fn parent_prop_singularizes_product_names() {
    let document = named_pets().to_string().replace("/pets", "/redis/{id}/users");

    Project::from(document).await.assert_contains("redis_user.ts", &["/redis/{rediId}/users/"]);
}

#[tokio::test]
async fn keeps_product_names_and_skips_headings() {
    let mut document = named_pets();
    document["security"] = json!([{ "user": [] }]);
    document["components"]["securitySchemes"]["user"] =
        json!({ "type": "http", "scheme": "bearer", "description": "## OAuth\n\nA personal token." });

    let project = Project::from(document.to_string().replace("/pets", "/kubernetes/clusters")).await;
    assert!(project.has("kubernetes_cluster.ts"));
    project.assert_contains("denobridge.json", &[r#""A personal token.""#]);
}

#[tokio::test]
async fn error_for_no_resources_is_short() {
    let mut document = json!({ "openapi": "3.1.0", "paths": {} });
    for index in 0..50 {
        document["paths"][format!("/reports{index}")] = json!({ "get": {} });
    }
    let message = Project::new().generate(&document).await.unwrap_err().to_string();
    assert!(message.ends_with("\n\nthe document has no DELETE operation\n"), "{message}");

    for index in 0..50 {
        document["paths"][format!("/jobs{index}/{{id}}")] = json!({ "delete": {} });
    }
    let message = Project::new().generate(document).await.unwrap_err().to_string();
    assert!(message.contains("DELETE /jobs0/{id}: found no") && message.ends_with("\nand 40 more\n"), "{message}");
}

#[tokio::test]
async fn creates_at_the_path_if_the_collection_takes_a_batch() {
    let mut document = named_pets();
    document["paths"]["/pets"]["post"] = returning(json!({ "items": pet() }));
    document["paths"]["/pets/{petId}"]["post"] = json!({ "responses": { "201": {} } });

    Project::from(document).await.assert_contains("pet.ts", &[r#"create: { path: "/pets/{petId}", body: false }"#]);
}

#[tokio::test]
async fn finds_create_elsewhere_without_a_read() {
    let mut document = named_pets();
    document["paths"] = json!({
        "/homes/{home_id}/pets": { "post": operation(), "get": returning(json!({ "items": pet() })) },
        "/pets/{id}": { "patch": operation(), "delete": {} },
        "/homes/{home_id}/toys": { "post": operation() },
        "/toys/{id}": { "delete": {} },
    });

    let project = Project::from(document).await;
    project.assert_contains("pet.ts", &[r#"collection: "/homes/{homeId}/pets""#, r#"path: "/pets/{petId}""#]);
    assert!(!project.has("toy.ts"));
}

#[tokio::test]
async fn skips_bulk_operations() {
    let taking = |name: &str, item: Json| {
        let body = json!({ "properties": { name: { "items": item } } });
        json!({ "requestBody": content("application/json", body) })
    };

    let mut document = named_pets();
    let paths = &mut document["paths"];
    paths["/toys"]["post"] = taking("toyIds", json!({ "type": "integer" }));
    paths["/vets"]["post"] = taking("newVets", pet());
    paths["/pets/bulk"] = json!({ "post": taking("items", pet()), "delete": taking("items", pet()) });
    for path in ["/toys/{toyId}", "/vets/{id}"] {
        paths[path] = json!({ "get": returning(pet()), "delete": {} });
    }

    let project = Project::from(&document).await;
    assert_eq!(project.prepare(document).await.unwrap().resources, ["pet"]);
    project.assert_contains(
        SKIPPED_FILE,
        &["POST /toys is a bulk operation", "all items of `newVets`", "DELETE /pets/bulk is a bulk operation"],
    );
}

#[tokio::test]
async fn skips_create_that_returns_a_scalar() {
    let mut document = named_pets();
    document["paths"]["/pets"]["post"]["responses"] = returning(json!({ "type": "integer" }))["responses"].take();

    let project = Project::new();
    let message = project.generate(&document).await.unwrap_err().to_string();
    assert!(message.contains("POST /pets returns a single value"), "{message}");

    project.write(SETTINGS_FILE, json!({ "format": 2, "resources": { "pet": { "path": "/pets/{petId}" } } }));
    project.generate(&document).await.unwrap();
    assert!(project.has("pet.ts"));
}

#[tokio::test]
async fn matches_numbered_and_qualified_ids() {
    let kind = json!({ "properties": { "petTypeId": { "type": "string" } } });

    let mut document = named_pets();
    let paths = &mut document["paths"];
    paths["/pets/{id}/toys"]["post"] = operation();
    paths["/pets/{id1}/toys/{id2}"] = json!({ "get": returning(pet()), "delete": {} });
    paths["/pet-types"]["post"] = returning(kind.clone());
    paths["/pet-types/{id}"] = json!({ "get": returning(kind), "delete": {} });

    let project = Project::from(document).await;
    project.assert_contains("pet_toy.ts", &["/toys/{toyId}"]);
    project.assert_contains("pet_type.ts", &["/pet-types/{petTypeId}"]);
}

#[tokio::test]
async fn follows_security_and_servers_of_operations() {
    let mut document = named_pets();
    document["openapi"] = json!("3.2.0");
    document["security"] = json!([{ "app": [], "session": [] }]);
    document["components"]["securitySchemes"] = json!({
        "basic": { "type": "http", "scheme": "basic" },
        "app": { "type": "apiKey", "in": "header", "name": "X-App" },
        "session": { "type": "apiKey", "in": "cookie", "name": "sid" },
        "oauth": { "type": "oauth2", "flows": { "clientCredentials": {} } },
        "tls": { "type": "mutualTLS" },
    });

    let secured = |security: Json| {
        let mut secured = operation();
        secured["security"] = json!([security]);
        secured
    };
    let servers = json!([{ "url": "https://uploads.example.test" }]);
    let paths = &mut document["paths"];
    paths["/files/{name}"] = json!({
        "servers": servers,
        "get": secured(json!({ "oauth": ["read"] })),
        "put": secured(json!({ "oauth": ["write"] })),
        "delete": { "security": [] },
    });
    paths["/pets"]["parameters"] = json!([{ "in": "header", "name": "X-App", "required": true }]);
    paths["/locks/{name}"] = json!({ "get": operation(), "put": secured(json!({ "tls": [] })), "delete": {} });

    let project = Project::from(&document).await;
    project.assert_contains(
        "_api.ts",
        &[
            r#"auth: [{ token: sensitive.token, header: "X-App" }, { token: sensitive.sessionToken, cookie: "sid" }]"#,
            "baseUrl: uploadsUrl",
            r#"parameters: { scope: "read write" }"#,
        ],
    );
    project.assert_contains("file.ts", &["new RestResource(api2"]);
    project.assert_contains("denobridge.json", &["net={uploadsUrl}"]);
    project.assert_lacks("denobridge.json", &["password"]);
    project.assert_lacks(SKIPPED_FILE, &["X-App"]);
    assert_has_lines(
        &project.prepare(document).await.unwrap().warnings,
        &["credentials that are not generated: lock;"],
    );
}

#[tokio::test]
async fn token_keeps_its_scheme_as_the_document_grows() {
    let mut document = named_pets();
    document["security"] = json!([{ "user": [] }]);
    document["components"]["securitySchemes"] = json!({
        "admin": { "type": "apiKey", "in": "header", "name": "X-Admin" },
        "user": { "type": "apiKey", "in": "header", "name": "X-User" },
    });
    let project = Project::from(&document).await;

    let mut admin = operation();
    admin["security"] = json!([{ "admin": [] }]);
    for path in ["/locks/{name}", "/rules/{name}"] {
        document["paths"][path] = json!({ "get": admin, "put": admin, "delete": admin });
    }
    project.generate(document).await.unwrap();

    project.assert_contains("_api.ts", &[r#"sensitive.token, header: "X-User""#, "sensitive?.adminToken"]);
}

#[tokio::test]
async fn listing_enables_lookup_and_verification() {
    let mut document = named_pets();
    let unlisted = Project::from(&document).await;
    unlisted.assert_lacks("get_pet.ts", &["lookup"]);
    assert_has_lines(&unlisted.prepare(&document).await.unwrap().warnings, &["fails for either: pet;"]);

    document["paths"]["/pets"]["get"] = returning(json!({ "items": pet() }));
    let listed = Project::from(&document).await;
    listed.assert_contains(
        "get_pet.ts",
        &[
            r#"lookup: "name""#,
            "Set either its ID or `name`.",
            "const props = z.object({\nname: z.string().optional(),\npetId: z.int().optional(),",
            "const result = z.object({\nname: z.string().optional(),\npetId: z.int(),",
        ],
    );
    assert!(listed.prepare(document).await.unwrap().warnings.is_empty());
}

#[tokio::test]
async fn create_of_one_or_many_uses_the_object() {
    let one = json!({ "$ref": "#/components/schemas/Pet" });
    let many = json!({ "type": "array", "items": one });

    for schema in [json!({ "oneOf": [one, many] }), json!({ "anyOf": [many, one] })] {
        let mut document = pets(json!({ "name": { "type": "string" } }));
        document["paths"]["/pets"]["post"]["requestBody"]["content"]["application/json"]["schema"] = schema;

        let project = Project::from(document).await;
        project.assert_contains("pet.ts", &["name: z.string()"]);
        project.assert_lacks("pet.ts", &["updateOnly"]);
    }
}

#[tokio::test]
async fn writes_only_a_paging_style_that_the_document_shows() {
    let query = |name: &str, schema: Json| json!([{ "name": name, "in": "query", "schema": schema }]);
    let list = json!({ "type": "array", "items": pet() });
    let page = json!({ "properties": { "data": list, "iterator": { "type": "string" } } });

    for (parameters, response, has_link, expected) in [
        (json!([]), &list, false, None),
        (json!([]), &list, true, Some(r#"style: "link""#)),
        (query("page", json!({ "type": "integer", "minimum": 0 })), &list, false, Some("first: 0")),
        (query("limit", json!({ "type": "integer" })), &list, false, None),
        (query("iterator", json!({ "type": "string" })), &page, false, None),
        (json!([]), &page, false, None),
    ] {
        let mut document = named_pets();
        let operation = &mut document["paths"]["/pets"]["get"];
        *operation = returning(response.clone());
        operation["parameters"] = parameters;
        if has_link {
            operation["responses"]["200"]["headers"] = json!({ "Link": {} });
        }

        let project = Project::from(document).await;
        match expected {
            Some(option) => project.assert_contains("pet.ts", &[option]),
            None => project.assert_lacks("pet.ts", &["style:"]),
        }
    }
}

#[tokio::test]
async fn declares_only_the_updates_that_the_document_settles() {
    let text = json!({ "type": "string" });

    for (method, required, expected) in [
        ("put", json!([]), Some("merge: false")),
        ("post", json!(["name", "note"]), Some("partial: true")),
        ("post", json!(["name"]), None),
    ] {
        let mut document = pets(json!({ "name": text, "note": text }));
        document["components"]["schemas"]["Pet"]["required"] = required;

        let item = document["paths"]["/pets/{petId}"].as_object_mut().unwrap();
        let update = item.remove("patch").unwrap();
        item.insert(method.to_owned(), update);

        let project = Project::from(document).await;
        match expected {
            Some(option) => project.assert_contains("pet.ts", &[option]),
            None => project.assert_lacks("pet.ts", &["merge:", "partial:"]),
        }
    }
}

#[tokio::test]
async fn patch_gets_no_guessed_fact() {
    let document = pets(json!({ "name": { "type": "string" }, "note": { "type": "string" } }));
    Project::from(document).await.assert_lacks("pet.ts", &["partial", "merge"]);
}
