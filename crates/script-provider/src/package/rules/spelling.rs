//! Converts the field names inside dynamic values, which a configuration may write as declared or in snake case.
//!
//! Scripts and rules only see the declared names. Terraform requires a dynamic value to repeat the configuration or
//! the state exactly, so a result takes its spelling from those.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value, ValueKind};
use denobridge_core::planning::same_value;
use serde_json::Value as Json;

use super::candidates::Candidates;
use super::tree::{ChildKey, child_keys, map_children};
use crate::package::schema::Shape;

/// The names that the fields of a value should have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::package) enum Spelling {
    Declared,
    SnakeCase,
}

/// Gives each field of `value` that `schema` declares its declared name.
///
/// If an object sets a field in both spellings, both stay, so that validation can report them.
pub(in crate::package) fn with_declared_names(schema: &Json, value: &Value) -> Value {
    respell(&Candidates::root(schema), value, Spelling::Declared)
}

/// Spells the dynamic values in `fields` like the first of `models` that has the same content.
///
/// A value that no model has is in snake case if a model uses snake case for the same attribute.
pub(super) fn with_spelling_of(schema: &Json, shape: &Shape, fields: &Value, models: &[&Value]) -> Value {
    restore_attributes(&Candidates::root(schema), shape, fields, models)
}

/// Renames the fields of the objects that `shape` describes unambiguously, which excludes unions and tuples.
pub(in crate::package) fn respell_by_shape(shape: &Shape, value: &Value, spelling: Spelling) -> Value {
    // The state may be older than a value's `x-keep-names`.
    let shape = if spelling == Spelling::Declared { shape.declared_despite_names() } else { shape.declared() };
    if shape.properties().is_none() {
        return value.clone();
    }

    match (shape, value.as_entries()) {
        (Shape::Object(properties), Some(fields)) => {
            let mut fields = fields.clone();
            for property in properties.iter() {
                let (from, to) = match spelling {
                    Spelling::Declared => (&property.terraform, &property.script),
                    Spelling::SnakeCase => (&property.script, &property.terraform),
                };

                rename_field(&mut fields, from, to);
                if let Some(field) = fields.get_mut(to) {
                    *field = respell_by_shape(&property.shape, field, spelling);
                }
            }
            with_entries(value, fields)
        }
        (Shape::Map(element), Some(entries)) => {
            let entries =
                entries.iter().map(|(key, item)| (Arc::clone(key), respell_by_shape(element, item, spelling)));
            with_entries(value, entries.collect())
        }
        (Shape::List(element), None) => {
            with_elements(value, value.children().map(|item| respell_by_shape(element, item, spelling)).collect())
        }
        _ => value.clone(),
    }
}

fn restore_attributes(schemas: &Candidates<'_>, shape: &Shape, value: &Value, models: &[&Value]) -> Value {
    // A collection of dynamic values is itself dynamic, so only objects need to be entered.
    let properties = match shape {
        Shape::Dynamic { .. } => return restore_value(schemas, value, models),
        Shape::Object(properties) if shape.contains_dynamic() => properties,
        _ => return value.clone(),
    };

    let schemas = schemas.for_value(value);
    map_children(value, child_keys(&[value]), |key, child| {
        let property = properties.iter().find(|property| *key == ChildKey::Field(Arc::clone(&property.script)));
        let Some(property) = property else { return child.clone() };

        let models: Vec<_> = models.iter().map(|model| key.get_or_null(model)).collect();
        restore_attributes(&schemas.child(key), &property.shape, child, &models)
    })
}

fn restore_value(schemas: &Candidates<'_>, value: &Value, models: &[&Value]) -> Value {
    let mut uses_snake_case = false;
    for &model in models {
        let declared = respell(schemas, model, Spelling::Declared);
        let has_aliases = declared != *model;
        uses_snake_case |= has_aliases;

        if declared == *value {
            return model.clone();
        }
        if same_value(&declared, value) {
            // Only the marks differ, and no secret may lose its mark.
            return if has_aliases { model.clone().with_marks(value.marks_deep()) } else { value.clone() };
        }
    }
    if !uses_snake_case {
        return value.clone();
    }

    // The new names could select another branch of a union, which would change the meaning of the value.
    let snake_case = respell(schemas, value, Spelling::SnakeCase);
    let is_reversible = respell(schemas, &snake_case, Spelling::Declared) == *value;
    if is_reversible { snake_case } else { value.clone() }
}

fn respell(schemas: &Candidates<'_>, value: &Value, spelling: Spelling) -> Value {
    if schemas.is_empty() || value.children().next().is_none() {
        return value.clone();
    }
    let schemas = schemas.for_value(value);

    if let Some(fields) = value.as_entries() {
        return with_entries(value, respell_fields(&schemas, fields, spelling));
    }

    let items = value.children().enumerate();
    let items = items.map(|(index, item)| respell(&schemas.child(&ChildKey::Index(index)), item, spelling));
    with_elements(value, items.collect())
}

fn respell_fields(
    schemas: &Candidates<'_>,
    fields: &BTreeMap<Arc<str>, Value>,
    spelling: Spelling,
) -> BTreeMap<Arc<str>, Value> {
    let mut renamed = fields.clone();
    let aliases = schemas.aliases();

    if spelling == Spelling::Declared {
        for (alias, name) in &aliases {
            rename_field(&mut renamed, alias, name);
        }
    }

    // The schema of a child is found under its declared name.
    for (name, field) in &mut renamed {
        *field = respell(&schemas.child(&ChildKey::Field(Arc::clone(name))), field, spelling);
    }

    if spelling == Spelling::SnakeCase {
        for (alias, name) in &aliases {
            rename_field(&mut renamed, name, alias);
        }
    }
    renamed
}

/// Renames a field, unless both names have a value. Null counts as unset.
fn rename_field(fields: &mut BTreeMap<Arc<str>, Value>, from: &str, to: &str) {
    let is_set = |name: &str| fields.get(name).is_some_and(|field| !field.is_null());
    let is_taken = is_set(to);
    if is_taken && is_set(from) {
        return;
    }

    if let Some(field) = fields.remove(from)
        && !is_taken
    {
        fields.insert(to.into(), field);
    }
}

/// Replaces the entries of an object or map. A map stays a map if its entries still have one type.
fn with_entries(original: &Value, entries: BTreeMap<Arc<str>, Value>) -> Value {
    if original.as_entries() == Some(&entries) {
        return original.clone();
    }

    let rebuilt = match (original.kind(), common_type(entries.values())) {
        (ValueKind::Map(..), Some(element)) => Value::map(element, entries),
        _ => Value::object(entries),
    };
    rebuilt.with_marks(original.marks())
}

/// Replaces the elements of an array. A list or set keeps its kind if its elements still have one type.
fn with_elements(original: &Value, items: Vec<Value>) -> Value {
    if original.children().eq(&items) {
        return original.clone();
    }

    let rebuilt = match (original.kind(), common_type(items.iter())) {
        (ValueKind::List(..), Some(element)) => Value::list(element, items),
        (ValueKind::Set(..), Some(element)) => Value::set(element, items),
        _ => Value::tuple(items),
    };
    rebuilt.with_marks(original.marks())
}

fn common_type<'v>(mut values: impl Iterator<Item = &'v Value>) -> Option<Type> {
    let first = values.next()?.ty();
    values.all(|value| value.ty() == first).then_some(first)
}
