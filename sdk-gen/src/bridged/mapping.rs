//! The Terraform-to-Pulumi name mapping for `pulumi convert`, in the Go bridge's JSON format.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::{Type, type_json};
use denobridge_core::schema::{FunctionParameter, FunctionSignature, SchemaCatalog, SchemaKind};
use serde_json::{Map, Value, json};

use super::naming::property_name;
use super::tokens::common_first_word;
use crate::error::{GenerateError, skip_invalid};
use crate::names::{ComponentNames, Field, FieldSource, ObjectNames, PackageNames, Shape};
use crate::native::ComponentKind;

/// The Go bridge's numeric type codes.
mod type_code {
    pub(super) const INVALID: u8 = 0;
    pub(super) const BOOL: u8 = 1;
    pub(super) const FLOAT: u8 = 3;
    pub(super) const STRING: u8 = 4;
    pub(super) const LIST: u8 = 5;
    pub(super) const MAP: u8 = 6;
    pub(super) const DYNAMIC: u8 = 8;
}

/// The provider's name in Terraform configurations: its resource prefix, which can differ from the package name.
#[must_use]
pub fn catalog_mapped_provider(catalog: &SchemaCatalog, names: &PackageNames) -> String {
    common_first_word(catalog.names(SchemaKind::Resource)).unwrap_or_else(|| names.package.to_string())
}

/// Returns the package's name mapping without its functions.
fn component_mapping(names: &PackageNames, version: &str) -> Value {
    let mut resources = Map::new();
    let mut resource_schemas = Map::new();
    let mut data_sources = Map::new();
    let mut data_source_schemas = Map::new();

    for component in names.components() {
        let name = &component.type_name;
        match component.kind {
            ComponentKind::Resource => {
                resources.insert(name.to_string(), encode_resource(component));
                resource_schemas.insert(name.to_string(), encode_object(&component.fields));
            }
            ComponentKind::DataSource => {
                data_sources.insert(name.to_string(), encode_data_source(component));
                data_source_schemas.insert(name.to_string(), encode_object(&component.fields));
            }
            _ => {}
        }
    }

    json!({
        "provider": {
            "schema": encode_object(&names.provider),
            "resources": resource_schemas,
            "dataSources": data_source_schemas,
        },
        "name": &*names.package,
        "version": version,
        "config": name_overrides(&names.provider),
        "resources": resources,
        "dataSources": data_sources,
    })
}

/// The response to `GetMapping`: the names of the package's components, and the signatures of its functions.
///
/// # Errors
/// A component's schema cannot be read or represented in Pulumi.
pub fn catalog_mapping(catalog: &SchemaCatalog, names: &PackageNames, version: &str) -> Result<Value, GenerateError> {
    // Build every component's name table first, so that a failure is reported as an error.
    for (_, token) in names.tokens() {
        skip_invalid(names.try_component(token))?;
    }
    Ok(build_mapping(catalog.functions(), names, version))
}

fn build_mapping(functions: &BTreeMap<Arc<str>, FunctionSignature>, names: &PackageNames, version: &str) -> Value {
    let mut tokens = Map::new();
    let mut signatures = Map::new();
    for (name, signature) in functions {
        let Some(token) = names.token(ComponentKind::Function, name) else { continue };
        tokens.insert(name.to_string(), json!({"tok": &**token}));
        signatures.insert(name.to_string(), encode_function(signature));
    }

    // The tokens belong at the top level of the mapping, and the signatures under `provider`.
    let mut mapping = component_mapping(names, version);
    for (pointer, functions) in [("", tokens), ("/provider", signatures)] {
        if !functions.is_empty()
            && let Some(Value::Object(parent)) = mapping.pointer_mut(pointer)
        {
            parent.insert("functions".to_owned(), functions.into());
        }
    }

    mapping
}

fn encode_function(signature: &FunctionSignature) -> Value {
    omit_empty([
        ("parameters", signature.parameters.iter().map(encode_parameter).collect()),
        ("variadicParameter", signature.variadic.as_ref().map(encode_parameter).into()),
        ("return", encode_type(&signature.returns)),
        ("summary", json!(signature.summary)),
        ("description", json!(signature.description.text)),
        ("deprecationMessage", json!(signature.deprecation)),
    ])
}

fn encode_parameter(parameter: &FunctionParameter) -> Value {
    omit_empty([
        ("name", json!(&*parameter.name)),
        ("type", encode_type(&parameter.ty)),
        ("allowNullValue", parameter.allow_null.into()),
        ("description", json!(parameter.description.text)),
    ])
}

