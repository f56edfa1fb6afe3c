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
async fn chosen_name_is_no_secret() {
    let named = |field: &str| {
        let document = pets(json!({ field: { "type": "string" } })).to_string();
        document.replace("petId", field)
    };
    assert_eq!(guesses(named("flag_key")).await, "");
    assert_eq!(guesses(named("api_key")).await, "pet.api_key");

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
