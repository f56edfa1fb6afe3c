//! Applies a conversion that [`super::is_convertible`] has accepted.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{ConversionMode, convert, is_convertible, mismatch, null_unknown, primitive, target_element_type};
use crate::cty::error::TraversalError;
use crate::cty::{ObjectType, PathStep, Type, Value, ValueKind, unify};

/// Converts a value to `target`. `source` is its declared type, which is dynamic for elements of a dynamic collection.
pub(super) fn apply_conversion(
    value: &Value,
    source: &Type,
    target: &Type,
    mode: ConversionMode,
) -> Result<Value, TraversalError> {
    if source == target || *target == Type::Dynamic {
        return Ok(value.clone());
    }

    let converted = match null_unknown::convert_null_or_unknown(value, target) {
        Some(converted) => converted,
        None => convert_known(value, source, target, mode)?,
    };
    Ok(converted.with_marks(value.marks()))
}

fn convert_known(value: &Value, source: &Type, target: &Type, mode: ConversionMode) -> Result<Value, TraversalError> {
    match (value.kind(), source, target) {
        // The concrete type is only available from the value.
        (_, Type::Dynamic, _) => convert(value, target).map_err(|error| {
            // `with_parent` prepends a step, so rebuild the error's path from the innermost step outward.
            let steps = error.path.steps().iter().rev().cloned();
            steps.fold(TraversalError::new(error.message), TraversalError::with_parent)
        }),
        (ValueKind::Object(attributes), Type::Object(source), Type::Object(target)) => {
            object_to_object(attributes, source, target, mode)
        }
        (ValueKind::Tuple(items), Type::Tuple(source), Type::Tuple(target)) => {
            let types = source.iter().zip(target.iter());
            let converted = convert_each(items.iter().zip(types), |item, (source, target)| {
                apply_conversion(item, source, target, mode)
            })?;
            Ok(Value::tuple(converted))
        }
        (ValueKind::Tuple(items), Type::Tuple(types), Type::List(_) | Type::Set(_)) => {
            tuple_to_collection(items, types, target, mode)
        }
        (ValueKind::List(_, items) | ValueKind::Set(_, items), _, Type::List(_) | Type::Set(_)) => {
            collection_to_collection(value, items, target, mode)
        }
        (ValueKind::Map(element, entries), _, Type::Map(target)) => map_to_map(entries, element, target, mode),
        (ValueKind::Map(element, entries), _, Type::Object(target)) => map_to_object(entries, element, target, mode),
        (ValueKind::Object(attributes), Type::Object(source), Type::Map(target)) => {
            object_to_map(attributes, source, target, mode)
        }
        _ => primitive::convert(value, target),
    }
}

/// Converts each item, adding its index to the path of any error.
fn convert_each<'v, T>(
    items: impl Iterator<Item = (&'v Value, T)>,
    convert: impl Fn(&Value, T) -> Result<Value, TraversalError>,
) -> Result<Vec<Value>, TraversalError> {
    items
        .enumerate()
        .map(|(index, (item, types))| convert(item, types).map_err(|error| error.at_index(index)))
        .collect()
}

fn object_to_object(
    attributes: &BTreeMap<Arc<str>, Value>,
    source: &ObjectType,
    target_object: &ObjectType,
    mode: ConversionMode,
) -> Result<Value, TraversalError> {
    let mut converted = BTreeMap::new();
    for (name, target) in &target_object.attributes {
        let value = match (attributes.get(name), source.attributes.get(name)) {
            (Some(value), Some(source)) => apply_conversion(value, source, target, mode)
                .map_err(|error| error.with_parent(PathStep::Attribute(Arc::clone(name))))?,
            // Only optional attributes may be absent.
            _ => Value::null(target.without_optional()),
        };
        converted.insert(Arc::clone(name), value);
    }

    Ok(ValueKind::Object(Arc::new(converted)).into())
}

