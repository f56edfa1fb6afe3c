//! Restores the details that Pulumi values lose: collection types in dynamic values, exact numbers, asset contents and
//! marks.
//!
//! Inputs are aligned with the prior state so that unchanged values compare equal. For example, an array in a dynamic
//! property converts to a tuple, but becomes a list if the state has a list.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value, ValueKind};
use denobridge_core::mask::carry_marks;

/// Copies collection types, null entries, null types and exact numbers from `prior` wherever the Pulumi representation
/// stays the same. Preserves the marks of `value`.
#[must_use]
pub(crate) fn with_prior(value: &Value, prior: &Value) -> Value {
    let marks = value.marks();
    let aligned = match (value.kind(), prior.kind()) {
        // Pulumi's null has no type, and its numbers are doubles.
        (ValueKind::Null(Type::Dynamic), _) if !prior.ty().has_dynamic() => Value::null(prior.ty()),
        (ValueKind::Number(number), ValueKind::Number(exact)) if is_rounded(number, exact) => {
            Value::number(exact.clone())
        }
        // A number outside the range of doubles was sent to Pulumi as a string.
        (ValueKind::String(text), ValueKind::Number(exact))
            if !exact.to_f64().is_finite() && **text == exact.to_string() =>
        {
            Value::number(exact.clone())
        }
        // Dynamic values arrive as tuples and objects, even if they were lists, sets or maps before.
        (ValueKind::Tuple(items), _) => align_tuple(items, prior),
        (ValueKind::Object(entries), _) => align_object(entries, prior),
        // The elements of a list or map share one type, so discard an alignment that changes it.
        (ValueKind::List(ty, items), ValueKind::List(..) | ValueKind::Tuple(_)) => {
            let aligned: Vec<Value> = align_elements(items, prior);
            if aligned.iter().all(|item| item.ty() == *ty) { Value::list(ty.clone(), aligned) } else { value.clone() }
        }
        (ValueKind::Map(ty, entries), ValueKind::Map(_, priors)) => {
            let aligned = align_fields(entries, priors);
            if aligned.values().all(|item| item.ty() == *ty) { Value::map(ty.clone(), aligned) } else { value.clone() }
        }
        _ => return value.clone(),
    };

    aligned.with_marks(marks)
}

/// Returns `true` if `number` is `exact` rounded to a double.
fn is_rounded(number: &denobridge_core::cty::Number, exact: &denobridge_core::cty::Number) -> bool {
    number != exact && super::inputs::exact(exact.to_f64()).as_ref() == Some(number)
}

fn align_elements(items: &[Value], prior: &Value) -> Vec<Value> {
    let priors = prior.as_elements().unwrap_or_default();
    items
        .iter()
        .enumerate()
        .map(|(index, item)| match priors.get(index) {
            Some(prior) => with_prior(item, prior),
            None => item.clone(),
        })
        .collect()
}

/// Aligns each entry with its prior value. Pulumi omits null entries, so stored nulls are added back.
fn align_fields(entries: &Entries, priors: &Entries) -> Entries {
    let mut aligned: Entries =
        priors.iter().filter(|(_, prior)| prior.is_null()).map(|(key, null)| (Arc::clone(key), null.clone())).collect();

    for (key, value) in entries {
        let value = match priors.get(key) {
            Some(prior) => with_prior(value, prior),
            None => value.clone(),
        };
        aligned.insert(Arc::clone(key), value);
    }

    aligned
}

type Entries = BTreeMap<Arc<str>, Value>;

/// Aligns a tuple's elements, then converts it to the prior collection type if possible.
fn align_tuple(items: &[Value], prior: &Value) -> Value {
    // A set has no order, so its elements cannot be aligned by index.
    if let ValueKind::Set(..) = prior.kind() {
        let tuple = Value::tuple(items.iter().cloned());
        return retyped(&tuple, &prior.ty()).unwrap_or(tuple);
    }

    let aligned = Value::tuple(align_elements(items, prior));
    match prior.kind() {
        ValueKind::List(..) => retyped(&aligned, &prior.ty()).unwrap_or(aligned),
        _ => aligned,
    }
}

fn align_object(entries: &Entries, prior: &Value) -> Value {
    let Some(priors) = prior.as_entries() else { return Value::object(entries.clone()) };

    let aligned = Value::object(align_fields(entries, priors));
    match prior.kind() {
        ValueKind::Map(..) => retyped(&aligned, &prior.ty()).unwrap_or(aligned),
        _ => aligned,
    }
}

/// Converts `value` to `ty` by turning tuples and objects into collections and typing nulls. Preserves marks. Returns
/// `None` if any other conversion is needed.
#[must_use]
pub(crate) fn retyped(value: &Value, ty: &Type) -> Option<Value> {
    let retyped = match (value.kind(), ty) {
        (ValueKind::Null(Type::Dynamic), ty) => Value::null(ty.clone()),
        (ValueKind::Unknown(Type::Dynamic, _), ty) => Value::unknown(ty.clone()),
        (ValueKind::Tuple(items) | ValueKind::List(_, items), Type::List(element)) => {
            Value::list((**element).clone(), retype_elements(items, element)?)
        }
        (ValueKind::Tuple(items) | ValueKind::List(_, items) | ValueKind::Set(_, items), Type::Set(element)) => {
            Value::set((**element).clone(), retype_elements(items, element)?)
        }
        (ValueKind::Tuple(items), Type::Tuple(types)) if items.len() == types.len() => {
            let items = items.iter().zip(types.iter()).map(|(item, ty)| retyped(item, ty));
            Value::tuple(items.collect::<Option<Vec<_>>>()?)
        }
        (ValueKind::Object(entries) | ValueKind::Map(_, entries), Type::Map(element)) => {
            let entries = entries.iter().map(|(key, value)| Some((key, retyped(value, element)?)));
            Value::map((**element).clone(), entries.collect::<Option<Vec<_>>>()?)
        }
        (ValueKind::Object(entries), Type::Object(object)) if entries.len() == object.attributes.len() => {
            let entries = entries
                .iter()
                .map(|(name, value)| Some((Arc::clone(name), retyped(value, object.attributes.get(name)?)?)));
            Value::object(entries.collect::<Option<Vec<_>>>()?)
        }
        _ if value.ty() == *ty => return Some(value.clone()),
        _ => return None,
    };

    Some(retyped.with_marks(value.marks()))
}

fn retype_elements(items: &[Value], element: &Type) -> Option<Vec<Value>> {
    items.iter().map(|item| retyped(item, element)).collect()
}

/// Copies the marks of `marked` to `value`. Providers drop marks, but secret inputs must remain secret in the state.
#[must_use]
pub(crate) fn with_marks_of(value: &Value, marked: &Value) -> Value {
    carry_marks(marked, value.clone())
}
