//! Converts between Terraform's cty values and the JSON that scripts use.
//!
//! denobridge keeps numbers exact, and does not treat JavaScript's rounding as a change. JSON cannot distinguish sets,
//! lists and tuples, or maps and objects, so [`reconcile`] restores the types of the prior value.

use std::str::FromStr;
use std::sync::Arc;

use denobridge_core::cty::{Number, NumberError, Type, Value, ValueKind};
use denobridge_core::limits::MAX_DEPTH;
use serde_json::{Map, Value as Json};
use thiserror::Error;

/// The maximum nesting depth of a script's value. The enclosing resource and attribute take up two levels.
const MAX_VALUE_DEPTH: usize = MAX_DEPTH - 2;

/// An error converting a script's JSON to a value.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub(crate) enum ValueError {
    #[error("invalid number: {0}")]
    Number(#[from] NumberError),
    #[error("the value is nested more than {MAX_VALUE_DEPTH} levels deep")]
    TooDeep,
}

/// Converts a value to JSON. Unknown values become null.
pub(crate) fn to_json(value: &Value) -> Json {
    JsonEncoder { unknown: None }.encode(value)
}

/// Converts a value to JSON and lists the paths of its unknown values. Paths start with `root`.
pub(crate) fn to_json_with_unknowns(value: &Value, root: &str) -> (Json, Vec<Vec<Json>>) {
    let mut unknown = UnknownPathCollector { path: vec![root.into()], paths: Vec::new() };
    let json = JsonEncoder { unknown: Some(&mut unknown) }.encode(value);
    (json, unknown.paths)
}

struct UnknownPathCollector {
    path: Vec<Json>,
    paths: Vec<Vec<Json>>,
}

struct JsonEncoder<'u> {
    unknown: Option<&'u mut UnknownPathCollector>,
}

impl JsonEncoder<'_> {
    fn encode(&mut self, value: &Value) -> Json {
        match value.kind() {
            ValueKind::Null(_) => Json::Null,
            ValueKind::Unknown(..) => {
                if let Some(unknown) = &mut self.unknown {
                    unknown.paths.push(unknown.path.clone());
                }
                Json::Null
            }
            ValueKind::Bool(value) => Json::Bool(*value),
            ValueKind::String(text) => Json::String(text.to_string()),
            ValueKind::Number(number) => number_to_json(number),
            ValueKind::List(_, items) | ValueKind::Set(_, items) | ValueKind::Tuple(items) => {
                items.iter().enumerate().map(|(index, item)| self.encode_child(index.into(), item)).collect()
            }
            ValueKind::Map(_, entries) | ValueKind::Object(entries) => entries
                .iter()
                .map(|(name, item)| (name.to_string(), self.encode_child(Json::from(&**name), item)))
                .collect::<Map<_, _>>()
                .into(),
        }
    }

    fn encode_child(&mut self, step: Json, value: &Value) -> Json {
        if let Some(unknown) = &mut self.unknown {
            unknown.path.push(step);
        }
        let json = self.encode(value);
        if let Some(unknown) = &mut self.unknown {
            unknown.path.pop();
        }
        json
    }
}

fn number_to_json(number: &Number) -> Json {
    // A formatted number is always valid JSON, so the fallback is unreachable.
    serde_json::Number::from_str(&number.to_string()).map_or(Json::Null, Json::Number)
}

fn number_from_json(number: &serde_json::Number) -> Result<Number, NumberError> {
    Number::from_str(number.as_str())
}

/// Infers a value from JSON. A homogeneous array becomes a list, so that users can index and iterate it. Other arrays,
/// including empty ones, become tuples.
pub(crate) fn from_json(json: &Json) -> Result<Value, ValueError> {
    infer_value(json, MAX_VALUE_DEPTH)
}

fn infer_value(json: &Json, depth: usize) -> Result<Value, ValueError> {
    let child_depth = || depth.checked_sub(1).ok_or(ValueError::TooDeep);

    Ok(match json {
        Json::Null => Value::null(Type::Dynamic),
        Json::Bool(value) => Value::bool(*value),
        Json::String(text) => Value::string(text),
        Json::Number(number) => Value::number(number_from_json(number)?),
        Json::Array(items) => {
            let depth = child_depth()?;
            let items = items.iter().map(|item| infer_value(item, depth)).collect::<Result<_, _>>()?;
            infer_array(items)
        }
        Json::Object(fields) => {
            let depth = child_depth()?;
            let mut attributes = Vec::with_capacity(fields.len());
            for (name, field) in fields {
                attributes.push((normalize_name(name), infer_value(field, depth)?));
            }
            Value::object(attributes)
        }
    })
}

