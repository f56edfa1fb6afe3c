//! Stores props in private data when they cannot appear in the object's attributes.
//!
//! The host requires an attribute to equal its configuration, so added fields cannot be stored in the attribute itself.

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Type, Value, ValueKind};
use denobridge_framework::PrivateData;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::private_data::Entry;
use crate::client::values;

/// Extra field values, each with its path. A path step is a field name or an array index.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct ExtraFields(Vec<(Vec<String>, Json)>);

impl ExtraFields {
    /// Returns the fields that `full` adds to `base`, and the path of the first existing value that `full` changes.
    pub(crate) fn diff(base: &Value, full: &Json) -> (Self, Option<Vec<String>>) {
        let mut additions = Self::default();
        let mut changed = None;
        additions.collect(Some(base), full, &[], &mut changed);
        (additions, changed)
    }

    fn collect(&mut self, base: Option<&Value>, full: &Json, path: &[String], changed: &mut Option<Vec<String>>) {
        // A value that `base` lacks is an extra field.
        let Some(base) = base.filter(|base| !base.is_null()) else {
            if !full.is_null() {
                self.0.push((path.to_vec(), full.clone()));
            }
            return;
        };
        if !base.is_known() || values::equals_json(base, full) {
            return;
        }

        // The values differ. Containers of the same shape may differ only by extra fields, so compare their children.
        // Any other difference changes an existing value.
        let children: Vec<(String, &Json)> = match (base.kind(), full) {
            (ValueKind::Map(..) | ValueKind::Object(_), Json::Object(fields)) => {
                fields.iter().map(|(name, field)| (name.clone(), field)).collect()
            }
            (_, Json::Array(items)) if base.as_elements().is_some_and(|base| base.len() == items.len()) => {
                items.iter().enumerate().map(|(index, item)| (index.to_string(), item)).collect()
            }
            _ => {
                changed.get_or_insert_with(|| path.to_vec());
                return;
            }
        };

        for (step, full) in children {
            let child_path = [path, std::slice::from_ref(&step)].concat();
            self.collect(child(base, &step), full, &child_path, changed);
        }
    }

    pub(crate) fn store(&self, private: &mut PrivateData, entry: &Entry<Self>) -> Result<(), Diagnostic> {
        entry.remove(private);
        if self.is_empty() {
            return Ok(());
        }
        entry.set(private, self).map_err(|error| Diagnostic::error("Failed to store default values", error.to_string()))
    }

    /// Replaces the path of each field.
    pub(crate) fn map_paths(self, map: impl Fn(Vec<String>) -> Vec<String>) -> Self {
        Self(self.0.into_iter().map(|(path, value)| (map(path), value)).collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns a copy of `base` with its missing fields filled in. Skips a field whose parent does not exist.
    pub(crate) fn apply_to(&self, base: &Value) -> Value {
        let mut result = if base.is_null() && !self.is_empty() { Value::object::<&str>([]) } else { base.clone() };
        for (path, value) in &self.0 {
            result = insert_at_path(&result, path, value);
        }
        result
    }

    /// Removes the fields that [`Self::apply_to`] added. A field whose value has changed is kept, so it shows as drift.
    pub(crate) fn remove_from(&self, full: &Value, base: &Value) -> Value {
        let mut json = values::to_json(full);
        for (path, value) in &self.0 {
            let Some((name, parents)) = path.split_last() else { continue };

            // `apply_to` never overwrites a field that `base` sets.
            let base_field = get_at_path(base, path);
            if base_field.is_some_and(|field| !field.is_null()) {
                continue;
            }

            let has_added_value = get_at_path(full, path).is_some_and(|field| values::equals_json(field, value));
            if !has_added_value {
                continue;
            }

            let parent = parents.iter().try_fold(&mut json, |json, step| match json {
                Json::Array(items) => items.get_mut(step.parse::<usize>().ok()?),
                other => other.get_mut(step),
            });
            let Some(Json::Object(fields)) = parent else { continue };

            // Restore the field to its form in `base`: an explicit null, or absent.
            if base_field.is_some() {
                fields.insert(name.clone(), Json::Null);
            } else {
                fields.shift_remove(name);
            }
        }

        // `apply_to` turns a null `base` into an object, so undo that too.
        if base.is_null() && json.as_object().is_some_and(serde_json::Map::is_empty) {
            return base.clone();
        }
        values::reconcile(base, &json).unwrap_or_else(|_| full.clone())
    }
}

fn child<'v>(value: &'v Value, step: &str) -> Option<&'v Value> {
    match value.as_elements() {
        Some(items) => items.get(step.parse::<usize>().ok()?),
        None => value.as_entries()?.get(step),
    }
}

fn get_at_path<'v>(value: &'v Value, path: &[String]) -> Option<&'v Value> {
    path.iter().try_fold(value, |value, step| child(value, step))
}

/// Returns a copy of `base` with `value` inserted at `path`.
fn insert_at_path(base: &Value, path: &[String], value: &Json) -> Value {
    let Some((step, rest)) = path.split_first() else {
        // At the end of the path, fill in a null but never overwrite an existing value.
        if base.is_null()
            && let Ok(value) = values::from_json(value)
        {
            return value;
        }
        return base.clone();
    };

    let null = Value::null(Type::Dynamic);
    let current = child(base, step).unwrap_or(&null);
    let updated = insert_at_path(current, rest, value);

    // Rebuild the container around the updated child.
    let rebuilt = if let Some(fields) = base.as_entries()
        && !updated.is_null()
    {
        Value::object(fields.clone()).with_attribute(step.as_str(), updated)
    } else if let Some(items) = base.as_elements() {
        let items =
            items.iter().enumerate().map(|(index, item)| if step.parse() == Ok(index) { &updated } else { item });
        Value::tuple(items.cloned())
    } else {
        return base.clone();
    };
    rebuilt.with_marks(base.marks())
}