fn encode_type(ty: &Type) -> Value {
    // The encoder always writes valid JSON.
    serde_json::from_slice(&type_json::encode(ty)).unwrap_or_default()
}

/// Builds an object without its empty entries, like Go's `omitempty`.
fn omit_empty<'k>(entries: impl IntoIterator<Item = (&'k str, Value)>) -> Value {
    let empty = [Value::Null, json!(false), json!(""), json!([]), json!({})];
    entries.into_iter().filter(|(_, value)| !empty.contains(value)).collect()
}

fn encode_resource(component: &ComponentNames) -> Value {
    json!({"tok": &*component.token, "fields": name_overrides(&component.fields), "idFields": null})
}

fn encode_data_source(component: &ComponentNames) -> Value {
    json!({"tok": &*component.token, "fields": name_overrides(&component.fields)})
}

/// Returns the overrides for fields whose Pulumi name differs from the name that the converter derives by default.
fn name_overrides(names: &ObjectNames) -> Value {
    let siblings = names.fields().map(|field| &*field.terraform).collect();

    let mut overrides = Vec::new();
    for field in names.fields() {
        let is_array = matches!(field.shape, Shape::List(_) | Shape::Set(_)) && !field.flattened;
        let default_name = property_name(&field.terraform, is_array.then_some(&siblings));
        let name = if *field.pulumi == default_name { Value::Null } else { Value::from(&*field.pulumi) };

        let element = element_overrides(&field.shape, field.source == FieldSource::Attribute);
        overrides.push((&*field.terraform, omit_empty([("name", name), ("element", element)])));
    }

    omit_empty(overrides)
}

/// Returns the name overrides nested in `shape`, with the same `element` levels as [`encode_shape`] writes.
fn element_overrides(shape: &Shape, is_plain: bool) -> Value {
    match (shape, shape.element()) {
        (Shape::Object(names), _) => omit_empty([("fields", name_overrides(names))]),
        (Shape::List(_) | Shape::Set(_), Some(object @ Shape::Object(_))) if !is_plain => {
            element_overrides(object, is_plain)
        }
        (_, Some(element)) => omit_empty([("element", element_overrides(element, is_plain))]),
        (_, None) => Value::Null,
    }
}

fn encode_object(names: &ObjectNames) -> Value {
    names.fields().map(|field| (field.terraform.to_string(), encode_field(field))).collect::<Map<_, _>>().into()
}

fn encode_field(field: &Field) -> Value {
    let is_plain = field.source == FieldSource::Attribute;
    let mut schema = encode_shape(&field.shape, is_plain);

    let is_block = matches!(field.source, FieldSource::Block(_));
    let flags = [
        ("optional", field.optional || (is_block && !field.required)),
        ("required", field.required),
        ("computed", field.computed),
        ("sensitive", field.sensitive),
    ];
    for (name, is_set) in flags {
        if is_set {
            schema.insert(name.to_owned(), true.into());
        }
    }

    if field.flattened {
        schema.insert("maxItems".to_owned(), 1.into());
    }

    schema.into()
}

/// Encodes a type. In Go bridge terms, the element of a nested attribute or block is a resource, and a plain object
/// type is a schema that contains a resource.
fn encode_shape(shape: &Shape, is_plain: bool) -> Map<String, Value> {
    let (number, element) = match shape {
        Shape::Bool => (type_code::BOOL, None),
        Shape::Number => (type_code::FLOAT, None),
        Shape::String => (type_code::STRING, None),
        Shape::Dynamic => (type_code::DYNAMIC, None),
        Shape::Tuple(_) => (type_code::INVALID, None),
        Shape::Object(names) => (type_code::MAP, Some(json!({"resource": encode_object(names)}))),
        Shape::List(element) | Shape::Set(element) => match &**element {
            Shape::Object(names) if !is_plain => (type_code::LIST, Some(json!({"resource": encode_object(names)}))),
            other => (type_code::LIST, Some(json!({"schema": encode_shape(other, is_plain)}))),
        },
        Shape::Map(element) => (type_code::MAP, Some(json!({"schema": encode_shape(element, is_plain)}))),
    };

    let mut schema = Map::new();
    schema.insert("type".to_owned(), number.into());
    if let Some(element) = element {
        schema.insert("element".to_owned(), element);
    }
    schema
}
