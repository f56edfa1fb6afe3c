//! The readable JSON encoding of recorded values. Special values use keys that start with `$`. Data keys that start
//! with `$` are escaped with a second `$`.
//!
//! | Value | JSON |
//! |---|---|
//! | unknown | `{"$unknown": true}` |
//! | refined unknown | `{"$unknown": "…"}`, with base64-encoded MessagePack |
//! | dynamic | `{"$type": "string", "$value": …}`, with Terraform's type encoding |
//! | number | a number with full precision |

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value as Json, json};

use super::Placeholders;
use crate::cty::{self, Type, Value, ValueKind, type_json};
use crate::limits::MAX_DEPTH;

/// Encodes a value as type `ty`, replacing marked values with placeholders.
#[must_use]
pub fn to_json(value: &Value, ty: &Type, placeholders: &Placeholders) -> Json {
    placeholders.classify_keys(value, ty);
    write_masked(value, ty, placeholders)
}

fn write_masked(value: &Value, ty: &Type, placeholders: &Placeholders) -> Json {
    let mut json = write_unmasked(value, ty, placeholders);
    if !value.marks().is_empty() {
        placeholders.replace(&mut json);
    }
    json
}

fn write_unmasked(value: &Value, ty: &Type, placeholders: &Placeholders) -> Json {
    // The schema does not give the type of a dynamic value, so record the type next to the value.
    if *ty == Type::Dynamic && value.is_known() && !value.is_null() {
        let concrete = value.ty();
        let type_tag: Json = serde_json::from_slice(&type_json::encode(&concrete)).unwrap_or(Json::Null);
        return json!({"$type": type_tag, "$value": write_unmasked(value, &concrete, placeholders)});
    }

    let write = |value: &Value, ty: Option<&Type>| write_masked(value, ty.unwrap_or(&Type::Dynamic), placeholders);
    match value.kind() {
        ValueKind::Null(_) => Json::Null,
        ValueKind::Unknown(_, None) => json!({"$unknown": true}),
        // Refinements have no JSON format, so embed their MessagePack encoding.
        ValueKind::Unknown(_, Some(_)) => match cty::msgpack::encode(value, ty) {
            Ok(bytes) => json!({"$unknown": STANDARD.encode(bytes)}),
            Err(_) => json!({"$unknown": true}),
        },
        ValueKind::Bool(value) => (*value).into(),
        ValueKind::Number(number) => cty::json::number(number),
        ValueKind::String(text) => (&**text).into(),
        ValueKind::List(_, items) | ValueKind::Set(_, items) => {
            items.iter().map(|item| write(item, ty.element())).collect()
        }
        ValueKind::Tuple(items) => {
            let types: &[Type] = if let Type::Tuple(types) = ty { types } else { &[] };
            items.iter().enumerate().map(|(index, item)| write(item, types.get(index))).collect()
        }
        ValueKind::Map(_, entries) => {
            let entries = entries.iter().map(|(key, value)| (escape_key(key), write(value, ty.element())));
            Json::Object(entries.collect())
        }
        ValueKind::Object(entries) => {
            let entries = entries.iter().map(|(name, value)| {
                let attribute_type = ty.as_object().and_then(|object| object.attributes.get(name));
                (escape_key(name), write(value, attribute_type))
            });
            Json::Object(entries.collect())
        }
    }
}

/// Decodes a recorded value of type `ty`.
///
/// # Errors
/// Fails if the JSON does not match the type. The error includes the path.
pub fn from_json(json: &Json, ty: &Type) -> Result<Value, String> {
    read_value(json, ty, MAX_DEPTH)
}

fn read_value(json: &Json, ty: &Type, depth: usize) -> Result<Value, String> {
    let depth = depth.checked_sub(1).ok_or("the value is nested too deeply")?;

    let read_items = |items: &[Json], element: &Type| -> Result<Vec<Value>, String> {
        items
            .iter()
            .enumerate()
            .map(|(index, item)| read_value(item, element, depth).map_err(|error| format!("[{index}]: {error}")))
            .collect()
    };
    let read_field =
        |name: &str, json: &Json, ty: &Type| read_value(json, ty, depth).map_err(|error| format!(".{name}: {error}"));

    match (ty, json) {
        (_, Json::Null) => Ok(Value::null(ty.clone())),
        // `$unknown` and `$type` are always markers, because a data key that starts with `$` is escaped as `$$`.
        (_, Json::Object(fields)) if fields.contains_key("$unknown") => read_unknown(&fields["$unknown"], ty),
        (Type::Dynamic, Json::Object(fields)) if fields.contains_key("$type") => {
            let type_tag = fields["$type"].to_string();
            let concrete = type_json::decode(type_tag.as_bytes()).map_err(|error| error.to_string())?;
            read_value(fields.get("$value").unwrap_or(&Json::Null), &concrete, depth)
        }
        (Type::List(element), Json::Array(items)) => Ok(Value::list((**element).clone(), read_items(items, element)?)),
        (Type::Set(element), Json::Array(items)) => Ok(Value::set((**element).clone(), read_items(items, element)?)),
        (Type::Tuple(types), Json::Array(items)) => {
            let typed = items.iter().zip(types.iter()).map(|(item, ty)| read_value(item, ty, depth));
            Ok(Value::tuple(typed.collect::<Result<Vec<_>, _>>()?))
        }
        (Type::Map(element), Json::Object(fields)) => {
            let mut entries = Vec::with_capacity(fields.len());
            for (key, json) in fields {
                let value = read_field(key, json, element)?;
                entries.push((unescape_key(key).to_owned(), value));
            }
            Ok(Value::map((**element).clone(), entries))
        }
        (Type::Object(object), Json::Object(fields)) => read_object(fields, object, read_field),
        (Type::Bool | Type::Number | Type::String, Json::Bool(_) | Json::Number(_) | Json::String(_)) => {
            cty::json::from_json(json, ty).map_err(|error| error.to_string())
        }
        _ => Err(format!("expected a value of type {ty}")),
    }
}

fn read_object(
    fields: &Map<String, Json>,
    object: &cty::ObjectType,
    read_field: impl Fn(&str, &Json, &Type) -> Result<Value, String>,
) -> Result<Value, String> {
    let mut attributes = Vec::with_capacity(object.attributes.len());
    for (name, ty) in &object.attributes {
        let json = fields.get(escape_key(name).as_str()).unwrap_or(&Json::Null);
        let value = read_field(name, json, ty)?;
        attributes.push((Arc::clone(name), value));
    }

    Ok(Value::object(attributes))
}

fn read_unknown(json: &Json, ty: &Type) -> Result<Value, String> {
    // A refined unknown is recorded as base64-encoded MessagePack, and an unrefined unknown as `true`.
    let Some(text) = json.as_str() else { return Ok(Value::unknown(ty.clone())) };

    let bytes = STANDARD.decode(text).map_err(|error| error.to_string())?;
    cty::msgpack::decode(&bytes, ty).map_err(|error| error.to_string())
}

fn escape_key(name: &str) -> String {
    if name.starts_with('$') { format!("${name}") } else { name.to_owned() }
}

fn unescape_key(name: &str) -> &str {
    if name.starts_with("$$") { &name[1..] } else { name }
}
