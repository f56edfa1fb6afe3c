//! Finds the object types that SDKs declare although Terraform's schema has a dynamic value in their place.

use std::sync::Arc;

use denobridge_core::schema::Nesting;
use denobridge_sdk_gen::names::{DeclaredObject, DeclaredObjects};

use crate::package::Description;
use crate::package::guarantees::read_properties;
use crate::package::schema::{AttributeRole, Property, Shape, build_attribute};

/// Returns the objects in a script's inputs and outputs.
pub(super) fn of_script(description: &Description) -> DeclaredObjects {
    let props = read_properties(&[&description.props]);
    let write_only = read_properties(&[&description.write_only_props]);
    let outputs = read_properties(&[&description.state, &description.sensitive_state]);

    // A prop and an output of the same name are one attribute, which the prop describes.
    let mut objects = of_properties(&outputs, AttributeRole::Computed { sensitive: false });
    objects.extend(of_properties(&write_only, AttributeRole::WriteOnly));
    objects.extend(of_properties(&props, AttributeRole::Input));

    // One type cannot describe both if they disagree.
    for output in &outputs {
        let prop = props.iter().find(|prop| prop.script == output.script);
        if prop.is_some_and(|prop| prop.shape.declared().ty() != output.shape.declared().ty()) {
            objects.remove(&output.script);
        }
    }

    objects
}

/// Returns the objects in `properties`.
pub(super) fn of_properties(properties: &[Property], role: AttributeRole) -> DeclaredObjects {
    find_objects(properties, role, false)
}

fn find_objects(properties: &[Property], role: AttributeRole, is_in_dynamic: bool) -> DeclaredObjects {
    properties
        .iter()
        .filter_map(|property| Some((Arc::clone(&property.script), of_property(property, role, is_in_dynamic)?)))
        .collect()
}

fn of_property(property: &Property, role: AttributeRole, is_in_dynamic: bool) -> Option<DeclaredObject> {
    let shape = property.shape.declared();
    let fields = shape.properties()?;

    let is_dynamic = matches!(property.shape, Shape::Dynamic { .. });
    let is_in_dynamic = is_in_dynamic || is_dynamic;

    let mut object = DeclaredObject {
        nested: find_objects(fields, role, is_in_dynamic),
        // Only a dynamic value can carry undeclared fields to the script.
        is_open: is_in_dynamic && fields.iter().any(|field| field.metadata.has_open_parent),
        ..DeclaredObject::default()
    };
    if is_dynamic {
        object.collections = collections(shape);
        object.attributes = fields.iter().map(|field| build_attribute(field, role)).collect();
    }
    Some(object)
}

/// Returns the lists and maps around the innermost element, outermost first.
fn collections(mut shape: &Shape) -> Vec<Nesting> {
    let mut collections = Vec::new();
    loop {
        let (nesting, element) = match shape {
            Shape::List(element) => (Nesting::List, element),
            Shape::Map(element) => (Nesting::Map, element),
            _ => return collections,
        };

        collections.push(nesting);
        shape = element;
    }
}
