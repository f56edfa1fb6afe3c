//! Converts null and unknown values.

use super::ConversionMode;
use crate::cty::{ObjectType, Refinement, Type, Value, ValueKind, unify};
use std::sync::Arc;

/// Converts the value to `target` if it is null or unknown.
pub(super) fn convert_null_or_unknown(value: &Value, target: &Type) -> Option<Value> {
    let target = target.to_value_type();
    match value.kind() {
        ValueKind::Null(given) => Some(Value::null(replace_dynamic(given, &target))),
        ValueKind::Unknown(given, refinement) => {
            Some(convert_unknown(given, refinement.as_deref(), replace_dynamic(given, &target)))
        }
        _ => None,
    }
}

/// Converts an unknown value, preserving the refinements that remain true.
fn convert_unknown(given: &Type, refinement: Option<&Refinement>, target: Type) -> Value {
    let not_null = refinement.is_some_and(|refinement| refinement.not_null);
    let (length_min, length_max) = length_bounds(given, refinement, &target);
    Value::unknown_refined(target, Refinement { not_null, length_min, length_max, ..Refinement::default() })
}

/// The bounds on the length of the converted collection.
fn length_bounds(given: &Type, refinement: Option<&Refinement>, target: &Type) -> (Option<u64>, Option<u64>) {
    let exactly = |length: usize| (Some(length as u64), Some(length as u64));
    match (given, target) {
        (Type::Object(object), Type::Map(_)) => exactly(object.attributes.len()),
        (Type::Tuple(types), Type::List(_)) => exactly(types.len()),
        // Set elements may turn out equal, but a non-empty set stays non-empty.
        (Type::Tuple(types), Type::Set(_)) => (Some(types.len().min(1) as u64), Some(types.len() as u64)),
        (given, Type::Set(_)) if given.is_collection() => {
            let bounds = refinement.map(|refinement| (refinement.length_min, refinement.length_max));
            let (min, max) = bounds.unwrap_or_default();
            (min.map(|min| min.min(1)), max)
        }
        (given, target) if given.is_collection() && target.is_collection() => {
            refinement.map(|refinement| (refinement.length_min, refinement.length_max)).unwrap_or_default()
        }
        _ => (None, None),
    }
}

/// Replaces each dynamic part of `target` with the corresponding part of `given`, if any.
fn replace_dynamic(given: &Type, target: &Type) -> Type {
    if *given == Type::Dynamic || !target.has_dynamic() {
        return target.clone();
    }
    let unified = |types: &mut dyn Iterator<Item = &Type>, target: &Type| {
        let types: Vec<&Type> = types.collect();
        match unify::unify_iter(types.iter().copied(), ConversionMode::Unsafe) {
            Some(unified) => replace_dynamic(&unified, target),
            None => target.clone(),
        }
    };
    match (given, target) {
        (given, Type::Dynamic) => given.clone(),
        (Type::Map(given), Type::Map(target)) => Type::map(replace_dynamic(given, target)),
        (Type::Object(given), Type::Map(target)) => Type::map(unified(&mut given.attributes.values(), target)),
        (Type::List(given) | Type::Set(given), Type::Set(target)) => Type::set(replace_dynamic(given, target)),
        (Type::Tuple(given), Type::Set(target)) => Type::set(unified(&mut given.iter(), target)),
        (Type::List(given) | Type::Set(given), Type::List(target)) => Type::list(replace_dynamic(given, target)),
        (Type::Tuple(given), Type::List(target)) => Type::list(unified(&mut given.iter(), target)),
        (Type::Map(given), Type::Object(target)) => replace_dynamic_attributes(target, |_| Some(given)),
        (Type::Object(given), Type::Object(target)) => {
            replace_dynamic_attributes(target, |name| given.attributes.get(name))
        }
        (Type::Tuple(given), Type::Tuple(target)) if given.len() == target.len() => {
            Type::tuple(given.iter().zip(target.iter()).map(|(given, target)| replace_dynamic(given, target)))
        }
        (_, target) => target.clone(),
    }
}

fn replace_dynamic_attributes<'t>(wanted: &ObjectType, given: impl Fn(&str) -> Option<&'t Type>) -> Type {
    Type::object(wanted.attributes.iter().map(|(name, target)| {
        let ty = given(name).map_or_else(|| target.clone(), |given| replace_dynamic(given, target));
        (Arc::clone(name), ty)
    }))
}
