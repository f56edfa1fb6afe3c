//! The guesses about secrets.

use super::*;

/// A document whose objects have a `value`, and are identified by the field `key` that the user chooses.
fn variables(value: &Json) -> String {
    let mut document = pets(json!({ "key": { "type": "string" }, "value": value }));
    document["components"]["schemas"]["Pet"]["required"] = json!(["key", "value"]);

    document.to_string().replace("/pets", "/variables").replace("{petId}", "{variable_key}")
}

/// Returns the fields that the generator guesses to be secret.
async fn guesses(document: impl ToString) -> String {
    let summary = Project::new().prepare(document).await.unwrap().summary;
    let list = summary.iter().find_map(|line| line.split_once("by a guess: "));

    list.unwrap_or_default().1.to_owned()
}

#[tokio::test]
async fn key_of_a_variable_is_public_and_replaces() {
    let document = variables(&json!({}));
    let project = Project::from(&document).await;

    project.assert_contains("variable.ts", &[r#"replaceOnChange: ["key"]"#, "key: z.string(),"]);
    project.assert_lacks("variable.ts", &["createOnly"]);

    let warnings = project.prepare(&document).await.unwrap().warnings;
    assert!(warnings.iter().all(|warning| !warning.contains("secret")), "{warnings:?}");
}

#[tokio::test]
async fn value_returned_as_data_is_sensitive() {
    let fields = json!({ "value": { "type": "string" }, "data": { "type": "string", "readOnly": true } });
    let document = pets(fields).to_string();

    assert_eq!(guesses(&document).await, "");
    assert!(guesses(document.replace("/pets", "/variables")).await.contains("variable.data"));
}

#[tokio::test]
async fn value_of_any_type_is_sensitive() {
    let types = ["string", "integer", "boolean", "object", "array"].map(|name| json!({ "type": name }));

    for value in types.iter().chain([&json!({}), &json!({ "enum": ["a"] })]) {
        assert_eq!(guesses(variables(value)).await, "variable.value", "{value}");

        let pairs = json!({ "items": { "properties": { "value": value } } });
        assert_eq!(guesses(pets(json!({ "env": pairs, "tags": pairs, "value": value }))).await, "pet.env.value");
    }
}

#[tokio::test]
async fn copies_of_a_value_are_sensitive() {
    let (text, flag) = (json!({ "type": "string" }), json!({ "type": "boolean" }));
    let copy = json!({ "type": "string", "readOnly": true });
    let fields = json!({ "value": text, "real_value": copy, "value_type": text, "has_value": flag });

    let document = pets(fields.clone()).to_string();
    assert_eq!(guesses(&document).await, "");
    assert_eq!(guesses(document.replace("/pets", "/envs")).await, "env.real_value, env.value");

    let pairs = json!({ "items": { "properties": fields } });
    assert_eq!(guesses(pets(json!({ "env": pairs, "tags": pairs }))).await, "pet.env.real_value, pet.env.value");

    let marked = json!({ "value": { "type": "string", "format": "password" }, "real_value": copy });
    assert_eq!(guesses(pets(marked)).await, "pet.real_value");
}

#[tokio::test]
async fn credential_word_counts_anywhere_in_a_name() {
    let guess = |name: &str| guesses(pets(json!({ name: { "type": "string" } })));

    for name in ["secretBase64", "webhook_secret_github", "password2", "connectionstring"] {
        assert_eq!(guess(name).await, format!("pet.{name}"));
    }
    for name in ["secretId", "token_ids", "secret_name", "tokenUrl", "token_type", "token_scopes", "token_lifespan"] {
        assert_eq!(guess(name).await, "", "{name}");
    }
}

#[tokio::test]
async fn described_private_key_is_sensitive() {
    let text = |description: &str| json!({ "type": "string", "description": description });
    let document = pets(json!({
        "identity": text("A certificate and its Private Key."),
        "signer": { "oneOf": [text("A name."), text("A private key.")] },
        "fingerprint": text("The fingerprint of the private key."),
        "public_key": text("The public half of the private key."),
    }));

    assert_eq!(guesses(document).await, "pet.identity, pet.signer");
}

#[tokio::test]
async fn private_parts_of_a_jwk_are_sensitive() {
    let text = json!({ "type": "string" });
    let key = json!({ "properties": { "kty": text, "x": text, "d": text } });
    let point = json!({ "properties": { "x": text, "d": text } });

    let document = pets(json!({ "jwk": key, "point": point, "jwks": { "type": "object" } }));
    assert_eq!(guesses(document).await, "pet.jwk.d, pet.jwks");

    let open = json!({ "properties": { "keys": { "items": key } }, "additionalProperties": true });
    let document = pets(json!({ "ring": open }));
    assert_eq!(guesses(&document).await, "pet.ring.keys.d");
    Project::from(document).await.assert_contains("pet.ts", &["x-sensitive"]);
}

#[tokio::test]
async fn chosen_name_is_no_secret() {
    let named = |field: &str| {
        let document = pets(json!({ field: { "type": "string" } })).to_string();
        document.replace("petId", field)
    };
    for (field, is_suspicious) in [("flag_key", false), ("api_key", true)] {
        let warnings = Project::new().prepare(named(field)).await.unwrap().warnings;
        assert_eq!(warnings.iter().any(|warning| warning.contains("may be a secret")), is_suspicious, "{field}");
    }

    let text = json!({ "type": "string" });
    let pair = pets(json!({ "key": text, "value": text, "deploy_key": text })).to_string();
    assert_eq!(guesses(pair.replace("/pets", "/secrets")).await, "secret.deploy_key, secret.value");
}

#[tokio::test]
async fn name_of_a_parent_is_no_secret() {
    let mut document: Json = serde_json::from_str(&variables(&json!({}))).unwrap();
    document["paths"]["/variables/{variable_key}/notes"] = json!({ "post": operation() });
    document["paths"]["/variables/{variable_key}/notes/{id}"] = json!({ "get": operation(), "delete": {} });

    Project::from(document).await.assert_lacks("variable_note.ts", &["x-sensitive"]);
}

#[tokio::test]
async fn patch_omits_optional_unreadable_props() {
    let mut document = pets(json!({ "password": { "type": "string", "writeOnly": true } }));
    Project::from(&document).await.assert_contains("pet.ts", &["omitUnchanged: true"]);

    document["components"]["schemas"]["Pet"]["required"] = json!(["password"]);
    Project::from(document).await.assert_contains("pet.ts", &["omitUnchanged: false"]);
    Project::from(pets(json!({ "name": { "type": "string" } }))).await.assert_lacks("pet.ts", &["omitUnchanged"]);
}

#[tokio::test]
async fn hides_write_only_fields() {
    for (keyword, expected) in [("writeOnly", 2), ("x-write-only", 2), ("x-sortable", 0)] {
        let field = json!({ "type": "string", keyword: true });
        let document = pets(json!({ "hint": field, "home": { "properties": { "door": field } } }));

        let script = Project::from(document).await.read("pet.ts");
        assert_eq!(script.matches("x-sensitive").count(), expected, "{keyword}");
    }
}

#[tokio::test]
async fn hides_nested_credentials() {
    let text = json!({ "type": "string" });
    let body = json!({ "readOnly": true, "properties": { "key": text, "description": text } });
    let document = pets(json!({ "name": text, "body": body })).to_string();

    let project = Project::from(document.replace("/pets", "/api_keys")).await;
    assert_eq!(project.read("api_key.ts").matches("x-sensitive").count(), 1);
    assert_eq!(guesses(document).await, "");
}

#[tokio::test]
async fn output_of_only_the_create_is_sensitive() {
    let mut document = pets(json!({ "name": { "type": "string" } }));
    let created = json!({ "properties": { "id": { "type": "integer" }, "pin": { "type": "integer" } } });
    document["paths"]["/pets"]["post"]["responses"]["2XX"]["content"]["application/json"]["schema"] = created;

    assert_eq!(guesses(document).await, "pet.pin");
}

/// Returns a document whose reads lack the fields that `Pet` has besides `name`.
fn with_narrow_read(fields: Json) -> Json {
    let mut document = pets(fields);
    let read = json!({ "properties": { "id": { "type": "integer" }, "name": { "type": "string" } } });

    document["paths"]["/pets/{petId}"]["get"] =
        json!({ "responses": { "200": { "content": { "application/json": { "schema": read } } } } });
    document
}

#[tokio::test]
async fn hides_free_strings_that_are_not_returned() {
    let (text, date) = (json!({ "type": "string" }), json!({ "type": "string", "format": "date" }));
    let fields = json!({ "name": text, "plain": text, "born": date, "color": { "enum": ["red"] }, "age": { "type": "integer" } });

    assert_eq!(guesses(pets(fields.clone())).await, "");
    assert_eq!(guesses(with_narrow_read(fields)).await, "pet.plain");
}

#[tokio::test]
async fn credential_shows_only_its_name_description_and_type() {
    let text = json!({ "type": "string" });
    let document =
        pets(json!({ "name": text, "description": text, "type": text, "public_key": text, "material": text }))
            .to_string();

    assert_eq!(guesses(document.replace("/pets", "/keys")).await, "key.material");
    assert_eq!(guesses(document.replace("/pets", "/project/keys")).await, "project_key.material");
    assert_eq!(guesses(document).await, "");
}

#[tokio::test]
async fn issued_secret_is_computed() {
    let fields = json!({ "name": { "type": "string" }, "secret": { "type": "string" } });
    let mut document = with_narrow_read(fields.clone());
    Project::from(&document).await.assert_contains("pet.ts", &[r#""x-computed": true"#]);

    document["components"]["schemas"]["Pet"]["required"] = json!(["secret"]);
    for document in [document, pets(fields)] {
        Project::from(document).await.assert_lacks("pet.ts", &["x-computed"]);
    }
}

#[tokio::test]
async fn path_parameter_is_never_hidden() {
    let document = pets(json!({ "token": { "type": "string", "readOnly": true } })).to_string();
    let project = Project::from(document.replace("/pets", "/tokens").replace("{petId}", "{token}")).await;

    project.assert_lacks("token.ts", &["x-sensitive"]);
}

#[tokio::test]
async fn stores_a_secret_beside_the_wrapped_object() {
    let text = json!({ "type": "string" });
    let mut document = pets(json!({ "name": text }));
    let envelope = json!({ "properties": { "pet": { "$ref": "#/components/schemas/Pet" }, "plain_token": text, "message": text } });
    document["paths"]["/pets"]["post"]["responses"]["2XX"]["content"]["application/json"]["schema"] = envelope;

    let project = Project::from(document).await;
    project.assert_contains("pet.ts", &[r#"unwrap: "pet""#, "plainToken", "x-unreadable"]);
    project.assert_lacks("pet.ts", &["message"]);
}
