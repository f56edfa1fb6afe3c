//! Redacts stored state, which may predate the schema that declares its sensitive attributes.

use std::collections::BTreeSet;

use denobridge_core::DynamicValue;
use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::is_sensitive;
use denobridge_core::recording::{self, Placeholders};
use denobridge_core::schema::{Attribute, AttributeType, Block};
use serde_json::Value as Json;

use super::messages::{RedactionContext, decode_bytes, unreadable_placeholder};
use super::value_schema::ValueSchema;

/// Converts stored state for a recording, from JSON or the pre-0.12 flatmap format.
pub(super) fn state_to_json(
    shape: Option<&ValueSchema<'_>>,
    mut json: Json,
    secrets: Option<&RedactionContext<'_>>,
) -> Json {
    // Replace the base64-encoded state with its parsed JSON, so that the recording is readable.
    let bytes = json.get("json").map(decode_bytes);
    if let Some(bytes) = &bytes
        && let Some(fields) = json.as_object_mut()
    {
        let state = serde_json::from_slice(bytes).unwrap_or_else(|_| unreadable_placeholder());
        fields.insert("json".to_owned(), state);
    }

    let Some(secrets) = secrets else { return json };
    let Some(shape) = shape else { return json };
    let Some(block) = shape.block() else { return json };

    // If the state matches the current schema, redact exactly the values that are secret.
    if let Some(bytes) = bytes
        && let Ok(value) = DynamicValue::Json(bytes).decode(&shape.ty())
    {
        let value = secrets.apply_marks(shape, value);

        // Converting the value registers its secrets and attribute names as a side effect.
        let _ = recording::to_json(&value, &shape.ty(), secrets.placeholders);
        redact_marked(&mut json["json"], &value, &shape.ty(), secrets.placeholders);
        return json;
    }

    // The state has another schema version or format, so redact every field named like a sensitive attribute.
    let mut names = BTreeSet::new();
    collect_secret_names(block, &mut names);
    redact_by_name(&mut json, &names, secrets.placeholders);
    json
}

/// Replaces the parts of `stored` that are marked in `value`, its decoded form.
fn redact_marked(stored: &mut Json, value: &Value, ty: &Type, placeholders: &Placeholders) {
    if !value.marks().is_empty() {
        return redact_value(stored, ty, placeholders);
    }

    match (ty, stored) {
        (Type::Dynamic, stored) => {
            // A dynamic value is stored as `{"value": …, "type": …}`.
            if let Some(inner) = stored.get_mut("value") {
                redact_marked(inner, value, &value.ty(), placeholders);
            }
        }
        (_, Json::Array(items)) => {
            // A tuple has a type per position, whereas a list or set repeats its element type.
            let tuple_types: &[Type] = if let Type::Tuple(types) = ty { types } else { &[] };
            let types = tuple_types.iter().chain(ty.element().into_iter().cycle());
            for ((stored, item), ty) in items.iter_mut().zip(value.children()).zip(types) {
                redact_marked(stored, item, ty, placeholders);
            }
        }
        (_, Json::Object(fields)) => {
            for (name, field) in value.as_entries().into_iter().flatten() {
                let ty = ty.element().or_else(|| ty.as_object()?.attributes.get(name));
                if let Some(ty) = ty
                    && let Some(stored) = fields.get_mut(&**name)
                {
                    redact_marked(stored, field, ty, placeholders);
                }
            }
        }
        _ => {}
    }
}

/// Collects the names of a block's secret attributes at any depth.
fn collect_secret_names<'a>(block: &'a Block, names: &mut BTreeSet<&'a str>) {
    collect_secret_attributes(&block.attributes, names);
    for nested in &block.blocks {
        collect_secret_names(&nested.block, names);
    }
}

fn collect_secret_attributes<'a>(attributes: &'a [Attribute], names: &mut BTreeSet<&'a str>) {
    for attribute in attributes {
        if is_sensitive(attribute) {
            names.insert(&attribute.name);
        }
        if let AttributeType::Nested(nested) = &attribute.ty {
            collect_secret_attributes(&nested.attributes, names);
        }
    }
}

/// Redacts by attribute name at any position, for states whose structure is unknown. Flatmap keys are dotted paths.
fn redact_by_name(json: &mut Json, names: &BTreeSet<&str>, placeholders: &Placeholders) {
    match json {
        Json::Array(items) => {
            for item in items {
                redact_by_name(item, names, placeholders);
            }
        }
        Json::Object(fields) => {
            for (name, stored) in fields {
                if name.split('.').any(|step| names.contains(step)) {
                    redact_value(stored, &Type::Dynamic, placeholders);
                } else {
                    redact_by_name(stored, names, placeholders);
                }
            }
        }
        _ => {}
    }
}

/// Redacts a stored secret, but preserves the type annotations of dynamic values.
fn redact_value(stored: &mut Json, ty: &Type, placeholders: &Placeholders) {
    match (ty, stored) {
        (Type::Dynamic, Json::Object(fields)) if fields.contains_key("type") && fields.contains_key("value") => {
            for (name, field) in fields {
                if name != "type" {
                    placeholders.replace(field);
                }
            }
        }
        (Type::Object(object), Json::Object(fields)) => {
            for (name, field) in fields {
                // Treat an undeclared attribute as a primitive, so that all of its content is redacted.
                let ty = object.attributes.get(name.as_str()).unwrap_or(&Type::String);
                redact_value(field, ty, placeholders);
            }
        }
        (Type::Map(element), Json::Object(entries)) => {
            for entry in entries.values_mut() {
                redact_value(entry, element, placeholders);
            }
        }
        (Type::List(element) | Type::Set(element), Json::Array(items)) => {
            for item in items {
                redact_value(item, element, placeholders);
            }
        }
        (_, stored) => placeholders.replace(stored),
    }
}
