//! The JSON Schema of `denobridge.json`, for editors.

use schemars::generate::SchemaSettings;
use serde_json::{Value as Json, json};

use super::Manifest;
use crate::package::rules::ENVIRONMENT;

/// Generates the schema from the type that parses the manifest.
#[must_use]
pub fn manifest_schema() -> Json {
    // Editors support draft 7 best.
    let mut settings = SchemaSettings::draft07();
    settings.inline_subschemas = true;
    let mut schema = settings.into_generator().into_root_schema_for::<Manifest>().to_value();

    // Editors would suggest the `null` that stands for an omitted field. `writeOnly` only concerns the stored form.
    for field in schema["properties"].as_object_mut().into_iter().flat_map(|fields| fields.values_mut()) {
        if let Some(keywords) = field.as_object_mut() {
            keywords.shift_remove("default");
            keywords.shift_remove("writeOnly");
        }
    }

    schema["properties"]["config"]["type"] = json!(["object", "null"]);
    schema["properties"]["config"]["allOf"] = json!([{ "$ref": "#/definitions/setting" }]);
    schema["definitions"]["setting"] = setting_schema();

    // VS Code reads these two keywords.
    schema["allowComments"] = json!(true);
    schema["allowTrailingCommas"] = json!(true);
    schema
}

/// Describes the common keywords of a provider setting. Other keywords are allowed.
fn setting_schema() -> Json {
    let setting = json!({ "$ref": "#/definitions/setting" });
    let type_name = json!({ "enum": ["array", "boolean", "integer", "null", "number", "object", "string"] });

    json!({
        "properties": {
            "type": { "anyOf": [type_name, { "type": "array", "items": type_name }] },
            "description": { "type": "string" },
            "default": { "description": "The value of an omitted setting." },
            "enum": { "type": "array" },
            "properties": { "type": "object", "additionalProperties": setting },
            "required": { "type": "array", "items": { "type": "string" } },
            "items": setting,
            ENVIRONMENT: { "type": "string", "description": "The environment variable that supplies an omitted setting." },
            "x-sensitive": { "type": "boolean", "description": "Marks the value as sensitive." },
            "x-replaces": { "type": "boolean", "description": "Selects the account. A change stops Terraform, and replaces resources in Pulumi." },
            "x-deprecated": { "type": "string", "description": "A message that explains what to use instead." },
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn describes_fields_and_their_values() {
        let schema = manifest_schema();
        let fields = &schema["properties"];

        assert_eq!(schema["additionalProperties"], false);
        assert_eq!(fields["edition"]["enum"], json!([3]));
        assert!(fields["process"].to_string().contains(r#""shared""#));
        assert!(fields["sdk"].to_string().contains("nodejs"));

        for (name, field) in fields.as_object().unwrap() {
            assert!(field["description"].is_string(), "{name}");
        }
    }
}
