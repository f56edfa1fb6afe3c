//! Converts Pulumi property values to Terraform values.

use std::sync::Arc;

use denobridge_core::cty::{Marks, Number, Type, Value, convert, unify};
use denobridge_core::schema::Nesting;
use denobridge_sdk_gen::{Field, FieldSource, ObjectNames, Shape};

use super::declared::{self, Spelling};
use super::{TranslateError, TranslateErrorKind};
use crate::property_value::{Asset, AssetContent, Output, PropertyMap, PropertyValue, ResourceReferenceId};

/// The source of the values, which determines how strictly they are validated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// A program's inputs: names must exist and be settable.
    Program,
    /// Stored outputs: the ID is included and unknown names are ignored.
    State,
}

/// Converts top-level properties to a Terraform object. Each invalid property produces an error and is left unset.
#[must_use]
pub fn root(properties: &PropertyMap, names: &ObjectNames, origin: Origin) -> (Value, Vec<TranslateError>) {
    let mut errors = Vec::new();
    let mut attributes = Vec::new();

    for field in names.fields() {
        // A program cannot set the resource's ID, and a state must not hold write-only values.
        let property = match origin {
            Origin::Program if field.is_id => None,
            Origin::State if field.write_only => None,
            _ => find_property(properties, names, field),
        };

        let value = value_in(names, field, property, origin).unwrap_or_else(|error| {
            errors.push(error.prepend_key(&field.pulumi));
            unset_value(field)
        });
        attributes.push((Arc::clone(&field.terraform), value));
    }

    // Extra properties are valid in a state, which also holds metadata and the outputs of older schemas.
    if origin == Origin::Program {
        errors.extend(unexpected_properties(properties, names));
    }

    (Value::object(attributes), errors)
}

/// Finds a field's property under its current name or, if that is unset, its [old name](ObjectNames::old_name).
pub(crate) fn find_property<'p>(
    properties: &'p PropertyMap,
    names: &ObjectNames,
    field: &Field,
) -> Option<&'p PropertyValue> {
    let current = properties.get(&*field.pulumi);
    if current.is_some_and(|value| !value.is_null()) {
        return current;
    }

    names.old_name(field).and_then(|name| properties.get(name)).or(current)
}

/// Returns an error for each property that programs may not set.
#[must_use]
pub(crate) fn unexpected_properties(properties: &PropertyMap, names: &ObjectNames) -> Vec<TranslateError> {
    properties.iter().filter_map(|(name, value)| check_settable(name, value, names)).collect()
}

/// Converts array elements individually, so their types can differ.
///
/// # Errors
/// See [`TranslateErrorKind`].
pub fn elements(field: &Field, property: Option<&PropertyValue>, origin: Origin) -> Result<Vec<Value>, TranslateError> {
    let element = field.shape.element().unwrap_or(&Shape::Dynamic);
    let ty = field.ty.element().cloned().unwrap_or(Type::Dynamic);
    let secret = property.is_some_and(PropertyValue::is_secret);
    let marks = if secret { Marks::SECRET } else { Marks::NONE };

    match property.map(PropertyValue::plain) {
        None | Some(PropertyValue::Null) => Ok(Vec::new()),
        // The length is unknown. One unknown element is enough to signal that.
        Some(PropertyValue::Unknown) => Ok(vec![Value::unknown(ty).with_marks(marks)]),
        Some(PropertyValue::Array(items)) => items
            .iter()
            .enumerate()
            .map(|(index, item)| {
                let value = convert_value(item, element, &ty, origin).map_err(|error| error.prepend_index(index))?;
                Ok(value.with_marks(marks))
            })
            .collect(),
        Some(other) => kind_mismatch("an array", other),
    }
}

/// Returns an error if the program cannot set this property. Names with two leading underscores belong to the engine.
fn check_settable(name: &str, value: &PropertyValue, names: &ObjectNames) -> Option<TranslateError> {
    if name.starts_with("__") || value.is_null() {
        return None;
    }

    match names.by_pulumi(name) {
        Some(field) if field.is_input() => None,
        Some(_) => Some(TranslateError::new(TranslateErrorKind::ReadOnly).prepend_key(name)),
        None => {
            let known = names.fields().filter(|field| field.is_input()).map(|field| field.pulumi.to_string()).collect();
            let problem = TranslateErrorKind::UnknownProperty { name: name.to_owned(), known };
            Some(TranslateError::new(problem).prepend_key(name))
        }
    }
}

