//! Keeps a secret encrypted when a state upgrade moves or converts it. Raw state has no marks, so values are matched
//! by their text.

use std::collections::BTreeSet;

use denobridge_core::cty::{Marks, Value, ValueKind};
use denobridge_core::planning::same_value;
use denobridge_sdk_gen::ObjectNames;

use crate::property_value::{PropertyMap, PropertyValue};

/// A shorter secret would match inside unrelated strings.
const MIN_SUBSTRING_LENGTH: usize = 6;

/// The scalars of stored outputs, as text.
#[derive(Default)]
pub(crate) struct StoredScalars {
    secret: BTreeSet<String>,
    plaintext: BTreeSet<String>,
}

impl StoredScalars {
    pub(crate) fn of(outputs: &PropertyMap, old_inputs: &PropertyMap) -> Self {
        let mut scalars = Self::default();

        for (name, output) in outputs.iter().filter(|(name, _)| !name.starts_with("__")) {
            let mut stored = Self::default();
            stored.add(output, false);

            // One secret makes a whole output secret, whereas the input marks only that part.
            let mut input = Self::default();
            input.add(old_inputs.get(name).unwrap_or(&PropertyValue::Null), false);
            if !input.secret.is_empty() {
                stored.secret.retain(|text| input.secret.contains(text) || !input.plaintext.contains(text));
            }

            scalars.secret.extend(stored.secret);
            scalars.plaintext.extend(stored.plaintext.into_iter().chain(input.plaintext));
        }
        scalars
    }

    /// Marks each attribute that the upgrade changed, if it may have received a secret.
    pub(crate) fn mark_moved_secrets(&self, mut upgraded: Value, stored: &Value, names: &ObjectNames) -> Value {
        if self.secret.is_empty() {
            return upgraded;
        }

        // A secret that disappeared may have been converted to any value that is new.
        let remaining = unmarked_texts(&upgraded.clone().without_marks_deep());
        let has_lost_secret = !self.secret.is_subset(&remaining);

        for field in names.fields().filter(|field| !field.is_id) {
            let name = &field.terraform;
            let Some(value) = upgraded.attribute(name).cloned() else { continue };
            if stored.attribute(name).is_some_and(|stored| same_value(stored, &value)) {
                continue;
            }

            let texts = unmarked_texts(&value);
            if texts.iter().any(|text| self.contains_secret(text)) {
                upgraded = upgraded.with_attribute(name.clone(), value.with_marks(Marks::SECRET));
            } else if has_lost_secret && !texts.is_subset(&self.plaintext) {
                upgraded = upgraded.with_attribute(name.clone(), value.with_marks(Marks::WITHHELD));
            }
        }
        upgraded
    }

    /// Returns `stored` with the secrets that the current schema could not decode, for redaction.
    pub(crate) fn with_secrets(&self, stored: &Value) -> Value {
        if self.secret.is_empty() {
            return stored.clone();
        }

        let decoded = unmarked_texts(&stored.clone().without_marks_deep());
        let secrets = Value::tuple(self.secret.difference(&decoded).map(Value::string));
        stored.clone().with_attribute("__undeclared", secrets.with_marks(Marks::SECRET))
    }

    /// Returns `true` if `text` contains a secret, or is a part of one that was not stored in plaintext.
    fn contains_secret(&self, text: &str) -> bool {
        let includes = |whole: &str, part: &str| part.len() >= MIN_SUBSTRING_LENGTH && whole.contains(part);
        let is_new = !self.plaintext.contains(text);

        self.secret.iter().any(|secret| secret == text || includes(text, secret) || (is_new && includes(secret, text)))
    }

    fn add(&mut self, value: &PropertyValue, is_inside_secret: bool) {
        let is_secret = is_inside_secret || value.is_secret();
        let texts = if is_secret { &mut self.secret } else { &mut self.plaintext };

        match value.plain() {
            PropertyValue::Object(fields) => {
                if !is_secret {
                    texts.extend(fields.keys().cloned());
                }
                fields.values().for_each(|field| self.add(field, is_secret));
            }
            PropertyValue::Array(items) => items.iter().for_each(|item| self.add(item, is_secret)),
            PropertyValue::String(text) if !text.is_empty() => texts.extend([text.clone()]),
            PropertyValue::Bool(flag) => texts.extend([flag.to_string()]),
            PropertyValue::Number(number) => texts.extend([number.to_string()]),
            _ => {}
        }
    }
}

/// Returns the scalars and map keys that no mark covers.
fn unmarked_texts(value: &Value) -> BTreeSet<String> {
    if !value.marks().is_empty() {
        return BTreeSet::new();
    }

    let own = match value.kind() {
        ValueKind::String(text) if !text.is_empty() => vec![text.to_string()],
        ValueKind::Bool(flag) => vec![flag.to_string()],
        ValueKind::Number(number) => vec![number.to_f64().to_string()],
        ValueKind::Map(_, entries) => entries.keys().map(ToString::to_string).collect(),
        _ => Vec::new(),
    };
    own.into_iter().chain(value.children().flat_map(unmarked_texts)).collect()
}
