//! Converts the file's schemas to framework schemas.

use anyhow::{Context as _, Result, bail, ensure};
use denobridge_core::cty::{Type, Value, convert, json, type_json};
use denobridge_core::schema::{Description, DescriptionKind, IdentityAttribute, IdentitySchema, Nesting, Schema};
use denobridge_framework::schema::{
    AttributeDefinition, BlockDefinition, NestedBlockDefinition, SchemaDefinition, TypeDefinition,
};
use serde_json::Value as Json;

use crate::format::{AttributeSpec, BlockSpec, IdentityAttributeSpec, NestedBlockSpec, NestingSpec};

/// The schema of a component.
///
/// # Errors
/// A type, default or attribute is invalid. The error names it.
pub(crate) fn build_schema(version: i64, spec: &BlockSpec) -> Result<Schema> {
    Ok(SchemaDefinition { version, root: build_block(spec)? }.build())
}

/// Parses a type.
///
/// # Errors
/// A type is invalid.
pub(crate) fn parse_type(json: &Json) -> Result<Type> {
    type_json::decode(json.to_string().as_bytes()).with_context(|| format!("{json} is no type"))
}

/// Parses a value. A dynamic type is inferred from the JSON.
///
/// # Errors
/// The JSON is not a value of the type.
pub(crate) fn parse_value(value: &Json, ty: &Type) -> Result<Value> {
    if ty.has_dynamic() {
        let given = json::from_json(value, &json::implied_type(value))?;
        return convert::convert(&given, ty).with_context(|| format!("{value} is not {ty}"));
    }
    json::from_json(value, ty).with_context(|| format!("{value} is not {ty}"))
}

/// The identity schema, if it has attributes.
///
/// # Errors
/// A type is invalid.
pub(crate) fn build_identity_schema(
    parts: &std::collections::BTreeMap<String, IdentityAttributeSpec>,
) -> Result<Option<IdentitySchema>> {
    let mut attributes = Vec::new();
    for (name, part) in parts {
        attributes.push(IdentityAttribute {
            name: name.as_str().into(),
            ty: parse_type(&part.ty).with_context(|| format!("identity, {name}"))?,
            required_for_import: !part.optional,
            optional_for_import: part.optional,
            description: String::new(),
        });
    }
    Ok((!attributes.is_empty()).then_some(IdentitySchema { version: 0, attributes }))
}

fn build_block(spec: &BlockSpec) -> Result<BlockDefinition> {
    let mut definition = BlockDefinition {
        description: markdown_description(&spec.description),
        deprecation: spec.deprecated.clone(),
        ..BlockDefinition::default()
    };
    for (name, spec) in &spec.attributes {
        definition.attributes.push(attribute(name, spec)?);
    }
    for (name, spec) in &spec.blocks {
        definition.blocks.push(build_nested_block(name, spec).with_context(|| format!("block {name}"))?);
    }
    Ok(definition)
}

fn build_nested_block(name: &str, spec: &NestedBlockSpec) -> Result<NestedBlockDefinition> {
    let definition = NestedBlockDefinition::new(name, convert_nesting(spec.nesting), build_block(&spec.schema)?);
    Ok(definition.at_least(spec.min_items).at_most(spec.max_items))
}

fn attribute(name: &str, spec: &AttributeSpec) -> Result<AttributeDefinition> {
    build_attribute(name, spec).with_context(|| format!("attribute {name}"))
}

fn build_attribute(name: &str, spec: &AttributeSpec) -> Result<AttributeDefinition> {
    let ty = match (&spec.ty, &spec.nested) {
        (Some(ty), None) => TypeDefinition::Plain(parse_type(ty)?),
        (None, Some(nested)) => {
            let attributes: Result<Vec<_>> =
                nested.attributes.iter().map(|(name, spec)| attribute(name, spec)).collect();
            TypeDefinition::Nested(convert_nesting(nested.nesting), attributes?)
        }
        _ => bail!("it needs either `type` or `nested`"),
    };
    let default = match (&spec.default, &ty) {
        (None, _) => None,
        (Some(value), TypeDefinition::Plain(ty)) => Some(parse_value(value, ty)?),
        (Some(_), TypeDefinition::Nested(..)) => bail!("an attribute with attributes of its own cannot have a default"),
    };
    ensure!(spec.value.is_none() || spec.computed, "it has a `value`, so it must be `computed`");
    let mut definition = AttributeDefinition::new(name, ty);
    definition.required = spec.required;
    definition.optional = spec.optional;
    definition.computed = spec.computed;
    definition.sensitive = spec.sensitive;
    definition.write_only = spec.write_only;
    definition.default = default;
    definition.replace = spec.replace;
    definition.keep = spec.keep;
    definition.description = markdown_description(&spec.description);
    definition.deprecation = spec.deprecated.clone();
    Ok(definition)
}

fn markdown_description(text: &str) -> Description {
    Description { text: text.to_owned(), kind: DescriptionKind::Markdown }
}

/// The nesting mode.
pub(crate) fn convert_nesting(spec: NestingSpec) -> Nesting {
    match spec {
        NestingSpec::Single => Nesting::Single,
        NestingSpec::Group => Nesting::Group,
        NestingSpec::List => Nesting::List,
        NestingSpec::Set => Nesting::Set,
        NestingSpec::Map => Nesting::Map,
    }
}
