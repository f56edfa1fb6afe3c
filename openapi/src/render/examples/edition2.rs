//! The example values of edition 2.

use serde_json::{Map, Value as Json, json};

use super::{FREE_TEXT, placeholder_email, placeholder_url};
use crate::names::{fold, words};
use crate::render::zod::{is_open, named_fields};
use crate::resource::Attribute;
use crate::schema::{Kind, Schema};

/// The value of a parent that the package cannot create.
pub(super) fn unknown_parent(prop: &Attribute<'_>) -> Json {
    sample("id", &prop.field.schema, "check-parent")
}

/// The value of a prop that refers to no other resource. `text` is the value for free text.
pub(super) fn value(prop: &Attribute<'_>, text: &str, variant: u8) -> Json {
    let schema = &prop.field.schema;
    if prop.is_secret && schema.text("format").is_empty() {
        return json!(format!("Example-Secret-{variant}"));
    }

    // A name from the document's examples might belong to an existing object.
    let is_name = prop.is_id_part || FREE_TEXT.contains(&fold(prop.field.name).as_str());
    if is_name && matches!(schema.kind, Kind::String) && schema.text("format").is_empty() {
        return json!(text);
    }

    let name = if prop.is_id_part && matches!(schema.kind, Kind::Integer) { "id" } else { prop.field.name };
    sample(name, schema, text)
}

/// Returns an example value for `schema`. URLs and email addresses never come from the document, because the server
/// might contact them.
fn sample(name: &str, schema: &Schema<'_>, text: &str) -> Json {
    let documented = [
        schema.keyword("example"),
        &schema.keyword("examples")[0],
        schema.keyword("default"),
        &schema.keyword("enum")[0],
    ];
    let find = |is_valid: fn(&Json) -> bool| documented.into_iter().find(|value| is_valid(value)).cloned();
    let last_word = words(name).pop().unwrap_or_default();

    match &schema.kind {
        Kind::Enum(members) => json!(members[0]),
        Kind::Boolean => find(Json::is_boolean).unwrap_or(json!(false)),
        // The ID in a document's example might belong to an existing object.
        Kind::Integer | Kind::Number if last_word == "id" => json!(i32::MAX),
        Kind::Integer | Kind::Number => {
            find(Json::is_i64).unwrap_or_else(|| json!(schema.keyword("minimum").as_i64().unwrap_or(1).max(1)))
        }
        Kind::Array(item) => json!([sample(&crate::names::singular(name), item, text)]),
        Kind::Map(_) | Kind::Truncated => json!({}),
        Kind::Object(fields) => {
            let mut object = Map::new();
            for (name, field) in named_fields(fields) {
                if !field.is_in_example() || field.schema.is("readOnly") {
                    continue;
                }

                let key = if is_open(schema) { field.name.to_owned() } else { name };
                object.insert(key, sample(field.name, &field.schema, text));
            }
            Json::Object(object)
        }
        Kind::String | Kind::Any => match (schema.text("format"), last_word.as_str()) {
            ("email", _) | (_, "email") => placeholder_email(text),
            ("uri" | "url", _) | (_, "uri" | "url") => placeholder_url(text),
            ("date-time", _) => json!("2099-01-01T12:00:00Z"),
            ("date", _) => json!("2099-01-01"),
            ("uuid", _) => json!("00000000-0000-4000-8000-000000000000"),
            (_, "id" | "name" | "username") => json!(text),
            // Output is redacted wherever it contains a secret, so this must differ from the names.
            _ if crate::names::is_credential(name) => json!("Example-Secret-1"),
            _ => match find(Json::is_string) {
                Some(Json::String(example)) if example.contains("://") => placeholder_url(text),
                Some(Json::String(example)) if example.contains('@') => placeholder_email(text),
                Some(example) => example,
                None => json!(text),
            },
        },
    }
}
