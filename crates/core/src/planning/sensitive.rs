//! Marks values that a schema declares sensitive.

use std::sync::Arc;

use super::compare::with_elements;
use crate::cty::{Marks, Value};
use crate::schema::{Attribute, AttributeType, Block, Nesting};

/// Returns `true` if the attribute or any attribute inside it is sensitive or write-only.
#[must_use]
pub fn is_sensitive(attribute: &Attribute) -> bool {
    if attribute.sensitive || attribute.write_only {
        return true;
    }

    match &attribute.ty {
        AttributeType::Plain(_) => false,
        AttributeType::Nested(nested) => nested.attributes.iter().any(is_sensitive),
    }
}

/// Marks all sensitive and write-only attributes so that output hides them. Null values stay unmarked.
#[must_use]
pub fn mark_sensitive(block: &Block, value: &Value) -> Value {
    let sensitive = block.attributes.iter().filter(|attribute| is_sensitive(attribute));
    let mut value = sensitive.fold(value.clone(), mark_attribute);

    for nested in &block.blocks {
        let Some(content) = value.attribute(&nested.name) else { continue };
        let marked = match nested.nesting {
            Nesting::Single | Nesting::Group => mark_sensitive(&nested.block, content),
            Nesting::List | Nesting::Set | Nesting::Map => {
                let elements = content.children().map(|element| mark_sensitive(&nested.block, element)).collect();
                with_elements(content, elements)
            }
        };
        value = value.with_attribute(Arc::clone(&nested.name), marked);
    }

    value
}

/// Marks the sensitive parts of one attribute of `object`.
fn mark_attribute(object: Value, attribute: &Attribute) -> Value {
    let Some(value) = object.attribute(&attribute.name) else { return object };
    let marked = mark_attribute_value(attribute, value);
    object.with_attribute(Arc::clone(&attribute.name), marked)
}

fn mark_attribute_value(attribute: &Attribute, value: &Value) -> Value {
    if value.is_null() {
        return value.clone();
    }
    if attribute.sensitive || attribute.write_only {
        return value.clone().with_marks(Marks::SENSITIVE);
    }

    let AttributeType::Nested(nested) = &attribute.ty else { return value.clone() };
    let mark_object = |object: &Value| {
        let sensitive = nested.attributes.iter().filter(|attribute| is_sensitive(attribute));
        sensitive.fold(object.clone(), mark_attribute)
    };

    match nested.nesting {
        Nesting::Single | Nesting::Group => mark_object(value),
        Nesting::List | Nesting::Set | Nesting::Map => {
            with_elements(value, value.children().map(mark_object).collect())
        }
    }
}
