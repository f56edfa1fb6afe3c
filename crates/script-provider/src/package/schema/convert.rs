//! Converts values between attributes and scripts, renaming fields and omitting unset ones.

use std::fmt;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value, ValueKind};

use super::shape::{Property, Shape};

/// A script value that does not match its schema. Never includes the value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::package) struct TypeMismatch {
    /// The path, with the script's names: `zone.name`, `ports[0]`.
    pub path: String,
    /// The expected type.
    pub expected: &'static str,
    /// The actual type, or `None` if the value is missing.
    pub actual: Option<&'static str>,
}

impl TypeMismatch {
    /// Prepends a step to the path.
    pub(crate) fn with_parent(mut self, step: &str) -> Self {
        let separator = if self.path.is_empty() || self.path.starts_with('[') { "" } else { "." };
        self.path = format!("{step}{separator}{}", self.path);
        self
    }
}

impl fmt::Display for TypeMismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let location = if self.path.is_empty() { String::new() } else { format!("`{}` ", self.path) };
        match self.actual {
            Some(actual) => write!(f, "{location}must be {}, not {actual}", self.expected),
            None => write!(f, "{location}is missing (expected {})", self.expected),
        }
    }
}

/// How to treat a missing required field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::package) enum OnMissing {
    /// Accept it as null.
    UseNull,
    /// Report a mismatch.
    Report,
}

/// Converts attributes to a script object, with only the properties for which `include` returns `true`.
pub(in crate::package) fn to_script_object(
    properties: &[Property],
    object: &Value,
    include: &dyn Fn(&Property) -> bool,
) -> Value {
    if !object.is_known() {
        return Value::unknown(Type::Dynamic).with_marks(object.marks());
    }
    if object.is_null() {
        return Value::null(Type::Dynamic);
    }

    let fields = properties.iter().filter(|property| include(property)).filter_map(|property| {
        let value = match object.attribute(&property.terraform) {
            Some(value) if !value.is_null() => to_script(&property.shape, value),
            _ if property.is_null_if_absent() => Value::null(Type::Dynamic),
            _ => return None,
        };
        Some((Arc::clone(&property.script), value))
    });
    Value::object(fields).with_marks(object.marks())
}

/// Converts an attribute value for a script.
pub(in crate::package) fn to_script(shape: &Shape, value: &Value) -> Value {
    match (shape, value.kind()) {
        (_, ValueKind::Null(_)) => value.clone(),
        (Shape::Object(properties), _) => to_script_object(properties, value, &|_| true),
        (_, ValueKind::Unknown(..)) => value.clone(),
        // A collection only needs rebuilding if it contains objects, whose fields must be renamed.
        (Shape::List(element), _) if element.contains_object() => {
            let items = value.as_elements().unwrap_or_default().iter().map(|item| to_script(element, item));
            Value::tuple(items.collect::<Vec<_>>()).with_marks(value.marks())
        }
        (Shape::Map(element), _) if element.contains_object() => {
            let entries =
                value.as_entries().into_iter().flatten().map(|(key, item)| (Arc::clone(key), to_script(element, item)));
            Value::object(entries.collect::<Vec<_>>()).with_marks(value.marks())
        }
        _ => value.clone(),
    }
}

/// Converts a script value to an attribute value.
///
/// Any nested value of the wrong type becomes null and is recorded in `mismatches`.
pub(in crate::package) fn from_script(
    shape: &Shape,
    value: &Value,
    missing: OnMissing,
    mismatches: &mut Vec<TypeMismatch>,
) -> Value {
    let ty = shape.ty();
    let converted = match (shape, value.kind()) {
        (_, ValueKind::Null(_)) => Value::null(ty),
        (_, ValueKind::Unknown(..)) => Value::unknown(ty),
        (Shape::Dynamic { .. }, _)
        | (Shape::String, ValueKind::String(_))
        | (Shape::Bool, ValueKind::Bool(_))
        | (Shape::Number { integer: false }, ValueKind::Number(_)) => return value.clone(),
        (Shape::Number { integer: true }, ValueKind::Number(number)) if number.is_integer() => return value.clone(),
        (Shape::List(element), ValueKind::List(_, items) | ValueKind::Set(_, items) | ValueKind::Tuple(items)) => {
            let items = items.iter().enumerate().map(|(index, item)| {
                convert_nested(&format!("[{index}]"), mismatches, |mismatches| {
                    from_script(element, item, missing, mismatches)
                })
            });
            Value::list(element.ty(), items.collect::<Vec<_>>())
        }
        (Shape::Map(element), ValueKind::Map(_, entries) | ValueKind::Object(entries)) => {
            let entries = entries.iter().map(|(key, item)| {
                let value = convert_nested(&format!("[{key:?}]"), mismatches, |mismatches| {
                    from_script(element, item, missing, mismatches)
                });
                (Arc::clone(key), value)
            });
            Value::map(element.ty(), entries.collect::<Vec<_>>())
        }
        (Shape::Object(properties), ValueKind::Map(_, entries) | ValueKind::Object(entries)) => {
            let fields = properties.iter().map(|property| {
                let value = entries.get(&property.script);
                (Arc::clone(&property.terraform), convert_field(property, value, missing, mismatches))
            });
            Value::object(fields.collect::<Vec<_>>())
        }
        _ => {
            mismatches.push(TypeMismatch {
                path: String::new(),
                expected: shape.display_name(),
                actual: Some(describe_kind(value)),
            });
            Value::null(ty)
        }
    };

    converted.with_marks(value.marks())
}