fn infer_array(items: Vec<Value>) -> Value {
    let Some(element_type) = items.first().map(Value::ty) else { return Value::tuple([]) };

    // A null is untyped, and Terraform cannot store a list with dynamic elements.
    if !element_type.has_dynamic() && items.iter().all(|item| item.ty() == element_type) {
        return Value::list(element_type, items);
    }
    Value::tuple(items)
}

/// Normalizes a name to NFC, as Terraform does for all strings.
fn normalize_name(name: &str) -> Arc<str> {
    if name.is_ascii() {
        return Arc::from(name);
    }
    match Value::string(name).into_kind() {
        ValueKind::String(text) => text,
        _ => Arc::from(name),
    }
}

/// Converts JSON that replaces `prior`. Unchanged parts keep their value and type. Changed parts keep their collection
/// type where possible.
pub(crate) fn reconcile(prior: &Value, json: &Json) -> Result<Value, ValueError> {
    reconcile_inner(prior, json, MAX_VALUE_DEPTH)
}

fn reconcile_inner(prior: &Value, json: &Json, depth: usize) -> Result<Value, ValueError> {
    // JSON loses Terraform's types. Reuse each unchanged value, so that a different inferred type causes no diff.
    if equals_json(prior, json) {
        return Ok(prior.clone());
    }
    let child_depth = depth.checked_sub(1).ok_or(ValueError::TooDeep)?;

    match (prior.kind(), json) {
        (ValueKind::Object(prior_fields), Json::Object(fields)) => {
            let mut attributes = Vec::with_capacity(fields.len());
            for (name, field) in fields {
                let name = normalize_name(name);
                let value = match prior_fields.get(&name) {
                    Some(prior) => reconcile_inner(prior, field, child_depth)?,
                    None => infer_value(field, child_depth)?,
                };
                attributes.push((name, value));
            }
            Ok(Value::object(attributes))
        }
        (ValueKind::Tuple(prior_items), Json::Array(items)) => {
            let items = items.iter().enumerate().map(|(index, item)| match prior_items.get(index) {
                Some(prior) => reconcile_inner(prior, item, child_depth),
                None => infer_value(item, child_depth),
            });
            Ok(Value::tuple(items.collect::<Result<Vec<_>, _>>()?))
        }
        (ValueKind::List(..) | ValueKind::Set(..) | ValueKind::Map(..) | ValueKind::Null(_), _) => {
            // Keep the prior type if the JSON still conforms to it.
            match from_json_with_type(json, &prior.ty(), depth)? {
                Some(value) => Ok(value),
                None => infer_value(json, depth),
            }
        }
        _ => infer_value(json, depth),
    }
}