/// Like [`field_value`], but also renames the contents of a dynamic field for which `names` declares a type.
pub(crate) fn value_in(
    names: &ObjectNames,
    field: &Field,
    property: Option<&PropertyValue>,
    origin: Origin,
) -> Result<Value, TranslateError> {
    let (Some(declared), Some(property)) = (names.declared_type(field), property) else {
        return field_value(field, property, origin);
    };

    let spelling = if field.is_input() { Spelling::Script } else { Spelling::Terraform };
    let mut property = property.clone();
    declared::rename(&mut property, &declared.shape, spelling);

    field_value(field, Some(&property), origin)
}

/// Converts one property to the value of its attribute or block.
///
/// # Errors
/// See [`TranslateErrorKind`].
pub(crate) fn field_value(
    field: &Field,
    property: Option<&PropertyValue>,
    origin: Origin,
) -> Result<Value, TranslateError> {
    let Some(property) = property.filter(|property| !property.is_null()) else { return Ok(unset_value(field)) };

    // Pulumi represents a flattened collection as its single element, so wrap the element again.
    if field.flattened
        && let Some(element) = field.shape.element()
    {
        let element_type = field.ty.element().cloned().unwrap_or(Type::Dynamic);
        let value = convert_value(property, element, &element_type, origin)?;
        return build_collection(&field.shape, &field.ty, vec![value]);
    }

    convert_value(property, &field.shape, &field.ty, origin)
}

/// Returns the value of an unset attribute or block.
pub(crate) fn unset_value(field: &Field) -> Value {
    let FieldSource::Block(nesting) = field.source else { return Value::null(field.ty.clone()) };
    match (nesting, &field.shape) {
        (Nesting::Group, Shape::Object(names)) => {
            Value::object(names.fields().map(|inner| (Arc::clone(&inner.terraform), unset_value(inner))))
        }
        (Nesting::List | Nesting::Set | Nesting::Map, shape) => empty_collection(shape, &field.ty),
        _ => Value::null(field.ty.clone()),
    }
}

fn empty_collection(shape: &Shape, ty: &Type) -> Value {
    match (shape, ty) {
        (_, Type::List(element)) => Value::list((**element).clone(), []),
        (_, Type::Set(element)) => Value::set((**element).clone(), []),
        (_, Type::Map(element)) => Value::map::<&str>((**element).clone(), []),
        // Blocks with dynamic content have no collection type. Terraform represents them as tuples and objects.
        (Shape::Map(_), _) => Value::object::<Arc<str>>([]),
        _ => Value::tuple([]),
    }
}

fn convert_value(value: &PropertyValue, shape: &Shape, ty: &Type, origin: Origin) -> Result<Value, TranslateError> {
    match value {
        PropertyValue::Secret(inner) => Ok(convert_value(inner, shape, ty, origin)?.with_marks(Marks::SECRET)),
        PropertyValue::Output(Output { value, secret, .. }) => {
            let marks = if *secret { Marks::SECRET } else { Marks::NONE };
            let value = match value {
                Some(inner) => convert_value(inner, shape, ty, origin)?,
                None => Value::unknown(ty.clone()),
            };
            Ok(value.with_marks(marks))
        }
        PropertyValue::Unknown => Ok(Value::unknown(ty.clone())),
        PropertyValue::Null => Ok(Value::null(ty.clone())),
        PropertyValue::Asset(asset) => asset_text(asset).and_then(|text| convert_value(&text, shape, ty, origin)),
        // Terraform has no resource references, so pass the resource's ID.
        PropertyValue::Resource(reference) => match &reference.id {
            Some(ResourceReferenceId::Known(id)) => {
                convert_value(&PropertyValue::String(id.clone()), shape, ty, origin)
            }
            Some(ResourceReferenceId::Unknown) => Ok(Value::unknown(ty.clone())),
            None => unsupported("a component resource", " because it has no ID"),
        },
        PropertyValue::Archive(_) => unsupported("an archive", ""),
        PropertyValue::Bytes(_) => unsupported("a non-UTF-8 string", ""),
        plain => match shape {
            Shape::String => convert_string(plain),
            Shape::Number => convert_number(plain),
            Shape::Bool => convert_bool(plain),
            Shape::Dynamic => convert_dynamic(plain),
            Shape::List(element) | Shape::Set(element) => convert_array(plain, shape, element, ty, origin),
            Shape::Map(element) => convert_map(plain, element, ty, origin),
            Shape::Object(names) => convert_object(plain, names, origin),
            Shape::Tuple(elements) => convert_tuple(plain, elements, ty, origin),
        },
    }
}

