//! Derives Pulumi inputs from Terraform blocks.
//!
//! A resource's block tells which arguments are set, and the state supplies their values. The state has no provider
//! settings or write-only values, so those are taken from literals in the block, or are left unknown.

use std::sync::Arc;

use denobridge_core::cty::{Marks, Type, Value, json};
use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};
use denobridge_pulumi::translate::outputs;
use denobridge_sdk_gen::{Field, ObjectNames, Shape};
use serde_json::Value as Json;

use crate::code::is_credential;
use crate::terraform::configuration::{blocks, dynamic_blocks, is_expression};

/// Reduces the `settable` values of an object to those that any of `bodies` sets.
pub(super) fn configured(names: &ObjectNames, bodies: &[&Json], settable: &PropertyMap) -> PropertyMap {
    let input = |field: &Field| {
        let name = &*field.terraform;
        let written = bodies.iter().flat_map(|body| body.get(name).into_iter().chain(dynamic_blocks(body, name)));
        let written: Vec<_> = written.filter(|json| !json.is_null()).collect();
        let value = match written.as_slice() {
            [] if !field.required => return None,
            [only] if field.write_only => outputs::only(field, &literal(only, &field.shape)).1,
            _ if field.write_only => PropertyValue::Unknown,
            _ => configured_parts(settable.get(&*field.pulumi)?, &field.shape, &written),
        };
        Some((field.pulumi.to_string(), value))
    };
    names.fields().filter(|field| field.is_input()).filter_map(input).collect()
}

fn configured_parts(value: &PropertyValue, shape: &Shape, written: &[&Json]) -> PropertyValue {
    let bodies: Vec<_> = written.iter().copied().flat_map(blocks).collect();
    match (value, shape) {
        _ if bodies.is_empty() || !bodies.iter().all(|body| body.is_object()) => value.clone(),
        (PropertyValue::Secret(inner), _) => configured_parts(inner, shape, &bodies).into_secret(),
        (PropertyValue::Object(entries), Shape::Object(names)) => {
            PropertyValue::Object(configured(names, &bodies, entries))
        }
        (PropertyValue::Object(_), Shape::List(element) | Shape::Set(element)) => {
            configured_parts(value, element, &bodies)
        }
        (PropertyValue::Array(items), Shape::List(element) | Shape::Set(element)) => {
            // The elements of a list correspond to its blocks, unless a `dynamic` block generates some of them.
            let is_aligned = matches!(shape, Shape::List(_)) && items.len() == bodies.len() && written.len() == 1;
            let item = |(index, item)| {
                configured_parts(item, element, if is_aligned { &bodies[index..=index] } else { &bodies })
            };
            PropertyValue::Array(items.iter().enumerate().map(item).collect())
        }
        _ => value.clone(),
    }
}

/// The settings in a `provider` block. Credentials are secret.
pub(super) fn settings(names: &ObjectNames, body: &Json) -> PropertyMap {
    outputs::root(&object(names, body), names)
}

fn object(names: &ObjectNames, body: &Json) -> Value {
    let attribute = |field: &Field| {
        let name = &*field.terraform;
        let value = match dynamic_blocks(body, name).next() {
            Some(_) => Value::unknown(field.ty.clone()),
            None => literal(body.get(name)?, &field.shape),
        };
        let is_secret = is_credential(name) && field.shape == Shape::String;
        Some((Arc::clone(&field.terraform), value.with_marks(if is_secret { Marks::SECRET } else { Marks::NONE })))
    };
    Value::object(names.fields().filter_map(attribute))
}

/// The value of an argument, in which each expression is unknown.
fn literal(written: &Json, shape: &Shape) -> Value {
    let element = shape.element().unwrap_or(&Shape::Dynamic);
    match (written, shape) {
        (Json::String(text), _) if is_expression(text) => Value::unknown(Type::Dynamic),
        (Json::Array(_) | Json::Object(_), Shape::Object(names)) => {
            blocks(written).next().map_or(Value::null(Type::Dynamic), |body| object(names, body))
        }
        (Json::Object(_), Shape::List(_) | Shape::Set(_)) => Value::tuple([literal(written, element)]),
        (Json::Array(items), _) => Value::tuple(items.iter().map(|item| literal(item, element))),
        (Json::Object(entries), _) => {
            Value::object(entries.iter().map(|(key, entry)| (key.as_str(), literal(entry, element))))
        }
        // Terraform converts between primitive types, but Pulumi's code generators do not.
        (_, Shape::String | Shape::Number | Shape::Bool) => {
            json::from_json(written, &shape.ty()).unwrap_or_else(|_| Value::unknown(shape.ty()))
        }
        _ => json::from_json(written, &json::implied_type(written)).unwrap_or_else(|_| Value::unknown(Type::Dynamic)),
    }
}
