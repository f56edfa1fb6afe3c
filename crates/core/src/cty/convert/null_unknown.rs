//! Converts null and unknown values.

use super::ConversionMode;
use crate::cty::{ObjectType, Refinement, Type, Value, ValueKind, unify};
use std::sync::Arc;

/// Converts the value to `target` if it is null or unknown.
pub(super) fn convert_null_or_unknown(value: &Value, target: &Type) -> Option<Value> {
    let target = target.to_value_type();
    match value.kind() {
        ValueKind::Null(source) => Some(Value::null(replace_dynamic(source, &target))),
        ValueKind::Unknown(source, refinement) => {
            Some(convert_unknown(source, refinement.as_deref(), replace_dynamic(source, &target)))
        }
        _ => None,
    }
}

/// Converts an unknown value, preserving the refinements that remain true.
fn convert_unknown(source: &Type, refinement: Option<&Refinement>, target: Type) -> Value {
    let not_null = refinement.is_some_and(|refinement| refinement.not_null);
    let (length_min, length_max) = length_bounds(source, refinement, &target);
    Value::unknown_refined(target, Refinement { not_null, length_min, length_max, ..Refinement::default() })
}

/// Returns the bounds on the length of the converted collection.
fn length_bounds(source: &Type, refinement: Option<&Refinement>, target: &Type) -> (Option<u64>, Option<u64>) {
    let min = refinement.and_then(|refinement| refinement.length_min);
    let max = refinement.and_then(|refinement| refinement.length_max);
    let exactly = |length: usize| (Some(length as u64), Some(length as u64));

    match (source, target) {
        (Type::Object(object), Type::Map(_)) => exactly(object.attributes.len()),
        (Type::Tuple(types), Type::List(_)) => exactly(types.len()),
        // Set elements may turn out equal, but a non-empty set stays non-empty.
        (Type::Tuple(types), Type::Set(_)) => (Some(types.len().min(1) as u64), Some(types.len() as u64)),
        (_, Type::Set(_)) if source.is_collection() => (min.map(|min| min.min(1)), max),
        _ if source.is_collection() && target.is_collection() => (min, max),
        _ => (None, None),
    }
}

/// Replaces each dynamic part of `target` with the corresponding part of `source`, if any.
fn replace_dynamic(source: &Type, target: &Type) -> Type {
    if *source == Type::Dynamic || !target.has_dynamic() {
        return target.clone();
    }

    // When a tuple or object becomes a collection, the common type of its parts acts as the source element type.
    let unified = |types: &mut dyn Iterator<Item = &Type>, target: &Type| {
        let types: Vec<&Type> = types.collect();
        match unify::unify_iter(types.iter().copied(), ConversionMode::Unsafe) {
            Some(unified) => replace_dynamic(&unified, target),
            None => target.clone(),
        }
    };

    match (source, target) {
        (source, Type::Dynamic) => source.clone(),
        (Type::Map(source), Type::Map(target)) => Type::map(replace_dynamic(source, target)),
        (Type::Object(source), Type::Map(target)) => Type::map(unified(&mut source.attributes.values(), target)),
        (Type::List(source) | Type::Set(source), Type::Set(target)) => Type::set(replace_dynamic(source, target)),
        (Type::Tuple(source), Type::Set(target)) => Type::set(unified(&mut source.iter(), target)),
        (Type::List(source) | Type::Set(source), Type::List(target)) => Type::list(replace_dynamic(source, target)),
        (Type::Tuple(source), Type::List(target)) => Type::list(unified(&mut source.iter(), target)),
        (Type::Map(source), Type::Object(target)) => replace_dynamic_attributes(target, |_| Some(source)),
        (Type::Object(source), Type::Object(target)) => {
            replace_dynamic_attributes(target, |name| source.attributes.get(name))
        }
        (Type::Tuple(source), Type::Tuple(target)) if source.len() == target.len() => {
            Type::tuple(source.iter().zip(target.iter()).map(|(source, target)| replace_dynamic(source, target)))
        }
        (_, target) => target.clone(),
    }
}

fn replace_dynamic_attributes<'t>(object: &ObjectType, source_attribute: impl Fn(&str) -> Option<&'t Type>) -> Type {
    Type::object(object.attributes.iter().map(|(name, target)| {
        let ty = match source_attribute(name) {
            Some(source) => replace_dynamic(source, target),
            None => target.clone(),
        };
        (Arc::clone(name), ty)
    }))
}