fn unsupported<T>(kind: &'static str, reason: &'static str) -> Result<T, TranslateError> {
    Err(TranslateError::new(TranslateErrorKind::Unsupported(kind, reason)))
}

fn kind_mismatch<T>(expected: &'static str, value: &PropertyValue) -> Result<T, TranslateError> {
    Err(TranslateError::new(TranslateErrorKind::Kind { expected, found: value.kind_name() }))
}

/// Returns an asset's content, which is unknown if the engine sent only a hash. [`crate::assets`] has already loaded
/// files.
fn asset_text(asset: &Asset) -> Result<PropertyValue, TranslateError> {
    match &asset.content {
        Some(AssetContent::Text(text)) => Ok(PropertyValue::String(text.clone())),
        None => Ok(PropertyValue::Unknown),
        Some(AssetContent::Path(_)) => unsupported("a file asset", " because its contents were not loaded"),
        Some(AssetContent::Uri(_)) => unsupported("a remote asset", "; download the file in your program instead"),
    }
}

/// Converts a double using its shortest decimal representation.
#[must_use]
pub fn exact(double: f64) -> Option<Number> {
    // Display never writes an exponent, and writes the shortest digits that read back as the same double.
    if double.is_finite() { double.to_string().parse().ok() } else { None }
}

fn convert_string(value: &PropertyValue) -> Result<Value, TranslateError> {
    match value {
        PropertyValue::String(text) => Ok(Value::string(text)),
        PropertyValue::Bool(value) => Ok(Value::string(value.to_string())),
        PropertyValue::Number(double) => match exact(*double) {
            Some(number) => Ok(Value::string(number.to_string())),
            None => Err(TranslateError::new(TranslateErrorKind::NotFinite)),
        },
        other => kind_mismatch("a string", other),
    }
}

fn convert_number(value: &PropertyValue) -> Result<Value, TranslateError> {
    match value {
        PropertyValue::Number(double) => match exact(*double) {
            Some(number) => Ok(Value::number(number)),
            None => Err(TranslateError::new(TranslateErrorKind::NotFinite)),
        },
        // Some SDKs send an empty string for an unset number.
        PropertyValue::String(text) if text.is_empty() => Ok(Value::null(Type::Number)),
        // Programs pass numbers beyond double precision as strings.
        PropertyValue::String(text) => match text.parse::<Number>() {
            Ok(number) => Ok(Value::number(number)),
            Err(_) => Err(TranslateError::new(TranslateErrorKind::NotANumber)),
        },
        other => kind_mismatch("a number", other),
    }
}

fn convert_bool(value: &PropertyValue) -> Result<Value, TranslateError> {
    match value {
        PropertyValue::Bool(value) => Ok(Value::bool(*value)),
        PropertyValue::String(text) if text == "true" => Ok(Value::bool(true)),
        PropertyValue::String(text) if text == "false" => Ok(Value::bool(false)),
        other => kind_mismatch("a boolean", other),
    }
}

fn convert_dynamic(value: &PropertyValue) -> Result<Value, TranslateError> {
    let convert_child = |value: &PropertyValue| convert_value(value, &Shape::Dynamic, &Type::Dynamic, Origin::Program);

    // Without a schema, elements may differ in type. Use tuples and objects, because lists and maps forbid that.
    match value {
        PropertyValue::Bool(_) => convert_bool(value),
        PropertyValue::Number(_) => convert_number(value),
        PropertyValue::Array(items) => {
            let items: Vec<_> = items
                .iter()
                .enumerate()
                .map(|(index, item)| convert_child(item).map_err(|error| error.prepend_index(index)))
                .collect::<Result<_, _>>()?;
            Ok(Value::tuple(items))
        }
        PropertyValue::Object(entries) => {
            let entries = entries.iter().map(|(key, value)| match convert_child(value) {
                Ok(value) => Ok((key.as_str(), value)),
                Err(error) => Err(error.prepend_key(key)),
            });
            Ok(Value::object(entries.collect::<Result<Vec<_>, _>>()?))
        }
        other => convert_string(other),
    }
}

