//! Reduces a resource's stored values to those that its block may set. They stand in for the arguments that cannot be
//! evaluated. The state has no write-only values, so those are unknown.

use denobridge_pulumi::conversion::is_zero;
use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};
use denobridge_pulumi::translate::outputs;
use denobridge_sdk_gen::{Field, FieldSource, ObjectNames, Shape};
use serde_json::Value as Json;

use super::settings::evaluate_json;
use crate::address::Address;
use crate::terraform::origins::{Selector, Tracer, ValueOrigins};

/// Reduces the `settable` values of a resource to those that its block may set.
pub(super) fn configured_inputs(
    tracer: Tracer<'_>,
    address: &Address,
    names: &ObjectNames,
    settable: &PropertyMap,
) -> PropertyMap {
    InputFilter { tracer, address, path: Vec::new() }.filter_object(names, settable)
}

/// Returns the selector for an element of a value with this shape.
pub(super) fn element_selector(shape: &Shape, position: usize) -> Selector {
    match (shape, i64::try_from(position)) {
        (Shape::Set(_), _) | (_, Err(_)) => Selector::Element,
        (_, Ok(index)) => Selector::Index(index),
    }
}

struct InputFilter<'a> {
    tracer: Tracer<'a>,
    address: &'a Address,
    path: Vec<Selector>,
}

impl InputFilter<'_> {
    fn with_selector<T>(&mut self, selector: Selector, convert: impl FnOnce(&mut Self) -> T) -> T {
        self.path.push(selector);
        let converted = convert(self);
        self.path.pop();
        converted
    }

    fn filter_object(&mut self, names: &ObjectNames, entries: &PropertyMap) -> PropertyMap {
        let mut inputs = PropertyMap::new();
        for field in names.fields().filter(|field| field.is_input()) {
            let selector = Selector::Name(field.terraform.to_string());
            if let Some(value) = self.with_selector(selector, |this| this.filter_field(field, entries)) {
                inputs.insert(field.pulumi.to_string(), value);
            }
        }
        inputs
    }

    fn filter_field(&mut self, field: &Field, entries: &PropertyMap) -> Option<PropertyValue> {
        if field.write_only {
            return self.write_only_value(field);
        }
        let Some(value) = entries.get(&*field.pulumi).filter(|value| !value.is_null()) else {
            return if field.required { empty_value(field) } else { None };
        };

        if !field.required {
            let origins = self.tracer.trace_resource(self.address, &self.path);
            if is_unset(field, value, &origins) {
                return None;
            }
        }

        Some(self.filter_children(value, &field.shape))
    }

    fn write_only_value(&self, field: &Field) -> Option<PropertyValue> {
        let origins = self.tracer.trace_resource(self.address, &self.path);
        if !field.required && origins.single_value() == Some(&Json::Null) {
            return None;
        }

        // The state has no write-only values, so recover a top-level one from the literals in the configuration.
        let is_top_level = self.path.len() == 1;
        if is_top_level
            && let Some(body) = self.tracer.configuration.resource_body(self.address)
            && let Some(expression) = body.get(&*field.terraform)
        {
            let value = evaluate_json(expression, &field.shape, &mut |_| None);
            let (_, property) = outputs::only(field, &value);
            return Some(property);
        }

        Some(PropertyValue::Unknown)
    }

    fn filter_children(&mut self, value: &PropertyValue, shape: &Shape) -> PropertyValue {
        match (value, shape) {
            (PropertyValue::Secret(inner), _) => self.filter_children(inner, shape).into_secret(),
            (PropertyValue::Object(entries), Shape::Object(names)) => {
                PropertyValue::Object(self.filter_object(names, entries))
            }
            (PropertyValue::Object(entries), Shape::Map(element)) => {
                let mut filtered = PropertyMap::new();
                for (key, entry) in entries {
                    let selector = Selector::Name(key.clone());
                    let value = self.with_selector(selector, |this| this.filter_children(entry, element));
                    filtered.insert(key.clone(), value);
                }
                PropertyValue::Object(filtered)
            }
            // A list with at most one element is represented by that element.
            (PropertyValue::Object(_), Shape::List(element) | Shape::Set(element)) => {
                self.with_selector(Selector::Element, |this| this.filter_children(value, element))
            }
            (PropertyValue::Array(items), Shape::List(element) | Shape::Set(element)) => {
                let mut filtered = Vec::new();
                for (index, item) in items.iter().enumerate() {
                    let selector = element_selector(shape, index);
                    filtered.push(self.with_selector(selector, |this| this.filter_children(item, element)));
                }
                PropertyValue::Array(filtered)
            }
            _ => value.clone(),
        }
    }
}

/// Returns the empty value of the field's type, which a provider may have stored as null.
fn empty_value(field: &Field) -> Option<PropertyValue> {
    match &field.shape {
        _ if field.flattened || field.is_id => None,
        Shape::String => Some("".into()),
        Shape::List(_) | Shape::Set(_) => Some(PropertyValue::Array(Vec::new())),
        Shape::Map(_) => Some(PropertyValue::Object(PropertyMap::new())),
        _ => None,
    }
}

/// Returns `true` if the argument was null, so that the provider chose the stored value.
pub(super) fn is_unset(field: &Field, value: &PropertyValue, origins: &ValueOrigins) -> bool {
    let is_block = matches!(field.source, FieldSource::Block(_));

    // A non-zero value is the provider's choice only if the argument is absent regardless of any variable.
    if !is_zero(value, &field.shape) {
        let is_absent = if is_block { origins.is_empty() } else { origins.single_value() == Some(&Json::Null) };
        return is_absent && origins.variables.is_empty();
    }

    // Many providers store a zero value for null, so the argument was unset if it can be null but cannot be zero. The
    // strings "0" and "false" count as zero, since Terraform converts them.
    let may_be_zero = origins.constants.iter().any(|constant| match constant {
        Json::Null => false,
        Json::String(text) => matches!(text.as_str(), "" | "0" | "false"),
        other => *other == false || other.as_f64() == Some(0.0) || other.is_array(),
    });
    is_block || (!origins.is_open && origins.constants.contains(&Json::Null) && !may_be_zero)
}
