//! Rebuilds raw state from outputs.

use std::collections::BTreeMap;

use denobridge_core::cty::Number;
use serde_json::{Map, Value as Json};

use super::RESERVED_KEYS;
use super::delta::{Delta, DeltaError, DeltaErrorKind, ObjectDelta};
use crate::property_value::{PropertyMap, PropertyValue};
use crate::state::names::infer_terraform_name;
use crate::state::raw;

pub(super) fn apply_delta(delta: &Delta, outputs: &PropertyMap) -> Result<Map<String, Json>, DeltaError> {
    match delta {
        Delta::Object(delta) => recover_object(delta, outputs),
        Delta::Replace(Json::Object(raw)) => Ok(raw.clone()),
        _ => Err(DeltaError::new(DeltaErrorKind::Form("content"))),
    }
}

fn recover_value(delta: Option<&Delta>, property: &PropertyValue) -> Result<Json, DeltaError> {
    let property = property.plain();
    match (delta.unwrap_or(&Delta::Natural), property) {
        (Delta::Natural, property) => recover_without_delta(property),
        (Delta::Replace(raw), _) => Ok(raw.clone()),
        (Delta::Plural(_), PropertyValue::Null) => Ok(Json::Array(Vec::new())),
        (Delta::Plural(inner), property) => Ok(Json::Array(vec![recover_value(Some(inner), property)?])),
        (Delta::Object(delta), PropertyValue::Object(entries)) => Ok(Json::Object(recover_object(delta, entries)?)),
        (Delta::Map(parts), PropertyValue::Object(entries)) => recover_map(parts, entries),
        (Delta::Object(_) | Delta::Map(_), other) => kind_mismatch("an object", other),
        (Delta::Array(parts), PropertyValue::Array(items)) => recover_array(parts, items),
        (Delta::Array(_), other) => kind_mismatch("an array", other),
        (Delta::Number, PropertyValue::String(text)) => parse_number(text),
        (Delta::Number, other) => kind_mismatch("a string", other),
        (Delta::Asset, _) => unsupported("an asset"),
    }
}

fn recover_object(delta: &ObjectDelta, entries: &PropertyMap) -> Result<Map<String, Json>, DeltaError> {
    let stored =
        entries.iter().filter(|(key, _)| !RESERVED_KEYS.contains(&key.as_str()) && !delta.ignored.contains(key));
    // A delta without a property describes an attribute that the outputs omit.
    let added = delta.parts.keys().filter(|key| !entries.contains_key(*key)).map(|key| (key, &PropertyValue::Null));

    let mut raw = Map::new();
    for (key, property) in stored.chain(added) {
        let name = delta.renamed.get(key).cloned().unwrap_or_else(|| infer_terraform_name(key));
        let value = recover_value(delta.parts.get(key), property).map_err(|error| error.prepend_key(key))?;
        raw.insert(name, value);
    }

    Ok(raw)
}

fn recover_map(parts: &BTreeMap<String, Delta>, entries: &PropertyMap) -> Result<Json, DeltaError> {
    let mut raw = Map::new();
    for (key, property) in entries {
        let value = recover_value(parts.get(key), property).map_err(|error| error.prepend_key(key))?;
        raw.insert(key.clone(), value);
    }

    Ok(Json::Object(raw))
}

fn recover_array(parts: &BTreeMap<usize, Delta>, items: &[PropertyValue]) -> Result<Json, DeltaError> {
    if let Some(index) = parts.keys().find(|index| **index >= items.len()) {
        return Err(DeltaError::new(DeltaErrorKind::Index(*index)));
    }

    let items = items
        .iter()
        .enumerate()
        .map(|(index, item)| recover_value(parts.get(&index), item).map_err(|error| error.prepend_index(index)));
    Ok(Json::Array(items.collect::<Result<_, _>>()?))
}

/// Parses a string as a canonical number.
fn parse_number(text: &str) -> Result<Json, DeltaError> {
    text.parse::<Number>()
        .ok()
        .and_then(|number| number.to_string().parse().ok())
        .map(Json::Number)
        .ok_or_else(|| DeltaError::new(DeltaErrorKind::NotANumber))
}

/// Converts a property that has no delta.
fn recover_without_delta(property: &PropertyValue) -> Result<Json, DeltaError> {
    match property.plain() {
        PropertyValue::Null => Ok(Json::Null),
        PropertyValue::Bool(value) => Ok(Json::Bool(*value)),
        PropertyValue::String(text) => Ok(Json::String(text.clone())),
        PropertyValue::Number(double) => Ok(raw::number_to_json(*double)),
        PropertyValue::Array(items) => {
            let items = items
                .iter()
                .enumerate()
                .map(|(index, item)| recover_without_delta(item).map_err(|error| error.prepend_index(index)))
                .collect::<Result<_, _>>()?;
            Ok(Json::Array(items))
        }
        PropertyValue::Object(_) => Err(DeltaError::new(DeltaErrorKind::Object)),
        other => unsupported(other.kind_name()),
    }
}

fn kind_mismatch<T>(expected: &'static str, found: &PropertyValue) -> Result<T, DeltaError> {
    Err(DeltaError::new(DeltaErrorKind::Kind { expected, found: found.kind_name() }))
}

fn unsupported<T>(kind: &'static str) -> Result<T, DeltaError> {
    Err(DeltaError::new(DeltaErrorKind::Unsupported(kind)))
}
