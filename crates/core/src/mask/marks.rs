//! Restores the marks that a value loses on its way through a provider.

use rustc_hash::FxHashMap;

use crate::cty::{Marks, Value};
use crate::planning::with_elements;

/// Copies the marks of `from`, a request's value, to the same paths in `value`, the provider's response.
///
/// Marks also follow list elements that moved. A set, or a value whose shape changed, is marked as a whole. Nulls stay
/// unmarked.
#[must_use]
pub fn carry_marks(from: &Value, value: Value) -> Value {
    let all_marks = from.marks_deep();
    if all_marks.is_empty() || value.is_null() {
        return value;
    }

    let children = if let (Some(sources), Some(entries)) = (from.as_entries(), value.as_entries()) {
        entries.iter().map(|(key, entry)| copy_marks(sources.get(key), entry)).collect()
    } else if let (Some(sources), Some(items)) = (from.as_elements(), value.as_elements()) {
        copy_element_marks(sources, items)
    } else {
        return value.with_marks(all_marks);
    };

    with_elements(&value, children).with_marks(from.marks())
}

fn copy_marks(source: Option<&Value>, value: &Value) -> Value {
    match source {
        Some(source) => carry_marks(source, value.clone()),
        None => value.clone(),
    }
}

/// The marks of scalars, by the name of the enclosing field and the unmarked value.
type MarkedScalars<'v> = FxHashMap<(&'v str, Value), Marks>;

/// Copies marks from `sources` to the `items` at the same positions.
///
/// An item that differs from its source may have moved, so it is also marked wherever it repeats a marked scalar.
fn copy_element_marks(sources: &[Value], items: &[Value]) -> Vec<Value> {
    let mut scalars = MarkedScalars::default();
    for source in sources {
        collect_marked_scalars("", source, Marks::NONE, &mut scalars);
    }

    let mut marked = Vec::with_capacity(items.len());
    for (position, item) in items.iter().enumerate() {
        let source = sources.get(position);
        let carried = copy_marks(source, item);
        if source.is_some_and(|source| matches_source(source, item)) {
            marked.push(carried);
        } else {
            marked.push(mark_scalars("", &carried, &scalars));
        }
    }

    marked
}

/// Returns `true` if `item` equals `source`, apart from values that the provider filled in.
fn matches_source(source: &Value, item: &Value) -> bool {
    let (Some(sources), Some(entries)) = (source.as_entries(), item.as_entries()) else {
        return source.clone().without_marks_deep() == item.clone().without_marks_deep();
    };

    sources
        .iter()
        .filter(|(_, source)| source.is_known() && !source.is_null())
        .all(|(key, source)| entries.get(key).is_some_and(|entry| matches_source(source, entry)))
}

fn collect_marked_scalars<'v>(name: &'v str, value: &'v Value, inherited: Marks, scalars: &mut MarkedScalars<'v>) {
    let marks = inherited.union(value.marks());

    if let Some(entries) = value.as_entries() {
        for (name, entry) in entries {
            collect_marked_scalars(name, entry, marks, scalars);
        }
    } else if let Some(items) = value.as_elements() {
        for item in items {
            collect_marked_scalars(name, item, marks, scalars);
        }
    } else if !marks.is_empty() && value.is_known() && !value.is_null() {
        let unmarked = Value::from(value.kind().clone());
        let scalar_marks = scalars.entry((name, unmarked)).or_default();
        *scalar_marks = scalar_marks.union(marks);
    }
}

fn mark_scalars(name: &str, value: &Value, scalars: &MarkedScalars<'_>) -> Value {
    if !value.marks().is_empty() {
        return value.clone();
    }

    if let Some(entries) = value.as_entries() {
        let children = entries.iter().map(|(name, entry)| mark_scalars(name, entry, scalars)).collect();
        with_elements(value, children)
    } else if let Some(items) = value.as_elements() {
        let children = items.iter().map(|item| mark_scalars(name, item, scalars)).collect();
        with_elements(value, children)
    } else {
        let marks = scalars.get(&(name, value.clone())).copied().unwrap_or_default();
        value.clone().with_marks(marks)
    }
}
