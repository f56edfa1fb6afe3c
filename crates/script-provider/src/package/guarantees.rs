//! Derives guarantees from a package's schemas that Terraform types cannot express, such as that a value is never null.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::guarantees::{Guarantees, ProviderGuarantees};
use denobridge_core::schema::{Attribute, AttributeType, ProviderSchema, SchemaKind};
use serde_json::Value as Json;

use super::ScriptPackage;
use super::component::ComponentName;
use super::schema::{Property, SchemaLocation, Shape, read_object};

/// Derives the guarantees. `schema` is the schema of the package's provider, whose types start with `prefix`.
pub(super) fn of_package(package: &ScriptPackage, schema: &ProviderSchema, prefix: &str) -> ProviderGuarantees {
    let mut components = BTreeMap::new();

    for script in &package.scripts {
        let description = &script.description;
        let Ok(name) = ComponentName::new(&script.file, description, prefix) else { continue };
        let type_name: Arc<str> = name.terraform.as_str().into();

        let mut add_component = |kind: SchemaKind, inputs: &[Property], outputs: &[Property]| {
            if let Some(component) = schema.of_kind(kind).get(&type_name) {
                let guarantees = of_object(&component.block.attributes, inputs, outputs);
                components.insert((kind, Arc::clone(&type_name)), guarantees);
            }
        };

        if let Some(kind) = name.kind.schema_kind() {
            let inputs = read_properties(&[&description.props, &description.write_only_props]);
            let outputs = read_properties(&[&description.state, &description.sensitive_state]);
            add_component(kind, &inputs, &outputs);
        }
        if description.list.is_some() {
            let criteria = read_properties(&[&description.list]);
            add_component(SchemaKind::ListResource, &criteria, &[]);
        }
    }

    let settings = read_properties(&[&package.config]);
    ProviderGuarantees { config: of_object(&schema.provider.block.attributes, &settings, &[]), components }
}

/// Reads the properties of several object schemas, which are known to be valid.
pub(super) fn read_properties(schemas: &[&Option<Json>]) -> Vec<Property> {
    let location = SchemaLocation::new("", "");
    schemas.iter().copied().flatten().flat_map(|schema| read_object(schema, &location).unwrap_or_default()).collect()
}

/// Derives the guarantees for an object's attributes.
///
/// If an attribute is both an input and an output, a guarantee must follow from both schemas.
fn of_object(attributes: &[Attribute], inputs: &[Property], outputs: &[Property]) -> Guarantees {
    Guarantees::object(attributes.iter().map(|attribute| {
        let name = attribute.annotations.as_ref().and_then(|annotations| annotations.script_name.as_ref());
        let input = inputs.iter().find(|property| Some(&property.script) == name);
        let output = outputs.iter().find(|property| Some(&property.script) == name);

        let mut guarantees = match &attribute.ty {
            AttributeType::Nested(nested) => of_object(&nested.attributes, children(input), children(output)),
            AttributeType::Plain(_) => input.or(output).map(of_dynamic_value).unwrap_or_default(),
        };

        guarantees.is_never_null = match (input, output) {
            (_, Some(output)) => output.required && !output.nullable,
            // A default fills an omitted input, except that an unreadable one can stay null after an import.
            (Some(input), None) => input.metadata.default.is_some() && !input.nullable && !input.metadata.unreadable,
            // The attribute is built in. Of those, only the ID is guaranteed to be set.
            (None, None) => &*attribute.name == "id",
        };
        guarantees.fits_in_32_bits = input.iter().chain(&output).all(|property| property.metadata.fits_in_32_bits);

        // `all` is true for an empty iterator, so exclude built-in attributes, which have no declarations.
        let mut declarations = input.iter().chain(&output).peekable();
        guarantees.has_integer_elements =
            declarations.peek().is_some() && declarations.all(|property| has_integer_elements(&property.shape));

        (Arc::clone(&attribute.name), guarantees)
    }))
}

/// Derives the guarantees for the declared fields inside a dynamic value. Such a field has no default in outputs.
fn of_dynamic_value(property: &Property) -> Guarantees {
    let fields = property.shape.declared().properties().into_iter().flat_map(|fields| fields.iter());

    Guarantees {
        is_never_null: property.required && !property.nullable && property.metadata.default.is_none(),
        fits_in_32_bits: property.metadata.fits_in_32_bits,
        has_integer_elements: has_integer_elements(&property.shape),
        fields: fields.map(|field| (Arc::clone(&field.terraform), of_dynamic_value(field))).collect(),
    }
}

fn has_integer_elements(shape: &Shape) -> bool {
    let (Shape::List(element) | Shape::Map(element)) = shape else { return false };
    **element == Shape::Number { integer: true } || has_integer_elements(element)
}

fn children(property: Option<&Property>) -> &[Property] {
    match property.and_then(|property| property.shape.properties()) {
        Some(properties) => properties,
        None => &[],
    }
}
