//! Converts Terraform values to Pulumi property values.

use denobridge_core::cty::{Number, Value, ValueKind};
use denobridge_sdk_gen::{Field, FieldSource, ObjectNames, Shape};

use super::declared::{self, Spelling};
use crate::property_value::{PropertyMap, PropertyValue};

/// Converts a root block. Omits write-only attributes, and omits nulls and empty blocks so that the engine does not
/// store them. Bridged packages keep empty blocks. Sensitive attributes and marked values become secrets in place.
#[must_use]
pub fn root(value: &Value, names: &ObjectNames) -> PropertyMap {
    names.fields().filter_map(|field| Some((field.pulumi.to_string(), property_in(names, field, value)?))).collect()
}

/// Marks each top-level property as secret if it contains a secret.
///
/// The Node, Python and Go SDKs do this when a program reads a property, but Pulumi YAML does not. It replaces an
/// object that has a nested secret with an empty object, or exposes the secret through functions such as `fn::toJSON`.
#[must_use]
pub(crate) fn for_programs(mut outputs: PropertyMap) -> PropertyMap {
    for value in outputs.values_mut() {
        if value.contains_secret() {
            *value = value.without_secrets().into_secret();
        }
    }

    outputs
}

/// Like [`field_property`], but also renames the contents of a dynamic field for which `names` declares a type.
pub(crate) fn property_in(names: &ObjectNames, field: &Field, object: &Value) -> Option<PropertyValue> {
    let mut property = field_property(field, object)?;
    if let Some(declared) = names.declared_type(field) {
        declared::rename(&mut property, &declared.shape, Spelling::Pulumi);
    }

    Some(property)
}

/// Converts one field of an object. Returns `None` if the property is omitted.
#[must_use]
pub(crate) fn field_property(field: &Field, object: &Value) -> Option<PropertyValue> {
    if field.write_only {
        return None;
    }

    let value = object.attribute(&field.terraform)?;
    let is_empty_block =
        matches!(field.source, FieldSource::Block(_)) && value.is_known() && is_empty_collection(value, field);
    if value.is_null() || (is_empty_block && !field.kept_empty) {
        return None;
    }

    // Pulumi represents a flattened collection as its single element.
    let property = if field.flattened && value.is_known() {
        let shape = field.shape.element().unwrap_or(&Shape::Dynamic);
        let element = value.as_elements()?.first()?;
        convert_value(element, shape).into_secret_if(!value.marks().is_empty())
    } else {
        convert_value(value, &field.shape)
    };
    Some(property.into_secret_if(field.sensitive))
}

/// Converts a standalone value to the field's property, even if it is null.
#[must_use]
pub fn only(field: &Field, value: &Value) -> (String, PropertyValue) {
    (field.pulumi.to_string(), convert_value(value, &field.shape))
}

/// Converts a value without translating its Terraform names.
#[must_use]
pub(crate) fn as_it_is(value: &Value) -> PropertyValue {
    convert_value(value, &Shape::Dynamic)
}

fn is_empty_collection(value: &Value, field: &Field) -> bool {
    !matches!(field.shape, Shape::Object(_)) && value.children().next().is_none()
}

/// Converts a value, wrapping it as a secret if it is marked.
fn convert_value(value: &Value, shape: &Shape) -> PropertyValue {
    convert_unmarked(value, shape).into_secret_if(!value.marks().is_empty())
}

fn convert_unmarked(value: &Value, shape: &Shape) -> PropertyValue {
    match value.kind() {
        ValueKind::Null(_) => PropertyValue::Null,
        ValueKind::Unknown(..) => PropertyValue::Unknown,
        ValueKind::Bool(value) => PropertyValue::Bool(*value),
        ValueKind::Number(number) => convert_number(number),
        ValueKind::String(text) => PropertyValue::String(text.to_string()),
        ValueKind::List(_, items) | ValueKind::Set(_, items) | ValueKind::Tuple(items) => PropertyValue::Array(
            items.iter().enumerate().map(|(index, item)| convert_value(item, element_shape(shape, index))).collect(),
        ),
        ValueKind::Map(_, entries) => PropertyValue::Object(
            entries
                .iter()
                .map(|(key, value)| (key.to_string(), convert_value(value, element_shape(shape, 0))))
                .collect(),
        ),
        ValueKind::Object(attributes) => match shape {
            Shape::Object(names) => PropertyValue::Object(root(value, names)),
            // An object under a map shape is a map of blocks with dynamic content.
            shape => PropertyValue::Object(
                attributes
                    .iter()
                    .map(|(key, value)| (key.to_string(), convert_value(value, element_shape(shape, 0))))
                    .collect(),
            ),
        },
    }
}

/// Returns the shape of a collection's elements. `index` only matters for tuples.
pub(crate) fn element_shape(shape: &Shape, index: usize) -> &Shape {
    match shape {
        Shape::Tuple(elements) => elements.get(index).unwrap_or(&Shape::Dynamic),
        other => other.element().unwrap_or(&Shape::Dynamic),
    }
}

/// Returns the nearest double, or a string on overflow because the engine rejects infinity.
fn convert_number(number: &Number) -> PropertyValue {
    let double = number.to_f64();
    if double.is_finite() { PropertyValue::Number(double) } else { PropertyValue::String(number.to_string()) }
}

impl PropertyValue {
    pub(crate) fn into_secret_if(self, secret: bool) -> Self {
        if secret { self.into_secret() } else { self }
    }
}
