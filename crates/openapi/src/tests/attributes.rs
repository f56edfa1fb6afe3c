//! The props and outputs that the generator derives from a schema.

use super::*;

#[tokio::test]
async fn optional_props_have_valid_defaults_only() {
    let project = Project::from(pets(json!({
        "admin": { "type": "boolean", "default": false },
        "env": { "additionalProperties": { "type": "string" }, "default": {} },
        "home": { "properties": { "floor": { "type": "integer", "default": 3 } } },
        "mistyped": { "type": "boolean", "default": "false" },
        "unlisted": { "enum": ["a"], "default": "b" },
        "small": { "type": "integer", "minimum": 1, "default": 0 },
        "born": { "type": "string", "format": "date-time", "default": "now" },
        "food": { "oneOf": [
            { "properties": { "dry": { "type": "boolean", "default": true } } },
            { "properties": { "wet": { "type": "boolean", "default": true } } },
        ] },
    })))
    .await;

    project.assert_contains(
        "pet.ts",
        &["admin: z.boolean().default(false)", "z.string()).default({  })", "floor: z.int().default(3)"],
    );
    assert_eq!(project.read("pet.ts").matches(".default(").count(), 3);
    project.assert_lacks("pet.ts", &["x-computed"]);

    project.assert_contains("skipped.txt", &["no default for `mistyped`, because"]);
    assert_eq!(project.read("skipped.txt").matches("is invalid").count(), 1);
}

#[tokio::test]
async fn integer_default_may_have_a_decimal_point() {
    let project = Project::from(pets(json!({
        "size": { "type": "integer", "default": 1000.0 },
        "legs": { "type": "integer", "enum": [2, 4], "default": 4.0 },
        "half": { "type": "integer", "default": 0.5 },
        "huge": { "type": "integer", "default": 1e16 },
        "ages": { "items": { "type": "integer" }, "default": ["1"] },
        "home": { "properties": { "floor": { "type": "integer", "readOnly": true, "default": "1" }, "room": {} } },
    })))
    .await;

    project.assert_contains("pet.ts", &["size: z.int().default(1000", "examples: [1001]", ".default(4"]);
    assert_eq!(project.read("pet.ts").matches(".default(").count(), 2);

    project.assert_contains("skipped.txt", &["default for `half`", "default for `huge`", "default for `ages`"]);
    project.assert_lacks("skipped.txt", &["default for `size`", "default for `home.floor`"]);
}

#[tokio::test]
async fn reads_nulls_sets_dots_and_mixed_enums() {
    let nullable = json!({ "type": "string", "nullable": true });
    let mut document = pets(json!({
        "chip": { "type": ["string", "null"] },
        "notes": { "readOnly": true, "additionalProperties": { "items": nullable } },
        "tags": { "uniqueItems": true, "items": { "type": "string" } },
        "a.b": { "type": "boolean" },
        "level": { "type": "string", "enum": [1, true, "auto"] },
        "tls": { "type": "string", "enum": [1.2, "auto"] },
        "limit": { "enum": ["auto", 1] },
    }));
    document["components"]["schemas"]["Pet"]["required"] = json!(["chip"]);

    Project::from(document).await.assert_contains(
        "pet.ts",
        &[
            "chip: z.string().nullable(),",
            "notes: z.record(z.string(), z.array(z.string().nullable()))",
            r#"tags: z.array(z.string()).optional().meta({ "x-equality": "unordered""#,
            r#"aB: { name: ["a.b"] }"#,
            r#"level: z.enum(["1", "true", "auto"])"#,
            "tls: z.string()",
            "limit: z.unknown()",
            "petId: z.int(),",
        ],
    );
}

