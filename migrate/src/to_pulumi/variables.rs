//! The keys that a generated program needs in the stack's configuration.

use std::fmt::{self, Display};

use denobridge_pulumi::property_value::{PropertyValue, json};
use denobridge_sdk_gen::{Field, Shape};
use serde_json::{Value as Json, json};

use crate::program::Kind;

/// The most optional fields in the example of an object.
const EXAMPLE_FIELDS: usize = 8;

pub(super) struct Variable {
    /// `PACKAGE:SETTING` for a default provider, or a name in the project's namespace.
    pub key: String,
    pub kind: Kind,
    pub is_secret: bool,
    pub is_provider_setting: bool,
    /// A string as it is, and anything else as JSON. `None` if the user must set it.
    pub value: Option<String>,
    /// The form of a value that the user must set.
    pub example: String,
    pub origin: String,
}

impl Variable {
    /// A variable for `value`, which may be partly unknown.
    pub(super) fn new(key: String, value: &PropertyValue, shape: &Shape, origin: String) -> Self {
        let kind = match (value.plain(), shape) {
            (PropertyValue::String(_), _) | (PropertyValue::Unknown, Shape::String) => Kind::String,
            (PropertyValue::Number(_), _) | (PropertyValue::Unknown, Shape::Number) => Kind::Number,
            (PropertyValue::Bool(_), _) | (PropertyValue::Unknown, Shape::Bool) => Kind::Bool,
            _ => Kind::Json,
        };
        let text = match value.without_secrets() {
            value if value.contains_unknown() => None,
            PropertyValue::String(text) => Some(text),
            value => Some(json::encode_value(&value).to_string()),
        };
        let example = match kind {
            _ if text.is_some() => String::new(),
            Kind::String => "VALUE".to_owned(),
            Kind::Number => "NUMBER".to_owned(),
            Kind::Bool => "TRUE_OR_FALSE".to_owned(),
            Kind::Json => example(value, shape).to_string(),
        };
        Self { key, kind, is_secret: value.contains_secret(), is_provider_setting: false, value: text, example, origin }
    }

    /// The package whose default provider this configures.
    pub(super) fn package(&self) -> Option<&str> {
        self.key.split_once(':').map(|(package, _)| package)
    }

    pub(super) fn qualified_key(&self, project: &str) -> String {
        if self.package().is_some() { self.key.clone() } else { format!("{project}:{}", self.key) }
    }

    /// Whether the configuration's `text` has another value. Credentials may differ between the tools.
    pub(super) fn conflicts_with(&self, text: &str) -> bool {
        let parse = |text: &str| serde_json::from_str::<Json>(text).ok().filter(|_| self.kind != Kind::String);
        let differs = |own: &String| own != text && (parse(own).is_none() || parse(own) != parse(text));
        !self.is_secret && self.value.as_ref().is_some_and(differs)
    }
}

impl Display for Variable {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = if self.value.is_some() { "copied if unset" } else { "you must set it if unset" };
        write!(out, "{}: {} ({}{value})", self.key, self.origin, if self.is_secret { "secret; " } else { "" })
    }
}

/// The shape of a field's value under Pulumi.
pub(super) fn field_shape(field: &Field) -> &Shape {
    field.shape.element().filter(|_| field.flattened).unwrap_or(&field.shape)
}

/// The value with placeholders for its unknown and secret parts.
fn example(value: &PropertyValue, shape: &Shape) -> Json {
    let element = shape.element().unwrap_or(&Shape::Dynamic);
    let placeholder = |shape| example(&PropertyValue::Unknown, shape);
    match (value, shape) {
        (PropertyValue::Array(items), _) => items.iter().map(|item| example(item, element)).collect(),
        (PropertyValue::Object(entries), Shape::Object(names)) => {
            let entry =
                |(key, entry): (&String, _)| Some((key.clone(), example(entry, field_shape(names.by_pulumi(key)?))));
            entries.iter().filter_map(entry).collect()
        }
        (PropertyValue::Object(entries), _) => {
            entries.iter().map(|(key, it)| (key.clone(), example(it, element))).collect()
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
                let optional = names.fields().filter(|field| field.optional).take(EXAMPLE_FIELDS);
                let fields = names.fields().filter(|field| field.required).chain(optional);
                fields.map(|field| (field.pulumi.to_string(), placeholder(field_shape(field)))).collect()
            }
        },
        (known, _) => json::encode_value(known),
    }
}
