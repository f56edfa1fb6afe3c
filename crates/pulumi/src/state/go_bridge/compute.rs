//! Computes the delta between outputs and raw state, falling back to embedding the raw state.

use std::collections::BTreeMap;

use denobridge_core::cty::{Type, Value, ValueKind, json};
use denobridge_sdk_gen::{ObjectNames, Shape};
use serde_json::Value as Json;

use super::delta::{Delta, ObjectDelta, is_lossless};
use super::{RESERVED_KEYS, StatePair, TIMEOUTS, is_unset};
use crate::property_value::{PropertyMap, PropertyValue};
use crate::state::names::infer_terraform_name;

/// Computes the same delta as the Go bridge.
pub(super) fn compute_delta(state: &StatePair<'_>) -> Delta {
    let mut delta = object_delta(state.value, state.outputs, state.names);

    // An unset `timeouts` block is left out of the raw state, so it gets no delta.
    for field in state.names.fields().filter(|field| &*field.terraform == TIMEOUTS) {
        if is_unset(field, state.raw, state.outputs) {
            delta.parts.remove(&*field.pulumi);
        }
    }
    Delta::Object(delta)
}

/// Returns a delta that embeds the entire state.
pub(super) fn full_state_delta(state: &StatePair<'_>) -> Delta {
    Delta::Replace(Json::Object(state.raw.clone()))
}

fn object_delta(value: &Value, entries: &PropertyMap, names: &ObjectNames) -> ObjectDelta {
    let mut delta = ObjectDelta::default();
    for field in names.fields() {
        let Some(value) = value.attribute(&field.terraform) else { continue };

        let key = field.pulumi.to_string();
        if infer_terraform_name(&key) != *field.terraform {
            delta.renamed.insert(key.clone(), field.terraform.to_string());
        }

        let part = match entries.get(&key) {
            Some(property) => value_delta(property, value, &field.ty, &field.shape),
            None => replace_delta(value, &field.ty),
        };
        delta.parts.insert(key, part);
    }

    let is_known = |key: &str| RESERVED_KEYS.contains(&key) || names.by_pulumi(key).is_some();
    delta.ignored = entries.keys().filter(|key| !is_known(key)).cloned().collect();
    delta
}

fn value_delta(property: &PropertyValue, value: &Value, ty: &Type, shape: &Shape) -> Delta {
    let property = property.plain();

    // Only raw state records the type of a dynamic value.
    if *ty == Type::Dynamic {
        return replace_delta(value, ty);
    }

    // `Natural` means that the property already equals the raw value. If the value cannot be rebuilt from the
    // property at all, `replace_delta` stores the raw value in full.
    match (value.kind(), property) {
        (ValueKind::Null(_), PropertyValue::Null) => Delta::Natural,
        (ValueKind::String(text), PropertyValue::String(property)) if **text == **property => Delta::Natural,
        (ValueKind::Bool(value), PropertyValue::Bool(property)) if value == property => Delta::Natural,
        (ValueKind::Number(number), PropertyValue::Number(double)) if is_lossless(*double, number) => Delta::Natural,
        // The number is stored as a string and must be parsed back.
        (ValueKind::Number(_), PropertyValue::String(_)) => Delta::Number,
        (ValueKind::List(_, items) | ValueKind::Set(_, items) | ValueKind::Tuple(items), property) => {
            collection_delta(property, items, value, ty, shape)
        }
        (ValueKind::Map(_, entries), PropertyValue::Object(properties)) if entries.len() == properties.len() => {
            let (element_shape, element_type) = element_schema(shape, ty, 0);

            let mut parts = BTreeMap::new();
            for (key, element) in entries.iter() {
                let Some(property) = properties.get(&**key) else { return replace_delta(value, ty) };
                parts.insert(key.to_string(), value_delta(property, element, element_type, element_shape));
            }
            Delta::Map(parts)
        }
        (ValueKind::Object(_), PropertyValue::Object(properties)) => match shape {
            Shape::Object(names) => Delta::Object(object_delta(value, properties, names)),
            _ => replace_delta(value, ty),
        },
        _ => replace_delta(value, ty),
    }
}

fn collection_delta(property: &PropertyValue, items: &[Value], value: &Value, ty: &Type, shape: &Shape) -> Delta {
    let part_at = |index: usize, property: &PropertyValue, item: &Value| {
        let (shape, ty) = element_schema(shape, ty, index);
        value_delta(property, item, ty, shape)
    };

    match (property, items) {
        (PropertyValue::Array(properties), items) if properties.len() == items.len() => {
            let parts = properties
                .iter()
                .zip(items)
                .enumerate()
                .map(|(index, (property, item))| (index, part_at(index, property, item)))
                .collect();
            Delta::Array(parts)
        }
        // A flattened array is stored as its single element, or as null.
        (PropertyValue::Null, []) => Delta::Plural(Box::new(Delta::Natural)),
        (property, [only]) if !matches!(property, PropertyValue::Array(_)) => {
            Delta::Plural(Box::new(part_at(0, property, only)))
        }
        _ => replace_delta(value, ty),
    }
}

/// Returns the shape and type of a collection's elements, or of one tuple element.
fn element_schema<'t>(shape: &'t Shape, ty: &'t Type, index: usize) -> (&'t Shape, &'t Type) {
    match (shape, ty) {
        (Shape::Tuple(shapes), Type::Tuple(types)) => {
            (shapes.get(index).unwrap_or(&Shape::Dynamic), types.get(index).unwrap_or(&Type::Dynamic))
        }
        (shape, ty) => (shape.element().unwrap_or(&Shape::Dynamic), ty.element().unwrap_or(&Type::Dynamic)),
    }
}

fn replace_delta(value: &Value, ty: &Type) -> Delta {
    // A value that JSON cannot represent has no raw state, so this delta is never stored.
    Delta::Replace(json::to_json(value, ty).unwrap_or(Json::Null))
}
