//! Stores the details that property values lose: types inside dynamic values, and numbers beyond double precision.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::{Number, Type, Value, ValueKind, type_json};
use denobridge_sdk_gen::{Field, ObjectNames};
use serde_json::{Map, Value as Json};

use crate::state::StateError;
use crate::translate::{align, inputs, outputs};

/// The types and exact numbers of a state, by path.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ValueMetadata {
    /// Types that cannot be inferred from values, by top-level attribute or block.
    types: BTreeMap<Arc<str>, Type>,
    /// Exact numbers, by RFC 6901 pointer using Terraform names.
    numbers: BTreeMap<String, Number>,
}

impl ValueMetadata {
    /// Returns the metadata for the non-secret and the secret parts of a state.
    #[must_use]
    pub(crate) fn of(value: &Value, names: &ObjectNames) -> (Self, Self) {
        let mut plaintext = Self::default();
        let mut sensitive = Self::default();

        for field in names.fields() {
            let Some(attribute) = value.attribute(&field.terraform) else { continue };
            if attribute.is_null() {
                continue;
            }

            let is_secret = field.sensitive || !attribute.marks_deep().is_empty();
            let metadata = if is_secret { &mut sensitive } else { &mut plaintext };

            // Only store a type that reading the property back would not reproduce.
            if field.ty.has_dynamic() && inferred_type(names, field, value).is_none_or(|ty| ty != attribute.ty()) {
                metadata.types.insert(Arc::clone(&field.terraform), attribute.ty());
            }

            let mut pointer = format!("/{}", escape_key(&field.terraform));
            collect_numbers(attribute, &mut pointer, &mut metadata.numbers);
        }

        (plaintext, sensitive)
    }

    /// Writes the metadata to a record.
    pub(crate) fn write(&self, record: &mut Map<String, Json>) {
        if !self.types.is_empty() {
            let types = self.types.iter().filter_map(|(name, ty)| {
                let json: Json = serde_json::from_slice(&type_json::encode(ty)).ok()?;
                Some((name.to_string(), json))
            });
            record.insert("types".to_owned(), Json::Object(types.collect()));
        }

        if !self.numbers.is_empty() {
            let numbers =
                self.numbers.iter().map(|(pointer, number)| (pointer.clone(), Json::from(number.to_string())));
            record.insert("numbers".to_owned(), Json::Object(numbers.collect()));
        }
    }

    /// Reads the metadata from a record.
    ///
    /// # Errors
    /// The record is malformed.
    pub(crate) fn read(record: &Map<String, Json>) -> Result<Self, StateError> {
        let mut metadata = Self::default();

        for (name, ty) in record_entries(record, "types")? {
            let ty = type_json::decode(ty.to_string().as_bytes())
                .map_err(|_| StateError::Meta("`types` contains an invalid type"))?;
            metadata.types.insert(name.as_str().into(), ty);
        }

        for (pointer, number) in record_entries(record, "numbers")? {
            let number = number
                .as_str()
                .and_then(|text| text.parse().ok())
                .ok_or(StateError::Meta("`numbers` contains an invalid number"))?;
            metadata.numbers.insert(pointer.clone(), number);
        }

        Ok(metadata)
    }

    /// Restores types and exact numbers. Skips metadata that no longer match because the outputs were edited.
    #[must_use]
    pub(crate) fn restore(&self, value: &Value) -> Value {
        let mut value =
            if self.numbers.is_empty() { value.clone() } else { self.restore_numbers(value, &mut String::new()) };

        for (name, ty) in &self.types {
            if let Some(attribute) = value.attribute(name)
                && let Some(retyped) = align::retyped(attribute, ty)
            {
                value = value.with_attribute(Arc::clone(name), retyped);
            }
        }

        value
    }

    /// Returns the number that was rounded to `double`. The names in `pointer` may be in camel case.
    pub(in crate::state) fn exact_number(&self, pointer: &str, double: f64) -> Option<&Number> {
        let normalize = |pointer: &str| pointer.replace('_', "").to_lowercase();
        let find_respelled = || self.numbers.keys().find(|stored| normalize(stored) == normalize(pointer));

        let exact = self.numbers.get(pointer).or_else(|| self.numbers.get(find_respelled()?))?;
        (exact.to_f64().to_bits() == double.to_bits()).then_some(exact)
    }

