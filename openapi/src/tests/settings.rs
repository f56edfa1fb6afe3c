//! The settings that a new package gets, and that a released one must opt in to.

use super::*;

/// The settings that version 0.4.0 wrote for [`variables`]. Never update them.
const RELEASED_SETTINGS: &str = include_str!("variables.generator.json");

const PLAIN_KEY: &str = "key: z.string(),";
const SECRET_KEY: &str = r#"key: z.string().meta({ "x-sensitive": true })"#;

/// A document whose objects have a `value`, and are identified by the field `key` that the user chooses.
fn variables(value: &Json) -> String {
    let mut document = pets(json!({ "key": { "type": "string" }, "value": value }));
    document["components"]["schemas"]["Pet"]["required"] = json!(["key", "value"]);

    document.to_string().replace("/pets", "/variables").replace("{petId}", "{variable_key}")
}

/// Returns the fields that a new package guesses to be secret.
async fn guesses(document: impl ToString) -> String {
    let summary = Project::new().prepare(document).await.unwrap().summary;
    let list = summary.iter().find_map(|line| line.split_once("by a guess: "));

    list.unwrap_or_default().1.to_owned()
}

#[tokio::test]
async fn new_package_stores_both_settings() {
    let document = variables(&json!({}));
    let project = Project::new();
    project.write(SETTINGS_FILE, RELEASED_SETTINGS);
    project.generate(&document).await.unwrap();

    project.assert_contains("variable.ts", &[r#"replaceOnChange: ["key"]"#, PLAIN_KEY]);
    project.assert_lacks("variable.ts", &["createOnly"]);
    assert_eq!(project.generate(&document).await.unwrap(), []);

    let warnings = project.prepare(&document).await.unwrap().warnings;
    assert!(warnings.iter().all(|warning| !warning.contains("secret")), "{warnings:?}");
}

#[tokio::test]
async fn released_package_must_opt_in() {
    let document = variables(&json!({}));
    let project = Project::from(&document).await;
    project.write(SETTINGS_FILE, RELEASED_SETTINGS);
    project.generate(&document).await.unwrap();

    assert_eq!(project.read(SETTINGS_FILE), RELEASED_SETTINGS);
    project.assert_contains("variable.ts", &[r#"createOnly: ["key"]"#, SECRET_KEY, "value: z.unknown(),"]);
    assert_has_lines(&project.prepare(&document).await.unwrap().warnings, &["variable.value; set `revisedSecrets`"]);

    project.write(SETTINGS_FILE, RELEASED_SETTINGS.replacen('{', r#"{ "replaceOnChange": true,"#, 1));
    project.generate(&document).await.unwrap();
    project.assert_contains("variable.ts", &[r#"replaceOnChange: ["key"]"#, SECRET_KEY]);

    project.write(SETTINGS_FILE, RELEASED_SETTINGS.replacen('{', r#"{ "revisedSecrets": false,"#, 1));
    let warnings = project.prepare(&document).await.unwrap().warnings;
    assert!(warnings.iter().all(|warning| !warning.contains("may be secret, but")), "{warnings:?}");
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

/// Returns the script of the only resource, in a new package and in a released one.
async fn new_and_released(document: impl ToString, file: &str) -> [String; 2] {
    let document = document.to_string();
    let project = Project::from(&document).await;
    let new = project.read(file);

    project.write(SETTINGS_FILE, r#"{ "replaceOnChange": true, "revisedSecrets": true }"#);
    project.generate(&document).await.unwrap();
    [new, project.read(file)]
}

#[tokio::test]
async fn only_new_packages_omit_optional_unreadable_props() {
    let mut document = pets(json!({ "password": { "type": "string", "writeOnly": true } }));
    let scripts = new_and_released(&document, "pet.ts").await;
    assert_eq!(scripts.map(|script| script.contains("omitUnchanged: true")), [true, false]);

    document["components"]["schemas"]["Pet"]["required"] = json!(["password"]);
    Project::from(document).await.assert_lacks("pet.ts", &["omitUnchanged"]);
    Project::from(pets(json!({ "name": { "type": "string" } }))).await.assert_lacks("pet.ts", &["omitUnchanged"]);
}

#[tokio::test]
async fn only_new_packages_hide_nested_credentials() {
    let text = json!({ "type": "string" });
    let body = json!({ "readOnly": true, "properties": { "key": text, "description": text } });
    let document = pets(json!({ "name": text, "body": body })).to_string();

    let scripts = new_and_released(document.replace("/pets", "/api_keys"), "api_key.ts").await;
    assert_eq!(scripts.map(|script| script.matches("x-sensitive").count()), [1, 0]);
    assert_eq!(guesses(document).await, "");
}

#[tokio::test]
async fn output_of_only_the_create_is_sensitive() {
    let mut document = pets(json!({ "name": { "type": "string" } }));
    let created = json!({ "properties": { "id": { "type": "integer" }, "pin": { "type": "integer" } } });
    document["paths"]["/pets"]["post"]["responses"]["2XX"]["content"]["application/json"]["schema"] = created;

    assert_eq!(guesses(document).await, "pet.pin");
}
