//! Builds Terraform state JSON, with Terraform names and all attributes present.

use denobridge_core::cty::{Value, json};
use denobridge_sdk_gen::{Field, ObjectNames, Shape};
use serde_json::{Map, Value as Json};

use super::names::infer_terraform_name;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::translate::{TranslateError, inputs};

/// Encodes a state that matches the current schema.
pub(super) fn from_value(value: &Value, names: &ObjectNames) -> Result<Map<String, Json>, json::JsonError> {
    let mut raw = Map::new();
    for field in names.fields() {
        let json = match value.attribute(&field.terraform) {
            Some(value) => json::to_json(value, &field.ty)?,
            None => Json::Null,
        };
        raw.insert(field.terraform.to_string(), json);
    }

    Ok(raw)
}

/// Encodes a state read from outputs. Properties from an older schema are included under their inferred Terraform
/// names, so that the provider can migrate them.
pub(super) fn from_outputs(
    value: &Value,
    outputs: &PropertyMap,
    names: &ObjectNames,
    problems: &[TranslateError],
) -> Result<Map<String, Json>, json::JsonError> {
    let mut raw = from_value(value, names)?;

    // Pass on the outputs that no longer match their schema type as untyped JSON.
    for problem in problems {
        let path = problem.path();
        let Some(field) = path.first_property().and_then(|name| names.by_pulumi(name)) else { continue };
        if let Some(property) = outputs.get(&*field.pulumi) {
            raw.insert(field.terraform.to_string(), to_untyped_json(property));
        }
    }

    // Add the outputs that the current schema no longer defines.
    for (name, property) in outputs {
        if !name.starts_with("__") && names.by_pulumi(name).is_none() {
            raw.entry(infer_terraform_name(name)).or_insert_with(|| to_untyped_json(property));
        }
    }

    Ok(raw)
}

/// Adds the fields of nested objects that the current schema no longer has, which a state migration may need.
pub(super) fn add_removed_fields(raw: &mut Map<String, Json>, outputs: &PropertyMap, names: &ObjectNames) {
    for (name, property) in outputs.iter().filter(|(name, _)| !name.starts_with("__")) {
        if let Some(field) = names.by_pulumi(name) {
            add_nested_removed_fields(raw.get_mut(&*field.terraform), property, &field.shape);
        } else {
            raw.entry(infer_terraform_name(name)).or_insert_with(|| to_untyped_json(property));
        }
    }
}

fn add_nested_removed_fields(raw: Option<&mut Json>, property: &PropertyValue, shape: &Shape) {
    match (raw, property.plain(), shape) {
        (Some(Json::Object(raw)), PropertyValue::Object(fields), Shape::Object(names)) => {
            add_removed_fields(raw, fields, names)
        }
        (Some(Json::Object(raw)), PropertyValue::Object(entries), Shape::Map(element)) => {
            for (key, entry) in entries {
                add_nested_removed_fields(raw.get_mut(key), entry, element);
            }
        }
        (Some(Json::Array(raw)), PropertyValue::Array(items), Shape::List(element)) => {
            for (raw, item) in raw.iter_mut().zip(items) {
                add_nested_removed_fields(Some(raw), item, element);
            }
        }
        _ => {}
    }
}

/// Returns the value that Terraform stores for an unset attribute or block.
pub(super) fn unset_json(field: &Field) -> Json {
    let unset = inputs::field_value(field, None, inputs::Origin::State).ok();
    unset.and_then(|value| json::to_json(&value, &field.ty).ok()).unwrap_or_default()
}

/// Converts a property to JSON without a schema.
pub(super) fn to_untyped_json(property: &PropertyValue) -> Json {
    match property.plain() {
        PropertyValue::Bool(value) => Json::Bool(*value),
        PropertyValue::Number(double) => number_to_json(*double),
        PropertyValue::String(text) => Json::String(text.clone()),
        PropertyValue::Array(items) => Json::Array(items.iter().map(to_untyped_json).collect()),
        PropertyValue::Object(entries) => {
            Json::Object(entries.iter().map(|(name, value)| (name.clone(), to_untyped_json(value))).collect())
        }
        _ => Json::Null,
    }
}

/// Converts a double using its shortest decimal representation, without an exponent.
pub(super) fn number_to_json(double: f64) -> Json {
    inputs::exact(double).map_or(Json::Null, |number| json::number(&number))
}

pub(super) fn to_bytes(raw: Map<String, Json>) -> bytes::Bytes {
    Json::Object(raw).to_string().into_bytes().into()
}