#[tokio::test]
async fn discriminator_adds_the_fields_of_subtypes() {
    let reference = |name: &str| json!({ "$ref": format!("#/components/schemas/{name}") });
    let subtype = |field: &str| {
        let own = json!({ "properties": { field: { "type": "string" } }, "required": [field] });
        json!({ "allOf": [reference("Food"), own] })
    };

    let mut document = pets(json!({ "food": reference("Food"), "treat": reference("Meat") }));
    let schemas = &mut document["components"]["schemas"];
    schemas["Pet"]["required"] = json!(["food", "treat"]);
    schemas["Food"] = json!({
        "properties": { "kind": { "type": "string" } },
        "required": ["kind"],
        "discriminator": { "propertyName": "kind", "mapping": { "seeds": "#/components/schemas/Seeds" } },
    });
    schemas["Seeds"] = subtype("grain");
    schemas["Meat"] = subtype("cut");

    Project::from(document).await.assert_contains(
        "pet.ts",
        &[
            "food: z.object({\nkind: z.string(),\ngrain: z.string().optional()",
            "\ncut: z.string().optional()",
            "treat: z.object({\nkind: z.string(),\ncut: z.string(),\n})",
            r#"{ food: { kind: "seeds", grain: "checkpet1" }, treat: { kind: "Meat", cut: "checkpet1" } }"#,
        ],
    );
}