    fn restore_numbers(&self, value: &Value, pointer: &mut String) -> Value {
        // Exact numbers are keyed by JSON pointer, so extend the pointer while visiting each child.
        let mut restore_child = |key: &str, child: &Value| {
            let length = pointer.len();
            pointer.push('/');
            pointer.push_str(&escape_key(key));
            let restored = self.restore_numbers(child, pointer);
            pointer.truncate(length);
            restored
        };
        let mut restore_items = |items: &[Value]| -> Vec<Value> {
            items.iter().enumerate().map(|(index, item)| restore_child(&index.to_string(), item)).collect()
        };

        let restored = match value.kind() {
            // The output holds a rounded double, or a string if the number is out of range. Only restore the exact
            // number if it still matches that output.
            ValueKind::Number(_) | ValueKind::String(_) => match self.numbers.get(pointer.as_str()) {
                Some(exact) if represents_number(value, exact) => Value::number(exact.clone()),
                _ => return value.clone(),
            },
            ValueKind::List(ty, items) => Value::list(ty.clone(), restore_items(items)),
            ValueKind::Set(ty, items) => Value::set(ty.clone(), restore_items(items)),
            ValueKind::Tuple(items) => Value::tuple(restore_items(items)),
            ValueKind::Map(ty, entries) => {
                let entries: Vec<_> = entries.iter().map(|(key, child)| (key, restore_child(key, child))).collect();
                Value::map(ty.clone(), entries)
            }
            ValueKind::Object(entries) => {
                let entries: Vec<_> =
                    entries.iter().map(|(key, child)| (Arc::clone(key), restore_child(key, child))).collect();
                Value::object(entries)
            }
            ValueKind::Null(_) | ValueKind::Unknown(..) | ValueKind::Bool(_) => return value.clone(),
        };

        restored.with_marks(value.marks())
    }
}

fn record_entries<'r>(record: &'r Map<String, Json>, name: &str) -> Result<Vec<(&'r String, &'r Json)>, StateError> {
    match record.get(name) {
        None => Ok(Vec::new()),
        Some(Json::Object(fields)) => Ok(fields.iter().collect()),
        Some(_) => Err(StateError::Meta("the `types` and `numbers` fields must be objects")),
    }
}

/// Returns the type inferred from the property alone.
fn inferred_type(names: &ObjectNames, field: &Field, object: &Value) -> Option<Type> {
    let property = outputs::property_in(names, field, object);
    inputs::value_in(names, field, property.as_ref(), inputs::Origin::State).ok().map(|value| value.ty())
}

fn collect_numbers(value: &Value, pointer: &mut String, numbers: &mut BTreeMap<String, Number>) {
    let mut visit = |key: &str, child: &Value| {
        let length = pointer.len();
        pointer.push('/');
        pointer.push_str(&escape_key(key));
        collect_numbers(child, pointer, numbers);
        pointer.truncate(length);
    };

    match value.kind() {
        ValueKind::Number(number) => {
            // Pulumi stores numbers as doubles, so only record those that would not survive the round trip.
            let fits_in_double = inputs::exact(number.to_f64()).as_ref() == Some(number);
            if !fits_in_double {
                numbers.insert(pointer.clone(), number.clone());
            }
        }
        ValueKind::Map(_, entries) | ValueKind::Object(entries) => {
            for (key, child) in entries.iter() {
                visit(key, child);
            }
        }
        _ => {
            for (index, child) in value.children().enumerate() {
                visit(&index.to_string(), child);
            }
        }
    }
}

/// Returns `true` if a number or string is the output representation of `exact`.
fn represents_number(value: &Value, exact: &Number) -> bool {
    match value.kind() {
        ValueKind::Number(number) => inputs::exact(exact.to_f64()).as_ref() == Some(number),
        ValueKind::String(text) => !exact.to_f64().is_finite() && **text == exact.to_string(),
        _ => false,
    }
}

/// Escapes a key for use in a JSON pointer (RFC 6901).
pub(in crate::state) fn escape_key(key: &str) -> String {
    key.replace('~', "~0").replace('/', "~1")
}
