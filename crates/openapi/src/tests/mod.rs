mod attributes;
mod examples;
mod format;
mod requests;
mod secrets;

use std::fs;

use serde_json::{Value as Json, json};
use tempfile::TempDir;

use super::*;

struct Project(TempDir);

impl Project {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    /// Generates a new package.
    async fn from(document: impl ToString) -> Self {
        let project = Self::new();
        project.generate(document).await.unwrap();
        project
    }

    fn has(&self, name: &str) -> bool {
        self.0.path().join(name).exists()
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).unwrap()
    }

    fn write(&self, name: &str, text: impl ToString) {
        fs::write(self.0.path().join(name), text.to_string()).unwrap();
    }

    /// Generates the package without writing it.
    async fn prepare(&self, document: impl ToString) -> Result<Generated, Error> {
        let dir = self.0.path();
        self.write("document.yaml", document);

        let document = Document::load(dir.join("document.yaml").to_str().unwrap(), false).await?;
        generate("demo", &document, Settings::read(dir)?, &[])
    }

    async fn generate(&self, document: impl ToString) -> Result<Vec<(String, Change)>, Error> {
        update_package(self.0.path(), &self.prepare(document).await?)
    }

    #[track_caller]
    fn assert_lacks(&self, name: &str, parts: &[&str]) {
        let text = self.read(name);
        for part in parts {
            assert!(!text.contains(part), "{part} is in:\n{text}");
        }
    }

    #[track_caller]
    fn assert_contains(&self, name: &str, parts: &[&str]) {
        let text = self.read(name);
        for part in parts {
            assert!(text.contains(part), "{part} is missing from:\n{text}");
        }
    }
}

#[track_caller]
fn assert_has_lines(lines: &[String], parts: &[&str]) {
    for part in parts {
        assert!(lines.iter().any(|line| line.contains(part)), "{part} is missing from {lines:#?}");
    }
}

/// An operation that sends and returns the schema `Pet`.
fn operation() -> Json {
    let body = json!({ "content": { "application/json": { "schema": { "$ref": "#/components/schemas/Pet" } } } });
    json!({ "requestBody": body, "responses": { "2XX": body } })
}

fn pets(mut properties: Json) -> Json {
    properties["id"] = json!({ "type": "integer", "readOnly": true });
    json!({
        "openapi": "3.1.0",
        "paths": {
            "/pets": { "post": operation() },
            "/pets/{petId}": { "get": operation(), "patch": operation(), "delete": {} },
        },
        "components": { "schemas": { "Pet": { "properties": properties } } },
    })
}