fn tuple_to_collection(
    items: &[Value],
    types: &[Type],
    target: &Type,
    mode: ConversionMode,
) -> Result<Value, TraversalError> {
    let is_set = matches!(target, Type::Set(_));
    let target = target.element().unwrap_or(&Type::Dynamic);
    if types.is_empty() {
        return Ok(new_collection(is_set, target.without_optional(), Vec::new()));
    }

    let element = target_element_type(types.iter(), target, mode, true)
        .ok_or_else(|| TraversalError::new("cannot find a common base type for all elements"))?;

    let mut items = convert_each(items.iter().zip(types), |item, ty| apply_conversion(item, ty, &element, mode))?;
    if !is_set {
        unify_elements(items.iter_mut(), mode)?;
    }

    build_collection(is_set, items)
}

fn collection_to_collection(
    value: &Value,
    items: &[Value],
    target: &Type,
    mode: ConversionMode,
) -> Result<Value, TraversalError> {
    let is_set = matches!(target, Type::Set(_));
    let target = target.element().unwrap_or(&Type::Dynamic);
    let source = match value.kind() {
        ValueKind::List(element, _) | ValueKind::Set(element, _) => element,
        _ => &Type::Dynamic,
    };

    // Unknown set elements may turn out equal, so the length of the list is unknown.
    let is_length_unknown = matches!(value.kind(), ValueKind::Set(..)) && items.len() > 1 && !value.is_wholly_known();
    if is_length_unknown && !is_set {
        return Ok(Value::unknown(Type::list(source.clone())));
    }

    // Without elements to infer a type from, a dynamic target keeps the source's element type.
    if items.is_empty() {
        let element = if *target == Type::Dynamic { source.clone() } else { target.without_optional() };
        return Ok(new_collection(is_set, element, Vec::new()));
    }

    let typed_items = items.iter().zip(std::iter::repeat(source));
    let converted = convert_each(typed_items, |item, ty| apply_conversion(item, ty, target, mode))?;
    build_collection(is_set, converted)
}

fn new_collection(is_set: bool, element: Type, items: Vec<Value>) -> Value {
    if is_set { Value::set(element, items) } else { Value::list(element, items) }
}

/// Builds a non-empty list or set. The element types must match.
fn build_collection(is_set: bool, mut items: Vec<Value>) -> Result<Value, TraversalError> {
    let kind = if is_set { "set" } else { "list" };
    let element = resolve_common_type(items.iter_mut())
        .ok_or_else(|| TraversalError::new(format!("element types must all match for conversion to {kind}")))?;
    Ok(new_collection(is_set, element, items))
}

/// Finds the common type and assigns it to untyped elements. Returns `None` if the types differ.
fn resolve_common_type<'v>(elements: impl Iterator<Item = &'v mut Value>) -> Option<Type> {
    let mut common = Type::Dynamic;
    let mut untyped = Vec::new();
    for element in elements {
        let ty = element.ty();
        if ty == Type::Dynamic {
            untyped.push(element);
        } else if common == Type::Dynamic {
            common = ty;
        } else if common != ty {
            return None;
        }
    }

    // Only null and unknown values can be untyped.
    for element in untyped {
        let typed = if element.is_null() { Value::null(common.clone()) } else { Value::unknown(common.clone()) };
        *element = typed.with_marks(element.marks());
    }

    Some(common)
}

/// Converts the elements of a collection, in place, to the most general of their types.
fn unify_elements<'v>(parts: impl Iterator<Item = &'v mut Value>, mode: ConversionMode) -> Result<(), TraversalError> {
    let parts: Vec<&mut Value> = parts.collect();
    let types: Vec<Type> = parts.iter().map(|part| part.ty()).collect();
    let unified = unify::unify_iter(types.iter(), mode)
        .ok_or_else(|| TraversalError::new("cannot find a common base type for all elements"))?;

    for (index, (part, ty)) in parts.into_iter().zip(&types).enumerate() {
        if *ty != unified {
            *part = apply_conversion(part, ty, &unified, mode).map_err(|error| error.at_index(index))?;
        }
    }

    Ok(())
}