/// Reads JSON as `ty`, if it matches without coercion.
fn from_json_with_type(json: &Json, ty: &Type, depth: usize) -> Result<Option<Value>, ValueError> {
    let child_depth = depth.checked_sub(1).ok_or(ValueError::TooDeep)?;
    let convert_items = |items: &[Json], element: &Type| -> Result<Option<Vec<Value>>, ValueError> {
        items.iter().map(|item| from_json_with_type(item, element, child_depth)).collect()
    };

    Ok(match (ty, json) {
        (Type::Dynamic, _) => Some(infer_value(json, depth)?),
        (_, Json::Null) => Some(Value::null(ty.clone())),
        (Type::String, Json::String(text)) => Some(Value::string(text)),
        (Type::Bool, Json::Bool(value)) => Some(Value::bool(*value)),
        (Type::Number, Json::Number(number)) => Some(Value::number(number_from_json(number)?)),
        (Type::List(element), Json::Array(array)) => {
            convert_items(array, element)?.map(|items| Value::list((**element).clone(), items))
        }
        (Type::Set(element), Json::Array(array)) => {
            convert_items(array, element)?.map(|items| Value::set((**element).clone(), items))
        }
        (Type::Map(element), Json::Object(fields)) => {
            let mut entries = Vec::with_capacity(fields.len());
            for (key, field) in fields {
                if let Some(value) = from_json_with_type(field, element, child_depth)? {
                    entries.push((key, value));
                }
            }

            // The map only matches if every entry did.
            (entries.len() == fields.len()).then(|| Value::map((**element).clone(), entries))
        }
        (Type::Tuple(types), Json::Array(array)) if types.len() == array.len() => {
            let mut items = Vec::with_capacity(array.len());
            for (item, ty) in array.iter().zip(types.iter()) {
                let Some(value) = from_json_with_type(item, ty, child_depth)? else { return Ok(None) };
                items.push(value);
            }
            Some(Value::tuple(items))
        }
        (Type::Object(object), Json::Object(fields)) if object.attributes.len() == fields.len() => {
            let mut attributes = Vec::with_capacity(fields.len());
            for (name, field) in fields {
                let name = normalize_name(name);
                let Some(ty) = object.attributes.get(&name) else { return Ok(None) };
                let Some(value) = from_json_with_type(field, ty, child_depth)? else { return Ok(None) };
                attributes.push((name, value));
            }
            Some(Value::object(attributes))
        }
        _ => None,
    })
}

/// Returns `true` if a script's JSON equals the value, ignoring differences that JSON cannot express.
pub(crate) fn equals_json(value: &Value, json: &Json) -> bool {
    match (value.kind(), json) {
        (ValueKind::Null(_), Json::Null) => true,
        (ValueKind::Bool(left), Json::Bool(right)) => left == right,
        (ValueKind::String(left), Json::String(right)) => {
            **left == **right || (!right.is_ascii() && **left == *normalize_name(right))
        }
        (ValueKind::Number(left), Json::Number(right)) => numbers_equal(left, right),
        (ValueKind::List(_, left) | ValueKind::Tuple(left), Json::Array(right)) => {
            left.len() == right.len() && left.iter().zip(right).all(|(left, right)| equals_json(left, right))
        }
        (ValueKind::Set(_, left), Json::Array(right)) => sets_equal(left, right),
        (ValueKind::Map(_, left) | ValueKind::Object(left), Json::Object(right)) => {
            left.len() == right.len()
                && right
                    .iter()
                    .all(|(name, right)| left.get(&normalize_name(name)).is_some_and(|left| equals_json(left, right)))
        }
        _ => false,
    }
}

/// Compares two numbers, allowing for JavaScript's rounding: 9007199254740993 comes back as 9007199254740992.
fn numbers_equal(value: &Number, json: &serde_json::Number) -> bool {
    let Ok(number) = number_from_json(json) else { return false };
    if number == *value {
        return true;
    }

    let rounded = value.to_f64().to_string();
    Number::from_str(&rounded).is_ok_and(|rounded| rounded == number)
}

/// Returns `true` if a script's JSON has a rounded copy of an integer in `value`, which [`equals_json`] accepts.
pub(crate) fn has_rounded_integer(value: &Value, json: &Json) -> bool {
    match (value.kind(), json) {
        (ValueKind::Number(exact), Json::Number(returned)) => {
            let differs = number_from_json(returned).is_ok_and(|returned| returned != *exact);
            differs && exact.is_integer() && exact.to_f64_exact().is_none() && numbers_equal(exact, returned)
        }
        (ValueKind::List(_, items) | ValueKind::Set(_, items) | ValueKind::Tuple(items), Json::Array(returned)) => {
            items.iter().zip(returned).any(|(item, returned)| has_rounded_integer(item, returned))
        }
        (ValueKind::Map(_, entries) | ValueKind::Object(entries), Json::Object(returned)) => entries
            .iter()
            .any(|(name, entry)| returned.get(&**name).is_some_and(|returned| has_rounded_integer(entry, returned))),
        _ => false,
    }
}

/// Returns `true` if a set and a JSON array have the same elements, ignoring order and duplicates.
fn sets_equal(elements: &[Value], items: &[Json]) -> bool {
    let mut matched = vec![false; elements.len()];
    for item in items {
        let Some(index) = elements.iter().position(|element| equals_json(element, item)) else { return false };
        matched[index] = true;
    }

    !matched.contains(&false)
}

#[cfg(test)]
mod tests;