fn convert_array(
    value: &PropertyValue,
    shape: &Shape,
    element: &Shape,
    ty: &Type,
    origin: Origin,
) -> Result<Value, TranslateError> {
    let PropertyValue::Array(items) = value else { return kind_mismatch("an array", value) };
    let element_type = ty.element().cloned().unwrap_or_else(|| element.ty());

    let mut values = Vec::with_capacity(items.len());
    for (index, item) in items.iter().enumerate() {
        let value = convert_value(item, element, &element_type, origin).map_err(|error| error.prepend_index(index))?;
        values.push(value);
    }

    build_collection(shape, ty, values)
}

/// Builds a list or set, or a tuple for blocks with dynamic content.
fn build_collection(shape: &Shape, ty: &Type, items: Vec<Value>) -> Result<Value, TranslateError> {
    let Some(element) = ty.element() else { return Ok(Value::tuple(items)) };
    let (element, items) = unify_element_types(element, items)?;
    Ok(match shape {
        Shape::Set(_) => Value::set(element, items),
        _ => Value::list(element, items),
    })
}

/// Unifies the element types of a collection whose schema type is dynamic.
fn unify_element_types(element: &Type, items: Vec<Value>) -> Result<(Type, Vec<Value>), TranslateError> {
    if !element.has_dynamic() || items.is_empty() {
        return Ok((element.clone(), items));
    }

    let mixed_elements_error = || TranslateError::new(TranslateErrorKind::MixedElements);
    let types: Vec<Type> = items.iter().map(Value::ty).collect();
    let common = unify::unify(&types, false).ok_or_else(mixed_elements_error)?;

    let items = items
        .iter()
        .map(|item| convert::convert(item, &common).map_err(|_| mixed_elements_error()))
        .collect::<Result<_, _>>()?;
    Ok((common, items))
}

fn convert_map(value: &PropertyValue, element: &Shape, ty: &Type, origin: Origin) -> Result<Value, TranslateError> {
    let PropertyValue::Object(entries) = value else { return kind_mismatch("an object", value) };
    let element_type = ty.element().cloned().unwrap_or_else(|| element.ty());

    let mut keys = Vec::new();
    let mut values = Vec::new();
    for (key, value) in entries {
        keys.push(key.as_str());
        values.push(convert_value(value, element, &element_type, origin).map_err(|error| error.prepend_key(key))?);
    }

    // A map of blocks with dynamic content has no element type. Terraform represents it as an object.
    let Some(element) = ty.element() else { return Ok(Value::object(keys.into_iter().zip(values))) };
    let (element, values) = unify_element_types(element, values)?;
    Ok(Value::map(element, keys.into_iter().zip(values)))
}

fn convert_object(value: &PropertyValue, names: &ObjectNames, origin: Origin) -> Result<Value, TranslateError> {
    let PropertyValue::Object(entries) = value else { return kind_mismatch("an object", value) };
    if origin == Origin::Program
        && let Some(error) = entries.iter().find_map(|(name, value)| check_settable(name, value, names))
    {
        return Err(error);
    }

    let mut attributes = Vec::new();
    for field in names.fields() {
        let property = find_property(entries, names, field);
        let value = value_in(names, field, property, origin).map_err(|error| error.prepend_key(&field.pulumi))?;
        attributes.push((Arc::clone(&field.terraform), value));
    }

    Ok(Value::object(attributes))
}

fn convert_tuple(value: &PropertyValue, shapes: &[Shape], ty: &Type, origin: Origin) -> Result<Value, TranslateError> {
    let PropertyValue::Array(items) = value else { return kind_mismatch("an array", value) };
    if items.len() != shapes.len() {
        let problem = TranslateErrorKind::Length { expected: shapes.len(), found: items.len() };
        return Err(TranslateError::new(problem));
    }

    let mut values = Vec::with_capacity(items.len());
    for (index, (item, shape)) in items.iter().zip(shapes).enumerate() {
        let element_type = match ty {
            Type::Tuple(elements) => elements.get(index).cloned().unwrap_or(Type::Dynamic),
            _ => shape.ty(),
        };
        let value = convert_value(item, shape, &element_type, origin).map_err(|error| error.prepend_index(index))?;
        values.push(value);
    }

    Ok(Value::tuple(values))
}