fn is_collection_or_object(ty: &Type) -> bool {
    ty.is_collection() || matches!(ty, Type::Object(_))
}

fn map_to_map(
    entries: &BTreeMap<Arc<str>, Value>,
    source: &Type,
    target: &Type,
    mode: ConversionMode,
) -> Result<Value, TraversalError> {
    if entries.is_empty() {
        let element = if *target == Type::Dynamic { source.clone() } else { target.without_optional() };
        return Ok(ValueKind::Map(element, Arc::default()).into());
    }

    let mut converted = BTreeMap::new();
    for (key, value) in entries {
        let value = apply_conversion(value, source, target, mode)
            .map_err(|error| error.with_parent(PathStep::Key(Arc::clone(key))))?;
        converted.insert(Arc::clone(key), value);
    }

    if is_collection_or_object(target) {
        unify_elements(converted.values_mut(), ConversionMode::Safe)?;
    }

    build_map(converted, "element")
}

fn object_to_map(
    attributes: &BTreeMap<Arc<str>, Value>,
    source: &ObjectType,
    target: &Type,
    mode: ConversionMode,
) -> Result<Value, TraversalError> {
    if attributes.is_empty() {
        return Ok(ValueKind::Map(target.without_optional(), Arc::default()).into());
    }

    let element = target_element_type(source.attributes.values(), target, mode, false)
        .ok_or_else(|| TraversalError::new("cannot find a common base type for all elements"))?;

    let mut converted = BTreeMap::new();
    for ((name, value), ty) in attributes.iter().zip(source.attributes.values()) {
        let value = apply_conversion(value, ty, &element, mode)
            .map_err(|error| error.with_parent(PathStep::Key(Arc::clone(name))))?;
        converted.insert(Arc::clone(name), value);
    }

    if is_collection_or_object(&element) {
        unify_elements(converted.values_mut(), mode)?;
    }

    build_map(converted, "attribute")
}

/// Builds a non-empty map. The element types must match.
fn build_map(mut entries: BTreeMap<Arc<str>, Value>, part: &str) -> Result<Value, TraversalError> {
    let element = resolve_common_type(entries.values_mut())
        .ok_or_else(|| TraversalError::new(format!("{part} types must all match for conversion to map")))?;
    Ok(ValueKind::Map(element, Arc::new(entries)).into())
}

fn map_to_object(
    entries: &BTreeMap<Arc<str>, Value>,
    source: &Type,
    target_object: &ObjectType,
    mode: ConversionMode,
) -> Result<Value, TraversalError> {
    let mut attributes = BTreeMap::new();
    for (key, value) in entries {
        // Keys that the object type does not declare are dropped.
        let Some(ty) = target_object.attributes.get(key) else { continue };
        if !is_convertible(source, ty, mode) {
            let reason = mismatch::mismatch_message(&value.ty(), ty);
            let message = format!("map element type is incompatible with attribute {key:?}: {reason}");
            return Err(TraversalError::new(message));
        }

        let value = apply_conversion(value, source, ty, mode)
            .map_err(|error| error.with_parent(PathStep::Key(Arc::clone(key))))?;
        attributes.insert(Arc::clone(key), value);
    }

    // An attribute that is missing from the map must be optional, and becomes null.
    for (name, ty) in &target_object.attributes {
        if attributes.contains_key(name) {
            continue;
        }
        if !target_object.optional.contains(name) {
            return Err(TraversalError::new(format!("map has no element for required attribute {name:?}")));
        }
        attributes.insert(Arc::clone(name), Value::null(ty.without_optional()));
    }

    Ok(ValueKind::Object(Arc::new(attributes)).into())
}
