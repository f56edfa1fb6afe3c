//! The keys that a generated program needs in the stack's configuration.

use std::collections::BTreeSet;
use std::fmt::{self, Display};
use std::sync::Arc;

use denobridge_pulumi::property_value::{PropertyValue, json};
use denobridge_sdk_gen::{Field, Shape};
use serde_json::{Value as Json, json};

use crate::program::ConfigType;
use crate::secret_copies::SecretCopies;

/// The maximum number of optional fields in the example of an object.
const MAX_EXAMPLE_FIELDS: usize = 8;

#[derive(Clone)]
pub(super) struct ConfigVariable {
    /// `PACKAGE:SETTING` for a default provider, or a name in the project's namespace.
    pub key: String,
    pub kind: ConfigType,
    /// Whether the key is encrypted.
    pub is_secret: bool,
    /// Whether the value is marked as secret or looks like a credential. Other keys are encrypted for their origin.
    pub is_credential: bool,
    pub is_provider_setting: bool,
    /// The value: verbatim for a string, and JSON for any other type. `None` if the user must set it.
    pub value: Option<String>,
    /// A placeholder that shows the expected format, for a value that the user must set.
    pub example: String,
    pub origin: String,
    /// The names of the inputs that the value comes from, such as `var.site`.
    pub sources: BTreeSet<Arc<str>>,
}

impl ConfigVariable {
    /// Creates a variable for `value`, which may be partly unknown.
    pub(super) fn new(key: String, value: &PropertyValue, shape: &Shape, origin: String) -> Self {
        // A known value determines its own type, while an unknown value takes the type from the schema.
        let kind = match (value.plain(), shape) {
            (PropertyValue::String(_), _) | (PropertyValue::Unknown, Shape::String) => ConfigType::String,
            (PropertyValue::Number(number), _) if number.fract() == 0.0 && number.abs() < 1e15 => ConfigType::Integer,
            (PropertyValue::Number(_), _) | (PropertyValue::Unknown, Shape::Number) => ConfigType::Number,
            (PropertyValue::Bool(_), _) | (PropertyValue::Unknown, Shape::Bool) => ConfigType::Bool,
            _ => ConfigType::Json,
        };

        // If any part is unknown, the user must set the whole value, and gets an example of its format.
        let text = match value.without_secrets() {
            value if value.contains_unknown() => None,
            PropertyValue::String(text) => Some(text),
            value => Some(json::encode_value(&value).to_string()),
        };

        let example = match kind {
            _ if text.is_some() => String::new(),
            ConfigType::String => "VALUE".to_owned(),
            ConfigType::Integer | ConfigType::Number => "NUMBER".to_owned(),
            ConfigType::Bool => "TRUE_OR_FALSE".to_owned(),
            ConfigType::Json => example_value(value, shape).to_string(),
        };

        let is_secret = value.contains_secret();
        Self {
            key,
            kind,
            is_secret,
            is_credential: is_secret,
            is_provider_setting: false,
            value: text,
            example,
            origin,
            sources: BTreeSet::new(),
        }
    }

    /// Encrypts the key if its value contains the text of a secret.
    pub(super) fn encrypt_if_copy(&mut self, secrets: &SecretCopies) {
        self.is_credential |= self.value.as_ref().is_some_and(|text| secrets.is_whole_in(text));
        self.is_secret |= self.is_credential;
    }

    /// Returns the package whose default provider this configures.
    pub(super) fn package(&self) -> Option<&str> {
        self.key.split_once(':').map(|(package, _)| package)
    }

    pub(super) fn qualified_key(&self, project: &str) -> String {
        if self.package().is_some() { self.key.clone() } else { format!("{project}:{}", self.key) }
    }

    /// Returns `true` if `text` differs from this variable's value. Credentials never conflict, since they may differ
    /// between the tools.
    pub(super) fn conflicts_with(&self, text: &str) -> bool {
        !self.is_credential && self.differs_from(text)
    }

    pub(super) fn differs_from(&self, text: &str) -> bool {
        let Some(value) = &self.value else { return false };

        if self.kind != ConfigType::String
            && let Ok(expected) = serde_json::from_str::<Json>(value)
            && let Ok(actual) = serde_json::from_str::<Json>(text)
        {
            return expected != actual;
        }

        value != text
    }
}

impl Display for ConfigVariable {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let secrecy = if self.is_secret { "secret; " } else { "" };
        let action = if self.value.is_some() { "copied if unset" } else { "you must set it if unset" };
        write!(out, "{}: {} ({secrecy}{action})", self.key, self.origin)
    }
}

/// Returns the shape of a field's value under Pulumi.
pub(super) fn field_shape(field: &Field) -> &Shape {
    match field.shape.element() {
        Some(element) if field.flattened => element,
        _ => &field.shape,
    }
}

/// Returns the value with placeholders for its unknown and secret parts.
fn example_value(value: &PropertyValue, shape: &Shape) -> Json {
    let element = shape.element().unwrap_or(&Shape::Dynamic);
    let placeholder = |shape| example_value(&PropertyValue::Unknown, shape);

    match (value, shape) {
        (PropertyValue::Array(items), _) => items.iter().map(|item| example_value(item, element)).collect(),
        (PropertyValue::Object(entries), Shape::Object(names)) => entries
            .iter()
            .filter_map(|(key, entry)| {
                let field = names.by_pulumi(key)?;
                Some((key.clone(), example_value(entry, field_shape(field))))
            })
            .collect(),
        (PropertyValue::Object(entries), _) => {
            entries.iter().map(|(key, entry)| (key.clone(), example_value(entry, element))).collect()
        }
        (PropertyValue::Unknown | PropertyValue::Secret(_), _) => match shape {
            Shape::String => json!("VALUE"),
            Shape::Number => json!(0),
            Shape::Bool => json!(false),
            Shape::Dynamic => json!({"KEY": "VALUE"}),
            Shape::Map(_) => json!({"KEY": placeholder(element)}),
            Shape::List(_) | Shape::Set(_) => json!([placeholder(element)]),
            Shape::Tuple(elements) => elements.iter().map(placeholder).collect(),
            Shape::Object(names) => {
                let optional = names.fields().filter(|field| field.optional).take(MAX_EXAMPLE_FIELDS);
                let fields = names.fields().filter(|field| field.required).chain(optional);
                fields.map(|field| (field.pulumi.to_string(), placeholder(field_shape(field)))).collect()
            }
        },
        (known, _) => json::encode_value(known),
    }
}
