//! Ignores inputs that a bridged provider's schema does not define.
//!
//! See [`Conventions::ignores_unknown_properties`](crate::Conventions) for the reason.

use denobridge_core::hinted::Hinted;
use denobridge_sdk_gen::{ObjectNames, PropertyPath, PropertyStep, Shape};

use crate::property_value::{Output, PropertyMap, PropertyValue};
use crate::translate::similar;

/// Removes and returns the unknown properties.
pub(crate) fn take(inputs: &mut PropertyMap, fields: &ObjectNames) -> Vec<UnknownProperty> {
    let mut removed = Vec::new();
    take_from_object(inputs, fields, &mut PropertyPath::root(), &mut removed);
    removed
}

/// A property that the schema does not have.
pub(crate) struct UnknownProperty {
    path: PropertyPath,
    /// A similar valid name to suggest.
    similar: Option<String>,
}

impl UnknownProperty {
    pub(crate) fn warning(&self) -> String {
        let hint = self.similar.as_ref().map(|name| format!("did you mean `{name}`?"));
        Hinted::new(format!("ignoring unknown property `{}`", self.path)).or_optional_hint(hint).to_string()
    }
}

fn take_from_object(
    inputs: &mut PropertyMap,
    names: &ObjectNames,
    path: &mut PropertyPath,
    removed: &mut Vec<UnknownProperty>,
) {
    inputs.retain(|name, value| {
        // Names with two leading underscores belong to the engine. Null is equivalent to unset.
        if name.starts_with("__") || value.is_null() {
            return true;
        }

        path.push(PropertyStep::Name(name.as_str().into()));
        let field = names.by_pulumi(name);
        match field {
            Some(field) => take_from_value(value, &field.shape, path, removed),
            None => {
                let input_names = names.fields().filter(|field| field.is_input()).map(|field| &*field.pulumi);
                let similar = similar(name, input_names).map(str::to_owned);
                removed.push(UnknownProperty { path: path.clone(), similar });
            }
        }
        path.pop();

        field.is_some()
    });
}

fn take_from_value(
    value: &mut PropertyValue,
    shape: &Shape,
    path: &mut PropertyPath,
    removed: &mut Vec<UnknownProperty>,
) {
    match (value, shape) {
        (PropertyValue::Secret(inner) | PropertyValue::Output(Output { value: Some(inner), .. }), shape) => {
            take_from_value(inner, shape, path, removed);
        }
        (PropertyValue::Object(entries), Shape::Object(names)) => take_from_object(entries, names, path, removed),
        (PropertyValue::Object(entries), Shape::Map(element)) => {
            for (key, value) in entries {
                path.push(PropertyStep::Name(key.as_str().into()));
                take_from_value(value, element, path, removed);
                path.pop();
            }
        }
        (PropertyValue::Array(items), Shape::List(element) | Shape::Set(element)) => {
            for (index, value) in items.iter_mut().enumerate() {
                path.push(PropertyStep::Index(index));
                take_from_value(value, element, path, removed);
                path.pop();
            }
        }
        // A flattened list or set is represented by its single element.
        (value @ PropertyValue::Object(_), Shape::List(element) | Shape::Set(element)) => {
            take_from_value(value, element, path, removed);
        }
        _ => {}
    }
}