#[tokio::test]
async fn reads_swagger_yaml_with_local_references() {
    let project = Project::new();
    project
        .write("pet.yaml", "text: &text {type: string}\nPet:\n  properties:\n    id: *text\n    name: {<<: *text}\n");
    let document = "
swagger: 2.0
paths:
  /pets:
    post:
      parameters: [{in: body, name: body, schema: {$ref: 'pet.yaml#/Pet'}}]
  /pets/{id}:
    get:
      responses:
        200: {schema: {$ref: 'pet.yaml#/Pet'}}
    delete: {}
";
    project.generate(document).await.unwrap();
    project.assert_contains("pet.ts", &["name: z.string()", "update: false", r#"replaceOnChange: "all""#]);
    project.assert_lacks("pet.ts", &["createOnly"]);
}

#[tokio::test]
async fn reduces_composed_and_unsupported_schemas() {
    let project = Project::new();
    let document = pets(json!({
        "mother": { "$ref": "#/components/schemas/Pet" },
        "remote": { "$ref": "http://127.0.0.1:9/a.json" },
        "age": { "anyOf": [{ "type": "integer" }, { "type": "null" }] },
        "home": { "allOf": [{ "properties": { "city": { "type": "string" } } }, { "required": ["city"] }] },
        "food": { "oneOf": [{ "properties": { "kind": { "const": "dry" } } }, { "properties": { "kind": { "const": "wet" } } }] },
        "apiKey": { "type": ["string", "null"], "writeOnly": true },
    }));
    project.generate(document).await.unwrap();

    project.assert_contains(
        "pet.ts",
        &[
            "mother: z.unknown()",
            "remote: z.unknown()",
            "age: z.int()",
            "petId: z.int()",
            "city: z.string(),",
            r#"kind: z.enum(["dry", "wet"])"#,
            r#"apiKey: z.string().optional().meta({ "x-sensitive": true, "x-unreadable": true"#,
        ],
    );
    project.assert_contains(SKIPPED_FILE, &["--allow-remote-refs", "accepts any value for `mother`"]);
}

#[tokio::test]
async fn bounds_exponential_references() {
    let mut document = pets(json!({ "tree": { "$ref": "#/components/schemas/0" } }));
    for level in 0..40 {
        let next = json!({ "$ref": format!("#/components/schemas/{}", level + 1) });
        let fields: Json = (0..20).map(|index| (format!("f{index}"), next.clone())).collect();
        document["components"]["schemas"][level.to_string()] = json!({ "properties": fields });
    }

    let project = Project::new();
    project.generate(document).await.unwrap();
    assert!(project.read("pet.ts").len() < 100_000);
}

#[tokio::test]
async fn finds_each_kind_of_create() {
    let mut document = pets(json!({ "name": { "type": "string" } }));
    let paths = &mut document["paths"];
    paths["/pets/{id}/tags/{name}"] = json!({ "get": operation(), "put": operation(), "delete": {} });
    paths["/pets/{id}/toys"] = json!({ "post": operation() });
    paths["/toys/{id}"] = json!({ "get": operation(), "delete": {} });
    paths["/visits/{id}"] = json!({ "get": operation(), "delete": {} });
    paths["/book"] = json!({ "post": operation() });

    let project = Project::new();
    project.generate(&document).await.unwrap();
    project.assert_contains("pet_tag.ts", &["/pets/{petId}/tags/{name}", r#"create: "PUT""#, r#""pet.petId""#]);
    project.assert_contains("toy.ts", &[r#"collection: "/pets/{petId}/toys""#]);
    project.assert_contains(SKIPPED_FILE, &["GET /visits/{id}: found no operation that creates", "POST /book: "]);

    project.write(
        SETTINGS_FILE,
        json!({ "format": 2, "resources": { "booking": { "path": "/visits/{id}", "create": "POST /book" } } }),
    );
    project.generate(&document).await.unwrap();
    project.assert_contains("booking.ts", &[r#"collection: "/book""#]);
}

#[tokio::test]
async fn handles_undocumented_ids() {
    let mut document = pets(json!({ "name": { "type": "string" } }));
    document["components"]["schemas"]["Pet"]["properties"].as_object_mut().unwrap().remove("id");

    let named = Project::new();
    named.write(SETTINGS_FILE, json!({ "resources": { "pet": { "path": "/pets/{id}", "id": "meta.id" } } }));
    named.generate(&document).await.unwrap();
    named.assert_contains("pet.ts", &[r#"metaId: "meta.id""#]);

    document["paths"]["/pets/{petId}"]["put"] = json!({ "responses": { "201": {} } });
    let detected = Project::new();
    detected.generate(&document).await.unwrap();
    detected.assert_contains("pet.ts", &[r#"create: { method: "PUT""#]);
}

#[tokio::test]
async fn marks_secrets_by_context() {
    let mut document = pets(json!({ "value": { "type": "string", "readOnly": true } }));
    document["paths"]["/api-keys"] = document["paths"]["/pets"].clone();
    document["paths"]["/api-keys/{id}"] = document["paths"]["/pets/{petId}"].clone();
    document["paths"]["/pets"]["post"]["responses"] =
        json!({ "201": { "schema": { "properties": { "code": { "type": "string" } } } } });

    let project = Project::new();
    project.generate(document).await.unwrap();
    project.assert_contains(
        "pet.ts",
        &["value: z.string().optional(),", r#"code: z.string().optional().meta({ "x-sensitive""#],
    );
    project.assert_contains("get_api_key.ts", &[r#"value: z.string().optional().meta({ "x-sensitive""#]);
}

#[tokio::test]
async fn variants_and_similar_names_stay_apart() {
    let text = json!({ "type": "string" });
    let variant = |name: &str| json!({ "properties": { name: text }, "required": [name] });
    let mut document = pets(json!({ "userName": text, "user_name": text, "stream_key": text }));
    document["components"]["schemas"]["Pet"]["oneOf"] = json!([variant("cage"), variant("tank")]);

    let project = Project::new();
    project.generate(document).await.unwrap();
    project.assert_contains(
        "pet.ts",
        &[
            r#"{ cage: "checkpet1" }"#,
            "tank: z.string().optional()",
            r#"streamKey: z.string().optional().meta({ "x-sensitive""#,
        ],
    );
    assert!(!project.read("pet.ts").contains("userName:"));
}

#[tokio::test]
async fn document_text_stays_text() {
    let document = pets(json!({ "a\": evil(), \"b": { "description": "\"); evil() \u{202e}" } }));
    let project = Project::new();
    project.generate(document.to_string().replace("/pets", "/../\\n`con`")).await.unwrap();

    project.assert_contains(
        "con_object.ts",
        &[r#"aEvilB: "a\": evil(), \"b""#, r#""\"); evil() \u202e""#, r"/../\n`con`/"],
    );
}

#[tokio::test]
async fn errors_name_the_location() {
    for (document, expected) in [
        ("{\n\"openapi\": }", "line 2"),
        ("openapi: 3.0.0\npaths: [\n", "line 3"),
        ("openapi: 3.0.0\npaths: {/a: 1}", r#"the entry "/a" of `paths`"#),
        ("{swagger: '1.2'}", r#"its version is "1.2""#),
        ("<html>", "web page"),
    ] {
        let message = Project::new().generate(document).await.unwrap_err().to_string();
        assert!(message.contains(expected) && message.contains("document.yaml"), "{message}");
    }
}

#[tokio::test]
async fn bounds_yaml_expansion_and_nesting() {
    let aliases = format!("a: &a {}\nb: [{}]", "a".repeat(100_000), "*a,".repeat(5000));
    let nested = |opening: &str| format!("a: {}", opening.repeat(100_000));

    for (document, expected) in [
        (aliases, "aliases make the document too large"),
        (nested("["), "nested too deeply at line 1"),
        (nested("{a: "), "nested too deeply"),
        (nested("[\"]\", ']',\n "), "nested too deeply"),
    ] {
        let message = Project::new().generate(document).await.unwrap_err().to_string();
        assert!(message.contains(expected), "{message}");
    }
}

#[tokio::test]
async fn regeneration_keeps_edits_and_fixes() {
    let project = Project::new();
    let document = pets(json!({ "name": { "type": "string" } }));
    project.generate(&document).await.unwrap();
    project.write("pet.ts", project.read("pet.ts").replace("checkpet1", "mine").replace('\n', "\r\n"));
    project.write("pet.fixes.json", json!({ "verified": false, "untested": ["name"], "options": { "lock": "pets" } }));
    assert_eq!(project.generate(&document).await.unwrap(), []);

    project.generate(pets(json!({ "name": { "type": "string" }, "age": { "type": "integer" } }))).await.unwrap();
    project.assert_contains("pet.ts", &["mine", "age: z.int()"]);
    project.assert_contains("pet.fixes.json", &[r#""verified": false"#, "lock"]);
    project.assert_lacks("pet.fixes.json", &["untested"]);
}

#[tokio::test]
async fn regeneration_replaces_invalid_resets() {
    let document = |sizes: Json, age: &str, note: Json| {
        pets(json!({
            "tame": { "type": "boolean" },
            "size": { "enum": sizes },
            "home": { "properties": { "built_at": { "type": age } } },
            "toys": { "items": { "properties": { "count": { "type": "integer" }, "note": note } } },
        }))
    };
    let keywords = json!({
        "tame": { "x-reset": false },
        "size": { "x-reset": "small" },
        "home.builtAt": { "x-reset": 1 },
        "toys.count": { "x-reset": 1 },
    });

    let project = Project::from(document(json!(["small"]), "integer", json!({ "type": "string" }))).await;
    let stored = || serde_json::from_str::<Json>(&project.read("pet.fixes.json")).unwrap()["keywords"].take();
    project.write("pet.fixes.json", json!({ "verified": true, "keywords": keywords }));

    project.generate(document(json!(["small", "big"]), "number", json!({ "type": "string" }))).await.unwrap();
    assert_eq!(stored(), keywords);

    let changes = project.generate(document(json!(["big"]), "string", json!({}))).await.unwrap();
    let computed = json!({ "x-computed": true });
    assert_eq!(
        stored(),
        json!({ "tame": { "x-reset": false }, "size": computed, "home.builtAt": computed, "toys.count": computed })
    );
    assert!(changes.iter().any(|(name, _)| name == "pet.fixes.json"));
}

#[tokio::test]
async fn conflict_leaves_the_script_untouched() {
    let project = Project::new();
    project.generate(pets(json!({ "age": { "type": "integer" } }))).await.unwrap();
    let edited = project.read("pet.ts").replace("z.int()", "z.int().min(0)");
    project.write("pet.ts", &edited);

    let document = pets(json!({ "age": { "type": "number" } }));
    assert!(project.generate(&document).await.unwrap().contains(&("pet.ts".to_owned(), Change::Conflict)));
    assert_eq!(project.read("pet.ts"), edited);
    assert!(matches!(project.generate(&document).await, Err(Error::Unresolved(_))));
}

#[tokio::test]
async fn removed_resource_keeps_its_name_and_files() {
    let project = Project::new();
    let document = pets(json!({})).to_string();
    project.generate(&document).await.unwrap();

    let changes = project.generate(document.replace("/pets", "/v2/pets")).await.unwrap();
    assert!(changes.contains(&("pet.ts".to_owned(), Change::Orphaned)));
    project.assert_contains("pet.ts", &[r#"path: "/pets/"#]);
    project.assert_contains("pet2.ts", &[r#"path: "/v2/pets/"#]);
}

#[tokio::test]
async fn examples_omit_documented_addresses() {
    let project = Project::new();
    let mut document = pets(json!({
        "endpoint": { "type": "string", "example": "https://vendor.test/hook" },
        "contact": { "type": "string", "example": "admin@vendor.test" },
    }));
    document["components"]["schemas"]["Pet"]["required"] = json!(["endpoint", "contact"]);
    project.generate(document).await.unwrap();

    project.assert_contains("pet.ts", &["https://example.invalid/", "@example.invalid"]);
    assert!(!project.read("pet.ts").contains("vendor.test"));
}

#[tokio::test]
async fn reports_non_ascii_field_names() {
    let text = json!({ "type": "string" });
    let project = Project::from(pets(json!({ "größe": text, "owner": { "properties": { "名前": text } } }))).await;

    project.assert_contains("pet.ts", &["grE: z.string()", "field: z.string()"]);
    project.assert_contains("skipped.txt", &["`grE` for the field `größe`", "`field` for the field `owner.名前`"]);
    project.assert_lacks("skipped.txt", &["`owner`"]);
}

#[tokio::test]
async fn refusals_name_a_fence_and_an_unknown_type() {
    let document = pets(json!({ "name": { "type": "string" } })).to_string();

    for (text, expected) in [
        (format!("```json\n{document}\n```\n"), "Markdown fence"),
        (document.replace(r#""properties":"#, r#""type":"OBJECT","properties":"#), r#""OBJECT" is not a valid `type`"#),
    ] {
        let error = Project::new().generate(text).await.unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[tokio::test]
async fn yaml_errors_name_whitespace() {
    for (rest, expected) in [
        ("info:\n\ttitle: a\n", "line 3 has a tab"),
        ("info:\n  title: a\n  \tversion: b\n", "line 4 has a tab"),
        ("info:\n  title:\u{a0}a\n  version: b\n", "line 3 has a no-break space"),
        ("info:\n\u{a0} title: a\n  version: b\n", "line 3 has a no-break space"),
        ("paths:\n\u{a0}\u{a0}/pets: {}\n", "indented with a no-break space"),
    ] {
        let error = Project::new().generate(format!("openapi: 3.1.0\n{rest}")).await.unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}