#[tokio::test]
async fn marks_fields_of_some_variants() {
    let variant = |name: &str| json!({ "properties": { "kind": { "const": name }, name: { "type": "boolean", "default": false } } });
    let mut document = pets(json!({ "food": { "oneOf": [variant("dry"), variant("wet")] } }));
    document["components"]["schemas"]["Pet"]["oneOf"] = json!([variant("cat"), variant("dog")]);

    let project = Project::from(&document).await;
    for name in ["cat", "dog", "dry", "wet"] {
        let declaration = format!(r#"{name}: z.boolean().optional().meta({{ "x-variant-field": true }})"#);
        project.assert_contains("pet.ts", &[&declaration]);
    }
    assert_eq!(project.read("pet.ts").matches("x-variant-field").count(), 4);

    let summary = project.prepare(document).await.unwrap().summary;
    assert_has_lines(&summary, &["only some variants have: pet.cat, pet.dog, pet.food.dry, pet.food.wet"]);
}

#[tokio::test]
async fn unreadable_props_are_not_cleared_with_null() {
    let hidden = json!({ "type": "string", "writeOnly": true });
    let mut document = pets(json!({
        "password": hidden,
        "home": { "properties": { "code": hidden } },
        "hint": hidden,
        "seed": hidden,
        "mode": { "type": "string", "writeOnly": true, "default": "a" },
    }));

    let mut update = document["components"]["schemas"]["Pet"].clone();
    update["properties"]["hint"]["nullable"] = json!(true);
    update["properties"].as_object_mut().unwrap().remove("seed");
    document["paths"]["/pets/{petId}"]["patch"]["requestBody"]["content"]["application/json"]["schema"] = update;

    let script = Project::from(document).await.read("pet.ts");
    let marked = script.lines().filter(|line| line.contains("x-keep-when-removed"));
    assert_eq!(Vec::from_iter(marked.filter_map(|line| line.split(':').next())), ["password", "code"]);
}

#[tokio::test]
async fn guesses_secrets_by_example_and_name() {
    let text = json!({ "type": "string" });
    let link = |example: &str| json!({ "type": "string", "example": example });
    let document = pets(json!({
        "db": { "properties": { "uri": link("pg://me:pw@db.test/a"), "docs": link("https://me@a.test:80/b:c@d") } },
        "auth_header": text,
        "pin": text,
        "slack_webhook_url": text,
        "ssh_keys": { "items": text },
        "cors": { "type": ["object", "string"], "properties": { "allow_credentials": { "type": "boolean" } } },
    }));

    let summary = Project::new().prepare(document).await.unwrap().summary;
    assert!(summary.last().unwrap().ends_with(": pet.auth_header, pet.db.uri, pet.pin, pet.slack_webhook_url"));
}

#[tokio::test]
async fn guesses_secrets_without_separators() {
    let text = json!({ "type": "string" });
    let document = pets(json!({ "privatekey": text, "accesstoken": text, "publickey": text, "monkey": text }));

    let summary = Project::new().prepare(document).await.unwrap().summary;
    assert!(summary.last().unwrap().ends_with(": pet.accesstoken, pet.privatekey"), "{summary:?}");
}

#[tokio::test]
async fn guesses_secret_values_of_pairs() {
    let text = json!({ "type": "string" });
    let flag = json!({ "type": "boolean" });
    let pairs = |name: &str, sibling: &Json| json!({ "items": { "properties": { name: sibling, "value": text } } });
    let document = pets(json!({
        "typed": pairs("type", &json!({ "enum": ["GENERAL", "SECRET"] })),
        "flagged": pairs("is_secret", &flag),
        "described": { "properties": { "value": { "type": "string", "description": "It is stored encrypted." } } },
        "envs": pairs("key", &text),
        "headers": pairs("name", &text),
        "build_env_vars": { "additionalProperties": text },
        "env": { "items": text },

        "tags": pairs("key", &text),
        "filters": pairs("case_sensitive", &flag),
        "rules": pairs("type", &json!({ "enum": ["CASE_SENSITIVE", "EXACT"] })),
        "environment": text,
        "request_headers": { "items": text },
    }));

    let project = Project::from(document).await;
    let skipped = project.read(SKIPPED_FILE);
    let guesses: Vec<_> = skipped.lines().filter_map(|line| line.split_once("marks `")?.1.split('`').next()).collect();

    assert_eq!(
        guesses,
        ["typed.value", "flagged.value", "described.value", "envs.value", "headers.value", "build_env_vars", "env"]
    );
    project.assert_contains("pet.ts", &[r#"value: z.string().optional().meta({ "x-sensitive": true })"#]);
}

#[tokio::test]
async fn value_of_a_variable_is_a_secret() {
    let document = pets(json!({ "key": { "type": "string" }, "value": { "type": "string" } }));

    let summary = Project::new().prepare(document.to_string().replace("/pets", "/env-vars")).await.unwrap().summary;
    assert!(summary.last().unwrap().ends_with(": env_var.value"), "{summary:?}");
}

#[tokio::test]
async fn map_examples_have_two_keys() {
    let text = json!({ "type": "string" });
    let project = Project::from(pets(json!({
        "labels": { "additionalProperties": text },
        "mark": { "additionalProperties": text, "maxProperties": 1 },
    })))
    .await;

    project.assert_contains(
        "pet.ts",
        &[r#"[{ check: "checkpet2", checkother: "checkpet1" }]"#, r#"[{ check: "checkpet2" }]"#],
    );
}

#[tokio::test]
async fn examples_name_no_existing_object() {
    let integer = json!({ "type": "integer", "example": 7, "default": 7 });
    let required = json!({
        "hosts": { "items": integer },
        "guards": { "items": integer, "minItems": 1 },
        "site": integer,
        "rack": { "type": "integer", "maximum": 100 },
        "vet_id": integer,
        "pack": { "type": "string", "example": "admins" },
        "home": { "properties": { "room": integer }, "required": ["room"] },
        "port": { "type": "integer", "minimum": 1024 },
    });
    let mut document = pets(required.clone());
    document["components"]["schemas"]["Pet"]["required"] = required.as_object().unwrap().keys().cloned().collect();

    let project = Project::from(&document).await;
    project.assert_contains(
        "pet.ts",
        &[
            r#"hosts: [], guards: { "$ask""#,
            r#"site: 2147483647, rack: { "$ask""#,
            r#"vetId: { "$ask""#,
            r#"pack: "checkpet1", home: { room: 2147483647 }, port: 1024"#,
            "port: 1025",
        ],
    );
    assert_has_lines(
        &project.prepare(document).await.unwrap().warnings,
        &["examples: pet.guards, pet.rack", "examples: pet.vetId"],
    );
}

#[tokio::test]
async fn optional_props_have_safe_examples() {
    let project = Project::from(pets(json!({
        "labels": { "items": { "type": "string" } },
        "home": { "properties": { "city": { "type": "string", "maxLength": 7 }, "owner_id": { "type": "integer" } } },
        "rules": { "items": { "properties": { "port": { "type": "integer" } } } },
        "vet_ids": { "items": { "type": "string" } },
        "owner": { "type": "string", "example": "root" },
        "nsec3param": { "type": "string" },
        "masters": { "items": { "type": "string" } },
    })))
    .await;

    project.assert_contains(
        "pet.ts",
        &[
            r#"examples: [["checkpet2", "checkpet1"]]"#,
            r#"examples: [{ city: "checkp2" }]"#,
            "examples: [[{ port: 2 }, { port: 1 }]]",
            "vetIds: z.array(z.string()).optional(),",
            "owner: z.string().optional(),",
            "nsec3param: z.string().optional(),",
            "masters: z.array(z.string()).optional(),",
        ],
    );
}

#[tokio::test]
async fn examples_ask_for_users_and_groups() {
    let text = json!({ "type": "string" });
    let users = json!({ "enum": ["alice", "bob"] });
    let described = |description: &str| json!({ "type": "string", "description": description });

    let references = json!({
        "owner": users,
        "username": users,
        "login": { "type": "integer", "enum": [1, 2] },
        "team": text,
        "createdBy": text,
        "walker": described("The ID of the user who walks the pet."),
    });
    let values = json!({
        "sortBy": { "enum": ["age", "name"] },
        "accountType": { "enum": ["free", "paid"] },
        "maxUsers": { "type": "integer" },
        "smtpUsername": text,
        "code": described("The unique ID of the pet."),
    });

    for (fields, should_ask) in [(references, true), (values, false)] {
        for (name, schema) in fields.as_object().unwrap() {
            let mut document = pets(json!({ name: schema }));
            document["components"]["schemas"]["Pet"]["required"] = json!([name]);

            let script = Project::from(document).await.read("pet.ts");
            assert_eq!(script.contains("$ask"), should_ask, "{script}");
        }
    }

    let optional = pets(json!({ "createdBy": text, "home": { "properties": { "owner": users } } }));
    Project::from(optional).await.assert_lacks("pet.ts", &["checkpet", r#"owner: "alice""#]);
}

/// A document whose objects are at `/keys/{key}`.
fn keys(key: Json) -> String {
    let document = pets(json!({ "key": key, "webhook_token": { "type": "string" } }));
    document.to_string().replace("/pets", "/keys").replace("petId", "key")
}

#[tokio::test]
async fn marked_secret_is_never_the_id() {
    let document = keys(json!({ "type": "string", "format": "password", "readOnly": true }));
    let project = Project::new();
    let message = project.generate(&document).await.unwrap_err().to_string();
    assert!(message.contains("`key`, which the document marks as secret"), "{message}");

    project.write(SETTINGS_FILE, json!({ "format": 2, "resources": { "key": { "path": "/keys/{key}", "id": "id" } } }));
    project.generate(&document).await.unwrap();
    project.assert_contains("key.ts", &["/keys/{keyId}", r#"key: z.string().optional().meta({ "x-sensitive""#]);
}

#[tokio::test]
async fn suspicious_id_stays_with_a_warning() {
    let document = keys(json!({ "type": "string", "readOnly": true }));
    let project = Project::from(&document).await;
    project.assert_contains("key.ts", &["/keys/{key}", "key: z.string(),"]);

    let generated = project.prepare(document).await.unwrap();
    assert_has_lines(&generated.warnings, &["the ID of `key` contains `key`, which may be a secret"]);
    assert_has_lines(&generated.summary, &["marked sensitive by a guess: key.webhook_token"]);
}

#[tokio::test]
async fn reports_settings_that_match_nothing() {
    let project = Project::new();
    let pet = json!({ "path": "/pets/{id}", "id": "uuid", "exclude": ["isAdmin", "age"] });
    project.write(SETTINGS_FILE, json!({ "format": 2, "include": ["toy*"], "resources": { "pet": pet } }));

    let generated = project.prepare(pets(json!({ "is_admin": {}, "age": {} }))).await.unwrap();
    assert_has_lines(
        &generated.warnings,
        &[
            r#""isAdmin" in `exclude` of `pet` in generator.json matches no field; write "is_admin""#,
            r#""uuid" in `id`"#,
            r#""toy*" in `include`"#,
        ],
    );
    assert_has_lines(&generated.summary, &["Omitted fields: pet.age"]);
}

#[tokio::test]
async fn accepts_a_wide_schema() {
    const FIELDS: usize = 2000;

    let names: Vec<_> = (0..FIELDS).map(|index| format!("field_{index}")).collect();
    let mut document = pets(names.iter().map(|name| (name.as_str(), json!({ "type": "string" }))).collect());
    document["components"]["schemas"]["Pet"]["required"] = json!(names);

    let project = Project::from(document).await;
    project.assert_contains("pet.ts", &["field1999: z.string()"]);
}
