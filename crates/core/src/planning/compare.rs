//! Value traversal and comparison for the planning rules.

use std::sync::Arc;

use crate::cty::{Path, PathStep, Type, Value, ValueKind};

/// Returns an attribute or block. The result is unknown for an unknown object, and null if it is missing.
pub(super) fn get_field(object: &Value, name: &str, ty: impl FnOnce() -> Type) -> Value {
    match object.kind() {
        ValueKind::Unknown(..) => Value::unknown(ty()),
        _ => object.attribute(name).cloned().unwrap_or_else(|| Value::null(ty())),
    }
}

/// Returns the elements of a known collection or structure, each with the step that leads to it.
#[doc(hidden)]
#[must_use]
pub fn keyed_elements(value: &Value) -> Vec<(PathStep, &Value)> {
    match value.kind() {
        ValueKind::List(_, items) | ValueKind::Tuple(items) => {
            items.iter().enumerate().map(|(index, item)| (index_step(index), item)).collect()
        }
        ValueKind::Set(_, items) => {
            items.iter().map(|item| (PathStep::Element(Box::new(item.clone())), item)).collect()
        }
        ValueKind::Map(_, entries) => {
            entries.iter().map(|(key, item)| (PathStep::Key(Arc::clone(key)), item)).collect()
        }
        ValueKind::Object(attributes) => {
            attributes.iter().map(|(name, item)| (PathStep::Attribute(Arc::clone(name)), item)).collect()
        }
        _ => Vec::new(),
    }
}

/// Replaces the elements of `original` in order, preserving its map keys and attribute names.
#[doc(hidden)]
#[must_use]
pub fn with_elements(original: &Value, elements: Vec<Value>) -> Value {
    let keyed = |entries: &std::collections::BTreeMap<Arc<str>, Value>, elements: Vec<Value>| {
        entries.keys().cloned().zip(elements).collect::<Vec<_>>()
    };

    let rebuilt = match original.kind() {
        ValueKind::List(ty, _) => Value::list(ty.clone(), elements),
        ValueKind::Set(ty, _) => Value::set(ty.clone(), elements),
        ValueKind::Tuple(_) => Value::tuple(elements),
        ValueKind::Map(ty, entries) => Value::map(ty.clone(), keyed(entries, elements)),
        ValueKind::Object(attributes) => Value::object(keyed(attributes, elements)),
        _ => return original.clone(),
    };
    rebuilt.with_marks(original.marks())
}

fn index_step(index: usize) -> PathStep {
    PathStep::Index(i64::try_from(index).unwrap_or(i64::MAX))
}

/// Returns `true` if two values have the same type and content, including unknowns. Marks and refinements are ignored,
/// because providers need not preserve them.
#[must_use]
pub fn same_value(left: &Value, right: &Value) -> bool {
    match (left.kind(), right.kind()) {
        (ValueKind::Null(left), ValueKind::Null(right))
        | (ValueKind::Unknown(left, _), ValueKind::Unknown(right, _)) => left == right,
        (ValueKind::Bool(left), ValueKind::Bool(right)) => left == right,
        (ValueKind::Number(left), ValueKind::Number(right)) => left == right,
        (ValueKind::String(left), ValueKind::String(right)) => left == right,
        (ValueKind::List(left_type, left), ValueKind::List(right_type, right)) => {
            left_type == right_type && elements_equal(left, right)
        }
        (ValueKind::Tuple(left), ValueKind::Tuple(right)) => elements_equal(left, right),
        (ValueKind::Set(left_type, left_items), ValueKind::Set(right_type, right_items)) => {
            if left_type != right_type {
                return false;
            }

            // Sets are stored in a canonical order, so known sets can be compared by position.
            if left.is_wholly_known() && right.is_wholly_known() {
                return elements_equal(left_items, right_items);
            }

            // Removing refinements can merge and reorder set elements.
            strip_refinements(left).into_kind() == strip_refinements(right).into_kind()
        }
        (ValueKind::Map(left_type, left), ValueKind::Map(right_type, right)) => {
            left_type == right_type && entries_equal(left, right)
        }
        (ValueKind::Object(left), ValueKind::Object(right)) => entries_equal(left, right),
        _ => false,
    }
}

fn elements_equal(left: &Arc<Vec<Value>>, right: &Arc<Vec<Value>>) -> bool {
    if Arc::ptr_eq(left, right) {
        return true;
    }

    left.len() == right.len() && left.iter().zip(right.iter()).all(|(left, right)| same_value(left, right))
}

type Entries = Arc<std::collections::BTreeMap<Arc<str>, Value>>;

fn entries_equal(left: &Entries, right: &Entries) -> bool {
    if Arc::ptr_eq(left, right) {
        return true;
    }
    if left.len() != right.len() {
        return false;
    }

    left.iter()
        .zip(right.iter())
        .all(|((left_key, left), (right_key, right))| left_key == right_key && same_value(left, right))
}

fn strip_refinements(value: &Value) -> Value {
    map_leaves(value, &|leaf| match leaf.kind() {
        ValueKind::Unknown(ty, Some(_)) => Value::unknown(ty.clone()).with_marks(leaf.marks()),
        _ => leaf.clone(),
    })
}

/// Replaces unknown values with null, so that an invalid response can still be stored.
#[must_use]
pub fn unknowns_as_null(value: &Value) -> Value {
    if value.is_wholly_known() {
        return value.clone();
    }

    map_leaves(value, &|leaf| match leaf.kind() {
        ValueKind::Unknown(ty, _) => Value::null(ty.clone()).with_marks(leaf.marks()),
        _ => leaf.clone(),
    })
}

fn map_leaves(value: &Value, change: &impl Fn(&Value) -> Value) -> Value {
    match value.kind() {
        ValueKind::List(..) | ValueKind::Set(..) | ValueKind::Map(..) | ValueKind::Object(_) | ValueKind::Tuple(_) => {
            with_elements(value, value.children().map(|child| map_leaves(child, change)).collect())
        }
        _ => change(value),
    }
}

/// Returns the paths of all unknown values.
#[must_use]
pub fn unknown_paths(value: &Value) -> Vec<Path> {
    fn walk(value: &Value, path: &mut Path, paths: &mut Vec<Path>) {
        if !value.is_known() {
            paths.push(path.clone());
        }

        for (step, element) in keyed_elements(value) {
            path.push(step);
            walk(element, path, paths);
            path.pop();
        }
    }

    let mut paths = Vec::new();
    walk(value, &mut Path::root(), &mut paths);
    paths
}

/// Returns `true` if Terraform's `==` would be true: the values are wholly known and equal, or are nulls of any type.
pub(super) fn is_definitely_equal(left: &Value, right: &Value) -> bool {
    (left.is_null() && right.is_null())
        || (left.is_wholly_known() && right.is_wholly_known() && same_value(left, right))
}

/// Resolves a provider's path like Terraform. Children of unknown values are unknown. Attribute and key steps are
/// interchangeable, because the protocol does not always distinguish them.
pub(super) fn apply_path(value: &Value, path: &Path) -> Option<Value> {
    let mut current = value;
    for step in path.steps() {
        if !current.is_known() {
            return Some(Value::unknown(Type::Dynamic));
        }

        current = match step {
            PathStep::Attribute(name) | PathStep::Key(name) => current.as_entries()?.get(name)?,
            PathStep::Index(_) | PathStep::Element(_) => current.step(step)?,
        };
    }

    Some(current.clone())
}
