//! Marks the inputs that the schema declares as sensitive.

use denobridge_sdk_gen::{ObjectNames, Shape};

use crate::property_value::{Output, PropertyMap, PropertyValue};

/// Marks sensitive and write-only inputs as secret, because Pulumi stores inputs.
pub(crate) fn mark_secret_inputs(inputs: PropertyMap, names: &ObjectNames) -> PropertyMap {
    inputs
        .into_iter()
        .map(|(name, value)| {
            let value = match names.by_pulumi(&name) {
                Some(field) if field.sensitive && !matches!(value, PropertyValue::Null) => value.into_secret(),
                Some(field) => mark_nested_secrets(value, &field.shape),
                None => value,
            };
            (name, value)
        })
        .collect()
}

fn mark_nested_secrets(value: PropertyValue, shape: &Shape) -> PropertyValue {
    match (value, shape) {
        (PropertyValue::Secret(inner), _) => PropertyValue::Secret(inner),
        (PropertyValue::Output(Output { value: Some(inner), secret, dependencies }), shape) => {
            let value = Some(Box::new(mark_nested_secrets(*inner, shape)));
            PropertyValue::Output(Output { value, secret, dependencies })
        }
        (PropertyValue::Object(entries), Shape::Object(names)) => {
            PropertyValue::Object(mark_secret_inputs(entries, names))
        }
        (PropertyValue::Object(entries), Shape::Map(element)) => PropertyValue::Object(
            entries.into_iter().map(|(key, value)| (key, mark_nested_secrets(value, element))).collect(),
        ),
        (PropertyValue::Array(items), Shape::List(element) | Shape::Set(element)) => {
            PropertyValue::Array(items.into_iter().map(|item| mark_nested_secrets(item, element)).collect())
        }
        // A flattened list or set is represented by its single element.
        (value @ PropertyValue::Object(_), Shape::List(element) | Shape::Set(element)) => {
            mark_nested_secrets(value, element)
        }
        (value, _) => value,
    }
}
