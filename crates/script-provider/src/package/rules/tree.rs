//! Helpers for traversing arrays and objects uniformly.

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use denobridge_core::cty::{PathStep, Type, Value, ValueKind};

/// Represents a missing value.
pub(super) static ABSENT: LazyLock<Value> = LazyLock::new(|| Value::null(Type::Dynamic));

/// The position of a value in its parent.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::package) enum ChildKey {
    Field(Arc<str>),
    Index(usize),
}

impl ChildKey {
    /// Returns the child at this position, or null.
    pub(crate) fn get_or_null<'v>(&self, parent: &'v Value) -> &'v Value {
        self.find(parent).unwrap_or(&ABSENT)
    }

    pub(crate) fn find<'v>(&self, parent: &'v Value) -> Option<&'v Value> {
        match self {
            Self::Field(name) => parent.as_entries()?.get(name),
            Self::Index(index) => parent.as_elements()?.get(*index),
        }
    }

    pub(crate) fn to_path_step(&self) -> PathStep {
        match self {
            Self::Field(name) => PathStep::Attribute(Arc::clone(name)),
            Self::Index(index) => PathStep::Index(i64::try_from(*index).unwrap_or(i64::MAX)),
        }
    }
}

/// Returns the union of the field names and array indexes of `values`.
pub(super) fn child_keys(values: &[&Value]) -> BTreeSet<ChildKey> {
    let fields = values.iter().filter_map(|value| value.as_entries()).flat_map(|entries| entries.keys().cloned());
    let length = values.iter().map(|value| elements(value).len()).max().unwrap_or(0);

    fields.map(ChildKey::Field).chain((0..length).map(ChildKey::Index)).collect()
}

pub(super) fn elements(value: &Value) -> &[Value] {
    value.as_elements().unwrap_or_default()
}

/// Maps the children of `value` at `keys`. A field that maps to null is dropped, unless it was null already. A value
/// whose children do not change keeps its type.
pub(super) fn map_children(
    value: &Value,
    keys: BTreeSet<ChildKey>,
    mut map: impl FnMut(&ChildKey, &Value) -> Value,
) -> Value {
    let mapped = if let Some(entries) = value.as_entries() {
        let mut fields = Vec::new();
        for key in keys {
            let ChildKey::Field(name) = &key else { continue };
            let child = map(&key, key.get_or_null(value));
            if !child.is_null() || entries.get(name).is_some_and(Value::is_null) {
                fields.push((Arc::clone(name), child));
            }
        }
        Value::object(fields)
    } else if let Some(items) = value.as_elements() {
        let items: Vec<_> = items.iter().enumerate().map(|(index, item)| map(&ChildKey::Index(index), item)).collect();
        Value::tuple(items)
    } else {
        return value.clone();
    };

    let is_unchanged = mapped.as_entries() == value.as_entries() && mapped.as_elements() == value.as_elements();
    if is_unchanged { value.clone() } else { mapped.with_marks(value.marks()) }
}

/// Adds a field to an object that lacks it.
pub(super) fn insert_if_missing(value: Value, key: &ChildKey, child: &Value) -> Value {
    let ChildKey::Field(name) = key else { return value };
    let Some(fields) = value.as_entries() else { return value };
    if fields.contains_key(name) {
        return value;
    }

    let object = match value.kind() {
        ValueKind::Object(_) => value,
        _ => Value::object(fields.clone()).with_marks(value.marks()),
    };
    object.with_attribute(Arc::clone(name), child.clone())
}