/// Converts one field of a script object to an attribute value.
pub(in crate::package) fn convert_field(
    property: &Property,
    value: Option<&Value>,
    missing: OnMissing,
    mismatches: &mut Vec<TypeMismatch>,
) -> Value {
    convert_nested(&property.script, mismatches, |mismatches| {
        if let Some(value) = value
            && !value.is_null()
        {
            return from_script(&property.shape, value, missing, mismatches);
        }

        let is_required = property.required && !property.nullable && !property.metadata.unreadable;
        if is_required && missing == OnMissing::Report {
            mismatches.push(TypeMismatch {
                path: String::new(),
                expected: property.shape.display_name(),
                actual: None,
            });
        }
        Value::null(property.shape.ty())
    })
}

/// Converts a nested value, and prefixes the paths of its mismatches with `step`.
pub(in crate::package) fn convert_nested(
    step: &str,
    mismatches: &mut Vec<TypeMismatch>,
    convert: impl FnOnce(&mut Vec<TypeMismatch>) -> Value,
) -> Value {
    let mut nested_mismatches = Vec::new();
    let value = convert(&mut nested_mismatches);
    mismatches.extend(nested_mismatches.into_iter().map(|mismatch| mismatch.with_parent(step)));
    value
}

/// Fills in the defaults of omitted properties.
pub(in crate::package) fn with_defaults(shape: &Shape, value: &Value) -> Value {
    match (shape, value.kind()) {
        (Shape::Object(properties), _) => object_with_defaults(properties, value),
        (Shape::List(element), ValueKind::List(ty, items)) if element.contains_object() => {
            let items = items.iter().map(|item| with_defaults(element, item));
            Value::list(ty.clone(), items.collect::<Vec<_>>()).with_marks(value.marks())
        }
        (Shape::Map(element), ValueKind::Map(ty, entries)) if element.contains_object() => {
            let entries = entries.iter().map(|(key, item)| (Arc::clone(key), with_defaults(element, item)));
            Value::map(ty.clone(), entries.collect::<Vec<_>>()).with_marks(value.marks())
        }
        _ => value.clone(),
    }
}

/// Like [`with_defaults`], for an object. A null or unknown object is unchanged.
pub(in crate::package) fn object_with_defaults(properties: &[Property], object: &Value) -> Value {
    if object.is_null() || !object.is_known() {
        return object.clone();
    }

    let mut object = object.clone();
    for property in properties {
        let value = match (object.attribute(&property.terraform), &property.metadata.default) {
            (Some(value), _) if !value.is_null() => with_defaults(&property.shape, value),
            (_, Some(default)) => default.clone(),
            (_, None) => continue,
        };
        object = object.with_attribute(Arc::clone(&property.terraform), value);
    }
    object
}

fn describe_kind(value: &Value) -> &'static str {
    match value.kind() {
        ValueKind::Null(_) => "null",
        ValueKind::Unknown(..) => "unknown",
        ValueKind::Bool(_) => "a boolean",
        ValueKind::Number(number) if number.is_integer() => "a number",
        ValueKind::Number(_) => "a fractional number",
        ValueKind::String(_) => "a string",
        ValueKind::List(..) | ValueKind::Set(..) | ValueKind::Tuple(_) => "an array",
        ValueKind::Map(..) | ValueKind::Object(_) => "an object",
    }
}
