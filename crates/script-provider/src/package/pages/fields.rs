//! Lists the declared fields of dynamic values as nested attributes, for documentation only.

use std::sync::Arc;

use denobridge_core::cty::Type;
use denobridge_core::schema::{Attribute, AttributeType, NestedObject, Nesting};

use crate::package::schema::{AttributeRole, Property, Shape, build_attribute};

/// Adds the fields of each dynamic attribute, at any depth. The attributes were built from `properties`.
pub(super) fn list_dynamic_fields(attributes: &mut [Attribute], properties: &[Property]) {
    for attribute in attributes {
        let Some(property) = find_property(attribute, properties) else { continue };

        if let AttributeType::Nested(nested) = &mut attribute.ty {
            let children = property.shape.properties().map_or(&[][..], |children| children);
            list_dynamic_fields(&mut nested.attributes, children);
        } else {
            expand_attribute(attribute, &property.shape);
        }
    }
}

/// Returns the property that `attribute` was built from.
pub(super) fn find_property<'p>(attribute: &Attribute, properties: &'p [Property]) -> Option<&'p Property> {
    let name = attribute.annotations.as_ref()?.script_name.as_ref()?;
    properties.iter().find(|property| property.script == *name)
}

fn expand_attribute(attribute: &mut Attribute, shape: &Shape) {
    let Shape::Dynamic { declared, .. } = shape else { return };
    if declared.is_empty() {
        return;
    }

    if let Some(annotations) = &mut attribute.annotations {
        Arc::make_mut(annotations).union_of = display_types(shape);
    }

    let fields = merge_objects(&shape.declared_objects());
    if fields.is_empty() {
        return;
    }

    let is_output = attribute.computed && !attribute.optional;
    let role = if is_output { AttributeRole::Computed { sensitive: false } } else { AttributeRole::Input };
    let mut attributes: Vec<_> = fields.iter().map(|field| build_attribute(field, role)).collect();
    list_dynamic_fields(&mut attributes, &fields);

    let is_renamed = shape.declared().properties().is_some();
    if is_output && !is_renamed {
        use_declared_names(&mut attributes);
    }
    attribute.ty = AttributeType::Nested(NestedObject { nesting: Nesting::Single, attributes });
}

/// Gives the fields of an output the names that the script declares.
fn use_declared_names(attributes: &mut [Attribute]) {
    for attribute in attributes {
        if let Some(name) = attribute.annotations.as_ref().and_then(|annotations| annotations.script_name.clone()) {
            attribute.name = name;
        }
        if let AttributeType::Nested(nested) = &mut attribute.ty {
            use_declared_names(&mut nested.attributes);
        }
    }
}

/// Returns the distinct types of a value. Unlike in the schema, an object with declared fields is not a map.
fn display_types(shape: &Shape) -> Vec<Type> {
    let all = match shape {
        Shape::Object(_) => vec![Type::object::<&str>([])],
        Shape::List(element) => vec![Type::list(display_type(element))],
        Shape::Map(element) => vec![Type::map(display_type(element))],
        Shape::Dynamic { declared, .. } if !declared.is_empty() => declared.iter().flat_map(display_types).collect(),
        Shape::Dynamic { union_of, .. } if !union_of.is_empty() => union_of.clone(),
        other => vec![other.ty()],
    };

    let mut distinct = Vec::new();
    for ty in all {
        if !distinct.contains(&ty) {
            distinct.push(ty);
        }
    }
    distinct
}

fn display_type(shape: &Shape) -> Type {
    match display_types(shape).as_slice() {
        [only] => only.clone(),
        _ => Type::Dynamic,
    }
}

/// Combines the fields of alternative objects. A field is required only if every alternative requires it.
fn merge_objects(objects: &[&[Property]]) -> Vec<Property> {
    let mut fields: Vec<Property> = Vec::new();
    for property in objects.iter().copied().flatten() {
        match fields.iter_mut().find(|field| field.script == property.script) {
            Some(field) => merge_field(field, property),
            None => fields.push(property.clone()),
        }
    }

    for field in &mut fields {
        let is_required = |property: &Property| property.script == field.script && property.required;
        field.required = objects.iter().all(|object| object.iter().any(is_required));
    }
    fields
}

fn merge_field(field: &mut Property, other: &Property) {
    if field.shape != other.shape {
        field.shape = Shape::Dynamic { union_of: Vec::new(), declared: vec![field.shape.clone(), other.shape.clone()] };
    }
    field.nullable |= other.nullable;

    let metadata = &mut field.metadata;
    metadata.sensitive |= other.metadata.sensitive;
    if metadata.default != other.metadata.default {
        metadata.default = None;
    }

    // An empty list allows any value.
    if metadata.allowed.is_empty() || other.metadata.allowed.is_empty() {
        metadata.allowed.clear();
        return;
    }
    for value in &other.metadata.allowed {
        if !metadata.allowed.contains(value) {
            metadata.allowed.push(value.clone());
        }
    }
}
